//! Notices that this member is cut off from its cluster, and remembers why a leader was replaced.
//!
//! Knowing a leader does not prove contact. A link that loses only large packets breaks and returns
//! every few seconds, and each time delivers heartbeats but no large entry. A member is therefore
//! *cut off* when it has had none of these signs of *progress* for several election timeouts:
//!
//! - It can serve reads at a higher index than before.
//! - It sees a heartbeat or a new term, and is not known to lack any committed entry.
//! - The leader's messages are *steady*: they have arrived for several election timeouts without a
//!   *gap*, which is a silence of one election timeout or more.
//! - It is the leader, and receives messages.

use super::Node;
use crate::store::raft::protocol::fork;
use crate::store::raft::protocol::log::Log;
use crate::store::raft::quorum;
use raft::eraftpb::{Message, MessageType};

/// After how many election timeouts without progress a member is cut off. One that is connected to a
/// quorum waits for one more, because an election may be about to succeed.
const CUT_OFF_TIMEOUTS: u64 = 3;

/// How far a member has got. Neither number rises without a quorum.
#[derive(Clone, Copy, Default)]
struct Position {
    term: u64,
    /// The highest index that the member can serve reads at.
    readable_index: u64,
}

/// When a member last had evidence that it is part of a working cluster. Times are in ticks.
#[derive(Default)]
pub(super) struct Contact {
    ticks: u64,
    /// The tick of the last such evidence.
    progressed_at: u64,
    /// The position at the last tick.
    position: Position,
    /// The highest index that this member has read from a peer.
    read_from_peer: u64,
    /// The arrival of the first of a leader's messages since the last long gap.
    steady_since: u64,
    /// The arrival of the last message from a leader.
    heard_at: u64,
    /// The last term that has begun with a leadership transfer.
    transfer_term: u64,
    /// The last term that a pre-vote has asked for.
    pre_vote_term: u64,
}

impl Contact {
    /// Records that a message from the leader has arrived, and returns whether such messages are
    /// steady. `timeout` is the election timeout.
    ///
    /// While a large entry or a snapshot is on its way, a healthy member gets nothing but regular
    /// keepalives, which must count as progress. A single gap is no fault either, so the first
    /// message after a gap is judged by the messages before that gap. Only a link that keeps
    /// breaking is never steady.
    fn record_leader_message(&mut self, timeout: u64) -> bool {
        let now = self.ticks;
        let has_gap = now >= self.heard_at + timeout;
        let steady_until = if has_gap { self.heard_at } else { now };
        let is_steady = steady_until >= self.steady_since + CUT_OFF_TIMEOUTS * timeout;

        if has_gap {
            self.steady_since = now;
        }
        self.heard_at = now;
        is_steady
    }
}

impl<L: Log> Node<L> {
    fn position(&self) -> Position {
        Position {
            term: self.raw.raft.term,
            readable_index: self.committed_index().max(self.contact.read_from_peer),
        }
    }

    /// Returns whether the cluster is known to have committed more than this member has.
    fn lacks_entries(&self) -> bool {
        self.disk.cluster_commit() > self.committed_index()
    }

    /// Returns whether the member has got newer data, or has seen an election, since the last tick.
    /// Elections need no large packets, so they prove nothing to a member that lacks entries.
    fn has_advanced(&self) -> bool {
        let last = self.contact.position;
        let current = self.position();
        current.readable_index > last.readable_index
            || (current.term > last.term && !self.lacks_entries())
    }

    /// Records the highest index that this member has read from a peer.
    pub(in crate::store::raft) fn note_read_from_peer(&mut self, index: u64) {
        self.contact.read_from_peer = index;
    }

    pub(super) fn tick_contact(&mut self) {
        self.contact.ticks += 1;
        if self.has_advanced() {
            self.contact.progressed_at = self.contact.ticks;
        }
        self.contact.position = self.position();
    }

    /// Records what a peer's message shows about the contact, and about the cause of an election.
    pub(super) fn step_contact(&mut self, message: &Message) {
        use MessageType::*;
        let timeout = self.raw.raft.election_timeout() as u64;
        let lacks_entries = self.lacks_entries();
        let is_leader = self.is_leader();
        let contact = &mut self.contact;
        let now = contact.ticks;

        match message.get_msg_type() {
            // A message from an earlier term shows nothing.
            _ if message.term < self.raw.raft.term => {}
            MsgTimeoutNow => contact.transfer_term = message.term + 1,
            MsgRequestVote if message.context == raft::CAMPAIGN_TRANSFER => {
                contact.transfer_term = message.term;
            }
            MsgRequestPreVote | MsgRequestPreVoteResponse => contact.pre_vote_term = message.term,
            // A leader that hears from too few members steps down, so one that still leads and
            // receives messages is in contact.
            _ if is_leader => contact.progressed_at = now,
            kind if fork::is_from_leader(message) => {
                let is_steady = contact.record_leader_message(timeout);
                if is_steady || (kind == MsgHeartbeat && !lacks_entries) {
                    contact.progressed_at = now;
                }
            }
            _ => {}
        }
    }

    /// Returns whether this member has been without a working leader for longer than an election takes.
    pub(in crate::store::raft) fn is_cut_off(&self) -> bool {
        let contact = &self.contact;
        let connected_voters = usize::from(self.transfers.own().voters);
        let reaches_quorum = connected_voters >= quorum(self.point().members.voters.len());
        let timeouts = CUT_OFF_TIMEOUTS + u64::from(reaches_quorum);
        let deadline = contact.progressed_at + timeouts * self.raw.raft.election_timeout() as u64;
        contact.ticks >= deadline && !self.has_advanced() && !self.is_leader()
    }

    /// Returns why the current term has begun, if this member knows.
    pub(in crate::store::raft) fn election_reason(&self) -> Option<String> {
        let raft = &self.raw.raft;
        // The previous leader knows the exact reason if its own transfer has led to this term.
        if let Some(transfer) = self.transfers.last
            && transfer.term + 1 == raft.term
            && transfer.to == raft.leader_id
        {
            return Some(transfer.reason.to_string());
        }

        let follows_dead_leader = self
            .dead_leader_term
            .is_some_and(|term| term + 1 == raft.term);
        let reason = if self.contact.transfer_term == raft.term {
            "the previous leader has handed over"
        } else if follows_dead_leader {
            "the previous leader refuses connections"
        } else if self.contact.pre_vote_term == raft.term {
            "no leader was heard within the election timeout"
        } else {
            return None;
        };
        Some(reason.to_owned())
    }
}
