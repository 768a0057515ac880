//! An unnamed temporary file that leaves free space on its disk.

use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// The disk space that stays free, unless that is over half of the free space.
const RESERVED_BYTES: u64 = 1 << 30;

/// A file that is written from start to end.
pub(crate) struct TemporaryFile {
    pub(crate) file: File,
    /// The number of bytes written.
    pub(crate) bytes: u64,
    limit: u64,
}

impl TemporaryFile {
    /// Creates a file in the temporary directory. A container image may have none, so the second
    /// choice is the directory that contains `neighbor`.
    pub(crate) fn new(neighbor: &Path) -> io::Result<Self> {
        let beside = |_| tempfile::tempfile_in(neighbor.with_file_name("."));
        let file = tempfile::tempfile().or_else(beside).map_err(|error| {
            let cause = format!("cannot create a temporary file ({error}); set TMPDIR");
            io::Error::new(ErrorKind::StorageFull, cause)
        })?;
        let disk = fstatvfs(&file)?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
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
