//! An immutable snapshot of a cached range, held by a reader.

use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, Value};
use std::collections::VecDeque;
use std::sync::Arc;

/// A range at one revision.
pub struct Snapshot {
    /// The revision of the snapshot.
    pub revision: i64,
    /// Number of live keys in the range.
    pub count: usize,
    /// The leading items in key order: those requested, and possibly a few more.
    pub parts: VecDeque<Part>,
}

/// A slice of a segment's items.
#[derive(Clone)]
pub struct Part {
    pub(super) segment: Arc<Vec<Item>>,
    /// The index of the first item.
    pub from: usize,
    /// The index after the last item.
    pub to: usize,
}

impl Part {
    /// Creates a part that spans all items of a segment.
    pub fn of(segment: Arc<Vec<Item>>) -> Self {
        let to = segment.len();
        Self {
            segment,
            from: 0,
            to,
        }
    }

    /// Returns the items in this part.
    pub fn items(&self) -> &[Item] {
        &self.segment[self.from..self.to]
    }
}

impl Snapshot {
    /// Creates a snapshot of a single key.
    pub fn point(revision: i64, found: Option<Item>) -> Self {
        let items: Vec<_> = found.into_iter().collect();
        let count = items.len();
        Self {
            revision,
            count,
            parts: VecDeque::from([Part::of(Arc::new(items))]),
        }
    }

    /// Returns whether the values of all items are in memory.
    pub fn has_values(&self) -> bool {
        let mut items = self.parts.iter().flat_map(Part::items);
        items.all(|(_, current)| current.value.held().is_some())
    }

    /// Drops the items before `start`. Returns up to `limit` of the others without the bytes of their
    /// blobs, and whether the range has more. Returns `None` if the snapshot lacks the next item.
    pub(crate) fn headers_from(&mut self, start: &[u8], limit: usize) -> Option<(Vec<Item>, bool)> {
        while let Some(part) = self.parts.front_mut() {
            let skipped = part.items().partition_point(|(key, _)| &key[..] < start);
            part.from += skipped;
            self.count = self.count.saturating_sub(skipped);
            if part.from < part.to {
                break;
            }
            self.parts.pop_front();
        }

        let header = |(key, current): &Item| {
            let blob = current.value.blob();
            let value = blob.map_or_else(|| current.value.clone(), Value::Blob);
            (key.clone(), Current { value, ..*current })
        };
        let items = self.parts.iter().flat_map(Part::items);
        let items = Vec::from_iter(items.take(limit).map(header));
        if items.is_empty() {
            return None;
        }
        let more = items.len() < self.count;
        Some((items, more))
    }

    /// Returns the next items in key order and whether there are more.
    pub fn next_page(&mut self) -> (Vec<Item>, bool) {
        while let Some(part) = self.parts.pop_front() {
            let more = !self.parts.is_empty();
            if part.from < part.to || !more {
                return (part.items().to_vec(), more);
            }
        }
        (Vec::new(), false)
    }
}
