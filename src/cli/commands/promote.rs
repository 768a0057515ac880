//! `kvtool promote`: makes a standby writable. The standby's leader does the work.

use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::errors::error_message;
use crate::client::{Client, ConnectError, Dialer};
use crate::error::Error;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::output::{OutputArgs, progress};
use crate::pb::etcdserverpb::{MemberListRequest, StatusRequest};
use crate::pb::kvtool::admin::v1::promote_request::Action;
use crate::pb::kvtool::admin::v1::{
    GetStandbyRequest, PromoteRequest, PromoteResponse, StandbyRecord, StandbyStatus,
};
use crate::retry::{Backoff, may_succeed_later};
use anyhow::{Result, bail, ensure};
use clap::Args;
use futures_util::future::join_all;
use serde::Serialize;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};

/// How long the command waits for the standby to have a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);
/// How long it waits for the end of a switch. A leader aborts a switch much sooner.
const SWITCH_TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(50);

/// Make a standby writable, and fence its source
///
/// A standby is a server that was started with --follow. The command checks the lag, the health and
/// the hashes of both sides. The standby then fences the source with a CORRUPT alarm, copies the
/// last changes and accepts writes. Writes through --follow-proxy wait meanwhile; watches and leases
/// go on.
///
/// --endpoints names the standby. Once the switch has begun, the standby completes it even if this
/// command or its leader is killed, or undoes it after 20 seconds. The command is safe to repeat.
/// A fenced source still serves stale reads, so stop it afterwards.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool promote --endpoints http://10.0.0.5:2479 --dry-run
  kvtool promote --endpoints http://10.0.0.5:2479
  kvtool promote --endpoints http://10.0.0.5:2479 --force --bump-revision 1000000000

To make a Raft learner a voting member, use `kvtool member promote`.

JSON and YAML fields:
  outcome (ready, promoted, already_promoted or aborted), revision (the last one from the source;
  null before the promotion), fence (the member ID of the alarm, or null), comparison (hashes, keys
  or null), lag_revisions and lag_seconds (before the promotion), warnings")]
pub struct PromoteArgs {
    /// Run the checks, but do not switch
    #[arg(long)]
    dry_run: bool,
    /// Undo an unfinished switch, and remove its fence
    #[arg(long, conflicts_with_all = ["dry_run", "force"])]
    abort: bool,
    /// Promote although the source is lost
    ///
    /// Writes that the standby has not copied are lost. The source is not fenced, so it must never
    /// serve clients again. The command refuses if the standby can still read from the source.
    #[arg(long)]
    force: bool,
    /// With --force, increase the revision by this amount
    ///
    /// All earlier revisions are marked as compacted, which makes Kubernetes reload its caches.
    #[arg(long, value_name = "REVISIONS", requires = "force", value_parser = clap::value_parser!(i64).range(1..=BUMP_MAX))]
    bump_revision: Option<i64>,
    /// Do not compare both sides
    ///
    /// The comparison reads all data, and one etcd member applies no writes during that time.
    #[arg(long)]
    skip_hash_check: bool,
    /// Switch from a source that cannot be fenced, such as kine
    #[arg(long)]
    allow_unfenced: bool,
    /// Switch although a member of either side is unhealthy
    #[arg(long)]
    allow_unhealthy: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Outcome {
    Ready,
    Promoted,
    AlreadyPromoted,
    Aborted,
}

#[derive(Debug, Serialize)]
struct Report {
    outcome: Outcome,
    revision: Option<i64>,
    fence: Option<String>,
    comparison: Option<String>,
    lag_revisions: i64,
    lag_seconds: f64,
    warnings: Vec<String>,
}

/// A member of the standby that has responded.
struct Member {
    client: Client,
    id: u64,
    cluster: u64,
    is_leader: bool,
    status: StandbyStatus,
}

/// The members of the standby, and what is wrong with them.
struct Members {
    reached: Vec<Member>,
    problems: Vec<String>,
}

pub(crate) async fn run(args: PromoteArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let line = progress::status().with_message("checking both sides");
    let mut backoff = Backoff::for_command(ELECTION_TIMEOUT);
    let mut members = Members::find(&dialer, &args.client).await?;
    let was_promoted = members.record().is_promoted();
    let response = loop {
        match request(&args, &members).await {
            Err(error) if may_pass(&error) && backoff.may_retry() => backoff.pause().await,
            response => break response?,
        }
        members = Members::find(&dialer, &args.client).await?;
    };
    let mut record = (response.status.as_ref()).map_or(members.record(), record_of);
    let outcome = match (args.abort, args.dry_run) {
        _ if was_promoted => Outcome::AlreadyPromoted,
        (true, _) => Outcome::Aborted,
        (_, true) => Outcome::Ready,
        _ => {
            line.set_message("switching");
            record = members.await_promotion(&dialer, record.fence).await?;
            Outcome::Promoted
        }
    };
    line.finish_and_clear();
    args.output
        .print(&report(&args, outcome, record, response), draw)
}

/// Sends the request to the leader, unless the standby has been promoted.
async fn request(args: &PromoteArgs, members: &Members) -> Result<PromoteResponse> {
    let record = members.record();
    if record.is_promoted() {
        let text = "the standby has been promoted and may have new writes, so the switch cannot be \
                    aborted: to go back, restore a snapshot of it";
        ensure!(!args.abort, Status::failed_precondition(text));
        let text = "the standby was already promoted without this bump: restart its clients, or \
                    restore a snapshot of it with --bump-revision";
        let has_bump = args.bump_revision.is_none_or(|bump| bump == record.bump);
        ensure!(has_bump, Status::failed_precondition(text));
        return Ok(PromoteResponse::default());
    }
    let action = match (args.abort, args.force) {
        (true, _) => Action::Abort,
        (_, true) => Action::Force,
        _ => Action::Switch,
    };
    let Some(leader) = members.reached.iter().find(|it| it.is_leader) else {
        bail!(Status::unavailable(
            "cannot find the standby's leader: check that the standby has a quorum, and name all \
             of its members in --endpoints"
        ));
    };
    let problems = match action == Action::Switch && !record.is_switching() {
        true => &members.problems[..],
        false => &[],
    };
    // The leader reports its own errors with better advice.
    let is_strict = !args.allow_unhealthy && leader.status.errors.is_empty();
    if let Some(problem) = problems.first().filter(|_| is_strict) {
        let text = format!("{problem}; to go on, add --allow-unhealthy");
        bail!(Status::failed_precondition(text));
    }
    let request = PromoteRequest {
        action: action.into(),
        dry_run: args.dry_run,
        skip_hash_check: args.skip_hash_check,
        allow_unfenced: args.allow_unfenced,
        allow_unhealthy: args.allow_unhealthy,
        bump_revision: args.bump_revision.unwrap_or_default(),
    };
    // The request has no timeout, because both sides read all their data.
    let mut response = leader
        .client
        .standby
        .clone()
        .promote(request)
        .await?
        .into_inner();
    response.warnings.extend_from_slice(problems);
    Ok(response)
}

/// Returns whether the leader has changed, or another command has just promoted the standby.
fn may_pass(error: &anyhow::Error) -> bool {
    error.downcast_ref().is_some_and(|status: &Status| {
        let is = |error: Error| status.message() == error.to_string();
        may_succeed_later(status) || is(Error::NotLeader) || is(Error::NotStandby)
    })
}

fn record_of(status: &StandbyStatus) -> StandbyRecord {
    status.record.unwrap_or_default()
}

impl Member {
    async fn ask(dialer: &Dialer, endpoint: &Endpoint) -> Result<Self> {
        let mut client = dialer.connect_to(endpoint).await?;
        let request = client.request(StatusRequest {});
        let own = client.maintenance.status(request).await?.into_inner();
        let header = own.header.unwrap_or_default();
        let request = client.request(GetStandbyRequest {});
        let status = match client.standby.get_standby(request).await {
            Err(status) if status.code() == Code::Unimplemented => StandbyStatus::default(),
            status => status?.into_inner(),
        };
        ensure!(status.record.is_some(), Error::NotStandby);
        Ok(Self {
            client,
            id: header.member_id,
            cluster: header.cluster_id,
            is_leader: own.leader == header.member_id,
            status,
        })
    }
}

impl Members {
    /// Asks the given endpoints, and the other members at their client URLs.
    async fn find(dialer: &Dialer, args: &ClientArgs) -> Result<Self> {
        let asked = dialer.endpoints().iter().map(|it| Member::ask(dialer, it));
        let (mut reached, mut failures) = (Vec::new(), Vec::new());
        for (member, endpoint) in join_all(asked).await.into_iter().zip(dialer.endpoints()) {
            match member {
                Ok(member) => reached.push(member),
                Err(error)
                    if error.is::<ConnectError>()
                        || error.downcast_ref().is_some_and(may_succeed_later) =>
                {
                    failures.push(error_message(&error));
                }
                Err(error) => return Err(error.context(endpoint.url().to_owned())),
            }
        }
        let first = reached
            .first()
            .ok_or(ConnectError::new(failures.join("; ")))?;
        let (mut client, cluster) = (first.client.clone(), first.cluster);
        let is_one = reached.iter().all(|it| it.cluster == cluster);
        ensure!(
            is_one,
            Status::invalid_argument("--endpoints names more than one standby")
        );
        let request = client.request(MemberListRequest::default());
        let mut problems = Vec::new();
        for listed in client
            .cluster
            .member_list(request)
            .await?
            .into_inner()
            .members
        {
            for endpoint in listed
                .client_ur_ls
                .iter()
                .flat_map(|url| args.endpoint(url))
            {
                if reached.iter().all(|it| it.id != listed.id) {
                    let member = Member::ask(dialer, &endpoint).await.ok();
                    reached.extend(member.filter(|it| (it.cluster, it.id) == (cluster, listed.id)));
                }
            }
            let problem = match reached.iter().find(|it| it.id == listed.id) {
                Some(member) => member.status.errors.first().map(String::as_str),
                None => Some("does not respond"),
            };
            problems
                .extend(problem.map(|it| format!("the standby's member {:?} {it}", listed.name)));
        }
        Ok(Self { reached, problems })
    }

    /// Returns the newest record that a member has.
    fn record(&self) -> StandbyRecord {
        let records = self.reached.iter().map(|it| record_of(&it.status));
        let newest = records.reduce(|one, other| if other.is_after(&one) { other } else { one });
        newest.unwrap_or_default()
    }

    /// Waits for the end of the switch with `fence`, and fails unless it is the promotion.
    async fn await_promotion(&mut self, dialer: &Dialer, fence: u64) -> Result<StandbyRecord> {
        let polling = async {
            while !self.record().is_promoted() && self.record().fence <= fence {
                sleep(POLL).await;
                join_all(self.reached.iter_mut().map(async |member| {
                    let request = member.client.request(GetStandbyRequest {});
                    if let Ok(status) = member.client.standby.get_standby(request).await {
                        member.status = status.into_inner();
                    } else if let Ok(client) = dialer.connect_again(&member.client).await {
                        member.client = client;
                    }
                }))
                .await;
            }
        };
        timeout(SWITCH_TIMEOUT, polling).await.map_err(|_| ConnectError::new(
            "the switch has not ended, and the source may be fenced: restore the standby's quorum, \
             and run the command again",
        ))?;
        let error = self.reached.iter().find_map(|it| it.status.errors.first());
        ensure!(
            self.record().is_promoted(),
            "the switch was aborted, and the standby still follows its source: {}",
            error.map_or(
                "--abort was used, the switch took too long, or another standby was being promoted",
                String::as_str
            )
        );
        Ok(self.record())
    }
}

fn report(
    args: &PromoteArgs,
    outcome: Outcome,
    record: StandbyRecord,
    response: PromoteResponse,
) -> Report {
    let (status, mut warnings) = (response.status.unwrap_or_default(), response.warnings);
    let lag_seconds = status.lag_ms as f64 / 1e3;
    if args.force && status.record.is_some() {
        warnings.push(format!(
            "what the source wrote in the last {lag_seconds:.1} s may be missing; {} revisions are \
             known to be missing",
            status.lag_revisions
        ));
        if args.bump_revision.is_none() {
            let text = "without --bump-revision, clients that have seen a missing revision keep \
                        stale caches: restart them";
            warnings.push(text.to_owned());
        }
    }
    if record.forced {
        warnings.push("the source is not fenced: never let it serve clients again".to_owned());
    }
    if record.is_switching() && args.dry_run {
        warnings.push("a switch is already in progress".to_owned());
    }
    let is_fenced = record.is_promoted() && record.can_fence() && !record.forced;
    Report {
        outcome,
        revision: record.is_promoted().then_some(record.last_revision),
        fence: is_fenced.then(|| format!("{:x}", record.fence)),
        comparison: Some(response.comparison).filter(|it| !it.is_empty()),
        lag_revisions: status.lag_revisions,
        lag_seconds,
        warnings,
    }
}

fn draw(report: &Report) -> String {
    let revision = report.revision.unwrap_or_default();
    let mut text = match report.outcome {
        Outcome::Ready => format!(
            "the standby can be promoted; its lag is {:.1} s",
            report.lag_seconds
        ),
        Outcome::Promoted => format!("promoted the standby at the source's revision {revision}"),
        Outcome::AlreadyPromoted => {
            format!("the standby was already promoted at the source's revision {revision}")
        }
        Outcome::Aborted => "aborted the switch; the source is not fenced".to_owned(),
    };
    if let Some(comparison) = &report.comparison {
        text += &format!("\nthe {comparison} of both sides match");
    }
    if let Some(fence) = &report.fence {
        text += &format!(
            "\nthe source was fenced with a CORRUPT alarm for member {fence}: stop the source, and \
             do not disarm the alarm"
        );
    }
    for warning in &report.warnings {
        text += &format!("\nwarning: {warning}");
    }
    text
}
