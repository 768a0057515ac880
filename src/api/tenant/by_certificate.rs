//! One instance per client certificate, opened on the first call and closed when idle.

use super::Tenancy;
use crate::api::forward::ForwardReceiver;
use crate::api::origin::{HeldInstance, Origin};
use crate::api::tls::CertificateNames;
use crate::error::{Error, Result};
use crate::mvcc::{Instance, Options, TenantLimits};
use crate::store::Store;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all, ready};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

/// How long an instance stays open without connections.
const IDLE: Duration = Duration::from_secs(60);
/// Minimum interval between warnings about failed opens, since clients retry continuously.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Selects the certificate field that names the instance. The certificate must have exactly one
/// such value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// The subject common name.
    CommonName,
    /// The DNS subject alternative name.
    Dns,
    /// The URI subject alternative name.
    Uri,
}

impl FromStr for Rule {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "client-cert" | "client-cert:cn" => Ok(Self::CommonName),
            "client-cert:san-dns" => Ok(Self::Dns),
            "client-cert:san-uri" => Ok(Self::Uri),
            _ => Err("expected client-cert, optionally followed by :cn, :san-dns or :san-uri"),
        }
    }
}

impl Rule {
    /// Returns the instance name, or `None` unless the certificate has exactly one non-empty value.
    fn name(self, shown: &CertificateNames) -> Option<&str> {
        let names = match self {
            Self::CommonName => &shown.common_names,
            Self::Dns => &shown.dns_names,
            Self::Uri => &shown.uris,
        };
        match &names[..] {
            [name] if !name.is_empty() => Some(name),
            _ => None,
        }
    }
}

/// A tenancy that selects the instance by client certificate.
#[derive(Clone)]
pub struct CertificateTenancy(Arc<Shared>);

struct Shared {
    rule: Rule,
    store: Store,
    options: Options,
    open_max: usize,
    operators: Instance,
    receiver: ForwardReceiver,
    /// The open instances. The lock is never held across an await, so lookups do not wait.
    open: Mutex<OpenByName>,
    /// Serializes opens and closes, because two opens of one instance would not see each other's
    /// writes.
    changing: Arc<tokio::sync::Mutex<()>>,
    closed: watch::Sender<()>,
    /// When a failed open was last logged.
    warned: Mutex<Option<Instant>>,
    /// Set on shutdown, after which no instance is opened.
    closing: watch::Sender<bool>,
}

/// The open instances by name.
type OpenByName = HashMap<String, Open>;

/// An open instance.
struct Open {
    instance: Instance,
    /// Each connection holds one reference.
    held: Arc<()>,
    used: Instant,
}

impl Open {
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.held) == 1
    }
}

impl CertificateTenancy {
    /// Creates a tenancy that keeps at most `open_max` instances of `store` open. `operators` is
    /// the operators' instance, and `receiver` accepts the writes that other servers forward to the
    /// tenants.
    pub fn new(
        rule: Rule,
        store: Store,
        options: Options,
        open_max: usize,
        operators: Instance,
        receiver: ForwardReceiver,
    ) -> Self {
        Self(Arc::new(Shared {
            rule,
            store,
            options: Options {
                audit: None,
                is_tenant: true,
                // Tenants get separate snapshot permits so that they cannot use up those of the
                // operators.
                snapshots: Options::default().snapshots,
                ..options
            },
            open_max,
            operators,
            receiver,
            open: Mutex::default(),
            changing: Arc::default(),
            closed: watch::Sender::default(),
            warned: Mutex::default(),
            closing: watch::Sender::default(),
        }))
    }

    /// Closes idle instances until `stop` completes, then closes all instances.
    pub async fn close_idle(self, stop: oneshot::Receiver<()>) {
        tokio::pin!(stop);
        while tokio::time::timeout(IDLE, &mut stop).await.is_err() {
            let _changing = tokio::select! {
                changing = self.0.changing.lock() => changing,
                _ = &mut stop => break,
            };
            let unused = self.0.take_unused();
            for name in unused.keys() {
                tracing::debug!(name, "closing idle instance");
            }
            self.close_all(unused).await;
        }
        self.close().await;
    }

    async fn close(&self) {
        self.0.closing.send_replace(true);
        let _changing = self.0.changing.lock().await;
        let open = std::mem::take(&mut *self.0.open.lock());
        self.close_all(open).await;
    }

    /// Closes instances concurrently, since each close waits for a while if the store is
    /// unreachable.
    async fn close_all(&self, some: OpenByName) {
        join_all(some.values().map(|entry| self.close_one(&entry.instance))).await;
    }

    async fn close_one(&self, instance: &Instance) {
        self.0.receiver.end(instance);
        instance.close().await;
        self.0.closed.send_replace(());
    }

    /// Closes the named instance if it has failed.
    async fn close_over(&self, name: &str) {
        let is_over = |known: &String, entry: &mut Open| known == name && entry.instance.is_over();
        let over = self.0.open.lock().extract_if(is_over).next();
        if let Some((_, entry)) = over {
            self.close_one(&entry.instance).await;
        }
    }

    /// Closes an instance as soon as it fails. Clients that only watch would otherwise never
    /// notice.
    async fn close_when_over(self, instance: Instance) {
        let mut closed = self.0.closed.subscribe();
        let reason = tokio::select! {
            reason = instance.failed() => reason,
            _ = closed.wait_for(|()| instance.is_closed()) => return,
        };
        let name = instance.name();
        tracing::warn!(name, %reason, "closing failed instance");
        let _changing = self.0.changing.lock().await;
        self.close_over(name).await;
    }

    /// Returns the named instance, opening it if necessary.
    async fn open(&self, name: &str) -> Result<HeldInstance> {
        if let Some(taken) = self.0.take(name) {
            return Ok(taken);
        }
        let changing = self.0.changing.clone().lock_owned().await;
        if *self.0.closing.borrow() {
            return Err(Error::Stopped);
        }
        let (tenants, name) = (self.clone(), name.to_owned());
        // Run in a separate task because the client may cancel. A half-closed instance would keep
        // running, and an interrupted open would restart on every retry.
        let opening = tokio::spawn(async move {
            let opened = tenants.open_locked(&name).await;
            drop(changing);
            opened
        });
        opening.await.unwrap_or(Err(Error::Stopped))
    }

    /// Opens the named instance. The caller must hold the `changing` lock.
    async fn open_locked(&self, name: &str) -> Result<HeldInstance> {
        if let Some(taken) = self.0.take(name) {
            return Ok(taken);
        }
        self.close_over(name).await;
        if let Some(unused) = self.0.evict_if_full()? {
            self.close_one(&unused.instance).await;
        }
        let (store, options) = (self.0.store.clone(), self.0.options.clone());
        let resources = self.0.operators.resources().clone();
        let mut closing = self.0.closing.subscribe();
        let instance = tokio::select! {
            biased;
            _ = closing.wait_for(|closing| *closing) => return Err(Error::Stopped),
            opened = Instance::open_with(store, name, options, resources) => {
                opened.inspect_err(|error| self.0.warn(name, error))?
            }
        };
        self.0.receiver.begin(&instance);
        tokio::spawn(self.clone().close_when_over(instance.clone()));
        let entry = Open {
            instance,
            held: Arc::default(),
            used: Instant::now(),
        };
        let taken = (entry.instance.clone(), entry.held.clone());
        self.0.open.lock().insert(name.to_owned(), entry);
        Ok(taken)
    }
}

impl Shared {
    /// Returns the named instance if it is open and has not failed.
    fn take(&self, name: &str) -> Option<HeldInstance> {
        let mut open = self.open.lock();
        let entry = open.get_mut(name);
        let entry = entry.filter(|entry| !entry.instance.is_over())?;
        entry.used = Instant::now();
        Some((entry.instance.clone(), entry.held.clone()))
    }

    /// Removes and returns the instances that have been idle for [`IDLE`].
    fn take_unused(&self) -> OpenByName {
        let mut open = self.open.lock();
        // An instance with connections counts as used now.
        for entry in open.values_mut().filter(|entry| !entry.is_idle()) {
            entry.used = Instant::now();
        }
        // The leases of an instance expire only while it is open.
        let is_over = |_: &String, entry: &mut Open| {
            entry.used.elapsed() >= IDLE && !entry.instance.has_just_written()
        };
        open.extract_if(is_over).collect()
    }

    /// Removes and returns the least recently used idle instance if the limit is reached.
    fn evict_if_full(&self) -> Result<Option<Open>> {
        let mut open = self.open.lock();
        if open.len() < self.open_max {
            return Ok(None);
        }
        let idle = open.iter().filter(|(_, entry)| entry.is_idle());
        let oldest = idle.min_by_key(|(_, entry)| entry.used);
        let name = oldest.map(|(name, _)| name.clone());
        let unused = name.and_then(|name| open.remove(&name));
        unused.map(Some).ok_or(Error::TooManyInstances)
    }

    /// Logs why an instance cannot be opened, since clients do not always receive the reason.
    fn warn(&self, name: &str, error: &Error) {
        let mut warned = self.warned.lock();
        if warned.is_none_or(|warned| warned.elapsed() >= WARNING_INTERVAL) {
            *warned = Some(Instant::now());
            tracing::warn!(name, %error, "failed to open instance");
        }
    }
}

impl Tenancy for CertificateTenancy {
    fn instance(&self, origin: &Origin) -> Result<Option<Instance>> {
        Ok(origin.seat.instance())
    }

    fn tenant<'a>(&self, origin: &'a Origin) -> Option<&'a str> {
        let shown = origin.shown.as_deref();
        let name = shown.and_then(|shown| self.0.rule.name(shown));
        // Clients whose certificates name no instance are always rejected, and together count as
        // one tenant.
        Some(name.unwrap_or_default())
    }

    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        async move {
            let name = self.tenant(origin).filter(|name| !name.is_empty());
            let name = name.ok_or(Error::NoInstance)?;
            // The operators' instance is already open, and two opens on one store would not see
            // each other's writes.
            if name == self.0.operators.name() {
                return Err(Error::InstanceInUse);
            }
            let (instance, held) = self.open(name).await?;
            Ok(origin.seat.take(instance, held))
        }
        .boxed()
    }

    fn of_operators(&self) -> Option<Instance> {
        Some(self.0.operators.clone())
    }

    fn allowance(&self) -> TenantLimits {
        self.0.options.allowance
    }

    fn open_instances(&self) -> BoxFuture<'_, Vec<Instance>> {
        let open = self.0.open.lock();
        let instances = open.values().map(|entry| entry.instance.clone());
        let instances: Vec<_> = instances.collect();
        ready(instances).boxed()
    }

    fn closed(&self) -> watch::Receiver<()> {
        self.0.closed.subscribe()
    }

    fn release<'a>(&'a self, name: &'a str) -> BoxFuture<'a, ()> {
        async move {
            let changing = self.0.changing.clone().lock_owned().await;
            let Some(entry) = self.0.open.lock().remove(name) else {
                return;
            };
            let tenants = self.clone();
            // A separate task finishes the close even if the caller cancels, and the lock prevents
            // a reopen until then.
            let closing = tokio::spawn(async move {
                entry.instance.end_watches();
                tenants.close_one(&entry.instance).await;
                drop(changing);
            });
            // An error is a panic, which has already been logged.
            let _ = closing.await;
        }
        .boxed()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
