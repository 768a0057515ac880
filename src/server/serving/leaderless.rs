//! Serves the client ports of a member with `--cluster-size` that has started, but finds no leader. Its
//! operator needs its status and a snapshot.
//!
//! Any other member stays silent until it can serve, as etcd does. gRPC's clients pass over a server
//! that does not complete its handshake, but keep using one that refuses their calls.

use super::Serving;
use crate::api::server::{Ports, Surroundings, run_with};
use crate::error::Result;
use crate::mvcc::{Instance, Options};
use crate::net::limits::Limits;
use crate::server::manager::REPORT_DELAY;
use crate::server::tenancy_record;
use crate::store::Leadership;
use crate::store::raft::Raft;
use futures_util::FutureExt;
use std::future::pending;
use tokio::time::timeout;

impl Serving<'_> {
    /// Responds to clients until the future is dropped. During an ordinary start, they wait in the
    /// listeners' queues instead.
    pub(super) async fn respond_while_starting(
        &self,
        options: &Options,
        ports: &Ports,
        limits: Limits,
    ) -> ! {
        let Some((raft, manager)) = self.store.member().zip(self.manager) else {
            pending::<!>().await;
        };

        loop {
            let copy = tokio::select! {
                biased;
                copy = self.wait_for_copy(raft, options) => copy,
                never = manager.refuse(&ports.clients, &limits) => never,
            };
            tracing::warn!("no leader is known: serving only the status, the probes and snapshots");
            tokio::select! {
                biased;
                () = wait_for(raft, Leadership::is_known) => {}
                () = self.serve_copy(copy, options, ports, limits) => {}
            }
        }
    }

    /// Returns the member's copy of the keyspace, once no leader has been known for a while.
    async fn wait_for_copy(&self, raft: &Raft, options: &Options) -> Instance {
        loop {
            wait_for(raft, |leadership| !leadership.is_known()).await;
            if timeout(REPORT_DELAY, wait_for(raft, Leadership::is_known))
                .await
                .is_ok()
            {
                continue;
            }

            match self.open_copy(options).await {
                Ok(Some(copy)) => return copy,
                Ok(None) => {}
                Err(error) => {
                    tracing::debug!(%error, "cannot open this member's copy of the keyspace")
                }
            }
        }
    }

    /// Opens the keyspace as this member has it, without a leader. Returns `None` if there is none,
    /// or if it is not safe to serve.
    ///
    /// An ordinary start applies `--root-password-file` and checks `--instance-from`, which needs a
    /// quorum. A copy that does not match those settings yet could admit the wrong clients.
    async fn open_copy(&self, options: &Options) -> Result<Option<Instance>> {
        let open = Instance::open_leaderless(
            &self.store,
            &self.settings.instance,
            options.clone(),
            self.resources.clone(),
        );
        let Some(copy) = open.await? else {
            return Ok(None);
        };

        let is_protected = self.root_password.is_none() || copy.state().auth.enabled;
        let agrees = tenancy_record::agrees_locally(&copy, &self.wish(options)).await?;
        Ok((is_protected && agrees).then_some(copy))
    }

    async fn serve_copy(&self, copy: Instance, options: &Options, ports: &Ports, limits: Limits) {
        let Some(mut ports) = ports.again() else {
            return;
        };
        // The monitoring ports already report the start.
        ports.watched.clear();
        ports.control.clear();

        let surroundings = Surroundings {
            side_api: None,
            kamaji: None,
            grace: self.host.grace,
            memory: self.resources.memory.clone(),
        };
        let metrics = self.metrics();
        match self.settings.tenants {
            None => run_with(ports, copy, metrics, limits, surroundings, pending()).await,
            Some(tenants) => {
                let tenants = self.tenancy(tenants, options.clone(), copy);
                run_with(ports, tenants, metrics, limits, surroundings, pending()).await;
            }
        }
    }
}

/// Completes when the condition holds, and never once the member has stopped.
async fn wait_for(raft: &Raft, condition: fn(&Leadership) -> bool) {
    let mut leadership = raft.leadership();
    let has_stopped = leadership
        .wait_for(condition)
        .map(|result| result.is_err())
        .await;
    if has_stopped {
        pending().await
    }
}
