//! Tracks the size of one instance in a store that it shares with others.
//!
//! A disk store knows only the total size. One instance is measured by scanning all its keys and
//! values, unless the store can estimate it, as FoundationDB does. After that, the growth from
//! every server's commits is added.
//!
//! This running total rarely underestimates: overwritten versions count until compaction has
//! deleted them and the size is measured again. It is measured again:
//!
//! - before a write is rejected, using at most 1/[`MEASURING_SHARE`] of the time. In between,
//!   writes are rejected by the estimate, without raising an alarm;
//! - when the size is queried after a compaction, using at most 1/[`QUERY_SHARE`] of the time.

use crate::error::{Error, Result};
use crate::mvcc::commit::{Committed, NO_REVISION};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{Current, Layout, State, retention};
use crate::store::{ApplyError, Batch, Guard, Op, Store, View};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The metadata record that holds the size when the instance was last closed.
const META: &str = "size";
/// The metadata record that holds the revision up to which compaction had deleted when the size was
/// measured. It is separate because older builds reject a longer size record.
const META_DELETED: &str = "size deleted";
/// Measurements for writes take at most `1 / MEASURING_SHARE` of the time.
const MEASURING_SHARE: u32 = 10;
/// The corresponding limit for size queries, which may be repeated across many instances.
const QUERY_SHARE: u32 = 100;
/// How long a query waits for a measurement before it uses the running total. etcd's client times
/// out after five seconds in total.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(1);
/// Overhead of one change's records beyond its key and value: two revisions and the key prefixes.
pub const CHANGE_BYTES: u64 = 96;
/// Size of a lease's record and its expiry entry.
pub const LEASE_BYTES: u64 = 64;
/// Each change stores its key in the index, the history and the live version.
const KEY_COPIES: u64 = 3;
/// An inline value is stored in the history and the live version.
const VALUE_COPIES: u64 = 2;

/// The size of one instance.
#[derive(Debug, Default)]
pub struct Size {
    sum: Arc<Mutex<Sum>>,
    /// The running measurement. The lock is held while waiting for it, so that it is not started
    /// twice.
    measuring: tokio::sync::Mutex<JoinSet<Result<u64>>>,
}

/// The running total.
#[derive(Debug, Default)]
struct Sum {
    /// The size, or `None` until it has been measured or loaded.
    known: Option<Known>,
    /// Bytes added by commits since the last measurement started, or `None` if unknown.
    added: Option<u64>,
}

#[derive(Debug, Clone, Copy)]
struct Known {
    bytes: u64,
    /// When the size was measured and how long that took, or `None` if it may be measured at once.
    measured: Option<Timing>,
    /// Whether `bytes` is a measurement with nothing added since.
    is_exact: bool,
    /// The revision up to which compaction had deleted at the time of the measurement, or -1.
    deleted: i64,
}

/// The timing of a measurement.
#[derive(Debug, Clone, Copy)]
struct Timing {
    ended_at: Instant,
    took: Duration,
}

impl Known {
    /// Returns whether measuring again now would use more than 1/`share` of the time. With a share
    /// of 10, a measurement that took 2 seconds may be repeated 20 seconds after it ended.
    fn is_too_soon_to_measure(&self, share: u32) -> bool {
        self.measured
            .is_some_and(|timing| timing.ended_at.elapsed() < timing.took * share)
    }
}

impl Size {
    /// Loads the size saved by the last server, unless the instance was written since.
    pub async fn load(view: &View, layout: &Layout, state: &State) -> Result<Self> {
        let keys = [layout.meta(META), layout.meta(META_DELETED)];
        let mut records = view.get_many(&keys).await?.into_iter();
        let saved = records.next().flatten().map(decode).transpose()?;
        let size = Self::default();
        let Some((bytes, _)) = saved.filter(|(_, sequence)| *sequence == state.batch.sequence)
        else {
            return Ok(size);
        };

        let deleted = match records.next().flatten().unwrap_or_default().try_get_i64() {
            Ok(deleted) => deleted,
            // Older builds did not save this. Assume that it is current, so that an upgrade does
            // not trigger a measurement of every instance.
            Err(_) => retention::complete(view, layout).await?,
        };
        size.sum.lock().known = Some(Known {
            bytes,
            measured: None,
            is_exact: false,
            deleted,
        });
        Ok(size)
    }

    /// Adds the growth from a committed batch.
    pub fn note(&self, batch: &Committed) {
        if batch.from == NO_REVISION {
            // This server fell too far behind and published a state without the changes that led
            // to it. Their size is missing from the total, so it has to be measured again.
            *self.sum.lock() = Sum::default();
        }
        self.add(batch.added_bytes);
    }

    /// Adds `bytes` to the running total.
    pub fn add(&self, bytes: u64) {
        let mut sum = self.sum.lock();
        sum.added = sum.added.map(|added| added + bytes);
        if let Some(known) = &mut sum.known {
            known.bytes += bytes;
            if bytes > 0 {
                known.is_exact = false;
            }
        }
    }

    /// Lets the next query measure the size, however recent the last measurement is.
    pub fn allow_measurement(&self) {
        if let Some(known) = &mut self.sum.lock().known {
            known.measured = None;
        }
    }

    /// Returns the running total, if known.
    pub fn estimate(&self) -> Option<u64> {
        self.sum.lock().known.map(|known| known.bytes)
    }

    /// Returns the measured size, or `None` if it is too early to measure again. `deleted` is the
    /// revision up to which compaction has deleted.
    pub async fn measured(
        &self,
        store: &Store,
        layout: &Layout,
        deleted: i64,
    ) -> Result<Option<u64>> {
        let mut measuring = self.measuring.lock().await;
        // Wait for any measurement whose caller has cancelled.
        while measuring.join_next().await.is_some() {}

        if let Some(known) = self.sum.lock().known {
            if known.is_exact && known.deleted >= deleted {
                return Ok(Some(known.bytes));
            }
            if known.is_too_soon_to_measure(MEASURING_SHARE) {
                return Ok(None);
            }
        }

        let prefix = layout.prefix().clone();
        // Spawn a task: measuring may take longer than clients wait, and would never finish if each
        // one restarted it.
        measuring.spawn(measure(self.sum.clone(), store.clone(), prefix, deleted));
        match measuring.join_next().await {
            Some(Ok(measured)) => measured.map(Some),
            // The task panicked, which has already been logged.
            _ => Err(Error::Stopped),
        }
    }

    /// Returns the size. Measures it if it is unknown or compaction has deleted data since. In the
    /// latter case, falls back to the running total if measuring is slow or fails.
    pub async fn get(&self, store: &Store, layout: &Layout, deleted: i64) -> Result<u64> {
        loop {
            let known = self.sum.lock().known;
            let measurement = self.measured(store, layout, deleted);
            match known {
                Some(known)
                    if known.deleted >= deleted || known.is_too_soon_to_measure(QUERY_SHARE) =>
                {
                    return Ok(known.bytes);
                }
                Some(known) => {
                    return match tokio::time::timeout(MEASURE_TIMEOUT, measurement).await {
                        Ok(Ok(Some(bytes))) => Ok(bytes),
                        _ => Ok(known.bytes),
                    };
                }
                None => {
                    if let Some(bytes) = measurement.await? {
                        return Ok(bytes);
                    }
                }
            }
        }
    }

    /// Saves the size for the next server that opens the instance. The write is guarded by `state`,
    /// so nothing is saved if the instance was deleted or written since.
    pub async fn save(&self, job: &Job, state: &State) -> Result<()> {
        let known = self.sum.lock().known;
        let Some(Known { bytes, deleted, .. }) = known else {
            return Ok(());
        };
        if !job.leads() {
            return Ok(());
        }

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

/// Measures the keys under `prefix` and records the result.
async fn measure(sum: Arc<Mutex<Sum>>, store: Store, prefix: Bytes, deleted: i64) -> Result<u64> {
    let started_at = Instant::now();
    sum.lock().added = Some(0);
    let estimated = store.estimated_size(&prefix).await?;
    let measured_bytes = match estimated {
        Some(bytes) => bytes,
        None => store.size(&prefix).await?,
    };

    let mut sum = sum.lock();
    // A write that committed during the scan may or may not have been seen by it. Add all of them,
    // because counting one twice is better than letting the instance exceed its limit.
    let bytes = measured_bytes + sum.added.unwrap_or_default();
    // If `note` has reset the total in the meantime, `added` is `None` and the size stays unknown.
    sum.known = sum.added.map(|added| Known {
        bytes,
        measured: Some(Timing {
            ended_at: Instant::now(),
            took: started_at.elapsed(),
        }),
        // An estimate can include deleted data for a while.
        is_exact: added == 0 && estimated.is_none(),
        deleted,
    });
    Ok(bytes)
}

/// Returns the saved size of an instance, which need not be open.
pub async fn recorded(view: &View, layout: &Layout) -> Result<Option<u64>> {
    let record = view.get(&layout.meta(META)).await?;
    Ok(record.map(decode).transpose()?.map(|(bytes, _)| bytes))
}

/// Returns the bytes added by a put of `key`, or by a delete if `put` is `None`. A blob that is
/// long or not in memory counts as uncompressed.
pub fn change_bytes(key: &[u8], put: Option<&Current>) -> u64 {
    let blob = put.and_then(|put| {
        let blob = put.value.blob()?;
        let held = put.value.held();
        Some(held.map_or(blob.len_bytes, |held| held.len() as u64))
    });
    record_bytes(key, put) + blob.unwrap_or(0)
}

/// Like [`change_bytes`], without the blob.
pub(crate) fn record_bytes(key: &[u8], put: Option<&Current>) -> u64 {
    let inline = put.and_then(|put| put.value.inline()).map_or(0, Bytes::len);
    KEY_COPIES * key.len() as u64 + VALUE_COPIES * inline as u64 + CHANGE_BYTES
}

fn encode(bytes: u64, sequence: u64) -> Bytes {
    let mut out = BytesMut::with_capacity(16);
    out.put_u64(bytes);
    out.put_u64(sequence);
    out.freeze()
}

/// Returns the saved size, and the sequence number of the last batch that it includes.
fn decode(mut record: Bytes) -> Result<(u64, u64)> {
    if record.len() != 16 {
        return Err(Error::CorruptRecord {
            subspace: 'm',
            detail: "size record has the wrong length",
        });
    }
    Ok((record.get_u64(), record.get_u64()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
