//! An instance for each certificate: opened when its owner first calls, closed when he is gone.

use super::{Origin, Taken, Tenancy};
use crate::api::forward::Taking;
use crate::api::tls::Shown;
use crate::error::{Error, Result};
use crate::mvcc::{Allowance, Instance, Options};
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

/// How long an instance stays open that nobody is connected to.
const IDLE: Duration = Duration::from_secs(60);
/// The log says at most this often why an instance cannot be opened: clients try again and again.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Which of its names a certificate's instance has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// The one common name of the subject.
    CommonName,
    /// The one DNS name.
    Dns,
    /// The one URI.
    Uri,
}

impl FromStr for Rule {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "client-cert" | "client-cert:cn" => Ok(Self::CommonName),
            "client-cert:san-dns" => Ok(Self::Dns),
            "client-cert:san-uri" => Ok(Self::Uri),
            _ => Err("it is client-cert, and then :cn, :san-dns or :san-uri"),
        }
    }
}

impl Rule {
    /// The name of the instance; `None` where a certificate names none, or several.
    fn name(self, shown: &Shown) -> Option<&str> {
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

/// The instances of those who show certificates.
#[derive(Clone)]
pub struct Certified(Arc<Shared>);

struct Shared {
    rule: Rule,
    store: Store,
    options: Options,
    open_max: usize,
    operators: Instance,
    taking: Taking,
    /// Never locked while something is waited for, so nobody has to wait for a look at it.
    open: Mutex<OpenByName>,
    /// Held by who opens or closes some: two openings of one instance would not hear of each other.
    changing: Arc<tokio::sync::Mutex<()>>,
    closed: watch::Sender<()>,
    /// When the log last said why an instance could not be opened.
    warned: Mutex<Option<Instant>>,
    /// Whether all are closed, and none is opened any more.
    closing: watch::Sender<bool>,
}

/// Those that are open.
type OpenByName = HashMap<String, Open>;

/// An open instance.
struct Open {
    instance: Instance,
    /// Held once by each connection.
    held: Arc<()>,
    used: Instant,
}

impl Open {
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.held) == 1
    }
}

impl Certified {
    /// Instances of a store, at most so many of them open at a time; `operators` is the instance of
    /// those who watch over the server, and `taking` takes what other servers hand over to them.
    pub fn new(
        rule: Rule,
        store: Store,
        options: Options,
        open_max: usize,
        operators: Instance,
        taking: Taking,
    ) -> Self {
        Self(Arc::new(Shared {
            rule,
            store,
            options: Options {
                audit: None,
                is_tenant: true,
                // Of their own: they are not to take those of the operators.
                snapshots: Options::default().snapshots,
                ..options
            },
            open_max,
            operators,
            taking,
            open: Mutex::default(),
            changing: Arc::default(),
            closed: watch::Sender::default(),
            warned: Mutex::default(),
            closing: watch::Sender::default(),
        }))
    }

    /// Closes what nobody uses, until it is told to stop: then all of them.
    pub async fn close_idle(self, stop: oneshot::Receiver<()>) {
        tokio::pin!(stop);
        while tokio::time::timeout(IDLE, &mut stop).await.is_err() {
            let _changing = tokio::select! {
                changing = self.0.changing.lock() => changing,
                _ = &mut stop => break,
            };
            let unused = self.0.take_unused();
            for name in unused.keys() {
                tracing::debug!(name, "nobody uses the instance, it is closed");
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

    /// At once: each waits for a while where the store is out of reach.
    async fn close_all(&self, some: OpenByName) {
        join_all(some.values().map(|entry| self.close_one(&entry.instance))).await;
    }

    async fn close_one(&self, instance: &Instance) {
        self.0.taking.end(instance);
        instance.close().await;
        self.0.closed.send_replace(());
    }

    /// Closes the instance of a name if it can serve no more.
    async fn close_over(&self, name: &str) {
        let is_over = |known: &String, entry: &mut Open| known == name && entry.instance.is_over();
        let over = self.0.open.lock().extract_if(is_over).next();
        if let Some((_, entry)) = over {
            self.close_one(&entry.instance).await;
        }
    }

    /// Closes an instance as soon as it can serve no more: who only watches there would never know.
    async fn close_when_over(self, instance: Instance) {
        let mut closed = self.0.closed.subscribe();
        let reason = tokio::select! {
            reason = instance.failed() => reason,
            _ = closed.wait_for(|()| instance.is_closed()) => return,
        };
        let name = instance.name();
        tracing::warn!(name, %reason, "the instance can serve no more, it is closed");
        let _changing = self.0.changing.lock().await;
        self.close_over(name).await;
    }

    /// The instance of a name, which is opened if it is not.
    async fn open(&self, name: &str) -> Result<Taken> {
        if let Some(taken) = self.0.take(name) {
            return Ok(taken);
        }
        let changing = self.0.changing.clone().lock_owned().await;
        if *self.0.closing.borrow() {
            return Err(Error::Stopped);
        }
        let (tenants, name) = (self.clone(), name.to_owned());
        // Who asks may give up. Half closed, an instance would run on; half opened, it would be begun anew each time.
        let opening = tokio::spawn(async move {
            let opened = tenants.open_alone(&name).await;
            drop(changing);
            opened
        });
        opening.await.unwrap_or(Err(Error::Stopped))
    }

    /// The same for one that nobody else opens or closes meanwhile.
    async fn open_alone(&self, name: &str) -> Result<Taken> {
        if let Some(taken) = self.0.take(name) {
            return Ok(taken);
        }
        self.close_over(name).await;
        if let Some(unused) = self.0.make_room()? {
            self.close_one(&unused.instance).await;
        }
        let (store, options) = (self.0.store.clone(), self.0.options.clone());
        let mut closing = self.0.closing.subscribe();
        let instance = tokio::select! {
            biased;
            _ = closing.wait_for(|closing| *closing) => return Err(Error::Stopped),
            opened = Instance::open(store, name, options) => {
                opened.inspect_err(|error| self.0.warn(name, error))?
            }
        };
        self.0.taking.begin(&instance);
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
    /// The instance of a name, if it is open and can serve.
    fn take(&self, name: &str) -> Option<Taken> {
        let mut open = self.open.lock();
        let entry = open.get_mut(name);
        let entry = entry.filter(|entry| !entry.instance.is_over())?;
        entry.used = Instant::now();
        Some((entry.instance.clone(), entry.held.clone()))
    }

    /// Takes out those that nobody has used for a while.
    fn take_unused(&self) -> OpenByName {
        let mut open = self.open.lock();
        // Those who are connected use it now.
        for entry in open.values_mut().filter(|entry| !entry.is_idle()) {
            entry.used = Instant::now();
        }
        let is_over = |_: &String, entry: &mut Open| entry.used.elapsed() >= IDLE;
        open.extract_if(is_over).collect()
    }

    /// Takes one out that nobody uses, if there is no room for another.
    fn make_room(&self) -> Result<Option<Open>> {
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

    /// Writes down why an instance cannot be opened, which its clients are not always told.
    fn warn(&self, name: &str, error: &Error) {
        let mut warned = self.warned.lock();
        if warned.is_none_or(|warned| warned.elapsed() >= WARNING_INTERVAL) {
            *warned = Some(Instant::now());
            tracing::warn!(name, %error, "the instance cannot be opened");
        }
    }
}

impl Tenancy for Certified {
    fn instance(&self, origin: &Origin) -> Result<Option<Instance>> {
        Ok(origin.seat.instance())
    }

    fn tenant<'a>(&self, origin: &'a Origin) -> Option<&'a str> {
        let shown = origin.shown.as_deref();
        let name = shown.and_then(|shown| self.0.rule.name(shown));
        // Those whose certificates name no instance are refused whatever they ask, and together count as one tenant.
        Some(name.unwrap_or_default())
    }

    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        async move {
            let name = self.tenant(origin).filter(|name| !name.is_empty());
            let name = name.ok_or(Error::NoInstance)?;
            // It is the operators', and two openings on one store would not hear of each other.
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

    fn allowance(&self) -> Allowance {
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
            // To its end too, and until then nobody opens it again.
            let closing = tokio::spawn(async move {
                entry.instance.end_watches();
                tenants.close_one(&entry.instance).await;
                drop(changing);
            });
            // An error is a panic, which has been told.
            let _ = closing.await;
        }
        .boxed()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
