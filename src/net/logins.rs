//! The auth tokens of a connection, and the users that they belong to.

use super::clients::Usage;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use tonic::codegen::http::header::AUTHORIZATION;
use tonic::codegen::http::{HeaderMap, HeaderName, HeaderValue};

/// The headers in which etcd clients send the auth token, for gRPC and HTTP respectively.
static TOKEN: [HeaderName; 2] = [HeaderName::from_static("token"), AUTHORIZATION];
/// Prefix of the token in HTTP.
const BEARER: &str = "Bearer ";
/// The number of tokens whose users a connection remembers. Only a proxy has more than a few.
const LOGINS_MAX: usize = 16;

/// Returns the header of a request that holds its auth token.
pub(crate) fn token_header(headers: &HeaderMap) -> Option<&HeaderValue> {
    TOKEN.iter().find_map(|name| headers.get(name))
}

/// Returns the token in its header. A token that is not text is treated as empty.
pub(crate) fn token_text(header: &HeaderValue) -> &str {
    let text = header.to_str().unwrap_or_default();
    text.strip_prefix(BEARER).unwrap_or(text)
}

/// The users of one connection, for the table of clients and the log. This never grants any access.
/// Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct Logins(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// The latest valid tokens, newest first.
    recent: Mutex<VecDeque<Login>>,
    /// The totals of the calls that have no token, or one that is not in `recent`.
    other_usage: OnceLock<Arc<Usage>>,
}

/// A token that has been found valid on this connection, with its user and that user's totals.
struct Login {
    token: Arc<str>,
    user: Arc<str>,
    usage: OnceLock<Arc<Usage>>,
}

impl Logins {
    /// Remembers that `token` has been found to belong to `user`.
    pub(crate) fn remember(&self, token: &Arc<str>, user: &Arc<str>) {
        let mut recent = self.0.recent.lock();
        if !recent.iter().any(|login| login.token == *token) {
            recent.truncate(LOGINS_MAX - 1);
            recent.push_front(Login {
                token: token.clone(),
                user: user.clone(),
                usage: OnceLock::new(),
            });
        }
    }

    /// Returns the user of `token`, if that is remembered.
    pub(super) fn user(&self, token: &str) -> Option<Arc<str>> {
        self.with_login(token, |login| login.user.clone())
    }

    /// Lets `add` update the totals of the user of `token`, or those of `default_user` if there is no
    /// such login. `usage_of` looks up a user's totals, which are then remembered.
    pub(super) fn count(
        &self,
        token: Option<&str>,
        default_user: &str,
        usage_of: impl Fn(&str) -> Arc<Usage>,
        add: impl Fn(&Usage),
    ) {
        let add_to_login = |login: &Login| add(login.usage.get_or_init(|| usage_of(&login.user)));
        let counted = token.and_then(|token| self.with_login(token, add_to_login));
        if counted.is_none() {
            add(self.0.other_usage.get_or_init(|| usage_of(default_user)));
        }
    }

    /// Calls `read` with the login of `token`. Returns `None` if that is not remembered.
    fn with_login<T>(&self, token: &str, read: impl FnOnce(&Login) -> T) -> Option<T> {
        let recent = self.0.recent.lock();
        recent.iter().find(|login| *login.token == *token).map(read)
    }
}

impl std::fmt::Debug for Logins {
    /// Leaves out the tokens.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Logins").finish_non_exhaustive()
    }
}
