//! Reads ranges of keys through the batch's uncommitted changes.

use super::Overlay;
use crate::error::Result;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Current, KeyRange, Value};
use crate::mvcc::read::{self, Cursor, KeyOverlay};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use tokio::task::coop::consume_budget;

impl Overlay {
    /// Converts a key's live version to the form that clients see.
    pub(super) async fn key_value(&self, key: &Bytes, current: &Current) -> Result<KeyValue> {
        let value = self.value(&current.value).await?;
        Ok(current.to_key_value(key.clone(), value))
    }

    /// Returns the `prev_kv` for a response and counts its size.
    pub async fn prev_kv(&mut self, key: &Bytes, before: &Current) -> Result<KeyValue> {
        let prev_kv = self.key_value(key, before).await?;
        self.response_bytes += key_value_bytes(&prev_kv);
        Ok(prev_kv)
    }

    /// Returns a copy of the uncommitted changes within `range`.
    pub fn changed(&self, range: &KeyRange) -> KeyOverlay {
        let tail = self.keys.changed.range::<Bytes, _>(range.start()..);
        let changed = tail.take_while(|(key, _)| range.contains(key));
        changed
            .map(|(key, change)| (key.clone(), change.clone()))
            .collect()
    }

    /// Returns a cursor over the live keys in `range`, given the result of
    /// [`changed`](Self::changed). It does not see later changes.
    pub async fn items<'a>(&self, range: KeyRange, changed: &'a KeyOverlay) -> Result<Cursor<'a>> {
        self.cursor(changed, range, 0, usize::MAX).await
    }

    /// Executes a range request. The caller must have validated its revision.
    pub async fn range(&mut self, request: &RangeRequest) -> Result<RangeResponse> {
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let wanted = read::items_wanted(request);
        let cursor = self.cursor(&self.keys.changed, range, request.revision, wanted);
        let cursor = cursor.await?;
        let response = read::range(cursor, request, self.read_revision()).await?;
        self.response_bytes += response.kvs.iter().map(key_value_bytes).sum::<usize>();
        Ok(response)
    }

    /// Returns a snapshot of a single-key range, if the key and its value are loaded.
    fn point(&self, range: &KeyRange) -> Option<Snapshot> {
        let KeyRange::Point(key) = range else {
            return None;
        };
        let found = self
            .keys
            .known
            .get(key)?
            .clone()
            .map(|current| (key.clone(), current));
        let is_blob = |(_, current): &Item| matches!(current.value, Value::Blob(_));
        (!found.as_ref().is_some_and(is_blob)).then(|| Snapshot::point(self.state.revision, found))
    }

    /// Returns a cursor that can yield the first `wanted` items of `range` and its total count.
    async fn cursor<'a>(
        &self,
        overlay: &'a KeyOverlay,
        range: KeyRange,
        revision: i64,
        wanted: usize,
    ) -> Result<Cursor<'a>> {
        let layout = self.layout.clone();
        if revision <= 0
            && let Some(snapshot) = self.point(&range)
        {
            return Ok(Cursor::cached(layout, snapshot, None, range));
        }
        self.check_deadline()?;
        // A transaction can have very many ranges, and short ones never yield on their own.
        consume_budget().await;
        // The cache's counts exclude uncommitted changes, so with any changes the whole range has
        // to be scanned.
        let is_changed = !overlay.is_empty();
        let limit = if is_changed { usize::MAX } else { wanted };
        if revision <= 0
            && let Some(snapshot) = self.base.snapshot(&range, limit)?
            && (wanted == 0 || snapshot.has_values())
        {
            let overlay = is_changed.then_some(overlay);
            let cursor = Cursor::cached(layout, snapshot, overlay, range);
            return Ok(cursor.until(self.options.deadline));
        }
        let view = self.base.view().await?.clone();
        if let Some(store) = self.options.resume_from.clone() {
            let state = &self.state;
            return Ok(Cursor::open(store, layout, view, state, range, revision));
        }
        let cursor = Cursor::over(layout, view, overlay, &self.state, range, revision);
        Ok(cursor.until(self.options.deadline))
    }
}

/// Returns the memory used by a key-value pair in a response.
fn key_value_bytes(kv: &KeyValue) -> usize {
    size_of::<KeyValue>() + kv.key.len() + kv.value.len()
}
