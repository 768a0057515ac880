//! Chooses the directory for temporary files, and writes one that leaves free space on its disk.

use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::{self, Path, PathBuf};
use std::sync::Once;
use std::{cmp, env};

/// The disk space that a temporary file leaves free for other programs. On a disk with less than
/// twice as much free space, it leaves half: of 600 MiB, it may use 300 MiB.
const RESERVED_BYTES: u64 = 1 << 30;

/// Returns the directory for the temporary files of any command: `TMPDIR`, or else whichever of `/tmp`
/// and `/var/tmp` has more space. In a container those may be read-only or tiny, so the last resort
/// is the working directory, with a warning.
pub(crate) fn temp_dir() -> PathBuf {
    temp_dir_or(Path::new("."))
}

/// Like [`temp_dir`], with another last resort than the working directory.
fn temp_dir_or(last_resort: &Path) -> PathBuf {
    static WARNING: Once = Once::new();
    let tmpdir = env::var_os("TMPDIR").filter(|path| !path.is_empty());
    // A directory that the user has chosen only has to be writable.
    let required_bytes = if tmpdir.is_some() { 0 } else { RESERVED_BYTES };
    let preferred = match tmpdir {
        Some(path) => PathBuf::from(path),
        None => cmp::max_by_key("/var/tmp".into(), "/tmp".into(), |path: &PathBuf| {
            free_bytes(path)
        }),
    };

    // `None`, for a directory that is not writable, is less than any number of bytes.
    let free = free_bytes(&preferred);
    if free >= Some(required_bytes) || free >= free_bytes(last_resort) {
        return preferred;
    }

    let absolute_path = path::absolute(last_resort).unwrap_or_else(|_| last_resort.to_owned());
    let warning = format!(
        "{} is {}, so temporary files go to {}: set TMPDIR to choose their directory",
        preferred.display(),
        free.map_or("not a writable directory", |_| "short of space"),
        absolute_path.display()
    );
    WARNING.call_once(|| {
        tracing::warn!("{warning}");
        // Only servers set up a log. In any other command, the warning above has gone nowhere.
        if !tracing::enabled!(tracing::Level::ERROR) {
            let _ = writeln!(io::stderr(), "kvtool: warning: {warning}");
        }
    });
    last_resort.to_owned()
}

/// Returns the free bytes of a writable directory. They are rounded down to a multiple of 16 MiB,
/// so that two directories on one disk usually compare as equal.
fn free_bytes(directory: &Path) -> Option<u64> {
    const STEP_BYTES: u64 = 16 << 20;
    let disk = fstatvfs(tempfile::tempfile_in(directory).ok()?).ok()?;
    let free = disk.f_bavail.saturating_mul(disk.f_frsize);
    Some(free - free % STEP_BYTES)
}

/// A file that is written from start to end.
pub(crate) struct TemporaryFile {
    pub(crate) file: File,
    /// The number of bytes written.
    pub(crate) bytes: u64,
    /// The size beyond which writes fail, so that the disk does not fill up.
    limit: u64,
}

impl TemporaryFile {
    /// Creates a file in [`temp_dir`]. The last resort is not the working directory, but the
    /// directory that contains the file `neighbor`.
    pub(crate) fn new(neighbor: &Path) -> io::Result<Self> {
        let directory = temp_dir_or(&neighbor.with_file_name("."));
        let file = tempfile::tempfile_in(directory).map_err(|error| {
            let cause = format!("cannot create a temporary file ({error}); set TMPDIR");
            io::Error::new(ErrorKind::StorageFull, cause)
        })?;

        let disk = fstatvfs(&file)?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        // A file system that reports no size has no known limit.
        let limit = match disk.f_blocks {
            0 => u64::MAX,
            _ => free - RESERVED_BYTES.min(free / 2),
        };
        Ok(Self {
            file,
            bytes: 0,
            limit,
        })
    }
}

impl Write for TemporaryFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.bytes + bytes.len() as u64 > self.limit {
            let cause = format!(
                "it needs more than the {} MiB that the temporary directory can spare; set TMPDIR \
                 to a directory on a larger disk",
                self.limit >> 20
            );
            return Err(io::Error::new(ErrorKind::StorageFull, cause));
        }

        let count = self.file.write(bytes)?;
        self.bytes += count as u64;
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}
