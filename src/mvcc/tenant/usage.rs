//! How many bytes one instance takes in a store that it shares with others.
//!
//! A store of one disk knows what all of them take together. Of one alone it is found by adding up
//! its keys and values, which reads all of it; where the store can tell without (FoundationDB
//! estimates), it is asked. From then on what commits add is added, whichever server made them.
//! That is hardly ever too little: overwritten versions count until compaction has
//! deleted them, and what compaction deletes is seen when the size is next measured. So before a
//! write is refused the size is measured again, for one of [`MEASURING_SHARE`] parts of the time; in
//! between, what is refused is refused by an estimate, and no alarm is raised for it. It is also measured
//! again when somebody asks for it after a compaction, for one of [`ASKING_SHARE`] parts of the time.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{Current, Layout, State};
use crate::mvcc::write::publish::{Committed, NOWHERE};
use crate::store::{ApplyError, Batch, Guard, Op, Store, View};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The metadata record of the size when the instance was last closed.
const META: &str = "size";
/// The metadata record of the revision up to which compactions had deleted before that was measured. It is one of its
/// own because older programs refuse a longer record of the size.
const META_DELETED: &str = "size deleted";
/// The part of the time that goes into measuring: one of so many.
const MEASURING_SHARE: u32 = 10;
/// The same for those who only ask: they may ask for many instances, again and again.
const ASKING_SHARE: u32 = 100;
/// How long somebody waits for that who can do with the sum: etcd's client waits for five seconds in all.
const MEASURING_PATIENCE: Duration = Duration::from_secs(1);
/// What the records of one change take beside its key and value: two revisions, and prefixes.
pub const CHANGE_BYTES: u64 = 96;
/// What the records of one lease take: the lease, and when to look at it.
pub const LEASE_BYTES: u64 = 64;
/// Each change leaves its key in the index, in the history, and with the live version.
const KEY_COPIES: u64 = 3;
/// A value that is no blob is in the history and with the live version.
const VALUE_COPIES: u64 = 2;

/// The size of one instance.
#[derive(Debug, Default)]
pub struct Size {
    sum: Arc<Mutex<Sum>>,
    /// The task that measures it. Held by who waits for that: others would measure the same.
    measuring: tokio::sync::Mutex<JoinSet<Result<u64>>>,
}

#[derive(Debug, Default)]
struct Sum {
    known: Option<Known>,
    /// What commits have added since somebody began to measure; `None` if nobody can tell.
    added: Option<u64>,
}

#[derive(Debug, Clone, Copy)]
struct Known {
    bytes: u64,
    /// When it was measured, and how long that took; `None`: a record told it.
    measured: Option<(Instant, Duration)>,
    /// It is what was measured, and nothing has been added since.
    is_exact: bool,
    /// The revision up to which compactions had deleted before that; -1: none.
    deleted: i64,
}

impl Known {
    /// Whether to measure it again would take more than one of so many parts of the time.
    fn is_early(&self, share: u32) -> bool {
        let is_early = |(at, took): (Instant, Duration)| at.elapsed() < took * share;
        self.measured.is_some_and(is_early)
    }
}

impl Size {
    /// As the last server wrote it down, if nothing was written after that. Compactions have deleted what they had to
    /// up to the revision `deleted`.
    pub async fn load(view: &View, layout: &Layout, state: &State, deleted: i64) -> Result<Self> {
        let record = view.get(&layout.meta(META)).await?;
        let bytes = record.map(decode).transpose()?;
        let bytes =
            bytes.and_then(|(bytes, sequence)| (sequence == state.batch.sequence).then_some(bytes));
        let before = view.get(&layout.meta(META_DELETED)).await?;
        let before = before.and_then(|mut record| record.try_get_i64().ok());
        let size = Self::default();
        size.sum.lock().known = bytes.map(|bytes| Known {
            bytes,
            measured: None,
            is_exact: false,
            // An older program has left none, and not every instance is to be measured after an upgrade.
            deleted: before.unwrap_or(deleted),
        });
        Ok(size)
    }

    /// Takes in what a commit has added.
    pub fn note(&self, batch: &Committed) {
        if batch.from == NOWHERE {
            // What led there was not read.
            *self.sum.lock() = Sum::default();
        }
        self.add(batch.added_bytes);
    }

    /// Takes in that so many bytes were added.
    pub fn add(&self, bytes: u64) {
        let mut sum = self.sum.lock();
        sum.added = sum.added.map(|added| added + bytes);
        if let Some(known) = &mut sum.known {
            known.bytes += bytes;
            known.is_exact &= bytes == 0;
        }
    }

    /// As far as it is known.
    pub fn estimate(&self) -> Option<u64> {
        self.sum.lock().known.map(|known| known.bytes)
    }

    /// The size as it is, if it may be measured now; else `None`. Compactions have deleted what they had to
    /// up to the revision `deleted`.
    pub async fn measured(
        &self,
        store: &Store,
        layout: &Layout,
        deleted: i64,
    ) -> Result<Option<u64>> {
        let mut measuring = self.measuring.lock().await;
        // Whoever has begun it may have given up.
        while measuring.join_next().await.is_some() {}
        if let Some(known) = self.sum.lock().known {
            if known.is_exact && known.deleted >= deleted {
                return Ok(Some(known.bytes));
            }
            if known.is_early(MEASURING_SHARE) {
                return Ok(None);
            }
        }
        let (sum, store, prefix) = (self.sum.clone(), store.clone(), layout.prefix().clone());
        // It may take longer than clients wait: begun anew for each of them, it would never come to its end.
        measuring.spawn(measure(sum, store, prefix, deleted));
        match measuring.join_next().await {
            Some(Ok(measured)) => measured.map(Some),
            // It has panicked, which was told.
            _ => Err(Error::Stopped),
        }
    }

    /// What it is known to be. It is measured if nothing is known, or if compactions have deleted something since it
    /// was: then the sum does where that takes long or fails.
    pub async fn get(&self, store: &Store, layout: &Layout, deleted: i64) -> Result<u64> {
        loop {
            let known = self.sum.lock().known;
            let measured = self.measured(store, layout, deleted);
            match known {
                Some(known) if known.deleted >= deleted || known.is_early(ASKING_SHARE) => {
                    return Ok(known.bytes);
                }
                Some(known) => {
                    return match tokio::time::timeout(MEASURING_PATIENCE, measured).await {
                        Ok(Ok(Some(bytes))) => Ok(bytes),
                        _ => Ok(known.bytes),
                    };
                }
                None => {
                    if let Some(bytes) = measured.await? {
                        return Ok(bytes);
                    }
                }
            }
        }
    }

    /// Writes it down for the server that opens the instance next. Guarded by the state: of one that
    /// was deleted, or that others have written to, nothing is said.
    pub async fn save(&self, job: &Job, state: &State) -> Result<()> {
        let known = self.sum.lock().known;
        let Some(Known { bytes, deleted, .. }) = known.filter(|_| job.leads()) else {
            return Ok(());
        };
        let deleted = Bytes::copy_from_slice(&deleted.to_be_bytes());
        let batch = Batch {
            id: job.batch_id(),
            guard: Some(Guard {
                key: job.layout.state(),
                expected: Some(state.encode()),
            }),
            ops: vec![
                Op::Set(job.layout.meta(META), encode(bytes, state.batch.sequence)),
                Op::Set(job.layout.meta(META_DELETED), deleted),
            ],
        };
        match job.store.apply(batch).await {
            Ok(()) | Err(ApplyError::Conflict) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Finds out what the keys with a prefix take, and notes it.
async fn measure(sum: Arc<Mutex<Sum>>, store: Store, prefix: Bytes, deleted: i64) -> Result<u64> {
    let began = Instant::now();
    sum.lock().added = Some(0);
    let estimated = store.estimated_size(&prefix).await?;
    let found = match estimated {
        Some(bytes) => bytes,
        None => store.size(&prefix).await?,
    };
    let mut sum = sum.lock();
    // What was added meanwhile may have been found already: rather twice than never.
    let bytes = found + sum.added.unwrap_or_default();
    sum.known = sum.added.map(|meanwhile| Known {
        bytes,
        measured: Some((Instant::now(), began.elapsed())),
        // What was deleted may be in an estimate for a while.
        is_exact: meanwhile == 0 && estimated.is_none(),
        deleted,
    });
    Ok(bytes)
}

/// The size that a view's record tells, of an instance that may be closed.
pub async fn recorded(view: &View, layout: &Layout) -> Result<Option<u64>> {
    let record = view.get(&layout.meta(META)).await?;
    Ok(record.map(decode).transpose()?.map(|(bytes, _)| bytes))
}

/// The bytes that a change of a key to a version, or to none, adds.
pub fn change_bytes(key: &[u8], put: Option<&Current>) -> u64 {
    let value = put.map_or(0, |put| match put.value.blob() {
        Some(blob) => blob.len_bytes,
        None => VALUE_COPIES * put.value.inline().map_or(0, Bytes::len) as u64,
    });
    KEY_COPIES * key.len() as u64 + value + CHANGE_BYTES
}

fn encode(bytes: u64, sequence: u64) -> Bytes {
    let mut out = BytesMut::with_capacity(16);
    out.put_u64(bytes);
    out.put_u64(sequence);
    out.freeze()
}

fn decode(mut record: Bytes) -> Result<(u64, u64)> {
    if record.len() != 16 {
        return Err(Error::CorruptRecord {
            subspace: 'm',
            detail: "a size of a wrong length",
        });
    }
    Ok((record.get_u64(), record.get_u64()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
