//! `etcdserverpb.Watch`.
//!
//! Unlike the other services, this one does not use generated code, because most of its responses
//! arrive already encoded.

use super::authenticate::{Authenticator, credentials};
use super::watch_body::WatchBody;
use super::{termination, until};
use crate::api::grpc::conventions::{compression, to_etcd_status};
use crate::error::Error;
use crate::memory::Account;
use crate::mvcc::watch::WatchPiece;
use crate::net::shutdown::Stopping;
use crate::net::transport::framing::{SplitMessages, grpc_response};
use crate::pb::etcdserverpb::*;
use futures_util::{Stream, StreamExt, future, stream};
use http_body::Body as HttpBody;
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::codec::BufferSettings;
use tonic::codegen::{BoxStream, Service, StdError, http};
use tonic::server::NamedService;
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstDecoder;

/// The initial size of a stream's request buffer, which fits most requests.
const REQUEST_BUFFER_BYTES: usize = 512;
const PATH: &str = "/etcdserverpb.Watch/Watch";

/// The watch service.
#[derive(Clone)]
pub struct Watch {
    authenticator: Authenticator,
    stopping: Stopping,
    decode_bytes_max: usize,
}

impl Watch {
    /// Creates the service with a request size limit. Its streams end when the server shuts down.
    pub fn new(authenticator: Authenticator, stopping: Stopping, decode_bytes_max: usize) -> Self {
        Self {
            authenticator,
            stopping,
            decode_bytes_max,
        }
    }

    /// Returns the responses to a stream of requests.
    fn watch(&self, request: Request<Streaming<WatchRequest>>) -> BoxStream<WatchPiece> {
        let credentials = credentials(request.metadata(), request.extensions());
        let account = request.extensions().get::<Arc<Account>>().cloned();
        let termination_error =
            termination(request.metadata(), &self.authenticator, &self.stopping);
        let (requests, read_error) = until_broken(request.into_inner());
        let responses = self.authenticator.watch(credentials, account, requests);
        let responses = responses.map(|response| Ok(response?));

        let authenticator = self.authenticator.clone();
        let end = async move {
            tokio::select! {
                status = read_error => status,
                error = termination_error => match error {
                    Error::Stopped => authenticator.end_of_watches().into(),
                    error => error.into(),
                },
            }
        };
        until(responses, end)
    }
}

impl NamedService for Watch {
    const NAME: &'static str = "etcdserverpb.Watch";
}

impl<B> Service<http::Request<B>> for Watch
where
    B: HttpBody + Send + 'static,
    B::Error: Into<StdError> + Send,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = future::Ready<Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let encoding = match request.uri().path() {
            PATH => compression(request.headers()),
            _ => Err(Status::unimplemented("")),
        };
        let encoding = match encoding {
            Ok(encoding) => encoding,
            Err(status) => return future::ready(Ok(status.into_http())),
        };

        let buffer = BufferSettings::new(REQUEST_BUFFER_BYTES, REQUEST_BUFFER_BYTES);
        let decoder = ProstDecoder::new(buffer);
        let bytes_max = Some(self.decode_bytes_max);
        let request =
            request.map(|body| Streaming::new_request(decoder, body, encoding, bytes_max));
        let is_split = request.extensions().get::<SplitMessages>().is_some();
        let body = WatchBody::new(self.watch(Request::from_http(request)), is_split);
        future::ready(Ok(grpc_response(Body::new(body))))
    }
}

/// Splits a request stream into the requests before the first read error and a future for that
/// error.
///
/// The future never completes if the client closes its side normally.
fn until_broken<T: Send + 'static>(
    requests: Streaming<T>,
) -> (
    impl Stream<Item = T> + Send + 'static,
    impl Future<Output = Status> + Send + 'static,
) {
    let (error_sender, status) = oneshot::channel();
    let requests = stream::unfold(
        (requests, error_sender),
        |(mut requests, error_sender)| async move {
            match requests.message().await {
                Ok(Some(request)) => Some((request, (requests, error_sender))),
                Ok(None) => None,
                Err(status) => {
                    // The receiver is gone if the response stream has already ended.
                    let _ = error_sender.send(to_etcd_status(status));
                    // Ending the stream here would look like a normal close by the client.
                    future::pending().await
                }
            }
        },
    );

    let status = async move {
        match status.await {
            Ok(status) => status,
            // The sender was dropped, so the requests have ended without an error.
            Err(_) => future::pending().await,
        }
    };
    (requests, status)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::tenant::catalog;
    use crate::mvcc::{Instance, Options};
    use crate::store::{Store, memory::Memory};

    /// The server's own keyspace is deleted, so the server stops before it closes the instance.
    #[tokio::test]
    async fn watch_ends_as_compacted_when_keyspace_is_deleted() {
        let store = Store::Memory(Memory::shared());
        let instance = Instance::open(store.clone(), "test", Options::default());
        let instance = instance.await.unwrap();
        let (stop, stopping) = Stopping::new();
        let authenticator = Authenticator::new(instance.clone());
        let watch = Watch::new(authenticator, stopping, usize::MAX);
        let decoder = ProstDecoder::<WatchRequest>::default();
        let requests = Streaming::new_request(decoder, Body::empty(), None, None);
        let mut responses = watch.watch(Request::new(requests));
        catalog::delete(&store, "test").await.unwrap();
        instance.failed().await;
        stop.send_replace(true);
        let end = responses.next().await.and_then(Result::err).unwrap();
        assert_eq!(end.message(), Error::Compacted.to_string());
        instance.close().await;
    }
}
