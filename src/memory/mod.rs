//! Limits the memory that a server spends on its clients (ADR 59).
//!
//! That memory is a pool with four shares. A share may take whatever the others leave, and always
//! an eighth of the pool, so that one kind of load cannot block the others. In a pool of 800 MiB,
//! reads may hold 500 MiB while the other shares hold 300 MiB, and still 100 MiB if those hold
//! everything.
//!
//! | Share | Holds | When it is used up |
//! |---|---|---|
//! | Calls | Connections, streams that stay open, and watchers | New ones are rejected |
//! | Requests | Other calls, and the messages from clients | New ones are rejected, large ones first |
//! | Queues | Events and responses that wait for their clients | Streams pause, and large responses are rejected |
//! | Reads | The results of large reads, until they have been sent | Reads wait, and are then rejected |
//!
//! - `account`: the part of the shares for calls and requests that one connection holds.
//! - `reservation`: the part of the share for reads that one read holds.
//! - `threads`: returns the memory that idle threads keep after a large response.

mod account;
mod reservation;
mod threads;

pub(crate) use account::{Account, CONNECTION_BYTES, Refusal, Reserved};
pub(crate) use reservation::{Held, ReadSlots, Reservation};

use crate::error::Error;
use crate::stats::{Counter, Throttle};
use reservation::Reads;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};

/// The size of a pool without a limit. It is far above any machine's memory.
const UNLIMITED_BYTES: usize = usize::MAX >> 8;

/// The bounds of [`Memory::buffer_bytes`].
const BUFFER_BYTES_MIN: usize = 2 << 20;
pub(crate) const BUFFER_BYTES_MAX: usize = 32 << 20;

/// A response of up to this size is sent even if the share for queues is used up.
const SMALL_RESPONSE_BYTES: usize = 64 << 10;

/// A kind of load.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Share {
    Calls,
    Requests,
    Queues,
    Reads,
}

impl Share {
    pub(crate) const ALL: [Self; 4] = [Self::Calls, Self::Requests, Self::Queues, Self::Reads];

    /// Returns the name in metrics and logs.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Calls => "calls",
            Self::Requests => "requests",
            Self::Queues => "queues",
            Self::Reads => "reads",
        }
    }
}

/// The memory that one server may spend on its clients.
#[derive(Debug, Default)]
pub(crate) struct Memory {
    pool_bytes: AtomicUsize,
    is_exhausted: AtomicBool,
    /// Whether the process is close to its limit, whatever the shares hold.
    is_overloaded: AtomicBool,
    used: [Tally; Share::ALL.len()],
    reads: Reads,
    /// The number of requests that were rejected for lack of memory.
    pub(crate) rejected: Counter,
    /// The number of responses that were aborted because their clients had stopped reading.
    pub(crate) aborted: Counter,
    rejection_warning: Throttle,
    abort_warning: Throttle,
}

/// A number of bytes in use, on a cache line of its own.
#[derive(Debug, Default)]
#[repr(align(64))]
struct Tally(AtomicUsize);

impl Memory {
    /// Creates a pool of `bytes`.
    pub(crate) fn new(bytes: usize) -> Arc<Self> {
        let memory = Self::default();
        memory.resize(bytes);
        Arc::new(memory)
    }

    /// Returns a pool that never runs out.
    pub(crate) fn unlimited() -> Arc<Self> {
        Self::new(usize::MAX)
    }

    /// Changes the size of the pool. Clients keep what they already hold.
    pub(crate) fn resize(&self, bytes: usize) {
        self.pool_bytes.store(bytes.min(UNLIMITED_BYTES), Relaxed);
    }

    /// Returns whether further connections could make the process run out of memory. The shares do
    /// not prevent that, because each connection may hold a little even if they are used up.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.is_exhausted.load(Relaxed)
    }

    pub(crate) fn set_exhausted(&self, is_exhausted: bool) {
        self.is_exhausted.store(is_exhausted, Relaxed);
    }

    /// While this is set, the shares may take only an eighth of the pool.
    pub(crate) fn set_overloaded(&self, is_overloaded: bool) {
        self.is_overloaded.store(is_overloaded, Relaxed);
    }

    pub(crate) fn is_overloaded(&self) -> bool {
        self.is_overloaded.load(Relaxed)
    }

    /// Returns the limit of a buffer that no share counts, such as the events of one batch.
    pub(crate) fn buffer_bytes(&self) -> usize {
        (self.pool_bytes() / 16).clamp(BUFFER_BYTES_MIN, BUFFER_BYTES_MAX)
    }

    /// Returns the part of the pool that the shares may take at present.
    pub(crate) fn usable_bytes(&self) -> usize {
        let pool_bytes = self.pool_bytes();
        if self.is_overloaded() {
            pool_bytes / 8
        } else {
            pool_bytes
        }
    }

    /// Returns the size of the pool, which is also the most that one share can take.
    pub(crate) fn pool_bytes(&self) -> usize {
        self.pool_bytes.load(Relaxed)
    }

    /// Returns the bytes that a share holds.
    pub(crate) fn used_bytes(&self, share: Share) -> usize {
        self.tally(share).load(Relaxed)
    }

    fn tally(&self, share: Share) -> &AtomicUsize {
        &self.used[share as usize].0
    }

    fn give_back(&self, share: Share, bytes: usize) {
        let used = self.tally(share).fetch_sub(bytes, Relaxed);
        debug_assert!(
            bytes <= used,
            "a share must not get back more than it has given out"
        );
    }

    /// Returns what a share may always hold, however much the other shares hold.
    fn guaranteed_bytes(&self) -> usize {
        self.usable_bytes() / 8
    }

    /// Returns what a share may hold at present.
    fn limit_bytes(&self, share: Share) -> usize {
        let others = Share::ALL.into_iter().filter(|other| *other != share);
        let used_by_others = others.map(|other| self.used_bytes(other)).sum();
        let available = self.usable_bytes().saturating_sub(used_by_others);
        available.max(self.guaranteed_bytes())
    }

    /// Returns whether a share may hold `bytes`. The guarantee is tested first, because that
    /// usually decides without reading the cache lines of the other shares.
    fn fits(&self, share: Share, bytes: usize) -> bool {
        bytes < self.guaranteed_bytes() || bytes < self.limit_bytes(share)
    }

    /// Returns whether the queues hold half of what they may. Only fast readers then keep their
    /// full queues.
    pub(crate) fn is_tight(&self) -> bool {
        !self.fits(Share::Queues, 2 * self.used_bytes(Share::Queues))
    }

    /// Returns whether `bytes` more may be queued. With 0, it returns whether the share is still
    /// below its limit.
    pub(crate) fn can_queue(&self, bytes: usize) -> bool {
        self.fits(Share::Queues, self.used_bytes(Share::Queues) + bytes)
    }

    /// Returns whether events may be queued for a client that reads them quickly. Such clients can
    /// exceed the share by an eighth of the pool, so that slow ones cannot hold them up.
    pub(crate) fn has_reserve(&self) -> bool {
        let used = self.used_bytes(Share::Queues);
        self.fits(Share::Queues, used.saturating_sub(self.guaranteed_bytes()))
    }

    /// Returns whether other clients would gain from the memory that a stalled response holds.
    pub(crate) fn is_contended(&self) -> bool {
        self.is_tight() || self.reads.has_waiters()
    }

    /// Counts `bytes` against the share for queues, even if that share is used up.
    pub(crate) fn queue(self: &Arc<Self>, bytes: usize) -> Queued {
        let mut queued = Queued {
            memory: self.clone(),
            bytes: 0,
        };
        queued.resize(bytes);
        queued
    }

    /// Rejects a large response while the share for queues is used up.
    pub(crate) fn admit_response(&self, bytes: usize) -> Result<(), Error> {
        if bytes > SMALL_RESPONSE_BYTES && !self.can_queue(0) {
            return Err(self.reject(Share::Queues));
        }
        Ok(())
    }

    /// Counts a request that is rejected because `share` is used up, and returns its error.
    pub(crate) fn reject(&self, share: Share) -> Error {
        self.rejected.add(1);
        if self.rejection_warning.is_due() {
            tracing::warn!(
                share = share.name(),
                limit = self.limit_bytes(share),
                "rejecting requests because the server is at its memory limit; `kvtool top` \
                 shows the busiest clients, and --max-memory sets the limit"
            );
        }
        Error::MemoryLimit
    }

    /// Counts a response to `client` that is aborted because the client does not read it.
    pub(crate) fn record_abort(&self, client: Option<SocketAddr>) {
        self.aborted.add(1);
        if self.abort_warning.is_due() {
            tracing::warn!(
                remote = client.map(|client| client.to_string()),
                "aborting responses that a client has stopped reading, because other clients \
                 need the memory"
            );
        }
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        // Everything that holds bytes also holds a reference to the pool.
        for share in Share::ALL {
            debug_assert_eq!(self.used_bytes(share), 0, "{share:?} must not leak");
        }
    }
}

/// Bytes that count against the share for queues until this value is dropped.
#[derive(Debug)]
pub(crate) struct Queued {
    memory: Arc<Memory>,
    bytes: usize,
}

impl Queued {
    /// Returns the memory that the bytes count against.
    pub(crate) fn memory(&self) -> &Memory {
        &self.memory
    }

    /// Changes the number of bytes.
    pub(crate) fn resize(&mut self, bytes: usize) {
        let before = std::mem::replace(&mut self.bytes, bytes);
        if before != bytes {
            // If the size has shrunk, `change` wraps around. The atomic addition wraps too, and so
            // subtracts the difference.
            let change = bytes.wrapping_sub(before);
            self.memory.tally(Share::Queues).fetch_add(change, Relaxed);
        }
    }
}

impl Drop for Queued {
    fn drop(&mut self) {
        self.resize(0);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
