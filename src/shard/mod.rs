//! The sharded plane: one flat key space spread over many groups, each a separate etcd keyspace.
//!
//! Keys are divided into partitions, and a numbered configuration assigns each partition to a
//! group. It is stored in the master keyspace, which may also be a group. Everything uses etcd
//! transactions, so a group can be a kvtool Raft cluster, kvtool servers on FoundationDB, or etcd.
//!
//! - `config`: the partition assignment and its transitions, without I/O.
//! - `layout`: the keys in a group's keyspace. Every transaction checks the partition's fence, so
//!   clients need no timely notice of a move.
//! - `backend`: the interface to a keyspace.
//! - `master`: storage of the configuration.
//! - `session`: deduplication of retried writes.
//! - `router`: routing of reads and writes to the owning group.
//! - `membership`: adding and removing groups.
//! - `operator`: moving, splitting and merging partitions, and resuming interrupted changes.
//!
//! ADR 37 explains the design, and `docs/LAYOUT.md` describes the stored records.

mod backend;
mod config;
mod layout;
mod master;
mod membership;
mod operator;
mod router;
mod session;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use backend::{Fault, Keyspace};
pub use config::{Change, Configuration, Partition, Task};
pub use operator::Operator;
pub use router::{Router, Write};

use std::sync::Arc;
use tonic::Code;

/// `Result` with the sharded plane's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An error from the sharded plane.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// No group has joined yet.
    #[error("there are no groups yet: add one with `kvtool shard join`")]
    NoGroups,
    /// The group does not exist.
    #[error("group {0} not found")]
    NoSuchGroup(String),
    /// The partition does not exist.
    #[error("partition {0} not found")]
    NoSuchPartition(u64),
    /// No configuration has this number.
    #[error("configuration {0} not found")]
    NoSuchConfiguration(u64),
    /// The request is invalid in the current configuration.
    #[error("{0}")]
    Refused(&'static str),
    /// Another change is in progress; only one runs at a time.
    #[error(
        "another change is in progress ({0}): wait for it, finish it with `kvtool shard \
         resume` if its process has exited, or abort it with `kvtool shard cancel`"
    )]
    Busy(String),
    /// A group has seen a later configuration than the master has.
    #[error(
        "{0} has seen a later configuration than this one: either a later change is in \
         progress, or the master keyspace was restored from a backup"
    )]
    Ahead(String),
    /// The master has an older configuration than this process has already seen.
    #[error(
        "the master keyspace was restored from a backup: if all groups were restored too, \
         restart this process"
    )]
    PutBack,
    /// Another process took over or canceled the change.
    #[error("another process took over or canceled this change: see `kvtool shard list`")]
    Overtaken,
    /// An atomic write spans more than one partition.
    #[error("the keys span several partitions: only keys of one partition can be written together")]
    SeveralPartitions,
    /// A group's keyspace rejected the request.
    #[error("{group}: {error}")]
    Keyspace {
        /// The group name, or `the master`.
        group: String,
        /// The error that the keyspace returned.
        error: crate::error::Error,
    },
    /// The group did not respond in time. Nothing was written.
    #[error("{group} is unavailable: {reason}")]
    Unavailable {
        /// The group name, or `the master`.
        group: String,
        /// The last failure.
        reason: Arc<str>,
    },
    /// A write was sent, but its outcome is unknown.
    #[error("the outcome of the write is unknown: {group} is not responding ({reason})")]
    Unknown {
        /// The group name.
        group: String,
        /// The last failure.
        reason: Arc<str>,
    },
    /// A stored record cannot be decoded.
    #[error("{0} is corrupt or was written by a newer kvtool")]
    Unreadable(&'static str),
}

impl Error {
    /// Returns whether a group rejected the write because it is out of space.
    pub fn is_full(&self) -> bool {
        matches!(self, Self::Keyspace { error, .. } if *error == crate::error::Error::NoSpace)
    }
}

impl From<Error> for crate::error::Error {
    fn from(error: Error) -> Self {
        let code = match &error {
            Error::NoGroups
            | Error::NoSuchGroup(_)
            | Error::NoSuchPartition(_)
            | Error::NoSuchConfiguration(_) => Code::NotFound,
            Error::Refused(_) => Code::FailedPrecondition,
            Error::SeveralPartitions => Code::InvalidArgument,
            Error::Busy(_) | Error::Unavailable { .. } => Code::Unavailable,
            Error::Unknown { .. } => Code::DeadlineExceeded,
            Error::Overtaken | Error::Ahead(_) | Error::PutBack => Code::Aborted,
            Error::Keyspace { error, .. } => error.code(),
            Error::Unreadable(_) => Code::DataLoss,
        };
        Self::Relayed {
            code,
            text: error.to_string().into(),
        }
    }
}
