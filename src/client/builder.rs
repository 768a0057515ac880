//! Connects a [`Client`] from settings in a program, without flags or environment variables.

use super::endpoint::ClientArgs;
use super::errors::error_message;
use super::{Client, ConnectError, Dialer};
use clap::{Args, Command, FromArgMatches};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;
use tonic::Status;

/// The settings of a connection to kvtool or etcd. [`Client::builder`] creates one.
///
/// ```no_run
/// use kvtool::client::Client;
///
/// # async fn connect() -> Result<(), kvtool::client::DialError> {
/// let client = Client::builder(["https://etcd-1:2379", "https://etcd-2:2379"])
///     .ca_file("ca.pem")
///     .certificate_files("client.pem", "client.key")
///     .user("app", "its password")
///     .connect()
///     .await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
#[must_use]
pub struct ClientBuilder {
    args: ClientArgs,
}

/// Why [`ClientBuilder::connect`] has failed. Each variant has a message that names the cause.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DialError {
    /// An endpoint or a TLS file is invalid, or a tenant was asked of a server without tenants.
    #[error("{0}")]
    Invalid(String),
    /// No endpoint could be reached, or none can serve at the moment.
    #[error("{0}")]
    Unreachable(String),
    /// A server has rejected the login or the choice of the tenant.
    #[error("{0}")]
    Rejected(String),
}

/// Returns the default connection settings for `endpoints`, ignoring the environment.
pub fn default_args(endpoints: Vec<String>) -> ClientArgs {
    let command = ClientArgs::augment_args(Command::new("kvtool"));
    let command = command.mut_args(|arg| arg.env(None::<&'static str>));
    match ClientArgs::from_arg_matches(&command.get_matches_from(["kvtool"])) {
        Ok(args) => ClientArgs { endpoints, ..args },
        Err(error) => unreachable!("every connection flag has a default: {error}"),
    }
}

impl Client {
    /// Begins the settings of a connection to the first of `endpoints` that can serve requests.
    ///
    /// Each endpoint is `http://HOST:PORT`, `https://HOST:PORT` or `unix://PATH`.
    pub fn builder(endpoints: impl IntoIterator<Item = impl Into<String>>) -> ClientBuilder {
        let endpoints = endpoints.into_iter().map(Into::into).collect();
        ClientBuilder {
            args: default_args(endpoints),
        }
    }
}

impl ClientBuilder {
    /// Verifies `https` servers with the CAs in this PEM file, instead of those of the system.
    pub fn ca_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.args.cacert = Some(file.into());
        self
    }

    /// Presents the certificate in these PEM files to `https` servers.
    pub fn certificate_files(
        mut self,
        certificate: impl Into<PathBuf>,
        key: impl Into<PathBuf>,
    ) -> Self {
        self.args.cert = Some(certificate.into());
        self.args.key = Some(key.into());
        self
    }

    /// Logs in as this user. The client logs in again when its token has expired.
    pub fn user(mut self, name: impl Into<String>, password: impl Into<String>) -> Self {
        self.args.user = Some(name.into());
        self.args.password = Some(password.into());
        self
    }

    /// Selects a tenant of a kvtool server. This needs the certificate of an operator, because a
    /// tenant's own certificate selects that tenant by itself.
    pub fn tenant(mut self, name: impl Into<String>) -> Self {
        self.args.tenant = Some(name.into());
        self
    }

    /// Sets how long each endpoint may take to accept the connection. The default is two seconds.
    pub fn dial_timeout(mut self, timeout: Duration) -> Self {
        self.args.dial_timeout = timeout;
        self
    }

    /// Sets the timeout of the login and of [`Client::request`]. The default is five seconds.
    pub fn request_timeout(mut self, timeout: Duration) -> Self {
        self.args.command_timeout = timeout;
        self
    }

    /// Connects, and logs in if a user is set.
    ///
    /// # Errors
    ///
    /// Fails if a setting is invalid, no endpoint is reachable or the server rejects the login.
    pub async fn connect(&self) -> Result<Client, DialError> {
        let dialer = Dialer::new(&self.args).map_err(dial_error)?;
        dialer.connect().await.map_err(dial_error)
    }
}

impl fmt::Debug for ClientBuilder {
    /// Leaves out the password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientBuilder")
            .field("endpoints", &self.args.endpoints)
            .field("user", &self.args.user)
            .field("tenant", &self.args.tenant)
            .finish_non_exhaustive()
    }
}

fn dial_error(error: anyhow::Error) -> DialError {
    let message = error_message(&error);
    if error.is::<ConnectError>() {
        DialError::Unreachable(message)
    } else if error.is::<Status>() {
        DialError::Rejected(message)
    } else {
        DialError::Invalid(message)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::testing::AuthServer;
    use crate::mvcc::auth::TokenOptions;
    use crate::pb::etcdserverpb::AuthUserListRequest;

    const TIMEOUT: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn user_logs_in_and_each_failure_has_its_kind() {
        let server = AuthServer::open(TokenOptions::default()).await;
        let builder = Client::builder(&server.client.endpoints)
            .dial_timeout(TIMEOUT)
            .request_timeout(TIMEOUT);

        let mut root = builder
            .clone()
            .user("root", "root")
            .connect()
            .await
            .unwrap();
        let users = root.auth.user_list(AuthUserListRequest {}).await.unwrap();
        assert_eq!(users.into_inner().users, ["root"]);

        let wrong = builder.user("root", "guessed");
        assert!(!format!("{wrong:?}").contains("guessed"));
        assert!(matches!(wrong.connect().await, Err(DialError::Rejected(_))));

        let directory = tempfile::tempdir().unwrap();
        let socket = format!("unix://{}/none", directory.path().display());
        let absent = Client::builder([socket]).connect().await;
        assert!(matches!(absent, Err(DialError::Unreachable(_))));

        let malformed = Client::builder(["ftp://localhost:1"]).connect().await;
        assert!(matches!(malformed, Err(DialError::Invalid(_))));
    }
}
