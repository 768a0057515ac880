//! Authenticates requests and returns an instance handle restricted to the caller's permissions.

use crate::api::grpc::outage::{self, CallFacts};
use crate::api::grpc::unary::RequestContext;
use crate::error::Error;
use crate::memory::Account;
use crate::mvcc::Instance;
use crate::mvcc::auth::Credentials;
use crate::mvcc::instance::audit::Remote;
use crate::mvcc::watch::WatchPiece;
use crate::net::logins::{token_header, token_text};
use crate::net::origin::Origin;
use crate::pb::etcdserverpb::{TxnRequest, TxnResponse, WatchRequest};
use crate::store::Leadership;
use futures_util::Stream;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tonic::codegen::http::HeaderMap;
use tonic::metadata::MetadataMap;
use tonic::{Extensions, Request, Status};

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
        let origin = request.extensions().get().map(Arc::<Origin>::as_ref);
        let credentials = credentials_of(request.metadata().as_ref(), origin);
        self.open_from(&credentials, origin).await
    }

    /// Like [`open`](Self::open), for the calls that make up a member's status and for its snapshot.
    /// Only these accept a login that was made without a leader, while there is still none.
    pub(super) async fn open_even_without_leader<T>(
        &self,
        request: &Request<T>,
    ) -> Result<Instance, Status> {
        let origin = request.extensions().get().map(Arc::<Origin>::as_ref);
        let credentials = credentials_of(request.metadata().as_ref(), origin);
        let instance = self
            .instance
            .admit_even_without_leader(&credentials)
            .await?;
        Ok(with_origin(instance, &credentials, origin))
    }

    async fn open_from(
        &self,
        credentials: &Credentials,
        origin: Option<&Origin>,
    ) -> Result<Instance, Status> {
        let instance = self.open_for(credentials).await?;
        Ok(with_origin(instance, credentials, origin))
    }

    /// Returns the shared handle if authentication is disabled.
    pub fn anonymous(&self) -> Option<&Instance> {
        (!self.instance.state().auth.enabled).then_some(&self.anonymous)
    }

    /// Like [`anonymous`](Self::anonymous), for a write. The audit log needs a handle for each call.
    pub(crate) fn anonymous_writer(&self) -> Option<&Instance> {
        self.anonymous().filter(|instance| !instance.is_audited())
    }

    /// Returns the instance handle for the caller that a request context identifies.
    pub async fn open_in(&self, context: RequestContext) -> Result<Instance, Status> {
        let origin = Some(&*context.origin);
        let credentials = credentials_of(&context.headers, origin);
        self.open_from(&credentials, origin).await
    }

    /// Runs a read as the caller, and repeats it if the auth rules changed after the caller was
    /// authenticated.
    pub async fn read_for<T, F>(
        &self,
        context: RequestContext,
        mut read: impl FnMut(Instance) -> F,
    ) -> Result<T, Status>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let RequestContext { headers, origin } = context;
        let credentials = credentials_of(&headers, Some(&origin));
        drop(headers);
        let read = |instance: Instance| {
            remember_login(&origin, &credentials, &instance);
            read(instance)
        };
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

    /// Returns whether the callers are operators of a server with tenants.
    pub(crate) fn is_for_operators(&self) -> bool {
        self.instance.is_for_operators()
    }

    /// Returns a receiver of leadership changes.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.instance.leadership()
    }

    /// Returns whether this server is a member that is cut off from its cluster.
    pub(super) fn is_cut_off(&self) -> bool {
        self.instance.is_cut_off()
    }

    /// Fails if this server cannot serve, and therefore refuses the call.
    pub(super) fn check_outage(&self, call: impl FnOnce() -> CallFacts) -> Result<(), Error> {
        outage::check(&self.instance, call)
    }

    /// Returns Raft's election timeout, or `None` if this server is not a Raft member.
    pub(super) fn election_timeout(&self) -> Option<Duration> {
        Some(self.instance.store().member()?.election_timeout())
    }

    /// See [`Instance::cut_off`].
    pub(crate) fn cut_off(&self, duration: Duration) -> impl Future<Output = ()> + Send + use<> {
        self.instance.cut_off(duration)
    }

    /// Serves one watch stream for a client with these credentials. Its watchers count against
    /// `account`.
    pub(crate) fn watch(
        &self,
        credentials: Credentials,
        account: Option<Arc<Account>>,
        requests: impl Stream<Item = WatchRequest> + Send + 'static,
    ) -> impl Stream<Item = Result<WatchPiece, Error>> + Send + 'static {
        self.instance
            .watch_within(Some(credentials), account, requests)
    }

    /// Returns the error that ends watch streams on shutdown.
    pub fn end_of_watches(&self) -> Error {
        self.instance.end_of_watches()
    }
}

/// Makes the caller known to its connection, and the connection to the audit log.
fn with_origin(instance: Instance, credentials: &Credentials, origin: Option<&Origin>) -> Instance {
    let Some(origin) = origin else {
        return instance;
    };
    remember_login(origin, credentials, &instance);

    if !instance.is_audited() {
        return instance;
    }
    instance.with_remote(Remote {
        address: origin.peer,
        certificate: origin.common_name().map(str::to_owned),
    })
}

/// Lets the connection name the user of `instance` for later calls with the same token.
fn remember_login(origin: &Origin, credentials: &Credentials, instance: &Instance) {
    if let Some((token, user)) = credentials.token.as_ref().zip(instance.user_name()) {
        origin.logins.remember(token, user);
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
    Credentials {
        token: token_header(headers).map(token_text).map(Arc::from),
        certified: origin.and_then(|origin| origin.certified.clone()),
    }
}
