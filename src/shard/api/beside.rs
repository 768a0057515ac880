//! Serves the data plane of a shard node beside the etcd API, on the same ports. The URLs of a group
//! in the configuration thus also lead to its nodes.

use super::{ShardApi, data};
use crate::api::grpc::call_metrics::{CountedResponseBody, count_response};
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

/// The path prefixes that belong to the data plane.
const PREFIXES: [&str; 4] = [
    data::PACKAGE_PREFIX,
    "/grpc.reflection.",
    "/v1/",
    "/openapi.json",
];

/// Passes requests to the data plane, if this server has one, or else to `etcd`.
#[derive(Clone)]
pub(crate) struct Beside<S> {
    etcd: S,
    shard: Option<ShardApi>,
}

impl<S> Beside<S> {
    pub(crate) fn new(etcd: S, shard: Option<&ShardApi>) -> Self {
        let shard = shard.cloned();
        Self { etcd, shard }
    }
}

fn is_for_shard(path: &str) -> bool {
    PREFIXES.iter().any(|prefix| path.starts_with(prefix))
}

impl<S: ConnectionService<Body = CountedResponseBody>> Service<Request<Body>> for Beside<S> {
    type Response = Response<CountedResponseBody>;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<'static, Result<Self::Response, Infallible>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match &mut self.shard {
            Some(shard) if is_for_shard(request.uri().path()) => {
                let response_future = shard.call(request);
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
        match &self.shard {
            Some(shard) if request.uri().path().starts_with(data::PATH_PREFIX) => {
                match shard.start_inline(request, origin) {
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
