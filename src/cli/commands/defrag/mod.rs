//! `kvtool defrag`: defragments a cluster. `survey` gathers the facts, and `plan` decides.

mod plan;
mod steps;
mod survey;

use super::each::Reported;
use super::member::Common;
use super::scope::ScopeArgs;
use super::{alarm, all_groups, refusal};
use crate::client::Dialer;
use crate::client::errors::error_message;
use crate::client::survey::Reached;
use crate::copy::upstream::scope::Scope;
use crate::output::{bytes, or_dash, progress, round, table};
use crate::shard::clusters::Service;
use crate::store::FDB_IS_FULL;
use anyhow::{Context, Result, bail};
use clap::Args;
use plan::{Cluster, Member, Step};
use serde::Serialize;
use std::time::{Duration, Instant};
use survey::survey;
use tonic::Code;

/// How long the members may take to notice that their disks have space again.
const SPACE_TIMEOUT: Duration = Duration::from_secs(10);

/// Defragment all members, one at a time, and clear NOSPACE
///
/// One endpoint is enough to find all members. An etcd member serves no requests while it
/// defragments, so the command checks that all voting members are healthy before each one. etcd's
/// leader comes last, and transfers its leadership first. Learners are skipped.
///
/// A NOSPACE alarm is cleared if every member then has 5% of its quota free. The command discards no
/// history: it frees the space of what `kvtool compact` has discarded. It also converts data that
/// has the layout of an earlier kvtool.
///
/// At the master of a sharded service, the command also defragments each group. Tenants share their
/// servers' files, so they are defragmented together, but a tenant's NOSPACE needs --tenant.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool defrag --dry-run
  kvtool defrag --endpoints http://10.0.0.1:2379

JSON and YAML fields:
  dry_run, nospace (none, cleared or active), leader_moved_to (a name or null), members
  members: id, name, outcome (defragmented, planned, little-to-gain, learner, unhealthy,
    not-converted or not-done), before_bytes, after_bytes (an estimate with --dry-run), seconds
  For a sharded service: master and groups (each with name, error and the fields above)

The exit code is 4 if a member is unhealthy or not converted, or if NOSPACE stays. Servers on
FoundationDB need no quorum and no defragmentation, so one healthy server can clear the alarm.")]
pub(crate) struct DefragArgs {
    /// Show the plan, and change nothing
    ///
    /// It fails as the real run would if a member is unhealthy, the user lacks the root role, or
    /// NOSPACE would certainly stay. An idle etcd may gain more than the plan shows, because it
    /// counts the pages that a compaction has freed as in use until its next write.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    rules: Rules,
    /// Accepted as in etcdctl, and always in effect
    #[arg(long = "cluster", hide = true)]
    _cluster: bool,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    common: Common,
}

/// Which members to defragment, here and in `compact --defrag`.
#[derive(Debug, Args)]
pub(super) struct Rules {
    /// Skip members that would shrink by less than this or 1 MiB
    ///
    /// With 0, or during a NOSPACE alarm, no member is skipped. Nor is one with an older layout.
    #[arg(long, value_name = "PERCENT", default_value_t = 10, value_parser = clap::value_parser!(u64).range(..=100))]
    min_gain: u64,
    /// Skip unhealthy members, even if the cluster then pauses
    #[arg(long)]
    force: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Mode {
    Real,
    /// Only plans, as if a compaction had first left so many bytes in use, if that is known.
    DryRun {
        in_use: Option<u64>,
    },
}

impl Mode {
    pub(super) fn new(is_dry_run: bool, in_use: Option<u64>) -> Self {
        if is_dry_run {
            Self::DryRun { in_use }
        } else {
            Self::Real
        }
    }
}

#[derive(Debug, Default, Serialize)]
pub(super) struct Report {
    dry_run: bool,
    nospace: &'static str,
    leader_moved_to: Option<String>,
    pub(super) members: Vec<Row>,
}

#[derive(Debug, Serialize)]
pub(super) struct Row {
    id: String,
    name: String,
    outcome: &'static str,
    pub(super) before_bytes: Option<u64>,
    pub(super) after_bytes: Option<u64>,
    /// Only a member that was defragmented has this.
    pub(super) seconds: Option<f64>,
    // `compact` reports these too.
    #[serde(skip)]
    pub(super) endpoint: String,
    #[serde(skip)]
    pub(super) in_use_before: u64,
    #[serde(skip)]
    pub(super) in_use_after: u64,
}

impl Row {
    fn new(member: &Member, outcome: &'static str) -> Self {
        Self {
            id: format!("{:x}", member.id),
            name: member.name.clone(),
            outcome,
            before_bytes: member.problem.is_none().then_some(member.size),
            after_bytes: None,
            seconds: None,
            endpoint: String::new(),
            in_use_before: member.in_use,
            in_use_after: member.in_use,
        }
    }
}

pub(crate) async fn run(args: DefragArgs) -> Result<()> {
    let Common { client, output } = &args.common;
    let mode = Mode::new(args.dry_run, None);
    if args.scope.resolve(client).await? != Scope::Service {
        let (report, outcome) = run_on(&args.rules, mode, &Dialer::new(client)?).await?;
        return outcome.and(output.print(&report, draw));
    }

    let service = Service::connect(client).await?;
    service.fail_if_master_is_copy().await?;
    let defragment_one = async |cluster: all_groups::Cluster| {
        let dialer = Dialer::new(&cluster.client)?;
        if let Some(name) = &cluster.group {
            service
                .require_group(&dialer.connect().await?, name)
                .await?;
        }
        run_on(&args.rules, mode, &dialer).await
    };
    let (reports, outcome) = all_groups::each(&service, defragment_one).await?;
    outcome.and(reports.print(output, draw))
}

/// Defragments one cluster.
pub(super) async fn run_on(rules: &Rules, mode: Mode, dialer: &Dialer) -> Result<Reported<Report>> {
    let (mut cluster, mut clients) = survey(dialer).await?;
    if cluster.full_store() == Some(FDB_IS_FULL) {
        bail!(refusal(&format!(
            "{FDB_IS_FULL}, and a defragmentation frees none there: see `kvtool doctor <connection \
             flags>`"
        )));
    }

    let is_dry_run = matches!(mode, Mode::DryRun { .. });
    if let Mode::DryRun {
        in_use: Some(in_use),
    } = mode
    {
        for member in &mut cluster.members {
            member.in_use = member.in_use.min(in_use);
        }
    }

    let next_step = |cluster: &Cluster, done: &[u64]| {
        let step = cluster.next(done, rules.min_gain, rules.force);
        step.map_err(|obstacle| refusal(&obstacle.to_string()))
    };
    let mut step = next_step(&cluster, &[])?;
    if is_dry_run && step.is_some() {
        survey::check_permission(dialer).await?;
    }
    let needs_sizes = rules.min_gain > 0 && cluster.alarms.is_empty();
    if !is_dry_run && needs_sizes && !cluster.has_current_size() {
        // The first survey has shown that it is safe to begin, but its sizes may be out of date.
        // A server that rejects writes can still be defragmented.
        let _ = survey::refresh_sizes(dialer).await;
        (cluster, clients) = survey(dialer).await?;
        step = next_step(&cluster, &[])?;
    }

    let mut report = Report {
        dry_run: is_dry_run,
        ..Report::default()
    };
    let mut done = Vec::new();
    let size_at_alarm = cluster.size_at_alarm();
    // A member that is not converted has still freed its space, so the run goes on.
    let mut conversions = Ok(());

    // An error ends only this block, so that the report still shows what was done before it.
    let steps = async {
        while let Some(Step { member, successor }) = step.take() {
            done.push(member.id);
            if is_dry_run {
                let mut row = Row::new(&member, "planned");
                row.after_bytes = Some(member.in_use);
                report.members.push(row);
                report.leader_moved_to = successor.map(|successor| successor.name);
                step = next_step(&cluster, &done)?;
                continue;
            }

            let outcome = defragment(&clients[&member.id], &member, successor, &mut report).await;
            let context = || format!("cannot defragment member {}", member.name);
            if let Some(error) = outcome.with_context(context)? {
                conversions = Err(error.context(format!("member {}", member.name)));
            }
            // The member has missed writes during its pause. Survey the cluster until it has
            // caught up and the plan allows another step.
            let check = async || {
                (cluster, clients) = survey(dialer).await?;
                next_step(&cluster, &done)
            };
            step = steps::until_recovered(check).await?;
        }
        anyhow::Ok(())
    };
    let mut outcome = steps.await;

    complete_rows(&mut report.members, &cluster, outcome.is_ok());

    report.nospace = "none";
    if !cluster.alarms.is_empty() {
        report.nospace = "active";
        if is_dry_run {
            if let Some(reason) = cluster.certain_reason_to_keep_alarms() {
                bail!(refusal(&format!("NOSPACE would stay, because {reason}")));
            }
        } else if outcome.is_ok() {
            outcome = clear_alarms(dialer, cluster, size_at_alarm).await;
            report.nospace = if outcome.is_ok() { "cleared" } else { "active" };
        }
    }

    if let (Err(_), Err(error)) = (&outcome, &conversions) {
        progress::warn(error_message(error));
    }
    Ok((report, outcome.and(conversions)))
}

/// Completes the report from the `latest` survey. A defragmented member gets its new size, and
/// every other member gets a row that says why it was skipped. `is_complete` is false after a
/// failure.
fn complete_rows(rows: &mut Vec<Row>, latest: &Cluster, is_complete: bool) {
    for member in &latest.members {
        let row = Row::new(member, reason_to_skip(member, is_complete));
        let current_bytes = row.before_bytes;
        match rows.iter_mut().find(|listed| listed.id == row.id) {
            Some(done) => {
                done.after_bytes = done.after_bytes.or(current_bytes);
                done.in_use_after = member.in_use;
            }
            None => rows.push(row),
        }
    }
}

fn reason_to_skip(member: &Member, is_complete: bool) -> &'static str {
    match member.problem {
        _ if member.is_learner => "learner",
        Some(_) => "unhealthy",
        None if is_complete => "little-to-gain",
        None => "not-done",
    }
}

/// Defragments a member and adds its row. Returns the error of a conversion that has failed.
async fn defragment(
    server: &Reached,
    member: &Member,
    successor: Option<Member>,
    report: &mut Report,
) -> Result<Option<anyhow::Error>> {
    if let Some(successor) = successor {
        steps::transfer_leadership(&server.client, &successor).await?;
        report.leader_moved_to = Some(successor.name);
    }

    let started = Instant::now();
    let (outcome, not_converted) = match steps::defragment(&server.client, &member.name).await {
        Ok(()) => ("defragmented", None),
        Err(status) if member.has_old_layout && status.code() == Code::FailedPrecondition => {
            ("not-converted", Some(status.into()))
        }
        Err(status) => return Err(status.into()),
    };

    let mut row = Row::new(member, outcome);
    row.endpoint = server.client.url().to_owned();
    row.seconds = Some(round(started.elapsed().as_secs_f64(), 3));
    // The response names no member, and a proxy may have failed over to another one.
    server.confirm().await?;
    report.members.push(row);
    Ok(not_converted)
}

/// Clears the NOSPACE alarms if every member has space. `size_at_alarm` is the size that a member
/// with an alarm had before the defragmentation.
async fn clear_alarms(
    dialer: &Dialer,
    mut cluster: Cluster,
    size_at_alarm: Option<u64>,
) -> Result<()> {
    // The alarm of a full disk cannot be disarmed, and ends by itself.
    let deadline = Instant::now() + SPACE_TIMEOUT;
    while let Some(reason) = cluster.full_store() {
        if Instant::now() > deadline {
            bail!(refusal(&format!("NOSPACE stays, because {reason}")));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
        (cluster, _) = survey(dialer).await?;
    }
    if cluster.alarms.is_empty() {
        return Ok(());
    }

    // etcd before 3.6 has its quota only in its metrics, which may be out of reach. The size at
    // the alarm then stands in for the quota: a member that was full at 2,000 MB has space if it
    // has shrunk to 1,900 MB. If it has not, its quota stays unknown, and so the alarm stays.
    let mut is_estimate = false;
    for member in &mut cluster.members {
        if member.quota.is_none() && member.problem.is_none() {
            member.quota = size_at_alarm.filter(|full| member.size <= full - full / 20);
            is_estimate = true;
        }
    }

    if let Some(reason) = cluster.reason_to_keep_alarms() {
        bail!(refusal(&format!("NOSPACE stays, because {reason}")));
    }

    let client = dialer.connect().await?;
    alarm::disarm(&client, &cluster.alarms).await?;
    if is_estimate {
        // The estimate may be wrong, so test it with a write. `refresh_sizes` grants a lease, and
        // etcd raises the alarm again if it has no space for that.
        let written = survey::refresh_sizes(dialer).await;
        written.map_err(|error| {
            refusal(&format!(
                "NOSPACE was cleared, but writes still fail: {}",
                error_message(&error)
            ))
        })?;
    }
    alarm::require_none(&client, &alarm::list(&client).await?).await
}

pub(super) fn draw(report: &Report) -> String {
    let columns = ["MEMBER", "OUTCOME", "DB SIZE", "AFTER", "SECONDS"];
    let mut members = table(&columns, &columns[2..]);
    for row in &report.members {
        let [before, after] =
            [row.before_bytes, row.after_bytes].map(|size| or_dash(size.map(bytes)));
        let seconds = or_dash(row.seconds.map(|seconds| format!("{seconds:.1}")));
        members.add_row([row.name.clone(), row.outcome.into(), before, after, seconds]);
    }

    let mut text = members.draw();
    if let Some(name) = &report.leader_moved_to {
        let verb = if report.dry_run { "would be" } else { "is now" };
        text += &format!("\nthe leader {verb} {name}");
    }
    text + match (report.nospace, report.dry_run) {
        ("cleared", _) => "\ncleared the NOSPACE alarm",
        ("active", true) => "\ndry run: NOSPACE would be cleared if every member then has space",
        (_, true) => "\ndry run: nothing was changed",
        _ => "",
    }
}
