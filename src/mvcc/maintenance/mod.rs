//! Background jobs (compaction, lease expiry, clock synchronization, garbage collection) and
//! keyspace hashes.

pub(crate) mod auto_compaction;
pub(crate) mod clock_sync;
pub(crate) mod compaction;
pub(crate) mod gc;
pub(crate) mod hash;
pub(crate) mod leases;
