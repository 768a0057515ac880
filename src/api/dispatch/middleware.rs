//! Checks and error translation that apply to every gRPC call.
//!
//! A server can have several instances: its own, and one for each tenant. A connection is bound to
//! an instance once `Tenancy` can name that instance without waiting. A call takes one of four
//! paths:
//!
//! - `try_inline` is the fast path for a unary KV call on a bound connection.
//! - `dispatch` serves any other call on a bound connection.
//! - `dispatch_unbound` first opens the connection's instance, which may take a while.
//! - `dispatch_by_token` serves another server that wants to forward writes.
//!
//! The last two go on to `dispatch`. So every call that reaches a service has passed
//! `Tenant::check`.

use super::delay::FailureDelay;
use super::router::Services;
use crate::api::grpc::call_metrics::{
    Call, Calls, CountedRequestBody, CountedResponseBody, UNKNOWN,
};
use crate::api::grpc::conventions::{CLIENT_API_VERSION, requires_leader, to_etcd_status};
use crate::api::grpc::outage::{self, CallFacts, Outage, OutageTimer};
use crate::api::grpc::unary::Method;
use crate::api::grpc::{call_metrics, unary};
use crate::api::probes;
use crate::api::tenant::Tenancy;
use crate::error::Error;
use crate::mvcc::Instance;
use crate::net::origin::Origin;
use crate::net::transport::ConnectionService;
use crate::net::transport::framing::is_grpc;
use crate::net::transport::protocol::Rejection;
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::peer::forward;
use crate::store::Leadership;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Either, Join, Map, Ready, join, ready};
use parking_lot::RwLock;
use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use tokio::sync::watch;
use tokio::time::timeout;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::ORIGIN;
use tonic::codegen::http::{HeaderMap, Request, Response, StatusCode, Version};
use tonic::{Code, Status};

/// The methods that a learner serves. Ranges must also be serializable, which `etcd/kv.rs` checks
/// after decoding.
const SERVED_BY_LEARNERS: [&str; 6] = [
    "/etcdserverpb.KV/Range",
    "/etcdserverpb.Maintenance/Status",
    "/etcdserverpb.Maintenance/Snapshot",
    "/kvtool.admin.v1.Clients/ListClients",
    "/kvtool.admin.v1.Selection/GetSelection",
    "/kvtool.admin.v1.Standby/GetStandby",
];

type ResponseResult<B = Body> = Result<Response<B>, Infallible>;
/// A pending service response, paired with the call that it completes.
type Served<F> = Map<
    Join<F, Ready<Option<Call>>>,
    fn((ResponseResult, Option<Call>)) -> ResponseResult<CountedResponseBody>,
>;
/// A pending response or an immediate rejection.
type ResponseFuture = Either<
    Ready<ResponseResult<CountedResponseBody>>,
    Served<<Services as Service<Request<CountedRequestBody>>>::Future>,
>;

/// Builds the services of an instance.
pub type ServiceFactory = Box<dyn Fn(&Instance) -> Services + Send + Sync>;

/// Routes each call to the services of its connection's instance. It applies etcd's metadata checks
/// before the call and converts transport errors to etcd's afterwards.
#[derive(Clone)]
pub struct Middleware {
    shared: Arc<Shared>,
    /// The tenant of the previous call on this connection.
    last: Option<Arc<Tenant>>,
}

struct Shared {
    tenancy: Arc<dyn Tenancy>,
    calls: Arc<Calls>,
    factory: ServiceFactory,
    /// The services built so far.
    tenants: RwLock<HashMap<ServicesKey, Arc<Tenant>>>,
    outage_timer: OutageTimer,
}

/// Identifies a set of services. Each open of an instance has one set for the tenant's clients and
/// one for operators.
#[derive(PartialEq, Eq, Hash)]
struct ServicesKey {
    open_id: u128,
    is_for_operators: bool,
}

fn services_key(instance: &Instance) -> ServicesKey {
    ServicesKey {
        open_id: instance.open_id(),
        is_for_operators: instance.is_for_operators(),
    }
}

/// An instance and its services. Here the server's own instance counts as a tenant too.
struct Tenant {
    services: Services,
    instance: Instance,
}

impl Middleware {
    /// Creates middleware that selects instances through `tenancy` and counts calls in `calls`.
    pub fn new(tenancy: Arc<dyn Tenancy>, calls: Arc<Calls>, factory: ServiceFactory) -> Self {
        let closed = tenancy.closed();
        let shared = Arc::new(Shared {
            tenancy,
            calls,
            factory,
            tenants: RwLock::default(),
            outage_timer: OutageTimer::default(),
        });
        crate::runtime::task::spawn(forget_closed(Arc::downgrade(&shared), closed));
        Self { shared, last: None }
    }

    /// Returns the instance of a connection, opening it if necessary.
    ///
    /// # Errors
    ///
    /// Fails if the connection maps to no instance or the instance cannot be opened.
    pub async fn instance(&self, origin: &Origin) -> Result<Instance, Error> {
        match self.shared.tenancy.instance(origin)? {
            Some(instance) => Ok(instance),
            None => self.shared.tenancy.enter(origin).await,
        }
    }

    /// Returns the services of `instance`, and keeps them in `self.last` for the next call.
    fn select_tenant(&mut self, instance: Instance) -> Arc<Tenant> {
        let key = services_key(&instance);
        match &self.last {
            Some(last) if services_key(&last.instance) == key => last.clone(),
            _ => self
                .last
                .insert(self.shared.get_or_build_tenant(instance))
                .clone(),
        }
    }

    /// Makes `self.last` the tenant that the connection is bound to. Returns false, and leaves
    /// `self.last` as it is, if the connection is not bound to an instance.
    fn select_bound_tenant(&mut self, origin: &Origin) -> bool {
        let tenancy = &self.shared.tenancy;
        if let Some(last) = &self.last
            && tenancy.stays(origin, &last.instance)
        {
            return true;
        }

        let Ok(Some(instance)) = tenancy.instance(origin) else {
            return false;
        };
        self.select_tenant(instance);
        true
    }

    /// Passes another server's request to the open instance whose secret token it has.
    async fn dispatch_by_token(
        mut self,
        request: Request<Body>,
    ) -> ResponseResult<CountedResponseBody> {
        let tenancy = &self.shared.tenancy;
        let token = forward::token(request.headers());
        let mut open = tenancy.open_instances().await;
        open.extend(tenancy.of_operators());
        let has_token = |instance: &Instance| Some(instance.open_id()) == token;
        let Some(instance) = open.into_iter().find(has_token) else {
            let mut refusal = Response::new(Body::empty());
            *refusal.status_mut() = StatusCode::PRECONDITION_FAILED;
            return Ok(call_metrics::count_response(refusal, None));
        };

        self.dispatch(Ok(instance), request).await
    }

    /// Dispatches a call on a connection that is not bound to an instance yet.
    async fn dispatch_unbound(
        mut self,
        origin: Arc<Origin>,
        request: Request<Body>,
    ) -> ResponseResult<CountedResponseBody> {
        let call = CallFacts::of(request.uri().path(), request.headers());
        let own_instance = self.shared.tenancy.of_operators();
        let timer = &self.shared.outage_timer;
        let delay = own_instance.and_then(|own| FailureDelay::start(&own, timer, || call));

        let instance = self.shared.enter(&origin, call).await;
        let response = self.dispatch(instance, request);
        match delay {
            Some(delay) => delay.apply(response).await,
            None => response.await,
        }
    }

    /// Checks a call and passes it to the services of `instance`.
    fn dispatch(
        &mut self,
        instance: Result<Instance, Error>,
        request: Request<Body>,
    ) -> ResponseFuture {
        let path = request.uri().path();
        let origin = request.extensions().get::<Arc<Origin>>();
        let mut call = self.shared.calls.begin_from(origin, &request);
        if let Some(call) = &mut call {
            call.keep_request_start();
        }

        let checked = instance.and_then(|instance| {
            let tenant = self.select_tenant(instance);
            // `call` is `None` for plain HTTP and for unknown methods.
            tenant.check(call.as_ref(), path, request.headers())?;
            if call.is_some() && is_from_web_page(&request) {
                return Err(Error::PermissionDenied);
            }
            Ok(tenant)
        });

        match checked {
            Err(error) => {
                let refusal = if call.is_some() || is_grpc(request.headers()) {
                    Status::from(error).into_http()
                } else {
                    probes::refusal(error).map(Body::new)
                };
                Either::Left(ready(Ok(call_metrics::count_response(refusal, call))))
            }
            Ok(_) if call.is_some() && !is_grpc(request.headers()) => {
                let refusal = Rejection::content_type(request.headers()).into_http();
                Either::Left(ready(Ok(call_metrics::count_response(refusal, call))))
            }
            Ok(tenant) => {
                let mut services = tenant.services.clone();
                let response = services.call(call_metrics::received(request, call.as_ref()));
                Either::Right(join(response, ready(call)).map(finish_response))
            }
        }
    }
}

impl Shared {
    /// Opens the instance of a connection for its call.
    ///
    /// The outage rule needs an instance to tell whether the server can serve, and the connection
    /// has none yet. So the rule is applied to the server's own instance: before opening, and again
    /// after a transient failure, so that the client gets an error after which it retries.
    async fn enter(&self, origin: &Origin, call: CallFacts) -> Result<Instance, Error> {
        let Some(own_instance) = self.tenancy.of_operators() else {
            return self.tenancy.enter(origin).await;
        };
        outage::check(&own_instance, || call)?;

        match self.enter_or_wait_for_leader(origin, call).await {
            Err(error) if error.is_transient() => match outage::decide_for(&own_instance, call) {
                Some(decision) => Err(decision.error(error)),
                None => Err(error),
            },
            entered => entered,
        }
    }

    /// Opens the instance of a connection, and waits for a leader if the call needs one.
    ///
    /// An operator who selects a tenant while no leader is known gets only this member's local copy
    /// of it, on which most calls are refused. An ordinary election would then fail those calls. So
    /// if the copy would refuse the call, this waits for a leader, up to the request timeout, and
    /// opens the tenant again.
    async fn enter_or_wait_for_leader(
        &self,
        origin: &Origin,
        call: CallFacts,
    ) -> Result<Instance, Error> {
        let instance = self.tenancy.enter(origin).await?;
        let is_copy_of_tenant = instance.is_leaderless() && instance.is_tenant();
        if !is_copy_of_tenant || outage::check(&instance, || call).is_ok() {
            return Ok(instance);
        }

        let mut leadership = instance.leadership();
        let elected = leadership.wait_for(Leadership::is_known).map(drop);
        match timeout(instance.options().request_timeout, elected).await {
            Ok(()) => self.tenancy.enter(origin).await,
            // No leader was elected in time, so the call has to make do with the copy.
            Err(_) => Ok(instance),
        }
    }

    /// Returns the services of `instance`, building them on first use.
    fn get_or_build_tenant(&self, instance: Instance) -> Arc<Tenant> {
        let key = services_key(&instance);
        if let Some(tenant) = self.tenants.read().get(&key) {
            return tenant.clone();
        }

        let services = (self.factory)(&instance);
        let built = Arc::new(Tenant { services, instance });

        let mut tenants = self.tenants.write();
        // The instance may have closed while its services were built, and `forget_closed` may
        // already have run for it. An entry added now could keep the instance in memory for good.
        if built.instance.is_closed() {
            return built;
        }
        tenants.entry(key).or_insert(built).clone()
    }
}

/// Drops closed instances. While a reference remains, the server stays a candidate in the
/// instance's election and its cache uses memory.
async fn forget_closed(shared: Weak<Shared>, mut closed: watch::Receiver<()>) {
    while closed.changed().await.is_ok()
        && let Some(shared) = shared.upgrade()
    {
        let mut tenants = shared.tenants.write();
        tenants.retain(|_, tenant| !tenant.instance.is_closed());
    }
}

impl Tenant {
    /// Rejects a call that is not allowed on this instance.
    fn check(&self, call: Option<&Call>, path: &str, metadata: &HeaderMap) -> Result<(), Error> {
        check_learner(path, call.is_some() && self.instance.is_learner())?;
        let version = client_version(metadata)?;
        if let Some(call) = call {
            call.identify(version);
        }
        // During an outage, a call that requires a leader can fail both of the next checks. The
        // outage goes first, because etcd's clients resume a watch after its error.
        outage::check(&self.instance, || CallFacts::of(path, metadata))?;
        check_leader(metadata, || *self.instance.leadership().borrow())
    }
}

impl ConnectionService for Middleware {
    type Body = CountedResponseBody;

    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<>,
        Request<RequestBody>,
    > {
        // Leave all other cases to the general path, which can wait and report errors.
        if origin.select(request.headers()).is_err() || !self.select_bound_tenant(origin) {
            return Either::Right(request);
        }

        let Some(tenant) = &self.last else {
            return Either::Right(request);
        };
        if Outage::of(&tenant.instance).is_some() {
            return Either::Right(request);
        }
        let (Some(method), Some(keys)) = (Method::of(&request), tenant.services.keys()) else {
            return Either::Right(request);
        };

        let path = request.uri().path();
        let call = self.shared.calls.begin_from(Some(origin), &request);
        Either::Left(match tenant.check(call.as_ref(), path, request.headers()) {
            Err(error) => Either::Left(ready(unary::refusal(error.into(), call))),
            Ok(()) => Either::Right(keys.handle(method, request, origin.clone(), call)),
        })
    }
}

/// Rejects a gRPC call that a learner does not serve.
fn check_learner(path: &str, is_learner: bool) -> Result<(), Error> {
    if is_learner && !SERVED_BY_LEARNERS.contains(&path) {
        return Err(Error::NotSupportedForLearner);
    }
    Ok(())
}

/// Returns whether a web page is calling a gRPC method directly.
///
/// Browsers let a page send non-gRPC content types to any origin, and the services would execute
/// them. With DNS rebinding a page can also send the gRPC content type, but only over HTTP/1.
fn is_from_web_page<B>(request: &Request<B>) -> bool {
    let headers = request.headers();
    let is_grpc = request.version() == Version::HTTP_2 && is_grpc(headers);
    !is_grpc && headers.contains_key(ORIGIN)
}

/// Returns the client's API version.
fn client_version(metadata: &HeaderMap) -> Result<&str, Error> {
    let version = metadata.get(&CLIENT_API_VERSION);
    let version = version.map_or(UNKNOWN.as_bytes(), |version| version.as_bytes());
    std::str::from_utf8(version).map_err(|_| Error::InvalidClientApiVersion)
}

/// Rejects a call that requires a leader if none is known.
fn check_leader(
    metadata: &HeaderMap,
    leadership: impl FnOnce() -> Leadership,
) -> Result<(), Error> {
    if requires_leader(metadata) && !leadership().is_known() {
        return Err(Error::NoLeader);
    }
    Ok(())
}

impl Service<Request<Body>> for Middleware {
    type Response = Response<CountedResponseBody>;
    type Error = Infallible;
    type Future = Either<ResponseFuture, BoxFuture<'static, ResponseResult<CountedResponseBody>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // Routes are always ready.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        // The transport attaches an origin to every request.
        let origin = request.extensions().get::<Arc<Origin>>();
        let binding = origin.ok_or(Error::Stopped).and_then(|origin| {
            origin.select(request.headers())?;
            let instance = self.shared.tenancy.instance(origin)?;
            Ok((instance, origin.clone()))
        });

        match binding {
            Ok((Some(instance), _)) => {
                let call = || CallFacts::of(request.uri().path(), request.headers());
                let delay = FailureDelay::start(&instance, &self.shared.outage_timer, call);
                let response = self.dispatch(Ok(instance), request);
                match delay {
                    Some(delay) => Either::Right(delay.apply(response).boxed()),
                    None => Either::Left(response),
                }
            }
            Err(error) => Either::Left(self.dispatch(Err(error), request)),
            // Another server is looking for the leader. Its certificate does not identify a tenant.
            Ok((None, _)) if request.uri().path() == forward::PATH => {
                Either::Right(self.clone().dispatch_by_token(request).boxed())
            }
            // The connection is not bound to an instance yet, and opening one may have to wait.
            Ok((None, origin)) => {
                Either::Right(self.clone().dispatch_unbound(origin, request).boxed())
            }
        }
    }
}

/// Gives a service's response etcd's status, and counts it for its call.
fn finish_response(
    (response, call): (ResponseResult, Option<Call>),
) -> ResponseResult<CountedResponseBody> {
    response.map(|response| call_metrics::count_response(rewrite_status(response), call))
}

/// Rewrites the status of a trailers-only error response to match etcd.
fn rewrite_status(response: Response<Body>) -> Response<Body> {
    let code = response.headers().get(Status::GRPC_STATUS);
    // Only these codes carry messages generated by tonic or the transport; see `to_etcd_status`.
    let candidates = [Code::OutOfRange, Code::Unimplemented, Code::Aborted];
    if !code.is_some_and(|code| candidates.contains(&Code::from_bytes(code.as_bytes()))) {
        return response;
    }

    match Status::from_header_map(response.headers()) {
        Some(status) => to_etcd_status(status).into_http(),
        None => response,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
