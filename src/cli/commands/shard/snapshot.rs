//! `kvtool shard snapshot` and `kvtool shard restore`.

use super::connect;
use crate::cli::commands::all_groups::describe;
use crate::cli::commands::confirm::confirm;
use crate::cli::commands::member::Common;
use crate::copy::upstream::tenants::some_of;
use crate::error::Error;
use crate::output::{OutputArgs, progress, table};
use crate::shard::Operator;
use crate::shard::snapshot::{Header, Restore, Save, ServiceRestore};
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
  kvtool shard restore backups/monday

JSON and YAML fields:
  file, partition, revision (of the group), keys
  For a directory: directory, keys, partitions (as saved: partition, group, revision, keys)")]
pub(super) struct RestoreArgs {
    /// File written by `kvtool shard snapshot` or the control plane, or a directory
    ///
    /// A directory from `kvtool snapshot save` or `kvtool backup restore` replaces all keys of the
    /// service. A service without keys needs no --force, and also gets the saved partitions, each in
    /// the group with the saved name.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Fail unless FILE is such a directory
    #[arg(long)]
    all_groups: bool,
    /// Accept a snapshot of another sharded service
    #[arg(long)]
    force: bool,
    /// Do not ask before a directory takes the saved service itself back
    #[arg(long)]
    yes: bool,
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
    if args.all_groups || args.file.is_dir() {
        return restore_all(args).await;
    }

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

async fn restore_all(args: RestoreArgs) -> Result<()> {
    let router = connect(args.common.client).await?;
    let operator = Operator::new(router.clone());

    let spinner = progress::status().with_message("verifying the snapshot");
    let restore = ServiceRestore::prepare(&operator, &args.file, args.force).await;
    let restore = restore.map_err(Error::from)?;
    spinner.finish_and_clear();

    // A rehearsal differs from a rollback only in --endpoints.
    if restore.rolls_back() && !args.yes {
        let action = "replace all keys of the service that was saved, and not those of a new one";
        confirm(action, "yes", "yes")?;
    }

    let record = restore.begin().await.map_err(Error::from)?;
    let spinner = progress::status().with_message("creating the partitions");
    let missing_groups = restore.arrange_partitions().await.map_err(Error::from)?;
    spinner.finish_and_clear();
    if !missing_groups.is_empty() {
        progress::warn(format_args!(
            "the service lacks the groups {}, so their partitions go to other groups",
            some_of(&missing_groups)
        ));
    }

    let bar = progress::counted("restoring", "keys");
    let restored = restore
        .run(&record, |keys| {
            progress::advance(&bar, keys, restore.contents.keys)
        })
        .await;
    bar.finish_and_clear();
    router.close().await;

    restored.map_err(Error::from)?;
    args.common.output.print(&restore.contents, |contents| {
        format!("restored {}", describe(contents))
    })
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
