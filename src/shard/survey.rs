//! Measures the partitions of one group, and how their bytes are spread over their keys.
//!
//! etcd reveals the size of a value only by sending it. So the first part of a partition is read in
//! full. Of the rest, all keys are listed, and one value is read for each *stride* of adjacent keys.
//! The stride grows with the bytes that have been counted, so each sampled value stands for only a
//! small share of the total, however the sizes are ordered. ADR 63 derives the error.

use super::Result;
use super::backend::{Keyspace, PAGE_KEYS, get, get_results, keys_only, when, with_values};
use super::group::Group;
use super::layout::{Range, data_range, user_key};
use super::page::{FIRST_PAGE_KEYS, PAGE_BYTES, next_page_keys};
use crate::client::windows::Windows;
use crate::mvcc::keyspace::successor;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// The stride grows by one whenever this many more bytes have been counted.
const BYTES_PER_STRIDE: u64 = if cfg!(test) { 64 << 10 } else { 64 << 20 };
/// One sampled value stands for at most the bytes counted so far, divided by this number.
const SAMPLES_MIN: u64 = 512;
/// Below this stride, it is cheaper to read all values in pages.
const STRIDE_MIN: u64 = 4;
/// The number of keys that one request lists.
const LISTED_KEYS: i64 = 4 * PAGE_KEYS;
/// The most values that one request samples.
const SAMPLED_KEYS_MAX: u64 = 64;
/// A slice ends when it has the bytes counted in its group so far, divided by this number.
const SLICES_MIN: u64 = 512;

/// Adjacent keys of one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Slice {
    /// The first user key.
    pub(super) start: Bytes,
    pub(super) keys: u64,
    /// The size of the keys and values.
    pub(super) bytes: u64,
}

/// The measurement of one partition.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// All keys, in order.
    pub(super) slices: Vec<Slice>,
    pub(super) bytes: u64,
    /// Whether some values were not read.
    pub(super) is_estimate: bool,
    /// The bytes of the group's earlier partitions.
    earlier_bytes: u64,
    /// The size of the largest key and value that has been read.
    largest_bytes: u64,
}

impl Tally {
    /// Counts `keys` keys, from the storage key `start` on.
    fn add(&mut self, start: &Bytes, keys: u64, bytes: u64) {
        self.bytes += bytes;
        let slice_bytes_max = (self.earlier_bytes + self.bytes) / SLICES_MIN;
        match self.slices.last_mut() {
            Some(last) if last.bytes + bytes <= slice_bytes_max => {
                last.keys += keys;
                last.bytes += bytes;
            }
            _ => self.slices.push(Slice {
                // The key is a part of its response, which it would keep in memory.
                start: Bytes::copy_from_slice(&user_key(start)),
                keys,
                bytes,
            }),
        }
    }

    /// Returns the size of a key and its value, and remembers the largest.
    fn weigh(&mut self, kv: &KeyValue) -> u64 {
        let bytes = (user_key(&kv.key).len() + kv.value.len()) as u64;
        self.largest_bytes = self.largest_bytes.max(bytes);
        bytes
    }

    /// Returns the number of keys for which one value may stand.
    fn stride(&self) -> u64 {
        (self.bytes / BYTES_PER_STRIDE.max(SAMPLES_MIN * self.largest_bytes)).max(1)
    }
}

/// Returns the key whose value stands for a stride. The choice is random, but the same data gets
/// the same estimate again.
fn representative(stride: &[KeyValue]) -> Option<&Bytes> {
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let keys = stride.iter().map(|kv| &kv.key);
    keys.min_by_key(|key| hasher.hash_one(key))
}

/// Measures ranges of one group, in key order. It reads the latest revision, so that a compaction
/// cannot interrupt it.
///
/// A page may reach into the following ranges, so that small ones need no requests of their own.
pub(super) struct Survey<K> {
    group: Group<K>,
    /// Whether all values are read.
    is_exact: bool,
    /// The keys that have been read and not yet measured.
    unmeasured: VecDeque<KeyValue>,
    /// The storage key at which the next page starts.
    next: Bytes,
    page_keys: usize,
    measured_bytes: u64,
}

impl<K: Keyspace> Survey<K> {
    pub(super) fn new(group: Group<K>, is_exact: bool) -> Self {
        Self {
            group,
            is_exact,
            unmeasured: VecDeque::new(),
            next: Bytes::new(),
            page_keys: FIRST_PAGE_KEYS,
            measured_bytes: 0,
        }
    }

    /// Measures a storage range that follows all earlier ones.
    pub(super) async fn measure(&mut self, (start, end): &Range) -> Result<Tally> {
        let skipped = self.unmeasured.partition_point(|kv| kv.key < *start);
        self.unmeasured.drain(..skipped);
        if self.next < *start {
            self.next = start.clone();
        }
        if self.unmeasured.is_empty() && self.next < *end {
            self.read_ahead().await?;
        }

        let mut tally = Tally {
            earlier_bytes: self.measured_bytes,
            ..Tally::default()
        };
        let within = self.unmeasured.partition_point(|kv| kv.key < *end);
        for kv in self.unmeasured.drain(..within) {
            let bytes = tally.weigh(&kv);
            tally.add(&kv.key, 1, bytes);
        }

        self.measure_until(end, &mut tally).await?;
        self.measured_bytes += tally.bytes;
        Ok(tally)
    }

    /// Reads the next page, whichever ranges it covers.
    async fn read_ahead(&mut self) -> Result<()> {
        let (_, data_end) = data_range(b"", None);
        let request = with_values(&self.next, &data_end, self.page_keys as i64);
        let page = self.group.read(request).await?;

        self.next = match page.kvs.last() {
            Some(last) if page.more => successor(&last.key),
            _ => data_end,
        };
        self.page_keys = next_page_keys(&page.kvs);
        self.unmeasured.extend(page.kvs);
        Ok(())
    }

    /// Adds the unread keys before the storage key `end` to `tally`.
    async fn measure_until(&mut self, end: &Bytes, tally: &mut Tally) -> Result<()> {
        let mut windows = Windows::new(end.clone(), PAGE_KEYS as usize);
        while self.next < *end
            && let Some(window) = windows.range_from(&self.next)
        {
            let is_sampled = !self.is_exact && tally.stride() >= STRIDE_MIN;
            let request = if is_sampled {
                keys_only(&window.start, &window.end, LISTED_KEYS)
            } else {
                with_values(&window.start, &window.end, self.page_keys as i64)
            };
            let page = self.group.read(request).await?;
            self.next = windows.advance(window, &page);

            if is_sampled {
                self.sample(&page.kvs, tally).await?;
                continue;
            }
            for kv in &page.kvs {
                let bytes = tally.weigh(kv);
                tally.add(&kv.key, 1, bytes);
            }
            if page.more {
                self.page_keys = next_page_keys(&page.kvs);
            }
        }
        Ok(())
    }

    /// Adds `listed` keys to `tally`, with the sizes of a sample of their values.
    async fn sample(&self, mut listed: &[KeyValue], tally: &mut Tally) -> Result<()> {
        while !listed.is_empty() {
            let stride = tally.stride();
            let values =
                (PAGE_BYTES as u64 / tally.largest_bytes.max(1)).clamp(1, SAMPLED_KEYS_MAX);
            let (part, rest) = listed.split_at(listed.len().min((stride * values) as usize));

            let reads = part.chunks(stride as usize).filter_map(representative);
            let request = when(Vec::new(), reads.map(get).collect());
            let mut sizes = Vec::new();
            for kv in get_results(self.group.txn(request).await?) {
                // The key may have been deleted since it was listed.
                sizes.push(kv.map_or(0, |kv| tally.weigh(&kv)));
            }

            // A value that is far larger than all earlier ones must not stand for so many keys.
            if 2 * tally.stride() <= stride {
                continue;
            }
            for (keys, bytes) in part.chunks(stride as usize).zip(sizes) {
                let count = keys.len() as u64;
                tally.add(&keys[0].key, count, count * bytes);
                tally.is_estimate |= count > 1;
            }
            listed = rest;
        }
        Ok(())
    }
}
