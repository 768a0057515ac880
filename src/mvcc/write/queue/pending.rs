//! A queued request, and the sequencer's reply to it.

use crate::error::Result;
use crate::mvcc::overlay::{Compressed, Overlay, Staged};
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::request::{Call, Response};
use tokio::sync::{OwnedSemaphorePermit, oneshot};

/// A queued request.
pub struct Pending {
    /// The request and its caller.
    pub call: Call,
    /// Set if other copies of the request may be submitted.
    pub(crate) id: Option<RequestId>,
    /// The request's large values, which have already been written to the store.
    pub staged: Vec<Staged>,
    /// The stored form of its other values.
    pub compressed: Compressed,
    /// How the request's changes are committed.
    pub mode: Mode,
    pub(super) reply: oneshot::Sender<Outcome>,
    /// The request's share of the queue's byte limit, held until it has a response.
    pub(super) bytes: OwnedSemaphorePermit,
    /// The request's queue slot, held until the sequencer dequeues it.
    pub(super) slot: Option<OwnedSemaphorePermit>,
}

/// How the changes of a request are committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// In one batch. Every request is tried this way first.
    OneBatch,
    /// In several batches that become visible as one revision.
    Steps,
}

/// The sequencer's reply to a request.
pub(super) enum Outcome {
    /// The request succeeded or failed.
    Completed(Result<Response>),
    /// The request was not applied, and should be forwarded because the leader has become
    /// reachable.
    Redirected(Call, OwnedSemaphorePermit),
}

impl Pending {
    /// Loads the request's session from the cache. Returns its ID if the cache lacks it.
    pub(crate) fn uncached_session(&self, overlay: &mut Overlay) -> Option<u64> {
        let session = self.id?.session;
        if overlay.load_cached_session(session) {
            return None;
        }
        Some(session)
    }

    /// Releases the request's queue slot.
    pub fn leave_queue(&mut self) {
        self.slot = None;
    }

    /// Sends the response to the caller.
    pub fn respond(self, response: Result<Response>) {
        // The client may have cancelled the request.
        let _ = self.reply.send(Outcome::Completed(response));
    }

    /// Returns the unapplied request to its submitter, to be forwarded to the leader.
    pub fn redirect(self) {
        let _ = self.reply.send(Outcome::Redirected(self.call, self.bytes));
    }

    /// Returns whether the caller has stopped waiting for the response.
    pub fn is_cancelled(&self) -> bool {
        self.reply.is_closed()
    }
}
