//! etcd's JSON gateway, which converts HTTP requests with JSON bodies to gRPC calls and their
//! responses to JSON.
//!
//! The gateway only translates. Its calls pass through the same middleware as native gRPC calls, so
//! authorization, metrics and instance selection are identical.

mod chunks;
mod codec;
mod cors;
pub(crate) mod json;
mod memory;
mod metadata;
mod piecewise;
mod response;
pub(crate) mod routes;
mod websocket;

pub use cors::{Access, Allowed, host};

use super::dispatch::middleware::Middleware;
use super::grpc::call_metrics::{self, CountedResponseBody};
use super::grpc::conventions::FROM_GATEWAY;
use crate::memory::{Account, Memory};
use crate::net::limits::{JSON_FACTOR, REQUEST_OVERHEAD_BYTES};
use crate::net::origin::Origin;
use crate::net::transport::ConnectionService;
use crate::net::transport::framing::SplitMessages;
use crate::net::transport::framing::is_grpc;
use crate::net::transport::protocol::{self, Deadline};
use crate::net::transport::request_body::RequestBody;
use crate::net::transport::unary_body::UnaryBody;
use crate::peer::forward;
use bytes::Bytes;
use codec::Encoded;
use futures_util::future::{BoxFuture, Either, ready};
use futures_util::{FutureExt, Stream, StreamExt, stream};
use memory::ResponseMemory;
use routes::Method;
use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::client::Grpc;
use tonic::codegen::http::request::Parts;
use tonic::codegen::http::{Request, Response, Uri, header};
use tonic::codegen::{Service, http};
use tonic::{Extensions, Status};

/// The path prefix of the gateway. `OLD_ROOT` is the prefix that etcd 3.3 used.
const ROOT: &str = "/v3/";
const OLD_ROOT: &str = "/v3beta/";

/// Plain HTTP settings for client ports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Web {
    /// Whether the JSON gateway is enabled.
    pub gateway: bool,
    /// The allowed origins and hosts.
    pub access: Access,
}

/// The entry point for HTTP requests. gRPC requests pass through unchanged.
#[derive(Clone)]
pub struct Gateway {
    /// Serves the requests that are not for the gateway.
    inner: Middleware,
    shared: Arc<Shared>,
}

struct Shared {
    web: Web,
    /// Serves the gRPC calls that the gateway makes.
    grpc: Middleware,
    json_bytes_max: usize,
}

impl Gateway {
    /// Creates a gateway in front of `rest` that sends its calls to `grpc`, which accepts requests
    /// of up to `max_request_bytes`.
    pub fn new(web: Web, rest: Middleware, grpc: Middleware, max_request_bytes: usize) -> Self {
        let request_bytes_max = max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES);
        let shared = Shared {
            web,
            grpc,
            json_bytes_max: request_bytes_max.saturating_mul(JSON_FACTOR),
        };
        Self {
            inner: rest,
            shared: Arc::new(shared),
        }
    }
}

impl Service<Request<Body>> for Gateway {
    type Response = Response<CountedResponseBody>;
    type Error = Infallible;
    type Future = Either<
        <Middleware as Service<Request<Body>>>::Future,
        BoxFuture<'static, Result<Response<CountedResponseBody>, Infallible>>,
    >;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let origin = request.extensions().get::<Arc<Origin>>();
        // A connection cannot change the instance that its first request named. A request that
        // tries goes to the middleware, which repeats this check and reports the error.
        let names_other_instance =
            origin.is_some_and(|origin| origin.select(request.headers()).is_err());
        if names_other_instance
            || is_grpc(request.headers())
            || request.uri().path() == forward::PATH
        {
            return Either::Left(self.inner.call(request));
        }

        let shared = self.shared.clone();
        let inner = self.inner.clone();
        Either::Right(async move { shared.serve(request, inner).await }.boxed())
    }
}

impl ConnectionService for Gateway {
    type Body = CountedResponseBody;

    fn try_inline(
        &mut self,
        request: Request<RequestBody>,
        origin: &Arc<Origin>,
    ) -> Either<
        impl Future<Output = Response<UnaryBody>> + Send + 'static + use<>,
        Request<RequestBody>,
    > {
        self.inner.try_inline(request, origin)
    }
}

impl Shared {
    /// Serves a request. As in etcd, access checks come before routing.
    async fn serve(
        self: Arc<Self>,
        mut request: Request<Body>,
        mut inner: Middleware,
    ) -> Result<Response<CountedResponseBody>, Infallible> {
        rewrite_old_path(&mut request);
        let is_for_gateway = self.web.gateway && request.uri().path().starts_with(ROOT);
        let origin = request.extensions().get().cloned();
        let origin: Arc<Origin> = origin.unwrap_or_default();

        if !origin.encrypted && !self.web.access.knows_host(&request) {
            return Ok(uncounted(response::unknown_host(cors::host(&request))));
        }
        if is_for_gateway && self.is_user_by_certificate(&origin).await {
            return Ok(uncounted(response::name_is_ignored()));
        }

        let allowed_origin = self.web.access.allowed_origin(request.headers());
        let mut reply = if request.method() == http::Method::OPTIONS {
            uncounted(Response::default())
        } else if is_for_gateway
            && allowed_origin.is_none()
            && let Some(origin) = request.headers().get(header::ORIGIN)
            && !cors::is_own_page(&request)
        {
            // A browser hides the response from a disallowed origin but still sends the request, so
            // reject it here.
            uncounted(response::unknown_origin(origin))
        } else if is_for_gateway && websocket::is_asked(request.headers()) {
            let bytes_max = self.json_bytes_max;
            let no_deadline = Deadline::default();
            let translate =
                move |request| async move { self.translate(request, origin, no_deadline).await };
            uncounted(websocket::open(request, bytes_max, translate).await)
        } else if is_for_gateway {
            uncounted(self.translate_until_deadline(request, origin).await)
        } else {
            inner.call(request).await?
        };

        if let Some(origin) = allowed_origin {
            cors::allow(reply.headers_mut(), origin);
        }
        Ok(reply)
    }

    /// Returns whether gRPC would authenticate the caller by its certificate. etcd's gateway does
    /// not, and rejects the request rather than run it as a different user.
    async fn is_user_by_certificate(&self, origin: &Origin) -> bool {
        if origin.certified.as_ref().is_none_or(|name| name.is_empty()) {
            return false;
        }
        let instance = self.grpc.instance(origin).await;
        // If there is no instance, the call itself reports the reason.
        instance.is_ok_and(|instance| instance.state().auth.enabled)
    }

    /// Serves a request within the timeout in its headers. As in etcd's gateway, a timeout of zero
    /// means none.
    async fn translate_until_deadline(
        &self,
        mut request: Request<Body>,
        origin: Arc<Origin>,
    ) -> Response<Body> {
        let deadline = match protocol::timeout(request.headers()) {
            Ok(timeout) => Deadline::after(timeout.filter(|timeout| !timeout.is_zero())),
            Err(given) => {
                let message = format!("invalid grpc-timeout: {given}");
                return response::error(&Status::invalid_argument(message));
            }
        };

        let method = routes::method(request.uri().path());
        let error_response = if method.is_some_and(|method| method.streams_responses) {
            response::stream_error
        } else {
            response::error
        };

        // This extension lets the watch service deliver a large response in parts. A WebSocket
        // request does not come through here, because it must send each line as one message.
        request.extensions_mut().insert(SplitMessages);
        // Box the future, or `limit` would reserve space for it twice.
        let translation = Box::pin(self.translate(request, origin, deadline));
        let response = deadline.limit(translation).await;
        response.unwrap_or_else(|status| error_response(&status))
    }

    /// Translates a request to a gRPC call and makes that call. A stream ends at `deadline`.
    async fn translate(
        &self,
        request: Request<Body>,
        origin: Arc<Origin>,
        deadline: Deadline,
    ) -> Response<Body> {
        let Some(method) = routes::method(request.uri().path()) else {
            return response::error(&Status::not_found("Not Found"));
        };
        if request.method() != http::Method::POST {
            return response::error(&Status::unimplemented("Method Not Allowed"));
        }

        let (parts, mut body) = request.into_parts();
        // The transport attaches an account to every request.
        let account = parts.extensions.get::<Arc<Account>>().cloned();
        let account = account.unwrap_or_else(|| Account::open(&Memory::unlimited(), usize::MAX));
        // The HTTP/2 transport has counted the request's memory already.
        if parts.version != http::Version::HTTP_2 {
            body = memory::counted_request(body, &account, self.json_bytes_max);
        }

        let call = Call {
            method,
            parts,
            origin,
            deadline,
            grpc: self.grpc.clone(),
            memory: ResponseMemory::new(account.memory()),
            account,
        };
        let requests = json::messages(body, &method.request, self.json_bytes_max);
        if method.streams_requests {
            return call.stream(requests).await;
        }

        // Data after the first message is ignored, and an empty body is an empty message.
        let first = pin!(requests).next().await.transpose();
        match first.map(Option::unwrap_or_default) {
            Err(status) => response::error(&status),
            Ok(first) if method.streams_responses => {
                call.stream(stream::once(ready(Ok(first)))).await
            }
            Ok(first) => call.unary(first).await,
        }
    }
}

/// A gRPC call that the gateway is about to make.
struct Call {
    method: &'static Method,
    parts: Parts,
    origin: Arc<Origin>,
    deadline: Deadline,
    grpc: Middleware,
    account: Arc<Account>,
    memory: ResponseMemory,
}

/// The gRPC services, with responses that count against the server's memory.
#[derive(Clone)]
struct Counted {
    services: Middleware,
    memory: ResponseMemory,
}

impl Service<Request<Body>> for Counted {
    type Response = Response<memory::CountedResponse<CountedResponseBody>>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.services.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let response = self.services.call(request);
        let memory = self.memory.clone();
        Box::pin(async move { Ok(response.await?.map(|body| memory.count(body))) })
    }
}

impl Call {
    fn client(&self) -> Grpc<Counted> {
        let services = Counted {
            services: self.grpc.clone(),
            memory: self.memory.clone(),
        };
        Grpc::new(services).max_decoding_message_size(usize::MAX)
    }

    /// Builds the request that a gRPC client on the same connection would send, except that the
    /// certificate identifies no user.
    fn request<T>(&self, message: T) -> tonic::Request<T> {
        let mut extensions = Extensions::new();
        extensions.insert(Arc::new(Origin {
            certified: None,
            ..Origin::clone(&self.origin)
        }));
        extensions.insert(self.account.clone());
        if self.parts.extensions.get::<SplitMessages>().is_some() {
            extensions.insert(SplitMessages);
        }

        let mut metadata = metadata::of(&self.parts.headers);
        metadata.insert(FROM_GATEWAY, 1_u16.into());
        tonic::Request::from_parts(metadata, extensions, message)
    }

    /// Makes a unary call.
    async fn unary(self, message: Bytes) -> Response<Body> {
        let request = self.request(message);
        let path = self.method.path.clone();
        let mut client = self.client();
        let result = async {
            let reply = client.unary(request, path, Encoded).await?;
            json::translated(&self.method.response, reply.into_inner()).await
        };
        match result.await {
            Ok(text) => response::message(self.memory.attach(text)),
            Err(status) => response::error(&status),
        }
    }

    /// Makes a streaming call.
    ///
    /// Besides the service, two things can end it: a request that is not valid, and the deadline.
    /// Either aborts the stream of responses, and its error becomes the last item of that stream.
    async fn stream(
        self,
        messages: impl Stream<Item = Result<Bytes, Status>> + Send + 'static,
    ) -> Response<Body> {
        // tonic's stream of requests cannot carry an error. So an invalid request only ends that
        // stream, and its error takes this channel to `aborted` below.
        let (error_sender, request_error) = oneshot::channel();
        let messages = messages.scan(Some(error_sender), |error_sender, message| match message {
            Ok(message) => ready(Some(message)),
            Err(status) => {
                if let Some(error_sender) = error_sender.take() {
                    let _ = error_sender.send(status);
                }
                ready(None)
            }
        });

        let request = self.request(messages);
        let path = self.method.path.clone();
        let replies = match self.client().streaming(request, path, Encoded).await {
            Ok(replies) => replies.into_inner(),
            Err(status) => return response::stream_error(&status),
        };

        let deadline = self.deadline;
        let aborted = async move {
            tokio::select! {
                // If the requests end normally, the sender is dropped and this branch is disabled.
                // The call goes on, because a watch keeps responding after its last request.
                Ok(status) = request_error => status,
                () = deadline.expired() => Deadline::exceeded(),
            }
        };
        let aborted = aborted.boxed().shared();

        let final_error = aborted.clone();
        // After an invalid request, the service sees its requests end, and may end its responses
        // before `aborted` is polled again. So `aborted` is checked after the last response,
        // however the responses ended.
        let final_error = async { final_error.now_or_never().map(Err) };
        let final_error = stream::once(final_error).filter_map(ready);
        let mut replies = Box::pin(replies.take_until(aborted).chain(final_error));

        // The HTTP status precedes the body, so wait for the first response: only an error that
        // comes first can still set the status.
        match replies.next().await {
            None => Response::default(),
            Some(Err(status)) => response::stream_error(&status),
            Some(first) => {
                let replies = stream::once(ready(first)).chain(replies);
                let memory = self.account.memory().clone();
                response::lines(chunks::of(&self.method.response, replies, memory))
            }
        }
    }
}

/// Rewrites etcd 3.3's `/v3beta/` paths to `/v3/`.
fn rewrite_old_path(request: &mut Request<Body>) {
    let target = request.uri().path_and_query();
    let Some(rest) = target.and_then(|target| target.as_str().strip_prefix(OLD_ROOT)) else {
        return;
    };

    let mut parts = request.uri().clone().into_parts();
    // A suffix of a valid path is valid, so parsing cannot fail.
    parts.path_and_query = format!("{ROOT}{rest}").parse().ok();
    if let Ok(uri) = Uri::from_parts(parts) {
        *request.uri_mut() = uri;
    }
}

/// Wraps a gateway response without counting it, since the middleware counts the underlying call.
fn uncounted(reply: Response<Body>) -> Response<CountedResponseBody> {
    call_metrics::count_response(reply, None)
}
