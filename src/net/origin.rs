//! What the server knows about the client of a connection.

use super::clients::{ClientTable, Usage};
use super::logins::{Logins, token_header, token_text};
use super::tls::CertificateNames;
use crate::error::{Error, Result};
use crate::memory::ReadSlots;
use crate::mvcc::Instance;
use parking_lot::Mutex;
use percent_encoding::percent_decode;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use tonic::codegen::http::{HeaderMap, HeaderValue};

/// The header in which an operator names an instance. Its value is percent-encoded.
pub(crate) const TENANT: &str = "kvtool-tenant";

/// The properties of a connection, and the state that its calls share. Clones share that state.
#[derive(Debug, Default, Clone)]
pub struct Origin {
    /// The local address, or `None` for a Unix socket.
    pub listener: Option<SocketAddr>,
    /// The remote address, or `None` for a Unix socket.
    pub peer: Option<SocketAddr>,
    /// Whether the connection uses TLS.
    pub encrypted: bool,
    /// The user name from the client certificate, if certificates identify users.
    pub certified: Option<Arc<str>>,
    /// The names in the client certificate, if one was required.
    pub shown: Option<Arc<CertificateNames>>,
    /// The instance that the connection is bound to.
    pub(crate) binding: TenantBinding,
    /// The connection's places in the queue for the memory of reads.
    pub(crate) read_slots: ReadSlots,
    /// The users that have sent calls on the connection.
    pub(crate) logins: Logins,
}

impl Origin {
    /// Returns the common name in the client's certificate, whether or not it identifies a user.
    pub(crate) fn common_name(&self) -> Option<&str> {
        self.shown.as_deref()?.common_name()
    }

    /// Records the instance that a request names in its `kvtool-tenant` header.
    ///
    /// The first request of a connection decides for all later ones, even if it names no instance.
    /// A later request may leave the header out or repeat the name, and fails if it names another
    /// instance. The name is only recorded here, which grants no access to that instance.
    pub(crate) fn select(&self, headers: &HeaderMap) -> Result<()> {
        let requested = headers.get(TENANT).map(|name| {
            let name = Vec::from_iter(percent_decode(name.as_bytes()));
            String::from_utf8_lossy(&name).into_owned()
        });
        let selected = self.binding.0.selected.get_or_init(|| requested.clone());
        if requested.is_some() && requested != *selected {
            return Err(Error::InstanceNotSelectable);
        }
        Ok(())
    }

    /// Returns the instance that the connection's first request has named.
    pub(crate) fn selected(&self) -> Option<&str> {
        self.binding.0.selected.get()?.as_deref()
    }
}

/// Who has sent a call, for the table of clients and the log. This never grants any access.
#[derive(Clone)]
pub(crate) struct Sender {
    origin: Arc<Origin>,
    token: Option<HeaderValue>,
}

impl Sender {
    /// Returns the sender of a call with `headers`.
    pub(crate) fn new(origin: &Arc<Origin>, headers: &HeaderMap) -> Self {
        Self {
            origin: origin.clone(),
            token: token_header(headers).cloned(),
        }
    }

    /// Returns the user of the call's token, or else the name in the client's certificate.
    pub(crate) fn user(&self) -> Option<Arc<str>> {
        let user = self
            .token()
            .and_then(|token| self.origin.logins.user(token));
        user.or_else(|| self.origin.common_name().map(Arc::from))
    }

    /// Lets `add` update the sender's totals in `table`.
    pub(crate) fn count(&self, table: &ClientTable, add: impl Fn(&Usage)) {
        let origin = &*self.origin;
        let usage_of = |user: &str| table.usage_of(origin.peer.map(|peer| peer.ip()), user);
        let certificate_name = origin.common_name().unwrap_or_default();
        origin
            .logins
            .count(self.token(), certificate_name, usage_of, add);
    }

    fn token(&self) -> Option<&str> {
        self.token.as_ref().map(token_text)
    }
}

impl std::fmt::Debug for Sender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Sender").finish_non_exhaustive()
    }
}

/// Binds a connection to an instance and keeps that instance open.
///
/// If the instance is deleted, the connection binds again on its next request.
#[derive(Clone, Default)]
pub(crate) struct TenantBinding(Arc<Binding>);

#[derive(Default)]
struct Binding {
    instance: Mutex<Option<HeldInstance>>,
    /// Unset until the first request. After that, it holds the name that the request gave, or
    /// `None` if it gave none.
    selected: OnceLock<Option<String>>,
}

/// An instance and the reference that keeps it open.
pub(crate) type HeldInstance = (Instance, Arc<()>);

impl TenantBinding {
    /// Returns the bound instance, unless it has failed or closed.
    pub(crate) fn instance(&self) -> Option<Instance> {
        let binding = self.0.instance.lock();
        let instance = binding.as_ref().map(|(instance, _)| instance);
        instance.filter(|instance| !instance.is_over()).cloned()
    }

    /// Binds the connection to `instance`. Concurrent requests all get the instance that was bound
    /// first.
    pub(crate) fn bind(&self, instance: Instance, held: Arc<()>) -> Instance {
        let mut binding = self.0.instance.lock();
        match binding.as_ref() {
            Some((bound, _)) if !bound.is_over() => bound.clone(),
            _ => binding.insert((instance, held)).0.clone(),
        }
    }
}

impl std::fmt::Debug for TenantBinding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TenantBinding").finish_non_exhaustive()
    }
}
