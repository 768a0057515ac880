//! Keeps temporary snapshot files from filling a disk that a server may use.

use crate::store::disk::check_room;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::{self, Seek, SeekFrom, Write};

/// A file that checks for enough free disk space before each write.
pub struct SpaceCheckedFile(pub File);

impl Write for SpaceCheckedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        check_room(&fstatvfs(&self.0)?, bytes.len() as u64)?;
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Seek for SpaceCheckedFile {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.seek(position)
    }
}
