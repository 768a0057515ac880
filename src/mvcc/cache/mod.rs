//! An in-memory cache of the live versions of keys at one revision.
//!
//! The cache holds *segments* of the keyspace. A segment has every key in its range, so it also
//! proves that a key is absent. Nothing is known about keys between segments. All changes are
//! applied in revision order, so the cache is never stale, and a read that falls within segments
//! does not touch the store. Eviction never loses data.
//!
//! Writes add the keys they touch, and store reads add what they find through a [`Fill`].
//!
//! A *blob* is a value that the store keeps separately from its key's *header*, which holds the
//! revisions, version, lease and blob ID. Only short blobs are cached. Over capacity, the CLOCK
//! algorithm visits the segments that were not read recently. It first drops their blobs, keeping
//! the headers, and then drops whole segments. Segments that keep changing without being read are
//! evicted earlier, so a server that only tails changes pays nothing for the cache.
//! Blobs are cached as they are stored, unless they are [listed repeatedly](Cache::keep_expanded).
//!
//! The cache also holds the number of keys in each *bucket* of the keyspace; see [`Counts`].
//! Buckets are independent of segments, and their counts survive eviction.

mod contents;
mod group;
mod prefix_index;
mod records;
mod segment;
mod snapshot;

pub(crate) use group::Caches;
#[cfg(test)]
pub(crate) use records::RECORDS_MAX;
pub(crate) use records::{LeaseCache, LeaseRecords, SessionCache, SessionRecords};
pub use snapshot::{Part, Snapshot};

use super::count::checkpoint::Checkpoint;
use super::count::{Count, Counts};
use super::keyspace::lookup::Item;
use crate::error::Result;
use crate::mvcc::keyspace::{Current, KeyRange, KeyTransition};
use crate::stats::Counter;
use bytes::Bytes;
use contents::{Contents, FillBuffer};
use parking_lot::RwLock;
use segment::{blob_bytes, size_bytes};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::Notify;

/// Maximum number of concurrent fills. Further reads do not add items.
const FILLS_MAX: usize = 64;
/// Maximum number of changes buffered for a fill before it is abandoned.
const FILL_CHANGES_MAX: usize = 16 * 1024;
/// Maximum size of those changes. A fill lasts as long as its client takes to read.
const FILL_BYTES_MAX: usize = 8 << 20;
/// A read of only keys stops adding items once their inline values have this size. Nobody has asked
/// for those values, and copying them would evict others. It is small in unit tests.
const UNWANTED_BYTES_MAX: usize = if cfg!(test) { 64 << 10 } else { 8 << 20 };

/// The live versions of keys at one revision. See the module documentation.
pub struct Cache {
    capacity_bytes: AtomicUsize,
    /// Key and range lookups served from the cache.
    hits: Counter,
    /// Key and range lookups that were not fully cached.
    misses: Counter,
    inner: RwLock<Contents>,
    /// Wakes the count loader when a bucket needs counting or splitting.
    pub recount_needed: Notify,
    /// Wakes the count loader to [read ahead](Self::take_read_ahead) after a miss.
    pub read_ahead_needed: Notify,
}

/// Which of the keys touched by a batch are cached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// All touched keys.
    All,
    /// Only keys in ranges that are already cached.
    Known,
    /// No keys, because their new values are not available. The cache drops all items and keeps
    /// only the counts.
    CountsOnly,
}

/// Cache size and hit statistics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Coverage {
    /// The capacity in bytes.
    pub capacity_bytes: usize,
    /// Bytes in use.
    pub bytes: usize,
    /// Number of cached segments.
    pub stretches: usize,
    /// Number of live keys in those segments.
    pub items: usize,
    /// Key and range lookups served from the cache.
    pub hits: u64,
    /// Key and range lookups that were not fully cached.
    pub misses: u64,
    /// Number of segments evicted for lack of capacity.
    pub forgotten: u64,
}

/// Adds the results of a store read to the cache.
///
/// Writes continue during the read. If it reads at revision 10 and the cache has reached 12 when
/// the results arrive, adding them as they are would make the cache stale. So the cache buffers the
/// changes to the range while the fill exists, and replays those of 11 and 12 over the results. A
/// fill must be created before its view is opened, so that no change is missed between the two.
pub struct Fill {
    cache: Arc<Cache>,
    /// `None` if the fill updates only the counts.
    id: Option<u64>,
    /// The bytes offered so far, by which the fill is limited to half the cache's capacity.
    added_bytes: AtomicUsize,
    /// The bytes of inline values offered so far, if the read returns only keys.
    unwanted_bytes: Option<AtomicUsize>,
}

impl Cache {
    /// Creates an empty cache. With a capacity of 0 it holds only counts.
    pub fn new(capacity_bytes: usize, revision: i64) -> Self {
        Self {
            capacity_bytes: capacity_bytes.into(),
            hits: Counter::default(),
            misses: Counter::default(),
            inner: RwLock::new(Contents {
                revision,
                segments: BTreeMap::new(),
                bytes: 0,
                blob_bytes: 0,
                fills: HashMap::new(),
                next_fill: 0,
                hand: Bytes::new(),
                read_ahead: None,
                evictions: 0,
                counts: Counts::new(revision),
            }),
            recount_needed: Notify::new(),
            read_ahead_needed: Notify::new(),
        }
    }

    fn capacity_bytes(&self) -> usize {
        self.capacity_bytes.load(Ordering::Relaxed)
    }

    fn used_bytes(&self) -> usize {
        self.inner.read().bytes
    }

    /// Changes the capacity of an enabled cache, which stays enabled, and evicts what no longer
    /// fits.
    fn resize(&self, bytes: usize) {
        if self.is_enabled() {
            self.capacity_bytes.store(bytes.max(1), Ordering::Relaxed);
        }
        if self.used_bytes() > bytes {
            self.inner.write().shrink(bytes);
        }
    }

    /// Returns the revision of the cached versions.
    pub(crate) fn revision(&self) -> i64 {
        self.inner.read().revision
    }

    /// Returns whether the cache can hold items.
    pub fn is_enabled(&self) -> bool {
        self.capacity_bytes() > 0
    }

    /// Returns whether the cache is so full that reading ahead would evict other keys. Blobs do not
    /// count, because they can be dropped without evicting their keys.
    pub fn is_nearly_full(&self) -> bool {
        let inner = self.inner.read();
        self.is_nearly_filled(inner.bytes - inner.blob_bytes)
    }

    /// Returns whether blobs can be read ahead without evicting anything.
    pub fn has_room_for_blobs(&self) -> bool {
        !self.is_nearly_filled(self.inner.read().bytes)
    }

    fn is_nearly_filled(&self, bytes: usize) -> bool {
        bytes >= self.capacity_bytes() / 4 * 3
    }

    /// Applies the changes between revisions `from` and `to`. The last change to a key wins, and
    /// every key creation and deletion must be included. If `from` is not the cache's revision, the
    /// cache is reset.
    pub fn apply(
        &self,
        from: i64,
        to: i64,
        changes: Vec<(Bytes, Option<Current>)>,
        transitions: Vec<KeyTransition>,
        admission: Admission,
    ) {
        let inner = &mut *self.inner.write();
        if from != inner.revision {
            inner.reset(to);
            self.recount_needed.notify_one();
            return;
        }

        let mut keys_in_large_buckets = Vec::new();
        for transition in transitions {
            let key = transition.key.clone();
            if inner.counts.record(transition) {
                keys_in_large_buckets.push(key);
            }
        }
        inner.counts.advance(to);

        match admission {
            Admission::CountsOnly => inner.clear_items(),
            _ if self.is_enabled() => inner.apply(to, changes, admission == Admission::All),
            _ => {}
        }
        inner.revision = to;

        // If the keys of an oversized bucket are cached, it is split here. Otherwise the count
        // loader has to read them from the store.
        for key in keys_in_large_buckets {
            if !inner.split_bucket(&key) {
                self.recount_needed.notify_one();
            }
        }
        inner.shrink(self.capacity_bytes());
    }

    /// Drops all items but keeps the key counts.
    pub fn clear_items(&self) {
        self.inner.write().clear_items();
    }

    /// Counts the keys from the bucket boundary `from` up to `end` at `revision`.
    pub fn count(&self, revision: i64, from: &Bytes, end: Option<&Bytes>) -> Count {
        self.inner.read().count_at(revision, from, end)
    }

    /// Returns the first bucket boundary in `from..=to`.
    pub fn boundary(&self, from: &[u8], to: &[u8]) -> Option<Bytes> {
        self.inner.read().counts.boundary(from, to).cloned()
    }

    /// See [`Counts::boundary_beyond`].
    pub(crate) fn boundary_beyond(&self, from: &[u8], keys: usize) -> Option<Bytes> {
        self.inner
            .read()
            .counts
            .boundary_beyond(from, keys)
            .cloned()
    }

    /// Returns a range that has not been counted.
    pub fn unknown(&self) -> Option<KeyRange> {
        self.inner.read().counts.unknown()
    }

    /// Returns the range of a bucket that should be split.
    pub fn large(&self) -> Option<KeyRange> {
        self.inner.read().counts.large()
    }

    /// Returns a checkpoint of the counts, if all buckets are counted.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        self.inner.read().counts.checkpoint()
    }

    /// Adopts a complete set of counts. Returns `false` if they are too old.
    pub fn adopt(&self, counts: &mut Counts) -> bool {
        self.inner.write().counts.adopt(counts)
    }

    /// Takes the range that follows the last key that missed, if any. A client that reads one key
    /// usually reads its neighbours too.
    pub fn take_read_ahead(&self) -> Option<KeyRange> {
        self.inner.write().read_ahead.take()
    }

    /// Returns the cache's revision and the total number of keys, if known.
    pub fn total(&self) -> (i64, Option<usize>) {
        let inner = self.inner.read();
        (inner.revision, inner.counts.total())
    }

    /// Looks up a key at `revision`. `None` is a cache miss, and `Some(None)` means that the key
    /// does not exist.
    ///
    /// # Errors
    ///
    /// Returns `ViewExpired` if the cache is no longer at `revision`.
    pub fn get(&self, key: &[u8], revision: i64) -> Result<Option<Option<Current>>> {
        let inner = self.inner.read();
        inner.check_at(revision)?;
        let lookup = inner.get(key);
        self.record_lookups(lookup.is_some().into(), lookup.is_none().into());
        Ok(lookup)
    }

    /// Returns the cache's revision and the version of `key`, unless the key or its value is not
    /// cached.
    pub fn newest(&self, key: &[u8]) -> Option<(i64, Option<Current>)> {
        let inner = self.inner.read();
        let version = inner.get(key)?;
        let lacks_value = version
            .as_ref()
            .is_some_and(|current| current.value.held().is_none());
        if lacks_value {
            return None;
        }
        self.record_lookups(1, 0);
        Some((inner.revision, version))
    }

    /// Looks up several keys, like [`get`](Self::get).
    pub fn get_many(&self, keys: &[Bytes], revision: i64) -> Result<Vec<Option<Option<Current>>>> {
        let inner = self.inner.read();
        inner.check_at(revision)?;
        let lookups: Vec<_> = keys.iter().map(|key| inner.get(key)).collect();
        let hits = lookups.iter().flatten().count();
        self.record_lookups(hits, lookups.len() - hits);
        Ok(lookups)
    }

    /// Returns a snapshot with at least the first `limit` items of a range, if the range is cached.
    /// The bytes of blobs may be missing.
    pub fn snapshot(&self, range: &KeyRange, limit: usize) -> Option<Snapshot> {
        let snapshot = self.inner.read().snapshot(range, limit);
        self.record_lookups(snapshot.is_some().into(), snapshot.is_none().into());
        snapshot
    }

    /// Returns a [`snapshot`](Self::snapshot) at `revision`.
    ///
    /// # Errors
    ///
    /// Returns `ViewExpired` if the cache is no longer at `revision`.
    pub fn snapshot_at(
        &self,
        range: &KeyRange,
        limit: usize,
        revision: i64,
    ) -> Result<Option<Snapshot>> {
        let inner = self.inner.read();
        inner.check_at(revision)?;
        let snapshot = inner.snapshot(range, limit);
        self.record_lookups(snapshot.is_some().into(), snapshot.is_none().into());
        Ok(snapshot)
    }

    /// Expands those blobs of a list's `items` that earlier lists have expanded too, and keeps them
    /// in that form. It does so only while half of the capacity is free, so that it evicts nothing.
    ///
    /// # Errors
    ///
    /// Fails if a blob is corrupt.
    pub(crate) fn keep_expanded(&self, items: &mut [Item]) -> Result<()> {
        let inner = self.inner.read();
        if inner.bytes >= self.capacity_bytes() / 2 {
            return Ok(());
        }
        let is_repeated = |(key, current): &&mut Item| {
            let segment = || inner.segment_of(key);
            current.value.is_compressed() && segment().is_some_and(|(_, it)| it.count_expansion())
        };
        let repeated = Vec::from_iter(items.iter_mut().filter(is_repeated));
        drop(inner);

        for item in repeated {
            item.1.value.expand()?;
            self.inner.write().add_blob(item);
        }
        Ok(())
    }

    fn record_lookups(&self, hits: usize, misses: usize) {
        for (counter, count) in [(&self.hits, hits), (&self.misses, misses)] {
            if count > 0 {
                counter.add(count as u64);
            }
        }
    }

    /// Returns the total number of lookups.
    pub fn lookups(&self) -> u64 {
        self.hits.get() + self.misses.get()
    }

    /// Returns size and hit statistics.
    pub fn coverage(&self) -> Coverage {
        let inner = self.inner.read();
        Coverage {
            capacity_bytes: self.capacity_bytes(),
            bytes: inner.bytes,
            stretches: inner.segments.len(),
            items: inner.segments.values().map(|segment| segment.count).sum(),
            hits: self.hits.get(),
            misses: self.misses.get(),
            forgotten: inner.evictions,
        }
    }

    /// Starts a fill of `range`. If too many fills are active, it updates only the counts.
    pub fn fill(self: &Arc<Self>, range: &KeyRange) -> Fill {
        if !self.is_enabled() {
            return self.fill_counts();
        }

        let mut inner = self.inner.write();
        // A client that has missed one key is likely to read the following ones too, so the count
        // loader is asked to read them ahead, unless that would evict other keys.
        if let KeyRange::Point(key) = range
            && !self.is_nearly_filled(inner.bytes - inner.blob_bytes)
            && let Some(gap) = inner.read_ahead_range(key)
        {
            inner.read_ahead = Some(gap);
            self.read_ahead_needed.notify_one();
        }

        if inner.fills.len() >= FILLS_MAX {
            return self.fill_counts();
        }
        let id = inner.next_fill;
        inner.next_fill += 1;
        let buffer = FillBuffer {
            range: range.clone(),
            since: inner.revision,
            changes: Vec::new(),
            bytes: 0,
        };
        inner.fills.insert(id, buffer);
        self.fill_as(Some(id))
    }

    /// Starts a fill that adds no keys. It updates the counts and adds the blobs of cached keys.
    pub fn fill_counts(self: &Arc<Self>) -> Fill {
        self.fill_as(None)
    }

    fn fill_as(self: &Arc<Self>, id: Option<u64>) -> Fill {
        Fill {
            cache: self.clone(),
            id,
            added_bytes: AtomicUsize::new(0),
            unwanted_bytes: None,
        }
    }
}

impl Fill {
    /// Returns whether this fill adds items as well as counts.
    pub fn adds_items(&self) -> bool {
        self.id.is_some()
    }

    /// Marks this as the fill of a read that returns no values.
    pub fn limit_values(&mut self) {
        self.unwanted_bytes = Some(AtomicUsize::new(0));
    }

    /// Counts the values of `items`, and returns whether too many unwanted ones came before them.
    fn exceeds_value_limit(&self, items: &[Item]) -> bool {
        let Some(unwanted_bytes) = &self.unwanted_bytes else {
            return false;
        };
        let values = items.iter().filter_map(|(_, item)| item.value.inline());
        let bytes = values.map(Bytes::len).sum();
        unwanted_bytes.fetch_add(bytes, Ordering::Relaxed) > UNWANTED_BYTES_MAX
    }

    /// Adds `items`, which are all live keys of `range` at `revision`. `range` must lie within the
    /// range that the fill was started with. A fill stops adding items at half the capacity, so
    /// that it cannot evict most of what other clients read.
    pub fn cover(&self, revision: i64, range: &KeyRange, items: &[Item]) {
        let capacity_bytes = self.cache.capacity_bytes();
        let inner = &mut *self.cache.inner.write();
        // A single key is not worth a bucket.
        if let KeyRange::Span(start, end) = range {
            inner.counts.cover(revision, start, end.as_ref(), items);
        }

        // A fill that updates only the counts has no buffer. Any other loses its buffer if that
        // overflows or the cache is cleared, and then cannot bring its items up to date.
        let Some(buffer) = self.id.and_then(|id| inner.fills.get(&id)) else {
            return;
        };
        let bytes: usize = items
            .iter()
            .map(|(key, current)| size_bytes(key, current))
            .sum();
        let is_full = self.added_bytes.fetch_add(bytes, Ordering::Relaxed) > capacity_bytes / 2;
        if is_full || self.exceeds_value_limit(items) {
            return;
        }

        // If the read is older than the fill, the changes between the two were not buffered. If it
        // is newer than the cache, its items would show changes that the other segments lack.
        if !(buffer.since..=inner.revision).contains(&revision) {
            return;
        }

        // The changes since the view's revision bring the items up to the cache's revision.
        let later_changes: Vec<_> = buffer
            .changes
            .iter()
            .filter(|change| change.revision > revision && range.contains(&change.key))
            .map(|change| (change.key.clone(), change.current.clone()))
            .collect();
        inner.cover(range, items);
        for (key, current) in later_changes {
            inner.set(key, current);
        }
        inner.shrink(capacity_bytes);
    }

    /// Fills in the unloaded blobs of `items` from the cache, which keeps them too. A blob never
    /// changes, so the revision of `items` does not matter.
    pub fn take_blobs(&self, items: &mut [Item]) {
        let inner = self.cache.inner.read();
        for (key, current) in items.iter_mut() {
            if let Some(blob) = current.value.unloaded()
                && let Some(Some(cached)) = inner.get(key)
                && cached.value.blob() == Some(blob)
            {
                current.value = cached.value;
            }
        }
    }

    /// Adds the loaded blobs of `items` to the keys that are cached with those blobs. A blob never
    /// changes, so the revision of `items` does not matter.
    pub fn add_blobs(&self, items: &[Item]) {
        let capacity_bytes = self.cache.capacity_bytes();
        let bytes = items.iter().map(|(_, current)| blob_bytes(current)).sum();
        if self.added_bytes.fetch_add(bytes, Ordering::Relaxed) >= capacity_bytes / 2 {
            return;
        }

        let inner = &mut *self.cache.inner.write();
        for item in items {
            inner.add_blob(item);
        }
        inner.shrink(capacity_bytes);
    }
}

impl Drop for Fill {
    fn drop(&mut self) {
        if let Some(id) = self.id {
            self.cache.inner.write().fills.remove(&id);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
