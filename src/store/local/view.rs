//! Reads a snapshot of a store on disk.

mod waiting;

pub(in crate::store) use waiting::Waiting;

use super::tree::Snapshot;
use super::{Engine, LIMITS, Shared};
use crate::store::directory::appended;
use crate::store::{Direction, Page, PageLimit, RemoteView, StoreError, collect};
use bytes::Bytes;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Truncates a range bound to the length that the engine accepts. The result is still longer than
/// any key, so the range is unchanged.
fn bound(key: &[u8]) -> &[u8] {
    &key[..key.len().min(LIMITS.key_bytes + 1)]
}

fn get(engine: &Engine, snapshot: &Snapshot, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
    // No such key can exist, and the engine does not accept one this long.
    if key.len() > LIMITS.key_bytes {
        return Ok(None);
    }
    snapshot.get(key).map_err(|error| engine.read_error(&error))
}

/// A snapshot of a [`Local`](super::Local).
#[derive(Clone)]
pub struct LocalView {
    shared: Arc<Shared>,
    source: Source,
    waiting: Waiting,
}

#[derive(Clone)]
enum Source {
    /// A snapshot of this store.
    Own {
        snapshot: Arc<Snapshot>,
        /// How often the engine had been replaced when the snapshot was taken. The view expires at
        /// the next replacement.
        generation: u64,
    },
    /// A view of another member. Only [`View`](crate::store::View) can read this, because its reads
    /// are asynchronous.
    Remote {
        view: Arc<dyn RemoteView>,
        /// The time limit for an attempt to read this member's own disk instead.
        wait_max: Duration,
    },
}

impl LocalView {
    pub(in crate::store) fn of_remote(
        shared: &Arc<Shared>,
        view: Arc<dyn RemoteView>,
        wait_max: Duration,
    ) -> Self {
        Self {
            shared: shared.clone(),
            source: Source::Remote { view, wait_max },
            waiting: Waiting::Blocks,
        }
    }

    pub(in crate::store) fn remote(&self) -> Option<&dyn RemoteView> {
        match &self.source {
            Source::Own { .. } => None,
            Source::Remote { view, .. } => Some(&**view),
        }
    }

    /// Returns whether the disk has enough free space for the writes made while this view is open.
    pub(in crate::store) fn has_disk_space(&self) -> bool {
        self.shared.has_disk_for(0)
    }

    /// Describes the corruption that the store has found in its files, if any.
    pub(in crate::store) fn corruption(&self) -> Option<String> {
        self.shared.corruption()
    }

    /// Returns a view of all committed changes.
    pub(in crate::store) fn of(shared: &Arc<Shared>) -> Result<Self, StoreError> {
        shared.read(|engine| {
            Ok(Self {
                shared: shared.clone(),
                source: Source::Own {
                    snapshot: engine.snapshot(),
                    generation: shared.generation.load(Ordering::Relaxed),
                },
                waiting: Waiting::Blocks,
            })
        })
    }

    /// Runs a short read, unless the engine has been replaced.
    fn read<T>(
        &self,
        read: impl FnOnce(&Engine, &Snapshot) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        self.shared.read(|engine| {
            let current = self.shared.generation.load(Ordering::Relaxed);
            match &self.source {
                Source::Own {
                    snapshot,
                    generation,
                } if *generation == current => read(engine, snapshot),
                _ => Err(StoreError::ViewExpired),
            }
        })
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired, the store is closed or the disk read fails.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.read(|engine, snapshot| {
            let _timed = self.shared.reads.begin();
            get(engine, snapshot, key)
        })
    }

    fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        self.read(|engine, snapshot| {
            let _timed = self.shared.reads.begin();
            keys.iter().map(|key| get(engine, snapshot, key)).collect()
        })
    }

    /// Returns one page of the keys in `[start, end)`.
    ///
    /// # Errors
    ///
    /// Fails as [`get`](Self::get) does.
    pub fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        let start = bound(start);
        let end = bound(end);
        if start >= end {
            return Ok(Page::default());
        }
        let range = (Bound::Included(start), Bound::Excluded(end));
        self.page(range, limit, direction)
    }

    /// Returns one page of all keys after `key`, including the engine's internal keys.
    pub(in crate::store) fn after(&self, key: &[u8], limit: PageLimit) -> Result<Page, StoreError> {
        let start = Bound::Excluded(bound(key));
        // A scan without an end opens both trees, and skips the tombstones before the next key of
        // each. After a compaction, every page would skip the whole history again. So first try a
        // scan that stops at the next boundary of the appended keys, which usually fills the page.
        let mut boundaries = appended(key).into_iter().flat_map(<[_; 2]>::from);
        if let Some(end) = boundaries.find(|end| key < &end[..]) {
            let page = self.page((start, Bound::Excluded(&end)), limit, Direction::Forward)?;
            if page.more {
                return Ok(page);
            }
        }

        self.page((start, Bound::Unbounded), limit, Direction::Forward)
    }

    fn page(
        &self,
        range: (Bound<&[u8]>, Bound<&[u8]>),
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        self.read(|engine, snapshot| {
            let _timed = self.shared.reads.begin();
            let items = snapshot.range(range, direction);
            let items = items.map(|item| item.map_err(|error| engine.read_error(&error)));
            collect(items, limit)
        })
    }
}
