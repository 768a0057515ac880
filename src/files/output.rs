//! Writes a file so that its name never stands for a part of it.

use super::permissions::create_private;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::NamedTempFile;

const PARTIAL_PREFIX: &str = ".kvtool-partial-";
/// How long the partial file of another name must be unchanged to count as abandoned. Its lock alone
/// is no proof, because a writer on another machine may have a lock that is not visible here.
const ABANDONED_AFTER: Duration = Duration::from_hours(1);

/// A file that has a temporary name until it is complete. It is deleted if it is dropped earlier.
///
/// A process that is killed cannot delete its file. So the temporary name is derived from the final
/// one, and the next attempt deletes what it finds. A lock shows which files are still being written.
/// Names with a date never come again, so an attempt also deletes the old files of other names.
pub(crate) struct PartialFile {
    file: NamedTempFile,
    path: PathBuf,
}

impl PartialFile {
    /// Creates a private file that is to get the name `path`.
    pub(crate) fn create(path: &Path) -> io::Result<Self> {
        let directory = directory_of(path);
        // The name itself may be too long for any addition.
        let name = path.file_name().unwrap_or_default();
        let prefix = format!("{PARTIAL_PREFIX}{:08x}-", crc32c::crc32c(name.as_bytes()));
        remove_abandoned(directory, &prefix);

        let file = NamedTempFile::with_prefix_in(prefix, directory)?;
        // If the file system has no locks, no other process can take this file for abandoned either.
        let _ = file.as_file().try_lock();
        Ok(Self {
            file,
            path: path.to_owned(),
        })
    }

    /// Opens the file at its start, for reading and writing.
    pub(crate) fn open(&self) -> io::Result<File> {
        self.file.reopen()
    }

    /// Durably gives the file its name, in place of any other file. Returns its size.
    pub(crate) fn replace(self) -> io::Result<u64> {
        self.file.as_file().sync_all()?;
        let file = self.file.persist(&self.path)?;
        sync_name(&self.path)?;
        Ok(file.metadata()?.len())
    }

    /// Like [`replace`](Self::replace), but fails if another file has the name.
    pub(crate) fn finish_new(self) -> io::Result<u64> {
        self.file.as_file().sync_all()?;
        let file = match self.file.persist_noclobber(&self.path) {
            // Some file systems have neither hard links nor a rename that refuses to replace.
            Err(failed) if self.path.symlink_metadata().is_err() => {
                failed.file.persist(&self.path)?
            }
            persisted => persisted?,
        };
        sync_name(&self.path)?;
        Ok(file.metadata()?.len())
    }
}

/// Writes a private file, which replaces an existing one only when it is complete.
///
/// What cannot be replaced is written in place: a device, a link such as `/dev/stdout`, a file that
/// is mounted into a container, and one in a directory that this user may not change.
pub(crate) fn write_private(path: &Path, contents: &[u8]) -> io::Result<()> {
    const IRREPLACEABLE: [ErrorKind; 3] = [
        ErrorKind::PermissionDenied,
        ErrorKind::ReadOnlyFilesystem,
        ErrorKind::ResourceBusy,
    ];
    let write_in_place = || create_private(path)?.write_all(contents);
    if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return write_in_place();
    }

    let replaced = PartialFile::create(path).and_then(|partial| {
        partial.open()?.write_all(contents)?;
        partial.replace()
    });
    match replaced {
        Err(error) if IRREPLACEABLE.contains(&error.kind()) => write_in_place(),
        replaced => replaced.map(drop),
    }
}

/// Returns the directory that contains `path`.
pub(crate) fn directory_of(path: &Path) -> &Path {
    match path.parent() {
        Some(directory) if !directory.as_os_str().is_empty() => directory,
        _ => Path::new("."),
    }
}

/// Makes the name `path` durable. Without that, a power loss can undo a rename.
pub(crate) fn sync_name(path: &Path) -> io::Result<()> {
    // A directory that this user may not read, or one on some network file systems, cannot be synced.
    const IMPOSSIBLE: [ErrorKind; 3] = [
        ErrorKind::PermissionDenied,
        ErrorKind::InvalidInput,
        ErrorKind::Unsupported,
    ];
    match File::open(directory_of(path)).and_then(|directory| directory.sync_all()) {
        Err(error) if IMPOSSIBLE.contains(&error.kind()) => Ok(()),
        synced => synced,
    }
}

/// Fails unless files can be created in `directory`. This leaves nothing behind.
pub(crate) fn check_writable(directory: &Path) -> io::Result<()> {
    tempfile::tempfile_in(directory).map(drop)
}

/// Deletes the partial files that nobody has locked, if they are old or their names start with
/// `prefix`. Errors are ignored, because such files only take up space.
fn remove_abandoned(directory: &Path, prefix: &str) {
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let starts_with = |start: &str| entry.file_name().as_bytes().starts_with(start.as_bytes());
        let age = || entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        let is_left =
            starts_with(prefix) || (starts_with(PARTIAL_PREFIX) && age() > Some(ABANDONED_AFTER));
        if is_left
            && entry.file_type().is_ok_and(|kind| kind.is_file())
            && File::open(entry.path()).is_ok_and(|file| file.try_lock_shared().is_ok())
        {
            let _ = fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_file_does_not_replace_one_that_has_appeared_meanwhile() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let partial = PartialFile::create(&path).unwrap();
        fs::write(&path, "other").unwrap();

        let error = partial.finish_new().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&path).unwrap(), "other");
        assert_eq!(directory.path().read_dir().unwrap().count(), 1);
    }

    #[test]
    fn file_that_is_being_written_is_not_taken_for_abandoned() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let first = PartialFile::create(&path).unwrap();
        let second = PartialFile::create(&path).unwrap();

        first.replace().unwrap();
        second.replace().unwrap();
    }
}
