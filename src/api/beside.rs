//! Serves another API beside etcd's, on the same ports. A shard node does this with its data plane.

use super::grpc::call_metrics::{CountedResponseBody, count_response};
use super::metrics::MetricsSource;
use crate::net::origin::Origin;
use crate::net::transport::ConnectionService;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use futures_util::future::{BoxFuture, Either};
use futures_util::{FutureExt, TryFutureExt};
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};

/// The response of a [`SideApi`].
pub(crate) type ResponseFuture = BoxFuture<'static, Result<Response<Body>, Infallible>>;

/// An API that shares the client and HTTP ports with etcd's.
pub(crate) trait SideApi: Send + Sync {
    /// Returns whether requests to `path` belong to this API.
    fn owns(&self, path: &str) -> bool;

    /// Serves a request that belongs to this API.
    fn respond(&self, request: Request<Body>) -> ResponseFuture;

    /// Starts such a request on the connection's task, or hands it back if it cannot run there.
    fn start_inline(
        &self,
        request: Request<RequestBody>,
        origin: &Origin,
    ) -> Either<BoxFuture<'static, Response<UnaryBody>>, Request<RequestBody>>;

    /// Returns what this API adds to the server's metrics page.
    fn metrics(&self) -> Arc<dyn MetricsSource>;
}

/// Passes each request to the side API if it belongs there, or else to `etcd`.
#[derive(Clone)]
pub(super) struct Beside<S> {
    etcd: S,
    side_api: Option<Arc<dyn SideApi>>,
}

impl<S> Beside<S> {
    pub(super) fn new(etcd: S, side_api: Option<Arc<dyn SideApi>>) -> Self {
        Self { etcd, side_api }
    }
}

impl<S: ConnectionService<Body = CountedResponseBody>> Service<Request<Body>> for Beside<S> {
    type Response = Response<CountedResponseBody>;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<'static, Result<Self::Response, Infallible>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match &self.side_api {
            Some(api) if api.owns(request.uri().path()) => {
                let response_future = api.respond(request);
                Either::Right(
                    response_future
                        .map_ok(|response| count_response(response, None))
                        .boxed(),
                )
            }
            _ => Either::Left(self.etcd.call(request)),
        }
    }
}

impl<S: ConnectionService<Body = CountedResponseBody>> ConnectionService for Beside<S> {
    type Body = CountedResponseBody;

    /// In the result, `Left` is a call that has started and `Right` a request that is handed back.
    /// The inner `Either` only joins the future types of the two services.
    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<S>,
        Request<RequestBody>,
    > {
        match &self.side_api {
            Some(api) if api.owns(request.uri().path()) => {
                match api.start_inline(request, origin) {
                    Either::Left(response_future) => Either::Left(Either::Left(response_future)),
                    Either::Right(request) => Either::Right(request),
                }
            }
            _ => match self.etcd.try_inline(request, origin) {
                Either::Left(response_future) => Either::Left(Either::Right(response_future)),
                Either::Right(request) => Either::Right(request),
            },
        }
    }
}
