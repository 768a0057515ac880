//! Records in `ACKNOWLEDGED` how far the log is durable, and notices if another process overwrites
//! that file or the log.
//!
//! An operator may copy a backup over the data directory of a member that is still running. If the
//! member went on writing, it would damage the copy and lose its own writes. So it remembers what
//! it has last put in `ACKNOWLEDGED`, and the checksum of its last synced batch. It verifies both
//! before each write, and again after each sync.

use crate::store::local::{Acknowledged, read_back};
use parking_lot::Mutex;
use raft_engine::internals::{EventListener, FileBlockHandle, FileId, FileNameExt, LogQueue};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// A batch ends with a CRC of this length.
const CHECKSUM_BYTES: usize = 4;

/// Tracks the end of the log. Each position is a file number and an offset in that file.
pub(super) struct SyncedEnd {
    directory: PathBuf,
    pub(super) acknowledged: Acknowledged,
    /// The file number and the offset after the last batch that was written.
    pub(super) written: Mutex<(u64, u64)>,
    /// What `ACKNOWLEDGED` must hold, unless another process has written to it.
    recorded: Mutex<(u64, u64)>,
    last_synced: Mutex<Option<SyncedBatch>>,
}

#[derive(Debug, thiserror::Error)]
#[error("{}", crate::store::local::OVERWRITTEN)]
pub(super) struct Overwritten;

/// The end of a batch in a log file.
struct SyncedBatch {
    file: OpenFile,
    end: u64,
    checksum: [u8; CHECKSUM_BYTES],
}

struct OpenFile {
    number: u64,
    path: PathBuf,
    file: File,
    inode: u64,
}

impl EventListener for SyncedEnd {
    fn on_append_log_file(&self, batch: FileBlockHandle) {
        if batch.id.queue == LogQueue::Append {
            *self.written.lock() = (batch.id.seq, batch.offset + batch.len as u64);
        }
    }
}

impl SyncedEnd {
    pub(super) fn new(directory: &Path, acknowledged: Acknowledged) -> Self {
        Self {
            directory: directory.to_owned(),
            recorded: Mutex::new(acknowledged.log_end()),
            acknowledged,
            written: Mutex::default(),
            last_synced: Mutex::default(),
        }
    }

    /// Fails if files are being copied over the directory.
    pub(super) fn check(&self) -> Result<(), Overwritten> {
        let recorded = self.recorded.lock();
        let last_synced = self.last_synced.lock();

        let is_log_overwritten = last_synced.as_ref().is_some_and(SyncedBatch::is_gone);
        if is_log_overwritten || self.acknowledged.has_other_log_end(*recorded) {
            return Err(Overwritten);
        }
        Ok(())
    }

    /// Records that the last batch was synced. Fails if a copy has begun during that write.
    pub(super) fn advance(&self) -> Result<(), Overwritten> {
        self.check()?;
        let written = *self.written.lock();

        // If this write fails, `ACKNOWLEDGED` keeps an earlier position. That is safe, because
        // recovery treats it as a lower limit, and a power loss can have the same effect.
        let mut recorded = self.recorded.lock();
        if self.acknowledged.set_log_end(written).is_ok() {
            *recorded = written;
        }

        // Reading the checksum back can fail, for example for lack of file descriptors. The batch
        // is durable anyway, so the next check only has to do without that checksum.
        let mut last_synced = self.last_synced.lock();
        let previous_file = last_synced.take().map(|batch| batch.file);
        *last_synced = self.read_batch(written, previous_file).ok();
        Ok(())
    }

    fn read_batch(
        &self,
        (number, end): (u64, u64),
        previous_file: Option<OpenFile>,
    ) -> io::Result<SyncedBatch> {
        let file = match previous_file {
            Some(file) if file.number == number => file,
            _ => OpenFile::open(&self.directory, number)?,
        };
        Ok(SyncedBatch {
            checksum: file.checksum_before(end)?,
            file,
            end,
        })
    }
}

impl SyncedBatch {
    /// Returns whether another process has replaced this batch. `cp` overwrites a file in place,
    /// which changes the checksum, while rsync and tar put a new file under its name.
    fn is_gone(&self) -> bool {
        if inode_of(&self.file.path).is_ok_and(|inode| inode != self.file.inode) {
            return true;
        }

        match self.file.checksum_before(self.end) {
            Ok(checksum) => checksum != self.checksum,
            Err(error) => error.kind() == ErrorKind::UnexpectedEof,
        }
    }
}

/// Returns the inode number of a file, without asking for its times.
///
/// Once a file's times have been read, Linux updates them precisely at the next write. That makes
/// the next sync write the inode too, which took about 15 % of the time of a put.
#[cfg(target_os = "linux")]
fn inode_of(path: &Path) -> io::Result<u64> {
    use rustix::fs::{AtFlags, CWD, StatxFlags, statx};

    match statx(CWD, path, AtFlags::empty(), StatxFlags::INO) {
        Ok(status) => Ok(status.stx_ino),
        // Old kernels and some sandboxes lack `statx`.
        Err(_) => Ok(path.metadata()?.ino()),
    }
}

#[cfg(not(target_os = "linux"))]
fn inode_of(path: &Path) -> io::Result<u64> {
    Ok(path.metadata()?.ino())
}

impl OpenFile {
    fn open(directory: &Path, number: u64) -> io::Result<Self> {
        let id = FileId {
            queue: LogQueue::Append,
            seq: number,
        };
        let path = id.build_file_path(directory);
        let file = File::open(&path)?;
        Ok(Self {
            number,
            path,
            inode: file.metadata()?.ino(),
            file,
        })
    }

    /// Reads the checksum of the batch that ends at the offset `end`.
    fn checksum_before(&self, end: u64) -> io::Result<[u8; CHECKSUM_BYTES]> {
        read_back(&self.file, end.saturating_sub(CHECKSUM_BYTES as u64))
    }
}
