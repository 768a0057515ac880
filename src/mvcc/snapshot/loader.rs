//! A keyspace on its way into a store, change by change.

use super::damaged;
use crate::error::Result;
use crate::mvcc::keyspace::{
    BLOB_THRESHOLD_BYTES, Change, Current, Layout, Replaced, Revision, State, Value,
};
use crate::mvcc::keyspace::{blob, identity};
use crate::pb::mvccpb::KeyValue;
use crate::store::{ApplyError, Batch, BatchId, Consistency, Guard, Op, Store, StoreError};
use bytes::Bytes;
use std::collections::HashMap;

/// What one batch holds, where the store takes more.
const BATCH_BYTES_MAX: usize = 1 << 20;
pub const BATCH_OPS_MAX: usize = 4096;
/// The same where it should hold a whole revision: FoundationDB takes some 100 bytes for each op beside its own.
const LARGE_BATCH_OPS_MAX: usize = 1 << 15;
/// Tries to write one.
const BATCH_ATTEMPTS_MAX: usize = 10;

/// A keyspace that is being filled. Whoever opens it before it is whole is refused.
pub struct Filling<'a> {
    store: &'a Store,
    layout: &'a Layout,
    /// Bytes and ops of a batch at most.
    room: (usize, usize),
    ops: Vec<Op>,
    bytes: usize,
    /// The batch that was written last, and the state record that names it.
    id: BatchId,
    state: Option<Bytes>,
    /// The version of each key that the next one replaces, and its lease. The keys are copies: a part of
    /// a record would keep all of it in memory.
    pub live: HashMap<Box<[u8]>, (Replaced, i64)>,
    /// The revision of the last change.
    pub newest: i64,
    /// How many changes were taken.
    pub changes: usize,
}

impl<'a> Filling<'a> {
    /// With nothing in it, or on from a state. Then batches may become as large as the store allows, so that the
    /// keyspace is whole between them.
    pub fn new(store: &'a Store, layout: &'a Layout, state: Option<&State>) -> Self {
        let bytes = store.limits().batch_bytes / 2;
        Self {
            store,
            layout,
            room: match state {
                None => (BATCH_BYTES_MAX.min(bytes), BATCH_OPS_MAX),
                Some(_) => (bytes, LARGE_BATCH_OPS_MAX),
            },
            ops: Vec::new(),
            bytes: 0,
            id: BatchId {
                writer: rand::random(),
                sequence: state.map_or(0, |state| state.batch.sequence),
            },
            state: state.map(State::encode),
            live: HashMap::new(),
            newest: state.map_or(1, |state| state.revision),
            changes: 0,
        }
    }

    /// Takes one change of a key, as etcd has it.
    pub async fn change(
        &mut self,
        at: Revision,
        stored: KeyValue,
        is_deletion: bool,
    ) -> Result<()> {
        self.newest = self.newest.max(at.main);
        if stored.key.is_empty() {
            // By this etcd's tools say that a revision was passed over.
            let bumped = self.layout.meta(identity::META_BUMPED);
            return self.set(bumped, Bytes::new()).await;
        }
        self.changes += 1;
        let layout = self.layout;
        let key = stored.key.clone();
        let before = self.live.remove(&key[..]);
        let put = match is_deletion {
            true => None,
            false => Some(self.version(at, stored).await?),
        };
        let lease = put.as_ref().map_or(0, |put| put.lease);
        if let Some((_, old)) = before.filter(|(_, old)| *old != 0 && *old != lease) {
            self.add(Op::Clear(layout.attachment(old, &key))).await?;
        }
        if lease != 0 {
            self.set(layout.attachment(lease, &key), Bytes::new())
                .await?;
        }
        self.add(match &put {
            Some(put) => Op::Set(layout.current(&key), put.encode()),
            None => Op::Clear(layout.current(&key)),
        })
        .await?;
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
            self.set(layout.index(&change.key, at), record).await?;
        }
        self.set(layout.history(at), change.encode()).await
    }

    /// A version of a key; a large value goes ahead in pieces.
    async fn version(&mut self, at: Revision, stored: KeyValue) -> Result<Current> {
        let value = if stored.value.len() <= BLOB_THRESHOLD_BYTES {
            Value::Inline(stored.value)
        } else {
            let name = blob::restored_name(at, &stored.value);
            let layout = self.layout;
            for piece in blob::pieces(layout, &name, &stored.value) {
                self.add(piece).await?;
            }
            Value::Blob(name)
        };
        if stored.create_revision < 1 || stored.create_revision > at.main || stored.version < 1 {
            return Err(damaged("a version of a key"));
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

    /// Adds a record.
    pub async fn set(&mut self, key: Bytes, value: Bytes) -> Result<()> {
        self.add(Op::Set(key, value)).await
    }

    /// Adds a change of the store.
    pub async fn add(&mut self, op: Op) -> Result<()> {
        let size = op.size_bytes();
        if self.bytes + size > self.room.0 || self.ops.len() >= self.room.1 {
            self.commit().await?;
        }
        self.bytes += size;
        self.ops.push(op);
        Ok(())
    }

    /// Writes what there is so far. Until the next [`end`](Self::end) the keyspace is not whole.
    pub async fn commit(&mut self) -> Result<()> {
        self.ops.push(identity::unfinished(self.layout));
        let batch = self.next_batch();
        self.commit_as(&State::new(batch)).await
    }

    /// Writes the rest: with it the keyspace is whole, and has this state.
    pub async fn end(&mut self, state: &State) -> Result<()> {
        self.ops.push(identity::restored(self.layout));
        self.commit_as(state).await
    }

    /// Tells the next batch from all others.
    pub fn next_batch(&mut self) -> BatchId {
        self.id.sequence += 1;
        self.id
    }

    /// Whether there is enough for a batch.
    pub fn is_full(&self) -> bool {
        self.bytes >= BATCH_BYTES_MAX || self.ops.len() >= BATCH_OPS_MAX
    }

    /// Writes a batch with this state, which is the guard of the next one. So a look tells whether it was
    /// applied, and an attempt that comes late changes nothing.
    async fn commit_as(&mut self, state: &State) -> Result<()> {
        self.bytes = 0;
        let (key, state) = (self.layout.state(), state.encode());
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
            match self.store.look(&key, Consistency::Linearizable).await {
                Ok((_, found)) if found.as_ref() == Some(&state) => return Ok(()),
                Ok((_, found)) if found != before => {
                    let sentence = "somebody else writes into this keyspace: a server has opened it, or another copy \
                                    into it has begun";
                    return Err(StoreError::Fatal(sentence.into()).into());
                }
                _ => {}
            }
        }
        let sentence = format!("a batch was not written in {BATCH_ATTEMPTS_MAX} attempts");
        Err(StoreError::Unavailable(sentence.into()).into())
    }
}
