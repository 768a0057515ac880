//! The directory of the disk cache. It holds one file, which belongs to one running server.

use crate::files::permissions::restrict;
use crate::store::disk::check_room;
use rustix::fs::{FallocateFlags, fallocate, fstatvfs};
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The name of the cache's file.
pub(super) const FILE_NAME: &str = "kvtool-values.cache";

/// The reason why a directory cannot hold the cache.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    /// The directory holds something other than the cache's file.
    #[error("it holds {}, which is not part of a cache: choose an empty directory", .0.display())]
    OtherFile(PathBuf),
    /// Another process has locked the cache's file.
    #[error("another server is using it: give each server its own --cache-dir")]
    InUse,
    /// The disk has no room for the cache's file.
    #[error("{0}: free some space or lower --cache-dir-bytes")]
    NoRoom(io::Error),
    /// The directory or the file cannot be created or opened.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Deletes the cache's file when it is dropped, which frees the space that was reserved for it.
#[derive(Debug)]
pub(crate) struct Removal(PathBuf);

impl Removal {
    /// Prepares to delete the file in `directory`, which this process must have claimed.
    pub(super) fn of(directory: &Path) -> Self {
        Self(directory.join(FILE_NAME))
    }
}

impl Drop for Removal {
    fn drop(&mut self) {
        // A file that remains is emptied by the next server that uses the directory.
        let _ = fs::remove_file(&self.0);
    }
}

/// Creates the directory if necessary, locks the cache's file, empties it and reserves `bytes` for
/// it, so that other programs cannot take the space. The lock lasts as long as the returned file.
pub(super) fn claim(directory: &Path, bytes: u64) -> Result<File, OpenError> {
    let mut builder = DirBuilder::new();
    builder.recursive(true).mode(0o700).create(directory)?;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name();
        let is_own = name == FILE_NAME && entry.file_type()?.is_file();
        // The root of an empty file system has `lost+found`.
        if !is_own && name != "lost+found" {
            return Err(OpenError::OtherFile(name.into()));
        }
    }

    let mut options = File::options();
    options.write(true).create(true).truncate(false).mode(0o600);
    let file = options.open(directory.join(FILE_NAME))?;
    file.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => OpenError::InUse,
        TryLockError::Error(error) => OpenError::Io(error),
    })?;
    restrict(&directory.join(FILE_NAME));

    file.set_len(0)?;
    let disk = fstatvfs(&file).map_err(io::Error::from)?;
    check_room(&disk, bytes).map_err(OpenError::NoRoom)?;
    match fallocate(&file, FallocateFlags::empty(), 0, bytes) {
        Ok(()) | Err(Errno::OPNOTSUPP) => Ok(file),
        Err(error) => {
            // A failed reservation keeps the space that it has already taken.
            file.set_len(0)?;
            Err(OpenError::NoRoom(error.into()))
        }
    }
}
