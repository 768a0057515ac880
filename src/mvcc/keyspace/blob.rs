//! Blobs: values that are stored apart from their records. A blob is written once, in chunks, and
//! the records in `c` and `h` refer to it by ID. Most blobs are *short*: they have a single chunk.
//! Each chunk may be compressed.
//!
//! A value that does not fit in a batch is *staged*: its chunks are written first, with a marker in
//! subspace `s`, and the batch that makes it visible clears the marker. A leftover marker belongs
//! to a write that never committed, and its chunks are garbage-collected.

use super::background::Job;
use super::{clock, compression, lookup};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{
    BLOB_CHUNK_BYTES, BlobRef, Layout, Revision, StagedBlob, Value, successor,
};
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Op, PageLimit, Store, View,
};
use bytes::{Bytes, BytesMut};
use futures_util::future::{BoxFuture, try_join_all};
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// Page size for reading markers.
const PAGE: PageLimit = PageLimit {
    items: 64,
    bytes: 4 << 20,
};

/// Size of the chunks that a reader loads at a time. It is small in unit tests so that they reach it.
pub(crate) const LOAD_BYTES: usize = if cfg!(test) { 128 << 10 } else { 4 << 20 };

/// How long a server must have known a marker before it treats the blob as an orphan. Far above any
/// request timeout, and below the garbage collection interval.
const ORPHAN_AGE: Duration = Duration::from_secs(1800);

/// Number of high bits of a blob ID that hold its creation time, in milliseconds since the Unix
/// epoch.
const ID_TIME_BITS: u32 = 48;

/// In a partitioned store, this many of the highest bits of an ID are random, which spreads new
/// blobs over 64 ranges. The creation time leaves those bits zero until the year 2109.
const RANGE_BITS: u32 = 6;

/// Attempts to stage a value, each under a new ID.
const STAGE_ATTEMPTS: u32 = 5;

/// Returns a reference with a new blob ID for `value`.
///
/// IDs start with the time, so recent chunks are adjacent and an ordered store does not have to
/// move older ones to insert them.
pub fn new_ref(value: &Bytes) -> BlobRef {
    let since_epoch_ms = u128::from(clock::now_ms().unsigned_abs());
    let random = crate::runtime::random::random::<u128>() >> ID_TIME_BITS;
    BlobRef {
        id: since_epoch_ms << (u128::BITS - ID_TIME_BITS) | random,
        len_bytes: value.len() as u64,
    }
}

/// Like [`new_ref`]. For a partitioned store, the ID is in one of several ranges, chosen at random,
/// because one machine would otherwise receive all new values.
pub(crate) fn new_ref_in(is_partitioned: bool, value: &Bytes) -> BlobRef {
    let mut blob = new_ref(value);
    if is_partitioned {
        blob.id ^= crate::runtime::random::random::<u128>() << (u128::BITS - RANGE_BITS);
    }
    blob
}

/// Returns a reference for `value` whose ID directly follows that of `previous`. A compaction can
/// remove such blobs together: see [`clear_runs`].
pub(crate) fn next_ref(previous: BlobRef, value: &Bytes) -> BlobRef {
    BlobRef {
        id: previous.id + 1,
        len_bytes: value.len() as u64,
    }
}

/// Returns the blob reference for a restored value. Its ID is derived from the revision, and sorts
/// before every time-based ID of this century.
pub fn restored_ref(at: Revision, value: &Bytes) -> BlobRef {
    let main = at.main.unsigned_abs();
    BlobRef {
        id: u128::from(main) << u32::BITS | u128::from(at.sub),
        len_bytes: value.len() as u64,
    }
}

/// Returns the ops that write a blob's chunks.
pub fn chunks(layout: &Layout, blob: &BlobRef, value: &Bytes) -> impl Iterator<Item = Op> {
    (0..value.len())
        .step_by(BLOB_CHUNK_BYTES)
        .zip(0u32..)
        .map(move |(offset, chunk)| {
            let end = value.len().min(offset + BLOB_CHUNK_BYTES);
            Op::Set(layout.blob(blob.id, chunk), value.slice(offset..end))
        })
}

/// Returns the ops that write the chunks of a blob, each of them compressed if that pays off.
pub(crate) fn compressed_chunks(
    layout: &Layout,
    blob: &BlobRef,
    value: &Bytes,
) -> impl Iterator<Item = Op> {
    chunks(layout, blob, value).map(|op| match op {
        Op::Set(key, chunk) => Op::Set(key, compression::compress(chunk)),
        op => op,
    })
}

/// Returns the op that removes a blob.
pub fn clear(layout: &Layout, blob: &BlobRef) -> Op {
    // A local store must scan a range to clear it.
    if blob.is_short() {
        return Op::Clear(layout.blob(blob.id, 0));
    }
    let (start, end) = layout.blob_range(blob.id);
    Op::ClearRange(start, end)
}

/// Returns the ops that remove `blobs`, with one op for each run of consecutive IDs. No other blob
/// can lie within such a run.
pub(crate) fn clear_runs(layout: &Layout, mut blobs: Vec<BlobRef>) -> Vec<Op> {
    blobs.sort_unstable_by_key(|blob| blob.id);
    let runs = blobs.chunk_by(|blob, next| next.id - blob.id <= 1);
    let clear_run = |run: &[BlobRef]| match run {
        [first, .., last] => {
            let (start, _) = layout.blob_range(first.id);
            let (_, end) = layout.blob_range(last.id);
            Op::ClearRange(start, end)
        }
        _ => clear(layout, &run[0]),
    };
    runs.map(clear_run).collect()
}

/// Like [`clear`], with one op for each chunk. A local store applies these without reading the
/// chunks, which may be corrupt.
pub fn clear_chunks(layout: &Layout, blob: BlobRef) -> impl Iterator<Item = Op> {
    let offsets = (0..blob.len_bytes).step_by(BLOB_CHUNK_BYTES).zip(0u32..);
    offsets.map(move |(_, chunk)| Op::Clear(layout.blob(blob.id, chunk)))
}

/// Reads a whole blob.
pub async fn read(view: &View, layout: &Layout, blob: &BlobRef) -> Result<Bytes> {
    let incomplete = || Error::CorruptRecord {
        subspace: 'b',
        detail: "blob chunk is missing",
    };
    if blob.is_short() {
        let chunk = view.get(&layout.blob(blob.id, 0)).await?;
        return compression::expand(chunk.ok_or_else(incomplete)?, blob.len_bytes as usize);
    }

    let count = blob.len_bytes.div_ceil(BLOB_CHUNK_BYTES as u64);
    let count = u32::try_from(count).map_err(|_| incomplete())?;
    let chunks_per_read = LOAD_BYTES / BLOB_CHUNK_BYTES;
    let mut value = BytesMut::new();
    for first in (0..count).step_by(chunks_per_read) {
        let numbers = (first..count).take(chunks_per_read);
        let keys = Vec::from_iter(numbers.map(|number| layout.blob(blob.id, number)));
        for chunk in view.get_immutable(&keys).await? {
            let len_bytes = BLOB_CHUNK_BYTES.min(blob.len_bytes as usize - value.len());
            let chunk = compression::expand(chunk.ok_or_else(incomplete)?, len_bytes)?;
            value.extend_from_slice(&chunk);
        }
    }
    Ok(value.freeze())
}

/// Loads the short blobs among `values` with concurrent reads. A blob that the view lacks stays
/// unloaded, so that only a [`read`] of that blob fails.
pub fn load<'a>(
    view: &'a View,
    layout: &Layout,
    values: impl IntoIterator<Item = &'a mut Value>,
) -> BoxFuture<'a, Result<()>> {
    let with_key = |value: &'a mut Value| Some((layout.blob(value.unloaded()?.id, 0), value));
    let (keys, values): (Vec<_>, Vec<_>) = values.into_iter().filter_map(with_key).unzip();
    Box::pin(async move {
        if keys.is_empty() {
            return Ok(());
        }
        for (value, chunk) in values.into_iter().zip(view.get_immutable(&keys).await?) {
            if let Some(chunk) = chunk {
                value.load(chunk);
            }
        }
        Ok(())
    })
}

/// Returns the bytes of all `values`, with concurrent reads. After an error, `values` keep the short
/// blobs that were loaded.
pub(crate) async fn read_all(
    view: &View,
    layout: &Layout,
    values: &mut [Value],
) -> Result<Vec<Bytes>> {
    let loading = load(view, layout, values.iter_mut());
    loading.await?;
    let reads = values
        .iter()
        .map(|value| lookup::value(view, layout, value));
    try_join_all(Vec::from_iter(reads)).await
}

/// Returns how many of the leading `values` a reader can [`load`] within `bytes_max`.
pub fn loaded_at_once<'a>(
    values: impl IntoIterator<Item = Option<&'a Value>>,
    bytes_max: usize,
) -> usize {
    let mut bytes = 0;
    let fits = |value: &Option<&Value>| {
        let blob = value.and_then(Value::unloaded);
        bytes += blob.map_or(0, |blob| blob.len_bytes as usize);
        bytes <= bytes_max
    };
    values.into_iter().take_while(fits).count()
}

/// Writes a value's chunks and its marker, in as many batches as needed.
///
/// A batch with an unknown outcome may still commit much later. If it were repeated under the same
/// ID, the first attempt could restore the marker after the value became visible, and garbage
/// collection would delete a live value. So each attempt uses a new ID.
pub async fn stage(
    store: &Store,
    layout: &Layout,
    id: BatchId,
    value: &Bytes,
    now_ms: i64,
) -> Result<BlobRef> {
    for _ in 0..STAGE_ATTEMPTS {
        let blob = new_ref_in(store.is_partitioned(), value);
        match stage_as(store, layout, id, &blob, value, now_ms).await {
            Ok(()) => return Ok(blob),
            Err(ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Error::Timeout)
}

/// Makes one attempt of [`stage`], under the ID in `blob`.
async fn stage_as(
    store: &Store,
    layout: &Layout,
    id: BatchId,
    blob: &BlobRef,
    value: &Bytes,
    now_ms: i64,
) -> Result<(), ApplyError> {
    let marker = StagedBlob { begun_ms: now_ms }.encode();
    let mut ops = vec![Op::Set(layout.staged(blob.id), marker)];
    let mut bytes = 0;
    let max_bytes = store.target_batch_bytes();

    for chunk in chunks(layout, blob, value) {
        if bytes + chunk.size_bytes() > max_bytes {
            let full = std::mem::take(&mut ops);
            store.apply(unguarded(id, full)).await?;
            bytes = 0;
        }
        bytes += chunk.size_bytes();
        ops.push(chunk);
    }
    store.apply(unguarded(id, ops)).await
}

fn unguarded(id: BatchId, ops: Vec<Op>) -> Batch {
    Batch {
        id,
        guard: None,
        ops,
    }
}

/// The time at which this server first saw each marker, by blob ID. The map stays small, since each
/// entry stands for megabytes in the store.
pub type Marks = HashMap<u128, Instant>;

/// Removes the blobs whose markers this server has known for [`ORPHAN_AGE`]. Returns how many were
/// removed.
///
/// A marker's timestamp comes from the clock of another server, which may be about to commit the
/// blob. If that clock is an hour behind, a new marker looks an hour old. So this server measures
/// the age itself, in `marks`. That never suffices for a keyspace that no server keeps open for
/// long, so a marker whose timestamp is older than [`STALE_AGE_MS`] is removed as well.
pub async fn collect_orphans(job: &Job, marks: &mut Marks, now_ms: i64) -> Result<usize> {
    let layout = &job.layout;
    let (mut from, end) = layout.subspace(b's');
    let previous_marks = std::mem::take(marks);
    let mut collected = 0;
    loop {
        let view = job.store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, marker) in &page.items {
            let id = layout.staged_id(key)?;
            let first_seen = previous_marks
                .get(&id)
                .copied()
                .unwrap_or_else(Instant::now);
            marks.insert(id, first_seen);
            let age_ms = now_ms - StagedBlob::decode(marker.clone())?.begun_ms;
            if first_seen.elapsed() < ORPHAN_AGE && age_ms < STALE_AGE_MS {
                continue;
            }

            if !job.leads() {
                return Ok(collected);
            }
            let (start, end) = layout.blob_range(id);
            let ops = vec![Op::ClearRange(start, end), Op::Clear(key.clone())];
            match job.store.apply(unguarded(job.batch_id(), ops)).await {
                // If the blob was not removed, the next run finds it again.
                Ok(()) | Err(ApplyError::Unknown) => collected += 1,
                Err(error) => return Err(error.into()),
            }
        }

        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(collected),
        }
    }
}

/// Age after which a writer record or the marker of a staged blob is considered abandoned.
pub const STALE_AGE_MS: i64 = 24 * 3_600_000;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::tests::servers::{LEADS, keys, layout};
    use crate::store::memory::Memory;
    use tokio::sync::watch;
    use tokio::time::advance;

    /// Stages a two-chunk value at time 0 and returns the job of a leader.
    async fn staged(memory: &Memory) -> Job {
        let job = Job {
            runs_everywhere: false,
            leadership: watch::channel(LEADS).1,
            store: Store::Memory(memory.clone()),
            layout: layout(memory).await,
            writer: 0,
        };
        let value = Bytes::from(vec![b'v'; 2 * BLOB_CHUNK_BYTES]);
        let staged = stage(&job.store, &job.layout, job.batch_id(), &value, 0);
        staged.await.unwrap();
        job
    }

    #[test]
    fn only_consecutive_blobs_are_cleared_as_a_range() {
        let layout = Layout::new(Bytes::from_static(b"i"));
        let blobs = [9, 4, 6, 5].map(|id| BlobRef { id, len_bytes: 1 });
        let run = Op::ClearRange(layout.blob_range(4).0, layout.blob_range(6).1);
        assert!(layout.blob_range(6).1 <= layout.blob(7, 0));
        let single = Op::Clear(layout.blob(9, 0));
        assert_eq!(clear_runs(&layout, blobs.to_vec()), [run, single]);
    }

    /// The writer's clock may be hours behind.
    #[tokio::test(start_paused = true)]
    async fn marker_with_old_timestamp_is_not_collected_immediately() {
        let memory = Memory::new();
        let job = staged(&memory).await;
        let mut marks = Marks::new();
        for (collected, chunks) in [(0, 2), (0, 2), (1, 0)] {
            let orphans = collect_orphans(&job, &mut marks, STALE_AGE_MS - 1).await;
            assert_eq!(orphans.unwrap(), collected);
            assert_eq!(keys(&memory, b'b').await.len(), chunks);
            advance(ORPHAN_AGE / 2).await;
        }
        assert!(keys(&memory, b's').await.is_empty());
    }

    /// An occasional tenant's keyspace may never stay open for two collection runs.
    #[tokio::test]
    async fn day_old_marker_is_collected_on_first_run() {
        let memory = Memory::new();
        let job = staged(&memory).await;
        let orphans = collect_orphans(&job, &mut Marks::new(), STALE_AGE_MS).await;
        assert_eq!(orphans.unwrap(), 1);
        for subspace in *b"bs" {
            assert!(keys(&memory, subspace).await.is_empty());
        }
    }
}
