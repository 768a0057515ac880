//! Evaluates the requests of a batch, and keeps one whose reads are slow or fail from blocking the
//! others.
//!
//! All requests of a batch are evaluated against one view, so one failed read aborts them all. A
//! plain retry would fail at the same request. The handlers here therefore shrink the next batch,
//! so that the requests before that one can commit, and then defer, split or reject the request
//! itself.

use super::deferred::LONG_EVALUATION;
use super::{RETRY_PAUSE, Sequencer, Step, large};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::mvcc::overlay::MANY_CHANGES;
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::Pending;
use crate::store::{Consistency, StoreError};
use std::collections::VecDeque;
use tokio::time::Instant;

impl Sequencer {
    /// Adds waiting requests to `evaluation` until the batch is full. Returns what to do instead of
    /// committing, if a request's read has failed.
    pub(super) async fn evaluate(
        &mut self,
        evaluation: &mut Evaluation,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<Option<Step>> {
        let started = Instant::now();
        let Err(error) = evaluation.extend(waiting, self.batch_limits()).await else {
            return Ok(None);
        };

        let overlay = &evaluation.overlay;
        let index = evaluation.responses.len();
        let step = match error {
            // Time spent waiting for the store to open a view does not count against the requests.
            Error::Store(StoreError::ViewExpired)
                if overlay.read_until() - started >= LONG_EVALUATION =>
            {
                self.handle_slow(evaluation, waiting)
            }
            Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))
                if overlay.is_readable() =>
            {
                self.handle_unreadable(index, waiting).await
            }
            // Without replicas, only the request that reads corrupt data fails. In a replicated
            // cluster this server exits instead, so that a member with intact data takes over.
            error if error.is_permanent() && !self.context.job.has_replicas() => {
                self.handle_corrupt(index, error, waiting).await?
            }
            error => return Err(error),
        };
        Ok(Some(step))
    }

    /// Handles an evaluation that outlasted its view: shrinks the batch, and splits or defers the
    /// request that was being evaluated.
    fn handle_slow(&mut self, evaluation: &Evaluation, waiting: &mut VecDeque<Pending>) -> Step {
        let index = evaluation.responses.len();
        // A smaller batch may finish before its view expires.
        self.max_requests = (index / 2).max(1);

        // Unresolved attempts match responses to requests by position, so the queue must not be
        // reordered.
        if self.unresolved.is_empty() {
            if evaluation.overlay.written() >= MANY_CHANGES
                && let Some(slow) = waiting.get_mut(index)
                && large::may_be_split(slow)
            {
                return self.split(slow);
            }
            self.deferred.defer_if_slow(evaluation, waiting);
        }
        Step::Retry
    }

    /// Handles keys that cannot be read at present, while the request at `index` was evaluated.
    async fn handle_unreadable(&mut self, index: usize, waiting: &mut VecDeque<Pending>) -> Step {
        let is_isolated = self.isolate_failure(index, waiting);
        self.deferred.defer_if_unreadable(is_isolated, waiting);
        // A deferred request may be retried right away and fail just as fast, so avoid a busy loop.
        tokio::time::sleep(RETRY_PAUSE).await;
        Step::Retry
    }

    /// Handles corrupt keys that were read while the request at `index` was evaluated.
    async fn handle_corrupt(
        &mut self,
        index: usize,
        error: Error,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<Step> {
        let Job { store, layout, .. } = &self.context.job;
        // If this read fails too, the whole store has failed, not just some keys.
        lookup::open_view(store, layout, Consistency::Linearizable).await?;
        if self.isolate_failure(index, waiting) {
            self.deferred.reject_corrupt(waiting, error);
        }
        Ok(Step::Retry)
    }

    /// Narrows down which request has a failing read, by ending the next batch before `index`.
    /// Returns `true` if the first request is the cause and can be removed from the queue. No
    /// request can be removed while an attempt is unresolved.
    ///
    /// Keys are prefetched for many requests together, so a request is only blamed once it has
    /// failed alone. Bisection would be too slow: each try can take a second, and the preceding
    /// requests must not time out.
    fn isolate_failure(&mut self, index: usize, waiting: &VecDeque<Pending>) -> bool {
        let is_alone = self.max_requests.min(waiting.len()) == 1;
        self.max_requests = index.max(1);
        is_alone && self.unresolved.is_empty()
    }
}
