//! Gives peer messages to the node, and handles those that it rejects.

use super::Driver;
use crate::store::StoreError;
use crate::store::raft::failure::Failure;
use crate::store::raft::{Refusal, marker};
use raft::eraftpb::{Message, MessageType};

impl Driver {
    /// Gives a message to the node. Fails if the message shows that the member must stop.
    pub(super) fn step(&mut self, message: Message) -> Result<(), Failure> {
        if message.get_msg_type() == MessageType::MsgSnapshot && self.snapshots.arrived.is_none() {
            tracing::warn!("ignoring a snapshot message that arrived without snapshot data");
            return Ok(());
        }
        let from = message.from;
        match self.node.step(message) {
            Ok(()) => {
                self.handle_forwarded_changes();
                Ok(())
            }
            Err(refusal) => self.handle_refusal(from, refusal),
        }
    }

    /// Stops the member for good if a rejected message shows that its log cannot be trusted.
    fn handle_refusal(&mut self, from: u64, refusal: Refusal) -> Result<(), Failure> {
        // A failed read of the log proves nothing about its history.
        self.node.log().check_reads()?;
        let fork = self.node.fork();
        let (file, reason) = match (fork, refusal) {
            (Some(fork), _) => (marker::FORKED, marker::forked(fork)),
            (None, Refusal::LogLost) => (marker::ROLLED_BACK, refusal.to_string()),
            (None, _) => {
                self.log_refusal(from, refusal);
                return Ok(());
            }
        };
        tracing::error!(leader = format!("{from:x}"), "{reason}");
        marker::write(&self.path, file, &reason);
        Err(match fork {
            Some(_) => Failure::Forked(reason.into()),
            None => StoreError::Fatal(reason.into()).into(),
        })
    }

    /// Logs a rejected message, once per sender and reason.
    fn log_refusal(&mut self, from: u64, refusal: Refusal) {
        let member = self.members().members.get(&from).cloned();
        // All non-members share one entry, which keeps the set small.
        let member = member.unwrap_or_default();
        if self.refused.insert((member.id, refusal)) {
            let (from, name) = (format!("{from:x}"), member.name);
            tracing::warn!(from, name, "{refusal}");
        }
    }
}
