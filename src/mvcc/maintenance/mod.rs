//! Compaction, alarms, hashes and other maintenance of a keyspace.

pub(crate) mod alarm;
pub(crate) mod compaction;
pub mod corruption_check;
pub(crate) mod downgrade;
pub(crate) mod gc;
pub(crate) mod hash;
