//! Commits queued writes in their order, with as few transactions as possible.
//!
//! Two kinds of consecutive writes can share a transaction: [blind](Pending::is_blind) writes to
//! distinct keys, and appends to one key. A shared transaction only has to work in the usual case.
//! If it fails, half as many writes are tried, down to a single one, which finds out what is wrong.
//! Each write keeps its own marker, so none is applied twice on the way.

use super::Error;
use super::backend::{Keyspace, WRITE_BYTES};
use super::request::{DataError, Outcome};
use super::router::Router;
use super::write::Pending;
use std::collections::HashSet;
use tokio::sync::oneshot;

/// The maximum number of writes per transaction. Each needs two of etcd's 128 compares.
pub(super) const TOGETHER_MAX: usize = 48;
/// The maximum number of writes that wait in one queue.
pub(super) const QUEUED_MAX: usize = 4096;

/// A write in a queue. It must have a marker.
pub(super) struct Job {
    pub(super) pending: Pending,
    pub(super) reply: Reply,
}

/// The way back to the caller of a write.
pub(super) struct Reply {
    /// The number of keys before the first stage of the pipeline, from which the outcome reports
    /// how many the stages have removed.
    original_key_count: usize,
    sender: oneshot::Sender<Result<Outcome, DataError>>,
}

/// The caller's end of a [`Reply`]. Dropping it withdraws a write that has not been sent yet.
pub(super) struct Awaited(oneshot::Receiver<Result<Outcome, DataError>>);

impl Job {
    pub(super) fn new(pending: Pending) -> (Self, Awaited) {
        let (sender, receiver) = oneshot::channel();
        let reply = Reply {
            original_key_count: pending.batch.pairs.len(),
            sender,
        };
        (Self { pending, reply }, Awaited(receiver))
    }
}

impl Reply {
    pub(super) fn send(self, pending: &Pending, result: Result<Outcome, DataError>) {
        let filtered = self
            .original_key_count
            .saturating_sub(pending.batch.pairs.len());
        let result = result.map(|outcome| Outcome {
            filtered,
            ..outcome
        });
        // The caller may have given up.
        let _ = self.sender.send(result);
    }
}

impl Awaited {
    pub(super) async fn outcome(self) -> Result<Outcome, DataError> {
        self.0.await.unwrap_or_else(|_| {
            Err(DataError::Shard(Error::Unknown {
                group: "the group".to_owned(),
                reason: "the queue of writes has stopped".into(),
            }))
        })
    }
}

/// Commits `jobs` in order, and replies to each.
pub(super) async fn commit_in_order<K: Keyspace>(router: &Router<K>, mut jobs: Vec<Job>) {
    let mut limit = TOGETHER_MAX;
    loop {
        // A write whose caller has given up is dropped.
        jobs.retain(|job| !job.reply.sender.is_closed());
        if jobs.is_empty() {
            return;
        }

        let count = count_compatible(&jobs[..limit.min(jobs.len())]).max(1);
        let mut writes = Vec::new();
        let mut replies = Vec::new();
        for job in jobs.drain(..count) {
            writes.push(job.pending);
            replies.push(job.reply);
        }

        let Some(results) = commit(router, &mut writes).await else {
            let mut remaining = Vec::new();
            for (pending, reply) in writes.into_iter().zip(replies) {
                remaining.push(Job { pending, reply });
            }
            remaining.append(&mut jobs);
            jobs = remaining;
            limit = count / 2;
            continue;
        };

        for ((pending, reply), result) in writes.into_iter().zip(replies).zip(results) {
            reply.send(&pending, result);
        }
        limit = TOGETHER_MAX.min(2 * limit);
    }
}

/// Commits compatible writes. Returns `None` if there are several and they must be divided.
async fn commit<K: Keyspace>(
    router: &Router<K>,
    writes: &mut [Pending],
) -> Option<Vec<Result<Outcome, DataError>>> {
    if writes.len() == 1 {
        return Some(vec![router.commit_queued(&mut writes[0]).await]);
    }

    let outcomes = if writes[0].is_blind() {
        router.commit_together(writes).await?
    } else {
        router.commit_appends(writes).await?
    };
    Some(outcomes.into_iter().map(Ok).collect())
}

/// Returns how many of the first jobs can share a transaction.
///
/// A transaction may write each key only once, and that includes markers. So the run ends at a retry
/// of a write that is already in it, and a run of blind writes at a second write to a key.
fn count_compatible(jobs: &[Job]) -> usize {
    let first = &jobs[0].pending;
    let mut keys = HashSet::new();
    let mut markers = HashSet::new();
    let mut bytes = 0;
    for (index, Job { pending, .. }) in jobs.iter().enumerate() {
        let fits_in = if first.is_blind() {
            let mut own_keys = pending.batch.pairs.keys();
            pending.is_blind() && own_keys.all(|key| keys.insert(key.clone()))
        } else {
            pending.is_plain_append() && pending.batch.bounds() == first.batch.bounds()
        };

        bytes += pending.batch.bytes();
        if !fits_in || bytes > WRITE_BYTES || !markers.insert(pending.marker_key()) {
            return index;
        }
    }
    jobs.len()
}
