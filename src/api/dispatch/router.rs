//! Routes calls to the services of one instance.

use crate::api::etcd::kv;
use crate::api::grpc::key_service::KeyService;
use crate::api::grpc::range_body;
use crate::api::grpc::unary::{KvHandler, Method};
use crate::net::origin::Origin;
use crate::net::transport::ConnectionService;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::pb::etcdserverpb::kv_server::{Kv, SERVICE_NAME};
use bytes::Bytes;
use futures_util::TryFutureExt;
use futures_util::future::{Either, MapOk};
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{BoxFuture, Service, StdError};
use tonic::service::Routes;

/// The services of one instance.
pub struct Services<K: Kv = kv::Kv> {
    /// The KV service, which is kept out of the routes so that its calls can be handled inline.
    keys: Option<KeyService<K>>,
    other_routes: Routes,
}

impl<K: Kv> Services<K> {
    /// Combines the KV service with the remaining routes.
    pub fn new(keys: KeyService<K>, other_routes: impl Into<Routes>) -> Self {
        Self {
            keys: Some(keys),
            ..Self::from(other_routes.into())
        }
    }

    /// Returns the KV service, if there is one.
    pub(crate) fn keys(&self) -> Option<&KeyService<K>> {
        self.keys.as_ref()
    }
}

impl<K: Kv + KvHandler> ConnectionService for Services<K> {
    type Body = Body;

    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<K>,
        Request<RequestBody>,
    > {
        match (Method::of(&request), &self.keys) {
            (Some(method), Some(keys)) => {
                Either::Left(keys.handle(method, request, origin.clone(), None))
            }
            _ => Either::Right(request),
        }
    }
}

impl<K: Kv> Clone for Services<K> {
    fn clone(&self) -> Self {
        Self {
            keys: self.keys.clone(),
            other_routes: self.other_routes.clone(),
        }
    }
}

impl<K: Kv> From<Routes> for Services<K> {
    fn from(routes: Routes) -> Self {
        Self {
            keys: None,
            other_routes: routes.prepare(),
        }
    }
}

impl<K: Kv, B> Service<Request<B>> for Services<K>
where
    B: http_body::Body<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError> + Send,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<
        MapOk<BoxFuture<Response<Body>, Infallible>, fn(Response<Body>) -> Response<Body>>,
        <Routes as Service<Request<B>>>::Future,
    >;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // All inner services are always ready.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<B>) -> Self::Future {
        match &mut self.keys {
            Some(keys) if service_name(request.uri().path()) == Some(SERVICE_NAME) => {
                request.extensions_mut().insert(range_body::Unfolds);
                Either::Left(keys.server.call(request).map_ok(range_body::unfold))
            }
            _ => Either::Right(self.other_routes.call(request)),
        }
    }
}

/// Returns the service name in a gRPC path, such as `etcdserverpb.KV` in `/etcdserverpb.KV/Range`.
fn service_name(path: &str) -> Option<&str> {
    path.strip_prefix('/')?
        .split_once('/')
        .map(|(name, _)| name)
}
