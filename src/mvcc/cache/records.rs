//! The leases and sessions that this server's recent batches have read or changed.

use crate::mvcc::keyspace::session::SessionRecord;
use crate::mvcc::keyspace::{LeaseRecord, State};
use foldhash::HashMap;
use parking_lot::Mutex;
use std::hash::Hash;

/// If the cache has more records than this, the next batch drops them and keeps only its own.
pub(crate) const RECORDS_MAX: usize = 256;

/// Lease records by ID. `None` means that the lease does not exist.
pub(crate) type LeaseRecords = HashMap<i64, Option<LeaseRecord>>;
pub(crate) type LeaseCache = RecordCache<i64, Option<LeaseRecord>>;
pub(crate) type SessionRecords = HashMap<u64, SessionRecord>;
pub(crate) type SessionCache = RecordCache<u64, SessionRecord>;

/// Records at one state. A batch of another server changes the state, and so empties the cache.
#[derive(Default)]
pub(crate) struct RecordCache<K, V>(Mutex<Option<(State, HashMap<K, V>)>>);

impl<K: Hash + Eq, V: Clone> RecordCache<K, V> {
    /// Looks up a record at `state`.
    pub(crate) fn get(&self, state: &State, id: K) -> Option<V> {
        let cached = self.0.lock();
        let (_, records) = cached
            .as_ref()
            .filter(|(cached_state, _)| cached_state == state)?;
        records.get(&id).cloned()
    }

    /// Returns whether the next batch drops the records of the earlier ones.
    pub(crate) fn is_full(&self) -> bool {
        let cached = self.0.lock();
        cached
            .as_ref()
            .is_some_and(|(_, records)| records.len() > RECORDS_MAX)
    }

    /// Records a batch that leads from `before` to `after`, with all the records that it has changed.
    /// The batch need not be committed yet, because no other batch leads to the same state.
    pub(crate) fn advance(&self, before: &State, after: State, changed: HashMap<K, V>) {
        let mut cached = self.0.lock();
        let kept = cached.take().filter(|(cached_state, records)| {
            cached_state == before && records.len() <= RECORDS_MAX
        });
        let mut records = kept.map(|(_, records)| records).unwrap_or_default();
        records.extend(changed);
        *cached = Some((after, records));
    }
}
