//! Evaluates the next batch while the sequencer waits for more requests or for a commit.
//!
//! Usually one batch is in flight, and the next is sent when that one has been applied. If commits
//! are slow, as on a Raft leader with a distant quorum, a write would then wait for the rest of one
//! commit and for all of its own. Such a leader therefore sends batches at a fixed interval,
//! without waiting for the outcome of the earlier ones (ADR 4).

use super::commit::SendOrder;
use super::in_flight::{InFlight, has_room};
use super::speculation::Speculation;
use super::{Context, MAX_BATCH_REQUESTS, Sequencer, receive};
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::{Pending, Receiver};
use crate::store::ApplyError;
use std::collections::VecDeque;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

type Outcome = Result<(), ApplyError>;

/// Why the sequencer has stopped evaluating the next batch.
enum Wakeup {
    /// The oldest batch in flight has this outcome.
    Finished(Outcome),
    /// It is time to send the next batch, although the oldest one has no outcome yet.
    NextBatchDue,
}

impl Sequencer {
    /// Waits briefly for more requests if commits are slow, and evaluates them as they arrive.
    pub(super) async fn fill_batch(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) {
        let Some((wanted, linger_time)) = self.linger.target() else {
            return;
        };
        // The evaluation below starts from the published state, which must include all earlier
        // batches of this sequencer.
        if self.unpublished.is_some() || !self.unresolved.is_empty() {
            return;
        }
        // Batches that may overlap are sent at an interval instead.
        if self.send_interval().is_some() {
            return;
        }

        let mut deadline = pin!(sleep(linger_time));
        let wanted = wanted.min(MAX_BATCH_REQUESTS);
        let limits = self.batch_limits();
        let evaluated = self.take_evaluated();
        let context = &self.context;
        let evaluation = evaluated.unwrap_or_else(|| context.cached(context.publisher.state()));
        let mut next = Speculation::resume(context, evaluation);
        let mut received = Vec::new();

        loop {
            next.extend(waiting, limits);
            let missing = wanted.saturating_sub(waiting.len());
            let needs_read = next.is_reading() && next.evaluation.responses.len() < wanted;
            let is_complete = missing == 0 && !needs_read;
            if is_complete || next.evaluation.has_enough_bytes(limits) {
                break;
            }

            tokio::select! {
                biased;
                Some(_) = receive(receiver, &mut received, missing) => waiting.extend(received.drain(..)),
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

    /// Publishes the batches in flight as they are applied, and sends further ones meanwhile. Stops
    /// at a batch that has failed or is the last. Returns its outcome, and the evaluation that
    /// follows.
    pub(super) async fn commit_pipelined(
        &mut self,
        in_flight: &mut InFlight,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> (Outcome, Option<Evaluation>) {
        let mut next = None;
        loop {
            match self
                .speculate(in_flight, &mut next, waiting, receiver)
                .await
            {
                Wakeup::Finished(Ok(())) if in_flight.batches.len() > 1 => {
                    let sent = in_flight.take_first();
                    self.handle_applied(sent.attempt, sent.at.elapsed(), None, waiting);
                    self.context.stats.set_at_work(waiting.len());
                }
                Wakeup::Finished(outcome) => return (outcome, next),
                Wakeup::NextBatchDue => {
                    if let Some(next) = next.take() {
                        // The batch builds on others that may still fail.
                        let may_be_stale = true;
                        let prepared = self.prepare(next, may_be_stale, SendOrder::Overlapping);
                        in_flight.send(prepared).await;
                    }
                }
            }
        }
    }

    /// Evaluates further requests into `evaluated`, until the oldest batch in flight has an outcome
    /// or it is time to send them.
    async fn speculate(
        &self,
        in_flight: &mut InFlight,
        evaluated: &mut Option<Evaluation>,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> Wakeup {
        let batches = &in_flight.batches;
        let mut commit = &mut in_flight.commits[0];
        if let Poll::Ready(outcome) = futures_util::poll!(&mut commit) {
            return Wakeup::Finished(outcome);
        }

        let mut next = Speculation::after(&self.context, batches, evaluated.take());
        let interval_and_last = self.send_interval().zip(batches.back());
        let due = interval_and_last.map(|(interval, last)| last.at + interval);
        let limits = self.batch_limits();
        let mut received = Vec::new();

        let wakeup = loop {
            next.extend(waiting, limits);
            let space = (next.committing + MAX_BATCH_REQUESTS).saturating_sub(waiting.len());
            let may_send =
                due.is_some() && next.is_usable() && has_room(batches, &next.evaluation, limits);
            let wait_until_due = async {
                if let Some(due) = due
                    && due > Instant::now()
                {
                    sleep_until(due).await;
                }
            };
            tokio::select! {
                biased;
                outcome = &mut commit => break Wakeup::Finished(outcome),
                () = next.finish_read() => {}
                // If the queue is closed, this branch is disabled.
                Some(_) = receive(receiver, &mut received, space), if space > 0 => waiting.extend(received.drain(..)),
                () = wait_until_due, if may_send => break Wakeup::NextBatchDue,
            }
        };

        *evaluated = next.finish();
        wakeup
    }

    /// Returns the time between two batches, if a batch need not wait for the outcome of the last.
    fn send_interval(&self) -> Option<Duration> {
        let interval = self.linger.send_interval()?;
        let Context { job, publisher, .. } = &self.context;
        let may_overlap = job.store.capabilities().orders_commits
            && job.has_peers()
            && job.leadership.borrow().is_leader
            && self.unresolved.is_empty()
            && !self.contention.is_active()
            // The next batch finds the leases and sessions that the batches in flight have changed
            // only in these caches, so neither may be about to drop entries.
            && !publisher.leases.is_full()
            && !publisher.sessions.is_full();
        may_overlap.then_some(interval)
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
