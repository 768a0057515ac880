//! A member's data directory: how it is created, read and changed while the member does not run.
//!
//! - `data_dir`: initializes and loads a member's data directory.
//! - `marker`: the files that keep a forked or rolled-back member from starting.
//! - `position`: the file from which a member starts if its state does not open.
//! - `bootstrap`: starts a cluster from existing data.
//! - `stopped`: reads a member's directory without starting the member.
//! - `replaced`: keeps the stores of a server's earlier members.
//! - `force_new_cluster`: recovers a single-member cluster after quorum loss.
//! - `offline`: reads the directory of a stopped server without modifying it.
//! - `mixed`: recognizes a directory that mixes the files of two states, and separates them.

pub(super) mod bootstrap;
pub(super) mod data_dir;
pub(crate) mod force_new_cluster;
pub(crate) mod marker;
pub(crate) mod mixed;
pub(crate) mod offline;
pub(super) mod position;
pub(crate) mod replaced;
pub(super) mod stopped;
