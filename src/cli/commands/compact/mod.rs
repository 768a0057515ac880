//! `kvtool compact`: give up old revisions, and show what that freed.

mod samples;

use crate::cli::output::{OutputArgs, bytes, or_dash, progress, round, table};
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::{Client, Dialer, is_compacted, is_learner};
use crate::error::Error;
use crate::pb::etcdserverpb::{
    CompactionRequest, DefragmentRequest, LeaseGrantRequest, LeaseRevokeRequest,
    LeaseTimeToLiveRequest, StatusRequest,
};
use anyhow::{Context, Result};
use clap::Args;
use futures_util::future::join_all;
use samples::{Samples, default_file};
use serde::Serialize;
use std::{
    path::PathBuf,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};
use tonic::{Code, Request, Status};

/// The mark of a run lasts so long: a run a month finds that of the last one.
const MARK_TTL_SECONDS: i64 = 40 * 24 * 60 * 60;

/// Give up revisions that nobody needs any more
///
/// Every key keeps its newest version at the revision compacted to, and everything after it.
/// The command waits until the old versions are deleted, and fails if they cannot be. A revision
/// that is compacted already is a success, so the command can be repeated.
#[derive(Debug, Args)]
#[command(
    group = clap::ArgGroup::new("target").required(true),
    after_help = "\
Examples:
  kvtool compact --revision 4711
  kvtool compact --keep-last 10000 --defrag
  kvtool compact --older-than 1h        (from cron, say every 10 minutes)
  kvtool compact --keep-last 10000 --dry-run -o json

--older-than: a server does not know which revision was current an hour ago. So each run notes
the time and the revision in the --state file, and compacts to the newest note that is old
enough. The first run only takes a note. Nothing younger than the duration is ever lost.
Each run also leaves a lease without keys in the keyspace, and takes away that of the last run:
by it the notes are known to be of this keyspace. It lasts 40 days. Where it is missing, a run is
like the first.

Fields of JSON and YAML:
  endpoint, outcome (compacted, already-compacted, nothing-to-do or dry-run), revision (the
  current one), compact_revision (null: none), waited, seconds, before and after (each with
  db_size_bytes and db_size_in_use_bytes; after is null if the server did not tell it),
  defragmented (list of endpoint, seconds, before, after)

The exit code is 0 also when there was nothing to do, or it was compacted already; it is 4 for a
revision that does not exist yet. See kvtool --help for the others."
)]
pub struct CompactArgs {
    /// Compact to this revision
    #[arg(long, group = "target", value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// Keep so many of the newest revisions
    #[arg(long, group = "target", value_name = "REVISIONS", value_parser = clap::value_parser!(i64).range(0..))]
    keep_last: Option<i64>,
    /// Keep what is younger than this
    #[arg(long, group = "target", value_name = "DURATION", value_parser = crate::cli::duration::parse)]
    older_than: Option<Duration>,
    /// Notes of --older-than (default: one file per cluster, --endpoints and --cert in kvtool below
    /// XDG_STATE_HOME, or ~/.local/state)
    #[arg(long, value_name = "FILE", requires = "older_than")]
    state: Option<PathBuf>,
    /// Return when the compaction is accepted, before the old versions are deleted
    #[arg(long)]
    no_wait: bool,
    /// Defragment every endpoint afterwards, one by one, up to the first that fails, and the leader last; a real etcd serves
    /// nothing meanwhile
    #[arg(long, conflicts_with = "no_wait")]
    defrag: bool,
    /// Say what would be compacted and change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Serialize)]
struct Report {
    endpoint: String,
    outcome: Outcome,
    revision: i64,
    compact_revision: Option<i64>,
    waited: bool,
    seconds: f64,
    before: Size,
    after: Option<Size>,
    defragmented: Vec<Defragmented>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Outcome {
    Compacted,
    AlreadyCompacted,
    NothingToDo,
    DryRun,
}

#[derive(Debug, Clone, Copy, Serialize)]
struct Size {
    db_size_bytes: u64,
    db_size_in_use_bytes: u64,
}

#[derive(Debug, Serialize)]
struct Defragmented {
    endpoint: String,
    seconds: f64,
    before: Size,
    after: Option<Size>,
}

/// The server compacted to, as it is before anything changes.
struct Now {
    revision: i64,
    cluster_id: String,
    size: Size,
}

pub(crate) async fn run(args: CompactArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let mut client = dialer.connect().await?;
    let now = now(&mut client).await?;
    let target = args.target(&dialer, &mut client, &now).await?;
    let started = Instant::now();
    let outcome = match target {
        None => Outcome::NothingToDo,
        Some(revision) if args.dry_run && revision > now.revision => {
            return Err(Status::from(Error::FutureRevision))
                .context(format!("cannot compact to revision {revision}"));
        }
        Some(_) if args.dry_run => Outcome::DryRun,
        Some(revision) => compact(&mut client, revision, !args.no_wait).await?,
    };
    let seconds = round(started.elapsed().as_secs_f64(), 3);
    let mut defragmented = Vec::new();
    let mut failure = None;
    let mut told = Ok(());
    if args.defrag && !args.dry_run {
        let endpoints = leader_last(&dialer).await;
        let all = endpoints.len();
        for endpoint in endpoints {
            match defragment(&dialer, endpoint, &mut told).await {
                Ok(done) => defragmented.push(done),
                Err(error) => {
                    let left = all - defragmented.len();
                    let sentence = format!("{left} of {all} endpoints were not defragmented");
                    failure = Some(error.context(sentence));
                    break;
                }
            }
        }
    }
    let report = Report {
        endpoint: client.url().to_owned(),
        outcome,
        revision: now.revision,
        compact_revision: target,
        waited: outcome == Outcome::Compacted && !args.no_wait,
        seconds,
        before: now.size,
        after: size_after(&dialer, &client, &mut told).await,
        defragmented,
    };
    args.output.print(&report, draw)?;
    match failure {
        Some(error) => Err(error),
        None => told,
    }
}

impl CompactArgs {
    async fn target(&self, dialer: &Dialer, client: &mut Client, now: &Now) -> Result<Option<i64>> {
        let target = match (self.revision, self.keep_last, self.older_than) {
            (Some(revision), ..) => Some(revision),
            (_, Some(keep), _) => Some(now.revision - keep),
            (_, _, Some(age)) => self.aged(dialer, client, now, age).await?,
            _ => None,
        };
        Ok(target.filter(|revision| *revision > 0))
    }

    /// Adds today's note, and finds the newest one that is old enough.
    async fn aged(
        &self,
        dialer: &Dialer,
        client: &mut Client,
        now: &Now,
        age: Duration,
    ) -> Result<Option<i64>> {
        let file = match &self.state {
            Some(file) => file.clone(),
            None => {
                let cert = self.client.cert.as_deref();
                default_file(&now.cluster_id, dialer.endpoints(), cert)?
            }
        };
        let seconds = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
        let mut notes = Samples::load(&file, &now.cluster_id)?;
        let last = notes.mark;
        let has_last = has_mark(client, last).await?;
        if !has_last {
            // All of them are of another keyspace, or of a lost time of this one.
            notes.forget_below(i64::MAX);
        }
        notes.record(seconds, now.revision);
        let target = notes.older_than(seconds, age);
        if !self.dry_run {
            let mark = leave_mark(client, has_last).await?;
            notes.mark = mark.unwrap_or(last);
            notes.forget_below(target.unwrap_or_default());
            notes.save(&file)?;
            if mark.is_some() {
                // Only now: whoever is interrupted before finds his notes and their mark.
                let request = client.request(LeaseRevokeRequest { id: last });
                // The first run has none to take away, and one that is left over ends by itself.
                let _ = client.lease.lease_revoke(request).await;
            }
        }
        Ok(target)
    }
}

/// Whether the keyspace has the mark that a run has left.
async fn has_mark(client: &mut Client, mark: i64) -> Result<bool> {
    let request = client.request(LeaseTimeToLiveRequest {
        id: mark,
        keys: false,
    });
    let answer = client.lease.lease_time_to_live(request).await;
    let answer = answer.context("cannot look for the mark of the last run")?;
    Ok(answer.into_inner().ttl > 0)
}

/// Leaves a mark in the keyspace. `None`: it is full and takes none, and needs the compaction all the more, so
/// that of the last run stays. Without that one it is an error: the next run would forget all notes.
async fn leave_mark(client: &mut Client, has_last: bool) -> Result<Option<i64>> {
    let request = client.request(LeaseGrantRequest {
        id: 0,
        ttl: MARK_TTL_SECONDS,
    });
    match client.lease.lease_grant(request).await {
        Ok(granted) => Ok(Some(granted.into_inner().id)),
        Err(status) if has_last && status.code() == Code::ResourceExhausted => Ok(None),
        Err(status) => {
            Err(status).context("cannot leave a mark for the next run (--keep-last needs none)")
        }
    }
}

async fn now(client: &mut Client) -> Result<Now> {
    let request = client.request(StatusRequest {});
    let status = client.maintenance.status(request).await?.into_inner();
    let header = status.header.unwrap_or_default();
    Ok(Now {
        revision: header.revision,
        cluster_id: format!("{:x}", header.cluster_id),
        size: Size {
            db_size_bytes: status.db_size.max(0) as u64,
            db_size_in_use_bytes: status.db_size_in_use.max(0) as u64,
        },
    })
}

/// The size after work that may have taken long. The work is done also if the server does not tell it: `told` has
/// the reason then.
async fn size_after(dialer: &Dialer, client: &Client, told: &mut Result<()>) -> Option<Size> {
    let asked = async {
        let mut client = dialer.connect_again(client).await?;
        now(&mut client).await
    };
    match asked.await {
        Ok(now) => Some(now.size),
        Err(error) => {
            *told = Err(error.context("the size afterwards is not known"));
            None
        }
    }
}

async fn compact(client: &mut Client, revision: i64, physical: bool) -> Result<Outcome> {
    let message = CompactionRequest { revision, physical };
    // The deletion takes as long as there is to delete, so only its start has a deadline.
    let request = match physical {
        true => Request::new(message),
        false => client.request(message),
    };
    let mut kv = client.kv.clone();
    let what = format!("compacting to revision {revision}");
    match progress::waiting(what, client, kv.compact(request)).await {
        Ok(_) => Ok(Outcome::Compacted),
        Err(status) if is_compacted(&status) => Ok(Outcome::AlreadyCompacted),
        Err(status) => Err(status).context(format!("cannot compact to revision {revision}")),
    }
}

/// The endpoints in the order in which they are defragmented, without learners, which refuse it. One that does not answer
/// comes first, and ends it: the others may be needed.
async fn leader_last(dialer: &Dialer) -> Vec<&Endpoint> {
    let asked = dialer.endpoints().iter().map(async |endpoint| {
        let mut client = dialer.connect_to(endpoint).await?;
        let request = client.request(StatusRequest {});
        let status = client.maintenance.status(request).await?.into_inner();
        let leads = status.header.unwrap_or_default().member_id == status.leader;
        anyhow::Ok((leads, status.is_learner))
    });
    let told = join_all(asked).await;
    let mut endpoints: Vec<_> = told.iter().zip(dialer.endpoints()).collect();
    endpoints.retain(|(told, _)| match told {
        Ok((_, is_learner)) => !is_learner,
        // It lets nobody log in either.
        Err(error) => !error.downcast_ref::<Status>().is_some_and(is_learner),
    });
    endpoints.sort_by_key(|(told, _)| told.as_ref().ok().map(|(leads, _)| *leads));
    endpoints
        .into_iter()
        .map(|(_, endpoint)| endpoint)
        .collect()
}

async fn defragment(
    dialer: &Dialer,
    endpoint: &Endpoint,
    told: &mut Result<()>,
) -> Result<Defragmented> {
    let mut client = dialer.connect_to(endpoint).await?;
    let before = now(&mut client).await?.size;
    let started = Instant::now();
    let what = format!("defragmenting {}", client.url());
    let mut maintenance = client.maintenance.clone();
    progress::waiting(what, &client, maintenance.defragment(DefragmentRequest {}))
        .await
        .with_context(|| format!("cannot defragment {}", client.url()))?;
    Ok(Defragmented {
        endpoint: client.url().to_owned(),
        seconds: round(started.elapsed().as_secs_f64(), 3),
        before,
        after: size_after(dialer, &client, told).await,
    })
}

fn draw(report: &Report) -> String {
    let target = report.compact_revision.unwrap_or_default();
    let Report {
        revision, seconds, ..
    } = report;
    let headline = match report.outcome {
        Outcome::Compacted if report.waited => {
            format!("compacted to revision {target} of {revision} in {seconds:.1} s")
        }
        Outcome::Compacted => {
            format!("compaction to revision {target} of {revision} accepted, deletion goes on")
        }
        Outcome::AlreadyCompacted => format!("already compacted to revision {target} or later"),
        Outcome::NothingToDo => {
            format!("nothing to compact yet: at revision {revision}, nothing is that old")
        }
        Outcome::DryRun => {
            format!("would compact to revision {target} of {revision}; nothing was changed")
        }
    };
    let mut sizes = table(
        &["STEP", "ENDPOINT", "DB SIZE", "AFTER", "IN USE", "AFTER"],
        &["DB SIZE", "AFTER", "IN USE"],
    );
    let mut row = |step: &str, endpoint: &str, before: Size, after: Option<Size>| {
        sizes.add_row([
            step.to_owned(),
            endpoint.to_owned(),
            bytes(before.db_size_bytes),
            or_dash(after.map(|after| bytes(after.db_size_bytes))),
            bytes(before.db_size_in_use_bytes),
            or_dash(after.map(|after| bytes(after.db_size_in_use_bytes))),
        ]);
    };
    for done in &report.defragmented {
        row("defragment", &done.endpoint, done.before, done.after);
    }
    row("all", &report.endpoint, report.before, report.after);
    format!("{headline}\n{}", sizes.draw())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_compacted_revision_counts_as_done() {
        let refused = |text| Status::out_of_range(text);
        assert!(is_compacted(&refused(
            "etcdserver: mvcc: required revision has been compacted"
        )));
        assert!(!is_compacted(&refused(
            "etcdserver: mvcc: required revision is a future revision"
        )));
        assert!(!is_compacted(&Status::unavailable("has been compacted")));
    }
}
