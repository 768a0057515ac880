//! etcd's JSON gateway: HTTP requests with JSON bodies become gRPC calls, and their answers JSON.
//!
//! It translates and has no rules: what comes out of it goes through the same [`Front`] as what
//! came as gRPC. Who may do what, what is counted, and which instance is meant is decided there.

mod codec;
mod cors;
mod json;
mod metadata;
mod response;
mod routes;
mod websocket;

pub use cors::{Access, Allowed, host};

use super::etcd::REQUEST_OVERHEAD_BYTES;
use super::forward;
use super::grpc::call_metrics;
use super::grpc::call_metrics::Answered;
use super::grpc::middleware::Front;
use super::grpc::unary::{Answer, is_grpc};
use super::tenant::Origin;
use super::transport::http2::Inflow;
use crate::api::transport::{Answers, timeout, within};
use bytes::Bytes;
use codec::Encoded;
use futures_util::future::{BoxFuture, Either, pending, ready};
use futures_util::{FutureExt, Stream, StreamExt, stream};
use routes::Method;
use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::client::Grpc;
use tonic::codegen::Service;
use tonic::codegen::http::request::Parts;
use tonic::codegen::http::{self, Request, Response, Uri, header};
use tonic::{Extensions, Status};

/// Where the gateway is, and where etcd 3.3 had it.
const ROOT: &str = "/v3/";
const OLD_ROOT: &str = "/v3beta/";
/// What JSON may be larger by than the message it stands for: base64 and the names of fields.
const JSON_FACTOR: usize = 4;

/// How plain HTTP is served on the ports of clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Web {
    /// Whether there is a gateway.
    pub gateway: bool,
    /// Who may use what is served.
    pub access: Access,
}

/// The way in for HTTP; gRPC passes through.
#[derive(Clone)]
pub struct Gateway {
    /// What serves all that is not for the gateway.
    rest: Front,
    shared: Arc<Shared>,
}

struct Shared {
    web: Web,
    /// What serves the calls that come out of the gateway.
    grpc: Front,
    json_bytes_max: usize,
}

impl Gateway {
    /// In front of `rest`; calls go to `grpc`, which takes requests of so many bytes.
    pub fn new(web: Web, rest: Front, grpc: Front, max_request_bytes: usize) -> Self {
        let request_bytes_max = max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES);
        let shared = Shared {
            web,
            grpc,
            json_bytes_max: request_bytes_max.saturating_mul(JSON_FACTOR),
        };
        Self {
            rest,
            shared: Arc::new(shared),
        }
    }
}

impl Service<Request<Body>> for Gateway {
    type Response = Response<Answered>;
    type Error = Infallible;
    type Future = Either<
        <Front as Service<Request<Body>>>::Future,
        BoxFuture<'static, Result<Response<Answered>, Infallible>>,
    >;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.rest.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if is_grpc(request.headers()) || request.uri().path() == forward::PATH {
            return Either::Left(self.rest.call(request));
        }
        let (shared, rest) = (self.shared.clone(), self.rest.clone());
        Either::Right(async move { shared.serve(request, rest).await }.boxed())
    }
}

impl Answers for Gateway {
    type Body = Answered;

    fn short(
        &mut self,
        request: Request<Inflow>,
        origin: &Arc<Origin>,
    ) -> Either<impl Future<Output = Response<Answer>> + Send + 'static + use<>, Request<Inflow>>
    {
        self.rest.short(request, origin)
    }
}

impl Shared {
    /// Serves a request as etcd does: first who asks, then what for.
    async fn serve(
        self: Arc<Self>,
        mut request: Request<Body>,
        mut rest: Front,
    ) -> Result<Response<Answered>, Infallible> {
        move_old_path(&mut request);
        let is_gateways = self.web.gateway && request.uri().path().starts_with(ROOT);
        let origin = request.extensions().get().cloned();
        let origin: Arc<Origin> = origin.unwrap_or_default();
        if !origin.encrypted && !self.web.access.knows_host(&request) {
            return Ok(ours(response::unknown_host(cors::host(&request))));
        }
        if is_gateways && self.is_user_by_certificate(&origin).await {
            return Ok(ours(response::name_is_ignored()));
        }
        let allowed = self.web.access.allowed_origin(request.headers());
        let mut answer = if request.method() == http::Method::OPTIONS {
            ours(Response::default())
        } else if is_gateways
            && allowed.is_none()
            && let Some(origin) = request.headers().get(header::ORIGIN)
            && !cors::is_own_page(&request)
        {
            // Its browser may keep the answer from such a page, but not the call from us.
            ours(response::unknown_origin(origin))
        } else if is_gateways && websocket::is_asked(request.headers()) {
            let bytes_max = self.json_bytes_max;
            let translate = |request| async move { self.translate(request, origin).await };
            ours(websocket::open(request, bytes_max, translate).await)
        } else if is_gateways {
            let timeout = timeout(request.headers());
            let method = routes::method(request.uri().path());
            let refuse = match method.is_some_and(|method| method.streams_answers) {
                true => response::broken_off,
                false => response::error,
            };
            let late = |status| refuse(&status);
            ours(within(timeout, self.translate(request, origin), late).await)
        } else {
            rest.call(request).await?
        };
        if let Some(origin) = allowed {
            cors::allow(answer.headers_mut(), origin);
        }
        Ok(answer)
    }

    /// Whether a certificate names a user whom gRPC would take the caller for. etcd does not do so
    /// here, and rather refuses than do something else than was meant.
    async fn is_user_by_certificate(&self, origin: &Origin) -> bool {
        if origin.certified.as_ref().is_none_or(|name| name.is_empty()) {
            return false;
        }
        let instance = self.grpc.instance(origin).await;
        // Why there is none is told to who makes a call.
        instance.is_ok_and(|instance| instance.state().auth.enabled)
    }

    /// Makes the call that a request stands for.
    async fn translate(&self, request: Request<Body>, origin: Arc<Origin>) -> Response<Body> {
        let Some(method) = routes::method(request.uri().path()) else {
            return response::error(&Status::not_found("Not Found"));
        };
        if request.method() != http::Method::POST {
            return response::error(&Status::unimplemented("Method Not Allowed"));
        }
        let (parts, body) = request.into_parts();
        let call = Call {
            method,
            parts,
            origin,
            grpc: Grpc::new(self.grpc.clone()).max_decoding_message_size(usize::MAX),
        };
        let requests = json::messages(body, &method.request, self.json_bytes_max);
        if method.streams_requests {
            return call.stream(requests).await;
        }
        // Whatever stands behind the first message is not heeded; none is one without fields.
        let first = pin!(requests).next().await.transpose();
        match first.map(Option::unwrap_or_default) {
            Err(status) => response::error(&status),
            Ok(first) if method.streams_answers => {
                call.stream(stream::once(ready(Ok(first)))).await
            }
            Ok(first) => call.once(first).await,
        }
    }
}

/// A call to be made.
struct Call {
    method: &'static Method,
    parts: Parts,
    origin: Arc<Origin>,
    grpc: Grpc<Front>,
}

impl Call {
    /// As the request of a gRPC client on the same connection, but that a certificate names nobody.
    fn request<T>(&self, message: T) -> tonic::Request<T> {
        let mut extensions = Extensions::new();
        extensions.insert(Arc::new(Origin {
            certified: None,
            ..Origin::clone(&self.origin)
        }));
        let metadata = metadata::of(&self.parts.headers);
        tonic::Request::from_parts(metadata, extensions, message)
    }

    /// One message, and one answer.
    async fn once(mut self, message: Bytes) -> Response<Body> {
        let request = self.request(message);
        let path = self.method.path.clone();
        let answered = async {
            let answer = self.grpc.unary(request, path, Encoded).await?;
            json::translated(&self.method.answer, answer.into_inner()).await
        };
        match answered.await {
            Ok(text) => response::message(text),
            Err(status) => response::error(&status),
        }
    }

    /// Messages as they come, and answers as they come.
    async fn stream(
        mut self,
        messages: impl Stream<Item = Result<Bytes, Status>> + Send + 'static,
    ) -> Response<Body> {
        let (refuse, refused) = oneshot::channel();
        let messages = messages.scan(Some(refuse), |refuse, message| {
            ready(
                message
                    .map_err(|status| refuse.take().map(|refuse| refuse.send(status)))
                    .ok(),
            )
        });
        let request = self.request(messages);
        let path = self.method.path.clone();
        let answers = match self.grpc.streaming(request, path, Encoded).await {
            Ok(answers) => answers.into_inner(),
            Err(status) => return response::broken_off(&status),
        };
        let refused = refused.shared();
        let last = refused.clone();
        let refused = async {
            // An error when there were no more messages: that ends nothing.
            if refused.await.is_err() {
                pending::<()>().await;
            }
        };
        // A service may end with its last message, before it is asked why there was no other.
        let last = async { last.now_or_never().and_then(Result::ok).map(Err) };
        let last = stream::once(last).filter_map(ready);
        let mut answers = Box::pin(answers.take_until(refused).chain(last));
        // The first answer says which status this is.
        match answers.next().await {
            None => Response::default(),
            Some(Err(status)) => response::broken_off(&status),
            Some(first) => {
                let answers = stream::once(ready(first)).chain(answers);
                response::lines(&self.method.answer, answers)
            }
        }
    }
}

/// Moves the paths of etcd 3.3 to where they are now.
fn move_old_path(request: &mut Request<Body>) {
    let target = request.uri().path_and_query();
    let Some(rest) = target.and_then(|target| target.as_str().strip_prefix(OLD_ROOT)) else {
        return;
    };
    let mut parts = request.uri().clone().into_parts();
    // A part of a good path is a good path.
    parts.path_and_query = format!("{ROOT}{rest}").parse().ok();
    if let Ok(uri) = Uri::from_parts(parts) {
        *request.uri_mut() = uri;
    }
}

/// An answer that no call was made for here: those are counted behind the front.
fn ours(answer: Response<Body>) -> Response<Answered> {
    call_metrics::answered(answer, None)
}
