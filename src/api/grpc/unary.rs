//! Fast path for unary KV calls. They make up nearly all traffic, and tonic's streaming machinery
//! and boxing would dominate their cost.

use super::call_metrics::Call;
use super::conventions::{ENCODING, reject_oversized, to_etcd_status};
use super::reply::Reply;
use crate::api::grpc::range_body::RangeBody;
use crate::error::Error;
use crate::mvcc::RESPONSE_BYTES_MAX;
use crate::net::origin::Origin;
use crate::net::transport::framing::{PREFIX_BYTES, grpc_response, is_grpc};
use crate::net::transport::unary_body::UnaryBody;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse, RangeRequest, RangeResponse,
    TxnRequest, TxnResponse,
};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures_util::FutureExt;
use futures_util::future::Either;
use http_body::Body;
use prost::Message;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use tonic::Status;
use tonic::codegen::StdError;
use tonic::codegen::http::request::Parts;
use tonic::codegen::http::{HeaderMap, Request, Response};

/// The methods that have a fast path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Reads keys.
    Range,
    /// Writes a key.
    Put,
    /// Deletes keys.
    DeleteRange,
    /// Compares, then reads and writes.
    Txn,
}

impl Method {
    /// Returns the method of a request that can take the fast path.
    pub fn of<B>(request: &Request<B>) -> Option<Self> {
        let method = match request.uri().path() {
            "/etcdserverpb.KV/Range" => Self::Range,
            "/etcdserverpb.KV/Put" => Self::Put,
            "/etcdserverpb.KV/DeleteRange" => Self::DeleteRange,
            "/etcdserverpb.KV/Txn" => Self::Txn,
            _ => return None,
        };
        let headers = request.headers();
        let is_plain = is_grpc(headers) && !headers.contains_key(&ENCODING);
        is_plain.then_some(method)
    }
}

/// The headers and origin of a request.
pub struct RequestContext {
    /// The headers of the request.
    pub headers: HeaderMap,
    /// The connection that the request arrived on.
    pub origin: Arc<Origin>,
}

impl RequestContext {
    /// Splits a tonic request into its context and its message.
    pub fn of<T>(request: tonic::Request<T>) -> (Self, T) {
        let (metadata, extensions, message) = request.into_parts();
        let context = Self {
            headers: metadata.into_headers(),
            origin: extensions.get().cloned().unwrap_or_default(),
        };
        (context, message)
    }
}

/// The handlers of the fast path. They drop the request context before any long wait, because the
/// headers are large.
pub trait KvHandler: Send + Sync + 'static {
    /// Reads keys.
    fn range(
        &self,
        context: RequestContext,
        request: RangeRequest,
    ) -> impl Future<Output = Result<Reply<RangeResponse>, Status>> + Send;

    /// Writes a key.
    fn put(
        &self,
        context: RequestContext,
        request: PutRequest,
    ) -> impl Future<Output = Result<PutResponse, Status>> + Send;

    /// Deletes keys.
    fn delete_range(
        &self,
        context: RequestContext,
        request: DeleteRangeRequest,
    ) -> impl Future<Output = Result<Reply<DeleteRangeResponse>, Status>> + Send;

    /// Compares, then reads and writes.
    fn txn(
        &self,
        context: RequestContext,
        request: TxnRequest,
    ) -> impl Future<Output = Result<Reply<TxnResponse>, Status>> + Send;
}

/// Handles and counts a request whose message is limited to `bytes_max`.
pub(crate) fn handle<K: KvHandler, B>(
    keys: Arc<K>,
    method: Method,
    request: Request<B>,
    origin: Arc<Origin>,
    bytes_max: usize,
    mut call: Option<Call>,
) -> impl Future<Output = Response<UnaryBody>> + Send + use<K, B>
where
    B: Body<Data = Bytes> + Send,
    B::Error: Into<StdError>,
{
    let (Parts { headers, .. }, body) = request.into_parts();
    async move {
        let result = match read(body, bytes_max).await {
            Ok(message) => {
                if let Some(call) = &mut call {
                    call.received_message(&message);
                }
                match call_method(&*keys, method, RequestContext { headers, origin }, message) {
                    Ok(response) => response.await,
                    Err(status) => Err(status),
                }
            }
            Err(status) => Err(status),
        };

        match result {
            Ok(reply) => {
                if let Some(call) = &mut call {
                    call.finish_unary(reply.bytes());
                }
                grpc_response(reply)
            }
            Err(status) => refusal(status, call),
        }
    }
}

/// Builds an error response and ends the call with its code.
pub(crate) fn refusal(status: Status, call: Option<Call>) -> Response<UnaryBody> {
    if let Some(mut call) = call {
        call.end(status.code());
    }
    status.into_http()
}

/// Decodes a message and starts its method.
fn call_method<K: KvHandler>(
    keys: &K,
    method: Method,
    context: RequestContext,
    message: Bytes,
) -> Result<impl Future<Output = Result<UnaryBody, Status>> + Send + use<'_, K>, Status> {
    Ok(match method {
        Method::Range => {
            let ranged = keys.range(context, decode(message)?);
            Either::Left(Either::Left(ranged.map(|reply| body_of(reply?))))
        }
        Method::Put => {
            let put = keys.put(context, decode(message)?);
            Either::Left(Either::Right(put.map(|response| encode(&response?))))
        }
        Method::DeleteRange => {
            let deleted = keys.delete_range(context, decode(message)?);
            Either::Right(Either::Left(deleted.map(|reply| body_of(reply?))))
        }
        Method::Txn => {
            // Most transactions have one comparison and one operation in each branch. The first
            // push to an empty `Vec` would allocate space for four.
            let preallocated = TxnRequest {
                compare: Vec::with_capacity(1),
                success: Vec::with_capacity(1),
                failure: Vec::with_capacity(1),
            };
            let txn = keys.txn(context, decode_into(preallocated, message)?);
            Either::Right(Either::Right(txn.map(|reply| body_of(reply?))))
        }
    })
}

fn decode<M: Message + Default>(message: Bytes) -> Result<M, Status> {
    decode_into(M::default(), message)
}

fn decode_into<M: Message>(mut target: M, message: Bytes) -> Result<M, Status> {
    let decoded = target.merge(message);
    decoded.map_err(|error| Status::internal(error.to_string()))?;
    Ok(target)
}

fn body_of(reply: Reply<impl Message>) -> Result<UnaryBody, Status> {
    match reply {
        Reply::Whole(message) => encode(&message),
        Reply::Listing(range) => Ok(UnaryBody::Incremental(Box::new(RangeBody::new(*range)))),
        Reply::Pairs(body) => Ok(UnaryBody::Incremental(body)),
    }
}

/// Encodes a message with its gRPC prefix.
pub(crate) fn encode(message: &impl Message) -> Result<UnaryBody, Status> {
    let length = message.encoded_len();
    if length > RESPONSE_BYTES_MAX {
        let error = Error::AnswerTooLarge {
            bytes: length,
            max: RESPONSE_BYTES_MAX,
        };
        return Err(error.into());
    }

    let mut bytes = BytesMut::with_capacity(PREFIX_BYTES + length);
    // The first byte of the prefix says that the message is not compressed.
    bytes.put_u8(0);
    bytes.put_u32(length as u32);
    message.encode_raw(&mut bytes);
    Ok(UnaryBody::Message(bytes.freeze()))
}

/// Reads a request body to its end, and returns its first message without gRPC's prefix.
///
/// The prefix announces the length of the message. A length above `bytes_max` is rejected at once,
/// before the rest of the message is buffered.
pub(crate) async fn read<B>(body: B, bytes_max: usize) -> Result<Bytes, Status>
where
    B: Body<Data = Bytes>,
    B::Error: Into<StdError>,
{
    let mut body = pin!(body);
    // The message usually arrives in a single chunk, which `first` holds without a copy. Only if a
    // second chunk arrives are they all copied to `joined`.
    let mut first = Bytes::new();
    let mut joined = BytesMut::new();
    // The size of the message with its prefix, once the prefix is complete.
    let mut announced = None;
    while !body.is_end_stream()
        && let Some(frame) = poll_fn(|context| body.as_mut().poll_frame(context)).await
    {
        let frame = frame.map_err(|error| to_etcd_status(Status::from_error(error.into())))?;
        let read_bytes = first.len().max(joined.len());
        // Data after the first message is ignored.
        let is_complete = announced.is_some_and(|announced| announced <= read_bytes);
        if is_complete {
            continue;
        }
        let Ok(chunk) = frame.into_data() else {
            continue;
        };

        if first.is_empty() {
            announced = announced_bytes(&chunk, bytes_max)?;
            first = chunk;
            continue;
        }
        if joined.is_empty() {
            joined.extend_from_slice(&first);
        }
        joined.extend_from_slice(&chunk);
        announced = announced_bytes(&joined, bytes_max)?;
        joined.reserve(announced.unwrap_or_default().saturating_sub(joined.len()));
    }

    let mut bytes = if joined.is_empty() {
        first
    } else {
        joined.freeze()
    };
    if bytes.is_empty() {
        return Err(Status::internal("Missing request message."));
    }
    match announced {
        Some(announced) if announced <= bytes.len() => {
            bytes.truncate(announced);
            bytes.advance(PREFIX_BYTES);
            Ok(bytes)
        }
        _ => Err(Status::internal("Unexpected EOF decoding stream.")),
    }
}

/// Returns the declared length of a message including its prefix, or `None` if the prefix is
/// incomplete.
fn announced_bytes(mut received: &[u8], bytes_max: usize) -> Result<Option<usize>, Status> {
    if received.len() < PREFIX_BYTES {
        return Ok(None);
    }
    // The first byte marks a compressed message, which the fast path does not accept.
    if received.get_u8() != 0 {
        return Err(Status::internal(
            "grpc: compressed flag set with identity or empty encoding",
        ));
    }
    let length = received.get_u32() as usize;
    if length > bytes_max {
        return Err(reject_oversized(length, bytes_max));
    }
    Ok(Some(PREFIX_BYTES + length))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use http_body::Frame;
    use proptest::prelude::*;
    use std::collections::VecDeque;
    use std::pin::Pin;
    use std::task::Context;
    use std::task::Poll;
    use tonic::Code;

    const BYTES_MAX: usize = 100;

    /// A body that arrives in chunks.
    struct ChunkedBody(VecDeque<Bytes>);

    impl Body for ChunkedBody {
        type Data = Bytes;
        type Error = Status;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
            Poll::Ready(self.0.pop_front().map(|chunk| Ok(Frame::data(chunk))))
        }
    }

    async fn read_in(bytes: &[u8], piece_bytes: usize) -> Result<Bytes, Status> {
        let pieces = bytes.chunks(piece_bytes).map(Bytes::copy_from_slice);
        read(ChunkedBody(pieces.collect()), BYTES_MAX).await
    }

    fn framed(message: &impl Message) -> Bytes {
        match encode(message).unwrap() {
            UnaryBody::Message(bytes) => bytes,
            _ => unreachable!("a message"),
        }
    }

    #[tokio::test]
    async fn message_is_read_with_any_chunk_size() {
        let request = PutRequest {
            key: "key".into(),
            value: vec![7; 50].into(),
            ..PutRequest::default()
        };
        let bytes = framed(&request);
        for piece_bytes in [1, 4, 5, 6, 20, 1000] {
            let message = read_in(&bytes, piece_bytes).await.unwrap();
            assert_eq!(decode::<PutRequest>(message).unwrap(), request);
            let empty = read_in(&framed(&PutRequest::default()), piece_bytes).await;
            assert_eq!(empty.unwrap(), "");
            // Trailing data is ignored, as in tonic.
            let twice = [&bytes[..], &bytes[..]].concat();
            let message = read_in(&twice, piece_bytes).await.unwrap();
            assert_eq!(decode::<PutRequest>(message).unwrap(), request);
        }
    }

    #[tokio::test]
    async fn oversized_or_malformed_message_is_rejected() {
        let bytes = framed(&PutRequest {
            value: vec![7; BYTES_MAX].into(),
            ..PutRequest::default()
        });
        for piece_bytes in [1, 1000] {
            let refused = read_in(&bytes, piece_bytes).await.unwrap_err();
            assert_eq!(refused.code(), Code::ResourceExhausted);
            assert_eq!(
                refused.message(),
                "grpc: received message larger than max (102 vs. 100)"
            );
            for malformed in [&b""[..], &[0, 0], &[0, 0, 0, 0, 9, 1], &[1, 0, 0, 0, 1, 1]] {
                let refused = read_in(malformed, piece_bytes).await.unwrap_err();
                assert_eq!(refused.code(), Code::Internal, "{malformed:?}");
            }
        }
        assert_eq!(
            decode::<PutRequest>(Bytes::from_static(&[0xff]))
                .unwrap_err()
                .code(),
            Code::Internal
        );
    }

    proptest! {
        /// Covers arbitrary input and chunk boundaries.
        #[test]
        fn result_is_independent_of_chunking(
            flag in 0..2_u8,
            announced in 0..120_u32,
            rest in prop::collection::vec(any::<u8>(), 0..130),
            cut in 0..140_usize,
            piece_bytes in 1..20_usize,
        ) {
            let mut bytes = vec![flag];
            bytes.extend(announced.to_be_bytes());
            bytes.extend(&rest);
            bytes.truncate(cut);
            let said = |read: Option<Result<Bytes, Status>>| {
                let read = read.unwrap();
                read.map_err(|status| (status.code(), status.message().to_owned()))
            };
            let whole = said(read_in(&bytes, 1000).now_or_never());
            prop_assert_eq!(&said(read_in(&bytes, piece_bytes).now_or_never()), &whole);
            let is_good = flag == 0
                && announced as usize <= BYTES_MAX
                && bytes.len() >= PREFIX_BYTES + announced as usize;
            prop_assert_eq!(whole.is_ok(), is_good);
            if let Ok(message) = whole {
                prop_assert_eq!(&message[..], &rest[..announced as usize]);
            }
        }
    }

    #[test]
    fn only_uncompressed_kv_calls_take_fast_path() {
        let method = |path: &str, headers: &[(&str, &str)]| {
            let mut request = Request::post(path);
            for (name, value) in headers {
                request = request.header(*name, *value);
            }
            Method::of(&request.body(()).unwrap())
        };
        let plain = ("content-type", "application/grpc+proto");
        let put = "/etcdserverpb.KV/Put";
        assert_eq!(method(put, &[plain]), Some(Method::Put));
        assert_eq!(method("/etcdserverpb.KV/Compact", &[plain]), None);
        assert_eq!(method(put, &[plain, ("grpc-encoding", "gzip")]), None);
        assert_eq!(method(put, &[("content-type", "application/json")]), None);
        assert_eq!(method(put, &[]), None);
    }
}
