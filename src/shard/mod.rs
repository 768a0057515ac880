//! The sharded plane: one flat key space spread over many groups, each a separate etcd keyspace.
//!
//! Keys are divided into partitions, and a numbered configuration assigns each partition to a
//! group. It is stored in the master keyspace, which may also be a group. Everything uses etcd
//! transactions, so a group can be a kvtool Raft cluster, kvtool servers on FoundationDB, or etcd.
//!
//! Two kinds of records in a group's keyspace appear throughout this module:
//!
//! - A *fence* says that the group owns a partition. Every request compares it, so a request that
//!   was routed by an outdated configuration fails instead of reaching the old owner.
//! - A *marker* says that a write has been applied, so that a retry does not apply it again.

// Each module imports only modules that are listed below it.
//
// The service on the network:
// - `server`: runs a gateway or a node.
// - `client`: the client of gateways and nodes.
// - `api`: the data plane and the control plane, over gRPC and REST.
// - `watch`: follows a range of keys through all changes of its partitions.
// - `clusters`: takes a command or a backup to the master and the groups.
//
// Operations on the assignment:
// - `snapshot`: saves and restores partitions.
// - `upkeep`: the background work of a gateway or node.
// - `balance`: evens out the groups, and empties one that leaves.
// - `usage`: measures partitions.
// - `survey`: reads or samples the keys of a group.
// - `partitions`: adds and removes partitions.
// - `membership`: adds and removes groups.
// - `rebuild`: refills a lost master.
// - `cleanup`: deletes what moves leave behind.
// - `operator`: runs changes, and resumes interrupted ones.
// - `transfer`: copies a moving partition.
// - `outcome`: decides how a change ends.
//
// Operations on data:
// - `removal`: deletes a range of keys in batches.
// - `service`: puts one of the two kinds of queues in front of the writes.
// - `pipeline_queues`: passes the writes of each partition through the pipeline.
// - `append_queues`: orders the appends to each key, if there is no pipeline.
// - `ordered`: commits what has been queued.
// - `replace`: writes a key and returns its previous value.
// - `swap`: changes many keys at once, each on its own condition.
// - `write`: commits writes.
// - `full_group`: lets deletions through in a group that is out of space.
// - `pipeline`: the stages that writes pass through.
// - `read`: gets and scans.
// - `changes`: the change log of a partition.
//
// Routing:
// - `health`: explains why a group does not serve its keys.
// - `unfinished_restore`: the master's records of restores.
// - `master_address`: tells the master from its copies.
// - `identity`: tells a group from its copies.
// - `router`: finds the owner of a key.
// - `retry`: paces the attempts of one request.
// - `request`: the requests and results of the data plane.
// - `session`: numbers writes, so that retries are recognized.
//
// Stored records:
// - `receipt`: the value of a marker.
// - `lock`: the right to change the partitions of a group.
// - `saved`: a group's copy of the configuration.
// - `master`: stores the configurations.
// - `config`: the partition assignment.
//
// Access to keyspaces:
// - `history`: reads past and future changes.
// - `group`: adds retries.
// - `remote`: calls a keyspace over gRPC.
// - `local`: calls the keyspace in this process.
// - `page`: limits the size of responses.
// - `layout`: names the keys in a group's keyspace.
// - `backend`: the interface to a keyspace.
//
// ADR 37 explains the design, and `docs/reference/layout.md` describes the stored records.

pub(crate) mod api;
mod append_queues;
mod backend;
mod balance;
mod changes;
mod cleanup;
pub(crate) mod client;
pub(crate) mod clusters;
mod config;
mod full_group;
mod group;
mod health;
mod history;
mod identity;
mod layout;
mod local;
mod lock;
mod master;
mod master_address;
mod membership;
mod operator;
mod ordered;
mod outcome;
mod page;
mod partitions;
pub mod pipeline;
mod pipeline_queues;
mod read;
mod rebuild;
mod receipt;
pub(crate) mod remote;
mod removal;
mod replace;
mod request;
mod retry;
mod router;
mod saved;
pub(crate) mod server;
mod service;
mod session;
pub(crate) mod snapshot;
mod survey;
mod swap;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod transfer;
mod unfinished_restore;
mod upkeep;
mod usage;
mod watch;
mod write;

pub use request::{Batch, Operation};

pub(crate) use backend::{Fault, Keyspace, batches};
pub(crate) use balance::{BalanceEvent, Pace, Plan, is_far_from_even};
pub(crate) use config::{Change, Configuration, Partition};
pub(crate) use health::{ProblemKind, ServiceHealth};
pub(crate) use master::NEWEST as CONFIGURATION_KEY;
pub(crate) use membership::check_group_name;
pub(crate) use operator::Operator;
pub(crate) use read::Scanner;
pub(crate) use removal::Removal;
pub(crate) use request::{Condition, DataError, Identity, Version, Versions, Write, WriteRequest};
pub(crate) use router::Router;
pub(crate) use service::DataPlane;
pub(crate) use session::{CLIENT_TTL, ClientId, RequestId, Session, Ticket};
pub(crate) use swap::{SWAP_KEYS, Swap};
pub(crate) use unfinished_restore::Unfinished;
pub(crate) use usage::{Usage, group_bytes};
pub(crate) use watch::RangeWatch;
pub(crate) use write::{PAIR_BYTES_MAX, check_size};

use std::sync::Arc;
use tonic::Code;

/// `Result` with the sharded plane's [`Error`].
pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// An error from the sharded plane.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Error {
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
        "another change is in progress ({0}): wait for it, finish it with `kvtool shard resume` if \
         its process has exited, or abort it with `kvtool shard cancel <connection flags>`"
    )]
    Busy(String),
    /// A group has seen a later configuration than the master has.
    #[error(
        "{0} has seen a later configuration than this one: either a later change is in \
         progress, or the master keyspace was restored from a backup and needs `kvtool shard \
         rebuild <connection flags>`"
    )]
    Ahead(String),
    /// The master has an older configuration than this process has already seen.
    #[error(
        "the master keyspace was restored from a backup: run `kvtool shard rebuild <connection \
         flags>`, or restart this process if all groups were restored too"
    )]
    PutBack,
    /// The master is a copy of the one that runs at these URLs.
    #[error(
        "the given cluster is a copy of the master at {}, and lists the live groups: use that \
         master, or stop it for good if the copy is to replace it",
        .0.escape_debug()
    )]
    CopyOfMaster(String),
    /// Another process took over or canceled the change.
    #[error("another process took over or canceled this change: see `kvtool shard list`")]
    Overtaken,
    /// An atomic write spans more than one partition.
    #[error("the keys span several partitions: only keys of one partition can be written together")]
    SeveralPartitions,
    /// A group's keyspace rejected the request, or the request is invalid for the named object.
    #[error("{group}: {error}")]
    Keyspace {
        /// The group name, `the master`, or the object that the error is about.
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
    /// Returns an error that says what is wrong with `subject`.
    pub(crate) fn rejected(subject: impl ToString, code: Code, problem: impl ToString) -> Self {
        Self::Keyspace {
            group: subject.to_string(),
            error: crate::error::Error::Relayed {
                code,
                text: problem.to_string().into(),
            },
        }
    }

    /// Returns the error for a client of a gateway or node. If a group has rejected that server's own
    /// credentials, the client must not take it for a fault of its request or its token.
    pub(crate) fn for_client(self) -> Self {
        use crate::error::Error::{AuthFailed, PermissionDenied, UserEmpty};
        match self {
            Self::Keyspace {
                group,
                error: error @ (AuthFailed | PermissionDenied | UserEmpty),
            } => {
                let reason = format!(
                    "it rejects the credentials of this gateway or node ({error}): correct that \
                     server's user and password"
                );
                let reason = reason.into();
                Self::Unavailable { group, reason }
            }
            other => other,
        }
    }

    /// Returns whether a keyspace was refused because it is a copy of a group.
    pub(crate) fn is_copy(&self) -> bool {
        *self == lock::IS_COPY
    }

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
            Error::Refused(_) | Error::CopyOfMaster(_) => Code::FailedPrecondition,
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

impl From<Error> for tonic::Status {
    fn from(error: Error) -> Self {
        crate::error::Error::from(error.for_client()).into()
    }
}
