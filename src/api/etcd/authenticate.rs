//! Authenticates requests and returns an instance handle restricted to the caller's permissions.

use crate::api::grpc::unary::RequestContext;
use crate::api::origin::Origin;
use crate::error::Error;
use crate::mvcc::auth::Credentials;
use crate::mvcc::{Instance, WatchOutput};
use crate::pb::etcdserverpb::{TxnRequest, TxnResponse, WatchRequest};
use crate::store::Leadership;
use futures_util::Stream;
use std::sync::Arc;
use tokio::sync::{Semaphore, watch};
use tonic::codegen::http::header::AUTHORIZATION;
use tonic::codegen::http::{HeaderMap, HeaderName};
use tonic::metadata::MetadataMap;
use tonic::{Extensions, Request, Status};

/// The headers in which etcd clients send the auth token, for gRPC and HTTP respectively.
static TOKEN: [HeaderName; 2] = [HeaderName::from_static("token"), AUTHORIZATION];
/// Prefix of the token in HTTP.
const BEARER: &str = "Bearer ";

/// Wraps an instance and authenticates its callers.
#[derive(Clone)]
pub struct Authenticator {
    instance: Instance,
    /// The handle that all callers use while authentication is disabled.
    anonymous: Instance,
}

impl Authenticator {
    /// Creates an authenticator for `instance`.
    pub fn new(instance: Instance) -> Self {
        Self {
            anonymous: instance.anonymous(),
            instance,
        }
    }

    /// Returns the instance handle for the caller of `request`.
    pub async fn open<T>(&self, request: &Request<T>) -> Result<Instance, Status> {
        self.open_for(&credentials(request.metadata(), request.extensions()))
            .await
    }

    /// Returns the shared handle if authentication is disabled.
    pub fn anonymous(&self) -> Option<&Instance> {
        (!self.instance.state().auth.enabled).then_some(&self.anonymous)
    }

    /// Returns the instance handle for the caller that a request context identifies.
    pub async fn open_in(&self, context: RequestContext) -> Result<Instance, Status> {
        self.open_for(&credentials_of(&context.headers, Some(&context.origin)))
            .await
    }

    /// Runs a read as the caller, and repeats it if the auth rules changed after the caller was
    /// authenticated.
    pub async fn read_for<T, F>(
        &self,
        context: RequestContext,
        read: impl FnMut(Instance) -> F,
    ) -> Result<T, Status>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let credentials = credentials_of(&context.headers, Some(&context.origin));
        drop(context);
        Ok(self.instance.read_as(&credentials, read).await?)
    }

    /// Returns the instance handle for `credentials`.
    pub async fn open_for(&self, credentials: &Credentials) -> Result<Instance, Status> {
        Ok(self.instance.admit(credentials).await?)
    }

    /// Runs a cleanup transaction with the server's privileges, since the caller may have lost its
    /// permissions.
    pub async fn clean_up(&self, request: TxnRequest) -> Result<TxnResponse, Error> {
        self.instance.txn(request).await
    }

    /// Returns a receiver of leadership changes.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.instance.leadership()
    }

    /// Serves one watch stream for a client with these credentials. Its watchers count against
    /// `budget`.
    pub fn watch(
        &self,
        credentials: Credentials,
        budget: Option<Arc<Semaphore>>,
        requests: impl Stream<Item = WatchRequest> + Send + 'static,
    ) -> impl Stream<Item = Result<WatchOutput, Error>> + Send + 'static {
        self.instance
            .watch_within(Some(credentials), budget, requests)
    }

    /// Returns the error that ends watch streams on shutdown.
    pub fn end_of_watches(&self) -> Error {
        self.instance.end_of_watches()
    }
}

/// Returns the credentials of a gRPC call. A token that is not text is treated as empty.
pub fn credentials(metadata: &MetadataMap, extensions: &Extensions) -> Credentials {
    credentials_of(
        metadata.as_ref(),
        extensions.get().map(Arc::<Origin>::as_ref),
    )
}

/// Returns the credentials in the headers and origin of a request.
pub fn credentials_of(headers: &HeaderMap, origin: Option<&Origin>) -> Credentials {
    let token = TOKEN.iter().find_map(|name| headers.get(name));
    let text = token.map(|token| token.to_str().unwrap_or_default());
    Credentials {
        token: text.map(|text| Arc::from(text.strip_prefix(BEARER).unwrap_or(text))),
        certified: origin.and_then(|origin| origin.certified.clone()),
    }
}
