//! Identifies the callers of the sharded service by bearer token or client certificate.

use crate::mvcc::Instance;
use crate::net::origin::Origin;
use aws_lc_rs::digest::{SHA256, digest};
use serde::Deserialize;
use std::collections::HashMap;
use std::sync::Arc;
use tonic::Status;
use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

/// What a caller may do. Each role includes the ones before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Role {
    /// Read keys, changes and the configuration.
    Read,
    /// Write keys.
    Write,
    /// Use the control plane.
    Admin,
}

/// The contents of an auth file.
#[derive(Default, Deserialize)]
#[serde(try_from = "AuthFile")]
pub(crate) struct Clients {
    /// The roles by the hash of the token, so that the time of a lookup reveals nothing about it.
    tokens: HashMap<Vec<u8>, Role>,
    /// The roles by the common name of the certificate.
    names: HashMap<String, Role>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AuthFile {
    clients: Vec<Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Entry {
    token: Option<String>,
    common_name: Option<String>,
    role: Role,
}

impl TryFrom<AuthFile> for Clients {
    type Error = String;

    fn try_from(file: AuthFile) -> Result<Self, String> {
        let mut clients = Self::default();
        for (entry, number) in file.clients.into_iter().zip(1..) {
            let invalid = |problem| Err(format!("client {number}: {problem}"));
            let earlier = match (entry.token, entry.common_name) {
                (Some(token), None) => {
                    if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
                        return invalid("a token must be printable ASCII without spaces");
                    }
                    let hash = digest(&SHA256, token.as_bytes());
                    clients.tokens.insert(hash.as_ref().to_vec(), entry.role)
                }
                (None, Some(name)) if !name.is_empty() => clients.names.insert(name, entry.role),
                _ => return invalid("set either token or common-name"),
            };
            if earlier.is_some() {
                return invalid("an earlier client has the same token or common name");
            }
        }
        Ok(clients)
    }
}

impl Clients {
    /// Returns whether any client may use the control plane.
    pub(crate) fn has_admin(&self) -> bool {
        let mut roles = self.tokens.values().chain(self.names.values());
        roles.any(|role| *role == Role::Admin)
    }

    /// Returns whether any client is identified by its certificate.
    pub(crate) fn has_names(&self) -> bool {
        !self.names.is_empty()
    }

    /// Returns the caller's role. A token takes precedence over a certificate.
    fn role(&self, headers: &HeaderMap, origin: Option<&Origin>) -> Option<Role> {
        let Some(header) = headers.get(AUTHORIZATION) else {
            let name = origin?.shown.as_ref()?.common_name()?;
            return self.names.get(name).copied();
        };

        let (scheme, token) = header.to_str().ok()?.split_once(' ')?;
        if !scheme.eq_ignore_ascii_case("bearer") {
            return None;
        }
        let hash = digest(&SHA256, token.trim_start().as_bytes());
        self.tokens.get(hash.as_ref()).copied()
    }
}

/// Decides which callers a listener serves.
#[derive(Clone, Default)]
pub(crate) struct Access {
    /// The known clients. Without them, anyone who can connect may read and write.
    pub(crate) clients: Option<Arc<Clients>>,
    /// The keyspace of a shard node. The node uses it with full rights, so it serves no anonymous
    /// caller while the keyspace has authentication enabled.
    pub(crate) keyspace: Option<Instance>,
}

impl Access {
    /// Fails unless the caller has the role `needed`.
    pub(super) fn check(
        &self,
        headers: &HeaderMap,
        origin: Option<&Origin>,
        needed: Role,
    ) -> Result<(), Status> {
        let role = match (&self.clients, &self.keyspace) {
            (Some(clients), _) => clients.role(headers, origin),
            (None, Some(keyspace)) if keyspace.state().auth.enabled => {
                return Err(Status::permission_denied(
                    "this server has authentication enabled, so it serves the sharded service \
                     only to the clients in --shard-auth-file",
                ));
            }
            (None, _) => Some(Role::Write),
        };

        match role {
            Some(role) if role >= needed => Ok(()),
            Some(_) => Err(Status::permission_denied(
                format!("this request needs the {needed:?} role").to_lowercase(),
            )),
            None => Err(Status::unauthenticated(
                "the caller is unknown: send `Authorization: Bearer TOKEN` or a client \
                 certificate that the server's auth file lists",
            )),
        }
    }
}
