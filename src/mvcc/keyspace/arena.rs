//! An arena that allocates many small buffers from shared blocks.

use bytes::{Bytes, BytesMut};

/// Block size limits. A store may retain one buffer, which keeps its whole block alive. So blocks
/// grow with the total allocated so far, and a small batch never pins a large block.
const BLOCK_BYTES_MIN: usize = 1 << 10;
const BLOCK_BYTES_MAX: usize = 32 << 10;

/// Allocates keys and records from shared blocks of memory.
pub struct Arena {
    block: BytesMut,
    allocated_bytes: usize,
}

impl Arena {
    /// Creates an empty arena.
    pub fn new() -> Self {
        Self {
            block: BytesMut::with_capacity(BLOCK_BYTES_MIN),
            allocated_bytes: 0,
        }
    }

    /// Returns the bytes that `write` appends to the current block.
    pub fn alloc(&mut self, write: impl FnOnce(&mut BytesMut)) -> Bytes {
        write(&mut self.block);
        let allocated = self.block.split().freeze();
        self.allocated_bytes += allocated.len();
        // Assume that the next buffer has about the same length.
        if self.block.capacity() < allocated.len() {
            let bytes = self.allocated_bytes.clamp(BLOCK_BYTES_MIN, BLOCK_BYTES_MAX);
            self.block.reserve(bytes);
        }
        allocated
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::BufMut;

    const RECORD: [u8; 100] = [7; 100];

    #[test]
    fn few_allocations_use_a_small_block() {
        let mut arena = Arena::new();
        let kept = arena.alloc(|block| block.put_slice(&RECORD));
        let _ = arena.alloc(|block| block.put_slice(&RECORD));
        drop(arena);
        let block = kept
            .try_into_mut()
            .expect("the block should have no other owner");
        assert!(block.capacity() <= BLOCK_BYTES_MIN, "{}", block.capacity());
    }

    #[test]
    fn many_allocations_share_bounded_blocks() {
        let mut arena = Arena::new();
        let allocated: Vec<Bytes> = (0..10_000)
            .map(|_| arena.alloc(|block| block.put_slice(&RECORD)))
            .collect();
        assert!(allocated.iter().all(|allocated| allocated[..] == RECORD));
        let begins = |pair: &[Bytes]| pair[0].as_ptr_range().end != pair[1].as_ptr();
        let count = 1 + allocated.windows(2).filter(|pair| begins(pair)).count();
        // 1 MB in blocks of 32 KiB, plus a few smaller ones at the start.
        assert!((30..50).contains(&count), "{count}");
    }
}
