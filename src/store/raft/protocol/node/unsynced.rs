//! Lets the node run while its log is being written: tracks the writes that are not durable yet, and
//! holds back the messages that depend on them.
//!
//! A vote or an append response promises that something is on disk. If it were sent earlier, a
//! crash could make the member break that promise. Each `Ready` therefore takes three steps:
//!
//! 1. `submit` numbers its write, and holds back the messages that must wait for the disk.
//! 2. `end_unsynced` lets raft-rs go on, although the write may not be durable yet.
//! 3. `persisted` learns that the write is durable, tells raft-rs, and releases the messages.
//!
//! The assertions name the durability rules of ADR 13.

use super::Node;
use crate::store::raft::protocol::log::{Log, Point};
use crate::store::raft::protocol::ready::{Committed, ReadyBatch, Write};
use crate::store::raft::protocol::transfer::Health;
use raft::ProgressState;
use raft::eraftpb::{Message, MessageType};
use std::collections::VecDeque;

/// The most messages that wait for the disk. Beyond it the oldest is dropped, as a network might.
const HELD_MESSAGES_MAX: usize = 512;
/// The memory of an entry and of its write, besides the data.
const ENTRY_BYTES: usize = 256;
/// In the `log_term` of a heartbeat response, which raft-rs does not use, this says that the follower
/// waits for its disk and has not lost the entries that it has yet to acknowledge.
const WAITS_FOR_DISK: u64 = 1;

/// Returns whether a follower whose disk has stalled could have sent this message. Such a message
/// does not show that its sender is healthy.
pub(super) fn may_come_from_stalled_follower(message: &Message) -> bool {
    match message.get_msg_type() {
        MessageType::MsgHeartbeatResponse => message.log_term == WAITS_FOR_DISK,
        kind => matches!(kind, MessageType::MsgPropose | MessageType::MsgReadIndex),
    }
}

struct PendingWrite {
    number: u64,
    /// The index and term of its last entry, unless a later write replaces that entry.
    last: Option<(u64, u64)>,
    bytes: usize,
}

#[derive(Default)]
pub(super) struct Unsynced {
    /// The number of the last write. Writes that need a sync are numbered from 1.
    submitted: u64,
    /// The number of the last durable write.
    durable: u64,
    /// The number of the last write that has changed the term or the vote.
    last_vote_write: u64,
    /// The term and the vote as of the last write.
    term_and_vote: (u64, u64),
    /// The commit index in the last write that had one.
    commit: Option<u64>,
    /// The writes that are not durable yet, oldest first.
    writes: VecDeque<PendingWrite>,
    /// The memory of the entries in `writes`.
    bytes: usize,
    /// The messages that wait, each with the number of the write that it waits for.
    held: VecDeque<(u64, Message)>,
    is_congested: bool,
}

impl Unsynced {
    pub(super) fn new(term_and_vote: (u64, u64)) -> Self {
        Self {
            term_and_vote,
            ..Self::default()
        }
    }

    fn push(&mut self, write: &Write, term_and_vote: (u64, u64)) {
        self.submitted += 1;
        if self.term_and_vote != term_and_vote {
            self.term_and_vote = term_and_vote;
            self.last_vote_write = self.submitted;
        }

        self.forget_entries_replaced_by(write);

        let sizes = write
            .entries
            .iter()
            .map(|entry| ENTRY_BYTES + entry.data.len());
        let bytes = sizes.sum();
        self.bytes += bytes;
        self.writes.push_back(PendingWrite {
            number: self.submitted,
            last: write.entries.last().map(|entry| (entry.index, entry.term)),
            bytes,
        });
    }

    /// Keeps the entries that `write` replaces from being reported as persisted.
    ///
    /// Suppose that a pending write ends at entry 12, and a new leader overwrites the log from
    /// entry 11 on. When the first write becomes durable, the disk has an entry 12, but not the one
    /// that is in the log now. A snapshot replaces all earlier entries in the same way.
    fn forget_entries_replaced_by(&mut self, write: &Write) {
        let first_replaced = if write.install.is_some() {
            Some(0)
        } else {
            write.entries.first().map(|entry| entry.index)
        };
        let Some(first) = first_replaced else {
            return;
        };

        for pending in self.writes.iter_mut().rev() {
            if pending.last.is_some_and(|(index, _)| index < first) {
                break;
            }
            pending.last = None;
        }
    }

    /// Returns whether a message promises nothing that a crash could still undo.
    fn may_send(&self, message: &Message) -> bool {
        use MessageType::*;
        let required_write = match message.get_msg_type() {
            // These are requests to the leader, and promise nothing.
            MsgPropose | MsgReadIndex => 0,
            // These state the sender's term, but not what its disk holds.
            MsgAppend | MsgHeartbeat | MsgHeartbeatResponse | MsgReadIndexResp | MsgSnapshot
            | MsgTimeoutNow => self.last_vote_write,
            _ => self.submitted,
        };
        required_write <= self.durable
    }

    /// Keeps a message until the last submitted write is durable. Consecutive acknowledgements that
    /// wait for the same write are merged.
    fn hold(&mut self, message: Message) {
        let acknowledges = |other: &Message| {
            other.get_msg_type() == MessageType::MsgAppendResponse
                && !other.reject
                && (other.to, other.term) == (message.to, message.term)
        };
        if let Some((number, last)) = self.held.back_mut()
            && *number == self.submitted
            && acknowledges(last)
            && acknowledges(&message)
        {
            last.index = last.index.max(message.index);
            return;
        }

        if self.held.len() == HELD_MESSAGES_MAX {
            self.held.pop_front();
        }
        self.held.push_back((self.submitted, message));
    }
}

impl<L: Log> Node<L> {
    /// Registers the batch's write as pending, and takes the batch's messages. Returns the number
    /// of the last write that needs a sync, and the messages that need not wait for the disk.
    pub(in crate::store::raft) fn submit(&mut self, batch: &mut ReadyBatch) -> (u64, Vec<Message>) {
        let raft = &self.raw.raft;
        // A slow disk shows that it has recovered only by finishing writes in time. While the
        // cluster is idle, the hard state is written again as a probe.
        let is_probe = !batch.write.must_sync && self.disk.is_probe_due();
        if is_probe {
            batch.write.hard_state = Some(raft.hard_state());
            batch.write.must_sync = true;
        }

        if batch.write.must_sync {
            self.unsynced.push(&batch.write, (raft.term, raft.vote));
            // The disk monitor compares each write with the commit of some entry. That is the
            // write's last entry if it has any. A vote is compared with the next index, which is
            // the first entry of the leader that is elected. A probe uses 0, which is committed.
            let last_index = raft.raft_log.last_index();
            let index = if is_probe {
                0
            } else if batch.write.entries.is_empty() {
                last_index + 1
            } else {
                last_index
            };
            let Unsynced {
                submitted, bytes, ..
            } = self.unsynced;
            self.disk.start_write(submitted, index, bytes);
        }

        debug_assert!(
            batch.write.must_sync
                || (batch.write.entries.is_empty() && batch.write.install.is_none()),
            "durability rule 1: entries and snapshots must be synced"
        );
        debug_assert_eq!(
            self.unsynced.term_and_vote,
            (raft.term, raft.vote),
            "durability rule 1: a new term or vote must be synced"
        );

        if let Some(hard_state) = &batch.write.hard_state {
            self.unsynced.commit = Some(hard_state.commit);
        }
        let committed = raft.raft_log.committed;
        let is_commit_written = self.unsynced.commit.is_none_or(|index| index >= committed);
        assert!(
            is_commit_written || batch.write.entries.is_empty(),
            "durability rule 2: the commit index must be written no later than further entries"
        );

        let mut late = std::mem::take(&mut batch.late);
        if let Some(ready) = &mut batch.ready {
            late.extend(ready.take_persisted_messages());
        }
        self.describe(&mut late);

        let unsynced = &mut self.unsynced;
        let mut send = Vec::new();
        for mut message in batch.send.drain(..).chain(late) {
            if message.get_msg_type() == MessageType::MsgHeartbeatResponse
                && (unsynced.is_congested || unsynced.bytes > 0)
            {
                message.log_term = WAITS_FOR_DISK;
            }
            if unsynced.may_send(&message) {
                send.push(message);
            } else {
                unsynced.hold(message);
            }
        }
        (unsynced.submitted, send)
    }

    /// Finishes a [submitted](Self::submit) `Ready`, whose entries must be readable in the log. If it
    /// has a `snapshot`, its write must be durable. Returns the entries to apply.
    pub(in crate::store::raft) fn end_unsynced(
        &mut self,
        batch: ReadyBatch,
        snapshot: Option<Point>,
    ) -> Vec<Committed> {
        let Some(mut ready) = batch.ready else {
            return Vec::new();
        };

        self.confirm_reads(&mut ready);
        let number = ready.number();
        let entries = ready.take_committed_entries();
        let log = &self.raw.raft.raft_log;
        let applicable = log.committed.min(log.persisted);
        assert!(
            entries.last().is_none_or(|entry| entry.index <= applicable),
            "durability rule 3: only committed entries that are durable in the log may be applied"
        );

        self.raw.advance_append_async(ready);

        self.drop_ready_record(number);

        if let Some(point) = snapshot {
            self.raw.raft.on_persist_snap(point.index);
            self.applied(point);
        }
        self.finish_ready(entries)
    }

    /// Makes raft-rs forget the `Ready` with this number, without counting its entries as durable.
    ///
    /// raft-rs keeps a record of each `Ready` until `on_persist_ready` is called, so the records
    /// would grow without a limit while the disk hangs. But that call also marks the record's
    /// entries as persisted, unless they are below the persisted index. That index is therefore
    /// raised for the duration of the call. `persisted` reports the entries once they are durable.
    fn drop_ready_record(&mut self, number: u64) {
        let persisted = std::mem::replace(&mut self.raw.raft.raft_log.persisted, u64::MAX);
        self.raw.on_persist_ready(number);
        self.raw.raft.raft_log.persisted = persisted;
    }

    /// Reports that the writes up to `number` are durable. Returns the messages that waited for them.
    pub(in crate::store::raft) fn persisted(&mut self, number: u64) -> Vec<Message> {
        let unsynced = &mut self.unsynced;
        debug_assert!(
            (unsynced.durable..=unsynced.submitted).contains(&number),
            "writes must become durable in order, and after they are submitted"
        );

        unsynced.durable = number;
        let durable_count = unsynced
            .writes
            .partition_point(|write| write.number <= number);
        let mut last_entry = None;
        for write in unsynced.writes.drain(..durable_count) {
            unsynced.bytes -= write.bytes;
            last_entry = write.last.or(last_entry);
        }
        debug_assert!(
            !unsynced.writes.is_empty() || unsynced.bytes == 0,
            "a durable write must not count as unsynced"
        );

        if let Some((index, term)) = last_entry {
            self.raw.raft.on_persist_entries(index, term);
        }
        self.disk.finish_writes(number);

        let released = unsynced.held.partition_point(|(write, _)| *write <= number);
        let messages = unsynced.held.drain(..released);
        messages.map(|(_, message)| message).collect()
    }

    /// Returns the memory of the entries that wait for the disk.
    pub(in crate::store::raft) fn unsynced_bytes(&self) -> usize {
        self.unsynced.bytes
    }

    /// Sets whether the member has no memory for further entries. It then drops them, and the leader
    /// sends them again later.
    pub(in crate::store::raft) fn set_congested(&mut self, is_congested: bool) {
        self.unsynced.is_congested = is_congested;
    }

    pub(super) fn is_congested(&self) -> bool {
        self.unsynced.is_congested
    }

    /// Returns whether a message has to be dropped because of the writes in progress.
    pub(super) fn must_drop(&self, message: &Message) -> bool {
        match message.get_msg_type() {
            MessageType::MsgAppend => self.unsynced.is_congested && !message.entries.is_empty(),
            MessageType::MsgTimeoutNow => {
                self.would_lead_unsynced() || self.transfers.own().health == Health::Stalled
            }
            _ => false,
        }
    }

    /// Returns whether an election would make this member the leader before its log is durable.
    ///
    /// raft-rs panics in that case. Usually it cannot happen, because a candidate's vote requests
    /// are held back until its writes are durable. A sole voter sends no request, and wins at once.
    pub(super) fn would_lead_unsynced(&self) -> bool {
        let raft = &self.raw.raft;
        !self.is_leader()
            && raft.raft_log.persisted < raft.raft_log.last_index()
            && (raft.prs().conf().voters().ids().iter()).all(|id| id == raft.id)
    }

    /// Gives a message to raft-rs.
    ///
    /// When a follower responds to a heartbeat without having acknowledged all entries, raft-rs
    /// assumes that they were lost and sends them again. A follower that marks its response with
    /// [`WAITS_FOR_DISK`] would only be burdened by that, so replication to it is paused for this
    /// one step.
    pub(super) fn step_raft(&mut self, message: Message) {
        let from = message.from;
        let raft = &mut self.raw.raft;
        let waits_for_disk = message.get_msg_type() == MessageType::MsgHeartbeatResponse
            && (message.log_term, message.term) == (WAITS_FOR_DISK, raft.term);
        let mut saved_progress = None;
        if waits_for_disk && let Some(progress) = raft.mut_prs().get_mut(from) {
            saved_progress = Some((progress.state, progress.paused));
            // raft-rs sends no entries to a peer in this state.
            progress.state = ProgressState::Snapshot;
        }

        // raft-rs rejects responses from removed members, which is expected.
        let _ = self.raw.step(message);
        if let Some((state, paused)) = saved_progress
            && let Some(progress) = self.raw.raft.mut_prs().get_mut(from)
        {
            progress.state = state;
            progress.paused = paused;
        }
    }
}
