//! Selects the instance of each connection.
//!
//! - `by_certificate`: identifies the tenant of a connection by its client certificate.
//! - `access`: the rules for that.
//! - `grants`: the users and roles through which Kamaji gives access.
//! - `pool`: opens and closes the instances.
//! - `connection_limit`: limits each tenant to its share of the connections.

mod access;
mod by_certificate;
mod connection_limit;
mod grants;
mod pool;

pub use access::Rule;
pub(crate) use access::{Access, KAMAJI, Rotations};
pub(crate) use by_certificate::CertificateTenancy;
pub(crate) use connection_limit::ConnectionLimiter;

use crate::error::{Error, Result};
use crate::mvcc::{Instance, TenantLimits};
use crate::net::origin::Origin;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use tokio::sync::watch;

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
        found.is_some_and(|found| {
            found.open_id() == instance.open_id()
                && found.is_for_operators() == instance.is_for_operators()
        })
    }

    /// Opens and returns the instance of a connection that is not bound yet.
    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        let instance = self.instance(origin);
        ready(instance.and_then(|instance| instance.ok_or(Error::Stopped))).boxed()
    }

    /// Returns whether a tenant with `owner`, the record of its CAs, has one that is trusted on the
    /// port of `origin`. That is assumed if the port does not verify certificates.
    fn trusts(&self, _origin: &Origin, _owner: &[u8]) -> bool {
        true
    }

    /// Returns the operators' instance if the server is shared by tenants. Tenants then cannot see
    /// server-wide metrics.
    fn of_operators(&self) -> Option<Instance> {
        None
    }

    /// Returns the default limits of tenant instances.
    fn allowance(&self) -> TenantLimits {
        TenantLimits::default()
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
        instance.open_id() == self.open_id()
    }

    fn instance(&self, origin: &Origin) -> Result<Option<Instance>> {
        match origin.selected() {
            Some(name) if name != self.name() => Err(Error::InstanceNotSelectable),
            _ => Ok(Some(self.clone())),
        }
    }
}
