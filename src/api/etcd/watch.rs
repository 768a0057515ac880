//! `etcdserverpb.Watch`.
//!
//! Unlike the other services, this one does not use generated code, because most of its responses
//! arrive already encoded.

use super::authenticate::{Authenticator, credentials};
use super::{termination, until};
use crate::api::grpc::conventions::to_etcd_status;
use crate::api::shutdown::Stopping;
use crate::error::Error;
use crate::mvcc::WatchOutput;
use crate::pb::etcdserverpb::*;
use futures_util::{FutureExt, Stream, StreamExt, future, stream};
use http_body::Body as HttpBody;
use std::convert::Infallible;
use std::task::{Context, Poll};
use tokio::sync::oneshot;
use tonic::body::Body;
use tonic::codec::{Codec, CompressionEncoding, EncodeBuf, Encoder};
use tonic::codegen::{BoxFuture, BoxStream, Service, StdError, http};
use tonic::server::{Grpc, NamedService, StreamingService};
use tonic::{Request, Response, Status, Streaming};
use tonic_prost::ProstDecoder;

const PATH: &str = "/etcdserverpb.Watch/Watch";

/// The watch service.
#[derive(Clone)]
pub struct Watch {
    authenticator: Authenticator,
    stopping: Stopping,
    decode_bytes_max: usize,
    encode_bytes_max: usize,
}

impl Watch {
    /// Creates the service with the given message size limits. Its streams end when the server
    /// shuts down.
    pub fn new(
        authenticator: Authenticator,
        stopping: Stopping,
        decode_bytes_max: usize,
        encode_bytes_max: usize,
    ) -> Self {
        Self {
            authenticator,
            stopping,
            decode_bytes_max,
            encode_bytes_max,
        }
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
    type Future = BoxFuture<Self::Response, Infallible>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        if request.uri().path() != PATH {
            return future::ready(Ok(Status::unimplemented("").into_http())).boxed();
        }
        let watch = self.clone();
        let mut grpc = Grpc::new(WatchCodec)
            .apply_max_message_size_config(Some(self.decode_bytes_max), Some(self.encode_bytes_max))
            .accept_compressed(CompressionEncoding::Gzip);
        async move { Ok(grpc.streaming(watch, request).await) }.boxed()
    }
}

impl StreamingService<WatchRequest> for Watch {
    type Response = WatchOutput;
    type ResponseStream = BoxStream<WatchOutput>;
    type Future = future::Ready<Result<Response<Self::ResponseStream>, Status>>;

    fn call(&mut self, request: Request<Streaming<WatchRequest>>) -> Self::Future {
        let credentials = credentials(request.metadata(), request.extensions());
        let ending = termination(request.metadata(), &self.authenticator, &self.stopping);
        let (requests, broken) = until_broken(request.into_inner());
        let responses = self.authenticator.watch(credentials, requests);
        let responses = responses.map(|response| Ok(response?));
        let authenticator = self.authenticator.clone();
        let end = async move {
            tokio::select! {
                status = broken => status,
                error = ending => match error {
                    Error::Stopped => authenticator.end_of_watches().into(),
                    error => error.into(),
                },
            }
        };
        future::ready(Ok(Response::new(until(responses, end))))
    }
}

/// Decodes watch requests and writes responses that may already be encoded.
struct WatchCodec;

impl Codec for WatchCodec {
    type Encode = WatchOutput;
    type Decode = WatchRequest;
    type Encoder = Self;
    type Decoder = ProstDecoder<WatchRequest>;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::default()
    }
}

impl Encoder for WatchCodec {
    type Item = WatchOutput;
    type Error = Status;

    fn encode(&mut self, response: WatchOutput, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        let encoded = response.encode(buffer);
        encoded.map_err(|error| Status::internal(error.to_string()))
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
    let (broken, status) = oneshot::channel();
    let requests = stream::unfold((requests, broken), |(mut requests, broken)| async move {
        match requests.message().await {
            Ok(Some(request)) => Some((request, (requests, broken))),
            Ok(None) => None,
            Err(status) => {
                // The receiver is gone if the response stream has already ended.
                let _ = broken.send(to_etcd_status(status));
                // Ending the stream here would look like a normal close by the client.
                future::pending().await
            }
        }
    });
    let status = async move {
        match status.await {
            Ok(status) => status,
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
        let mut watch = Watch::new(authenticator, stopping, usize::MAX, usize::MAX);
        let decoder = ProstDecoder::<WatchRequest>::default();
        let requests = Streaming::new_request(decoder, Body::empty(), None, None);
        let responses = StreamingService::call(&mut watch, Request::new(requests)).await;
        let mut responses = responses.unwrap().into_inner();
        catalog::delete(&store, "test").await.unwrap();
        instance.failed().await;
        stop.send_replace(true);
        let end = responses.next().await.and_then(Result::err).unwrap();
        assert_eq!(end.message(), Error::Compacted.to_string());
        instance.close().await;
    }
}
