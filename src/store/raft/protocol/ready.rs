//! The work that a [`Node`](super::node::Node) gives its driver for one Raft `Ready`: what to do
//! before, during and after the log write.

use crate::store::raft::Token;
use bytes::Bytes;
use raft::Ready;
use raft::eraftpb::{ConfState, Entry, HardState, Message, Snapshot};

/// The data to persist, atomically and in field order.
#[derive(Debug, Default)]
pub struct Write {
    /// A snapshot that replaces the state and the whole log. The state must become durable first,
    /// so that a member that crashes in between finds its log behind its state and resets the log.
    pub install: Option<Snapshot>,
    /// Entries that replace the log from the first one's index onward.
    pub entries: Vec<Entry>,
    /// The term, the vote and the commit index.
    pub hard_state: Option<HardState>,
    /// Whether the write must be synced before it is reported as durable. Otherwise it
    /// may become durable later.
    pub must_sync: bool,
}

impl Write {
    /// Extends this write, so that it has the effect of itself followed by `later`.
    pub(in crate::store::raft) fn merge(&mut self, later: Write) {
        if later.install.is_some() {
            self.install = later.install;
            self.entries.clear();
        }

        if let Some(first) = later.entries.first() {
            let kept = self
                .entries
                .partition_point(|entry| entry.index < first.index);
            self.entries.truncate(kept);
        }
        self.entries.extend(later.entries);

        self.hard_state = later.hard_state.or(self.hard_state.take());
        self.must_sync |= later.must_sync;
    }
}

/// The first phase of a `Ready`, up to the log write.
#[derive(Debug)]
pub struct ReadyBatch {
    /// Messages that may be sent before or after the write.
    pub send: Vec<Message>,
    /// The data to persist.
    pub write: Write,
    /// `None` if the only work is sending messages that did not come from raft-rs.
    pub(in crate::store::raft) ready: Option<Ready>,
    /// Messages that may be sent only after the write.
    pub(in crate::store::raft) late: Vec<Message>,
}

/// The second phase of a `Ready`, after the log write.
#[cfg(test)]
#[derive(Debug, Default)]
pub struct Effects {
    /// Messages to send.
    pub send: Vec<Message>,
    /// Entries to apply, in order.
    pub committed: Vec<Committed>,
}

/// A committed log entry.
#[derive(Debug)]
pub struct Committed {
    /// The entry's index.
    pub index: u64,
    /// The entry's term.
    pub term: u64,
    /// The token of the local caller that is waiting for the entry, if any.
    pub token: Option<Token>,
    /// The entry's content.
    pub payload: Payload,
}

/// The content of a log entry.
#[derive(Debug, PartialEq)]
pub enum Payload {
    /// The empty entry that a new leader appends.
    Nothing,
    /// Proposed data.
    Data(Bytes),
    /// A membership change: the new configuration (`None` if the change was invalid and ignored)
    /// and the encoded member.
    Members(Option<ConfState>, Bytes),
}
