//! Limits the memory that a server spends on its clients (ADR 59).
//!
//! That memory has three equal shares, so that one kind of load cannot block the others.
//!
//! | Share | Holds | When it is used up |
//! |---|---|---|
//! | Calls | Connections, open calls, their requests, and watchers | New ones are rejected, large ones first |
//! | Queues | Events and responses that wait for their clients | Streams pause, and large responses are rejected |
//! | Reads | The results of large reads, until they have been sent | Reads wait, and are then rejected |
//!
//! - `account`: the part of the share for calls that one connection holds.
//! - `reservation`: the part of the share for reads that one read holds.

mod account;
mod reservation;

pub(crate) use account::{Account, Refusal, Reserved};
pub(crate) use reservation::{ReadSlots, Reservation};

use crate::error::Error;
use crate::stats::Counter;
use parking_lot::Mutex;
use reservation::Reads;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

/// The size of a share without a limit. It is far above any machine's memory.
const UNLIMITED_BYTES: usize = usize::MAX >> 8;
/// The shortest time between two warnings of one kind.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The memory that one server may spend on its clients.
#[derive(Debug)]
pub(crate) struct Memory {
    /// The size of each share.
    share_bytes: usize,
    calls: Tally,
    queues: Tally,
    reads: Reads,
    /// The number of requests that were rejected for lack of memory.
    pub(crate) rejected: Counter,
    /// The number of responses that were aborted because their clients had stopped reading.
    pub(crate) aborted: Counter,
    /// When a rejection and when an abort was last logged.
    warned_at: [Mutex<Option<Instant>>; 2],
}

/// A number of bytes in use, on a cache line of its own.
#[derive(Debug, Default)]
#[repr(align(64))]
struct Tally(AtomicUsize);

impl Memory {
    /// Divides `bytes` into the three shares.
    pub(crate) fn new(bytes: usize) -> Arc<Self> {
        let share_bytes = (bytes / 3).min(UNLIMITED_BYTES);
        Arc::new(Self {
            share_bytes,
            calls: Tally::default(),
            queues: Tally::default(),
            reads: Reads::new(share_bytes),
            rejected: Counter::default(),
            aborted: Counter::default(),
            warned_at: Default::default(),
        })
    }

    /// Returns a memory that never runs out.
    pub(crate) fn unlimited() -> Arc<Self> {
        Self::new(usize::MAX)
    }

    /// Returns the size of each share.
    pub(crate) fn share_bytes(&self) -> usize {
        self.share_bytes
    }

    /// Returns the name of each share and its bytes in use.
    pub(crate) fn usage(&self) -> [(&'static str, usize); 3] {
        [
            ("calls", self.calls.0.load(Relaxed)),
            ("queues", self.queues.0.load(Relaxed)),
            ("reads", self.reads.used_bytes()),
        ]
    }

    /// Returns whether half of the share for queues is in use. Only fast readers then keep their
    /// full queues.
    pub(crate) fn is_tight(&self) -> bool {
        self.queues.0.load(Relaxed) >= self.share_bytes / 2
    }

    /// Returns whether another large event or response may be queued.
    pub(crate) fn can_queue(&self) -> bool {
        self.queues.0.load(Relaxed) < self.share_bytes
    }

    /// Returns whether events may be queued for a client that reads them quickly. Such clients can
    /// exceed the share by a quarter, so that slow ones cannot hold them up.
    pub(crate) fn has_reserve(&self) -> bool {
        self.queues.0.load(Relaxed) < self.share_bytes + self.share_bytes / 4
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

    /// Counts a request that is rejected because the share `name` is used up, and returns its error.
    pub(crate) fn reject(&self, name: &'static str) -> Error {
        self.rejected.add(1);
        if is_due(&self.warned_at[0]) {
            tracing::warn!(
                share = name,
                limit = self.share_bytes,
                "rejecting requests because the server is at its memory limit; `kvtool top` \
                 shows the busiest clients, and --max-memory sets the limit"
            );
        }
        Error::MemoryLimit
    }

    /// Counts a response to `client` that is aborted because the client does not read it.
    pub(crate) fn record_abort(&self, client: Option<SocketAddr>) {
        self.aborted.add(1);
        if is_due(&self.warned_at[1]) {
            tracing::warn!(
                remote = client.map(|client| client.to_string()),
                "aborting responses that a client has stopped reading, because other clients \
                 need the memory"
            );
        }
    }
}

/// Returns whether a warning may be logged again, and if so records the time.
fn is_due(warned_at: &Mutex<Option<Instant>>) -> bool {
    let mut warned_at = warned_at.lock();
    warned_at.take_if(|at| at.elapsed() >= WARNING_INTERVAL);
    let is_due = warned_at.is_none();
    warned_at.get_or_insert_with(Instant::now);
    is_due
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
            // The addition wraps, so it also subtracts.
            let change = bytes.wrapping_sub(before);
            self.memory.queues.0.fetch_add(change, Relaxed);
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
