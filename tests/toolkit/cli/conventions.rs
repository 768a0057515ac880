//! Tests of what all commands share: the help, the temporary directory and the quoting of advice.

mod help;
mod manners;

use super::{Keyspace, kvtool, path_in, succeeded};
use crate::support::server::Program;
use std::process::Command;

/// A command that has no subcommands.
struct Leaf {
    /// The words that name it, such as `member add`.
    path: Vec<String>,
    command: clap::Command,
}

/// Returns every command that can be run.
fn leaves() -> Vec<Leaf> {
    let mut command = kvtool::testing::command().disable_help_subcommand(true);
    command.build();
    let mut unvisited = vec![Leaf {
        path: Vec::new(),
        command,
    }];

    let mut leaves = Vec::new();
    while let Some(parent) = unvisited.pop() {
        for inner in parent.command.get_subcommands() {
            if !inner.is_hide_set() {
                let path = [parent.path.clone(), vec![inner.get_name().to_owned()]].concat();
                let command = inner.clone();
                unvisited.push(Leaf { path, command });
            }
        }
        if !parent.command.has_subcommands() {
            leaves.push(parent);
        }
    }
    leaves
}

#[test]
fn the_help_lists_each_command_under_one_job() {
    for flag in ["-h", "--help", "help"] {
        let help = succeeded(kvtool(&[flag]));
        let (jobs, _) = help.split_once("Which command to use:").unwrap();
        for command in kvtool::testing::command().get_subcommands() {
            let row = format!("\n  {} ", command.get_name());
            assert_eq!(jobs.matches(&row).count(), 1, "{row}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn temporary_files_go_to_the_working_directory_only_with_a_warning() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let directory = tempfile::tempdir().unwrap();
    let snapshot = path_in(&directory, "saved.gz");
    keyspace.warned(&["snapshot", "save", &snapshot]);
    let notes = |args: &[&str], temporary: &str| {
        let mut command = kvtool(args);
        command.current_dir(&directory).env("TMPDIR", temporary);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    notes(&["snapshot", "restore", "saved.gz", "--data-dir=data"], ".");
    let warning = format!("temporary files go to {}", directory.path().display());
    for source in ["--snapshot=saved.gz", "--data-dir=data"] {
        for (temporary, count) in [(".", 0), ("missing", 1)] {
            let notes = notes(&["dump", source], temporary);
            assert_eq!(notes.matches(&warning).count(), count, "{source}: {notes}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shell_reads_a_quoted_word_as_it_was_given() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    for word in [r"DOMAIN\user", "", "it's $HOME", "a\n\\'\"\x1bb\u{e9}"] {
        let (_, _, error) = keyspace.fail(&["del", "a", "--force", word]);
        let (before, _) = error.split_once(" follows --force").unwrap();
        let (_, quoted) = before.rsplit_once(": ").unwrap();
        assert!(!quoted.contains(char::is_control), "{quoted}");
        let mut shell = Command::new("bash");
        shell.args(["-c", &format!("printf '%s|' {quoted} end")]);
        assert_eq!(succeeded(shell), format!("{word}|end|"));
    }
}
