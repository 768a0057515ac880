//! What all instances of a server share.

use super::cache::Caches;
use super::cluster::host::Host;
use super::offload::Threads;
use crate::logs::line_queue::LineQueue;
use crate::memory::Memory;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

/// The resources of a server. The default has no limit, no threads of its own and no audit log.
#[derive(Debug, Clone)]
pub(crate) struct Resources {
    /// The memory for clients.
    pub(crate) memory: Arc<Memory>,
    /// The key caches of the instances.
    pub(crate) caches: Arc<Caches>,
    /// What the instances keep for watchers that are slightly behind.
    pub(crate) recent: Arc<RecentCommits>,
    /// The threads for lists, hashes, snapshots and catch-up reads. They have a lower priority.
    pub(crate) long: Threads,
    /// The threads for short reads that may wait for a local disk, and for background jobs that must
    /// keep up with the writes.
    pub(crate) disk: Threads,
    /// The log of `--audit-log`.
    pub(crate) audit_log: Option<Arc<LineQueue>>,
    /// The value of `--compress-values`.
    pub(crate) compresses: bool,
    /// The value of `--watch-extra-progress-interval`.
    pub(crate) extra_progress_interval: Duration,
    /// The server's own instance, in the resources of a tenant.
    pub(crate) host: Option<Arc<Host>>,
}

/// The size of the recent commits of all watch hubs, and the number of those hubs.
#[derive(Debug, Default)]
pub(crate) struct RecentCommits {
    pub(crate) bytes: AtomicUsize,
    pub(crate) hubs: AtomicUsize,
}

impl Default for Resources {
    fn default() -> Self {
        Self {
            memory: Memory::unlimited(),
            caches: Arc::default(),
            recent: Arc::default(),
            long: Threads::default(),
            disk: Threads::default(),
            audit_log: None,
            compresses: true,
            extra_progress_interval: Duration::from_millis(5),
            host: None,
        }
    }
}
