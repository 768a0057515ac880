//! An in-memory cache of the log tail. Soon after an entry is written, it is read to be applied and
//! replicated, and its predecessor is read for its term.

use protobuf::Message as _;
use raft::eraftpb::Entry;
use std::collections::VecDeque;

/// The maximum total size of cached entries that are on disk. A larger entry is cached alone.
const BYTES_MAX: u64 = if cfg!(test) { 4 << 10 } else { 8 << 20 };

/// The most recently written entries, with consecutive indexes.
#[derive(Default)]
pub(in crate::store::raft) struct EntryCache {
    entries: VecDeque<Entry>,
    bytes: u64,
}

impl EntryCache {
    /// Appends `entries`, replacing any cached entries from the first one's index onward.
    pub(in crate::store::raft) fn write(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else {
            return;
        };

        // If the new entries do not continue or overlap the cached ones, all of those are dropped.
        let kept = self.position(first.index).unwrap_or(0);
        for entry in self.entries.drain(kept..) {
            self.bytes -= size(&entry);
        }

        for entry in entries {
            self.bytes += size(entry);
            self.entries.push_back(entry.clone());
        }
    }

    /// Returns the index of the oldest cached entry.
    pub(in crate::store::raft) fn first_index(&self) -> Option<u64> {
        Some(self.entries.front()?.index)
    }

    /// Drops the oldest entries while the cache is too large, but none from the index `unwritten` on.
    pub(in crate::store::raft) fn evict(&mut self, unwritten: u64) {
        while self.bytes > BYTES_MAX
            && self.entries.len() > 1
            && self.first_index() < Some(unwritten)
        {
            if let Some(oldest) = self.entries.pop_front() {
                self.bytes -= size(&oldest);
            }
        }
    }

    /// Returns the term of an entry, if it is cached.
    pub(in crate::store::raft) fn term(&self, index: u64) -> Option<u64> {
        let entry = self.entries.get(self.position(index)?)?;
        Some(entry.term)
    }

    /// Returns the entries in `[low, high)` like [`Log::entries`](crate::store::raft::Log::entries), if all are
    /// cached.
    pub(in crate::store::raft) fn entries(
        &self,
        low: u64,
        high: u64,
        bytes_max: u64,
    ) -> Option<Vec<Entry>> {
        let start = self.position(low)?;
        let end = self.position(high)?;

        // Stop at the limit to avoid copying entries that would be dropped.
        let mut bytes = 0;
        let fits_limit = |entry: &&Entry| {
            let fits = bytes == 0 || bytes + size(entry) <= bytes_max;
            bytes += size(entry);
            fits
        };
        let entries = self.entries.range(start..end).take_while(fits_limit);
        Some(entries.cloned().collect())
    }

    /// Returns the cache position of an index. The index may be one past the last entry.
    fn position(&self, index: u64) -> Option<usize> {
        let position = index.checked_sub(self.entries.front()?.index)?;
        let position = usize::try_from(position).ok()?;
        (position <= self.entries.len()).then_some(position)
    }
}

fn size(entry: &Entry) -> u64 {
    entry.compute_size().into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use raft::util::limit_size;

    /// Generates a write: a start position and the sizes of consecutive entries.
    fn written() -> impl Strategy<Value = (prop::sample::Index, Vec<usize>)> {
        let sizes = prop_oneof![9 => 0_usize..300, 1 => Just(2 * BYTES_MAX as usize)];
        (
            any::<prop::sample::Index>(),
            prop::collection::vec(sizes, 1..8),
        )
    }

    proptest! {
        /// Cache hits return the same results as a complete log.
        #[test]
        fn cache_matches_complete_log(writes in prop::collection::vec(written(), 1..20), limit in 0_u64..3000) {
            let (mut recent, mut whole) = (EntryCache::default(), Vec::<Entry>::new());
            for (term, (at, sizes)) in writes.into_iter().enumerate() {
                let position = at.index(whole.len() + 1);
                let entries = sizes.into_iter().enumerate().map(|(behind, size)| Entry {
                    term: term as u64,
                    index: (position + behind) as u64,
                    data: vec![7; size].into(),
                    ..Entry::default()
                });
                let entries: Vec<_> = entries.collect();
                recent.write(&entries);
                recent.evict(u64::MAX);
                whole.truncate(position);
                whole.extend(entries);
                let last = whole.len() - 1;
                prop_assert_eq!(recent.term(last as u64), Some(term as u64));
                prop_assert_eq!(recent.term(whole.len() as u64), None);
                prop_assert!(recent.bytes <= BYTES_MAX || recent.entries.len() == 1);
                let sizes = recent.entries.iter().map(size);
                prop_assert_eq!(recent.bytes, sizes.sum::<u64>());
                for low in 0..whole.len() {
                    let here = recent.term(low as u64);
                    prop_assert!(here.is_none_or(|here| here == whole[low].term));
                    let mut wanted = whole[low..].to_vec();
                    limit_size(&mut wanted, Some(limit));
                    let wanted = here.map(|_| wanted);
                    prop_assert_eq!(recent.entries(low as u64, whole.len() as u64, limit), wanted);
                }
            }
        }
    }
}
