//! The reasons for which a member stops or does not start, and their messages.

use crate::advice::procedures::replace_member;
use crate::advice::{Advice, Explanation};
use crate::store::StoreError;
use crate::store::raft::directory::marker::AFTER_RESTORE;
use crate::store::raft::directory::marker::ALREADY_STARTED;

/// Why a member has stopped or does not start. Unlike [`StoreError`], it distinguishes the cases
/// that need their own handling.
#[derive(Debug, Clone)]
pub(in crate::store::raft) enum Failure {
    /// The member with this ID was removed from the cluster.
    Removed(u64),
    /// The member's history has forked from the cluster's, as the message describes.
    Forked(Explanation),
    /// The files of the state are corrupt, which a snapshot from the leader can repair.
    CorruptState(StoreError),
    /// Any other error, including a corrupt log.
    Other(StoreError),
}

impl Failure {
    /// Classifies an error from opening, reading or writing the files of the state.
    pub(in crate::store::raft) fn of_state(error: StoreError) -> Self {
        match error {
            StoreError::Unreadable(_) => Self::CorruptState(error),
            _ => Self::Other(error),
        }
    }
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        Self::Other(error)
    }
}

impl From<Failure> for StoreError {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Removed(id) => Self::Removed(id),
            Failure::Forked(message) => Self::Fatal(message),
            Failure::CorruptState(error) | Failure::Other(error) => error,
        }
    }
}

/// The error message for a data directory in which force-new-cluster was interrupted.
pub(in crate::store::raft) const HALF_FORCED: &str = "`kvtool force-new-cluster` was not completed here: run it \
    again; or, if the other members are back, remove this one, move its data directory aside and \
    add it again";

/// Returns the error message for a member that has started before but lost its data.
pub fn already_started(id: u64) -> Explanation {
    lost_data_advice(id).into()
}

fn lost_data_advice(id: u64) -> Advice {
    Advice::new(format!(
        "member {id:x} has already been bootstrapped, and its data directory has lost what it held"
    ))
    .offer(replace_member(
        "If the other members have a quorum",
        Some(id),
    ))
    .note(AFTER_RESTORE)
}

/// Like [`already_started`], for a member that has bootstrapped a single-member cluster a second
/// time.
pub(in crate::store::raft) fn bootstrapped_again(id: u64) -> Explanation {
    let other_cause = format!(
        "If the members connecting to it belong to another cluster, stop them and delete the file \
         {ALREADY_STARTED} in its data directory"
    );
    lost_data_advice(id).note(other_cause).into()
}
