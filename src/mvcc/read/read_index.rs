//! Determines the state that a linearizable read must observe.
//!
//! That state must include every write that was acknowledged before the read arrived. If other
//! servers also write, only the store knows it. One read of the store, called a *round*, serves all
//! the reads that were waiting when it started. A read cannot join a round that is already running,
//! because that round may have missed a write that was acknowledged in the meantime.
//!
//! With a distant store, waiting for the running round would nearly double a read's latency, so the
//! next round starts after [`OVERLAP_AFTER`] even if the previous one has not finished.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::publish::Publisher;
use crate::mvcc::publish::tailer::Tailer;
use crate::mvcc::stats::Stats;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep_until, timeout};

/// How long a read waits for a state that it saw in the store to be published. The wait is brief
/// unless the sequencer is resolving an unknown commit outcome.
const PUBLISH_TIMEOUT: Duration = Duration::from_secs(1);
/// New reads do not wait for a round that has run for this long.
const OVERLAP_AFTER: Duration = Duration::from_millis(2);
/// The most rounds that run at once.
const ROUNDS_MAX: usize = 64;

/// Provides states that include every write acknowledged before the call.
#[derive(Clone)]
pub struct ReadIndex(Arc<Shared>);

struct Shared {
    publisher: Arc<Publisher>,
    /// `None` if this server is the only writer, in which case every acknowledged write has been
    /// published.
    tailer: Option<Arc<Tailer>>,
    stats: Arc<Stats>,
    rounds: Mutex<Rounds>,
    /// Notified when the first read of the next round arrives.
    arrived: Notify,
}

#[derive(Default)]
struct Rounds {
    /// Whether a task is running [`ReadIndex::serve`].
    is_running: bool,
    /// The reads that wait for the next round to start.
    waiting: Vec<oneshot::Sender<Result<State>>>,
}

impl ReadIndex {
    /// Creates a read index. `tailer` is required if other servers also write to the instance.
    pub fn new(publisher: Arc<Publisher>, tailer: Option<Arc<Tailer>>, stats: Arc<Stats>) -> Self {
        Self(Arc::new(Shared {
            publisher,
            tailer,
            stats,
            rounds: Mutex::default(),
            arrived: Notify::new(),
        }))
    }

    /// Returns a state no older than the call, if one is known without reading the store. The
    /// publisher is at or past that state.
    pub fn known(&self) -> Option<State> {
        match &self.0.tailer {
            Some(tailer) => tailer.known(),
            None => Some(self.0.publisher.state()),
        }
    }

    /// Returns a state no older than the call. On return, the publisher is at or past that state.
    pub async fn newest(&self) -> Result<State> {
        if let Some(state) = self.known() {
            return Ok(state);
        }

        let (sender, state) = oneshot::channel();
        let must_start_task = {
            let mut rounds = self.0.rounds.lock();
            rounds.waiting.push(sender);
            if rounds.is_running && rounds.waiting.len() == 1 {
                self.0.arrived.notify_one();
            }
            let was_running = rounds.is_running;
            rounds.is_running = true;
            !was_running
        };
        if must_start_task && let Some(tailer) = &self.0.tailer {
            crate::runtime::task::spawn(self.clone().serve(tailer.clone()));
        }
        state.await.unwrap_or(Err(Error::Stopped))
    }

    /// Waits until a state that a read has seen in the store has been published.
    ///
    /// A batch reaches the store before it is published. If this server is the only writer, one
    /// read could thus return revision 8 from the store, and a later one revision 7 from the cache.
    /// With several writers there is no need to wait, because the later read asks the store too.
    pub async fn wait_published(&self, seen: &State) {
        let publisher = &self.0.publisher;
        let is_published = |published: &State| published.batch.sequence >= seen.batch.sequence;
        let is_alone = |tailer: &Arc<Tailer>| tailer.is_alone();
        if !is_published(&publisher.state()) && self.0.tailer.as_ref().is_none_or(is_alone) {
            let mut states = publisher.states();
            if let Err(error) = timeout(PUBLISH_TIMEOUT, states.wait_for(is_published)).await {
                tracing::warn!(%error, "timed out waiting for a state seen by a read to be published");
            }
        }
    }

    /// Runs rounds for as long as reads wait.
    async fn serve(self, tailer: Arc<Tailer>) {
        let mut running = FuturesUnordered::new();
        let mut next_start = Instant::now();
        loop {
            let may_start =
                running.is_empty() || (running.len() < ROUNDS_MAX && next_start <= Instant::now());
            if may_start {
                let mut rounds = self.0.rounds.lock();
                if !rounds.waiting.is_empty() {
                    running.push(self.round(&tailer, std::mem::take(&mut rounds.waiting)));
                    next_start = Instant::now() + OVERLAP_AFTER;
                } else if running.is_empty() {
                    rounds.is_running = false;
                    return;
                }
            }

            let next_round_due = async {
                while self.0.rounds.lock().waiting.is_empty() {
                    self.0.arrived.notified().await;
                }
                if next_start > Instant::now() {
                    sleep_until(next_start).await;
                }
            };
            let has_capacity = running.len() < ROUNDS_MAX;
            tokio::select! {
                biased;
                _ = running.next() => {}
                () = next_round_due, if has_capacity => {}
            }
        }
    }

    /// Reads the store once for all of `waiting`.
    async fn round(&self, tailer: &Tailer, waiting: Vec<oneshot::Sender<Result<State>>>) {
        let started_at = Instant::now();
        let outcome = tailer.refresh().await;
        match &outcome {
            Ok(_) => self.0.stats.look_times.note_time(started_at.elapsed()),
            Err(_) => self.0.stats.looks_failed.add(1),
        }
        for sender in waiting {
            // The read may have been cancelled.
            let _ = sender.send(outcome.clone());
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::cache::{Admission, Cache};
    use crate::mvcc::commit::Committed;
    use crate::mvcc::keyspace::Layout;
    use crate::mvcc::keyspace::background::Job;
    use crate::mvcc::publish::relay::Relay;
    use crate::mvcc::tenant::usage::Size;
    use crate::mvcc::watch::Hub;
    use crate::store::raft::tests::alone;
    use crate::store::{Batch, BatchId, Op, Store};
    use bytes::Bytes;
    use futures_util::FutureExt;

    fn state(sequence: u64) -> State {
        State {
            revision: sequence as i64,
            ..State::new(BatchId {
                writer: 1,
                sequence,
            })
        }
    }

    fn publisher() -> Arc<Publisher> {
        let (cache, hub) = (Cache::new(0, 1), Hub::without_history(state(1)));
        Arc::new(Publisher::new(
            Arc::new(cache),
            Arc::new(hub),
            Size::default(),
        ))
    }

    #[tokio::test]
    async fn later_read_never_sees_older_state() {
        let publisher = publisher();
        let index = ReadIndex::new(publisher.clone(), None, Arc::default());
        assert_monotonic_reads(&index, &publisher).await;
    }

    /// Here the first read goes to the store, and other reads may arrive before it completes.
    #[tokio::test]
    async fn later_read_never_sees_older_state_in_single_member_cluster() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::Raft(alone(root.path()));
        let layout = Layout::new(Bytes::from_static(b"i"));
        // The member knows that it is alone once the second batch is acknowledged.
        for sequence in [1, 2] {
            let batch = Batch {
                id: BatchId::NOBODY,
                guard: None,
                ops: vec![Op::Set(layout.state(), state(sequence).encode())],
            };
            store.apply(batch).await.unwrap();
        }
        let job = Job {
            leadership: store.leadership(&layout.leader(), 1),
            store,
            layout,
            writer: 1,
            runs_everywhere: false,
        };
        let publisher = publisher();
        let tailer = Arc::new(Tailer::new(job, publisher.clone(), Relay::new()));
        let index = ReadIndex::new(publisher.clone(), Some(tailer), Arc::default());
        assert_monotonic_reads(&index, &publisher).await;
    }

    /// A read that goes to the store can see a batch before it is published, while the next read is
    /// served from published state.
    async fn assert_monotonic_reads(index: &ReadIndex, publisher: &Publisher) {
        index.wait_published(&state(1)).await;
        let seen = state(2);
        let mut published = Box::pin(index.wait_published(&seen));
        assert!(published.as_mut().now_or_never().is_none());
        publisher.publish(Committed {
            state: seen,
            from: 1,
            changes: Vec::new(),
            admission: Admission::Known,
            transitions: Vec::new(),
            commits: Vec::new(),
            missing: Vec::new(),
            added_bytes: 0,
        });
        published.await;
        assert_eq!(index.newest().await.unwrap(), seen);
    }
}
