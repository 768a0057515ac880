//! Saves and restores keyspaces in etcd's snapshot file format.
//!
//! Files use the buckets and encodings of etcd 3.7 for changes, leases, alarms, users and roles.
//! Members are omitted, because a restore starts a new cluster. Compacted history that has not been
//! deleted yet is included, and the server that opens the file deletes it.

#[cfg(feature = "backup")]
pub(crate) mod extension;
pub(crate) mod first_open;
mod floor;
mod listing;
mod loader;
mod mirror;
pub(crate) mod reader;
mod restore;
mod save;
mod space;
pub(crate) mod tenant_restore;
#[cfg(test)]
pub(crate) mod testing;

pub(crate) use super::lease::UNKNOWN_LEASE_SECONDS;
pub use first_open::initialize_restored;
pub(crate) use floor::{raise_revision, set_floor, set_pending_bump};
pub(crate) use listing::Listing;
pub use mirror::{Lease, Mirror, has_copy};
pub(crate) use mirror::{copied_revision, has_copy_or_reserve};
pub(crate) use restore::{
    BUMP_MAX, check_key, check_restorable, read_rules, restore_with_progress,
};
pub use restore::{Bump, Restored, restore};
pub use save::SnapshotMeta;
pub(crate) use save::{
    MASTER_KEY, OWN_KEYSPACE_HEADER, Part, UNSENT_PARTS_MAX, WARNING_HEADER, newest_view, send,
};

use crate::bolt::BoltError;
use crate::error::Error;
use crate::store::StoreError;

/// The names of etcd's buckets, in sorted order.
mod bucket {
    pub const ALARM: &str = "alarm";
    pub const AUTH: &str = "auth";
    pub const AUTH_ROLES: &str = "authRoles";
    pub const AUTH_USERS: &str = "authUsers";
    pub const CLUSTER: &str = "cluster";
    pub const KEY: &str = "key";
    pub const LEASE: &str = "lease";
    pub const MEMBERS: &str = "members";
    pub const MEMBERS_REMOVED: &str = "members_removed";
    pub const META: &str = "meta";
}

/// Keys in the `auth` bucket.
const AUTH_ENABLED: &[u8] = b"authEnabled";
const AUTH_REVISION: &[u8] = b"authRevision";
/// Keys in the `meta` bucket: the revisions of the last requested and last finished compactions.
const SCHEDULED_COMPACTION: &[u8] = b"scheduledCompactRev";
const FINISHED_COMPACTION: &[u8] = b"finishedCompactRev";

/// Returns whether the value of this key in the `meta` bucket is the revision of a compaction.
pub(crate) fn is_compaction(key: &[u8]) -> bool {
    key == SCHEDULED_COMPACTION || key == FINISHED_COMPACTION
}

/// A lease, as etcd stores it.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct StoredLease {
    #[prost(int64, tag = "1")]
    pub(crate) id: i64,
    #[prost(int64, tag = "2")]
    pub(crate) ttl: i64,
    /// The remaining TTL, or 0 if it was not checkpointed.
    #[prost(int64, tag = "3")]
    pub(crate) remaining_ttl: i64,
}

impl From<BoltError> for Error {
    fn from(error: BoltError) -> Self {
        match error {
            BoltError::Io(error) => failed(&error),
            error => Self::Store(StoreError::Unreadable(error.to_string().into())),
        }
    }
}

fn failed(error: &std::io::Error) -> Error {
    Error::Store(StoreError::Fatal(
        format!("snapshot file I/O failed: {error}").into(),
    ))
}

fn corrupt_file(what: &'static str) -> Error {
    BoltError::Damaged(what).into()
}
