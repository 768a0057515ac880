//! The records by which the servers that share a keyspace know of each other.

pub(crate) mod registry;
pub(crate) mod writer_record;
