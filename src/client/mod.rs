//! gRPC clients: [`Client`] for kvtool and etcd servers, and [`sharded`] for the sharded service.

// - `builder`: the settings of a connection, for programs that use the library.
// - `endpoint`: the connection flags, and the addresses built from them.
// - `transport`: adds the token to each request, and logs in again when it is rejected.
// - `tls_files`: the certificates of a client.
// - `host_url`: a URL that names a TCP address or a Unix socket.
// - `errors`: describes request errors.
// - `diagnosis`: finds out why a server does not serve requests.
// - `foundationdb`: asks a server for the state of its FoundationDB cluster.
// - `kine`: adapts requests to kine, and corrects its responses.
// - `leases`: looks up and renews leases.
// - `login`: obtains tokens, and shares them between connections.
// - `metrics`: fetches and parses a server's Prometheus metrics.
// - `scan`: scans a key range at one revision.
// - `server_kind`: tells kvtool, etcd and kine apart.
// - `sharded`: exports the client of the sharded service, which lives in `shard/client/`.
// - `space`: reads the size and the quota of a store.
// - `split`: finds servers that look like one cluster, but are separate ones.
// - `survey`: finds the members of a cluster, and connects to each.
// - `watch`: watches a key range from a given revision.
// - `windows`: chooses where each page of a scan ends.
// - `tenant`: selects the instance of an operator's connections.
// - `testing`: an in-process server with authentication enabled, for tests.

mod builder;
pub(crate) mod diagnosis;
pub mod endpoint;
pub(crate) mod errors;
pub(crate) mod foundationdb;
pub(crate) mod host_url;
pub(crate) mod kine;
mod leases;
mod login;
pub(crate) mod metrics;
pub(crate) mod scan;
mod server_kind;
pub mod sharded;
pub(crate) mod space;
pub(crate) mod split;
pub(crate) mod survey;
pub(crate) mod tenant;
#[cfg(test)]
pub(crate) mod testing;
mod tls_files;
mod transport;
pub(crate) mod watch;
pub(crate) mod windows;

pub(crate) use builder::default_args;
pub use builder::{ClientBuilder, DialError};
pub(crate) use server_kind::ServerKind;
pub(crate) use transport::SingleRequest;
pub use transport::{Token, Transport};

use crate::advice::Details;
use crate::error::Error;
use crate::error::retry::is_transient;
use crate::pb::etcdserverpb::auth_client::AuthClient;
use crate::pb::etcdserverpb::cluster_client::ClusterClient;
use crate::pb::etcdserverpb::kv_client::KvClient;
use crate::pb::etcdserverpb::lease_client::LeaseClient;
use crate::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use crate::pb::etcdserverpb::watch_client::WatchClient;
use crate::pb::etcdserverpb::{RangeRequest, ResponseHeader, StatusRequest, StatusResponse};
use crate::pb::kvtool::admin::v1::clients_client::ClientsClient;
use crate::pb::kvtool::admin::v1::standby_client::StandbyClient;
use crate::pb::kvtool::admin::v1::{GetStandbyRequest, StandbyRecord, StandbyStatus};
use crate::store::raft::Summary;
use anyhow::{Context, Result};
use bytes::Bytes;
use endpoint::{ClientArgs, Endpoint};
use errors::error_message;
use futures_util::future::ready;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use login::{Account, SharedLogins};
use parking_lot::Mutex;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use survey::{Reached, Role};
use tonic::metadata::MetadataValue;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// The maximum size of a received message. It is gRPC's own limit, so only the server restricts
/// response sizes.
pub(crate) const MESSAGE_LIMIT_BYTES: usize = i32::MAX as usize;

/// The number of leases that a command looks up concurrently.
pub(crate) const LEASES_AT_ONCE: usize = 64;

/// No endpoint could be reached.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ConnectError(String);

impl ConnectError {
    /// Creates an error from a message that names the endpoints and says what to check.
    pub fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

/// What kvtool sends beside etcd's status.
pub(crate) struct StatusMetadata {
    /// Only a Raft member has one.
    pub(crate) summary: Option<Summary>,
    pub(crate) details: Details,
}

/// The service clients of one connection to a server. Clones share the connection.
#[derive(Debug, Clone)]
pub struct Client {
    /// The KV service.
    pub kv: KvClient<Transport>,
    /// The Watch service.
    pub watch: WatchClient<Transport>,
    /// The Lease service.
    pub lease: LeaseClient<Transport>,
    /// The Maintenance service.
    pub maintenance: MaintenanceClient<Transport>,
    /// The Cluster service.
    pub cluster: ClusterClient<Transport>,
    /// The Auth service.
    pub auth: AuthClient<Transport>,
    /// kvtool's table of clients.
    pub(crate) clients: ClientsClient<Transport>,
    /// The status and promotion of a kvtool standby.
    pub(crate) standby: StandbyClient<Transport>,
    /// The connection, from which callers create clients of other services.
    pub(crate) transport: Transport,
    endpoint: Endpoint,
    command_timeout: Duration,
}

impl Client {
    /// Connects as [`Dialer::connect`] does, and authenticates if `--user` is given.
    ///
    /// # Errors
    ///
    /// Fails if the flags are invalid, no endpoint is reachable or authentication fails.
    pub async fn connect(args: &ClientArgs) -> Result<Self> {
        Dialer::new(args)?.connect().await
    }

    /// Returns the URL of the connected endpoint.
    pub fn url(&self) -> &str {
        self.endpoint.url()
    }

    pub(crate) fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// Returns whether the server lacks kvtool's own services, as etcd and kine do. It is `false`
    /// if the request fails for another reason.
    pub(crate) async fn lacks_kvtool_services(&self) -> bool {
        matches!(self.standby_status().await, Ok(None))
    }

    /// Waits until the member has caught up, by making a linearizable read. The user may lack
    /// permission for the key, but the member checks that only afterwards, so a denial counts too.
    pub(crate) async fn catch_up(&self) -> Result<(), Status> {
        match header(&mut self.clone(), kine::HEALTH_KEY).await {
            Err(status) if crate::error::retry::is_transient(&status) => Err(status),
            // A proxy may be the first to notice the deadline.
            Err(status) if status.code() == Code::Cancelled => Err(status),
            _ => Ok(()),
        }
    }

    /// Wraps `message` in a request limited by `--command-timeout`. Do not use it for streams or
    /// long waits.
    pub fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(self.command_timeout);
        request
    }

    /// Returns what a server that is or was a standby reports, or `None` if the server is not
    /// kvtool.
    pub(crate) async fn standby_status(&self) -> Result<Option<StandbyStatus>, Status> {
        let request = self.request(GetStandbyRequest {});
        match self.standby.clone().get_standby(request).await {
            Err(status) if status.code() == Code::Unimplemented => Ok(None),
            response => Ok(Some(response?.into_inner())),
        }
    }

    /// Returns the record of a server that is or was a standby.
    pub(crate) async fn standby_record(&self) -> Result<Option<StandbyRecord>, Status> {
        Ok(self
            .standby_status()
            .await?
            .and_then(|status| status.record))
    }

    /// Returns the server's status, and what kvtool adds to it.
    pub(crate) async fn status(&self) -> Result<(StatusResponse, StatusMetadata), Status> {
        let mut request = self.request(StatusRequest {});
        // kvtool puts the summary in a response header if the request has the same header.
        let wanted = MetadataValue::from_bytes(&[1]);
        request.metadata_mut().insert_bin(Summary::HEADER, wanted);

        let response = self.maintenance.clone().status(request).await?;
        let header = response.metadata().get_bin(Summary::HEADER);
        let summary = header.and_then(|value| prost::Message::decode(value.to_bytes().ok()?).ok());
        let details = Details::of(response.metadata());
        Ok((response.into_inner(), StatusMetadata { summary, details }))
    }
}

/// Whether a server that has responded should get the requests of a command.
enum Readiness {
    /// The server is used at once, and no further endpoint is tried.
    Ready,
    /// The server is a learner or has no leader, so it rejects many requests. It is used only if no
    /// server is ready, and no other fallback has a higher `revision`.
    Fallback { revision: i64 },
}

/// Opens connections according to the flags, prompting for the password at most once.
#[derive(Debug)]
pub struct Dialer {
    pub(crate) args: ClientArgs,
    endpoints: Vec<Endpoint>,
    /// Further endpoints of the same cluster, which `discover` has taken from the URLs that its
    /// members advertise. They are tried after the *given* endpoints, which the flags name.
    discovered: Mutex<Vec<Endpoint>>,
    /// The user name and the password, or `None` without `--user`.
    pub(crate) credentials: Option<(String, String)>,
    /// A file that is read again at each login, so that the password can change.
    pub(crate) password_file: Option<PathBuf>,
    /// The logins that connections share, or `None` if each connection logs in by itself.
    logins: Option<Arc<SharedLogins>>,
}

impl Dialer {
    /// Validates the flags without connecting.
    ///
    /// # Errors
    ///
    /// Fails if an endpoint or TLS file is invalid, or the password is missing.
    pub fn new(args: &ClientArgs) -> Result<Self> {
        Ok(Self {
            endpoints: args.endpoints()?,
            discovered: Mutex::default(),
            credentials: args.credentials()?,
            password_file: None,
            logins: None,
            args: args.clone(),
        })
    }

    /// Returns a dialer for the same endpoints that selects another instance, or none.
    pub(crate) fn for_tenant(&self, tenant: Option<&str>) -> Self {
        Self {
            endpoints: self.endpoints.clone(),
            discovered: Mutex::default(),
            credentials: self.credentials.clone(),
            password_file: self.password_file.clone(),
            logins: None,
            args: ClientArgs {
                tenant: tenant.map(str::to_owned),
                ..self.args.clone()
            },
        }
    }

    /// Returns the instance that the connections select.
    pub(crate) fn tenant(&self) -> Option<&str> {
        self.args.tenant.as_deref()
    }

    /// Returns the endpoints in the order they are tried.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// Returns whether the flags name the endpoint `url`.
    pub(crate) fn is_given(&self, url: &str) -> bool {
        self.endpoints.iter().any(|endpoint| endpoint.url() == url)
    }

    /// Returns the given endpoints, and then the discovered ones.
    pub(crate) fn all_endpoints(&self) -> Vec<Endpoint> {
        [&self.endpoints[..], &self.discovered.lock()].concat()
    }

    /// Replaces the discovered endpoints with `urls`. A URL is left out if it is a given endpoint,
    /// or if it would weaken the connection, as a plaintext URL does for a user who chose TLS.
    pub(crate) fn discover(&self, urls: Vec<String>) {
        let mut endpoints = survey::advertised(self, &urls).unwrap_or_default();
        endpoints.retain(|endpoint| !self.is_given(endpoint.url()));
        for endpoint in &mut endpoints {
            endpoint.reconnects = self.endpoints.iter().all(|given| given.reconnects);
        }
        *self.discovered.lock() = endpoints;
    }

    /// Makes every request of a client fail once its connection has broken.
    ///
    /// By default, a channel opens a new connection without telling the caller. By then, a restored
    /// or entirely different server may listen at the same address. With this setting, what the
    /// caller has checked about the server holds for as long as it uses that client.
    pub(crate) fn without_silent_reconnects(mut self) -> Self {
        for endpoint in &mut self.endpoints {
            endpoint.reconnects = false;
        }
        self
    }

    /// Makes all connections to an endpoint use one token, for as long as the server accepts it.
    pub(crate) fn sharing_logins(mut self) -> Self {
        self.logins = Some(Arc::default());
        self
    }

    /// Connects to the first endpoint that can serve requests, or else to the one with the newest data.
    ///
    /// # Errors
    ///
    /// Fails if no endpoint is reachable or authentication fails.
    pub async fn connect(&self) -> Result<Client> {
        self.connect_to_one_of(&self.all_endpoints()).await
    }

    /// Like [`Dialer::connect`], but starts with the endpoint that follows that of the `failed`
    /// client. If `b` of `a, b, c` has failed, the order is `c, a, b`.
    ///
    /// # Errors
    ///
    /// Fails if no endpoint is reachable or authentication fails.
    pub(crate) async fn connect_behind(&self, failed: &Client) -> Result<Client> {
        // The given endpoints stay ahead of the discovered ones, so each list is rotated by itself.
        // The failed endpoint is taken out of its list and tried last of all.
        let mut lists = [self.endpoints.clone(), self.discovered.lock().clone()];
        let mut failed_endpoint = Vec::new();
        for list in &mut lists {
            if let Some(index) = list
                .iter()
                .position(|endpoint| endpoint.url() == failed.url())
            {
                failed_endpoint.push(list.remove(index));
                list.rotate_left(index);
            }
        }

        self.connect_to_one_of(&[lists.concat(), failed_endpoint].concat())
            .await
    }

    /// Tries `endpoints` in order, as [`Dialer::connect`] describes.
    async fn connect_to_one_of(&self, endpoints: &[Endpoint]) -> Result<Client> {
        let mut failures = Vec::new();
        let mut fallback = None;
        let mut fallback_revision: Option<i64> = None;
        for (index, endpoint) in endpoints.iter().enumerate() {
            let is_last = index + 1 == endpoints.len();
            let attempt = if is_last && fallback.is_none() {
                // This is the only candidate left, so probing it is pointless.
                let connected = self.connect_to(endpoint).await;
                connected.map(|client| (client, Readiness::Ready))
            } else {
                // The box keeps the futures of all callers small enough for a debug build's stack.
                Box::pin(self.probe(endpoint)).await
            };

            match attempt {
                Ok((client, Readiness::Ready)) => return Ok(client),
                Ok((client, Readiness::Fallback { revision })) => {
                    let has_newest_data = fallback_revision.is_none_or(|best| revision > best);
                    if has_newest_data {
                        fallback = Some(client);
                        fallback_revision = Some(revision);
                    }
                }
                Err(error) if may_differ_elsewhere(&error) => failures.push(error_message(&error)),
                Err(error) => return Err(error),
            }
        }

        // If the command fails, the diagnosis probes the endpoint that was dialed last. That must
        // be the one in use, although other endpoints may have been tried after it.
        if let Some(client) = &fallback {
            *diagnosis::DIALED.lock() = Some(client.endpoint.clone());
        }
        fallback.ok_or_else(|| ConnectError(failures.join("; ")).into())
    }

    /// Connects to an endpoint and requests its status, because a frozen server still accepts
    /// connections.
    async fn probe(&self, endpoint: &Endpoint) -> Result<(Client, Readiness)> {
        let probe = async {
            let client = self.connect_to(endpoint).await?;
            let readiness = match Reached::over(client.clone()).await {
                Ok(server) => match server.role() {
                    Role::Leader | Role::Follower => Readiness::Ready,
                    Role::Learner | Role::Leaderless => Readiness::Fallback {
                        revision: server.revision(),
                    },
                },
                Err(status) if is_transient(&status) => {
                    return Err(status)
                        .with_context(|| format!("{} is unavailable", endpoint.url()));
                }
                // A permanent error still shows that the server is responsive.
                Err(_) => Readiness::Ready,
            };
            Ok((client, readiness))
        };

        // The dial timeout covers the connection, the login and the status request together. The
        // outer result reports that timeout, and the inner one is the probe's own.
        self.in_time(endpoint, probe.map(Ok)).await?
    }

    /// Opens a new connection to `endpoint` and authenticates.
    ///
    /// # Errors
    ///
    /// Fails if the endpoint is unreachable or authentication fails.
    pub async fn connect_to(&self, endpoint: &Endpoint) -> Result<Client> {
        *diagnosis::DIALED.lock() = Some(endpoint.clone());
        let channel = self.in_time(endpoint, endpoint.connect()).await?;
        let transport = match self.log_in(channel.clone(), endpoint).await {
            Err(error) if error.downcast_ref().is_some_and(is_learner) => {
                let token = self.log_in_elsewhere(endpoint).await.ok_or(error)?;
                Transport::new(channel, token)
            }
            transport => transport?,
        };
        Ok(self.client(transport, endpoint))
    }

    /// Obtains a token from another endpoint. A learner rejects `Authenticate` but accepts tokens
    /// that other members issued.
    async fn log_in_elsewhere(&self, learner: &Endpoint) -> Option<Token> {
        let others = self.endpoints.iter();
        let others = others.filter(|endpoint| endpoint.url() != learner.url());
        // Try all endpoints concurrently, because one may be frozen.
        let tokens: FuturesUnordered<_> = others.map(|endpoint| self.token(endpoint)).collect();
        let mut tokens = tokens.filter_map(|token| ready(token.ok()));
        tokens.next().await
    }

    /// Opens another connection to the endpoint of `client`.
    ///
    /// # Errors
    ///
    /// Fails if the endpoint is unreachable or authentication fails.
    pub(crate) async fn connect_again(&self, client: &Client) -> Result<Client> {
        self.connect_to(&client.endpoint).await
    }

    /// Opens `count` connections that share one token, spread evenly over `endpoints`.
    ///
    /// # Errors
    ///
    /// Fails if an endpoint is unreachable or authentication fails.
    pub(crate) async fn connect_many(
        &self,
        endpoints: &[Endpoint],
        count: usize,
    ) -> Result<Vec<Client>> {
        let mut clients: Vec<Client> = Vec::with_capacity(count);
        for endpoint in endpoints.iter().cycle().take(count) {
            let channel = self.in_time(endpoint, endpoint.connect()).await?;
            let transport = match clients.first() {
                Some(first) => first.transport.over(channel),
                None => self.log_in(channel, endpoint).await?,
            };
            clients.push(self.client(transport, endpoint));
        }
        Ok(clients)
    }

    /// Returns a token for connections opened by other means. It is empty without `--user`.
    ///
    /// # Errors
    ///
    /// Fails if the endpoint is unreachable or authentication fails.
    pub(crate) async fn token(&self, endpoint: &Endpoint) -> Result<Token> {
        if self.credentials.is_none() && self.tenant().is_none() {
            return Ok(Token::default());
        }

        let channel = self.in_time(endpoint, endpoint.connect()).await?;
        Ok(self.log_in(channel, endpoint).await?.token())
    }

    /// Waits up to `--dial-timeout` for `connection`, a future that connects to `endpoint`.
    ///
    /// # Errors
    ///
    /// Returns a [`ConnectError`] on timeout, or with the cause that `connection` reports.
    pub(crate) async fn in_time<C>(
        &self,
        endpoint: &Endpoint,
        connection: impl Future<Output = Result<C, String>>,
    ) -> Result<C> {
        let url = endpoint.url();
        match tokio::time::timeout(self.args.dial_timeout, connection).await {
            Ok(Ok(connection)) => Ok(connection),
            Ok(Err(cause)) => Err(ConnectError(connect_error_message(url, &cause)).into()),
            Err(_elapsed) => Err(ConnectError(format!(
                "{url} did not respond within {}: check the address and the network",
                humantime::format_duration(self.args.dial_timeout)
            ))
            .into()),
        }
    }

    /// Selects the tenant and authenticates, as far as the flags ask for either.
    async fn log_in(&self, channel: Channel, endpoint: &Endpoint) -> Result<Transport> {
        let url = endpoint.url();
        let mut selection = Token::default();
        if let Some(name) = self.tenant() {
            selection.tenant = Some(tenant::header_value(name)?);
            let transport = Transport::new(channel.clone(), selection.clone());
            let checked = tenant::check_selection(transport, self.args.command_timeout).await;
            checked.with_context(|| format!("cannot select {name:?} at {url}"))?;
        }

        let Some((name, password)) = &self.credentials else {
            return Ok(Transport::new(channel, selection));
        };
        let account = Account {
            url: url.to_owned(),
            name: name.clone(),
            password: password.clone(),
            password_file: self.password_file.clone(),
            selection,
            timeout: self.args.command_timeout,
            logins: self.logins.clone().unwrap_or_default(),
        };
        let token = match self.logins {
            Some(_) => account.shared_token(channel.clone()).await,
            None => account.log_in(channel.clone()).await,
        };
        let token = token.with_context(|| format!("cannot log in as {name} at {url}"))?;
        Ok(Transport::new(channel, token).renewed_by(account))
    }

    /// Returns a client on the same connection that has no rights while authentication is enabled.
    ///
    /// Sending no token would not achieve that, because the server would then take the user from
    /// the client certificate. This client therefore sends a token that is invalid.
    pub(crate) fn anonymous(&self, client: &Client) -> Client {
        let token = Token {
            token: Some(MetadataValue::from_static("anonymous")),
            tenant: None,
        };
        let transport = Transport::new(client.transport.channel.clone(), token);
        self.client(transport, &client.endpoint)
    }

    pub(crate) fn client(&self, transport: Transport, endpoint: &Endpoint) -> Client {
        Client {
            transport: transport.clone(),
            standby: StandbyClient::new(transport.clone()),
            kv: KvClient::new(transport.clone()).max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            watch: WatchClient::new(transport.clone())
                .max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            lease: LeaseClient::new(transport.clone())
                .max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            maintenance: MaintenanceClient::new(transport.clone()),
            cluster: ClusterClient::new(transport.clone()),
            clients: ClientsClient::new(transport.clone()),
            auth: AuthClient::new(transport),
            endpoint: endpoint.clone(),
            command_timeout: self.args.command_timeout,
        }
    }
}

/// Returns a small request that a server can answer without a quorum.
pub(crate) fn any_stale_read() -> RangeRequest {
    RangeRequest {
        key: "health".into(),
        serializable: true,
        count_only: true,
        ..RangeRequest::default()
    }
}

/// Returns a response header with the server's current revision and IDs, by counting `key`.
///
/// # Errors
///
/// Returns the status of the failed range request.
pub(crate) async fn header(client: &mut Client, key: Bytes) -> Result<ResponseHeader, Status> {
    let request = client.request(RangeRequest {
        key,
        count_only: true,
        ..Default::default()
    });
    let response = client.kv.range(request).await?.into_inner();
    Ok(response.header.unwrap_or_default())
}

/// Returns whether the requested revision has been compacted.
pub(crate) fn is_compacted(status: &Status) -> bool {
    // etcd's gRPC proxy passes the error on without its code.
    let code = match status.code() {
        Code::Unknown => Error::Compacted.code(),
        code => code,
    };
    Error::relayed(code, status.message()) == Error::Compacted
}

/// Returns whether the server rejected the request because of overload or a rate limit.
pub(crate) fn is_too_many(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::TooManyRequests
}

/// Returns whether the request was rejected because the member is a learner.
pub(crate) fn is_learner(status: &Status) -> bool {
    // The code differs between the versions of etcd.
    status.message().ends_with("not supported for learner")
}

/// Returns whether the server lacks a method. kine says so with the code Unknown.
pub(crate) fn is_unsupported(status: &Status) -> bool {
    status.code() == Code::Unimplemented
        || (status.code() == Code::Unknown && status.message().ends_with("is not supported"))
}

/// Returns whether the credentials are missing, are wrong or lack a permission.
pub(crate) fn is_denied(status: &Status) -> bool {
    matches!(
        Error::relayed(status.code(), status.message()),
        Error::UserEmpty | Error::AuthFailed | Error::PermissionDenied
    )
}

/// Returns whether connecting to another endpoint might succeed after this error.
fn may_differ_elsewhere(error: &anyhow::Error) -> bool {
    let status = error.downcast_ref::<Status>();
    // A learner rejects `Authenticate`.
    error.is::<ConnectError>()
        || status.is_some_and(|status| is_transient(status) || is_learner(status))
}

/// Returns a connection error message with a hint chosen from `cause`.
fn connect_error_message(url: &str, cause: &str) -> String {
    let check = if cause.contains("refused") {
        "check that a server is listening there"
    } else if cause.contains("dns") || cause.contains("lookup") {
        "check the host name"
    } else if cause.to_lowercase().contains("certificate") {
        "check --cacert, --cert and --key"
    } else if url.starts_with("https") && !cause.contains("route") {
        "check that the server uses TLS on that port"
    } else {
        "check the address and that a server is listening there"
    };
    format!("cannot reach {url} ({cause}): {check}")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::testing::AuthServer;
    use super::*;
    use crate::mvcc::auth::{Change, TokenOptions};
    use crate::pb::etcdserverpb::AuthDisableRequest;

    #[test]
    fn compacted_revision_is_recognized_behind_a_proxy() {
        assert!(is_compacted(&Status::unknown(Error::Compacted.to_string())));
        assert!(!is_compacted(&Status::unknown("another error")));
    }

    #[tokio::test]
    async fn wrong_password_fails_only_while_auth_is_enabled() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let mut dialer = Dialer::new(&server.client).unwrap();
        dialer.credentials = Some(("root".to_owned(), "wrong".to_owned()));
        let error = error_message(&dialer.connect().await.unwrap_err());
        assert!(error.contains("authentication failed"), "{error}");
        let disable = Change::Disable(AuthDisableRequest {});
        server.instance.change_auth(disable).await.unwrap();
        dialer.connect().await.unwrap();
    }
}
