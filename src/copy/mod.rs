//! Copies of a running server's keyspace.
//!
//! Each module depends only on those listed after it:
//!
//! - `backup`: continuous backup, and restores from its archive (ADR 61).
//! - `standby`: keeps an instance a copy of another cluster, until its promotion (ADR 62).
//! - `upstream`: the server that a migration, a backup or a standby reads, and the checks that it
//!   has not been restored or replaced.

#[cfg(feature = "backup")]
pub(crate) mod backup;
pub(crate) mod standby;
pub(crate) mod upstream;
