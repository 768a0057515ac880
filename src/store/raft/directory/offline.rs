//! Reads the data directory of a stopped server without modifying it.

use super::data_dir::{DataDir, unreadable};
use super::position;
use super::stopped::{READ_BYTES, to_committed};
use crate::store::StoreError;
use crate::store::local::{Local, POINT_KEY, is_open_standalone, scratch};
use crate::store::raft::protocol::apply::{ApplyFailure, evaluate};
use crate::store::raft::protocol::log::Log;
use crate::store::raft::running::wal::{Wal, encode_point};
use crate::store::raft::standalone::has_own_log;
use crate::store::raft::{GROUP, LOG, Raft};
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, Entry, EntryType};
use std::path::Path;

/// Opens the store in `original` through the scratch directory `copy`, and returns it with the size
/// of its tables. After a crash, the committed entries of the Raft log are applied in memory.
pub(crate) fn open_copy(original: &Path, copy: &Path) -> Result<(Local, u64), StoreError> {
    let bytes = scratch::fill(original, copy)?;
    let is_standalone = is_open_standalone(copy);
    if !Raft::is_member(copy) && !is_standalone {
        return Ok((Local::open_read_only(copy)?, bytes));
    }
    let local = Local::open_for_replay(copy)?;
    if !is_standalone || has_own_log(&*local.shared().engine()?, copy)? {
        replay(&local, copy)?;
    }
    Ok((local, bytes))
}

/// Returns whether the member in a `copy` from [`open_copy`] is itself the only voter.
pub(crate) fn is_sole_voter(copy: &Path) -> bool {
    let group = Wal::open(&copy.join(LOG)).and_then(|wal| wal.group(GROUP));
    let log_and_position = group.ok().flatten().zip(position::load(copy));
    log_and_position.is_some_and(|((log, _), (point, _))| point.members.voters == [log.owner])
}

/// The result of [`replay`].
pub(in crate::store::raft) struct Replayed {
    pub(in crate::store::raft) applied_index: u64,
    /// The last index of the log.
    pub(in crate::store::raft) last_index: u64,
}

/// Applies the committed entries in memory.
pub(in crate::store::raft) fn replay(local: &Local, path: &Path) -> Result<Replayed, StoreError> {
    let engine = local.shared().engine()?;
    let replay_error = |error| engine.store_error("replaying the Raft log", &error);
    let Some(record) = engine.record(POINT_KEY).map_err(replay_error)? else {
        return Err(unreadable("the member's state is missing"));
    };

    let wal = Wal::open(&path.join(LOG))?;
    let DataDir {
        log,
        hard_state,
        mut point,
        ..
    } = DataDir::load(&engine, &wal, &record)?;
    let commit = hard_state.commit.max(engine.acknowledged_entry());

    // The stored commit index may lag, but a sole voter commits every entry that it has written.
    // That ends at the first entry that adds a voter. From there on, only the entries up to
    // `commit` are known to be committed.
    let mut is_only_voter = point.members.voters == [log.owner];
    while point.index < log.last_index() {
        let entries = log.entries(point.index + 1, log.last_index() + 1, READ_BYTES);
        let entries = entries.map_err(|error| unreadable(&error.to_string()))?;

        let is_committed = |entry: &Entry| {
            if adds_voter(entry, log.owner) {
                is_only_voter = false;
            }
            is_only_voter || entry.index <= commit
        };
        let entries = entries.into_iter().take_while(is_committed);
        let entries: Vec<_> = entries.map(to_committed).collect();
        if entries.is_empty() {
            break;
        }

        let mut outcome = evaluate(&*engine, &point, entries).map_err(|failure| match failure {
            ApplyFailure::State(error) => replay_error(error),
            ApplyFailure::Entry(error) => unreadable(&error.to_string()),
        })?;
        // The position goes with the data, so that the caller may make both durable.
        let record = encode_point(&outcome.point).into();
        outcome.changes.insert(POINT_KEY.into(), Some(record));
        engine.apply(outcome.changes, || ()).map_err(replay_error)?;
        point = outcome.point;
    }

    Ok(Replayed {
        applied_index: point.index,
        last_index: log.last_index(),
    })
}

/// Returns whether an entry may add a voter other than the member `own_id`. A change that names
/// that member does not count, because a member records its own name and URLs with such a change.
fn adds_voter(entry: &Entry, own_id: u64) -> bool {
    let is_other_voter = |change: &ConfChangeSingle| {
        change.get_change_type() == ConfChangeType::AddNode && change.node_id != own_id
    };
    if entry.get_entry_type() == EntryType::EntryNormal {
        return false;
    }

    match ConfChangeV2::parse_from_bytes(&entry.data) {
        Ok(change) => change.changes.iter().any(is_other_voter),
        // A change that cannot be decoded might add one.
        Err(_) => true,
    }
}
