//! Encodes a range into a `RangeResponse` chunk by chunk, as it is sent.
//!
//! Encoding a large list at once would hold a second copy of it in memory. Protocol Buffers reads
//! concatenated fields as one message, so the response is written in three sections: the header,
//! the items, and finally `more` and `count`. gRPC sends a message's length first, so that is
//! computed in advance from the sizes of the items.

use super::Selection;
use super::deferred::{self, Batches};
use super::encoding::{encode_item, item_len};
use crate::error::{Error, Result};
use crate::memory::Reservation;
use crate::mvcc::cache::{Cache, Part, Snapshot};
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::offload::Threads;
use crate::mvcc::read;
use crate::pb::etcdserverpb::range_request::SortTarget;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse, ResponseHeader};
use bytes::{Bytes, BytesMut};
use prost::Message;
use std::collections::VecDeque;
use std::hint::black_box;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

/// The target chunk size. A chunk can exceed it by one key-value pair.
pub const CHUNK_BYTES: usize = 64 * 1024;
/// The largest response whose length every gRPC implementation can represent.
pub const RESPONSE_BYTES_MAX: usize = i32::MAX as usize;

/// How many items are prefetched into the CPU cache at a time, and how many bytes of each.
const PREFETCH_ITEMS: usize = 16;
const PREFETCH_BYTES: usize = 512;
/// The size of a CPU cache line.
const LINE_BYTES: usize = 64;

/// A `RangeResponse` that is encoded incrementally.
#[derive(Clone)]
pub struct EncodedRange {
    left_bytes: usize,
    /// The fields that precede the keys, until they have been encoded.
    begin: Option<RangeResponse>,
    /// The items that have not been encoded yet.
    parts: VecDeque<Part>,
    /// The fields that follow the keys. `None` means that the encoding has finished or failed.
    end: Option<RangeResponse>,
    /// The items, in place of `parts`, if other threads encode them.
    deferred: Option<Box<Batches>>,
    /// The failure of a read from `deferred`.
    error: Option<Box<Error>>,
    /// The memory of the parts and of the values that are being read.
    memory: Option<Arc<Reservation>>,
}

/// The result of a range request.
pub enum RangeOutput {
    /// A complete message.
    Whole(RangeResponse),
    /// A message that is encoded in chunks.
    Listing(EncodedRange),
}

impl EncodedRange {
    /// Builds the response from a cache snapshot. Returns `None` unless the request asks for plain
    /// keys and values in key order, all values are in memory and the response fits the size limit.
    pub fn new(
        request: &RangeRequest,
        header: ResponseHeader,
        snapshot: &Snapshot,
    ) -> Option<Self> {
        let is_plain = !request.keys_only
            && !request.count_only
            && request.sort_target() == SortTarget::Key
            && !read::has_custom_order(request)
            && !read::has_filter(request);
        if !is_plain {
            return None;
        }

        let limit = usize::try_from(request.limit)
            .ok()
            .filter(|limit| *limit > 0);
        let mut remaining = limit.unwrap_or(usize::MAX);
        let mut parts = snapshot.parts.clone();
        for part in &mut parts {
            part.to = part.to.min(part.from.saturating_add(remaining));
            remaining -= part.to - part.from;
        }
        parts.retain(|part| part.from < part.to);

        let begin = RangeResponse {
            header: Some(header),
            ..Default::default()
        };
        let end = RangeResponse {
            more: limit.is_some_and(|limit| snapshot.count > limit),
            count: snapshot.count as i64,
            ..Default::default()
        };

        let mut left_bytes = begin.encoded_len() + end.encoded_len();
        for item in parts.iter().flat_map(Part::items) {
            let (_, current) = item;
            // A value that is not in memory cannot be encoded from the snapshot.
            current.value.held()?;
            left_bytes += item_len(item);
        }
        if left_bytes > RESPONSE_BYTES_MAX {
            return None;
        }

        Some(Self {
            left_bytes,
            begin: Some(begin),
            parts,
            end: Some(end),
            deferred: None,
            error: None,
            memory: None,
        })
    }

    /// Builds the response for a selection. If a value is not in memory, the caller must add its
    /// source with [`deferring`](Self::deferring).
    pub(crate) fn of(selection: Selection) -> Result<Self> {
        let items_bytes: usize = selection.items.iter().map(item_len).sum();
        let left_bytes = selection.response.encoded_len() + items_bytes;
        if left_bytes > RESPONSE_BYTES_MAX {
            return Err(Error::AnswerTooLarge {
                bytes: left_bytes,
                max: RESPONSE_BYTES_MAX,
            });
        }

        let Selection {
            items,
            response: mut end,
        } = selection;
        let begin = RangeResponse {
            header: end.header.take(),
            ..Default::default()
        };
        Ok(Self {
            left_bytes,
            begin: Some(begin),
            deferred: None,
            parts: VecDeque::from([Part::of(Arc::new(items))]),
            end: Some(end),
            error: None,
            memory: None,
        })
    }

    /// Lets `threads` encode the items, and read from `source` the values that are not in memory.
    pub(crate) fn deferring(
        mut self,
        source: Option<Arc<deferred::Source>>,
        cache: &Arc<Cache>,
        threads: &Threads,
    ) -> Self {
        let parts = std::mem::take(&mut self.parts);
        let batches = Batches::new(source, cache.clone(), threads.clone(), parts);
        self.deferred = Some(Box::new(batches));
        self
    }

    /// Lets `threads` expand the values if many are compressed, and adds their buffers to `memory`.
    pub(crate) fn expanding_on(
        self,
        threads: &Threads,
        cache: &Arc<Cache>,
        memory: &mut Reservation,
    ) -> Result<Self> {
        let Some(bytes) = deferred::memory_to_expand(&self.parts) else {
            return Ok(self);
        };
        memory.add(bytes)?;
        Ok(self.deferring(None, cache, threads))
    }

    /// Keeps `memory` reserved until the last chunk has been encoded.
    pub(crate) fn holding(mut self, mut memory: Reservation) -> Self {
        memory.trim();
        self.memory = Some(Arc::new(memory));
        self
    }

    /// Waits until the next chunk can be encoded without reading the store.
    pub(crate) fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if let Some(batches) = &mut self.deferred
            && let Err(error) = ready!(batches.poll_ready(context))
        {
            self.fail(error);
        }
        Poll::Ready(())
    }

    /// Returns the next chunk without copying it, if another thread has encoded it.
    pub(crate) fn take_encoded(&mut self) -> Option<Bytes> {
        // The fields that precede the keys must be sent first.
        if self.begin.is_some() {
            return None;
        }
        let chunk = self.deferred.as_mut()?.ready.take()?;
        self.left_bytes -= chunk.len();
        Some(chunk)
    }

    fn fail(&mut self, error: Error) {
        self.end = None;
        self.deferred = None;
        self.error = Some(Box::new(error));
    }

    /// Returns the error that ended the encoding early, if a value could not be read.
    pub fn error(&self) -> Option<&Error> {
        self.error.as_deref()
    }

    /// Returns the memory that the keys and values take until they are encoded.
    pub(crate) fn held_bytes(&self) -> usize {
        self.parts
            .iter()
            .map(|part| read::held_bytes(part.items()))
            .sum()
    }

    /// Returns the number of bytes not yet encoded.
    pub fn left_bytes(&self) -> usize {
        self.left_bytes
    }

    /// Encodes the next chunk. Returns `false` if nothing is left, or after an
    /// [`error`](Self::error).
    pub fn encode_chunk(&mut self, chunk: &mut BytesMut) -> bool {
        let before = chunk.len();
        let has_chunk = self.encode_next(chunk).unwrap_or_else(|error| {
            self.fail(error);
            false
        });
        self.left_bytes -= chunk.len() - before;
        has_chunk
    }

    fn encode_next(&mut self, chunk: &mut BytesMut) -> Result<bool> {
        let Some(end) = &self.end else {
            return Ok(false);
        };
        if let Some(begin) = self.begin.take() {
            begin.encode_raw(chunk);
        }

        if let Some(batches) = &mut self.deferred
            && let Some(batch) = batches.take(CHUNK_BYTES)?
        {
            chunk.extend_from_slice(&batch);
            return Ok(true);
        }

        while let Some(part) = self.parts.front_mut() {
            while let Some(item) = part.items().first() {
                if chunk.len() >= CHUNK_BYTES {
                    return Ok(true);
                }
                if part.from.is_multiple_of(PREFETCH_ITEMS) {
                    prefetch(part.items());
                }
                encode_item(item, chunk)?;
                part.from += 1;
            }
            self.parts.pop_front();
        }

        end.encode_raw(chunk);
        self.end = None;
        self.deferred = None;
        self.memory = None;
        Ok(true)
    }
}

/// Prefetches the next items into the CPU cache. Items written individually are scattered in
/// memory, and overlapping their cache misses costs little more than a single miss.
fn prefetch(items: &[Item]) {
    let values = items.iter().take(PREFETCH_ITEMS);
    let values = values.filter_map(|(_, current)| current.value.held());
    let lines =
        values.flat_map(|value| value[..value.len().min(PREFETCH_BYTES)].chunks(LINE_BYTES));
    // Touch one byte of each cache line. `black_box` keeps the compiler from removing the reads.
    black_box(lines.fold(0, |sum, line| sum ^ line[0]));
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::{BlobRef, Current, Value};
    use crate::pb::etcdserverpb::range_request::SortOrder;

    impl RangeOutput {
        /// Returns the message as a client would decode it.
        pub fn into_message(self) -> RangeResponse {
            let mut encoded = match self {
                Self::Whole(message) => return message,
                Self::Listing(encoded) => encoded,
            };
            let encoded_bytes = encoded.left_bytes();
            let mut message = BytesMut::new();
            loop {
                let mut chunk = BytesMut::new();
                if !encoded.encode_chunk(&mut chunk) {
                    break;
                }
                assert!(!chunk.is_empty());
                message.extend_from_slice(&chunk);
            }
            assert_eq!(message.len(), encoded_bytes);
            assert_eq!(encoded.left_bytes(), 0);
            RangeResponse::decode(message).unwrap()
        }
    }

    fn item(number: usize, value_bytes: usize) -> (Bytes, Current) {
        let current = Current {
            create_revision: number as i64,
            mod_revision: 1 << number.min(60),
            sub: 0,
            version: 1,
            lease: number as i64 % 3,
            value: Value::Inline(vec![b'v'; value_bytes].into()),
        };
        (Bytes::from(format!("{number:05}")), current)
    }

    fn snapshot(parts: Vec<Vec<(Bytes, Current)>>) -> Snapshot {
        Snapshot {
            revision: 7,
            count: parts.iter().map(Vec::len).sum(),
            parts: parts
                .into_iter()
                .map(|items| Part::of(Arc::new(items)))
                .collect(),
        }
    }

    fn all() -> RangeRequest {
        RangeRequest {
            key: Bytes::from_static(b"0"),
            range_end: Bytes::from_static(b"\0"),
            ..Default::default()
        }
    }

    #[test]
    fn encodes_the_message_in_bounded_chunks() {
        let header = ResponseHeader {
            revision: 7,
            ..Default::default()
        };
        let sizes = [0, 1, 127, 128, 300, 20_000, CHUNK_BYTES + 1];
        let items: Vec<_> = (0..700).map(|n| item(n, sizes[n % sizes.len()])).collect();
        let parts = items.chunks(100).map(<[_]>::to_vec).collect();
        let snapshot = snapshot(parts);
        for limit in [0, 1, 100, 250, 699, 700, 900] {
            let request = RangeRequest { limit, ..all() };
            let mut encoded = EncodedRange::new(&request, header, &snapshot).unwrap();
            let wanted = if limit == 0 {
                700
            } else {
                700.min(limit as usize)
            };
            let expected = RangeResponse {
                header: Some(header),
                kvs: items[..wanted]
                    .iter()
                    .map(|(key, current)| {
                        current.to_key_value(key.clone(), current.value.inline().unwrap().clone())
                    })
                    .collect(),
                more: wanted < 700,
                count: 700,
            };
            assert!(RangeOutput::Listing(encoded.clone()).into_message() == expected);
            let mut chunk = BytesMut::new();
            while encoded.encode_chunk(&mut chunk) {
                let longest = CHUNK_BYTES + sizes[sizes.len() - 1] + 100;
                assert!(chunk.len() <= longest, "{}", chunk.len());
                chunk.clear();
            }
        }
    }

    #[test]
    fn only_plain_ranges_are_encoded_incrementally() {
        let header = ResponseHeader::default();
        let of = |request: &RangeRequest| {
            EncodedRange::new(request, header, &snapshot(vec![vec![item(1, 10)]])).is_some()
        };
        assert!(of(&all()));
        let others = [
            RangeRequest {
                keys_only: true,
                ..all()
            },
            RangeRequest {
                count_only: true,
                ..all()
            },
            RangeRequest {
                max_mod_revision: 9,
                ..all()
            },
            RangeRequest {
                sort_order: SortOrder::Descend.into(),
                ..all()
            },
            RangeRequest {
                sort_target: SortTarget::Mod.into(),
                ..all()
            },
        ];
        assert!(!others.iter().any(of));
        let mut blob_item = item(1, 0);
        blob_item.1.value = Value::Blob(BlobRef {
            id: 1,
            len_bytes: 9,
        });
        assert!(EncodedRange::new(&all(), header, &snapshot(vec![vec![blob_item]])).is_none());
    }
}
