//! One module per subcommand.

pub(crate) mod alarm;
mod all_groups;
mod all_tenants;
pub(crate) mod auth;
#[cfg(feature = "backup")]
pub(crate) mod backup;
pub(crate) mod check;
mod child;
pub(crate) mod compact;
pub(crate) mod compaction;
pub mod completions;
mod confirm;
mod decryption;
pub(crate) mod defrag;
pub(crate) mod diff;
pub(crate) mod doctor;
pub(crate) mod downgrade;
pub(crate) mod dump;
mod each;
pub(crate) mod enable_compression;
pub(crate) mod endpoint;
pub(crate) mod force_new_cluster;
pub(crate) mod history;
pub(crate) mod inspect;
pub(crate) mod instance;
pub(crate) mod keys;
mod keyspace_page;
mod last_version;
pub(crate) mod lease;
pub(crate) mod load;
pub(crate) mod make_mirror;
pub(crate) mod member;
pub(crate) mod migrate;
mod namespace;
mod object_name;
pub(crate) mod promote;
mod reply;
mod restore_target;
pub(crate) mod resync;
mod scope;
pub(crate) mod serve;
pub(crate) mod shard;
pub(crate) mod snapshot;
mod standby_members;
pub(crate) mod status;
mod tenant_load;
pub(crate) mod top;
pub(crate) mod version;
mod waiting;

/// Returns the error for a request that a command declines, which has the exit code 4.
fn refusal(message: &str) -> anyhow::Error {
    crate::error::Error::relayed(tonic::Code::FailedPrecondition, message).into()
}

/// Returns `None` instead of an error if the user lacks the right to read.
fn unless_denied<T>(result: anyhow::Result<T>) -> anyhow::Result<Option<T>> {
    let is_denial = |status: &tonic::Status| status.code() == tonic::Code::PermissionDenied;
    match result {
        Err(error) if error.downcast_ref().is_some_and(is_denial) => Ok(None),
        result => result.map(Some),
    }
}
