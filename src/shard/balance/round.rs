//! What one round of `--follow` may do, as a plain function of the facts.

use super::facts::{Facts, GAP_BYTES_MIN};
use super::plan::{Goal, Obstacle, Rules};
use super::step::Step;
use crate::output::encoding::printable;
use crate::shard::Error;
use crate::shard::health::ServiceHealth;
use serde::Serialize;
use std::fmt;
use std::time::Duration;

/// The maximum length of an error that is printed.
const ERROR_CHARS_MAX: usize = 2000;

pub(super) const OTHER_PROCESS: &str = "another process is changing the partitions";

/// How fast a follower works.
#[derive(Debug, Clone)]
pub(crate) struct Pace {
    /// The pause after a round that has changed nothing.
    pub(crate) interval: Duration,
    /// The size of one move, unless its partition must stay whole.
    pub(crate) move_bytes_max: u64,
    /// The mean rate of moves.
    pub(crate) bytes_per_second: u64,
    /// Groups that differ by at most this much are even, whatever their mean.
    pub(crate) gap_bytes_min: u64,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            interval: Duration::from_secs(5),
            move_bytes_max: 64 << 20,
            bytes_per_second: 32 << 20,
            gap_bytes_min: GAP_BYTES_MIN,
        }
    }
}

impl Pace {
    pub(super) fn rules(&self) -> Rules {
        Rules {
            goal: Goal::Follow,
            move_bytes_max: self.move_bytes_max,
            gap_bytes_min: self.gap_bytes_min,
        }
    }
}

/// What a follower does, or why it does nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub(crate) enum BalanceEvent {
    /// A step starts.
    Step(Step),
    /// A change that balancing had left unfinished is resumed.
    Resuming,
    Even,
    Uneven(Obstacle),
    Waiting {
        reason: String,
    },
    Failed {
        error: String,
    },
}

impl fmt::Display for BalanceEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let safe = |text: &str| printable(text.as_bytes(), ERROR_CHARS_MAX);
        match self {
            Self::Step(step) => write!(f, "{step}"),
            Self::Resuming => write!(f, "finish an interrupted change"),
            Self::Even => write!(f, "the groups are even"),
            Self::Uneven(obstacle) => write!(f, "the groups stay uneven: {obstacle}"),
            Self::Waiting { reason } => write!(f, "waiting: {}", safe(reason)),
            Self::Failed { error } => write!(f, "failed, and will try again: {}", safe(error)),
        }
    }
}

/// Returns what a round does instead of planning, or `None` if it may plan. `last_number` is the
/// configuration with which this process has ended its last round.
pub(super) fn instead_of_planning(
    facts: &Facts,
    health: &ServiceHealth,
    last_number: Option<u64>,
) -> Option<BalanceEvent> {
    let known = &facts.known;
    // This comes first, because an interrupted move can make its group unhealthy.
    if health.stuck_change.is_some() && facts.journal.has_started(known) {
        return Some(BalanceEvent::Resuming);
    }

    let reason = if known.partitions.is_empty() {
        Error::NoGroups.to_string()
    } else if let Some(task) = &health.stuck_change {
        Error::Busy(task.to_string()).to_string()
    } else if known.change.is_some() || last_number.is_some_and(|last| last != known.number) {
        // Of two followers, the one that has made the last change goes on alone.
        OTHER_PROCESS.to_owned()
    } else if let Some(problem) = health.problems.values().next() {
        problem.message.clone()
    } else if let Some(name) = facts.leaving.first() {
        format!("group {name} is leaving")
    } else if let Some(restores) = &health.restores {
        format!("{} is unfinished", restores.first()?)
    } else {
        "the master has not said whether a restore is running".to_owned()
    };
    Some(BalanceEvent::Waiting { reason })
}
