//! Commits an evaluated batch and acts on the outcome.

use super::attempt::Attempt;
use super::in_flight::{Commit, InFlight, Sent};
use super::unpublished::Unpublished;
use super::{Sequencer, Step, large, respond};
use crate::error::{Error, Result};
use crate::mvcc::auth::Change;
use crate::mvcc::keyspace::{FORMAT, State};
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::{Pending, Receiver};
use crate::mvcc::write::request::Request;
use crate::store::{ApplyError, BatchId, Packing};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Whether other batches are in flight when a batch is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SendOrder {
    /// No other batch is in flight.
    First,
    /// The batch follows others that have no outcome yet.
    Overlapping,
}

/// The facts that decide how to retry a batch if it turns out to be too large. They are collected
/// for every batch, because its evaluation is gone by the time the outcome is known.
pub(super) struct Oversize {
    /// The number of requests in the batch.
    requests: usize,
    /// Whether the last request alone took the batch over the limit.
    is_last_large: bool,
    /// The error for responses that use too much memory. Without it, the changes are too large.
    response_error: Option<Error>,
    /// Whether the batch might be smaller if it were evaluated against the newest state.
    may_be_stale: bool,
}

impl Sequencer {
    /// Returns whether the batch must go through [`commit`](Self::commit) before its requests get
    /// their responses.
    pub(super) fn needs_commit(&self, evaluation: &Evaluation) -> bool {
        let overlay = &evaluation.overlay;
        // While an earlier attempt is unresolved, even an empty batch is committed. The commit
        // changes the state, so the earlier attempt can no longer be applied.
        overlay.check_response_size().is_err()
            || !overlay.is_unchanged(&evaluation.before)
            || !self.unresolved.is_empty()
    }

    /// Commits the batch. The `unpublished` batch before it is published once this one is sent.
    pub(super) async fn commit(
        &mut self,
        evaluation: Evaluation,
        may_be_stale: bool,
        unpublished: Option<Unpublished>,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> Result<Step> {
        let mut in_flight = InFlight::default();
        in_flight
            .send(self.prepare(evaluation, may_be_stale, SendOrder::First))
            .await;
        if let Some(unpublished) = unpublished {
            unpublished.publish(&self.context);
        }

        let (outcome, next) = self
            .commit_pipelined(&mut in_flight, waiting, receiver)
            .await;
        let Sent {
            attempt,
            at: started,
            oversize,
            ..
        } = in_flight.take_first();
        self.committed_at = Instant::now();

        match outcome {
            Ok(()) => {
                self.handle_applied(attempt, started.elapsed(), next, waiting);
                Ok(Step::Done)
            }
            Err(ApplyError::Conflict) => {
                self.context.totals().conflicts.add(1);
                self.context.want_leader();
                Ok(Step::Conflict(attempt.responses.len()))
            }
            Err(ApplyError::Unknown) => {
                self.context.totals().unknown.add(1);
                tracing::debug!(attempt.sequence, "the outcome of a batch is unknown");
                self.unresolved.push(attempt);
                let later = in_flight.batches.into_iter();
                self.unresolved.extend(later.map(|sent| sent.attempt));
                Ok(Step::RetryAfterPause)
            }
            Err(ApplyError::TooLarge) => Ok(self.handle_too_large(oversize, waiting)),
            Err(ApplyError::NoLeader) => {
                // An earlier attempt may still be applied, so the error must not imply that the
                // write failed.
                let error = if self.unresolved.is_empty() {
                    Error::NoLeader
                } else {
                    Error::Timeout
                };
                self.fail_waiting(waiting, &error);
                Ok(Step::Done)
            }
            Err(
                error @ (ApplyError::InstanceDeleted
                | ApplyError::InstanceRestored
                | ApplyError::Fatal(_)
                | ApplyError::Removed(_)),
            ) => Err(error.into()),
        }
    }

    /// Turns an evaluation into a batch and the future that commits it. Nothing is sent to the
    /// store until that future is polled.
    pub(super) fn prepare(
        &mut self,
        evaluation: Evaluation,
        may_be_stale: bool,
        order: SendOrder,
    ) -> (Sent, Commit) {
        let is_first = order == SendOrder::First;
        debug_assert!(
            is_first || self.unresolved.is_empty(),
            "batches must not overlap while an outcome is unknown"
        );
        let publisher = &self.context.publisher;
        debug_assert!(
            is_first || !(publisher.leases.is_full() || publisher.sessions.is_full()),
            "the caches must keep the leases and sessions of the batches in flight"
        );

        let Evaluation {
            before,
            mut overlay,
            responses,
            ..
        } = evaluation;
        let oversize = Oversize {
            requests: responses.len(),
            // The batch was within the limit before its last request.
            is_last_large: overlay.bytes() > self.batch_limits().bytes,
            response_error: overlay.check_response_size().err(),
            may_be_stale,
        };
        let expanded_bytes = overlay.expanded_bytes();
        // The evaluation of a batch that is too large has stopped early, so it must not be applied.
        let is_incomplete = overlay.is_too_large();

        // A background task may write before the open has raised the format. So every batch leads
        // to the current one, which the high bits of its sequence number hold.
        overlay.raise_format();
        let id = self.next_id(&before.with_format(FORMAT));
        let round_trips = overlay.count_round_trip();
        self.context.totals().batch_round_trips.note(round_trips);
        let (attempt, batch) = Attempt::new(&self.context, id, before, overlay, responses);

        // A tenant's commit may be delayed briefly, so that it reaches the disk together with those
        // of other tenants.
        let now = Instant::now();
        let store = self.context.job.store.clone();
        let paced_until = match &self.context.host {
            Some(host) if store.is_on_disk() && is_first => {
                host.pacer.lock().wait_until(now, now - self.committed_at)
            }
            _ => None,
        };
        let started = paced_until.unwrap_or(now);
        let commit = async move {
            if paced_until.is_some() {
                sleep_until(started).await;
            }
            if is_incomplete {
                return Err(ApplyError::TooLarge);
            }
            store.apply_with(batch, Packing::Packed).await
        };

        let sent = Sent {
            attempt,
            at: started,
            expanded_bytes,
            oversize,
        };
        (sent, Box::pin(commit))
    }

    /// Returns the ID of a new batch that follows `previous`.
    ///
    /// The sequence number increases with every batch of any writer. It orders states and serves as
    /// the applied index.
    pub(super) fn next_id(&mut self, previous: &State) -> BatchId {
        self.sequence = previous.sequence_after(self.sequence);
        BatchId {
            writer: self.context.job.writer,
            sequence: self.sequence,
        }
    }

    /// Publishes an applied batch, unless the speculative batch `next` should be sent first.
    pub(super) fn handle_applied(
        &mut self,
        attempt: Attempt,
        latency: Duration,
        next: Option<Evaluation>,
        waiting: &mut VecDeque<Pending>,
    ) {
        debug_assert!(
            self.unpublished.is_none(),
            "the previous batch must have been published"
        );
        debug_assert!(
            attempt.responses.len() <= waiting.len(),
            "requests must stay in the queue while their batch is in flight"
        );

        self.linger.record_commit(latency, attempt.responses.len());
        self.context.totals().commit_times.note_time(latency);
        let should_pipeline = next.as_ref().is_some_and(|next| {
            let is_full = next.has_enough_bytes(self.batch_limits());
            self.linger.should_pipeline(next.responses.len(), is_full)
                && !self.contention.is_active()
                // Publishing this batch may set the lease clock back. The next batch records that
                // clock's time when it is sent, so it must wait for that.
                && attempt.tally.set_back_ms.is_none()
        });

        self.evaluated = next;
        // No unresolved attempt can be applied any more. Each is guarded by the state that this
        // batch has replaced, or follows an attempt that is.
        self.unresolved.clear();
        let unpublished = self.mark_applied(attempt, waiting);
        if should_pipeline {
            self.unpublished = Some(unpublished);
        } else {
            unpublished.publish(&self.context);
        }
    }

    /// Shrinks a batch that is too large. A single request is written in steps or rejected.
    fn handle_too_large(&mut self, batch: Oversize, waiting: &mut VecDeque<Pending>) -> Step {
        if batch.requests > 1 {
            self.max_requests = if batch.is_last_large {
                // Leave out the last request. It then starts the next batch and fills it alone.
                batch.requests - 1
            } else {
                batch.requests / 2
            };
            return Step::Retry;
        }
        if batch.response_error.is_none()
            && let Some(first) = waiting.front_mut()
            && large::may_be_split(first)
        {
            return self.split(first);
        }
        // The request is rejected only if it is also too large on the newest state. For example,
        // another server may have changed the key that a transaction compares.
        if batch.may_be_stale {
            return Step::Retry;
        }

        let error = match waiting.front().map(|pending| &pending.call.request) {
            Some(Request::Auth(Change::RoleGrantPermission(grant))) => Error::RoleTooLarge {
                role: grant.name.clone(),
                max: self.context.job.store.limits().value_bytes,
            },
            Some(Request::Auth(_)) => Error::RequestTooLarge,
            _ => Error::TooManyChanges,
        };
        respond(vec![Err(batch.response_error.unwrap_or(error))], waiting);
        Step::Done
    }
}
