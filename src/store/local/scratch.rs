//! A temporary stand-in for a data directory that must not be modified.
//!
//! Opening a store writes to it: the engines truncate journals and delete leftover files. So a
//! reader opens a copy. Tables and blob files, which are most of the data and never change, are
//! only linked.

use super::data_dir::{DataDir, reject_unfinished_restore};
use super::{BlockCache, Engine, FORMAT, LOCK, Local, errors};
use crate::store::StoreError;
use std::fs::{self, File, Permissions, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The entries of a data directory that a reader needs.
const NEEDED: [&str; 6] = [
    FORMAT,
    "ACKNOWLEDGED",
    "BEGINNING",
    "data",
    "data.whole",
    "log",
];
/// The directories whose files are immutable.
const LINKED: [&str; 2] = ["tables", "blobs"];

/// An empty directory for the copy, which is removed on drop. While it exists, no server can open
/// the original.
pub(crate) struct Scratch {
    directory: TempDir,
    _lock: Option<File>,
}

impl Scratch {
    /// Fails if `original` holds no store or a server has it open.
    pub(crate) fn new(original: &Path) -> Result<Self, StoreError> {
        reject_unfinished_restore(original)?;

        let failed = |error: io::Error| copy_failed(original, &error);
        match fs::metadata(original.join(FORMAT)) {
            Err(error) if error.kind() == ErrorKind::PermissionDenied => return Err(failed(error)),
            Err(_) => {
                let message = format!("{} does not contain a kvtool store", original.display());
                return Err(StoreError::Fatal(message.into()));
            }
            Ok(_) => {}
        }

        let lock = match File::open(original.join(LOCK)) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            lock => Some(lock.map_err(failed)?),
        };
        match lock.as_ref().map(File::try_lock_shared) {
            Some(Err(TryLockError::WouldBlock)) => return Err(errors::in_use(original)),
            Some(Err(TryLockError::Error(error))) => return Err(failed(error)),
            // The lock was taken, or the directory has no lock file.
            _ => {}
        }

        let directory = tempfile::Builder::new()
            .prefix("kvtool-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(crate::files::input::temp_dir());
        Ok(Self {
            directory: directory.map_err(failed)?,
            _lock: lock,
        })
    }

    /// Returns whether a server has `original` open.
    pub(crate) fn is_in_use(original: &Path) -> bool {
        let lock = File::open(original.join(LOCK));
        lock.is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    /// Returns the path of the copy.
    pub(crate) fn path(&self) -> PathBuf {
        self.directory.path().to_owned()
    }
}

fn copy_failed(original: &Path, error: &io::Error) -> StoreError {
    let message = format!(
        "cannot copy the logs of {} to a temporary directory ({error}): check that this user can \
         read them, and that TMPDIR has space for them",
        original.display()
    );
    StoreError::Fatal(message.into())
}

/// Fills the directory of a [`Scratch`]. Returns the size of the linked files.
pub(in crate::store) fn fill(original: &Path, copy: &Path) -> Result<u64, StoreError> {
    fill_with(original, copy, &NEEDED)
}

/// Like [`fill`], for a reader of only the tables.
pub(in crate::store) fn fill_without_log(original: &Path, copy: &Path) -> Result<u64, StoreError> {
    fill_with(original, copy, &[FORMAT, "data", "data.whole"])
}

fn fill_with(original: &Path, copy: &Path, names: &[&str]) -> Result<u64, StoreError> {
    let fill = || -> io::Result<u64> {
        File::create(copy.join(LOCK))?;
        let original = std::path::absolute(original)?;
        let mut bytes = 0;
        for name in names {
            if original.join(name).try_exists()? {
                bytes += mirror(&original.join(name), &copy.join(name), false)?;
            }
        }
        Ok(bytes)
    };
    fill().map_err(|error| copy_failed(original, &error))
}

/// Copies the file or directory `from` to `to`, but only links to immutable files. Returns the size
/// of the linked files.
fn mirror(from: &Path, to: &Path, is_immutable: bool) -> io::Result<u64> {
    let metadata = fs::metadata(from)?;
    let mut bytes = 0;
    if metadata.is_dir() {
        fs::create_dir(to)?;
        let is_linked = LINKED.iter().any(|name| from.ends_with(name));
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            bytes += mirror(&from.join(&name), &to.join(&name), is_linked)?;
        }
    } else if is_immutable {
        symlink(from, to)?;
        bytes = metadata.len();
    } else if metadata.is_file() {
        // `fs::copy` would keep the permissions of a read-only backup.
        io::copy(&mut File::open(from)?, &mut File::create(to)?)?;
    }
    Ok(bytes)
}

impl Local {
    /// Like [`open_read_only`](Self::open_read_only), but also opens the state of a crashed member.
    /// The caller must replay the Raft log.
    pub(in crate::store) fn open_for_replay(path: &Path) -> Result<Self, StoreError> {
        let engine = Engine::open_read_only(DataDir::claim_existing(path)?, BlockCache::default())?;
        Ok(Self::new(path, engine))
    }
}
