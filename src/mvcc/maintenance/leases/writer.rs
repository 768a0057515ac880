//! Submits the writes of the lease task, and confirms the lease clock while the task waits.

use super::POLL_INTERVAL;
use crate::error::{Error, Result};
use crate::mvcc::cluster::host::Host;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::lease::LOST_LEADER_GRACE;
use crate::mvcc::publish::Publisher;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Response};
use crate::store::Consistency;
use futures_util::future::join_all;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The parts of an instance that the lease task uses.
pub(super) struct Writer<'a> {
    pub(super) job: &'a Job,
    pub(super) publisher: &'a Publisher,
    /// The server's own instance, if this one is a tenant.
    pub(super) host: Option<&'a Host>,
    pub(super) sequencer: &'a Handle,
    /// How long the last write took.
    pub(super) write_time: Duration,
    /// Whether the last write timed out. The store then counts as unavailable.
    has_timed_out: bool,
}

impl<'a> Writer<'a> {
    pub(super) fn new(
        job: &'a Job,
        publisher: &'a Publisher,
        sequencer: &'a Handle,
        host: Option<&'a Host>,
    ) -> Self {
        Self {
            job,
            publisher,
            host,
            sequencer,
            write_time: Duration::ZERO,
            has_timed_out: false,
        }
    }

    /// Waits for writes that are submitted together, and returns their outcomes.
    ///
    /// A write can take seconds on a slow disk. Without a confirmation, the lease clock would treat
    /// that time as an outage, so this confirms it meanwhile, unless the last write timed out.
    pub(super) async fn wait_for_all(
        &mut self,
        writes: Vec<impl Future<Output = Result<Response>>>,
    ) -> Vec<Result<Response>> {
        let started_at = Instant::now();
        let outcomes = tokio::select! {
            biased;
            outcomes = join_all(writes) => outcomes,
            never = self.run_clock(), if !self.has_timed_out => never,
        };
        self.write_time = started_at.elapsed();
        self.has_timed_out = outcomes
            .iter()
            .any(|outcome| matches!(outcome, Err(Error::Timeout)));
        outcomes
    }

    /// Commits a batch that only records the clocks.
    pub(super) async fn commit_no_op(&mut self) -> Result<()> {
        self.wait_for(self.sequencer.submit(Call::no_op())).await
    }

    /// Waits for a write that reads no keys, so that it times out only if the store does. Suspends
    /// lease expiry if it times out.
    pub(super) async fn wait_for(
        &mut self,
        write: impl Future<Output = Result<Response>>,
    ) -> Result<()> {
        let outcomes = self.wait_for_all(vec![write]).await;
        if self.has_timed_out {
            // The keep-alives that have to be written cannot have got through either.
            self.publisher.lease_clock.suspend_expiry(LOST_LEADER_GRACE);
        }
        outcomes
            .into_iter()
            .try_for_each(|outcome| outcome.map(drop))
    }

    /// Confirms the lease clock for as long as the keyspace can take a keep-alive.
    pub(super) async fn run_clock(&self) -> ! {
        loop {
            sleep(POLL_INTERVAL).await;
            let has_leader = self.job.leadership.borrow().is_known();
            // While a large transaction is being written, no renewal can be written.
            if has_leader && self.is_readable().await && !self.publisher.state().is_partial() {
                self.publisher.lease_clock.confirm();
            }
        }
    }

    async fn is_readable(&self) -> bool {
        let Job { store, layout, .. } = self.job;
        match self.host {
            Some(host) => host.check_available(store).await.is_ok(),
            None => {
                let state = layout.state();
                let read = store.view_and_get(&state, Consistency::Linearizable);
                read.await.is_ok()
            }
        }
    }
}
