//! WebSocket support. Incoming messages are the requests of a call, and each response line is sent
//! as one message.
//!
//! As in etcd, the HTTP method is ignored, only the token is passed on from the headers, and
//! closing either direction closes both.

use axum::extract::FromRequestParts;
use axum::extract::ws::{Message, Utf8Bytes, WebSocket, WebSocketUpgrade};
use axum::response::IntoResponse;
use bytes::{Bytes, BytesMut};
use futures_util::{SinkExt, StreamExt};
use std::convert::Infallible;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::body::Body;
use tonic::codegen::http::request::Parts;
use tonic::codegen::http::{HeaderMap, HeaderValue, Method, Request, Response, header};

/// Marks the token in the subprotocol list and in the authorization header.
const BEARER: &str = "Bearer";
/// The cookie that holds a token.
const COOKIE: &str = "token=";
/// Number of incoming messages buffered for the call.
const MESSAGES_MAX: usize = 1;
/// How long a client may take to close a socket whose call is over.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns whether a request asks for a WebSocket upgrade.
pub(super) fn is_asked(headers: &HeaderMap) -> bool {
    let has_item = |header, item: &str| {
        let list = headers
            .get(header)
            .and_then(|value: &HeaderValue| value.to_str().ok());
        let mut items = list.into_iter().flat_map(|list| list.split(','));
        items.any(|listed| listed.trim().eq_ignore_ascii_case(item))
    };
    has_item(header::CONNECTION, "upgrade") && has_item(header::UPGRADE, "websocket")
}

/// Upgrades a request to a WebSocket and runs `handler` on it. Incoming messages are limited to
/// `message_bytes_max`.
pub(super) async fn open<A>(
    request: Request<Body>,
    message_bytes_max: usize,
    handler: impl FnOnce(Request<Body>) -> A + Send + 'static,
) -> Response<Body>
where
    A: Future<Output = Response<Body>> + Send + 'static,
{
    let (mut parts, _) = request.into_parts();
    let upgrade = match WebSocketUpgrade::from_request_parts(&mut parts, &()).await {
        Ok(upgrade) => upgrade,
        Err(refusal) => return refusal.into_response().map(Body::new),
    };

    parts.method = Method::POST;
    parts.headers = authorization(&parts.headers);
    let response = upgrade
        .protocols([BEARER])
        .max_message_size(message_bytes_max)
        .max_frame_size(message_bytes_max)
        .on_upgrade(move |socket| run_call(socket, parts, handler));
    response.map(Body::new)
}

/// Returns headers that contain only the token from the upgrade request's cookie or subprotocol
/// list. These look like `token=TOKEN` and `Bearer, TOKEN`. The cookie takes precedence.
fn authorization(headers: &HeaderMap) -> HeaderMap {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let offered = text(header::SEC_WEBSOCKET_PROTOCOL);
    let offered = offered.and_then(|offered| offered.split_once(&format!("{BEARER},")));

    let mut cookies = text(header::COOKIE)
        .into_iter()
        .flat_map(|all| all.split(';'));
    let cookie_token = cookies.find_map(|cookie| cookie.trim().strip_prefix(COOKIE));

    let token = cookie_token.or(offered.map(|(_, token)| token.trim()));
    let token = token.and_then(|token| HeaderValue::try_from(format!("{BEARER} {token}")).ok());

    let mut kept = HeaderMap::new();
    if let Some(token) = token {
        kept.insert(header::AUTHORIZATION, token);
    }
    kept
}

/// Runs the call until it ends or the client disconnects.
///
/// `handler` expects an HTTP request. It gets one made of `head` and a body to which each incoming
/// message adds a line. Each line of its response goes back as a message.
async fn run_call<A>(socket: WebSocket, head: Parts, handler: impl FnOnce(Request<Body>) -> A)
where
    A: Future<Output = Response<Body>>,
{
    let (mut lines, mut messages) = socket.split();
    let (sender, receiver) = mpsc::channel(MESSAGES_MAX);
    let read_requests = async move {
        while let Some(Ok(message)) = messages.next().await {
            let text: Bytes = match message {
                Message::Text(text) => text.into(),
                Message::Binary(bytes) => bytes,
                Message::Ping(_) | Message::Pong(_) => continue,
                Message::Close(_) => return,
            };
            let mut line = BytesMut::from(text);
            line.extend_from_slice(b"\n");
            // A call that accepts no more messages may still respond to earlier ones.
            let _ = sender.send(Ok::<_, Infallible>(line)).await;
        }
    };

    let send_responses = async move {
        let body = axum::body::Body::from_stream(ReceiverStream::new(receiver));
        let response = handler(Request::from_parts(head, Body::new(body))).await;
        let mut frames = axum::body::Body::new(response.into_body()).into_data_stream();
        // Each frame of the response body is one line.
        while let Some(Ok(line)) = frames.next().await {
            let line = line.slice(..line.trim_ascii_end().len());
            // JSON is always valid UTF-8.
            let Ok(line) = Utf8Bytes::try_from(line) else {
                break;
            };
            if lines.send(Message::Text(line)).await.is_err() {
                return;
            }
        }
        // Closing fails if the client has already disconnected.
        let _ = lines.close().await;
    };

    let mut read_requests = pin!(read_requests);
    tokio::select! {
        () = &mut read_requests => return,
        () = send_responses => {}
    }
    // Wait for the client to close, since closing first could discard data that it has not read.
    let _ = tokio::time::timeout(CLOSING_TIMEOUT, read_requests).await;
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn token_is_read_from_cookie_or_subprotocol() {
        for (head, expected) in [
            (&[][..], None),
            (
                &[("sec-websocket-protocol", "Bearer, one")],
                Some("Bearer one"),
            ),
            (
                &[("sec-websocket-protocol", "Bearer,one")],
                Some("Bearer one"),
            ),
            (&[("sec-websocket-protocol", "chat")], None),
            (&[("cookie", "a=b; token=two; c=d")], Some("Bearer two")),
            (
                &[
                    ("sec-websocket-protocol", "Bearer, one"),
                    ("cookie", "token=two"),
                ],
                Some("Bearer two"),
            ),
            (
                &[("cookie", "tokens=two"), ("authorization", "three")],
                None,
            ),
        ] {
            let headers: HeaderMap = head
                .iter()
                .map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value)))
                .collect();
            let found = authorization(&headers);
            let found = found
                .get("authorization")
                .map(|value| value.to_str().unwrap());
            assert_eq!(found, expected, "{head:?}");
        }
    }
}
