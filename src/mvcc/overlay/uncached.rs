//! Reads the keys, leases and sessions that the cache lacks, all in one round trip.

use crate::error::Result;
use crate::mvcc::keyspace::session::SessionRecord;
use crate::mvcc::keyspace::{Current, Layout, LeaseRecord, State, lookup};
use crate::store::{Consistency, Store, View};
use bytes::Bytes;
use std::collections::BTreeSet;

/// The keys, leases and sessions to read from the store.
#[derive(Default)]
pub(crate) struct Uncached {
    pub(crate) keys: BTreeSet<Bytes>,
    pub(crate) leases: BTreeSet<i64>,
    pub(crate) sessions: BTreeSet<u64>,
}

/// The records that were read for an [`Uncached`], or `None` for those that do not exist.
#[derive(Default)]
pub(crate) struct Records {
    pub(super) keys: Vec<(Bytes, Option<Current>)>,
    pub(super) leases: Vec<(i64, Option<LeaseRecord>)>,
    /// A missing session is left out, because the view may be older than its record.
    pub(crate) sessions: Vec<(u64, SessionRecord)>,
}

impl Uncached {
    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.leases.is_empty() && self.sessions.is_empty()
    }

    /// Reads the records in `view`.
    pub(super) async fn read(&self, view: &View, layout: &Layout) -> Result<Records> {
        let currents = self.keys.iter().map(|key| layout.current(key));
        let leases = self.leases.iter().map(|id| layout.lease(*id));
        let sessions = self.sessions.iter().map(|id| layout.writer(*id));
        let keys = Vec::from_iter(currents.chain(leases).chain(sessions));
        let mut stored = view.get_many(&keys).await?.into_iter();

        let mut records = Records::default();
        for (key, record) in self.keys.iter().zip(stored.by_ref()) {
            let current = record.map(Current::decode).transpose()?;
            records.keys.push((key.clone(), current));
        }
        for (id, record) in self.leases.iter().zip(stored.by_ref()) {
            let lease = record.map(LeaseRecord::decode).transpose()?;
            records.leases.push((*id, lease));
        }
        for (id, record) in self.sessions.iter().zip(stored) {
            if let Some(record) = record {
                records.sessions.push((*id, SessionRecord::decode(record)?));
            }
        }
        Ok(records)
    }

    /// Reads the records in a view that may lag, and that therefore opens without a round trip.
    /// Returns them with the state of that view, which the caller must check.
    pub(crate) async fn read_with_state(
        &self,
        store: &Store,
        layout: &Layout,
    ) -> Result<(State, Result<Records>)> {
        let view = store.view(Consistency::Serializable).await?;
        // An error in the records is returned beside the state, because it matters only if the view
        // turns out to be at the state that the caller needs.
        let records = async { Ok(self.read(&view, layout).await) };
        tokio::try_join!(lookup::state(&view, layout), records)
    }
}
