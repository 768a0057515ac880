//! Fits the trees to the memory and the open files that the whole process may use.

use super::OPEN_FILES_MAX;
use rustix::process::{Resource, getrlimit};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

/// The largest size of a full memtable. A larger size means fewer flushes and compactions but more
/// memory.
pub(super) const MEMTABLE_BYTES_MAX: usize = 32 << 20;
const MEMTABLE_BYTES_MIN: usize = 2 << 20;
/// The most blob files that one compaction rewrites. It opens all of them, and needs space for the
/// new files before it frees any.
const REWRITTEN_FILES_MAX: usize = 200;

/// The memory limit. It applies to the process, and so to all its trees.
static LIMIT_BYTES: AtomicUsize = AtomicUsize::new(usize::MAX);

/// Returns the size of a full memtable in a process with this memory limit.
pub(crate) fn memtable_bytes_within(limit_bytes: usize) -> usize {
    (limit_bytes / 32).clamp(MEMTABLE_BYTES_MIN, MEMTABLE_BYTES_MAX)
}

/// Sizes the memtables of all trees for this memory limit.
pub(crate) fn fit_memtables(limit_bytes: usize) {
    LIMIT_BYTES.store(limit_bytes, Relaxed);
}

/// Returns the limit that [`fit_memtables`] was last given.
pub(crate) fn memory_limit_bytes() -> usize {
    LIMIT_BYTES.load(Relaxed)
}

/// Returns the size of a full memtable.
pub(super) fn memtable_bytes() -> u64 {
    memtable_bytes_within(memory_limit_bytes()) as u64
}

/// Returns whether the indexes of the tables must be small, even if reads become slower.
pub(super) fn is_memory_low() -> bool {
    memory_limit_bytes() <= 256 << 20
}

/// The file descriptors of a tree.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Descriptors {
    /// The files that stay open for reads.
    pub(crate) cached: usize,
    /// The blob files that one compaction rewrites.
    pub(crate) rewritten: usize,
}

impl Descriptors {
    /// Returns the descriptors of a tree in a process that may open this many files. With the usual
    /// 1,024, nearly all of them are left to clients.
    pub(crate) fn within(files: usize) -> Self {
        let cached = (files.saturating_sub(768) / 5).clamp(16, OPEN_FILES_MAX);
        let rewritten = (cached / 2).min(REWRITTEN_FILES_MAX);
        Self { cached, rewritten }
    }

    /// Returns the descriptors for the hard limit of this process, to which a server raises its own.
    pub(super) fn of_process() -> Self {
        let files = getrlimit(Resource::Nofile).maximum;
        Self::within(files.map_or(usize::MAX, |limit| limit as usize))
    }
}
