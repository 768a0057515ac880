//! A batch that is durable, and of which nobody has heard yet.

use super::attempt::Attempt;
use super::{Context, answer};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::queue::Pending;
use std::collections::VecDeque;

/// It, and who waits for its answers.
pub struct Untold {
    attempt: Attempt,
    waiting: VecDeque<Pending>,
}

impl Untold {
    /// An attempt that has been applied takes those along who wait for its answers.
    pub fn new(attempt: Attempt, waiting: &mut VecDeque<Pending>) -> Self {
        let count = attempt.answers.len().min(waiting.len());
        Self {
            waiting: waiting.drain(..count).collect(),
            attempt,
        }
    }

    /// The state it left.
    pub fn state(&self) -> State {
        self.attempt.committed.state
    }

    /// Tells watchers of it, then those who wait.
    pub fn tell(self, context: &Context) {
        let Self {
            attempt,
            mut waiting,
        } = self;
        let stats = &context.stats;
        stats.count(&attempt.tally);
        context.kept.count(attempt.tally.kept_bytes);
        stats.batch_requests.note(attempt.answers.len() as u64);
        context.feed.publish(attempt.committed);
        if let Some(report) = attempt.report {
            let version = context.job.store.newest_version();
            context.relay.send(report, version);
        }
        if attempt.has_grant {
            context.granted.notify_one();
        }
        answer(attempt.answers, &mut waiting);
    }
}
