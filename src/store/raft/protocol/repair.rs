//! The rules by which a member replaces its corrupt state with the leader's. ADR 42 explains them.

use super::apply::{ApplyFailure, evaluate};
use super::log::{Fit, Log, LogError, Point};
use super::ready::{Committed, Payload};
use crate::store::apply::{Base, ChangeSet};
use crate::store::raft::directory::stopped::to_committed;
use crate::store::raft::{Malformed, Token};
use std::time::Duration;

/// The number of attempts, including the successful ones.
const ATTEMPTS_MAX: u32 = 10;
/// How long an attempt waits for the leader to send a snapshot. Shorter in tests.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 1 } else { 30 });
/// How long the state must stay intact before earlier attempts are forgotten.
const FORGET_AFTER: Duration = Duration::from_secs(3600);
/// The size of the log entries that are applied at a time.
const REPLAY_BYTES: u64 = 4 << 20;

/// Limits the attempts to repair the state.
#[derive(Default)]
pub(in crate::store::raft) struct Attempts {
    /// The number of attempts that have ended.
    used: u32,
    /// How long the current attempt has waited for a snapshot.
    waited: Duration,
    /// How long the state has been intact since the last attempt.
    intact: Duration,
}

impl Attempts {
    pub(in crate::store::raft) fn are_left(&self) -> bool {
        self.used < ATTEMPTS_MAX
    }

    /// Ends the current attempt.
    pub(in crate::store::raft) fn end(&mut self) {
        *self = Self {
            used: self.used.saturating_add(1),
            ..Self::default()
        };
    }

    /// Records time in which a leader could have sent a snapshot. Ends the attempt if it times out.
    pub(in crate::store::raft) fn record_wait(&mut self, time: Duration) {
        self.waited += time;
        if self.waited >= ATTEMPT_TIMEOUT {
            self.end();
        }
    }

    /// Records time in which the state was intact. After long enough, all attempts are restored.
    pub(in crate::store::raft) fn record_intact_time(&mut self, time: Duration) {
        self.intact += time;
        if self.intact >= FORGET_AFTER {
            *self = Self::default();
        }
    }
}

/// Turns batches into empty entries, for a placeholder state. Returns the tokens of their callers,
/// who cannot learn the outcome.
pub(in crate::store::raft) fn skip_batches(entries: &mut [Committed]) -> Vec<Token> {
    let mut tokens = Vec::new();
    for entry in entries {
        if let Payload::Data(_) = entry.payload {
            entry.payload = Payload::Nothing;
            tokens.extend(entry.token.take());
        }
    }
    tokens
}

/// Why a snapshot cannot replace the state.
#[derive(Debug, thiserror::Error)]
pub(in crate::store::raft) enum NotReplayed<E> {
    #[error("the snapshot does not end at an applied entry of this member's log")]
    Gap,
    #[error(transparent)]
    Log(#[from] LogError),
    #[error("{0}")]
    Entry(Malformed),
    #[error("{0}")]
    State(E),
}

/// Advances `state`, a snapshot at `from`, to the applied index `until`, by passing the changes of
/// the batches in between to `write`. The caller must then set the position and the membership.
pub(in crate::store::raft) fn replay<S: Base>(
    state: &mut S,
    from: &Point,
    until: u64,
    log: &impl Log,
    mut write: impl FnMut(&mut S, ChangeSet) -> Result<(), S::Error>,
) -> Result<(), NotReplayed<S::Error>> {
    if from.index > until || from.fit(log)? != Fit::Whole {
        return Err(NotReplayed::Gap);
    }

    let mut point = from.clone();
    while point.index < until {
        let entries = log.entries(point.index + 1, until + 1, REPLAY_BYTES)?;
        let entries = entries.into_iter().map(to_committed).collect();
        let outcome = evaluate(state, &point, entries).map_err(|failure| match failure {
            ApplyFailure::State(error) => NotReplayed::State(error),
            ApplyFailure::Entry(error) => NotReplayed::Entry(error),
        })?;

        write(state, outcome.changes).map_err(NotReplayed::State)?;
        point = outcome.point;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_run_out_and_return_after_a_long_rest() {
        let mut attempts = Attempts::default();
        for _ in 0..ATTEMPTS_MAX {
            assert!(attempts.are_left());
            attempts.record_intact_time(FORGET_AFTER / 2);
            attempts.end();
        }
        attempts.record_intact_time(FORGET_AFTER / 2);
        assert!(!attempts.are_left());
        attempts.record_intact_time(FORGET_AFTER / 2);
        assert!(attempts.are_left());
    }
}
