//! Values too large for one record: written once, in pieces, and named by the records.
//!
//! A value that does not fit into a batch is *staged*: its pieces go in first, under a mark in
//! `s`; the batch that makes it visible clears the mark. A mark that stays belongs to a write
//! that never came to pass, and its pieces are collected.

use super::background::Job;
use super::clock;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, BlobRef, Layout, Revision, StagedBlob, successor};
use crate::mvcc::write::writer_record::STALE_AGE_MS;
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Op, PageLimit, Store, View,
};
use bytes::{Bytes, BytesMut};
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// Pieces read at a time.
const PAGE: PageLimit = PageLimit {
    items: 64,
    bytes: 4 << 20,
};

/// How long a server must have known a mark before it takes the blob for an orphan: far above any request timeout,
/// and less than the time between two looks.
const ORPHAN_AGE: Duration = Duration::from_secs(1800);

/// Bits of a name that tell when it was given: milliseconds since 1970.
const NAME_TIME_BITS: u32 = 48;

/// Names under which one value is tried to be staged.
const STAGE_ATTEMPTS: u32 = 5;

/// A new name for a value. It begins with the time, so that pieces written about the same time lie
/// together, and a store that keeps its keys in order need not move older ones for them.
pub fn name(value: &Bytes) -> BlobRef {
    let since_epoch_ms = u128::from(clock::now_ms().unsigned_abs());
    let chance = rand::random::<u128>() >> NAME_TIME_BITS;
    BlobRef {
        id: since_epoch_ms << (u128::BITS - NAME_TIME_BITS) | chance,
        len_bytes: value.len() as u64,
    }
}

/// The name of a blob in a keyspace that is restored: it follows from the change that brings the
/// value, and is below all that begin with a time of this century.
pub fn restored_name(at: Revision, value: &Bytes) -> BlobRef {
    let main = at.main.unsigned_abs();
    BlobRef {
        id: u128::from(main) << u32::BITS | u128::from(at.sub),
        len_bytes: value.len() as u64,
    }
}

/// The ops that write a blob's pieces.
pub fn pieces(layout: &Layout, blob: &BlobRef, value: &Bytes) -> impl Iterator<Item = Op> {
    (0..value.len())
        .step_by(BLOB_CHUNK_BYTES)
        .zip(0u32..)
        .map(move |(at, chunk)| {
            let end = value.len().min(at + BLOB_CHUNK_BYTES);
            Op::Set(layout.blob(blob.id, chunk), value.slice(at..end))
        })
}

/// The op that removes a blob.
pub fn clear(layout: &Layout, blob: &BlobRef) -> Op {
    let (start, end) = layout.blob_range(blob.id);
    Op::ClearRange(start, end)
}

/// The whole value.
pub async fn read(view: &View, layout: &Layout, blob: &BlobRef) -> Result<Bytes> {
    let corrupt = |detail| Error::CorruptRecord {
        subspace: 'b',
        detail,
    };
    let len = usize::try_from(blob.len_bytes).map_err(|_| corrupt("a length beyond memory"))?;
    let (mut from, end) = layout.blob_range(blob.id);
    let mut value = BytesMut::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (_, piece) in &page.items {
            value.extend_from_slice(piece);
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => break,
        }
    }
    if value.len() != len {
        return Err(corrupt("a piece is missing"));
    }
    Ok(value.freeze())
}

/// Writes the pieces of a value under a mark, in as many batches as they need.
///
/// After an unknown outcome it begins again under another name: were the mark written once more
/// after the value became visible, the value would be collected.
pub async fn stage(
    store: &Store,
    layout: &Layout,
    id: BatchId,
    value: &Bytes,
    now_ms: i64,
) -> Result<BlobRef> {
    for _ in 0..STAGE_ATTEMPTS {
        let blob = name(value);
        match stage_as(store, layout, id, &blob, value, now_ms).await {
            Ok(()) => return Ok(blob),
            Err(ApplyError::Unknown) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Error::Timeout)
}

async fn stage_as(
    store: &Store,
    layout: &Layout,
    id: BatchId,
    blob: &BlobRef,
    value: &Bytes,
    now_ms: i64,
) -> Result<(), ApplyError> {
    let mark = StagedBlob { begun_ms: now_ms }.encode();
    let mut ops = vec![Op::Set(layout.staged(blob.id), mark)];
    let mut bytes = 0;
    let room = store.limits().batch_bytes / 2;
    for piece in pieces(layout, blob, value) {
        if bytes + piece.size_bytes() > room {
            let full = std::mem::take(&mut ops);
            store.apply(unguarded(id, full)).await?;
            bytes = 0;
        }
        bytes += piece.size_bytes();
        ops.push(piece);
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

/// The blobs whose marks were found, and since when this server has known each. They are few, for each has megabytes in
/// the store.
pub type Marks = HashMap<u128, Instant>;

/// Removes the blobs whose marks this server has known for [`ORPHAN_AGE`]; answers how many. What time a mark names is
/// by the clock of another server, who may be about to make the blob visible: only one older than [`STALE_AGE_MS`] is
/// enough by itself, for no server may have the keyspace open for long.
pub async fn collect_orphans(job: &Job, marks: &mut Marks, now_ms: i64) -> Result<usize> {
    let layout = &job.layout;
    let (mut from, end) = layout.subspace(b's');
    let known = std::mem::take(marks);
    let mut collected = 0;
    loop {
        let view = job.store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, mark) in &page.items {
            let id = layout.staged_id(key)?;
            let since = known.get(&id).copied().unwrap_or_else(Instant::now);
            marks.insert(id, since);
            let age_ms = now_ms - StagedBlob::decode(mark.clone())?.begun_ms;
            if since.elapsed() < ORPHAN_AGE && age_ms < STALE_AGE_MS {
                continue;
            }
            if !job.leads() {
                return Ok(collected);
            }
            let (start, end) = layout.blob_range(id);
            let ops = vec![Op::ClearRange(start, end), Op::Clear(key.clone())];
            match job.store.apply(unguarded(job.batch_id(), ops)).await {
                // Removed or not, the next round looks again.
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

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::tests::servers::{LEADS, keys, layout};
    use crate::store::memory::Memory;
    use tokio::sync::watch;
    use tokio::time::advance;

    /// A server that leads, and a value of two pieces that was staged at 0 ms.
    async fn staged(memory: &Memory) -> Job {
        let job = Job {
            is_everybodys: false,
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

    /// The clock of who writes it may be hours behind.
    #[tokio::test(start_paused = true)]
    async fn a_value_that_is_being_written_is_no_orphan_though_its_mark_is_hours_old() {
        let memory = Memory::new();
        let job = staged(&memory).await;
        let mut marks = Marks::new();
        for (collected, pieces) in [(0, 2), (0, 2), (1, 0)] {
            let orphans = collect_orphans(&job, &mut marks, STALE_AGE_MS - 1).await;
            assert_eq!(orphans.unwrap(), collected);
            assert_eq!(keys(&memory, b'b').await.len(), pieces);
            advance(ORPHAN_AGE / 2).await;
        }
        assert!(keys(&memory, b's').await.is_empty());
    }

    /// A tenant who comes now and then may never have his keyspace open for two looks.
    #[tokio::test]
    async fn what_was_left_a_day_ago_is_an_orphan_at_the_first_look() {
        let memory = Memory::new();
        let job = staged(&memory).await;
        let orphans = collect_orphans(&job, &mut Marks::new(), STALE_AGE_MS).await;
        assert_eq!(orphans.unwrap(), 1);
        for subspace in [b'b', b's'] {
            assert!(keys(&memory, subspace).await.is_empty());
        }
    }
}
