//! When a server has last seen that other servers, or its cluster, were alive. All times are Unix
//! milliseconds.

use super::LOG;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

/// A running server asks each listed one at least this often.
pub(crate) const CONTACT_TIME: Duration = Duration::from_secs(15);
const CONTACTS_MAX: usize = 64;
/// The backup of an idle cluster writes at least this often.
const BACKUP_INTERVAL_MS: i64 = 75_000;
/// How much later than this server a backup may have seen the quorum for the last time.
const BACKUP_LAG_MS: i64 = 5_000;
/// The file in the log's directory that keeps [`Liveness::served_ms`].
const SERVED: &str = "SERVED";

#[derive(Debug, Clone, Default)]
pub(crate) struct Liveness {
    started_ms: i64,
    /// The last request or response of each member ID.
    contacts: BTreeMap<u64, i64>,
    /// When a quorum last confirmed a linearizable read of this member, or 0.
    pub(crate) served_ms: i64,
    /// The time of the archive's latest state, at which the backup's source had a quorum.
    pub(crate) archived_ms: i64,
}

impl Liveness {
    /// A server that starts may just have missed a request, which counts as one from the ID 0.
    pub(crate) fn new(now_ms: i64) -> Self {
        Self {
            started_ms: now_ms,
            contacts: [(0, now_ms)].into(),
            ..Self::default()
        }
    }

    pub(crate) fn note_contact(&mut self, id: u64, now_ms: i64) {
        if self.contacts(now_ms).len() < CONTACTS_MAX {
            self.contacts.insert(id, now_ms);
        }
    }

    /// Returns the member IDs that have been in contact within [`CONTACT_TIME`].
    pub(crate) fn contacts(&mut self, now_ms: i64) -> Vec<u64> {
        let is_recent = |at: i64| Duration::from_millis(at.abs_diff(now_ms)) < CONTACT_TIME;
        self.contacts.retain(|_, at| is_recent(*at));
        self.contacts.keys().copied().collect()
    }

    /// Returns whether a backup has recently reached a quorum that this server could not reach.
    pub(crate) fn is_archive_written(&self, now_ms: i64) -> bool {
        let cut_off_ms = self
            .started_ms
            .max(self.served_ms)
            .saturating_add(BACKUP_LAG_MS);
        self.archived_ms > cut_off_ms.max(now_ms - BACKUP_INTERVAL_MS)
    }
}

/// Overwrites the file without a sync, so a power loss can leave an earlier time.
pub(crate) fn save_served(directory: &Path, time_ms: i64) -> io::Result<()> {
    let (path, mut options) = (directory.join(LOG).join(SERVED), File::options());
    let mut file = options
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)?;
    file.write_all([time_ms, !time_ms].map(i64::to_be_bytes).as_flattened())
}

/// Returns 0 if the file is missing or corrupt.
pub(crate) fn load_served(directory: &Path) -> i64 {
    let bytes = fs::read(directory.join(LOG).join(SERVED)).unwrap_or_default();
    match bytes.as_chunks().0 {
        [time, check] if time.map(|it| !it) == *check => i64::from_be_bytes(*time),
        _ => 0,
    }
}
