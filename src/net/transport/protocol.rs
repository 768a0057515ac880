//! The rules of gRPC over HTTP that apply before a call starts: its method, content type and
//! deadline. The status codes and texts are those of grpc-go, which etcd uses.

use super::framing::is_grpc;
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use tonic::Status;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::http::{HeaderMap, HeaderName, Method, Request, Response, StatusCode};

/// Header that carries the client's timeout for a call.
static TIMEOUT: HeaderName = HeaderName::from_static("grpc-timeout");
/// Maximum number of digits in that header, according to the gRPC specification.
const TIMEOUT_DIGITS_MAX: usize = 8;

/// The response to a request that is rejected before it reaches a service.
#[derive(Debug)]
pub(crate) struct Rejection(pub(super) StatusCode, pub(super) Status);

impl Rejection {
    /// Rejects a call whose content type is not gRPC's.
    pub(crate) fn content_type(headers: &HeaderMap) -> Self {
        let content_type = header_text(headers, &CONTENT_TYPE);
        let message = format!("invalid gRPC request content-type {content_type:?}");
        let status = Status::invalid_argument(message);
        Self(StatusCode::UNSUPPORTED_MEDIA_TYPE, status)
    }

    /// Returns a response that has both the HTTP status and the gRPC status.
    pub(crate) fn into_http<B: Default>(self) -> Response<B> {
        let mut response = self.1.into_http();
        *response.status_mut() = self.0;
        super::framing::decode_printable(response.headers_mut());
        response
    }
}

/// Checks the headers of a gRPC request and returns its deadline. Other requests always pass, and
/// have no deadline.
pub(super) fn check<B>(request: &Request<B>) -> Result<Deadline, Rejection> {
    let headers = request.headers();
    if !is_grpc(headers) {
        return Ok(Deadline::default());
    }

    // `application/grpc` and `application/grpc+proto` pass. `application/grpc-web` has the same
    // prefix, but it is a different protocol.
    let content_type = headers.get(CONTENT_TYPE);
    let after_prefix =
        content_type.and_then(|value| value.as_bytes().get("application/grpc".len()));
    if !matches!(after_prefix, None | Some(b'+' | b';')) {
        return Err(Rejection::content_type(headers));
    }

    let timeout = timeout(headers).map_err(|value| {
        let status = Status::internal(format!("malformed grpc-timeout: {value:?}"));
        Rejection(StatusCode::BAD_REQUEST, status)
    })?;

    if request.method() != Method::POST {
        let status = Status::internal(format!(
            "Received a HEADERS frame with :method {:?} which should be POST",
            request.method().as_str()
        ));
        return Err(Rejection(StatusCode::METHOD_NOT_ALLOWED, status));
    }
    Ok(Deadline::after(timeout))
}

/// Parses the `grpc-timeout` header, if there is one. The error is the malformed value.
pub(crate) fn timeout(headers: &HeaderMap) -> Result<Option<Duration>, String> {
    let parsed = headers.get(&TIMEOUT).map(|value| {
        let timeout = value.to_str().ok().and_then(parse_timeout);
        timeout.ok_or_else(|| header_text(headers, &TIMEOUT))
    });
    parsed.transpose()
}

/// Parses a number that is followed by a letter for its unit, such as `250m` for 250 milliseconds.
fn parse_timeout(text: &str) -> Option<Duration> {
    let (count, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if count.len() > TIMEOUT_DIGITS_MAX || count.starts_with('+') {
        return None;
    }

    let count: u64 = count.parse().ok()?;
    match unit {
        "H" => Some(Duration::from_secs(count * 3600)),
        "M" => Some(Duration::from_secs(count * 60)),
        "S" => Some(Duration::from_secs(count)),
        "m" => Some(Duration::from_millis(count)),
        "u" => Some(Duration::from_micros(count)),
        "n" => Some(Duration::from_nanos(count)),
        _ => None,
    }
}

/// Returns the start of a header's value, for an error message.
fn header_text(headers: &HeaderMap, name: &HeaderName) -> String {
    const BYTES_MAX: usize = 100;
    let value = headers.get(name).map_or(&[][..], |value| value.as_bytes());
    String::from_utf8_lossy(&value[..value.len().min(BYTES_MAX)]).into_owned()
}

/// The time at which the client stops waiting for a call. The default never expires.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Deadline(pub(super) Option<Instant>);

impl Deadline {
    /// Returns the deadline that is `timeout` from now.
    pub(crate) fn after(timeout: Option<Duration>) -> Self {
        Self(timeout.map(|timeout| Instant::now() + timeout))
    }

    /// Returns the status of a call that has missed its deadline.
    pub(crate) fn exceeded() -> Status {
        Status::deadline_exceeded("context deadline exceeded")
    }

    /// Returns whether the deadline has passed. Timers are too coarse for this: they fire up to a
    /// millisecond late.
    pub(super) fn has_passed(self) -> bool {
        self.0.is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Completes when the deadline passes.
    pub(crate) async fn expired(self) {
        match self.0 {
            Some(deadline) => sleep_until(deadline).await,
            None => std::future::pending().await,
        }
    }

    /// Runs `work` until the deadline.
    ///
    /// Unlike Tokio's `timeout`, this checks the deadline before it polls `work`. A write whose
    /// client has already given up is therefore not started.
    pub(crate) async fn limit<F: Future>(self, work: F) -> Result<F::Output, Status> {
        let mut work = pin!(work);
        let mut expired = pin!(self.expired());
        poll_fn(|context| {
            if self.has_passed() || expired.as_mut().poll(context).is_ready() {
                return Poll::Ready(Err(Self::exceeded()));
            }
            work.as_mut().poll(context).map(Ok)
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_is_a_number_with_a_unit() {
        for (text, expected) in [
            ("2H", Some(Duration::from_secs(7200))),
            ("3M", Some(Duration::from_secs(180))),
            ("4S", Some(Duration::from_secs(4))),
            ("5m", Some(Duration::from_millis(5))),
            ("6u", Some(Duration::from_micros(6))),
            ("99999999n", Some(Duration::from_nanos(99_999_999))),
            ("100000000n", None),
            ("S", None),
            ("", None),
            ("1", None),
            ("-1S", None),
            ("+1S", None),
            ("1s", None),
        ] {
            assert_eq!(parse_timeout(text), expected, "{text}");
        }
        assert_eq!(timeout(&HeaderMap::new()), Ok(None));
    }
}
