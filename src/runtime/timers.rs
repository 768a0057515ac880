//! The long intervals and timeouts of a server, which tests can shorten.
//!
//! The undocumented variables `KVTOOL_TEST_PAUSE_DIVISOR` and `KVTOOL_TEST_TIMEOUT_DIVISOR` divide
//! the timers of each kind, and `KVTOOL_TEST_REQUEST_FACTOR` multiplies the request timeout.
//!
//! A timer that no test has to wait for stays beside its code, and so does one on which data or a
//! promise to clients depends, such as the grace periods of leases.

use Timer::{Pause, Timeout};
use std::num::NonZeroU8;
use std::sync::LazyLock;
use std::time::Duration;

/// How long a member must be connected before it counts as healthy. Same as in etcd.
pub(crate) const MEMBER_HEALTHY_AFTER: Timer = Pause(5);
/// How often a store looks for space to reclaim that was not announced.
pub(crate) const RECLAIM_INTERVAL: Timer = Pause(10);
/// The longest pause between two measurements of that space.
pub(crate) const MEASUREMENT_PAUSE_MAX: Timer = Pause(45);
/// The minimum interval between two rounds of merges that free it, unless the disk is nearly full.
pub(crate) const SHRINK_INTERVAL: Timer = Pause(60);
/// How long a long lease stays in memory without a renewal. Many leases are never renewed, and only
/// a written deadline keeps the remaining time across a failover.
pub(crate) const LEASE_IN_MEMORY: Timer = Pause(10);
/// Interval between checks whether a tenant with the NOSPACE alarm has space again.
pub(crate) const DISARM_INTERVAL: Timer = Pause(2);
/// How often a backup or a migration checks the health of its source.
pub(crate) const SOURCE_CHECK_INTERVAL: Timer = Pause(5);
/// The shortest pause after a standby's new copy has failed. The source pays for each attempt.
pub(crate) const RESYNC_PAUSE: Timer = Pause(5);
/// The pause after a backup's snapshot has failed. The source pays for each attempt.
pub(crate) const BACKUP_SNAPSHOT_PAUSE: Timer = Pause(10);
/// How often a group of the sharded service is cleaned while the configuration stays the same.
pub(crate) const SHARD_CLEANUP_INTERVAL: Timer = Pause(30);
/// The pause between two health checks of the sharded service, for its metrics.
pub(crate) const SHARD_HEALTH_INTERVAL: Timer = Pause(10);
/// The pause before a gateway or node first measures the sizes of groups, for its metrics.
pub(crate) const SHARD_FIRST_MEASUREMENT: Timer = Pause(30);
/// How long FoundationDB's status is reused, for which the cluster controller asks every process.
pub(crate) const FDB_STATUS_INTERVAL: Timer = Pause(5);
/// The pause between two surveys while a managed cluster is as desired.
pub(crate) const SURVEY_INTERVAL: Timer = Pause(5);
/// The pause after `--restore-from` has failed.
pub(crate) const RESTORE_PAUSE: Timer = Pause(10);

/// The time after which a standby's unfinished switch is aborted.
pub(crate) const SWITCH_TIMEOUT: Timer = Timeout(20);
/// How long a read or a write may take before the disk counts as hung.
pub(crate) const DISK_HUNG_AFTER: Timer = Timeout(10);
/// The time without any progress after which a proxy counts as cut off. It covers an election on
/// each side.
pub(crate) const STANDBY_STALLED_AFTER: Timer = Timeout(10);

/// Returns the shortest request timeout, which is etcd's with its default election timeout.
pub(crate) fn request_timeout_min() -> Duration {
    Duration::from_secs(7) * factor("KVTOOL_TEST_REQUEST_FACTOR")
}

/// A time in seconds.
#[derive(Clone, Copy)]
pub(crate) enum Timer {
    /// The server waits for this long before it acts. A shorter time is right on any machine.
    Pause(u64),
    /// The server gives up after this long. A shorter time suits only a test that waits for that.
    Timeout(u64),
}

impl Timer {
    /// Returns the time that applies to this process.
    pub(crate) fn get(self) -> Duration {
        static PAUSES: LazyLock<u32> = LazyLock::new(|| factor("KVTOOL_TEST_PAUSE_DIVISOR"));
        static TIMEOUTS: LazyLock<u32> = LazyLock::new(|| factor("KVTOOL_TEST_TIMEOUT_DIVISOR"));
        match self {
            Pause(seconds) => Duration::from_secs(seconds) / *PAUSES,
            Timeout(seconds) => Duration::from_secs(seconds) / *TIMEOUTS,
        }
    }
}

/// Returns the number in `variable`, or else 1. It is at most 5, so that a server with a leftover
/// variable still works.
fn factor(variable: &str) -> u32 {
    let text = std::env::var(variable).unwrap_or_default();
    let factor = text.parse().map_or(1, NonZeroU8::get).min(5);
    if factor > 1 {
        tracing::info!("{variable} changes the timers; it is meant only for tests");
    }
    factor.into()
}
