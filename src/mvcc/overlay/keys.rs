//! Reads single keys, and remembers those that the batch has read or changed.

use super::Overlay;
use super::uncached::{Records, Uncached};
use crate::error::Result;
use crate::mvcc::keyspace::{Current, KeyTransition};
use crate::mvcc::read::KeyOverlay;
use bytes::Bytes;
use foldhash::{HashMap, HashMapExt};

/// Initial capacity of the key map. It equals the largest number of requests that the sequencer
/// waits for before it commits a batch.
const KEYS_EXPECTED: usize = 128;

/// The keys that a batch has read or changed.
pub struct Keys {
    /// The changed keys.
    pub changed: KeyOverlay,
    /// The current version of every key that was read or changed.
    pub known: HashMap<Bytes, Option<Current>>,
    /// Key creations and deletions, in revision order.
    pub transitions: Vec<KeyTransition>,
}

impl Default for Keys {
    fn default() -> Self {
        Self {
            changed: KeyOverlay::new(),
            known: HashMap::with_capacity(KEYS_EXPECTED),
            transitions: Vec::new(),
        }
    }
}

impl Overlay {
    /// Returns the live version of a key.
    pub async fn get(&mut self, key: &Bytes) -> Result<Option<Current>> {
        if let Some(known) = self.keys.known.get(key) {
            return Ok(known.clone());
        }

        // If the key's own record is corrupt, the history may still have its version.
        let found = match self.base.current(key).await {
            Err(error) if error.is_corruption() => Box::pin(self.base.current_from_history(key))
                .await
                .ok_or(error)?,
            found => found?,
        };
        self.learn(key.clone(), found.clone());
        Ok(found)
    }

    /// Returns whether `key` is available without a read.
    pub fn knows(&self, key: &Bytes) -> bool {
        self.keys.known.contains_key(key)
    }

    /// Records the version that `key` had before the batch.
    pub fn learn(&mut self, key: Bytes, current: Option<Current>) {
        self.keys.known.insert(key, current);
    }

    /// Drops keys that were read but not changed, to free their values. They can be read again.
    /// Entries for absent keys stay, because the batch may have deleted those keys.
    pub fn forget_unchanged(&mut self) {
        let is_changed = |current: &Current| current.mod_revision > self.base_revision;
        self.keys
            .known
            .retain(|_, current| current.as_ref().is_none_or(is_changed));
    }

    /// Loads keys and leases that upcoming requests will need, with concurrent reads.
    pub async fn prefetch(&mut self, keys: Vec<Bytes>, leases: Vec<i64>) -> Result<()> {
        self.prefetch_with(keys, leases, Uncached::default()).await
    }

    /// Like [`prefetch`](Self::prefetch), and loads `uncached` in the same read.
    pub(crate) async fn prefetch_with(
        &mut self,
        keys: Vec<Bytes>,
        leases: Vec<i64>,
        uncached: Uncached,
    ) -> Result<()> {
        self.prefetch_headers(&keys, leases, uncached).await?;
        if self.options.wants_values {
            self.prefetch_values(&keys).await?;
        }
        Ok(())
    }

    /// Loads the records of `keys` and `leases`, without the blobs of their values.
    async fn prefetch_headers(
        &mut self,
        keys: &[Bytes],
        mut leases: Vec<i64>,
        mut uncached: Uncached,
    ) -> Result<()> {
        leases.retain(|id| !self.load_cached_lease(*id));
        uncached.leases.extend(leases);

        for (key, cached) in keys.iter().zip(self.base.known(keys)?) {
            if self.knows(key) {
                continue;
            }
            match cached {
                Some(current) => self.learn(key.clone(), current),
                None => _ = uncached.keys.insert(key.clone()),
            }
        }

        if !uncached.is_empty() {
            let records = Box::pin(self.base.read(&uncached)).await?;
            self.learn_all(records);
        }
        Ok(())
    }

    /// Like [`learn`](Self::learn), for records that the batch has not changed.
    pub(crate) fn learn_all(&mut self, records: Records) {
        self.keys.known.extend(records.keys);
        self.leases.records.extend(records.leases);
        self.sessions.records.extend(records.sessions);
    }
}
