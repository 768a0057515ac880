//! A segment: the cached items of one contiguous key range.

use super::prefix_index::PrefixIndex;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, Value};
use bytes::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Maximum number of items per segment before it is split. Small segments are cheap to copy on
/// write while a reader holds them, and large ones keep the segment count low.
pub(super) const SEGMENT_ITEMS_MAX: usize = 128;
/// Number of changes without a read after which a segment is evicted: several per item.
pub(super) const UNREAD_CHANGES_MAX: u32 = 8 * SEGMENT_ITEMS_MAX as u32;
/// Memory per item besides its key and value: handles, numbers, its prefix index entry and
/// allocator overhead.
const ITEM_OVERHEAD_BYTES: usize = 200;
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
    /// Whether any value is not inline.
    pub(super) has_blobs: bool,
    /// Whether the segment was read since the CLOCK hand last passed it.
    pub(super) used: AtomicBool,
    /// Whether the segment was read since its last change.
    read: AtomicBool,
    /// Number of changes since the last read.
    unread_changes: u32,
}

impl Segment {
    pub(super) fn new(end: Option<Bytes>, items: Vec<Item>) -> Self {
        let item_bytes: usize = items
            .iter()
            .map(|(key, current)| size_bytes(key, current))
            .sum();
        Self {
            count: items.len(),
            bytes: overhead_bytes(end.as_ref()) + item_bytes,
            end,
            has_blobs: items.iter().any(|(_, current)| is_blob(current)),
            prefix_index: PrefixIndex::of(&items),
            items: Arc::new(items),
            used: AtomicBool::new(false),
            read: AtomicBool::new(true),
            unread_changes: 0,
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

    /// Returns whether keeping the segment current costs more than reloading it.
    pub(super) fn is_idle(&self) -> bool {
        self.unread_changes > UNREAD_CHANGES_MAX
    }

    /// Sets or deletes a key. A key and version being set must come from [`stored`].
    pub(super) fn set(&mut self, key: Bytes, current: Option<Current>) {
        self.unread_changes = match std::mem::take(self.read.get_mut()) {
            true => 0,
            false => self.unread_changes + 1,
        };
        let index = self.find(&key);
        let items = Arc::make_mut(&mut self.items);
        if let Ok(index) = index {
            self.bytes -= size_bytes(&key, &items[index].1);
        }
        if let Some(current) = &current {
            self.bytes += size_bytes(&key, current);
            self.has_blobs |= is_blob(current);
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
    }
}

/// Returns a segment's memory use besides its items, assuming that its start key is about as long
/// as its end key.
pub(super) fn overhead_bytes(end: Option<&Bytes>) -> usize {
    SEGMENT_OVERHEAD_BYTES + 2 * end.map_or(0, Bytes::len)
}

pub(super) fn is_blob(current: &Current) -> bool {
    current.value.inline().is_none()
}

pub(super) fn size_bytes(key: &[u8], current: &Current) -> usize {
    let value = current.value.inline().map_or(0, Bytes::len);
    key.len() + value + ITEM_OVERHEAD_BYTES
}

/// Copies a key and its value into one new allocation. The copy avoids pinning the larger buffer of
/// a request or store page, and keeps the two adjacent because they are usually read together.
pub(super) fn stored(key: &[u8], current: Current) -> Item {
    let inline = current.value.inline().map_or(&[][..], AsRef::as_ref);
    let own = Bytes::from([key, inline].concat());
    let inline = || Value::Inline(own.slice(key.len()..));
    let value = current.value.blob().map_or_else(inline, Value::Blob);
    (own.slice(..key.len()), Current { value, ..current })
}
