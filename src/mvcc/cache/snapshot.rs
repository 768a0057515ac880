//! An immutable snapshot of a cached range, held by a reader.

use crate::mvcc::keyspace::lookup::Item;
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
