//! The open instances of a server's tenants. Each is opened on first use and closed when idle.
//!
//! Two rules govern `opening` and `closing`:
//!
//! - Two opens of one instance would not see each other's writes. So each name has a lock, which is
//!   held from the start to the end of each open and close.
//! - The number of open instances is limited. Each holds a *slot*, and when none is free, the least
//!   recently used idle instance is closed and passes on its slot.

mod closing;
mod opening;

use crate::error::{Error, Result};
use crate::mvcc::tenant::owner::{self, CaKey};
use crate::mvcc::{Instance, Options, Resources};
use crate::net::origin::HeldInstance;
use crate::peer::forward::ForwardReceiver;
use crate::store::Store;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedMutexGuard, OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::Instant;

/// How long an instance stays open without connections and forwarded requests.
pub(super) const IDLE: Duration = Duration::from_secs(60);
/// Minimum interval between warnings about failed opens, since clients retry continuously.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// The number of instances that open in parallel. An open mostly waits for round trips, and a new
/// leader must open all active tenants.
const OPENS_AT_ONCE: usize = 128;
/// The number of those that may be new, because new ones conflict in the store's directory.
const CREATIONS_AT_ONCE: usize = 16;

/// The open instances, with what it takes to open further ones.
pub(super) struct Pool {
    pub(super) store: Store,
    pub(super) options: Options,
    pub(super) resources: Resources,
    /// The operators' instance, which is always open and takes no slot.
    pub(super) operators: Instance,
    receiver: ForwardReceiver,
    /// Whether a tenant's first request creates its instance.
    creates: bool,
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
    pub(super) closed: watch::Sender<()>,
    /// When a failed open was last logged.
    pub(super) warned: Mutex<Option<Instant>>,
    /// Set on shutdown, after which no instance is opened.
    closing: watch::Sender<bool>,
}

/// The open instances by name.
type OpenByName = HashMap<String, Open>;
/// Holds an instance's lock in [`Pool::name_locks`].
type NameGuard = OwnedMutexGuard<()>;

/// An open instance.
pub(super) struct Open {
    instance: Instance,
    /// Counts the connections: each holds a clone.
    held: Arc<()>,
    /// When the instance was last handed out or seen in use.
    used: Instant,
    /// Whether the instance is suspended, so that only operators may use it.
    is_suspended: bool,
    /// The CAs that the instance belongs to, if this server knows of any.
    owner: Vec<CaKey>,
    slot: OwnedSemaphorePermit,
}

impl Open {
    /// Returns whether no connection uses the instance, and no other server has recently forwarded
    /// a request to it.
    fn is_idle(&self) -> bool {
        Arc::strong_count(&self.held) == 1 && !self.instance.has_taken_within(IDLE)
    }
}

impl Pool {
    /// Creates a pool that keeps at most `open_max` instances of `store` open. `receiver` accepts the
    /// writes that other servers forward to them.
    pub(super) fn new(
        store: Store,
        options: Options,
        open_max: usize,
        operators: Instance,
        receiver: ForwardReceiver,
        creates: bool,
    ) -> Self {
        Self {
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
            creates,
            open: Mutex::default(),
            slots: Arc::new(Semaphore::new(open_max.min(Semaphore::MAX_PERMITS))),
            open_permits: Semaphore::new(OPENS_AT_ONCE),
            creation_permits: Semaphore::new(CREATIONS_AT_ONCE),
            name_locks: Mutex::default(),
            closed: watch::Sender::default(),
            warned: Mutex::default(),
            closing: watch::Sender::default(),
        }
    }

    /// Returns the open instances.
    pub(super) fn instances(&self) -> Vec<Instance> {
        let open = self.open.lock();
        open.values().map(|entry| entry.instance.clone()).collect()
    }

    /// Returns the lock that serializes the opens and closes of the named instance.
    pub(super) fn lock_of(&self, name: &str) -> Arc<tokio::sync::Mutex<()>> {
        let mut locks = self.name_locks.lock();
        locks.entry(name.to_owned()).or_default().clone()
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

    /// Returns the CAs that an open instance belongs to. If it has none yet, it gets `claimant`.
    pub(super) async fn owner_of(
        &self,
        instance: &Instance,
        claimant: &[CaKey],
    ) -> Result<Vec<CaKey>> {
        let is_same = |entry: &&mut Open| entry.instance.open_id() == instance.open_id();
        let name = instance.name();
        if let Some(entry) = self.open.lock().get_mut(name).filter(is_same)
            && !entry.owner.is_empty()
        {
            return Ok(entry.owner.clone());
        }

        let owner = owner::claim(&self.store, instance.layout(), claimant).await?;
        if let Some(entry) = self.open.lock().get_mut(name).filter(is_same) {
            entry.owner.clone_from(&owner);
        }
        Ok(owner)
    }

    /// Logs why an instance cannot be opened, since clients do not always receive the reason.
    pub(super) fn warn(&self, name: &str, error: &Error) {
        if *error != Error::Stopped && self.may_warn() {
            tracing::warn!(name, %error, "failed to open instance");
        }
    }

    /// Returns true at most once in each `WARNING_INTERVAL`.
    pub(super) fn may_warn(&self) -> bool {
        let mut warned = self.warned.lock();
        let is_due = warned.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL);
        if is_due {
            *warned = Some(Instant::now());
        }
        is_due
    }
}
