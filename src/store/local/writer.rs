//! The single writer thread, which implements group commit.
//!
//! It takes all waiting batches, checks each guard against the state after the preceding batches,
//! and commits the accepted ones as one engine batch with one fsync. The engine batch is atomic, so
//! each batch in it is too.

use super::engine::Engine;
use super::{LIMITS, Shared, closed, errors};
use crate::store::apply::{ApplyResult, Overlay};
use crate::store::notifier::tracked;
use crate::store::{Batch, Op, StoreError};
use bytes::Bytes;
use std::path::Path;
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

/// Limits of one commit group, which ends with the batch that reaches either. Bytes are limited
/// because a group is in memory, the journal buffer and the memtable at the same time.
const GROUP_BATCHES_MAX: usize = 256;
const GROUP_BYTES: usize = 16 << 20;

/// A request to the writer thread.
pub(super) enum Work {
    /// Apply a batch.
    Apply(Batch, oneshot::Sender<ApplyResult>),
    /// Finish the earlier requests, then release the directory.
    Close(oneshot::Sender<()>),
}

/// Starts the writer thread, which runs until the store is closed, fails or is dropped.
pub(super) fn start(
    path: &Path,
    shared: Arc<Shared>,
    queue: mpsc::Receiver<Work>,
) -> Result<(), StoreError> {
    let thread = std::thread::Builder::new().name("kvtool-store".into());
    match thread.spawn(move || run(&shared, queue)) {
        Ok(_) => Ok(()),
        Err(error) => Err(errors::io(path, "starting its writer thread", &error)),
    }
}

fn run(shared: &Shared, mut queue: mpsc::Receiver<Work>) {
    while let Some(first) = queue.blocking_recv() {
        let group = CommitGroup::collect(first, &mut queue);
        let committed = shared.engine().and_then(|engine| {
            engine.check_usable()?;
            let results = commit(&engine, group.batches);
            results.map_err(|error| engine.store_error("writing", &error))
        });

        match committed {
            Ok((results, keys)) => {
                shared.notify(&keys);
                for (reply, result) in group.replies.into_iter().zip(results) {
                    // The caller may have been cancelled.
                    let _ = reply.send(result);
                }
            }
            // This thread's exit closes the channels, and all callers, including queued ones, then
            // read the stored reason.
            Err(reason) => return shared.shut_down(reason),
        }

        if let Some(reply) = group.close {
            shared.shut_down(StoreError::Fatal(closed()));
            let _ = reply.send(());
            return;
        }
    }
}

/// The batches that share one fsync.
#[derive(Default)]
struct CommitGroup {
    batches: Vec<Batch>,
    replies: Vec<oneshot::Sender<ApplyResult>>,
    close: Option<oneshot::Sender<()>>,
}

impl CommitGroup {
    fn collect(first: Work, queue: &mut mpsc::Receiver<Work>) -> Self {
        let mut group = CommitGroup::default();
        let mut bytes = 0;
        let mut next = Some(first);
        while let Some(work) = next {
            match work {
                Work::Apply(batch, reply) => {
                    bytes += batch.ops.iter().map(Op::size_bytes).sum::<usize>();
                    group.batches.push(batch);
                    group.replies.push(reply);
                }
                Work::Close(reply) => {
                    group.close = Some(reply);
                    break;
                }
            }

            let is_full = group.batches.len() >= GROUP_BATCHES_MAX || bytes >= GROUP_BYTES;
            if is_full {
                break;
            }
            next = queue.try_recv().ok();
        }
        group
    }
}

/// Commits the batches that pass their checks, and returns the result of each, with the keys that
/// tasks may wait for.
pub(super) fn commit(
    engine: &Engine,
    batches: Vec<Batch>,
) -> fjall::Result<(Vec<ApplyResult>, Vec<Bytes>)> {
    engine.rotate_if_full()?;

    let mut overlay = Overlay::new(engine, LIMITS.batch_bytes);
    let mut results = Vec::with_capacity(batches.len());
    for batch in batches {
        results.push(overlay.add(batch)?);
    }

    let keys = tracked(overlay.changes.keys());
    if !overlay.changes.is_empty() {
        engine.commit(overlay.changes)?;
    }
    Ok((results, keys))
}
