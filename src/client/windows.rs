//! Chooses where each page of a scan ends, so that the cost of the scan grows in line with its keys.
//!
//! etcd counts all keys of a range, whatever the request's limit. If every page asked for the rest
//! of the scan, etcd would walk a million keys 250 times on average. So a page asks only for a
//! *window*: the keys from its start on that share their first `depth` bits with that start.
//!
//! Nobody knows in advance where the keys are, but each response has the count of its window.
//!
//! - A window with a few pages of keys is read to its end.
//! - In a window with more keys, the next one is as deep as the page that has just been read.
//! - If a window has at most half a page, the next one is wider. The steps grow while windows are
//!   empty, but go at most halfway to the depth of the window around them.
//!
//! Typical keys are walked about six times, in about two requests for each full page.
//! Windows with too many keys only get deeper, so at worst a key is walked once for each of its bits.
//! The counts only steer: a server that reports wrong ones still yields every key.

use super::scan::KeyRange;
use crate::mvcc::keyspace::{prefix_end, successor};
use crate::pb::etcdserverpb::RangeResponse;
use bytes::Bytes;

/// The most pages for which a window is not divided.
const WINDOW_PAGES_MAX: u64 = 4;
/// The bits by which a window is first widened.
const FIRST_STEP_BITS: usize = 3;

/// The position of a scan among its windows.
pub(crate) struct Windows {
    /// The windows that have unread keys. The first is the whole range, and each contains the next.
    open: Vec<Window>,
    /// The depth of the next new window, in bits.
    depth: usize,
    /// The bits by which the depth is lowered next.
    step: usize,
    /// The number of keys in a full page.
    page_keys: u64,
}

struct Window {
    end: Bytes,
    unread_keys: u64,
}

impl Windows {
    /// Starts with one window, which reaches to the `end` of the scan.
    pub(crate) fn new(end: Bytes, page_keys: usize) -> Self {
        Self {
            open: vec![Window {
                end,
                unread_keys: 0,
            }],
            depth: 0,
            step: FIRST_STEP_BITS,
            page_keys: page_keys as u64,
        }
    }

    /// Returns the range to request for the page that begins at `start`, or `None` after the last.
    pub(crate) fn range_from(&self, start: &Bytes) -> Option<KeyRange> {
        let innermost = self.open.last()?;
        let mut range = KeyRange {
            start: start.clone(),
            end: innermost.end.clone(),
        };
        if self.are_too_many(innermost.unread_keys)
            && let Some(end) = window_end(start, self.depth)
            && range.contains(&end)
        {
            range.end = end;
        }
        Some(range)
    }

    /// Takes note of the response for `range`, and returns the start of the next page.
    pub(crate) fn advance(&mut self, range: KeyRange, page: &RangeResponse) -> Bytes {
        let KeyRange { end, .. } = range;
        let was_open = self.open.pop_if(|window| window.end == end).is_some();
        let keys = page.kvs.len() as u64;
        for window in &mut self.open {
            window.unread_keys = window.unread_keys.saturating_sub(keys);
        }
        if keys > 0 {
            self.step = FIRST_STEP_BITS;
        }

        if !page.more {
            if !was_open && keys <= self.page_keys / 2 {
                self.widen(&end);
            }
            return end;
        }

        let unread_keys = (page.count.max(0) as u64).saturating_sub(keys);
        self.open.push(Window { end, unread_keys });
        let Some((first, last)) = page.kvs.first().zip(page.kvs.last()) else {
            return range.start;
        };
        if self.are_too_many(unread_keys) {
            self.depth = common_bits(&first.key, &last.key);
        }
        successor(&last.key)
    }

    fn are_too_many(&self, keys: u64) -> bool {
        keys > self.page_keys.saturating_mul(WINDOW_PAGES_MAX)
    }

    /// Lowers the depth for the window that begins at `start`.
    fn widen(&mut self, start: &[u8]) {
        let outer = self.open.last();
        let outer_depth = outer.map_or(0, |outer| common_bits(start, &outer.end));
        let halfway = self.depth.midpoint(outer_depth);
        self.depth = halfway.max(self.depth.saturating_sub(self.step));
        self.step = self.step.saturating_add(self.step.div_ceil(4));
    }
}

/// Returns the first key after all those that share `depth` bits with `key`, if there is one.
fn window_end(key: &[u8], depth: usize) -> Option<Bytes> {
    let mut prefix = key.to_vec();
    prefix.resize(depth.div_ceil(8), 0);
    let free_bits = 8 * prefix.len() - depth;
    *prefix.last_mut()? |= (1 << free_bits) - 1;
    prefix_end(&prefix)
}

/// Returns the number of leading bits that two keys share.
fn common_bits(one: &[u8], other: &[u8]) -> usize {
    let mut differences = one.iter().zip(other).map(|(a, b)| a ^ b).enumerate();
    match differences.find(|(_, difference)| *difference != 0) {
        Some((index, difference)) => 8 * index + difference.leading_zeros() as usize,
        None => 8 * one.len().min(other.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::mvccpb::KeyValue;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    /// What a scan has cost the server.
    #[derive(Debug, Default)]
    struct Cost {
        requests: usize,
        walked_keys: usize,
    }

    /// Scans a model of etcd, and checks that each key of `scanned` arrives once and in order. The
    /// server reports the count of a range as `reported` says.
    fn scan(
        keys: &BTreeSet<Vec<u8>>,
        scanned: KeyRange,
        page_keys: usize,
        reported: impl Fn(usize) -> i64,
    ) -> Cost {
        let keys = Vec::from_iter(keys.iter().cloned().map(Bytes::from));
        let within = |range: &KeyRange| {
            let rest = &keys[keys.partition_point(|key| *key < range.start)..];
            &rest[..rest.partition_point(|key| range.contains(key))]
        };

        let mut windows = Windows::new(scanned.end.clone(), page_keys);
        let mut start = scanned.start.clone();
        let mut cost = Cost::default();
        let mut received = Vec::new();
        while let Some(range) = windows.range_from(&start) {
            assert!(scanned.covers(&range), "{range:?}");
            let found = within(&range);
            let page_of_keys = &found[..found.len().min(page_keys)];
            let with_key = |key: &Bytes| KeyValue {
                key: key.clone(),
                ..KeyValue::default()
            };
            let page = RangeResponse {
                kvs: page_of_keys.iter().map(with_key).collect(),
                more: found.len() > page_keys,
                count: reported(found.len()),
                header: None,
            };
            received.extend_from_slice(page_of_keys);
            cost.requests += 1;
            cost.walked_keys += found.len();
            start = windows.advance(range, &page);
        }
        assert!(received == within(&scanned));
        cost
    }

    /// Without windows, each key would be walked 200 times.
    #[test]
    fn each_key_is_walked_a_few_times_in_few_requests() {
        const KEYS: u64 = 40_000;
        const PAGE_KEYS: usize = 100;
        fn scatter(number: u64) -> u64 {
            number.wrapping_mul(0x9e37_79b9_7f4a_7c15)
        }
        let shapes: [fn(u64) -> Vec<u8>; 6] = [
            |n| format!("/events/a/{n:07}").into(),
            |n| format!("/{:016x}", scatter(n)).into(),
            |n| scatter(n).to_be_bytes().into(),
            // A few namespaces have most of the keys.
            |n| format!("/registry/pods/team-{}/web-{n:x}", KEYS / (n + 1)).into(),
            // Dense groups lie far apart.
            |n| format!("/{:x}/{}{n}", scatter(n / 150), "p".repeat(100)).into(),
            |n| format!("/{:x}/{}{n}", scatter(n / 1000), "p".repeat(100)).into(),
        ];
        for (row, shape) in shapes.into_iter().enumerate() {
            let keys = BTreeSet::from_iter((0..KEYS).map(shape));
            let cost = scan(&keys, KeyRange::prefix(b""), PAGE_KEYS, |n| n as i64);
            assert!(cost.walked_keys < 8 * keys.len(), "{row}: {cost:?}");
            assert!(
                cost.requests < 7 * keys.len() / PAGE_KEYS,
                "{row}: {cost:?}"
            );
        }
    }

    fn key() -> impl Strategy<Value = Vec<u8>> {
        let byte = prop::sample::select(vec![0, 1, b'/', b'a', 0x7f, 0x80, 0xfe, 0xff]);
        prop::collection::vec(byte, 1..6)
    }

    proptest! {
        #[test]
        fn every_key_arrives_once_whatever_the_counts(
            keys in prop::collection::btree_set(key(), 0..200),
            start in prop::option::of(key()),
            end in prop::option::of(key()),
            page_keys in 1..4_usize,
            factor in prop::sample::select(vec![-1_i64, 0, 1, 1000]),
        ) {
            let range = KeyRange::between(&start.unwrap_or_default(), &end.unwrap_or_default());
            scan(&keys, range, page_keys, |count| count as i64 * factor);
        }
    }
}
