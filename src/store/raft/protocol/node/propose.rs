//! Appends proposals on the leader, and forwards them to the leader on other members.

use super::{Node, NodeStatus};
use crate::store::raft::Token;
use crate::store::raft::protocol::log::Log;
use crate::store::raft::protocol::proposals::{ForwardedProposals, NotProposed};
use bytes::Bytes;
use raft::eraftpb::{Entry, EntryType, Message, MessageType};

/// The proposals that travel between this member and its peers.
#[derive(Default)]
pub(super) struct Forwarding {
    /// Deduplicates the proposals forwarded to this member while it is the leader.
    seen: ForwardedProposals,
    /// The membership changes that this leader has yet to validate, with their senders.
    changes: Vec<(u64, Entry)>,
    /// This member's proposals that the leader rejected, with the reason codes.
    refused: Vec<(Token, u64)>,
}

impl<L: Log> Node<L> {
    /// Proposes an entry through the leader. `token` is returned when the entry is committed or its
    /// outcome becomes unknown.
    ///
    /// # Errors
    ///
    /// Fails if there is no leader or the leader cannot accept proposals now.
    pub fn propose(&mut self, data: Bytes, token: Token) -> Result<(), NotProposed> {
        self.propose_entry(EntryType::EntryNormal, data, token)
    }

    /// Proposes a membership change. On the leader, `change` must be an encoded `ConfChangeV2` and
    /// is appended as is. A follower forwards it for the leader to validate and convert.
    ///
    /// # Errors
    ///
    /// Fails if there is no leader or another change is in progress.
    pub fn propose_change(&mut self, change: Bytes, token: Token) -> Result<(), NotProposed> {
        self.propose_entry(EntryType::EntryConfChangeV2, change, token)
    }

    /// Takes the membership changes forwarded to this leader. The caller must [grant](Self::grant)
    /// or [refuse](Self::refuse) each one immediately.
    pub(in crate::store) fn take_forwarded_changes(&mut self) -> Vec<(u64, Entry)> {
        std::mem::take(&mut self.forwarding.changes)
    }

    /// Appends a forwarded membership change, which the caller has converted to a `ConfChangeV2`.
    ///
    /// # Errors
    ///
    /// Fails if another change is in progress or the leader cannot accept proposals now.
    pub fn grant(&mut self, entry: Entry) -> Result<(), NotProposed> {
        self.append(entry)
    }

    /// Notifies a peer that its proposal with the ID `proposal_id` was rejected.
    pub fn refuse(&mut self, to: u64, proposal_id: Bytes, reason: u64) {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = self.raw.raft.id;
        message.to = to;
        message.term = self.raw.raft.term;
        message.reject = true;
        message.reject_hint = reason;
        let entry = Entry {
            context: proposal_id,
            ..Entry::default()
        };
        message.set_entries(vec![entry].into());
        self.outbox.push(message);
    }

    /// Takes this member's proposals that the leader rejected, with the reason codes.
    pub fn refused(&mut self) -> Vec<(Token, u64)> {
        std::mem::take(&mut self.forwarding.refused)
    }

    fn propose_entry(
        &mut self,
        kind: EntryType,
        data: Bytes,
        token: Token,
    ) -> Result<(), NotProposed> {
        let NodeStatus { leader, term, .. } = self.status();
        let leader = leader.ok_or(NotProposed::NoLeader)?;

        let mut entry = Entry::default();
        entry.set_entry_type(kind);
        entry.data = data;
        entry.context = self.proposals.next_id();

        if leader == self.raw.raft.id {
            self.append(entry)?;
        } else {
            let mut message = Message::default();
            message.set_msg_type(MessageType::MsgPropose);
            message.from = self.raw.raft.id;
            message.to = leader;
            message.term = term;
            message.set_entries(vec![entry].into());
            self.outbox.push(message);
        }

        self.proposals.record(term, token);
        Ok(())
    }

    /// Appends an entry to the log. This member must be the leader.
    pub(super) fn append(&mut self, entry: Entry) -> Result<(), NotProposed> {
        if entry.get_entry_type() == EntryType::EntryConfChangeV2 && self.is_changing() {
            return Err(NotProposed::Busy);
        }

        let raft = &mut self.raw.raft;
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = raft.id;
        message.set_entries(vec![entry].into());
        raft.step(message).map_err(|_| NotProposed::Busy)
    }

    /// Handles a proposal forwarded by a peer, or the leader's rejection of one.
    ///
    /// A proposal that cannot be accepted in its own term is dropped. It must not be appended in a
    /// later term, because messages can be delayed and duplicated, and the leader deduplicates only
    /// within a term.
    pub(super) fn handle_forwarded(&mut self, message: Message) {
        if message.reject {
            for entry in message.entries {
                if let Some(token) = self.proposals.remove(entry.context) {
                    let reason = message.reject_hint;
                    self.forwarding.refused.push((token, reason));
                }
            }
            return;
        }

        let term = self.raw.raft.term;
        if !self.is_leader() || message.term != term {
            return;
        }

        for entry in message.entries {
            if !self.forwarding.seen.is_new(term, &entry.context) {
                continue;
            }
            match entry.get_entry_type() {
                EntryType::EntryConfChangeV2 => self.forwarding.changes.push((message.from, entry)),
                _ => {
                    // If this fails, the sender's proposal times out with an unknown outcome.
                    let _ = self.append(entry);
                }
            }
        }
    }

    /// Returns whether a membership change or a leadership transfer is in progress.
    pub fn is_changing(&self) -> bool {
        let raft = &self.raw.raft;
        let conf = raft.prs().conf().to_conf_state();
        raft.has_pending_conf()
            || !conf.voters_outgoing.is_empty()
            || raft.lead_transferee.is_some()
    }
}
