//! When a server has last seen that other servers, or its cluster, were alive. All times are Unix
//! milliseconds.

use crate::store::raft::LOG;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

/// A running server contacts each listed server at least this often.
pub(crate) const CONTACT_TIME: Duration = Duration::from_secs(15);
/// A quorum that is back within this time has only held an election.
const ELECTION_MS: i64 = 10_000;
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
    /// Since when a quorum has confirmed this member's reads without an outage.
    quorum_since_ms: i64,
    /// When a quorum has last confirmed a read of this member.
    last_quorum_ms: i64,
    /// When the member last had a quorum that [counts as serving](Self::note_quorum), or 0.
    pub(crate) served_ms: i64,
    /// The time of the archive's latest state, at which the backup's source had a quorum.
    pub(crate) archived_ms: i64,
}

impl Liveness {
    /// A server that starts may just have missed a request, so its start counts as a contact with
    /// the member ID 0.
    pub(crate) fn new(now_ms: i64) -> Self {
        Self {
            started_ms: now_ms,
            contacts: [(0, now_ms)].into(),
            ..Self::default()
        }
    }

    /// Records that a quorum has confirmed a read.
    ///
    /// During an outage, an operator may have forced one member into a new cluster. When the old
    /// quorum returns, it works until it meets that member, which can take [`CONTACT_TIME`]. After
    /// an outage, a quorum therefore counts as serving only once it has lasted that long.
    pub(crate) fn note_quorum(&mut self, now_ms: i64) {
        let is_recent = |at_ms: i64| now_ms - at_ms < ELECTION_MS;
        if !is_recent(self.last_quorum_ms) {
            self.quorum_since_ms = now_ms;
        }
        self.last_quorum_ms = now_ms;

        let has_lasted = now_ms - self.quorum_since_ms >= CONTACT_TIME.as_millis() as i64;
        if self.served_ms == 0 || is_recent(self.served_ms) || has_lasted {
            self.served_ms = now_ms;
        }
    }

    pub(crate) fn note_contact(&mut self, id: u64, now_ms: i64) {
        if self.contacts(now_ms).len() < CONTACTS_MAX {
            self.contacts.insert(id, now_ms);
        }
    }

    /// Returns the member IDs that have been in contact within [`CONTACT_TIME`], and forgets the
    /// others.
    pub(crate) fn contacts(&mut self, now_ms: i64) -> Vec<u64> {
        let is_recent = |at: i64| Duration::from_millis(at.abs_diff(now_ms)) < CONTACT_TIME;
        self.contacts.retain(|_, at| is_recent(*at));
        self.contacts.keys().copied().collect()
    }

    /// Returns whether a backup has recently reached a quorum that this server could not reach.
    pub(crate) fn is_archive_written(&self, now_ms: i64) -> bool {
        let cut_off_ms = self
            .started_ms
            .max(self.last_quorum_ms)
            .saturating_add(BACKUP_LAG_MS);
        self.archived_ms > cut_off_ms.max(now_ms - BACKUP_INTERVAL_MS)
    }
}

/// Overwrites the file without a sync, so a power loss can leave an earlier time.
pub(crate) fn save_served(directory: &Path, time_ms: i64) -> io::Result<()> {
    let path = directory.join(LOG).join(SERVED);
    let mut file = File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)?;
    // The file holds the time and its bitwise complement, which serves as a checksum.
    file.write_all([time_ms, !time_ms].map(i64::to_be_bytes).as_flattened())
}

/// Returns 0 if the file is missing or corrupt.
pub(crate) fn load_served(directory: &Path) -> i64 {
    let bytes = fs::read(directory.join(LOG).join(SERVED)).unwrap_or_default();
    match bytes.as_chunks().0 {
        [time, complement] if time.map(|byte| !byte) == *complement => i64::from_be_bytes(*time),
        _ => 0,
    }
}
