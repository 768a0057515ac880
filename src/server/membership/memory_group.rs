//! The data directory of a member whose log and state are in memory.
//!
//! The directory is never opened again, so a restarted server joins as a new member. See ADR 45.

use crate::server::process::temporary_directory::TemporaryDirectory;
use crate::server::settings::{Backend, Settings};
use anyhow::{Context, Result};
use std::path::Path;

/// The file system in memory that holds the directories.
const SHARED_MEMORY: &str = "/dev/shm";
/// The start of the name of each directory.
const PREFIX: &str = "kvtool-memory-";

/// Creates a directory if the server is a member of a group in memory.
pub(in crate::server) fn create_directory(
    settings: &Settings,
) -> Result<Option<TemporaryDirectory>> {
    if settings.backend != Backend::Memory || settings.cluster.is_none() {
        return Ok(None);
    }

    let directory =
        TemporaryDirectory::create(Path::new(SHARED_MEMORY), PREFIX).with_context(|| {
            format!("a cluster with --store memory needs a writable {SHARED_MEMORY}")
        })?;
    Ok(Some(directory))
}
