//! Detects that this member's history has forked from its leader's (ADR 38).
//!
//! Raft identifies an entry by its index and term. That fails once a member is started from an
//! older copy of its directory, because it has forgotten entries and votes that it had
//! acknowledged. The cluster may then overwrite committed entries, even within one term. Each
//! [`Fork`] contradicts a safety property of Raft, so none can occur while disks keep what was
//! synced, whatever the timing.
//!
//! Two kinds of evidence reveal a fork that indexes and terms do not show:
//!
//! - An entry's *ID* is derived from its proposal ID, so two entries with the same index and term
//!   can be told apart.
//! - An entry's *guard* is the condition under which its batch is applied. Members with the same
//!   history have the same state, so a guard holds on all of them or on none.
//!
//! The leader adds the evidence to its messages, in fields that raft-rs does not use for their type
//! and that older members ignore. The table names the field that carries each value:
//!
//! | Message | Describes the entry at | Its term | Its ID | Last entry whose guard held |
//! |---|---|---|---|---|
//! | append | `index` | `log_term`, as in Raft | `reject_hint` | |
//! | heartbeat | `commit` | `log_term` | `reject_hint` | `index` |
//! | read index | `index` | `log_term` | `reject_hint` | |
//!
//! A snapshot replaces entries that the leader's log no longer has, so its `data` is the leader's
//! [`History`](crate::store::raft::History).

use super::log::{Log, LogStorage, Point};
use super::read_index::Reads;
use raft::eraftpb::{Entry, Message, MessageType};
use raft::{GetEntriesContext, RaftLog};
use std::collections::VecDeque;

/// The value of a term or an ID that is not known.
const UNKNOWN: u64 = 0;
/// How many of the latest entries whose guard failed are remembered.
const CONFLICTS_MAX: usize = 1024;

/// The evidence of a fork.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(in crate::store::raft) enum Fork {
    #[error("the committed entry {index} has term {own} here, but term {leader} on the leader")]
    Term { index: u64, own: u64, leader: u64 },
    #[error("the leader has a different entry {index} in the same term {term}")]
    Entry { index: u64, term: u64 },
    #[error("the leader has committed up to entry {leader}, but this member up to {own}")]
    ReadIndex { own: u64, leader: u64 },
    #[error("the guard of entry {index} held on the leader, but failed here")]
    Guard { index: u64 },
    #[error("the leader's snapshot lacks the entry {index}, which is committed here")]
    Snapshot { index: u64 },
}

/// Identifies an entry, also among logs that have forked within one term.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct EntryId {
    index: u64,
    term: u64,
    /// Derived from the proposal ID, which is random for each start of the proposing member.
    id: u64,
}

impl EntryId {
    fn of(entry: &Entry) -> Self {
        // The context holds the proposal ID, whose two 8-byte halves are combined into one number.
        let (parts, _) = entry.context.as_chunks();
        let id = parts
            .iter()
            .fold(0, |id, part| id ^ u64::from_be_bytes(*part));
        Self {
            index: entry.index,
            term: entry.term,
            // An entry that Raft itself appends has no proposal ID.
            id: id.max(UNKNOWN + 1),
        }
    }

    /// Returns the entry at `index`, or `None` if the log does not have it. Of the last compacted
    /// entry, the log still knows the term, so that entry is returned with an unknown ID.
    fn at<L: Log>(log: &RaftLog<LogStorage<L>>, index: u64) -> Option<Self> {
        let first = log.first_index();
        if index == 0 || index > log.last_index() || index + 1 < first {
            return None;
        }
        if index < first {
            let term = log.term(index).ok()?;
            return Some(Self {
                index,
                term,
                id: UNKNOWN,
            });
        }

        let entries = log.slice(index, index + 1, None, GetEntriesContext::empty(false));
        entries.ok()?.first().map(Self::of)
    }

    /// Compares this entry of the leader with the one at the same index of `log`. Whatever one of
    /// the two sides does not know is no evidence, and passes.
    fn compare<L: Log>(self, log: &RaftLog<LogStorage<L>>) -> Result<(), Fork> {
        let Self { index, term, id } = self;
        if term == UNKNOWN {
            return Ok(());
        }

        let Some(own) = Self::at(log, index) else {
            return Ok(());
        };

        // In Raft, a leader may replace an uncommitted entry with one of another term. Different
        // terms are therefore a fork only if this member's entry is committed.
        if own.term != term && index <= log.committed {
            return Err(Fork::Term {
                index,
                own: own.term,
                leader: term,
            });
        }

        let are_ids_known = own.id != UNKNOWN && id != UNKNOWN;
        if own.term == term && are_ids_known && own.id != id {
            return Err(Fork::Entry { index, term });
        }
        Ok(())
    }
}

/// Returns whether only a leader sends messages of this type.
pub(in crate::store::raft) fn is_from_leader(message: &Message) -> bool {
    use MessageType::*;
    matches!(
        message.get_msg_type(),
        MsgAppend | MsgHeartbeat | MsgReadIndexResp | MsgSnapshot
    )
}

/// Returns the index of the entry that a leader's message describes.
fn described_index(message: &Message) -> Option<u64> {
    match message.get_msg_type() {
        MessageType::MsgAppend | MessageType::MsgReadIndexResp => Some(message.index),
        MessageType::MsgHeartbeat => Some(message.commit),
        _ => None,
    }
}

/// Adds evidence to a leader's messages, and checks it on the other members.
#[derive(Default)]
pub(in crate::store::raft) struct Detector {
    /// The index of the last applied entry whose guard held. A leader reports it in heartbeats.
    last_held_guard: u64,
    /// The indexes of the latest applied entries whose guard failed, in ascending order.
    failed_guards: VecDeque<u64>,
    /// The index of an entry whose guard held on the leader. It is kept until this member has
    /// applied the entry, and so knows whether the guard holds here too.
    pending_report: u64,
    /// The entry that the last checked heartbeat described. An idle leader describes the same entry
    /// in every heartbeat, and the log is read only for the first of them.
    last_heartbeat_entry: EntryId,
}

impl Detector {
    /// Records, for applied entries that have a guard, the index and whether the guard held.
    pub(in crate::store::raft) fn record(&mut self, guards: &[(u64, bool)]) {
        for &(index, has_held) in guards {
            if has_held {
                self.last_held_guard = index;
            } else {
                self.failed_guards.push_back(index);
            }
        }

        let excess = self.failed_guards.len().saturating_sub(CONFLICTS_MAX);
        self.failed_guards.drain(..excess);
    }

    /// Adds the evidence to the outgoing messages that can carry it.
    pub(in crate::store::raft) fn describe<L: Log>(
        &self,
        log: &RaftLog<LogStorage<L>>,
        messages: &mut [Message],
    ) {
        for message in messages {
            let Some(index) = described_index(message) else {
                continue;
            };
            let kind = message.get_msg_type();
            if kind == MessageType::MsgHeartbeat {
                message.index = self.last_held_guard;
            }

            let entry = if kind == MessageType::MsgAppend {
                // Raft has already put the entry's term in the message. If the log now has another
                // term there, a later leader has replaced the entry since the message was queued,
                // and the message must not describe the new entry.
                EntryId::at(log, index).filter(|entry| entry.term == message.log_term)
            } else if log.store.log.is_recent(index) {
                EntryId::at(log, index)
            } else {
                // The entry is not in memory. Describing it would read the disk for every heartbeat
                // to a member that is down.
                None
            };
            if let Some(entry) = entry {
                message.log_term = entry.term;
                message.reject_hint = entry.id;
            }
        }
    }

    /// Checks a message from the leader of this member's term or a later one. Such a leader has
    /// every entry that this member knows to be committed.
    pub(in crate::store::raft) fn check<L: Log>(
        &mut self,
        log: &RaftLog<LogStorage<L>>,
        reads: &Reads,
        message: &Message,
    ) -> Result<(), Fork> {
        let described = EntryId {
            index: described_index(message).unwrap_or(0),
            term: message.log_term,
            id: message.reject_hint,
        };

        match message.get_msg_type() {
            MessageType::MsgAppend => {
                described.compare(log)?;
                let mut entries = message.entries.iter();
                entries.try_for_each(|entry| EntryId::of(entry).compare(log))
            }
            MessageType::MsgHeartbeat => {
                if described != self.last_heartbeat_entry {
                    described.compare(log)?;
                    self.last_heartbeat_entry = described;
                }
                let applied = log.store.point.index;
                self.check_guard(message.index, applied)
            }
            MessageType::MsgReadIndexResp => {
                check_read_index(reads, message)?;
                described.compare(log)
            }
            MessageType::MsgSnapshot => {
                let Point { index, term, .. } = Point::of(message.get_snapshot());
                let id = UNKNOWN;
                EntryId { index, term, id }.compare(log)
            }
            _ => Ok(()),
        }
    }

    /// Checks the leader's report that the guard of the entry `reported` held. This member has
    /// applied the log up to the index `applied`.
    fn check_guard(&mut self, reported: u64, applied: u64) -> Result<(), Fork> {
        for index in [self.pending_report, reported] {
            if self.failed_guards.binary_search(&index).is_ok() {
                return Err(Fork::Guard { index });
            }
        }

        // Under load, every report is about an entry that this member has yet to apply: the leader
        // reports entry 100 while this member is at 90, and 120 while it is at 95. If each report
        // replaced the one before, none might ever be checked. So the report of entry 100 is kept
        // until the loop above has seen it with that entry applied.
        if self.pending_report <= applied {
            self.pending_report = reported;
        }
        Ok(())
    }
}

/// Checks that the leader's read index covers what this member had committed when it asked for it.
///
/// This member's present commit index would prove nothing, because it may have advanced past the
/// read index while the response was in transit.
fn check_read_index(reads: &Reads, response: &Message) -> Result<(), Fork> {
    let round = response.entries.first();
    let Some(own) = round.and_then(|round| reads.committed_before(&round.data)) else {
        return Ok(());
    };

    let leader = response.index;
    if leader < own {
        return Err(Fork::ReadIndex { own, leader });
    }
    Ok(())
}
