//! Handles a member's data directory that mixes the files of two states, because one was copied
//! over the other.
//!
//! That happens if a backup is restored with `cp` into a directory that was not emptied first. The
//! *older* state is the backup's, and the *newer* one is what the member had before. Each is opened
//! as a temporary copy and checked. ADR 15 gives the reasons for the rule:
//!
//! A single member goes back to the older state only if that was copied completely and last, as
//! `cp -r` does. Otherwise it changes nothing, and prints a command for each choice.
//!
//! - `decide`: that rule, as a function of checked facts.
//! - `advice`: the steps in a refusal.

mod advice;
mod decide;

use crate::error::Error;
use crate::mvcc::check::instance::{has_history_up_to_its_revision, is_sound};
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::raise_revision;
use crate::server::settings::ClusterConfig;
use crate::store::local::Local;
use crate::store::local::scratch::Scratch;
use crate::store::raft::directory::force_new_cluster::{Force, force, force_new_cluster};
use crate::store::raft::directory::marker;
use crate::store::raft::directory::mixed::{Candidate, Directory, Sign};
use crate::store::raft::{ForcedCluster, Raft};
use crate::store::{Consistency, Store, StoreError};
use anyhow::{Context, Result};
use bytes::Bytes;
use decide::{Decision, Facts, decide};
use std::collections::BTreeMap;
use std::path::Path;
use tokio::runtime::Handle;

/// What the flags of a server say about other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Peers {
    /// The initial cluster has no other member.
    NotListed,
    /// The initial cluster has other members.
    Listed,
    /// It has other members, and the servers run with `--cluster-size`. They replace a member that
    /// has gone back to an older state without an operator's help.
    Managed,
}

/// A directory with mixed files, and the states that can be made of them.
struct Mixed {
    directory: Directory,
    /// What shows that the files are mixed.
    sign: Sign,
    /// The older state, if it opens and all of its records pass a check.
    older: Option<Candidate>,
    /// The newer state, if it opens. Its records are checked only once it is needed.
    newer: Option<Candidate>,
}

/// Leaves the member in `path` with one state, or fails without changing it. If the rule chooses
/// the older state, this sets the newer one aside and raises the revision.
pub(crate) async fn settle(path: &Path, cluster: &ClusterConfig) -> Result<()> {
    let peers = if cluster.initial.len() > 1 {
        Peers::Listed
    } else {
        Peers::NotListed
    };
    settle_with(path, peers).await
}

/// Like [`settle`], for a server with `--cluster-size`.
pub(in crate::server) async fn settle_managed(path: &Path, cluster: &ClusterConfig) -> Result<()> {
    let peers = if cluster.initial.len() > 1 {
        Peers::Managed
    } else {
        Peers::NotListed
    };
    settle_with(path, peers).await
}

async fn settle_with(path: &Path, peers: Peers) -> Result<()> {
    let directory = path.to_owned();
    let settled = crate::runtime::task::spawn_blocking(move || settle_blocking(&directory, peers));
    settled
        .await?
        .with_context(|| format!("cannot open the data directory {}", path.display()))
}

fn settle_blocking(path: &Path, peers: Peers) -> Result<(), Error> {
    // A directory that is marked as forked or rolled back is refused later in the start, with
    // advice for that case.
    if marker::is_forked(path) || marker::is_rolled_back(path) {
        return Ok(());
    }
    let Some(mixed) = Mixed::find(path) else {
        return Ok(());
    };

    match mixed.decide(peers) {
        Decision::Repair => Ok(()),
        Decision::Replace if peers == Peers::Managed && mixed.can_be_repaired() => Ok(()),
        Decision::Replace => Err(advice::replace(path, mixed.sign).into()),
        Decision::Ask => Err(mixed.refusal(path).into()),
        Decision::UseBackup => use_backup(path, mixed),
    }
}

/// Continues with the older state at a raised revision, and sets the newer one aside.
fn use_backup(path: &Path, mixed: Mixed) -> Result<(), Error> {
    let kept = mixed.directory.keep_older(mixed.newer)?;
    drop(mixed.older);

    let options = Force {
        even_if_alone: true,
        raise_revision: Some(raise_revision),
        term: recovery_term(),
        ..Force::default()
    };
    force_new_cluster(path, options)?;

    tracing::warn!(
        kept = %kept.display(),
        "a backup was copied over the data directory: serving the backup's state at a raised \
         revision, without the later writes; delete the kept newer state when it is no longer needed"
    );
    Ok(())
}

/// Runs `force-new-cluster` on a stopped member, on a thread of the runtime that may block.
///
/// In a directory with mixed files, this keeps the older state if a server would do so, or if the
/// directory is marked as rolled back. Otherwise it keeps the newer state.
pub(crate) fn force_stopped(path: &Path, options: Force) -> Result<Option<ForcedCluster>, Error> {
    let Some(mut mixed) = Mixed::find(path) else {
        return Ok(force_new_cluster(path, options)?);
    };
    let options = Force {
        even_if_alone: true,
        ..options
    };

    let is_older_asked_for =
        marker::is_rolled_back(path) || mixed.decide(Peers::NotListed) == Decision::UseBackup;
    if let Some(older) = mixed.older.take_if(|_| is_older_asked_for) {
        crate::output::progress::warn("the directory has mixed files: using the older state");
        if options.dry_run {
            return Ok(force(&older.close().path(), options)?);
        }
        mixed.directory.keep_older(mixed.newer.take())?;
    } else if let Some(newer) = mixed.newer.take_if(|newer| is_complete(newer)) {
        crate::output::progress::warn("the directory has mixed files: using the newer state");
        if options.dry_run {
            return Ok(force(&newer.close().path(), options)?);
        }
        mixed.directory.keep_newer(newer)?;
    } else {
        return Err(mixed.refusal(path).into());
    }

    // The temporary directories keep the member from being opened.
    drop(mixed);
    Ok(force_new_cluster(path, options)?)
}

impl Mixed {
    /// Returns `None` if an ordinary start can judge the directory, which includes whatever a crash
    /// leaves. That start also reports a directory that cannot be read, or is in use.
    fn find(path: &Path) -> Option<Self> {
        if !Raft::is_member(path) || Scratch::is_in_use(path) {
            return None;
        }
        let directory = Directory::inspect(path).ok()?;
        let sign = match directory.sign() {
            Some(Sign::LaterLists) if is_copy_after_crash(&directory) => {
                directory.compare_tables_with_log()
            }
            sign => sign,
        };
        let sign = sign.or_else(|| sign_in_tables(&directory))?;

        let older = opened_or_warn("older", directory.open_older()).filter(is_complete);
        let newer = opened_or_warn("newer", directory.open_newer());
        Some(Self {
            directory,
            sign,
            older,
            newer,
        })
    }

    fn decide(&self, peers: Peers) -> Decision {
        decide(Facts {
            older: self.older.as_ref().map(|state| state.extent),
            newer: self.newer.as_ref().map(|state| state.extent),
            is_older_copied_last: self.directory.is_older_copied_last(),
            has_log_gap: self.directory.has_log_gap(),
            is_sole_voter: self.directory.is_sole_voter,
            lists_others: peers != Peers::NotListed,
        })
    }

    /// Returns whether the member can start without its state, so that the leader finds out that it
    /// has gone back.
    fn can_be_repaired(&self) -> bool {
        !self.directory.is_sole_voter && !self.directory.has_log_gap()
    }

    fn refusal(&self, path: &Path) -> StoreError {
        let older = self.older.as_ref().map(|state| state.extent);
        let newer = self.newer.as_ref().filter(|state| is_complete(state));
        advice::choose(path, self.sign, older, newer.map(|state| state.extent))
    }
}

fn opened_or_warn(name: &str, state: Result<Candidate, StoreError>) -> Option<Candidate> {
    if let Err(error) = &state {
        tracing::warn!(%error, "a temporary copy of the {name} state does not open");
    }
    state.ok()
}

/// Returns whether the later lists are those of a crash, and look like leftovers only because the
/// whole directory was then copied without its times.
fn is_copy_after_crash(directory: &Directory) -> bool {
    directory.has_only_next_lists()
        && !directory.is_older_copied_last()
        && has_list_of_other_history(directory) == Some(false)
}

/// Finds a copy that has stopped among the tables, for example between the two trees.
///
/// A tree records its tables in a *list*. A copy can leave a list that is not in use, but so does
/// the crash of a busy member, and a check of all records would delay its start. That check
/// therefore runs only if the history does not end where the keys do.
fn sign_in_tables(directory: &Directory) -> Option<Sign> {
    if !directory.is_sole_voter || !directory.has_unused_lists() {
        return None;
    }

    let (tables, _scratch) = match directory.open_tables() {
        Ok(opened) => opened,
        Err(StoreError::Unreadable(_)) => return Some(Sign::TablesDiffer),
        Err(_) => return None,
    };
    if directory.has_only_later_lists() && has_list_of_other_history(directory) == Some(true) {
        return Some(Sign::LaterLists);
    }
    if all_instances(&tables, has_history_up_to_its_revision).ok()? {
        return None;
    }

    // A crash between the flushes of the two trees is repaired by replaying the log.
    let replayed = directory.open_unchanged().ok()?;
    if all_instances(&replayed.local, is_sound).ok()? {
        return None;
    }
    Some(Sign::TablesDiffer)
}

/// Returns whether the unused list was copied from a directory that has had other writes, or `None`
/// if that is unknown.
///
/// This replays the log twice, with the list and without it. If a crash has left the list, both
/// lead to the same state. If they differ, the list belongs to another history.
fn has_list_of_other_history(directory: &Directory) -> Option<bool> {
    let without_list = directory.open_older().ok()?;
    let with_list = match directory.open_unchanged() {
        Ok(state) => state,
        Err(StoreError::Unreadable(_)) => return Some(true),
        Err(_) => return None,
    };
    if !without_list.has_applied_all || !with_list.has_applied_all {
        return None;
    }

    let expected = state_records(&without_list.local).ok()?;
    Some(state_records(&with_list.local).ok()? != expected)
}

/// Checks all records of a state, whose two trees may come from different times.
fn is_complete(state: &Candidate) -> bool {
    all_instances(&state.local, is_sound).unwrap_or_else(|error| {
        tracing::warn!(%error, "one of the two states cannot be checked");
        false
    })
}

/// Returns whether `check` holds for every instance that has data.
fn all_instances(
    state: &Local,
    check: impl AsyncFn(&KeyspaceReader) -> Result<bool, Error>,
) -> Result<bool, Error> {
    let store = Store::Local(state.clone());
    for prefix in state_records(state)?.into_keys() {
        let holds = Handle::current()
            .block_on(async { check(&KeyspaceReader::open(store.clone(), prefix).await?).await })?;
        if !holds {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the state record of each instance that has data, by the instance's prefix. The record
/// names the batch that wrote it.
fn state_records(state: &Local) -> Result<BTreeMap<Bytes, Bytes>, Error> {
    let store = Store::Local(state.clone());
    Handle::current().block_on(async {
        let view = store.view(Consistency::Serializable).await?;

        let mut records = BTreeMap::new();
        for (_, prefix) in store.instances().await? {
            if let Some(record) = view.get(&Layout::new(prefix.clone()).state()).await? {
                records.insert(prefix, record);
            }
        }
        Ok(records)
    })
}
