//! Serves the requests of `kvtool promote` on the leader.

use super::link::Command;
use super::{Follower, describe};
use crate::client::ConnectError;
use crate::client::endpoint::{Endpoint, chain};
use crate::client::errors::{error_message, is_tls_failure};
use crate::error::Error;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::snapshot::BUMP_MAX;
use crate::pb::kvtool::admin::v1::promote_request::Action;
use crate::pb::kvtool::admin::v1::{PromoteRequest, PromoteResponse};
use crate::retry::{broken_connection, is_transient};
use crate::upstream::Upstream;
use anyhow::{Context, Result, bail, ensure};
use futures_util::TryFutureExt;
use futures_util::future::try_join_all;
use tokio::sync::mpsc;
use tonic::Code;

impl Follower<'_> {
    /// Serves one request at a time. A request ends early if its client is gone.
    pub(super) async fn serve_commands(&self, mut commands: mpsc::Receiver<Command>) {
        while let Some((request, mut reply)) = commands.recv().await {
            let response = tokio::select! {
                biased;
                () = reply.closed() => continue,
                response = self.promote(request) => response,
            };
            let _ = reply.send(response.map_err(|error| match error.downcast() {
                Ok(own) => own,
                Err(error) => Error::relayed(Code::FailedPrecondition, &describe(&error)),
            }));
        }
    }

    async fn promote(&self, request: PromoteRequest) -> Result<PromoteResponse> {
        ensure!(!self.record().is_promoted(), Error::NotStandby);
        let mut response = PromoteResponse::default();
        let update = match Action::try_from(request.action)? {
            Action::Switch if self.record().is_switching() => None,
            Action::Switch => {
                self.check(&request, &mut response).await?;
                Some(Update::Switch)
            }
            Action::Abort if request.dry_run => bail!("an abort has no dry run"),
            Action::Abort => self.abort().await.map(|()| None)?,
            Action::Force => {
                let bump = request.bump_revision;
                ensure!(
                    (0..=BUMP_MAX).contains(&bump),
                    "the bump must be 0 to {BUMP_MAX}"
                );
                self.check_source_is_lost().await?;
                Some(Update::Force { bump })
            }
        };
        response.status = Some(self.instance.standby_status().await?);
        if let Some(update) = update.filter(|_| !request.dry_run) {
            tracing::info!(
                force = request.action() == Action::Force,
                "starting the switch"
            );
            self.commit(update).await?;
        }
        Ok(response)
    }

    async fn abort(&self) -> Result<()> {
        let record = self.record();
        let fence = record.fence;
        let mut has_undone = record.is_switching();
        if !self
            .commit(Update::Abort { fence })
            .await?
            .aborted_fences()
            .is_empty()
        {
            let removal = async {
                let mut source = self.connect_after(&mut None).await?;
                self.remove_aborted_fences(&mut source).await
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

    /// Fails if any endpoint of the source serves linearizable reads, or rejects the standby.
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
        try_join_all(self.dialer.endpoints().iter().map(check))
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
        let opening = endpoint.stream().map_err(|error| chain(&error));
        let opened = self.dialer.in_time(endpoint, opening).await;
        opened.is_err_and(|error| !is_tls_failure(&error_message(&error)))
    }
}
