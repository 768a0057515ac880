//! Reads ranges of keys through the batch's uncommitted changes.

use super::Overlay;
use crate::error::{Error, Result};
use crate::memory::Reservation;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::{Current, KeyRange, Value};
use crate::mvcc::read::{self, Cursor, KeyOverlay};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use crate::pb::mvccpb::KeyValue;
use crate::store::StoreError;
use bytes::Bytes;
use tokio::task::coop::consume_budget;
use tokio::time::timeout_at;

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
    /// [`changed`](Self::changed). It does not see later changes, and can load blobs only if the
    /// caller `needs_values`.
    pub async fn items<'a>(
        &self,
        range: KeyRange,
        changed: &'a KeyOverlay,
        needs_values: bool,
    ) -> Result<Cursor<'a>> {
        self.cursor(changed, range, 0, usize::MAX, needs_values)
            .await
    }

    /// Executes a range request. The caller must have validated its revision.
    pub async fn range(&mut self, request: &RangeRequest) -> Result<RangeResponse> {
        let bytes_left = self
            .options
            .response_bytes_max
            .saturating_sub(self.response_bytes);
        // A read-only request has its own reservation. A write may use what is left of the batch's
        // limit on responses.
        let mut memory = self.memory.take();
        let mut write_memory = Reservation::up_to(bytes_left);
        let read = self.read(request, memory.as_mut().unwrap_or(&mut write_memory));
        let response = read.await;
        self.memory = memory;

        let is_write = self.memory.is_none();
        let response = match response {
            // The request may already have written, so the whole batch must be discarded. Counting
            // more than the limit makes `is_too_large` report that.
            Err(Error::ReadTooLarge { .. }) if is_write => {
                self.response_bytes += bytes_left + 1;
                RangeResponse::default()
            }
            response => response?,
        };
        self.response_bytes += response.kvs.iter().map(key_value_bytes).sum::<usize>();
        Ok(response)
    }

    async fn read(
        &self,
        request: &RangeRequest,
        memory: &mut Reservation,
    ) -> Result<RangeResponse> {
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let revision = request.revision;

        // A response reports the number of all keys in the range, even if it has a limit. If that
        // number is known in advance, the scan can stop at the limit.
        let wanted = read::items_wanted(request);
        let count = match range {
            KeyRange::Span(..) if wanted < usize::MAX => {
                Box::pin(self.count(&range, revision)).await?
            }
            _ => None,
        };

        let changed = &self.keys.changed;
        let cursor = match count {
            Some(count) => {
                // Each change in the range can hide one committed key. With a limit of 10 and three
                // uncommitted deletions, the result may need 13 committed keys.
                let tail = changed.range::<Bytes, _>(range.start()..);
                let changes = tail.take_while(|(key, _)| range.contains(key)).count();
                let needed = if wanted == 0 { 0 } else { wanted + changes };
                let cursor = self
                    .cursor(changed, range, revision, needed, wanted > 0)
                    .await?;
                cursor.with_count(count, wanted)
            }
            None => {
                self.cursor(changed, range, revision, usize::MAX, wanted > 0)
                    .await?
            }
        };
        read::range(cursor, request, self.read_revision(), memory).await
    }

    /// Returns the number of keys in a span at `revision`, or with the batch's changes if that is 0.
    /// Returns `None` if the caller must scan the span instead.
    async fn count(&self, range: &KeyRange, revision: i64) -> Result<Option<usize>> {
        // The key counts include neither the steps of a large transaction nor the batch itself.
        if self.steps.is_some() || self.state.is_partial() || revision > self.base_revision {
            return Ok(None);
        }

        self.check_deadline()?;
        let count_future = self.committed_count(range, revision);
        let committed = match self.options.deadline {
            Some(deadline) => {
                let counted = timeout_at(deadline, count_future).await;
                counted.map_err(|_| StoreError::ViewExpired)?
            }
            None => count_future.await,
        };
        let committed = match committed {
            // The scan of a read-only request can continue in new views.
            Err(Error::Store(StoreError::ViewExpired)) if self.options.resume_from.is_some() => {
                None
            }
            committed => committed?,
        };

        // An explicit revision is at most the base's here, so it precedes the batch's changes.
        let is_latest = revision <= 0;
        let transitions = self.keys.transitions.iter();
        let created_minus_deleted = transitions
            .filter(|transition| is_latest && range.contains(&transition.key))
            .map(|transition| if transition.came { 1 } else { -1 })
            .sum();
        Ok(committed.map(|count| count.saturating_add_signed(created_minus_deleted)))
    }

    /// Like [`count`](Self::count), without the batch's changes.
    async fn committed_count(&self, range: &KeyRange, revision: i64) -> Result<Option<usize>> {
        if revision <= 0
            && let Some(snapshot) = self.base.snapshot(range, 0)?
        {
            return Ok(Some(snapshot.count));
        }

        let Some(count_loader) = self.options.count_loader.clone() else {
            return Ok(None);
        };
        let cursor = self.base.cursor(range.clone(), revision).await?;
        let mut cursor = cursor.counted_by(count_loader, 0);
        loop {
            if let Some(count) = cursor.count().await? {
                return Ok(Some(count));
            }
            cursor.next_page().await?;
        }
    }

    /// Returns a snapshot of a single-key range, if the key and its value are loaded.
    fn loaded_point(&self, range: &KeyRange) -> Option<Snapshot> {
        let KeyRange::Point(key) = range else {
            return None;
        };
        let item = match self.keys.known.get(key)? {
            Some(current) if matches!(current.value, Value::Blob(_)) => return None,
            Some(current) => Some((key.clone(), current.clone())),
            None => None,
        };
        Some(Snapshot::point(self.state.revision, item))
    }

    /// Returns a cursor that can yield the first `wanted` committed items of `range`, with `overlay`
    /// applied to them. It uses the cheapest source that has them: the keys that the batch has
    /// loaded, then the cache, then the store. The first two serve only the latest revision, which
    /// a `revision` of 0 or less asks for.
    async fn cursor<'a>(
        &self,
        overlay: &'a KeyOverlay,
        range: KeyRange,
        revision: i64,
        wanted: usize,
        needs_values: bool,
    ) -> Result<Cursor<'a>> {
        let layout = self.layout.clone();
        if revision <= 0
            && let Some(snapshot) = self.loaded_point(&range)
        {
            return Ok(Cursor::cached(layout, snapshot, None, range));
        }

        self.check_deadline()?;
        // A transaction can have very many ranges, and short ones never yield on their own.
        consume_budget().await;
        if revision <= 0
            && let Some(snapshot) = self.base.snapshot(&range, wanted)?
            && (!needs_values || snapshot.has_values())
        {
            let overlay = Some(overlay).filter(|changes| !changes.is_empty());
            let cursor = Cursor::cached(layout, snapshot, overlay, range);
            return Ok(cursor.until(self.options.deadline));
        }

        let view = self.base.view().await?.clone();
        if let Some(store) = self.options.resume_from.clone() {
            // The request is read-only, so there are no changes to apply, and its cursor can
            // continue in a new view if this one expires.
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
