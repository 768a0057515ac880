//! The etcd data model on top of any store: revisions, transactions, watches, leases and
//! compaction.
//!
//! A read opens a view (a consistent snapshot) of the store and sees a single revision. Writes go
//! through the sequencer (`write::sequencer`), which evaluates many requests against one overlay
//! and commits them as one batch.
//!
//! If the store can be shared, several servers may open the same keyspace. Correctness does not
//! depend on how many there are or on which one is the leader. Each server learns of the others'
//! writes through its [`Tailer`] and forwards its own writes to the leader ([`write::forward`]) to
//! avoid conflicts.
//!
//! # Layout
//!
//! Each module imports only modules that are listed below it.
//!
//! - [`instance`]: one open keyspace, with the operations that the API layer calls.
//! - `check`: verifies a stored keyspace or a snapshot file.
//! - `reader`: reads a keyspace from its store without opening an instance.
//! - [`snapshot`]: saves and restores etcd snapshot files.
//! - `maintenance`: compaction, lease expiry, garbage collection and keyspace hashes.
//! - [`write`](mod@write): queues requests, evaluates them in batches and commits the batches.
//! - `txn`: validates and executes puts, deletes and transactions.
//! - `lease`: grants, renews and revokes leases.
//! - `overlay`: the uncommitted changes of a batch, on top of the committed state.
//! - `read`: executes range requests.
//! - `publish`: passes committed batches to the cache, the watchers and other servers.
//! - [`tenant`]: the catalog of instances, their limits and their usage.
//! - `commit`: a committed batch, in the form in which it is published.
//! - [`watch`]: delivers events to watchers.
//! - `resources`: what all instances of a server share.
//! - `cache`: the live versions of keys, in memory.
//! - `count`: the number of live keys in each part of the keyspace.
//! - [`auth`]: users, roles, permissions and tokens.
//! - `cluster`: the records that each server keeps about itself in the store.
//! - [`keyspace`]: the key layout, the record encodings and basic reads of records.
//! - [`stats`]: the counters and histograms of an instance.
//! - `offload`: moves slow work off a connection's task.
//! - `oversize`: logs requests that exceed the size limit.

pub mod auth;
mod cache;
pub(crate) mod check;
mod cluster;
mod commit;
mod count;
pub mod instance;
pub mod keyspace;
pub(crate) mod lease;
mod maintenance;
pub(crate) mod offload;
mod overlay;
pub(crate) mod oversize;
mod publish;
mod read;
pub(crate) mod reader;
mod resources;
pub mod snapshot;
pub mod stats;
pub mod tenant;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(crate) mod tests;
mod txn;
pub mod watch;
pub mod write;

pub use cache::Coverage;
pub use instance::{Advertised, Instance, Observation, Options};
pub use maintenance::auto_compaction::AutoCompaction;
pub use publish::relay::Report;
pub use publish::tailer::Tailer;
pub use read::encoded_range::{CHUNK_BYTES, EncodedRange, RESPONSE_BYTES_MAX, RangeOutput};
pub use read::may_take_long;
pub(crate) use read::range_stream::decode_chunk;
pub(crate) use resources::Resources;
pub use tenant::limits::{Overrides, TenantLimits};
pub(crate) use txn::is_serializable;
pub use watch::{WatchOutput, WatcherCounts};
pub(crate) use write::queue::{QueueSlots, Queued, Taken};
