//! `kvtool promote`: makes a standby writable. The standby's leader does the work.
//!
//! A standby copies from another cluster, its source. In a switch, the leader fences the source
//! with a CORRUPT alarm so that it accepts no writes, copies the last changes, and promotes the
//! standby. This command asks the leader to begin, and then polls the members for the result.
//!
//! The progress is stored in a `StandbyRecord`. Its `fence` is the member ID under which the alarm
//! is raised. Each aborted switch increases that number, so it also identifies one attempt.

use super::confirm::confirm;
use super::standby_members::{Members, record_of};
use crate::advice::{Advice, Explanation, OWN_FLAGS, Procedure};
use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer};
use crate::error::Error;
use crate::mvcc::keyspace::bump::BUMP_MARGIN;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::output::{OutputArgs, progress};
use crate::pb::kvtool::admin::v1::promote_request::Action;
use crate::pb::kvtool::admin::v1::{
    FormerSource, GetStandbyRequest, PromoteRequest, PromoteResponse, StandbyRecord,
};
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use futures_util::future::join_all;
use serde::Serialize;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::Status;

/// How long the command waits for the end of a switch. A leader aborts a switch much sooner.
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
/// command or its leader is killed. A switch that is 20 seconds old is undone instead. The command is
/// safe to repeat. A fenced source still serves stale reads and renews leases, so stop it afterwards,
/// or use --end-quorum.
///
/// To make a learner a voting member, use `kvtool member promote` instead.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool promote --endpoints http://10.0.0.5:2479 --dry-run
  kvtool promote --endpoints http://10.0.0.5:2479
  kvtool promote --endpoints http://10.0.0.5:2479 --end-quorum
  kvtool promote --endpoints http://10.0.0.5:2479 --force

To make a Raft learner a voting member, use `kvtool member promote`.

JSON and YAML fields:
  outcome (ready, promoted, already_promoted or aborted), revision (the last one from the source;
  null before the promotion), fence (the member ID of the alarm, or null), comparison (hashes, keys
  or null), lag_revisions and lag_seconds (before the promotion), new_revision (to which the
  promotion raises and compacts, or null; an estimate in a dry run), quorum_ended, warnings")]
pub struct PromoteArgs {
    /// Run the checks, but do not switch
    #[arg(long)]
    dry_run: bool,
    /// Undo an unfinished switch, and remove its fence
    #[arg(long, conflicts_with_all = ["dry_run", "force"])]
    abort: bool,
    /// Promote although the source is lost
    ///
    /// Writes that the standby has not copied are lost, so the revision is raised and all history is
    /// compacted, which ends every watch. The command refuses if any member of the
    /// source still serves reads. The promoted standby fences the source as soon as it reaches it, for as
    /// long as it runs with --follow.
    #[arg(long)]
    force: bool,
    /// With --force, raise the revision by at least this number
    ///
    /// With or without this flag, the new revision comes from the clock, so it also exceeds those
    /// of earlier recoveries. All history is marked as compacted. 0 keeps the revisions.
    #[arg(long, value_name = "REVISIONS", requires = "force", value_parser = clap::value_parser!(i64).range(0..=BUMP_MAX))]
    bump_revision: Option<i64>,
    /// After the switch, leave the source without a quorum
    ///
    /// The standby removes all members of the source but one, and adds a voter that cannot be reached.
    /// The source's remaining clients then lose their leases and locks. Only a restore or
    /// --force-new-cluster brings the source back. This also works on a standby that is already
    /// promoted.
    #[arg(long, conflicts_with_all = ["abort", "force"])]
    end_quorum: bool,
    /// Do not ask for confirmation of --end-quorum
    #[arg(long, requires = "end_quorum")]
    yes: bool,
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
    /// Switch although clients renew leases on the source
    ///
    /// Until the source is stopped, they believe that they hold locks that others can take.
    #[arg(long)]
    allow_direct_clients: bool,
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
    new_revision: Option<i64>,
    fence: Option<String>,
    comparison: Option<String>,
    lag_revisions: i64,
    lag_seconds: f64,
    quorum_ended: bool,
    warnings: Vec<String>,
}

pub(crate) async fn run(args: PromoteArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let mut members = Members::find(&dialer).await?;
    let is_standby = members
        .reached
        .iter()
        .all(|member| member.status.record.is_some());
    ensure!(is_standby, Error::NotStandby);

    let ends_quorum = args.end_quorum && !args.dry_run;
    if ends_quorum && !args.yes {
        let action = "remove all members of the source but one, and leave it without a quorum";
        confirm(action, "yes", "yes")?;
    }

    let spinner = progress::status().with_message("checking both sides");
    let was_promoted = members.record().is_promoted();
    let asked = members.retry(&dialer, async |members| ask_leader(&args, members).await);
    let response = asked.await?;

    let mut record = (response.status.as_ref()).map_or(members.record(), record_of);
    let outcome = match (args.abort, args.dry_run) {
        _ if was_promoted => Outcome::AlreadyPromoted,
        (true, _) => Outcome::Aborted,
        (_, true) => Outcome::Ready,
        _ => {
            spinner.set_message("switching");
            let promoted = await_promotion(&mut members, &dialer, record.fence).await;
            // A standby that was recovered from older data may have been promoted before, and have
            // lost its record of that (ADR 62). Without `--force`, only such a standby announces a
            // new revision. It keeps the fence even if the switch fails, and the error must say so.
            let keeps_fence = response.new_revision > 0 && !args.force && record.can_fence();
            record = if keeps_fence {
                promoted.context("the source may stay fenced until you run this command again")?
            } else {
                promoted?
            };
            Outcome::Promoted
        }
    };

    if ends_quorum && record.former_source() != FormerSource::WithoutQuorum {
        spinner.set_message("ending the source's quorum");
        let ended = members.retry(&dialer, end_quorum).await;
        record = ended.context(
            "the standby is promoted, but its source may still renew leases: stop the source, or \
             run this command again",
        )?;
    }

    spinner.finish_and_clear();
    args.output
        .print(&report(&args, outcome, record, response), draw)
}

async fn end_quorum(members: &Members) -> Result<StandbyRecord> {
    let request = PromoteRequest {
        action: Action::EndQuorum.into(),
        ..PromoteRequest::default()
    };
    let response = members
        .leader()?
        .client
        .standby
        .clone()
        .promote(request)
        .await?;
    Ok(record_of(&response.into_inner().status.unwrap_or_default()))
}

/// Sends the request to the leader, unless the standby has been promoted.
///
/// In that case, the command is being repeated. It succeeds with an empty response, unless its
/// flags ask for something that the promotion has not done.
async fn ask_leader(args: &PromoteArgs, members: &Members) -> Result<PromoteResponse> {
    let record = members.record();
    if record.is_promoted() {
        let text = "the standby has been promoted and may have new writes, so the switch cannot be \
                    aborted: to go back, restore a snapshot of it";
        ensure!(!args.abort, Status::failed_precondition(text));
        let advice = Advice::new("the standby was already promoted without this bump")
            .note("Restart its clients")
            .offer(Procedure::new("If you cannot").raise_revision(OWN_FLAGS));
        let has_bump = args.bump_revision.is_none_or(|bump| bump == record.bump);
        ensure!(
            has_bump,
            Explanation::from(advice).to_status(tonic::Code::FailedPrecondition)
        );
        return Ok(PromoteResponse::default());
    }

    let action = match (args.abort, args.force) {
        (true, _) => Action::Abort,
        (_, true) => Action::Force,
        _ => Action::Switch,
    };

    let leader = members.leader()?;
    // Unhealthy members only prevent a new switch. They must not keep the operator from aborting,
    // from forcing a promotion, or from finishing a switch that has begun.
    let problems = if action == Action::Switch && !record.is_switching() {
        &members.problems[..]
    } else {
        &[]
    };
    // If the leader has errors of its own, the request is sent anyway, because the leader reports
    // them with better advice than this command could give.
    let is_strict = !args.allow_unhealthy && leader.status.errors.is_empty();
    if is_strict && let Some(problem) = problems.first() {
        let text = format!("{problem}; to go on, add --allow-unhealthy");
        bail!(Status::failed_precondition(text));
    }

    let request = PromoteRequest {
        action: action.into(),
        dry_run: args.dry_run,
        skip_hash_check: args.skip_hash_check,
        allow_unfenced: args.allow_unfenced,
        allow_unhealthy: args.allow_unhealthy,
        bump_revision: args.bump_revision.unwrap_or(BUMP_MARGIN),
        is_default_bump: args.bump_revision.is_none(),
        allow_direct_clients: args.allow_direct_clients,
        end_quorum: args.end_quorum,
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

/// Waits for the end of the switch with `fence`, and fails unless it is the promotion.
async fn await_promotion(
    members: &mut Members,
    dialer: &Dialer,
    fence: u64,
) -> Result<StandbyRecord> {
    let polling = async {
        // A record with a higher fence shows that this switch has been aborted.
        while !members.record().is_promoted() && members.record().fence <= fence {
            sleep(POLL).await;
            join_all(members.reached.iter_mut().map(async |member| {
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
    timeout(SWITCH_TIMEOUT, polling).await.map_err(|_| {
        ConnectError::new(
            "the switch has not ended, and the source may be fenced: restore the standby's quorum, \
             and run the command again",
        )
    })?;

    let cause = members.reached.iter().find_map(|member| {
        let error = member.status.errors.first()?;
        Some(Explanation::new(error, &member.status.advice))
    });
    let cause = cause.unwrap_or_else(|| {
        "--abort was used, the switch took too long, or another standby was being promoted".into()
    });
    ensure!(
        members.record().is_promoted(),
        cause.context("the switch was aborted, and the standby still follows its source")
    );
    Ok(members.record())
}

fn report(
    args: &PromoteArgs,
    outcome: Outcome,
    record: StandbyRecord,
    response: PromoteResponse,
) -> Report {
    let status = response.status.unwrap_or_default();
    let mut warnings = response.warnings;
    let lag_seconds = status.lag_ms as f64 / 1e3;
    if args.force && status.record.is_some() {
        warnings.push(format!(
            "what the source wrote in the last {lag_seconds:.1} s may be missing; {} revisions are \
             known to be missing",
            status.lag_revisions
        ));
        if args.bump_revision == Some(0) {
            let text = "with --bump-revision 0, clients that have seen a missing revision keep \
                        stale caches: restart them";
            warnings.push(text.to_owned());
        }
    }

    let is_fenced = match record.former_source() {
        FormerSource::Fenced | FormerSource::WithoutQuorum => true,
        FormerSource::Unfenced => {
            let text = "the source is not fenced yet: keep it down, and keep --follow on the standby, \
                        which fences the source if it comes back";
            warnings.push(text.to_owned());
            false
        }
        FormerSource::Ignored if record.forced && outcome == Outcome::Promoted => {
            warnings.push("the source is not fenced: never let it serve clients again".to_owned());
            false
        }
        // The standby leaves the source alone now, but a completed switch has fenced it if it
        // could.
        FormerSource::Ignored => record.is_promoted() && record.can_fence() && !record.forced,
    };

    if record.is_switching() && args.dry_run {
        warnings.push("a switch is already in progress".to_owned());
    }
    Report {
        outcome,
        revision: record.is_promoted().then_some(record.last_revision),
        new_revision: Some(response.new_revision).filter(|revision| *revision > 0),
        fence: is_fenced.then(|| format!("{:x}", record.fence)),
        comparison: Some(response.comparison).filter(|compared| !compared.is_empty()),
        lag_revisions: status.lag_revisions,
        lag_seconds,
        quorum_ended: record.former_source() == FormerSource::WithoutQuorum,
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

    if let Some(new_revision) = report.new_revision {
        text += &match report.outcome {
            Outcome::Ready => format!(
                "\nthe promotion would raise the revision to about {new_revision} and compact all history"
            ),
            _ => format!("\nraised the revision to {new_revision} and compacted all history"),
        };
        text += ", which ends every watch";
    }
    if let Some(comparison) = &report.comparison {
        text += &format!("\nthe {comparison} of both sides match");
    }
    if report.quorum_ended {
        text += "\nthe source has no quorum any more, and can be stopped";
    } else if let Some(fence) = &report.fence {
        text += &format!(
            "\nthe source was fenced with a CORRUPT alarm for member {fence}: do not disarm the \
             alarm\nthe source still renews leases: stop it, or remove all of its members but one \
             by running `kvtool promote --end-quorum <connection flags>` on the promoted cluster"
        );
    }
    for warning in &report.warnings {
        text += &format!("\nwarning: {warning}");
    }
    text
}
