//! What the server knows about the client of a connection.

use super::tls::CertificateNames;
use crate::mvcc::Instance;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;

/// The properties of a connection that are known before its first request.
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
    pub seat: TenantBinding,
}

/// Binds a connection to an instance and keeps that instance open.
///
/// If the instance is deleted, the connection binds again on its next request.
#[derive(Clone, Default)]
pub struct TenantBinding(Arc<Mutex<Option<HeldInstance>>>);

/// An instance and the reference that keeps it open.
pub(crate) type HeldInstance = (Instance, Arc<()>);

impl TenantBinding {
    /// Returns the bound instance, unless it has failed or closed.
    pub(crate) fn instance(&self) -> Option<Instance> {
        let binding = self.0.lock();
        let instance = binding.as_ref().map(|(instance, _)| instance);
        instance.filter(|instance| !instance.is_over()).cloned()
    }

    /// Binds the connection to `instance`. Concurrent requests all get the instance that was bound
    /// first.
    pub(crate) fn take(&self, instance: Instance, held: Arc<()>) -> Instance {
        let mut binding = self.0.lock();
        match binding.as_ref() {
            Some((taken, _)) if !taken.is_over() => taken.clone(),
            _ => binding.insert((instance, held)).0.clone(),
        }
    }
}

impl std::fmt::Debug for TenantBinding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TenantBinding").finish_non_exhaustive()
    }
}
