//! Serves `kvtool promote` and `kvtool resync` on the leader.
//!
//! A request for an orderly promotion only checks both sides and begins the switch, which the
//! leader's task in `switch` then carries out. A forced promotion is committed here, in one step.

use super::context::{NO_PASSWORD, Standby};
use super::fence::{Cleanup, Facts};
use super::link::{Command, Reply};
use super::problem::kept_fence;
use super::resync::Replacer;
use super::switch::{Connected, commit, next_floor};
use super::{checks, describe, fence, former_source};
use crate::advice::Explanation;
use crate::client::Dialer;
use crate::client::endpoint::Endpoint;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Error;
use crate::error::retry::{broken_connection, is_transient};
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, clock_warning, revision_after, revision_at_least};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::standby::{StandbyRecord, Step};
use crate::mvcc::snapshot::BUMP_MAX;
use crate::pb::kvtool::admin::v1::promote_request::Action;
use crate::pb::kvtool::admin::v1::{PromoteRequest, PromoteResponse};
use anyhow::{Context, Result, bail, ensure};
use futures_util::FutureExt;
use futures_util::future::try_join_all;
use std::error::Error as _;
use std::io::ErrorKind;
use tokio::sync::mpsc;
use tonic::Code;

const RECOVERED: &str = "the standby was recovered or restored, and may have missed an earlier \
    promotion: any writes after that are lost, so this promotion raises the revision";

/// Sends the result of `work`, which ends early if the client is gone.
async fn respond<T>(mut reply: Reply<T>, work: impl Future<Output = Result<T>>) {
    let response = tokio::select! {
        biased;
        () = reply.closed() => return,
        response = work => response,
    };
    let _ = reply.send(response.map_err(|error| match SourceError::from(error) {
        // A plain error of this server keeps its own status code, from which the command can tell
        // whether to repeat its request. Any other error is final, and is sent with its causes.
        SourceError::Local(local) if local.source().is_none() => local,
        error => Error::Relayed {
            code: Code::FailedPrecondition,
            text: describe(&error),
        },
    }));
}

/// Serves one request at a time.
pub(super) async fn serve_commands(
    standby: &Standby<'_>,
    replacer: &Replacer<'_>,
    mut commands: mpsc::Receiver<Command>,
) {
    while let Some(command) = commands.recv().await {
        match command {
            Command::Promote(request, reply) => respond(reply, promote(standby, request)).await,
            Command::Resync(request, reply) => {
                respond(reply, replacer.resync(request)).await;
                // After a successful resync, this instance is the replaced keyspace, and is still
                // being served. Its space is freed later, by the tasks of the new keyspace.
                if !standby.instance.is_over() {
                    replacer.discard_new_copies().await;
                }
            }
        }
    }
}

/// What a request of `kvtool promote` asks the leader to do.
#[derive(Debug, PartialEq, Eq)]
enum Plan {
    Switch,
    AlreadySwitching,
    Abort,
    EndQuorum,
    Force { bump: i64 },
}

/// Decides what to do for a request. Fails if the request is invalid or comes too late.
fn plan(request: &PromoteRequest, record: &StandbyRecord) -> Result<Plan> {
    let action = Action::try_from(request.action)?;
    let bump = request.bump_revision;
    ensure!(
        action == Action::EndQuorum || !record.is_promoted(),
        Error::NotStandby
    );
    Ok(match action {
        Action::Switch if record.is_switching() && !record.is_expired() => Plan::AlreadySwitching,
        Action::Switch => Plan::Switch,
        Action::Abort | Action::EndQuorum if request.dry_run => bail!("this has no dry run"),
        Action::Abort => Plan::Abort,
        Action::EndQuorum => Plan::EndQuorum,
        Action::Force if (0..=BUMP_MAX).contains(&bump) => Plan::Force { bump },
        Action::Force => bail!("the bump must be 0 to {BUMP_MAX}"),
    })
}

async fn promote(standby: &Standby<'_>, request: PromoteRequest) -> Result<PromoteResponse> {
    let mut response = PromoteResponse::default();
    match plan(&request, &standby.record())? {
        Plan::Switch => return switch(standby, &request).await,
        Plan::Force { bump } => return force(standby, &request, bump).await,
        Plan::AlreadySwitching => {
            announce_floor(standby.instance.pending_floor().await?, &mut response)
        }
        Plan::Abort => abort(standby).await?,
        Plan::EndQuorum => former_source::end_quorum(standby).await?,
    }

    add_status(standby, &mut response).await?;
    Ok(response)
}

/// Checks both sides, and begins the switch.
async fn switch(standby: &Standby<'_>, request: &PromoteRequest) -> Result<PromoteResponse> {
    // `plan` gets here during a switch only if that has expired. The leader is about to abort it,
    // and the new switch can begin only afterwards.
    standby.wait_for(|record| !record.is_switching()).await;

    let mut response = PromoteResponse::default();
    let source = checks::check(standby, request, &mut response).await?;
    add_status(standby, &mut response).await?;

    let mut sides = Connected { standby, source };
    if request.dry_run {
        if Facts::read(&mut sides).await?.is_in_doubt() {
            announce_floor(next_floor(&standby.instance).await?, &mut response);
        }
        return Ok(response);
    }

    tracing::info!(force = false, "starting the switch");
    if let Some(floor) = fence::begin(&mut sides).await? {
        announce_floor(floor, &mut response);
    }
    Ok(response)
}

/// Promotes the standby without its source.
async fn force(
    standby: &Standby<'_>,
    request: &PromoteRequest,
    bump: i64,
) -> Result<PromoteResponse> {
    check_source_is_lost(standby).await?;

    // The source's clients may have seen revisions that were never copied, and must not see the
    // revision go back. So the promotion raises it to a floor, which is the highest of the
    // operator's bump, a margin above the source's last known revision, and the floor of an
    // earlier recovery. With a bump of 0, the step ignores the floor.
    let own_revision = standby.instance.state().revision;
    let progress = standby.link.lag.lock().advance_to(own_revision);
    let lag_revisions = progress.missing_revisions;
    let now_ms = clock::now_ms();
    let explicit_bump = if request.is_default_bump { 0 } else { bump };
    let above_source = revision_after(own_revision + lag_revisions, BUMP_MARGIN, now_ms);
    let floor = revision_at_least(own_revision, explicit_bump, now_ms).max(above_source);
    let floor = floor.max(standby.instance.pending_floor().await?);

    let mut response = PromoteResponse::default();
    if bump > 0 {
        response.new_revision = floor;
        response.warnings.extend(clock_warning(floor, now_ms));
    }
    add_status(standby, &mut response).await?;

    if !request.dry_run {
        tracing::info!(force = true, "starting the switch");
        commit(&standby.instance, Step::Force { bump, floor }).await?;
    }
    Ok(response)
}

/// Adds the standby's status, and the warning that applies to every request.
async fn add_status(standby: &Standby<'_>, response: &mut PromoteResponse) -> Result<()> {
    if standby.lacks_password(&standby.instance.state()) {
        response.warnings.push(NO_PASSWORD.to_owned());
    }
    response.status = Some(standby.instance.standby_status().await?);
    Ok(())
}

/// Reports that the switch raises the revision to `floor`, unless that is 0.
fn announce_floor(floor: i64, response: &mut PromoteResponse) {
    if floor > 0 {
        response.new_revision = floor;
        response.warnings.push(RECOVERED.to_owned());
    }
}

/// Aborts the switch, if there is one, and removes the fences of all aborted switches.
async fn abort(standby: &Standby<'_>) -> Result<()> {
    let before = standby.record();
    let fence = before.fence;
    let record = commit(&standby.instance, Step::Abort { fence }).await?;

    let mut cleanup = Cleanup::Nothing;
    if !record.aborted_fences().is_empty() {
        let removal = async {
            let source = standby.connect_after(&mut None).await?;
            fence::remove_aborted(&mut Connected { standby, source }, record).await
        };
        cleanup = removal.await.context(
            "the switch is aborted, but the source may stay fenced until the standby reaches it",
        )?;
    }

    match cleanup {
        Cleanup::Keep => bail!(Explanation::from(kept_fence(
            "the switch is aborted, but the source stays fenced"
        ))),
        Cleanup::Nothing if !before.is_switching() => {
            bail!("no switch is in progress, so there is nothing to abort")
        }
        Cleanup::Nothing | Cleanup::Remove(_) => Ok(()),
    }
}

/// Fails if any member of the source serves linearizable reads, or rejects the standby.
async fn check_source_is_lost(standby: &Standby<'_>) -> Result<()> {
    // The standby's own dialer shares its login among the tasks, and could repeat an earlier
    // failure of that login. That would not show that the source is down now, so this is a new one.
    let dialer = &standby.options.dialer.for_tenant(None);
    let check = async |endpoint: &Endpoint| {
        let read = async { Upstream::over(dialer, dialer.connect_to(endpoint).await?).await };
        match read.await {
            // The address now belongs to another cluster.
            Ok(source) if source.cluster != standby.record().source => Ok(()),
            Ok(_) => bail!(
                "the source still serves requests at {}, so --force would leave two writable \
                 clusters: promote without --force, or stop the source first",
                endpoint.url()
            ),
            Err(error) if is_down(dialer, endpoint, &error).await => Ok(()),
            Err(error) => {
                let advice = "so first stop the source and any load balancer in front of it";
                let context = format!("{} still responds, {advice}", endpoint.url());
                Err(error.context(context).into())
            }
        }
    };

    standby.load_members().await;
    try_join_all(standby.options.dialer.all_endpoints().iter().map(check))
        .await
        .map(drop)
}

/// Returns whether `error` shows that `endpoint` is unreachable or has no quorum.
async fn is_down(dialer: &Dialer, endpoint: &Endpoint, error: &SourceError) -> bool {
    let status = error.status();
    let is_connection_failure =
        matches!(error.root(), SourceError::Connect(_)) || status.is_some_and(broken_connection);
    if !is_connection_failure {
        return status.is_some_and(is_transient);
    }

    // A running server that rejects the standby's certificate can look like a broken connection.
    // With TLS 1.3, it does so after the client's part of the handshake, and its alert can be lost
    // when it closes the connection. So the endpoint is dialed once more, and counts as down only
    // if that times out, or fails for a reason other than TLS.
    let is_tls_failure = |error: &std::io::Error| error.kind() == ErrorKind::InvalidData;
    match dialer.in_time(endpoint, endpoint.stream().map(Ok)).await {
        Ok(opened) => opened.is_err_and(|error| !is_tls_failure(&error)),
        Err(_) => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan_of(action: Action, bump: i64, dry_run: bool, record: StandbyRecord) -> Option<Plan> {
        let request = PromoteRequest {
            action: action.into(),
            bump_revision: bump,
            dry_run,
            ..PromoteRequest::default()
        };
        plan(&request, &record).ok()
    }

    #[test]
    fn plan_depends_on_the_phase() {
        let plan = |action, record| plan_of(action, 0, false, record);
        let mut record = StandbyRecord::new(1, 0);
        assert_eq!(plan(Action::Switch, record), Some(Plan::Switch));
        record.take(Step::Switch, 1);
        assert_eq!(plan(Action::Switch, record), Some(Plan::AlreadySwitching));
        assert_eq!(plan(Action::Abort, record), Some(Plan::Abort));
        record.switch_ms = 0;
        assert_eq!(plan(Action::Switch, record), Some(Plan::Switch));
        record.take(Step::Force { bump: 0, floor: 0 }, 1);
        for action in [Action::Switch, Action::Abort, Action::Force] {
            assert_eq!(plan(action, record), None);
        }
        assert_eq!(plan(Action::EndQuorum, record), Some(Plan::EndQuorum));
    }

    #[test]
    fn invalid_bump_or_dry_run_is_rejected() {
        let plan = |action, bump| plan_of(action, bump, true, StandbyRecord::new(1, 0));
        assert_eq!(plan(Action::Force, 7), Some(Plan::Force { bump: 7 }));
        assert_eq!(plan(Action::Force, -1), None);
        assert_eq!(plan(Action::Force, BUMP_MAX + 1), None);
        assert_eq!(plan(Action::Abort, 0), None);
        assert_eq!(plan(Action::EndQuorum, 0), None);
    }
}
