//! A point-in-time view of an instance, for metrics.

use super::{Inner, Instance};
use crate::mvcc::cache::Coverage;
use crate::mvcc::keyspace::State;
use crate::mvcc::stats::Stats;
use crate::mvcc::watch::WatcherCounts;
use crate::pb::etcdserverpb::DowngradeInfo;
use crate::stats::Distribution;
use crate::store::{Leadership, Usage};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How long to wait for the store when collecting metrics.
const STORE_TIMEOUT: Duration = Duration::from_secs(1);

/// The gauges of an instance at one point in time.
#[derive(Debug, Clone)]
pub struct Observation {
    /// A durable state that is at least as new as any response of this server.
    pub state: State,
    /// The current leader and term.
    pub leadership: Leadership,
    /// Storage in use, if the store reported it in time.
    pub usage: Option<Usage>,
    /// Maximum size in bytes, if there is a limit.
    pub quota_bytes: Option<u64>,
    /// Disk write latency in nanoseconds, if the store uses a local disk.
    pub disk_times: Option<Distribution>,
    /// Latency of commits to the state files in nanoseconds, if the store has such files.
    pub commit_times: Option<Distribution>,
    /// Number of live keys, if known.
    pub keys: Option<usize>,
    /// What the cache holds.
    pub coverage: Coverage,
    /// Numbers of watch streams and watchers.
    pub audience: WatcherCounts,
    /// Number of queued requests.
    pub waiting: usize,
    /// Number of requests that are queued or being processed.
    pub pending: usize,
    /// Total size of the requests that are waiting for a response.
    pub pending_bytes: usize,
}

impl Instance {
    /// Returns the statistics since this server opened the instance.
    pub fn stats(&self) -> &Stats {
        &self.inner.stats
    }

    /// Returns the number of live keys, if known.
    pub fn keys(&self) -> Option<usize> {
        self.inner.publisher.cache.total().1
    }

    /// Returns the downgrade status, or "no downgrade" if the store fails or does not respond in
    /// time.
    pub async fn downgrade_or_default(&self) -> DowngradeInfo {
        let result = tokio::time::timeout(STORE_TIMEOUT, self.downgrade()).await;
        result.ok().and_then(Result::ok).unwrap_or_default()
    }

    /// Collects the instance's gauges.
    pub async fn observe(&self) -> Observation {
        let Inner {
            store,
            layout,
            publisher,
            hub,
            sequencer,
            stats,
            ..
        } = &*self.inner;

        let usage = tokio::time::timeout(STORE_TIMEOUT, store.usage(layout.prefix()));
        let watchers = tokio::time::timeout(2 * STORE_TIMEOUT, hub.watcher_counts());
        let (usage, watchers) = tokio::join!(usage, watchers);
        let usage = usage.ok().and_then(Result::ok);

        let waiting = sequencer.waiting();
        Observation {
            state: self.state(),
            leadership: *self.inner.leadership.borrow(),
            quota_bytes: usage.and_then(|usage| self.effective_quota(usage.allocated_bytes)),
            usage,
            disk_times: store.disk_times(),
            commit_times: store.commit_times(),
            keys: self.keys(),
            coverage: publisher.cache.coverage(),
            audience: watchers.unwrap_or_default(),
            waiting,
            pending: waiting + stats.at_work(),
            pending_bytes: sequencer.waiting_bytes(),
        }
    }
}

/// Counts leader changes until the store is dropped.
pub(super) async fn count_leaders(mut leadership: watch::Receiver<Leadership>, stats: Arc<Stats>) {
    let mut last_leader = None;
    loop {
        let current = *leadership.borrow_and_update();
        let leader = current.is_known().then_some(current.leader);
        if leader != last_leader && leader.is_some() {
            stats.leader_changes.add(1);
        }
        last_leader = leader;
        if leadership.changed().await.is_err() {
            return;
        }
    }
}
