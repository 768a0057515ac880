//! The read interface of the Raft log.

use crate::store::StoreError;
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Storage, StorageError};
use std::error::Error;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The most messages of one `Ready` whose entries are read from the disk.
///
/// A follower that catches up needs entries that are no longer in memory, and each of its responses
/// asks for more. The leader sends no heartbeat while it reads them, so without a limit the other
/// followers could start an election.
const DISK_READS_MAX: usize = 2;

/// The log could not be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read the Raft log: {0}")]
pub struct LogError(pub Box<dyn Error + Send + Sync>);

/// The cause of a [`LogError`] that the log has recorded. The driver then stops the member before it
/// sends or writes anything else.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(in crate::store::raft) struct Recorded(pub(in crate::store::raft) StoreError);

/// Read access to a Raft log. An entry is visible as soon as it is written, even if it is not yet
/// durable.
pub trait Log {
    /// Returns the compaction point: the index and term of the last compacted entry.
    fn cut(&self) -> (u64, u64);

    /// Returns the index of the last entry, or that of [`cut`](Self::cut) if the log is empty.
    fn last_index(&self) -> u64;

    /// Returns the term of an entry after the compaction point.
    ///
    /// # Errors
    ///
    /// Fails if the entry is missing or cannot be read.
    fn term(&self, index: u64) -> Result<u64, LogError>;

    /// Returns the entries in `[low, high)`, which must lie after the compaction point. The result
    /// is limited to `bytes_max` bytes but has at least one entry.
    ///
    /// # Errors
    ///
    /// Fails if the entries cannot be read.
    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, LogError>;

    /// Returns whether an entry is in the small in-memory cache of the log tail.
    fn is_recent(&self, index: u64) -> bool;
}

/// The applied position of a state machine: its last applied entry and the membership at that
/// entry.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Point {
    /// The entry's index.
    pub index: u64,
    /// Its term.
    pub term: u64,
    /// The cluster membership.
    pub members: ConfState,
}

/// Adapts a log to raft-rs's [`Storage`] trait.
pub(in crate::store::raft) struct LogStorage<L> {
    pub(in crate::store::raft) log: L,
    /// The applied position of the state machine.
    pub(in crate::store::raft) point: Point,
    /// The hard state that was on disk at startup.
    pub(in crate::store::raft) first_hard_state: HardState,
    /// The messages since the last `Ready` whose entries were not in memory.
    pub(in crate::store::raft) disk_reads: AtomicUsize,
}

/// Converts a read error for raft-rs.
fn failed(error: LogError) -> raft::Error {
    // A recorded failure is about to stop the member in an orderly way. It is reported as
    // `Compacted`, because raft-rs panics on any other error, even if it only wants to send an
    // entry to a follower.
    if error.0.is::<Recorded>() {
        return raft::Error::Store(StorageError::Compacted);
    }
    raft::Error::Store(StorageError::Other(error.0))
}

impl<L: Log> Storage for LogStorage<L> {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState {
            hard_state: self.first_hard_state.clone(),
            conf_state: self.point.members.clone(),
        })
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        bytes_max: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.log.cut().0 {
            return Err(raft::Error::Store(StorageError::Compacted));
        }

        // If raft-rs can retry later, limit how many reads go to the disk. See `DISK_READS_MAX`.
        if context.can_async()
            && !self.log.is_recent(low)
            && self.disk_reads.fetch_add(1, Ordering::Relaxed) >= DISK_READS_MAX
        {
            return Err(raft::Error::Store(StorageError::LogTemporarilyUnavailable));
        }

        let bytes_max = bytes_max.into().unwrap_or(u64::MAX);
        self.log.entries(low, high, bytes_max).map_err(failed)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let (cut, cut_term) = self.log.cut();
        if index < cut {
            return Err(raft::Error::Store(StorageError::Compacted));
        }
        if index == cut {
            return Ok(cut_term);
        }
        if index > self.log.last_index() {
            return Err(raft::Error::Store(StorageError::Unavailable));
        }
        self.log.term(index).map_err(failed)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.log.cut().0 + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.log.last_index())
    }

    /// Returns only the snapshot metadata. The driver attaches the data when it sends the message.
    fn snapshot(&self, request_index: u64, _: u64) -> raft::Result<Snapshot> {
        if self.point.index == 0 || self.point.index < request_index {
            return Err(raft::Error::Store(
                StorageError::SnapshotTemporarilyUnavailable,
            ));
        }
        Ok(self.point.snapshot())
    }
}

/// How the log and the state found on disk relate to each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fit {
    /// The applied position matches an entry of the log.
    Whole,
    /// A snapshot was installed, but the log was not reset yet. The log must restart at the applied
    /// position.
    LogBehind,
    /// The log starts after the applied position, so the log or the state is corrupt.
    Gap,
}

impl Point {
    /// Returns how this applied position relates to `log`.
    ///
    /// # Errors
    ///
    /// Fails if the log cannot be read.
    pub fn fit(&self, log: &impl Log) -> Result<Fit, LogError> {
        let (cut, cut_term) = log.cut();
        if self.index < cut {
            return Ok(Fit::Gap);
        }

        let term = match self.index {
            index if index == cut => cut_term,
            index if index > log.last_index() => return Ok(Fit::LogBehind),
            index => log.term(index)?,
        };
        Ok(if term == self.term {
            Fit::Whole
        } else {
            Fit::LogBehind
        })
    }

    /// Returns a snapshot with this position as its metadata and no data.
    pub fn snapshot(&self) -> Snapshot {
        let mut snapshot = Snapshot::default();
        let metadata = snapshot.mut_metadata();
        metadata.index = self.index;
        metadata.term = self.term;
        metadata.set_conf_state(self.members.clone());
        snapshot
    }

    /// Returns the applied position of a snapshot.
    pub fn of(snapshot: &Snapshot) -> Self {
        let metadata = snapshot.get_metadata();
        Self {
            index: metadata.index,
            term: metadata.term,
            members: metadata.get_conf_state().clone(),
        }
    }
}
