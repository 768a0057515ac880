//! Connects the [`pipeline`] to the transport, the log and the state.

use super::Driver;
use crate::store::local::memory_limit_bytes;
use crate::store::raft::protocol::pipeline::{self, Host};
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::wal::GroupLog;
use crate::store::raft::{Committed, Node, Point, Write};
use raft::eraftpb::{Message, MessageType};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// Returns the size of the entries that may wait for a follower's disk.
fn unsynced_bytes_max() -> usize {
    (memory_limit_bytes() / 32).clamp(8 << 20, 32 << 20)
}

impl Driver {
    /// Processes one `Ready`. Returns whether there was one.
    pub(super) fn process_ready(&mut self) -> Result<bool, Failure> {
        let members = &self.node.point().members;
        // The only member of a cluster writes its log on this thread, which saves thread switches.
        self.writer.is_inline = members.voters == [self.id] && members.learners.is_empty();

        let had_ready = pipeline::advance(self)?;
        self.node.log().check_reads()?;
        self.respond_to_lost();
        self.respond_to_reads();

        if had_ready {
            self.publish_progress();
            self.publish_leadership();
        } else {
            let is_log_behind = self.node.unsynced_bytes() >= unsynced_bytes_max();
            let is_congested = is_log_behind || self.unapplied.is_full();
            self.node.set_congested(is_congested);
            self.publish_disk_health();
        }
        Ok(had_ready)
    }
}

impl Host for Driver {
    type Log = GroupLog;
    type Error = Failure;

    fn node(&mut self) -> &mut Node<GroupLog> {
        &mut self.node
    }

    fn now(&self) -> Duration {
        self.started.elapsed()
    }

    fn send(&mut self, messages: Vec<Message>) -> Result<(), Failure> {
        self.node.log().check_reads()?;
        for message in messages {
            let member = message.to;
            if message.get_msg_type() == MessageType::MsgSnapshot {
                self.send_snapshot(message)?;
            } else if !self.transport.send(message) {
                self.node.unreachable(member);
            }
        }
        Ok(())
    }

    fn write(&mut self, number: u64, mut write: Write) -> Result<(), Failure> {
        if let Some(snapshot) = &write.install {
            assert_eq!(
                self.flushes.durable_index(),
                snapshot.get_metadata().index,
                "durability rule 5: a snapshot must be installed before it replaces the log"
            );
        }

        self.node.log_mut().append(number, &write);
        // The node waits only for writes that need a sync. With `--unsafe-no-fsync` it still waits
        // for them, but the sync itself is skipped.
        let awaited_number = write.must_sync.then_some(number);
        if self.publisher.status.skips_syncs.load(Relaxed) {
            write.must_sync = false;
        }
        self.writer.write(awaited_number, write);
        Ok(())
    }

    fn durable(&mut self) -> Result<u64, Failure> {
        let number = self.publisher.status.writer.durable()?;
        self.node.log_mut().written(number);
        Ok(number)
    }

    fn wait_for_log(&mut self) -> Result<(), Failure> {
        Ok(self.writer.wait()?)
    }

    fn install(&mut self, point: &Point) -> Result<(), Failure> {
        // Views show the snapshot as soon as it is installed, and no view may be ahead of the
        // published commit index. That index is therefore published first.
        self.publish_progress();
        self.install_snapshot(point)
    }

    fn take_committed(&mut self, committed: Vec<Committed>) -> Result<(), Failure> {
        self.node.log().check_reads()?;
        if committed.is_empty() {
            return Ok(());
        }
        self.queue_committed(committed)
    }
}
