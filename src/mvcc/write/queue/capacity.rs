//! The limits of the write queue.
//!
//! The queue is bounded by request count and by bytes. A request that exceeds the byte limit waits
//! in a bounded backlog. Beyond these limits requests are rejected, except for lease keep-alives,
//! which wait.

use super::Handle;
use crate::error::{Error, Result};
use crate::mvcc::write::request::{Call, Request};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit, TryAcquireError};

/// Maximum number of queued requests from one server's clients. As in etcd, further requests are
/// rejected; keep-alives wait instead. Another server can have as many forwarded requests in
/// flight: see `forward::MAX_IN_FLIGHT`.
pub(super) const MAX_QUEUED_REQUESTS: usize = 5000;
/// Maximum total size of queued requests. Further requests wait in the backlog.
pub(super) const MAX_QUEUED_BYTES: usize = 256 << 20;
/// Maximum total size of the backlog. Further requests are rejected; keep-alives wait instead.
pub(super) const MAX_BACKLOG_BYTES: usize = 64 << 20;

/// Queue slots for the requests of one server's clients: either local requests or those forwarded
/// over one connection.
///
/// A cancelled request keeps its slot until the sequencer dequeues it. Clones share the same slots.
#[derive(Clone)]
pub struct QueueSlots(Arc<Semaphore>);

impl Default for QueueSlots {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(MAX_QUEUED_REQUESTS)))
    }
}

impl QueueSlots {
    /// Acquires a slot, or fails if none is free.
    pub(super) fn try_take(&self) -> Result<OwnedSemaphorePermit> {
        let slot = self.0.clone().try_acquire_owned();
        slot.map_err(|_| Error::TooManyRequests)
    }

    /// Acquires a slot for `call`. Only a keep-alive waits for one.
    pub(super) async fn take(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        if !waits_for_capacity(call) {
            return self.try_take();
        }
        let slot = self.0.clone().acquire_owned().await;
        slot.map_err(|_| Error::Stopped)
    }
}

impl Handle {
    /// Lowers the limit on the total size of queued requests. The memory limit of the connections
    /// does not cover requests that were forwarded or cancelled.
    pub fn limited_to(self, bytes: usize) -> Self {
        let bytes_max = self.bytes_max.min(bytes);
        let bytes = Arc::new(Semaphore::new(bytes_max));
        Self {
            bytes,
            bytes_max,
            ..self
        }
    }

    /// Returns the number of queued requests.
    pub fn waiting(&self) -> usize {
        self.queue.max_capacity() - self.queue.capacity()
    }

    /// Returns the total size of the requests that are waiting for a response.
    pub fn waiting_bytes(&self) -> usize {
        self.bytes_max - self.bytes.available_permits()
    }

    /// Reserves the request's bytes in the queue, if that is possible without waiting.
    pub(super) fn try_permit(&self, call: &Call) -> Result<OwnedSemaphorePermit, TryAcquireError> {
        let bytes = self.bytes.clone();
        bytes.try_acquire_many_owned(self.counted_bytes(call))
    }

    /// Returns the size that the request counts against the limit of the queue. It is capped at
    /// that limit, or a larger request would wait forever.
    fn counted_bytes(&self, call: &Call) -> u32 {
        call.size_bytes.min(self.bytes_max) as u32
    }

    /// Reserves backlog space for a request that cannot be queued yet. Returns `None` for a
    /// keep-alive that finds the backlog full, since it waits regardless.
    pub fn reserve_backlog(&self, call: &Call) -> Result<Option<SemaphorePermit<'_>>> {
        match self.reserve_backlog_bytes(call.size_bytes) {
            Err(_) if waits_for_capacity(call) => Ok(None),
            reservation => reservation.map(Some),
        }
    }

    /// Reserves `bytes` of backlog space for data that has not been turned into a request yet.
    pub fn reserve_backlog_bytes(&self, bytes: usize) -> Result<SemaphorePermit<'_>> {
        // Charge a minimum size, so that the backlog holds no more requests than the queue.
        let min_bytes = MAX_BACKLOG_BYTES / MAX_QUEUED_REQUESTS;
        let backlog_bytes = bytes.clamp(min_bytes, MAX_BACKLOG_BYTES) as u32;
        let reservation = self.backlog.try_acquire_many(backlog_bytes);
        reservation.map_err(|_| Error::TooManyRequests)
    }

    /// Reserves the request's share of [`MAX_QUEUED_BYTES`]. While the request waits for that
    /// share, it counts against the backlog.
    pub(super) async fn permit(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        let _reservation = self.reserve_backlog(call)?;
        let bytes = self.bytes.clone();
        let permit = bytes.acquire_many_owned(self.counted_bytes(call)).await;
        permit.map_err(|_| Error::Stopped)
    }
}

/// Returns whether the request waits for capacity instead of being rejected. Keep-alives do, so
/// that a lease is not lost to other clients' load. etcd does not count them against its limit
/// either.
pub(super) fn waits_for_capacity(call: &Call) -> bool {
    matches!(call.request, Request::LeaseKeepAlive(_))
}
