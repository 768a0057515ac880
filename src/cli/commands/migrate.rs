//! `kvtool migrate`: the keyspace of a server that goes on serving, copied into another home.

use super::restore_target::{Target, TargetArgs};
use super::snapshot::{REMOVAL_GRACE, damaged, database, download};
use crate::bolt::Database;
use crate::cli::interrupted;
use crate::cli::output::OutputArgs;
use crate::cli::output::progress;
use crate::client::endpoint::ClientArgs;
use crate::client::scan::KeyRange;
use crate::client::watch::{Follow, Step};
use crate::client::{Client, Dialer, header, is_compacted, is_too_many};
use crate::error::Error;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::snapshot::{Bump, Lease, Mirror, has_copy, restore};
use crate::pb::etcdserverpb::{
    AlarmRequest, AuthStatusRequest, HashKvRequest, LeaseLeasesRequest, LeaseStatus,
    LeaseTimeToLiveRequest, ResponseHeader,
};
use crate::pb::mvccpb::Event;
use crate::server::takeover::check_room_in;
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

/// Leases asked for at a time.
const LEASES_AT_ONCE: usize = 64;
/// Pause after a server says that it is asked too much.
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// How long a server may say that it has sent all changes, and send none, while the last ones are missing: etcds before
/// 3.5.8 say so too early, and may have much to read first.
const SILENCE_MAX: Duration = Duration::from_secs(300);

/// Copy the keyspace of a running etcd or kvtool into another home
///
/// The server goes on serving meanwhile. What arrives has its revisions, history, leases, users and
/// roles; members it has not. Run again, this brings what was written since. So to move, run it while
/// everybody works, stop what writes there, run it once more, and start a server on the new home.
/// Once that has a server of its own, nothing more is copied into it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool migrate --endpoints http://10.0.0.5:2379 --data-dir /var/lib/kvtool
  kvtool migrate --endpoints http://10.0.0.5:2379 --store fdb --instance prod

The copy begins with a snapshot of the server, so no new home may have a keyspace of that name. What
was written meanwhile is read from the server's history, so let the server keep that until the last run:
a kube-apiserver compacts it every five minutes (--etcd-compaction-interval). At the end etcd's hash of
both is compared. For FoundationDB the snapshot is kept below TMPDIR meanwhile.

Fields of JSON and YAML:
  revision (the newest one here), source_revision (the newest one there), changes (that this run has
  brought), leases, compared (false: the server has no hash that can be compared until it is written to)")]
pub struct MigrateArgs {
    /// Do not compare hashes: for these both sides read all that they have, and an etcd takes no writes meanwhile
    #[arg(long)]
    skip_hash_check: bool,
    /// Begin with another snapshot if the server has compacted what the copy of an earlier run lacks
    #[arg(long)]
    anew: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// What the copy lacks cannot be had any more.
#[derive(Debug, thiserror::Error)]
#[error(
    "the server has compacted its history up to revision {compacted}, and the copy ends at {has}: run this with --anew, \
     and let the server keep more until the next run (--auto-compaction-retention, or --etcd-compaction-interval of a \
     kube-apiserver)"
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
    let (home, instance) = args.target.home()?;
    let mut source = dialer.connect().await?;
    // A learner gives a snapshot, and nothing else.
    newest(&mut source).await?;
    let target = Target::open(home, instance).await?;
    // Whether there is a whole copy, which is kept whatever happens next.
    let is_whole = Cell::new(false);
    let copying = async {
        let begun = begin(&source, &target).await;
        let begun = begun.context("nothing was copied")?;
        is_whole.set(true);
        let compare = !args.skip_hash_check;
        match go_on(&dialer, &source, &target, begun, compare).await {
            Err(error) if args.anew && error.is::<HistoryGone>() => {
                let begun = begin_anew(&dialer, &source, &target).await?;
                go_on(&dialer, &source, &target, Some(begun), compare).await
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
    let closed = target.close(is_whole.get()).await;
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
        true => ", and the hashes agree",
        false => "; hashes were not compared",
    };
    let left = match source_revision - revision {
        0 => String::new(),
        left => format!("\n{left} revisions were written meanwhile: run this again to bring them"),
    };
    format!(
        "copied {changes} changes and {leases} leases, up to revision {revision}{compared}{left}"
    )
}

/// Begins with a snapshot of the server, unless there is a keyspace already. Answers with the changes in it.
async fn begin(source: &Client, target: &Target) -> Result<Option<usize>> {
    let (store, name) = (&target.store, &target.instance);
    if has_copy(store, name).await? {
        return Ok(None);
    }
    let snapshot = snapshot(source, target).await?;
    fill(target, snapshot).await.map(Some)
}

/// Gives up a copy that nobody has opened, and begins with another snapshot.
async fn begin_anew(dialer: &Dialer, source: &Client, target: &Target) -> Result<usize> {
    let mut source = dialer.connect_again(source).await?;
    // First: until it is here, the former copy is better than none.
    let snapshot = snapshot(&source, target).await?;
    let (store, name) = (&target.store, &target.instance);
    let prefix = store.instance_prefix(name).await.map_err(Error::from)?;
    let cluster = newest(&mut source).await?.cluster_id;
    let layout = Layout::new(prefix);
    let mut former = Mirror::open(store, &layout, cluster).await?;
    former.abandon().await?;
    has_copy(store, name).await?;
    fill(target, snapshot).await
}

/// Restores a snapshot; answers with the changes in it.
async fn fill(target: &Target, (database, bytes): (Arc<Database>, u64)) -> Result<usize> {
    if let Some(path) = &target.directory {
        check_room_in(path, &database, bytes).await?;
    }
    let restored = restore(&target.store, &target.instance, database, Bump::default()).await?;
    target.note()?;
    Ok(restored.changes)
}

/// A snapshot of the server, in a file without a name, and its length.
async fn snapshot(source: &Client, target: &Target) -> Result<(Arc<Database>, u64)> {
    let directory = &target.scratch;
    let file = tempfile::tempfile_in(directory)
        .with_context(|| format!("cannot write in {}", directory.display()))?;
    let saved = download(source, file.try_clone()?).await;
    saved.with_context(|| format!("no snapshot could be kept in {}", directory.display()))?;
    let (database, bytes) = database(&file)?;
    Ok((Arc::new(database), bytes))
}

/// Brings all that was written since the copy began.
async fn go_on(
    dialer: &Dialer,
    source: &Client,
    target: &Target,
    begun: Option<usize>,
    compare: bool,
) -> Result<Report> {
    // A login may have ended whenever something has taken long.
    let mut source = dialer.connect_again(source).await?;
    let prefix = target.store.instance_prefix(&target.instance).await;
    let layout = Layout::new(prefix.map_err(Error::from)?);
    let cluster = newest(&mut source).await?.cluster_id;
    let mut mirror = Mirror::open(&target.store, &layout, cluster).await?;
    catch_up(&mut source, target, &mut mirror).await?;
    source = dialer.connect_again(&source).await?;
    if !has_rules(&mut source, &mirror, begun.is_some()).await? {
        // Only a snapshot has passwords.
        let (database, _) = snapshot(&source, target).await?;
        mirror.set_rules(&database).await?;
        source = dialer.connect_again(&source).await?;
    }
    let leases = leases(&mut source).await?;
    let alarms = source.request(AlarmRequest::default());
    let alarms = source.maintenance.alarm(alarms).await?.into_inner().alarms;
    mirror.set_present(&leases, &alarms).await?;
    // Leases that have ended before have left deletions.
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

/// The newest revision of the server, and whose it is.
async fn newest(source: &mut Client) -> Result<ResponseHeader> {
    Ok(header(source, KeyRange::prefix(b"").start).await?)
}

/// Takes in all that was written until now.
async fn catch_up(source: &mut Client, target: &Target, mirror: &mut Mirror<'_>) -> Result<()> {
    let (has, wanted) = (mirror.revision(), newest(source).await?.revision);
    match has.cmp(&wanted) {
        Ordering::Less => {}
        Ordering::Equal => return Ok(()),
        Ordering::Greater => bail!(
            "the copy is at revision {has} and its server at {wanted}: is it another server, or was it put back?"
        ),
    }
    // From what is there already: where that is compacted, a deletion right behind it may be gone.
    let mut follow = Follow::open(source, KeyRange::prefix(b""), has, false).await?;
    let revision = |event: &Event| event.kv.as_ref().map_or(0, |kv| kv.mod_revision);
    // Of the last revision there may be more to come.
    let mut events: Vec<Event> = Vec::new();
    // What the copy's own last revision made of each key, as the server has it.
    let mut known = HashMap::new();
    let mut heard = Instant::now();
    while mirror.revision() < wanted {
        let whole = match follow.next().await? {
            Step::StartsAt(compacted) => {
                let has = mirror.revision();
                return Err(HistoryGone { compacted, has }.into());
            }
            Step::Events(more) => {
                heard = Instant::now();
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
            Step::Reached(reached) if heard.elapsed() > SILENCE_MAX => {
                bail!(
                    "the server says that it has sent all up to revision {reached}, and sent less"
                )
            }
            Step::Reached(reached) => events.partition_point(|event| revision(event) <= reached),
        };
        let whole: Vec<_> = events.drain(..whole).collect();
        if !whole.is_empty() {
            for (_, event) in known.drain() {
                mirror.check(event).await?;
            }
            target.check_room()?;
            mirror.take(whole).await?;
        }
    }
    Ok(())
}

/// Whether users and roles are as they were. An etcd before 3.5 cannot say, and may have others unless the copy was just
/// `begun`.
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

/// What the server says of its leases. One that ends meanwhile has no time left.
async fn leases(source: &mut Client) -> Result<Vec<Lease>> {
    let request = source.request(LeaseLeasesRequest {});
    let listed = source.lease.lease_leases(request).await?.into_inner();
    let asked = stream::iter(listed.leases).map(async |LeaseStatus { id }| {
        let mut client = source.lease.clone();
        let lease = loop {
            let request = source.request(LeaseTimeToLiveRequest { id, keys: false });
            match client.lease_time_to_live(request).await {
                // A tenant may have more leases than he may ask for in a second.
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

/// Fails if the server has another hash of what is here; `false` if it has none of that, for it has compacted all of it
/// and remembers at most one from before.
async fn compare_hashes(source: &mut Client, mirror: &Mirror<'_>) -> Result<bool> {
    let revision = mirror.revision();
    // It reads all that it has, however long that takes.
    let told = source.maintenance.hash_kv(HashKvRequest { revision });
    let told = match told.await {
        Ok(told) => told.into_inner(),
        Err(status) if is_compacted(&status) => return Ok(false),
        Err(status) => return Err(status.into()),
    };
    if told.compact_revision < mirror.compacted() || !mirror.has_sources_hash().await? {
        return Ok(false);
    }
    match mirror.hash(told.compact_revision).await? == told.hash {
        true => Ok(true),
        false => {
            Err(damaged("the copy differs from its server: begin again with a new home").into())
        }
    }
}
