//! The limit on the open connections of a set of ports.

use crate::memory::{Memory, Share};
use crate::stats::{Counter, Throttle};
use futures_util::future::select_all;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

/// How long the first connection beyond the limit waits for another one to close. A burst of short
/// connections is therefore served, whereas clients of a full server soon try another one.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// The permits for the connections of a set of ports.
#[derive(Debug)]
pub(crate) struct ConnectionLimit {
    /// The permits of these ports, followed by those that they share with other ports.
    permits: Vec<Arc<Semaphore>>,
    max: usize,
    /// The memory without which these ports take no connections.
    memory: Option<Arc<Memory>>,
    /// Whether the last connection was refused.
    is_full: AtomicBool,
    refused: Arc<Counter>,
    warning: Throttle,
}

impl From<usize> for ConnectionLimit {
    fn from(max: usize) -> Self {
        Self::new(max, &Arc::default())
    }
}

impl ConnectionLimit {
    /// Creates a limit of `max` connections that counts its refusals in `refused`.
    pub(crate) fn new(max: usize, refused: &Arc<Counter>) -> Self {
        let max = max.min(Semaphore::MAX_PERMITS);
        Self {
            permits: vec![Arc::new(Semaphore::new(max))],
            max,
            memory: None,
            is_full: AtomicBool::new(false),
            refused: refused.clone(),
            warning: Throttle::default(),
        }
    }

    /// Closes new connections while `memory` is exhausted.
    pub(crate) fn within(mut self, memory: &Arc<Memory>) -> Self {
        self.memory = Some(memory.clone());
        self
    }

    /// Lets these ports also use the free permits of `other`.
    pub(crate) fn borrowing_from(mut self, other: &Self) -> Self {
        self.permits.extend_from_slice(&other.permits);
        self.max += other.max;
        self
    }

    /// Returns the highest number of connections.
    pub(crate) fn max(&self) -> usize {
        self.max
    }

    /// Returns the counter of refused connections.
    pub(crate) fn refused(&self) -> &Arc<Counter> {
        &self.refused
    }

    /// Returns the permit for a new connection to `url`, or `None` if the caller must close it.
    pub(super) async fn admit(&self, url: impl FnOnce() -> String) -> Option<OwnedSemaphorePermit> {
        if let Some(memory) = self.memory.as_ref().filter(|memory| memory.is_exhausted()) {
            // `reject` counts the refusal and logs its reason.
            memory.reject(Share::Calls);
            self.refused.add(1);
            return None;
        }

        let permits = || self.permits.iter().cloned();
        // Only the first connection beyond the limit waits. This runs in the accept loop, so if
        // each one waited, the clients behind it would hang in the backlog instead of failing over.
        let mut permit = permits().find_map(|semaphore| semaphore.try_acquire_owned().ok());
        if permit.is_none() && !self.is_full.load(Relaxed) {
            let freed = select_all(permits().map(|semaphore| Box::pin(semaphore.acquire_owned())));
            let freed = timeout(WAIT_MAX, freed).await.ok();
            permit = freed.and_then(|(acquired, ..)| acquired.ok());
        }

        self.is_full.store(permit.is_none(), Relaxed);
        if permit.is_none() {
            self.refused.add(1);
            if self.warning.is_due() {
                tracing::warn!(
                    url = url(),
                    limit = self.max,
                    "closing new connections because this port is at its connection limit; raise \
                     the limit on open files (ulimit -n, or LimitNOFILE in systemd), or look for a \
                     client that leaks connections"
                );
            }
        }
        permit
    }
}
