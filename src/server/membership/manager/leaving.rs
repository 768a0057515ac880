//! Delays the exit of a server with `--shutdown-wait` until the cluster can spare it.
//!
//! Two flags in the server's report coordinate this. `is_stopping` is set from the signal on.
//! `is_leaving` tells the others not to count on this server: it is set while the server asks them
//! whether it may go, and cleared again if it has to stay.

use super::decide::departure::{is_connected, may_leave, successor};
use super::decide::survey::Survey;
use super::{Event, Manager, POLL_INTERVAL, Warnings};
use crate::peer::raft::{Described, Traffic};
use crate::store::raft::Raft;
use std::future::pending;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a server waits in a cluster of two voters. Their quorum is two, so neither can ever be
/// spared. Waiting helps only if the cluster is being shrunk and is about to remove this member, so
/// the limit is the time that a smaller size may take to arrive.
const PAIR_WAIT_MAX: Duration = Duration::from_secs(150);
/// How long a name may lead to the address that a server had before its restart.
const DNS_CACHE_TIME: Duration = Duration::from_secs(60);

/// What a server that is to stop concludes from one survey.
enum Departure {
    Leave,
    /// The cluster still needs the server. `successor` is a voter that can take over as the leader.
    Stay {
        successor: Option<u64>,
    },
}

fn leads(raft: &Raft) -> bool {
    raft.leadership().borrow().leads()
}

impl Manager {
    /// Completes when the server may exit, after it has got a signal.
    pub(in crate::server) async fn wait_until_spared(&self) {
        let wait = self.membership.shutdown_wait;
        if wait.is_zero() {
            return;
        }

        self.status.is_stopping.store(true, SeqCst);
        let mut phase = self.phase.subscribe();
        let spared = phase.wait_for(|phase| !phase.is_needed());
        if timeout(wait, spared).await.is_err() {
            tracing::warn!(
                "--shutdown-wait has passed, so this server stops although the cluster needs it"
            );
        }
        self.status.is_leaving.store(true, SeqCst);
    }

    /// Publishes to which members this one can send.
    pub(super) async fn report_connections(&self, raft: &Raft, traffic: &Traffic) -> ! {
        loop {
            let connected = traffic
                .get()
                .into_iter()
                .filter(|(_, peer)| peer.is_connected());
            *self.status.connected.lock() =
                connected.map(|(id, _)| id).chain([raft.id()]).collect();
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits for a signal, and then until the other voters keep their quorum without this member.
    pub(super) async fn leave(&self, raft: &Raft) -> ! {
        while !self.status.is_stopping.load(SeqCst) {
            sleep(POLL_INTERVAL).await;
        }

        let started = Instant::now();
        let applied_at_signal = raft.progress().applied;
        let mut warnings = Warnings::default();
        // Since when the cluster has had exactly two voters.
        let mut pair_since: Option<Instant> = None;
        loop {
            self.status.is_leaving.store(true, SeqCst);
            let decide = |survey: &Survey<'_>| {
                // A cluster that has just shrunk to two is about to remove this member too.
                let is_pair = survey.own.cluster.voters().count() == 2;
                if !is_pair {
                    pair_since = None;
                } else if pair_since.is_none() {
                    pair_since = Some(Instant::now());
                }

                let are_names_fresh = started.elapsed() > DNS_CACHE_TIME;
                let is_spared = may_leave(survey, applied_at_signal, are_names_fresh)
                    || pair_since.is_some_and(|start| start.elapsed() > PAIR_WAIT_MAX);
                if is_spared {
                    Departure::Leave
                } else {
                    Departure::Stay {
                        successor: successor(survey),
                    }
                }
            };

            // Without a decision, the member has already stopped, so there is nothing to wait for.
            let departure = self.decide_among_members(raft, decide).await;
            let Some(Departure::Stay { successor }) = departure else {
                self.advance(Event::Spared);
                pending::<!>().await;
            };

            self.status.is_leaving.store(false, SeqCst);
            // The leader removes members when the size shrinks, but a server that is being stopped
            // may never learn the new size. So it transfers the leadership to one that stays.
            if let Some(id) = successor
                && leads(raft)
            {
                let _ = raft.transfer_to_healthy(id).await;
            }

            let problem = "this server keeps running until the other members have a quorum without \
                 it, or until they have removed it";
            warnings.note(Some(problem.into()));
            // Servers that ask at the same time see each other leave, and all wait. A random pause
            // lets one of them go first in the next round.
            sleep(POLL_INTERVAL.mul_f64(rand::random_range(1.0..8.0))).await;
        }
    }

    /// Waits until this member is connected to every voter that is up. In a rolling restart, the
    /// next server stops once this one is ready, and the quorum then depends on those connections.
    pub(super) async fn wait_until_connected(&self, raft: &Raft) {
        let connecting = async {
            while self.decide_among_members(raft, is_connected).await == Some(false) {
                sleep(POLL_INTERVAL).await;
            }
        };
        if !self.membership.shutdown_wait.is_zero()
            && timeout(DNS_CACHE_TIME, connecting).await.is_err()
        {
            tracing::warn!("this server cannot connect to all members that the others reach");
        }
    }

    /// Asks the servers that host members. Returns `None` if this server's member has stopped.
    async fn decide_among_members<T>(
        &self,
        raft: &Raft,
        decide: impl FnOnce(&Survey<'_>) -> T,
    ) -> Option<T> {
        let cluster = raft.members().borrow().clone();
        let replies = self
            .survey_some_in_time(raft.id(), |server| server.member_in(&cluster).is_some())
            .await;
        let described = Described::of(raft).await.ok()?;
        Some(decide(&Survey::new(&self.server, &described, &replies)))
    }
}
