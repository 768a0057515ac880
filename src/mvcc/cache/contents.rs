//! The cache's data, accessed under its lock. The parent module defines the terms.
//!
//! Segments never overlap, but there may be gaps between them, about which nothing is known. A
//! range is cached only if each of its segments starts exactly where the previous one ends. The
//! functions that walk over a range check this with `expected_start`, and give up at the first gap.

use super::segment::{SEGMENT_ITEMS_MAX, Segment, is_long_blob, size_bytes, stored};
use super::snapshot::{Part, Snapshot};
use super::{FILL_BYTES_MAX, FILL_CHANGES_MAX};
use crate::error::Result;
use crate::mvcc::count::{Count, Counts};
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, KeyRange, successor};
use crate::store::StoreError;
use bytes::Bytes;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Maximum number of single-key segments that a read-ahead may span: about as many keys as it is
/// likely to read.
const SCATTERED_MAX: usize = 256;

/// Blobs are evicted before segments until they use at most 1/N of the capacity.
const BLOB_SHARE_DIVISOR: usize = 8;

/// The cached segments and key counts. See the parent module.
pub(super) struct Contents {
    pub revision: i64,
    /// Segments by start key.
    pub segments: BTreeMap<Bytes, Segment>,
    pub bytes: usize,
    /// The part of `bytes` that cached blobs use.
    pub blob_bytes: usize,
    /// The buffers of the active fills, by fill ID.
    pub fills: HashMap<u64, FillBuffer>,
    /// The ID of the next fill.
    pub next_fill: u64,
    /// The CLOCK hand: the key at which eviction resumes.
    pub hand: Bytes,
    /// The range to read ahead, which follows the last key that missed.
    pub read_ahead: Option<KeyRange>,
    /// Number of segments evicted for lack of capacity.
    pub evictions: u64,
    pub counts: Counts,
}

/// The changes to a range since its fill began, in order.
pub(super) struct FillBuffer {
    pub range: KeyRange,
    /// The cache's revision when the fill began.
    pub since: i64,
    pub changes: Vec<BufferedChange>,
    /// The approximate size of `changes`.
    pub bytes: usize,
}

/// A change to one key during a fill.
pub(super) struct BufferedChange {
    /// The revision that the cache reached with the batch of this change.
    pub revision: i64,
    pub key: Bytes,
    /// The new version, or `None` for a deletion.
    pub current: Option<Current>,
}

impl FillBuffer {
    /// Buffers a change if it is in range.
    fn record(&mut self, revision: i64, key: &Bytes, current: Option<&Current>) {
        if self.range.contains(key) {
            self.bytes += current.map_or(key.len(), |current| size_bytes(key, current));
            self.changes.push(BufferedChange {
                revision,
                key: key.clone(),
                current: current.cloned(),
            });
        }
    }

    fn is_within_limits(&self) -> bool {
        self.changes.len() <= FILL_CHANGES_MAX && self.bytes <= FILL_BYTES_MAX
    }
}

impl Contents {
    /// Fails with `ViewExpired` unless the cache is at `revision`.
    pub fn check_at(&self, revision: i64) -> Result<()> {
        if self.revision != revision {
            return Err(StoreError::ViewExpired.into());
        }
        Ok(())
    }

    /// Drops all items but keeps the key counts.
    pub fn clear_items(&mut self) {
        self.segments.clear();
        self.fills.clear();
        self.bytes = 0;
        self.blob_bytes = 0;
    }

    pub fn reset(&mut self, revision: i64) {
        self.clear_items();
        self.revision = revision;
        self.counts = Counts::new(revision);
    }

    /// Applies the changes that lead to revision `to`. Keys outside the cached segments are added
    /// only if `adds_keys` is set. Active fills buffer the changes in either case.
    pub fn apply(&mut self, to: i64, changes: Vec<(Bytes, Option<Current>)>, adds_keys: bool) {
        for (key, current) in changes {
            let is_kept = adds_keys || self.segment_of(&key).is_some();
            if !is_kept && self.fills.is_empty() {
                continue;
            }

            let (key, current) = match current.map(|current| stored(&key, current)) {
                Some((key, current)) => (key, Some(current)),
                None => (Bytes::copy_from_slice(&key), None),
            };
            // A fill whose buffer overflows is abandoned. Its read goes on, but adds no more keys.
            self.fills.retain(|_, buffer| {
                buffer.record(to, &key, current.as_ref());
                buffer.is_within_limits()
            });
            if is_kept {
                self.set(key, current);
            }
        }
    }

    /// Splits the count bucket of `key` at its median, if the items up to the median are cached.
    /// Returns whether it did.
    pub fn split_bucket(&mut self, key: &[u8]) -> bool {
        let (start, _, Some(keys)) = self.counts.bucket_of(key) else {
            return false;
        };

        // Walk the segments from the bucket's start until half of its keys have been passed. Each
        // segment must start where the previous one ends, or the keys between them are unknown.
        let mut remaining = keys / 2;
        let mut expected_start = start;
        let Some((first_start, _)) = self.segment_of(start) else {
            return false;
        };

        for (segment_start, segment) in self.segments.range::<Bytes, _>(first_start..) {
            let from = segment.lower_bound(start);
            if segment_start > expected_start {
                return false;
            }
            if let Some((middle, _)) = segment.items.get(from + remaining) {
                let middle = Bytes::copy_from_slice(middle);
                self.counts.split_at(&middle, keys / 2);
                return true;
            }
            remaining -= segment.count - from;
            match &segment.end {
                Some(end) => expected_start = end,
                None => return false,
            }
        }
        false
    }

    /// Returns the number of items in a range, if it is fully cached.
    pub fn count_items(&self, start: &Bytes, end: &Bytes) -> Option<usize> {
        let (first_start, _) = self.segment_of(start)?;

        let mut count = 0;
        let mut expected_start = first_start;
        for (segment_start, segment) in self.segments.range::<Bytes, _>(first_start..) {
            if !is_same(segment_start, expected_start) {
                return None;
            }
            segment.mark_used();
            count += segment.lower_bound(end) - segment.lower_bound(start);
            match &segment.end {
                Some(segment_end) if segment_end < end => expected_start = segment_end,
                _ => return Some(count),
            }
        }
        None
    }

    /// Returns the number of keys from the bucket boundary `from` up to `end`. Whole buckets
    /// provide their counts. If `end` lies inside a bucket, the keys of that part must be cached.
    pub fn count(&self, from: &[u8], end: Option<&Bytes>) -> Option<usize> {
        let sum = self.counts.sum(from, end.map(AsRef::as_ref))?;
        let cut = match &sum.cut {
            Some((start, end)) => self.count_items(start, end)?,
            None => 0,
        };
        Some(sum.whole + cut)
    }

    /// Like [`count`](Self::count), but at `revision`, which may be slightly older than the cache.
    pub fn count_at(&self, revision: i64, from: &Bytes, end: Option<&Bytes>) -> Count {
        // Cached items are valid only for the latest revision.
        if revision == self.revision
            && let Some(count) = self.count(from, end)
        {
            return Count::Known(count);
        }
        self.counts.count(revision, from, end)
    }

    /// Returns the range to read ahead after a miss of `key`, or `None` if the keys directly after
    /// `key` are cached. The range ends at the next segment that has several keys.
    pub fn read_ahead_range(&self, key: &Bytes) -> Option<KeyRange> {
        let from = match self.segment_of(key) {
            Some((_, segment)) => segment.end.as_ref()?,
            None => key,
        };
        if self.segment_of(from).is_some() {
            return None;
        }

        let after = (Bound::Excluded(from), Bound::Unbounded);
        let mut after = self.segments.range::<Bytes, _>(after);
        // Writes and reads of single keys leave segments of one key. Stopping at the first of them
        // would read almost nothing ahead, so the range spans up to `SCATTERED_MAX` of them.
        let next = after
            .by_ref()
            .take(SCATTERED_MAX)
            .find(|(_, segment)| segment.count > 1);
        let end = next.or_else(|| after.next()).map(|(start, _)| start);
        Some(KeyRange::Span(from.clone(), end.cloned()).detached())
    }

    /// Returns the segment that covers `key`.
    pub fn segment_of(&self, key: &[u8]) -> Option<(&Bytes, &Segment)> {
        let up_to = (Bound::Unbounded, Bound::Included(key));
        let last = self.segments.range::<[u8], _>(up_to).next_back();
        last.filter(|(_, segment)| segment.reaches_beyond(key))
    }

    /// Looks up a key. `None` is a cache miss, and `Some(None)` means that the key does not exist.
    pub fn get(&self, key: &[u8]) -> Option<Option<Current>> {
        let (_, segment) = self.segment_of(key)?;
        segment.mark_used();
        let index = segment.find(key).ok();
        Some(index.map(|index| segment.items[index].1.clone()))
    }

    /// Sets or deletes a key. A key and version being set must come from [`stored`].
    pub fn set(&mut self, key: Bytes, current: Option<Current>) {
        let up_to = (Bound::Unbounded, Bound::Included(key.as_ref()));
        let last = self.segments.range_mut::<[u8], _>(up_to).next_back();
        let Some((start, segment)) = last.filter(|(_, segment)| segment.reaches_beyond(&key))
        else {
            // No segment covers the key, so a new version gets a segment of its own.
            if let Some(current) = current {
                let end = Some(successor(&key));
                let start = Bytes::copy_from_slice(&key);
                self.insert(start, Segment::new(end, vec![(key, current)]));
            }
            return;
        };

        let bytes_before = segment.bytes;
        let blobs_before = segment.blob_bytes;
        segment.set(key, current);
        self.blob_bytes = self.blob_bytes + segment.blob_bytes - blobs_before;
        self.bytes = self.bytes + segment.bytes - bytes_before;

        let is_small = segment.count < SEGMENT_ITEMS_MAX / 4;
        let has_shrunk = segment.bytes < bytes_before;
        if segment.changes_without_reads() {
            let start = start.clone();
            self.remove(&start);
        } else if segment.count > SEGMENT_ITEMS_MAX {
            let middle = Bytes::copy_from_slice(&segment.items[segment.count / 2].0);
            self.split_at(&middle);
        } else if is_small && has_shrunk {
            let start = start.clone();
            self.merge_with_next(&start);
        }
    }

    /// Caches the loaded blob of an item, if its key is cached with that blob.
    pub fn add_blob(&mut self, (key, current): &Item) {
        let up_to = (Bound::Unbounded, Bound::Included(key.as_ref()));
        if let Some((_, segment)) = self.segments.range_mut::<[u8], _>(up_to).next_back() {
            let added = segment.add_blob(key, current);
            self.bytes += added;
            self.blob_bytes += added;
        }
    }

    pub fn insert(&mut self, start: Bytes, segment: Segment) {
        debug_assert!(
            !self.overlaps_neighbor(&start, &segment),
            "a key must belong to at most one segment"
        );

        self.bytes += segment.bytes;
        self.blob_bytes += segment.blob_bytes;
        if let Some(replaced) = self.segments.insert(start, segment) {
            self.bytes -= replaced.bytes;
            self.blob_bytes -= replaced.blob_bytes;
        }
    }

    /// Returns whether `segment` would overlap a segment that begins before or after `start`.
    fn overlaps_neighbor(&self, start: &Bytes, segment: &Segment) -> bool {
        let previous = self.segments.range::<Bytes, _>(..start).next_back();
        let after = (Bound::Excluded(start), Bound::Unbounded);
        let next = self.segments.range::<Bytes, _>(after).next();
        previous.is_some_and(|(_, previous)| previous.reaches_beyond(start))
            || next.is_some_and(|(next_start, _)| segment.reaches_beyond(next_start))
    }

    pub fn remove(&mut self, start: &[u8]) -> Option<Segment> {
        let segment = self.segments.remove(start)?;
        self.bytes -= segment.bytes;
        self.blob_bytes -= segment.blob_bytes;
        debug_assert!(
            !self.segments.is_empty() || (self.bytes == 0 && self.blob_bytes == 0),
            "an empty cache must count no bytes"
        );
        Some(segment)
    }

    /// Splits the segment that covers `key`, if any, so that a segment starts at `key`.
    pub fn split_at(&mut self, key: &Bytes) {
        let Some((start, _)) = self.segment_of(key).filter(|(start, _)| *start != key) else {
            return;
        };

        let start = start.clone();
        if let Some(segment) = self.remove(&start) {
            let index = segment.lower_bound(key);
            let used = segment.used.load(Ordering::Relaxed);
            let lower = Segment::new(Some(key.clone()), segment.items[..index].to_vec());
            let upper = Segment::new(segment.end, segment.items[index..].to_vec());
            self.insert(start, lower.with_used(used));
            self.insert(key.clone(), upper.with_used(used));
        }
    }

    /// Merges a segment with the next one if they are adjacent and both small.
    pub fn merge_with_next(&mut self, start: &Bytes) {
        let Some(segment) = self.segments.get(start) else {
            return;
        };
        let Some(end) = segment.end.clone() else {
            return;
        };

        let next = self.segments.get(&end);
        if next.is_none_or(|next| next.count + segment.count > SEGMENT_ITEMS_MAX / 2) {
            return;
        }

        if let (Some(lower), Some(upper)) = (self.remove(start), self.remove(&end)) {
            let used = lower.used.into_inner() || upper.used.into_inner();
            let mut items = Arc::unwrap_or_clone(lower.items);
            items.extend(Arc::unwrap_or_clone(upper.items));
            self.insert(
                start.clone(),
                Segment::new(upper.end, items).with_used(used),
            );
        }
    }

    /// Replaces what is cached of `range` with `items`, which are all of its live keys.
    pub fn cover(&mut self, range: &KeyRange, items: &[Item]) {
        // After a split at both bounds, each segment lies wholly inside the range or outside it.
        let (start, end) = bounds(&range.detached());
        self.split_at(&start);
        if let Some(end) = &end {
            self.split_at(end);
        }

        let to = end.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        let within = self
            .segments
            .range::<Bytes, _>((Bound::Included(&start), to));
        let replaced: Vec<Bytes> = within.map(|(start, _)| start.clone()).collect();
        for start in replaced {
            self.remove(&start);
        }

        // New segments are only half full, so that they can grow before they must be split.
        let mut segment_start = start;
        let mut remaining = items;
        loop {
            let (chunk, after) = remaining.split_at(remaining.len().min(SEGMENT_ITEMS_MAX / 2));
            let next_start = after.first().map(|(key, _)| Bytes::copy_from_slice(key));
            let detach = |(key, current): &Item| stored(key, current.clone());
            let segment = Segment::new(
                next_start.clone().or_else(|| end.clone()),
                chunk.iter().map(detach).collect(),
            );
            self.insert(segment_start, segment.with_used(true));
            match next_start {
                Some(next_start) => segment_start = next_start,
                None => return,
            }
            remaining = after;
        }
    }

    /// Returns the count of a range and at least its first `limit` items, or `None` if the cache
    /// cannot provide both.
    pub fn snapshot(&self, range: &KeyRange, limit: usize) -> Option<Snapshot> {
        let mut snapshot = self.empty_snapshot();
        if range.is_empty() {
            return Some(snapshot);
        }
        if let KeyRange::Point(key) = range {
            let part = self.point_part(key)?;
            // Such a value is read from the store, and then the cache would save next to nothing.
            let has_long_blob = || {
                part.items()
                    .iter()
                    .any(|(_, current)| is_long_blob(current))
            };
            if limit > 0 && has_long_blob() {
                return None;
            }
            snapshot.count = part.to - part.from;
            snapshot.parts.push_back(part);
            return Some(snapshot);
        }

        let (start, end) = bounds(range);
        if limit == 0
            && let Some(count) = self.count(&start, end.as_ref())
        {
            return Some(Snapshot { count, ..snapshot });
        }

        self.span_snapshot(&start, end.as_ref(), limit)
    }

    fn empty_snapshot(&self) -> Snapshot {
        Snapshot {
            revision: self.revision,
            count: 0,
            parts: VecDeque::new(),
        }
    }

    /// Returns the part of a segment that holds `key`. It is empty if the key does not exist.
    fn point_part(&self, key: &[u8]) -> Option<Part> {
        let (_, segment) = self.segment_of(key)?;
        segment.mark_used();
        let (from, to) = match segment.find(key) {
            Ok(index) => (index, index + 1),
            Err(index) => (index, index),
        };
        let segment = segment.items.clone();
        Some(Part { segment, from, to })
    }

    /// Builds a snapshot from the adjacent segments between `start` and `end`.
    ///
    /// A list with a limit of 500 over a million keys needs 500 items, but the count of all keys.
    /// So the walk collects items only until it has `limit` of them. From then on, it looks for a
    /// bucket boundary from which the buckets can count the rest, which then need not be cached.
    /// Failing that, it counts segment by segment, and returns `None` if it meets a gap.
    fn span_snapshot(&self, start: &Bytes, end: Option<&Bytes>, limit: usize) -> Option<Snapshot> {
        let mut snapshot = self.empty_snapshot();
        let mut may_use_counts = true;
        let (first_start, _) = self.segment_of(start)?;
        let mut expected_start = first_start;
        for (segment_start, segment) in self.segments.range::<Bytes, _>(first_start..) {
            if !is_same(segment_start, expected_start) {
                return None;
            }
            segment.mark_used();

            let is_last = match (end, &segment.end) {
                (Some(end), Some(segment_end)) => end <= segment_end,
                (_, segment_end) => segment_end.is_none(),
            };
            let from = if segment_start < start {
                segment.lower_bound(start)
            } else {
                0
            };
            let to = match end {
                Some(end) if is_last => segment.lower_bound(end),
                _ => segment.count,
            };

            // Beyond the limit only the count matters, which the buckets may already know.
            let had_enough = snapshot.count >= limit;
            if had_enough
                && !is_last
                && may_use_counts
                && let Some(segment_end) = &segment.end
                && let Some(boundary) = self.counts.boundary(segment_start.max(start), segment_end)
            {
                if let Some(after_boundary) = self.count(boundary, end) {
                    snapshot.count += segment.lower_bound(boundary) - from + after_boundary;
                    return Some(snapshot);
                }
                // The rest cannot be counted from the buckets. Trying again at each further segment
                // would sum them over and over.
                may_use_counts = false;
            }

            if !had_enough {
                let segment = segment.items.clone();
                snapshot.parts.push_back(Part { segment, from, to });
            }
            snapshot.count += to - from;
            if is_last {
                return Some(snapshot);
            }

            expected_start = segment.end.as_ref()?;
            // This segment has completed the requested items, and the next one may not be cached.
            // If a bucket boundary lies among the items so far, the buckets can count the rest.
            if !had_enough
                && snapshot.count >= limit
                && let Some(boundary) = self.counts.boundary(start, expected_start)
                && let Some(before_boundary) = self.count_items(start, boundary)
                && let Some(after_boundary) = self.count(boundary, end)
            {
                snapshot.count = before_boundary + after_boundary;
                return Some(snapshot);
            }
        }
        None
    }

    /// Evicts with the CLOCK algorithm until the cache fits its capacity. Blobs go first, because a
    /// key's header is far smaller and is all that most writes need.
    pub fn shrink(&mut self, capacity_bytes: usize) {
        // The hand may have to visit a segment three times: to clear its `used` flag, to drop its
        // blobs, and to evict it. So the loop is limited to three rounds.
        let mut steps_left = 3 * self.segments.len() + 1;
        while self.bytes > capacity_bytes && steps_left > 0 {
            steps_left -= 1;
            let after = (Bound::Excluded(&self.hand), Bound::Unbounded);
            let next = match self.segments.range_mut::<Bytes, _>(after).next() {
                None => self.segments.iter_mut().next(),
                next => next,
            };
            let Some((start, segment)) = next else {
                return;
            };

            self.hand = start.clone();
            if std::mem::take(segment.used.get_mut()) {
                continue;
            }

            let has_spare_blobs = self.blob_bytes > capacity_bytes / BLOB_SHARE_DIVISOR;
            if has_spare_blobs && segment.blob_bytes > 0 {
                let freed = segment.drop_blobs();
                self.bytes -= freed;
                self.blob_bytes -= freed;
            } else if !has_spare_blobs || segment.count <= 1 {
                // A single key is evicted even while there are blobs to spare, because keeping such
                // segments would make the search for the next blob long.
                self.remove(&self.hand.clone());
                self.evictions += 1;
            }
        }
    }
}

/// Compares two keys, with a fast path for the common case that they share a buffer.
fn is_same(one: &Bytes, other: &Bytes) -> bool {
    (one.as_ptr() == other.as_ptr() && one.len() == other.len()) || one == other
}

/// Returns the start and the exclusive end of a range. `None` is unbounded.
pub(super) fn bounds(range: &KeyRange) -> (Bytes, Option<Bytes>) {
    match range {
        KeyRange::Point(key) => (key.clone(), Some(successor(key))),
        KeyRange::Span(start, end) => (start.clone(), end.clone()),
    }
}
