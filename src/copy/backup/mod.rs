//! Continuous backup to an archive, and restores from it (ADR 61).
//!
//! An archive is one numbered log of segments, each of which has the hash of the one before it.
//! Some segments announce a base, which is a snapshot. A timeline is a part of the log without a
//! break in the source's history. `docs/reference/layout.md` has the format.
//!
//! Each large buffer is freed by the thread that has allocated it. Otherwise mimalloc reuses it
//! later, and a backup or a restore holds more memory.
//!
//! - `run`, `restore`, `verify`, `prune`, `merge`: the operations.
//! - `object`: reads and writes a snapshot in a store, outside of any archive.
//! - `point`: finds the base and the segments for a time or a revision.
//! - `catalog`: finds the bases and the restorable periods.
//! - `scope`: says whether an archive holds a keyspace, all tenants or a sharded service.
//! - `service`: restores all groups of a sharded service.
//! - `base`, `log`, `tenants`, `epoch`, `archive`: read and write the objects.
//! - `segment`, `merged`, `encryption`: the formats.
//! - `location`, `http`, `retries`: reach the store, and retry reads from it.
//! - `credentials_file`, `external_account`: the credentials that `object_store` cannot read.
//! - `rollback`: finds the timelines after which the revision went back.
//! - `fuzzing`: the fuzz harnesses for the formats.
//! - `time`, `error`: times and errors.

mod archive;
mod base;
pub(crate) mod catalog;
mod credentials_file;
mod encryption;
mod epoch;
mod error;
mod external_account;
pub(crate) mod fuzzing;
mod http;
mod location;
mod log;
mod merge;
mod merged;
mod object;
mod point;
pub(crate) mod prune;
pub(crate) mod restore;
mod retries;
mod rollback;
pub(crate) mod run;
mod scope;
mod segment;
pub(crate) mod service;
mod tenants;
mod time;
pub(crate) mod verify;

pub(crate) use archive::Archive;
pub(crate) use encryption::{IdentityArgs, RecipientArgs};
pub(crate) use error::{ArchiveError, BackupError};
pub(crate) use location::CredentialArgs;
pub(crate) use object::Object;
pub(crate) use point::Target;
pub(crate) use rollback::Rollback;
pub(crate) use time::Time;
