//! Statistics on the traffic between this member and each peer.

use crate::stats::{Counter, Histogram};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The first bucket bound and the bucket count of the round-trip histogram, as in etcd.
const TIMES: (Duration, usize) = (Duration::from_micros(100), 15);
/// The same for the histograms of snapshots.
const SNAPSHOT_TIMES: (Duration, usize) = (Duration::from_millis(100), 10);

/// Traffic statistics by member ID. Empty if the server is not part of a Raft cluster.
#[derive(Debug, Default)]
pub struct Traffic(Mutex<BTreeMap<u64, Arc<PeerStats>>>);

impl Traffic {
    /// Returns the statistics for a member, creating them if necessary.
    pub fn with(&self, member: u64) -> Arc<PeerStats> {
        self.0.lock().entry(member).or_default().clone()
    }

    /// Forgets a member that was removed.
    pub fn forget(&self, member: u64) {
        self.0.lock().remove(&member);
    }

    /// Returns the statistics of all peers.
    pub fn get(&self) -> Vec<(u64, Arc<PeerStats>)> {
        let peers = self.0.lock();
        let peers = peers.iter().map(|(id, stats)| (*id, stats.clone()));
        peers.collect()
    }
}

/// Traffic statistics for one peer.
#[derive(Debug)]
pub struct PeerStats {
    /// Bytes of messages sent.
    pub sent_bytes: Counter,
    /// Number of messages dropped because the peer was disconnected or the queue was full.
    pub lost_messages: Counter,
    /// Bytes of messages received.
    pub received_bytes: Counter,
    /// Number of disconnections from the peer.
    pub disconnections: Counter,
    /// Round-trip times to the peer.
    pub round_trips: Histogram,
    pub(crate) sent_snapshots: Transfers,
    pub(crate) received_snapshots: Transfers,
    is_connected: AtomicBool,
}

impl Default for PeerStats {
    fn default() -> Self {
        Self {
            sent_bytes: Counter::default(),
            lost_messages: Counter::default(),
            received_bytes: Counter::default(),
            disconnections: Counter::default(),
            round_trips: Histogram::of_times(TIMES.0, TIMES.1),
            sent_snapshots: Transfers::new(),
            received_snapshots: Transfers::new(),
            is_connected: AtomicBool::new(false),
        }
    }
}

impl PeerStats {
    /// Returns whether a stream to the peer is open.
    pub fn is_connected(&self) -> bool {
        self.is_connected.load(Ordering::Relaxed)
    }

    /// Records that a stream opened or closed.
    pub fn set_connected(&self, is_connected: bool) {
        let was_connected = self.is_connected.swap(is_connected, Ordering::Relaxed);
        if was_connected && !is_connected {
            self.disconnections.add(1);
        }
    }
}

/// The attempts to transfer a Raft snapshot in one direction.
#[derive(Debug)]
pub(crate) struct Transfers {
    /// The durations of those that have succeeded.
    pub(crate) times: Histogram,
    failures: AtomicU64,
    in_progress: AtomicU64,
}

/// Ends an attempt when it is dropped, which covers one that is canceled.
struct InProgress<'a>(&'a AtomicU64);

impl Drop for InProgress<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Transfers {
    fn new() -> Self {
        Self {
            times: Histogram::of_times(SNAPSHOT_TIMES.0, SNAPSHOT_TIMES.1),
            failures: AtomicU64::new(0),
            in_progress: AtomicU64::new(0),
        }
    }

    /// Runs an attempt, and records its outcome.
    pub(crate) async fn measure<E>(
        &self,
        attempt: impl Future<Output = Result<(), E>>,
    ) -> Result<(), E> {
        self.in_progress.fetch_add(1, Ordering::Relaxed);
        let _in_progress = InProgress(&self.in_progress);
        let started_at = Instant::now();

        let outcome = attempt.await;
        if outcome.is_ok() {
            self.times.note_time(started_at.elapsed());
        } else {
            self.failures.fetch_add(1, Ordering::Relaxed);
        }
        outcome
    }

    pub(crate) fn successes(&self) -> u64 {
        self.times.get().count
    }

    pub(crate) fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    pub(crate) fn in_progress(&self) -> u64 {
        self.in_progress.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use std::future::{pending, ready};

    #[test]
    fn a_canceled_transfer_is_neither_in_progress_nor_a_failure() {
        let transfers = Transfers::new();
        for outcome in [Ok(()), Err(()), Err(())] {
            let measured = transfers.measure(ready(outcome)).now_or_never();
            assert_eq!(measured, Some(outcome));
        }

        let mut endless = Box::pin(transfers.measure(pending::<Result<(), ()>>()));
        assert_eq!(endless.as_mut().now_or_never(), None);
        assert_eq!(transfers.in_progress(), 1);
        drop(endless);

        assert_eq!(transfers.in_progress(), 0);
        assert_eq!(transfers.successes(), 1);
        assert_eq!(transfers.failures(), 2);
    }
}
