//! The record by which two members compare their logs after both have been compacted (ADR 45).
//!
//! Logs fork only where a term begins, because a member that was forced or rolled back must win an
//! election before it appends anything. A list of the terms therefore shows whether one log contains
//! another. Each member derives that list from the entries that it applies, so the log's format is
//! unchanged. `docs/reference/layout.md` has the format of the record.
//!
//! A [`History`] has two parts:
//!
//! - The [`Generation`] says where the cluster comes from. A bootstrap starts one without a parent.
//!   A restore starts a child with a new log, and `force-new-cluster` starts a child that
//!   continues its parent's log.
//! - The list of terms has the number, the first index and the *mark* of each term. The mark is a
//!   checksum of the term's first *batch*, which is the first entry that carries a write.

use crate::store::raft::{Committed, Payload, Point};
use bytes::Bytes;
use prost::Message;

/// The key of the record. Releases before 0.4.0 keep it, but do not update it.
pub(in crate::store::raft) const HISTORY_KEY: &[u8] = b"\x00h";
const FORMAT: u8 = 1;
/// The most terms and ancestors that are recorded. The record must fit in an HTTP/2 header.
const TERMS_MAX: usize = 256;
const ANCESTORS_MAX: usize = 32;

/// How far the clock of a backup may be ahead of that of a server.
const CLOCK_ERROR_MS: i64 = 10_000;

/// The mark of a term that has no batch yet.
const NO_BATCH: u32 = 0;
/// The mark of a term whose first batch was not seen, because a release that does not update the
/// record may have applied it. No checksum has this value or that of [`NO_BATCH`].
const UNKNOWN: u32 = 1;

/// A cluster from its bootstrap, restore or `force-new-cluster` until the next one.
#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct Generation {
    /// A random number. A cluster that has recorded no generation has its cluster ID here.
    #[prost(fixed64, tag = "1")]
    pub(crate) id: u64,
    /// The IDs of the earlier generations, of which the parent is the last.
    #[prost(fixed64, repeated, tag = "2")]
    pub(crate) ancestors: Vec<u64>,
    /// The index of the parent's last entry that `force-new-cluster` has kept, or 0.
    #[prost(uint64, tag = "3")]
    pub(crate) branch_index: u64,
    /// The ID of the generation that began the log. A restore begins a new log, so indexes and
    /// terms can be compared only between generations that agree in this field.
    #[prost(fixed64, tag = "4")]
    pub(crate) log: u64,
    /// When the generation began, in Unix milliseconds, or 0 if that is unknown.
    #[prost(int64, tag = "5")]
    pub(crate) started_ms: i64,
    /// The number of nearest ancestors whose backup archive this generation may continue. With 2,
    /// for example, those are the parent and the grandparent.
    #[prost(uint32, tag = "6")]
    pub(crate) inherited: u32,
    /// The data that the operator has given up in favor of this generation.
    #[prost(message, repeated, tag = "7")]
    pub(crate) abandoned: Vec<Abandoned>,
}

/// Data that the operator has given up: the entries that `member` of `generation` has committed up
/// to `index`, or with the index [`Self::WHOLE`] all entries of that generation.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub(crate) struct Abandoned {
    #[prost(fixed64, tag = "1")]
    pub(crate) generation: u64,
    #[prost(fixed64, tag = "2")]
    pub(crate) member: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) index: u64,
}

impl Abandoned {
    /// The index that gives up a whole generation. It is needed if that cluster still has a quorum.
    /// Until its members notice that they were given up, it goes on committing entries and adding
    /// members, so no fixed index or member would cover it. Releases before 0.7.0 apply this index
    /// only to the named member.
    pub(crate) const WHOLE: u64 = u64::MAX;

    /// Returns whether this includes all that a member has committed.
    pub(crate) fn covers(&self, generation: u64, member: u64, committed: u64) -> bool {
        let is_covered_entry = self.member == member && committed <= self.index;
        self.generation == generation && (self.index == Self::WHOLE || is_covered_entry)
    }
}

impl Generation {
    /// Returns a generation without a parent.
    pub(crate) fn first(id: u64, started_ms: i64) -> Self {
        Self {
            id,
            log: id,
            started_ms,
            ..Self::default()
        }
    }

    /// Returns a child that continues this generation's log after `index`.
    pub(crate) fn forced(&self, id: u64, now_ms: i64, index: u64) -> Self {
        Self {
            branch_index: index,
            log: self.log,
            ..self.restored(id, now_ms, true)
        }
    }

    /// Returns a child with a new log. `is_heir` says whether the child may continue this
    /// generation's backup archive.
    pub(crate) fn restored(&self, id: u64, now_ms: i64, is_heir: bool) -> Self {
        let mut ancestors = [&self.ancestors[..], &[self.id]].concat();
        ancestors.drain(..ancestors.len().saturating_sub(ANCESTORS_MAX));
        Self {
            ancestors,
            inherited: if is_heir { self.inherited + 1 } else { 0 },
            // A child is later than its parent, whatever the clocks say.
            ..Self::first(id, now_ms.max(self.started_ms + 1))
        }
    }

    /// Returns whether this generation may continue an archive whose latest state is that of the
    /// generation `owner` at the time `written_ms`.
    ///
    /// An ancestor's archive may be continued only if the ancestor had stopped writing to it when
    /// this generation began. Suppose that this one began at 12:00, and that its parent wrote to
    /// the archive at 12:05. Then the parent is still in use, or has writes that this one lacks.
    pub(crate) fn may_continue(&self, owner: u64, written_ms: i64) -> bool {
        if owner == self.id {
            return true;
        }

        let mut inherited = self.ancestors.iter().rev().take(self.inherited as usize);
        let is_heir = inherited.any(|ancestor| *ancestor == owner);
        is_heir && written_ms <= self.started_ms + CLOCK_ERROR_MS
    }
}

/// The entries of one leader.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
struct Term {
    #[prost(uint64, tag = "1")]
    number: u64,
    /// The index of the term's first entry. With the mark [`UNKNOWN`], the term may have begun
    /// before this index.
    #[prost(uint64, tag = "2")]
    first: u64,
    /// A checksum of the term's first batch. A member that was rolled back can use a term's number
    /// twice, and the checksum distinguishes those terms.
    #[prost(fixed32, tag = "3")]
    mark: u32,
}

impl Term {
    /// Returns whether this may be the same term as `other`, which a shorter log has recorded.
    ///
    /// The terms must have the same number, first index and first batch, with two exceptions. If
    /// either mark is [`UNKNOWN`], only the numbers can be compared. And the shorter log may have
    /// ended before the first batch.
    fn begins_like(&self, other: &Self) -> bool {
        let is_start_unknown = self.mark == UNKNOWN || other.mark == UNKNOWN;
        let may_have_same_batch = other.mark == NO_BATCH || other.mark == self.mark;
        let has_same_start = is_start_unknown || (self.first == other.first && may_have_same_batch);
        self.number == other.number && has_same_start
    }
}

/// A member's generation and its committed entries.
#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct History {
    #[prost(message, required, tag = "1")]
    pub(crate) generation: Generation,
    #[prost(message, repeated, tag = "2")]
    terms: Vec<Term>,
    /// The index of the last entry. The record is not stored again for every entry, so a stored one
    /// may be behind the applied index. [`Self::load`] catches up.
    #[prost(uint64, tag = "3")]
    pub(crate) committed: u64,
}

/// How the committed entries of one member relate to those of another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The member has every entry of the other one.
    Contains,
    /// The other member has every entry of this one, and more.
    Behind,
    /// Each member has entries that the other one lacks.
    Forked,
    /// The records do not reach back far enough.
    Unknown,
}

impl History {
    /// Returns the history of a log without entries.
    pub(crate) fn new(generation: Generation) -> Self {
        Self {
            generation,
            ..Self::default()
        }
    }

    /// Reads the record of a state that is at `point`. A state without a record was written by a
    /// release that kept none, and counts as a first generation. Returns `None` if the record is
    /// malformed or has a later format.
    pub(in crate::store::raft) fn load(
        record: Option<Bytes>,
        cluster_id: u64,
        point: &Point,
    ) -> Option<Self> {
        let mut history = match record {
            Some(record) => Self::from_record(&record)?,
            None => Self::new(Generation::first(cluster_id, 0)),
        };
        history.resume(point.index, point.term);
        Some(history)
    }

    pub(in crate::store::raft) fn from_record(record: &[u8]) -> Option<Self> {
        Self::decode(record.strip_prefix(&[FORMAT])?).ok()
    }

    pub(in crate::store::raft) fn record(&self) -> Bytes {
        [&[FORMAT], &self.encode_to_vec()[..]].concat().into()
    }

    /// Moves to the entry `index` of the term `term`, without seeing the entries up to it.
    ///
    /// Usually the record already describes their term, and only the index changes. But a release
    /// that does not update the record may have applied them, for example during a downgrade. What
    /// the record may have missed is then marked as unknown.
    pub(crate) fn resume(&mut self, index: u64, term: u64) {
        match self.terms.last_mut().filter(|last| last.number == term) {
            // One of the skipped entries may have been the term's first batch.
            Some(last) if last.mark == NO_BATCH && self.committed < index => last.mark = UNKNOWN,
            Some(_) => {}
            // Whole terms may have been skipped, so the list starts again.
            None => {
                self.terms = vec![Term {
                    number: term,
                    first: index,
                    mark: UNKNOWN,
                }];
            }
        }
        self.committed = index;
    }

    /// Adds the next entries. Returns whether the record must be stored with them.
    pub(crate) fn extend(&mut self, entries: &[Committed]) -> bool {
        let mut must_store = false;
        for entry in entries {
            if self.term() != entry.term {
                self.terms.push(Term {
                    number: entry.term,
                    first: entry.index,
                    mark: NO_BATCH,
                });
            }

            // The record is stored with every entry up to the term's first batch. Otherwise
            // `resume` would find skipped entries after a restart, and mark the term as unknown.
            if let Some(last) = self.terms.last_mut().filter(|last| last.mark == NO_BATCH) {
                if let Payload::Data(batch) = &entry.payload {
                    last.mark = crc32c::crc32c(batch).max(UNKNOWN + 1);
                }
                must_store = true;
            }

            self.committed = entry.index;
        }

        let excess = self.terms.len().saturating_sub(TERMS_MAX);
        self.terms.drain(..excess);
        must_store
    }

    /// Returns the term of the last entry.
    pub(crate) fn term(&self) -> u64 {
        self.terms.last().map_or(0, |last| last.number)
    }

    /// Returns whether a batch of the last term is recorded. Until then, that term looks like any
    /// other that has begun with the same number and index.
    pub(crate) fn has_batch_of_term(&self) -> bool {
        self.terms.last().is_some_and(|last| last.mark != NO_BATCH)
    }

    /// Compares this member's entries with those of `other`.
    pub(crate) fn compare(&self, other: &Self) -> Relation {
        if self.generation.log != other.generation.log {
            return Relation::Forked;
        }

        let (longer, shorter, agreement) = if self.committed >= other.committed {
            (self, other, Relation::Contains)
        } else {
            (other, self, Relation::Behind)
        };

        // Pair the terms from the newest to the oldest, starting where the shorter log ends. If it
        // ends at index 150, and the longer log's terms begin at 1, 100 and 200, then the term that
        // begins at 100 must be the shorter log's last one.
        let shared = (longer.terms.iter().rev()).skip_while(|term| term.first > shorter.committed);
        let mut pairs = shared.zip(shorter.terms.iter().rev()).peekable();
        if pairs.peek().is_none() {
            return Relation::Unknown;
        }

        // Every pair is compared, and not only the newest. Two logs that forked in an earlier term
        // can each begin a term with the same number at the same index.
        if pairs.all(|(of_longer, of_shorter)| of_longer.begins_like(of_shorter)) {
            agreement
        } else {
            Relation::Forked
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::Relation::*;
    use super::*;

    /// Continues `history`. A digit is the first entry of that term, and a letter is a batch.
    fn after(history: &History, entries: &str) -> History {
        let mut history = history.clone();
        for entry in entries.chars() {
            let term = entry.to_digit(10).map(u64::from);
            history.extend(&[Committed {
                index: history.committed + 1,
                term: term.unwrap_or(history.term()),
                token: None,
                payload: match term {
                    Some(_) => Payload::Nothing,
                    None => Payload::Data(entry.to_string().into()),
                },
            }]);
        }
        history
    }

    fn log(entries: &str) -> History {
        after(&History::new(Generation::first(7, 0)), entries)
    }

    #[test]
    fn logs_are_compared_up_to_the_end_of_the_shorter_one() {
        for (one, other, expected) in [
            ("1ab2c", "1ab2c", Contains),
            ("1ab2c", "1a", Contains),
            ("1ab2c", "1ab2", Contains),
            ("1a", "1ab2c", Behind),
            ("1a2cd", "1ab", Forked),
            ("1abcde", "1a2c", Forked),
            // Two leaders have used the same term.
            ("1a2cd", "1a2x", Forked),
            ("1ab2cd", "1a2cd", Forked),
            // After the fork, each side has held an election at the same index.
            ("1a2c3d", "1a2x3", Forked),
            ("1a2c3d", "1axy3", Forked),
            ("1a2x3d", "1a2c3de", Forked),
            ("1a2c3d", "1a2c3", Contains),
        ] {
            assert_eq!(log(one).compare(&log(other)), expected, "{one} {other}");
        }
        let mut restored = log("1ab");
        restored.generation = restored.generation.restored(8, 0, true);
        assert_eq!(restored.compare(&log("1a")), Forked);
    }

    #[test]
    fn entries_that_an_earlier_release_has_applied_are_no_fork() {
        let whole = log("1a2bcd3e");
        let reload = |stored: &str, index, term| {
            let point = Point {
                index,
                term,
                ..Point::default()
            };
            History::load(Some(log(stored).record()), 7, &point).unwrap()
        };
        assert_eq!(whole.compare(&after(&reload("1a2", 4, 2), "c")), Contains);
        let late = after(&reload("1a", 5, 2), "d3e");
        assert_eq!(whole.compare(&late), Contains);
        assert_eq!(late.compare(&log("1a")), Unknown);
        assert_eq!(late.compare(&log("1a2bcde")), Forked);
    }

    #[test]
    fn only_an_heir_and_its_forced_children_inherit_the_archive() {
        let first = Generation::first(1, 0);
        let heir = first.restored(2, 0, true).forced(3, 0, 9);
        assert!(heir.may_continue(1, 0) && heir.may_continue(2, 0));
        assert!(!heir.may_continue(1, 60_000) && heir.may_continue(3, 60_000));
        let copy = first.restored(2, 0, false).forced(3, 0, 9);
        assert!(!copy.may_continue(1, 0) && copy.may_continue(2, 0));
    }

    #[test]
    fn stored_sample_is_read() {
        let sample = include_bytes!("../../../../tests/released/formats/history-1");
        let history = History::from_record(sample).unwrap();
        let mut expected = log("1a2b");
        expected.generation = Generation {
            abandoned: vec![Abandoned {
                generation: 7,
                member: 9,
                index: 5,
            }],
            ..expected.generation.forced(8, 1_800_000_000_000, 4)
        };
        assert_eq!(history, expected);
    }
}
