//! Divides the memory limit between the caches, the store and the clients (ADR 59).
//!
//! The limit is divided in three steps:
//!
//! 1. The store and the server itself get what they need under full load (`store_bytes`).
//! 2. The key caches usually get a half to three quarters of what is left (`all_caches_bytes`).
//! 3. The clients get three fifths of what the caches do not hold (`client_bytes`).
//!
//! For example, if 800 MiB are left after the store and the caches hold 400 MiB, the clients get
//! 240 MiB. The other 160 MiB stay free.

use super::table::{CACHE_BYTES, MAX_MEMORY};
use super::values::MemoryLimit;
use super::{Backend, Layers, Settings};
use crate::error::UsageError;
use crate::server::process::memory_limit;
use crate::store::local::{BlockCache, memtable_bytes_within};

const MIB: usize = 1 << 20;
/// The memory for clients if the rest leaves less.
const CLIENT_BYTES_MIN: usize = 16 * MIB;
/// The most memory that an idle server, its key counts and its recent commits take.
const BASE_BYTES_MAX: usize = 56 * MIB;
/// The most memory that a Raft member's message queues take. FoundationDB's client library and its
/// batches take as much.
const QUEUE_BYTES_MAX: usize = 96 * MIB;

/// Returns the memory limit, or `None` if there is none.
fn limit(layers: &Layers) -> Result<Option<usize>, UsageError> {
    Ok(match layers.value(MAX_MEMORY)? {
        MemoryLimit::Auto => memory_limit::detect(),
        MemoryLimit::Unlimited => None,
        MemoryLimit::Bytes(bytes) => Some(bytes),
    })
}

/// Returns the size of the caches. The default is at most a quarter of the memory limit.
pub(super) fn cache_bytes(layers: &Layers) -> Result<usize, UsageError> {
    let setting = layers.get(CACHE_BYTES);
    let bytes = layers.value(CACHE_BYTES)?;
    let is_limit_explicit = layers.value(MAX_MEMORY)? != MemoryLimit::Auto;
    match limit(layers)? {
        Some(limit) if setting.is_default() => Ok(bytes.min(limit / 4)),
        Some(limit) if is_limit_explicit && bytes >= limit => {
            Err(setting.refuse("the cache must be smaller than --max-memory"))
        }
        _ => Ok(bytes),
    }
}

/// What a server needs to divide its memory limit, which can change while it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MemoryPlan {
    /// The limit for the whole server.
    pub(crate) limit_bytes: usize,
    /// Whether the limit is that of the cgroup or the machine.
    pub(crate) is_detected: bool,
    /// The value of `--cache-bytes`.
    cache_setting_bytes: usize,
    /// Whether that value is the default, which follows the limit.
    is_cache_default: bool,
    /// Whether the store has memtables and tables, as the local store and a Raft member do.
    has_tables: bool,
    /// Whether the server needs the memory of [`QUEUE_BYTES_MAX`].
    has_queues: bool,
    /// The memory of the block cache and of the disk cache.
    fixed_bytes: usize,
}

impl MemoryPlan {
    /// Returns the plan of a server, or `None` if it has no limit.
    pub(super) fn of(layers: &Layers, settings: &Settings) -> Result<Option<Self>, UsageError> {
        let has_peers =
            (settings.cluster.as_ref()).is_some_and(|cluster| !cluster.listen.is_empty());
        let has_tables = matches!(settings.backend, Backend::Raft(_) | Backend::Local(_));
        let block_bytes = if has_tables {
            settings.block_cache.bytes()
        } else {
            0
        };
        // Besides a fixed part, the disk cache needs memory for its index. That takes up to 24 MiB
        // for each GiB on disk, which is about 1/42 of the capacity.
        let disk_cache = settings.disk_cache.as_ref();
        let disk_cache_bytes = disk_cache.map_or(0, |cache| 48 * MIB + cache.capacity_bytes / 42);

        let is_detected = layers.value(MAX_MEMORY)? == MemoryLimit::Auto;
        let cache_setting_bytes = layers.value(CACHE_BYTES)?;
        Ok(limit(layers)?.map(|limit_bytes| Self {
            limit_bytes,
            is_detected,
            cache_setting_bytes,
            is_cache_default: layers.get(CACHE_BYTES).is_default(),
            has_tables: has_tables || has_peers,
            has_queues: has_peers || matches!(settings.backend, Backend::Fdb(_)),
            fixed_bytes: block_bytes + disk_cache_bytes,
        }))
    }

    /// Returns the memory that the store and the server itself can take. A store with tables is
    /// allowed the size of four memtables: three for memtables, and one for the batches in
    /// progress.
    pub(crate) fn store_bytes(&self) -> usize {
        let eighth = self.limit_bytes / 8;
        let tables = if self.has_tables {
            4 * memtable_bytes_within(self.limit_bytes)
        } else {
            0
        };
        let queues = if self.has_queues {
            eighth.min(QUEUE_BYTES_MAX)
        } else {
            0
        };
        (eighth + 24 * MIB).min(BASE_BYTES_MAX) + tables + queues + self.fixed_bytes
    }

    /// Returns the memory that the key caches and the clients have together.
    fn left_bytes(&self) -> usize {
        self.limit_bytes.saturating_sub(self.store_bytes())
    }

    /// Returns the capacity of one key cache if there is enough memory.
    pub(crate) fn cache_bytes(&self) -> usize {
        let mut bytes = self.cache_setting_bytes;
        if self.is_cache_default {
            bytes = bytes.min(self.limit_bytes / 4);
        }
        if !self.has_tables {
            return bytes;
        }

        let (_, key_cache_bytes) = BlockCache::divide(bytes);
        key_cache_bytes
    }

    /// Returns the capacity of all key caches together. They give way to the `pinned_bytes` of
    /// connections, streams and requests, which cannot wait for memory.
    pub(crate) fn all_caches_bytes(&self, pinned_bytes: usize) -> usize {
        let left = self.left_bytes();
        // The caches usually get between a half and three quarters of what is left. They leave
        // twice the pinned bytes free, but always keep a sixteenth.
        let usual = self.cache_bytes().min(left / 4 * 3).max(left / 2);
        let spare = left.saturating_sub(pinned_bytes.saturating_mul(2));
        usual.min(spare).max(left / 16)
    }

    /// Returns the memory for clients while the key caches hold `cached_bytes`. The rest stays free
    /// for the allocator, for the kernel's socket buffers, and for shares that exceed the pool.
    pub(crate) fn client_bytes(&self, cached_bytes: usize) -> usize {
        let left = self.left_bytes().saturating_sub(cached_bytes);
        (left / 5 * 3).max(CLIENT_BYTES_MIN)
    }

    /// Returns whether the server can exceed its limit even though it keeps to this plan.
    pub(crate) fn is_overcommitted(&self) -> bool {
        self.left_bytes() < 2 * CLIENT_BYTES_MIN
    }
}
