//! The memory that the calls and watchers of one connection hold.

use super::Memory;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

/// The memory use of an idle connection.
const CONNECTION_BYTES: usize = 32 << 10;
/// What each connection may hold even if the server's share is used up. It fits three small calls,
/// such as a probe, a stream of keep-alives and a write.
const GUARANTEED_BYTES: usize = 64 << 10;
/// A larger reservation cannot use the last eighth of the share.
const SMALL_BYTES: usize = 32 << 10;

/// One connection's part of the share for calls.
#[derive(Debug)]
pub(crate) struct Account {
    memory: Arc<Memory>,
    held_bytes: AtomicUsize,
    bytes_max: usize,
}

/// The limit that a reservation would exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The limit of the connection.
    Connection,
    /// The server's share for calls.
    Server,
}

/// Bytes that an account holds until this value is dropped.
#[derive(Debug)]
pub(crate) struct Reserved {
    account: Arc<Account>,
    bytes: usize,
}

impl Account {
    /// Opens the account of a connection that may hold `bytes_max`.
    pub(crate) fn open(memory: &Arc<Memory>, bytes_max: usize) -> Arc<Self> {
        memory.calls.0.fetch_add(CONNECTION_BYTES, Relaxed);
        Arc::new(Self {
            memory: memory.clone(),
            held_bytes: AtomicUsize::new(0),
            bytes_max,
        })
    }

    /// Returns the server's memory.
    pub(crate) fn memory(&self) -> &Arc<Memory> {
        &self.memory
    }

    /// Reserves `bytes`, which may be 0.
    pub(crate) fn reserve(self: &Arc<Self>, bytes: usize) -> Result<Reserved, Refusal> {
        self.take(bytes)?;
        let account = self.clone();
        Ok(Reserved { account, bytes })
    }

    fn take(&self, bytes: usize) -> Result<(), Refusal> {
        let Memory {
            calls, share_bytes, ..
        } = &*self.memory;
        let held = self.held_bytes.fetch_add(bytes, Relaxed) + bytes;
        // One request may exceed the share, so that the share does not limit the size of a request.
        let used = calls.0.fetch_add(bytes, Relaxed);
        let limit = match bytes <= SMALL_BYTES {
            true => *share_bytes,
            false => share_bytes / 8 * 7,
        };
        let refusal = if held > self.bytes_max {
            Refusal::Connection
        } else if held > GUARANTEED_BYTES && used >= limit {
            Refusal::Server
        } else {
            return Ok(());
        };
        self.give_back(bytes);
        Err(refusal)
    }

    fn give_back(&self, bytes: usize) {
        self.held_bytes.fetch_sub(bytes, Relaxed);
        self.memory.calls.0.fetch_sub(bytes, Relaxed);
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        self.memory.calls.0.fetch_sub(CONNECTION_BYTES, Relaxed);
    }
}

impl Reserved {
    /// Reserves `bytes` more.
    pub(crate) fn grow(&mut self, bytes: usize) -> Result<(), Refusal> {
        self.account.take(bytes)?;
        self.bytes += bytes;
        Ok(())
    }
}

impl Drop for Reserved {
    fn drop(&mut self) {
        self.account.give_back(self.bytes);
    }
}
