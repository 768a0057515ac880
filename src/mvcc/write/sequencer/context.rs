//! The sequencer's dependencies, and how it starts an evaluation.

use crate::error::{Error, Result};
use crate::mvcc::cluster::host::Host;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lease_clock::TOLERANCE_MS;
use crate::mvcc::keyspace::{State, lookup};
use crate::mvcc::overlay::base::Base;
use crate::mvcc::publish::Publisher;
use crate::mvcc::publish::relay::Relay;
use crate::mvcc::publish::tailer::Tailer;
use crate::mvcc::read::count_loader::CountLoader;
use crate::mvcc::stats::Stats;
use crate::mvcc::tenant::rate_limit::KeptValues;
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::forward;
use crate::store::{Consistency, View};
use std::sync::Arc;
use tokio::sync::watch;

/// The parts of an instance that the sequencer uses.
pub struct Context {
    /// The store, the key layout and this server's writer ID.
    pub job: Job,
    /// Publishes committed batches locally.
    pub publisher: Arc<Publisher>,
    /// Reads other servers' writes. Present only if the store is shared.
    pub tailer: Option<Arc<Tailer>>,
    /// Sends committed batches to the servers that forward their writes to this one.
    pub relay: Relay,
    /// The link to the leader, if that is another server.
    pub link: forward::Current,
    /// The instance's statistics.
    pub stats: Arc<Stats>,
    /// The rate limit on values rewritten by puts with `ignore_value`.
    pub kept: KeptValues,
    /// Receives the error if the store fails permanently.
    pub failed: watch::Sender<Option<Error>>,
    /// Counts the keys of ranges.
    pub count_loader: Arc<CountLoader>,
    /// The size to which the instance's policy limits a batch.
    pub batch_bytes_max: usize,
    /// The memory that the responses of a batch may take. Its deletions have the same limit.
    pub response_bytes_max: usize,
    /// Whether this server compresses values.
    pub compresses: bool,
    /// The server's own instance, if this one is a tenant's.
    pub host: Option<Arc<Host>>,
}

impl Context {
    /// Returns the statistics that count the batches of the whole server.
    pub fn totals(&self) -> &Stats {
        self.host.as_ref().map_or(&self.stats, |host| &host.stats)
    }

    /// Returns whether other servers can write to the store, so that the state that this server has
    /// published may not be the newest.
    pub(super) fn is_store_shared(&self) -> bool {
        self.tailer.is_some()
    }

    /// Asks the leader to open this instance, unless this server is the leader.
    pub fn want_leader(&self) {
        if !self.job.leadership.borrow().is_leader {
            self.publisher.leader_wanted.notify_one();
        }
    }

    /// Starts an evaluation over the cache at `state`.
    pub fn cached(&self, state: State) -> Evaluation {
        let Job { store, layout, .. } = &self.job;
        let base = Base::cached(store.clone(), self.publisher.clone(), layout.clone(), state);
        self.evaluation(base, state)
    }

    /// Starts an evaluation over the newest state.
    ///
    /// With `may_lag`, the state may miss other servers' latest writes. This can save a round trip,
    /// and at worst causes a conflict.
    pub async fn begin_evaluation(&self, may_lag: bool) -> Result<Evaluation> {
        if self.publisher.cache.is_enabled() {
            if !may_lag && let Some(tailer) = &self.tailer {
                tailer.catch_up().await?;
            }
            return Ok(self.cached(self.publisher.state()));
        }

        let consistency = if may_lag {
            Consistency::Serializable
        } else {
            Consistency::Linearizable
        };
        let view = self.job.store.view(consistency).await?;
        self.begin_evaluation_at(view).await
    }

    /// Starts an evaluation over `view`. Other servers' writes are published first, so that batches
    /// are published in order.
    pub async fn begin_evaluation_at(&self, view: View) -> Result<Evaluation> {
        let layout = &self.job.layout;
        let state = lookup::state(&view, layout).await?;
        if let Some(tailer) = &self.tailer {
            tailer.publish_up_to(&view, &state).await?;
        }
        let base = Base::from_view(view, self.publisher.clone(), layout.clone(), state);
        Ok(self.evaluation(base, state))
    }

    /// Starts an evaluation over `base`, which must be at `state`.
    pub fn evaluation(&self, base: Base, state: State) -> Evaluation {
        let mut evaluation = Evaluation::new(base, state);
        let options = &mut evaluation.overlay.options;
        options.kept_bytes_max = self.kept.available_bytes();
        options.compresses = self.compresses;
        options.is_partitioned = self.job.store.is_partitioned();
        options.count_loader = Some(self.count_loader.clone());
        options.response_bytes_max = options.response_bytes_max.min(self.response_bytes_max);
        options.deleted_bytes_max = self.response_bytes_max;

        let leadership = *self.job.leadership.borrow();
        options.is_leader = leadership.is_leader;
        options.term = leadership.term;
        if self.is_store_shared() && !leadership.is_leader {
            options.lease_margin_ms = TOLERANCE_MS;
        }
        evaluation
    }
}
