//! The protocols between the servers of a cluster.
//!
//! Each module depends only on those listed after it:
//!
//! - `raft`: the Raft transport between cluster members.
//! - `forward`: forwards writes to the leader.
//! - `stats`: statistics on the traffic with each peer.
//! - `version`: the version that servers announce to each other.

pub mod forward;
pub mod raft;
pub(crate) mod stats;
mod version;
