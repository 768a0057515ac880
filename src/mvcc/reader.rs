//! Reads a keyspace straight from its store, without opening an instance and without writing.
//!
//! On a shared store, servers may write meanwhile. Reads are pinned to a revision, and fail if a
//! compaction passes it.

use super::keyspace::identity::{META_FORMAT, RESTORED, UNFINISHED, number};
use super::keyspace::{KeyRange, Layout, LeaseRecord, State, changes, check_format, lookup};
use super::read::Cursor;
use super::write::apply::alarm;
use crate::error::{Error, Result};
use crate::pb::etcdserverpb::AlarmMember;
use crate::pb::mvccpb::KeyValue;
use crate::store::{Consistency, Replica, Store, StoreError, View, directory};
use bytes::Bytes;

/// A page of the history ends after this many bytes of values.
const PAGE_BYTES: usize = 1 << 20;
/// How many views in a row may expire before a read gives up.
pub(super) const EXPIRED_MAX: usize = 20;

/// Returns the active alarms of the instance `name` according to this member's copy of the data,
/// which needs no quorum.
pub(crate) async fn stored_alarms(store: &Store, name: &str) -> Result<Vec<AlarmMember>> {
    let available = store.reading(Replica::Available);
    let view = available.view(Consistency::Serializable).await?;
    let mut instances = directory::instances(&view).await?.into_iter();
    match instances.find(|(instance_name, _)| instance_name == name) {
        Some((_, prefix)) => alarm::decode(view.get(&Layout::new(prefix).meta(alarm::META)).await?),
        None => Ok(Vec::new()),
    }
}

/// Read-only access to one instance.
pub(crate) struct KeyspaceReader {
    pub(crate) store: Store,
    pub(crate) layout: Layout,
}

impl KeyspaceReader {
    /// Fails if the instance with this prefix is incomplete or has a newer format.
    pub(crate) async fn open(store: Store, prefix: Bytes) -> Result<Self> {
        let layout = Layout::new(prefix);
        let view = store.view(Consistency::Linearizable).await?;
        let format = view.get(&layout.meta(META_FORMAT)).await?;
        match format.map(number).transpose()? {
            None => {
                let message = "the instance holds no data, because no server has opened it";
                Err(StoreError::Fatal(message.into()).into())
            }
            Some(UNFINISHED) => {
                let message = "a restore into this keyspace is in progress or was interrupted";
                Err(StoreError::Unreadable(message.into()).into())
            }
            Some(RESTORED) => Ok(Self { store, layout }),
            Some(format) => check_format(format).map(|()| Self { store, layout }),
        }
    }

    /// Returns whether a server has opened the instance with this prefix, or a restore has filled it.
    pub(crate) async fn has_data(store: &Store, prefix: &Bytes) -> Result<bool> {
        let key = Layout::new(prefix.clone()).meta(META_FORMAT);
        let view = store.view(Consistency::Linearizable).await?;
        let format = view.get(&key).await?.map(number).transpose()?;
        Ok(!matches!(format, None | Some(UNFINISHED)))
    }

    /// Returns whether `key` is live in this store's copy of the data, which needs no quorum.
    pub(crate) async fn has_key(&self, key: &str) -> Result<bool> {
        let available = self.store.reading(Replica::Available);
        let view = available.view(Consistency::Serializable).await?;
        let current = lookup::current(&view, &self.layout, key.as_bytes()).await?;
        Ok(current.is_some())
    }

    /// Opens a view and returns it with its state.
    pub(crate) async fn view(&self) -> Result<(View, State)> {
        lookup::open_view(&self.store, &self.layout, Consistency::Linearizable).await
    }

    /// Opens a cursor over `range` at `revision`, where 0 is the latest one.
    pub(crate) async fn keys(&self, range: KeyRange, revision: i64) -> Result<Cursor<'static>> {
        let (view, state) = self.view().await?;
        lookup::check_revision(revision, &state)?;
        Ok(Cursor::open(
            self.store.clone(),
            self.layout.clone(),
            view,
            &state,
            range,
            revision,
        ))
    }

    /// Returns the start of the first page of the changes after `revision`.
    pub(crate) fn changes_after(&self, revision: i64) -> Bytes {
        changes::after(&self.layout, revision)
    }

    /// Returns a page of the changes in `range` through revision `until`, and the start of the next
    /// page. A deletion has the version 0.
    pub(crate) async fn changes(
        &self,
        range: &KeyRange,
        start: &Bytes,
        until: i64,
    ) -> Result<(Vec<KeyValue>, Option<Bytes>)> {
        for _ in 0..EXPIRED_MAX {
            match self.changes_in_one_view(range, start, until).await {
                Err(Error::Store(StoreError::ViewExpired)) => {}
                page => return page,
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    async fn changes_in_one_view(
        &self,
        range: &KeyRange,
        start: &Bytes,
        until: i64,
    ) -> Result<(Vec<KeyValue>, Option<Bytes>)> {
        let (view, state) = self.view().await?;
        if *start < self.changes_after(state.compacted.max(0)) {
            return Err(Error::Compacted);
        }

        let (page, next) = changes::page_with_values(&view, &self.layout, start, until).await?;
        let mut records = Vec::new();
        let mut bytes = 0;
        for (at, change) in page {
            if !range.contains(&change.key) {
                continue;
            }
            if bytes >= PAGE_BYTES {
                return Ok((records, Some(self.layout.history(at))));
            }

            records.push(match change.put {
                Some(put) => {
                    let value = lookup::value(&view, &self.layout, &put.value).await?;
                    bytes += value.len();
                    put.to_key_value(change.key, value)
                }
                None => KeyValue {
                    key: change.key,
                    mod_revision: at.main,
                    ..KeyValue::default()
                },
            });
        }
        Ok((records, next))
    }

    pub(crate) async fn leases(&self) -> Result<Vec<(i64, LeaseRecord)>> {
        let view = self.store.view(Consistency::Linearizable).await?;
        super::lease::all(&view, &self.layout).await
    }

    /// Returns the granted TTL of each lease, or 0 if the lease does not exist.
    pub(crate) async fn lease_ttls(&self, ids: &[i64]) -> Result<Vec<i64>> {
        let keys: Vec<Bytes> = ids.iter().map(|id| self.layout.lease(*id)).collect();
        let view = self.store.view(Consistency::Linearizable).await?;
        let ttl = |record: Option<Bytes>| match record {
            Some(record) => LeaseRecord::decode(record).map(|lease| lease.ttl_seconds),
            None => Ok(0),
        };
        view.get_many(&keys).await?.into_iter().map(ttl).collect()
    }
}
