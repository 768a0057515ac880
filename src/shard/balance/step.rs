//! One step of a plan, and the changes of the configuration that it consists of.

use super::facts::Facts;
use super::journal::{Departure, Reason};
use super::span::Span;
use crate::output::bytes;
use crate::shard::config::{Configuration, Task};
use crate::shard::{Error, Result};
use serde::Serialize;
use std::fmt;

/// One step of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub(crate) enum Step {
    /// Moves a range, after splitting its partition at those bounds that lie inside it.
    Move(Move),
    /// Merges a partition with the next one.
    Merge { partition: u64, next: u64 },
}

/// The move of a range that lies within one partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Move {
    #[serde(flatten)]
    pub(super) span: Span,
    pub(super) from: String,
    pub(super) to: String,
    pub(super) bytes: u64,
    /// The number of splits that it needs.
    pub(super) splits: usize,
    pub(super) reason: Reason,
}

impl Step {
    /// Returns the bytes that the step moves.
    pub(crate) fn bytes(&self) -> u64 {
        match self {
            Self::Move(step) => step.bytes,
            Self::Merge { .. } => 0,
        }
    }

    /// Returns the configuration that starts the step's next change, and notes that in the journal
    /// of `facts`. Returns `None` if the step is done.
    pub(super) fn next_change(&self, facts: &mut Facts) -> Result<Option<Configuration>> {
        let known = &facts.known;
        let next = match self {
            Self::Move(step) => step.next_change(known)?,
            Self::Merge { next, .. } if known.find(*next).is_err() => None,
            Self::Merge { partition, .. } => Some(known.merged(*partition)?),
        };
        let Some(next) = next else {
            return Ok(None);
        };

        facts.journal.note_change(&next);
        if let (Self::Move(step), Some(Task::Move { .. })) = (self, next.task()) {
            facts.journal.note_departure(Departure {
                span: step.span.clone(),
                from: step.from.clone(),
                reason: step.reason,
                time: facts.now,
            });
        }
        Ok(Some(next))
    }

    /// Changes `facts` as carrying out the step would.
    pub(super) fn predict(&self, facts: &mut Facts) -> Result<()> {
        while let Some(next) = self.next_change(facts)? {
            facts.known = next.completed()?;
        }

        if let Self::Move(step) = self {
            let stored_bytes = facts.weight_of(&step.span).stored_bytes();
            if let Some(room) = facts.room.get_mut(&step.to) {
                room.take(stored_bytes);
            }
        }
        Ok(())
    }
}

impl Move {
    fn next_change(&self, known: &Configuration) -> Result<Option<Configuration>> {
        if let Some(at) = missing_splits(known, &self.span).first() {
            return known.split(at).map(Some);
        }

        let partition = known
            .partition_of(&self.span.start)
            .ok_or(Error::NoGroups)?;
        if partition.group == self.to {
            return Ok(None);
        }
        known.moved(partition.id, &self.to).map(Some)
    }
}

/// Returns the bounds of `span` at which no partition starts.
pub(super) fn missing_splits<'a>(known: &Configuration, span: &'a Span) -> Vec<&'a [u8]> {
    let is_missing = |key: &&[u8]| {
        let partition = known.partition_of(key);
        partition.is_some_and(|partition| partition.start[..] != **key)
    };
    let bounds = [Some(&span.start[..]), span.bound()];
    bounds.into_iter().flatten().filter(is_missing).collect()
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let step = match self {
            Self::Move(step) => step,
            Self::Merge { partition, next } => {
                return write!(f, "merge partition {next} into partition {partition}");
            }
        };

        let action = if step.splits > 0 {
            "split off and move"
        } else {
            "move"
        };
        let purpose = match step.reason {
            Reason::Size | Reason::Leave | Reason::Operator => "",
            Reason::Writes => ", to spread the writes",
            Reason::Tiny => ", to merge them with their neighbors",
            Reason::Count => ", to spread the empty partitions",
        };
        let (from, to) = (step.from.escape_debug(), step.to.escape_debug());
        let (span, size) = (&step.span, bytes(step.bytes));
        write!(f, "{action} {span} ({size}) from {from} to {to}{purpose}")
    }
}
