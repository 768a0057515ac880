//! By what a caller is recognised who has logged in: simple tokens, or JSON web tokens.

mod jwt;
mod simple;

pub use jwt::{Jwt, TokenError};

use super::Caller;
use super::rules::Rules;
use crate::error::{Error, Result};
use simple::Simple;
use std::sync::Arc;
use std::time::Duration;

/// How long a simple token lives after its last use: etcd's default.
const TTL: Duration = Duration::from_secs(300);

/// What users get when they log in.
#[derive(Debug, Clone)]
pub enum TokenOptions {
    /// Signed by the servers of the instance alone; good for so long after its last use.
    Simple(Duration),
    /// Signed with a key that others may have too.
    Jwt(Jwt),
}

impl Default for TokenOptions {
    fn default() -> Self {
        Self::Simple(TTL)
    }
}

/// Makes tokens, and recognises those who have them.
#[derive(Debug)]
pub enum Tokens {
    /// See [`TokenOptions::Simple`].
    Simple(Simple),
    /// See [`TokenOptions::Jwt`].
    Jwt(Jwt),
}

impl Tokens {
    /// As the options say, for an instance.
    pub fn new(options: &TokenOptions, instance: &str, tenant: Option<String>) -> Self {
        match options {
            TokenOptions::Simple(ttl) => Self::Simple(Simple::new(*ttl)),
            TokenOptions::Jwt(jwt) => Self::Jwt(jwt.of_instance(instance, tenant)),
        }
    }

    /// A token for a user who has proved who he is; `now_ms` is the time of the keyspace.
    pub fn assign(&self, user: &str, rules: &Rules, now_ms: i64) -> Result<String> {
        match self {
            Self::Simple(tokens) => Ok(tokens.assign(user, rules, now_ms)),
            Self::Jwt(jwt) => jwt
                .assign(user, rules.state.revision)
                .ok_or(Error::VerifyOnly),
        }
    }

    /// Whose a token is at a time of the keyspace.
    pub fn caller(&self, token: &str, rules: &Rules, now_ms: i64) -> Option<Caller> {
        match self {
            Self::Simple(tokens) => tokens.user(token, rules, now_ms).map(|name| Caller::User {
                name,
                revision: rules.state.revision,
            }),
            // Others make them too, and know the wall clock alone.
            Self::Jwt(jwt) => jwt.caller(token),
        }
    }
}

/// A user's name.
type Name = Arc<str>;
