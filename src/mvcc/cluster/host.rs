//! What the tenants of a server take from the server's own instance, so that an idle tenant does no
//! work in the store: the election, the member list and the check that the store is available.
//! The tenants also send their commits together.

use super::pacer::Pacer;
use crate::error::Result;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::stats::Stats;
use crate::store::{Consistency, Leadership, Store};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore, watch};
use tokio::time::Instant;

/// How long the result of a check serves all tenants.
const CHECK_TTL: Duration = Duration::from_millis(250);

/// The server's own instance, as its tenants see it.
#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) member_id: u64,
    pub(crate) leadership: watch::Receiver<Leadership>,
    /// The layout whose registry lists the servers.
    pub(crate) layout: Layout,
    /// The permits for the operators' snapshots of any instance.
    pub(crate) snapshots: Arc<Semaphore>,
    /// Counts the batches and the forwarded writes of all instances.
    pub(crate) stats: Arc<Stats>,
    pub(crate) pacer: parking_lot::Mutex<Pacer>,
    /// The time and the result of the last availability check.
    checked: Mutex<Option<(Instant, Result<()>)>>,
}

impl Host {
    pub(crate) fn new(
        member_id: u64,
        leadership: watch::Receiver<Leadership>,
        layout: Layout,
        snapshots: Arc<Semaphore>,
        stats: Arc<Stats>,
    ) -> Self {
        Self {
            member_id,
            leadership,
            layout,
            snapshots,
            pacer: parking_lot::Mutex::default(),
            stats,
            checked: Mutex::default(),
        }
    }

    /// Checks that a linearizable read of the store succeeds. A recent result is reused.
    pub(crate) async fn check_available(&self, store: &Store) -> Result<()> {
        let mut checked = self.checked.lock().await;
        if let Some((checked_at, result)) = &*checked
            && checked_at.elapsed() < CHECK_TTL
        {
            return result.clone();
        }

        let state = self.layout.state();
        let read = store.view_and_get(&state, Consistency::Linearizable).await;
        let result = read.map(drop).map_err(Into::into);
        *checked = Some((Instant::now(), result.clone()));
        result
    }
}
