//! Gives peer messages to the node, and handles those that it rejects.

use super::Driver;
use crate::advice::Explanation;
use crate::store::StoreError;
use crate::store::raft::directory::marker;
use crate::store::raft::protocol::fork::Fork;
use crate::store::raft::protocol::validate::log_lost_advice;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::{History, Refusal, Relation};
use raft::eraftpb::{Message, MessageType};

impl Driver {
    /// Gives a message to the node. Fails if the message shows that the member must stop.
    pub(super) fn step(&mut self, message: Message) -> Result<(), Failure> {
        if message.get_msg_type() == MessageType::MsgSnapshot && self.snapshots.arrived.is_none() {
            tracing::warn!("ignoring a snapshot message that arrived without snapshot data");
            return Ok(());
        }

        // A snapshot replaces the whole state. If its history has forked from this member's,
        // installing it would silently discard writes that this member has committed.
        let from = message.from;
        if let Some((own_history, leader_history)) =
            self.history.as_ref().zip(self.history_in(&message))
            && leader_history.compare(own_history) == Relation::Forked
        {
            // After force-new-cluster, the sender may lead what is left of the old cluster. This
            // member's generation has replaced that one, so it ignores the snapshot and goes on.
            if own_history
                .generation
                .ancestors
                .contains(&leader_history.generation.id)
            {
                return Ok(());
            }
            let index = own_history.committed;
            return Err(self.stop_forked(from, Fork::Snapshot { index }));
        }

        if self.would_elect_outdated_log(&message) {
            return Ok(());
        }

        match self.node.step(message) {
            Ok(()) => {
                self.handle_forwarded_changes();
                Ok(())
            }
            Err(refusal) => self.handle_refusal(from, refusal),
        }
    }

    /// Returns the history of a snapshot that could replace this member's state.
    fn history_in(&self, message: &Message) -> Option<History> {
        let is_current = message.get_msg_type() == MessageType::MsgSnapshot
            && message.term >= self.node.status().term;
        if !is_current {
            return None;
        }
        History::from_record(&message.get_snapshot().data)
    }

    /// Returns whether a message helps to elect a member that lacks an entry which another server is
    /// known to have committed.
    ///
    /// Raft rules that out as long as no member loses its log. But if a quorum has been started
    /// from old copies of its data directories, those members could elect one of themselves, and
    /// the later writes would be lost.
    fn would_elect_outdated_log(&self, message: &Message) -> bool {
        use MessageType::*;
        // The term and the index of the candidate's last entry. If the message grants a vote, the
        // candidate is this member.
        let candidate_last_entry = match message.get_msg_type() {
            MsgRequestPreVote | MsgRequestVote => (message.log_term, message.index),
            MsgRequestPreVoteResponse | MsgRequestVoteResponse if !message.reject => {
                self.node.log().last_entry()
            }
            _ => return false,
        };

        let management = self.publisher.status.management.get();
        management
            .is_some_and(|management| candidate_last_entry < *management.committed_elsewhere.lock())
    }

    /// Stops the member for good if a rejected message shows that its log cannot be trusted.
    fn handle_refusal(&mut self, from: u64, refusal: Refusal) -> Result<(), Failure> {
        // A failed read of the log proves nothing about its history.
        self.node.log().check_reads()?;
        match (self.node.fork(), refusal) {
            (Some(fork), _) => Err(self.stop_forked(from, fork)),
            (None, Refusal::LogLost) => {
                let reason =
                    self.block_restart(from, marker::ROLLED_BACK, log_lost_advice().into());
                Err(StoreError::Fatal(reason).into())
            }
            (None, _) => {
                self.log_refusal(from, refusal);
                Ok(())
            }
        }
    }

    fn stop_forked(&self, from: u64, fork: Fork) -> Failure {
        let reason = marker::forked(fork, &self.path);
        Failure::Forked(self.block_restart(from, marker::FORKED, reason))
    }

    /// Logs `reason`, and writes it to the file that keeps the member from starting.
    fn block_restart(&self, leader: u64, file: &str, reason: Explanation) -> Explanation {
        tracing::error!(leader = format!("{leader:x}"), "{reason}");
        marker::write(&self.path, file, &reason);
        reason
    }

    /// Logs a rejected message, once per sender and reason.
    fn log_refusal(&mut self, from: u64, refusal: Refusal) {
        let member = self.members().members.get(&from).cloned();
        // All non-members share one entry, which keeps the set small.
        let member = member.unwrap_or_default();
        if self.refused.insert((member.id, refusal)) {
            let from = format!("{from:x}");
            let name = member.name;
            tracing::warn!(from, name, "{refusal}");
        }
    }
}
