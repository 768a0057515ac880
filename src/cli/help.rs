//! Orders each command's help: its examples, its own flags, and then the connection flags. The
//! help of `kvtool` itself groups the subcommands by job.

use clap::Command;
use clap::builder::{Resettable, StyledStr};

const TEMPLATE: &str =
    "{about-with-newline}\n{usage-heading} {usage}\n\n{before-help}{all-args}{after-help}";

/// The heading of each job, and its subcommands.
#[rustfmt::skip]
const JOBS: [(&str, &str); 7] = [
    ("Diagnose (kvtool or any etcd)", "status top doctor check inspect-keyspace bench"),
    ("Read and write keys (kvtool or any etcd)", "get put del watch dump load diff"),
    ("Maintain and scale (kvtool or any etcd)", "compact defrag alarm member move-leader shard"),
    ("Back up and bring back (kvtool or any etcd)", "snapshot backup undelete"),
    ("Move or fail over (from kvtool or any etcd, to kvtool)", "migrate promote resync"),
    ("Run a server (kvtool only)", "serve instance force-new-cluster enable-compression"),
    ("Set up a shell", "completions"),
];

const WHICH_COMMAND: &str = "\
Which command to use:
  status  Is each endpoint up, and which one leads? It is quick, and suits scripts.
  top     What is the load right now, and where does it come from?
  doctor  Why is the cluster full, slow or failing? Start here if something is wrong.
  check   Is the data intact? It reads everything, so use it on a backup or after a crash.";

/// Lists the subcommands of `root` by job, which clap cannot do.
pub(super) fn group(root: Command) -> Command {
    let style = root.get_styles().get_header();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();

    for (job, names) in JOBS {
        template += &format!("\n{style}{job}:{style:#}\n");
        for command in names
            .split(' ')
            .filter_map(|name| root.find_subcommand(name))
        {
            let about = command.get_about().unwrap_or_default();
            template += &format!("  {:18}  {about}\n", command.get_name());
        }
    }

    template += &format!("\n{{before-help}}{style}Options:{style:#}\n{{options}}{{after-help}}");
    root.before_help(WHICH_COMMAND).help_template(template)
}

/// Orders the help of `command` and its subcommands.
pub(super) fn arrange(mut command: Command) -> Command {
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

    command.help_template(TEMPLATE).mut_subcommands(arrange)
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
