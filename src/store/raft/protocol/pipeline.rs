//! The order of sends, log writes and applies, which the driver and the simulator share. ADR 13
//! explains why it is safe.

use crate::store::raft::{Committed, Log, Node, Point, Write};
use raft::eraftpb::{Message, MessageType};
use std::time::Duration;

/// The clock, network and disk of a node.
pub(in crate::store::raft) trait Host {
    type Log: Log;
    type Error;

    fn node(&mut self) -> &mut Node<Self::Log>;

    /// Returns the time of a monotonic clock. Safety does not depend on it.
    fn now(&self) -> Duration;

    fn send(&mut self, messages: Vec<Message>) -> Result<(), Self::Error>;

    /// Starts a log write, whose entries must be readable at once. Writes must become durable in
    /// order. One that needs no sync has the number of the write before it.
    fn write(&mut self, number: u64, write: Write) -> Result<(), Self::Error>;

    /// Returns the number of the last write that is durable.
    fn durable(&mut self) -> Result<u64, Self::Error>;

    /// Blocks until all writes are durable.
    fn wait_for_log(&mut self) -> Result<(), Self::Error>;

    /// Durably replaces the state with the snapshot that was received for `point`.
    fn install(&mut self, point: &Point) -> Result<(), Self::Error>;

    /// Applies entries that are committed and durable in this member's log, or queues them.
    fn take_committed(&mut self, committed: Vec<Committed>) -> Result<(), Self::Error>;
}

/// Acts on the writes that have become durable, and then on the next `Ready`. Returns whether there
/// was one.
pub(in crate::store::raft) fn advance<H: Host>(host: &mut H) -> Result<bool, H::Error> {
    let durable = host.durable()?;
    let now = host.now();
    let released = host.node().persisted(durable);
    host.send(released)?;

    host.node().set_time(now);
    let Some(mut batch) = host.node().begin() else {
        return Ok(false);
    };

    let (number, messages) = host.node().submit(&mut batch);
    assert!(
        number <= durable || !messages.iter().any(vouches_for_disk),
        "durability rule 1: votes and append responses must wait for all earlier writes"
    );
    host.send(messages)?;

    let snapshot = batch.write.install.as_ref().map(Point::of);
    if let Some(point) = &snapshot {
        host.wait_for_log()?;
        host.install(point)?;
    }

    host.write(number, std::mem::take(&mut batch.write))?;
    if snapshot.is_some() {
        host.wait_for_log()?;
    }

    let committed = host.node().end_unsynced(batch, snapshot);
    host.take_committed(committed)?;
    Ok(true)
}

/// Returns whether the recipient of a message relies on what the sender's disk holds.
fn vouches_for_disk(message: &Message) -> bool {
    matches!(
        message.get_msg_type(),
        MessageType::MsgRequestVote
            | MessageType::MsgRequestVoteResponse
            | MessageType::MsgAppendResponse
    )
}
