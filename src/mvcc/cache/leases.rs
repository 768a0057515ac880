//! The leases that this server's recent batches have read or changed.

use crate::mvcc::keyspace::{LeaseRecord, State};
use foldhash::HashMap;
use parking_lot::Mutex;

/// With more leases than this, the next batch keeps only its own.
const LEASES_MAX: usize = 256;

/// Lease records by ID. `None` means that the lease does not exist.
pub(crate) type LeaseRecords = HashMap<i64, Option<LeaseRecord>>;

/// Lease records at one state. A batch of another server changes the state, and so empties the cache.
#[derive(Default)]
pub(crate) struct LeaseCache(Mutex<Option<(State, LeaseRecords)>>);

impl LeaseCache {
    /// Looks up a lease at `state`. The outer `None` is a cache miss.
    pub(crate) fn get(&self, state: &State, id: i64) -> Option<Option<LeaseRecord>> {
        let cached = self.0.lock();
        let (_, records) = cached.as_ref().filter(|(at, _)| at == state)?;
        records.get(&id).copied()
    }

    /// Records a batch that leads from `before` to `after`, with all the leases that it has changed.
    /// The batch need not be committed yet, because no other batch leads to the same state.
    pub(crate) fn advance(&self, before: &State, after: State, leases: LeaseRecords) {
        let mut cached = self.0.lock();
        let kept = cached
            .take()
            .filter(|it| it.0 == *before && it.1.len() <= LEASES_MAX);
        let mut records = kept.map(|(_, records)| records).unwrap_or_default();
        records.extend(leases);
        *cached = Some((after, records));
    }
}
