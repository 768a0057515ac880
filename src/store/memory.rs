//! An in-memory store.
//!
//! The map is a persistent data structure: a clone shares its nodes with the original, so a
//! snapshot costs one reference count and never blocks the writer.

use super::{
    ApplyError, Batch, ChangeNotifier, Direction, Leadership, Limits, Op, Page, PageLimit,
    StoreError, Usage, closed, page,
};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use imbl::OrdMap;
use parking_lot::Mutex;
use std::ops::Bound;
use std::sync::Arc;
use tokio::sync::watch;

/// The same limits as the local store, so that whatever passes in tests also works on disk.
const LIMITS: Limits = super::local::LIMITS;

/// An in-memory store. Clones are cheap and share the same store.
#[derive(Clone)]
pub struct Memory(Arc<Shared>);

struct Shared {
    /// `None` once closed.
    state: Mutex<Option<State>>,
    changes: ChangeNotifier,
    leadership: watch::Sender<Leadership>,
    limits: Limits,
    is_shared: bool,
}

#[derive(Clone, Default)]
struct State {
    map: OrdMap<Bytes, Bytes>,
    /// Total size of all keys and values.
    bytes: u64,
}

impl State {
    fn set(&mut self, key: Bytes, value: Bytes) {
        self.bytes += (key.len() + value.len()) as u64;
        let key_bytes = key.len();
        if let Some(old) = self.map.insert(key, value) {
            self.bytes -= (key_bytes + old.len()) as u64;
        }
    }

    fn clear(&mut self, key: &[u8]) {
        if let Some(old) = self.map.remove(key) {
            self.bytes -= (key.len() + old.len()) as u64;
        }
    }

    fn clear_range(&mut self, start: &Bytes, end: &Bytes) {
        if start >= end {
            return;
        }
        let range = self.map.range::<_, Bytes>(start..end);
        let keys: Vec<Bytes> = range.map(|(key, _)| key.clone()).collect();
        for key in keys {
            self.clear(&key);
        }
    }
}

impl Default for Memory {
    fn default() -> Self {
        Self::new()
    }
}

impl Memory {
    /// Creates an empty store.
    pub fn new() -> Self {
        Self::with(LIMITS, false)
    }

    /// Creates an empty store with the given batch limits.
    #[cfg(test)]
    pub fn with_limits(limits: Limits) -> Self {
        Self::with(limits, false)
    }

    /// Creates an empty store with FoundationDB's limits, whose clones simulate separate servers.
    #[cfg(test)]
    pub fn shared() -> Self {
        Self::with(super::fdb::LIMITS, true)
    }

    /// Like [`shared`](Self::shared), with the given batch limits.
    #[cfg(test)]
    pub(crate) fn shared_with_limits(limits: Limits) -> Self {
        Self::with(limits, true)
    }

    fn with(limits: Limits, is_shared: bool) -> Self {
        Self(Arc::new(Shared {
            state: Mutex::new(Some(State::default())),
            changes: ChangeNotifier::default(),
            leadership: watch::Sender::new(Leadership::alone(1)),
            limits,
            is_shared,
        }))
    }

    /// Returns a snapshot.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed.
    pub fn view(&self) -> Result<MemoryView, StoreError> {
        let state = self.0.state.lock();
        let state = state.as_ref().ok_or_else(|| StoreError::Fatal(closed()))?;
        Ok(MemoryView(state.map.clone()))
    }

    /// Applies a batch.
    ///
    /// # Errors
    ///
    /// Fails if the batch is too large, its guard does not hold or the store is closed.
    pub fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.0.limits.check(&batch)?;
        let mut state = self.0.state.lock();
        let state = state.as_mut().ok_or_else(|| ApplyError::Fatal(closed()))?;
        if let Some(guard) = &batch.guard
            && state.map.get(&guard.key) != guard.expected.as_ref()
        {
            return Err(ApplyError::Conflict);
        }

        for op in batch.ops {
            match op {
                Op::Set(key, value) => state.set(key, value),
                Op::Clear(key) => state.clear(&key),
                Op::ClearRange(start, end) => state.clear_range(&start, &end),
            }
        }
        self.0.changes.notify();
        Ok(())
    }

    /// Completes after the next batch, whichever keys it writes.
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.0.changes.next()
    }

    /// Returns the leadership, which this server always holds.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.0.leadership.subscribe()
    }

    /// Returns whether clones may act as separate servers.
    pub fn is_shared(&self) -> bool {
        self.0.is_shared
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        self.0.limits
    }

    /// Returns the total size of all keys and values.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed.
    pub fn usage(&self) -> Result<Usage, StoreError> {
        let state = self.0.state.lock();
        let state = state.as_ref().ok_or_else(|| StoreError::Fatal(closed()))?;
        Ok(Usage {
            allocated_bytes: state.bytes,
            live_bytes: state.bytes,
        })
    }

    /// Closes the store and frees all data that no view references.
    pub fn close(&self) {
        *self.0.state.lock() = None;
        self.0.changes.notify();
    }
}

/// A snapshot of a [`Memory`].
#[derive(Clone)]
pub struct MemoryView(OrdMap<Bytes, Bytes>);

impl MemoryView {
    /// Returns the value of a key.
    pub fn get(&self, key: &[u8]) -> Option<Bytes> {
        self.0.get(key).cloned()
    }

    /// Returns one page of the keys in `[start, end)`.
    ///
    /// # Errors
    ///
    /// Never fails. The signature matches the other views.
    pub fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        if start >= end {
            return Ok(Page::default());
        }
        let range = self
            .0
            .range::<_, [u8]>((Bound::Included(start), Bound::Excluded(end)));
        let item = |(key, value): (&Bytes, &Bytes)| Ok((key.clone(), value.clone()));
        page(range.map(item), limit, direction)
    }
}
