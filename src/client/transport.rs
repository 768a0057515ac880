//! The channel beneath every client. It adds the token to each request, and logs in again when the
//! server no longer accepts that token.
//!
//! A server checks the token before it executes a request, so a rejected request can be sent again,
//! even if it is a write. That does not work for a stream of requests, and a watch reports a
//! rejected token only by canceling its watchers. So the token is tested before a stream opens.

use super::any_stale_read;
use super::login::Account;
use crate::error::Error;
use crate::error::retry::needs_reauthentication;
use crate::mvcc::auth::unconfirmed;
use crate::net::origin::TENANT;
use crate::pb::etcdserverpb::kv_client::KvClient;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, poll_fn};
use http_body::{Body as _, Frame};
use parking_lot::Mutex;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::StdError;
use tonic::codegen::http::{Request, Response};
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::transport::Channel;
use tonic::{Code, Status};
use tower::{Service, ServiceExt};

/// The methods that take a stream of requests.
const STREAMING_METHODS: [&str; 3] = ["Watch", "LeaseKeepAlive", "RestoreTenant"];

/// The metadata that is added to every request: an auth token, unless the client is
/// unauthenticated, and the selected tenant, if there is one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Token {
    pub(super) token: Option<MetadataValue<Ascii>>,
    /// The instance that an operator has selected.
    pub(super) tenant: Option<MetadataValue<Ascii>>,
}

impl Token {
    /// Returns whether a member without a leader has issued the token, which allows no reads.
    pub(crate) fn is_unconfirmed(&self) -> bool {
        let text = self.token.as_ref().and_then(|token| token.to_str().ok());
        text.is_some_and(unconfirmed::is_unconfirmed)
    }

    fn add_to(&self, metadata: &mut MetadataMap) {
        for (name, value) in [("token", &self.token), (TENANT, &self.tenant)] {
            if let Some(value) = value {
                metadata.insert(name, value.clone());
            }
        }
    }

    /// Returns whether a request with this token has failed for a reason that a login removes.
    fn is_rejected_by(&self, status: &Status) -> bool {
        // Authentication may have been enabled after the client connected.
        let lacks_user = Error::relayed(status.code(), status.message()) == Error::UserEmpty;
        needs_reauthentication(status) || (lacks_user && self.token.is_none())
    }
}

impl Interceptor for Token {
    fn call(&mut self, mut request: tonic::Request<()>) -> Result<tonic::Request<()>, Status> {
        self.add_to(request.metadata_mut());
        Ok(request)
    }
}

/// An extension for a stream that has only one request. Like an ordinary request, it is repeated
/// after a login, which saves the round trip that tests the token.
#[derive(Clone)]
pub(crate) struct SingleRequest;

/// A channel that adds the auth token to every request. Clones share the token.
///
/// If the client has a user and the server rejects the token, the transport logs in and sends the
/// request again. If that login fails, the request fails as `Unauthenticated`. A stream keeps the
/// token with which it was opened.
#[derive(Debug, Clone)]
pub struct Transport {
    pub(super) channel: Channel,
    token: Arc<Mutex<Token>>,
    account: Option<Arc<Account>>,
}

impl Transport {
    /// Creates a transport that always sends `token`.
    pub fn new(channel: Channel, token: Token) -> Self {
        Self {
            channel,
            token: Arc::new(Mutex::new(token)),
            account: None,
        }
    }

    /// Makes the transport log in with `account` when its token is rejected.
    pub(super) fn renewed_by(self, account: Account) -> Self {
        let account = Some(Arc::new(account));
        Self { account, ..self }
    }

    /// Returns a transport over another connection, which shares the token with this one.
    pub(super) fn over(&self, channel: Channel) -> Self {
        Self {
            channel,
            ..self.clone()
        }
    }

    pub(crate) fn token(&self) -> Token {
        self.token.lock().clone()
    }

    pub(crate) fn set_token(&self, token: Token) {
        *self.token.lock() = token;
    }

    async fn send(&self, mut request: Request<Body>, token: &Token) -> Outcome {
        let mut metadata = MetadataMap::from_headers(std::mem::take(request.headers_mut()));
        token.add_to(&mut metadata);
        *request.headers_mut() = metadata.into_headers();
        Ok(self.channel.clone().oneshot(request).await?)
    }

    /// Sends a request, and once more if it needs a new token.
    async fn send_renewing(&self, request: Request<Body>, account: &Account) -> Outcome {
        let (head, mut body) = request.into_parts();
        let mut message = Vec::new();
        while let Some(frame) = next_frame(&mut body).await {
            message.extend(frame?.into_data().ok());
        }
        let copy = || {
            let body = Prefixed {
                frames: Vec::from_iter(message.iter().cloned().map(Frame::data)).into_iter(),
                rest: Body::empty(),
            };
            Request::from_parts(head.clone(), Body::new(body))
        };

        let token = self.token();
        let (response, status) = immediate_status(self.send(copy(), &token).await?).await?;
        if !status.is_some_and(|status| token.is_rejected_by(&status)) {
            return Ok(response);
        }

        // Another request may have replaced the token already.
        if self.token() == token {
            match account.shared_token(self.channel.clone()).await {
                Ok(token) => self.set_token(token),
                // The login's own error, such as a timeout, would leave open whether the server has
                // executed the request.
                Err(_) => return Ok(Status::from(Error::InvalidAuthToken).into_http()),
            }
        }
        self.send(copy(), &self.token()).await
    }

    /// Opens a stream, after a cheap read that renews the token if necessary.
    async fn open_stream(&self, request: Request<Body>, account: &Account) -> Outcome {
        let mut read = tonic::Request::new(any_stale_read());
        read.set_timeout(account.timeout);
        // Any other failure, such as a denied read of the key, says nothing about the stream.
        match KvClient::new(self.clone()).range(read).await {
            Err(status) if status.code() == Code::Unauthenticated => Ok(status.into_http()),
            _ => self.send(request, &self.token()).await,
        }
    }
}

type Outcome = Result<Response<Body>, StdError>;

impl Service<Request<Body>> for Transport {
    type Response = Response<Body>;
    type Error = StdError;
    type Future = BoxFuture<'static, Outcome>;

    /// Is always ready, because each call waits for the channel by itself.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let transport = self.clone();
        async move {
            match &transport.account {
                None => transport.send(request, &transport.token()).await,
                Some(account) if is_stream(&request) => {
                    transport.open_stream(request, account).await
                }
                Some(account) => transport.send_renewing(request, account).await,
            }
        }
        .boxed()
    }
}

fn is_stream(request: &Request<Body>) -> bool {
    let method = request.uri().path().rsplit('/').next().unwrap_or_default();
    STREAMING_METHODS.contains(&method) && request.extensions().get::<SingleRequest>().is_none()
}

/// Returns the response, and its status if that comes before any message.
///
/// Such a status is usually in the headers. On a port with TLS, etcd sends it in the trailers.
async fn immediate_status(
    response: Response<Body>,
) -> Result<(Response<Body>, Option<Status>), Status> {
    if let Some(status) = Status::from_header_map(response.headers()) {
        return Ok((response, Some(status)));
    }

    let (head, mut rest) = response.into_parts();
    let first = next_frame(&mut rest).await.transpose()?;
    let trailers = first.as_ref().and_then(Frame::trailers_ref);
    let status = trailers.and_then(Status::from_header_map);
    let frames = Vec::from_iter(first).into_iter();
    let body = Body::new(Prefixed { frames, rest });
    Ok((Response::from_parts(head, body), status))
}

async fn next_frame(body: &mut Body) -> Option<Result<Frame<Bytes>, Status>> {
    poll_fn(|cx| Pin::new(&mut *body).poll_frame(cx)).await
}

/// A body whose first frames have been read already.
struct Prefixed {
    frames: std::vec::IntoIter<Frame<Bytes>>,
    rest: Body,
}

impl http_body::Body for Prefixed {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        match self.frames.next() {
            Some(frame) => Poll::Ready(Some(Ok(frame))),
            None => Pin::new(&mut self.rest).poll_frame(cx),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::Client;
    use crate::client::testing::{AuthServer, web_tokens};
    use crate::mvcc::auth::{Change, TokenOptions};
    use crate::pb::etcdserverpb::{
        AuthDisableRequest, AuthEnableRequest, AuthUserChangePasswordRequest, PutRequest,
        WatchCreateRequest,
    };
    use crate::pb::etcdserverpb::{WatchRequest, watch_request::RequestUnion};
    use futures_util::future::try_join_all;
    use futures_util::stream::{self, StreamExt};

    /// Writes a key, and returns the revision.
    async fn put(client: &Client) -> Result<i64, Status> {
        let request = PutRequest {
            key: "a".into(),
            ..PutRequest::default()
        };
        let response = client.kv.clone().put(request).await?.into_inner();
        Ok(response.header.unwrap().revision)
    }

    #[tokio::test]
    async fn rejected_writes_are_applied_once_after_a_new_login() {
        for tokens in [TokenOptions::default(), web_tokens()] {
            let server = AuthServer::open(tokens).await;
            let client = Client::connect(&server.client).await.unwrap();
            let first = put(&client).await.unwrap();
            for round in 1..=2 {
                server.invalidate_tokens().await;
                let revisions = try_join_all((0..10).map(|_| put(&client))).await.unwrap();
                assert_eq!(revisions.into_iter().max(), Some(first + 10 * round));
            }
        }
    }

    #[tokio::test]
    async fn watch_opens_with_a_new_token() {
        for tokens in [TokenOptions::default(), web_tokens()] {
            let server = AuthServer::open(tokens).await;
            let mut client = Client::connect(&server.client).await.unwrap();
            server.invalidate_tokens().await;
            let request_union = Some(RequestUnion::CreateRequest(WatchCreateRequest {
                key: "a".into(),
                ..WatchCreateRequest::default()
            }));
            let requests = stream::iter([WatchRequest { request_union }]).chain(stream::pending());
            let mut responses = client.watch.watch(requests).await.unwrap().into_inner();
            let response = responses.message().await.unwrap().unwrap();
            assert!(response.created && !response.canceled, "{response:?}");
        }
    }

    #[tokio::test]
    async fn client_logs_in_once_authentication_is_enabled() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let disable = Change::Disable(AuthDisableRequest {});
        server.instance.change_auth(disable).await.unwrap();
        let client = Client::connect(&server.client).await.unwrap();
        let enable = Change::Enable(AuthEnableRequest {});
        server.instance.change_auth(enable).await.unwrap();
        put(&client).await.unwrap();
    }

    #[tokio::test]
    async fn request_fails_if_the_password_has_changed() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let client = Client::connect(&server.client).await.unwrap();
        let change = Change::UserChangePassword(AuthUserChangePasswordRequest {
            name: "root".to_owned(),
            password: "another".to_owned(),
            ..AuthUserChangePasswordRequest::default()
        });
        server.instance.change_auth(change).await.unwrap();
        assert_eq!(
            put(&client).await.unwrap_err().code(),
            Code::Unauthenticated
        );
    }

    #[tokio::test]
    async fn status_in_the_trailers_is_found_and_stays_in_the_response() {
        let rejection = Status::from(Error::InvalidAuthToken).into_http::<()>();
        let body = Prefixed {
            frames: vec![Frame::trailers(rejection.headers().clone())].into_iter(),
            rest: Body::empty(),
        };
        let response = Response::new(Body::new(body));
        let (mut response, status) = immediate_status(response).await.unwrap();
        assert!(needs_reauthentication(&status.unwrap()));
        let frame = next_frame(response.body_mut()).await.unwrap().unwrap();
        assert_eq!(frame.trailers_ref(), Some(rejection.headers()));
    }
}
