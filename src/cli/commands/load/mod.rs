//! `kvtool load`: writes the records of a dump to a server.
//!
//! - `input`: parses the dump into batches.
//! - `writer`: writes one batch.

mod input;
mod writer;

use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::{OutputArgs, progress, table};
use anyhow::{Context, Result};
use bytes::Bytes;
use clap::{Args, ValueHint};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use input::{Entry, Rewrite, Rules};
use std::collections::HashSet;
use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use tokio::sync::mpsc;
use writer::{Counts, Existing, Writer};

/// The number of transactions in flight.
const CONCURRENT_BATCHES: usize = 16;

/// Write the keys of a dump to a server
///
/// Reads the jsonl, json or yaml that `kvtool dump` wrote, also compressed with gzip or zstd. Keys
/// and values are written exactly, under new revisions. Leases keep their IDs and start with their
/// full TTL.
///
/// A key that already has the same value and lease is left alone, so the same command finishes an
/// interrupted load. By default, a key that differs stops the load with exit code 4. Keys written
/// before an error stay: use --dry-run to find errors first.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool load dump.jsonl
  kvtool dump --snapshot backup.db.gz --prefix /app/ | kvtool load --skip-existing
  kvtool load dump.jsonl.gz --rewrite-prefix /prod/=/staging/ --overwrite
  kvtool load dump.jsonl --dry-run -o json

Only a dump in the json format shows whether it was cut off between two lines.

JSON and YAML fields:
  dry_run, created, overwritten, unchanged, skipped (with --skip-existing), conflicts (keys that
  differ, with --dry-run), expired (keys whose lease had ended when they were dumped)")]
pub struct LoadArgs {
    /// Dump to read [default: standard input]
    #[arg(value_hint = ValueHint::FilePath)]
    file: Option<PathBuf>,
    /// Replace keys that exist with another value or lease
    #[arg(long, conflicts_with = "skip_existing")]
    overwrite: bool,
    /// Keep keys that exist with another value or lease
    #[arg(long)]
    skip_existing: bool,
    /// Replace the prefix OLD of keys with NEW
    ///
    /// May be repeated, and the first match applies. Other keys are loaded unchanged. Write \= for
    /// an equals sign in OLD.
    #[arg(long, value_name = "OLD=NEW", value_parser = Rewrite::parse)]
    rewrite_prefix: Vec<Rewrite>,
    /// Load all keys without leases, so that none expires
    #[arg(long)]
    no_leases: bool,
    /// Report what would happen, and write nothing
    #[arg(long)]
    dry_run: bool,
    /// Maximum number of keys per transaction
    ///
    /// The keys of a transaction share a revision. Use 1 for clients that expect a revision for
    /// each key, as Kubernetes does.
    #[arg(long, value_name = "KEYS", default_value_t = 128, value_parser = clap::value_parser!(u16).range(1..))]
    batch_size: u16,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: LoadArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let (name, input, length) = open(args.file.as_deref())?;
    let existing = match (args.overwrite, args.skip_existing) {
        (true, _) => Existing::Overwrite,
        (_, true) => Existing::Skip,
        _ => Existing::Refuse,
    };
    let writer = Writer::connect(dialer, existing, args.dry_run).await?;
    let bar = progress::sized("loading");
    match length {
        Some(length) => bar.set_length(length),
        None => progress::without_length(&bar),
    }
    let rules = Rules {
        rewrites: args.rewrite_prefix,
        has_leases: !args.no_leases,
        batch_keys: args.batch_size.into(),
    };
    let (sender, batches) = mpsc::channel(1);
    let input = bar.wrap_read(input);
    let reading = tokio::task::spawn_blocking(move || input::read(input, &rules, &sender));
    let loaded = match write_all(&writer, batches).await {
        Ok(()) => reading.await?,
        failed => failed,
    };
    bar.finish_and_clear();
    let counts = writer.counts();
    loaded.with_context(|| match counts.created + counts.overwritten {
        written if written > 0 && !args.dry_run => {
            format!("the load of {name} stopped after writing {written} keys")
        }
        _ => format!("cannot load {name}"),
    })?;
    args.output.print(&counts, draw)?;
    writer.first_conflict().map_or(Ok(()), Err)
}

type Input = Box<dyn Read + Send>;

/// Returns the name of the input, its contents and its length.
fn open(path: Option<&Path>) -> Result<(String, Input, Option<u64>), UsageError> {
    match path {
        Some(path) if path != Path::new("-") => {
            let name = path.display().to_string();
            let failed = |error| UsageError::new(format!("cannot read {name}: {error}"));
            let file = File::open(path).map_err(failed)?;
            let metadata = file.metadata().map_err(failed)?;
            Ok((
                name,
                Box::new(file),
                metadata.is_file().then_some(metadata.len()),
            ))
        }
        None if io::stdin().is_terminal() => Err(UsageError::new(
            "there is no input: name a dump file, or pipe `kvtool dump` into this command",
        )),
        _ => Ok(("standard input".to_owned(), Box::new(io::stdin()), None)),
    }
}

/// Writes batches concurrently. After a failure, waits for those in flight, so that the counts are
/// exact.
async fn write_all(writer: &Writer, mut batches: mpsc::Receiver<Vec<Entry>>) -> Result<()> {
    let mut writes = FuturesUnordered::new();
    let mut busy: HashSet<Bytes> = HashSet::new();
    let mut waiting: Option<Vec<Entry>> = None;
    let mut outcome = Ok(());
    loop {
        // If the input repeats a key, its records are written in order.
        let is_free = |batch: &mut Vec<Entry>| batch.iter().all(|it| !busy.contains(&it.key));
        if outcome.is_ok()
            && let Some(batch) = waiting.take_if(is_free)
        {
            let keys: Vec<Bytes> = batch.iter().map(|entry| entry.key.clone()).collect();
            busy.extend(keys.iter().cloned());
            writes.push(async move { (writer.write(batch).await, keys) });
        }
        let has_room = outcome.is_ok() && waiting.is_none() && writes.len() < CONCURRENT_BATCHES;
        tokio::select! {
            Some(batch) = batches.recv(), if has_room => waiting = Some(batch),
            Some((written, keys)) = writes.next() => {
                for key in &keys {
                    busy.remove(key);
                }
                outcome = outcome.and(written);
            }
            else => return outcome,
        }
    }
}

fn draw(counts: &Counts) -> String {
    let columns = [
        "CREATED",
        "OVERWRITTEN",
        "UNCHANGED",
        "SKIPPED",
        "CONFLICTS",
        "EXPIRED",
    ];
    let cells = [
        counts.created,
        counts.overwritten,
        counts.unchanged,
        counts.skipped,
        counts.conflicts,
        counts.expired,
    ];
    let mut drawn = table(&columns, &columns);
    let mut text = drawn.add_row(cells.map(|count| count.to_string())).draw();
    if counts.expired > 0 {
        text += "\nkeys whose lease had expired were left out: load them with --no-leases";
    }
    if counts.dry_run {
        text += "\ndry run: nothing was written";
    }
    text
}
