//! One instance per client certificate, opened on the first call and closed when idle.
//!
//! The name in a client's certificate selects its instance. An *operator* is a client whose name is
//! listed in `Access`. It uses the operators' instance, which is always open, and may select any
//! other. If Kamaji manages the tenants, the name is instead that of a user in the operators'
//! instance, and the user's only role names the instance. Such a user and role are a *grant*.
//!
//! Any trusted CA can issue any name. An instance therefore belongs to the CA of its first client, and
//! the operators' names belong to the first of the trusted CAs.
//!
//! Two rules govern opening and closing:
//!
//! - Two opens of one instance would not see each other's writes. So each name has a lock, which is
//!   held from the start to the end of each open and close.
//! - The number of open instances is limited. Each holds a *slot*, and when none is free, the least
//!   recently used idle instance is closed and passes on its slot.

use super::{Access, Rule, Tenancy};
use crate::error::{Error, Result};
use crate::memory::Share;
use crate::mvcc::instance::open::{Found, repeat_if_deleted};
use crate::mvcc::tenant::suspension::Suspension;
use crate::mvcc::tenant::{catalog, owner, replace, wanted};
use crate::mvcc::{Instance, Options, Resources, TenantLimits};
use crate::net::origin::{HeldInstance, Origin};
use crate::net::tls::CaKey;
use crate::pb::etcdserverpb::AuthUserGetRequest;
use crate::peer::forward::ForwardReceiver;
use crate::store::{Consistency, Store};
use futures_util::future::{BoxFuture, join_all, ready};
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{
    AcquireError, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore, SemaphorePermit, oneshot, watch,
};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

/// How long an instance stays open without connections and forwarded requests.
const IDLE: Duration = Duration::from_secs(60);
/// Minimum interval between warnings about failed opens, since clients retry continuously.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// The number of instances that open in parallel. An open mostly waits for round trips, and a new
/// leader must open all active tenants.
const OPENS_AT_ONCE: usize = 128;
/// The number of those that may be new, because new ones conflict in the store's directory.
const CREATIONS_AT_ONCE: usize = 16;
/// How often the grants in use are checked. A user of Kamaji that loses its role keeps its access
/// until the next check.
const REVOCATION_INTERVAL: Duration = Duration::from_millis(250);

/// A tenancy that selects the instance by client certificate.
#[derive(Clone)]
pub struct CertificateTenancy(Arc<Shared>);

struct Shared {
    rule: Rule,
    access: Access,
    store: Store,
    options: Options,
    resources: Resources,
    operators: Instance,
    receiver: ForwardReceiver,
    /// The open instances. The lock is never held across an await, so lookups do not wait.
    open: Mutex<OpenByName>,
    /// Each open instance holds one permit.
    slots: Arc<Semaphore>,
    /// An instance holds one permit while it is being opened.
    open_permits: Semaphore,
    /// An instance that does not exist yet also holds one of these while it is being opened.
    creation_permits: Semaphore,
    /// Serializes the opens and closes of each instance, because two opens of one instance would not
    /// see each other's writes.
    name_locks: Mutex<HashMap<String, Arc<tokio::sync::Mutex<()>>>>,
    /// Notified whenever an instance has been closed.
    closed: watch::Sender<()>,
    /// When a failed open was last logged.
    warned: Mutex<Option<Instant>>,
    /// The users of Kamaji that have connected, each with its role.
    grants: Mutex<HashSet<(String, String)>>,
    /// Set on shutdown, after which no instance is opened.
    closing: watch::Sender<bool>,
}

/// The open instances by name.
type OpenByName = HashMap<String, Open>;
/// Holds an instance's lock in [`Shared::name_locks`].
type NameGuard = OwnedMutexGuard<()>;

/// An open instance.
struct Open {
    instance: Instance,
    /// Counts the connections: each holds a clone.
    held: Arc<()>,
    /// When the instance was last handed out or seen in use.
    used: Instant,
    /// Whether the instance is suspended, so that only operators may use it.
    is_suspended: bool,
    /// The CA that the instance belongs to, if this server knows of one.
    owner: Option<CaKey>,
    slot: OwnedSemaphorePermit,
}

impl Open {
    /// Returns whether no connection uses the instance, and no other server has recently forwarded
    /// a request to it.
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.held) == 1 && !self.instance.has_taken_within(IDLE)
    }
}

/// What the store holds of an instance that is about to be opened, with the permits to hold until
/// it is open. The semaphores are never closed, so acquiring a permit does not fail.
struct Lookup<'a> {
    open_permit: Result<SemaphorePermit<'a>, AcquireError>,
    creation_permit: Option<Result<SemaphorePermit<'a>, AcquireError>>,
    /// The stored instance, or `None` if it must be created.
    found: Option<Found>,
    is_suspended: bool,
    owner: Option<CaKey>,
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
        let access = Access::default();
        Self::with_access(access, rule, store, options, open_max, operators, receiver)
    }

    pub(crate) fn with_access(
        access: Access,
        rule: Rule,
        store: Store,
        options: Options,
        open_max: usize,
        operators: Instance,
        receiver: ForwardReceiver,
    ) -> Self {
        Self(Arc::new(Shared {
            rule,
            access,
            store,
            options: Options {
                audit: None,
                is_tenant: true,
                // Tenants get separate snapshot permits so that they cannot use up those of the
                // operators.
                snapshots: Options::default().snapshots,
                ..options
            },
            resources: operators.resources_for_tenants(),
            operators,
            receiver,
            open: Mutex::default(),
            slots: Arc::new(Semaphore::new(open_max.min(Semaphore::MAX_PERMITS))),
            open_permits: Semaphore::new(OPENS_AT_ONCE),
            creation_permits: Semaphore::new(CREATIONS_AT_ONCE),
            name_locks: Mutex::default(),
            closed: watch::Sender::default(),
            warned: Mutex::default(),
            grants: Mutex::default(),
            closing: watch::Sender::default(),
        }))
    }

    /// Closes idle instances until `stop` completes, then closes all instances. Meanwhile it also
    /// opens the instances that have alarms or that other servers need, and applies revocations.
    pub async fn close_idle(self, stop: oneshot::Receiver<()>) {
        let close_periodically = async {
            loop {
                sleep(IDLE).await;
                // Forget the locks that no task holds or waits for.
                (self.0.name_locks.lock()).retain(|_, lock| Arc::strong_count(lock) > 1);
                for (entry, name_guard) in self.0.remove_unused() {
                    tracing::debug!(name = entry.instance.name(), "closing idle instance");
                    self.spawn_close(entry, name_guard);
                }
            }
        };

        tokio::select! {
            _ = stop => {}
            () = close_periodically => {}
            never = self.open_alarmed() => never,
            never = self.apply_revocations(), if self.0.access.is_kamaji => never,
            () = self.open_wanted(), if self.0.options.peers.is_some() => {}
        }
        self.close().await;
    }

    /// Opens the instances that had an alarm when the server started, so that the metrics show the
    /// alarm and it can be cleared.
    async fn open_alarmed(&self) -> ! {
        let all = catalog::list_details(&self.0.store)
            .await
            .unwrap_or_default();
        for details in all.iter().filter(|details| !details.alarms.is_empty()) {
            let name = &details.entry.name;
            let is_tenant = name != self.0.operators.name() && replace::original_of(name).is_none();
            if is_tenant && self.0.slots.available_permits() > 0 {
                drop(self.open_existing(name).await);
            }
        }
        pending().await
    }

    /// Closes an instance when a user of Kamaji loses the role of that name. Its connections and watch
    /// streams must then show again that they may use it.
    async fn apply_revocations(&self) -> ! {
        let own = &self.0.operators;
        // The check is skipped while the auth state and the number of grants in use are the same as
        // at the last check that found nothing to revoke.
        let mut checked = None;
        loop {
            sleep(REVOCATION_INTERVAL).await;
            let seen = (own.state().auth, self.0.grants.lock().len());
            if checked == Some(seen) {
                continue;
            }

            // Copy the grants in use before reading the valid ones. In the other order, a grant
            // that was given and used in between would look revoked.
            let used = self.0.grants.lock().clone();
            if let Ok(valid) = own.grants().await {
                for grant in used.difference(&valid) {
                    self.0.grants.lock().remove(grant);
                    let (_, role) = grant;
                    self.release(role).await;
                }
                checked = used.is_subset(&valid).then_some(seen);
            }
        }
    }

    /// Opens the instances that other servers ask for, while this server leads and has a free slot.
    async fn open_wanted(&self) {
        let own = &self.0.operators;
        let mut requests = pin!(wanted::follow(self.0.store.clone(), own.layout()));
        let mut leadership = own.leadership();
        leadership.mark_changed();

        let open = |name: &str| {
            if self.0.slots.available_permits() > 0 {
                let tenants = self.clone();
                let name = name.to_owned();
                // The open logs its own errors.
                crate::runtime::task::spawn(
                    async move { drop(tenants.open_existing(&name).await) },
                );
            }
        };

        loop {
            tokio::select! {
                _ = requests.next() => {}
                Ok(()) = leadership.changed() => {}
            }
            if !leadership.borrow().is_leader {
                continue;
            }

            if let Err(error) = wanted::take(&self.0.store, own.layout(), open).await {
                tracing::debug!(%error, "could not read which instances other servers ask for");
            }
        }
    }

    /// Closes an instance when it is suspended, and admits its tenant when it is resumed.
    async fn apply_suspensions(&self, instance: &Instance) {
        let name = instance.name();
        let mut changes = pin!(Suspension::follow(self.0.store.clone(), instance.layout()));
        while let Some(is_suspended) = changes.next().await {
            let name_guard = self.0.lock_of(name).lock_owned().await;
            let mut open = self.0.open.lock();
            let entry = open.get_mut(name);
            // The instance may have been closed, or closed and opened again, during the wait.
            let Some(entry) = entry.filter(|entry| entry.instance.open_id() == instance.open_id())
            else {
                return;
            };

            // Suspending closes the instance, which ends the tenant's use of it. If the entry is
            // already marked as suspended, an operator has opened it since, and it stays open.
            if !is_suspended {
                entry.is_suspended = false;
            } else if !entry.is_suspended
                && let Some(entry) = open.remove(name)
            {
                tracing::info!(name, "closing suspended instance");
                self.spawn_close(entry, name_guard);
            }
        }
    }

    /// Closes all instances, after the opens and closes that are in progress have ended.
    async fn close(&self) {
        self.0.closing.send_replace(true);
        let locks = Vec::from_iter(self.0.name_locks.lock().values().cloned());
        for lock in locks {
            drop(lock.lock().await);
        }

        let open = std::mem::take(&mut *self.0.open.lock());
        // Each close waits for a while if the store is unreachable.
        join_all(open.values().map(|entry| self.close_one(&entry.instance))).await;
    }

    /// Closes an instance in a separate task, so that cancelling the caller cannot interrupt the
    /// close. A half-closed instance would keep running.
    fn spawn_close(&self, entry: Open, name_guard: NameGuard) -> JoinHandle<()> {
        let tenants = self.clone();
        crate::runtime::task::spawn(async move {
            drop(entry.slot);
            tenants.close_one(&entry.instance).await;
            drop(name_guard);
        })
    }

    async fn close_one(&self, instance: &Instance) {
        self.0.receiver.end(instance);
        instance.close().await;
        self.0.closed.send_replace(());
    }

    /// Closes the named instance if it can no longer serve. The caller must hold its lock.
    async fn close_if_over(&self, name: &str) {
        let is_over =
            |entry_name: &String, entry: &mut Open| entry_name == name && entry.instance.is_over();
        let failed = self.0.open.lock().extract_if(is_over).next();
        if let Some((_, entry)) = failed {
            self.close_one(&entry.instance).await;
        }
    }

    /// Closes an instance as soon as it fails or is suspended. Clients that only watch would
    /// otherwise never notice.
    async fn close_when_over(self, instance: Instance) {
        let reason = tokio::select! {
            reason = instance.failed() => reason,
            () = instance.closing() => return,
            () = self.apply_suspensions(&instance) => return,
        };

        let name = instance.name();
        tracing::warn!(name, %reason, "closing failed instance");
        let _name_guard = self.0.lock_of(name).lock_owned().await;
        self.close_if_over(name).await;
    }

    /// Returns an operator's handle of an existing tenant.
    pub(crate) async fn open_as_operator(&self, name: &str) -> Result<HeldInstance> {
        let (instance, held) = self.open_existing(name).await?;
        Ok((instance.for_operators(), held))
    }

    pub(crate) fn access(&self) -> &Access {
        &self.0.access
    }

    /// Opens an instance with an operator's rights: even if it is suspended, but only if it exists.
    async fn open_existing(&self, name: &str) -> Result<HeldInstance> {
        let is_operator = true;
        self.open(name, is_operator).await
    }

    /// Returns the named instance, opening it if necessary.
    async fn open(&self, name: &str, is_operator: bool) -> Result<HeldInstance> {
        if let Some(already_open) = self.0.use_if_open(name, is_operator) {
            return already_open;
        }

        let name_guard = self.0.lock_of(name).lock_owned().await;
        let tenants = self.clone();
        let name = name.to_owned();
        // Run in a separate task because the client may cancel. A half-closed instance would keep
        // running, and an interrupted open would restart on every retry.
        let task = crate::runtime::task::spawn(async move {
            let opened =
                repeat_if_deleted(|| tenants.open_locked(&name, is_operator).boxed()).await;
            drop(name_guard);
            opened.inspect_err(|error| tenants.0.warn(&name, error))
        });
        task.await.unwrap_or(Err(Error::Stopped))
    }

    /// Opens the named instance. The caller must hold its lock.
    async fn open_locked(&self, name: &str, is_operator: bool) -> Result<HeldInstance> {
        // Another task may have opened it while this one waited for the lock.
        if let Some(already_open) = self.0.use_if_open(name, is_operator) {
            return already_open;
        }
        self.close_if_over(name).await;

        let store = self.0.store.clone();
        let options = self.0.options.clone();
        // An operator's typing error must not create an instance.
        let may_create = self.0.access.creates && !is_operator;

        let lookup = self.0.look_up(name, may_create);
        let Lookup {
            open_permit: _open_permit,
            creation_permit: _creation_permit,
            found,
            is_suspended,
            owner,
        } = self.0.unless_closing(lookup).await?;
        if is_suspended && !is_operator {
            return Err(Error::InstanceSuspended);
        }

        let slot = self.acquire_slot().await?;
        let resources = self.0.resources.clone();
        let open_instance = match found {
            Some(found) => Instance::open_found(store, name, found, options, resources).boxed(),
            None => Instance::open_with(store, name, options, resources).boxed(),
        };
        let instance = self.0.unless_closing(open_instance).await?;

        self.0.receiver.begin(&instance);
        crate::runtime::task::spawn(self.clone().close_when_over(instance.clone()));
        let entry = Open {
            instance,
            held: Arc::default(),
            used: Instant::now(),
            is_suspended,
            owner,
            slot,
        };
        let held_instance = (entry.instance.clone(), entry.held.clone());
        self.0.open.lock().insert(name.to_owned(), entry);
        Ok(held_instance)
    }

    /// Returns a slot for an instance. At the limit of instances or of memory, it first closes the
    /// least recently used idle instance, and fails if there is none.
    async fn acquire_slot(&self) -> Result<OwnedSemaphorePermit> {
        if !self.0.resources.memory.is_overloaded()
            && let Ok(slot) = self.0.slots.clone().try_acquire_owned()
        {
            return Ok(slot);
        }

        let refusal = || match self.0.slots.available_permits() {
            0 => Error::TooManyInstances,
            _ => self.0.resources.memory.reject(Share::Calls),
        };
        let (entry, _name_guard) = self.0.remove_oldest_idle().ok_or_else(refusal)?;
        self.close_one(&entry.instance).await;
        Ok(entry.slot)
    }
}

impl Shared {
    /// Returns the lock that serializes the opens and closes of the named instance.
    fn lock_of(&self, name: &str) -> Arc<tokio::sync::Mutex<()>> {
        let mut locks = self.name_locks.lock();
        locks.entry(name.to_owned()).or_default().clone()
    }

    /// Runs `work`, but fails as soon as the server shuts down.
    async fn unless_closing<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let mut closing = self.closing.subscribe();
        tokio::select! {
            biased;
            _ = closing.wait_for(|closing| *closing) => Err(Error::Stopped),
            done = work => done,
        }
    }

    /// Waits for the permits to open the named instance, and reads what the store holds of it.
    async fn look_up(&self, name: &str, may_create: bool) -> Result<Lookup<'_>> {
        let store = &self.store;
        let open_permit = self.open_permits.acquire().await;
        let mut layout = catalog::layout(store, name).await;

        let mut creation_permit = None;
        if may_create && matches!(layout, Err(Error::InstanceNotFound)) {
            creation_permit = Some(self.creation_permits.acquire().await);
            // It may have been created or restored during the wait.
            layout = catalog::layout(store, name).await;
        }

        let layout = match layout {
            Err(Error::InstanceNotFound) if may_create => {
                self.check_operators_instance_exists().await?;
                return Ok(Lookup {
                    open_permit,
                    creation_permit,
                    found: None,
                    is_suspended: false,
                    owner: None,
                });
            }
            layout => layout?,
        };

        let view = store.view(Consistency::Linearizable).await?;
        let (found, suspension, owner) = tokio::try_join!(
            Found::in_view(&view, &layout),
            Suspension::load(&view, &layout),
            owner::load(&view, &layout)
        )?;
        Ok(Lookup {
            open_permit,
            creation_permit: None,
            found: Some(found),
            is_suspended: suspension.is_some(),
            owner: owner.map(CaKey),
        })
    }

    /// Fails if the store no longer has the operators' instance that this server opened.
    ///
    /// When the database is cleared for a restore, every instance is missing. A tenant that
    /// connects then must not be taken for a new one and get an empty instance.
    async fn check_operators_instance_exists(&self) -> Result<()> {
        let own = &self.operators;
        let found = self.store.find_instance(own.name()).await?;
        if found.as_ref() != Some(own.layout().prefix()) {
            return Err(Error::Stopped);
        }
        Ok(())
    }

    /// Returns this member's copy of the selected instance, if that is not open and no leader is known.
    async fn open_leaderless(&self, selected: Option<&str>) -> Option<Instance> {
        let own = &self.operators;
        let Some(name) = selected.filter(|name| *name != own.name()) else {
            return own.is_leaderless().then(|| own.clone());
        };
        if self.open.lock().contains_key(name) || replace::original_of(name).is_some() {
            return None;
        }

        let opened = Instance::open_leaderless(
            &self.store,
            name,
            self.options.clone(),
            self.resources.clone(),
        )
        .await;
        opened.inspect_err(|error| self.warn(name, error)).ok()?
    }

    /// Returns the name in a connection's certificate, and whether it is an operator's.
    fn identify<'a>(&self, origin: &'a Origin) -> Option<(&'a str, bool)> {
        let name = self.rule.name(origin.shown.as_deref()?)?;
        let operators = &self.access.operators;
        let is_operator = operators.iter().any(|operator| operator == name);
        Some((name, is_operator))
    }

    /// Returns the instance of a user that Kamaji has added, which has the name of its only role.
    async fn instance_of_kamaji_user(&self, user: &str) -> Result<String> {
        let name = user.to_owned();
        let mut roles = match self.operators.user(AuthUserGetRequest { name }).await {
            Err(Error::UserNotFound) => Vec::new(),
            found => found?.roles,
        };
        if roles.len() != 1 {
            self.warn(user, &Error::PermissionDenied);
            return Err(Error::PermissionDenied);
        }
        Ok(roles.remove(0))
    }

    /// Returns the CA that an open instance belongs to. If it has none yet, that becomes `issuer`.
    async fn owner_of(&self, instance: &Instance, issuer: CaKey) -> Result<CaKey> {
        let is_same = |entry: &&mut Open| entry.instance.open_id() == instance.open_id();
        let name = instance.name();
        let known = (self.open.lock().get_mut(name).filter(is_same)).and_then(|entry| entry.owner);
        if let Some(owner) = known {
            return Ok(owner);
        }

        let owner = CaKey(owner::claim(&self.store, instance.layout(), issuer.0).await?);
        if let Some(entry) = self.open.lock().get_mut(name).filter(is_same) {
            entry.owner = Some(owner);
        }
        Ok(owner)
    }

    /// Fails unless `issuer` is the CA `owner`, which `name` belongs to.
    fn check_issuer(&self, name: &str, owner: CaKey, issuer: CaKey) -> Result<()> {
        if self.access.rotations.are_one_ca(owner, issuer) {
            return Ok(());
        }

        if self.may_warn() {
            tracing::warn!(
                name,
                "refusing a client whose name belongs to another CA: a tenant belongs to the CA of \
                 its first client, and an operator to the first CA in --trusted-ca-file; only if \
                 the client's CA replaces that one, add --instances-ca-rotations {owner}={issuer}"
            );
        }
        Err(Error::PermissionDenied)
    }

    /// Returns the named instance, and counts that as a use, if it is open and has not failed.
    /// Returns `None` if it must be opened.
    fn use_if_open(&self, name: &str, is_operator: bool) -> Option<Result<HeldInstance>> {
        let mut open = self.open.lock();
        let entry = open.get_mut(name);
        let entry = entry.filter(|entry| !entry.instance.is_over())?;

        if entry.is_suspended && !is_operator {
            return Some(Err(Error::InstanceSuspended));
        }
        entry.used = Instant::now();
        Some(Ok((entry.instance.clone(), entry.held.clone())))
    }

    /// Removes an instance from `open`, unless another task is opening or closing it.
    fn try_remove(&self, open: &mut OpenByName, name: &str) -> Option<(Open, NameGuard)> {
        let name_guard = self.lock_of(name).try_lock_owned().ok()?;
        Some((open.remove(name)?, name_guard))
    }

    /// Removes and returns the instances that have been idle for [`IDLE`].
    fn remove_unused(&self) -> Vec<(Open, NameGuard)> {
        let mut open = self.open.lock();
        let mut names = Vec::new();
        for (name, entry) in open.iter_mut() {
            if !entry.is_idle() {
                entry.used = Instant::now();
            }
            // Leases expire, and the metrics show an alarm, only while the instance is open.
            let state = entry.instance.state();
            let has_work = entry.instance.has_leases() || state.no_space || state.corrupt;
            if entry.used.elapsed() >= IDLE && !has_work {
                names.push(name.clone());
            }
        }
        Vec::from_iter(
            names
                .iter()
                .filter_map(|name| self.try_remove(&mut open, name)),
        )
    }

    /// Removes and returns the least recently used idle instance.
    fn remove_oldest_idle(&self) -> Option<(Open, NameGuard)> {
        let mut open = self.open.lock();
        let idle = open.iter().filter(|(_, entry)| entry.is_idle());
        let mut idle = Vec::from_iter(idle.map(|(name, entry)| (entry.used, name.clone())));
        idle.sort_unstable();
        idle.iter()
            .find_map(|(_, name)| self.try_remove(&mut open, name))
    }

    /// Logs why an instance cannot be opened, since clients do not always receive the reason.
    fn warn(&self, name: &str, error: &Error) {
        if *error != Error::Stopped && self.may_warn() {
            tracing::warn!(name, %error, "failed to open instance");
        }
    }

    /// Returns true at most once in each `WARNING_INTERVAL`.
    fn may_warn(&self) -> bool {
        let mut warned = self.warned.lock();
        let is_due = warned.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL);
        if is_due {
            *warned = Some(Instant::now());
        }
        is_due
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
        let (name, is_operator) = self.0.identify(origin).unwrap_or_default();
        (!is_operator).then_some(name)
    }

    fn enter<'a>(&'a self, origin: &'a Origin) -> BoxFuture<'a, Result<Instance>> {
        async move {
            let (name, is_operator) = self.0.identify(origin).ok_or(Error::NoInstance)?;
            let issuer = origin.shown.as_ref().ok_or(Error::NoInstance)?.issuer;
            if is_operator {
                self.0
                    .check_issuer(name, issuer.first_trusted, issuer.key)?;
            }

            let own = &self.0.operators;
            if is_operator && let Some(copy) = self.0.open_leaderless(origin.selected()).await {
                // The connection stays unbound, so that it gets the real instance once there is a leader.
                return Ok(copy.for_operators());
            }
            if own.is_leaderless() {
                return Err(own.leaderless_error());
            }

            // The instance's name comes from the certificate, or from the role of Kamaji's user.
            // Only an operator may select another one.
            let schema = if self.0.access.is_kamaji && !is_operator {
                Some(self.0.instance_of_kamaji_user(name).await?)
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
                self.open(name, is_operator).await?
            };

            if !is_operator {
                let owner = self.0.owner_of(&instance, issuer.key).await?;
                self.0.check_issuer(name, owner, issuer.key)?;
            }

            // The grant is recorded only after the open. A revocation in between would otherwise
            // find no instance to close, and the connection would keep its access.
            self.0.grants.lock().extend(grant);
            if is_operator {
                return Ok(origin.binding.bind(instance.for_operators(), held));
            }
            Ok(origin.binding.bind(instance, held))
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
            let name_guard = self.0.lock_of(name).lock_owned().await;
            let Some(entry) = self.0.open.lock().remove(name) else {
                return;
            };
            entry.instance.end_watches();
            // An error is a panic, which has already been logged.
            let _ = self.spawn_close(entry, name_guard).await;
        }
        .boxed()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
