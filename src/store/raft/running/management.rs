//! What a server with `--cluster-size` reports to its peers, its clients and its metrics.

use super::driver::DriverRequest;
use super::liveness::Liveness;
use crate::advice::Explanation;
use crate::stats::Counter;
use crate::store::StoreError;
use crate::store::raft::{Facts, Generation, Raft};
use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use tokio::sync::oneshot;

/// The most earlier stores that a status names.
const NAMED_MAX: usize = 8;
const NEARLY_FULL: &str = "the disk is nearly full, so this member leaves the leadership to any \
    member with more space: free some space, or enlarge the disk";
const NO_SYNCS: &str = "--unsafe-no-fsync is set, so a power loss or a crash of the machine can \
    lose acknowledged writes or corrupt the data directory: use it only for tests";

/// The state of a server that manages its membership. It outlives each of the server's members.
#[derive(Debug, Default)]
pub(crate) struct Management {
    /// The desired number of members.
    pub(crate) size: AtomicUsize,
    /// A hash of the desired servers.
    pub(crate) desired: AtomicU64,
    /// How often the server has restored a backup archive.
    pub(crate) restores: Counter,
    /// The peer URLs under which this server is listed.
    pub(crate) urls: Vec<String>,
    /// A hash of the first listed server's peer URLs, which tells a cluster from its copies.
    pub(crate) site: u64,
    /// Why the server is not in a cluster with a quorum, and what an operator can do.
    pub(crate) problem: Mutex<Option<Explanation>>,
    /// Why a cluster that has a leader still differs from the desired one, once that has outlasted
    /// a grace period. The period is longer while a server joins.
    pub(crate) shortfall: Mutex<Option<String>>,
    /// Why the last Raft snapshot has not fit on this server's disk.
    pub(crate) no_space: Mutex<Option<String>>,
    /// Why `--restore-from` would not bring this cluster back.
    pub(crate) archive: Mutex<Option<String>>,
    /// The earlier stores in the data directory that may have writes which the cluster lacks.
    pub(crate) replaced: Mutex<Vec<PathBuf>>,
    /// The term and the index of the newest entry that another server has reported as committed.
    pub(crate) committed_elsewhere: Mutex<(u64, u64)>,
    /// The members to which this one can send, including itself.
    pub(crate) connected: Mutex<Vec<u64>>,
    pub(crate) liveness: Mutex<Liveness>,
    /// The revision of the server's own instance at its last quorum. A standby has none.
    pub(crate) revision: Mutex<Option<i64>>,
    /// Whether the server has got a signal, and waits until the cluster can spare it.
    pub(crate) is_stopping: AtomicBool,
    /// Whether it may exit at any moment, so that no other server can count on it.
    pub(crate) is_leaving: AtomicBool,
    /// Whether this leader may remove a member at any moment. It then reports that it is leaving, so
    /// that a server that wants to stop counts on one member fewer.
    pub(crate) is_removing: AtomicBool,
}

/// What a member reports to `kvtool status` and `kvtool backup`, in a header of its status.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Summary {
    #[prost(message, required, tag = "1")]
    pub(crate) generation: Generation,
    /// [`Management::site`], or 0 without `--cluster-size`.
    #[prost(fixed64, tag = "2")]
    pub(crate) site: u64,
    /// What the operator should correct although the cluster is healthy.
    #[prost(string, repeated, tag = "3")]
    pub(crate) warnings: Vec<String>,
}

impl Summary {
    /// The header of the response. A request asks for it with the same header.
    pub(crate) const HEADER: &str = "kvtool-summary-bin";
}

impl Management {
    /// Returns the hash of the desired servers.
    pub(crate) fn desired_hash(&self) -> u64 {
        self.desired.load(Ordering::Relaxed)
    }

    fn warnings(&self) -> Vec<String> {
        let archive = self.archive.lock().clone();
        let replaced = self.replaced.lock().clone();
        let replaced = replaced.iter().map(|store| {
            format!(
                "{} may have writes that the cluster lacks: read them with `kvtool dump \
                 --data-dir`, and then move that directory, which may be their only copy, out of \
                 the data directory",
                store.display()
            )
        });
        archive
            .into_iter()
            .chain(replaced.take(NAMED_MAX))
            .collect()
    }
}

/// Returns the warning of a member whose disk is slow, in a cluster of this many voters.
fn slow_disk(voters: usize) -> String {
    let reserve = match voters.saturating_sub(crate::store::raft::quorum(voters)) {
        0 => "all writes wait for it",
        1 => "the cluster has no reserve: if another member fails, all writes wait for this disk",
        _ => "the cluster tolerates one failure fewer",
    };
    format!("this member's disk is slow or has stalled, and {reserve}; check or replace the disk")
}

impl Raft {
    /// Acknowledges entries from now on without a sync of the log.
    pub(crate) fn skip_syncs(&self) {
        tracing::warn!("{NO_SYNCS}");
        self.driver
            .status
            .skips_syncs
            .store(true, Ordering::Relaxed);
    }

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
            .any(|voter| voter.id == self.id);
        is_voter && self.driver.leadership.borrow().is_known()
    }

    /// Returns the data directory.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns what the member knows about its cluster and its log, or the reason why it has stopped.
    pub(crate) async fn facts(&self) -> Result<Facts, StoreError> {
        let (reply, response) = oneshot::channel();
        self.call_driver(DriverRequest::Facts(reply), response)
            .await
    }

    /// Returns `None` while the member has no state.
    pub(crate) fn generation(&self) -> Option<Generation> {
        self.driver.status.generation.lock().clone()
    }

    /// Returns `None` while the member has no state.
    pub(crate) fn summary(&self) -> Option<Summary> {
        let management = self.management();
        let mut warnings = management.map(Management::warnings).unwrap_or_default();
        if self.driver.status.skips_syncs.load(Ordering::Relaxed) {
            warnings.push(NO_SYNCS.to_owned());
        }
        if self.is_disk_full() {
            warnings.push(NEARLY_FULL.to_owned());
        }
        if self.is_disk_slow() {
            warnings.push(slow_disk(self.driver.members.borrow().voters().count()));
        }

        Some(Summary {
            generation: self.generation()?,
            site: management.map_or(0, |management| management.site),
            warnings,
        })
    }
}
