//! Encodes a response with many key-value pairs while it is sent, so that it is not in memory twice.
//!
//! The pairs make up nearly all of such a response. So everything else is encoded at once, and the
//! pairs are kept as they are, in *sections*. A transaction with two ranges becomes:
//!
//! 1. A section with the gRPC prefix, the transaction's own fields and those of the first range,
//!    followed by the pairs of that range.
//! 2. A section with the fields of the second range, followed by its pairs.
//!
//! The length of each nested message is computed while it still has its pairs, so the chunks add up
//! to one valid protobuf message.

use crate::error::{Error, Result};
use crate::mvcc::{CHUNK_BYTES, RESPONSE_BYTES_MAX};
use crate::net::transport::framing::{PREFIX_BYTES, ok_trailers};
use crate::net::transport::unary_body::IncrementalBody;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{DeleteRangeResponse, PutResponse, RangeResponse, TxnResponse};
use crate::pb::mvccpb::KeyValue;
use bytes::{BufMut, Bytes, BytesMut};
use http_body::{Body, Frame};
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint, message};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::mem::take;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

/// The body of a response with many key-value pairs. The pairs are encoded one chunk at a time, and
/// all other fields are encoded in advance.
#[derive(Clone, Default)]
pub struct PairsBody {
    sections: VecDeque<Section>,
    /// The encoded fields that follow the last section.
    fields: BytesMut,
    left_bytes: usize,
    /// Whether the trailers have been sent.
    is_over: bool,
    /// Counts the pairs against the server's memory.
    memory: Option<Arc<dyn Send + Sync>>,
}

/// Encoded fields, followed by the pairs of the field `number`.
#[derive(Clone)]
struct Section {
    fields: BytesMut,
    number: u32,
    pairs: std::vec::IntoIter<KeyValue>,
}

/// A message with key-value pairs. The implementations use the field numbers of `rpc.proto`.
pub(crate) trait HasPairs: Message + Sized {
    /// Appends the message to `body`. The pairs come last, since fields may appear in any order.
    fn append_to(self, body: &mut PairsBody);
}

impl HasPairs for RangeResponse {
    fn append_to(mut self, body: &mut PairsBody) {
        body.push(2, take(&mut self.kvs), &self);
    }
}

impl HasPairs for PutResponse {
    fn append_to(mut self, body: &mut PairsBody) {
        body.push(2, Vec::from_iter(self.prev_kv.take()), &self);
    }
}

impl HasPairs for DeleteRangeResponse {
    fn append_to(mut self, body: &mut PairsBody) {
        body.push(3, take(&mut self.prev_kvs), &self);
    }
}

impl HasPairs for TxnResponse {
    fn append_to(mut self, body: &mut PairsBody) {
        let responses = take(&mut self.responses);
        self.encode_raw(&mut body.fields);
        for op in responses {
            body.begin_field(3, &op);
            match op.response {
                Some(Response::ResponseRange(range)) => body.nest(1, range),
                Some(Response::ResponsePut(put)) => body.nest(2, put),
                Some(Response::ResponseDeleteRange(delete)) => body.nest(3, delete),
                Some(Response::ResponseTxn(txn)) => body.nest(4, txn),
                None => {}
            }
        }
    }
}

impl PairsBody {
    /// Creates the body, unless the response is too large for gRPC.
    pub(crate) fn new(response: impl HasPairs) -> Result<Box<Self>> {
        let bytes = response.encoded_len();
        let max = RESPONSE_BYTES_MAX;
        if bytes > max {
            return Err(Error::AnswerTooLarge { bytes, max });
        }

        let mut body = Box::<Self>::default();
        body.left_bytes = PREFIX_BYTES + bytes;
        // The prefix of a gRPC message is a flag for compression, followed by the message's length.
        body.fields.put_u8(0);
        body.fields.put_u32(bytes as u32);
        response.append_to(&mut body);
        Ok(body)
    }

    /// Keeps `memory` until the last pair has been encoded.
    pub(crate) fn hold(&mut self, memory: Arc<dyn Send + Sync>) {
        self.memory = Some(memory);
    }

    /// Returns the approximate memory use.
    pub(crate) fn memory_bytes(&self) -> usize {
        let pairs: usize = self
            .sections
            .iter()
            .map(|section| section.pairs.len())
            .sum();
        self.left_bytes + pairs * size_of::<KeyValue>()
    }

    /// Returns the whole response, for a caller that cannot send this body.
    pub(crate) fn into_message<T: Message + Default>(mut self) -> Result<T, prost::DecodeError> {
        let mut encoded = BytesMut::with_capacity(self.left_bytes);
        while self.left_bytes > 0 {
            encoded.put(self.next_chunk());
        }
        T::decode(encoded.freeze().slice(PREFIX_BYTES..))
    }

    /// Appends a message whose repeated field `number` holds `pairs`. The caller has taken the
    /// pairs out of that message, and passes what remains as `other_fields`.
    fn push(&mut self, number: u32, pairs: Vec<KeyValue>, other_fields: &impl Message) {
        other_fields.encode_raw(&mut self.fields);
        self.sections.push_back(Section {
            fields: self.fields.split(),
            number,
            pairs: pairs.into_iter(),
        });
    }

    /// Appends the key and the length of the field `number`, but not yet the `message` in it.
    fn begin_field(&mut self, number: u32, message: &impl Message) {
        encode_key(number, WireType::LengthDelimited, &mut self.fields);
        encode_varint(message.encoded_len() as u64, &mut self.fields);
    }

    /// Appends `message` as the field `number` of the enclosing message.
    fn nest(&mut self, number: u32, message: impl HasPairs) {
        self.begin_field(number, &message);
        message.append_to(self);
    }

    /// Encodes the next chunk, which is empty once the whole message has been returned.
    fn next_chunk(&mut self) -> Bytes {
        // The last pair usually overshoots the size of a chunk, so the buffer is a quarter larger.
        let mut chunk = BytesMut::with_capacity(self.left_bytes.min(CHUNK_BYTES / 4 * 5));
        while chunk.len() < CHUNK_BYTES {
            let Some(section) = self.sections.front_mut() else {
                chunk.put(take(&mut self.fields));
                self.memory = None;
                break;
            };
            chunk.put(&mut section.fields);
            match section.pairs.next() {
                Some(pair) => {
                    chunk.reserve(message::encoded_len(section.number, &pair));
                    message::encode(section.number, &pair, &mut chunk);
                }
                None => drop(self.sections.pop_front()),
            }
        }

        self.left_bytes -= chunk.len();
        chunk.freeze()
    }
}

impl IncrementalBody for PairsBody {
    fn left_bytes(&self) -> usize {
        self.left_bytes
    }
}

impl Body for PairsBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if self.is_over {
            return Poll::Ready(None);
        }

        let chunk = self.next_chunk();
        self.is_over = chunk.is_empty();
        let frame = if self.is_over {
            Frame::trailers(ok_trailers())
        } else {
            Frame::data(chunk)
        };
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        self.is_over
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::{ResponseHeader, ResponseOp};
    use bytes::Buf;

    #[test]
    fn chunks_are_bounded_decode_to_the_response_and_keep_its_memory() {
        let header = Some(ResponseHeader::default());
        let pair = |version| KeyValue {
            version,
            value: vec![7; 1000].into(),
            ..KeyValue::default()
        };
        let txn = |responses: Vec<_>| TxnResponse {
            header,
            succeeded: true,
            responses: Vec::from_iter(
                responses
                    .into_iter()
                    .map(|response| ResponseOp { response }),
            ),
        };
        let mut ops = vec![
            Some(Response::ResponseRange(RangeResponse {
                header,
                kvs: (0..200).map(pair).collect(),
                more: true,
                count: 300,
            })),
            Some(Response::ResponseRange(RangeResponse::default())),
            Some(Response::ResponsePut(PutResponse {
                header,
                prev_kv: Some(pair(1)),
            })),
            Some(Response::ResponseDeleteRange(DeleteRangeResponse {
                header,
                deleted: 90,
                prev_kvs: (0..90).map(pair).collect(),
            })),
            None,
        ];
        ops.insert(1, Some(Response::ResponseTxn(txn(ops.clone()))));
        let (response, memory) = (txn(ops), Arc::new(()));
        let (mut body, mut sent) = (PairsBody::new(response.clone()).unwrap(), BytesMut::new());
        assert!(body.clone().into_message::<TxnResponse>().unwrap() == response);
        body.hold(memory.clone());
        while body.left_bytes() > 0 {
            assert_eq!(Arc::strong_count(&memory), 2);
            let chunk = body.next_chunk();
            assert!((1..CHUNK_BYTES + 1100).contains(&chunk.len()));
            sent.put(chunk);
        }
        assert_eq!(Arc::strong_count(&memory), 1);
        assert_eq!((sent.get_u8(), sent.get_u32() as usize), (0, sent.len()));
        assert!(TxnResponse::decode(sent).unwrap() == response);
    }
}
