//! Caches the values and versions of guard keys and other frequently read keys.
//!
//! A batch is applied only if its guard key holds the value that the caller read. If that value is
//! known at some version, the commit can use that read version and declare a read conflict on the
//! key. It then conflicts with every later write of the key, without having to read it.

use crate::store::Guard;
use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use std::collections::{BTreeSet, HashMap};
use std::ops::Bound;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// Maximum number of cached keys. Each open instance needs four, and background jobs need a few.
const GUARDS_MAX: usize = 32 * 1024;
/// Maximum age of a cached version. An older one may expire before the commit arrives, or predate a
/// restore of the cluster.
const AGE_MAX: Duration = Duration::from_secs(3);

struct CacheEntry {
    value: Option<Bytes>,
    /// The version of `value`, or `None` if the key has not been read yet.
    version: Option<i64>,
    /// Whether the last two reads had the same version, which means that the cluster was idle.
    is_steady: bool,
    /// When the entry was created, or its value last recorded.
    updated_at: Instant,
    /// Whether this process wrote the value.
    is_own: bool,
    /// Whether this process is writing a batch guarded by the key.
    writing: watch::Sender<bool>,
}

/// The guard cache. A stale entry can cause a conflict, but never an incorrect write.
#[derive(Default)]
pub(super) struct GuardCache(Mutex<HashMap<Bytes, CacheEntry>>);

/// Marks a batch as in flight until dropped, which also covers cancellation.
pub(super) struct Writing<'a> {
    guards: &'a GuardCache,
    key: &'a Bytes,
    /// A version at which the batch's guard is known to hold.
    pub(super) seen_at: Option<i64>,
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        if let Some(entry) = self.guards.0.lock().get(self.key) {
            entry.writing.send_replace(false);
        }
    }
}

impl GuardCache {
    /// Marks a batch with this guard as in flight.
    pub(super) fn begin<'a>(&'a self, guard: &'a Guard) -> Writing<'a> {
        Writing {
            guards: self,
            key: &guard.key,
            seen_at: self.seen_at(guard),
        }
    }

    /// Marks the guard key as being written and returns a recent version at which the guard held.
    pub(super) fn seen_at(&self, guard: &Guard) -> Option<i64> {
        let mut guards = self.0.lock();
        if let Some(entry) = guards.get_mut(&guard.key) {
            entry.writing.send_replace(true);
            let holds = entry.value == guard.expected && entry.updated_at.elapsed() < AGE_MAX;
            return if holds { entry.version } else { None };
        }

        // Start caching reads of this key.
        remember(&mut guards, &guard.key).writing.send_replace(true);
        None
    }

    /// Returns a receiver of the in-flight flag if this process is writing `key` or has written it
    /// after version `since`.
    pub(super) fn writing(&self, key: &[u8], since: i64) -> Option<watch::Receiver<bool>> {
        let guards = self.0.lock();
        let entry = guards.get(key)?;
        let has_written = entry.is_own && entry.version.is_some_and(|version| version > since);
        let is_writing = *entry.writing.borrow();
        (is_writing || has_written).then(|| entry.writing.subscribe())
    }

    /// Returns a version after `version` at which `key` held a value written by this process.
    pub(super) fn own_since(&self, key: &[u8], version: i64) -> Option<i64> {
        let guards = self.0.lock();
        let entry = guards.get(key)?;
        let is_own = entry.is_own && entry.updated_at.elapsed() < AGE_MAX;
        entry
            .version
            .filter(|cached_version| is_own && *cached_version > version)
    }

    /// Returns whether this process wrote `value` to `key`.
    pub(super) fn is_own(&self, key: &[u8], value: &Option<Bytes>) -> bool {
        let guards = self.0.lock();
        guards
            .get(key)
            .is_some_and(|entry| entry.is_own && entry.value == *value)
    }

    /// Records the result of a read at `version`.
    pub(super) fn seen(&self, key: &[u8], value: &Option<Bytes>, version: i64) {
        self.note(key, value, version, false);
    }

    /// Records a value committed at `version`.
    pub(super) fn wrote(&self, key: &[u8], value: &Option<Bytes>, version: i64) {
        self.note(key, value, version, true);
    }

    /// Returns the cached version and value of `key` if the cluster appears idle and so probably
    /// still has that version. Starts caching an unknown key.
    pub(super) fn steady(&self, key: &[u8]) -> Option<(i64, Option<Bytes>)> {
        let mut guards = self.0.lock();
        let Some(entry) = guards.get(key) else {
            remember(&mut guards, key);
            return None;
        };
        if !entry.is_steady {
            return None;
        }
        Some((entry.version?, entry.value.clone()))
    }

    /// Ages all cache entries by the given duration.
    #[cfg(test)]
    pub(super) fn age(&self, by: Duration) {
        let mut guards = self.0.lock();
        guards.values_mut().for_each(|entry| entry.updated_at -= by);
    }

    /// Updates the entry of `key`, unless the key is not cached or its entry has a later version.
    fn note(&self, key: &[u8], value: &Option<Bytes>, version: i64, is_own: bool) {
        if let Some(entry) = self.0.lock().get_mut(key)
            && entry
                .version
                .is_none_or(|cached_version| cached_version <= version)
        {
            entry.is_steady = entry.version == Some(version);
            let is_still_own = entry.is_own && entry.value == *value;
            entry.is_own = is_own || is_still_own;
            entry.value.clone_from(value);
            entry.version = Some(version);
            entry.updated_at = Instant::now();
        }
    }
}

/// Adds an empty entry for `key`, clearing the cache first if it is full.
fn remember<'a>(guards: &'a mut HashMap<Bytes, CacheEntry>, key: &[u8]) -> &'a mut CacheEntry {
    if guards.len() >= GUARDS_MAX {
        guards.clear();
    }
    let empty_entry = || CacheEntry {
        value: None,
        version: None,
        is_steady: false,
        updated_at: Instant::now(),
        is_own: false,
        writing: watch::Sender::new(false),
    };
    guards
        .entry(Bytes::copy_from_slice(key))
        .or_insert_with(empty_entry)
}

/// The prefixes of the instances that this process has opened, used to recognise bulk keys. None is
/// a prefix of another.
#[derive(Default)]
pub(super) struct Prefixes(RwLock<BTreeSet<Bytes>>);

impl Prefixes {
    /// Registers an instance's prefix.
    pub(super) fn add(&self, prefix: &Bytes) {
        self.0.write().insert(prefix.clone());
    }

    /// Returns the prefix of the known instance that contains `key`.
    pub(super) fn of(&self, key: &[u8]) -> Option<Bytes> {
        let prefixes = self.0.read();
        // The only prefix that can match is the greatest one that does not sort after the key.
        let up_to_key = (Bound::Unbounded, Bound::Included(key));
        let prefix = prefixes.range::<[u8], _>(up_to_key).next_back()?;
        key.starts_with(prefix).then(|| prefix.clone())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn keys_map_to_their_instance_prefix() {
        let prefixes = Prefixes::default();
        assert_eq!(prefixes.of(b"\x15\x01m"), None);
        for prefix in [&b"\x15\x01"[..], b"\x15\x02", b"\x16\x01\x02"] {
            prefixes.add(&Bytes::from_static(prefix));
        }
        for (key, prefix) in [
            (&b"\x15\x01"[..], Some(&b"\x15\x01"[..])),
            (b"\x15\x01m", Some(b"\x15\x01")),
            (b"\x15\x02\xff", Some(b"\x15\x02")),
            (b"\x16\x01\x02c", Some(b"\x16\x01\x02")),
            (b"\x16\x01\x01c", None),
            (b"\x15\x03", None),
            (b"\x15", None),
            (b"", None),
        ] {
            assert_eq!(prefixes.of(key).as_deref(), prefix, "{key:?}");
        }
    }

    #[test]
    fn value_stays_own_until_another_value_is_read() {
        let guards = GuardCache::default();
        let key = Bytes::from_static(b"k");
        let value = |text: &'static str| Some(Bytes::from_static(text.as_bytes()));
        let guard = Guard {
            key: key.clone(),
            expected: None,
        };
        let batch = guards.begin(&guard);
        assert_eq!(batch.seen_at, None);
        let writing = guards.writing(&key, 4).unwrap();
        assert!(*writing.borrow());
        drop(batch);
        assert!(!*writing.borrow() && guards.writing(&key, 4).is_none());
        guards.wrote(b"unknown", &value("a"), 5);
        assert!(!guards.is_own(b"unknown", &value("a")));
        guards.wrote(&key, &value("a"), 5);
        assert!(guards.writing(&key, 4).is_some() && guards.writing(&key, 5).is_none());
        assert!(guards.is_own(&key, &value("a")) && !guards.is_own(&key, &value("b")));
        assert_eq!(guards.own_since(&key, 4), Some(5));
        assert_eq!(guards.own_since(&key, 5), None);
        guards.seen(&key, &value("a"), 6);
        assert_eq!(guards.own_since(&key, 5), Some(6));
        guards.seen(&key, &value("b"), 7);
        assert_eq!(guards.own_since(&key, 5), None);
        assert_eq!(guards.steady(&key), None);
        guards.seen(&key, &value("b"), 7);
        assert_eq!(guards.steady(&key), Some((7, value("b"))));
        // A late report of an older write is ignored.
        guards.wrote(&key, &value("a"), 6);
        assert!(!guards.is_own(&key, &value("a")));
    }
}
