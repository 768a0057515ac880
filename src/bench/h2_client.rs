//! The load generator's gRPC client, built directly on HTTP/2.
//!
//! tonic's channel supports reconnects, sharing between threads and load balancing, at a cost on
//! every call. The generator needs none of these, and on a small machine the CPU it saves goes to
//! the server.

use super::unary::Kv;
use crate::client::endpoint::{CONNECTION_WINDOW_BYTES, Endpoint, STREAM_WINDOW_BYTES};
use crate::client::{Dialer, MESSAGE_LIMIT_BYTES};
use crate::net::transport::dialer::error_chain;
use crate::net::transport::write_buffer::{Call, PendingCalls, coalesce};
use crate::pb::etcdserverpb::kv_client::KvClient;
use crate::pb::etcdserverpb::lease_client::LeaseClient;
use crate::pb::etcdserverpb::watch_client::WatchClient;
use anyhow::Result;
use arc_swap::ArcSwap;
use bytes::Bytes;
use futures_util::{
    FutureExt,
    future::{self, Either, Ready},
};
use h2::{
    Ping, PingPong, RecvStream, SendStream,
    client::{ResponseFuture, SendRequest},
};
use http_body::{Body as _, Frame};
use std::{
    ops::Range,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::{
    sync::Notify,
    task::{JoinHandle, spawn_local},
    time::{sleep, timeout},
};
use tonic::{
    Code, Status,
    body::Body,
    codegen::{
        Service,
        http::{HeaderMap, Request, Response, Uri, uri::PathAndQuery},
    },
    service::Interceptor,
};

/// The service clients of one connection.
#[derive(Clone)]
pub struct Connection {
    /// The client for unary KV calls.
    pub kv: Kv,
    /// The client for `RangeStream`.
    pub lists: KvClient<H2Channel>,
    /// The Watch client.
    pub watch: WatchClient<H2Channel>,
    /// The Lease client.
    pub lease: LeaseClient<H2Channel>,
}

impl Connection {
    /// Opens the connections with these `numbers`. Numbers are global across a run's threads and
    /// map round-robin to `endpoints`.
    ///
    /// The connections share one token, which a task on the current
    /// [`LocalSet`](tokio::task::LocalSet) renews.
    pub async fn open_many(
        dialer: &Arc<Dialer>,
        endpoints: &[Endpoint],
        numbers: Range<u64>,
    ) -> Result<Vec<Self>> {
        let Some(first) = endpoints.first() else {
            return Ok(Vec::new());
        };

        let login = Login::open(dialer, first).await?;
        let mut connections = Vec::new();
        for number in numbers {
            let endpoint = &endpoints[number as usize % endpoints.len()];
            let opened = H2Channel::open(endpoint, login.clone());
            let channel = dialer.in_time(endpoint, opened).await?;
            connections.push(Self {
                kv: Kv::new(channel.clone())?,
                lists: KvClient::new(channel.clone())
                    .max_decoding_message_size(MESSAGE_LIMIT_BYTES),
                watch: WatchClient::new(channel.clone())
                    .max_decoding_message_size(MESSAGE_LIMIT_BYTES),
                lease: LeaseClient::new(channel),
            });
        }
        Ok(connections)
    }
}

/// The auth token shared by connections that were opened together.
struct Login {
    /// The token and the selected tenant, which are sent with every request.
    token: ArcSwap<HeaderMap>,
    /// Notified when a server rejects the token.
    refused: Notify,
}

impl Login {
    /// Authenticates, or returns `None` without `--user` and `--tenant`.
    async fn open(dialer: &Arc<Dialer>, endpoint: &Endpoint) -> Result<Option<Arc<Self>>> {
        let Some(token) = log_in(dialer, endpoint).await? else {
            return Ok(None);
        };

        let login = Arc::new(Self {
            token: ArcSwap::from_pointee(token),
            refused: Notify::new(),
        });
        spawn_local(login.clone().renew(dialer.clone(), endpoint.clone()));
        Ok(Some(login))
    }

    /// Authenticates again whenever the token is rejected. A JWT expires at a fixed time even while
    /// in use.
    async fn renew(self: Arc<Self>, dialer: Arc<Dialer>, endpoint: Endpoint) {
        loop {
            self.refused.notified().await;
            // If this fails, the next request is rejected too and triggers another attempt.
            if let Ok(Some(token)) = log_in(&dialer, &endpoint).await {
                self.token.store(Arc::new(token));
            }
        }
    }
}

/// Returns the headers with the token and the tenant, or `None` if requests need neither.
async fn log_in(dialer: &Dialer, endpoint: &Endpoint) -> Result<Option<HeaderMap>> {
    let mut token = dialer.token(endpoint).await?;
    let (metadata, ..) = token.call(tonic::Request::new(()))?.into_parts();
    let headers = metadata.into_headers();
    if headers.is_empty() {
        return Ok(None);
    }
    Ok(Some(headers))
}

/// One HTTP/2 connection, shared by its clones and closed when the last is dropped.
#[derive(Clone)]
pub struct H2Channel {
    requests: SendRequest<Bytes>,
    /// Counts the calls whose responses have not started.
    awaiting_headers: PendingCalls,
    /// Counts all unfinished calls, including those whose response has started.
    unfinished: PendingCalls,
    origin: Uri,
    login: Option<Arc<Login>>,
}

impl H2Channel {
    async fn open(endpoint: &Endpoint, login: Option<Arc<Login>>) -> Result<Self, String> {
        let stream = endpoint
            .stream()
            .await
            .map_err(|error| error_chain(&error))?;

        let mut http2 = h2::client::Builder::new();
        http2
            .enable_push(false)
            .initial_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        let (stream, driver) = coalesce(stream);
        let opened = http2.handshake(stream).await;
        let (requests, mut connection) = opened.map_err(|error| error_chain(&error))?;
        let pings = connection.ping_pong();

        // With several calls in flight, their responses tend to arrive together, and each prompts a
        // new request. The driver then delays its write, so that those share one system call. A
        // lone call has no other request to wait for.
        let awaiting_headers = PendingCalls::default();
        let calls = awaiting_headers.clone();
        let driven = driver.drive(connection, move || calls.count() > 1);
        // The connection's result can be dropped, because calls in flight receive the error.
        let driving = crate::runtime::task::spawn(driven.map(drop));

        let unfinished = PendingCalls::default();
        // As in etcdctl, an interval of 0 disables keepalive pings.
        if let Some(pings) = pings
            && !endpoint.keepalive_time.is_zero()
        {
            crate::runtime::task::spawn(keep_alive(
                driving,
                pings,
                unfinished.clone(),
                endpoint.keepalive_time,
                endpoint.keepalive_timeout,
            ));
        }

        Ok(Self {
            requests,
            awaiting_headers,
            unfinished,
            origin: endpoint.uri().clone(),
            login,
        })
    }

    /// Returns the URI of `path` on the server.
    pub fn uri(&self, path: PathAndQuery) -> Result<Uri, Status> {
        let mut parts = self.origin.clone().into_parts();
        parts.path_and_query = Some(path);
        Uri::from_parts(parts).map_err(|error| Status::internal(error.to_string()))
    }

    /// Sends a single-message request as soon as a stream is available.
    pub async fn send_unary(
        &mut self,
        head: Request<()>,
        message: Bytes,
    ) -> Result<PendingResponse, Status> {
        future::poll_fn(|cx| self.requests.poll_ready(cx)).await?;
        let (response, mut stream) = self.begin(head)?;
        stream.send_data(message, true)?;
        Ok(self.track_response(response))
    }

    /// Starts a call with the current token.
    fn begin(
        &mut self,
        mut head: Request<()>,
    ) -> Result<(ResponseFuture, SendStream<Bytes>), h2::Error> {
        if let Some(login) = &self.login {
            for (name, value) in login.token.load().iter() {
                head.headers_mut().insert(name, value.clone());
            }
        }
        self.requests.send_request(head, false)
    }

    /// Wraps the response future of a call that has been sent, and counts the call as pending.
    fn track_response(&self, response: ResponseFuture) -> PendingResponse {
        PendingResponse {
            response,
            _call: self.awaiting_headers.begin(),
            unfinished: Some(self.unfinished.begin()),
            login: self.login.clone(),
        }
    }

    fn send(&mut self, request: Request<Body>) -> Result<ResponseFuture, Status> {
        let (mut head, body) = request.into_parts();
        if let Some(path) = head.uri.path_and_query() {
            head.uri = self.uri(path.clone())?;
        }
        let head = Request::from_parts(head, ());
        let (response, stream) = self.begin(head)?;

        // A unary body is ready immediately, so it needs no task.
        let mut upload = Box::pin(upload(body, stream));
        match upload.as_mut().now_or_never() {
            Some(sent) => sent?,
            None => drop(crate::runtime::task::spawn(upload)),
        }
        Ok(response)
    }
}

/// Closes the connection if calls are unfinished and a ping times out, which fails those calls. An
/// idle connection sends no pings, because etcd would disconnect it.
async fn keep_alive(
    driving: JoinHandle<()>,
    mut pings: PingPong,
    unfinished: PendingCalls,
    interval: Duration,
    ping_timeout: Duration,
) {
    while !driving.is_finished() {
        sleep(interval).await;
        if unfinished.count() > 0 {
            let pong = timeout(ping_timeout, pings.ping(Ping::opaque())).await;
            // The outer error is the timeout, and the inner one is a failed connection.
            if !matches!(pong, Ok(Ok(_))) {
                driving.abort();
                return;
            }
        }
    }
}

/// Sends a request body.
///
/// It reads one chunk ahead if that needs no wait. The last chunk can then carry END_STREAM, which
/// saves an empty frame at the end of the request.
async fn upload(mut body: Body, mut stream: SendStream<Bytes>) -> Result<(), Status> {
    let mut chunk = next_chunk(&mut body).await?;
    while let Some(data) = chunk {
        let next_if_ready = next_chunk(&mut body).now_or_never();
        let is_last = matches!(next_if_ready, Some(Ok(None)));
        stream.send_data(data, is_last)?;
        if is_last {
            return Ok(());
        }

        chunk = match next_if_ready {
            Some(result) => result?,
            None => next_chunk(&mut body).await?,
        };
    }
    Ok(stream.send_data(Bytes::new(), true)?)
}

async fn next_chunk(body: &mut Body) -> Result<Option<Bytes>, Status> {
    let frame = future::poll_fn(|cx| Pin::new(&mut *body).poll_frame(cx)).await;
    Ok(frame.transpose()?.and_then(|frame| frame.into_data().ok()))
}

/// A call that is waiting for its response headers.
pub struct PendingResponse {
    response: ResponseFuture,
    _call: Call,
    /// Moves to the response body when the headers arrive.
    unfinished: Option<Call>,
    login: Option<Arc<Login>>,
}

impl Future for PendingResponse {
    type Output = Result<Response<ResponseBody>, Status>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let response = ready!(self.response.poll_unpin(cx))?;
        if let Some(login) = &self.login
            && let Some(code) = response.headers().get(Status::GRPC_STATUS)
            && Code::from_bytes(code.as_bytes()) == Code::Unauthenticated
        {
            login.refused.notify_one();
        }

        let unfinished = self.unfinished.take();
        Poll::Ready(Ok(response.map(|body| ResponseBody(body, unfinished))))
    }
}

impl Service<Request<Body>> for H2Channel {
    type Response = Response<ResponseBody>;
    type Error = Status;
    type Future = Either<PendingResponse, Ready<Result<Self::Response, Status>>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Status>> {
        self.requests.poll_ready(cx).map_err(Status::from)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match self.send(request) {
            Ok(response) => self.track_response(response).left_future(),
            Err(status) => future::err(status).right_future(),
        }
    }
}

/// A response body. The call counts as unfinished until it is dropped. Reading releases
/// flow-control capacity.
pub struct ResponseBody(pub RecvStream, pub Option<Call>);

impl http_body::Body for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = match ready!(self.0.poll_data(cx)) {
            Some(data) => data.and_then(|data| {
                self.0.flow_control().release_capacity(data.len())?;
                Ok(Some(Frame::data(data)))
            }),
            None => ready!(self.0.poll_trailers(cx)).map(|trailers| trailers.map(Frame::trailers)),
        };
        Poll::Ready(frame.map_err(Status::from).transpose())
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_end_stream()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::endpoint::ClientArgs;
    use crate::pb::etcdserverpb::PutRequest;
    use clap::Parser;
    use std::net::TcpListener;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        client: ClientArgs,
    }

    #[tokio::test]
    async fn connections_map_round_robin_across_threads() {
        let first = TcpListener::bind("127.0.0.1:0").unwrap();
        let second = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [first.local_addr(), second.local_addr()].map(|it| it.unwrap().to_string());
        let flags = Flags::parse_from(["test", "--endpoints", &addresses.join(",")]);
        let dialer = Arc::new(Dialer::new(&flags.client).unwrap());
        // Open the connection that the second of two threads would.
        let opened = Connection::open_many(&dialer, dialer.endpoints(), 1..2).await;
        assert_eq!(opened.unwrap().len(), 1);
        let accepted = timeout(Duration::from_secs(10), second.accept()).await;
        accepted.unwrap().unwrap();
    }

    #[tokio::test]
    async fn calls_to_a_frozen_server_fail() {
        // The kernel accepts connections, but nothing reads from them.
        let frozen = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = frozen.local_addr().unwrap().to_string();
        let pings = ["--keepalive-time=1ms", "--keepalive-timeout=1ms"];
        let flags = ["test", "--endpoints", &address].into_iter().chain(pings);
        let endpoints = Flags::parse_from(flags).client.endpoints().unwrap();
        let wire = H2Channel::open(&endpoints[0], None).await.unwrap();
        let mut kv = Kv::new(wire).unwrap();
        let response = timeout(Duration::from_secs(10), kv.put(PutRequest::default()));
        assert!(response.await.unwrap().is_err());
    }
}
