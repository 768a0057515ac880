//! Evaluates the next batch while the sequencer waits for more requests or for a commit.

use super::attempt::Attempt;
use super::unpublished::Unpublished;
use super::{MAX_BATCH_REQUESTS, Sequencer, receive};
use crate::mvcc::commit::Committed;
use crate::mvcc::write::batch::{Evaluation, Speculation};
use crate::mvcc::write::queue::{Pending, Receiver};
use crate::store::ApplyError;
use std::collections::VecDeque;
use std::task::Poll;
use tokio::time::{Instant, timeout_at};

impl Sequencer {
    /// Waits briefly for more requests if commits are slow, and evaluates them as they arrive.
    pub(super) async fn fill_batch(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) {
        let Some((wanted, linger_time)) =
            self.linger.target().filter(|_| self.unpublished.is_none())
        else {
            return;
        };
        let deadline = Instant::now() + linger_time;
        let wanted = wanted.min(MAX_BATCH_REQUESTS);
        let limits = self.batch_limits();
        let evaluated = self.take_evaluated();
        let publisher = &self.context.publisher;
        let state = publisher.state();
        let mut speculation =
            (publisher.cache.is_enabled() && self.unresolved.is_empty()).then(|| {
                let evaluation = evaluated.unwrap_or_else(|| self.context.cached(state));
                Speculation::new(evaluation, &publisher.cache, state.revision, &[])
            });
        let mut received = Vec::new();
        loop {
            if let Some(speculation) = &mut speculation {
                speculation.extend(waiting, 0, limits);
            }
            let space = wanted.saturating_sub(waiting.len());
            if space == 0 {
                break;
            }
            let more = timeout_at(deadline, receive(receiver, &mut received, space)).await;
            let Ok(Some(_)) = more else {
                self.linger.record_timeout(waiting.len());
                break;
            };
            waiting.extend(received.drain(..));
        }
        self.evaluated = speculation.and_then(Speculation::finish);
    }

    /// Drives `commit` to completion. While it is in flight, publishes the previous batch and
    /// speculatively evaluates the next one.
    pub(super) async fn commit_pipelined(
        &self,
        commit: impl Future<Output = Result<(), ApplyError>>,
        unpublished: Option<Unpublished>,
        attempt: &Attempt,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> (Result<(), ApplyError>, Option<Evaluation>) {
        let cache = &self.context.publisher.cache;
        tokio::pin!(commit);
        // Poll once, so that the commit is sent before any other work.
        let sent = futures_util::poll!(&mut commit);
        if let Some(unpublished) = unpublished {
            unpublished.publish(&self.context);
        }
        if let Poll::Ready(outcome) = sent {
            return (outcome, None);
        }
        let committing = attempt.responses.len();
        let Committed {
            state,
            from,
            changes,
            ..
        } = &attempt.committed;
        let mut speculation = cache
            .is_enabled()
            .then(|| Speculation::new(self.context.cached(*state), cache, *from, changes));
        let limits = self.batch_limits();
        let mut received = Vec::new();
        loop {
            if let Some(speculation) = &mut speculation {
                speculation.extend(waiting, committing, limits);
            }
            let space = (committing + MAX_BATCH_REQUESTS).saturating_sub(waiting.len());
            tokio::select! {
                biased;
                outcome = &mut commit => return (outcome, speculation.and_then(Speculation::finish)),
                // If the queue is closed, this branch is disabled and only the commit is awaited.
                Some(_) = receive(receiver, &mut received, space) => waiting.extend(received.drain(..)),
            }
        }
    }

    /// Takes the speculative evaluation, unless its base state is out of date or an attempt is
    /// unresolved.
    pub(super) fn take_evaluated(&mut self) -> Option<Evaluation> {
        let newest = match &self.unpublished {
            Some(unpublished) => unpublished.state(),
            None => self.context.publisher.state(),
        };
        self.evaluated
            .take()
            .filter(|next| self.unresolved.is_empty() && next.before == newest)
    }
}
