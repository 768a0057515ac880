//! Publishes committed batches. To *publish* a batch is to make it visible on this server, by
//! passing it to the cache and the watchers. Batches are published in commit order.
//!
//! The sequencer publishes this server's own batches, and `tailer` publishes those of other
//! servers. The leader sends its batches to the other servers through `relay`.

pub(crate) mod relay;
pub(crate) mod tailer;

use super::commit::Committed;
use crate::mvcc::auth::RulesCache;
use crate::mvcc::cache::{Cache, LeaseCache, SessionCache};
use crate::mvcc::keyspace::background::{Activity, Job};
use crate::mvcc::keyspace::clock::{self, Clock};
use crate::mvcc::keyspace::lease_clock::{LeaseClock, Stamp};
use crate::mvcc::keyspace::renewals::Renewals;
use crate::mvcc::keyspace::{State, WriterRecord};
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::watch::Hub;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// When a large transaction last made progress. Clones share the same time.
#[derive(Clone, Default)]
pub struct LastStep(Arc<Mutex<Option<Instant>>>);

impl LastStep {
    /// Records progress.
    pub fn record(&self) {
        *self.0.lock() = Some(Instant::now());
    }

    /// Returns the time at which `timeout` has passed since the last step, if that is in the future.
    pub fn later_deadline(&self, timeout: Duration) -> Option<Instant> {
        let deadline = (*self.0.lock())? + timeout;
        (deadline > Instant::now()).then_some(deadline)
    }
}

/// Distributes committed batches. Several tasks may publish concurrently; each batch is published
/// once.
pub struct Publisher {
    /// Live key versions as of [`Publisher::state`] or, briefly during a publish, a newer revision.
    pub cache: Arc<Cache>,
    /// Cached auth rules.
    pub rules: RulesCache,
    /// Cached lease records.
    pub(crate) leases: LeaseCache,
    pub(crate) sessions: SessionCache,
    /// Storage used by the instance.
    pub size: Size,
    /// The clock that measures the age of tokens and revisions.
    pub clock: Clock,
    /// The clock that lease deadlines refer to.
    pub lease_clock: LeaseClock,
    /// The leases that this server renews in memory.
    pub(crate) renewals: Renewals,
    /// Notified when this server has written a renewal that the leader could have kept in memory, or
    /// has had a conflict that forwarding would have avoided.
    pub(crate) leader_wanted: Notify,
    /// Notified when the leader has opened the instance at this server's request.
    pub(crate) leader_registered: Notify,
    /// Set after an election, to the time until which writes wait for the link to the new leader.
    pub(crate) link_deadline: watch::Sender<Option<Instant>>,
    /// The progress of a large transaction, for the writes that wait for it.
    pub last_step: LastStep,
    hub: Arc<Hub>,
    /// Held during a publish, so that the cache and the hub see the batches in the same order.
    order: Mutex<()>,
}

impl Publisher {
    /// Creates a publisher. The cache, the hub and the size must all be at the same state.
    pub fn new(cache: Arc<Cache>, hub: Arc<Hub>, size: Size) -> Self {
        Self {
            cache,
            rules: RulesCache::default(),
            leases: LeaseCache::default(),
            sessions: SessionCache::default(),
            size,
            clock: Clock::default(),
            lease_clock: LeaseClock::new(clock::now_ms()),
            renewals: Renewals::default(),
            leader_wanted: Notify::new(),
            leader_registered: Notify::new(),
            link_deadline: watch::Sender::new(None),
            last_step: LastStep::default(),
            hub,
            order: Mutex::new(()),
        }
    }

    /// Publishes a batch, unless it or a newer one has already been published.
    pub fn publish(&self, batch: Committed) {
        let _order = self.order.lock();
        self.publish_locked(batch);
    }

    /// Publishes a batch only if `known` is still the latest published state. Returns whether the
    /// batch was published.
    ///
    /// The tailer builds its batch from the changes after `known`. If another task has published
    /// some of those in the meantime, the cache and the watchers would get them twice.
    pub fn publish_after(&self, known: &State, batch: Committed) -> bool {
        let _order = self.order.lock();
        let is_last = self.state() == *known;
        if is_last {
            self.publish_locked(batch);
        }
        is_last
    }

    fn publish_locked(&self, batch: Committed) {
        debug_assert_eq!(
            self.cache.revision(),
            self.state().revision,
            "between batches, the cache must be at the published revision"
        );
        if batch.state.batch.sequence <= self.hub.state().batch.sequence {
            return;
        }

        self.size.note(&batch);
        if batch.state.is_partial() {
            // Keep-alives get no response until the transaction ends.
            self.last_step.record();
        } else {
            self.lease_clock.confirm();
        }

        // Update the cache first, so that a task woken by the new state finds it in the cache.
        let Committed {
            from,
            state,
            changes,
            transitions,
            admission,
            ..
        } = batch;
        self.cache
            .apply(from, state.revision, changes, transitions, admission);
        self.hub.publish(state, batch.commits, batch.missing);
    }

    /// Returns the stamp for this server's batch `sequence`, with the current time on each clock.
    pub fn stamp(&self, sequence: u64, is_leader: bool) -> Stamp {
        let record = WriterRecord {
            sequence,
            written_ms: clock::now_ms(),
            time_ms: self.clock.now_ms(),
            leads: is_leader,
        };
        let lease_ms = self.lease_clock.stamp_ms();
        Stamp { record, lease_ms }
    }

    /// Adjusts the lease clock to the stamp of another server's batch. That must happen before the
    /// batch is published, because its deadlines count from then on.
    pub(crate) fn observe(&self, stamp: &Stamp, job: &Job) {
        let is_follower = !job.leadership.borrow().is_leader;
        let follows_all = job.runs_everywhere || is_follower;
        self.lease_clock
            .observe(stamp, self.state().batch.sequence, follows_all);
    }

    /// Returns whether the instance has any watchers.
    pub fn is_watched(&self) -> bool {
        self.hub.is_watched()
    }

    /// Returns the most memory that the changes or the events of one batch may take.
    pub(crate) fn buffer_bytes(&self) -> usize {
        self.hub.resources().memory.buffer_bytes()
    }

    /// Returns the latest published state.
    pub fn state(&self) -> State {
        self.hub.state()
    }

    /// Subscribes to the latest published state.
    pub fn states(&self) -> watch::Receiver<State> {
        self.hub.states()
    }

    /// Returns the [`Activity`] that pauses a periodic task while a tenant is idle.
    pub(crate) fn activity(&self, job: &Job) -> Activity {
        Activity(job.runs_everywhere.then(|| self.states()))
    }
}
