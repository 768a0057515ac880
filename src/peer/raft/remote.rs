//! The protocol with which a member whose disk lags uses the state of another member (ADR 13).
//!
//! - `client`: chooses that member, and returns to the own state once the disk has caught up.
//! - `server`: offers this member's state.

pub(super) mod client;
pub(super) mod server;

use crate::pb::kvtool::raft::remote::v1::propose_response::Outcome;
use crate::store::ApplyError;
use crate::store::raft::Raft;
use std::time::Duration;

/// The server reports its applied index at least this often.
const REPORT_INTERVAL: Duration = Duration::from_millis(100);

/// The definite results of a proposal. Every other result is an unknown outcome for the client.
const OUTCOMES: [(Outcome, Result<(), ApplyError>); 4] = [
    (Outcome::Applied, Ok(())),
    (Outcome::Conflict, Err(ApplyError::Conflict)),
    (Outcome::NoLeader, Err(ApplyError::NoLeader)),
    (Outcome::TooLarge, Err(ApplyError::TooLarge)),
];

/// Returns the ID of the member's generation in hexadecimal, or `None` while it has no state.
fn generation_of(raft: &Raft) -> Option<String> {
    Some(format!("{:x}", raft.generation()?.id))
}
