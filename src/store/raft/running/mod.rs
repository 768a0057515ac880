//! Connects the node of a running member to its disk, its peers and the clock.
//!
//! - `wal`, `entry_cache`: the log on disk, and its tail in memory.
//! - `open`: opens a member and starts its driver.
//! - `driver`: the thread that drives the node.
//! - `remote`: uses another member's state while this member's disk lags.
//! - `transport`: the interface to the network.
//! - `snapshot`, `stage`: snapshots for members that need entries already compacted from the log.
//! - `conversion`: gives the state of an earlier release the present layout.
//! - `membership`: changes of membership and leadership, and a member's own removal.
//! - `management`: what a cluster that manages its own membership reports about that.
//! - `liveness`: when a server has last seen that the others were alive.
//! - `failure`: the reasons for which a member stops or does not start.

mod conversion;
pub(super) mod driver;
pub(super) mod entry_cache;
pub(super) mod failure;
pub(crate) mod liveness;
pub(super) mod logger;
pub(super) mod management;
pub(super) mod membership;
pub(super) mod open;
pub(super) mod remote;
pub(super) mod snapshot;
pub(super) mod stage;
pub(super) mod transport;
pub(super) mod wal;
