//! A segment: the cached items of one contiguous key range.

use super::prefix_index::PrefixIndex;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, Value};
use bytes::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// Maximum number of items per segment before it is split. Small segments are cheap to copy on
/// write while a reader holds them, and large ones keep the segment count low.
pub(super) const SEGMENT_ITEMS_MAX: usize = 128;
/// Number of changes without a read after which a segment is evicted. For a full segment, that is
/// eight changes per item.
pub(super) const UNREAD_CHANGES_MAX: u32 = 8 * SEGMENT_ITEMS_MAX as u32;
/// Memory per item besides its key and value: handles, numbers, its prefix index entry and
/// allocator overhead.
const ITEM_OVERHEAD_BYTES: usize = 200;
/// Memory per cached blob besides its bytes.
const BLOB_OVERHEAD_BYTES: usize = 96;
/// Memory per segment besides its items and its start and end keys.
const SEGMENT_OVERHEAD_BYTES: usize = 320;

/// All live keys in one key range.
pub(super) struct Segment {
    /// The exclusive end of the range, or `None` if it is unbounded.
    pub(super) end: Option<Bytes>,
    pub(super) items: Arc<Vec<Item>>,
    prefix_index: PrefixIndex,
    /// A copy of `items.len()` that avoids a pointer dereference.
    pub(super) count: usize,
    pub(super) bytes: usize,
    /// The part of `bytes` that is freed by dropping the cached blobs.
    pub(super) blob_bytes: usize,
    /// Whether the segment was read since the CLOCK hand last passed it.
    pub(super) used: AtomicBool,
    /// Whether the segment was read since its last change.
    read: AtomicBool,
    /// Number of changes since the last read.
    unread_changes: u32,
    /// How many of its blobs lists have expanded.
    expansions: AtomicUsize,
}

impl Segment {
    pub(super) fn new(end: Option<Bytes>, items: Vec<Item>) -> Self {
        debug_assert!(
            items
                .iter()
                .map(|(key, _)| key)
                .chain(&end)
                .is_sorted_by(|key, next| key < next),
            "the keys of a segment must ascend and precede its end"
        );

        let item_bytes: usize = items
            .iter()
            .map(|(key, current)| size_bytes(key, current))
            .sum();
        Self {
            count: items.len(),
            bytes: overhead_bytes(end.as_ref()) + item_bytes,
            end,
            blob_bytes: items.iter().map(|(_, current)| blob_bytes(current)).sum(),
            prefix_index: PrefixIndex::of(&items),
            items: Arc::new(items),
            used: AtomicBool::new(false),
            read: AtomicBool::new(true),
            unread_changes: 0,
            expansions: AtomicUsize::new(0),
        }
    }

    pub(super) fn with_used(self, used: bool) -> Self {
        self.used.store(used, Ordering::Relaxed);
        self
    }

    /// Returns whether the segment ends after `key`.
    pub(super) fn reaches_beyond(&self, key: &[u8]) -> bool {
        self.end.as_ref().is_none_or(|end| key < end.as_ref())
    }

    /// Returns the index of `key`, or its insertion point as the error.
    pub(super) fn find(&self, key: &[u8]) -> Result<usize, usize> {
        self.prefix_index.find(&self.items, key)
    }

    /// Returns the number of keys before `key`.
    pub(super) fn lower_bound(&self, key: &[u8]) -> usize {
        self.find(key).unwrap_or_else(|index| index)
    }

    pub(super) fn mark_used(&self) {
        for mark in [&self.used, &self.read] {
            // Loading first avoids bouncing the cache line between readers.
            if !mark.load(Ordering::Relaxed) {
                mark.store(true, Ordering::Relaxed);
            }
        }
    }

    /// Returns whether the segment has changed so often since its last read that keeping it current
    /// costs more than reloading it.
    pub(super) fn changes_without_reads(&self) -> bool {
        self.unread_changes > UNREAD_CHANGES_MAX
    }

    /// Sets or deletes a key. A key and version being set must come from [`stored`].
    pub(super) fn set(&mut self, key: Bytes, current: Option<Current>) {
        let was_read = std::mem::take(self.read.get_mut());
        self.unread_changes = if was_read { 0 } else { self.unread_changes + 1 };

        let index = self.find(&key);
        let items = Arc::make_mut(&mut self.items);
        if let Ok(index) = index {
            self.bytes -= size_bytes(&key, &items[index].1);
            self.blob_bytes -= blob_bytes(&items[index].1);
        }
        if let Some(current) = &current {
            self.bytes += size_bytes(&key, current);
            self.blob_bytes += blob_bytes(current);
        }

        match (index, current) {
            (Ok(index), Some(current)) => items[index] = (key, current),
            (Ok(index), None) => {
                items.remove(index);
                self.prefix_index.remove(index);
            }
            (Err(index), Some(current)) => {
                items.insert(index, (key, current));
                self.prefix_index.insert(index, items);
            }
            (Err(_), None) => {}
        }
        self.count = items.len();
        debug_assert!(
            self.count > 0 || self.bytes == overhead_bytes(self.end.as_ref()),
            "an empty segment must count only its overhead"
        );
    }

    /// Counts a blob that a list is about to expand. Returns whether lists have already expanded as
    /// many as the segment has keys, which takes one whole list at least.
    pub(super) fn count_expansion(&self) -> bool {
        self.expansions.fetch_add(1, Ordering::Relaxed) >= self.count
    }

    /// Caches the blob of `loaded`, if that blob is the key's value, and is not cached or is now
    /// expanded. Returns the bytes added.
    pub(super) fn add_blob(&mut self, key: &[u8], loaded: &Current) -> usize {
        let Ok(index) = self.find(key) else {
            return 0;
        };
        let (_, cached) = &self.items[index];
        let added = blob_bytes(loaded).saturating_sub(blob_bytes(cached));
        // The key may have been overwritten with another blob since `loaded` was read.
        if added == 0 || cached.value.blob() != loaded.value.blob() {
            return 0;
        }

        let (_, cached) = &mut Arc::make_mut(&mut self.items)[index];
        cached.value = loaded.value.detached();
        self.bytes += added;
        self.blob_bytes += added;
        added
    }

    /// Drops the bytes of all blobs, and returns the bytes freed.
    pub(super) fn drop_blobs(&mut self) -> usize {
        for (_, current) in Arc::make_mut(&mut self.items) {
            if let Value::Fresh(fresh) = &current.value {
                current.value = Value::Blob(fresh.0);
            }
        }
        self.bytes -= self.blob_bytes;
        std::mem::take(&mut self.blob_bytes)
    }
}

/// Returns a segment's memory use besides its items, assuming that its start key is about as long
/// as its end key.
pub(super) fn overhead_bytes(end: Option<&Bytes>) -> usize {
    SEGMENT_OVERHEAD_BYTES + 2 * end.map_or(0, Bytes::len)
}

/// Returns whether the value is a blob that is too long to be cached.
pub(super) fn is_long_blob(current: &Current) -> bool {
    current.value.blob().is_some_and(|blob| !blob.is_short())
}

/// Returns the memory used by the bytes of a cached blob.
pub(super) fn blob_bytes(current: &Current) -> usize {
    match &current.value {
        Value::Fresh(fresh) if fresh.0.is_short() => fresh.1.len() + BLOB_OVERHEAD_BYTES,
        _ => 0,
    }
}

/// Returns the memory that one item uses in the cache.
pub(super) fn size_bytes(key: &[u8], current: &Current) -> usize {
    let inline = current.value.inline().map_or(0, Bytes::len);
    key.len() + inline + blob_bytes(current) + ITEM_OVERHEAD_BYTES
}

/// Copies a key and its value, to avoid pinning the larger buffer of a request or store page. An
/// inline value shares the key's allocation, because the two are usually read together.
pub(super) fn stored(key: &[u8], current: Current) -> Item {
    let (key, value) = match &current.value {
        Value::Inline(inline) => {
            let mut buffer = Bytes::from([key, inline].concat());
            (buffer.split_to(key.len()), Value::Inline(buffer))
        }
        blob => (Bytes::copy_from_slice(key), blob.detached()),
    };
    (key, Current { value, ..current })
}
