//! What a server with `--cluster-size` reports to its peers, its clients and its metrics.

use super::Raft;
use super::driver::DriverRequest;
use crate::stats::Counter;
use parking_lot::Mutex;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use tokio::sync::oneshot;

/// The state of a server that manages its membership. It outlives each of the server's members.
#[derive(Debug, Default)]
pub(crate) struct Management {
    /// The desired number of members.
    pub(crate) size: AtomicUsize,
    /// A hash of the desired servers.
    pub(crate) desired: AtomicU64,
    /// How often the server has restored a backup archive.
    pub(crate) restores: Counter,
    /// Why the server is not in a cluster with a quorum, and what an operator can do.
    pub(crate) problem: Mutex<Option<String>>,
}

impl Raft {
    /// Records that the server manages its membership.
    pub(crate) fn set_management(&self, management: Arc<Management>) {
        self.driver.status.management.get_or_init(|| management);
    }

    /// Returns `None` unless the server manages its membership.
    pub(crate) fn management(&self) -> Option<&Management> {
        self.driver.status.management.get().map(Arc::as_ref)
    }

    /// Returns whether this member is a voter that knows a leader. A learner never starts an
    /// election, so it still names a leader that is gone.
    pub(crate) fn has_current_leader(&self) -> bool {
        let is_voter = self
            .driver
            .members
            .borrow()
            .voters()
            .any(|it| it.id == self.id);
        is_voter && self.driver.leadership.borrow().is_known()
    }

    /// Returns the data directory.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the term and the index of the log's last entry, or the reason why the member has
    /// stopped.
    pub(crate) async fn last_entry(&self) -> Result<(u64, u64), Arc<str>> {
        let (reply, response) = oneshot::channel();
        self.call_driver(DriverRequest::LastEntry(reply), response)
            .await
    }
}
