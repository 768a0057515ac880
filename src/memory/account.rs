//! The memory that the calls and watchers of one connection hold.

use super::{Memory, Share};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

/// The memory use of an idle connection.
pub(crate) const CONNECTION_BYTES: usize = 32 << 10;
/// What each connection may hold of each share even if that share is used up. It fits three small
/// calls.
const GUARANTEED_BYTES: usize = 64 << 10;
/// A larger reservation cannot use the last eighth of its share.
const SMALL_BYTES: usize = 32 << 10;

/// One connection's part of the shares for calls and for requests.
#[derive(Debug)]
pub(crate) struct Account {
    memory: Arc<Memory>,
    /// The bytes that the connection holds of each share, indexed by [`Share`].
    held_bytes: [AtomicUsize; Share::ALL.len()],
    /// The limit on the sum of `held_bytes`.
    bytes_max: usize,
}

/// The limit that a reservation would exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The limit of the connection.
    Connection,
    /// A share of the server.
    Server(Share),
}

/// Bytes that an account holds until this value is dropped.
#[derive(Debug)]
pub(crate) struct Reserved {
    account: Arc<Account>,
    share: Share,
    bytes: usize,
}

impl Account {
    /// Opens the account of a connection that may hold `bytes_max`.
    pub(crate) fn open(memory: &Arc<Memory>, bytes_max: usize) -> Arc<Self> {
        let calls = memory.tally(Share::Calls);
        calls.fetch_add(CONNECTION_BYTES, Relaxed);
        Arc::new(Self {
            memory: memory.clone(),
            held_bytes: Default::default(),
            bytes_max,
        })
    }

    /// Returns the server's memory.
    pub(crate) fn memory(&self) -> &Arc<Memory> {
        &self.memory
    }

    /// Reserves `bytes`, which may be 0.
    pub(crate) fn reserve(
        self: &Arc<Self>,
        share: Share,
        bytes: usize,
    ) -> Result<Reserved, Refusal> {
        self.try_charge(share, bytes)?;
        Ok(Reserved {
            account: self.clone(),
            share,
            bytes,
        })
    }

    /// Counts `bytes` against the connection and the share, and undoes that if a limit is exceeded.
    fn try_charge(&self, share: Share, bytes: usize) -> Result<(), Refusal> {
        let held = self.held_bytes[share as usize].fetch_add(bytes, Relaxed) + bytes;
        let held_in_all: usize = self.held_bytes.iter().map(|held| held.load(Relaxed)).sum();

        // The check uses the level before this request. One request may thus exceed the share, so
        // that the share does not limit the size of a request.
        let used_before = self.memory.tally(share).fetch_add(bytes, Relaxed);
        // A large reservation counts the share as fuller than it is, which leaves the last eighth
        // to the small ones. With a limit of 80 MiB, a use of 70 MiB already counts as 80 MiB.
        let effective_use = if bytes <= SMALL_BYTES {
            used_before
        } else {
            used_before / 7 * 8
        };

        let refusal = if held_in_all > self.bytes_max {
            Refusal::Connection
        } else if held > GUARANTEED_BYTES && !self.memory.fits(share, effective_use) {
            Refusal::Server(share)
        } else {
            return Ok(());
        };
        self.give_back(share, bytes);
        Err(refusal)
    }

    fn give_back(&self, share: Share, bytes: usize) {
        let held = self.held_bytes[share as usize].fetch_sub(bytes, Relaxed);
        debug_assert!(
            bytes <= held,
            "an account must not give back more than it holds"
        );
        self.memory.give_back(share, bytes);
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        debug_assert!(
            self.held_bytes.iter().all(|held| held.load(Relaxed) == 0),
            "an account without reservations must hold nothing"
        );
        self.memory.give_back(Share::Calls, CONNECTION_BYTES);
    }
}

impl Reserved {
    /// Reserves `bytes` more.
    pub(crate) fn grow(&mut self, bytes: usize) -> Result<(), Refusal> {
        self.account.try_charge(self.share, bytes)?;
        self.bytes += bytes;
        Ok(())
    }
}

impl Drop for Reserved {
    fn drop(&mut self) {
        self.account.give_back(self.share, self.bytes);
    }
}
