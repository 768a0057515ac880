//! Decides when a member with `--cluster-size` that has started, but finds no leader, serves its own
//! copy of the keyspace. Its operator needs its status and a snapshot.

use super::Serving;
use crate::api::probes::Starting;
use crate::error::Result;
use crate::mvcc::Instance;
use crate::server::membership::manager::REPORT_DELAY;
use crate::server::phase::Phase;
use crate::server::tenancy_record;
use crate::store::Leadership;
use crate::store::raft::Raft;
use futures_util::FutureExt;
use std::future::pending;
use tokio::time::timeout;

impl Serving<'_> {
    /// Switches between [`Phase::Starting`] and [`Phase::Leaderless`], until the future is dropped.
    pub(super) async fn serve_copy_while_leaderless(&self) -> ! {
        let (Some(raft), Some(_)) = (self.store.member(), &self.server.manager) else {
            pending::<!>().await;
        };

        let phases = &self.server.phases;
        loop {
            let copy = self.wait_for_copy(raft).await;
            let leaderless = Phase::Leaderless {
                probes: Starting::of(self.store, &self.settings.instance),
                copy: Box::new(self.api(&copy, self.tenancy(&copy))),
            };
            drop(copy);
            phases.enter(leaderless).await;
            tracing::warn!("no leader is known: serving only the status, the probes and snapshots");

            wait_for(raft, Leadership::is_known).await;
            phases.enter(self.starting()).await;
        }
    }

    /// Returns the member's copy of the keyspace, once no leader has been known for a while.
    async fn wait_for_copy(&self, raft: &Raft) -> Instance {
        loop {
            wait_for(raft, |leadership| !leadership.is_known()).await;
            if timeout(REPORT_DELAY, wait_for(raft, Leadership::is_known))
                .await
                .is_ok()
            {
                continue;
            }

            match self.open_copy().await {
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
    async fn open_copy(&self) -> Result<Option<Instance>> {
        let open = Instance::open_leaderless(
            self.store,
            &self.settings.instance,
            self.options.clone(),
            self.resources.clone(),
        );
        let Some(copy) = open.await? else {
            return Ok(None);
        };

        let is_protected = self.settings.root_password.is_none() || copy.state().auth.enabled;
        let agrees = tenancy_record::agrees_locally(&copy, &self.wish()).await?;
        Ok((is_protected && agrees).then_some(copy))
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
