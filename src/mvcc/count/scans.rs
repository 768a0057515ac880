//! Remembers the scans that have counted a range at a revision too old for
//! [`Counts`](super::Counts).
//!
//! Each page of a paginated list reports how many keys are left in the range. At an old revision,
//! that takes a scan to the end of the range, and repeating it for every page would take quadratic
//! time. So the first scan keeps evenly spaced keys as *samples*. The position of each sample in
//! the range is known, so a later page needs to read only up to the next sample.

use crate::mvcc::keyspace::KeyRange;
use crate::mvcc::keyspace::lookup::Item;
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

// The first two limits are small in unit tests so that they are reached.
/// The initial number of keys from one sample to the next.
const STEP: usize = if cfg!(test) { 4 } else { 128 };
/// When the samples of a scan exceed this size, every second one is dropped.
const SAMPLES_BYTES_MAX: usize = if cfg!(test) { 4 << 10 } else { 256 << 10 };
/// The limit on the size of all remembered scans of an instance.
const SCANS_BYTES_MAX: usize = 2 << 20;
/// The limit on their number.
const SCANS_MAX: usize = 64;

/// Samples of the keys of a range at one revision.
pub(crate) struct Scan {
    revision: i64,
    start: Bytes,
    end: Option<Bytes>,
    /// The number of keys so far.
    keys: usize,
    /// The keys whose positions, counted from 1, are multiples of `step`.
    samples: Vec<Bytes>,
    samples_bytes: usize,
    step: usize,
}

fn sample_bytes(key: &Bytes) -> usize {
    size_of_val(key) + key.len()
}

impl Scan {
    pub(crate) fn new(revision: i64, range: &KeyRange) -> Self {
        Self {
            revision,
            // All keys are copied so that they do not pin the buffer of a request or a page.
            start: Bytes::copy_from_slice(range.start()),
            end: range.end().map(|end| Bytes::copy_from_slice(end)),
            keys: 0,
            samples: Vec::new(),
            samples_bytes: 0,
            step: STEP,
        }
    }

    /// Adds the next keys of the range.
    pub(crate) fn extend(&mut self, page: &[Item]) {
        // The index in `page` of the next key whose position is a multiple of `step`.
        let first_sample = self.step - 1 - self.keys % self.step;
        for (key, _) in page.iter().skip(first_sample).step_by(self.step) {
            self.samples_bytes += sample_bytes(key);
            self.samples.push(Bytes::copy_from_slice(key));
        }
        self.keys += page.len();

        while self.samples_bytes > SAMPLES_BYTES_MAX {
            self.samples = self.samples.drain(..).skip(1).step_by(2).collect();
            self.samples_bytes = self.samples.iter().map(sample_bytes).sum();
            self.step *= 2;
        }
    }

    /// Returns the number of keys from the first key of `page` to the end of the range, or `None`
    /// if the page contains no sample.
    pub(crate) fn count_from(&self, page: &[Item]) -> Option<usize> {
        let (first, _) = page.first()?;
        let index = self.samples.partition_point(|sample| sample < first);
        let sample = self.samples.get(index)?;
        let before_sample = page.binary_search_by_key(&sample, |(key, _)| key).ok()?;
        // The sample is key number `(index + 1) * step` of the range. The result counts the keys of
        // the page before it, the sample itself, and all keys after it. For example, with 1,000
        // keys and a step of 128, a page that starts at key 251 has 5 keys before the sample at key
        // 256. So 5 + 1 + (1,000 - 256) = 750 keys are left.
        Some(before_sample + 1 + self.keys - (index + 1) * self.step)
    }

    fn bytes(&self) -> usize {
        self.samples_bytes + self.start.len() + self.end.as_ref().map_or(0, Bytes::len)
    }
}

/// Finished scans. The one that was used last comes first.
#[derive(Default)]
pub(crate) struct Scans(Mutex<VecDeque<Arc<Scan>>>);

impl Scans {
    /// Returns a scan at `revision` that has the same end as `range` and starts no later, as the
    /// scan for an earlier page of the same list does. Marks it as the most recently used.
    pub(crate) fn find(&self, revision: i64, range: &KeyRange) -> Option<Arc<Scan>> {
        let mut scans = self.0.lock();
        let index = scans.iter().position(|scan| {
            scan.revision == revision
                && scan.start <= *range.start()
                && scan.end.as_ref() == range.end()
        })?;
        let scan = scans.remove(index)?;
        scans.push_front(scan.clone());
        Some(scan)
    }

    /// Keeps a scan that has reached the end of its range, and evicts the least recently used ones
    /// that no longer fit.
    ///
    /// `wanted` is the number of keys that the read asked for. If only a few more follow, counting
    /// them again is cheap, and the scan is not kept.
    pub(crate) fn insert(&self, scan: Scan, wanted: usize) {
        if scan.keys.saturating_sub(wanted) < 4 * STEP {
            return;
        }

        let mut scans = self.0.lock();
        scans.push_front(Arc::new(scan));
        scans.truncate(SCANS_MAX);
        let mut bytes = 0;
        scans.retain(|scan| {
            bytes += scan.bytes();
            bytes <= SCANS_BYTES_MAX
        });
    }
}
