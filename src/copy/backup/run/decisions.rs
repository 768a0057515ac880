//! Decides when a backup writes a segment, stores a base, prunes, merges or gives up, without I/O.

use super::IDLE_INTERVAL;
use super::pending::Pending;
use super::writer::Progress;
use crate::copy::backup::error::{BackupError, Kind};
use crate::copy::backup::{Time, merge};
use std::time::Duration;

/// A segment is written early once its records have this size.
const SEGMENT_BYTES: usize = 4 << 20;

/// Returns whether `error` ends the backup. Once the backup has reached both the source and the
/// store, it retries after every error except wrong usage and expired credentials in its variables.
pub(super) fn is_fatal(error: &BackupError, has_started: bool, is_stopping: bool) -> bool {
    let is_permanent = match &error.kind {
        Kind::Usage => true,
        Kind::Archive(error) => error.needs_restart(),
        Kind::Break(_) | Kind::Other => false,
    };
    is_permanent || !has_started || is_stopping
}

/// Returns whether an error in the backup of one group ends the backup of the whole service.
///
/// Wrong usage does so only at the start. Later it means that another cluster is at the group's
/// URLs, which the master may be about to accept.
pub(super) fn ends_all_groups(error: &BackupError, has_started: bool) -> bool {
    match &error.kind {
        Kind::Usage => !has_started,
        Kind::Archive(error) => error.needs_restart(),
        Kind::Break(_) | Kind::Other => false,
    }
}

/// Returns how long after the previous segment the next one is due. `had_news` says whether the
/// previous one had records. Then one more follows even if nothing is pending, because the time of
/// the last change may not have been known yet.
pub(super) fn segment_delay(pending: &Pending, had_news: bool, interval: Duration) -> Duration {
    if pending.records.len() >= SEGMENT_BYTES {
        Duration::ZERO
    } else if had_news || !pending.records.is_empty() || pending.base.is_some() {
        interval
    } else {
        interval.max(IDLE_INTERVAL)
    }
}

/// Returns the time until the next base is due.
pub(super) fn base_delay(progress: &Progress, base_interval: Duration, now: Time) -> Duration {
    let Progress { base, last, .. } = progress;
    let is_log_too_long =
        last.logged_bytes > base.logged_bytes.saturating_add(base.log_bytes_max());
    if is_log_too_long {
        return Duration::ZERO;
    }
    base_interval.saturating_sub(now.since(base.time))
}

/// The newest base and the last segment when the previous round of pruning and merging began.
#[derive(Default)]
pub(super) struct Tidied {
    pub(super) base: String,
    pub(super) segment: u64,
}

impl Tidied {
    pub(super) fn needs_pruning(&self, progress: &Progress) -> bool {
        progress.base.object != self.base
    }

    /// Returns whether there is a new base, or enough new segments to look for merges again.
    pub(super) fn needs_merging(&self, progress: &Progress) -> bool {
        let due = self.segment + merge::SEGMENTS_MAX / 4;
        self.needs_pruning(progress) || progress.last.number >= due
    }
}
