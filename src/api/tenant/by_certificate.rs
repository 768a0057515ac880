//! Gives each connection the instance that its client certificate names.
//!
//! An *operator* is a client whose name is listed in `Access`. It uses the operators' instance, which
//! is always open, and may select any other. If Kamaji manages the tenants, a certificate names a
//! user instead, whose [grant](super::grants) names the instance.
//!
//! Any trusted CA can issue any name. An instance therefore belongs to the CA of its first client, and
//! the operators' names belong to the first of the trusted CAs. Two certificates count as being from
//! the same CA if any trusted one is above both.

use super::grants::{self, GrantsInUse};
use super::pool::Pool;
use super::{Access, Rule, Tenancy};
use crate::error::{Error, Result};
use crate::mvcc::tenant::owner::{self, CaKey};
use crate::mvcc::tenant::replace;
use crate::mvcc::{Instance, Options, TenantLimits};
use crate::net::origin::{HeldInstance, Origin};
use crate::net::tls::Issuer;
use crate::peer::forward::ForwardReceiver;
use crate::store::Store;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, ready};
use std::sync::Arc;
use tokio::sync::{oneshot, watch};

const LOCKED_OUT: &str = "its clients are refused, because its CA is no longer trusted: put that CA \
    back in --trusted-ca-file, or set --instances-ca-rotations as the server's log says";

/// A tenancy that selects the instance by client certificate. Clones share their instances.
#[derive(Clone)]
pub(crate) struct CertificateTenancy {
    rule: Rule,
    access: Arc<Access>,
    pool: Arc<Pool>,
    grants: Arc<GrantsInUse>,
}

impl CertificateTenancy {
    /// Creates a tenancy that keeps at most `open_max` instances of `store` open. `operators` is
    /// the operators' instance, and `receiver` accepts the writes that other servers forward to the
    /// tenants.
    pub(crate) fn new(
        access: Access,
        rule: Rule,
        store: Store,
        options: Options,
        open_max: usize,
        operators: Instance,
        receiver: ForwardReceiver,
    ) -> Self {
        let pool = Pool::new(
            store,
            options,
            open_max,
            operators,
            receiver,
            access.creates,
        );
        Self {
            rule,
            access: Arc::new(access),
            pool: Arc::new(pool),
            grants: Arc::default(),
        }
    }

    /// Closes idle instances until `stop` completes, then closes all instances. Meanwhile it also
    /// opens the instances that have alarms or that other servers need, and applies revocations.
    pub(crate) async fn close_idle(self, stop: oneshot::Receiver<()>) {
        let pool = &self.pool;
        tokio::select! {
            _ = stop => {}
            never = pool.close_idle_forever() => never,
            never = pool.open_alarmed() => never,
            never = self.grants.apply_revocations(pool), if self.access.is_kamaji => never,
            () = pool.open_wanted(), if pool.options.peers.is_some() => {}
        }
        pool.close_all().await;
    }

    /// Returns an operator's handle of an existing tenant.
    pub(crate) async fn open_as_operator(&self, name: &str) -> Result<HeldInstance> {
        let (instance, held) = self.pool.open_existing(name).await?;
        Ok((instance.for_operators(), held))
    }

    pub(crate) fn access(&self) -> &Access {
        &self.access
    }

    /// Returns the name in a connection's certificate, and whether it is an operator's.
    fn identify<'a>(&self, origin: &'a Origin) -> Option<(&'a str, bool)> {
        let name = self.rule.name(origin.shown.as_deref()?)?;
        let operators = &self.access.operators;
        let is_operator = operators.iter().any(|operator| operator == name);
        Some((name, is_operator))
    }

    /// Fails unless a client from `issuer` may use `name`, which belongs to `owner`.
    fn check_issuer(&self, name: &str, owner: &[CaKey], issuer: &Issuer) -> Result<()> {
        if self.access.rotations.admits(owner, issuer) {
            return Ok(());
        }

        // The advice names the topmost CAs, so that it covers their other issuing CAs too.
        if let (Some(owner), Some(issuer)) = (owner.last(), issuer.keys.last())
            && self.pool.may_warn()
        {
            tracing::warn!(
                name,
                "refusing a client whose name belongs to another CA: a tenant belongs to the CA of \
                 its first client, and an operator to the first CA in --trusted-ca-file; only if \
                 the client's CA replaces that one, add --instances-ca-rotations {owner}={issuer}"
            );
        }
        Err(Error::PermissionDenied)
    }
}

impl Tenancy for CertificateTenancy {
    fn instance(&self, origin: &Origin) -> Result<Option<Instance>> {
        Ok(origin.binding.instance())
    }

    fn tenant<'a>(&self, origin: &'a Origin) -> Option<&'a str> {
        // Clients whose certificates name no instance are always rejected, and together count as
        // one tenant with an empty name. Operators have no limit, because a backup needs a
        // connection for each instance.
        let (name, is_operator) = self.identify(origin).unwrap_or_default();
        (!is_operator).then_some(name)
    }

    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        async move {
            let (name, is_operator) = self.identify(origin).ok_or(Error::NoInstance)?;
            let issuer = &origin.shown.as_ref().ok_or(Error::NoInstance)?.issuer;
            if is_operator {
                self.check_issuer(name, &issuer.first_trusted, issuer)?;
            }

            let own = &self.pool.operators;
            if is_operator && let Some(copy) = self.pool.open_leaderless(origin.selected()).await {
                // The connection stays unbound, so that it gets the real instance once there is a leader.
                return Ok(copy.for_operators());
            }
            if own.is_leaderless() {
                return Err(own.leaderless_error());
            }

            // The instance's name comes from the certificate, or from the role of Kamaji's user.
            // Only an operator may select another one.
            let schema = if self.access.is_kamaji && !is_operator {
                Some(grants::instance_of_user(&self.pool, name).await?)
            } else {
                None
            };
            let grant = schema.clone().map(|schema| (name.to_owned(), schema));
            let name = schema.as_deref().unwrap_or(name);
            let name = match origin.selected() {
                selected if is_operator => selected.unwrap_or(own.name()),
                Some(selected) if selected != name => return Err(Error::InstanceNotSelectable),
                _ => name,
            };

            // The operators' instance is already open, and two opens on one store would not see
            // each other's writes.
            let is_own = name == own.name();
            let (instance, held) = if is_own && is_operator {
                (own.clone(), Arc::default())
            } else if is_own || replace::original_of(name).is_some() {
                return Err(Error::InstanceInUse);
            } else {
                self.pool.open(name, is_operator).await?
            };

            if !is_operator {
                let claimant = self.access.rotations.owner_for(issuer);
                let owner = self.pool.owner_of(&instance, &claimant).await?;
                let admitted = self.check_issuer(name, &owner, issuer);
                // An untrusted CA alone proves nothing, because it may be on its clients' chains.
                let is_locked_out =
                    admitted.is_err() && !self.trusts(origin, &owner::encode(&owner));
                instance.set_obstacle(is_locked_out.then(|| LOCKED_OUT.to_owned()));
                admitted?;
            }

            // The grant is recorded only after the open. A revocation in between would otherwise
            // find no instance to close, and the connection would keep its access.
            if let Some((user, role)) = grant {
                self.grants.insert(user, role);
            }
            if is_operator {
                return Ok(origin.binding.bind(instance.for_operators(), held));
            }
            Ok(origin.binding.bind(instance, held))
        }
        .boxed()
    }

    fn trusts(&self, origin: &Origin, owner: &[u8]) -> bool {
        origin.shown.as_ref().is_none_or(|shown| {
            let any_trusted = Issuer {
                keys: shown.issuer.trusted.to_vec(),
                ..shown.issuer.clone()
            };
            let owner = owner::decode(owner);
            self.access.rotations.admits(&owner, &any_trusted)
        })
    }

    fn of_operators(&self) -> Option<Instance> {
        Some(self.pool.operators.clone())
    }

    fn allowance(&self) -> TenantLimits {
        self.pool.options.allowance
    }

    fn open_instances(&self) -> BoxFuture<'_, Vec<Instance>> {
        ready(self.pool.instances()).boxed()
    }

    fn closed(&self) -> watch::Receiver<()> {
        self.pool.closed.subscribe()
    }

    fn release<'a>(&'a self, name: &'a str) -> BoxFuture<'a, ()> {
        self.pool.release(name).boxed()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
