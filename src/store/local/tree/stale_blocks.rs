//! Frees the memory of the block cache after most of the data has been deleted.
//!
//! The engine leaves the blocks of deleted files in its cache until others displace them, and a
//! store that is smaller than the cache never reads enough for that. The cache cannot be cleared,
//! so placeholders displace them. The cache charges those their declared length, but they are empty.

use lsm_tree::table::block::{BlockType, Header};
use lsm_tree::table::{Block, BlockOffset};
use lsm_tree::{Cache, Checksum, GlobalTableId, Slice};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The declared length of a placeholder. It fits in the smallest shard of a cache.
const PLACEHOLDER_BYTES: u32 = 16 << 10;
/// The cache passes over a block that was read often up to three times before it evicts it.
const ROUNDS: u64 = 4;
/// No tree has this ID.
const PLACEHOLDER_TREE: u64 = u64::MAX;

/// Decides when a cache holds mostly blocks of deleted files.
#[derive(Default)]
pub(super) struct StaleBlocks {
    /// The largest size of the files since the blocks were last evicted.
    largest_bytes: AtomicU64,
    /// How often they have been evicted.
    evictions: AtomicU64,
}

impl StaleBlocks {
    /// Evicts all blocks if the files were large enough to fill `cache`, and their present
    /// `file_bytes` would fill less than half of it. Those files are quickly read again.
    pub(super) fn evict_if_shrunk(&self, cache: &Cache, file_bytes: u64) {
        let largest_bytes = self.largest_bytes.fetch_max(file_bytes, Relaxed);
        if largest_bytes < cache.capacity() || file_bytes >= cache.capacity() / 2 {
            return;
        }
        self.largest_bytes.store(file_bytes, Relaxed);

        let placeholder = Block {
            header: Header {
                block_type: BlockType::Data,
                checksum: Checksum::from_raw(0),
                data_length: 0,
                uncompressed_length: PLACEHOLDER_BYTES,
            },
            data: Slice::empty(),
        };
        let table = GlobalTableId::from((PLACEHOLDER_TREE, self.evictions.fetch_add(1, Relaxed)));
        for number in 0..ROUNDS * cache.capacity() / u64::from(PLACEHOLDER_BYTES) {
            cache.insert_block(table, BlockOffset(number), placeholder.clone());
            // A block that is never read would displace only others of that kind.
            let _ = cache.get_block(table, BlockOffset(number));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_are_evicted_only_after_the_files_have_shrunk() {
        const CAPACITY_BYTES: u64 = 16 << 20;
        let cache = Cache::with_capacity_bytes(CAPACITY_BYTES);
        let table = GlobalTableId::from((0, 0));
        let offsets = || (0..200).map(BlockOffset);
        let cached = || {
            offsets()
                .filter_map(|at| cache.get_block(table, at))
                .count()
        };
        let fill = || {
            for offset in offsets() {
                let header = Header {
                    block_type: BlockType::Data,
                    checksum: Checksum::from_raw(0),
                    data_length: 4096,
                    uncompressed_length: 4096,
                };
                let data = Slice::empty();
                cache.insert_block(table, offset, Block { header, data });
                let _ = cache.get_block(table, offset);
            }
        };

        let stale = StaleBlocks::default();
        for _ in 0..2 {
            fill();
            for file_bytes in [0, CAPACITY_BYTES, CAPACITY_BYTES / 2] {
                stale.evict_if_shrunk(&cache, file_bytes);
                assert_eq!(cached(), 200, "{file_bytes}");
            }
            stale.evict_if_shrunk(&cache, 0);
            assert_eq!(cached(), 0);
        }
    }
}
