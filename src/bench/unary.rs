//! Unary gRPC calls without tonic. They are most of the generator's requests, and tonic's client
//! would account for a fifth of its CPU time.

use super::h2_client::{H2Channel, ResponseBody};
use crate::client::MESSAGE_LIMIT_BYTES;
use crate::pb::etcdserverpb::{
    PutRequest, PutResponse, RangeRequest, RangeResponse, TxnRequest, TxnResponse,
};
use crate::pb::kvtool::data::v1 as shard;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use h2::RecvStream;
use prost::Message;
use std::borrow::Borrow;
use tonic::{
    Code, Status,
    codegen::http::{
        HeaderMap, HeaderValue, Method, Request, Version,
        header::{CONTENT_TYPE, TE},
        uri::PathAndQuery,
    },
};

/// The size of the gRPC message prefix: a compression flag and the length.
const PREFIX_BYTES: usize = 5;
/// The value of `grpc-status` for a success.
const OK: &[u8] = b"0";

/// A KV client. Clones share the connection.
#[derive(Clone)]
pub struct Kv {
    channel: H2Channel,
    /// The prebuilt request head of each method.
    range: Request<()>,
    put: Request<()>,
    txn: Request<()>,
    shard_get: Request<()>,
    shard_put: Request<()>,
}

impl Kv {
    /// Creates a client on an open connection.
    pub fn new(channel: H2Channel) -> Result<Self, Status> {
        let mut headers = HeaderMap::new();
        headers.insert(TE, HeaderValue::from_static("trailers"));
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
        let head = |path| {
            let mut head = Request::new(());
            *head.method_mut() = Method::POST;
            *head.uri_mut() = channel.uri(PathAndQuery::from_static(path))?;
            *head.version_mut() = Version::HTTP_2;
            *head.headers_mut() = headers.clone();
            Ok::<_, Status>(head)
        };

        Ok(Self {
            range: head("/etcdserverpb.KV/Range")?,
            put: head("/etcdserverpb.KV/Put")?,
            txn: head("/etcdserverpb.KV/Txn")?,
            shard_get: head("/kvtool.data.v1.Data/Get")?,
            shard_put: head("/kvtool.data.v1.Data/Put")?,
            channel,
        })
    }

    /// Reads keys.
    pub async fn range(&mut self, request: &RangeRequest) -> Result<RangeResponse, Status> {
        call::<RangeRequest, _>(&mut self.channel, &self.range, request).await
    }

    /// Writes a key.
    pub async fn put(&mut self, request: PutRequest) -> Result<PutResponse, Status> {
        call::<PutRequest, _>(&mut self.channel, &self.put, request).await
    }

    /// Reads a key of the sharded service.
    pub async fn shard_get(
        &mut self,
        request: shard::GetRequest,
    ) -> Result<shard::GetResponse, Status> {
        call::<shard::GetRequest, _>(&mut self.channel, &self.shard_get, request).await
    }

    /// Writes a key of the sharded service.
    pub async fn shard_put(
        &mut self,
        request: shard::PutRequest,
    ) -> Result<shard::WriteResponse, Status> {
        call::<shard::PutRequest, _>(&mut self.channel, &self.shard_put, request).await
    }

    /// Executes a transaction.
    pub async fn txn(&mut self, request: TxnRequest) -> Result<TxnResponse, Status> {
        call::<TxnRequest, _>(&mut self.channel, &self.txn, request).await
    }
}

/// Sends `request` with a copy of the prebuilt `head`, and decodes the response.
async fn call<Q: Message, A: Message + Default>(
    channel: &mut H2Channel,
    head: &Request<()>,
    request: impl Borrow<Q>,
) -> Result<A, Status> {
    let pending_response = channel
        .send_unary(head.clone(), framed::<Q>(request)?)
        .await?;
    // The second field counts the call as unfinished, so it must live until the body has been read.
    let (head, ResponseBody(body, _unfinished)) = pending_response.await?.into_parts();
    // A server that fails a call at once sends the gRPC status in the headers, without a body.
    check(&head.headers)?;
    if !head.status.is_success() {
        let message = format!("the server responded with HTTP status {}", head.status);
        return Err(Status::unknown(message));
    }
    read_response(body).await
}

/// Encodes a message with its prefix. An owned message is freed here instead of when the response
/// arrives.
fn framed<M: Message>(message: impl Borrow<M>) -> Result<Bytes, Status> {
    let message = message.borrow();
    let length = message.encoded_len();
    let mut bytes = BytesMut::with_capacity(PREFIX_BYTES + length);
    bytes.put_u8(0);
    bytes.put_u32(u32::try_from(length).map_err(|_| Status::internal("the message is too large"))?);
    message
        .encode(&mut bytes)
        .map_err(|error| Status::internal(error.to_string()))?;
    Ok(bytes.freeze())
}

/// Reads the single message of a response and checks the trailers.
async fn read_response<A: Message + Default>(mut body: RecvStream) -> Result<A, Status> {
    // Most responses arrive in one chunk, which needs no copy.
    let mut first_chunk = Bytes::new();
    let mut joined_chunks = BytesMut::new();
    while let Some(chunk) = body.data().await {
        let chunk = chunk?;
        body.flow_control().release_capacity(chunk.len())?;
        if first_chunk.is_empty() {
            first_chunk = chunk;
            continue;
        }

        if joined_chunks.is_empty() {
            joined_chunks.reserve(announced_bytes(&first_chunk));
            joined_chunks.extend_from_slice(&first_chunk);
        }
        joined_chunks.extend_from_slice(&chunk);
        if joined_chunks.len() > PREFIX_BYTES + MESSAGE_LIMIT_BYTES {
            return Err(Status::resource_exhausted("the response is too large"));
        }
    }

    check(&body.trailers().await?.unwrap_or_default())?;
    unframed(if joined_chunks.is_empty() {
        first_chunk
    } else {
        joined_chunks.freeze()
    })
}

/// Returns the message size, including the prefix, that the first chunk announces.
fn announced_bytes(mut chunk: &[u8]) -> usize {
    // Skip the compression flag.
    let _ = chunk.try_get_u8();
    let length = chunk.try_get_u32().map_or(0, |length| length as usize);
    PREFIX_BYTES + length.min(MESSAGE_LIMIT_BYTES)
}

/// Decodes a length-prefixed message.
fn unframed<A: Message + Default>(mut bytes: Bytes) -> Result<A, Status> {
    let malformed = |detail: &str| Status::internal(format!("malformed response: {detail}"));
    if bytes.len() < PREFIX_BYTES {
        return Err(malformed("no message"));
    }
    if bytes.get_u8() != 0 {
        return Err(malformed("compressed"));
    }
    if bytes.get_u32() as usize != bytes.len() {
        return Err(malformed("length does not match the prefix"));
    }

    A::decode(bytes).map_err(|error| malformed(&error.to_string()))
}

/// Fails if the headers carry a gRPC status other than OK.
fn check(headers: &HeaderMap) -> Result<(), Status> {
    match headers.get(Status::GRPC_STATUS) {
        None => Ok(()),
        Some(code) if code.as_bytes() == OK => Ok(()),
        Some(_) => Err(Status::from_header_map(headers)
            .unwrap_or_else(|| Status::new(Code::Unknown, "malformed gRPC status"))),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn framing_round_trips_and_rejects_malformed_input() {
        let request = PutRequest {
            key: "k".into(),
            value: vec![7; 300].into(),
            ..PutRequest::default()
        };
        let bytes = framed::<PutRequest>(&request).unwrap();
        assert_eq!(announced_bytes(&bytes), bytes.len());
        assert_eq!(unframed::<PutRequest>(bytes.clone()).unwrap(), request);
        assert_eq!(
            unframed::<PutRequest>(framed::<PutRequest>(PutRequest::default()).unwrap()).unwrap(),
            PutRequest::default()
        );
        let mut compressed = bytes.to_vec();
        compressed[0] = 1;
        for malformed in [bytes.slice(..4), bytes.slice(..200), compressed.into()] {
            let status = unframed::<PutRequest>(malformed).unwrap_err();
            assert_eq!(status.code(), Code::Internal, "{status}");
        }
    }

    #[test]
    fn nonzero_grpc_status_is_an_error() {
        let headers = |code: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(Status::GRPC_STATUS, code.parse().unwrap());
            headers
        };
        assert!(check(&HeaderMap::new()).is_ok());
        assert!(check(&headers("0")).is_ok());
        assert_eq!(check(&headers("11")).unwrap_err().code(), Code::OutOfRange);
        assert_eq!(check(&headers("x")).unwrap_err().code(), Code::Unknown);
    }
}
