//! The memory of one read.
//!
//! A read learns its size only as it proceeds, so it reserves memory in steps. If a step fails, the
//! read drops what it has, waits for a larger reservation and starts again. No read waits while it
//! holds memory, so reads cannot block each other.

use super::Memory;
use crate::error::{Error, Result};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

/// A read of up to this size reserves nothing, and so never waits for other reads.
const SMALL_BYTES: usize = 128 << 10;
/// The number of bytes that one permit stands for.
const UNIT_BYTES: usize = 16 << 10;
/// How long a read waits for memory in all. Responses that nobody reads are aborted sooner.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// The number of large reads of one connection that may hold memory or wait for it.
const SLOTS: usize = 8;
/// The number of store pages that long reads may request at once. A page is in memory before its
/// size is known.
const PAGES_MAX: usize = 32;

/// A server's share for reads.
#[derive(Debug)]
pub(super) struct Reads {
    units: Arc<Semaphore>,
    units_max: usize,
    pages: Arc<Semaphore>,
    waiters: AtomicUsize,
}

impl Reads {
    pub(super) fn new(bytes: usize) -> Self {
        let units_max = (bytes / UNIT_BYTES).min(u32::MAX as usize >> 4);
        Self {
            units: Arc::new(Semaphore::new(units_max)),
            units_max,
            pages: Arc::new(Semaphore::new(PAGES_MAX)),
            waiters: AtomicUsize::new(0),
        }
    }

    pub(super) fn used_bytes(&self) -> usize {
        (self.units_max - self.units.available_permits()) * UNIT_BYTES
    }

    pub(super) fn has_waiters(&self) -> bool {
        self.waiters.load(Relaxed) > 0
    }

    fn units_of(&self, bytes: usize) -> usize {
        bytes.div_ceil(UNIT_BYTES).min(self.units_max)
    }

    /// Waits for `units` in order of arrival, but no longer than `limit`.
    async fn acquire(&self, units: usize, limit: Duration) -> Option<OwnedSemaphorePermit> {
        struct Waiter<'a>(&'a AtomicUsize);
        impl Drop for Waiter<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Relaxed);
            }
        }
        self.waiters.fetch_add(1, Relaxed);
        let _waiter = Waiter(&self.waiters);
        let acquiring = self.units.clone().acquire_many_owned(units as u32);
        timeout(limit, acquiring).await.ok()?.ok()
    }
}

/// The places of one connection in the queue for memory. Its further large reads wait for a place,
/// so that they are not ahead of the reads of other connections.
#[derive(Debug, Clone)]
pub(crate) struct ReadSlots(Arc<Semaphore>);

impl Default for ReadSlots {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(SLOTS)))
    }
}

/// The memory that one read holds until this value is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    /// `None` for a read that only has a size limit.
    memory: Option<Arc<Memory>>,
    slots: Option<ReadSlots>,
    slot: Option<OwnedSemaphorePermit>,
    units: Option<OwnedSemaphorePermit>,
    own_bytes: usize,
    own_bytes_max: usize,
    /// The bytes that the read shares with the cache.
    cached_bytes: usize,
    /// How long the read has waited for memory.
    waited: Duration,
}

impl Reservation {
    /// Creates an empty reservation for a read on the connection that has `slots`.
    pub(crate) fn new(memory: &Arc<Memory>, slots: Option<ReadSlots>) -> Self {
        Self {
            memory: Some(memory.clone()),
            slots,
            ..Self::up_to(memory.share_bytes)
        }
    }

    /// Creates a reservation for a read that must not wait. It takes nothing from the share.
    pub(crate) fn up_to(own_bytes_max: usize) -> Self {
        Self {
            memory: None,
            slots: None,
            slot: None,
            units: None,
            own_bytes: 0,
            own_bytes_max,
            cached_bytes: 0,
            waited: Duration::ZERO,
        }
    }

    /// Reserves `bytes` more.
    ///
    /// # Errors
    ///
    /// Returns `MemoryLimit` if the read must [`wait`](Self::wait) and start again, and
    /// `ReadTooLarge` if it can never fit.
    pub(crate) fn add(&mut self, bytes: usize) -> Result<()> {
        self.own_bytes = self.own_bytes.saturating_add(bytes);
        if self.own_bytes > self.own_bytes_max {
            let max = self.own_bytes_max;
            return Err(Error::ReadTooLarge { max });
        }
        self.try_cover().ok_or(Error::MemoryLimit)
    }

    /// Like [`add`](Self::add), for `bytes` in the cache. Such bytes take further memory only if
    /// they leave the cache during the read, so they count as at most a quarter of the share.
    pub(crate) fn add_cached(&mut self, bytes: usize) -> Result<()> {
        self.cached_bytes = self.cached_bytes.saturating_add(bytes);
        self.add(0)
    }

    /// Returns whether the read is too large to go without a reservation.
    pub(crate) fn is_large(&self) -> bool {
        self.needed_bytes() > SMALL_BYTES
    }

    fn needed_bytes(&self) -> usize {
        self.own_bytes + self.cached_bytes.min(self.own_bytes_max / 4)
    }

    fn held_units(&self) -> usize {
        self.units.as_ref().map_or(0, |units| units.num_permits())
    }

    /// Takes the slot and the memory that the read lacks, if no other read is waiting for them.
    fn try_cover(&mut self) -> Option<()> {
        let Some(memory) = self.memory.as_ref().filter(|_| self.is_large()) else {
            return Some(());
        };
        if let (Some(slots), None) = (&self.slots, &self.slot) {
            self.slot = Some(slots.0.clone().try_acquire_owned().ok()?);
        }
        let needed = memory.reads.units_of(self.needed_bytes());
        let lacking = needed.saturating_sub(self.held_units()) as u32;
        let units = memory.reads.units.clone();
        let more = units.try_acquire_many_owned(lacking).ok()?;
        match &mut self.units {
            Some(units) => units.merge(more),
            None => self.units = Some(more),
        }
        Some(())
    }

    /// Forgets what the read has added, because it starts again. The memory stays reserved.
    pub(crate) fn restart(&mut self) {
        (self.own_bytes, self.cached_bytes) = (0, 0);
    }

    /// Gives up the memory, and waits for twice as much as the read has needed so far. The read must
    /// have dropped its results, and must then start again.
    ///
    /// # Errors
    ///
    /// Returns `MemoryLimit` if the wait takes too long.
    pub(crate) async fn wait(&mut self) -> Result<()> {
        let bytes = self.needed_bytes().saturating_mul(2);
        self.restart();
        self.wait_for(bytes).await
    }

    /// Like [`wait`](Self::wait), for a read that knows its size in advance.
    pub(crate) async fn wait_for(&mut self, bytes: usize) -> Result<()> {
        self.units = None;
        let memory = self.memory.as_ref().ok_or(Error::MemoryLimit)?;
        if let (Some(slots), None) = (&self.slots, &self.slot) {
            self.slot = slots.0.clone().acquire_owned().await.ok();
        }
        let (started, limit) = (Instant::now(), WAIT_MAX.saturating_sub(self.waited));
        let units = memory
            .reads
            .acquire(memory.reads.units_of(bytes), limit)
            .await;
        self.waited += started.elapsed();
        self.units = Some(units.ok_or_else(|| memory.reject("reads"))?);
        Ok(())
    }

    /// Gives up the memory that the finished read does not need.
    pub(crate) fn trim(&mut self) {
        let needed = self.needed_bytes().div_ceil(UNIT_BYTES);
        let surplus = self.held_units().saturating_sub(needed);
        drop(self.units.as_mut().and_then(|units| units.split(surplus)));
    }

    /// Waits until the read may request a page from the store.
    pub(crate) async fn page_permit(&self) -> Option<OwnedSemaphorePermit> {
        let pages = self.memory.as_ref()?.reads.pages.clone();
        pages.acquire_owned().await.ok()
    }
}
