//! Takes a store out of its data directory, which may be a mount point.
//!
//! The intent is recorded first, as the directory `replaced.new` or `discarded`. [`finish`] then moves
//! the store into that directory, and can be repeated after a crash.

use super::data_dir::{
    DISCARDED, LOCK, RELEASE, REPLACED, fatal, is_store_entry, make_directory, remove_tree,
    try_lock,
};
use super::sync_directory;
use crate::store::StoreError;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

const REPLACED_NEW: &str = "replaced.new";

/// Records that the store in `path` is to be kept aside, in place of the previous such store.
/// Returns where it will be.
pub(crate) fn keep_later(path: &Path) -> Result<PathBuf, StoreError> {
    record(path, REPLACED_NEW).map(|()| path.join(REPLACED))
}

/// Records that the store in `path`, or the one that is created there next, is to be deleted.
pub(crate) fn discard_later(path: &Path) -> Result<(), StoreError> {
    record(path, DISCARDED)
}

/// Undoes [`discard_later`].
pub(crate) fn cancel_discard(path: &Path) -> Result<(), StoreError> {
    let removed = remove_tree(&path.join(DISCARDED)).and_then(|()| sync_directory(path));
    removed.map_err(fatal(path, "keeping the restored data"))
}

fn record(path: &Path, intent: &str) -> Result<(), StoreError> {
    make_directory(&path.join(intent))?;
    sync_directory(path).map_err(fatal(path, "setting its data aside"))
}

/// Carries out what has been recorded. Fails if the store is open.
pub(crate) fn finish(path: &Path) -> Result<(), StoreError> {
    let failed = fatal(path, "setting its data aside");
    for intent in [REPLACED_NEW, DISCARDED] {
        let target = path.join(intent);
        if !target.exists() {
            continue;
        }
        let lock = File::create(path.join(LOCK)).map_err(&failed)?;
        try_lock(&lock, path)?;
        let empty = || {
            move_store(path, &target)?;
            if intent == REPLACED_NEW {
                remove_tree(&path.join(REPLACED))?;
                fs::rename(&target, path.join(REPLACED))?;
            }
            remove_tree(&target)?;
            sync_directory(path)
        };
        empty().map_err(&failed)?;
    }
    Ok(())
}

fn move_store(path: &Path, target: &Path) -> io::Result<()> {
    for entry in fs::read_dir(path)? {
        let name = entry?.file_name();
        if name.to_str().is_some_and(is_store_entry) {
            fs::rename(path.join(&name), target.join(&name))?;
        }
    }
    sync_directory(target)?;
    sync_directory(path)
}

/// Asks the server in `path` to release the directory, for as long as the returned file is open.
pub(crate) fn request_release(path: &Path) -> Result<File, StoreError> {
    let locked = File::create(path.join(RELEASE)).and_then(|file| file.lock().map(|()| file));
    locked.map_err(fatal(path, "asking its server to release it"))
}

/// Returns whether a process holds the file of [`request_release`].
pub(crate) fn is_release_requested(path: &Path) -> bool {
    is_locked(&path.join(RELEASE))
}

/// Records why the process that has asked for the directory does not get it.
pub(crate) fn refuse_release(path: &Path, reason: &str) {
    // If the write fails, that process gives up after its timeout.
    let _ = fs::write(path.join(RELEASE), reason);
}

/// Returns the reason of [`refuse_release`], if the server has given one.
pub(crate) fn release_refusal(path: &Path) -> Option<String> {
    fs::read_to_string(path.join(RELEASE))
        .ok()
        .filter(|it| !it.is_empty())
}

/// Returns whether a process has the store in `path` open.
pub(crate) fn is_in_use(path: &Path) -> bool {
    is_locked(&path.join(LOCK))
}

fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|it| matches!(it.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::local::{BlockCache, Local, is_new_directory};

    #[tokio::test]
    async fn an_interrupted_move_is_finished_and_only_the_newest_store_is_kept() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        for (round, is_kept) in [("first", true), ("second", true), ("third", false)] {
            let store = Local::open(path, BlockCache::default()).unwrap();
            fs::write(path.join("RESTORED"), round).unwrap();
            if is_kept {
                keep_later(path).unwrap();
                fs::rename(
                    path.join("RESTORED"),
                    path.join(REPLACED_NEW).join("RESTORED"),
                )
                .unwrap();
            } else {
                discard_later(path).unwrap();
            }
            assert!(is_in_use(path) && finish(path).is_err());
            store.close().await.unwrap();
            finish(path).unwrap();
            assert!(is_new_directory(path).unwrap());
        }
        let kept = path.join(REPLACED);
        assert_eq!(fs::read_to_string(kept.join("RESTORED")).unwrap(), "second");
        Local::open(&kept, BlockCache::default()).unwrap();
    }
}
