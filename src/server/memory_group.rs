//! The data directory of a member whose log and state are in memory.
//!
//! The directory is never opened again, so a restarted server joins as a new member. See ADR 45.

use super::settings::{Backend, Settings};
use anyhow::{Context, Result};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The file system in memory that holds the directories.
const SHARED_MEMORY: &str = "/dev/shm";
/// The start of the name of each directory.
const PREFIX: &str = "kvtool-memory-";
/// The subdirectory with the member's data. It is created only after the directory is locked.
const DATA: &str = "data";

/// A private data directory in memory, which is deleted when this is dropped.
pub(super) struct Directory {
    root: TempDir,
    _lock: File,
}

impl Directory {
    /// Creates a directory if the server is a member of a group in memory.
    pub(super) fn of(settings: &Settings) -> Result<Option<Self>> {
        if settings.home != Backend::Memory || settings.group.is_none() {
            return Ok(None);
        }
        let created = Self::create(Path::new(SHARED_MEMORY)).map(Some);
        created.with_context(|| {
            format!("a cluster with --store memory needs a writable {SHARED_MEMORY}")
        })
    }

    /// Deletes the directories that killed servers have left in `parent`, and creates a new one.
    fn create(parent: &Path) -> io::Result<Self> {
        // A running server keeps its directory locked, so one that can be locked is abandoned. A
        // directory without `DATA` may be so new that it is not locked yet.
        for entry in fs::read_dir(parent)?.flatten() {
            let path = entry.path();
            if entry.file_name().to_string_lossy().starts_with(PREFIX)
                && entry.file_type().is_ok_and(|kind| kind.is_dir())
                && path.join(DATA).exists()
                && File::open(&path).is_ok_and(|lock| lock.try_lock().is_ok())
            {
                // The directory may belong to another user, or another server may be deleting it.
                let _ = fs::remove_dir_all(&path);
            }
        }

        let root = tempfile::Builder::new().prefix(PREFIX).tempdir_in(parent)?;
        let lock = File::open(root.path())?;
        lock.lock()?;
        Ok(Self { root, _lock: lock })
    }

    /// Returns the member's data directory.
    pub(super) fn path(&self) -> PathBuf {
        self.root.path().join(DATA)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_abandoned_directories_are_deleted() {
        let parent = tempfile::tempdir().unwrap();
        let running = Directory::create(parent.path()).unwrap();
        let in_use = running.root.path().join(DATA);
        let abandoned = parent.path().join(format!("{PREFIX}old/{DATA}"));
        let foreign = parent.path().join("other").join(DATA);
        for path in [&in_use, &abandoned, &foreign] {
            fs::create_dir_all(path).unwrap();
        }
        drop(Directory::create(parent.path()).unwrap());
        assert!(in_use.exists() && foreign.exists() && !abandoned.exists());
        assert_eq!(fs::read_dir(parent.path()).unwrap().count(), 2);
    }
}
