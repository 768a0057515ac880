//! Says what to type instead, where clap would only say what is wrong.

use super::help;
use super::typed::Typed;
use crate::error::UsageError;
use crate::source::Operand;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};
use std::ffi::OsString;

/// The commands of etcdctl and of other tools that have another name here. The first match counts.
const EQUIVALENTS: [(&str, &str); 15] = [
    ("health", "`kvtool status --check`"),
    ("hashkv", "`kvtool check`"),
    ("check perf", "`kvtool bench put`"),
    ("check datascale", "`kvtool bench memory`"),
    ("options", "`kvtool help connection`"),
    (
        "restore",
        "`kvtool snapshot restore` or `kvtool backup restore`",
    ),
    ("export", "`kvtool dump`"),
    ("import", "`kvtool load`"),
    ("set", "`kvtool put`"),
    ("rm", "`kvtool del`"),
    ("delete", "`kvtool del`"),
    ("ls", "`kvtool get PREFIX --prefix --keys-only`"),
    ("list", "`kvtool get PREFIX --prefix --keys-only`"),
    ("start", "`kvtool serve`"),
    ("run", "`kvtool serve`"),
];

/// The number of examples that follow a message about a missing argument.
const EXAMPLES_MAX: usize = 2;

/// Returns a better error than clap's, if there is one.
pub(super) fn explain(typed: &Typed<'_>, error: &clap::Error) -> Option<UsageError> {
    let message = match (error.kind(), error.get(ContextKind::InvalidArg)) {
        (ErrorKind::InvalidSubcommand | ErrorKind::UnknownArgument, _) => other_command(typed)?,
        (ErrorKind::MissingRequiredArgument, Some(ContextValue::Strings(missing))) => {
            missing_arguments(typed, missing)
        }
        _ => return None,
    };
    Some(UsageError::new(message))
}

/// Fails for etcdctl's `check perf` and the like, whose second word would be taken for a source.
pub(super) fn refuse_command_as_source(matches: &ArgMatches) -> Result<(), UsageError> {
    if let Some((command, inner)) = matches.subcommand()
        && let Ok(Some(source)) = inner.try_get_one::<Operand>("operand")
        && let Some(message) = equivalent(|name| name == format!("{command} {}", source.name))
    {
        return Err(UsageError::new(message));
    }
    Ok(())
}

/// Fails for etcdctl's `watch KEY -- COMMAND`, whose command would be taken for the end of a range.
pub(super) fn refuse_command_as_range(root: &Command, args: &[OsString]) -> Result<(), UsageError> {
    let end_of_flags = args.iter().take_while(|arg| *arg != "--").count();
    if Typed::split(root, args).path != ["watch"] || end_of_flags + 1 >= args.len() {
        return Ok(());
    }

    // Without a key before `--`, those words are no complete command.
    match root.clone().try_get_matches_from(&args[..end_of_flags]) {
        Ok(_) => Err(UsageError::new(
            "`watch` runs no command: pipe `kvtool watch KEY -o json` into a loop that does or, for \
             a range, put -- before KEY",
        )),
        Err(_) => Ok(()),
    }
}

fn equivalent(is_typed: impl Fn(&str) -> bool) -> Option<String> {
    let (name, ours) = EQUIVALENTS.into_iter().find(|(name, _)| is_typed(name))?;
    Some(format!("there is no command `{name}`: use {ours}"))
}

/// Names the command to use for one that kvtool lacks.
fn other_command(typed: &Typed<'_>) -> Option<String> {
    let words = [typed.path.clone(), typed.leading_words()].concat();
    let is_typed = |name: &str| words.starts_with(&Vec::from_iter(name.split(' ')));

    // `kvtool-bench` is a program of its own, whose first word is a workload.
    if !help::full_name(typed.command)
        .split(' ')
        .any(|word| word == "kvtool")
    {
        return None;
    }

    equivalent(is_typed)
}

/// Says in one sentence what is missing, and shows examples that have it. Each of `missing` is in
/// clap's notation: `<KEY>`, `--key <FILE>`, or `<--a <A>|--b>` for a choice.
fn missing_arguments(typed: &Typed<'_>, missing: &[String]) -> String {
    let choices = Vec::from_iter(missing.iter().map(|notation| alternatives(notation)));
    let needs = Vec::from_iter(choices.iter().map(|names| one_of(names)));
    let command = help::full_name(typed.command);
    let mut message = format!("`{command}` needs {}", needs.join(", and "));

    // Every example has the required positional arguments.
    let is_shown_by = |example: &str, name: &str| !name.starts_with("--") || example.contains(name);
    let mut examples = help::example_commands(typed.command);
    examples.retain(|example| {
        let has_one_of = |names: &Vec<&str>| names.iter().any(|name| is_shown_by(example, name));
        choices.iter().all(has_one_of)
    });

    if !examples.is_empty() {
        examples.truncate(EXAMPLES_MAX);
        message += &format!("\n\nFor example:\n{}", examples.join("\n"));
    }
    format!("{message}\n\nSee `{command} --help`.")
}

/// Returns the names of the flags or positional arguments in clap's notation.
fn alternatives(notation: &str) -> Vec<&str> {
    let words = notation
        .split('|')
        .filter_map(|part| part.split(' ').next());
    words
        .map(|word| word.trim_matches(['<', '>', ',', '.']))
        .collect()
}

/// Joins names as in "a, b or c".
fn one_of(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => format!("{} or {last}", others.join(", ")),
        _ => names.concat(),
    }
}
