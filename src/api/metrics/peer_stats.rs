//! Statistics on the traffic between this member and each peer.

use crate::stats::{Counter, Histogram};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The first bucket bound and the bucket count of the round-trip histogram, as in etcd.
const TIMES: (Duration, usize) = (Duration::from_micros(100), 15);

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
