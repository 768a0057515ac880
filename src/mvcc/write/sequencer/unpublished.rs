//! A batch that is committed but not yet published.

use super::attempt::Attempt;
use super::{Context, respond};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::queue::Pending;
use std::collections::VecDeque;

/// A committed batch and the requests that are waiting for its responses.
pub struct Unpublished {
    attempt: Attempt,
    waiting: VecDeque<Pending>,
}

impl Unpublished {
    /// Pairs a committed attempt with its requests, which are removed from the front of `waiting`.
    pub fn new(attempt: Attempt, waiting: &mut VecDeque<Pending>) -> Self {
        let count = attempt.responses.len().min(waiting.len());
        Self {
            waiting: waiting.drain(..count).collect(),
            attempt,
        }
    }

    /// Returns the state after the batch.
    pub fn state(&self) -> State {
        self.attempt.committed.state
    }

    /// Publishes the batch to watchers and other servers, then responds to its requests.
    pub fn publish(self, context: &Context) {
        let Self {
            attempt,
            mut waiting,
        } = self;
        let stats = &context.stats;
        stats.count(&attempt.tally);
        context.kept.count(attempt.tally.kept_bytes);
        stats.batch_requests.note(attempt.responses.len() as u64);
        context.publisher.publish(attempt.committed);
        if let Some(report) = attempt.report {
            let version = context.job.store.newest_version();
            context.relay.send(report, version);
        }
        respond(attempt.responses, &mut waiting);
    }
}
