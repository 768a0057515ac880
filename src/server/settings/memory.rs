//! Divides the memory limit between the caches, the store and the clients (ADR 59).

use super::{Backend, Layers, Settings, parse};
use crate::error::UsageError;
use crate::server::memory_limit;
use crate::store::disk_cache;
use crate::units::size;

const MIB: usize = 1 << 20;
/// The lowest value of `--max-memory`.
const LIMIT_BYTES_MIN: usize = 256 * MIB;
/// The memory for clients if the rest leaves less.
const CLIENT_BYTES_MIN: usize = 48 * MIB;
/// The memory of an idle server and of its key counts.
const BASE_BYTES: usize = 56 * MIB;
/// The memory of the memtables of a local store, and of the batches in progress.
const LOCAL_BYTES: usize = 128 * MIB;
/// The memory of a Raft member's message queues, if it listens for peers.
const PEER_BYTES: usize = 96 * MIB;
/// The memory of FoundationDB's client library, and of the batches in progress.
const FDB_BYTES: usize = 96 * MIB;

/// Returns the memory limit, or `None` if there is none.
fn limit(layers: &Layers) -> Result<Option<usize>, UsageError> {
    parse(layers.get("max-memory"), |text| match text {
        "auto" => Ok(memory_limit::detect()),
        _ => match size::parse(text)? {
            0 => Ok(None),
            1..LIMIT_BYTES_MIN => Err(format!(
                "the limit must be {}MiB or more, auto, or 0 for none",
                LIMIT_BYTES_MIN / MIB
            )),
            bytes => Ok(Some(bytes)),
        },
    })
}

/// Returns the size of the caches. The default is at most a quarter of the memory limit.
pub(super) fn cache_bytes(layers: &Layers) -> Result<usize, UsageError> {
    let setting = layers.get("cache-bytes");
    let bytes: usize = parse(setting, size::parse)?;
    let is_given = layers.get("max-memory").text != "auto";
    match limit(layers)? {
        Some(limit) if setting.is_default() => Ok(bytes.min(limit / 4)),
        Some(limit) if is_given && bytes >= limit => {
            Err(setting.refuse("the cache must be smaller than --max-memory"))
        }
        _ => Ok(bytes),
    }
}

/// The outcome of dividing the memory limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MemoryPlan {
    /// The limit for the whole server.
    pub(crate) limit_bytes: usize,
    /// What the caches and the store can take.
    pub(crate) fixed_bytes: usize,
}

impl MemoryPlan {
    /// Returns the plan of a server, or `None` if it has no limit.
    pub(super) fn of(
        layers: &Layers,
        settings: &Settings,
        disk_cache: Option<&disk_cache::Options>,
    ) -> Result<Option<Self>, UsageError> {
        let has_peers = (settings.group.as_ref()).is_some_and(|it| !it.listen.is_empty());
        let store_bytes = match settings.home {
            _ if has_peers => LOCAL_BYTES + PEER_BYTES,
            Backend::Raft(_) | Backend::Local(_) => LOCAL_BYTES,
            Backend::Fdb(_) => FDB_BYTES,
            Backend::Memory => 0,
        };
        // The index takes up to 24 MiB per GiB.
        let disk_cache_bytes = disk_cache.map_or(0, |it| 48 * MIB + it.capacity_bytes / 42);
        let others = BASE_BYTES + store_bytes + disk_cache_bytes;
        let fixed_bytes = cache_bytes(layers)?.saturating_add(others);
        Ok(limit(layers)?.map(|limit_bytes| Self {
            limit_bytes,
            fixed_bytes,
        }))
    }

    /// Returns the memory for clients. A third of what is left stays free for the allocator and for
    /// the kernel's socket buffers.
    pub(crate) fn client_bytes(&self) -> usize {
        let left = self.limit_bytes.saturating_sub(self.fixed_bytes);
        (left / 3 * 2).max(CLIENT_BYTES_MIN)
    }

    /// Returns whether the server can exceed its limit even though it keeps to this plan.
    pub(crate) fn is_overcommitted(&self) -> bool {
        self.fixed_bytes.saturating_add(CLIENT_BYTES_MIN) > self.limit_bytes
    }
}
