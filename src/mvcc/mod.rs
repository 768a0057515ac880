//! An etcd keyspace over any store: revisions, transactions, watches, leases, compaction.
//!
//! Reads open a view of the store and see one revision of it. Writes go through the
//! [`sequencer`], which evaluates many of them over one [`scratch`] and commits them as one batch.
//!
//! Several servers may have the same keyspace open, where the store can be shared. Nothing they
//! write depends on which of them leads, or on how many there are; the [`follower`] of each hears
//! of what the others have written, and [`forward`] spares them to be in each other's way.

pub mod auth;
mod cache;
pub mod cluster;
mod count;
pub mod instance;
pub mod keyspace;
mod lease;
pub mod maintenance;
pub(crate) mod offload;
mod read;
pub mod snapshot;
pub mod stats;
pub mod tenant;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod txn;
pub mod watch;
mod write;

pub use cache::Coverage;
pub use cluster::relay::Report;
pub use cluster::tailer::Follower;
pub use instance::{Advertised, Instance, InstanceStatus, Observation, Options, SnapshotFile};
pub use maintenance::compaction::AutoCompaction;
pub use offload::apart;
pub use read::encoded_range::{ANSWER_BYTES_MAX, Listing, PIECE_BYTES, Ranged};
pub use read::may_take_long;
pub use tenant::limits::{Allowance, Overrides};
pub use watch::{Audience, WatchAnswer};
pub use write::queue::{Places, Queued, Taken};
