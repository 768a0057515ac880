//! The APIs of the sharded service, for gateways and shard nodes alike.
//!
//! - `data`, `ranges` and `rest`: the data plane over gRPC and over plain HTTP.
//! - `control` and `jobs`: the control plane, and its snapshots and restores.
//! - `access`: identifies callers by token or certificate.
//! - `metrics`: counts requests, and reports the health of the service.
//! - `service_id`: rejects calls that are meant for another sharded service.
//! - `wire`: conversions to and from protobuf messages.
//!
//! [`ShardApi`] checks the caller's role before it routes a request, so no handler has to.

pub(crate) mod access;
mod control;
mod data;
mod jobs;
pub(crate) mod metrics;
mod ranges;
mod rest;
mod service_id;
pub(crate) mod wire;

use crate::api::beside::{ResponseFuture, SideApi};
use crate::api::gateway::Allowed;
use crate::api::grpc::health::Health;
use crate::api::metrics::MetricsSource;
use crate::mvcc::TenantLimits;
use crate::mvcc::tenant::rate_limit::Rates;
use crate::net::origin::Origin;
use crate::net::shutdown::Stopping;
use crate::net::transport::ConnectionService;
use crate::net::transport::framing::is_grpc;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::pb::health::health_server::HealthServer;
use crate::pb::kvtool::data::v1::conditional_server::{self, ConditionalServer};
use crate::pb::kvtool::data::v1::data_server::{self, DataServer};
use crate::pb::kvtool::data::v1::ranges_server::{self, RangesServer};
use crate::pb::kvtool::master::v1::master_server::{self, MasterServer};
use crate::shard::api::metrics::{ShardCall, ShardCalls};
use crate::shard::{DataPlane, Keyspace, Operator};
use access::{Access, Role};
use axum::middleware::from_fn_with_state;
use axum::response::IntoResponse;
use data::{Data, Inline, InlineMethod};
use futures_util::future::{BoxFuture, Either, ready};
use futures_util::{FutureExt, TryFutureExt};
use service_id::Precheck;
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codec::CompressionEncoding;
use tonic::codegen::Service;
use tonic::codegen::http::header::WWW_AUTHENTICATE;
use tonic::codegen::http::{HeaderMap, Method, Request, Response, StatusCode, Version};
use tonic::service::Routes;
use tonic::{Code, Status};
use tonic_reflection::server::Builder;

/// The maximum size of a request. A group accepts 1.5 MiB, and framing or JSON adds overhead.
pub(crate) const REQUEST_BYTES_MAX: usize = 4 << 20;
/// The rate limit of the control plane.
const CONTROL_CALLS_PER_SECOND: u64 = 10;
/// The path prefixes that belong to the data plane, on ports that also serve etcd's API.
const DATA_PLANE_PREFIXES: [&str; 4] = [
    data::PACKAGE_PREFIX,
    "/grpc.reflection.",
    "/v1/",
    "/openapi.json",
];
/// The descriptors of all files in `proto/`.
const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// The data plane or the control plane, as a service for listeners.
#[derive(Clone)]
pub(crate) struct ShardApi {
    routes: Routes,
    shared: Arc<Shared>,
    calls: Arc<ShardCalls>,
}

struct Shared {
    access: Access,
    plane: Plane,
}

enum Plane {
    /// The data plane, with the handler of the calls that bypass tonic, and its condition.
    Data(Inline, Precheck),
    /// The control plane, with the state of its rate limit.
    Control(Rates),
}

impl ShardApi {
    /// Returns the data plane. REST requests may name `hosts`. Streams end when `stopping` is
    /// signaled.
    pub(crate) fn data<K: Keyspace>(
        plane: DataPlane<K>,
        access: Access,
        hosts: Allowed,
        stopping: Stopping,
    ) -> Self {
        let data = Arc::new(Data::new(plane.clone(), stopping.clone()));
        let server = DataServer::from_arc(data.clone())
            .max_decoding_message_size(REQUEST_BYTES_MAX)
            .accept_compressed(CompressionEncoding::Gzip);
        let conditional = ConditionalServer::from_arc(data.clone())
            .max_decoding_message_size(REQUEST_BYTES_MAX)
            .accept_compressed(CompressionEncoding::Gzip);
        let on_ranges = RangesServer::new(ranges::Ranges(plane.clone()))
            .max_decoding_message_size(REQUEST_BYTES_MAX)
            .accept_compressed(CompressionEncoding::Gzip);
        let names = [
            data_server::SERVICE_NAME,
            conditional_server::SERVICE_NAME,
            ranges_server::SERVICE_NAME,
        ];
        let grpc = reflection(&names)
            .add_service(server)
            .add_service(conditional)
            .add_service(on_ranges)
            .add_service(HealthServer::new(Health::new(stopping)));

        let precheck = service_id::precheck(plane.router.clone());
        let check = from_fn_with_state(plane.router.clone(), service_id::check::<K>);
        let routes = grpc.into_axum_router().reset_fallback().route_layer(check);
        let calls = Arc::new(ShardCalls::new());
        let routes = routes.merge(rest::routes(plane, hosts, calls.clone()));
        Self::new(routes, access, Plane::Data(data.inline(), precheck), calls)
    }

    /// Returns the control plane. Without a `snapshot_dir`, it rejects snapshots and restores.
    pub(crate) fn control<K: Keyspace>(
        operator: Operator<K>,
        access: Access,
        snapshot_dir: Option<PathBuf>,
    ) -> Self {
        let server = MasterServer::new(control::Control::new(operator, snapshot_dir));
        let routes = reflection(&[master_server::SERVICE_NAME]).add_service(server);
        let routes = routes.into_axum_router().reset_fallback();
        let calls = Arc::new(ShardCalls::new());
        Self::new(routes, access, Plane::Control(Rates::default()), calls)
    }

    fn new(routes: axum::Router, access: Access, plane: Plane, calls: Arc<ShardCalls>) -> Self {
        Self {
            routes: Routes::from(routes.fallback(not_found)).prepare(),
            shared: Arc::new(Shared { access, plane }),
            calls,
        }
    }

    /// Returns the metrics of the requests.
    pub(crate) fn calls(&self) -> Arc<ShardCalls> {
        self.calls.clone()
    }
}

/// A shard node serves the data plane beside etcd's API. The URLs of a group in the configuration
/// thus also lead to its nodes.
impl SideApi for ShardApi {
    fn owns(&self, path: &str) -> bool {
        DATA_PLANE_PREFIXES
            .iter()
            .any(|prefix| path.starts_with(prefix))
    }

    fn respond(&self, request: Request<Body>) -> ResponseFuture {
        let origin = request.extensions().get::<Arc<Origin>>();
        let call = ShardCall::start(&request);
        let calls = self.calls();
        let origin = origin.map(|origin| &**origin);
        let response_future = match self.shared.rejection(&request, origin) {
            Some(refusal) => Either::Left(ready(Ok::<_, Infallible>(refusal))),
            None => Either::Right(self.routes.clone().call(request)),
        };
        response_future
            .inspect_ok(move |response| calls.finish(call, response))
            .boxed()
    }

    fn metrics(&self) -> Arc<dyn MetricsSource> {
        self.calls()
    }

    /// Starts a `Get` or `Put` that can bypass tonic and run on the connection's task. Any other
    /// request is handed back, to take the usual path.
    fn start_inline(
        &self,
        request: Request<RequestBody>,
        origin: &Origin,
    ) -> Either<BoxFuture<'static, Response<UnaryBody>>, Request<RequestBody>> {
        let Plane::Data(inline, precheck) = &self.shared.plane else {
            return Either::Right(request);
        };
        let Some(method) = InlineMethod::of(&request) else {
            return Either::Right(request);
        };
        // The usual path repeats these checks, and sends the rejection.
        let is_rejected = self.shared.rejection(&request, Some(origin)).is_some();
        if is_rejected || !precheck(request.headers()) {
            return Either::Right(request);
        }

        let call = ShardCall::start(&request);
        let calls = self.calls();
        let response_future = inline(method, request.into_body());
        Either::Left(
            response_future
                .inspect(move |response| calls.finish(call, response))
                .boxed(),
        )
    }
}

impl Shared {
    /// Returns the response that rejects a request, or `None` if the request may proceed. A call to
    /// the control plane counts against its rate limit here.
    fn rejection<B>(
        &self,
        request: &Request<B>,
        origin: Option<&Origin>,
    ) -> Option<Response<Body>> {
        let path = request.uri().path();
        let is_grpc_path = path.starts_with("/kvtool.") || path.starts_with("/grpc.");

        // A script on any web page can make a browser send a request to this port, but only with
        // other content types or over HTTP/1. So a gRPC path accepts nothing but real gRPC.
        let is_http2_post =
            request.method() == Method::POST && request.version() == Version::HTTP_2;
        if is_grpc_path && !(is_http2_post && is_grpc(request.headers())) {
            let problem = "this path accepts only gRPC\n";
            let response = (StatusCode::UNSUPPORTED_MEDIA_TYPE, problem).into_response();
            return Some(response.map(Body::new));
        }

        let status = self.check_caller(request, origin).err()?;

        if is_grpc_path {
            return Some(status.into_http());
        }
        let text = format!("{}\n", status.message());
        let response = if status.code() == Code::Unauthenticated {
            let challenge = [(WWW_AUTHENTICATE, "Bearer")];
            (StatusCode::UNAUTHORIZED, challenge, text).into_response()
        } else {
            (StatusCode::FORBIDDEN, text).into_response()
        };
        Some(response.map(Body::new))
    }

    /// Checks the caller's role, and counts a call to the control plane against its rate limit.
    fn check_caller<B>(&self, request: &Request<B>, origin: Option<&Origin>) -> Result<(), Status> {
        let path = request.uri().path();
        let needed = match &self.plane {
            Plane::Control(_) => Some(Role::Admin),
            Plane::Data(..) => data_role(request.method(), path),
        };
        if let Some(needed) = needed {
            self.access.check(request.headers(), origin, needed)?;
        }

        if let Plane::Control(rates) = &self.plane
            && path.starts_with("/kvtool.")
        {
            let limits = TenantLimits {
                requests_per_second: Some(CONTROL_CALLS_PER_SECOND),
                ..TenantLimits::default()
            };
            if !rates.admit(&limits, 0) {
                return Err(Status::resource_exhausted(format!(
                    "the control plane accepts {CONTROL_CALLS_PER_SECOND} calls per second: retry \
                     later"
                )));
            }
        }
        Ok(())
    }
}

/// Returns the role that a request to the data plane needs, or `None` for a health check.
fn data_role(method: &Method, path: &str) -> Option<Role> {
    let is_read = match path.strip_prefix(data::PATH_PREFIX) {
        Some(name) => matches!(name, "Get" | "Scan" | "Changes" | "Locate"),
        None if path == rest::HEALTH || path.starts_with("/grpc.health.") => return None,
        None if path == ranges::SCAN_KEYS_PATH => true,
        None => method.is_safe() || path.starts_with("/grpc.reflection."),
    };
    Some(if is_read { Role::Read } else { Role::Write })
}

/// Returns both versions of the reflection service, which list only `services`.
fn reflection(services: &[&str]) -> Routes {
    let builder = || {
        let builder = Builder::configure().register_encoded_file_descriptor_set(DESCRIPTORS);
        let names = services.iter();
        names.fold(builder, |builder, name| builder.with_service_name(*name))
    };
    match (builder().build_v1(), builder().build_v1alpha()) {
        (Ok(v1), Ok(v1alpha)) => Routes::new(v1).add_service(v1alpha),
        (Err(error), _) | (_, Err(error)) => {
            tracing::error!(%error, "cannot serve gRPC reflection");
            Routes::default()
        }
    }
}

async fn not_found(headers: HeaderMap) -> axum::response::Response {
    if is_grpc(&headers) {
        let problem = "this port belongs to a sharded service, and does not serve that API: for \
                       the etcd API, give the URL of its master or of a group in --endpoints";
        Status::unimplemented(problem).into_http()
    } else {
        StatusCode::NOT_FOUND.into_response()
    }
}

impl Service<Request<Body>> for ShardApi {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        self.respond(request)
    }
}

impl ConnectionService for ShardApi {
    type Body = Body;

    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<>,
        Request<RequestBody>,
    > {
        self.start_inline(request, origin)
    }
}
