//! Moves a store out of its data directory or into it.
//!
//! The data directory may be a mount point, which cannot be renamed. So a store is moved entry by
//! entry, between that directory and a subdirectory of it. A crash can interrupt such a move. The
//! subdirectory's existence therefore records the intent, and the next start finishes the move. No
//! move overwrites a store.
//!
//! ```text
//! replaced.new/  receives the store that leaves
//! replaced/      the newest store that has left and is kept; older ones are replaced-1/ and so on
//! restore.new/   a store that a restore is still building
//! restore.done/  that store once it is complete, until it has moved in
//! removing/      a store that is being deleted
//! ```

use super::data_dir::{
    DISCARDED, FORMAT, LOCK, REMOVING, REPLACED, REPLACED_NEW, RESTORE_DONE, RESTORE_NEW,
    copy_tree, fatal, file_id, is_store_entry, make_directory, remove_tree, try_lock,
};
use super::sync_directory;
use crate::store::StoreError;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

const MOVING: &str = "moving its data";

/// Records that the store in `path` is to be moved out.
pub(in crate::store) fn begin(path: &Path) -> Result<(), StoreError> {
    make_directory(&path.join(REPLACED_NEW))?;
    sync_directory(path).map_err(fatal(path, MOVING))
}

/// Moves the store out if that has been recorded, and returns where it is. Fails if it is open.
pub(in crate::store) fn move_out(path: &Path) -> Result<Option<PathBuf>, StoreError> {
    let target = path.join(REPLACED_NEW);
    let discarded = path.join(DISCARDED);

    // Release 0.3.0 created `discarded` to have the store deleted at the next start, without
    // checking whether its data was still needed. Such a store is moved out like any other.
    if discarded.exists() && !target.exists() {
        fs::rename(discarded, &target).map_err(fatal(path, MOVING))?;
    }
    if !target.exists() {
        return Ok(None);
    }

    let _lock = lock(path)?;
    move_store(path, &target).map_err(fatal(path, MOVING))?;

    // If no store had been created yet, nothing was moved. Only an empty directory can be removed,
    // so the removal both detects that case and cleans up after it.
    let was_empty = fs::remove_dir(&target).is_ok();
    if was_empty {
        return Ok(None);
    }
    Ok(Some(target))
}

/// Makes `moved` the newest of the [`kept`] stores.
pub(in crate::store) fn keep(path: &Path, moved: &Path) -> Result<(), StoreError> {
    let newest = path.join(REPLACED);
    let rename = || {
        let mut numbered = (1..).map(|number| path.join(format!("{REPLACED}-{number}")));
        if newest.exists()
            && let Some(unused_name) = numbered.find(|name| !name.exists())
        {
            fs::rename(&newest, unused_name)?;
        }

        fs::rename(moved, &newest)?;
        sync_directory(path)
    };
    rename().map_err(fatal(path, MOVING))
}

/// Makes a copy of `store` the newest of the [`kept`] stores, and returns where it is. Without a
/// store, that directory is empty.
pub(in crate::store) fn keep_copy(
    path: &Path,
    store: Option<&Path>,
) -> Result<PathBuf, StoreError> {
    let copy = begin_restore(path)?;
    if let Some(store) = store
        && let Err(error) = copy_tree(store, &copy)
    {
        // The partial copy may have filled the disk. The first error is the more useful one.
        let _ = remove_tree(&copy);
        return Err(fatal(path, "keeping a copy of its newer state")(error));
    }
    keep(path, &copy).map(|()| path.join(REPLACED))
}

/// Returns the stores that were moved out of `path` and kept.
pub(crate) fn kept(path: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let kept = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_kept));
    let mut kept = Vec::from_iter(kept.map(|entry| entry.path()));
    kept.sort();
    kept
}

/// Returns whether `name` is that of a kept store: `replaced`, or `replaced-` and a number.
pub(super) fn is_kept(name: &str) -> bool {
    let number = name
        .strip_prefix(REPLACED)
        .and_then(|suffix| suffix.strip_prefix('-'));
    name == REPLACED || number.is_some_and(|number| number.parse::<u64>().is_ok())
}

/// Deletes `store` in such a way that a crash leaves no part of it under its name.
pub(in crate::store) fn delete(path: &Path, store: &Path) -> Result<(), StoreError> {
    let removing = path.join(REMOVING);
    let remove = || {
        remove_tree(&removing)?;
        fs::rename(store, &removing)?;
        sync_directory(path)?;
        remove_tree(&removing)
    };
    remove().map_err(fatal(path, "deleting an earlier store"))
}

/// Returns an empty directory in which a restore builds a store.
pub(crate) fn begin_restore(path: &Path) -> Result<PathBuf, StoreError> {
    let directory = path.join(RESTORE_NEW);
    remove_tree(&directory).map_err(fatal(path, "deleting an unfinished restore"))?;
    make_directory(&directory).map(|()| directory)
}

/// Moves the store of [`begin_restore`] into place. Returns `false`, and deletes the restored store,
/// if `path` has a store.
pub(crate) fn finish_restore(path: &Path) -> Result<bool, StoreError> {
    let renamed = fs::rename(path.join(RESTORE_NEW), path.join(RESTORE_DONE));
    let synced = renamed.and_then(|()| sync_directory(path));
    synced.map_err(fatal(path, MOVING))?;
    move_in(path)
}

/// Completes [`finish_restore`], and deletes what an earlier restore or deletion has left. Returns
/// whether a restored store has moved in.
pub(in crate::store) fn move_in(path: &Path) -> Result<bool, StoreError> {
    let restored = path.join(RESTORE_DONE);
    let leftovers = [RESTORE_DONE, RESTORE_NEW, REMOVING].map(|name| path.join(name));
    if !leftovers.iter().any(|leftover| leftover.exists()) {
        return Ok(false);
    }

    let _lock = lock(path)?;
    let finish = || {
        let is_moved = restored.exists() && !path.join(FORMAT).try_exists()?;
        if is_moved {
            move_store(&restored, path)?;
        }

        // `restore.done` still holds a whole store if `path` already had one. A crash during its
        // deletion would leave a part, which a later start could move in as if it were complete.
        // So it is renamed first.
        if restored.exists() {
            remove_tree(&path.join(REMOVING))?;
            fs::rename(&restored, path.join(REMOVING))?;
            sync_directory(path)?;
        }
        for leftover in &leftovers {
            remove_tree(leftover)?;
        }
        Ok(is_moved)
    };
    finish().map_err(fatal(path, MOVING))
}

pub(super) fn lock(path: &Path) -> Result<File, StoreError> {
    let lock = File::create(path.join(LOCK)).map_err(fatal(path, MOVING))?;
    try_lock(&lock, path).map(|()| lock)
}

/// Moves the entries of a store in two passes. The second pass moves only `FORMAT`, because that
/// file makes a directory a store, and so must not arrive before the other entries are durable.
pub(super) fn move_store(from: &Path, to: &Path) -> io::Result<()> {
    for is_format_pass in [false, true] {
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            if name.to_str().is_some_and(is_store_entry) && (name == FORMAT) == is_format_pass {
                fs::rename(from.join(&name), to.join(&name))?;
            }
        }
        sync_directory(to)?;
        sync_directory(from)?;
    }
    Ok(())
}

/// Identifies a directory and the store in it. The value changes if a volume is mounted there, or a
/// store is copied into it.
pub(crate) fn identity(path: &Path) -> impl PartialEq + use<> {
    [path, &path.join(FORMAT)].map(file_id)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::local::is_new_directory;
    use crate::store::raft::Standalone;

    /// Creates a store that can be recognized by `name`.
    async fn create(path: &Path, name: &str) {
        let store = Standalone::at(path).unwrap();
        fs::write(path.join("RESTORED"), name).unwrap();
        store.close().await.unwrap();
    }

    fn name_of(path: &Path) -> String {
        fs::read_to_string(path.join("RESTORED")).unwrap()
    }

    #[tokio::test]
    async fn an_interrupted_move_is_finished_and_overwrites_no_kept_store() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        for (name, intent) in [("first", REPLACED_NEW), ("second", DISCARDED)] {
            create(path, name).await;
            fs::write(path.join(format!("snapshot.{name}")), "").unwrap();
            fs::create_dir(path.join(intent)).unwrap();
            fs::rename(path.join("data"), path.join(intent).join("data")).unwrap();
            keep(path, &move_out(path).unwrap().unwrap()).unwrap();
            assert!(is_new_directory(path).unwrap());
        }
        let names = Vec::from_iter(kept(path).iter().map(|it| name_of(it)));
        assert_eq!(names, ["second", "first"]);
        Standalone::at(&path.join(REPLACED)).unwrap();
    }

    #[tokio::test]
    async fn a_restored_store_moves_only_into_an_empty_directory() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        for (name, is_moved) in [("first", true), ("second", false)] {
            create(&begin_restore(path).unwrap(), name).await;
            assert_eq!(finish_restore(path).unwrap(), is_moved);
            assert_eq!(name_of(path), "first");
            assert!(!path.join(RESTORE_DONE).exists());
        }
    }
}
