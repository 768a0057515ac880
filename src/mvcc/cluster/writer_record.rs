//! The writer record, which lets a writer find out whether its batches were applied.
//!
//! A store can fail a commit without saying whether it was applied, for example when a connection
//! breaks. So a writer includes a *stamp* in its batches: an update of its own record with the
//! batch's sequence number and the writer's clocks. Reading the record shows which of its batches
//! was applied last. Other servers read it to resume the clocks from where that writer stopped.
//!
//! Each time an instance is opened, it gets a new writer with a random ID, so only that writer
//! updates the record. The record is created on open. If a writer finds it missing, it was
//! garbage-collected, and the outcome of that writer's batches can no longer be determined.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::{Job, with_shutdown_timeout};
use crate::mvcc::keyspace::blob::STALE_AGE_MS;
use crate::mvcc::keyspace::identity::{get_or_create, try_create};
use crate::mvcc::keyspace::lease_clock::Stamp;
use crate::mvcc::keyspace::{Layout, State, WriterRecord, successor};
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Store, View,
};

/// The metadata record in which the most recent writer saves its writer record on shutdown.
const META_CLOCK: &str = "clock";
/// Limit on the records scanned per view.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Creates the record of a new writer and returns its random ID.
pub async fn register(store: &Store, layout: &Layout, now_ms: i64) -> Result<u64> {
    // The shift clears the top bit, because `keyspace::partial` reserves the highest IDs.
    let writer = crate::runtime::random::random::<u64>() >> 1;
    let key = layout.writer(writer);
    let initial_ops = || vec![mark(layout, writer, &initial_stamp(0, now_ms))];
    // No other writer has this ID, but the write still needs a guard. An attempt with an unknown
    // outcome may reach the store after this writer's first batches, and would then reset their
    // stamp. Both calls write only if the record does not exist.
    if !try_create(store, &key, initial_ops()).await? {
        get_or_create(store, &key, initial_ops).await?;
    }
    Ok(writer)
}

/// Returns a stamp with all clocks at `now_ms`, for a state that no sequencer has written.
fn initial_stamp(sequence: u64, now_ms: i64) -> Stamp {
    let record = WriterRecord {
        sequence,
        written_ms: now_ms,
        time_ms: now_ms,
        leads: false,
    };
    Stamp {
        record,
        lease_ms: now_ms,
    }
}

/// Starts the lease clock of a restored keyspace, whose last batch is number `sequence`, and
/// returns the clock's starting time.
///
/// A restored keyspace has no writer from whose stamp the clock could resume. The first server to
/// call this stores its own `now_ms`, and the others read that, so that all get the same result.
pub async fn start_clock(
    store: &Store,
    layout: &Layout,
    sequence: u64,
    now_ms: i64,
) -> Result<i64> {
    let key = layout.meta(META_CLOCK);
    let initial_ops = || {
        vec![Op::Set(
            key.clone(),
            initial_stamp(sequence, now_ms).encode(),
        )]
    };
    let (_, record) = get_or_create(store, &key, initial_ops).await?;
    Ok(Stamp::decode(record)?.lease_ms)
}

/// Returns the op that records `stamp` as the latest batch of `writer`.
pub fn mark(layout: &Layout, writer: u64, stamp: &Stamp) -> Op {
    Op::Set(layout.writer(writer), stamp.encode())
}

/// Returns the stamp of a writer's last applied batch, or `None` if it was garbage-collected.
pub async fn last(view: &View, layout: &Layout, writer: u64) -> Result<Option<Stamp>> {
    let record = view.get(&layout.writer(writer)).await?;
    record.map(Stamp::decode).transpose()
}

/// Like [`last`], but falls back to the stamp saved on a clean shutdown.
pub async fn last_known(view: &View, layout: &Layout, writer: u64) -> Result<Option<Stamp>> {
    let keys = [layout.writer(writer), layout.meta(META_CLOCK)];
    let record = view.get_many(&keys).await?.into_iter().flatten().next();
    record.map(Stamp::decode).transpose()
}

/// Returns the stamp of the most recent writer that has shut down.
pub(crate) async fn saved(view: &View, layout: &Layout) -> Result<Option<Stamp>> {
    let saved = view.get(&layout.meta(META_CLOCK)).await?;
    saved.map(Stamp::decode).transpose()
}

/// Removes the record of a writer that is shutting down and has no batch with an unknown outcome.
///
/// The other servers resume the clocks from the stamp of the last writer, so that stamp must
/// outlive the record. A writer that wrote the newest state it knows passes that state and its
/// stamp as `last`, and the same batch saves the stamp in a metadata record.
pub async fn forget(store: &Store, layout: &Layout, writer: u64, last: Option<(State, Stamp)>) {
    let mut batch = Batch {
        id: BatchId {
            writer,
            sequence: 0,
        },
        guard: None,
        ops: vec![Op::Clear(layout.writer(writer))],
    };
    if let Some((state, stamp)) = last {
        batch
            .ops
            .push(Op::Set(layout.meta(META_CLOCK), stamp.encode()));
        // Another writer may have committed, shut down and saved a newer stamp in the meantime. The
        // guard keeps this stamp from replacing that one. If the guard fails, the writer record is
        // left to garbage collection, because a changed state does not prove that a stamp was
        // saved.
        batch.guard = Some(Guard {
            key: layout.state(),
            expected: Some(state.encode()),
        });
    }

    let removal = async { Ok(store.apply(batch).await?) };
    if let Err(error) = with_shutdown_timeout(removal).await {
        tracing::debug!(%error, "could not remove the writer record; leaving it to garbage collection");
    }
}

/// Removes other writers' records that are older than [`STALE_AGE_MS`], except that of the last
/// writer, from which servers resume the clocks. Returns how many were removed.
pub async fn collect_stale(job: &Job, now_ms: i64) -> Result<usize> {
    let own_key = job.layout.writer(job.writer);
    let (mut from, end) = job.layout.subspace(b'w');
    let mut collected = 0;
    loop {
        let view = job.store.view(Consistency::Linearizable).await?;
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        let state = view
            .get(&job.layout.state())
            .await?
            .map(State::decode)
            .transpose()?;
        let last_writer = state.map(|state| job.layout.writer(state.batch.writer));

        for (key, record) in &page.items {
            let written_ms = WriterRecord::decode(record.clone())?.written_ms;
            let is_needed = *key == own_key || Some(key) == last_writer.as_ref();
            if is_needed || now_ms - written_ms < STALE_AGE_MS {
                continue;
            }
            if !job.leads() {
                return Ok(collected);
            }

            let batch = Batch {
                id: job.batch_id(),
                // If the writer has updated its record since the scan, it may need it to resolve a
                // commit.
                guard: Some(Guard {
                    key: key.clone(),
                    expected: Some(record.clone()),
                }),
                ops: vec![Op::Clear(key.clone())],
            };
            match job.store.apply(batch).await {
                Ok(()) => collected += 1,
                // Either the writer is alive, or the next run retries.
                Err(ApplyError::Conflict | ApplyError::Unknown) => {}
                Err(error) => return Err(Error::from(error)),
            }
        }

        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(collected),
        }
    }
}
