//! The etcd data model on top of any store: revisions, transactions, watches, leases and
//! compaction.
//!
//! A read opens a view of the store and sees a single revision. Writes go through the sequencer
//! (`write::sequencer`), which evaluates many requests against one overlay and commits them as one
//! batch.
//!
//! If the store can be shared, several servers may open the same keyspace. Correctness does not
//! depend on how many there are or on which one is the leader. Each server learns of the others'
//! writes through its tailer (`cluster::tailer`) and forwards its own writes to the leader
//! (`cluster::forward`) to avoid conflicts.

pub mod auth;
mod cache;
mod cluster;
mod commit;
mod compat;
mod count;
pub mod instance;
pub mod keyspace;
mod lease;
mod maintenance;
pub(crate) mod offload;
mod overlay;
mod publish;
mod read;
pub mod snapshot;
pub mod stats;
pub mod tenant;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod txn;
pub mod watch;
pub mod write;

pub use cache::Coverage;
pub use instance::{Advertised, Instance, InstanceStatus, Observation, Options, SnapshotFile};
pub use maintenance::compaction::AutoCompaction;
pub use offload::offload;
pub use publish::relay::Report;
pub use publish::tailer::Tailer;
pub use read::encoded_range::{CHUNK_BYTES, EncodedRange, RESPONSE_BYTES_MAX, RangeOutput};
pub use read::may_take_long;
pub use tenant::limits::{Overrides, TenantLimits};
pub use watch::{WatchOutput, WatcherCounts};
pub use write::queue::{QueueSlots, Queued, Taken};

#[doc(hidden)]
pub use compat::in_mvcc::*;
