//! Reads what the directory of a stopped member holds, without starting that member. A member that
//! starts may vote, and a sole voter commits entries at once.

use super::data_dir::{DataDir, unreadable};
use super::{marker, position};
use crate::store::directory::{self, ENTRY, States};
use crate::store::local::{BlockCache, Engine, Local, POINT_KEY, has_only_corrupt_state};
use crate::store::raft::protocol::apply::{ApplyFailure, Outcome, evaluate};
use crate::store::raft::protocol::history::History;
use crate::store::raft::protocol::log::Log;
use crate::store::raft::running::wal::Wal;
use crate::store::raft::{Committed, LOG, Members, Payload};
use crate::store::{StoreError, apply::Base};
use bytes::Bytes;
use raft::eraftpb::{Entry, EntryType};
use std::path::Path;
use std::sync::Arc;

/// The size of the log entries that are read at a time.
pub(in crate::store::raft) const READ_BYTES: u64 = 4 << 20;

/// What a member knows about its cluster and its own log.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Facts {
    pub(crate) id: u64,
    /// Empty until the member has received the cluster's state.
    pub(crate) members: Members,
    /// `None` while the member has no state.
    pub(crate) history: Option<History>,
    /// The term and the index of the log's last entry.
    pub(crate) last: (u64, u64),
    /// Whether a file keeps the member from starting because it may have entries that the cluster
    /// lacks.
    pub(crate) is_forked: bool,
    /// Whether a file keeps the member from starting because it lacks entries that it had
    /// acknowledged.
    pub(crate) is_outdated: bool,
}

/// The locked directory of a member that does not run.
pub(crate) struct Stopped {
    pub(in crate::store::raft) engine: Arc<Engine>,
    pub(in crate::store::raft) wal: Wal,
    pub(in crate::store::raft) data_dir: DataDir,
    _local: Local,
}

impl Stopped {
    /// Fails if the directory is in use, is corrupt, or does not belong to a member.
    pub(crate) fn open(path: &Path) -> Result<Self, StoreError> {
        let local = Local::open_replica(path, BlockCache::default())?;
        let engine = local.shared().engine()?;
        let wal = Wal::open(&path.join(LOG))?;

        let read_error = |error| engine.store_error("reading the applied index", &error);
        let Some(record) = engine.record(POINT_KEY).map_err(read_error)? else {
            return Err(unreadable("the member's state is missing"));
        };

        Ok(Self {
            data_dir: DataDir::load(&engine, &wal, &record)?,
            engine,
            wal,
            _local: local,
        })
    }

    /// Returns whether the member in `path` had a quorum by itself, without opening its store.
    pub(crate) fn was_sole_voter(path: &Path) -> bool {
        position::load(path).is_some_and(|(point, _)| point.members.voters.len() == 1)
    }

    /// Returns whether the member in `path` has given up a corrupt state, and received no other
    /// yet.
    pub(crate) fn is_waiting_for_repair(path: &Path) -> bool {
        has_only_corrupt_state(path)
    }

    /// Reads the facts of the member in `path`, and releases the directory.
    pub(crate) fn facts(path: &Path) -> Result<Facts, StoreError> {
        let stopped = Self::open(path)?;
        let DataDir {
            log,
            hard_state,
            point,
            members,
            history,
        } = &stopped.data_dir;

        // After a crash, the state may be behind the last membership change that was applied. The
        // file `POSITION` then has the newer membership.
        let (applied, members) = position::load(path)
            .filter(|(saved, _)| saved.index > point.index)
            .unwrap_or_else(|| (point.clone(), members.clone()));

        // The stored commit index may lag, but a sole voter commits every entry that it has written.
        let committed = if applied.members.voters == [log.owner] {
            log.last_index()
        } else {
            let known = hard_state.commit.max(stopped.engine.acknowledged_entry());
            known.min(log.last_index())
        };

        let mut history = history.clone();
        while let Some(history) = history.as_mut()
            && history.committed < committed
        {
            let entries = log.entries(history.committed + 1, committed + 1, READ_BYTES);
            let entries = entries.map_err(|error| unreadable(&error.to_string()))?;
            history.extend(&Vec::from_iter(entries.into_iter().map(to_committed)));
        }

        Ok(Facts {
            id: log.owner,
            members,
            history,
            last: log.last_entry(),
            is_forked: marker::is_forked(path) || log.is_half_forced(point),
            is_outdated: marker::is_rolled_back(path),
        })
    }

    /// Returns the instances as they are at the end of the log.
    pub(crate) fn states(&self) -> Result<States, StoreError> {
        let outcome = self.evaluate(self.unapplied()?.into_iter().map(to_committed).collect())?;
        // Collect the keys of the instance directory. An instance may exist only in entries that
        // are not applied yet, so the keys that those change are included.
        let start = Bytes::from(ENTRY);
        let end = [ENTRY, &[0xff]].concat().into();
        let changed = outcome.changes.keys().cloned().map(Ok);
        let keys: Result<Vec<_>, _> = self.engine.keys(&start, &end).chain(changed).collect();
        let keys = keys.map_err(|error| self.apply_error(&error))?;
        directory::states_of(&keys, &|key| self.get(&outcome, key))
    }

    /// Returns all entries after the applied one.
    pub(in crate::store::raft) fn unapplied(&self) -> Result<Vec<Entry>, StoreError> {
        let DataDir { log, point, .. } = &self.data_dir;
        if log.last_index() <= point.index {
            return Ok(Vec::new());
        }

        let entries = log.entries(point.index + 1, log.last_index() + 1, u64::MAX);
        entries.map_err(|error| unreadable(&error.to_string()))
    }

    /// Computes the changes that `entries` would make to the state, without writing them.
    pub(in crate::store::raft) fn evaluate(
        &self,
        entries: Vec<Committed>,
    ) -> Result<Outcome, StoreError> {
        evaluate(&*self.engine, &self.data_dir.point, entries).map_err(|failure| match failure {
            ApplyFailure::State(error) => self.apply_error(&error),
            ApplyFailure::Entry(error) => unreadable(&error.to_string()),
        })
    }

    /// Reads a key as it would be after `outcome`.
    pub(in crate::store::raft) fn get(
        &self,
        outcome: &Outcome,
        key: &[u8],
    ) -> Result<Option<Bytes>, StoreError> {
        match outcome.changes.get(key) {
            Some(value) => Ok(value.clone()),
            None => self
                .engine
                .record(key)
                .map_err(|error| self.apply_error(&error)),
        }
    }

    fn apply_error(&self, error: &fjall::Error) -> StoreError {
        self.engine.store_error("applying the Raft log", error)
    }
}

/// Converts an entry for applying. Membership changes become no-ops.
pub(in crate::store::raft) fn to_committed(entry: Entry) -> Committed {
    let has_data = entry.get_entry_type() == EntryType::EntryNormal && !entry.data.is_empty();
    Committed {
        index: entry.index,
        term: entry.term,
        token: None,
        payload: if has_data {
            Payload::Data(entry.data)
        } else {
            Payload::Nothing
        },
    }
}
