//! Batch evaluation. Requests are evaluated in arrival order, and each sees the effects of the
//! earlier ones.

use super::duplicates;
use super::queue::{Mode, Pending};
use super::request::{Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::overlay::base::Base;
use crate::mvcc::overlay::uncached::Uncached;
use crate::mvcc::overlay::{MAX_PREFETCH_KEYS, MAX_READ_TIME, Overlay};
use crate::store::StoreError;
use foldhash::HashSet;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// Evaluation time after which a batch takes no more requests, so that slow requests complete one
/// by one.
const MAX_EVALUATION_TIME: Duration = Duration::from_millis(100);

/// Size limits for one batch.
#[derive(Debug, Clone, Copy)]
pub struct BatchLimits {
    /// Maximum number of requests.
    pub requests: usize,
    /// Size of ops and responses above which the batch takes no more requests.
    pub bytes: usize,
    /// Like `bytes`, but with the values uncompressed, as the events hold them.
    pub expanded_bytes: usize,
    /// The store's hard limit on the size of a batch's ops.
    pub batch_bytes: usize,
    /// Whether other servers hold replicas of the data.
    pub has_replicas: bool,
}

/// The result of evaluating the requests at the front of the queue against one state.
pub struct Evaluation {
    /// The state that the evaluation started from.
    pub before: State,
    /// The changes made by the requests.
    pub overlay: Overlay,
    /// The responses to send once the changes are durable.
    pub responses: Vec<Result<Response>>,
    /// When evaluation of the current request started.
    pub request_started: Instant,
    /// Whether the next request needs a read that can run during the commit of this batch.
    pub is_before_read: bool,
}

impl Evaluation {
    /// Creates an empty evaluation over `base`, which must be at the state `before`.
    pub fn new(base: Base, before: State) -> Self {
        Self {
            before,
            overlay: Overlay::new(base, before),
            responses: Vec::new(),
            request_started: Instant::now(),
            is_before_read: false,
        }
    }

    /// Evaluates further requests from `waiting` until the batch reaches its limits.
    pub async fn extend(&mut self, waiting: &VecDeque<Pending>, limits: BatchLimits) -> Result<()> {
        self.overlay.options.batch_bytes = limits.batch_bytes;
        self.overlay.options.has_replicas = limits.has_replicas;

        // The timer leaves out the first prefetch and the opening of the view. All requests share
        // those costs. If they counted, one slow round trip to a distant quorum would use up the
        // time, and every batch would have a single request.
        let mut started: Option<Instant> = None;
        let first_index = self.responses.len();
        // Index of the first request whose keys have not been prefetched.
        let mut prefetched = first_index;
        while let Some(pending) = waiting.get(self.responses.len())
            && !self.is_full_for(pending, limits)
        {
            self.request_started = Instant::now();
            let elapsed =
                started.map(|started| self.request_started - self.overlay.open_time() - started);
            if elapsed.is_some_and(|elapsed| elapsed >= MAX_EVALUATION_TIME) {
                break;
            }

            if self.responses.len() == prefetched {
                if prefetched > first_index {
                    self.overlay.forget_unchanged();
                }
                prefetched = self.prefetch(waiting, limits).await?;
            }

            let now = Instant::now();
            started.get_or_insert_with(|| now - self.overlay.open_time());
            self.overlay.options.deadline = Some(now + MAX_READ_TIME);
            self.overlay.add_staged(pending.staged.iter().cloned());
            self.overlay.compressed.clone_from(&pending.compressed);

            let response = if should_skip(pending) {
                Err(Error::Timeout)
            } else {
                duplicates::evaluate(&pending.call, pending.id, &mut self.overlay).await
            };
            match response {
                Err(error) if aborts_evaluation(&error) => return Err(error),
                response => self.responses.push(response),
            }
        }
        Ok(())
    }

    /// Loads the keys and leases of the next requests. Returns the index of the first request that
    /// it did not cover.
    async fn prefetch(
        &mut self,
        waiting: &VecDeque<Pending>,
        limits: BatchLimits,
    ) -> Result<usize> {
        let mut prefetched = self.responses.len();
        let mut keys = Vec::new();
        let mut leases = Vec::new();
        let mut to_authorize = Vec::new();
        let mut revoked = HashSet::default();
        let mut uncached = Uncached::default();
        self.overlay.options.wants_values = false;

        while keys.len() < MAX_PREFETCH_KEYS
            && prefetched < limits.requests
            && let Some(next) = waiting.get(prefetched)
        {
            let call = &next.call;
            let earlier_leases = leases.len();
            call.request.collect_reads(&mut keys, &mut leases);

            self.overlay.options.wants_values |= call.request.reads_values();
            if self.overlay.state.auth.enabled {
                to_authorize.extend(
                    leases[earlier_leases..]
                        .iter()
                        .map(|id| (*id, &call.caller)),
                );
            }
            if let Request::LeaseRevoke(id) = call.request {
                revoked.insert(id);
            }
            uncached
                .sessions
                .extend(next.uncached_session(&mut self.overlay));
            prefetched += 1;
        }

        match self.overlay.prefetch_with(keys, leases, uncached).await {
            // The prefetch serves many requests, and perhaps only one of them needs the corrupt
            // data. Ignore the error, so that each request reads for itself and only that one
            // fails.
            Err(Error::Store(StoreError::Unreadable(_))) => {}
            result => result?,
        }
        self.overlay
            .prefetch_attached(&to_authorize, &revoked)
            .await?;
        Ok(prefetched)
    }

    /// Returns whether the batch is too large to take another request.
    pub fn has_enough_bytes(&self, limits: BatchLimits) -> bool {
        self.overlay.bytes() > limits.bytes || self.overlay.expanded_bytes() > limits.expanded_bytes
    }

    /// Returns whether `pending` must wait for the next batch. That is so if this batch has reached
    /// a limit, if the request is written in steps and this batch is not one of them, or if the
    /// request reads at a revision that this batch has yet to commit.
    pub(super) fn is_full_for(&self, pending: &Pending, limits: BatchLimits) -> bool {
        self.responses.len() >= limits.requests
            || self.has_enough_bytes(limits)
            || (pending.mode == Mode::Steps && self.overlay.last_step().is_none())
            || pending
                .call
                .request
                .reads_uncommitted_revision(&self.overlay)
    }
}

/// Returns whether `pending` is a cancelled request that reads more than single keys. Evaluating it
/// could be slow, and would delay the requests that still have a client.
fn should_skip(pending: &Pending) -> bool {
    let request = &pending.call.request;
    pending.is_cancelled()
        && pending.mode == Mode::OneBatch
        && matches!(request, Request::Txn(_) | Request::Delete(_))
        && !request.collect_reads(&mut Vec::new(), &mut Vec::new())
}

/// Returns whether `error` aborts the evaluation instead of being the request's response.
pub(super) fn aborts_evaluation(error: &Error) -> bool {
    matches!(error, Error::Store(_) | Error::CorruptRecord { .. })
}
