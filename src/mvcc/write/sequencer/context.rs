//! What the sequencer works with, and the evaluations that begin there.

use crate::error::{Error, Result};
use crate::mvcc::cluster::forward;
use crate::mvcc::cluster::relay::Relay;
use crate::mvcc::cluster::tailer::Follower;
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::read;
use crate::mvcc::stats::Stats;
use crate::mvcc::tenant::rate_limit::KeptValues;
use crate::mvcc::write::base::Base;
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::publish::Feed;
use crate::store::{Consistency, View};
use std::sync::Arc;
use tokio::sync::{Notify, watch};

/// What the sequencer works with.
pub struct Context {
    /// Where the keyspace is, and as whom to write there.
    pub job: Job,
    /// Whom to tell of commits.
    pub feed: Arc<Feed>,
    /// Where others write too, who hears of them.
    pub follower: Option<Arc<Follower>>,
    /// Where those hear of commits who hand their writes over.
    pub relay: Relay,
    /// The way to another server that leads.
    pub link: forward::Current,
    /// Where it counts.
    pub stats: Arc<Stats>,
    /// What puts may write that they have not brought.
    pub kept: KeptValues,
    /// Is notified of leases that were granted.
    pub granted: Arc<Notify>,
    /// Gets the reason when the store has failed for good.
    pub failed: watch::Sender<Option<Error>>,
}

impl Context {
    /// An evaluation over what the cache knows, at a state.
    pub fn cached(&self, state: State) -> Evaluation {
        let Job { store, layout, .. } = &self.job;
        let base = Base::cached(store.clone(), self.feed.clone(), layout.clone(), state);
        self.evaluation(base, state)
    }

    /// An evaluation over the newest state. Where others write too, a first attempt
    /// may lag: that costs a conflict and no more, and what it needs may be at hand.
    pub async fn base(&self, may_lag: bool) -> Result<Evaluation> {
        if self.feed.cache.is_enabled() {
            if let Some(follower) = self.follower.as_ref().filter(|_| !may_lag) {
                follower.catch_up().await?;
            }
            return Ok(self.cached(self.feed.state()));
        }
        let consistency = if may_lag {
            Consistency::Serializable
        } else {
            Consistency::Linearizable
        };
        let view = self.job.store.view(consistency).await?;
        self.base_of(view).await
    }

    /// An evaluation over what a view holds. What others wrote is told before what is
    /// to follow it.
    pub async fn base_of(&self, view: View) -> Result<Evaluation> {
        let layout = &self.job.layout;
        let state = read::state(&view, layout).await?;
        if let Some(follower) = &self.follower {
            follower.bring(&view, &state).await?;
        }
        let base = Base::of_view(view, self.feed.clone(), layout.clone(), state);
        Ok(self.evaluation(base, state))
    }

    fn evaluation(&self, base: Base, state: State) -> Evaluation {
        let mut evaluation = Evaluation::new(base, state);
        evaluation.scratch.kept_bytes_max = self.kept.room_bytes();
        evaluation
    }
}
