//! The data directory: its layout, lock and format version.
//!
//! ```text
//! LOCK          locked while a process has the store open
//! FORMAT        "kvtool data format N", replaced by rename. 1: journaled engine.
//!               2: the journal is optional. 3: adds key-value separation.
//!               4: adds a separate tree for appended keys.
//!               5: like 4, while the Raft log belongs to a standalone store
//! ACKNOWLEDGED  how much of the journal or the Raft log is known to be durable
//! data/         the engine's files
//! data.new/     an engine being created; renamed to data/ when complete
//! data.stage/   a Raft snapshot being received; discarded at startup
//! data.whole/   a complete Raft snapshot; always replaces data/
//! data.old/     the replaced state, awaiting removal
//! data.corrupt/ a state that does not open, until a snapshot has replaced it
//! data.empty/   the placeholder for that state; discarded at startup
//! replaced*/, restore.{new,done}/, removing/   stores on their way out or in; see `aside`
//! restore.unfinished/   the store that a command is building; see `restoring`
//! member/snap   a file that keeps etcd from starting here
//! RELEASE       a request of `force-new-cluster --online`
//! ```
//!
//! The engine cannot distinguish a journal torn by a crash from one truncated by a faulty disk: it
//! recovers the preceding commits in both cases. So each commit has a number, which is written to
//! `ACKNOWLEDGED`, without an fsync, once the commit is durable. After a crash that number may be
//! stale but is never too high, so an engine that opens with a lower number has lost data. The Raft
//! log is checked in the same way.
//!
//! `data.new` is created before `FORMAT`, and `FORMAT` before `data`. A crash during creation
//! therefore leaves a directory that is either complete or can be created again, and both cases
//! differ from a directory that has lost its `data`.

use super::acknowledged::{ACKNOWLEDGED, Acknowledged};
use super::{aside, errors};
use crate::advice::procedures::{copy_directory, quoted, replace_member};
use crate::advice::{Advice, Procedure};
use crate::files::permissions::{restrict, restrict_data_dir};
use crate::store::StoreError;
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

/// The lock file, which restricts a data directory to one process at a time.
pub const LOCK: &str = "LOCK";
/// The file that marks a kvtool data directory and holds its format version.
pub const FORMAT: &str = "FORMAT";
const FORMAT_NEW: &str = "FORMAT.new";
pub(super) const DATA: &str = "data";
const DATA_NEW: &str = "data.new";
const DATA_STAGE: &str = "data.stage";
const DATA_SNAPSHOT: &str = "data.whole";
const DATA_OLD: &str = "data.old";
const DATA_CORRUPT: &str = "data.corrupt";
const DATA_PLACEHOLDER: &str = "data.empty";

/// Entries that a directory may contain and still count as empty: leftovers of an interrupted first
/// start, self-signed certificates, the file system's `lost+found`, and what `aside` leaves.
const NEW_STORE_NAMES: [&str; 12] = [
    LOCK,
    FORMAT_NEW,
    DATA_NEW,
    CERTIFICATES,
    "lost+found",
    REPLACED_NEW,
    DISCARDED,
    REMOVING,
    RESTORE_NEW,
    RESTORE_DONE,
    RELEASE,
    RELEASE_NEW,
];

/// The store of the server's previous member, and that store while it is being moved.
pub(super) const REPLACED: &str = "replaced";
pub(super) const REPLACED_NEW: &str = "replaced.new";
/// A marker by which release 0.3.0 had the store next to it deleted at the next start. See
/// `aside::move_out` for what it means today.
pub(super) const DISCARDED: &str = "discarded";
/// A store that is being deleted.
pub(super) const REMOVING: &str = "removing";
/// A store that is being restored, and that store once it is complete.
pub(super) const RESTORE_NEW: &str = "restore.new";
pub(super) const RESTORE_DONE: &str = "restore.done";
/// The store that a command is building. Unlike [`RESTORE_NEW`], which a server builds for itself, it
/// keeps the directory from counting as empty. The name alone allows a restore to delete files, so
/// it must not be one that an operator would choose.
pub(super) const RESTORING: &str = "restore.unfinished";
/// A request to the server that uses the directory, and that request while it is being written.
pub(crate) const RELEASE: &str = "RELEASE";
pub(crate) const RELEASE_NEW: &str = "RELEASE.new";

/// Returns whether `name` is an entry of a store, including its Raft log and its markers. Other
/// entries, such as certificates and logs, belong to the server or its operator.
pub(super) fn is_store_entry(name: &str) -> bool {
    const OTHERS: [&str; 6] = [
        "log",
        "BEGINNING",
        "RESTORED",
        "ALREADY_STARTED",
        "FORKED",
        "ROLLED_BACK",
    ];
    name.starts_with("data.")
        || [DATA, FORMAT, ACKNOWLEDGED].contains(&name)
        || OTHERS.contains(&name)
}

/// Returns whether a new store can be created in `path`. Fails if that holds another program's files.
pub(crate) fn is_new_directory(path: &Path) -> Result<bool, StoreError> {
    make_directory(path)?;
    Ok(format(path)?.is_none())
}

/// Returns whether a command has begun to build a store for `path`, and has not finished.
pub(crate) fn is_unfinished_restore(path: &Path) -> bool {
    path.join(RESTORING).is_dir() && !path.join(FORMAT).exists()
}

/// Returns whether a standalone store has `path` open, or has not closed it.
pub(in crate::store) fn is_open_standalone(path: &Path) -> bool {
    format(path).is_ok_and(|number| number == Some(STANDALONE_FORMAT))
}

/// Fails if `path` is an [unfinished restore](is_unfinished_restore).
pub(super) fn reject_unfinished_restore(path: &Path) -> Result<(), StoreError> {
    if !is_unfinished_restore(path) {
        return Ok(());
    }
    let message = format!(
        "a restore or migration into {} has not finished: wait for that command, or run it again. \
         To start without its data, empty the directory",
        path.display()
    );
    Err(StoreError::Fatal(message.into()))
}

/// Returns whether the state in `path` was moved to `data.corrupt`, and has not been replaced.
pub(in crate::store) fn has_only_corrupt_state(path: &Path) -> bool {
    path.join(DATA_CORRUPT).exists() && !path.join(DATA).exists()
}

/// The path of etcd's database within an etcd data directory.
pub const ETCD_DATABASE: &str = "member/snap/db";
/// A regular file where etcd needs a directory. Without it, etcd would start with no keys.
pub(crate) const ETCD_PLACEHOLDER: &str = "member/snap";
/// The subdirectory that kvtool uses when it replaces etcd in a directory that holds etcd's data or
/// other files.
pub const TAKEOVER_DIR: &str = "kvtool";

/// The subdirectory for self-signed certificates, named as in etcd.
pub const CERTIFICATES: &str = "fixtures";

const FORMAT_PREFIX: &str = "kvtool data format ";
const FIRST_FORMAT: u64 = 1;
/// The format of a cluster member: an optional journal next to kvtool's Raft log, key-value
/// separation, and a separate tree for appended keys.
pub(super) const MEMBER_FORMAT: u64 = 4;
/// The format of a standalone store from when it is opened until it is closed. Its Raft log belongs
/// to no cluster.
pub(super) const STANDALONE_FORMAT: u64 = 5;
/// Longer than any format line.
const FORMAT_BYTES_MAX: u64 = 64;

/// The mode of a new data directory. It is private because it holds all keys, and the secrets of
/// users and servers.
const OWNER_ONLY: u32 = 0o700;
/// The subdirectories that hold keys and values between two starts.
const PRIVATE: [&str; 4] = [DATA, DATA_SNAPSHOT, DATA_CORRUPT, "log"];

/// Returns a function that converts an I/O error. `doing` completes "while ...", as in "locking
/// it".
pub(super) fn fatal(path: &Path, doing: &str) -> impl Fn(io::Error) -> StoreError {
    move |error| errors::io(path, doing, &error)
}

/// Creates a data directory that only its owner can access. An existing directory is left
/// unchanged. Parent directories get default permissions, because they may hold shared files.
///
/// # Errors
///
/// Fails if the directory cannot be created.
pub fn make_directory(path: &Path) -> Result<(), StoreError> {
    let make = || {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }
        let mut directory = DirBuilder::new();
        directory.recursive(true).mode(OWNER_ONLY).create(path)
    };
    make().map_err(|error| errors::create_failed(path, &error))
}

/// Removes the store in a directory and leaves other files alone. The directory can then be used
/// for a new store.
///
/// # Errors
///
/// Fails if the directory holds no store, is in use, or its files cannot be removed.
pub fn remove_store(path: &Path) -> Result<(), StoreError> {
    // Hold the lock during the removal.
    let dir = DataDir::claim_existing(path)?;
    let remove = || {
        remove_tree(&dir.data())?;
        if is_open_standalone(path) {
            remove_tree(&path.join("log"))?;
        }
        fs::remove_file(path.join(ACKNOWLEDGED))?;
        fs::remove_file(path.join(FORMAT))
    };
    remove().map_err(fatal(path, "removing its store"))
}

/// A locked data directory, which is released on drop.
pub(super) struct DataDir {
    path: PathBuf,
    lock: File,
    acknowledged: Acknowledged,
}

impl DataDir {
    /// Checks the format, takes the lock and initializes the directory if it is new or empty.
    pub(super) fn claim(path: &Path) -> Result<Self, StoreError> {
        make_directory(path)?;
        // Check before writing, so that a foreign or newer directory is never modified.
        format(path)?;

        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path.join(LOCK))
            .map_err(fatal(path, "opening its lock file"))?;
        try_lock(&lock, path)?;

        // Check again, because another process may have created and closed a store in between.
        if format(path)?.is_none() {
            make_staging(path).map_err(fatal(path, "creating the directory"))?;
            write_format(path, FIRST_FORMAT).map_err(fatal(path, "writing its format"))?;
        }

        restrict_data_dir(path, |name| PRIVATE.contains(&name));
        Self::recover_locked(path, lock)
    }

    /// Locks a directory that already holds a store.
    pub(super) fn claim_existing(path: &Path) -> Result<Self, StoreError> {
        let missing = || {
            StoreError::Fatal(format!("{} does not contain a kvtool store", path.display()).into())
        };
        if !path.is_dir() || format(path)?.is_none() {
            return Err(missing());
        }

        let lock = OpenOptions::new().write(true).open(path.join(LOCK));
        let lock = lock.map_err(fatal(path, "opening its lock file"))?;
        try_lock(&lock, path)?;

        let dir = Self::recover_locked(path, lock)?;
        if !dir.holds_data()? {
            return Err(missing());
        }
        Ok(dir)
    }

    /// Opens a directory whose lock is held, and finishes or discards what a crash has interrupted.
    fn recover_locked(path: &Path, lock: File) -> Result<Self, StoreError> {
        let acknowledged =
            Acknowledged::open(path).map_err(fatal(path, "opening its ACKNOWLEDGED file"))?;
        let dir = Self {
            path: path.to_owned(),
            lock,
            acknowledged,
        };

        dir.adopt_stage()?;
        dir.remove_replaced()?;
        // An interrupted snapshot transfer restarts from the beginning.
        let removed = remove_tree(&path.join(DATA_STAGE));
        removed.map_err(fatal(path, "removing an incomplete Raft snapshot"))?;
        // A restore may have been killed just after its store had moved in.
        let removed = remove_tree(&path.join(RESTORING));
        removed.map_err(fatal(path, "removing the remains of a restore"))?;
        Ok(dir)
    }

    /// Raises the format version. Call this before writing data in that format, so that older
    /// versions refuse the directory.
    pub(super) fn upgrade_format(&self, number: u64) -> Result<(), StoreError> {
        match format(&self.path)? {
            Some(current) if current >= number => Ok(()),
            _ => write_format(&self.path, number).map_err(fatal(&self.path, "writing its format")),
        }
    }

    /// Returns to the format that any server can open.
    pub(super) fn unmark_standalone(&self) -> Result<(), StoreError> {
        write_format(&self.path, MEMBER_FORMAT).map_err(fatal(&self.path, "writing its format"))
    }

    /// Durably removes the record of how far the Raft log was durable.
    pub(super) fn forget_log(&self) -> Result<(), StoreError> {
        let forgotten = self.acknowledged.forget_log();
        forgotten.map_err(fatal(&self.path, "removing its log"))
    }

    /// Fails if the directory was deleted, or if a volume has been mounted over it. Writes to its
    /// open files would succeed and be lost, and new files would overwrite those of the volume.
    ///
    /// Both show in the open lock file. After a deletion it has no links left, and after a mount
    /// its path leads to another file or to none.
    pub(super) fn check_exists(&self) -> Result<(), StoreError> {
        let Ok(lock_file) = self.lock.metadata() else {
            return Ok(());
        };

        let is_lock_deleted = lock_file.nlink() == 0;
        if is_lock_deleted {
            // The store survives the deletion of its lock file alone.
            if self.path.join(FORMAT).exists() {
                return Ok(());
            }
            return Err(errors::deleted(&self.path));
        }

        let is_same_file =
            file_id(&self.path.join(LOCK)) == Some((lock_file.dev(), lock_file.ino()));
        if !is_same_file && self.path.exists() {
            return Err(errors::hidden(&self.path));
        }
        Ok(())
    }

    /// Returns the path of the data directory.
    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of the engine's files.
    pub(super) fn data(&self) -> PathBuf {
        self.path.join(DATA)
    }

    /// Returns whether the engine has been created. Fails if it once was, but its files are gone.
    pub(super) fn holds_data(&self) -> Result<bool, StoreError> {
        let fatal = fatal(&self.path, "looking for its data");
        if self.data().try_exists().map_err(&fatal)? {
            return Ok(true);
        }
        if self.path.join(DATA_NEW).try_exists().map_err(&fatal)? {
            return Ok(false);
        }

        let cause = if self.path.join(DATA_CORRUPT).exists() {
            "its state is in data.corrupt, and the repair has not finished"
        } else {
            "its data directory is missing"
        };
        Err(fatal(io::Error::new(ErrorKind::NotFound, cause)))
    }

    /// Records that a commit is durable. Numbers must increase.
    pub(super) fn acknowledge(&self, commit: u64) -> io::Result<()> {
        self.acknowledged.set_commit(commit)
    }

    /// Returns the last commit that is known to be acknowledged.
    pub(super) fn acknowledged_commit(&self) -> u64 {
        self.acknowledged.commit()
    }

    /// Returns the last Raft log entry that is known to be committed.
    pub(super) fn acknowledged_entry(&self) -> u64 {
        self.acknowledged.entry()
    }

    /// Fails if the engine's last commit is older than the last acknowledged one.
    pub(super) fn check_complete(&self, last_commit: u64) -> Result<(), StoreError> {
        let missing = self.acknowledged.commit().saturating_sub(last_commit);
        if missing == 0 {
            return Ok(());
        }

        let advice = Advice::new(format!(
            "the data in {} is corrupt ({missing} acknowledged commits are missing)",
            self.path.display()
        ))
        .note("If you have a backup, restore it to a new directory")
        .offer(self.accept_loss("To continue without those commits"));
        Err(StoreError::Unreadable(advice.into()))
    }

    /// Fails if the Raft log and the state both end before the last acknowledged entry.
    pub(super) fn check_log(&self, last_index: u64) -> Result<(), StoreError> {
        let missing = self.acknowledged.entry().saturating_sub(last_index);
        if missing == 0 {
            return Ok(());
        }

        let advice = Advice::new(format!(
            "the log in {} is corrupt ({missing} acknowledged entries are missing)",
            self.path.display()
        ))
        .offer(replace_member(
            "If other members of the cluster are available",
            None,
        ))
        .note("Otherwise restore a backup to a new directory")
        .offer(self.accept_loss("With neither, to continue without those entries"));
        Err(StoreError::Unreadable(advice.into()))
    }

    /// Returns the steps after which the directory opens although it lacks acknowledged writes.
    fn accept_loss(&self, condition: &str) -> Procedure {
        let directory = quoted(&self.path.to_string_lossy());
        Procedure::new(condition)
            .run("copy the directory", copy_directory(&directory))
            .and_run(
                format!("delete its {ACKNOWLEDGED} file"),
                format!("rm {directory}/{ACKNOWLEDGED}"),
            )
            .discarding("the only record that writes are missing")
            .step("start the server")
    }

    /// Creates the engine atomically.
    pub(super) fn create(
        &self,
        create_engine: impl FnOnce(&Path, &Path) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let fatal = fatal(&self.path, "creating the store");
        make_staging(&self.path).map_err(&fatal)?;
        let staging = self.path.join(DATA_NEW);
        create_engine(&self.path, &staging)?;
        sync_directory(&staging).map_err(&fatal)?;
        fs::rename(staging, self.data()).map_err(&fatal)?;
        sync_directory(&self.path).map_err(&fatal)
    }

    /// Returns an empty directory for staging a Raft snapshot.
    pub(super) fn empty_stage(&self) -> Result<PathBuf, StoreError> {
        let stage = self.path.join(DATA_STAGE);
        let made = remove_tree(&stage).and_then(|()| fs::create_dir(&stage));
        made.map_err(fatal(&self.path, "creating the snapshot staging directory"))?;
        restrict(&stage);
        Ok(stage)
    }

    /// Makes the staged state, which must be durable, the authoritative one.
    pub(super) fn commit_stage(&self) -> Result<(), StoreError> {
        let stage = self.path.join(DATA_STAGE);
        let renamed = sync_directory(&stage)
            .and_then(|()| fs::rename(stage, self.path.join(DATA_SNAPSHOT)))
            .and_then(|()| sync_directory(&self.path));
        renamed.map_err(fatal(&self.path, "committing a Raft snapshot"))
    }

    /// Replaces the engine's directory with its subdirectory `part`, which must hold all data. This
    /// is how a journal is dropped. `part` is installed like a Raft snapshot, so that the next
    /// start finishes the work after a crash.
    pub(super) fn adopt(&self, part: &Path) -> Result<(), StoreError> {
        let fatal = fatal(&self.path, "removing its journal");
        restrict(part);
        match fs::rename(part, self.path.join(DATA_SNAPSHOT)) {
            // A directory from a container's image layer cannot be renamed.
            Err(error) if error.kind() == ErrorKind::CrossesDevices => {
                copy_tree(part, &self.empty_stage()?).map_err(&fatal)?;
                self.commit_stage()?;
            }
            renamed => renamed
                .and_then(|()| sync_directory(&self.path))
                .map_err(&fatal)?,
        }

        self.adopt_stage()?;
        self.remove_replaced()
    }

    /// Moves a committed staged state into place, if there is one. The previous state must no
    /// longer be in use.
    pub(super) fn adopt_stage(&self) -> Result<(), StoreError> {
        let snapshot = self.path.join(DATA_SNAPSHOT);
        let adopt = || {
            if !snapshot.try_exists()? {
                return Ok(());
            }

            // `data` is missing if a crash interrupted an earlier call between its two renames.
            if self.data().try_exists()? {
                self.move_data_to_old()?;
            }

            fs::rename(&snapshot, self.data())?;
            sync_directory(&self.path)
        };
        adopt().map_err(fatal(&self.path, "installing a new state"))
    }

    /// Renames `data` to `data.old`, or deletes it if it cannot be renamed.
    fn move_data_to_old(&self) -> io::Result<()> {
        let old = self.path.join(DATA_OLD);
        if remove_tree(&old).is_err() {
            // An earlier snapshot has left a `data.old`. On NFS, that cannot be removed while a
            // view has its files open. It is moved into `data` to free the name, and removed with
            // that.
            fs::rename(&old, self.data().join(DATA_OLD))?;
        }

        match fs::rename(self.data(), old) {
            // A directory from a container's image layer cannot be renamed.
            Err(error) if error.kind() == ErrorKind::CrossesDevices => remove_tree(&self.data()),
            renamed => renamed,
        }
    }

    /// Removes the replaced state.
    pub(super) fn remove_replaced(&self) -> Result<(), StoreError> {
        for name in [DATA_OLD, DATA_PLACEHOLDER] {
            let removed = remove_tree(&self.path.join(name));
            removed.map_err(fatal(&self.path, "removing the previous state"))?;
        }
        Ok(())
    }

    /// Moves the state out of the way, unless an earlier start has done so. Returns the path for its
    /// placeholder.
    pub(super) fn move_corrupt(&self) -> Result<PathBuf, StoreError> {
        let corrupt = self.path.join(DATA_CORRUPT);
        let rename = || {
            if self.data().try_exists()? {
                remove_tree(&corrupt)?;
                fs::rename(self.data(), &corrupt)?;
            }
            sync_directory(&self.path)
        };
        rename().map_err(fatal(&self.path, "moving the corrupt state"))?;
        Ok(self.path.join(DATA_PLACEHOLDER))
    }

    /// Removes the state that [`move_corrupt`](Self::move_corrupt) has moved.
    pub(super) fn remove_corrupt(&self) -> Result<(), StoreError> {
        let removed = remove_tree(&self.path.join(DATA_CORRUPT));
        removed.map_err(fatal(&self.path, "removing the corrupt state"))
    }

    /// Returns the disk space that the engine's files use.
    pub(super) fn allocated_bytes(&self) -> Result<u64, StoreError> {
        tree_bytes(&self.data()).map_err(fatal(&self.path, "measuring it"))
    }
}

impl Drop for DataDir {
    fn drop(&mut self) {
        // Closing the file is not enough if a forked process has a copy of the descriptor. An error
        // can be ignored, because the lock ends with the process.
        let _ = self.lock.unlock();
    }
}

/// Returns the device and the inode at `path`.
pub(super) fn file_id(path: &Path) -> Option<(u64, u64)> {
    let metadata = path.metadata().ok()?;
    Some((metadata.dev(), metadata.ino()))
}

/// Durably creates an empty `data.new`. An existing one is emptied rather than recreated, because a
/// crash that left `FORMAT` without it would look like a store that has lost its data.
fn make_staging(path: &Path) -> io::Result<()> {
    let staging = path.join(DATA_NEW);
    fs::create_dir_all(&staging)?;
    restrict(&staging);

    for entry in fs::read_dir(&staging)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else {
            fs::remove_file(entry.path())?;
        }
    }
    sync_directory(path)
}

/// Takes the directory's lock without blocking.
pub(super) fn try_lock(lock: &File, path: &Path) -> Result<(), StoreError> {
    lock.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => errors::in_use(path),
        TryLockError::Error(error) => fatal(path, "locking it")(error),
    })
}

/// Returns the format version, or `None` if no store has been created yet.
fn format(path: &Path) -> Result<Option<u64>, StoreError> {
    let fatal = fatal(path, "reading its format");
    let text = match File::open(path.join(FORMAT)) {
        Ok(file) => {
            let mut text = Vec::new();
            let read = file.take(FORMAT_BYTES_MAX).read_to_end(&mut text);
            read.map_err(&fatal)?;
            text
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return reject_foreign_entries(path).map(|()| None);
        }
        Err(error) => return Err(fatal(error)),
    };

    let number = std::str::from_utf8(&text)
        .ok()
        .and_then(|text| text.strip_prefix(FORMAT_PREFIX))
        .and_then(|number| number.trim_end().parse::<u64>().ok());
    match number {
        Some(FIRST_FORMAT..=STANDALONE_FORMAT) => Ok(number),
        Some(newer) if newer > STANDALONE_FORMAT => Err(StoreError::Unreadable(
            format!(
                "{} has data format {newer}, but this kvtool supports formats up to \
                 {STANDALONE_FORMAT}: use a newer kvtool; nothing was changed",
                path.display()
            )
            .into(),
        )),
        _ => {
            let cause = "its FORMAT file is unreadable";
            Err(fatal(io::Error::new(ErrorKind::InvalidData, cause)))
        }
    }
}

fn reject_foreign_entries(path: &Path) -> Result<(), StoreError> {
    reject_unfinished_restore(path)?;
    let Some(name) = foreign_entry(path)? else {
        return Ok(());
    };
    Err(StoreError::Fatal(
        format!(
            "{} contains {} and no kvtool data: {}",
            path.display(),
            name.display(),
            foreign_directory_hint(path)
        )
        .into(),
    ))
}

/// Returns the name of an entry that prevents a directory from being used for a new store.
///
/// # Errors
///
/// Fails if the directory cannot be listed.
pub fn foreign_entry(path: &Path) -> Result<Option<OsString>, StoreError> {
    let fatal = fatal(path, "listing it");
    // Before a store is moved out, kvtool's messages advise saving a snapshot or a copy, which
    // lands in the working directory. In the container image, that is the data directory. Such a
    // file must not keep the server from creating its new store there.
    let is_saved_copy = |name: &str| {
        (name.starts_with("snapshot.") || name.starts_with("copy."))
            && !aside::kept(path).is_empty()
    };

    // The placeholder stays when a store is moved out.
    let is_placeholder = |name: &str| name == "member" && path.join(ETCD_PLACEHOLDER).is_file();

    for entry in fs::read_dir(path).map_err(&fatal)? {
        let name = entry.map_err(&fatal)?.file_name();
        let is_known = |name| {
            NEW_STORE_NAMES.contains(&name)
                || aside::is_kept(name)
                || is_saved_copy(name)
                || is_placeholder(name)
        };
        if !name.to_str().is_some_and(is_known) {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Returns advice for a non-empty directory that holds no kvtool store.
fn foreign_directory_hint(path: &Path) -> String {
    let database = path.join(ETCD_DATABASE);
    let takeover_dir = path.join(TAKEOVER_DIR);
    match (takeover_dir.is_dir(), database.is_file()) {
        (true, _) => format!(
            "the data is in {}; specify that directory",
            takeover_dir.display()
        ),
        (false, true) => format!(
            "it is an etcd data directory; stop etcd and create a new directory with `kvtool \
             snapshot restore {} --skip-hash-check`",
            database.display()
        ),
        (false, false) => "specify an empty directory".to_owned(),
    }
}

fn write_format(path: &Path, number: u64) -> io::Result<()> {
    let new = path.join(FORMAT_NEW);
    let mut file = File::create(&new)?;
    writeln!(file, "{FORMAT_PREFIX}{number}")?;
    file.sync_all()?;
    fs::rename(new, path.join(FORMAT))?;
    sync_directory(path)
}

/// Durably copies the contents of a directory into another one.
pub(super) fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir(&to)?;
            copy_tree(&entry.path(), &to)?;
        } else {
            fs::copy(entry.path(), &to)?;
            File::open(&to)?.sync_all()?;
        }
    }
    sync_directory(to)
}

/// Removes a directory recursively, if it exists.
pub(super) fn remove_tree(path: &Path) -> io::Result<()> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Makes renames in a directory durable.
pub(in crate::store) fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Returns the disk space of all files below a directory, tolerating concurrent deletions.
fn tree_bytes(directory: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let size = match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => tree_bytes(&entry.path()),
            Ok(metadata) => Ok(disk_bytes(&metadata)),
            Err(error) => Err(error),
        };
        match size {
            Ok(size) => bytes += size,
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(bytes)
}

/// Returns the allocated size of a file, which differs from its length because journals are sparse.
fn disk_bytes(metadata: &fs::Metadata) -> u64 {
    const BLOCK_BYTES: u64 = 512;
    metadata.blocks() * BLOCK_BYTES
}
