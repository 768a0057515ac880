//! Serves the operator's commands on the leader.

use super::link::{Command, Reply};
use super::{Follower, describe, fence};
use crate::client::ConnectError;
use crate::client::endpoint::Endpoint;
use crate::error::Error;
use crate::mvcc::keyspace::standby::Step;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::pb::kvtool::admin::v1::promote_request::Action;
use crate::pb::kvtool::admin::v1::{PromoteRequest, PromoteResponse};
use crate::retry::{broken_connection, is_transient};
use crate::upstream::Upstream;
use anyhow::{Context, Result, bail, ensure};
use futures_util::FutureExt;
use futures_util::future::try_join_all;
use std::io::ErrorKind;
use tokio::sync::mpsc;
use tonic::Code;

/// Sends the result of `work`, which ends early if the client is gone.
async fn respond<T>(mut reply: Reply<T>, work: impl Future<Output = Result<T>>) {
    let response = tokio::select! {
        biased;
        () = reply.closed() => return,
        response = work => response,
    };
    let _ = reply.send(
        response.map_err(|error| match error.downcast_ref::<Error>() {
            // The command can repeat its request after such an error.
            Some(own) if error.chain().count() == 1 => own.clone(),
            _ => Error::relayed(Code::FailedPrecondition, &describe(&error)),
        }),
    );
}

impl Follower<'_> {
    /// Serves one request at a time.
    pub(super) async fn serve_commands(&self, mut commands: mpsc::Receiver<Command>) {
        while let Some(command) = commands.recv().await {
            match command {
                Command::Promote(request, reply) => respond(reply, self.promote(request)).await,
                Command::Resync(request, reply) => {
                    respond(reply, self.resync(request)).await;
                    // The keyspace that has just been replaced is still being served.
                    if !self.instance.is_over() {
                        self.discard_new_copies().await;
                    }
                }
            }
        }
    }

    async fn promote(&self, request: PromoteRequest) -> Result<PromoteResponse> {
        let (action, record) = (Action::try_from(request.action)?, self.record());
        ensure!(
            action == Action::EndQuorum || !record.is_promoted(),
            Error::NotStandby
        );
        let mut response = PromoteResponse::default();
        let step = match action {
            Action::Switch if record.is_switching() && !record.is_expired() => None,
            Action::Switch => {
                // The leader is about to abort an expired switch.
                self.wait_for(|it| !it.is_switching()).await;
                self.check(&request, &mut response).await?;
                Some(Step::Switch)
            }
            Action::Abort | Action::EndQuorum if request.dry_run => bail!("this has no dry run"),
            Action::Abort => self.abort().await.map(|()| None)?,
            Action::EndQuorum => self.end_quorum().await.map(|()| None)?,
            Action::Force => {
                let bump = request.bump_revision;
                ensure!(
                    (0..=BUMP_MAX).contains(&bump),
                    "the bump must be 0 to {BUMP_MAX}"
                );
                self.check_source_is_lost().await?;
                Some(Step::Force { bump })
            }
        };
        response.status = Some(self.instance.standby_status().await?);
        if let Some(step) = step.filter(|_| !request.dry_run) {
            tracing::info!(force = action == Action::Force, "starting the switch");
            self.commit(step).await?;
        }
        Ok(response)
    }

    async fn abort(&self) -> Result<()> {
        let record = self.record();
        let fence = record.fence;
        let mut has_undone = record.is_switching();
        let record = self.commit(Step::Abort { fence }).await?;
        if !record.aborted_fences().is_empty() {
            let removal = async {
                let source = self.connect_after(&mut None).await?;
                fence::remove_aborted(&mut self.with(source), record).await
            };
            has_undone |= removal.await.context(
                "the switch is aborted, but the source may stay fenced until the standby reaches it",
            )?;
        }
        ensure!(
            has_undone,
            "no switch is in progress, so there is nothing to abort"
        );
        Ok(())
    }

    /// Fails if any member of the source serves linearizable reads, or rejects the standby.
    async fn check_source_is_lost(&self) -> Result<()> {
        let check = async |endpoint: &Endpoint| {
            let read = async {
                Upstream::over(self.dialer, self.dialer.connect_to(endpoint).await?).await
            };
            match read.await {
                Ok(source) if source.cluster != self.record().source => Ok(()),
                Ok(_) => bail!(
                    "the source still serves requests at {}, so --force would leave two writable \
                     clusters: promote without --force, or stop the source first",
                    endpoint.url()
                ),
                Err(error) if self.is_down(endpoint, &error).await => Ok(()),
                Err(error) => Err(error.context(format!(
                    "{} still responds, so first stop the source and any load balancer in front of it",
                    endpoint.url()
                ))),
            }
        };
        self.load_members().await;
        try_join_all(self.dialer.all_endpoints().iter().map(check))
            .await
            .map(drop)
    }

    /// Returns whether `error` shows that `endpoint` is unreachable or has no quorum.
    async fn is_down(&self, endpoint: &Endpoint, error: &anyhow::Error) -> bool {
        let status = error.downcast_ref();
        if !error.is::<ConnectError>() && !status.is_some_and(broken_connection) {
            return status.is_some_and(is_transient);
        }
        // With TLS 1.3, a server rejects a certificate after the client's part of the handshake, and
        // its alert can be lost when it closes the connection. So only a failure to connect counts.
        let is_tls_failure = |error: &std::io::Error| error.kind() == ErrorKind::InvalidData;
        match self
            .dialer
            .in_time(endpoint, endpoint.stream().map(Ok))
            .await
        {
            Ok(opened) => opened.is_err_and(|error| !is_tls_failure(&error)),
            Err(_) => true,
        }
    }
}
