//! `kvtool snapshot`: saves, inspects and restores snapshots in etcd's file format.

pub(super) mod directory;
mod remote;
mod restore;
mod save;
mod status;
mod stopped;

use crate::cli::{interrupted, interruptible};
use crate::error::UsageError;
use crate::files::output::PartialFile;
use crate::output::progress;
use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use restore::{RestoreArgs, restore_file};
use save::{SaveArgs, save};
use status::{StatusArgs, status};
use std::path::Path;
use std::time::Duration;

/// How long an interrupted restore may take to remove its partial output.
pub(super) const REMOVAL_GRACE: Duration = Duration::from_secs(60);

/// Save, inspect and restore snapshots
///
/// Snapshots use etcd's file format: etcdutl can restore kvtool's snapshots, and kvtool can restore
/// etcd's. A snapshot contains keys and their history, leases, alarms, users and roles, but not
/// cluster members.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool snapshot save backup.db
  kvtool snapshot status backup.db
  kvtool snapshot restore backup.db --data-dir data")]
pub struct SnapshotArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Save(Box<SaveArgs>),
    Status(StatusArgs),
    Restore(Box<RestoreArgs>),
}

pub(crate) async fn run(args: SnapshotArgs) -> Result<()> {
    match args.action {
        Action::Save(args) => interruptible(save(&args)).await,
        Action::Status(mut args) => {
            let fetch_and_report = async {
                let _copy = args.remote.fetch(&mut args.file).await?;
                crate::runtime::task::spawn_blocking(move || status(&args)).await?
            };
            interruptible(Box::pin(fetch_and_report)).await
        }
        Action::Restore(mut args) => {
            let _copy = Box::pin(args.remote.fetch(&mut args.file)).await?;
            restore_file(*args, interrupted(REMOVAL_GRACE)).await
        }
    }
}

/// Returns the file that becomes `output` once it is complete.
pub(super) fn create_output(output: &Path) -> Result<PartialFile> {
    let shown = output.display();

    // The snapshot replaces the existing file, following symlinks, but must not replace a device.
    let path = output.canonicalize().unwrap_or(output.to_owned());
    if path.exists() && !path.is_file() {
        return Err(UsageError::new(format!("{shown} is not a regular file")).into());
    }

    PartialFile::create(&path)
        .with_context(|| format!("cannot create a temporary file next to {shown}"))
}

/// Returns a quota under which etcd can still write after it has restored a snapshot of `bytes`.
///
/// kvtool's quota counts compressed values, so the same number may be far too small for etcd. The
/// result is 1.5 times the size, rounded up to a multiple of 64 MiB: 100 MiB gives 192 MiB.
fn etcd_quota(bytes: u64) -> u64 {
    (bytes + bytes / 2).next_multiple_of(64 << 20)
}

fn note_quota(quota: u64) {
    progress::note(format_args!(
        "to restore the snapshot to etcd, --quota-backend-bytes should be at least {quota} ({}; \
         etcd's default is 2 GiB)",
        crate::output::bytes(quota)
    ));
}
