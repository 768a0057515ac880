//! How far a linearizable read must see: one look at the store for all who ask meanwhile.

use crate::error::{Error, Result};
use crate::mvcc::cluster::tailer::Follower;
use crate::mvcc::keyspace::State;
use crate::mvcc::stats::Stats;
use crate::mvcc::write::publish::Feed;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

/// How long a read waits for the feed to tell of what it has seen in the store: a moment, unless the
/// sequencer does not know whether that was written, and looks.
const TOLD_WITHIN: Duration = Duration::from_secs(1);

/// Answers with states that include everything acknowledged before the question.
#[derive(Clone)]
pub struct ReadIndex(Arc<Shared>);

struct Shared {
    feed: Arc<Feed>,
    /// None where this server alone writes: the feed has everything that was acknowledged.
    follower: Option<Arc<Follower>>,
    stats: Arc<Stats>,
    rounds: Mutex<Rounds>,
}

#[derive(Default)]
struct Rounds {
    is_running: bool,
    waiting: Vec<oneshot::Sender<Result<State>>>,
}

impl ReadIndex {
    /// Of an instance that others write too if it has a follower.
    pub fn new(feed: Arc<Feed>, follower: Option<Arc<Follower>>, stats: Arc<Stats>) -> Self {
        Self(Arc::new(Shared {
            feed,
            follower,
            stats,
            rounds: Mutex::default(),
        }))
    }

    /// A state no older than the call, if it is known without a look. What the feed tells is at this state
    /// or beyond.
    pub fn known(&self) -> Option<State> {
        match &self.0.follower {
            Some(follower) => follower.known(),
            None => Some(self.0.feed.state()),
        }
    }

    /// A state no older than the call. What the feed tells is then at this state or beyond.
    pub async fn newest(&self) -> Result<State> {
        if let Some(state) = self.known() {
            return Ok(state);
        }
        let (sender, state) = oneshot::channel();
        let is_first = {
            let mut rounds = self.0.rounds.lock();
            rounds.waiting.push(sender);
            !std::mem::replace(&mut rounds.is_running, true)
        };
        if is_first && let Some(follower) = &self.0.follower {
            tokio::spawn(self.clone().serve(follower.clone()));
        }
        state.await.unwrap_or(Err(Error::Stopped))
    }

    /// Waits until the feed has told of a state that was seen in the store, where reads are answered by
    /// what the feed has told alone, or will be after a look that is under way: one that comes later must not see less.
    pub async fn told(&self, seen: &State) {
        let feed = &self.0.feed;
        let is_told = |told: &State| told.batch.sequence >= seen.batch.sequence;
        let is_alone = |follower: &Arc<Follower>| follower.is_alone();
        if !is_told(&feed.state()) && self.0.follower.as_ref().is_none_or(is_alone) {
            let mut states = feed.states();
            if let Err(error) = timeout(TOLD_WITHIN, states.wait_for(is_told)).await {
                tracing::warn!(%error, "a read was ahead of what watchers are told");
            }
        }
    }

    /// Looks once for all who wait, and again while others have come.
    async fn serve(self, follower: Arc<Follower>) {
        loop {
            let waiting = {
                let mut rounds = self.0.rounds.lock();
                let waiting = std::mem::take(&mut rounds.waiting);
                rounds.is_running = !waiting.is_empty();
                waiting
            };
            if waiting.is_empty() {
                return;
            }
            let begin = Instant::now();
            let outcome = follower.look().await;
            match &outcome {
                Ok(_) => self.0.stats.look_times.note_time(begin.elapsed()),
                Err(_) => self.0.stats.looks_failed.add(1),
            }
            for sender in waiting {
                // The reader may have given up meanwhile.
                let _ = sender.send(outcome.clone());
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::cache::{Cache, Intake};
    use crate::mvcc::cluster::relay::Relay;
    use crate::mvcc::keyspace::Layout;
    use crate::mvcc::keyspace::background::Job;
    use crate::mvcc::tenant::usage::Size;
    use crate::mvcc::watch::Hub;
    use crate::mvcc::write::publish::Committed;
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

    fn feed() -> Arc<Feed> {
        let (cache, hub) = (Cache::new(0, 1), Hub::new(state(1)));
        Arc::new(Feed::new(Arc::new(cache), Arc::new(hub), Size::default()))
    }

    #[tokio::test]
    async fn what_one_read_has_seen_no_later_one_misses() {
        let feed = feed();
        let index = ReadIndex::new(feed.clone(), None, Arc::default());
        shows_no_less_later(&index, &feed).await;
    }

    /// There the first read looks at the store, and others may come before it has ended.
    #[tokio::test]
    async fn in_a_group_of_one_no_later_read_misses_it_either() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::Raft(alone(root.path()));
        let layout = Layout::new(Bytes::from_static(b"i"));
        // It knows that it is alone when the second is answered.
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
            is_everybodys: false,
        };
        let feed = feed();
        let follower = Arc::new(Follower::new(job, feed.clone(), Relay::new()));
        let index = ReadIndex::new(feed.clone(), Some(follower), Arc::default());
        shows_no_less_later(&index, &feed).await;
    }

    /// A read that goes past the feed can see a batch before the feed has told of it; the next one
    /// is answered by what was told.
    async fn shows_no_less_later(index: &ReadIndex, feed: &Feed) {
        index.told(&state(1)).await;
        let seen = state(2);
        let mut told = Box::pin(index.told(&seen));
        assert!(told.as_mut().now_or_never().is_none());
        feed.publish(Committed {
            state: seen,
            from: 1,
            changes: Vec::new(),
            intake: Intake::Known,
            turns: Vec::new(),
            commits: Vec::new(),
            added_bytes: 0,
        });
        told.await;
        assert_eq!(index.newest().await.unwrap(), seen);
    }
}
