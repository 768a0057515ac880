//! The background task for leases.
//!
//! - `expiry`: revokes expired leases, and records the lease clock.
//! - `primary`: takes over the leases in memory, and writes their deadlines.
//! - `writer`: submits the writes of both, and keeps the lease clock running during them.

mod expiry;
mod primary;
mod writer;

use crate::mvcc::cluster::host::Host;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::lease::LEADER_CHANGE_GRACE;
use crate::mvcc::publish::Publisher;
use crate::mvcc::tenant::policy::Policy;
use crate::mvcc::write::queue::Handle;
use crate::store::Leadership;
use expiry::Expiry;
use std::sync::Arc;
use std::time::Duration;
use writer::Writer;

/// How often the leader looks for new leases, and every server confirms the lease clock. A fraction
/// of [`MIN_TTL_SECONDS`](crate::mvcc::lease::MIN_TTL_SECONDS), so that the leader sees every lease
/// before it expires.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Revokes expired leases while this server is the leader, and suspends expiry after every leader
/// change.
pub(crate) async fn expire_forever(
    job: Job,
    publisher: Arc<Publisher>,
    sequencer: Handle,
    host: Option<Arc<Host>>,
    policy: Policy,
) {
    let mut leadership = job.leadership.clone();
    let mut leader = None;
    loop {
        let leader_change = async {
            let is_new_leader = |current: &Leadership| {
                let previous = leader;
                leader = current.leader;
                leader.is_some() && leader != previous && job.has_peers()
            };
            leadership.wait_for(is_new_leader).await.is_ok()
        };
        let writer = Writer::new(&job, &publisher, &sequencer, host.as_deref());
        let expiry = Expiry::new(writer, policy);
        tokio::select! {
            // A new leader must see the leader change before it expires anything.
            biased;
            true = leader_change => {}
            () = expiry.run() => return,
            // A standalone server needs no grace after a stall, because no client has given up on
            // it for another server.
            () = publisher.lease_clock.tick_forever(), if job.store.is_shared() => {}
        }

        // This applies to every server, since non-leaders can renew leases too.
        publisher.lease_clock.suspend_expiry(LEADER_CHANGE_GRACE);
        publisher.lease_clock.discard_unconfirmed();
    }
}

/// Writes the deadlines of all leases in memory, so that they keep their remaining time after this
/// server has closed the instance.
pub(crate) async fn write_deadlines(job: &Job, publisher: &Publisher, sequencer: &Handle) {
    // A Raft leader that has handed over leaves its leases to the successor. Writing their deadlines
    // would conflict with the successor's batches, and make the next renewals wait for a commit.
    let leadership = *job.leadership.borrow();
    if job.store.member().is_some() && !leadership.is_leader && leadership.leader.is_some() {
        return;
    }

    publisher.renewals.close();
    let mut writer = Writer::new(job, publisher, sequencer, None);
    // A pause of zero means that more leases are due.
    while primary::write_due(&mut writer).await.is_zero() {}
}
