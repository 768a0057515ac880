//! Divides one amount of memory between the caches of a server's instances.

use super::Cache;
use parking_lot::Mutex;
use std::sync::{Arc, Weak};

/// The number of caches that are expected to grow at the same time.
const GROWING_MAX: usize = 4;

/// The caches of the open instances.
#[derive(Debug, Default)]
pub(crate) struct Caches(Mutex<Vec<Weak<Cache>>>);

impl Caches {
    /// Creates a cache, which has this capacity until the next division.
    pub(crate) fn open(&self, capacity_bytes: usize, revision: i64) -> Arc<Cache> {
        let cache = Arc::new(Cache::new(capacity_bytes, revision));
        let mut caches = self.0.lock();
        caches.retain(|cache| cache.strong_count() > 0);
        caches.push(Arc::downgrade(&cache));
        cache
    }

    /// Limits each cache to `each_bytes`, and all of them to about `total_bytes`. A cache may have an
    /// equal part, or more while the others do not use theirs. Returns the bytes in use.
    pub(crate) fn divide(&self, each_bytes: usize, total_bytes: usize) -> usize {
        let caches = Vec::from_iter(self.0.lock().iter().filter_map(Weak::upgrade));
        let used = || caches.iter().map(|cache| cache.used_bytes()).sum::<usize>();
        let used_before = used();
        let count = caches.len();

        for cache in &caches {
            let cache_bytes = cache.used_bytes();
            let bytes = match total_bytes.checked_sub(used_before) {
                // Memory is free, so each cache may grow by a part of it.
                Some(free) => cache_bytes + free / count.min(GROWING_MAX),
                // The caches exceed the total, so each shrinks in proportion.
                None => (cache_bytes as u128 * total_bytes as u128 / used_before as u128) as usize,
            };
            cache.resize(bytes.max(total_bytes / count).min(each_bytes));
        }
        used()
    }
}
