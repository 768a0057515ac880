//! Selects the instance of each connection.

mod by_certificate;
mod connection_limit;

pub use by_certificate::{Certified, Rule};
pub(crate) use connection_limit::Shares;

use super::tls::Shown;
use crate::error::{Error, Result};
use crate::mvcc::{Allowance, Instance};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::watch;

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
    pub shown: Option<Arc<Shown>>,
    /// The instance that the connection is bound to.
    pub seat: Seat,
}

/// Binds a connection to an instance and keeps that instance open.
///
/// If the instance is deleted, the connection binds again on its next request.
#[derive(Clone, Default)]
pub struct Seat(Arc<Mutex<Option<Taken>>>);

/// An instance and the reference that keeps it open.
type Taken = (Instance, Arc<()>);

impl Seat {
    /// Returns the bound instance, unless it has failed or closed.
    fn instance(&self) -> Option<Instance> {
        let binding = self.0.lock();
        let instance = binding.as_ref().map(|(instance, _)| instance);
        instance.filter(|instance| !instance.is_over()).cloned()
    }

    /// Binds the connection to `instance`. Concurrent requests all get the instance that was bound
    /// first.
    fn take(&self, instance: Instance, held: Arc<()>) -> Instance {
        let mut binding = self.0.lock();
        match binding.as_ref() {
            Some((taken, _)) if !taken.is_over() => taken.clone(),
            _ => binding.insert((instance, held)).0.clone(),
        }
    }
}

impl std::fmt::Debug for Seat {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TenantBinding").finish_non_exhaustive()
    }
}

/// Selects an instance for each connection. A connection can access only that instance.
pub trait Tenancy: Send + Sync + 'static {
    /// Returns the instance of a connection, which never changes, or `None` if [`Self::enter`] must
    /// be called first.
    ///
    /// # Errors
    ///
    /// Fails if the connection may not use any instance. The error is returned to the client.
    fn instance(&self, origin: &Origin) -> Result<Option<Instance>>;

    /// Returns the tenant whose connection limit applies, or `None` if tenants are not
    /// distinguished.
    fn tenant<'a>(&self, _origin: &'a Origin) -> Option<&'a str> {
        None
    }

    /// Returns whether the connection is still bound to `instance`.
    fn stays(&self, origin: &Origin, instance: &Instance) -> bool {
        let found = self.instance(origin).ok().flatten();
        found.is_some_and(|found| found.opening() == instance.opening())
    }

    /// Opens and returns the instance of a connection that is not bound yet.
    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        let instance = self.instance(origin);
        ready(instance.and_then(|instance| instance.ok_or(Error::Stopped))).boxed()
    }

    /// Returns the operators' instance if the server is shared by tenants. Tenants then cannot see
    /// server-wide metrics.
    fn of_operators(&self) -> Option<Instance> {
        None
    }

    /// Returns the default limits of tenant instances.
    fn allowance(&self) -> Allowance {
        Allowance::default()
    }

    /// Returns the open tenant instances.
    fn open_instances(&self) -> BoxFuture<'_, Vec<Instance>> {
        ready(Vec::new()).boxed()
    }

    /// Returns a receiver that is notified when a tenant instance closes.
    fn closed(&self) -> watch::Receiver<()> {
        // There are no tenant instances, so the receiver never fires.
        watch::channel(()).1
    }

    /// Closes the named tenant instance, if it is open, so that it can be deleted.
    fn release<'a>(&'a self, _name: &'a str) -> BoxFuture<'a, ()> {
        ready(()).boxed()
    }
}

/// A single instance that serves all connections.
impl Tenancy for Instance {
    fn stays(&self, _: &Origin, instance: &Instance) -> bool {
        instance.opening() == self.opening()
    }

    fn instance(&self, _: &Origin) -> Result<Option<Instance>> {
        Ok(Some(self.clone()))
    }
}
