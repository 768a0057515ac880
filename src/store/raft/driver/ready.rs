//! Carries out one Raft `Ready`. ADR 13 explains why this order of sends, writes and applies is
//! safe.

use super::Driver;
use crate::store::raft::Point;
use crate::store::raft::failure::Failure;
use raft::eraftpb::{Message, MessageType};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Instant;

impl Driver {
    /// Processes one `Ready`. Returns whether there was one.
    pub(super) fn process_ready(&mut self) -> Result<bool, Failure> {
        let ready = self.node.begin();
        self.node.log().check_reads()?;
        let Some(mut ready) = ready else {
            self.respond_to_lost();
            self.respond_to_reads();
            return Ok(false);
        };
        let mut unreached = self.send(std::mem::take(&mut ready.send))?;
        ready.write.must_sync &= !self.publisher.status.skips_syncs.load(Relaxed);
        let committed = self.node.committed_before(&mut ready);
        if !committed.is_empty() {
            self.take_committed(committed)?;
            self.respond_to_reads();
        }
        if let Some(snapshot) = &ready.write.install {
            self.install(&Point::of(snapshot))?;
        }
        *self.publisher.status.writing_since.lock() = Some(Instant::now());
        self.node.log_mut().write(&ready.write)?;
        *self.publisher.status.writing_since.lock() = None;
        let has_installed = ready.write.install.is_some();
        let effects = self.node.end(ready);
        if has_installed {
            self.save_position();
        }
        self.node.log().check_reads()?;
        unreached.extend(self.send(effects.send)?);
        if !effects.committed.is_empty() {
            self.take_committed(effects.committed)?;
        }
        for member in unreached {
            self.node.unreachable(member);
        }
        self.respond_to_lost();
        self.respond_to_reads();
        self.publish_progress();
        self.publish_leadership();
        Ok(true)
    }

    /// Sends messages. Returns the members whose messages were dropped.
    fn send(&mut self, messages: Vec<Message>) -> Result<Vec<u64>, Failure> {
        let mut unreached = Vec::new();
        for message in messages {
            let member = message.to;
            if message.get_msg_type() == MessageType::MsgSnapshot {
                self.send_snapshot(message)?;
            } else if !self.transport.send(message) {
                unreached.push(member);
            }
        }
        unreached.dedup();
        Ok(unreached)
    }
}
