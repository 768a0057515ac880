//! Builds the commands that `load` and `undelete` propose, so that they reach the same servers.

use crate::client::ServerKind;
use crate::client::endpoint::ClientArgs;
use crate::output::encoding::{shell_bytes, shell_word};
use crate::source::{Operand, SourceArgs};
use bytes::Bytes;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command};
use std::time::UNIX_EPOCH;

/// A write that the user may need to undo.
pub(super) struct Change {
    pub(super) key: Bytes,
    /// A revision at which the overwritten value can be read, or `None` if the key is new.
    pub(super) old_revision: Option<i64>,
}

/// Returns a command line. The flags and the arguments must be quoted already.
pub(super) fn command(name: &str, flags: &[String], arguments: &str) -> String {
    let flags = flags.iter().map(String::as_str);
    let words = ["kvtool", name].into_iter().chain(flags).chain([arguments]);
    Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ")
}

/// Returns the commands that reverse the changes. They begin by saving a snapshot, except on kine,
/// which has none.
pub(super) fn undo(
    changes: &[Change],
    connection: &[String],
    server_kind: Option<ServerKind>,
) -> String {
    let mut lines = Vec::new();
    if server_kind != Some(ServerKind::Kine) {
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let file = format!("before-undo-{now}.db");
        lines.push(command("snapshot save", connection, &file));
    }

    for Change { key, old_revision } in changes {
        let key = shell_bytes(key);
        lines.push(match old_revision {
            None => command("del", connection, &format!("-- {key}")),
            Some(revision) => {
                let dump = command("dump", connection, &format!("--rev={revision} -- {key}"));
                let load = command("load", connection, "--overwrite --force");
                format!("{dump} | {load}")
            }
        });
    }
    format!("  {}", lines.join(" &&\n  "))
}

/// Returns the flags with which `dump --rev` reads the same snapshot, store or archive.
pub(super) fn source_flags(matches: &ArgMatches) -> Vec<String> {
    let matches = matches.subcommand().map_or(matches, |(_, inner)| inner);
    let client = ClientArgs::augment_args(Command::new("client"));
    let source = SourceArgs::augment_args(Command::new("source"));

    let mut flags = Vec::new();
    for flag in source.get_arguments() {
        let id = flag.get_id().as_str();
        let is_same = |other: &Arg| other.get_id() == id;
        let is_unset = matches!(
            matches.value_source(id),
            None | Some(ValueSource::DefaultValue)
        );
        // The proposed command has `--rev` in place of `--at` and of an @. It reads no server, so it
        // needs no connection flags either.
        if is_unset || matches!(id, "at" | "source") || client.get_arguments().any(is_same) {
            continue;
        }

        let long = flag.get_long().unwrap_or(id);
        if !flag.get_action().takes_values() {
            flags.push(format!("--{long}"));
            continue;
        }
        for value in matches.get_raw(id).into_iter().flatten() {
            flags.push(format!("--{long}={}", shell_word(&value.to_string_lossy())));
        }
    }
    let named = matches.get_one::<Operand>("source");
    let name = named.map(|source| source.name.as_str()).unwrap_or_default();
    if !name.is_empty() {
        flags.push(format!("--source={}", shell_word(name)));
    }
    // An archive and a dump may have tenants.
    let has_backup = matches!(matches.try_get_raw("backup"), Ok(Some(_)));
    if (has_backup || !name.is_empty())
        && let Some(tenant) = matches.get_one::<String>("tenant")
    {
        flags.push(format!("--tenant={}", shell_word(tenant)));
    }
    flags
}
