//! Reads a transaction in etcdctl's notation.
//!
//! Each of the three lists must end with an empty line, as in etcdctl. A command that dies earlier
//! in the pipe therefore cannot make half of a transaction take effect.

use super::words::{split, take_quoted};
use crate::cli::commands::keys::del::DeleteArgs;
use crate::cli::commands::keys::get::ReadArgs;
use crate::cli::commands::keys::put::WriteArgs;
use crate::cli::commands::keys::{condition, operation, parse_lease};
use crate::cli::flag_values;
use crate::client::errors::error_message;
use crate::error::UsageError;
use crate::files::text;
use crate::output::encoding::printable;
use crate::pb::etcdserverpb::compare::{CompareResult, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{Compare, RequestOp};
use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::{CommandFactory, Parser};
use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

const INPUT_BYTES_MAX: u64 = 16 << 20;
/// How much of a wrong line an error shows.
const LINE_CHARS_MAX: usize = 60;

const CONDITION_FORM: &str = "a condition has the form value(\"KEY\") = \"TEXT\", and an empty \
                              line must precede the requests";
const REQUEST_FORM: &str = "a request begins with get, put or del, and the conditions must \
                            precede the first empty line";

pub(super) struct Script {
    pub(super) conditions: Vec<Compare>,
    pub(super) success: Vec<Step>,
    pub(super) failure: Vec<Step>,
}

/// A request, and how to print its response.
pub(super) struct Step {
    pub(super) request: RequestOp,
    pub(super) shown: Shown,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    Pairs,
    Values,
    Count,
}

impl Script {
    /// Reads standard input. This blocks.
    pub(super) fn from_stdin(has_prompts: bool) -> Result<Self> {
        let stdin = io::stdin();
        // At a terminal, the transaction ends with its last list, and not with the input.
        if stdin.is_terminal() {
            return Lines::new(stdin.lines(), has_prompts).script();
        }

        let text = text::read(stdin, INPUT_BYTES_MAX);
        let text =
            text.map_err(|error| UsageError::new(format!("cannot read standard input: {error}")))?;
        let mut lines = Lines::new(text.lines().map(|line| Ok(line.to_owned())), has_prompts);
        let script = lines.script()?;
        lines.expect_end()?;
        Ok(script)
    }
}

/// The input that has not been read.
struct Lines<I> {
    remaining: I,
    /// The number of the last line that was read.
    number: usize,
    has_prompts: bool,
}

impl<I: Iterator<Item = io::Result<String>>> Lines<I> {
    fn new(remaining: I, has_prompts: bool) -> Self {
        Self {
            remaining,
            number: 0,
            has_prompts,
        }
    }

    fn script(&mut self) -> Result<Script> {
        Ok(Script {
            conditions: self.list("compares", "", parse_condition)?,
            success: self.list("success requests", " (get, put, del)", parse_step)?,
            failure: self.list("failure requests", " (get, put, del)", parse_step)?,
        })
    }

    /// Parses the lines up to the next empty one. `name` and `hint` make up etcdctl's prompt.
    fn list<T>(&mut self, name: &str, hint: &str, parse: fn(&str) -> Result<T>) -> Result<Vec<T>> {
        if self.has_prompts {
            // A closed pipe must not end the command as a success before the transaction is sent.
            let _ = writeln!(io::stdout(), "{name}{hint}:");
        }

        let mut items = Vec::new();
        while let Some(line) = self.next_line()? {
            if line.is_empty() {
                return Ok(items);
            }
            items.push(parse(&line).map_err(|error| self.error_at(&line, &error_message(&error)))?);
        }
        bail!(UsageError::new(format!(
            "the input ends within the {name}, so nothing was sent: end each of the three lists \
             with an empty line, even if it is empty"
        )))
    }

    fn expect_end(&mut self) -> Result<()> {
        while let Some(line) = self.next_line()? {
            let problem =
                "three empty lines have ended the transaction: leave only one after each list";
            ensure!(line.is_empty(), self.error_at(&line, problem));
        }
        Ok(())
    }

    /// Returns the next line that is no comment, without the space around it.
    fn next_line(&mut self) -> Result<Option<String>> {
        for line in self.remaining.by_ref() {
            self.number += 1;
            let line = line.context("cannot read standard input")?;
            if !line.trim().starts_with('#') {
                return Ok(Some(line.trim().to_owned()));
            }
        }
        Ok(None)
    }

    fn error_at(&self, line: &str, problem: &str) -> UsageError {
        let line = printable(line.as_bytes(), LINE_CHARS_MAX);
        UsageError::new(format!("line {} ({line}): {problem}", self.number))
    }
}

/// Parses a line such as `mod("key") > "0"`.
fn parse_condition(line: &str) -> Result<Compare> {
    let (field, rest) = line.split_once('(').context(CONDITION_FORM)?;
    let (key, rest) = take_quoted(rest.trim_start())?.context(CONDITION_FORM)?;
    let rest = rest
        .trim_start()
        .strip_prefix(')')
        .context(CONDITION_FORM)?;
    let (operator, rest) = rest.split_at(rest.find(['"', '\'', '`']).context(CONDITION_FORM)?);
    let (operand, rest) = take_quoted(rest)?.context(CONDITION_FORM)?;
    ensure!(rest.is_empty(), "each condition needs a line of its own");

    let relation = match operator.trim() {
        "=" => CompareResult::Equal,
        "!=" => CompareResult::NotEqual,
        "<" => CompareResult::Less,
        ">" => CompareResult::Greater,
        _ => bail!("the operator must be =, !=, < or >"),
    };

    let text = String::from_utf8_lossy(&operand);
    let number = || {
        text.parse::<i64>()
            .context("the operand must be a whole number")
    };
    let operand = match field.trim() {
        "ver" | "version" => TargetUnion::Version(number()?),
        "c" | "create" => TargetUnion::CreateRevision(number()?),
        "m" | "mod" => TargetUnion::ModRevision(number()?),
        "val" | "value" => TargetUnion::Value(operand.clone().into()),
        "lease" => TargetUnion::Lease(parse_lease(&text).context("the lease must be hexadecimal")?),
        _ => bail!("the field must be value, version, create, mod or lease"),
    };
    Ok(condition(key.into(), relation, operand))
}

#[derive(Parser)]
#[command(disable_help_flag = true, disable_help_subcommand = true)]
enum RequestLine {
    Get(ReadArgs),
    Put(WriteArgs),
    Del(DeleteArgs),
}

/// Parses a line such as `del jobs/ --prefix`, by the rules of the command with that name.
fn parse_step(line: &str) -> Result<Step> {
    let words = split(line)?;
    let command = RequestLine::command();
    let name = words.first().context(REQUEST_FORM)?;
    ensure!(command.find_subcommand(name).is_some(), REQUEST_FORM);

    let words = std::iter::once(OsString::from("txn")).chain(words);
    let parsed = RequestLine::try_parse_from(flag_values::attach(&command, words)?);
    let (request, shown) = match parsed.map_err(|error| anyhow!(summary(&error)))? {
        RequestLine::Get(read) if read.count_only => {
            (Request::RequestRange(read.request()?), Shown::Count)
        }
        RequestLine::Get(read) if read.print_value_only => {
            (Request::RequestRange(read.request()?), Shown::Values)
        }
        RequestLine::Get(read) => (Request::RequestRange(read.request()?), Shown::Pairs),
        RequestLine::Put(write) if write.lacks_value() => {
            bail!("put needs a value: for none, give \"\"")
        }
        RequestLine::Put(write) => (Request::RequestPut(write.request()), Shown::Pairs),
        RequestLine::Del(delete) => (Request::RequestDeleteRange(delete.request()?), Shown::Pairs),
    };
    Ok(Step {
        request: operation(request),
        shown,
    })
}

/// Returns the first paragraph of clap's error as one line. The rest is about a command line.
fn summary(error: &clap::Error) -> String {
    let text = error.to_string();
    let paragraph = text.lines().take_while(|line| !line.is_empty());
    let line = Vec::from_iter(paragraph.map(str::trim)).join(" ");
    line.trim_start_matches("error: ").to_owned()
}
