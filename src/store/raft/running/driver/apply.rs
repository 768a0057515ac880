//! Applies committed entries to the state machine, and queues them during a write stall.
//!
//! In a *write stall*, the engine has no capacity for another memtable until a flush or a merge
//! finishes. Waiting for that would block the driver's thread, which also sends the heartbeats, so
//! the entries wait in a queue instead.

use super::Driver;
use super::compaction::LOG_MEMTABLES;
use crate::store::local::{Engine, POINT_KEY};
use crate::store::notifier::tracked;
use crate::store::raft::Malformed;
use crate::store::raft::protocol::apply::{ApplyFailure, evaluate};
use crate::store::raft::protocol::history::HISTORY_KEY;
use crate::store::raft::protocol::members::{MEMBERS_KEY, Members};
use crate::store::raft::protocol::ready::{Committed, Payload};
use crate::store::raft::protocol::repair::skip_batches;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::wal::encode_point;
use crate::store::{ApplyError, StoreError};
use bytes::Bytes;
use prost::Message as _;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Maximum bytes of committed entries queued during a write stall. A follower then accepts no more
/// entries, and at twice this size the thread blocks. A leader rarely reaches this limit, because its
/// callers wait for their responses.
const UNAPPLIED_BYTES_MAX: usize = 32 << 20;

/// What to do with committed entries during a write stall.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stall {
    /// Leaves them in the queue until the stall ends.
    Queue,
    /// Lets the memtable grow beyond its size.
    Overfill,
    /// Blocks the thread.
    Wait,
}

/// The committed entries that are not applied yet.
pub(super) struct ApplyQueue {
    /// The entries of each `Ready`, oldest first.
    groups: VecDeque<Vec<Committed>>,
    bytes: usize,
    /// When entries were last applied or the queue was last empty.
    stall_start: Instant,
}

impl ApplyQueue {
    pub(super) fn new() -> Self {
        Self {
            groups: VecDeque::new(),
            bytes: 0,
            stall_start: Instant::now(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= UNAPPLIED_BYTES_MAX
    }

    fn push(&mut self, committed: Vec<Committed>) {
        if self.is_empty() {
            self.reset_stall_timer();
        }
        self.bytes += size_bytes(&committed);
        self.groups.push_back(committed);
    }

    /// Takes the oldest group of entries in order to apply it.
    fn pop(&mut self) -> Option<Vec<Committed>> {
        let committed = self.groups.pop_front()?;
        self.bytes -= size_bytes(&committed);
        self.reset_stall_timer();
        Some(committed)
    }

    /// Takes all entries, because a snapshot has replaced them.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = Committed> + use<> {
        self.bytes = 0;
        std::mem::take(&mut self.groups).into_iter().flatten()
    }

    /// Returns how long entries have waited without any being applied.
    pub(super) fn stalled_for(&self) -> Duration {
        if self.is_empty() {
            return Duration::ZERO;
        }
        self.stall_start.elapsed()
    }

    fn reset_stall_timer(&mut self) {
        self.stall_start = Instant::now();
    }
}

impl Driver {
    /// Queues committed entries and applies them as soon as the state machine can accept them.
    pub(super) fn queue_committed(&mut self, committed: Vec<Committed>) -> Result<(), Failure> {
        let is_change = |entry: &Committed| matches!(entry.payload, Payload::Members(..));
        // The node switches to a new membership as soon as it is committed. A snapshot is made from
        // the state, and would have the old membership as long as the change waits in the queue.
        let is_urgent = committed.iter().any(is_change);
        self.unapplied.push(committed);

        let stall = if self.unapplied.bytes >= 2 * UNAPPLIED_BYTES_MAX {
            Stall::Wait
        } else if is_urgent {
            Stall::Overfill
        } else {
            Stall::Queue
        };
        self.apply_committed(stall)
    }

    /// Applies queued entries in order.
    pub(super) fn apply_committed(&mut self, stall: Stall) -> Result<(), Failure> {
        while !self.unapplied.is_empty() {
            let engine = self.shared.engine()?;
            if stall == Stall::Wait || engine.has_capacity() {
                let apply_error = |error| Failure::of_state(engine.store_error("applying", &error));
                if let Some(memtable) = engine.rotate_if_full().map_err(apply_error)? {
                    self.flushes.record_sealed(memtable, self.node.point());
                }
            } else if stall == Stall::Queue {
                break;
            }

            if let Some(committed) = self.unapplied.pop() {
                self.apply(&engine, committed)?;
            }
        }
        Ok(())
    }

    /// Applies the entries of one `Ready` in a single write, and responds to their callers.
    fn apply(&mut self, engine: &Engine, mut committed: Vec<Committed>) -> Result<(), Failure> {
        // A member that has started without its corrupt state has an empty placeholder until the
        // repair. It follows the log, but has no data to evaluate a batch against.
        if engine.is_placeholder {
            for token in skip_batches(&mut committed) {
                self.waiters.respond(token, Err(ApplyError::Unknown));
            }
        }

        let apply_error = |error| Failure::of_state(engine.store_error("applying", &error));
        let is_data = |entry: &&Committed| matches!(entry.payload, Payload::Data(_));
        let mut batches = committed.iter().filter(is_data).peekable();
        let has_batches = batches.peek().is_some();
        // An entry has a token only if a caller on this member waits for it.
        let has_remote_batches = batches.any(|entry| entry.token.is_none());

        let mut history_record = None;
        if let Some(history) = &mut self.history {
            let must_store = history.extend(&committed);
            if must_store {
                history_record = Some(history.record());
            }
        }

        let outcome = evaluate(engine, self.node.point(), committed);
        let mut outcome = outcome.map_err(|failure| match failure {
            ApplyFailure::State(error) => apply_error(error),
            ApplyFailure::Entry(error) => StoreError::Unreadable(error.to_string().into()).into(),
        })?;
        self.node.record_guards(&outcome.guards);

        // The applied position goes into the same write as the data, so that no crash separates
        // them.
        let members = outcome.changes.get(MEMBERS_KEY).cloned().flatten();
        let members = members.map(decode_members).transpose()?;
        let record = Bytes::from(encode_point(&outcome.point));
        let key = Bytes::from_static(POINT_KEY);
        outcome.changes.insert(key, Some(record));
        if let Some(record) = history_record {
            outcome.changes.insert(HISTORY_KEY.into(), Some(record));
        }

        self.writer.acknowledge(outcome.point.index)?;
        let keys = tracked(outcome.changes.keys());
        let has_new_members = members.is_some();

        // Callers may continue as soon as every new view includes the changes.
        let notify = || {
            self.node.applied(outcome.point);
            // Publish progress first: a notified caller may check it, including whether this is the
            // only member.
            self.publish_progress();
            if let Some(members) = members {
                self.publish_members(members);
            }
            for (token, response) in outcome.responses {
                self.waiters.respond(token, response);
            }
        };
        engine.apply(outcome.changes, notify).map_err(apply_error)?;

        if has_new_members {
            self.save_position();
        }
        if has_batches {
            self.shared.notify(&keys);
            self.publisher.status.remote.report(Some(&keys));
        }
        if has_remote_batches {
            self.publisher.status.remote_changes.notify_keys(&keys);
        }
        Ok(self.compact_log(engine, LOG_MEMTABLES)?)
    }
}

/// Returns the approximate memory size of the entries.
fn size_bytes(committed: &[Committed]) -> usize {
    let data = committed.iter().map(|entry| match &entry.payload {
        Payload::Data(data) => data.len(),
        Payload::Nothing | Payload::Members(..) => 0,
    });
    size_of_val(committed) + data.sum::<usize>()
}

pub(super) fn decode_members(record: Bytes) -> Result<Members, StoreError> {
    let malformed = |_| StoreError::Unreadable(Malformed.to_string().into());
    Members::decode(record).map_err(malformed)
}
