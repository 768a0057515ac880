//! Storage backend selection.

use super::fdb::foundationdb;
use super::layers::{Layers, Source};
use super::{FdbArgs, RawSettings, non_empty, parse};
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
        let flags = RawSettings::from_backend(store, data_dir, fdb);
        backend(&Layers::of_process(&flags, None)?)
    }
}

/// Key prefixes of the settings that apply only to the Raft backend.
pub const CLUSTER_FLAGS: [&str; 11] = [
    "corrupt-check-time",
    "compact-hash-check-",
    "initial-corrupt-check",
    "set-member-localaddr",
    "strict-reconfig-check",
    "max-learners",
    "listen-peer-urls",
    "initial-cluster",
    "heartbeat-interval",
    "election-timeout",
    "peer-",
];

/// Returns whether the server is a member of a Raft cluster.
pub(super) fn uses_raft(layers: &Layers) -> bool {
    match layers.get("store").text.as_str() {
        "raft" => true,
        "memory" => !layers.get("initial-cluster").text.is_empty(),
        _ => false,
    }
}

pub(super) fn backend(layers: &Layers) -> Result<Backend, UsageError> {
    let directory = layers.get("data-dir");
    let store = layers.get("store");
    if !["raft", "local", "fdb", "memory"].contains(&store.text.as_str()) {
        return Err(store.refuse("the store must be raft, local, fdb or memory"));
    }

    let has_directory = ["raft", "local"].contains(&store.text.as_str());
    let is_directory_given = directory.source != Source::Default && !directory.is_default();
    if is_directory_given && !has_directory {
        let problem = format!(
            "--store {} has no data directory: remove this setting",
            store.text
        );
        return Err(directory.refuse(problem));
    }

    if store.text != "fdb"
        && let Some(setting) = layers.find_explicit("fdb-")
    {
        return Err(setting.refuse("requires --store fdb: add that flag or remove this setting"));
    }

    if !uses_raft(layers)
        && let Some(setting) = CLUSTER_FLAGS
            .iter()
            .find_map(|prefix| layers.find_explicit(prefix))
    {
        return Err(setting.refuse(
            "requires --store raft, or --store memory with --initial-cluster: add that or remove \
             this setting",
        ));
    }

    match store.text.as_str() {
        "raft" => parse(directory, non_empty).map(|path| Backend::Raft(path.into())),
        "local" => parse(directory, non_empty).map(|path| Backend::Local(path.into())),
        "fdb" => foundationdb(layers).map(|options| Backend::Fdb(Box::new(options))),
        _ => Ok(Backend::Memory),
    }
}
