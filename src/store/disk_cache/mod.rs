//! A write-through cache of values on a local disk, for a store that is remote (ADR 11).
//!
//! The cache holds the chunks of blobs. A chunk never changes under its key, so no write has to
//! invalidate an entry. The exception is a restore, after which a key can be reused for another
//! value. The cache therefore starts empty, and an instance gets a new random number, its *epoch*,
//! each time it is opened. The epoch replaces the instance's prefix in the keys of its entries, so
//! the entries from before a restore can no longer be found.
//!
//! foyer stores the entries, verifies their checksums and evicts the oldest. No method of an open
//! cache fails: the store serves whatever the cache cannot.
//!
//! - `directory`: claims the directory and reserves the space.
//! - `writer`: the thread that writes entries to the disk.

mod directory;
mod writer;

pub(crate) use directory::{OpenError, Removal};

use super::Op;
use super::erased::Erased;
use crate::stats::Counter;
use bytes::Bytes;
use foyer::{HybridCache, Load};
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Bound;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use writer::Queue;

/// The smallest cache. The writer needs several of foyer's blocks.
pub(crate) const CAPACITY_BYTES_MIN: usize = 128 << 20;
/// The byte after the instance prefix that marks the chunks of blobs.
const BLOB_SUBSPACE: u8 = b'b';
/// The time after which a read gives up on the disk and asks the store. The view of the store
/// expires after a few seconds, so most of that time must be left for the second read.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// The place and the size of a disk cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Options {
    /// The directory of the cache's file.
    pub directory: PathBuf,
    /// The size of that file. It must be at least [`CAPACITY_BYTES_MIN`].
    pub capacity_bytes: usize,
}

/// The counters of a disk cache.
#[derive(Debug, Default)]
pub(crate) struct Stats {
    /// Chunks served from the cache.
    pub hits: Counter,
    /// Chunks that were read from the store.
    pub misses: Counter,
    /// Bytes of the chunks served from the cache.
    pub read_bytes: Counter,
    /// Bytes of the entries written, with their padding.
    pub written_bytes: Counter,
    /// Chunks that did not fit in the write queue.
    pub skipped_writes: Counter,
}

/// The key of an entry: the epoch of an instance, then a chunk's key within that instance.
pub(super) type Key = Vec<u8>;

/// A disk cache. See the module documentation.
#[derive(Debug)]
pub(crate) struct DiskCache {
    disk: Arc<Disk>,
    queue: Queue,
    /// The epoch of each instance that has been opened, by its prefix.
    epochs: RwLock<BTreeMap<Bytes, u64>>,
    /// The open file that holds the lock.
    _lock: File,
}

/// The part of a cache that the writer and overdue reads share.
#[derive(Debug)]
struct Disk {
    entries: Erased<HybridCache<Key, Bytes>>,
    options: Options,
    stats: Stats,
    has_failed: AtomicBool,
    /// The number of reads that have timed out and are still waiting for the disk.
    overdue_reads: AtomicUsize,
}

impl DiskCache {
    /// Opens an empty cache.
    ///
    /// # Errors
    ///
    /// Fails if the directory holds other files, is in use, has no room or cannot be written.
    pub(crate) async fn open(options: Options) -> Result<Self, OpenError> {
        let lock = directory::claim(&options.directory, options.capacity_bytes as u64)?;
        let directory = options.directory.clone();
        let started = writer::start(options).await;
        // Dropping a `Removal` deletes the file, which would otherwise keep its reserved space.
        let (disk, queue) = started.inspect_err(|_| drop(Removal::of(&directory)))?;
        Ok(Self {
            disk,
            queue,
            epochs: RwLock::default(),
            _lock: lock,
        })
    }

    /// Returns a value that deletes the cache's file when it is dropped.
    pub(crate) fn removal(&self) -> Removal {
        Removal::of(&self.disk.options.directory)
    }

    /// Starts a new epoch for the instance with `prefix`. Its earlier entries become unreachable.
    pub(super) fn open_instance(&self, prefix: &Bytes) {
        self.epochs.write().insert(prefix.clone(), rand::random());
    }

    /// Returns the entry key for a key of the store, if that is a chunk of an opened instance.
    pub(super) fn key_of(&self, key: &[u8]) -> Option<Key> {
        let epochs = self.epochs.read();
        // The only prefix that can match is the greatest one that does not sort after the key.
        let up_to_key = (Bound::Unbounded, Bound::Included(key));
        let (prefix, epoch) = epochs.range::<[u8], _>(up_to_key).next_back()?;
        let chunk = key.strip_prefix(&prefix[..])?;
        let chunk = chunk.strip_prefix(&[BLOB_SUBSPACE])?;
        Some([&epoch.to_be_bytes(), chunk].concat())
    }

    /// Returns a cached chunk. On a miss, it awaits `read` and caches the result.
    pub(super) async fn get_or_read<E>(
        &self,
        key: Key,
        read: impl Future<Output = Result<Option<Bytes>, E>>,
    ) -> Result<Option<Bytes>, E> {
        let stats = self.stats();
        let load = self.disk.clone().load(key.clone());
        if let Some(chunk) = self.disk.in_time(load).await {
            stats.hits.add(1);
            stats.read_bytes.add(chunk.len() as u64);
            return Ok(Some(chunk));
        }

        stats.misses.add(1);
        let chunk = read.await?;
        if let Some(chunk) = &chunk {
            self.insert(key, chunk);
        }
        Ok(chunk)
    }

    /// Caches the chunks that a committed batch has written. It does not wait for the disk.
    pub(super) fn write_through(&self, ops: &[Op]) {
        for op in ops {
            if let Op::Set(key, chunk) = op
                && let Some(key) = self.key_of(key)
            {
                self.insert(key, chunk);
            }
        }
    }

    fn insert(&self, key: Key, chunk: &[u8]) {
        if !self.has_failed() && !self.queue.push(key, chunk) {
            self.stats().skipped_writes.add(1);
        }
    }

    /// Returns the counters.
    pub(crate) fn stats(&self) -> &Stats {
        &self.disk.stats
    }

    /// Returns the size of the cache's file.
    pub(crate) fn capacity_bytes(&self) -> usize {
        self.disk.options.capacity_bytes
    }

    /// Returns whether a disk error has turned the cache off.
    pub(crate) fn has_failed(&self) -> bool {
        self.disk.has_failed()
    }
}

impl Disk {
    /// Reads an entry. A corrupt entry counts as missing.
    async fn load(self: Arc<Self>, key: Key) -> Option<Bytes> {
        match self.entries.storage().load(&key).await {
            Ok(Load::Entry { value, .. }) => Some(value),
            Ok(Load::Piece { piece, .. }) => Some(piece.value().clone()),
            Ok(Load::Miss | Load::Throttled) => None,
            Err(error) => {
                self.fail(&format!("a read failed: {error}"));
                None
            }
        }
    }

    /// Awaits `load` for at most [`READ_TIMEOUT`], and otherwise reports a miss.
    ///
    /// A read that has timed out goes on in the background, and is *overdue* until it ends. If the
    /// disk hangs, each further read would also wait for the timeout and leave a buffer behind. So
    /// no read starts while one is overdue.
    async fn in_time(
        self: &Arc<Self>,
        load: impl Future<Output = Option<Bytes>> + Send + 'static,
    ) -> Option<Bytes> {
        if self.has_failed() || self.overdue_reads.load(Ordering::Relaxed) > 0 {
            return None;
        }

        let mut load = Box::pin(load);
        if let Ok(chunk) = tokio::time::timeout(READ_TIMEOUT, &mut load).await {
            return chunk;
        }

        self.overdue_reads.fetch_add(1, Ordering::Relaxed);
        let disk = self.clone();
        crate::runtime::task::spawn(async move {
            load.await;
            disk.overdue_reads.fetch_sub(1, Ordering::Relaxed);
        });
        None
    }

    fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }

    /// Turns the cache off for the rest of the process.
    fn fail(&self, reason: &str) {
        if !self.has_failed.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                directory = %self.options.directory.display(),
                reason,
                "continuing without the disk cache: check its disk and restart the server"
            );
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
