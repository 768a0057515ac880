//! `kvtool backup restore`.

use super::{ArchiveArgs, TenantArgs, groups, manifest_of, refuse_timeline};
use crate::cli::commands::all_tenants;
use crate::cli::commands::scope::ScopeArgs;
use crate::cli::commands::snapshot::create_output;
use crate::cli::commands::snapshot::directory::PartialDirectory;
use crate::copy::backup::restore::{Needed, Restored, plan, restore};
use crate::copy::backup::{Archive, IdentityArgs, Target, Time};
use crate::copy::upstream::scope::Scope;
use crate::error::UsageError;
use crate::files::output::{check_writable, directory_of};
use crate::output::{self, OutputArgs};
use anyhow::{Context, Result, ensure};
use clap::Args;
use serde::Serialize;
use std::path::{Path, PathBuf};

/// Write the state at a time or revision as a snapshot file
///
/// No server is needed. The file is an ordinary etcd snapshot with the original revisions, for
/// `etcdutl snapshot restore` or `kvtool snapshot restore`. The default is the latest state. If the
/// source's revision went back, choose a timeline or a time.
///
/// An archive of all tenants gives a new directory for `kvtool instance restore --all-tenants`, and
/// that of a sharded service gives one for `kvtool shard restore --all-groups`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup restore /mnt/backup latest.db
  kvtool backup restore /mnt/backup before.db --to-time '2026-12-26 14:03'
  kvtool backup restore s3://backups/prod before.db --to-revision 4711 --identity backup.key
  kvtool backup restore /mnt/fleet team-a.db --tenant team-a

JSON and YAML fields:
  file, total_size (bytes), timeline, revision, time (up to which the file has all changes),
  bump_revision (what etcdutl needs for --bump-revision); with --dry-run, objects (object,
  bytes) replace file, and total_size is their sum
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: directory, time, keys, partitions (each with partition, group, revision,
  keys)")]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    /// New output file or directory, created only when the snapshot is complete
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
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    identities: IdentityArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    tenant: TenantArgs,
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

impl RestoreArgs {
    fn target(&self) -> Target {
        let by_time = self.to_time.map(Target::Time);
        let by_revision = self.to_revision.map(Target::Revision);
        by_time.or(by_revision).unwrap_or_default()
    }

    /// Fails unless the output is new. An existing file is never replaced, because it could be the
    /// database of a running etcd, or the secret key of the archive.
    fn check_output(&self, may_be_directory: bool) -> Result<()> {
        let shown = self.file.display();
        let is_free =
            self.file.symlink_metadata().is_err() || (may_be_directory && self.file.is_dir());
        ensure!(
            is_free && self.file != Path::new("-"),
            UsageError::new(format!("{shown} is not a new file: choose another name"))
        );

        self.identities.load()?;
        if self.dry_run {
            let writable = check_writable(directory_of(&self.file));
            writable.with_context(|| format!("cannot write {shown}"))?;
        }
        Ok(())
    }
}

pub(super) async fn run(args: RestoreArgs) -> Result<()> {
    let (archive, scope) = args.archive.open(&args.tenant, args.scope).await?;
    refuse_timeline(&scope, args.timeline)?;
    match scope {
        Scope::Service => restore_groups(&archive, &args).await,
        Scope::Tenants => restore_tenants(&archive, &args).await,
        Scope::Keyspace | Scope::Group(_) => restore_keyspace(archive, &args).await,
    }
}

async fn restore_groups(root: &Archive, args: &RestoreArgs) -> Result<()> {
    ensure!(
        args.to_revision.is_none() && !args.dry_run,
        UsageError::new(
            "--to-revision and --dry-run do not apply to a sharded service: add /groups/NAME to \
             the URL for one group"
        )
    );
    let identities = &args.identities;
    groups::restore(root, identities, args.to_time, &args.file, &args.output).await
}

async fn restore_tenants(root: &Archive, args: &RestoreArgs) -> Result<()> {
    args.check_output(true)?;
    let time_ms = args.target().time_of_tenants()?;
    let manifest = manifest_of(root).await?.at(time_ms)?;
    if args.dry_run {
        let plan_one = async |name: &str| {
            let plan = read_plan(&root.of_tenant(Some(name)), args).await?;
            Ok((plan, Ok(())))
        };
        return all_tenants::each(&manifest, &args.output, draw_plan, plan_one).await;
    }

    let directory = PartialDirectory::begin(&args.file, &manifest)?;
    let write_one = async |name: &str| {
        let report = write(root.of_tenant(Some(name)), &directory.file_of(name), args).await?;
        Ok((report, Ok(())))
    };
    let written = all_tenants::each(&manifest, &args.output, draw, write_one).await;

    // A tenant that has failed must not make the snapshots of the others unusable.
    let finished = directory.finish();
    written.and(finished)
}

async fn restore_keyspace(archive: Archive, args: &RestoreArgs) -> Result<()> {
    args.check_output(false)?;
    archive.refuse_superseded(args.target()).await?;
    if args.dry_run {
        let plan = read_plan(&archive, args).await?;
        return args.output.print(&plan, draw_plan);
    }

    let report = write(archive, &args.file, args).await?;
    args.output.print(&report, |report| {
        let Report { restored, .. } = report;
        let condition = if restored.is_covered_by_clock() {
            "for etcdutl, restore"
        } else {
            "restore"
        };
        format!(
            "{}\n{condition} it with --bump-revision {} --mark-compacted",
            draw(report),
            restored.bump_revision
        )
    })
}

async fn read_plan(archive: &Archive, args: &RestoreArgs) -> Result<Plan> {
    let (restored, objects) = plan(archive, args.timeline, args.target()).await?;
    Ok(Plan {
        total_size: objects.iter().map(|object| object.bytes).sum(),
        objects,
        restored,
    })
}

fn draw_plan(plan: &Plan) -> String {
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
}

/// Writes the wanted state of one keyspace to the new file `path`.
async fn write(archive: Archive, path: &Path, args: &RestoreArgs) -> Result<Report> {
    let identities = args.identities.load()?;
    let file = create_output(path)?;
    let output = file.open()?;
    let restoring = restore(archive, identities, args.timeline, args.target(), output);
    let restored = restoring.await.map_err(anyhow::Error::from);
    let restored = restored.context("nothing was restored")?;

    // The long sync runs on another thread, so that an interrupt can still remove the file.
    let write_context = || format!("cannot write {}", path.display());
    tokio::fs::File::from_std(file.open()?)
        .sync_all()
        .await
        .with_context(write_context)?;
    Ok(Report {
        file: path.display().to_string(),
        total_size: file.finish_new().with_context(write_context)?,
        restored,
    })
}

fn draw(Report { file, restored, .. }: &Report) -> String {
    format!("wrote {file} with {restored}")
}
