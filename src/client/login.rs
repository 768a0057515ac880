//! Obtains tokens, and shares them between connections.
//!
//! A login can cost a server seconds of CPU time, and etcd completes it even if the client has given
//! up. A client with many connections must therefore neither log in for each, nor abandon a login.

use super::{Token, is_auth_off};
use crate::error::retry::{broken_connection, needs_reauthentication, timed_out};
use crate::pb::etcdserverpb::auth_client::AuthClient;
use crate::pb::etcdserverpb::kv_client::KvClient;
use crate::pb::etcdserverpb::{AuthenticateRequest, RangeRequest};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::{Instant, timeout};
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// How long a shared login may take. Each caller waits only for its own timeout.
const SHARED_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after a failed login is this many times its duration, up to [`PAUSE_MAX`].
const PAUSE_FACTOR: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// The number of endpoints whose tokens are kept.
const ENDPOINTS_MAX: usize = 64;

/// A login on one connection.
pub(super) struct Login {
    pub(super) channel: Channel,
    /// Selects the instance, if the server has several.
    pub(super) selection: Token,
    pub(super) request: AuthenticateRequest,
    pub(super) timeout: Duration,
}

impl Login {
    pub(super) async fn send(self) -> Result<Token, Status> {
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
        let mut request = Request::new(RangeRequest {
            key: "health".into(),
            serializable: true,
            count_only: true,
            ..RangeRequest::default()
        });
        request.set_timeout(self.timeout);
        let mut kv = KvClient::with_interceptor(self.channel.clone(), token);
        kv.range(request).await.map(drop)
    }

    /// Logs in, unless `last_token` is still valid.
    async fn renew(mut self, last_token: Option<Token>) -> Outcome {
        if let Some(token) = last_token {
            match self.try_token(token.clone()).await {
                Err(status) if needs_reauthentication(&status) => {}
                // A restored etcd does not reject a token that was issued after its snapshot. It
                // waits until it reaches the index in that token, so the request times out.
                Err(status) if timed_out(&status) => return Outcome::without_pause(Err(status)),
                _ => return Outcome::without_pause(Ok(token)),
            }
        }

        self.timeout = SHARED_TIMEOUT;
        let started_at = Instant::now();
        let token = self.send().await;

        // A failed login may have cost the server much CPU time, so the next one has to wait.
        let is_cheap = |status: &Status| {
            is_auth_off(status) || broken_connection(status) || status.code() == Code::Unavailable
        };
        let pause = match &token {
            Err(status) if !is_cheap(status) => PAUSE_MAX.min(PAUSE_FACTOR * started_at.elapsed()),
            _ => Duration::ZERO,
        };
        Outcome {
            token,
            next_attempt_at: Instant::now() + pause,
        }
    }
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
    pub(super) async fn token(&self, url: &str, login: Login) -> Result<Token, Status> {
        match timeout(login.timeout, self.attempt(url, login)).await {
            Ok(outcome) => outcome.token,
            Err(_) => Err(Status::deadline_exceeded("the login has not finished yet")),
        }
    }

    /// Returns the last attempt if it is still running or its pause has not ended. Otherwise starts
    /// a new one.
    fn attempt(&self, url: &str, login: Login) -> Attempt {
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

        let attempt = login.renew(last_token).boxed().shared();
        // The attempt goes on if its caller gives up.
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
            channel: client.channel.clone(),
            selection: Token::default(),
            request: AuthenticateRequest {
                name: "root".into(),
                password: "wrong".into(),
            },
            timeout: Duration::ZERO,
        };
        let logins = SharedLogins::default();
        let first = logins.attempt("a", login());
        assert!(logins.attempt("a", login()).ptr_eq(&first));
        assert!(!logins.attempt("b", login()).ptr_eq(&first));
        // The clock now advances only on request, or while nothing runs.
        tokio::time::pause();
        while first.peek().is_none() {
            tokio::time::advance(Duration::from_micros(1)).await;
        }
        assert!(logins.attempt("a", login()).ptr_eq(&first));
        tokio::time::advance(PAUSE_MAX).await;
        assert!(!logins.attempt("a", login()).ptr_eq(&first));
    }
}
