//! The generator's own connections: gRPC calls straight on HTTP/2.
//!
//! tonic's channel reconnects, is shared by threads and can be balanced, and every call pays for that. A
//! generator needs none of it, and what it saves of a small machine its server has.

use super::unary::Kv;
use crate::api::transport::write_buffer::{Call, Underway, gathered};
use crate::client::endpoint::{CONNECTION_WINDOW_BYTES, Endpoint, STREAM_WINDOW_BYTES, chain};
use crate::client::{Dialer, MESSAGE_LIMIT_BYTES};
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
        http::{HeaderValue, Request, Response, Uri, uri::PathAndQuery},
    },
    service::Interceptor,
};

/// The header that says who calls.
const TOKEN: &str = "token";

/// The clients of one such connection.
#[derive(Clone)]
pub struct Connection {
    /// Keys and values.
    pub kv: Kv,
    /// Lists in pieces.
    pub lists: KvClient<Wire>,
    /// Watches.
    pub watch: WatchClient<Wire>,
    /// Leases.
    pub lease: LeaseClient<Wire>,
}

impl Connection {
    /// Opens those with these `numbers`, under one login, which is renewed by a task of the
    /// [`LocalSet`](tokio::task::LocalSet) that this is called on. The connections of a run are numbered
    /// across its threads, and take turns at the `endpoints`.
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
            let opened = Wire::open(endpoint, login.clone());
            let wire = dialer.in_time(endpoint, opened).await?;
            connections.push(Self {
                kv: Kv::new(wire.clone())?,
                lists: KvClient::new(wire.clone()).max_decoding_message_size(MESSAGE_LIMIT_BYTES),
                watch: WatchClient::new(wire.clone())
                    .max_decoding_message_size(MESSAGE_LIMIT_BYTES),
                lease: LeaseClient::new(wire),
            });
        }
        Ok(connections)
    }
}

/// The login of connections that were opened together.
struct Login {
    /// Goes with every request.
    token: ArcSwap<HeaderValue>,
    /// Told when a server does not take the token.
    refused: Notify,
}

impl Login {
    /// Logs in; `None` without `--user`.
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

    /// Logs in anew whenever the token is refused: a JSON web token ends at its time, however much it is used.
    async fn renew(self: Arc<Self>, dialer: Arc<Dialer>, endpoint: Endpoint) {
        loop {
            self.refused.notified().await;
            // If this fails, the next request is refused as well, and it is tried again.
            if let Ok(Some(token)) = log_in(&dialer, &endpoint).await {
                self.token.store(Arc::new(token));
            }
        }
    }
}

async fn log_in(dialer: &Dialer, endpoint: &Endpoint) -> Result<Option<HeaderValue>> {
    let mut token = dialer.token(endpoint).await?;
    let (metadata, ..) = token.call(tonic::Request::new(()))?.into_parts();
    Ok(metadata.into_headers().remove(TOKEN))
}

/// One HTTP/2 connection. Clones share it; it ends when the last one is gone.
#[derive(Clone)]
pub struct Wire {
    requests: SendRequest<Bytes>,
    underway: Underway,
    /// Has those too whose answer has begun and not ended.
    owed: Underway,
    origin: Uri,
    login: Option<Arc<Login>>,
}

impl Wire {
    async fn open(endpoint: &Endpoint, login: Option<Arc<Login>>) -> Result<Self, String> {
        let stream = endpoint.stream().await.map_err(|error| chain(&error))?;
        let mut http2 = h2::client::Builder::new();
        http2
            .enable_push(false)
            .initial_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        let (stream, driver) = gathered(stream);
        let opened = http2.handshake(stream).await;
        let (requests, mut connection) = opened.map_err(|error| chain(&error))?;
        let pings = connection.ping_pong();
        // How it ended, the calls under way are told.
        let underway = Underway::default();
        let others = underway.clone();
        let driven = driver.drive(connection, move || others.count() > 1);
        let driving = tokio::spawn(driven.map(drop));
        let owed = Underway::default();
        let (pause, patience) = (endpoint.keepalive_time, endpoint.keepalive_timeout);
        // As with etcdctl, a pause of 0 is for ever.
        if let Some(pings) = pings.filter(|_| !pause.is_zero()) {
            tokio::spawn(keep_alive(driving, pings, owed.clone(), pause, patience));
        }
        Ok(Self {
            requests,
            underway,
            owed,
            origin: endpoint.uri().clone(),
            login,
        })
    }

    /// Where a path is on the other side.
    pub fn uri(&self, path: PathAndQuery) -> Result<Uri, Status> {
        let mut parts = self.origin.clone().into_parts();
        parts.path_and_query = Some(path);
        Uri::from_parts(parts).map_err(|error| Status::internal(error.to_string()))
    }

    /// Makes a call with one message, once there is room for it.
    pub async fn ask(&mut self, head: Request<()>, message: Bytes) -> Result<Waiting, Status> {
        future::poll_fn(|cx| self.requests.poll_ready(cx)).await?;
        let (answer, mut stream) = self.begin(head)?;
        stream.send_data(message, true)?;
        Ok(self.waiting(answer))
    }

    /// Begins a call, with the token of the latest login.
    fn begin(
        &mut self,
        mut head: Request<()>,
    ) -> Result<(ResponseFuture, SendStream<Bytes>), h2::Error> {
        if let Some(login) = &self.login {
            let token = HeaderValue::clone(&login.token.load());
            head.headers_mut().insert(TOKEN, token);
        }
        self.requests.send_request(head, false)
    }

    fn waiting(&self, answer: ResponseFuture) -> Waiting {
        Waiting {
            answer,
            _call: self.underway.begin(),
            owed: Some(self.owed.begin()),
            login: self.login.clone(),
        }
    }

    fn send(&mut self, request: Request<Body>) -> Result<ResponseFuture, Status> {
        let (mut head, body) = request.into_parts();
        if let Some(path) = head.uri.path_and_query() {
            head.uri = self.uri(path.clone())?;
        }
        let head = Request::from_parts(head, ());
        let (answer, stream) = self.begin(head)?;
        // A single message is there at once.
        let mut upload = Box::pin(upload(body, stream));
        match upload.as_mut().now_or_never() {
            Some(sent) => sent?,
            None => drop(tokio::spawn(upload)),
        }
        Ok(answer)
    }
}

/// Ends a connection when its server owes answers and does not even answer a ping: who waits for them is told
/// then. Who is owed nothing does not ping, for which an etcd would hang up.
async fn keep_alive(
    driving: JoinHandle<()>,
    mut pings: PingPong,
    owed: Underway,
    pause: Duration,
    patience: Duration,
) {
    while !driving.is_finished() {
        sleep(pause).await;
        if owed.count() > 0 {
            let answered = timeout(patience, pings.ping(Ping::opaque())).await;
            if !matches!(answered, Ok(Ok(_))) {
                return driving.abort();
            }
        }
    }
}

/// Sends a body. The last piece closes the stream, if it is known to be the last by then.
async fn upload(mut body: Body, mut stream: SendStream<Bytes>) -> Result<(), Status> {
    let mut piece = next(&mut body).await?;
    while let Some(data) = piece {
        let ahead = next(&mut body).now_or_never();
        let is_last = matches!(ahead, Some(Ok(None)));
        stream.send_data(data, is_last)?;
        if is_last {
            return Ok(());
        }
        piece = match ahead {
            Some(ahead) => ahead?,
            None => next(&mut body).await?,
        };
    }
    Ok(stream.send_data(Bytes::new(), true)?)
}

async fn next(body: &mut Body) -> Result<Option<Bytes>, Status> {
    let frame = future::poll_fn(|cx| Pin::new(&mut *body).poll_frame(cx)).await;
    Ok(frame.transpose()?.and_then(|frame| frame.into_data().ok()))
}

/// A call whose answer has not begun.
pub struct Waiting {
    answer: ResponseFuture,
    _call: Call,
    /// Goes along with the answer.
    owed: Option<Call>,
    login: Option<Arc<Login>>,
}

impl Future for Waiting {
    type Output = Result<Response<Answer>, Status>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let answer = ready!(self.answer.poll_unpin(cx))?;
        if let Some(login) = &self.login
            && let Some(code) = answer.headers().get(Status::GRPC_STATUS)
            && Code::from_bytes(code.as_bytes()) == Code::Unauthenticated
        {
            login.refused.notify_one();
        }
        let owed = self.owed.take();
        Poll::Ready(Ok(answer.map(|body| Answer(body, owed))))
    }
}

impl Service<Request<Body>> for Wire {
    type Response = Response<Answer>;
    type Error = Status;
    type Future = Either<Waiting, Ready<Result<Self::Response, Status>>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Status>> {
        self.requests.poll_ready(cx).map_err(Status::from)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match self.send(request) {
            Ok(answer) => self.waiting(answer).left_future(),
            Err(status) => future::err(status).right_future(),
        }
    }
}

/// The body of an answer, which is owed as long as this is there. What was read of it makes room for more.
pub struct Answer(pub RecvStream, pub Option<Call>);

impl http_body::Body for Answer {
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
    async fn the_connections_of_all_threads_take_turns_at_the_endpoints() {
        let first = TcpListener::bind("127.0.0.1:0").unwrap();
        let second = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [first.local_addr(), second.local_addr()].map(|it| it.unwrap().to_string());
        let flags = Flags::parse_from(["test", "--endpoints", &addresses.join(",")]);
        let dialer = Arc::new(Dialer::new(&flags.client).unwrap());
        // What the second of two threads opens.
        let opened = Connection::open_many(&dialer, dialer.endpoints(), 1..2).await;
        assert_eq!(opened.unwrap().len(), 1);
        let accepted = timeout(Duration::from_secs(10), second.accept()).await;
        accepted.unwrap().unwrap();
    }

    #[tokio::test]
    async fn who_waits_for_a_frozen_server_is_told() {
        // The system takes connections, and nobody ever reads them.
        let frozen = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = frozen.local_addr().unwrap().to_string();
        let pings = ["--keepalive-time=1ms", "--keepalive-timeout=1ms"];
        let flags = ["test", "--endpoints", &address].into_iter().chain(pings);
        let endpoints = Flags::parse_from(flags).client.endpoints().unwrap();
        let wire = Wire::open(&endpoints[0], None).await.unwrap();
        let mut kv = Kv::new(wire).unwrap();
        let answer = timeout(Duration::from_secs(10), kv.put(PutRequest::default()));
        assert!(answer.await.unwrap().is_err());
    }
}
