//! Requests that change the state of a keyspace without changing any key.

pub(crate) mod alarm;
pub(crate) mod auth_change;
pub(crate) mod compaction;
pub(crate) mod downgrade;
