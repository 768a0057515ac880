//! etcd's role-based access control: users have roles, and roles have permissions on key ranges.
//!
//! - `rules`: all users and roles at one [`AuthState`](super::keyspace::AuthState), and what they
//!   allow.
//! - `change`: changes to users and roles.
//! - `ranges`: the key sets that a user may access.
//! - `tokens`: tokens that identify authenticated callers.
//! - `password`: password hashing.
//!
//! [`write::authorize`](super::write::authorize) checks each write request against the rules.
//!
//! The state record identifies the current rules and guards every batch. An auth change is
//! therefore an ordinary request, and a request authorized under older rules is evaluated again
//! rather than committed after the change. Each server caches the latest rules in a [`RulesCache`]
//! and reloads them when the state refers to different ones.

mod change;
mod password;
mod ranges;
mod rules;
mod tokens;

pub use change::new_secret;
pub use password::{COSTS, Passwords};
pub(crate) use rules::ROOT;
pub use rules::{Need, Rules, RulesCache, has_role};
pub(crate) use tokens::unconfirmed;
pub use tokens::{Jwt, TokenError, TokenOptions, Tokens};

pub use crate::pb::kvtool::peer::v1::AuthChange;
pub use crate::pb::kvtool::peer::v1::auth_change::Change;

use std::fmt;
use std::sync::Arc;

/// The header with which an `Authenticate` call only checks the password, even while authentication
/// is disabled. That reveals nothing, because every client may then read the hashes in a snapshot.
pub(crate) const CHECK_PASSWORD_HEADER: &str = "kvtool-check-password";

/// The identity behind a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Caller {
    /// The server itself, which has all permissions.
    Server,
    /// A client that sent no credentials.
    Nobody,
    /// A client whose token is invalid.
    Stranger,
    /// An authenticated user.
    User {
        /// The user's name. The user may have been deleted since authenticating.
        name: Arc<str>,
        /// The auth revision at which the user was authenticated.
        revision: u64,
    },
}

impl Caller {
    /// Returns the user name, or an empty string. Used to recognize users' requests about
    /// themselves.
    pub fn name(&self) -> &str {
        match self {
            Self::User { name, .. } => name,
            _ => "",
        }
    }
}

/// The credentials sent with a call.
#[derive(Clone, Default)]
pub struct Credentials {
    /// The auth token, which takes precedence over the certificate.
    pub token: Option<Arc<str>>,
    /// The name in a verified client certificate.
    pub certified: Option<Arc<str>>,
}

impl Credentials {
    /// Returns the token if it comes from a login on a member without a leader.
    pub(crate) fn unconfirmed_token(&self) -> Option<&str> {
        let token = self.token.as_deref();
        token.filter(|token| unconfirmed::is_unconfirmed(token))
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Credentials");
        shown.field("has_token", &self.token.is_some());
        shown.field("certified", &self.certified).finish()
    }
}

/// Authentication options.
#[derive(Debug, Clone)]
pub struct Options {
    /// The kind of token issued at login.
    pub tokens: TokenOptions,
    /// The bcrypt cost factor.
    pub bcrypt_cost: u32,
}

impl Default for Options {
    /// Returns etcd's defaults.
    fn default() -> Self {
        Self {
            tokens: TokenOptions::default(),
            bcrypt_cost: password::COST,
        }
    }
}
