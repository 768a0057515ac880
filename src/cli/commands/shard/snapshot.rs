//! `kvtool shard snapshot` and `kvtool shard restore`.

use super::connect;
use crate::cli::commands::member::Common;
use crate::error::Error;
use crate::output::{OutputArgs, progress, table};
use crate::shard::Operator;
use crate::shard::snapshot::{Header, Restore, Save};
use anyhow::Result;
use clap::Args;
use serde::Serialize;
use std::path::{Path, PathBuf};

/// Save one partition to a file
///
/// The file holds the keys as they were at one moment, while the partition stays available. It is
/// written on this machine, and an existing file is never replaced.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard snapshot 2 partition-2.snapshot

JSON and YAML fields:
  file, partition, revision (of the group), keys")]
pub(super) struct SnapshotArgs {
    /// Partition ID
    #[arg(value_name = "PARTITION")]
    partition: u64,
    /// File to create
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    common: Common,
}

/// Replace a key range with the keys of a snapshot
///
/// Verifies the file, then overwrites and deletes keys until the range of the saved partition holds
/// exactly the keys in the file. The range may have been moved, split or merged since. Clients can
/// see a partly restored range. If the command is interrupted, `kvtool shard list` shows the
/// restore until you run it again or run `kvtool shard cancel`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard restore partition-2.snapshot

JSON and YAML fields:
  file, partition, revision (of the group), keys")]
pub(super) struct RestoreArgs {
    /// File written by `kvtool shard snapshot` or the control plane
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Accept a snapshot of another sharded service
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    common: Common,
}

pub(super) async fn save(args: SnapshotArgs) -> Result<()> {
    let operator = Operator::new(connect(args.common.client).await?);
    let name = args.file.display().to_string();
    let save = Save::prepare(&operator, args.partition, &args.file, name).await;
    let save = save.map_err(Error::from)?;
    let header = save.header.clone();

    let bar = progress::counted("saving", "keys");
    let saved = save
        .run(|keys| progress::advance(&bar, keys, header.keys))
        .await;
    bar.finish_and_clear();

    saved.map_err(Error::from)?;
    print(&args.common.output, &args.file, &header)
}

pub(super) async fn restore(args: RestoreArgs) -> Result<()> {
    let router = connect(args.common.client).await?;
    let operator = Operator::new(router.clone());
    let name = args.file.display().to_string();
    let restore = Restore::prepare(&operator, args.file.clone(), name, args.force).await;
    let restore = restore.map_err(Error::from)?;
    let header = restore.header.clone();

    let bar = progress::counted("restoring", "keys");
    let restored = restore
        .run(|keys| progress::advance(&bar, keys, header.keys))
        .await;
    bar.finish_and_clear();
    router.close().await;

    restored.map_err(Error::from)?;
    print(&args.common.output, &args.file, &header)
}

#[derive(Serialize)]
struct Summary {
    file: String,
    partition: u64,
    revision: i64,
    keys: u64,
}

fn print(output: &OutputArgs, file: &Path, header: &Header) -> Result<()> {
    let summary = Summary {
        file: file.display().to_string(),
        partition: header.partition,
        revision: header.revision,
        keys: header.keys,
    };
    output.print(&summary, |summary| {
        let columns = ["FILE", "PARTITION", "REVISION", "KEYS"];
        let cells = [
            summary.file.clone(),
            summary.partition.to_string(),
            summary.revision.to_string(),
            summary.keys.to_string(),
        ];
        table(&columns, &columns[1..]).add_row(cells).draw()
    })
}
