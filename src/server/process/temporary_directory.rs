//! A data directory that lasts only as long as its server.
//!
//! A server that is killed cannot delete its directory, so the next one does that.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The subdirectory with the server's data. It is created only after the directory is locked.
const DATA: &str = "data";

/// A private data directory, which is deleted when this is dropped.
pub(in crate::server) struct TemporaryDirectory {
    root: TempDir,
    _lock: File,
}

impl TemporaryDirectory {
    /// Creates a directory in `parent` whose name starts with `prefix`. It first deletes those with
    /// the same prefix that killed servers have left there.
    pub(in crate::server) fn create(parent: &Path, prefix: &str) -> io::Result<Self> {
        // A running server keeps its directory locked, so one that can be locked is abandoned. A
        // directory without `DATA` may be so new that it is not locked yet.
        for entry in fs::read_dir(parent)?.flatten() {
            let path = entry.path();
            if entry.file_name().to_string_lossy().starts_with(prefix)
                && entry.file_type().is_ok_and(|kind| kind.is_dir())
                && path.join(DATA).exists()
                && File::open(&path).is_ok_and(|lock| lock.try_lock().is_ok())
            {
                // The directory may belong to another user, or another server may be deleting it.
                let _ = fs::remove_dir_all(&path);
            }
        }

        let root = tempfile::Builder::new().prefix(prefix).tempdir_in(parent)?;
        let lock = File::open(root.path())?;
        lock.lock()?;
        Ok(Self { root, _lock: lock })
    }

    /// Returns the server's data directory, which the server creates.
    pub(in crate::server) fn path(&self) -> PathBuf {
        self.root.path().join(DATA)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const PREFIX: &str = "server-";

    #[test]
    fn only_abandoned_directories_are_deleted() {
        let parent = tempfile::tempdir().unwrap();
        let running = TemporaryDirectory::create(parent.path(), PREFIX).unwrap();
        let in_use = running.path();
        let abandoned = parent.path().join(format!("{PREFIX}old/{DATA}"));
        let foreign = parent.path().join("other").join(DATA);
        for path in [&in_use, &abandoned, &foreign] {
            fs::create_dir_all(path).unwrap();
        }

        drop(TemporaryDirectory::create(parent.path(), PREFIX).unwrap());
        assert!(in_use.exists() && foreign.exists() && !abandoned.exists());
        assert_eq!(fs::read_dir(parent.path()).unwrap().count(), 2);
    }
}
