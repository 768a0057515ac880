//! Puts and deletes keys, and ends transactions.

use super::{MANY_CHANGES, Overlay};
use crate::error::Result;
use crate::mvcc::keyspace::{Change, Current, Revision};
use crate::mvcc::tenant::usage::record_bytes;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::Op;
use bytes::Bytes;

/// The approximate memory of a deletion until its batch is applied, apart from its key.
const DELETION_BYTES: usize = 1024;
/// How many copies of its key a deletion keeps in memory until then.
const KEY_COPIES: usize = 8;

impl Overlay {
    /// Writes a key and returns its previous version.
    pub async fn put(&mut self, key: Bytes, value: Bytes, lease: i64) -> Result<Option<Current>> {
        let compressed = self.compressed.take(&value);
        let (key, value) = self.detached(key, value);
        let before = self.get(&key).await?;

        let revision = self.next_revision();
        let put = Current {
            create_revision: before
                .as_ref()
                .map_or(revision.main, |before| before.create_revision),
            mod_revision: revision.main,
            sub: revision.sub,
            version: before.as_ref().map_or(1, |before| before.version + 1),
            lease,
            value: self.store_value(&value, compressed),
        };
        let previous_lease = before.as_ref().map_or(0, |before| before.lease);
        self.leases.move_key(&key, previous_lease, lease);

        if self.events.is_collecting() {
            let event = Event {
                r#type: EventType::Put.into(),
                kv: Some(put.to_key_value(key.clone(), value)),
                prev_kv: before
                    .as_ref()
                    .and_then(|before| self.event_prev_kv(&key, before)),
            };
            self.events.push(event);
        }

        self.record_change(revision, key, Some(put), before.as_ref());
        Ok(before)
    }

    /// Deletes a live key.
    pub fn delete(&mut self, key: Bytes, before: &Current) {
        // Copy the key: the batch retains it, and a slice would keep the whole page it was read
        // from alive.
        let key = Bytes::copy_from_slice(&key);
        // Deletions use memory until their batch is applied. Writing in steps already limits the
        // size of each batch, so only other deletions are counted.
        if self.steps.is_none() {
            self.deleted_bytes += DELETION_BYTES + KEY_COPIES * key.len();
        }

        let revision = self.next_revision();
        if self.events.is_collecting() {
            let event = Event {
                r#type: EventType::Delete.into(),
                kv: Some(KeyValue {
                    key: key.clone(),
                    mod_revision: revision.main,
                    ..Default::default()
                }),
                prev_kv: self.event_prev_kv(&key, before),
            };
            self.events.push(event);
        }

        self.leases.move_key(&key, before.lease, 0);
        self.record_change(revision, key, None, Some(before));
    }

    /// Ends the current transaction. The revision advances only if it changed something.
    pub fn end_transaction(&mut self) {
        self.tally.end_transaction();
        if self.written == 0 {
            return;
        }
        self.written = 0;
        self.state.revision += 1;
        self.events.end_transaction(self.state.revision);
    }

    /// Returns the `prev_kv` for a watch event. This is the version before the transaction, even if
    /// the transaction has already written the key.
    fn event_prev_kv(&mut self, key: &Bytes, before: &Current) -> Option<KeyValue> {
        if before.mod_revision > self.state.revision {
            self.events.first_prev_kv(key)
        } else {
            Some(self.events.prev_kv(key, before))
        }
    }

    fn next_revision(&self) -> Revision {
        Revision {
            main: self.state.revision + 1,
            sub: self.written,
        }
    }

    /// Builds the history of one change, and makes the change visible to later reads.
    fn record_change(
        &mut self,
        revision: Revision,
        key: Bytes,
        put: Option<Current>,
        before: Option<&Current>,
    ) {
        self.written += 1;
        if self.written.is_multiple_of(MANY_CHANGES) {
            self.base.record_progress();
        }

        self.ops.added_bytes += record_bytes(&key, put.as_ref());
        let change = Change {
            key,
            put,
            replaced: before.map(Current::as_replaced),
        };
        self.keys.transitions.extend(change.transition(revision));

        let layout = &self.layout;
        let history_key = self
            .ops
            .arena
            .alloc(|buffer| layout.put_history(revision, buffer));
        let record = self.ops.arena.alloc(|buffer| change.put(buffer));
        self.ops.push(Op::Set(history_key, record));
        if let Some(record) = change.index_record() {
            self.ops
                .push(Op::Set(self.layout.index(&change.key, revision), record));
        }

        // The live record, written at the end of the batch, holds a second copy of an inline value.
        self.ops.live_bytes += change.key.len() + change.value_bytes();
        self.keys
            .known
            .insert(change.key.clone(), change.put.clone());
        self.keys.changed.insert(change.key, change.put);
    }

    /// Moves the batch's pending changes of keys and attachments into its ops, and returns the
    /// changes of keys. A key that changed several times gets one op, for its last version.
    pub(super) fn push_live_records(&mut self) -> Vec<(Bytes, Option<Current>)> {
        let changes: Vec<_> = std::mem::take(&mut self.keys.changed).into_iter().collect();
        for (key, change) in &changes {
            let layout = &self.layout;
            let store_key = self
                .ops
                .arena
                .alloc(|buffer| layout.put_current(key, buffer));
            let op = match change {
                Some(current) => Op::Set(
                    store_key,
                    self.ops.arena.alloc(|buffer| current.put(buffer)),
                ),
                None => Op::Clear(store_key),
            };
            self.ops.push(op);
        }

        for ((lease, key), attached) in std::mem::take(&mut self.leases.attachments) {
            let store_key = self.layout.attachment(lease, &key);
            self.ops.push(if attached {
                Op::Set(store_key, Bytes::new())
            } else {
                Op::Clear(store_key)
            });
        }
        changes
    }
}
