//! `kvtool backup list`, `verify` and `prune`.

use super::{ArchiveArgs, groups};
use crate::backup::catalog::{Catalog, Period};
use crate::backup::prune::Pruned;
use crate::backup::service::Overview;
use crate::backup::verify::Verified;
use crate::backup::{self, Archive, IdentityArgs, Time};
use crate::cli::commands::all_tenants;
use crate::client::tenant;
use crate::error::UsageError;
use crate::output::{OutputArgs, bytes, progress, table};
use crate::units::duration;
use crate::upstream::snapshot::corrupt;
use crate::upstream::tenants::MANIFEST;
use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;
use std::collections::BTreeSet;
use std::time::Duration;

/// Show the restorable periods of an archive, and the gaps between them
///
/// The command needs no key. It finds missing objects, but only `verify` reads their contents.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup list /mnt/backup
  kvtool backup list s3://backups/prod -o json | jq '.periods[-1].to'

The exit code is 5 if an object is missing or corrupt.

JSON and YAML fields:
  periods (timeline, from, to, first_revision, last_revision, bases, encrypted, cluster_id),
  gaps (from, to, reason), bytes, problems, warnings
  With --all-groups: complete_to, problems, groups (each with name, error and the fields above)")]
pub(super) struct ListArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    /// List each group of a sharded service, and the last complete point
    #[arg(long)]
    all_groups: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Read a whole archive and verify it
///
/// Follows the chain of hashes, and rebuilds each base from the one before it. Without --identity,
/// only the hashes of an encrypted archive are verified.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup verify /mnt/backup
  kvtool backup verify s3://backups/prod --identity backup.key -o json
  kvtool backup verify /mnt/fleet --all-tenants

The exit code is 5 if an object is missing or corrupt.

JSON and YAML fields:
  segments, bases, rebuilt_bases, problems (up to 1000), not_verified
  With --all-tenants: tenants (each with name, error and those fields)
  With --all-groups: complete_to, problems, groups (each with name, error and those fields)")]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    #[command(flatten)]
    identities: IdentityArgs,
    /// Verify the archive of each instance that `backup run --all-tenants` has recorded
    ///
    /// Deleted tenants are left out. A failure does not keep the command from the other instances.
    #[arg(long)]
    all_tenants: bool,
    /// Verify each group of a sharded service, and that it has the last complete point
    #[arg(long, conflicts_with = "all_tenants")]
    all_groups: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Delete what no restore of a recent time needs, and merge segments
///
/// The last base before the kept time stays, with every state after it, so the latest state is never
/// deleted. Old bases are thinned out where the log between them is short. The command needs no key,
/// and is safe beside a backup, and beside a restore of a state that it keeps.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup prune /mnt/backup --keep 7d --dry-run
  kvtool backup prune s3://backups/prod --keep 36h

JSON and YAML fields:
  objects, bytes (both deleted), thinned_bases, merged_segments, first_revision, first_time (the
  earliest remaining state)
  With --all-groups: complete_to, problems, groups (each with name, error and the fields above)")]
pub(super) struct PruneArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    /// How far back restores must still reach
    #[arg(long, visible_alias = "retention", value_name = "DURATION", value_parser = positive_duration)]
    keep: Duration,
    /// Let this timeline expire although the revision went back
    ///
    /// If the source came back with a lower revision, the timeline before that may have the only copy
    /// of the data, and stays until the source's revision is raised. With this flag, --keep applies to
    /// the named timeline and the earlier ones.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..))]
    expire_timeline: Option<u64>,
    /// Show what would be deleted and merged
    #[arg(long)]
    dry_run: bool,
    /// Prune each group of a sharded service
    #[arg(long, conflicts_with = "expire_timeline")]
    all_groups: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Rejects zero, which some users would take to mean "never" or "all".
pub(super) fn positive_duration(text: &str) -> Result<Duration, &'static str> {
    let duration = duration::parse(text)
        .ok()
        .filter(|duration| !duration.is_zero());
    duration.ok_or("expected a duration above zero, such as 5s, 36h or 7d")
}

#[derive(Serialize)]
struct Listing {
    periods: Vec<Row>,
    gaps: Vec<Gap>,
    bytes: u64,
    problems: BTreeSet<String>,
    warnings: Vec<String>,
}

#[derive(Serialize)]
struct Row {
    timeline: u64,
    from: Time,
    to: Time,
    first_revision: i64,
    last_revision: i64,
    bases: usize,
    encrypted: bool,
    cluster_id: String,
}

#[derive(Serialize)]
struct Gap {
    from: Time,
    to: Time,
    reason: String,
}

pub(super) async fn list(args: ListArgs) -> Result<()> {
    let archive = args.archive.open()?;
    if args.all_groups {
        let overview = Overview::read(&archive).await?;
        let list_one = async |name: &str| {
            let listing = read_listing(&archive.of_group(name)).await?;
            let outcome = fail_on(&listing.problems, Ok(()));
            Ok((listing, outcome))
        };
        return groups::each(&overview, &args.output, draw, list_one).await;
    }

    let listing = read_listing(&archive).await?;
    fail_on(&listing.problems, args.output.print(&listing, draw))
}

async fn read_listing(archive: &Archive) -> Result<Listing> {
    let _spinner = progress::status().with_message("listing");
    let mut catalog = Catalog::read_existing(archive).await?;

    let row = |period: &Period| Row {
        timeline: period.end.timeline.number,
        from: period.start().time,
        to: period.end.time,
        first_revision: period.start().revision,
        last_revision: period.end.revision,
        bases: period.bases.len(),
        encrypted: period.end.timeline.recipients.is_some(),
        cluster_id: format!("{:x}", period.end.timeline.cluster),
    };
    let gap = |neighbors: &[Period]| Gap {
        from: neighbors[0].end.time,
        to: neighbors[1].start().time,
        reason: neighbors[1].end.timeline.cause.to_string(),
    };

    Ok(Listing {
        bytes: catalog.find_missing(archive).await?,
        periods: catalog.periods.iter().map(row).collect(),
        gaps: catalog.periods.windows(2).map(gap).collect(),
        warnings: Vec::from_iter(catalog.rollbacks(archive).iter().map(ToString::to_string)),
        problems: catalog.problems.iter().map(ToString::to_string).collect(),
    })
}

fn draw(listing: &Listing) -> String {
    let columns = ["TIMELINE", "FROM", "TO", "REVISIONS", "BASES", "ENCRYPTED"];
    let mut periods = table(&columns, &["TIMELINE", "BASES"]);
    for row in &listing.periods {
        periods.add_row([
            row.timeline.to_string(),
            row.from.to_string(),
            row.to.to_string(),
            format!("{} to {}", row.first_revision, row.last_revision),
            row.bases.to_string(),
            if row.encrypted { "yes" } else { "no" }.to_owned(),
        ]);
    }

    let mut text = format!("{}\n\nsize: {}\n", periods.draw(), bytes(listing.bytes));
    for Gap { from, to, reason } in &listing.gaps {
        text += &format!("gap from {from} to {to}: {reason}\n");
    }
    text + &labelled("warning", &listing.warnings) + &labelled("problem", &listing.problems)
}

fn labelled<'a>(label: &str, lines: impl IntoIterator<Item = &'a String>) -> String {
    lines
        .into_iter()
        .map(|line| format!("{label}: {line}\n"))
        .collect()
}

/// Problems decide the exit code even if the report could not be printed.
fn fail_on(problems: &BTreeSet<String>, printed: Result<()>) -> Result<()> {
    ensure!(
        problems.is_empty(),
        corrupt("parts of the archive are missing or corrupt")
    );
    printed
}

pub(super) async fn verify(args: VerifyArgs) -> Result<()> {
    let root = args.archive.open()?;
    if args.all_groups {
        return verify_groups(&root, &args).await;
    }
    if !args.all_tenants {
        let verified = backup::verify::verify(root, args.identities.load()?).await?;
        let printed = args.output.print(&verified, draw_verified);
        return fail_on(&verified.problems, printed);
    }

    let conflict = "--all-tenants conflicts with --tenant";
    ensure!(tenant::selected().is_none(), UsageError::new(conflict));
    let missing = format!("the archive has no {MANIFEST}, so it was not made with --all-tenants");
    let mut manifest = root.manifest().await?.ok_or(UsageError::new(missing))?;
    manifest
        .tenants
        .retain(|_, recorded| recorded.deleted_ms.is_none());

    let verify_one = async |name: &str| {
        let archive = root.of_tenant(Some(name));
        let has_backup = backup::restore::latest(&archive).await?.is_some();
        ensure!(has_backup, corrupt("the instance has no backup"));
        let verified = backup::verify::verify(archive, args.identities.load()?).await?;
        let outcome = fail_on(&verified.problems, Ok(()));
        Ok((verified, outcome))
    };
    all_tenants::each(&manifest, &args.output, draw_verified, verify_one).await
}

async fn verify_groups(root: &Archive, args: &VerifyArgs) -> Result<()> {
    let overview = Overview::read(root).await?;
    overview.check_configuration(&args.identities)?;

    let verify_one = async |name: &str| {
        let archive = root.of_group(name);
        let has_backup = backup::restore::latest(&archive).await?.is_some();
        ensure!(has_backup, corrupt("the group has no backup"));
        let verified = backup::verify::verify(archive, args.identities.load()?).await?;
        let has_point = overview.check_group(root, name).await;
        let outcome = fail_on(&verified.problems, has_point.map_err(anyhow::Error::from));
        Ok((verified, outcome))
    };
    groups::each(&overview, &args.output, draw_verified, verify_one).await
}

fn draw_verified(verified: &Verified) -> String {
    let columns = ["INTACT SEGMENTS", "INTACT BASES", "REBUILT BASES"];
    let counts = [verified.segments, verified.bases, verified.rebuilt_bases];
    format!(
        "{}\n{}{}",
        table(&columns, &columns)
            .add_row(counts.map(|count| count.to_string()))
            .draw(),
        labelled("problem", &verified.problems),
        labelled("not verified", &verified.not_verified),
    )
}

pub(super) async fn prune(args: PruneArgs) -> Result<()> {
    let archive = args.archive.open()?;
    let expirable = args.expire_timeline.unwrap_or(0);
    let draw = |pruned: &Pruned| {
        let deleted = if args.dry_run {
            "would delete"
        } else {
            "deleted"
        };
        let merged = if args.dry_run { "merge" } else { "merged" };
        format!(
            "{deleted} {} objects ({}) and {merged} {} segments, leaving everything from revision {} \
             at {}",
            pruned.objects,
            bytes(pruned.bytes),
            pruned.merged_segments,
            pruned.first_revision,
            pruned.first_time
        )
    };
    if !args.all_groups {
        let pruned = backup::prune::prune(&archive, args.keep, expirable, args.dry_run).await?;
        return args.output.print(&pruned, draw);
    }

    let overview = Overview::read(&archive).await?;
    if !args.dry_run {
        archive.prune_epochs(args.keep).await?;
    }
    let prune_one = async |name: &str| {
        let group = archive.of_group(name);
        let pruned = backup::prune::prune(&group, args.keep, expirable, args.dry_run).await?;
        Ok((pruned, Ok(())))
    };
    groups::each(&overview, &args.output, draw, prune_one).await
}
