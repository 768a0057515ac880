//! A connection to an etcd server, ours or another, with the clients of its services.

pub mod endpoint;
pub mod scan;
pub(crate) mod shard;
#[cfg(test)]
pub(crate) mod testing;
pub(crate) mod watch;

use crate::cli::exit::{is_passing, sentence};
use crate::error::Error;
use crate::pb::etcdserverpb::{
    AuthenticateRequest, RangeRequest, ResponseHeader, StatusRequest, auth_client::AuthClient,
    cluster_client::ClusterClient, kv_client::KvClient, lease_client::LeaseClient,
    maintenance_client::MaintenanceClient, watch_client::WatchClient,
};
use anyhow::{Context, Result};
use bytes::Bytes;
use endpoint::{ClientArgs, Endpoint};
use futures_util::{FutureExt, StreamExt, future::ready, stream::FuturesUnordered};
use std::time::Duration;
use tonic::{
    Request, Status,
    metadata::{Ascii, MetadataValue},
    service::{Interceptor, interceptor::InterceptedService},
    transport::Channel,
};

/// The longest message gRPC's frame can hold: how large an answer may be is for the server to say.
pub const MESSAGE_LIMIT_BYTES: usize = i32::MAX as usize;

/// A channel that puts the login token on every request.
pub type Transport = InterceptedService<Channel, Token>;

/// The token of a login; empty when nobody logged in.
#[derive(Debug, Clone, Default)]
pub struct Token(Option<MetadataValue<Ascii>>);

impl Interceptor for Token {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(token) = &self.0 {
            request.metadata_mut().insert("token", token.clone());
        }
        Ok(request)
    }
}

/// No endpoint could be reached.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ConnectError(String);

impl ConnectError {
    /// With the sentence that names the endpoints and says what to check.
    pub fn new(sentence: impl Into<String>) -> Self {
        Self(sentence.into())
    }
}

/// The clients of one connection to one server. Clones share the connection.
#[derive(Debug, Clone)]
pub struct Client {
    /// Keys and values.
    pub kv: KvClient<Transport>,
    /// Watches.
    pub watch: WatchClient<Transport>,
    /// Leases.
    pub lease: LeaseClient<Transport>,
    /// Status, alarms, defragmentation.
    pub maintenance: MaintenanceClient<Transport>,
    /// Members.
    pub cluster: ClusterClient<Transport>,
    /// Users and roles.
    pub auth: AuthClient<Transport>,
    endpoint: Endpoint,
    command_timeout: Duration,
}

impl Client {
    /// Connects as [`Dialer::connect`] does, and logs in if `--user` is given.
    pub async fn connect(args: &ClientArgs) -> Result<Self> {
        Dialer::new(args)?.connect().await
    }

    /// The address this connection goes to.
    pub fn url(&self) -> &str {
        self.endpoint.url()
    }

    /// A request bounded by `--command-timeout`. Streams and long waits are sent without it.
    pub fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(self.command_timeout);
        request
    }
}

/// Opens connections as the flags say; asks for the password once.
#[derive(Debug)]
pub struct Dialer {
    endpoints: Vec<Endpoint>,
    credentials: Option<(String, String)>,
    dial_timeout: Duration,
    command_timeout: Duration,
}

impl Dialer {
    /// Checks the flags. Nothing is sent yet.
    pub fn new(args: &ClientArgs) -> Result<Self> {
        Ok(Self {
            endpoints: args.endpoints()?,
            credentials: args.credentials()?,
            dial_timeout: args.dial_timeout,
            command_timeout: args.command_timeout,
        })
    }

    /// The endpoints, in the order they are tried.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// Connects to the first endpoint that can serve; where none can, to the first that answers.
    pub async fn connect(&self) -> Result<Client> {
        self.connect_from(0).await
    }

    /// The same, beginning behind the endpoint of a client that has failed.
    pub async fn connect_behind(&self, failed: &Client) -> Result<Client> {
        let mut endpoints = self.endpoints.iter();
        let place = endpoints.position(|endpoint| endpoint.url() == failed.url());
        self.connect_from(place.map_or(0, |place| place + 1)).await
    }

    async fn connect_from(&self, first: usize) -> Result<Client> {
        let mut refusals = Vec::new();
        let mut second_best = None;
        let mut left = self.endpoints.len();
        let (before, behind) = self.endpoints.split_at(first);
        for endpoint in behind.iter().chain(before) {
            left -= 1;
            let tried = match left == 0 && second_best.is_none() {
                // There is no other to go on to.
                true => self.connect_to(endpoint).await.map(|it| (it, true)),
                false => self.try_out(endpoint).await,
            };
            match tried {
                Ok((client, true)) => return Ok(client),
                Ok((client, false)) => second_best = second_best.or(Some(client)),
                Err(error) if may_differ_elsewhere(&error) => refusals.push(sentence(&error)),
                Err(error) => return Err(error),
            }
        }
        second_best.ok_or_else(|| ConnectError(refusals.join("; ")).into())
    }

    /// Connects to one endpoint of several, and asks how it is: one that is frozen still takes connections.
    /// `false`: it answers, but is a learner or knows no leader, and can do little.
    async fn try_out(&self, endpoint: &Endpoint) -> Result<(Client, bool)> {
        let trying = async {
            let mut client = self.connect_to(endpoint).await?;
            let request = client.request(StatusRequest {});
            let can_serve = match client.maintenance.status(request).await {
                Ok(answer) => {
                    let status = answer.into_inner();
                    status.leader != 0 && !status.is_learner
                }
                Err(status) if is_passing(&status) => {
                    return Err(status).with_context(|| format!("{} cannot serve", endpoint.url()));
                }
                // It does answer.
                Err(_) => true,
            };
            Ok((client, can_serve))
        };
        self.in_time(endpoint, trying.map(Ok)).await?
    }

    /// Connects to one endpoint, with a connection of its own, and logs in.
    pub async fn connect_to(&self, endpoint: &Endpoint) -> Result<Client> {
        let channel = self.in_time(endpoint, endpoint.connect()).await?;
        let token = match self.log_in(channel.clone(), endpoint).await {
            Err(error) if error.downcast_ref().is_some_and(is_learner) => {
                self.log_in_beside(endpoint).await.ok_or(error)?
            }
            token => token?,
        };
        Ok(self.client(channel, token, endpoint))
    }

    /// Logs in at another endpoint: a learner lets nobody log in, and takes what the others have given.
    async fn log_in_beside(&self, learner: &Endpoint) -> Option<Token> {
        let others = self.endpoints.iter();
        let others = others.filter(|endpoint| endpoint.url() != learner.url());
        // All at once: one may be frozen.
        let tokens: FuturesUnordered<_> = others.map(|endpoint| self.token(endpoint)).collect();
        let mut tokens = tokens.filter_map(|token| ready(token.ok()));
        tokens.next().await
    }

    /// Connects anew to the endpoint of a client that has asked nothing for long: its login may have ended meanwhile.
    pub async fn connect_again(&self, idle: &Client) -> Result<Client> {
        self.connect_to(&idle.endpoint).await
    }

    /// Opens `count` separate connections, spread evenly over `endpoints`, under one login.
    pub async fn connect_many(&self, endpoints: &[Endpoint], count: usize) -> Result<Vec<Client>> {
        let mut clients = Vec::with_capacity(count);
        let mut token = None;
        for endpoint in endpoints.iter().cycle().take(count) {
            let channel = self.in_time(endpoint, endpoint.connect()).await?;
            if token.is_none() {
                token = Some(self.log_in(channel.clone(), endpoint).await?);
            }
            clients.push(self.client(channel, token.clone().unwrap_or_default(), endpoint));
        }
        Ok(clients)
    }

    /// Logs in, if `--user` is given, for connections that are opened by other means.
    pub async fn token(&self, endpoint: &Endpoint) -> Result<Token> {
        match self.credentials {
            Some(_) => {
                let channel = self.in_time(endpoint, endpoint.connect()).await?;
                self.log_in(channel, endpoint).await
            }
            None => Ok(Token::default()),
        }
    }

    /// Waits until a connection to `endpoint` is `opened`, as long as `--dial-timeout` allows. The error of
    /// opening is a cause in words.
    pub async fn in_time<C>(
        &self,
        endpoint: &Endpoint,
        opened: impl Future<Output = Result<C, String>>,
    ) -> Result<C> {
        let url = endpoint.url();
        match tokio::time::timeout(self.dial_timeout, opened).await {
            Ok(Ok(connection)) => Ok(connection),
            Ok(Err(cause)) => Err(ConnectError(refusal(url, &cause)).into()),
            Err(_) => Err(ConnectError(format!(
                "{url} does not answer within {}: check the address and the network",
                humantime::format_duration(self.dial_timeout)
            ))
            .into()),
        }
    }

    async fn log_in(&self, channel: Channel, endpoint: &Endpoint) -> Result<Token> {
        let Some((name, password)) = &self.credentials else {
            return Ok(Token::default());
        };
        let mut request = Request::new(AuthenticateRequest {
            name: name.clone(),
            password: password.clone(),
        });
        request.set_timeout(self.command_timeout);
        let answer = AuthClient::new(channel).authenticate(request).await;
        // As with etcdctl, a user may be given where the server asks for none.
        if answer.as_ref().is_err_and(is_auth_off) {
            return Ok(Token::default());
        }
        let answer =
            answer.with_context(|| format!("cannot log in as {name} at {}", endpoint.url()))?;
        let token = answer.into_inner().token;
        let token = token
            .parse()
            .context("the server sent a token that is no text")?;
        Ok(Token(Some(token)))
    }

    fn client(&self, channel: Channel, token: Token, endpoint: &Endpoint) -> Client {
        let channel = InterceptedService::new(channel, token);
        Client {
            kv: KvClient::new(channel.clone()).max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            watch: WatchClient::new(channel.clone()).max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            lease: LeaseClient::new(channel.clone()).max_decoding_message_size(MESSAGE_LIMIT_BYTES),
            maintenance: MaintenanceClient::new(channel.clone()),
            cluster: ClusterClient::new(channel.clone()),
            auth: AuthClient::new(channel),
            endpoint: endpoint.clone(),
            command_timeout: self.command_timeout,
        }
    }
}

/// What a server says of its newest revision, and whose that is.
pub async fn header(client: &mut Client, key: Bytes) -> Result<ResponseHeader, Status> {
    let request = client.request(RangeRequest {
        key,
        count_only: true,
        ..Default::default()
    });
    let answer = client.kv.range(request).await?.into_inner();
    Ok(answer.header.unwrap_or_default())
}

/// Whether what was asked for is compacted.
pub fn is_compacted(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::Compacted
}

/// Whether the server is asked more than it takes of this client.
pub fn is_too_many(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::TooManyRequests
}

/// Whether a member answers that has no vote, which does little more than that.
pub fn is_learner(status: &Status) -> bool {
    status.message().ends_with("not supported for learner")
}

/// Whether nobody can log in, for authentication is not enabled.
fn is_auth_off(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::AuthNotEnabled
}

/// Whether another endpoint may let in whom this one did not.
fn may_differ_elsewhere(error: &anyhow::Error) -> bool {
    let status = error.downcast_ref::<Status>();
    // A learner lets nobody log in.
    error.is::<ConnectError>() || status.is_some_and(|it| is_passing(it) || is_learner(it))
}

/// Says what to check, by what the system said.
fn refusal(url: &str, cause: &str) -> String {
    let check = if cause.contains("refused") {
        "check that a server listens there"
    } else if cause.contains("dns") || cause.contains("lookup") {
        "check the host name"
    } else if cause.to_lowercase().contains("certificate") {
        "check --cacert, --cert and --key"
    } else if url.starts_with("https") {
        "check that the server speaks TLS there"
    } else {
        "check the address and that a server listens there"
    };
    format!("cannot reach {url} ({cause}): {check}")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::testing::Guarded;
    use super::*;
    use crate::mvcc::auth::{Change, TokenOptions};
    use crate::pb::etcdserverpb::AuthDisableRequest;

    #[tokio::test]
    async fn a_login_is_refused_only_where_one_is_needed() {
        let server = Guarded::open(TokenOptions::default()).await;
        let mut dialer = Dialer::new(&server.client).unwrap();
        dialer.credentials = Some(("root".to_owned(), "wrong".to_owned()));
        let error = sentence(&dialer.connect().await.unwrap_err());
        assert!(error.contains("authentication failed"), "{error}");
        let disable = Change::Disable(AuthDisableRequest {});
        server.instance.change_auth(disable).await.unwrap();
        dialer.connect().await.unwrap();
    }
}
