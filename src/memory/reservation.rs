//! The memory of one read.
//!
//! A read learns its size only as it proceeds, so it reserves memory in steps. If a step fails, the
//! read drops what it has, waits for a larger reservation and starts again. No read waits while it
//! holds memory, so two reads cannot each wait for the memory that the other holds.
//!
//! For example, a read that fails to grow to 3 MiB releases everything and waits in line for 6 MiB.
//! Asking for twice as much keeps the number of restarts low. When the read has finished, it gives
//! back what it has not used, and keeps the rest until its response has been sent.

use super::threads::Builders;
use super::{Memory, Share};
use crate::error::{Error, Result};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::sync::{Mutex, Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

/// A read of up to this size reserves nothing, and so never waits for other reads.
const SMALL_BYTES: usize = 128 << 10;
/// A read reserves memory in multiples of this size.
const UNIT_BYTES: usize = 16 << 10;
/// How long a read waits for memory in all. Responses that their clients do not read are aborted
/// sooner.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// How often the first read in line checks whether another share has left it memory.
const RECHECK_INTERVAL: Duration = Duration::from_millis(50);
/// The number of large reads of one connection that may hold memory or wait for it.
const SLOTS: usize = 8;
/// The number of store pages that long reads may request at once. A page is in memory before its
/// size is known.
const PAGES_MAX: usize = 32;

/// The reads of a server that wait for memory.
#[derive(Debug)]
pub(super) struct Reads {
    /// The first read in line holds this lock, which is granted in order of arrival.
    line: Mutex<()>,
    waiters: AtomicUsize,
    /// Is notified when a read gives up memory.
    freed: Notify,
    pages: Arc<Semaphore>,
}

impl Default for Reads {
    fn default() -> Self {
        Self {
            line: Mutex::default(),
            waiters: AtomicUsize::new(0),
            freed: Notify::new(),
            pages: Arc::new(Semaphore::new(PAGES_MAX)),
        }
    }
}

impl Reads {
    pub(super) fn has_waiters(&self) -> bool {
        self.waiters.load(Relaxed) > 0
    }
}

impl Memory {
    /// Waits until a long read may request a page from the store.
    pub(crate) async fn page_permit(&self) -> Option<OwnedSemaphorePermit> {
        self.reads.pages.clone().acquire_owned().await.ok()
    }

    /// Takes `bytes` for a read if they are free.
    fn try_take_for_read(&self, bytes: usize) -> bool {
        let limit = self.limit_bytes(Share::Reads);
        let take = |used: usize| Some(used + bytes).filter(|total| *total <= limit);
        let tally = self.tally(Share::Reads);
        tally.try_update(Relaxed, Relaxed, take).is_ok()
    }

    /// Waits in line for `wanted` bytes, and returns the bytes taken. If `wanted` exceeds the limit
    /// of the share, this takes the whole share instead, but never less than `needed`.
    async fn take_for_read(&self, needed: usize, wanted: usize) -> usize {
        /// Removes this read from the count of waiters, also if its future is dropped.
        struct Waiter<'a>(&'a AtomicUsize);
        impl Drop for Waiter<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Relaxed);
            }
        }

        self.reads.waiters.fetch_add(1, Relaxed);
        let _waiter = Waiter(&self.reads.waiters);
        let _first_in_line = self.reads.line.lock().await;
        loop {
            let bytes = wanted.min(self.limit_bytes(Share::Reads)).max(needed);
            if self.try_take_for_read(bytes) {
                return bytes;
            }
            let _ = timeout(RECHECK_INTERVAL, self.reads.freed.notified()).await;
        }
    }
}

/// The slots of one connection in the queue for memory. Its further large reads wait for a slot, so
/// that they do not get ahead of the reads of other connections.
#[derive(Debug, Clone)]
pub(crate) struct ReadSlots(Arc<Semaphore>);

impl Default for ReadSlots {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(SLOTS)))
    }
}

/// A response, with its memory if it is that of a large read. The memory must be kept until the
/// response has been sent.
pub(crate) type Held<T> = (T, Option<Arc<Reservation>>);

/// The memory that one read holds until this value is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    /// `None` for a read that only has a size limit.
    memory: Option<Arc<Memory>>,
    /// The slots of the read's connection, if it has one.
    slots: Option<ReadSlots>,
    /// The slot that the read occupies once it is large.
    slot: Option<OwnedSemaphorePermit>,
    /// The bytes that have been taken from the share for reads.
    held_bytes: usize,
    /// The bytes that the read has added so far, apart from those in the cache.
    own_bytes: usize,
    /// The limit on `own_bytes`, beyond which the read fails with `ReadTooLarge`.
    own_bytes_max: usize,
    /// The bytes that the read shares with the cache.
    cached_bytes: usize,
    /// How long the read has waited for memory.
    waited: Duration,
    /// Kept only to be dropped, which makes idle threads release the memory of a large response.
    _builders: Option<Builders>,
}

impl Reservation {
    /// Creates an empty reservation for a read on the connection that has `slots`.
    pub(crate) fn new(memory: &Arc<Memory>, slots: Option<ReadSlots>) -> Self {
        let mut reservation = Self::up_to(memory.pool_bytes());
        reservation.memory = Some(memory.clone());
        reservation.slots = slots;
        reservation
    }

    /// Creates a reservation for a read that must not wait. It takes nothing from the share.
    pub(crate) fn up_to(own_bytes_max: usize) -> Self {
        Self {
            memory: None,
            slots: None,
            slot: None,
            held_bytes: 0,
            own_bytes: 0,
            own_bytes_max,
            cached_bytes: 0,
            waited: Duration::ZERO,
            _builders: None,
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

        if !self.try_reserve_needed() {
            return Err(Error::MemoryLimit);
        }
        Ok(())
    }

    /// Like [`add`](Self::add), for `bytes` in the cache. Such bytes take further memory only if
    /// they leave the cache during the read, so they count as at most a twelfth of the pool.
    pub(crate) fn add_cached(&mut self, bytes: usize) -> Result<()> {
        self.cached_bytes = self.cached_bytes.saturating_add(bytes);
        self.add(0)
    }

    /// Returns the most that the read could ever reserve.
    pub(crate) fn bytes_max(&self) -> usize {
        self.own_bytes_max
    }

    /// Returns whether the read is too large to go without a reservation.
    pub(crate) fn is_large(&self) -> bool {
        self.needed_bytes() > SMALL_BYTES
    }

    fn needed_bytes(&self) -> usize {
        self.own_bytes + self.cached_bytes.min(self.own_bytes_max / 12)
    }

    /// Gives up all memory beyond `bytes`.
    fn shrink_to(&mut self, bytes: usize) {
        let surplus = self.held_bytes.saturating_sub(bytes);
        if surplus > 0
            && let Some(memory) = &self.memory
        {
            self.held_bytes = bytes;
            memory.give_back(Share::Reads, surplus);
            memory.reads.freed.notify_one();
        }
    }

    /// Reserves what the read needs so far, if that is possible without waiting.
    fn try_reserve_needed(&mut self) -> bool {
        let Some(memory) = &self.memory else {
            return true;
        };
        if !self.is_large() {
            return true;
        }

        if let (Some(slots), None) = (&self.slots, &self.slot) {
            let Ok(slot) = slots.0.clone().try_acquire_owned() else {
                return false;
            };
            self.slot = Some(slot);
        }

        let lacking = self.needed_bytes().saturating_sub(self.held_bytes);
        if lacking > 0 {
            let more = lacking.next_multiple_of(UNIT_BYTES);
            // This read must not overtake those that are already waiting.
            if memory.reads.has_waiters() || !memory.try_take_for_read(more) {
                return false;
            }
            self.held_bytes += more;
        }
        true
    }

    /// Forgets what the read has added, because it starts again. The memory stays reserved.
    pub(crate) fn restart(&mut self) {
        self.own_bytes = 0;
        self.cached_bytes = 0;
    }

    /// Gives up the memory, and waits for twice as much as the read has needed so far. The read
    /// must have dropped its results, and must then start again.
    ///
    /// # Errors
    ///
    /// Returns `MemoryLimit` if the wait takes too long.
    pub(crate) async fn wait(&mut self) -> Result<()> {
        let bytes = self.needed_bytes();
        self.restart();
        self.release_and_wait(bytes, bytes.saturating_mul(2)).await
    }

    /// Like [`wait`](Self::wait), for a read that knows its size in advance.
    pub(crate) async fn wait_for(&mut self, bytes: usize) -> Result<()> {
        self.release_and_wait(0, bytes).await
    }

    /// Releases the memory, and waits for a slot and then for `needed` to `wanted` bytes.
    async fn release_and_wait(&mut self, needed: usize, wanted: usize) -> Result<()> {
        self.shrink_to(0);
        let memory = self.memory.as_ref().ok_or(Error::MemoryLimit)?;
        debug_assert_eq!(
            self.held_bytes, 0,
            "a read must not hold memory while it waits"
        );

        if let (Some(slots), None) = (&self.slots, &self.slot) {
            self.slot = slots.0.clone().acquire_owned().await.ok();
        }

        let started = Instant::now();
        let limit = WAIT_MAX.saturating_sub(self.waited);
        let taken = timeout(limit, memory.take_for_read(needed, wanted)).await;
        self.waited += started.elapsed();
        self.held_bytes = taken.map_err(|_| memory.reject(Share::Reads))?;
        Ok(())
    }

    /// Handles the `error` of a failed read. If the read has lacked memory, this waits for more,
    /// and `Ok` means that the read must start again. Any other error is returned as it is.
    pub(crate) async fn wait_after(&mut self, error: Error) -> Result<()> {
        match error {
            Error::MemoryLimit => self.wait().await,
            error => Err(error),
        }
    }

    /// Gives up the memory that the finished read does not need.
    pub(crate) fn trim(&mut self) {
        self.shrink_to(self.needed_bytes());
        self._builders = self
            .memory
            .as_ref()
            .and_then(|memory| memory.builders(self.own_bytes));
    }

    /// Pairs the finished read's `response` with the memory that it needs.
    pub(crate) fn hold<T>(mut self, response: T) -> Held<T> {
        self.trim();
        (response, self.is_large().then(|| Arc::new(self)))
    }

    /// Waits until the read may request a page from the store.
    pub(crate) async fn page_permit(&self) -> Option<OwnedSemaphorePermit> {
        self.memory.as_ref()?.page_permit().await
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}
