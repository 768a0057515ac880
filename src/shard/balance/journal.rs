//! What balancing remembers, so that any process can go on where another has stopped.
//!
//! The journal is a key of its own in the master, because release 0.8.0 would drop unknown fields of
//! the configuration. It is written only together with a configuration, which orders its writers.
//! Without a journal, every partition counts as an operator's, and is never merged.

use super::span::Span;
use crate::pb::etcdserverpb::RequestOp;
use crate::shard::backend::put;
use crate::shard::config::{Configuration, Task};
use crate::shard::{Error, Result};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

pub(super) const JOURNAL_KEY: Bytes = Bytes::from_static(b"kvtool/shard/balance/journal");
const FORMAT: u32 = 1;
const UNREADABLE: Error = Error::Unreadable("the master's key kvtool/shard/balance/journal");

const DAY_SECONDS: u64 = 24 * 60 * 60;
/// How long a move is remembered.
const MEMORY_SECONDS: u64 = 30 * DAY_SECONDS;
/// The most moves that are remembered, and the most bytes of their bounds.
const DEPARTURES_MAX: usize = 200;
const BOUNDS_BYTES_MAX: usize = 192 << 10;

/// Why a range moves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Reason {
    /// Its group has more bytes than another.
    Size,
    /// Its group takes most of the writes.
    Writes,
    /// It is tiny, and is to be merged with its neighbor.
    Tiny,
    /// It is empty, and its group has more partitions than another.
    Count,
    /// Its group leaves.
    Leave,
    /// An operator has asked for it.
    Operator,
}

impl Reason {
    /// Returns whether the range was put in its group for a reason that its size does not show.
    pub(super) fn is_placement(self) -> bool {
        matches!(self, Self::Writes | Self::Operator)
    }

    /// Returns how long `--follow` keeps the range from returning.
    pub(super) fn hold_seconds(self) -> u64 {
        if self.is_placement() {
            return DAY_SECONDS;
        }
        10 * 60
    }
}

/// A range has left a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Departure {
    #[serde(flatten)]
    pub(super) span: Span,
    pub(super) from: String,
    pub(super) reason: Reason,
    /// The start of the move, in seconds since 1970.
    pub(super) time: u64,
}

impl Departure {
    /// Returns whether the range must not return yet.
    pub(super) fn is_held(&self, now: u64) -> bool {
        now.saturating_sub(self.time) < self.reason.hold_seconds()
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Journal {
    format: u32,
    /// The ID of the service.
    plane: String,
    /// The number of the latest change that balancing has started.
    pub(super) change: u64,
    /// The partitions that balancing has split off.
    pub(super) splits: BTreeSet<u64>,
    /// The latest moves, oldest first.
    pub(super) departures: Vec<Departure>,
}

impl Journal {
    /// Decodes the value of [`JOURNAL_KEY`], if the master of `known` has one.
    pub(super) fn read(text: Option<&[u8]>, known: &Configuration) -> Result<Self> {
        let empty = Self {
            format: FORMAT,
            plane: known.plane.clone(),
            ..Self::default()
        };
        let Some(text) = text else {
            return Ok(empty);
        };

        let stored: Self = serde_json::from_slice(text).map_err(|_| UNREADABLE)?;
        if stored.format != FORMAT {
            return Err(UNREADABLE);
        }
        // The master may have had another service before.
        if stored.plane != known.plane {
            return Ok(empty);
        }
        Ok(stored)
    }

    /// Returns the operation that stores the journal.
    pub(super) fn write(&self) -> Result<RequestOp> {
        let text = serde_json::to_vec(self).map_err(|_| UNREADABLE)?;
        Ok(put(&JOURNAL_KEY, text, 0))
    }

    /// Records that balancing starts the change of `next`.
    pub(super) fn note_change(&mut self, next: &Configuration) {
        self.change = next.number;
        self.splits.retain(|id| next.find(*id).is_ok());
        if let Some(Task::Split { new, .. }) = next.task() {
            self.splits.insert(*new);
        }
    }

    /// Returns whether balancing has started the change in progress, or the one that it rolls back.
    pub(super) fn has_started(&self, known: &Configuration) -> bool {
        let is_rollback = matches!(known.task(), Some(Task::Keep { .. }));
        known.change.is_some() && known.change_number() == self.change + u64::from(is_rollback)
    }

    /// Records a move. The steps in which one large range moves become one entry.
    pub(super) fn note_departure(&mut self, mut departure: Departure) {
        let now = departure.time;
        self.departures.retain(|earlier| {
            let is_alike = earlier.from == departure.from && earlier.reason == departure.reason;
            if is_alike
                && earlier.is_held(now)
                && let Some(span) = earlier.span.joined(&departure.span)
            {
                departure.span = span;
                return false;
            }
            now.saturating_sub(earlier.time) < MEMORY_SECONDS
        });
        self.departures.push(departure);

        while self.is_too_large() {
            let is_spent = |old: &Departure| !old.is_held(now) && !old.reason.is_placement();
            let index = self.departures.iter().position(is_spent);
            self.departures.remove(index.unwrap_or(0));
        }
    }

    fn is_too_large(&self) -> bool {
        let spans = self.departures.iter().map(|departure| &departure.span);
        let bytes: usize = spans.map(|span| span.start.len() + span.end.len()).sum();
        self.departures.len() > DEPARTURES_MAX || bytes > BOUNDS_BYTES_MAX
    }

    /// Returns the remembered moves of any keys of `span`.
    pub(super) fn departures_in(&self, span: &Span) -> impl Iterator<Item = &Departure> {
        let departures = self.departures.iter();
        departures.filter(move |departure| departure.span.overlaps(span))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = r#"{"format":1,"plane":"p","change":7,"splits":[5],"departures":[
        {"start_base64":"bQ==","end_base64":"","from":"a","reason":"size","time":1800000000}]}"#;

    fn read(text: &str, plane: &str) -> Result<Journal> {
        let known = Configuration {
            plane: plane.to_owned(),
            ..Configuration::default()
        };
        Journal::read(Some(text.as_bytes()), &known)
    }

    #[test]
    fn stored_journal_is_read_only_by_its_service_and_in_its_format() {
        let journal = read(SAMPLE, "p").unwrap();
        assert_eq!(journal.splits, BTreeSet::from([5]));
        assert_eq!(journal.departures[0].span.start, "m");

        assert!(read(SAMPLE, "other").unwrap().splits.is_empty());
        let newer = SAMPLE.replace(r#""format":1"#, r#""format":2"#);
        assert_eq!(read(&newer, "p"), Err(UNREADABLE));
    }

    #[test]
    fn full_journal_forgets_an_operators_move_last() {
        let mut journal = Journal::default();
        for number in 0..1000 {
            journal.note_departure(Departure {
                span: Span {
                    start: format!("{number:04}").into(),
                    end: format!("{number:04}x").into(),
                },
                from: "a".to_owned(),
                reason: if number == 0 {
                    Reason::Operator
                } else {
                    Reason::Size
                },
                time: 60 * number,
            });
        }
        assert_eq!(journal.departures.len(), DEPARTURES_MAX);
        assert_eq!(journal.departures[0].reason, Reason::Operator);
    }
}
