//! `kvtool compact`: discards old revisions and reports the space freed.
//!
//! A run chooses its *target*, the revision to compact to, compacts, and with `--defrag` then
//! does the work of `kvtool defrag`. `--bump-revision` takes the place of the first two steps, because
//! raising the revision also marks all history as compacted.
//!
//! For `--older-than`, `samples` remembers which revision was current at each earlier run, with the
//! help of `sample_file` while the keyspace is full.

mod estimate;
mod sample_file;
mod samples;

use super::all_groups::{self, Cluster};
use super::all_tenants;
use super::defrag::{self, Mode};
use super::each::Reported;
use super::refusal;
use super::scope::ScopeArgs;
use crate::cli::commands::waiting::waiting;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::kine::{self, Kine};
use crate::client::survey::alarm_in;
use crate::client::{Client, Dialer, is_compacted};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::some_of;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::clock_warning;
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::mvcc::watch::JUMP_MIN;
use crate::output::{OutputArgs, bytes, or_dash, progress, round, table};
use crate::pb::etcdserverpb::{CompactionRequest, StatusRequest};
use crate::pb::kvtool::admin::v1::BumpRevisionRequest;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::shard::clusters::Service;
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use estimate::{Estimate, estimate};
use sample_file::SampleFile;
use samples::{Sample, Samples};
use serde::Serialize;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::time::sleep;
use tonic::{Code, Request, Status};

/// How long a server may take to end the NOSPACE alarm of a tenant that has space again.
const DISARM_PATIENCE: Duration = Duration::from_secs(10);
const DISARM_POLL_INTERVAL: Duration = Duration::from_millis(500);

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
    mut_arg("min_gain", |arg| arg.requires("defrag")),
    mut_arg("force", |arg| arg.requires("defrag")),
    after_help = "\
Examples:
  kvtool compact --revision 4711
  kvtool compact --keep-last 10000 --defrag
  kvtool compact --older-than 1h        # run periodically, such as every 10 minutes
  kvtool compact --keep-last 10000 --dry-run -o json

A server does not record when each revision was written. With --older-than, each run therefore notes
the current time and revision in the cluster, and compacts to the newest noted revision that is old
enough. The first run only takes a note. Nothing newer than the duration is ever discarded. The notes
are up to about 50 leases without keys, whose IDs begin with 6b76. A full keyspace grants no lease, so
its note is a file in $XDG_STATE_HOME/kvtool (~/.local/state/kvtool) until it has space again.

JSON and YAML fields:
  endpoint, outcome (compacted, already-compacted, nothing-to-do or dry-run), revision (at the start),
  compact_revision (null if none), waited, seconds, before and after (each with db_size_bytes and
  db_size_in_use_bytes; after is null if the server did not report it),
  defrag (the fields of `kvtool defrag`, or null), defragmented (a list of endpoint, seconds, before, after),
  estimate (with --dry-run, otherwise null: freed_bytes, freed_percent, db_size_in_use_bytes)
  For all tenants: tenants (each with name, error and the fields above)
  For a sharded service: master and groups (each with name, error and the fields above)

The exit code is 0 if there was nothing to do or the revision was already compacted. It is 4 if the
revision does not exist yet, or if NOSPACE stays after a run with --older-than or --defrag. See
kvtool --help for the other exit codes."
)]
pub struct CompactArgs {
    /// Compact to this revision
    #[arg(long, group = "target", value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// The same as --revision, as in etcdctl
    #[arg(group = "target", value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..), hide = true)]
    revision_operand: Option<i64>,
    /// Accepted as in etcdctl, and in effect by default
    #[arg(long = "physical", conflicts_with = "no_wait", hide = true)]
    _physical: bool,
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
    /// The command does not wait for deletion.
    #[arg(long, group = "target", value_name = "REVISIONS", value_parser = clap::value_parser!(i64).range(1..=BUMP_MAX), conflicts_with_all = ["dry_run", "defrag"])]
    bump_revision: Option<i64>,
    /// Keep the sample of a full keyspace next to this file
    #[arg(long, value_name = "FILE", requires = "older_than", hide = true)]
    state: Option<PathBuf>,
    /// Do not wait for the old versions to be deleted
    #[arg(long)]
    no_wait: bool,
    /// Afterwards, do what `kvtool defrag` does
    ///
    /// It defragments all members that would gain enough, one at a time, and clears NOSPACE. It
    /// stops if a member is unhealthy.
    #[arg(long, conflicts_with = "no_wait")]
    defrag: bool,
    #[command(flatten)]
    defrag_rules: defrag::Rules,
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
    defrag: Option<defrag::Report>,
    defragmented: Vec<Defragmented>,
    estimate: Option<Estimate>,
    /// Whether the keyspace rejected writes before the compaction.
    #[serde(skip)]
    was_full: bool,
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

impl Defragmented {
    /// Returns `None` for a member that was skipped.
    fn of(row: &defrag::Row) -> Option<Self> {
        let size = |db_size_bytes, db_size_in_use_bytes| Size {
            db_size_bytes,
            db_size_in_use_bytes,
        };
        Some(Self {
            endpoint: row.endpoint.clone(),
            seconds: row.seconds?,
            before: size(row.before_bytes?, row.in_use_before),
            after: row.after_bytes.map(|bytes| size(bytes, row.in_use_after)),
        })
    }
}

/// The server's state before the compaction.
struct ServerState {
    cluster_id: u64,
    revision: i64,
    size: Size,
    /// Whether a NOSPACE alarm is stored. That of a full disk or FoundationDB ends by itself.
    has_nospace_alarm: bool,
}

pub(crate) async fn run(mut args: CompactArgs) -> Result<()> {
    args.revision = args.revision.or(args.revision_operand);
    let dialer = Dialer::new(&args.client)?;
    let client = dialer.connect().await?;
    let scope = match args.scope.requested() {
        Some(scope) => scope,
        None => Scope::of(&dialer, &client).await?,
    };

    match scope {
        Scope::Keyspace | Scope::Group(_) => {
            let (report, outcome) = run_on_cluster(&args, dialer, client).await?;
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
        run_on_cluster(args, dialer, client).await
    };
    let (reports, outcome) = all_groups::each(&service, compact_one).await?;
    outcome.and(reports.print(&args.output, draw))
}

/// The tenants share their servers' files, so those are defragmented only once, at the end.
async fn run_on_tenants(mut args: CompactArgs, operator: &Dialer) -> Result<()> {
    let must_end_nospace = args.must_end_nospace();
    let wants_defragmentation = std::mem::take(&mut args.defrag);
    let manifest = all_tenants::list(&args.client).await?;
    let mut full = Vec::new();
    all_tenants::each(&manifest, &args.output, draw, async |name: &str| {
        let dialer = operator.for_tenant(Some(name));
        let client = dialer.connect().await?;
        let (report, outcome) = run_on(&args, dialer, client).await?;
        if report.was_full && must_end_nospace {
            full.push(name.to_owned());
        } else if report.was_full {
            warn_of_nospace();
        }
        Ok((report, outcome))
    })
    .await?;

    if wants_defragmentation {
        let mode = Mode::new(args.dry_run, None);
        let (report, outcome) = defrag::run_on(&args.defrag_rules, mode, operator).await?;
        // A scheduled job that goes well prints nothing to stderr.
        if std::io::stderr().is_terminal() {
            for done in report.members.iter().filter_map(Defragmented::of) {
                progress::note(format_args!("defragmented {}", done.endpoint));
            }
        }
        outcome?;
    }
    wait_for_space(operator, full).await
}

/// Waits until the server has ended the NOSPACE alarms of the `full` tenants.
async fn wait_for_space(operator: &Dialer, full: Vec<String>) -> Result<()> {
    let deadline = Instant::now() + DISARM_PATIENCE;
    let mut still_full = Vec::new();
    for name in full {
        let mut client = operator.for_tenant(Some(&name)).connect().await?;
        while server_state(&mut client).await?.has_nospace_alarm {
            if Instant::now() >= deadline {
                still_full.push(name);
                break;
            }
            sleep(DISARM_POLL_INTERVAL).await;
        }
    }

    ensure!(
        still_full.is_empty(),
        refusal(&format!(
            "NOSPACE stays for {}: with --tenant, `kvtool doctor <connection flags>` shows whether \
             keys or their history take the space",
            some_of(&still_full)
        ))
    );
    Ok(())
}

/// Like [`run_on`], but also reports a NOSPACE alarm that no defragmentation has dealt with.
async fn run_on_cluster(
    args: &CompactArgs,
    dialer: Dialer,
    client: Client,
) -> Result<Reported<Report>> {
    let (report, mut outcome) = run_on(args, dialer, client).await?;
    if report.was_full && !args.defrag {
        if args.must_end_nospace() {
            outcome = outcome.and(Err(refusal(
                "NOSPACE stays, so writes fail: add --defrag, which clears it once enough history \
                 is discarded. If that history is not old enough yet, use --keep-last",
            )));
        } else {
            warn_of_nospace();
        }
    }
    Ok((report, outcome))
}

/// Compacts the keyspace that `client` is connected to.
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

    let mut was_full = initial.has_nospace_alarm;
    let target = if let Some(revisions) = args.bump_revision {
        Some(raise_revision(&client, revisions).await?)
    } else if let Some(age) = args.older_than {
        // A user who may not compact learns that at the first run, and leaves no sample.
        rehearse(&mut client).await?;

        let file = SampleFile::new(&dialer, initial.cluster_id, args.state.as_deref());
        let current = Sample {
            revision: initial.revision,
            time: now_ms() / 1000,
        };
        let mut samples = Samples::load(&client, &file, current).await?;
        if !args.dry_run {
            was_full |= samples.save(&client, &file, age).await?;
        }
        samples.older_than(age)
    } else {
        let oldest_kept = args.keep_last.map(|keep| initial.revision - keep);
        args.revision
            .or(oldest_kept)
            .filter(|revision| *revision > 0)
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
    let mut defrag: Option<defrag::Report> = None;
    let mut later_steps = Ok(());
    if args.defrag {
        let in_use = estimated
            .as_ref()
            .map(|estimate| estimate.db_size_in_use_bytes);
        let mode = Mode::new(args.dry_run, in_use);
        match Box::pin(defrag::run_on(&args.defrag_rules, mode, &dialer)).await {
            Ok((report, outcome)) => (defrag, later_steps) = (Some(report), outcome),
            Err(error) => later_steps = Err(error.context("cannot defragment")),
        }
    }

    let after = size_after(&client).await;
    let members = defrag.iter().flat_map(|report| &report.members);
    let defragmented = members.filter_map(Defragmented::of).collect();
    let report = Report {
        endpoint: client.url().to_owned(),
        outcome,
        revision: initial.revision,
        compact_revision: target,
        waited: outcome == Outcome::Compacted && !args.no_wait && args.bump_revision.is_none(),
        seconds,
        before: initial.size,
        after: after.as_ref().ok().copied(),
        defrag,
        defragmented,
        estimate: estimated,
        was_full,
    };
    Ok((report, later_steps.and(after.map(drop))))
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

fn warn_of_nospace() {
    progress::warn(
        "writes fail until the NOSPACE alarm is cleared: run `kvtool defrag <connection flags>`",
    );
}

impl CompactArgs {
    /// Returns whether the run fails if it leaves a keyspace full. Any other run may be the step of
    /// a recovery that comes before `kvtool defrag`.
    fn must_end_nospace(&self) -> bool {
        (self.older_than.is_some() || self.defrag) && !self.dry_run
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
        cluster_id: header.cluster_id,
        revision: header.revision,
        has_nospace_alarm: status
            .errors
            .iter()
            .any(|error| alarm_in(error) == Some("NOSPACE")),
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

fn draw(report: &Report) -> String {
    let target = report.compact_revision.unwrap_or_default();
    let Report {
        revision, seconds, ..
    } = report;
    let headline = match report.outcome {
        // Only `--bump-revision` has a target far above the revision at the start.
        Outcome::Compacted if target - revision >= JUMP_MIN => {
            format!("raised the revision from {revision} to {target}, which cancels all watches")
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

    let sizes = match &report.estimate {
        Some(estimate) => draw_estimate(report, estimate),
        None => draw_sizes(report),
    };
    match &report.defrag {
        Some(members) => format!(
            "{headline}\n{}\n\n{}",
            sizes.trim_end(),
            defrag::draw(members)
        ),
        None => format!("{headline}\n{sizes}"),
    }
}

fn draw_sizes(report: &Report) -> String {
    let columns = ["STEP", "ENDPOINT", "DB SIZE", "AFTER", "IN USE", "AFTER"];
    let mut sizes = table(&columns, &columns[2..]);
    let step = if report.defragmented.is_empty() {
        "compact"
    } else {
        "total"
    };
    sizes.add_row([
        step.to_owned(),
        report.endpoint.clone(),
        bytes(report.before.db_size_bytes),
        or_dash(report.after.map(|after| bytes(after.db_size_bytes))),
        bytes(report.before.db_size_in_use_bytes),
        or_dash(report.after.map(|after| bytes(after.db_size_in_use_bytes))),
    ]);
    sizes.draw()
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
