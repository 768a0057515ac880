//! Serves HTTP/2 and HTTP/1.1 connections for all services.
//!
//! This replaces tonic's server, which cannot upgrade a connection to a WebSocket, boxes every
//! call, and clones the service twice per call.
//!
//! `Transport::serve` gives each connection a task, which detects the HTTP version from the first
//! bytes. hyper serves HTTP/1.1. The module `http2` serves HTTP/2, and lets short calls run
//! *inline*, on the connection's task, so that they need no task of their own.

pub mod acceptor;
pub(crate) mod authority;
pub(crate) mod budget;
pub(crate) mod connection_limit;
pub mod dialer;
mod drain;
pub(crate) mod framing;
mod half_close;
mod hooked;
pub(crate) mod http2;
pub mod listener;
pub(crate) mod progress;
pub(crate) mod protocol;
pub(crate) mod request_body;
pub(crate) mod resolve;
mod response_writer;
mod stall_guard;
pub(crate) mod unary_body;
pub(crate) mod watchdog;
pub(crate) mod write_buffer;

use super::limits::Limits;
use super::origin::Origin;
use crate::memory::{Account, Memory};
use budget::ConnectionBudget;
use bytes::Bytes;
use framing::is_grpc;
use futures_util::future::{Either, Ready};
use futures_util::{FutureExt, Stream, StreamExt};
use half_close::HalfClose;
use http2::Dispatch;
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use listener::{Connection, OPENING_TIMEOUT};
use request_body::RequestBody;
use stall_guard::StallGuard;
use std::convert::Infallible;
use std::future::pending;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Service, StdError};
use tonic::service::Routes;
use unary_body::UnaryBody;

/// Idle timeout of an HTTP/1.1 connection between requests and while reading later headers. It is
/// longer than clients keep pooled connections.
const IDLE_MAX: Duration = Duration::from_secs(300);

/// A service that handles the requests of connections. It must always be ready.
pub(crate) trait ConnectionService:
    Service<
        Request<Body>,
        Response = Response<Self::Body>,
        Error = Infallible,
        Future: Send + 'static,
    > + Clone
    + Send
    + 'static
{
    /// The response body type.
    type Body: http_body::Body<Data = Bytes, Error: Into<StdError>>
        + Default
        + Send
        + Unpin
        + 'static;

    /// Starts a call that can run inline on the connection task, or returns the request if it
    /// cannot.
    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<Self>,
        Request<RequestBody>,
    >;
}

impl ConnectionService for Routes {
    type Body = Body;

    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        _: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<>,
        Request<RequestBody>,
    > {
        Either::<Ready<_>, _>::Right(request)
    }
}

/// Serves connections with the given limits.
pub struct Transport {
    limits: Limits,
    memory: Arc<Memory>,
}

impl Transport {
    /// Creates a transport with `limits`.
    pub fn new(limits: &Limits) -> Self {
        Self::within(limits, &Memory::unlimited())
    }

    /// Creates a transport whose connections count against `memory`.
    pub(crate) fn within(limits: &Limits, memory: &Arc<Memory>) -> Self {
        Self {
            limits: *limits,
            memory: memory.clone(),
        }
    }

    /// Serves connections until the stream ends or `stopped` completes. Open connections then
    /// refuse new calls, and this waits for them to finish.
    pub(crate) async fn serve(
        self,
        service: impl ConnectionService,
        connections: impl Stream<Item = Connection>,
        stopped: impl Future<Output = ()>,
    ) {
        let (stop, stopping) = watch::channel(false);
        {
            // Drop the stream before waiting for in-flight calls, so that the ports stop accepting
            // immediately.
            let mut connections = pin!(connections.take_until(stopped));
            while let Some(connection) = connections.next().await {
                let service = service.clone();
                let limits = self.limits;
                let memory = self.memory.clone();
                let mut stopping = stopping.clone();
                crate::runtime::task::spawn(async move {
                    if let Err(error) =
                        serve_connection(connection, service, &limits, &memory, &mut stopping).await
                    {
                        tracing::debug!(error, "connection failed");
                    }
                });
            }
        }

        // Each connection's task holds a receiver, so the channel closes when the last one ends.
        drop(stopping);
        stop.send_replace(true);
        stop.closed().await;
    }
}

/// Detects the HTTP version of a connection and serves it.
async fn serve_connection(
    mut connection: Connection,
    mut service: impl ConnectionService,
    limits: &Limits,
    memory: &Arc<Memory>,
    stopping: &mut watch::Receiver<bool>,
) -> Result<(), StdError> {
    let origin = Arc::new(connection.origin().clone());
    let detect_version = tokio::time::timeout(OPENING_TIMEOUT, connection.begins_with_http2());
    let is_http2 = tokio::select! {
        is_http2 = detect_version => is_http2??,
        _ = stopping.wait_for(|stopping| *stopping) => return Ok(()),
    };

    let budget = ConnectionBudget::new(limits, memory, origin.peer);
    let account = budget.account.clone();
    if is_http2 {
        let calls = move |request: Request<RequestBody>| match service.try_inline(request, &origin)
        {
            Either::Left(response_future) => Dispatch::Short(response_future),
            Either::Right(request) if is_grpc(request.headers()) => {
                let response_future = call_service(&mut service, &origin, &account, request);
                Dispatch::Long(Either::Left(response_future))
            }
            Either::Right(request) => {
                // Outside gRPC, the part of the body that the service leaves unread is drained
                // before the response is sent.
                let (head, body) = request.into_parts();
                let (body, unread_body) = drain::lend(body);
                let request = Request::from_parts(head, body);
                let response_future = call_service(&mut service, &origin, &account, request);
                Dispatch::Long(Either::Right(Box::pin(async move {
                    let response = response_future.await;
                    unread_body.drain(drain::HTTP2_BYTES_MAX).await;
                    response
                })))
            }
        };
        let stopping = stopping.wait_for(|stopping| *stopping);
        let meter = connection.hooks.meter;
        return Ok(http2::serve(connection, meter, limits, budget, calls, stopping).await?);
    }

    let (connection, running) = HalfClose::wrap(StallGuard::wrap(connection, memory, origin.peer));
    let request_arrived = Arc::new(Notify::new());
    let notifier = request_arrived.clone();
    let calls = service_fn(move |request: Request<Incoming>| {
        notifier.notify_one();
        respond_http1(&service, &origin, &account, &running, request)
    });

    let mut builder = http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_MAX);
    let serving = builder.serve_connection(TokioIo::new(connection), calls);
    let mut serving = pin!(serving.with_upgrades());

    // hyper's timeout for headers is the long `IDLE_MAX`, which suits a pooled connection between
    // requests. A connection that never sends a whole request is closed sooner, by this timeout.
    let first_request = tokio::time::timeout(OPENING_TIMEOUT, request_arrived.notified());
    let first_request_timed_out = async {
        if first_request.await.is_ok() {
            pending().await
        }
    };
    tokio::select! {
        biased;
        served = serving.as_mut() => return Ok(served?),
        () = first_request_timed_out => return Ok(()),
        _ = stopping.wait_for(|stopping| *stopping) => serving.as_mut().graceful_shutdown(),
    }
    Ok(serving.await?)
}

/// Starts an HTTP/1.1 request, and returns the future of its response. If the rest of the request
/// body cannot be drained, the response closes the connection.
fn respond_http1<S: ConnectionService>(
    service: &S,
    origin: &Arc<Origin>,
    account: &Arc<Account>,
    running: &Weak<()>,
    request: Request<Incoming>,
) -> impl Future<Output = Result<Response<S::Body>, Infallible>> + use<S> {
    let running = half_close::begin(running, budget::is_long(request.uri().path()));
    let (head, body) = request.into_parts();
    let (body, unread_body) = drain::lend(body);
    let request = Request::from_parts(head, body);
    let call = protocol::check(&request).map(|deadline| {
        deadline.limit(call_service(&mut service.clone(), origin, account, request))
    });

    async move {
        let mut response = match call {
            Ok(response_future) => response_future.await.unwrap_or_else(Status::into_http),
            Err(rejection) => rejection.into_http(),
        };
        if !unread_body.drain(drain::HTTP1_BYTES_MAX).await {
            let close = HeaderValue::from_static("close");
            response.headers_mut().insert(CONNECTION, close);
        }
        drop(running);
        Ok(response)
    }
}

/// Calls the service with a request that carries the properties of its connection.
fn call_service<S: ConnectionService, B>(
    service: &mut S,
    origin: &Arc<Origin>,
    account: &Arc<Account>,
    request: Request<B>,
) -> impl Future<Output = Response<S::Body>> + use<S, B>
where
    B: http_body::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    let mut request = request.map(Body::new);
    request.extensions_mut().insert(origin.clone());
    request.extensions_mut().insert(account.clone());
    service.call(request).map(|Ok(response)| response)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::acceptor::Acceptor;
    use super::listener::Listener;
    use super::*;
    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpStream;

    /// Silent connections would otherwise use up all connection permits.
    #[tokio::test(start_paused = true)]
    async fn connection_without_request_is_closed() {
        let limits = Limits {
            max_request_bytes: 0,
            max_concurrent_streams: 1,
            max_connections: 1,
            keepalive_interval: None,
            keepalive_timeout: IDLE_MAX,
        };
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let address = listener.address().unwrap();
        let mut connections = Acceptor::new(vec![listener]).connections(limits.max_connections);
        let (_stop, mut stopping) = watch::channel(false);
        for said in ["", "GET /livez"] {
            let mut client = TcpStream::connect(address).await.unwrap();
            client.write_all(said.as_bytes()).await.unwrap();
            let connection = connections.next().await.unwrap();
            let (routes, memory) = (Routes::default(), Memory::unlimited());
            let speaking = serve_connection(connection, routes, &limits, &memory, &mut stopping);
            let spoken = tokio::time::timeout(IDLE_MAX / 2, speaking).await;
            assert!(spoken.is_ok(), "{said:?}");
        }
    }
}
