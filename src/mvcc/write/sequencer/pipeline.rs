//! Evaluates the next batch while the sequencer waits for more requests or for a commit.

use super::attempt::Attempt;
use super::speculation::Speculation;
use super::unpublished::Unpublished;
use super::{MAX_BATCH_REQUESTS, Sequencer, receive};
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::{Pending, Receiver};
use crate::store::ApplyError;
use std::collections::VecDeque;
use std::pin::pin;
use std::task::Poll;
use tokio::time::sleep;

impl Sequencer {
    /// Waits briefly for more requests if commits are slow, and evaluates them as they arrive.
    pub(super) async fn fill_batch(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) {
        let is_settled = self.unpublished.is_none() && self.unresolved.is_empty();
        let Some((wanted, linger_time)) = self.linger.target().filter(|_| is_settled) else {
            return;
        };
        let mut deadline = pin!(sleep(linger_time));
        let wanted = wanted.min(MAX_BATCH_REQUESTS);
        let limits = self.batch_limits();
        let (evaluated, context) = (self.take_evaluated(), &self.context);
        let evaluation = evaluated.unwrap_or_else(|| context.cached(context.publisher.state()));
        let mut next = Speculation::resume(context, evaluation);
        let mut received = Vec::new();
        loop {
            next.extend(waiting, limits);
            let space = wanted.saturating_sub(waiting.len());
            let needs_read = next.is_reading() && next.evaluation.responses.len() < wanted;
            if space == 0 && !needs_read || next.evaluation.has_enough_bytes(limits) {
                break;
            }
            tokio::select! {
                biased;
                Some(_) = receive(receiver, &mut received, space) => waiting.extend(received.drain(..)),
                () = next.finish_read() => {
                    next.evaluation.overlay.count_round_trip();
                }
                () = &mut deadline => {
                    self.linger.record_timeout(waiting.len());
                    break;
                }
            }
        }
        self.evaluated = next.finish();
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
        let mut next = Speculation::after(&self.context, attempt);
        let limits = self.batch_limits();
        let mut received = Vec::new();
        loop {
            next.extend(waiting, limits);
            let space = (committing + MAX_BATCH_REQUESTS).saturating_sub(waiting.len());
            tokio::select! {
                biased;
                outcome = &mut commit => return (outcome, next.finish()),
                () = next.finish_read() => {}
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
