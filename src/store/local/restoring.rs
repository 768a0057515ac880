//! Builds a store for a data directory, which nobody can open until that store is complete.
//!
//! The store is built in the subdirectory `restore.unfinished`, and its entries are then moved up,
//! with `FORMAT` last. A directory with that subdirectory and without `FORMAT` is an *unfinished
//! restore*. It is neither a store nor empty, so servers and readers refuse it, also those of
//! earlier releases. It therefore has no writes of its own, and the next restore may start over.

use super::acknowledged::ACKNOWLEDGED;
use super::aside::{lock, move_store};
use super::data_dir::{
    DATA, FORMAT, RESTORING, fatal, is_new_directory, is_unfinished_restore, make_directory,
    remove_tree,
};
use super::sync_directory;
use crate::files::permissions::restrict_data_dir;
use crate::store::StoreError;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The entries that an interrupted move may have left in the data directory.
const MOVED: [&str; 4] = [DATA, "log", ACKNOWLEDGED, "RESTORED"];

/// A store that is being built. If it is dropped unfinished, its files are deleted, because they
/// may have filled the disk. The directory stays an unfinished restore.
pub(crate) struct NewStore {
    path: PathBuf,
    _lock: File,
}

impl NewStore {
    /// Returns whether the data directory `path` lacks a store. Fails if it has another program's
    /// files. This changes nothing.
    pub(crate) fn is_needed_in(path: &Path) -> Result<bool, StoreError> {
        Ok(!path.exists() || is_unfinished_restore(path) || is_new_directory(path)?)
    }

    /// Begins a store for the data directory `path`. Returns `None` if that has one already.
    pub(crate) fn begin(path: &Path) -> Result<Option<Self>, StoreError> {
        if !Self::is_needed_in(path)? {
            return Ok(None);
        }
        make_directory(path)?;
        let lock = lock(path)?;
        // Another process may have created a store before the lock was taken.
        if !Self::is_needed_in(path)? {
            return Ok(None);
        }

        restrict_data_dir(path, |_| false);
        make_directory(&path.join(RESTORING))?;
        let prepared = sync_directory(path).and_then(|()| clear(path));
        prepared.map_err(fatal(path, "preparing the restore"))?;
        Ok(Some(Self {
            path: path.to_owned(),
            _lock: lock,
        }))
    }

    /// Returns the directory in which the store is built.
    pub(crate) fn directory(&self) -> PathBuf {
        self.path.join(RESTORING)
    }

    /// Moves the store, which must be closed, into the data directory.
    pub(crate) fn finish(self) -> Result<(), StoreError> {
        let built = self.directory();
        let finish = || {
            // Nothing is moved if no store was created.
            fs::metadata(built.join(FORMAT))?;
            move_store(&built, &self.path)?;
            remove_tree(&built)
        };
        finish().map_err(fatal(&self.path, "finishing the restore"))
    }
}

impl Drop for NewStore {
    fn drop(&mut self) {
        if is_unfinished_restore(&self.path) {
            // The error that has ended the restore is more useful than this one.
            let _ = clear(&self.path);
        }
    }
}

/// Deletes the files of the unfinished restore in `path`, but keeps the subdirectory that marks it.
fn clear(path: &Path) -> io::Result<()> {
    let mut leftovers = Vec::from(MOVED.map(|name| path.join(name)));
    for entry in fs::read_dir(path.join(RESTORING))? {
        leftovers.push(entry?.path());
    }

    for leftover in leftovers {
        if leftover.is_dir() {
            fs::remove_dir_all(leftover)?;
        } else if leftover.exists() {
            fs::remove_file(leftover)?;
        }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn directories_of_an_operator_are_not_taken_for_an_unfinished_restore() {
        let parent = tempfile::tempdir().unwrap();
        let files = ["restoring/backup.db", "restore/backup.db", "data/FORMAT"];
        let files = files.map(|name| parent.path().join(name));
        for file in &files {
            fs::create_dir(file.parent().unwrap()).unwrap();
            fs::write(file, "precious").unwrap();
        }

        assert!(NewStore::begin(parent.path()).is_err());
        assert!(files.iter().all(|file| file.exists()));
    }
}
