//! Tests the gRPC transport with a raw HTTP/2 client, which can do what gRPC libraries do not.
#![allow(clippy::unwrap_used)]

mod containers;
mod large_data;
mod memory;
mod pressure;
mod protocol;

use crate::support::keyspace::put_request;
use bytes::Bytes;
use h2::client::{ResponseFuture, SendRequest};
use h2::{Reason, RecvStream, SendStream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::{WatchCreateRequest, WatchRequest};
use prost::Message;
use std::time::Duration;
use tokio::net::TcpStream;
use tonic::codegen::http::{Request, request};
use tonic::{Code, Status};

const PUT: &str = "/etcdserverpb.KV/Put";
const WATCH: &str = "/etcdserverpb.Watch/Watch";

/// An HTTP/2 connection to a local server.
struct Connection(SendRequest<Bytes>);

impl Connection {
    /// Connects with the default flow control window on each stream, and no limit on their sum.
    async fn open(port: u16) -> Self {
        let stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        stream.set_nodelay(true).unwrap();
        let mut builder = h2::client::Builder::new();
        builder.initial_connection_window_size(i32::MAX as u32);
        let (requests, connection) = builder.handshake(stream).await.unwrap();
        tokio::spawn(connection);
        Self(requests)
    }

    /// Starts a call and sends `body`, but does not end the request.
    async fn start(&self, head: request::Builder, body: Bytes) -> Call {
        let mut requests = self.0.clone().ready().await.unwrap();
        let head = head.body(()).unwrap();
        let (response, request) = requests.send_request(head, false).unwrap();
        let mut call = Call { request, response };
        call.send(body, false);
        call
    }

    /// Starts a call and sends its whole request.
    async fn call(&self, head: request::Builder, body: Bytes) -> Call {
        let mut call = self.start(head, body).await;
        call.send(Bytes::new(), true);
        call
    }
}

struct Call {
    request: SendStream<Bytes>,
    response: ResponseFuture,
}

impl Call {
    fn send(&mut self, data: Bytes, is_last: bool) {
        // Sending fails if the server has already rejected the call.
        let _ = self.request.send_data(data, is_last);
    }

    /// Waits for the first data of the response, and returns the body without reading on.
    async fn first_data(&mut self) -> Result<(Bytes, RecvStream), Code> {
        let (head, mut body) = (&mut self.response).await.map_err(code)?.into_parts();
        if let Some(status) = Status::from_header_map(&head.headers) {
            return Err(status.code());
        }
        match body.data().await {
            Some(data) => Ok((data.map_err(code)?, body)),
            None => Err(status(body).await),
        }
    }

    /// Reads the whole response and returns its status.
    async fn status(mut self) -> Code {
        match self.first_data().await {
            Ok((data, mut body)) => {
                let _ = body.flow_control().release_capacity(data.len());
                status(body).await
            }
            Err(code) => code,
        }
    }
}

/// Reads the rest of a response and returns its status.
async fn status(mut body: RecvStream) -> Code {
    while let Some(data) = body.data().await {
        match data {
            Ok(data) => drop(body.flow_control().release_capacity(data.len())),
            Err(error) => return code(error),
        }
    }
    let trailers = body.trailers().await.unwrap().unwrap();
    Status::from_header_map(&trailers).unwrap().code()
}

/// Maps the reset of a stream to a status code, as gRPC clients do.
fn code(error: h2::Error) -> Code {
    match error.reason() {
        Some(Reason::CANCEL) => Code::Cancelled,
        Some(Reason::ENHANCE_YOUR_CALM) => Code::ResourceExhausted,
        _ => Code::Unavailable,
    }
}

/// Returns the headers of a valid call.
fn head(path: &str) -> request::Builder {
    let head = Request::post(format!("http://localhost{path}"));
    head.header("content-type", "application/grpc")
}

fn framed(message: &impl Message) -> Bytes {
    let length = (message.encoded_len() as u32).to_be_bytes();
    [&[0][..], &length, &message.encode_to_vec()]
        .concat()
        .into()
}

fn put(key: &str, value_bytes: usize) -> Bytes {
    framed(&put_request(key, vec![7; value_bytes]))
}

fn create_watcher(key: impl Into<Bytes>) -> Bytes {
    framed(&WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: key.into(),
            ..WatchCreateRequest::default()
        })),
    })
}
