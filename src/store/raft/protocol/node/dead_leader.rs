//! Replaces a leader whose process has ended, without waiting for the election timeout.
//!
//! A follower that has seen the leader's connections close forgets the leader. It then grants pre-votes,
//! and asks for them. The other followers still ignore pre-votes, so the term changes only if a quorum
//! has seen the same.

use super::Node;
use crate::store::raft::protocol::log::Log;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

/// The transport's repeated report that the leader of a term refuses connections.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LeaderDown {
    pub(crate) leader: u64,
    pub(crate) term: u64,
    /// The number of earlier reports.
    pub(crate) repeats: usize,
}

impl<L: Log> Node<L> {
    /// Forgets a leader that refuses connections, and campaigns once it is this member's turn.
    pub(in crate::store::raft) fn leader_is_down(&mut self, report: LeaderDown) {
        let voters = &self.point().members.voters;
        let raft = &self.raw.raft;
        // Ignore an outdated report. A leader ID of 0 means that no leader is known.
        if raft.term != report.term || ![report.leader, 0].contains(&raft.leader_id) {
            return;
        }

        // The members campaign one after another, in the order of their IDs, so that they do not
        // split their votes. Each waits for one report more than the one before it. A member with
        // a slow disk goes after all others.
        let is_before = |id: &&u64| **id < raft.id && **id != report.leader;
        let mut rank = voters.iter().filter(is_before).count();
        if self.disk.is_slow() {
            rank += voters.len();
        }

        if raft.leader_id != 0 {
            self.raw.raft.become_follower(report.term, 0);
        }
        self.dead_leader_term = Some(report.term);

        if report.repeats >= rank && self.raw.raft.promotable() && !self.would_lead_unsynced() {
            self.campaign();
        }
        self.override_timeout();
    }

    /// Ends this member's pre-vote if a member with a lower ID and an up-to-date log asks for one
    /// at the same time. Otherwise both could become candidates and split the vote.
    pub(super) fn avoid_split_vote(&mut self, message: &Message) {
        let raft = &mut self.raw.raft;
        if message.get_msg_type() == MessageType::MsgRequestPreVote
            && raft.state == StateRole::PreCandidate
            && self.dead_leader_term == Some(raft.term)
            && message.term > raft.term
            && message.from < raft.id
            && raft.raft_log.is_up_to_date(message.index, message.log_term)
        {
            let term = raft.term;
            raft.become_follower(term, 0);
        }
    }
}
