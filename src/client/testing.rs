//! An in-process server with authentication enabled, for testing token invalidation.
#![allow(clippy::unwrap_used)]

use super::endpoint::ClientArgs;
use crate::api::metrics::Metrics;
use crate::api::server::{Api, Ports};
use crate::mvcc::auth::{Change, Jwt, TokenOptions};
use crate::mvcc::{Instance, Options, auth};
use crate::net::limits::Limits;
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::listener::Listener;
use crate::pb::etcdserverpb::{
    AuthEnableRequest, AuthUserAddRequest, AuthUserChangePasswordRequest, AuthUserGrantRoleRequest,
    PutRequest,
};
use crate::store::Store;
use crate::store::memory::Memory;
use clap::Parser;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

/// The name, password and role of the only user.
const ROOT: &str = "root";
/// A token lifetime longer than any test.
const TTL: Duration = Duration::from_secs(600);

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    client: ClientArgs,
}

/// Returns options that select JSON Web Tokens.
pub fn web_tokens() -> TokenOptions {
    TokenOptions::Jwt(Jwt::new("HS256", Some(b"secret"), None, TTL).unwrap())
}

/// A server that requires authentication and stops when the test ends.
pub struct AuthServer {
    /// The instance being served.
    pub instance: Instance,
    /// Flags that connect to the server as root.
    pub client: ClientArgs,
}

impl AuthServer {
    /// Starts a server that issues the given kind of token.
    pub async fn open(tokens: TokenOptions) -> Self {
        let options = Options {
            auth: auth::Options {
                tokens,
                bcrypt_cost: 4,
            },
            ..Options::default()
        };
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", options).await.unwrap();
        let user = AuthUserAddRequest {
            name: ROOT.to_owned(),
            password: ROOT.to_owned(),
            ..AuthUserAddRequest::default()
        };
        let role = AuthUserGrantRoleRequest {
            user: ROOT.to_owned(),
            role: ROOT.to_owned(),
        };
        for change in [
            Change::UserAdd(user),
            Change::UserGrantRole(role),
            Change::Enable(AuthEnableRequest {}),
        ] {
            instance.change_auth(change).await.unwrap();
        }
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let (url, user) = (listener.url(), format!("{ROOT}:{ROOT}"));
        let flags = ["test", "--endpoints", &url, "--user", &user];
        let client = Flags::parse_from(flags).client;
        let ports = Ports {
            clients: Acceptor::new(vec![listener]),
            ..Ports::default()
        };
        let version = "3.7.1".parse().unwrap();
        let metrics = Metrics::new(version, Duration::MAX, Arc::default());
        let limits = Limits {
            max_request_bytes: 1 << 20,
            max_concurrent_streams: u32::MAX,
            max_connections: 100,
            keepalive_interval: None,
            keepalive_timeout: Duration::from_secs(20),
        };
        let served = instance.clone();
        crate::runtime::task::spawn(Api::new(served, metrics, limits).serve(ports, pending()));
        Self { instance, client }
    }

    /// Writes a key.
    pub async fn put(&self, key: &str, value: &str) {
        let request = PutRequest {
            key: key.to_owned().into(),
            value: value.to_owned().into(),
            ..PutRequest::default()
        };
        self.instance.put(request).await.unwrap();
    }

    /// Invalidates all tokens by setting the same password again. The new hash invalidates simple
    /// tokens, and the new auth revision invalidates JWTs.
    pub async fn invalidate_tokens(&self) {
        let same = AuthUserChangePasswordRequest {
            name: ROOT.to_owned(),
            password: ROOT.to_owned(),
            ..AuthUserChangePasswordRequest::default()
        };
        let change = Change::UserChangePassword(same);
        self.instance.change_auth(change).await.unwrap();
    }
}
