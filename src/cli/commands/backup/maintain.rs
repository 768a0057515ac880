//! `kvtool backup list`, `verify` and `prune`.

use super::{ArchiveArgs, TenantArgs, groups, manifest_of, refuse_timeline};
use crate::cli::commands::all_tenants;
use crate::cli::commands::each::Reported;
use crate::cli::commands::scope::ScopeArgs;
use crate::copy::backup::catalog::{Catalog, Period};
use crate::copy::backup::prune::Pruned;
use crate::copy::backup::service::Overview;
use crate::copy::backup::verify::Verified;
use crate::copy::backup::{self, Archive, IdentityArgs, Time};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::snapshot::corrupt;
use crate::copy::upstream::tenants::Manifest;
use crate::output::{OutputArgs, bytes, progress, table};
use crate::units::duration;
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
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: complete_to, problems, groups (each with name, error and those fields)")]
pub(super) struct ListArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    tenant: TenantArgs,
}

/// Read a whole archive and verify it
///
/// Follows the chain of hashes, and rebuilds each base from the one before it. Without --identity,
/// only the hashes of an encrypted archive are verified. Deleted tenants are left out.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool backup verify /mnt/backup
  kvtool backup verify s3://backups/prod --identity backup.key -o json
  kvtool backup verify /mnt/fleet --tenant team-a

The exit code is 5 if an object is missing or corrupt, and 2 if a restore would need --timeline.

JSON and YAML fields:
  segments, bases, rebuilt_bases, problems (up to 1000), not_verified
  For all tenants: tenants (each with name, error and those fields)
  For a sharded service: complete_to, problems, groups (each with name, error and those fields)")]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    archive: ArchiveArgs,
    #[command(flatten)]
    identities: IdentityArgs,
    /// Accept that the source's revision went back, because this timeline has the right data
    #[arg(long, value_name = "NUMBER")]
    timeline: Option<u64>,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    tenant: TenantArgs,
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
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: complete_to, problems, groups (each with name, error and those fields)")]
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
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    tenant: TenantArgs,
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
    let list_one = async |archive: Archive| -> Result<Reported<Listing>> {
        let listing = read_listing(&archive).await?;
        let outcome = fail_on(&listing.problems);
        Ok((listing, outcome))
    };

    let (root, scope) = args.archive.open(&args.tenant, args.scope).await?;
    match scope {
        Scope::Service => {
            let overview = Overview::read(&root).await?;
            let list_group = async |_: Option<&str>, archive| list_one(archive).await;
            groups::each(&root, &overview, &args.output, draw, list_group).await
        }
        Scope::Tenants => {
            let manifest = archived_tenants(&root).await?;
            let list_tenant = async |name: &str| list_one(root.of_tenant(Some(name))).await;
            all_tenants::each(&manifest, &args.output, draw, list_tenant).await
        }
        Scope::Keyspace | Scope::Group(_) => {
            let (listing, outcome) = list_one(root).await?;
            outcome.and(args.output.print(&listing, draw))
        }
    }
}

/// Returns the instances of an archive, without the deleted ones that never had a backup.
async fn archived_tenants(root: &Archive) -> Result<Manifest> {
    let mut manifest = manifest_of(root).await?;
    for (name, recorded) in manifest.tenants.clone() {
        if recorded.deleted_ms.is_some() && !root.of_tenant(Some(&name)).has_log().await? {
            manifest.tenants.remove(&name);
        }
    }
    Ok(manifest)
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

fn fail_on(problems: &BTreeSet<String>) -> Result<()> {
    ensure!(
        problems.is_empty(),
        corrupt("parts of the archive are missing or corrupt")
    );
    Ok(())
}

pub(super) async fn verify(args: VerifyArgs) -> Result<()> {
    let (root, scope) = args.archive.open(&args.tenant, args.scope).await?;
    refuse_timeline(&scope, args.timeline)?;
    match scope {
        Scope::Service => verify_groups(&root, &args).await,
        Scope::Tenants => verify_tenants(&root, &args).await,
        Scope::Keyspace | Scope::Group(_) => {
            let (verified, outcome) = verify_one(root, &args).await?;
            outcome.and(args.output.print(&verified, draw_verified))
        }
    }
}

async fn verify_one(archive: Archive, args: &VerifyArgs) -> Result<Reported<Verified>> {
    let identities = args.identities.load()?;
    let mut verified = backup::verify::verify(archive, identities, args.timeline).await?;
    let is_chosen = verified.open_choice.take().map_or(Ok(()), Err);
    let outcome = fail_on(&verified.problems).and(is_chosen.map_err(Into::into));
    Ok((verified, outcome))
}

async fn verify_tenants(root: &Archive, args: &VerifyArgs) -> Result<()> {
    let mut manifest = manifest_of(root).await?;
    manifest
        .tenants
        .retain(|_, recorded| recorded.deleted_ms.is_none());

    let verify_tenant = async |name: &str| {
        let archive = root.of_tenant(Some(name));
        let has_backup = backup::restore::latest(&archive).await?.is_some();
        ensure!(has_backup, corrupt("the instance has no backup"));
        verify_one(archive, args).await
    };
    all_tenants::each(&manifest, &args.output, draw_verified, verify_tenant).await
}

async fn verify_groups(root: &Archive, args: &VerifyArgs) -> Result<()> {
    let overview = Overview::read(root).await?;
    overview.check_configuration(&args.identities)?;

    let verify_group = async |name: Option<&str>, archive: Archive| {
        let has_backup = backup::restore::latest(&archive).await?.is_some();
        ensure!(has_backup, corrupt("the group has no backup"));
        let (verified, outcome) = verify_one(archive, args).await?;
        let has_point = match name {
            Some(name) => overview.check_group(root, name).await,
            None => Ok(()),
        };
        Ok((verified, outcome.and(has_point.map_err(Into::into))))
    };
    groups::each(root, &overview, &args.output, draw_verified, verify_group).await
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
    let (root, scope) = args.archive.open(&args.tenant, args.scope).await?;
    refuse_timeline(&scope, args.expire_timeline)?;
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
    let prune_one = async |archive: Archive| -> Result<Reported<Pruned>> {
        let pruned = backup::prune::prune(&archive, args.keep, expirable, args.dry_run).await?;
        Ok((pruned, Ok(())))
    };

    match scope {
        Scope::Service => {
            let overview = Overview::read(&root).await?;
            if !args.dry_run {
                root.prune_epochs(args.keep).await?;
            }
            let prune_group = async |_: Option<&str>, archive| prune_one(archive).await;
            groups::each(&root, &overview, &args.output, draw, prune_group).await
        }
        Scope::Tenants => {
            let manifest = archived_tenants(&root).await?;
            let prune_tenant = async |name: &str| prune_one(root.of_tenant(Some(name))).await;
            all_tenants::each(&manifest, &args.output, draw, prune_tenant).await
        }
        Scope::Keyspace | Scope::Group(_) => args.output.print(&prune_one(root).await?.0, draw),
    }
}
