//! The sharded plane: one space of plain keys over many groups, each of them an etcd keyspace of its own.
//!
//! The keys are cut into partitions, and a numbered configuration says which group has which. It is kept in the
//! keyspace of the master, which may be one of the groups. All of it is done by transactions of etcd's API, so
//! a group is any server of that: a Raft group of kvtool's, servers over FoundationDB, or an etcd.
//!
//! - `configuration`: who has what, and how that may change; decides nothing by looking at the world.
//! - `layout`: what is where in a group's keyspace. Each transaction checks there that the group has the partition, so
//!   nobody has to be told in time when that leaves.
//! - `keyspace`: what is asked of a keyspace, and what may come back.
//! - `master`: the configuration in its keyspace.
//! - `session`: who has written, so that a write that is tried again happens once.
//! - `router`: finds the group of a key, and reads and writes there.
//! - `member`: keyspaces that become groups, and cease to be.
//! - `change`: moves, splits and merges partitions, and goes on where another process has stopped.
//!
//! Why it is like this: `docs/adr/0037-sharded-plane.md`; what is stored: `docs/LAYOUT.md`.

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

/// `Result` with this plane's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why something was not done.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// There is no group yet.
    #[error("there are no groups yet: add one with `kvtool shard join`")]
    NoGroups,
    /// No group has that name.
    #[error("there is no group of the name {0}")]
    NoSuchGroup(String),
    /// No partition has that number.
    #[error("there is no partition {0}")]
    NoSuchPartition(u64),
    /// No configuration had that number.
    #[error("there is no configuration {0}")]
    NoSuchConfiguration(u64),
    /// What was asked of the configuration makes no sense as it is.
    #[error("{0}")]
    Refused(&'static str),
    /// Partitions change one after the other.
    #[error(
        "another change is under way ({0}): wait for it, or finish it with `kvtool shard resume` if its process is gone, or \
         give it up with `kvtool shard cancel`"
    )]
    Busy(String),
    /// A group has seen a later configuration than the master has.
    #[error(
        "{0} has seen a later configuration than this one: a later change is being done, or the keyspace of the configuration \
         was put back from a backup"
    )]
    Ahead(String),
    /// The master has an older configuration than this process knew.
    #[error(
        "the keyspace of the configuration was put back from a backup: if all groups were, too, start this process again"
    )]
    PutBack,
    /// Another process has taken the change over, or given it up.
    #[error("another process has taken this over, or given it up: see `kvtool shard list`")]
    Overtaken,
    /// Keys that are written together are in one partition.
    #[error("these keys are in several partitions, and only those of one can be written together")]
    SeveralPartitions,
    /// The keyspace behind a group refused.
    #[error("{group}: {error}")]
    Keyspace {
        /// Its name, or `the master`.
        group: String,
        /// Its answer.
        error: crate::error::Error,
    },
    /// Nobody answered in time. Nothing was written.
    #[error("{group} cannot serve now: {reason}")]
    Unavailable {
        /// Its name, or `the master`.
        group: String,
        /// What was last heard.
        reason: Arc<str>,
    },
    /// A write was sent, and nobody says what became of it.
    #[error("the outcome of the write is unknown: {group} does not answer ({reason})")]
    Unknown {
        /// Its name.
        group: String,
        /// What was last heard.
        reason: Arc<str>,
    },
    /// A record of this plane cannot be read.
    #[error("{0} is damaged, or of a newer kvtool")]
    Unreadable(&'static str),
}

impl Error {
    /// Whether a group has no room for what would be added.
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
