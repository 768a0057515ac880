//! Recovers from permanent quorum loss by turning one member into a single-member cluster.
//!
//! The member is stopped, and no quorum can commit a membership change, so the change is written
//! straight into its state. All entries of its log are applied first, even those that it does not
//! know to be committed: the lost quorum may have committed them and responded to their clients.
//! The same write makes the member the only voter, and starts a new generation of its history.

use super::data_dir::{DataDir, unreadable};
use super::stopped::{Stopped, to_committed};
use super::{marker, position};
use crate::store::StoreError;
use crate::store::directory::{self, Get};
use crate::store::local::{POINT_KEY, scratch};
use crate::store::raft::protocol::apply::Outcome;
use crate::store::raft::protocol::history::{Abandoned, HISTORY_KEY, History};
use crate::store::raft::protocol::log::Log;
use crate::store::raft::protocol::members::{MEMBERS_KEY, Member, Members};
use crate::store::raft::running::wal;
use crate::store::raft::{GROUP, Raft};
use bytes::Bytes;
use prost::Message as _;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType};
use std::path::Path;
use std::time::UNIX_EPOCH;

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

/// Returns the records that raise the revision of the instance with this prefix.
type RaiseRevision = fn(Bytes, Get<'_>) -> Result<Vec<(Bytes, Bytes)>, StoreError>;

/// How [`force_new_cluster`] starts the new generation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Force {
    pub(crate) dry_run: bool,
    /// Whether a member without other members starts a generation too.
    pub(crate) even_if_alone: bool,
    pub(crate) raise_revision: Option<RaiseRevision>,
    /// The lowest term that the member may have afterwards. The others may have held elections
    /// without it, so their terms may be higher than its own.
    pub(crate) term: u64,
    /// The data of other members that the operator gives up, which the new generation records.
    pub(crate) abandoned: Vec<Abandoned>,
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
/// With [`Force::dry_run`], the result is reported and nothing is changed. Returns `None`, and
/// changes no data, if the member knows of no other members.
///
/// # Errors
///
/// Fails if `path` is not the data directory of a current member, is in use, or cannot be read or
/// written.
pub(crate) fn force_new_cluster(
    path: &Path,
    options: Force,
) -> Result<Option<ForcedCluster>, StoreError> {
    if !Raft::is_member(path) {
        let directory = path.display();
        let message = format!("{directory} is not the data directory of a cluster member");
        return Err(StoreError::Fatal(message.into()));
    }
    if !options.dry_run {
        return force(path, options);
    }

    // Opening a store writes files, which its server could not read if they belonged to root.
    let copy = scratch::Scratch::new(path)?;
    scratch::fill(path, &copy.path())?;
    // Errors should name the operator's directory, and not the temporary copy.
    force(&copy.path(), options).map_err(|error| {
        error.with_original_path(&copy.path().to_string_lossy(), &path.to_string_lossy())
    })
}

/// Does the work of [`force_new_cluster`]. It opens `path` itself, and not a copy, even for a dry run.
pub(crate) fn force(path: &Path, options: Force) -> Result<Option<ForcedCluster>, StoreError> {
    let stopped = Stopped::open(path)?;
    let DataDir {
        log,
        hard_state,
        point,
        members,
        history,
    } = &stopped.data_dir;
    let id = log.owner;
    let last_index = log.last_index();
    let entries = stopped.unapplied()?;

    // After a crash, the state may predate member additions that are in the log.
    let mut known_members = members.clone();
    for member in changed_members(&entries)? {
        known_members.members.insert(member.id, member);
    }
    let Some((this_member, mut history)) = known_members.members.get(&id).zip(history.clone())
    else {
        if known_members.was_removed(id) {
            return Err(StoreError::Removed(id));
        }
        return Err(unreadable(
            "the member has not received the cluster's state yet",
        ));
    };

    if known_members.members.len() == 1 && !options.even_if_alone {
        // An earlier run may have been interrupted before its last step.
        if !options.dry_run {
            clear_markers(path)?;
        }
        return Ok(None);
    }

    let this_member = Member {
        is_learner: false,
        ..this_member.clone()
    };
    // The entries up to the stored commit index, and those that are applied, are known to be
    // committed. With a commit index of 95, 97 applied entries and 100 in the log, 3 are uncertain.
    let uncertain = last_index - hard_state.commit.clamp(point.index, last_index);

    let committed = Vec::from_iter(entries.into_iter().map(to_committed));
    history.extend(&committed);
    let now_ms = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64;
    history.generation = history
        .generation
        .forced(rand::random(), now_ms, last_index);
    history.generation.abandoned = options.abandoned;

    let mut outcome = stopped.evaluate(committed)?;
    if let Some(raise) = options.raise_revision {
        raise_revisions(&stopped, &mut outcome, raise)?;
    }
    let new_members = record_new_cluster(&mut outcome, id, &this_member, &known_members, &history);

    if !options.dry_run {
        // The log records the attempt before the state changes. If the commit below is interrupted,
        // the state may hold uncommitted entries, and this record keeps the member from starting.
        stopped.wal.force(GROUP, last_index)?;
        stopped.wal.raise_term(GROUP, hard_state, options.term)?;
        let written = stopped.engine.commit(outcome.changes);
        written.map_err(|error| stopped.engine.store_error("forcing a new cluster", &error))?;
        // The next start learns from this file that it must first ask the former members.
        position::save(path, &outcome.point, &new_members);
        clear_markers(path)?;
    }

    let Members { mut members, .. } = known_members;
    members.remove(&id);
    Ok(Some(ForcedCluster {
        cluster_id: new_members.cluster_id,
        member: this_member,
        removed: members.into_values().collect(),
        last_term: outcome.point.term,
        last_index,
        uncertain,
    }))
}

/// Makes the member `id` the only voter in `outcome`, and adds the records of the new cluster's
/// position, membership and history. Returns that membership.
fn record_new_cluster(
    outcome: &mut Outcome,
    id: u64,
    this_member: &Member,
    known_members: &Members,
    history: &History,
) -> Members {
    outcome.point.members = ConfState {
        voters: vec![id],
        ..ConfState::default()
    };
    let mut new_members = known_members.clone();
    new_members.change(&outcome.point.members, this_member.clone());

    let records = [
        (POINT_KEY, wal::encode_point(&outcome.point).into()),
        (MEMBERS_KEY, new_members.encode()),
        (HISTORY_KEY, history.record()),
    ];
    let records = records.map(|(key, record)| (Bytes::from_static(key), Some(record)));
    outcome.changes.extend(records);
    new_members
}

/// Adds the records that raise the revision of every instance to `outcome`.
fn raise_revisions(
    stopped: &Stopped,
    outcome: &mut Outcome,
    raise: RaiseRevision,
) -> Result<(), StoreError> {
    let prefixes = directory::prefixes(&|key| stopped.get(outcome, key))?;
    for prefix in prefixes {
        let records = raise(prefix, &|key| stopped.get(outcome, key))?;
        for (key, record) in records {
            outcome.changes.insert(key, Some(record));
        }
    }
    Ok(())
}

fn clear_markers(path: &Path) -> Result<(), StoreError> {
    marker::clear(path).map_err(|error| {
        let directory = path.display();
        StoreError::Fatal(format!("cannot remove a marker file in {directory}: {error}").into())
    })
}

/// Returns the members that the entries add or update, as recorded in each change.
fn changed_members(entries: &[Entry]) -> Result<Vec<Member>, StoreError> {
    let is_change = |entry: &&Entry| entry.get_entry_type() == EntryType::EntryConfChangeV2;
    let corrupt = || unreadable("cannot decode a membership change in the Raft log");
    let mut changed = Vec::new();
    for entry in entries.iter().filter(is_change) {
        let change = ConfChangeV2::parse_from_bytes(&entry.data).map_err(|_| corrupt())?;
        // A removal records only the member ID.
        let is_removal =
            |step: &ConfChangeSingle| step.get_change_type() == ConfChangeType::RemoveNode;
        if !change.changes.iter().any(is_removal) {
            changed.push(Member::decode(change.context).map_err(|_| corrupt())?);
        }
    }
    Ok(changed)
}
