//! Loads a keyspace into a store, one change at a time.
//!
//! The loader turns each change into store operations and collects them into batches. Every batch
//! also marks the keyspace as *complete* or *incomplete*. A batch that is committed only because it
//! is full may end in the middle of a change, so it marks the keyspace as incomplete, and no server
//! will open that. The caller commits it as complete once it has added all that belongs together.
//!
//! A store that was opened for a restore takes the records of changes past its batches, as whole
//! tables. They are durable before the next batch is written.

use super::corrupt_file;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::arena::Arena;
use crate::mvcc::keyspace::{
    BLOB_THRESHOLD_BYTES, Change, Current, FORMAT, Layout, Replaced, Revision, State, Value,
};
use crate::mvcc::keyspace::{blob, identity};
use crate::pb::mvccpb::KeyValue;
use crate::store::local::TableLoader;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, StoreError};
use bytes::Bytes;
use foldhash::HashMap;

/// The usual limits of one batch, unless the store's are lower.
const BATCH_BYTES_MAX: usize = 1 << 20;
pub const BATCH_OPS_MAX: usize = 4096;
/// The operation limit when a batch should hold a whole revision. FoundationDB adds about 100 bytes
/// per operation.
const LARGE_BATCH_OPS_MAX: usize = 1 << 15;
/// The memory of a live key besides its bytes, in a table that is growing.
const LIVE_KEY_BYTES: usize = 160;
/// Attempts to write one batch, or to read a key.
const BATCH_ATTEMPTS_MAX: usize = 10;

/// The memory of the records. Each kind has its own, because they are kept for different times, and
/// because keys that lie together are sorted faster.
struct Arenas {
    history: Arena,
    current_keys: Arena,
    current_records: Arena,
}

/// Returns the operations that store the value of a change as a blob, or none for a small value.
/// Compression makes this the slowest part of loading a change.
pub(super) fn blob_chunks(layout: &Layout, at: Revision, value: &Bytes) -> Vec<Op> {
    if value.len() <= BLOB_THRESHOLD_BYTES {
        return Vec::new();
    }
    blob::compressed_chunks(layout, &blob::restored_ref(at, value), value).collect()
}

/// Writes a keyspace in batches. The keyspace cannot be opened while it is incomplete.
pub struct KeyspaceLoader<'a> {
    store: &'a Store,
    layout: &'a Layout,
    /// The maximum size of a batch.
    batch_bytes_max: usize,
    /// The maximum number of operations in a batch.
    batch_ops_max: usize,
    /// Takes the records of changes, if the keyspace began empty and the store offers this.
    tables: Option<TableLoader>,
    arenas: Arenas,
    ops: Vec<Op>,
    bytes: usize,
    /// The ID of the last batch written.
    id: BatchId,
    /// The state record of the last batch, which guards the next one. An empty keyspace has none.
    state: Option<Bytes>,
    /// Each key's live version, which its next change replaces, and its lease. Keys are copied
    /// because a slice would pin the whole record.
    pub live: HashMap<Box<[u8]>, (Replaced, i64)>,
    /// The approximate memory of `live`.
    live_bytes: usize,
    /// Whether `live` has been emptied to limit its memory, so that it may lack live keys.
    has_forgotten: bool,
    /// The number of keys that the changes have created, less those that they have deleted.
    pub keys: isize,
    /// The revision of the last change.
    pub newest: i64,
    /// Number of changes loaded.
    pub changes: usize,
}

impl<'a> KeyspaceLoader<'a> {
    /// Starts with an empty keyspace, or continues from `state`. When continuing, batches may grow
    /// to the store's limit, so that the keyspace is complete between batches.
    pub fn new(store: &'a Store, layout: &'a Layout, state: Option<&State>) -> Self {
        let bytes = store.limits().batch_bytes / 2;
        let (batch_bytes_max, batch_ops_max) = match state {
            None => (BATCH_BYTES_MAX.min(bytes), BATCH_OPS_MAX),
            Some(_) => (bytes, LARGE_BATCH_OPS_MAX),
        };
        // An earlier release may have begun the copy in an older format.
        let previous = state.map_or_else(State::initial, |state| state.with_format(FORMAT));
        Self {
            store,
            layout,
            batch_bytes_max,
            batch_ops_max,
            tables: store.table_loader().filter(|_| state.is_none()),
            arenas: Arenas {
                history: Arena::new(),
                current_keys: Arena::new(),
                current_records: Arena::new(),
            },
            ops: Vec::new(),
            bytes: 0,
            id: BatchId {
                writer: crate::runtime::random::random(),
                sequence: previous.batch.sequence,
            },
            state: state.map(State::encode),
            live: HashMap::default(),
            live_bytes: 0,
            has_forgotten: false,
            keys: 0,
            newest: state.map_or(1, |state| state.revision),
            changes: 0,
        }
    }

    /// Prepares `live` for the change `next`, and may commit the keyspace as incomplete.
    ///
    /// A large keyspace has too many keys to keep in memory. Once `live` exceeds `bytes_max`, the
    /// pending operations are committed and `live` is emptied. From then on, the version that a
    /// change replaces is read back from the store if `live` lacks it.
    pub async fn prepare(&mut self, next: &KeyValue, bytes_max: usize) -> Result<()> {
        if self.live.contains_key(&next.key[..]) {
            return Ok(());
        }

        if self.live_bytes > bytes_max {
            self.commit_incomplete().await?;
            self.live.clear();
            self.live_bytes = 0;
            self.has_forgotten = true;
        }
        self.live_bytes += LIVE_KEY_BYTES + next.key.len();

        // The store does not show pending operations, so it may still have a key that has just been
        // deleted. That version is never read by mistake: the next change of a deleted key creates
        // it with version 1, and such a change replaces nothing.
        if self.has_forgotten
            && next.version != 1
            && let Some(stored) = self.stored(&next.key).await?
        {
            self.live.insert(
                Box::from(&next.key[..]),
                (stored.as_replaced(), stored.lease),
            );
        }
        Ok(())
    }

    /// Reads the version that a key has after the last commit.
    async fn stored(&self, key: &[u8]) -> Result<Option<Current>> {
        let keys = [self.layout.state(), self.layout.current(key)];
        let mut consistency = Consistency::Serializable;
        for _ in 0..BATCH_ATTEMPTS_MAX {
            let read = async { self.store.view(consistency).await?.get_many(&keys).await };
            match read.await {
                Ok(records) if records[0] == self.state => {
                    return records[1].clone().map(Current::decode).transpose();
                }
                // The view failed or does not show the last commit yet.
                Ok(_) | Err(StoreError::ViewExpired | StoreError::Unavailable(_)) => {
                    consistency = Consistency::Linearizable
                }
                Err(error) => return Err(error.into()),
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    /// Adds one change in etcd's representation.
    pub async fn change(
        &mut self,
        at: Revision,
        stored: KeyValue,
        is_deletion: bool,
    ) -> Result<()> {
        let chunks = blob_chunks(self.layout, at, &stored.value);
        self.change_with_chunks(at, stored, is_deletion, chunks)
            .await
    }

    /// Like [`change`](Self::change), with the result of [`blob_chunks`].
    pub(super) async fn change_with_chunks(
        &mut self,
        at: Revision,
        stored: KeyValue,
        is_deletion: bool,
        chunks: Vec<Op>,
    ) -> Result<()> {
        self.newest = self.newest.max(at.main);
        if stored.key.is_empty() {
            // etcd's tools write an empty key to mark a revision bump.
            let bumped = self.layout.meta(identity::META_BUMPED);
            return self.set(bumped, Bytes::new()).await;
        }

        self.changes += 1;
        let layout = self.layout;
        let key = stored.key.clone();
        let before = self.live.remove(&key[..]);
        let put = if is_deletion {
            None
        } else {
            Some(self.version(at, stored, chunks).await?)
        };
        self.keys += isize::from(put.is_some()) - isize::from(before.is_some());

        let lease = put.as_ref().map_or(0, |put| put.lease);
        if let Some((_, old_lease)) = before
            && old_lease != 0
            && old_lease != lease
        {
            self.add_record(Op::Clear(layout.attachment(old_lease, &key)))
                .await?;
        }
        if lease != 0 {
            self.add_record(Op::Set(layout.attachment(lease, &key), Bytes::new()))
                .await?;
        }

        let arenas = &mut self.arenas;
        let current = arenas
            .current_keys
            .alloc(|out| layout.put_current(&key, out));
        let op = match &put {
            Some(put) => Op::Set(current, arenas.current_records.alloc(|out| put.put(out))),
            None => Op::Clear(current),
        };
        self.add_record(op).await?;
        if let Some(put) = &put {
            self.live
                .insert(Box::from(&key[..]), (put.as_replaced(), lease));
        }

        let change = Change {
            key,
            put,
            replaced: before.map(|(replaced, _)| replaced),
        };
        if let Some(record) = change.index_record() {
            self.add_record(Op::Set(layout.index(&change.key, at), record))
                .await?;
        }
        let arena = &mut self.arenas.history;
        let position = arena.alloc(|out| layout.put_history(at, out));
        let record = arena.alloc(|out| change.put(out));
        self.add_record(Op::Set(position, record)).await
    }

    /// Builds a key's version. A large value is first written in chunks.
    async fn version(
        &mut self,
        at: Revision,
        stored: KeyValue,
        chunks: Vec<Op>,
    ) -> Result<Current> {
        let value = if chunks.is_empty() {
            Value::Inline(stored.value)
        } else {
            Value::Blob(blob::restored_ref(at, &stored.value))
        };
        for chunk in chunks {
            self.add_record(chunk).await?;
        }

        if stored.create_revision < 1 || stored.create_revision > at.main || stored.version < 1 {
            return Err(corrupt_file("invalid create revision or version of a key"));
        }
        Ok(Current {
            create_revision: stored.create_revision,
            mod_revision: at.main,
            sub: at.sub,
            version: stored.version,
            lease: stored.lease,
            value,
        })
    }

    /// Adds one of the records of a change. No other operation of a restore has the same key.
    async fn add_record(&mut self, op: Op) -> Result<()> {
        match (&mut self.tables, op) {
            (Some(tables), Op::Set(key, value)) => Ok(tables.add(key, Some(value)).await?),
            (Some(tables), Op::Clear(key)) => Ok(tables.add(key, None).await?),
            (_, op) => self.add(op).await,
        }
    }

    /// Adds a write of one record.
    pub async fn set(&mut self, key: Bytes, value: Bytes) -> Result<()> {
        self.add(Op::Set(key, value)).await
    }

    /// Adds a store operation, first committing the pending batch if it is full.
    pub async fn add(&mut self, op: Op) -> Result<()> {
        if self.store.is_remote_full() {
            return Err(Error::NoSpace);
        }

        let size = op.size_bytes();
        if self.bytes + size > self.batch_bytes_max || self.ops.len() >= self.batch_ops_max {
            self.commit_incomplete().await?;
        }
        self.bytes += size;
        self.ops.push(op);
        Ok(())
    }

    /// Commits the pending operations and marks the keyspace as incomplete until the next
    /// [`commit_complete`](Self::commit_complete).
    pub async fn commit_incomplete(&mut self) -> Result<()> {
        self.ops.push(identity::unfinished(self.layout));
        let batch = self.next_batch();
        self.commit_as(&State::new(batch)).await
    }

    /// Commits the pending operations with `state` and marks the keyspace as complete.
    pub async fn commit_complete(&mut self, state: &State) -> Result<()> {
        self.ops.push(identity::restored(self.layout));
        self.commit_as(state).await
    }

    /// Returns a unique ID for the next batch.
    pub fn next_batch(&mut self) -> BatchId {
        self.id.sequence += 1;
        self.id
    }

    /// Returns whether enough operations are pending for a batch.
    pub fn is_full(&self) -> bool {
        self.bytes >= BATCH_BYTES_MAX || self.ops.len() >= BATCH_OPS_MAX
    }

    /// Commits the pending operations together with `state`, guarded by the previous state record.
    ///
    /// After a conflict or an unknown outcome, the stored record shows what happened. If it is
    /// `state`, the batch was applied. If it is still the previous one, the batch is sent again,
    /// and the guard lets only one attempt succeed. Any other record comes from another process.
    async fn commit_as(&mut self, state: &State) -> Result<()> {
        if let Some(tables) = &mut self.tables {
            tables.finish().await?;
        }

        self.bytes = 0;
        let key = self.layout.state();
        let state = state.encode();
        let mut ops = std::mem::take(&mut self.ops);
        ops.push(Op::Set(key.clone(), state.clone()));
        let before = self.state.replace(state.clone());
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: Some(Guard {
                key: key.clone(),
                expected: before.clone(),
            }),
            ops,
        };

        for _ in 0..BATCH_ATTEMPTS_MAX {
            match self.store.apply(batch.clone()).await {
                Ok(()) => return Ok(()),
                Err(ApplyError::Conflict | ApplyError::Unknown) => {}
                Err(error) => return Err(error.into()),
            }
            match self
                .store
                .view_and_get(&key, Consistency::Linearizable)
                .await
            {
                Ok((_, stored)) if stored.as_ref() == Some(&state) => return Ok(()),
                Ok((_, stored)) if stored != before => {
                    let message = "another process is writing to this keyspace: a server has opened \
                         it, or another copy into it has started";
                    return Err(StoreError::Fatal(message.into()).into());
                }
                // The batch is not known to be applied, so try again.
                _ => {}
            }
        }
        let message = format!("failed to write a batch after {BATCH_ATTEMPTS_MAX} attempts");
        Err(StoreError::Unavailable(message.into()).into())
    }
}
