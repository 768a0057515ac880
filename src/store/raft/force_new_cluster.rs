//! Recovers from permanent quorum loss by turning one member into a single-member cluster.

use super::apply::{ApplyFailure, evaluate};
use super::data_dir::{DataDir, unreadable};
use super::log::Log;
use super::members::{MEMBERS_KEY, Member, Members};
use super::wal::{self, Wal};
use super::{Committed, GROUP, Payload, Raft, marker, removed};
use crate::store::StoreError;
use crate::store::local::{BlockCache, Local, POINT_KEY, scratch};
use bytes::Bytes;
use prost::Message as _;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType};
use std::path::Path;

/// The result of [`force_new_cluster`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForcedCluster {
    /// The cluster ID, which is unchanged.
    pub cluster_id: u64,
    /// The remaining member.
    pub member: Member,
    /// The members that were removed.
    pub removed: Vec<Member>,
    /// The term of the member's last entry. Of two logs, the one with the higher last term is
    /// newer, regardless of length.
    pub last_term: u64,
    /// The index of that entry.
    pub last_index: u64,
    /// The number of entries at the end of the log that were not known to be committed. They are
    /// kept.
    pub uncertain: u64,
}

/// Turns a stopped member into a single-member cluster. Every entry in its log is kept. Entries
/// that other members committed without it are lost.
///
/// A failure may leave uncommitted entries in part of the state. [`Raft::open`] then rejects the
/// directory until this function succeeds. The other members must not be restarted, because a
/// quorum of them would continue as a separate cluster.
///
/// A member that refused to start because it had forked or was rolled back can start again.
///
/// With `dry_run`, the result is reported and nothing is changed. Returns `None`, and changes
/// no data, if the member knows of no other members.
///
/// # Errors
///
/// Fails if `path` is not the data directory of a current member, is in use, or cannot be read or
/// written.
pub fn force_new_cluster(path: &Path, dry_run: bool) -> Result<Option<ForcedCluster>, StoreError> {
    if !Raft::is_member(path) {
        let directory = path.display();
        let message = format!("{directory} is not the data directory of a cluster member");
        return Err(StoreError::Fatal(message.into()));
    }
    if !dry_run {
        return force(path, false);
    }
    // Opening a store writes files, which its server could not read if they belonged to root.
    let copy = scratch::Scratch::new(path)?;
    scratch::fill(path, &copy.path())?;
    let rename = |text: &str| {
        let text = text.replace(&*copy.path().to_string_lossy(), &path.to_string_lossy());
        text.into()
    };
    force(&copy.path(), true).map_err(|error| match error {
        StoreError::Fatal(text) => StoreError::Fatal(rename(&text)),
        StoreError::Unreadable(text) => StoreError::Unreadable(rename(&text)),
        error => error,
    })
}

fn force(path: &Path, dry_run: bool) -> Result<Option<ForcedCluster>, StoreError> {
    let local = Local::open_replica(path, BlockCache::default())?;
    let engine = local.shared().engine().map_err(StoreError::Fatal)?;
    let fault = |error| engine.store_error("forcing a new cluster", &error);
    let wal = Wal::open(&path.join(super::LOG))?;
    let Some(record) = engine.record(POINT_KEY).map_err(fault)? else {
        return Err(unreadable("the member's state is missing"));
    };
    let data_dir = DataDir::load(&engine, &wal, &record)?;
    let DataDir {
        log,
        hard_state,
        point,
        members,
    } = data_dir;
    let id = log.owner;
    let last_index = log.last_index();
    let entries = match last_index > point.index {
        true => log.entries(point.index + 1, last_index + 1, u64::MAX),
        false => Ok(Vec::new()),
    };
    let entries = entries.map_err(|error| unreadable(&error.to_string()))?;
    // After a crash, the state may predate member additions that are in the log.
    let mut known = members;
    for member in changed_members(&entries)? {
        known.members.insert(member.id, member);
    }
    let Some(own) = known.members.get(&id).filter(|_| point.index > 0) else {
        if known.was_removed(id) {
            return Err(StoreError::Fatal(removed(id)));
        }
        return Err(unreadable(
            "the member has not received the cluster's state yet",
        ));
    };
    let clear_markers = || {
        marker::clear(path).map_err(|error| {
            let directory = path.display();
            StoreError::Fatal(format!("cannot remove a marker file in {directory}: {error}").into())
        })
    };
    if known.members.len() == 1 {
        // An earlier run may have been interrupted before its last step.
        if !dry_run {
            clear_markers()?;
        }
        return Ok(None);
    }
    let own = Member {
        is_learner: false,
        ..own.clone()
    };
    let uncertain = last_index - hard_state.commit.clamp(point.index, last_index);
    let committed = entries.into_iter().map(committed).collect();
    let mut outcome = evaluate(&*engine, &point, committed).map_err(|stop| match stop {
        ApplyFailure::State(error) => fault(error),
        ApplyFailure::Entry(error) => unreadable(&error.to_string()),
    })?;
    outcome.point.members = ConfState {
        voters: vec![id],
        ..ConfState::default()
    };
    let mut alone = known.clone();
    alone.change(&outcome.point.members, own.clone());
    let records = [
        (POINT_KEY, wal::encode_point(&outcome.point).into()),
        (MEMBERS_KEY, alone.encode()),
    ];
    let records = records.map(|(key, record)| (Bytes::from_static(key), Some(record)));
    outcome.changes.extend(records);
    if !dry_run {
        wal.force(GROUP, last_index)?;
        engine.commit(outcome.changes).map_err(fault)?;
        clear_markers()?;
    }
    let Members { mut members, .. } = known;
    members.remove(&id);
    Ok(Some(ForcedCluster {
        cluster_id: alone.cluster_id,
        member: own,
        removed: members.into_values().collect(),
        last_term: outcome.point.term,
        last_index,
        uncertain,
    }))
}

/// Returns the members that the entries add or update, as recorded in each change.
fn changed_members(entries: &[Entry]) -> Result<Vec<Member>, StoreError> {
    let is_change = |entry: &&Entry| entry.get_entry_type() == EntryType::EntryConfChangeV2;
    let corrupt = || unreadable("cannot decode a membership change in the Raft log");
    let mut changed = Vec::new();
    for entry in entries.iter().filter(is_change) {
        let change = ConfChangeV2::parse_from_bytes(&entry.data).map_err(|_| corrupt())?;
        // A removal records only the member ID.
        let is_removal = |it: &ConfChangeSingle| it.get_change_type() == ConfChangeType::RemoveNode;
        if !change.changes.iter().any(is_removal) {
            changed.push(Member::decode(change.context).map_err(|_| corrupt())?);
        }
    }
    Ok(changed)
}

/// Converts an entry for applying. Membership changes become no-ops.
pub(super) fn committed(entry: Entry) -> Committed {
    let has_data = entry.get_entry_type() == EntryType::EntryNormal && !entry.data.is_empty();
    Committed {
        index: entry.index,
        term: entry.term,
        token: None,
        payload: match has_data {
            true => Payload::Data(entry.data),
            false => Payload::Nothing,
        },
    }
}
