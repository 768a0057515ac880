//! Auth tokens: simple tokens and JSON Web Tokens.

mod jwt;
mod simple;
pub(crate) mod unconfirmed;

pub use jwt::{Jwt, TokenError};

use super::Caller;
use super::rules::Rules;
use crate::error::{Error, Result};
use simple::Simple;
use std::sync::Arc;
use std::time::Duration;

/// How long a simple token is valid after its last use. This is etcd's default.
const TTL: Duration = Duration::from_secs(300);

/// The kind of token issued at login.
#[derive(Debug, Clone)]
pub enum TokenOptions {
    /// Tokens that only the instance's servers can sign, valid for this long after their last use.
    Simple(Duration),
    /// Tokens signed with a key that external issuers may also hold.
    Jwt(Jwt),
}

impl Default for TokenOptions {
    fn default() -> Self {
        Self::Simple(TTL)
    }
}

/// Issues and verifies tokens.
#[derive(Debug)]
pub enum Tokens {
    /// See [`TokenOptions::Simple`].
    Simple(Simple),
    /// See [`TokenOptions::Jwt`].
    Jwt(Jwt),
}

impl Tokens {
    /// Creates the token provider for an instance.
    pub fn new(options: &TokenOptions, instance: &str, tenant: Option<String>) -> Self {
        match options {
            TokenOptions::Simple(ttl) => Self::Simple(Simple::new(*ttl)),
            TokenOptions::Jwt(jwt) => Self::Jwt(jwt.of_instance(instance, tenant)),
        }
    }

    /// Issues a token for an authenticated user. `now_ms` is the keyspace time.
    ///
    /// # Errors
    ///
    /// Returns `VerifyOnly` if JWT is configured without a private key.
    pub fn assign(&self, user: &str, rules: &Rules, now_ms: i64) -> Result<String> {
        match self {
            Self::Simple(tokens) => Ok(tokens.assign(user, rules, now_ms)),
            Self::Jwt(jwt) => jwt
                .assign(user, rules.state.revision)
                .ok_or(Error::VerifyOnly),
        }
    }

    /// Returns whether users can log in with a password.
    pub(crate) fn can_assign(&self) -> bool {
        match self {
            Self::Simple(_) => true,
            Self::Jwt(jwt) => jwt.can_sign(),
        }
    }

    /// Returns the caller that a valid token identifies. `now_ms` is the keyspace time.
    pub fn caller(&self, token: &str, rules: &Rules, now_ms: i64) -> Option<Caller> {
        match self {
            Self::Simple(tokens) => tokens.user(token, rules, now_ms).map(|name| Caller::User {
                name,
                revision: rules.state.revision,
            }),
            // JWTs use the wall clock, because external issuers do not know the keyspace time.
            Self::Jwt(jwt) => jwt.caller(token),
        }
    }
}

/// A user's name.
type Name = Arc<str>;
