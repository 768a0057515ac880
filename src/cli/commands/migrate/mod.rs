//! `kvtool migrate`: copies the keyspace of a running server to another backend.

use super::restore_target::{Target, TargetArgs};
use super::snapshot::{REMOVAL_GRACE, corrupt, database, download};
use crate::bolt::Database;
use crate::cli::interrupted;
use crate::client::endpoint::ClientArgs;
use crate::client::scan::KeyRange;
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, Dialer, header, is_compacted, is_too_many};
use crate::error::Error;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::snapshot::{Bump, Lease, Mirror, has_copy, restore};
use crate::output::{OutputArgs, progress};
use crate::pb::etcdserverpb::{
    AlarmRequest, AuthStatusRequest, HashKvRequest, LeaseLeasesRequest, LeaseStatus,
    LeaseTimeToLiveRequest, ResponseHeader,
};
use crate::pb::mvccpb::Event;
use crate::server::takeover::check_space_in;
use anyhow::{Context, Result, bail};
use clap::Args;
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use std::cell::Cell;
use std::cmp::Ordering;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;
use tonic::Code;

/// The number of concurrent lease requests.
const LEASES_AT_ONCE: usize = 64;
/// The delay after a "too many requests" error.
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// How long the source may report that it is caught up without sending the missing events. etcd
/// before 3.5.8 reports progress too early, and may still have a lot to read.
const SILENCE_MAX: Duration = Duration::from_secs(300);

/// Copy a running etcd or kvtool to another backend
///
/// The source keeps serving. The copy includes revisions, history, leases, users and roles, but not
/// cluster members. Running the command again copies only the new writes.
///
/// To migrate, run it once under normal load, stop all writers, run it again, and start a server on
/// the target. Once a server has opened the target, nothing more can be copied to it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool migrate --endpoints http://10.0.0.5:2379 --data-dir /var/lib/kvtool
  kvtool migrate --endpoints http://10.0.0.5:2379 --store fdb --instance prod

The first run starts from a snapshot, so the target must not already have an instance of that name.
Later writes are read from the source's history, so keep that history until the last run:
kube-apiserver compacts it every five minutes (--etcd-compaction-interval). Each run finishes by
comparing the hashes of both sides. For FoundationDB, the snapshot is stored temporarily in TMPDIR.

JSON and YAML fields:
  revision (of the copy), source_revision, changes (copied by this run), leases, compared (false
  if the check was skipped, or if the source has no comparable hash until its next write)")]
pub struct MigrateArgs {
    /// Do not compare hashes after copying
    ///
    /// Hashing reads all data on both sides, and etcd accepts no writes during that time.
    #[arg(long)]
    skip_hash_check: bool,
    /// Start over if the needed history was compacted
    ///
    /// Replaces an earlier run's copy with a new snapshot if the source has compacted revisions
    /// that the copy lacks.
    #[arg(long)]
    anew: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// The source has compacted revisions that the copy lacks.
#[derive(Debug, thiserror::Error)]
#[error(
    "the server has compacted its history up to revision {compacted}, but the copy is at \
     revision {has}: rerun with --anew, and keep more history until the next run \
     (--auto-compaction-retention, or kube-apiserver's --etcd-compaction-interval)"
)]
struct HistoryGone {
    compacted: i64,
    has: i64,
}

#[derive(Debug, Serialize)]
struct Report {
    revision: i64,
    source_revision: i64,
    changes: usize,
    leases: usize,
    compared: bool,
}

pub(crate) async fn run(args: MigrateArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let (backend, instance) = args.target.backend()?;
    let mut source = dialer.connect().await?;
    // Fail early on a learner, which serves snapshots but nothing else.
    newest(&mut source).await?;
    let target = Target::open(backend, instance).await?;
    // A complete copy is kept even if a later step fails.
    let is_complete = Cell::new(false);
    let copying = async {
        let begun = begin(&source, &target).await;
        let begun = begun.context("nothing was copied")?;
        is_complete.set(true);
        let compare = !args.skip_hash_check;
        match sync_changes(&dialer, &source, &target, begun, compare).await {
            Err(error) if args.anew && error.is::<HistoryGone>() => {
                let begun = restart_from_snapshot(&dialer, &source, &target).await?;
                sync_changes(&dialer, &source, &target, Some(begun), compare).await
            }
            copied => copied,
        }
    };
    let what = format!("copying {}", source.url());
    let copied = tokio::select! {
        biased;
        result = interrupted(REMOVAL_GRACE) => result,
        copied = progress::waiting(what, &source, copying) => copied,
    };
    let closed = target.close(is_complete.get()).await;
    let report = copied?;
    closed?;
    args.output.print(&report, draw)
}

fn draw(report: &Report) -> String {
    let Report {
        revision,
        source_revision,
        changes,
        leases,
        compared,
    } = report;
    let compared = match compared {
        true => ", and the hashes match",
        false => "; hashes were not compared",
    };
    let left = match source_revision - revision {
        0 => String::new(),
        left => format!(
            "\n{left} revisions were written during the copy: run the command again to copy \
             them"
        ),
    };
    format!(
        "copied {changes} changes and {leases} leases, up to revision {revision}{compared}{left}"
    )
}

/// Restores a snapshot of the source unless a copy already exists. Returns the number of changes
/// restored.
async fn begin(source: &Client, target: &Target) -> Result<Option<usize>> {
    let (store, name) = (&target.store, &target.instance);
    if has_copy(store, name).await? {
        return Ok(None);
    }
    let snapshot = snapshot(source, target).await?;
    restore_snapshot(target, snapshot).await.map(Some)
}

/// Replaces a copy that no server has opened with a new snapshot.
async fn restart_from_snapshot(dialer: &Dialer, source: &Client, target: &Target) -> Result<usize> {
    let mut source = dialer.connect_again(source).await?;
    // Download first, so that the old copy survives if the download fails.
    let snapshot = snapshot(&source, target).await?;
    let (store, name) = (&target.store, &target.instance);
    let prefix = store.instance_prefix(name).await.map_err(Error::from)?;
    let cluster = newest(&mut source).await?.cluster_id;
    let layout = Layout::new(prefix);
    let mut former = Mirror::open(store, &layout, cluster).await?;
    former.abandon().await?;
    has_copy(store, name).await?;
    restore_snapshot(target, snapshot).await
}

/// Restores a snapshot and returns the number of changes in it.
async fn restore_snapshot(
    target: &Target,
    (database, bytes): (Arc<Database>, u64),
) -> Result<usize> {
    if let Some(path) = &target.directory {
        check_space_in(path, &database, bytes).await?;
    }
    let restored = restore(&target.store, &target.instance, database, Bump::default()).await?;
    target.mark_restored()?;
    Ok(restored.changes)
}

/// Downloads a snapshot to an unnamed temporary file, and returns it with its size.
async fn snapshot(source: &Client, target: &Target) -> Result<(Arc<Database>, u64)> {
    let directory = &target.temp_dir;
    let file = tempfile::tempfile_in(directory)
        .with_context(|| format!("cannot write in {}", directory.display()))?;
    let saved = download(source, file.try_clone()?).await;
    saved.with_context(|| format!("cannot save a snapshot in {}", directory.display()))?;
    let (database, bytes) = database(&file)?;
    Ok((Arc::new(database), bytes))
}

/// Copies everything written since the snapshot or the previous run.
async fn sync_changes(
    dialer: &Dialer,
    source: &Client,
    target: &Target,
    begun: Option<usize>,
    compare: bool,
) -> Result<Report> {
    // Reconnect after every slow step, because the login may have expired.
    let mut source = dialer.connect_again(source).await?;
    let prefix = target.store.instance_prefix(&target.instance).await;
    let layout = Layout::new(prefix.map_err(Error::from)?);
    let cluster = newest(&mut source).await?.cluster_id;
    let mut mirror = Mirror::open(&target.store, &layout, cluster).await?;
    catch_up(&mut source, target, &mut mirror).await?;
    source = dialer.connect_again(&source).await?;
    if !has_rules(&mut source, &mirror, begun.is_some()).await? {
        // Password hashes are available only from a snapshot.
        let (database, _) = snapshot(&source, target).await?;
        mirror.set_rules(&database).await?;
        source = dialer.connect_again(&source).await?;
    }
    let leases = leases(&mut source).await?;
    let alarms = source.request(AlarmRequest::default());
    let alarms = source.maintenance.alarm(alarms).await?.into_inner().alarms;
    mirror.set_present(&leases, &alarms).await?;
    // Copy the deletions caused by leases that have expired in the meantime.
    catch_up(&mut source, target, &mut mirror).await?;
    source = dialer.connect_again(&source).await?;
    Ok(Report {
        revision: mirror.revision(),
        source_revision: newest(&mut source).await?.revision,
        changes: begun.unwrap_or_default() + mirror.changes(),
        leases: leases.len(),
        compared: compare && compare_hashes(&mut source, &mirror).await?,
    })
}

/// Returns a header with the source's current revision and cluster ID.
async fn newest(source: &mut Client) -> Result<ResponseHeader> {
    Ok(header(source, KeyRange::prefix(b"").start).await?)
}

/// Copies all changes up to the source's current revision.
async fn catch_up(source: &mut Client, target: &Target, mirror: &mut Mirror<'_>) -> Result<()> {
    let (has, wanted) = (mirror.revision(), newest(source).await?.revision);
    match has.cmp(&wanted) {
        Ordering::Less => {}
        Ordering::Equal => return Ok(()),
        Ordering::Greater => bail!(
            "the copy is at revision {has} but the server is at {wanted}: is it a different \
             server, or was it restored from a backup?"
        ),
    }
    // Watch from the copy's last revision, not the next one: a compaction at the next one may have
    // dropped its deletions.
    let mut follow =
        RangeWatch::open_unfragmented(source, KeyRange::prefix(b""), has, false).await?;
    let revision = |event: &Event| event.kv.as_ref().map_or(0, |kv| kv.mod_revision);
    // Events of the last revision are held back, because more may follow.
    let mut events: Vec<Event> = Vec::new();
    // The source's events for the copy's last revision, used to verify the copy.
    let mut known = HashMap::new();
    let mut last_event_at = Instant::now();
    while mirror.revision() < wanted {
        let whole = match follow.next().await? {
            Step::StartsAt(compacted) => {
                let has = mirror.revision();
                return Err(HistoryGone { compacted, has }.into());
            }
            Step::Events(more) => {
                last_event_at = Instant::now();
                let has = mirror.revision();
                for event in more {
                    match revision(&event).cmp(&has) {
                        Ordering::Less => {}
                        Ordering::Equal => {
                            let key = event.kv.as_ref().map(|kv| kv.key.clone());
                            known.insert(key, event);
                        }
                        Ordering::Greater => events.push(event),
                    }
                }
                let last = events.last().map_or(0, revision);
                events.partition_point(|event| revision(event) < last)
            }
            Step::Reached(reached) if last_event_at.elapsed() > SILENCE_MAX => {
                bail!(
                    "the server reported progress up to revision {reached} but did not send \
                     all events"
                )
            }
            Step::Reached(reached) => events.partition_point(|event| revision(event) <= reached),
        };
        let whole: Vec<_> = events.drain(..whole).collect();
        if !whole.is_empty() {
            let known = Vec::from_iter(known.drain().map(|(_, event)| event));
            mirror.check_all(known).await?;
            target.check_space()?;
            mirror.take(whole).await?;
        }
    }
    Ok(())
}

/// Returns whether the copy's users and roles are current. etcd before 3.5 cannot report that, so
/// they are assumed stale unless this run took the snapshot (`begun`).
async fn has_rules(source: &mut Client, mirror: &Mirror<'_>, begun: bool) -> Result<bool> {
    let request = source.request(AuthStatusRequest {});
    match source.auth.auth_status(request).await {
        Ok(status) => {
            let status = status.into_inner();
            Ok(mirror.has_rules(status.enabled, status.auth_revision))
        }
        Err(status) if status.code() == Code::Unimplemented => Ok(begun),
        Err(status) => Err(status.into()),
    }
}

/// Returns the source's leases. A lease that expires during the call has no time left.
async fn leases(source: &mut Client) -> Result<Vec<Lease>> {
    let request = source.request(LeaseLeasesRequest {});
    let listed = source.lease.lease_leases(request).await?.into_inner();
    let asked = stream::iter(listed.leases).map(async |LeaseStatus { id }| {
        let mut client = source.lease.clone();
        let lease = loop {
            let request = source.request(LeaseTimeToLiveRequest { id, keys: false });
            match client.lease_time_to_live(request).await {
                // A tenant may have more leases than its rate limit allows requests per second.
                Err(status) if is_too_many(&status) => sleep(BUSY_PAUSE).await,
                lease => break lease?.into_inner(),
            }
        };
        anyhow::Ok(Lease {
            id,
            ttl_seconds: lease.granted_ttl,
            left_seconds: lease.ttl.max(0),
        })
    });
    asked.buffer_unordered(LEASES_AT_ONCE).try_collect().await
}

/// Compares the hashes of the copy and the source, and fails if they differ. Returns `false` if the
/// source has no comparable hash, because it has compacted that revision and caches at most one
/// older hash.
async fn compare_hashes(source: &mut Client, mirror: &Mirror<'_>) -> Result<bool> {
    let revision = mirror.revision();
    // Set no timeout, because the server reads all its data.
    let response = source.maintenance.hash_kv(HashKvRequest { revision });
    let response = match response.await {
        Ok(response) => response.into_inner(),
        Err(status) if is_compacted(&status) => return Ok(false),
        Err(status) => return Err(status.into()),
    };
    if response.compact_revision < mirror.compacted() || !mirror.has_sources_hash().await? {
        return Ok(false);
    }
    match mirror.hash(response.compact_revision).await? == response.hash {
        true => Ok(true),
        false => Err(
            corrupt("the copy differs from its server: start again with an empty target").into(),
        ),
    }
}
