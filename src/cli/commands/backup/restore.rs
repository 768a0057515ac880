//! `kvtool backup restore`.

use super::{ArchiveArgs, groups};
use crate::backup::restore::{Needed, Restored, plan, restore};
use crate::backup::{IdentityArgs, Target, Time};
use crate::cli::commands::snapshot::create_output;
use crate::error::UsageError;
use crate::files::output::{check_writable, directory_of};
use crate::output::{self, OutputArgs};
use anyhow::{Context, Result, bail};
use clap::Args;
use serde::Serialize;
use std::path::{Path, PathBuf};

/// Write the state at a time or revision as a snapshot file
///
/// No server is needed. The file is an ordinary etcd snapshot with the original revisions, for
/// `etcdutl snapshot restore` or `kvtool snapshot restore`. The default is the latest state.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup restore /mnt/backup latest.db
  kvtool backup restore /mnt/backup before.db --to-time '2026-12-26 14:03'
  kvtool backup restore s3://backups/prod before.db --to-revision 4711 --identity backup.key
  kvtool backup restore /mnt/service restored --all-groups

JSON and YAML fields:
  file, total_size (bytes), timeline, revision, time (up to which the file has all changes),
  bump_revision (what Kubernetes needs for --bump-revision); with --dry-run, objects (object,
  bytes) replace file, and total_size is their sum
  With --all-groups: directory, time, keys, partitions (each with partition, group, revision, keys)")]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    /// New output file, created only when the snapshot is complete
    file: PathBuf,
    /// Restore the state at this time
    ///
    /// The forms are '2026-12-26 14:03', RFC 3339, 14:03, 'yesterday 14:03' and '10m ago'. A time
    /// without an offset is in the local zone.
    #[arg(long, value_name = "TIME", conflicts_with = "to_revision")]
    to_time: Option<Time>,
    /// Restore the state at this revision
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    to_revision: Option<i64>,
    /// Use only this timeline of the archive
    #[arg(long, value_name = "NUMBER")]
    timeline: Option<u64>,
    /// List the base and the segments that the restore needs, and write nothing
    ///
    /// This checks the output file too. It downloads no data, so it cannot tell whether the objects
    /// are intact or --identity fits; `kvtool backup verify` does that.
    #[arg(long)]
    dry_run: bool,
    /// Restore a sharded service, from an archive of `backup run --all-groups`
    ///
    /// The output is then a new directory with each key exactly once, which `kvtool shard restore
    /// --all-groups` loads into a running service. The default is the last complete point.
    #[arg(long, conflicts_with_all = ["to_revision", "timeline", "dry_run"])]
    all_groups: bool,
    #[command(flatten)]
    identities: IdentityArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Serialize)]
struct Report {
    file: String,
    total_size: u64,
    #[serde(flatten)]
    restored: Restored,
}

#[derive(Serialize)]
struct Plan {
    objects: Vec<Needed>,
    total_size: u64,
    #[serde(flatten)]
    restored: Restored,
}

async fn print_plan(args: &RestoreArgs, target: Target) -> Result<()> {
    let (restored, objects) = plan(&args.archive.open()?, args.timeline, target).await?;
    let plan = Plan {
        total_size: objects.iter().map(|object| object.bytes).sum(),
        objects,
        restored,
    };

    args.output.print(&plan, |plan| {
        let mut table = output::table(&["OBJECT", "SIZE"], &["SIZE"]);
        for Needed { object, bytes } in &plan.objects {
            table.add_row([object.clone(), output::bytes(*bytes)]);
        }
        let size = output::bytes(plan.total_size);
        let restored = &plan.restored;
        format!(
            "{}\nthe restore would read {size} for {restored}",
            table.draw()
        )
    })
}

pub(super) async fn run(args: RestoreArgs) -> Result<()> {
    if args.all_groups {
        let archive = args.archive.open()?;
        let identities = &args.identities;
        return groups::restore(&archive, identities, args.to_time, &args.file, &args.output).await;
    }

    let target = args.to_time.map(Target::Time);
    let target = target
        .or(args.to_revision.map(Target::Revision))
        .unwrap_or_default();

    let shown = args.file.display();
    // An existing file is never replaced, because it could be the database of a running etcd, or
    // the secret key of the archive.
    if args.file.symlink_metadata().is_ok() || args.file == Path::new("-") {
        bail!(UsageError::new(format!(
            "{shown} is not a new file: choose another name"
        )));
    }

    let identities = args.identities.load()?;
    let write_context = || format!("cannot write {shown}");
    if args.dry_run {
        check_writable(directory_of(&args.file)).with_context(write_context)?;
        return print_plan(&args, target).await;
    }

    let archive = args.archive.open()?;
    let file = create_output(&args.file)?;
    let restoring = restore(archive, identities, args.timeline, target, file.open()?);
    let restored = restoring.await.map_err(anyhow::Error::from);
    let restored = restored.context("nothing was restored")?;

    // The long sync runs on another thread, so that an interrupt can still remove the file.
    tokio::fs::File::from_std(file.open()?)
        .sync_all()
        .await
        .with_context(write_context)?;
    let total_size = file.finish_new().with_context(write_context)?;

    let report = Report {
        file: shown.to_string(),
        total_size,
        restored,
    };
    args.output.print(&report, |Report { restored, .. }| {
        format!(
            "wrote {shown} with {restored}\nfor Kubernetes, restore it with --bump-revision {} \
             --mark-compacted",
            restored.bump_revision
        )
    })
}
