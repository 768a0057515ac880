//! Storage backend selection.

use super::declaration::Scope;
use super::fdb::foundationdb;
use super::layers::{Layers, Source};
use super::table::{DATA_DIR, INITIAL_CLUSTER, STORE};
use super::{FdbArgs, StoreKind};
use crate::error::UsageError;
use crate::files::input::temp_dir;
use crate::store::fdb;
use std::path::{Path, PathBuf};

/// The storage backend.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Backend {
    /// A data directory replicated with Raft.
    Raft(PathBuf),
    /// A data directory without replication.
    Local(PathBuf),
    /// A FoundationDB cluster.
    Fdb(Box<fdb::Options>),
    /// This process's memory.
    Memory,
}

impl Backend {
    /// Returns the data directory, if the backend has one.
    pub fn directory(&self) -> Option<&Path> {
        match self {
            Backend::Raft(path) | Backend::Local(path) => Some(path),
            Backend::Fdb(_) | Backend::Memory => None,
        }
    }

    /// Returns the directory for large temporary files. The data directory is preferred, because
    /// the system's temporary directory may be in memory.
    pub fn temp_dir(&self) -> PathBuf {
        self.directory().map_or_else(temp_dir, Path::to_owned)
    }

    /// Validates the backend flags and their environment variables, for subcommands that take no
    /// other server settings.
    ///
    /// # Errors
    ///
    /// Fails if a value is invalid or does not apply to the selected backend.
    pub fn given(
        store: Option<String>,
        data_dir: Option<String>,
        fdb: FdbArgs,
    ) -> Result<Self, UsageError> {
        let flags = fdb.0.with(STORE, store).with(DATA_DIR, data_dir);
        backend(&Layers::of_process(&flags, None)?)
    }
}

/// Returns whether the server is a member of a Raft cluster.
pub(super) fn uses_raft(layers: &Layers) -> Result<bool, UsageError> {
    Ok(match layers.value(STORE)? {
        StoreKind::Raft => true,
        StoreKind::Memory => layers.non_empty(INITIAL_CLUSTER).is_some(),
        StoreKind::Local | StoreKind::Fdb => false,
    })
}

pub(super) fn backend(layers: &Layers) -> Result<Backend, UsageError> {
    let store = layers.value(STORE)?;
    let directory = layers.get(DATA_DIR);
    let is_directory_given = directory.source != Source::Default && !directory.is_default();
    if is_directory_given && !store.has_directory() {
        let problem = format!(
            "--store {} has no data directory: remove this setting",
            layers.get(STORE).text
        );
        return Err(directory.refuse(problem));
    }

    if store != StoreKind::Fdb
        && let Some(setting) = layers.find_explicit(Scope::Fdb)
    {
        return Err(setting.refuse("requires --store fdb: add that flag or remove this setting"));
    }

    if !uses_raft(layers)?
        && let Some(setting) = layers.find_explicit(Scope::Raft)
    {
        return Err(setting.refuse(
            "requires --store raft, or --store memory with --initial-cluster: add that or remove \
             this setting",
        ));
    }

    Ok(match store {
        StoreKind::Raft => Backend::Raft(layers.value(DATA_DIR)?),
        StoreKind::Local => Backend::Local(layers.value(DATA_DIR)?),
        StoreKind::Fdb => Backend::Fdb(Box::new(foundationdb(layers)?)),
        StoreKind::Memory => Backend::Memory,
    })
}
