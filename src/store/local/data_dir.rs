//! The data directory: whose it is, its lock and its format.
//!
//! ```text
//! LOCK          locked while a process has the store open
//! FORMAT        "kvtool data format N", written by rename. 1: the engine has a journal. 2: it may have
//!               none. 3: its large values may be apart from their keys, too. 4: and what is only
//!               appended from the rest
//! ACKNOWLEDGED  the number of the last acknowledged commit, 8 bytes, and their CRC, 4 bytes; the same of
//!               the last acknowledged entry, where there is a log beside the engine
//! data/         the engine's files
//! data.new/     an engine being made; becomes data/ when it is complete
//! data.stage/   a whole state that comes from elsewhere; it is worth nothing yet
//! data.whole/   the same, complete: it takes the place of data/, whatever is there
//! data.old/     what was there before; it is removed
//! ```
//!
//! The engine cannot tell a journal that a crash has torn from one that lost its end to a bad
//! disk: it opens both with the commits before. So each commit carries a number, which is
//! written to `ACKNOWLEDGED` when the commit is durable, itself without an fsync. After a crash
//! it may be old but never too high; an engine that opens with a lower number has lost data. So it is with
//! a log beside the engine, and its entries.
//!
//! `data.new` exists before `FORMAT`, and `FORMAT` before `data`. So a crash while the store is
//! made leaves a directory that is either finished or begun anew, and a directory that has lost
//! its `data` is told apart from both.

use super::errors;
use crate::store::StoreError;
use crc32c::crc32c;
use rustix::process::geteuid;
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt};
use std::path::{Path, PathBuf};

/// The file that makes a directory that of one process at a time.
pub const LOCK: &str = "LOCK";
/// The file that makes a directory one of kvtool's: it says the format of what is there.
pub const FORMAT: &str = "FORMAT";
const FORMAT_NEW: &str = "FORMAT.new";
const ACKNOWLEDGED: &str = "ACKNOWLEDGED";
const DATA: &str = "data";
const DATA_NEW: &str = "data.new";
const DATA_STAGE: &str = "data.stage";
const DATA_WHOLE: &str = "data.whole";
const DATA_OLD: &str = "data.old";

/// What a directory may hold and still be taken for a new store: what an unfinished first start
/// leaves, the certificates of a server that makes its own, and what a file system puts into its
/// root.
const NEW_STORE_NAMES: [&str; 5] = [LOCK, FORMAT_NEW, DATA_NEW, CERTIFICATES, "lost+found"];

/// Where in its directory an etcd keeps its database.
pub const ETCD_DATABASE: &str = "member/snap/db";
/// Where the data is kept, by who serves in an etcd's place, below a directory that has that etcd's or other files.
pub const TAKEN_OVER: &str = "kvtool";

/// Where in a data directory the certificates are that a server has made: etcd's name for it.
pub const CERTIFICATES: &str = "fixtures";

const FORMAT_WORDS: &str = "kvtool data format ";
const FIRST_FORMAT: u64 = 1;
/// What a member of a group has: the engine may have no journal, beside a log that kvtool keeps, and
/// large values apart from their keys, and what is only appended apart from the rest.
pub(super) const MEMBER_FORMAT: u64 = 4;
/// Longer than any format line.
const FORMAT_BYTES_MAX: u64 = 64;

/// Where the numbers of `ACKNOWLEDGED` are.
const COMMIT_AT: u64 = 0;
const ENTRY_AT: u64 = 12;

/// What its owner may do with a new directory, and nobody else: the keys are in it, and the secrets of users and
/// servers.
const OWNER_ONLY: u32 = 0o700;
/// What others may do with a directory.
const OTHERS: u32 = 0o077;

fn fatal(path: &Path, doing: &str) -> impl Fn(io::Error) -> StoreError {
    move |error| errors::io(path, doing, &error)
}

/// Makes a data directory for its owner alone; one that is there stays as it is. Those above it may hold what is for
/// others, too.
pub fn make_directory(path: &Path) -> Result<(), StoreError> {
    let make = || {
        if let Some(above) = path.parent() {
            fs::create_dir_all(above)?;
        }
        let mut directory = DirBuilder::new();
        directory.recursive(true).mode(OWNER_ONLY).create(path)
    };
    make().map_err(|error| errors::not_made(path, &error))
}

/// Removes the store in a directory, and nothing else there. The next one is made as in a new directory.
pub fn remove_store(path: &Path) -> Result<(), StoreError> {
    // Nobody else opens it meanwhile.
    let home = Home::claim_existing(path)?;
    let remove = || {
        remove_tree(&home.data())?;
        fs::remove_file(path.join(ACKNOWLEDGED))?;
        fs::remove_file(path.join(FORMAT))
    };
    remove().map_err(fatal(path, "removing its store"))
}

/// A claimed data directory; given up when dropped.
pub(super) struct Home {
    path: PathBuf,
    lock: File,
    acknowledged: File,
}

impl Home {
    /// Checks the format, takes the lock, and makes a new or empty directory ours.
    pub(super) fn claim(path: &Path) -> Result<Self, StoreError> {
        make_directory(path)?;
        // Before anything is written: neither a stranger's nor a newer directory is touched.
        format(path)?;
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path.join(LOCK))
            .map_err(fatal(path, "opening its lock file"))?;
        take(&lock, path)?;
        // Again, because another process may have made and closed a store in between.
        if format(path)?.is_none() {
            make_staging(path).map_err(fatal(path, "making the directory"))?;
            write_format(path, FIRST_FORMAT).map_err(fatal(path, "writing its format"))?;
        }
        warn_if_open(path).map_err(fatal(path, "looking who may read it"))?;
        Self::locked(path, lock)
    }

    /// Claims a directory that holds a store already.
    pub(super) fn claim_existing(path: &Path) -> Result<Self, StoreError> {
        let missing =
            || StoreError::Fatal(format!("{} holds no store of kvtool", path.display()).into());
        if !path.is_dir() || format(path)?.is_none() {
            return Err(missing());
        }
        let lock = OpenOptions::new().write(true).open(path.join(LOCK));
        let lock = lock.map_err(fatal(path, "opening its lock file"))?;
        take(&lock, path)?;
        let home = Self::locked(path, lock)?;
        if !home.holds_data()? {
            return Err(missing());
        }
        Ok(home)
    }

    fn locked(path: &Path, lock: File) -> Result<Self, StoreError> {
        let acknowledged = OpenOptions::new()
            .create(true)
            .truncate(false)
            .read(true)
            .write(true)
            .open(path.join(ACKNOWLEDGED))
            .map_err(fatal(path, "opening its number of commits"))?;
        let home = Self {
            path: path.to_owned(),
            lock,
            acknowledged,
        };
        home.adopt_stage()?;
        home.remove_replaced()?;
        // Whoever took it in begins anew.
        let removed = remove_tree(&path.join(DATA_STAGE));
        removed.map_err(fatal(path, "removing an unfinished state"))?;
        Ok(home)
    }

    /// Names the format anew, before there is anything of it: older programs leave it alone then.
    pub(super) fn name_format(&self, number: u64) -> Result<(), StoreError> {
        match format(&self.path)? {
            Some(named) if named >= number => Ok(()),
            _ => write_format(&self.path, number).map_err(fatal(&self.path, "writing its format")),
        }
    }

    /// The directory itself.
    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Where the engine lives.
    pub(super) fn data(&self) -> PathBuf {
        self.path.join(DATA)
    }

    /// Whether the engine has been made.
    pub(super) fn holds_data(&self) -> Result<bool, StoreError> {
        let fatal = fatal(&self.path, "looking for its data");
        if self.data().try_exists().map_err(&fatal)? {
            return Ok(true);
        }
        if self.path.join(DATA_NEW).try_exists().map_err(&fatal)? {
            return Ok(false);
        }
        let cause = "its data directory is missing";
        Err(fatal(io::Error::new(ErrorKind::NotFound, cause)))
    }

    /// Notes that a commit is durable; higher numbers come later.
    pub(super) fn acknowledge(&self, commit: u64) -> io::Result<()> {
        self.note(COMMIT_AT, commit)
    }

    /// Notes that an entry of the log beside the engine is committed, and durable.
    pub(super) fn acknowledge_entry(&self, index: u64) -> io::Result<()> {
        self.note(ENTRY_AT, index)
    }

    fn note(&self, at: u64, number: u64) -> io::Result<()> {
        let number = number.to_be_bytes();
        let record = [number.as_slice(), &crc32c(&number).to_be_bytes()].concat();
        self.acknowledged.write_all_at(&record, at)
    }

    /// Refuses an engine whose last commit is older than the last one acknowledged.
    pub(super) fn check_complete(&self, last_commit: u64) -> Result<(), StoreError> {
        let missing = self.acknowledged(COMMIT_AT).saturating_sub(last_commit);
        if missing == 0 {
            return Ok(());
        }
        let sentence = format!(
            "the data in {} is damaged ({missing} acknowledged commits are missing): restore it \
             from a backup, or delete the file {ACKNOWLEDGED} there to go on without them",
            self.path.display()
        );
        Err(StoreError::Unreadable(sentence.into()))
    }

    /// Refuses a log that ends before the last entry acknowledged, as the state does.
    pub(super) fn check_log(&self, last_index: u64) -> Result<(), StoreError> {
        let missing = self.acknowledged(ENTRY_AT).saturating_sub(last_index);
        if missing == 0 {
            return Ok(());
        }
        let sentence = format!(
            "the log in {} is damaged ({missing} acknowledged entries are missing): if the other members \
             of its group are there, remove this one, empty its data directory and add it again; else \
             restore it from a backup, or delete the file {ACKNOWLEDGED} there to go on without them",
            self.path.display()
        );
        Err(StoreError::Unreadable(sentence.into()))
    }

    /// The last commit or entry known to be acknowledged; 0 when the file does not tell, since it is
    /// nothing that an acknowledged one depends on.
    fn acknowledged(&self, at: u64) -> u64 {
        let (mut number, mut check) = ([0; 8], [0; 4]);
        let file = &self.acknowledged;
        let read = file
            .read_exact_at(&mut number, at)
            .and_then(|()| file.read_exact_at(&mut check, at + number.len() as u64));
        if read.is_ok() && check == crc32c(&number).to_be_bytes() {
            u64::from_be_bytes(number)
        } else {
            0
        }
    }

    /// Makes the engine: complete or not at all.
    pub(super) fn create(
        &self,
        engine: impl FnOnce(&Path, &Path) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let fatal = fatal(&self.path, "making the store");
        make_staging(&self.path).map_err(&fatal)?;
        let staging = self.path.join(DATA_NEW);
        engine(&self.path, &staging)?;
        sync_directory(&staging).map_err(&fatal)?;
        fs::rename(staging, self.data()).map_err(&fatal)?;
        sync_directory(&self.path).map_err(&fatal)
    }

    /// An empty directory for a state that comes from elsewhere.
    pub(super) fn empty_stage(&self) -> Result<PathBuf, StoreError> {
        let stage = self.path.join(DATA_STAGE);
        let made = remove_tree(&stage).and_then(|()| fs::create_dir(&stage));
        made.map_err(fatal(&self.path, "making room for a state"))?;
        Ok(stage)
    }

    /// From here on the staged state, which is durable, is the one that counts.
    pub(super) fn prefer_stage(&self) -> Result<(), StoreError> {
        let stage = self.path.join(DATA_STAGE);
        let renamed = sync_directory(&stage)
            .and_then(|()| fs::rename(stage, self.path.join(DATA_WHOLE)))
            .and_then(|()| sync_directory(&self.path));
        renamed.map_err(fatal(&self.path, "preferring a new state"))
    }

    /// Makes a part of the engine's directory, with all that counts, the whole of it.
    pub(super) fn adopt(&self, part: &Path) -> Result<(), StoreError> {
        let fatal = fatal(&self.path, "leaving its journal");
        match fs::rename(part, self.path.join(DATA_WHOLE)) {
            // A directory that a container has from its image cannot be moved.
            Err(error) if error.kind() == ErrorKind::CrossesDevices => {
                copy_tree(part, &self.empty_stage()?).map_err(&fatal)?;
                self.prefer_stage()?;
            }
            renamed => renamed
                .and_then(|()| sync_directory(&self.path))
                .map_err(&fatal)?,
        }
        self.adopt_stage()?;
        self.remove_replaced()
    }

    /// Puts a state that counts in its place, if there is one, once nobody uses the one before.
    pub(super) fn adopt_stage(&self) -> Result<(), StoreError> {
        let whole = self.path.join(DATA_WHOLE);
        let adopt = || {
            if !whole.try_exists()? {
                return Ok(());
            }
            // Else a crash came behind this.
            if self.data().try_exists()? {
                let old = self.path.join(DATA_OLD);
                if remove_tree(&old).is_err() {
                    // NFS keeps files that a view has open. They go along, and are removed with what is there now.
                    fs::rename(&old, self.data().join(DATA_OLD))?;
                }
                match fs::rename(self.data(), old) {
                    // As in `adopt`.
                    Err(error) if error.kind() == ErrorKind::CrossesDevices => {
                        remove_tree(&self.data())?;
                    }
                    renamed => renamed?,
                }
            }
            fs::rename(&whole, self.data())?;
            sync_directory(&self.path)
        };
        adopt().map_err(fatal(&self.path, "installing a new state"))
    }

    /// Removes the state whose place another one has taken.
    pub(super) fn remove_replaced(&self) -> Result<(), StoreError> {
        let removed = remove_tree(&self.path.join(DATA_OLD));
        removed.map_err(fatal(&self.path, "removing the state before"))
    }

    /// The disk space that the data takes.
    pub(super) fn allocated_bytes(&self) -> Result<u64, StoreError> {
        tree_bytes(&self.data()).map_err(fatal(&self.path, "measuring it"))
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        // Closing the file is not enough while a process forked meanwhile has a copy of it. An
        // error leaves nothing to do: the lock ends with the process.
        let _ = self.lock.unlock();
    }
}

/// An empty `data.new`, durable. One that is there stays: a crash that finds none and a `FORMAT` would
/// leave what looks like a store without its data.
fn make_staging(path: &Path) -> io::Result<()> {
    let staging = path.join(DATA_NEW);
    fs::create_dir_all(&staging)?;
    for entry in fs::read_dir(&staging)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => fs::remove_dir_all(entry.path())?,
            false => fs::remove_file(entry.path())?,
        }
    }
    sync_directory(path)
}

/// Whether the directory holds a store of this format; `false` when it may become one.
fn take(lock: &File, path: &Path) -> Result<(), StoreError> {
    lock.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => errors::in_use(path),
        TryLockError::Error(error) => fatal(path, "locking it")(error),
    })
}

/// The number of the format; `None` where nothing has been made yet.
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
            return refuse_strangers(path).map(|()| None);
        }
        Err(error) => return Err(fatal(error)),
    };
    let number = std::str::from_utf8(&text)
        .ok()
        .and_then(|text| text.strip_prefix(FORMAT_WORDS))
        .and_then(|number| number.trim_end().parse::<u64>().ok());
    match number {
        Some(FIRST_FORMAT..=MEMBER_FORMAT) => Ok(number),
        Some(newer) if newer > MEMBER_FORMAT => Err(StoreError::Unreadable(
            format!(
                "{} has data format {newer} and this kvtool knows format {MEMBER_FORMAT}: use a \
                 newer kvtool; nothing was changed",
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

fn refuse_strangers(path: &Path) -> Result<(), StoreError> {
    let Some(name) = stranger(path)? else {
        return Ok(());
    };
    Err(StoreError::Fatal(
        format!(
            "{} holds {} and no kvtool data: {}",
            path.display(),
            name.display(),
            instead(path)
        )
        .into(),
    ))
}

/// The name of something in a directory that keeps it from becoming a new store.
pub fn stranger(path: &Path) -> Result<Option<OsString>, StoreError> {
    let fatal = fatal(path, "listing it");
    for entry in fs::read_dir(path).map_err(&fatal)? {
        let name = entry.map_err(&fatal)?.file_name();
        if !NEW_STORE_NAMES.iter().any(|known| name == *known) {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// What to do about a directory that is not empty, and not ours.
fn instead(path: &Path) -> String {
    let database = path.join(ETCD_DATABASE);
    let taken = path.join(TAKEN_OVER);
    match (taken.is_dir(), database.is_file()) {
        (true, _) => format!("that is in {}, name it", taken.display()),
        (false, true) => format!(
            "it is an etcd's; stop that, and have a new directory made by `kvtool snapshot restore {} \
             --skip-hash-check`",
            database.display()
        ),
        (false, false) => "name an empty directory".to_owned(),
    }
}

fn write_format(path: &Path, number: u64) -> io::Result<()> {
    let new = path.join(FORMAT_NEW);
    let mut file = File::create(&new)?;
    writeln!(file, "{FORMAT_WORDS}{number}")?;
    file.sync_all()?;
    fs::rename(new, path.join(FORMAT))?;
    sync_directory(path)
}

/// Says so where others can look into the directory. One that belongs to another user may have to be open, for this
/// process is one of those others.
fn warn_if_open(path: &Path) -> io::Result<()> {
    let metadata = fs::metadata(path)?;
    if metadata.uid() == geteuid().as_raw() && metadata.mode() & OTHERS != 0 {
        tracing::warn!(
            "{0} is open to other users of this machine, with all keys and secrets: `chmod 700 {0}`",
            path.display()
        );
    }
    Ok(())
}

/// Copies what is in a directory into another one, durably.
fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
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

/// Removes a directory and all in it, if it is there.
fn remove_tree(path: &Path) -> io::Result<()> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Makes renames in a directory durable.
pub(in crate::store) fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// The disk space of all files below a directory, which may come and go meanwhile.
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

/// What a file takes from the disk: journals are mostly holes.
fn disk_bytes(metadata: &fs::Metadata) -> u64 {
    const BLOCK_BYTES: u64 = 512;
    metadata.blocks() * BLOCK_BYTES
}
