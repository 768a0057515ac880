//! Sends the HTTP requests of `object_store`.
//!
//! That library's own client limits the time of a whole upload, refuses a self-signed certificate
//! that is marked as a CA, and cannot start on a host without CA certificates. This one gives up only
//! on a transfer that makes no progress, and verifies certificates as kvtool's other clients do.
//!
//! This client also notes each [`Refusal`], and [`with_refusal`] adds it to the causes of the error.

use crate::files::pem;
use crate::net::tls::{Encryption, Trust, system_authorities};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
    HttpResponseBody, HttpService,
};
use object_store::{ClientConfigKey as Key, ClientOptions};
use parking_lot::Mutex;
use std::cell::Cell;
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;
use std::{env, fs, io};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::rustls;
use tonic::async_trait;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a request may go without sending or receiving anything.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// An upload reports its progress in pieces of this size.
const PIECE_BYTES: usize = 16 << 10;
/// The kernel can still hold this much of an upload after it has taken the last piece.
const BUFFERED_BYTES_MAX: usize = 4 << 20;
/// The rate at which those bytes are expected to leave, in bytes per second.
const SLOWEST_RATE: usize = 32 << 10;

pub(super) type BoxError = Box<dyn Error + Send + Sync>;

/// Why a request has failed, if the store or its certificate is the reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    Expired,
    Cold,
    Untrusted,
    Status(u16),
}

impl Refusal {
    /// Reads the error code in the XML of S3, AWS STS, GCS or Azure.
    fn of_response(status: u16, body: &[u8]) -> Self {
        let body = String::from_utf8_lossy(body);
        let after_tag = body.split("<Code>").nth(1).unwrap_or_default();
        match after_tag.split('<').next() {
            Some("ExpiredToken" | "ExpiredTokenException") => Self::Expired,
            Some("InvalidObjectState" | "BlobArchived") => Self::Cold,
            _ => Self::Status(status),
        }
    }

    /// Finds the refusal among the causes of `error`.
    pub(super) fn of(error: &(dyn Error + 'static)) -> Option<Self> {
        if let Some(rustls::Error::InvalidCertificate(_)) = error.downcast_ref() {
            return Some(Self::Untrusted);
        }
        if let Some(Refused(refusal, _)) = error.downcast_ref() {
            return Some(*refusal);
        }
        // The `source` of an I/O error skips the error that it wraps.
        if let Some(error) = error.downcast_ref::<io::Error>() {
            return Self::of(error.get_ref()?);
        }
        Self::of(error.source()?)
    }
}

/// The original cause of an error, together with the refusal behind it. It has that cause's text.
#[derive(Debug, thiserror::Error)]
#[error("{1}")]
struct Refused(Refusal, #[source] BoxError);

tokio::task_local! {
    static LAST_REFUSAL: Cell<Option<Refusal>>;
}

/// Runs an operation of a store. If it fails, [`Refusal::of`] finds its last refusal in the error.
pub(super) async fn with_refusal<T>(
    operation: impl Future<Output = object_store::Result<T>>,
) -> object_store::Result<T> {
    use object_store::Error::{AlreadyExists, Generic, NotFound, Precondition};
    use object_store::Error::{PermissionDenied, Unauthenticated};

    let operation_and_refusal = async { (operation.await, LAST_REFUSAL.with(Cell::get)) };
    let (mut result, refusal) = LAST_REFUSAL
        .scope(Cell::new(None), operation_and_refusal)
        .await;

    // The original cause is wrapped in place. The empty error only stands in for it meanwhile.
    if let Some(refusal) = refusal
        && let Err(Generic { source, .. } | NotFound { source, .. })
        | Err(AlreadyExists { source, .. } | Precondition { source, .. })
        | Err(PermissionDenied { source, .. } | Unauthenticated { source, .. }) = &mut result
    {
        *source = Refused(refusal, std::mem::replace(source, "".into())).into();
    }
    result
}

/// Sets or clears the refusal that the enclosing [`with_refusal`] reports, if there is one.
fn note(refusal: Option<Refusal>) {
    let _ = LAST_REFUSAL.try_with(|last| last.set(refusal));
}

/// Returns a function that wraps a cause in the error type of `object_store`.
pub(super) fn failure_of(store: &'static str) -> impl Fn(BoxError) -> object_store::Error {
    move |source| object_store::Error::Generic { store, source }
}

/// Creates the HTTP clients of a store.
#[derive(Debug)]
pub(super) struct Connector;

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let client = build(options).map_err(failure_of("HTTP"))?;
        Ok(HttpClient::new(Client(client)))
    }
}

fn build(options: &ClientOptions) -> Result<reqwest::Client, BoxError> {
    let value = |key| options.get_config_value(&key);
    let is_on = |key| {
        let text = value(key).unwrap_or_default().to_ascii_lowercase();
        ["true", "1", "on", "yes", "y"].contains(&&*text)
    };

    let mut builder = reqwest::Client::builder()
        .user_agent(concat!("kvtool/", env!("CARGO_PKG_VERSION")))
        .connect_timeout(CONNECT_TIMEOUT)
        .http1_only()
        .https_only(!is_on(Key::AllowHttp));
    if let Some(url) = value(Key::ProxyUrl) {
        let excluded =
            value(Key::ProxyExcludes).and_then(|hosts| reqwest::NoProxy::from_string(&hosts));
        builder = builder.proxy(reqwest::Proxy::all(url)?.no_proxy(excluded));
    }

    let mut pem = authorities()?;
    pem.extend(value(Key::ProxyCaCertificate).unwrap_or_default().bytes());
    let trust = if is_on(Key::AllowInvalidCertificates) {
        Trust::Anyone
    } else if pem.trim_ascii().is_empty() {
        // A store without TLS needs no CA.
        return Ok(builder.tls_certs_only([]).build()?);
    } else {
        Trust::Authorities(pem)
    };
    let tls = Encryption::new(trust, None);
    let tls = tls.map_err(|error| format!("check AWS_CA_BUNDLE and SSL_CERT_FILE: {error}"))?;
    Ok(builder.tls_backend_preconfigured(tls.config()).build()?)
}

/// Returns the CAs that `AWS_CA_BUNDLE` names, or else those of the system.
fn authorities() -> Result<Vec<u8>, BoxError> {
    let variable = |name| env::var_os(name).filter(|value| !value.is_empty());
    if let Some(file) = variable("AWS_CA_BUNDLE") {
        let failed = |error| format!("cannot read AWS_CA_BUNDLE {}: {error}", file.display());
        return Ok(fs::read(&file).map_err(failed)?);
    }

    // Directories and files that cannot be read are skipped.
    let directories = variable("SSL_CERT_DIR").unwrap_or_default();
    let entries = env::split_paths(&directories).flat_map(fs::read_dir);
    let files = entries.flatten().flatten().map(|entry| entry.path());
    let files: Vec<PathBuf> = files.chain(system_authorities()).collect();
    let texts = files
        .iter()
        .flat_map(fs::read)
        .map(|file| pem::ascii(&file));
    Ok(Vec::from_iter(texts).join("\n").into_bytes())
}

#[derive(Debug)]
struct Client(reqwest::Client);

#[async_trait]
impl HttpService for Client {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (mut head, body) = request.into_parts();
        let bytes = body.content_length();

        // Each piece of the body that the connection takes is reported as progress.
        let (progress, mut moved) = watch::channel(());
        let reporter = progress.clone();
        let chunks = axum::body::Body::new(body).into_data_stream();
        let pieces = chunks.map_ok(pieces).try_flatten();
        let pieces = pieces.inspect(move |_| reporter.send_replace(()));
        let body = match bytes {
            0 => reqwest::Body::from(Bytes::new()),
            _ => {
                head.headers.insert("content-length", bytes.into());
                reqwest::Body::wrap_stream(pieces)
            }
        };

        // The wait for the response starts again whenever the upload makes progress. But progress
        // only means that the connection has taken the bytes, which may then sit in buffers. So the
        // timeout also allows for the time that a slow link needs to drain those.
        let request = hyper::Request::from_parts(head, body).try_into();
        let mut sending = Box::pin(self.0.execute(request.map_err(classify)?));
        let drain_seconds = bytes.min(BUFFERED_BYTES_MAX) / SLOWEST_RATE;
        let stall_timeout = STALL_TIMEOUT + Duration::from_secs(drain_seconds as u64);
        let response = loop {
            tokio::select! {
                response = &mut sending => break response.map_err(classify)?,
                has_moved = timeout(stall_timeout, moved.changed()) => drop(has_moved.map_err(stalled)?),
            }
        };

        let (head, body) = hyper::Response::<reqwest::Body>::from(response).into_parts();
        let chunks = reqwest::Response::from(hyper::Response::new(body)).bytes_stream();
        // The timeout for a chunk runs only while the caller waits for it. A caller that requests
        // several objects at once reads them in turn, and may not get to this one for a long time.
        let chunks = stream::try_unfold(chunks.boxed(), async |mut chunks| {
            let chunk = timeout(STALL_TIMEOUT, chunks.try_next()).await;
            let chunk = chunk.map_err(stalled)?.map_err(classify)?;
            Ok(chunk.map(|chunk| (chunk, chunks)))
        });
        let mut body = HttpResponseBody::new(Chunks(Mutex::new(chunks.boxed())));

        // The body of an error says why the request was refused. It is read here, and put back.
        if head.status.is_client_error() || head.status.is_server_error() {
            let bytes = body.bytes().await?;
            note(Some(Refusal::of_response(head.status.as_u16(), &bytes)));
            body = bytes.into();
        }
        Ok(HttpResponse::from_parts(head, body))
    }
}

/// Splits `chunk` into parts of at most [`PIECE_BYTES`], without copying it.
fn pieces(chunk: Bytes) -> impl Stream<Item = Result<Bytes, axum::Error>> {
    let starts = (0..chunk.len()).step_by(PIECE_BYTES);
    stream::iter(
        starts.map(move |start| Ok(chunk.slice(start..chunk.len().min(start + PIECE_BYTES)))),
    )
}

/// A response body. The lock only makes it `Sync`, which `object_store` requires.
struct Chunks(Mutex<stream::BoxStream<'static, Result<Bytes, HttpError>>>);

impl http_body::Body for Chunks {
    type Data = Bytes;
    type Error = HttpError;

    fn poll_frame(
        self: std::pin::Pin<&mut Self>,
        context: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Option<Result<http_body::Frame<Bytes>, HttpError>>> {
        let chunk = self.0.lock().poll_next_unpin(context);
        chunk.map_ok(http_body::Frame::data)
    }
}

fn stalled(_: tokio::time::error::Elapsed) -> HttpError {
    note(None);
    let error = io::Error::other("the transfer makes no progress");
    HttpError::new(HttpErrorKind::Timeout, error)
}

/// Tells `object_store` whether to retry. Every request to an archive is safe to repeat.
fn classify(error: reqwest::Error) -> HttpError {
    note(None);
    let kind = if error.is_builder() || error.is_redirect() {
        HttpErrorKind::Unknown
    } else {
        HttpErrorKind::Request
    };
    // The error is shown to the user, so it must not include the URL, which can hold a signature.
    HttpError::new(kind, error.without_url())
}

#[cfg(test)]
mod tests;
