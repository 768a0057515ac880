//! The interface through which a member reaches its peers.

use crate::store::raft::Outgoing;
use raft::eraftpb::Message;
use std::time::Duration;

/// The transport to other members. Messages may be lost, delayed or duplicated.
pub trait RaftTransport: Send + Sync {
    /// Sends a message to its recipient without blocking. Returns `false` if the message was
    /// dropped.
    fn send(&self, message: Message) -> bool;

    /// Sends a snapshot to the recipient of its message without blocking.
    fn send_state(&self, state: Outgoing);

    /// Returns how long the connection to a member has been up. A connectionless transport returns
    /// the maximum duration.
    fn connected_for(&self, _: u64) -> Duration {
        Duration::MAX
    }

    /// Returns whether a member last reported free disk space, or `None` if it has not reported
    /// recently.
    fn has_room(&self, _: u64) -> Option<bool> {
        Some(true)
    }
}

/// A transport that drops everything.
#[derive(Debug, Clone, Copy)]
pub struct NullTransport;

impl RaftTransport for NullTransport {
    fn send(&self, _: Message) -> bool {
        false
    }

    fn send_state(&self, _: Outgoing) {}
}
