//! Defers requests that would block all others, because they read for too long or need unreadable
//! keys.

use super::respond;
use crate::error::Error;
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::Pending;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// Reading time after which a request counts as slow. A slow request is deferred if its view
/// expires or the cache advances during its evaluation.
pub const LONG_EVALUATION: Duration = Duration::from_secs(2);

/// The deferred requests, and the state of any unreadable keys.
#[derive(Default)]
pub struct Deferred {
    /// The deferred requests, which are retried when no other request is waiting. The list stays
    /// short: each entry first ran for [`LONG_EVALUATION`], and is dropped when its client cancels.
    requests: VecDeque<Pending>,
    /// When keys were first found to be unreadable.
    unreadable_since: Option<Instant>,
    /// Whether corruption has been logged. It is logged once, because clients may retry
    /// indefinitely.
    is_corruption_logged: bool,
}

impl Deferred {
    /// Drops the requests that were cancelled.
    pub fn drop_cancelled(&mut self) {
        self.requests.retain(|pending| !pending.is_cancelled());
    }

    /// Removes and returns the next request to retry.
    pub fn take_first(&mut self) -> Option<Pending> {
        self.requests.pop_front()
    }

    /// Returns all deferred requests.
    pub fn into_requests(self) -> VecDeque<Pending> {
        self.requests
    }

    /// Defers the request that was being evaluated when the view expired or the cache advanced, if
    /// it was the slow one.
    pub fn defer_if_slow(&mut self, evaluation: &Evaluation, waiting: &mut VecDeque<Pending>) {
        if evaluation.overlay.read_until() - evaluation.request_started >= LONG_EVALUATION {
            let index = evaluation.responses.len();
            self.requests.extend(waiting.remove(index));
        }
    }

    /// Handles a read failure that affects only some keys. If the first request is known to need
    /// them (`is_isolated`) and the failure has persisted, defers that request so that others can
    /// proceed.
    pub fn defer_if_unreadable(&mut self, is_isolated: bool, waiting: &mut VecDeque<Pending>) {
        let since = *self.unreadable_since.get_or_insert_with(Instant::now);
        if is_isolated && since.elapsed() >= LONG_EVALUATION {
            self.requests.extend(waiting.pop_front());
        }
    }

    /// Fails the first request, which needs corrupt keys, with the error that a read of them would
    /// return.
    pub fn reject_corrupt(&mut self, waiting: &mut VecDeque<Pending>, error: Error) {
        if !self.is_corruption_logged {
            self.is_corruption_logged = true;
            tracing::error!(%error, "rejecting requests that read corrupt data");
        }
        respond(vec![Err(error)], waiting);
    }

    /// Records a successful commit. Unless a request is still deferred, all keys are assumed to be
    /// readable again.
    pub fn record_commit(&mut self) {
        if self.requests.is_empty() {
            self.unreadable_since = None;
        }
    }

    /// Restarts the timer for unreadable keys after all waiting requests were failed, so that the
    /// next request gets the full time.
    pub fn reset_timer(&mut self) {
        self.unreadable_since = None;
    }
}
