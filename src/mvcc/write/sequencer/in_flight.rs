//! The batches that have been sent to the store and have no outcome yet.
//!
//! Each is guarded by the state that the one before it writes. That state names its batch, so it
//! never comes to exist if that batch fails, and all later batches then fail too.

use super::attempt::Attempt;
use super::commit::Oversize;
use crate::mvcc::write::batch::{BatchLimits, Evaluation};
use crate::mvcc::write::linger::IN_FLIGHT_MAX;
use crate::store::ApplyError;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use std::collections::VecDeque;
use tokio::time::Instant;

pub(super) type Commit = BoxFuture<'static, Result<(), ApplyError>>;

/// A batch in flight, with what is needed to act on its outcome.
pub(super) struct Sent {
    pub(super) attempt: Attempt,
    /// When the commit started.
    pub(super) at: Instant,
    /// The size of the batch with its values uncompressed.
    pub(super) expanded_bytes: usize,
    pub(super) oversize: Oversize,
}

/// The batches and their commits, oldest first.
#[derive(Default)]
pub(super) struct InFlight {
    pub(super) batches: VecDeque<Sent>,
    pub(super) commits: VecDeque<Commit>,
}

impl InFlight {
    /// Polls the commit once, so that it is sent before any other work.
    pub(super) async fn send(&mut self, (batch, mut commit): (Sent, Commit)) {
        debug_assert!(
            self.batches
                .back()
                .is_none_or(|last| last.attempt.committed.state == batch.attempt.before),
            "a batch must be guarded by the state that the one before it writes"
        );

        if let std::task::Poll::Ready(outcome) = futures_util::poll!(&mut commit) {
            // A finished future must not be polled again, so keep its outcome in a new one.
            commit = ready(outcome).boxed();
        }
        self.batches.push_back(batch);
        self.commits.push_back(commit);
    }

    pub(super) fn take_first(&mut self) -> Sent {
        self.commits.pop_front();
        self.batches.pop_front().expect("a batch is in flight")
    }
}

/// Returns whether `next` may follow `batches`. Together they keep to the size limits of one batch.
pub(super) fn has_room(batches: &VecDeque<Sent>, next: &Evaluation, limits: BatchLimits) -> bool {
    let mut requests = next.responses.len();
    let mut bytes = next.overlay.expanded_bytes();
    for batch in batches {
        requests += batch.attempt.responses.len();
        bytes += batch.expanded_bytes;
    }

    batches.len() < IN_FLIGHT_MAX
        // The next stamp must show the clock after it was set back.
        && batches.iter().all(|batch| batch.attempt.tally.set_back_ms.is_none())
        && requests <= limits.requests
        && bytes <= limits.bytes.min(limits.expanded_bytes)
        && !next.overlay.is_too_large()
}
