//! Tracks which peers are active, and derives their health and how much of the log they need.
//!
//! A peer is *active* if it has sent a message within the last election timeout. It is *restoring*
//! from the start of a snapshot until it has caught up with the entries that were written
//! meanwhile. If the leader compacted those entries, the peer would need another snapshot, and
//! under a steady load it might never catch up. The log is therefore kept longer for such a peer.

use super::Node;
use crate::store::raft::protocol::conf_change::PeerHealth;
use crate::store::raft::protocol::log::{Log, LogStorage};
use crate::store::raft::protocol::transfer::rank;
use raft::{ProgressState, RawNode};
use std::collections::{BTreeSet, HashMap, HashSet};

/// How many election timeouts a member may be silent while catching up after a snapshot. It may be
/// blocked on its disk.
const CATCH_UP_TIMEOUTS: u64 = 30;
/// Maximum number of entries kept for such a member. Each takes 48 bytes in the log engine's
/// in-memory index.
const LOG_ENTRIES_MAX: u64 = 16 << 20;
/// How many election timeouts after startup the log is kept for peers that are still connecting or
/// electing a leader.
const STARTUP_TIMEOUTS: u64 = 5;
/// For how many election timeouts after a failed snapshot the next one does not delay a transfer of
/// the leadership. Otherwise a member that can never take a snapshot would delay it forever.
const FAILED_SNAPSHOT_TIMEOUTS: u64 = 10;

/// When each peer was last heard from, on the node's logical clock.
pub(super) struct PeerActivity {
    /// The ticks since startup.
    ticks: u64,
    election_ticks: u64,
    /// The tick at which each peer's last message arrived.
    heard: HashMap<u64, u64>,
    /// The peers that are receiving a snapshot or catching up after one.
    restoring: HashSet<u64>,
    /// The tick at which a snapshot to each peer has last failed.
    snapshot_failures: HashMap<u64, u64>,
}

impl PeerActivity {
    pub(super) fn new(election_ticks: usize) -> Self {
        Self {
            ticks: 0,
            election_ticks: election_ticks as u64,
            heard: HashMap::new(),
            restoring: HashSet::new(),
            snapshot_failures: HashMap::new(),
        }
    }

    pub(super) fn tick(&mut self) {
        self.ticks += 1;
    }

    /// Records that a message from the peer `id` has arrived.
    pub(super) fn record_message(&mut self, id: u64) {
        self.heard.insert(id, self.ticks);
    }

    pub(super) fn record_snapshot_failure(&mut self, id: u64) {
        self.snapshot_failures.insert(id, self.ticks);
    }

    /// Returns whether a snapshot to a peer can be expected to arrive.
    fn may_take_snapshot(&self, id: u64) -> bool {
        let failure = self.snapshot_failures.get(&id);
        let has_just_failed = failure
            .is_some_and(|at| self.ticks < at + FAILED_SNAPSHOT_TIMEOUTS * self.election_ticks);
        self.is_heard(id, CATCH_UP_TIMEOUTS) && !has_just_failed
    }

    /// Determines which peers are receiving a snapshot or catching up after one.
    pub(super) fn update_restoring<L: Log>(&mut self, raw: &RawNode<LogStorage<L>>) {
        let log = &raw.store().log;
        let (cut, _) = log.cut();
        let restoring = raw.raft.prs().iter().filter_map(|(id, progress)| {
            let is_restoring = match progress.state {
                // If the log starts after the snapshot, the peer will need another snapshot anyway.
                ProgressState::Snapshot => progress.pending_snapshot >= cut,
                _ => {
                    self.restoring.contains(id)
                        && self.is_heard(*id, CATCH_UP_TIMEOUTS)
                        && !log.is_recent(progress.matched)
                }
            };
            is_restoring.then_some(*id)
        });
        self.restoring = restoring.collect();
    }

    /// Returns whether a peer sent a message within the last `timeouts` election timeouts.
    fn is_heard(&self, id: u64, timeouts: u64) -> bool {
        let heard = self.heard.get(&id);
        heard.is_some_and(|at| self.ticks < at + timeouts * self.election_ticks)
    }

    /// Returns whether this member has just started and has not heard from a peer yet.
    fn may_be_connecting(&self, id: u64) -> bool {
        self.ticks < STARTUP_TIMEOUTS * self.election_ticks && !self.heard.contains_key(&id)
    }

    /// Returns whether a peer is active, or is catching up after a snapshot.
    fn needs_log(&self, id: u64) -> bool {
        self.is_heard(id, 1) || self.restoring.contains(&id)
    }
}

impl<L: Log> Node<L> {
    /// Returns the leader's view of member health.
    pub(in crate::store::raft) fn peer_health(&self) -> PeerHealth {
        let raft = &self.raw.raft;
        let last_index = raft.raft_log.last_index();
        // A log is close if it has at least 90% of the leader's entries.
        let is_close = |matched: u64| matched * 10 >= last_index * 9;
        let progresses = || raft.prs().iter();
        let is_active = |id: &u64| *id == raft.id || self.peers.is_heard(*id, 1);

        PeerHealth {
            active: progresses().map(|(id, _)| *id).filter(is_active).collect(),
            // The node knows nothing about connections. The driver fills this in.
            steady: BTreeSet::new(),
            in_sync: progresses()
                // A dead member's log stays close while there are few writes, so it must also be
                // active.
                .filter(|(id, progress)| is_active(id) && is_close(progress.matched))
                .map(|(id, _)| *id)
                .collect(),
        }
    }

    /// Returns the best target for a leadership transfer: of the active voters that `is_allowed`
    /// accepts, the healthiest with the greatest reach and priority, and then the one with the
    /// longest log. Returns `None` if this member is not the leader.
    pub fn transferee(&self, is_allowed: impl Fn(u64) -> bool) -> Option<u64> {
        if !self.is_leader() {
            return None;
        }

        let raft = &self.raw.raft;
        let active = self.peer_health().active;
        let is_eligible = |id: u64| {
            let is_voter = self.point().members.voters.contains(&id);
            id != raft.id && is_voter && active.contains(&id) && is_allowed(id)
        };

        let others = raft.prs().iter().filter(|(id, _)| is_eligible(**id));
        let transferee = others.max_by_key(|(id, progress)| {
            (
                rank(self.transfers.condition_of(**id).unwrap_or_default()),
                progress.matched,
            )
        });
        transferee.map(|(id, _)| *id)
    }

    /// Returns the peers that would probably need a whole snapshot again if the leadership moved now.
    pub(super) fn snapshot_receivers(&self) -> Vec<u64> {
        let restoring = self.peers.restoring.iter().copied();
        let repairing = self.repair_snapshots.receivers(self.raw.raft.term);
        restoring
            .chain(repairing)
            .filter(|id| self.peers.may_take_snapshot(*id))
            .collect()
    }

    /// Returns the index up to which no peer needs this member's log.
    ///
    /// On the leader, a peer that is receiving a snapshot needs the entries after it. A peer that
    /// is active or catching up after a snapshot needs those after its match index. Shortly after
    /// startup, a peer that has not been heard from may need the whole log.
    pub fn spare_index(&self) -> u64 {
        let raft = &self.raw.raft;
        let others = || raft.prs().iter().filter(|(id, _)| **id != raft.id);
        if others().any(|(id, _)| self.peers.may_be_connecting(*id)) {
            return 0;
        }
        if !self.is_leader() {
            return u64::MAX;
        }

        let needed_after = others().filter_map(|(id, progress)| match progress.state {
            ProgressState::Snapshot => Some(progress.pending_snapshot.max(progress.matched)),
            _ => self.peers.needs_log(*id).then_some(progress.matched),
        });
        needed_after.min().unwrap_or(u64::MAX)
    }

    /// Returns whether the log after `index` should be kept while disk space allows, because a peer
    /// is receiving a snapshot or catching up after one.
    pub fn keeps_log(&self, index: u64) -> bool {
        !self.peers.restoring.is_empty() && self.log().last_index() < index + LOG_ENTRIES_MAX
    }
}
