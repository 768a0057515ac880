//! Decides what a member does if a backup was copied over its data directory, as kubeadm does when it
//! rolls back an upgrade. ADR 15 gives the reasons.

use super::settings::ClusterConfig;
use crate::error::Error;
use crate::mvcc::check::instance::is_sound;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::raise_revision;
use crate::store::raft::force_new_cluster::{Force, force_with};
use crate::store::raft::mixed::{Candidate, Extent, Leftovers};
use crate::store::raft::{Raft, Stopped, marker};
use crate::store::{Consistency, Store, StoreError};
use anyhow::{Context, Result};
use std::path::Path;
use tokio::runtime::Handle;

/// What is known about a directory that has later table lists or log files than its records name.
#[derive(Debug, Clone, Copy)]
struct Facts {
    /// Whether a crash can leave those lists.
    may_be_of_crash: bool,
    /// Whether there are later log files than `ACKNOWLEDGED` names.
    has_later_log: bool,
    /// The index at which those log files begin, if they have entries.
    later_index: Option<u64>,
    /// The state and the log without all of those files, if they open.
    older: Option<Extent>,
    /// The state of the newest lists, if it opens.
    newer: Option<Extent>,
    /// Whether the member has recorded that it is the only voter.
    is_sole_voter: bool,
    /// Whether `--initial-cluster` lists other members.
    lists_others: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Decision {
    /// Leave the directory to the checks and the repair of an ordinary start.
    Open,
    /// Continue with the older state, if all of its records pass a check.
    UseBackup,
    Refuse(Doubt),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Doubt {
    Incomplete,
    OtherCluster,
    OtherMembers,
}

fn decide(facts: Facts) -> Decision {
    let both = facts.older.zip(facts.newer);
    if both.is_some_and(|(older, newer)| older.cluster != newer.cluster) {
        return Decision::Refuse(Doubt::OtherCluster);
    }
    let has_gap = facts
        .older
        .zip(facts.later_index)
        .is_some_and(|(older, index)| index > older.index + 1);
    // After a power loss, ACKNOWLEDGED may lag behind the log files. A member with peers may also have
    // applied entries that its own log had not synced.
    if !has_gap && facts.may_be_of_crash && (facts.has_later_log || !facts.is_sole_voter) {
        return Decision::Open;
    }
    // No fault of a disk takes the lists, the log and ACKNOWLEDGED back together.
    match both.filter(|(older, newer)| newer.index > older.index) {
        Some((older, newer)) if facts.lists_others || older.members != 1 || newer.members != 1 => {
            Decision::Refuse(Doubt::OtherMembers)
        }
        Some(_) => Decision::UseBackup,
        None if !has_gap && (facts.may_be_of_crash || !facts.is_sole_voter) => Decision::Open,
        None if !facts.is_sole_voter => Decision::Refuse(Doubt::OtherMembers),
        None => Decision::Refuse(Doubt::Incomplete),
    }
}

/// Leaves the member in `path` with one state, or fails without changing it.
pub(super) async fn settle(path: &Path, cluster: &ClusterConfig) -> Result<()> {
    let directory = path.to_owned();
    let lists_others = cluster.initial.len() > 1;
    let settled = crate::task::spawn_blocking(move || settle_blocking(&directory, lists_others));
    settled
        .await?
        .with_context(|| format!("cannot open the data directory {}", path.display()))
}

fn settle_blocking(path: &Path, lists_others: bool) -> Result<(), Error> {
    if !Raft::is_member(path) || marker::is_forked(path) || marker::is_rolled_back(path) {
        return Ok(());
    }
    let Some(leftovers) = Leftovers::find(path) else {
        return Ok(());
    };
    let [older, newer] = [leftovers.open_older(path), leftovers.open_newer(path)];
    let decision = decide(Facts {
        may_be_of_crash: leftovers.may_be_of_crash(),
        has_later_log: leftovers.has_log_files(),
        later_index: leftovers.first_index(),
        older: older.as_ref().ok().map(|state| state.extent),
        newer: newer.as_ref().ok().map(|state| state.extent),
        is_sole_voter: Stopped::was_sole_voter(path),
        lists_others,
    });
    match decision {
        Decision::Open => return Ok(()),
        Decision::Refuse(doubt) => {
            for error in [older.err(), newer.err()].into_iter().flatten() {
                tracing::warn!(%error, "a temporary copy of one of the two states does not open");
            }
            return Err(refusal(&leftovers, doubt));
        }
        Decision::UseBackup => {}
    }
    if !Handle::current().block_on(has_sound_instances(older?))? {
        return Err(refusal(&leftovers, Doubt::Incomplete));
    }
    let kept = leftovers.set_aside(path, newer?)?;
    let force = Force {
        even_if_alone: true,
        raise_revision: Some(raise_revision),
        term: recovery_term(),
        ..Force::default()
    };
    force_with(path, force)?;
    tracing::warn!(
        kept = %kept.display(),
        "a backup was copied over the data directory: serving the backup's state at a raised \
         revision, without the later writes; delete the kept newer state when it is no longer needed"
    );
    Ok(())
}

/// The two trees of a state may come from different times if a copy was interrupted.
async fn has_sound_instances(state: Candidate) -> Result<bool, Error> {
    let store = Store::Local(state.local.clone());
    let view = store.view(Consistency::Serializable).await?;
    for (_, prefix) in store.instances().await? {
        let has_data = view
            .get(&Layout::new(prefix.clone()).state())
            .await?
            .is_some();
        if has_data && !is_sound(&KeyspaceReader::open(store.clone(), prefix).await?).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn refusal(leftovers: &Leftovers, doubt: Doubt) -> Error {
    let reason = match doubt {
        Doubt::Incomplete => "The copy may be incomplete, or the data corrupt. To use a backup",
        Doubt::OtherCluster => "The two states belong to different clusters. To use the backup",
        Doubt::OtherMembers => {
            "A member must not go back without the others, so remove it, move its data directory \
             aside and add it again. If it has no peers, or all of them go back too"
        }
    };
    let files = Vec::from_iter(leftovers.paths().map(|path| path.display().to_string())).join(", ");
    let message = format!(
        "it mixes the files of two states, as if a backup was copied over it, and nothing was \
         changed: these files do not belong to the others: {files}. {reason}, move the whole data \
         directory aside, and copy the backup to an empty one"
    );
    StoreError::Unreadable(message.into()).into()
}

#[cfg(test)]
mod tests {
    use super::Decision::*;
    use super::Doubt::*;
    use super::*;

    #[test]
    fn only_a_complete_backup_of_a_single_member_is_used() {
        let state = |cluster, members, index| {
            Some(Extent {
                cluster,
                members,
                index,
            })
        };
        let copied = Facts {
            may_be_of_crash: false,
            has_later_log: false,
            later_index: None,
            older: state(1, 1, 10),
            newer: state(1, 1, 20),
            is_sole_voter: true,
            lists_others: false,
        };
        let recent = Facts {
            may_be_of_crash: true,
            ..copied
        };
        let gap = Facts {
            has_later_log: true,
            later_index: Some(15),
            ..recent
        };
        let of_three = Facts {
            older: state(1, 3, 10),
            newer: state(1, 3, 20),
            is_sole_voter: false,
            ..copied
        };
        #[rustfmt::skip]
        let habits = [
            ("kubeadm's rollback", copied, UseBackup),
            ("a backup from before the last stop", recent, UseBackup),
            ("last week's backup", Facts { has_later_log: true, ..copied }, UseBackup),
            ("a backup of a busy member", gap, UseBackup),
            ("only the log has a gap", Facts { newer: state(1, 1, 10), ..gap }, Refuse(Incomplete)),
            ("a copy without the log", Facts { older: state(1, 1, 20), ..copied }, Refuse(Incomplete)),
            ("an interrupted copy", Facts { older: None, ..copied }, Refuse(Incomplete)),
            ("overwritten tables", Facts { newer: None, ..copied }, Refuse(Incomplete)),
            ("the wrong backup", Facts { older: state(2, 1, 10), ..recent }, Refuse(OtherCluster)),
            ("one member of three", of_three, Refuse(OtherMembers)),
            ("a cluster that has grown", Facts { newer: state(1, 3, 20), ..copied }, Refuse(OtherMembers)),
            ("a cluster that has shrunk", Facts { newer: copied.newer, ..of_three }, Refuse(OtherMembers)),
            ("flags with peers", Facts { lists_others: true, ..copied }, Refuse(OtherMembers)),
            ("a crash after a flush", Facts { older: state(1, 1, 20), ..recent }, Open),
            ("a crash in a flush", Facts { newer: None, ..recent }, Open),
            ("a power loss with a new log file", Facts { later_index: Some(11), ..gap }, Open),
            ("a power loss with an unsynced log", Facts { may_be_of_crash: true, ..of_three }, Open),
            ("corruption that a peer repairs", Facts { older: None, ..of_three }, Open),
        ];
        for (habit, facts, expected) in habits {
            assert_eq!(decide(facts), expected, "{habit}");
        }
    }
}
