//! The help in a terminal, made from the same definitions as the man pages and the completions.
//!
//! | Command line | Shows |
//! |---|---|
//! | `kvtool --help` | The commands by job, and the topics |
//! | `kvtool dump --help` | Its purpose, its examples, and a summary of each of its own flags |
//! | `kvtool help dump` | The same with all details, and the JSON fields |
//! | `kvtool help connection` | A topic, such as the flags that many commands share |
//! | `kvtool help serve tls` | The flags of one task, for a command that has too many for a page |
//!
//! A new flag needs nothing here: its help heading decides where it appears.

mod command_page;
mod page;
mod topics;

use super::exit::EXIT_CODES_HELP;
use super::typed::Typed;
use crate::error::UsageError;
use crate::output::encoding::shell_word;
use clap::Command;
use clap::builder::{Resettable, StyledStr};
use command_page::Detail;
pub(super) use page::{Page, break_command};
use std::ffi::OsString;
use topics::TOPICS;

/// The heading of each job, and its subcommands.
#[rustfmt::skip]
const JOBS: [(&str, &str); 10] = [
    ("Diagnose (kvtool or any etcd)", "status top doctor check inspect-keyspace bench"),
    ("Read and write keys (kvtool or any etcd)", "get put del watch dump load diff"),
    ("Coordinate scripts (kvtool or any etcd)", "txn lock elect lease"),
    ("Control access (kvtool or any etcd)", "user role auth"),
    ("Maintain and scale (kvtool or any etcd)", "compact defrag alarm member move-leader shard"),
    ("Back up and bring back (kvtool or any etcd)", "snapshot backup history revert undelete"),
    ("Move or fail over (from kvtool or any etcd, to kvtool)", "migrate promote resync"),
    ("Run a server (kvtool only)", "serve instance force-new-cluster enable-compression"),
    ("Run scripts that were written for etcdctl", "endpoint compaction make-mirror downgrade version"),
    ("Set up a shell", "completions"),
];

const WHICH_COMMAND: &str = "\
Which command to use:
  status  Is each endpoint up, and which one leads? Quick, and suits scripts.
  top     What is the load right now, and where does it come from?
  doctor  Why is the cluster full, slow or failing? Start here in trouble.
  check   Is the data intact? Reads everything: for a backup, or after a crash.";

/// Writes what `--help` shows for a command, which must have been built.
pub(super) fn summary(page: &mut Page, command: &Command) {
    if command.get_name() == "kvtool" {
        overview(page, command);
    } else {
        command_page::write(page, command, Detail::Summary);
    }
}

/// Writes what `help` shows if `words` follow it. `parent` is the command before `help`.
///
/// # Errors
///
/// Fails if the words name no command, topic or task.
pub(super) fn look_up(page: &mut Page, parent: &Command, words: &[&str]) -> Result<(), UsageError> {
    let args = Vec::from_iter(["help"].iter().chain(words).map(OsString::from));
    let typed = Typed::split(parent, &args);
    let command = typed.command;

    let Some(&name) = typed.leading_words().first() else {
        if command.get_name() == "kvtool" {
            overview(page, command);
        } else {
            command_page::write(page, command, Detail::Full);
        }
        return Ok(());
    };

    let tasks = command_page::tasks(command);
    if let Some(task) = tasks.iter().find(|task| task.name() == name) {
        task.write(page, Detail::Full);
    } else if let Some(topic) = TOPICS.iter().find(|topic| topic.name == name) {
        command_page::write_topic(page, topic);
    } else {
        return Err(UsageError::new(format!(
            "there is no help about {}: `{} --help` lists what there is",
            shell_word(name),
            full_name(command)
        )));
    }
    Ok(())
}

/// Lists the commands by job, and the topics.
fn overview(page: &mut Page, root: &Command) {
    let about = root.get_long_about().or(root.get_about());
    page.paragraphs(&about.map(ToString::to_string).unwrap_or_default());
    page.usage("kvtool <COMMAND> [OPTIONS]");

    let names = root
        .get_subcommands()
        .map(|command| command.get_name().len());
    let name_width = names.max().unwrap_or_default();
    for (job, names) in JOBS {
        let commands = names
            .split(' ')
            .filter_map(|name| root.find_subcommand(name));
        let mut rows = Vec::from_iter(commands.map(command_page::command_row));
        for row in &mut rows {
            row.term = format!("{:name_width$}", row.term);
        }
        page.list(job, &rows);
    }
    page.paragraphs(WHICH_COMMAND);
    page.paragraphs(EXIT_CODES_HELP);

    let mut rows = vec![
        page::Row::new(
            "kvtool COMMAND --help",
            "The examples and flags of a command",
        ),
        page::Row::new(
            "kvtool help COMMAND",
            "The same in detail, with the JSON fields",
        ),
    ];
    rows.extend(TOPICS.iter().map(topics::Topic::pointer));
    rows.push(page::Row::new(
        "kvtool --version",
        "The version of this program",
    ));
    page.list("More help", &rows);
}

/// Returns the words that run a built command, such as `kvtool member add` or `kvtool-bench put`.
pub(super) fn full_name(command: &Command) -> &str {
    command.get_bin_name().unwrap_or(command.get_name())
}

/// Returns the examples of a command. Each is indented, and may have several lines.
pub(super) fn example_commands(command: &Command) -> Vec<String> {
    let examples = command.get_before_help().map(ToString::to_string);
    let mut commands: Vec<String> = Vec::new();
    for line in examples.unwrap_or_default().lines().skip(1) {
        match commands.last_mut() {
            Some(last) if last.ends_with(['\\', '|']) => *last += &format!("\n{line}"),
            _ => commands.push(line.to_owned()),
        }
    }
    commands
}

/// Prepares the command tree for the help and the man pages.
pub(super) fn prepare(root: Command) -> Command {
    arrange(root).before_help(WHICH_COMMAND)
}

/// Moves the examples of `command` and its subcommands to the front, and the connection flags to
/// the end.
fn arrange(mut command: Command) -> Command {
    if let Some((examples, notes)) = command.get_after_help().and_then(split_off_examples) {
        command = command.before_help(examples).after_help(notes);
    }
    if let Some((examples, notes)) = command.get_after_long_help().and_then(split_off_examples) {
        command = command.before_long_help(examples).after_long_help(notes);
    }

    let flags = command.get_arguments();
    let connection_flags = flags.filter(|flag| flag.get_help_heading() == Some("Connection"));
    for id in Vec::from_iter(connection_flags.map(|flag| flag.get_id().clone())) {
        // This moves the flag to the end, and headings appear in the order of their first flags.
        command = command.mut_arg(id, |flag| flag);
    }

    command.mut_subcommands(arrange)
}

/// Separates the paragraph with the examples from the other notes, and returns both in that order.
/// Returns `None` if there are no examples.
fn split_off_examples(notes: &StyledStr) -> Option<(String, Resettable<StyledStr>)> {
    let notes = notes.to_string();
    let mut paragraphs = Vec::from_iter(notes.split("\n\n"));
    let index = paragraphs
        .iter()
        .position(|text| text.starts_with("Example"))?;

    let examples = paragraphs.remove(index).to_owned();
    if paragraphs.is_empty() {
        return Some((examples, Resettable::Reset));
    }
    Some((examples, Resettable::Value(paragraphs.join("\n\n").into())))
}
