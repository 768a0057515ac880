//! Persists the key counts at one revision, so that a starting server does not have to count every
//! key.
//!
//! Later changes are replayed from the history. If there is no checkpoint, or it is older than the
//! last compaction, the keys are recounted, which is slower but still correct.
//!
//! A checkpoint can be too large for one batch. It is therefore written as *chunks*, whose keys
//! contain a random *token*. The last batch writes the *checkpoint record*, which names the token,
//! and deletes the chunks of all other tokens. Readers follow only that record, so they never see
//! a checkpoint that was interrupted, or a mix of two that were written concurrently.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{CountsChunk, CountsRecord, Layout, State, successor};
use crate::store::{ApplyError, Batch, Direction, Guard, Op, PageLimit, View};
use bytes::Bytes;

/// The target size of one chunk. Even with the longest key added, it is within every store's value
/// limit.
const CHUNK_BYTES: usize = if cfg!(test) { 200 } else { 32 << 10 };
/// The maximum size of the records in one batch.
const BATCH_BYTES: usize = if cfg!(test) { 400 } else { 512 << 10 };
/// The size of one store read.
const PAGE: PageLimit = PageLimit {
    items: 64,
    bytes: 4 << 20,
};

/// The key counts of all buckets at one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpoint {
    /// The revision of the counts.
    pub revision: i64,
    /// The start key and count of each bucket, ascending.
    pub buckets: Vec<(Bytes, usize)>,
}

/// Loads the checkpoint, if there is one that the history in `view` can bring up to `state`.
pub async fn load(view: &View, layout: &Layout, state: &State) -> Result<Option<Checkpoint>> {
    let Some(record) = view.get(&layout.counts()).await? else {
        return Ok(None);
    };
    let record = CountsRecord::decode(record)?;
    if !(state.compacted..=state.revision).contains(&record.revision) {
        return Ok(None);
    }

    let (mut from, end) = layout.counts_pieces(record.token);
    let mut chunks = 0;
    let mut buckets = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        chunks += page.items.len();
        for (_, chunk) in &page.items {
            buckets.extend(CountsChunk::decode(chunk.clone())?.buckets);
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => break,
        }
    }

    let is_ascending = buckets.is_sorted_by(|(one, _), (next, _)| one < next);
    let starts_at_empty_key = buckets.first().is_some_and(|(start, _)| start.is_empty());
    if chunks != record.pieces as usize || !is_ascending || !starts_at_empty_key {
        return Err(Error::CorruptRecord {
            subspace: 'n',
            detail: "the key count checkpoint is missing a chunk",
        });
    }

    let revision = record.revision;
    Ok(Some(Checkpoint { revision, buckets }))
}

/// Replaces the checkpoint seen in `view`. Returns `false` if another checkpoint has replaced that
/// one first, or if the outcome of a batch is unknown.
pub async fn save(job: &Job, view: &View, checkpoint: Checkpoint) -> Result<bool> {
    let layout = &job.layout;
    let previous_record = view.get(&layout.counts()).await?;
    let token = crate::runtime::random::random();

    let mut ops = Vec::new();
    let mut chunks = 0;
    for chunk in into_chunks(checkpoint.buckets) {
        let record = chunk.encode();
        let bytes: usize = ops.iter().map(Op::size_bytes).sum();
        let is_batch_full =
            bytes + record.len() > BATCH_BYTES.min(job.store.limits().batch_bytes / 2);
        if is_batch_full {
            let full_batch = std::mem::take(&mut ops);
            if !apply_if_unchanged(job, &previous_record, full_batch).await? {
                return Ok(false);
            }
        }
        ops.push(Op::Set(layout.counts_piece(token, chunks), record));
        chunks += 1;
    }

    let record = CountsRecord {
        revision: checkpoint.revision,
        token,
        pieces: chunks,
    };
    ops.push(Op::Set(layout.counts(), record.encode()));
    // Delete all other checkpoints, including incomplete ones.
    let (start, end) = layout.subspace(b'n');
    let (own_start, own_end) = layout.counts_pieces(token);
    ops.push(Op::ClearRange(start, own_start));
    ops.push(Op::ClearRange(own_end, end));
    apply_if_unchanged(job, &previous_record, ops).await
}

/// Applies `ops` only if the checkpoint record still equals `previous_record`. Returns whether they
/// are known to have been applied.
///
/// If another server has completed a checkpoint in the meantime, it has deleted the chunks that
/// this one has written so far. Further chunks would be garbage, and a record that pointed to them
/// would name an incomplete checkpoint.
async fn apply_if_unchanged(
    job: &Job,
    previous_record: &Option<Bytes>,
    ops: Vec<Op>,
) -> Result<bool> {
    let batch = Batch {
        id: job.batch_id(),
        guard: Some(Guard {
            key: job.layout.counts(),
            expected: previous_record.clone(),
        }),
        ops,
    };
    match job.store.apply(batch).await {
        Ok(()) => Ok(true),
        Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

fn into_chunks(buckets: Vec<(Bytes, usize)>) -> Vec<CountsChunk> {
    let mut chunks = vec![CountsChunk::default()];
    let mut bytes = 0;
    for (start, keys) in buckets {
        if bytes > CHUNK_BYTES {
            chunks.push(CountsChunk::default());
            bytes = 0;
        }
        bytes += start.len() + CountsChunk::BUCKET_BYTES_MAX;
        if let Some(chunk) = chunks.last_mut() {
            chunk.buckets.push((start, keys));
        }
    }
    chunks
}
