//! The rules of a member. They use no disk, socket or clock, so a simulator can run a whole cluster.
//!
//! - `entry`: encodes a batch as a log entry.
//! - `node`: one Raft node. It takes messages, ticks and proposals.
//! - `ready`: what the node needs sent, written and applied.
//! - `pipeline`: the order of those steps.
//! - `log`: the read interface of the log.
//! - `proposals`, `read_index`: pending proposals and linearizable reads.
//! - `validate`: checks messages from peers.
//! - `fork`: detects that this member's history has forked from the leader's.
//! - `history`: a member's generation and terms, by which two members compare their logs.
//! - `conf_change`: validates membership changes.
//! - `members`: the membership record.
//! - `apply`: applies committed entries to the state machine.
//! - `transfer`: decides whether a leader hands over, and to whom.
//! - `repair`: the rules for replacing a corrupt state with the leader's.
//! - `queue`: bounded message queues.

pub(super) mod apply;
pub(super) mod conf_change;
pub(super) mod entry;
pub(super) mod fork;
pub(super) mod history;
pub(super) mod log;
pub(super) mod members;
pub(super) mod node;
pub(super) mod pipeline;
pub(super) mod proposals;
pub(super) mod queue;
pub(super) mod read_index;
pub(super) mod ready;
pub(super) mod repair;
pub(super) mod transfer;
pub(super) mod validate;
