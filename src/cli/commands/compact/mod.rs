//! `kvtool compact`: discards old revisions and reports the space freed.
//!
//! A run chooses its *target*, the revision to compact to, compacts, and with `--defrag` then
//! defragments each endpoint. `--bump-revision` takes the place of the first two steps, because
//! raising the revision also marks all history as compacted.
//!
//! For `--older-than`, `samples` remembers which revision was current at each earlier run.

mod estimate;
mod samples;

use super::alarm;
use super::all_groups::{self, Cluster};
use super::all_tenants;
use super::defrag::steps;
use super::each::Reported;
use super::scope::ScopeArgs;
use crate::cli::commands::waiting::waiting;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::error_message;
use crate::client::kine::{self, Kine};
use crate::client::survey::{Reached, Role};
use crate::client::{Client, Dialer, foundationdb, is_compacted, is_learner};
use crate::copy::upstream::scope::Scope;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::clock_warning;
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::mvcc::watch::JUMP_MIN;
use crate::output::{OutputArgs, bytes, or_dash, progress, round, table};
use crate::pb::etcdserverpb::{AlarmType, CompactionRequest, StatusRequest};
use crate::pb::kvtool::admin::v1::BumpRevisionRequest;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::shard::clusters::Service;
use anyhow::{Context, Result, bail};
use clap::Args;
use estimate::{Estimate, estimate};
use futures_util::future::join_all;
use samples::{Sample, Samples};
use serde::Serialize;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tonic::{Code, Request, Status};

/// Discard old revisions
///
/// Each key keeps its version at the compaction revision and all later versions. The command waits
/// until the old versions are deleted, and fails if they cannot be. Compacting to an already
/// compacted revision succeeds, so the command is safe to repeat. etcd reuses the freed space, but
/// its file shrinks only with --defrag.
///
/// At the master of a sharded service, the command compacts the master and each group. With an
/// operator's certificate, it compacts each tenant. A failure does not keep it from the others.
#[derive(Debug, Args)]
#[command(
    group = clap::ArgGroup::new("target").required(true),
    after_help = "\
Examples:
  kvtool compact --revision 4711
  kvtool compact --keep-last 10000 --defrag
  kvtool compact --older-than 1h        # run periodically, such as every 10 minutes
  kvtool compact --keep-last 10000 --dry-run -o json

A server does not record when each revision was written. With --older-than, each run therefore notes
the current time and revision in the cluster, and compacts to the newest noted revision that is old
enough. The first run only takes a note. Nothing newer than the duration is ever discarded. The notes
are up to about 50 leases without keys, whose IDs begin with 6b76.

JSON and YAML fields:
  endpoint, outcome (compacted, already-compacted, nothing-to-do or dry-run), revision (at the start),
  compact_revision (null if none), waited, seconds, before and after (each with db_size_bytes and
  db_size_in_use_bytes; after is null if the server did not report it),
  defragmented (a list of endpoint, seconds, before, after),
  estimate (with --dry-run, otherwise null: freed_bytes, freed_percent, db_size_in_use_bytes)
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: master and groups (each with name, error and the fields above)

The exit code is 0 if there was nothing to do or the revision was already compacted, and 4 if the
revision does not exist yet. See kvtool --help for the other exit codes."
)]
pub struct CompactArgs {
    /// Compact to this revision
    #[arg(long, group = "target", value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// Keep this many of the latest revisions
    #[arg(long, group = "target", value_name = "REVISIONS", value_parser = clap::value_parser!(i64).range(0..))]
    keep_last: Option<i64>,
    /// Keep revisions newer than this duration
    #[arg(long, group = "target", value_name = "DURATION", value_parser = crate::units::duration::parse)]
    older_than: Option<Duration>,
    /// Raise the revision by at least this number
    ///
    /// Use 1000000000. The new revision comes from the clock, so it also exceeds those of earlier
    /// recoveries. Run this after the store has gone back to an earlier state, such as a FoundationDB
    /// backup. All history is compacted and every watch is cancelled, so Kubernetes reloads its caches.
    /// Servers before 0.3.0 keep their watches. The command does not wait for deletion.
    #[arg(long, group = "target", value_name = "REVISIONS", value_parser = clap::value_parser!(i64).range(1..=BUMP_MAX), conflicts_with_all = ["dry_run", "defrag"])]
    bump_revision: Option<i64>,
    /// Accepted for the scripts of earlier releases, which kept their samples in a file
    #[arg(
        long = "state",
        value_name = "FILE",
        requires = "older_than",
        hide = true
    )]
    _state: Option<PathBuf>,
    /// Do not wait for the old versions to be deleted
    #[arg(long)]
    no_wait: bool,
    /// Defragment every endpoint afterwards
    ///
    /// Each endpoint catches up before the next one begins, and the first failure stops the process.
    /// An etcd server serves no requests while it defragments, so its leader comes last and
    /// transfers its leadership first. `kvtool defrag` also covers the other members, stops if one
    /// of them is unhealthy, and clears NOSPACE.
    #[arg(long, conflicts_with = "no_wait")]
    defrag: bool,
    /// Estimate the space freed, without compacting
    ///
    /// The estimate reads the live keys at two revisions, and samples of the history. The command
    /// fails if the server would refuse the compaction.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    scope: ScopeArgs,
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
    estimate: Option<Estimate>,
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

/// What `--defrag` has achieved, and what has gone wrong.
#[derive(Default)]
struct Defragmentation {
    done: Vec<Defragmented>,
    /// The error that stopped the defragmentation before its last endpoint was done.
    failure: Option<anyhow::Error>,
    /// The latest failure to read an endpoint's new size, which does not stop the others.
    size_error: Option<anyhow::Error>,
}

/// The server's state before the compaction.
struct ServerState {
    revision: i64,
    size: Size,
    /// Whether the status lists any error. An active alarm is listed as one.
    has_errors: bool,
}

pub(crate) async fn run(args: CompactArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let client = dialer.connect().await?;
    let scope = match args.scope.requested() {
        Some(scope) => scope,
        None => Scope::of(&dialer, &client).await?,
    };

    match scope {
        Scope::Keyspace | Scope::Group(_) => {
            let (report, outcome) = run_on(&args, dialer, client).await?;
            args.output.print(&report, draw)?;
            outcome
        }
        Scope::Service if args.revision.is_some() => bail!(UsageError::new(
            "each group of a sharded service has its own revisions: use --keep-last or \
             --older-than, or add --own-keyspace to compact only the master"
        )),
        Scope::Tenants if args.revision.is_some() => bail!(UsageError::new(
            "each tenant has its own revisions: use --keep-last or --older-than, or choose one \
             with --tenant or --own-keyspace"
        )),
        Scope::Service => Box::pin(run_on_service(&args)).await,
        Scope::Tenants => Box::pin(run_on_tenants(args, &dialer)).await,
    }
}

async fn run_on_service(args: &CompactArgs) -> Result<()> {
    let service = Service::connect(&args.client).await?;
    service.fail_if_master_is_copy().await?;
    let compact_one = async |cluster: Cluster| {
        let dialer = Dialer::new(&cluster.client)?;
        let client = dialer.connect().await?;
        if let Some(name) = &cluster.group {
            service.require_group(&client, name).await?;
        }
        run_on(args, dialer, client).await
    };
    let (reports, outcome) = all_groups::each(&service, compact_one).await?;
    outcome.and(reports.print(&args.output, draw))
}

/// The tenants share their servers' files, so those are defragmented only once, at the end.
async fn run_on_tenants(mut args: CompactArgs, operator: &Dialer) -> Result<()> {
    let wants_defragmentation = std::mem::take(&mut args.defrag);
    let manifest = all_tenants::list(&args.client).await?;
    all_tenants::each(&manifest, &args.output, draw, async |name: &str| {
        let dialer = operator.for_tenant(Some(name));
        let client = dialer.connect().await?;
        run_on(&args, dialer, client).await
    })
    .await?;

    if !wants_defragmentation {
        return Ok(());
    }
    if args.dry_run {
        return reach_all(operator).await;
    }
    let defragmentation = defragment_all(operator).await;
    for done in &defragmentation.done {
        progress::note(format_args!("defragmented {}", done.endpoint));
    }
    defragmentation.failure.map_or(Ok(()), Err)
}

/// Compacts the cluster that `client` is connected to.
async fn run_on(
    args: &CompactArgs,
    dialer: Dialer,
    mut client: Client,
) -> Result<Reported<Report>> {
    let initial = server_state(&mut client).await?;

    // Only kine reports revision 0, so other servers are spared the request that detects it.
    if initial.revision == 0 && Kine::detect(&mut client).await?.is_some() {
        bail!(kine::refusal(
            "the server is kine, which may ignore a compaction: leave that to kube-apiserver, or \
             start kine with --compact-interval"
        ));
    }

    let target = match args.bump_revision {
        Some(revisions) => Some(raise_revision(&client, revisions).await?),
        None => args.choose_target(&mut client, initial.revision).await?,
    };

    let started = Instant::now();
    let outcome = match target {
        None => Outcome::NothingToDo,
        // Raising the revision has already marked all history as compacted.
        Some(_) if args.bump_revision.is_some() => Outcome::Compacted,
        Some(revision) if args.dry_run && revision > initial.revision => {
            return Err(Status::from(Error::FutureRevision))
                .context(format!("cannot compact to revision {revision}"));
        }
        Some(_) if args.dry_run => rehearse(&mut client).await?,
        Some(revision) => compact(&mut client, revision, !args.no_wait).await?,
    };
    let seconds = round(started.elapsed().as_secs_f64(), 3);

    let estimated = match target {
        Some(revision) if args.dry_run => try_estimate(&dialer, revision, &initial).await,
        _ => None,
    };

    // The compaction cannot be undone, so later failures are returned together with its report.
    let mut defragmentation = Defragmentation::default();
    if args.defrag && !args.dry_run {
        defragmentation = defragment_all(&dialer).await;
        note_other_members(&client, defragmentation.done.len()).await;
    }
    if args.defrag && args.dry_run {
        defragmentation.failure = reach_all(&dialer).await.err();
    }
    if initial.has_errors {
        warn_of_nospace(&client).await;
    }

    let (after, size_error) = match size_after(&client).await {
        Ok(size) => (Some(size), defragmentation.size_error),
        Err(error) => (None, Some(error)),
    };
    let failure = defragmentation.failure.or(size_error);

    let report = Report {
        endpoint: client.url().to_owned(),
        outcome,
        revision: initial.revision,
        compact_revision: target,
        waited: outcome == Outcome::Compacted && !args.no_wait && args.bump_revision.is_none(),
        seconds,
        before: initial.size,
        after,
        defragmented: defragmentation.done,
        estimate: estimated,
    };
    Ok((report, failure.map_or(Ok(()), Err)))
}

/// Fails if the server would refuse a compaction, as it does without a permission or a quorum.
///
/// The request is for a revision before the first, so it cannot discard anything. A server that has
/// passed all other checks responds that this revision is compacted.
async fn rehearse(client: &mut Client) -> Result<Outcome> {
    let request = client.request(CompactionRequest {
        revision: -1,
        physical: false,
    });
    match client.kv.compact(request).await {
        Err(status) if !is_compacted(&status) => Err(status).context("the compaction would fail"),
        _ => Ok(Outcome::DryRun),
    }
}

/// Fails if an endpoint does not respond, which would stop `--defrag` before its first step.
async fn reach_all(dialer: &Dialer) -> Result<()> {
    for endpoint in leader_last(dialer).await {
        let reach = async { anyhow::Ok(Reached::over(dialer.connect_to(endpoint).await?).await?) };
        reach.await.context("the defragmentation would fail")?;
    }
    Ok(())
}

/// Estimates the space that a compaction to `target` frees. A failure causes only a note, because
/// the user may be allowed to compact but not to read every key.
async fn try_estimate(dialer: &Dialer, target: i64, initial: &ServerState) -> Option<Estimate> {
    let in_use = initial.size.db_size_in_use_bytes;
    match estimate(dialer, target, initial.revision, in_use).await {
        Ok(estimate) => Some(estimate),
        Err(error) => {
            progress::note(format_args!(
                "cannot estimate the space freed: {}",
                error_message(&error)
            ));
            None
        }
    }
}

/// Defragments one endpoint after the other. After a failure, the remaining endpoints are skipped.
async fn defragment_all(dialer: &Dialer) -> Defragmentation {
    let endpoints = leader_last(dialer).await;
    let total = endpoints.len();

    let mut defragmentation = Defragmentation::default();
    let mut previous = None;
    for endpoint in endpoints {
        match defragment(dialer, endpoint, previous).await {
            Ok((done, size_result)) => {
                defragmentation.done.push(done);
                if let Err(error) = size_result {
                    defragmentation.size_error = Some(error);
                }
            }
            Err(error) => {
                let remaining = total - defragmentation.done.len();
                let message = format!("{remaining} of {total} endpoints were not defragmented");
                defragmentation.failure = Some(error.context(message));
                break;
            }
        }
        previous = Some(endpoint);
    }
    defragmentation
}

/// Prints a note if the cluster has more voters than were defragmented. This is only advice, so
/// errors are ignored.
async fn note_other_members(client: &Client, defragmented: usize) {
    let members = alarm::members(client).await.unwrap_or_default();
    let voters = members.iter().filter(|member| !member.is_learner).count();
    let remaining = voters.saturating_sub(defragmented);
    // Servers on FoundationDB share one copy of the data.
    if remaining > 0 && !foundationdb::is_store_of(client).await {
        progress::note(format_args!(
            "{remaining} of {voters} members were not defragmented: `kvtool defrag <connection \
             flags>` covers them all"
        ));
    }
}

/// Warns if a NOSPACE alarm is active. This is only advice, so errors are ignored.
async fn warn_of_nospace(client: &Client) {
    if let Ok(alarms) = alarm::list(client).await
        && alarms
            .iter()
            .any(|alarm| alarm.alarm() == AlarmType::Nospace)
    {
        progress::warn(
            "writes fail until the NOSPACE alarm is cleared: run `kvtool defrag <connection \
             flags>`",
        );
    }
}

impl CompactArgs {
    /// Returns the revision to compact to, or `None` if there is nothing to discard. With
    /// `--older-than`, this also records a sample, except in a dry run.
    async fn choose_target(&self, client: &mut Client, revision: i64) -> Result<Option<i64>> {
        let target = match (self.revision, self.keep_last, self.older_than) {
            (Some(revision), ..) => Some(revision),
            (_, Some(keep), _) => Some(revision - keep),
            (_, _, Some(age)) => {
                // A user who may not compact learns that at the first run, and leaves no sample.
                rehearse(client).await?;

                let time = now_ms() / 1000;
                let samples = Samples::load(client, Sample { revision, time }).await?;
                if !self.dry_run {
                    samples.save(client, age).await?;
                }
                samples.older_than(age)
            }
            _ => None,
        };
        Ok(target.filter(|revision| *revision > 0))
    }
}

/// Raises the revision by at least `revisions`, which cannot be undone, and returns the new one.
async fn raise_revision(client: &Client, revisions: i64) -> Result<i64> {
    let request = client.request(BumpRevisionRequest { revisions });
    let response = BackendClient::new(client.transport.clone())
        .bump_revision(request)
        .await;
    let response = match response {
        Err(status) if status.code() == Code::Unimplemented => {
            return Err(status).context(
                "--bump-revision needs a kvtool server: for etcd, restore a snapshot with that flag",
            );
        }
        response => response.context("cannot raise the revision")?,
    };

    let revision = response.get_ref().revision;
    if let Some(warning) = clock_warning(revision, now_ms()) {
        progress::warn(warning);
    }
    Ok(revision)
}

async fn server_state(client: &mut Client) -> Result<ServerState> {
    let request = client.request(StatusRequest {});
    let status = client.maintenance.status(request).await?.into_inner();
    let header = status.header.unwrap_or_default();
    Ok(ServerState {
        revision: header.revision,
        has_errors: !status.errors.is_empty(),
        size: Size {
            db_size_bytes: status.db_size.max(0) as u64,
            db_size_in_use_bytes: status.db_size_in_use.max(0) as u64,
        },
    })
}

/// Reads the database size after an operation.
async fn size_after(client: &Client) -> Result<Size> {
    let state = server_state(&mut client.clone()).await;
    let state = state.context("cannot read the size afterwards")?;
    Ok(state.size)
}

async fn compact(client: &mut Client, revision: i64, physical: bool) -> Result<Outcome> {
    let message = CompactionRequest { revision, physical };
    // Deletion time grows with the amount of history, so a physical compaction has no deadline.
    let request = if physical {
        Request::new(message)
    } else {
        client.request(message)
    };

    let mut kv = client.kv.clone();
    let what = format!("compacting to revision {revision}");
    match waiting(what, client, kv.compact(request)).await {
        Ok(_) => Ok(Outcome::Compacted),
        Err(status) if is_compacted(&status) => Ok(Outcome::AlreadyCompacted),
        Err(status) => Err(status).context(format!("cannot compact to revision {revision}")),
    }
}

/// What an endpoint turned out to be. Endpoints are defragmented in the order of these variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EndpointRole {
    Unreachable,
    Follower,
    Leader,
}

/// Returns the endpoints in defragmentation order, without learners, which reject the request. An
/// unreachable endpoint comes first and stops the run, because the others may be needed for quorum.
async fn leader_last(dialer: &Dialer) -> Vec<&Endpoint> {
    let queries = dialer.endpoints().iter().map(async |endpoint| {
        let server = Reached::over(dialer.connect_to(endpoint).await?).await?;
        if server.status.is_learner {
            return anyhow::Ok(None);
        }
        if server.role() == Role::Leader {
            return Ok(Some(EndpointRole::Leader));
        }
        Ok(Some(EndpointRole::Follower))
    });

    let responses = join_all(queries).await;
    let mut endpoints = Vec::new();
    for (response, endpoint) in responses.into_iter().zip(dialer.endpoints()) {
        let role = match response {
            Ok(Some(role)) => role,
            // The endpoint is a learner. With authentication, it shows that by rejecting the login.
            Ok(None) => continue,
            Err(error) if error.downcast_ref::<Status>().is_some_and(is_learner) => continue,
            Err(_) => EndpointRole::Unreachable,
        };
        endpoints.push((role, endpoint));
    }

    endpoints.sort_by_key(|(role, _)| *role);
    endpoints
        .into_iter()
        .map(|(_, endpoint)| endpoint)
        .collect()
}

/// Defragments `endpoint`, once the `previous` one has caught up. If only the new size cannot be
/// read, the endpoint counts as done, and that error is returned beside its report.
async fn defragment(
    dialer: &Dialer,
    endpoint: &Endpoint,
    previous: Option<&Endpoint>,
) -> Result<Reported<Defragmented>> {
    if let Some(previous) = previous {
        steps::wait_for(dialer, previous).await?;
    }

    let url = endpoint.url();
    let mut client = dialer.connect_to(endpoint).await?;
    let before = server_state(&mut client).await?.size;
    if client.lacks_kvtool_services().await
        && let Err(error) = steps::prepare(dialer, &client).await
    {
        let cause = error_message(&error);
        progress::warn(format_args!("the cluster may pause with {url}: {cause}"));
    }

    let seconds = steps::defragment(&client, url).await;
    let seconds = seconds.with_context(|| format!("cannot defragment {url}"))?;

    let after = size_after(&client).await;
    let done = Defragmented {
        endpoint: url.to_owned(),
        seconds,
        before,
        after: after.as_ref().ok().copied(),
    };
    Ok((done, after.map(|_| ())))
}

fn draw(report: &Report) -> String {
    let target = report.compact_revision.unwrap_or_default();
    let Report {
        revision, seconds, ..
    } = report;
    let headline = match report.outcome {
        // Only `--bump-revision` has a target far above the revision at the start.
        Outcome::Compacted if target - revision >= JUMP_MIN => {
            format!(
                "raised the revision from {revision} to {target}; servers of 0.3.0 or later \
                 cancel all watches"
            )
        }
        Outcome::Compacted if report.waited => {
            format!("compacted to revision {target} of {revision} in {seconds:.1} s")
        }
        Outcome::Compacted => {
            format!(
                "compaction to revision {target} of {revision} accepted; deletion continues \
                 in the background"
            )
        }
        Outcome::AlreadyCompacted => format!("already compacted to revision {target} or later"),
        Outcome::NothingToDo => {
            format!("nothing to compact yet: at revision {revision}, no revision is old enough")
        }
        Outcome::DryRun => {
            format!("would compact to revision {target} of {revision}; nothing was changed")
        }
    };

    if let Some(estimate) = &report.estimate {
        return format!("{headline}\n{}", draw_estimate(report, estimate));
    }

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
    let step = if report.defragmented.is_empty() {
        "compact"
    } else {
        "total"
    };
    row(step, &report.endpoint, report.before, report.after);
    format!("{headline}\n{}", sizes.draw())
}

fn draw_estimate(report: &Report, estimate: &Estimate) -> String {
    let columns = [
        "ENDPOINT",
        "DB SIZE",
        "IN USE",
        "ESTIMATED AFTER",
        "FREED",
        "SHARE",
    ];
    let mut sizes = table(&columns, &columns[1..]);
    sizes.add_row([
        report.endpoint.clone(),
        bytes(report.before.db_size_bytes),
        bytes(report.before.db_size_in_use_bytes),
        bytes(estimate.db_size_in_use_bytes),
        bytes(estimate.freed_bytes),
        format!("{:.1}%", estimate.freed_percent),
    ]);
    sizes.draw()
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
