//! Counts of live keys per bucket of the keyspace, at one revision.
//!
//! The buckets partition the whole keyspace: each starts where the previous one ends. A bucket's
//! count is either known or unknown. Key creations and deletions are applied in revision order, so
//! known counts stay exact without storing the keys. A million keys need about a thousand buckets,
//! and a range count is a sum over buckets.
//!
//! If a range bound lies inside a bucket, the bucket must first be split there, which requires
//! reading its keys before the bound. Oversized buckets are split the same way, and neighbours are
//! merged when there are too many buckets. A *boundary* is the start key of a bucket. The *grain*
//! is the size that buckets aim for: neighbours can merge if they have at most one grain of keys
//! together, and a bucket is oversized if it has more than two.
//!
//! For example, take buckets that start at `""`, `"f"` and `"p"`. The range from `"f"` to `"p"` is
//! counted without a read. The range from `"f"` to `"s"` also needs the keys from `"p"` to `"s"`.
//! Once those have been read, `"s"` becomes a boundary, and the next such count needs no read.
//!
//! Recent creations and deletions are logged so that slightly older revisions can be counted too,
//! because a reader's view is rarely at the latest revision. `scans` counts at still older ones.

pub(crate) mod checkpoint;
pub(crate) mod scans;

use super::keyspace::lookup::Item;
use crate::mvcc::keyspace::{KeyRange, KeyTransition};
use bytes::Bytes;
use checkpoint::Checkpoint;
use std::collections::VecDeque;

// The limits are small in unit tests so that they exercise splitting and merging.
/// The initial maximum number of keys in a merged bucket.
const GRAIN: usize = if cfg!(test) { 8 } else { 1024 };
/// Up to this many buckets are always allowed.
const BUCKETS_MIN: usize = if cfg!(test) { 24 } else { 16 * 1024 };
/// The hard limit on buckets. With more keys, the buckets grow instead.
const BUCKETS_MAX: usize = if cfg!(test) { 64 } else { 64 * 1024 };
/// The maximum length of a bucket boundary. A client's range bound can be longer than any key and
/// too long for a checkpoint record.
const START_BYTES_MAX: usize = 64 << 10;
/// The limit on the total size of bucket boundaries.
const STARTS_BYTES_MAX: usize = 16 << 20;
/// The limit on logged key creations and deletions.
const RECENT_MAX: usize = if cfg!(test) { 200 } else { 32 * 1024 };
/// The limit on the total size of their keys.
const RECENT_BYTES_MAX: usize = 8 << 20;

/// Key counts per bucket. See the module documentation.
pub struct Counts {
    revision: i64,
    /// The start key of each bucket, ascending. The first is the empty key.
    starts: Vec<Bytes>,
    starts_bytes: usize,
    /// The key count of each bucket, or `None` if unknown.
    keys: Vec<Option<usize>>,
    /// All key creations and deletions after `since`, in revision order.
    recent: VecDeque<KeyTransition>,
    recent_bytes: usize,
    /// The oldest revision that can be counted, by undoing the later changes in `recent`.
    since: i64,
    /// Neighbours can be merged if they have at most this many keys together.
    grain: usize,
}

/// The result of counting a range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Count {
    /// The number of keys.
    Known(usize),
    /// The range can be counted once these subranges have been loaded.
    Missing(Vec<KeyRange>),
    /// The range cannot be counted: the revision is too old or too new, or no bucket starts at its
    /// start key.
    Unknowable,
}

/// The count of the whole buckets in a range, and the remainder of the range.
pub struct Sum {
    /// Number of keys in the whole buckets at the latest revision.
    pub whole: usize,
    /// The part of the next bucket that is also in the range.
    pub cut: Option<(Bytes, Bytes)>,
}

impl Counts {
    /// Creates counts at `revision` with a single unknown bucket.
    pub fn new(revision: i64) -> Self {
        Self {
            revision,
            starts: vec![Bytes::new()],
            starts_bytes: 0,
            keys: vec![None],
            recent: VecDeque::new(),
            recent_bytes: 0,
            since: revision,
            grain: GRAIN,
        }
    }

    /// Restores counts from a checkpoint.
    pub fn restored(checkpoint: Checkpoint) -> Self {
        let (starts, keys): (Vec<_>, Vec<_>) = checkpoint.buckets.into_iter().unzip();
        Self {
            starts_bytes: starts.iter().map(Bytes::len).sum(),
            starts,
            keys: keys.into_iter().map(Some).collect(),
            ..Self::new(checkpoint.revision)
        }
    }

    /// Returns a checkpoint if all buckets are counted.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        let keys = self.keys.iter().copied().collect::<Option<Vec<_>>>()?;
        Some(Checkpoint {
            revision: self.revision,
            buckets: self.starts.iter().cloned().zip(keys).collect(),
        })
    }

    /// Returns the total number of keys, if known.
    pub fn total(&self) -> Option<usize> {
        self.keys.iter().copied().sum()
    }

    /// Takes over the buckets of `loaded`, in which all counts are known.
    ///
    /// Writes continue while counts are loaded, so `loaded` is usually a few revisions behind. The
    /// logged changes bring it up to date first. Returns `false`, and changes nothing, if the log
    /// does not cover its revision. After a success, `loaded` must not be used any more.
    pub fn adopt(&mut self, loaded: &mut Self) -> bool {
        if !self.can_count_at(loaded.revision) {
            return false;
        }

        let is_included = |transition: &KeyTransition| transition.revision <= loaded.revision;
        let first_later = self.recent.partition_point(is_included);
        for transition in self.recent.range(first_later..) {
            loaded.record(transition.clone());
        }

        std::mem::swap(&mut self.starts, &mut loaded.starts);
        std::mem::swap(&mut self.keys, &mut loaded.keys);
        self.starts_bytes = self.starts.iter().map(Bytes::len).sum();
        self.merge_if_too_many();
        true
    }

    /// Marks the counts as current up to `revision`.
    pub fn advance(&mut self, revision: i64) {
        self.revision = revision;
    }

    /// Records a key creation or deletion. Returns whether its bucket should be split.
    pub fn record(&mut self, transition: KeyTransition) -> bool {
        let bucket = self.bucket_index(&transition.key);
        let before = self.keys[bucket];
        let after = match (before, transition.came) {
            (Some(keys), true) => Some(keys + 1),
            (Some(keys), false) => {
                debug_assert!(keys > 0, "a key was deleted from an empty bucket");
                keys.checked_sub(1)
            }
            (None, _) => None,
        };
        self.keys[bucket] = after;

        let created = transition.came;
        self.append_to_recent(transition);

        // A split is requested when the bucket exceeds twice the grain, and again after every
        // `grain` further keys, in case the earlier split did not happen. With a grain of 1,024,
        // that is at 2,049 keys, at 3,073 keys, and so on.
        let excess = after.and_then(|keys| keys.checked_sub(2 * self.grain + 1));
        created && excess.is_some_and(|excess| excess % self.grain == 0)
    }

    /// Logs a change, and drops the oldest ones if the log is full. The revisions before a dropped
    /// change can no longer be counted.
    fn append_to_recent(&mut self, transition: KeyTransition) {
        self.recent_bytes += transition.key.len();
        while (self.recent.len() >= RECENT_MAX || self.recent_bytes > RECENT_BYTES_MAX)
            && let Some(oldest) = self.recent.pop_front()
        {
            self.recent_bytes -= oldest.key.len();
            self.since = oldest.revision;
        }
        self.recent.push_back(KeyTransition {
            // Copy the key so that it does not pin the request's buffer.
            key: Bytes::copy_from_slice(&transition.key),
            ..transition
        });
    }

    /// Returns whether the log holds every change from `revision` to the latest revision.
    fn can_count_at(&self, revision: i64) -> bool {
        (self.since..=self.revision).contains(&revision)
    }

    /// Returns the first bucket boundary in `from..=to`.
    pub fn boundary(&self, from: &[u8], to: &[u8]) -> Option<&Bytes> {
        let position = self.starts.partition_point(|start| start < from);
        self.starts
            .get(position)
            .filter(|start| start.as_ref() <= to)
    }

    /// Returns a boundary that has at least `keys` live keys between `from` and itself, or `None`
    /// if an unknown count or the end of the keyspace comes first.
    ///
    /// The bucket that contains `from` is not counted, because all its keys may lie before `from`.
    pub fn boundary_beyond(&self, from: &[u8], mut keys: usize) -> Option<&Bytes> {
        let mut bucket = self.bucket_index(from) + 1;
        while keys > 0 {
            keys = keys.saturating_sub((*self.keys.get(bucket)?)?);
            bucket += 1;
        }
        self.starts.get(bucket)
    }

    /// Sums the buckets from the boundary `from` up to `end`. Returns `None` if `from` is not a
    /// boundary or a count is unknown.
    pub fn sum(&self, from: &[u8], end: Option<&[u8]>) -> Option<Sum> {
        let first = self.bucket_index(from);
        if self.starts[first] != from {
            return None;
        }

        let (last, cut) = self.locate_end(first, end);
        let whole = self.keys[first..last]
            .iter()
            .copied()
            .sum::<Option<usize>>()?;
        Some(Sum {
            whole,
            // Any part of an empty bucket is empty too.
            cut: cut.filter(|_| self.keys[last] != Some(0)),
        })
    }

    /// Counts the keys from the boundary `from` up to `end` at `revision`.
    pub fn count(&self, revision: i64, from: &Bytes, end: Option<&Bytes>) -> Count {
        if !self.can_count_at(revision) {
            return Count::Unknowable;
        }

        let bound = end.map(AsRef::as_ref);
        match self.sum(from, bound) {
            Some(Sum { whole, cut: None }) => {
                // The buckets are at the latest revision, so the later changes are undone. If they
                // hold 100 keys, and 5 were created and 2 deleted since `revision`, it had 97.
                let at_revision =
                    whole.checked_add_signed(-self.delta_since(revision, from, bound));
                at_revision.map_or(Count::Unknowable, Count::Known)
            }
            _ => self.ranges_to_load(from, end),
        }
    }

    /// Returns the subranges that must be loaded to count from the boundary `from` up to `end`.
    fn ranges_to_load(&self, from: &Bytes, end: Option<&Bytes>) -> Count {
        let first = self.bucket_index(from);
        if self.starts[first] != *from || end.is_some_and(|end| !self.can_be_boundary(end)) {
            return Count::Unknowable;
        }

        let (last, cut) = self.locate_end(first, end.map(AsRef::as_ref));
        let mut ranges: Vec<(Bytes, Option<Bytes>)> = Vec::new();
        // A range that starts where the previous one ends is joined with it.
        let mut add = |start: Bytes, until: Option<Bytes>| match ranges.last_mut() {
            Some((_, last_end)) if last_end.as_ref() == Some(&start) => *last_end = until,
            _ => ranges.push((start, until)),
        };
        for bucket in first..last {
            if self.keys[bucket].is_none() {
                add(
                    self.starts[bucket].clone(),
                    self.bucket_end(bucket).cloned(),
                );
            }
        }
        if let Some((start, until)) = cut
            && self.keys[last] != Some(0)
        {
            add(start, Some(until));
        }

        let ranges = ranges.into_iter();
        Count::Missing(ranges.map(|(from, to)| KeyRange::Span(from, to)).collect())
    }

    /// Returns the range of a bucket whose count is unknown.
    pub fn unknown(&self) -> Option<KeyRange> {
        self.first_range_where(Option::is_none)
    }

    /// Returns the range of a bucket that has too many keys.
    pub fn large(&self) -> Option<KeyRange> {
        self.first_range_where(|keys| keys.is_some_and(|keys| keys > 2 * self.grain))
    }

    fn first_range_where(&self, is_wanted: impl Fn(&Option<usize>) -> bool) -> Option<KeyRange> {
        let bucket = self.keys.iter().position(is_wanted)?;
        let start = self.starts[bucket].clone();
        Some(KeyRange::Span(start, self.bucket_end(bucket).cloned()))
    }

    /// Returns the start, end and count of the bucket that contains `key`.
    pub fn bucket_of(&self, key: &[u8]) -> (&Bytes, Option<&Bytes>, Option<usize>) {
        let bucket = self.bucket_index(key);
        (
            &self.starts[bucket],
            self.bucket_end(bucket),
            self.keys[bucket],
        )
    }

    /// Updates the counts from `items`, which are all live keys of a range at `revision`. Splits
    /// buckets at the range bounds where possible.
    pub fn cover(&mut self, revision: i64, start: &Bytes, end: Option<&Bytes>, items: &[Item]) {
        let is_usable = self.can_count_at(revision)
            && self.can_be_boundary(start)
            && end.is_none_or(|end| end > start && self.can_be_boundary(end));
        if !is_usable {
            return;
        }

        // Counts the keys of a subrange at the latest revision: those in `items`, plus the net
        // change since `revision`.
        let count_latest = |counts: &Self, from: &[u8], to: Option<&[u8]>| {
            let position =
                |key: &[u8]| items.partition_point(|(item_key, _)| item_key.as_ref() < key);
            let in_items = to.map_or(items.len(), position) - position(from);
            in_items.checked_add_signed(counts.delta_since(revision, from, to))
        };

        // Make `start` a boundary. `items` has no keys before `start`, so the lower part of the
        // bucket can be counted only by subtracting the upper part from the bucket's count. That
        // needs all keys of the upper part. If the range ends sooner, a split would lose a known
        // count, so nothing is changed.
        let first = self.bucket_index(start);
        if self.starts[first] != *start {
            let bucket_end = self.bucket_end(first).cloned();
            let reaches_end = match (&bucket_end, end) {
                (_, None) => true,
                (Some(bucket_end), Some(end)) => bucket_end <= end,
                (None, Some(_)) => false,
            };
            let above = count_latest(self, start, bucket_end.as_deref());
            match self.keys[first] {
                Some(keys) if reaches_end => {
                    let below = above.and_then(|above| keys.checked_sub(above));
                    self.split(first, start, below);
                }
                Some(_) => return,
                None => self.split(first, start, None),
            }
        }

        // Make `end` a boundary.
        if let Some(end) = end {
            let last = self.bucket_index(end);
            if self.starts[last] != *end {
                let below = count_latest(self, &self.starts[last].clone(), Some(end));
                self.split(last, end, below);
            }
        }

        // Set the count of each bucket in the range. An oversized bucket is split after its first
        // `grain` items. The next iteration handles the remainder, and splits it again if
        // necessary.
        let mut bucket = self.bucket_index(start);
        while bucket < end.map_or(self.starts.len(), |end| self.bucket_index(end)) {
            let from = self.starts[bucket].clone();
            let to = self.bucket_end(bucket).cloned();
            let found = count_latest(self, &from, to.as_deref());
            if self.keys[bucket].is_some() && self.keys[bucket] != found {
                debug_assert_eq!(self.keys[bucket], found, "keys from {from:?} to {to:?}");
                tracing::error!(known = ?self.keys[bucket], ?found, "cached key count does not match the store; correcting it");
            }
            self.keys[bucket] = found;

            if found.is_some_and(|found| found > 2 * self.grain) {
                let first = items.partition_point(|(item_key, _)| *item_key < from);
                if let Some((middle, _)) = items.get(first + self.grain)
                    && to.as_ref().is_none_or(|to| middle < to)
                {
                    let below = count_latest(self, &from, Some(middle));
                    self.split(bucket, middle, below);
                }
            }
            bucket += 1;
        }
        self.merge_if_too_many();
    }

    /// Splits the bucket that contains `key` at that key. `below` of its keys sort before `key`.
    pub fn split_at(&mut self, key: &[u8], below: usize) {
        let bucket = self.bucket_index(key);
        if self.starts[bucket] != key {
            self.split(bucket, key, Some(below));
            self.merge_if_too_many();
        }
    }

    /// Splits `bucket` at `key`, with `below` keys in the lower part. If either count is unknown,
    /// both parts become unknown.
    fn split(&mut self, bucket: usize, key: &[u8], below: Option<usize>) {
        let keys = self.keys[bucket];
        let above = keys.zip(below).and_then(|(keys, below)| {
            debug_assert!(
                below <= keys,
                "part of a bucket has more keys than the bucket"
            );
            keys.checked_sub(below)
        });
        let (below, above) = match above {
            Some(above) => (below, Some(above)),
            None => (None, None),
        };

        self.keys[bucket] = below;
        self.starts_bytes += key.len();
        self.starts.insert(bucket + 1, Bytes::copy_from_slice(key));
        self.keys.insert(bucket + 1, above);
    }

    /// Merges neighbouring buckets if there are too many.
    fn merge_if_too_many(&mut self) {
        if self.starts.len() <= BUCKETS_MIN && self.starts_bytes <= STARTS_BYTES_MAX {
            return;
        }
        // More keys justify more buckets: twice as many as they would fill at one grain each.
        let known_keys: usize = self.keys.iter().flatten().sum();
        let limit = (2 * known_keys / self.grain).clamp(BUCKETS_MIN, BUCKETS_MAX);
        if self.starts.len() <= limit && self.starts_bytes <= STARTS_BYTES_MAX {
            return;
        }

        loop {
            self.merge_up_to(self.grain);
            // Stop well below the limits so that merges are infrequent.
            if self.starts.len() <= limit / 4 * 3 && self.starts_bytes <= STARTS_BYTES_MAX / 4 * 3 {
                return;
            }
            if self.grain > known_keys {
                // A larger grain cannot join any more buckets. Those that remain alternate between
                // known and unknown counts, which never merge. So all counts are dropped.
                self.starts = vec![Bytes::new()];
                self.keys = vec![None];
                self.starts_bytes = 0;
                self.grain = GRAIN;
                return;
            }
            self.grain *= 2;
        }
    }

    /// Joins neighboring buckets that have at most `grain` keys together, or are both unknown.
    fn merge_up_to(&mut self, grain: usize) {
        // The buckets are compacted in place. `last` is the last one that is kept so far.
        let mut last = 0;
        for bucket in 1..self.starts.len() {
            match (self.keys[last], self.keys[bucket]) {
                (Some(one), Some(other)) if one + other <= grain => {
                    self.keys[last] = Some(one + other);
                }
                // Two unknown buckets join into one that is still unknown.
                (None, None) => {}
                // The bucket stays separate.
                _ => {
                    last += 1;
                    self.starts.swap(last, bucket);
                    self.keys[last] = self.keys[bucket];
                }
            }
        }
        self.starts.truncate(last + 1);
        self.keys.truncate(last + 1);
        self.starts_bytes = self.starts.iter().map(Bytes::len).sum();
    }

    /// Returns every bucket's range and count.
    #[cfg(test)]
    pub fn buckets(&self) -> Vec<(KeyRange, Option<usize>)> {
        let range = |bucket: usize| {
            KeyRange::Span(
                self.starts[bucket].clone(),
                self.bucket_end(bucket).cloned(),
            )
        };
        let numbers = 0..self.starts.len();
        numbers
            .map(|bucket| (range(bucket), self.keys[bucket]))
            .collect()
    }

    /// Returns whether `bound` is, or can become, a bucket boundary.
    fn can_be_boundary(&self, bound: &[u8]) -> bool {
        bound.len() <= START_BYTES_MAX || self.starts[self.bucket_index(bound)] == bound
    }

    /// Returns the index of the bucket that contains `key`.
    fn bucket_index(&self, key: &[u8]) -> usize {
        // The first bucket starts at or before every key.
        self.starts.partition_point(|start| start <= key).max(1) - 1
    }

    /// Returns the exclusive end of a bucket, or `None` for the last one.
    fn bucket_end(&self, bucket: usize) -> Option<&Bytes> {
        self.starts.get(bucket + 1)
    }

    /// Locates the `end` of a range that begins with bucket `first`.
    ///
    /// Returns an index `last` such that the buckets `first..last` lie wholly in the range. If
    /// `end` is inside bucket `last`, it also returns the part of that bucket before `end`.
    fn locate_end(&self, first: usize, end: Option<&[u8]>) -> (usize, Option<(Bytes, Bytes)>) {
        let Some(end) = end else {
            return (self.starts.len(), None);
        };
        let last = self.bucket_index(end);
        if last < first {
            return (first, None);
        }
        let start = &self.starts[last];
        let cut = (start != end).then(|| (start.clone(), Bytes::copy_from_slice(end)));
        (last, cut)
    }

    /// Returns the net change in a range's key count since `revision`.
    fn delta_since(&self, revision: i64, from: &[u8], end: Option<&[u8]>) -> isize {
        let first_later = self
            .recent
            .partition_point(|transition| transition.revision <= revision);
        let is_in_range = |transition: &&KeyTransition| {
            transition.key.as_ref() >= from && end.is_none_or(|end| transition.key.as_ref() < end)
        };
        let transitions = self.recent.range(first_later..).filter(is_in_range);
        transitions
            .map(|transition| if transition.came { 1 } else { -1 })
            .sum()
    }
}
