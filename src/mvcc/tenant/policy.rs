//! The differences between a tenant's instance and the server's own.
//!
//! A tenant is one of many untrusted users of a server, and its instance opens and closes on demand.
//! The parts of an instance get what follows from that as values.

use crate::memory::Memory;
use crate::store::Store;
use tokio::sync::Semaphore;

/// Maximum number of concurrent snapshots per server.
pub(crate) const SERVER_SNAPSHOTS_MAX: usize = 8;
/// Memory limit for one tenant's watch streams and watchers: about 250,000 watchers with short
/// keys.
pub(crate) const TENANT_WATCH_BYTES: usize = 256 << 20;
/// The batch size of a tenant in a store with one log. It is small because the writes of all other
/// tenants wait for its batch.
const TENANT_BATCH_BYTES: usize = 256 << 10;

/// What an instance may use and do.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Policy {
    /// Maximum size of a batch, or `usize::MAX` if only the sequencer's own limits apply.
    pub(crate) batch_bytes_max: usize,
    /// Memory limit for watch streams and watchers.
    pub(crate) watch_bytes_max: usize,
    /// Maximum number of concurrent snapshots, so that one instance cannot use all of the server's
    /// permits.
    pub(crate) snapshots_max: usize,

    /// The samples by which periodic compaction finds the age of revisions.
    pub(crate) sampling: Sampling,
    /// Whether garbage collection also removes the keys of deleted instances from the store.
    pub(crate) sweeps_store: bool,
    /// Whether lease expiry logs an outage of the store. One instance does that for the server.
    pub(crate) logs_outages: bool,
    /// Whether a new leader records the lease clock at short intervals at first. Instances that open
    /// together in large numbers do not, because they would all write at once.
    pub(crate) checkpoints_early: bool,
    /// Whether the NOSPACE alarm ends by itself once there is room.
    pub(crate) alarm_ends_by_itself: bool,

    /// Whether clients may change server-wide state.
    pub(crate) manages_server: bool,
    /// Whether clients see what all instances share: the size of the store, the free disk space and
    /// the indexes of the Raft log.
    pub(crate) shows_store: bool,
    /// Whether clients may send a hash in place of a password. A high bcrypt cost can take hours to
    /// verify.
    pub(crate) accepts_password_hashes: bool,
    /// Whether users and roles can grow only within the quota. etcd adds them to a full keyspace.
    pub(crate) limits_auth_growth: bool,
}

/// Which samples of the revision periodic compaction uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sampling {
    /// Only those since the instance was opened, because the clock may have been different before.
    SinceOpen,
    /// Those of earlier opens too, because the instance may never stay open on one server for the
    /// whole retention period.
    AcrossOpens,
}

impl Policy {
    /// The policy of the server's own instance.
    pub(crate) const OWN: Self = Self {
        batch_bytes_max: usize::MAX,
        watch_bytes_max: Semaphore::MAX_PERMITS,
        snapshots_max: SERVER_SNAPSHOTS_MAX / 2,
        sampling: Sampling::SinceOpen,
        sweeps_store: true,
        logs_outages: true,
        checkpoints_early: true,
        alarm_ends_by_itself: false,
        manages_server: true,
        shows_store: true,
        accepts_password_hashes: true,
        limits_auth_growth: false,
    };

    /// Returns the policy of a tenant in `store`. It gets at most a quarter of what tenants share.
    pub(crate) fn of_tenant(store: &Store, memory: &Memory) -> Self {
        let batch_bytes_max = if store.is_partitioned() {
            usize::MAX
        } else {
            TENANT_BATCH_BYTES
        };
        Self {
            batch_bytes_max,
            watch_bytes_max: TENANT_WATCH_BYTES.min(memory.pool_bytes() / 4),
            snapshots_max: SERVER_SNAPSHOTS_MAX / 4,
            sampling: Sampling::AcrossOpens,
            sweeps_store: false,
            logs_outages: false,
            checkpoints_early: false,
            alarm_ends_by_itself: true,
            manages_server: false,
            shows_store: false,
            accepts_password_hashes: false,
            limits_auth_growth: true,
        }
    }
}
