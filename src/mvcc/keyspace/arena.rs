//! An arena that allocates many small buffers from shared blocks.

use bytes::{Bytes, BytesMut};

/// Block size limits. A store may retain one buffer, which keeps its whole block alive. So blocks
/// grow with the total allocated so far, and a small batch never pins a large block.
const PIECE_BYTES_MIN: usize = 1 << 10;
const PIECE_BYTES_MAX: usize = 32 << 10;

/// Allocates keys and records from shared blocks of memory.
pub struct Pieces {
    piece: BytesMut,
    made_bytes: usize,
}

impl Pieces {
    /// Creates an empty arena.
    pub fn new() -> Self {
        Self {
            piece: BytesMut::with_capacity(PIECE_BYTES_MIN),
            made_bytes: 0,
        }
    }

    /// Returns the bytes that `write` appends to the current block.
    pub fn make(&mut self, write: impl FnOnce(&mut BytesMut)) -> Bytes {
        write(&mut self.piece);
        let allocated = self.piece.split().freeze();
        self.made_bytes += allocated.len();
        // Assume that the next buffer has about the same length.
        if self.piece.capacity() < allocated.len() {
            let bytes = self.made_bytes.clamp(PIECE_BYTES_MIN, PIECE_BYTES_MAX);
            self.piece.reserve(bytes);
        }
        allocated
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::BufMut;

    const THING: [u8; 100] = [7; 100];

    #[test]
    fn few_allocations_use_a_small_block() {
        let mut arena = Pieces::new();
        let kept = arena.make(|block| block.put_slice(&THING));
        let _ = arena.make(|block| block.put_slice(&THING));
        drop(arena);
        let block = kept
            .try_into_mut()
            .expect("the block should have no other owner");
        assert!(block.capacity() <= PIECE_BYTES_MIN, "{}", block.capacity());
    }

    #[test]
    fn many_allocations_share_bounded_blocks() {
        let mut arena = Pieces::new();
        let allocated: Vec<Bytes> = (0..10_000)
            .map(|_| arena.make(|block| block.put_slice(&THING)))
            .collect();
        assert!(allocated.iter().all(|allocated| allocated[..] == THING));
        let begins = |pair: &[Bytes]| pair[0].as_ptr_range().end != pair[1].as_ptr();
        let count = 1 + allocated.windows(2).filter(|pair| begins(pair)).count();
        // 1 MB in blocks of 32 KiB, plus a few smaller ones at the start.
        assert!((30..50).contains(&count), "{count}");
    }
}
