//! Obtains tokens, and shares them between connections.
//!
//! A login can cost a server seconds of CPU time, and etcd completes it even if the client has given
//! up. A client with many connections must therefore neither log in for each, nor abandon a login.
//!
//! `SharedLogins` keeps the last *attempt* to get a token from each endpoint. Whoever needs a token
//! waits for that attempt if it is still running, or else starts another one. An attempt first
//! checks whether the last token still works, and logs in only if it does not. After a costly login
//! has failed, all callers get the same error for a while, without another login.

use super::{Token, any_stale_read};
use crate::error::Error;
use crate::error::retry::{broken_connection, needs_reauthentication, timed_out};
use crate::files::input::password;
use crate::pb::etcdserverpb::AuthenticateRequest;
use crate::pb::etcdserverpb::auth_client::AuthClient;
use crate::pb::etcdserverpb::kv_client::KvClient;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// How long a shared login may take. Each caller waits only for its own timeout.
const SHARED_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after a failed login is this many times its duration, up to [`PAUSE_MAX`]. For
/// example, a login that fails after 300 ms is not repeated for 3 s.
const PAUSE_FACTOR: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// The number of endpoints whose tokens are kept.
const ENDPOINTS_MAX: usize = 64;

/// A user at one endpoint, with all that a login needs.
pub(super) struct Account {
    pub(super) url: String,
    pub(super) name: String,
    pub(super) password: String,
    /// A file that is read at each login. It takes precedence over `password` if it is readable.
    pub(super) password_file: Option<PathBuf>,
    /// The metadata that selects the instance, if the server has several. It has no auth token.
    pub(super) selection: Token,
    pub(super) timeout: Duration,
    pub(super) logins: Arc<SharedLogins>,
}

impl Account {
    /// Logs in, regardless of other logins.
    pub(super) async fn log_in(&self, channel: Channel) -> Result<Token, Status> {
        self.allow_auth_off(self.login(channel).send().await)
    }

    /// Returns a token that the server accepts. Concurrent callers share one login.
    pub(super) async fn shared_token(&self, channel: Channel) -> Result<Token, Status> {
        self.allow_auth_off(self.logins.token(&self.url, self.login(channel)).await)
    }

    fn login(&self, channel: Channel) -> Login {
        let file = self.password_file.as_ref();
        let password_in_file = file.and_then(|file| password::read(file).ok());
        Login {
            channel,
            selection: self.selection.clone(),
            request: AuthenticateRequest {
                name: self.name.clone(),
                password: password_in_file.unwrap_or_else(|| self.password.clone()),
            },
            timeout: self.timeout,
        }
    }

    /// As in etcdctl, a user may be given even if authentication is disabled.
    fn allow_auth_off(&self, response: Result<Token, Status>) -> Result<Token, Status> {
        match response {
            Err(status) if is_auth_off(&status) => Ok(self.selection.clone()),
            response => response,
        }
    }
}

impl fmt::Debug for Account {
    /// Leaves out the password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.name, self.url)
    }
}

/// A login on one connection.
struct Login {
    channel: Channel,
    selection: Token,
    request: AuthenticateRequest,
    timeout: Duration,
}

impl Login {
    async fn send(self) -> Result<Token, Status> {
        let mut request = Request::new(self.request);
        request.set_timeout(self.timeout);
        let mut auth = AuthClient::with_interceptor(self.channel, self.selection.clone());
        let issued = auth.authenticate(request).await?.into_inner().token.parse();

        let invalid = |_| Status::internal("the server sent an auth token that is not valid ASCII");
        Ok(Token {
            token: Some(issued.map_err(invalid)?),
            ..self.selection
        })
    }

    /// Makes a cheap request with `token`, which needs no quorum.
    async fn try_token(&self, token: Token) -> Result<(), Status> {
        let mut request = Request::new(any_stale_read());
        request.set_timeout(self.timeout);
        let mut kv = KvClient::with_interceptor(self.channel.clone(), token);
        kv.range(request).await.map(drop)
    }

    /// Returns `last_token` if the server still accepts it, and otherwise logs in.
    async fn reuse_or_log_in(mut self, last_token: Option<Token>) -> Outcome {
        if let Some(token) = last_token {
            match self.try_token(token.clone()).await {
                // The token has expired or is outdated, so a login follows.
                Err(status) if needs_reauthentication(&status) => {}
                // A restored etcd does not reject a token that was issued after its snapshot. It
                // waits until it reaches the index in that token, so the request times out. Failing
                // this attempt discards the token, so that the next attempt logs in.
                Err(status) if timed_out(&status) => return Outcome::without_pause(Err(status)),
                // Another error, such as a denied read of the key, says nothing against the token.
                _ => return Outcome::without_pause(Ok(token)),
            }
        }

        self.timeout = SHARED_TIMEOUT;
        let started_at = Instant::now();
        let token = self.send().await;

        let pause = match &token {
            Err(status) if !is_cheap_failure(status) => {
                PAUSE_MAX.min(PAUSE_FACTOR * started_at.elapsed())
            }
            _ => Duration::ZERO,
        };
        Outcome {
            token,
            next_attempt_at: Instant::now() + pause,
        }
    }
}

/// Returns whether a failed login has probably not made the server hash the password. Such a login
/// may be repeated at once. Repeating any other, such as one with a wrong password, could keep the
/// server's CPUs busy.
fn is_cheap_failure(status: &Status) -> bool {
    is_auth_off(status) || broken_connection(status) || status.code() == Code::Unavailable
}

fn is_auth_off(status: &Status) -> bool {
    Error::relayed(status.code(), status.message()) == Error::AuthNotEnabled
}

/// The result of an attempt to get a token.
#[derive(Debug, Clone)]
struct Outcome {
    token: Result<Token, Status>,
    /// The earliest time of the next attempt.
    next_attempt_at: Instant,
}

impl Outcome {
    fn without_pause(token: Result<Token, Status>) -> Self {
        Self {
            token,
            next_attempt_at: Instant::now(),
        }
    }
}

/// An attempt to get a token, which all callers that need it wait for together.
type Attempt = Shared<BoxFuture<'static, Outcome>>;

/// The last attempt at each endpoint, by URL. They are kept separately, so that an endpoint that
/// does not respond delays no login at another.
#[derive(Debug, Default)]
pub(super) struct SharedLogins(Mutex<HashMap<String, Attempt>>);

impl SharedLogins {
    /// Returns a token for the endpoint `url`, at which only one login runs at a time.
    async fn token(&self, url: &str, login: Login) -> Result<Token, Status> {
        match timeout(login.timeout, self.join_or_start(url, login)).await {
            Ok(outcome) => outcome.token,
            Err(_) => Err(Status::deadline_exceeded("the login has not finished yet")),
        }
    }

    /// Returns the last attempt if it is still running or its pause has not ended. Otherwise starts
    /// a new one.
    fn join_or_start(&self, url: &str, login: Login) -> Attempt {
        let mut attempts = self.0.lock();
        let mut last_token = None;
        if let Some(attempt) = attempts.get(url) {
            match attempt.peek() {
                Some(outcome) if outcome.next_attempt_at <= Instant::now() => {
                    last_token = outcome.token.clone().ok();
                }
                _ => return attempt.clone(),
            }
        }

        if attempts.len() >= ENDPOINTS_MAX {
            attempts.clear();
        }

        let attempt = login.reuse_or_log_in(last_token).boxed().shared();
        // A shared future runs only while it is polled. This task keeps polling it after all
        // callers have timed out, so that a later caller can use the token.
        crate::runtime::task::spawn(attempt.clone());
        attempts.insert(url.to_owned(), attempt.clone());
        attempt
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::Dialer;
    use super::super::testing::AuthServer;
    use super::*;

    #[tokio::test]
    async fn abandoned_login_goes_on_and_its_failure_delays_the_next() {
        let server = AuthServer::open(Default::default()).await;
        let client = Dialer::new(&server.client)
            .unwrap()
            .connect()
            .await
            .unwrap();
        let login = || Login {
            channel: client.transport.channel.clone(),
            selection: Token::default(),
            request: AuthenticateRequest {
                name: "root".into(),
                password: "wrong".into(),
            },
            timeout: Duration::ZERO,
        };
        let logins = SharedLogins::default();
        let first = logins.join_or_start("a", login());
        assert!(logins.join_or_start("a", login()).ptr_eq(&first));
        assert!(!logins.join_or_start("b", login()).ptr_eq(&first));
        // The clock now advances only on request, or while nothing runs.
        tokio::time::pause();
        while first.peek().is_none() {
            tokio::time::advance(Duration::from_micros(1)).await;
        }
        assert!(logins.join_or_start("a", login()).ptr_eq(&first));
        tokio::time::advance(PAUSE_MAX).await;
        assert!(!logins.join_or_start("a", login()).ptr_eq(&first));
    }
}
