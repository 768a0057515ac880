//! Cooperation between the servers that share a keyspace.

pub mod forward;
pub(crate) mod registry;
pub(crate) mod relay;
pub(crate) mod tailer;
