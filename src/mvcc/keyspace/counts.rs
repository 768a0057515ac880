//! Encoding of the records that checkpoint the key counts.

use super::records::{get_varint, put_varint};
use super::truncated;
use crate::error::Result;
use bytes::{Buf, BufMut, Bytes, BytesMut};

/// Points to the current checkpoint of the key counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CountsRecord {
    /// The revision of the checkpoint.
    pub revision: i64,
    /// The ID under which its chunks are stored.
    pub token: u128,
    /// The number of chunks.
    pub pieces: u32,
}

/// One chunk of a checkpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CountsChunk {
    /// The start key and key count of each bucket.
    pub buckets: Vec<(Bytes, usize)>,
}

impl CountsRecord {
    /// Encodes the record for subspace `m`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(28);
        out.put_i64(self.revision);
        out.put_u128(self.token);
        out.put_u32(self.pieces);
        out.freeze()
    }

    /// Decodes a record from subspace `m`.
    ///
    /// # Errors
    ///
    /// Fails if the record has the wrong length.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() != 28 {
            return Err(truncated('m'));
        }
        Ok(Self {
            revision: record.get_i64(),
            token: record.get_u128(),
            pieces: record.get_u32(),
        })
    }
}

impl CountsChunk {
    /// Maximum encoded size of a bucket, excluding its start key.
    pub const BUCKET_BYTES_MAX: usize = 20;

    /// Encodes the record for subspace `n`.
    pub fn encode(&self) -> Bytes {
        let mut out = BytesMut::new();
        for (start, key_count) in &self.buckets {
            put_varint(&mut out, start.len() as u64);
            out.put_slice(start);
            put_varint(&mut out, *key_count as u64);
        }
        out.freeze()
    }

    /// Decodes a record from subspace `n`.
    ///
    /// # Errors
    ///
    /// Fails if the record is malformed.
    pub fn decode(mut record: Bytes) -> Result<Self> {
        let mut buckets = Vec::new();
        while !record.is_empty() {
            let length = get_varint(&mut record, 'n')? as usize;
            if record.len() < length {
                return Err(truncated('n'));
            }
            // Copy the key, so that it does not keep the whole record alive.
            let start = Bytes::copy_from_slice(&record.split_to(length));
            buckets.push((start, get_varint(&mut record, 'n')? as usize));
        }
        Ok(Self { buckets })
    }
}
