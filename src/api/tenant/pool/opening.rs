//! Opens instances: for a connection, for another server, and because they have an alarm.

use super::{Open, Pool};
use crate::error::{Error, Result};
use crate::memory::Share;
use crate::mvcc::Instance;
use crate::mvcc::instance::open::{Found, repeat_if_deleted};
use crate::mvcc::tenant::owner::CaKey;
use crate::mvcc::tenant::suspension::Suspension;
use crate::mvcc::tenant::{catalog, owner, replace, wanted};
use crate::net::origin::HeldInstance;
use crate::store::Consistency;
use futures_util::{FutureExt, StreamExt};
use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::{AcquireError, OwnedSemaphorePermit, SemaphorePermit};
use tokio::time::Instant;

/// What the store holds of an instance that is about to be opened, with the permits to hold until
/// it is open. The semaphores are never closed, so acquiring a permit does not fail.
struct Lookup<'a> {
    open_permit: Result<SemaphorePermit<'a>, AcquireError>,
    creation_permit: Option<Result<SemaphorePermit<'a>, AcquireError>>,
    /// The stored instance, or `None` if it must be created.
    found: Option<Found>,
    is_suspended: bool,
    owner: Vec<CaKey>,
}

impl Pool {
    /// Returns the named instance, opening it if necessary.
    pub(crate) async fn open(
        self: &Arc<Self>,
        name: &str,
        is_operator: bool,
    ) -> Result<HeldInstance> {
        if let Some(already_open) = self.use_if_open(name, is_operator) {
            return already_open;
        }

        let name_guard = self.lock_of(name).lock_owned().await;
        let pool = self.clone();
        let name = name.to_owned();
        // Run in a separate task because the client may cancel. A half-closed instance would keep
        // running, and an interrupted open would restart on every retry.
        let task = crate::runtime::task::spawn(async move {
            let opened = repeat_if_deleted(|| pool.open_locked(&name, is_operator).boxed()).await;
            drop(name_guard);
            opened.inspect_err(|error| pool.warn(&name, error))
        });
        task.await.unwrap_or(Err(Error::Stopped))
    }

    /// Opens an instance with an operator's rights: even if it is suspended, but only if it exists.
    pub(crate) async fn open_existing(self: &Arc<Self>, name: &str) -> Result<HeldInstance> {
        let is_operator = true;
        self.open(name, is_operator).await
    }

    /// Opens the named instance. The caller must hold its lock.
    async fn open_locked(self: &Arc<Self>, name: &str, is_operator: bool) -> Result<HeldInstance> {
        // Another task may have opened it while this one waited for the lock.
        if let Some(already_open) = self.use_if_open(name, is_operator) {
            return already_open;
        }
        self.close_if_over(name).await;

        let store = self.store.clone();
        let options = self.options.clone();
        // An operator's typing error must not create an instance.
        let may_create = self.creates && !is_operator;

        let lookup = self.look_up(name, may_create);
        let Lookup {
            open_permit: _open_permit,
            creation_permit: _creation_permit,
            found,
            is_suspended,
            owner,
        } = self.unless_closing(lookup).await?;
        if is_suspended && !is_operator {
            return Err(Error::InstanceSuspended);
        }

        let slot = self.acquire_slot().await?;
        let resources = self.resources.clone();
        let open_instance = match found {
            Some(found) => Instance::open_found(store, name, found, options, resources).boxed(),
            None => Instance::open_in_server(store, name, options, resources, true).boxed(),
        };
        let instance = self.unless_closing(open_instance).await?;

        self.receiver.begin(&instance);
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
        self.open.lock().insert(name.to_owned(), entry);
        Ok(held_instance)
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
                    owner: Vec::new(),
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
            owner,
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

    /// Returns a slot for an instance. At the limit of instances or of memory, it first closes the
    /// least recently used idle instance, and fails if there is none.
    async fn acquire_slot(&self) -> Result<OwnedSemaphorePermit> {
        if !self.resources.memory.is_overloaded()
            && let Ok(slot) = self.slots.clone().try_acquire_owned()
        {
            return Ok(slot);
        }

        let refusal = || match self.slots.available_permits() {
            0 => Error::TooManyInstances,
            _ => self.resources.memory.reject(Share::Calls),
        };
        let (entry, _name_guard) = self.remove_oldest_idle().ok_or_else(refusal)?;
        self.close_one(&entry.instance).await;
        Ok(entry.slot)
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

    /// Returns this member's copy of the selected instance, if that is not open and no leader is known.
    pub(crate) async fn open_leaderless(&self, selected: Option<&str>) -> Option<Instance> {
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

    /// Opens the instances that had an alarm when the server started, so that the metrics show the
    /// alarm and it can be cleared.
    pub(crate) async fn open_alarmed(self: &Arc<Self>) -> ! {
        let all = catalog::list_details(&self.store).await.unwrap_or_default();
        for details in all.iter().filter(|details| !details.alarms.is_empty()) {
            let name = &details.entry.name;
            let is_tenant = name != self.operators.name() && replace::original_of(name).is_none();
            if is_tenant && self.slots.available_permits() > 0 {
                drop(self.open_existing(name).await);
            }
        }
        pending().await
    }

    /// Opens the instances that other servers ask for, while this server leads and has a free slot.
    pub(crate) async fn open_wanted(self: &Arc<Self>) {
        let own = &self.operators;
        let mut requests = pin!(wanted::follow(self.store.clone(), own.layout()));
        let mut leadership = own.leadership();
        leadership.mark_changed();

        let open = |name: &str| {
            if self.slots.available_permits() > 0 {
                let pool = self.clone();
                let name = name.to_owned();
                // The open logs its own errors.
                crate::runtime::task::spawn(async move { drop(pool.open_existing(&name).await) });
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

            if let Err(error) = wanted::take(&self.store, own.layout(), open).await {
                tracing::debug!(%error, "could not read which instances other servers ask for");
            }
        }
    }
}
