//! A batch that is committed but not yet published.

use super::attempt::Attempt;
use super::{Context, respond};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::queue::Pending;
use crate::mvcc::write::request::Request;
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
        context.stats.count(&attempt.tally);
        context.kept.count(attempt.tally.kept_bytes);
        context
            .totals()
            .batch_requests
            .note(attempt.responses.len() as u64);

        if let Some(time_ms) = attempt.tally.set_back_ms {
            context.publisher.lease_clock.set_back(time_ms);
        }
        context.publisher.publish(attempt.committed);
        if let Some(report) = attempt.report {
            let version = context.job.store.newest_version();
            context.relay.send(report, version);
        }

        if attempt.tally.granted + attempt.tally.renewed + attempt.tally.revoked > 0 {
            let requests = waiting.iter().zip(&attempt.responses);
            for (pending, _) in requests.filter(|(_, response)| response.is_ok()) {
                update_renewals(context, &pending.call.request);
            }
        }
        respond(attempt.responses, &mut waiting);
    }
}

/// Updates the leases in memory after a request has been committed.
fn update_renewals(context: &Context, request: &Request) {
    let publisher = &context.publisher;
    let renewals = &publisher.renewals;
    let now_ms = publisher.lease_clock.counted_ms();
    match request {
        Request::LeaseGrant(grant) => renewals.acknowledge(grant.id, now_ms),
        Request::LeaseKeepAlive(renewal) => {
            renewals.acknowledge(renewal.id, now_ms);
            context.want_leader();
        }
        Request::LeaseRevoke(id) => renewals.forget_if_left(*id),
        _ => {}
    }
}
