//! Validates messages from peers.
//!
//! raft-rs trusts its peers. It panics on an inconsistent message, or when a peer knows of entries
//! that this member has lost. This module detects and distinguishes both cases first.

use super::proposals::PROPOSAL_ID_BYTES;
use crate::advice::Advice;
use crate::advice::procedures::{force_stopped, replace_member};
use crate::store::raft::directory::marker::AFTER_RESTORE;
use raft::eraftpb::{Entry, Message, MessageType};

/// The reason a peer's message was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Refusal {
    /// The message is addressed to another member, or its type is local-only.
    #[error("a peer sent a message that is not for this member")]
    Misdirected,
    /// The message is inconsistent.
    #[error("a peer sent a malformed Raft message")]
    Senseless,
    /// A follower has committed entries that this leader does not have.
    #[error("{}", ahead_advice())]
    Ahead,
    /// This member has lost entries that it acknowledged to the leader.
    #[error("{}", log_lost_advice())]
    LogLost,
}

fn ahead_advice() -> Advice {
    let situation = "a member has committed entries that its leader does not have: other members \
                     that stored them lost their disks, and the cluster continued without the entries";
    Advice::new(situation)
        .offer(force_stopped("To continue with that member", "<directory>"))
        .offer(replace_member("Otherwise, on that member", None))
        .note(AFTER_RESTORE)
}

pub(in crate::store::raft) fn log_lost_advice() -> Advice {
    Advice::new("this member's log has lost entries that it had acknowledged")
        .offer(replace_member("If the other members have a quorum", None))
        .note(AFTER_RESTORE)
}

/// The local state that messages are validated against.
pub(in crate::store::raft) struct LocalState {
    pub(in crate::store::raft) id: u64,
    pub(in crate::store::raft) term: u64,
    pub(in crate::store::raft) last_index: u64,
    pub(in crate::store::raft) is_leader: bool,
}

/// Rejects a message that would be unsafe to pass to raft-rs.
pub(in crate::store::raft) fn check(message: &Message, own: &LocalState) -> Result<(), Refusal> {
    if message.to != own.id || message.from == own.id || message.from == 0 {
        return Err(Refusal::Misdirected);
    }

    match message.get_msg_type() {
        MessageType::MsgAppend => {
            // The entries must have consecutive indexes, and terms that neither fall nor exceed the
            // leader's.
            let indexed = message.entries.iter().zip(message.index.wrapping_add(1)..);
            let mut previous_term = message.log_term;
            for (entry, index) in indexed {
                if entry.index != index || entry.term < previous_term || entry.term > message.term {
                    return Err(Refusal::Senseless);
                }
                previous_term = entry.term;
            }
        }
        // A heartbeat's commit index never exceeds what this member acknowledged in the leader's
        // term.
        MessageType::MsgHeartbeat => {
            if message.term >= own.term && message.commit > own.last_index {
                return Err(Refusal::LogLost);
            }
        }
        MessageType::MsgAppendResponse => {
            let leads_this_term = message.term == own.term && own.is_leader;
            if leads_this_term && !message.reject && message.index > own.last_index {
                return Err(Refusal::Ahead);
            }
        }
        MessageType::MsgReadIndex | MessageType::MsgReadIndexResp => {
            if message.entries.len() != 1 {
                return Err(Refusal::Senseless);
            }
        }
        MessageType::MsgSnapshot => {
            if message.get_snapshot().get_metadata().index == 0 {
                return Err(Refusal::Senseless);
            }
        }
        MessageType::MsgRequestVote
        | MessageType::MsgRequestVoteResponse
        | MessageType::MsgRequestPreVote
        | MessageType::MsgRequestPreVoteResponse
        | MessageType::MsgHeartbeatResponse
        | MessageType::MsgTimeoutNow => {}
        MessageType::MsgPropose => {
            let has_proposal_id = |entry: &Entry| entry.context.len() == PROPOSAL_ID_BYTES;
            if message.entries.is_empty() || !message.entries.iter().all(has_proposal_id) {
                return Err(Refusal::Senseless);
            }
        }
        // These types are local and are never sent between members.
        MessageType::MsgTransferLeader
        | MessageType::MsgHup
        | MessageType::MsgBeat
        | MessageType::MsgUnreachable
        | MessageType::MsgSnapStatus
        | MessageType::MsgCheckQuorum => return Err(Refusal::Misdirected),
    }
    Ok(())
}
