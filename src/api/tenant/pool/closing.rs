//! Closes instances that are idle, suspended, failed or about to be deleted.

use super::{IDLE, NameGuard, Open, OpenByName, Pool};
use crate::mvcc::Instance;
use crate::mvcc::tenant::suspension::Suspension;
use futures_util::StreamExt;
use futures_util::future::join_all;
use std::pin::pin;
use std::sync::Arc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

impl Pool {
    /// Closes the instances that have been idle for a while.
    pub(crate) async fn close_idle_forever(self: &Arc<Self>) -> ! {
        loop {
            sleep(IDLE).await;
            // Forget the locks that no task holds or waits for.
            (self.name_locks.lock()).retain(|_, lock| Arc::strong_count(lock) > 1);
            for (entry, name_guard) in self.remove_unused() {
                tracing::debug!(name = entry.instance.name(), "closing idle instance");
                self.spawn_close(entry, name_guard);
            }
        }
    }

    /// Ends the watches of the named instance and closes it, if it is open.
    pub(crate) async fn release(self: &Arc<Self>, name: &str) {
        let name_guard = self.lock_of(name).lock_owned().await;
        let Some(entry) = self.open.lock().remove(name) else {
            return;
        };
        entry.instance.end_watches();
        // An error is a panic, which has already been logged.
        let _ = self.spawn_close(entry, name_guard).await;
    }

    /// Closes all instances, after the opens and closes that are in progress have ended.
    pub(crate) async fn close_all(&self) {
        self.closing.send_replace(true);
        let locks = Vec::from_iter(self.name_locks.lock().values().cloned());
        for lock in locks {
            drop(lock.lock().await);
        }

        let open = std::mem::take(&mut *self.open.lock());
        // Each close waits for a while if the store is unreachable.
        join_all(open.values().map(|entry| self.close_one(&entry.instance))).await;
    }

    /// Closes an instance as soon as it fails or is suspended. Clients that only watch would
    /// otherwise never notice.
    pub(super) async fn close_when_over(self: Arc<Self>, instance: Instance) {
        let reason = tokio::select! {
            reason = instance.failed() => reason,
            () = instance.closing() => return,
            () = self.apply_suspensions(&instance) => return,
        };

        let name = instance.name();
        tracing::warn!(name, %reason, "closing failed instance");
        let _name_guard = self.lock_of(name).lock_owned().await;
        self.close_if_over(name).await;
    }

    /// Closes an instance when it is suspended, and admits its tenant when it is resumed.
    async fn apply_suspensions(self: &Arc<Self>, instance: &Instance) {
        let name = instance.name();
        let mut changes = pin!(Suspension::follow(self.store.clone(), instance.layout()));
        while let Some(is_suspended) = changes.next().await {
            let name_guard = self.lock_of(name).lock_owned().await;
            let mut open = self.open.lock();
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

    /// Closes the named instance if it can no longer serve. The caller must hold its lock.
    pub(super) async fn close_if_over(&self, name: &str) {
        let is_over =
            |entry_name: &String, entry: &mut Open| entry_name == name && entry.instance.is_over();
        let failed = self.open.lock().extract_if(is_over).next();
        if let Some((_, entry)) = failed {
            self.close_one(&entry.instance).await;
        }
    }

    /// Closes an instance in a separate task, so that cancelling the caller cannot interrupt the
    /// close. A half-closed instance would keep running.
    fn spawn_close(self: &Arc<Self>, entry: Open, name_guard: NameGuard) -> JoinHandle<()> {
        let pool = self.clone();
        crate::runtime::task::spawn(async move {
            drop(entry.slot);
            pool.close_one(&entry.instance).await;
            drop(name_guard);
        })
    }

    pub(super) async fn close_one(&self, instance: &Instance) {
        self.receiver.end(instance);
        instance.close().await;
        self.closed.send_replace(());
    }

    /// Removes and returns the instances that have been idle for [`IDLE`].
    pub(in crate::api::tenant) fn remove_unused(&self) -> Vec<(Open, NameGuard)> {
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
    pub(in crate::api::tenant) fn remove_oldest_idle(&self) -> Option<(Open, NameGuard)> {
        let mut open = self.open.lock();
        let idle = open.iter().filter(|(_, entry)| entry.is_idle());
        let mut idle = Vec::from_iter(idle.map(|(name, entry)| (entry.used, name.clone())));
        idle.sort_unstable();
        idle.iter()
            .find_map(|(_, name)| self.try_remove(&mut open, name))
    }

    /// Removes an instance from `open`, unless another task is opening or closing it.
    fn try_remove(&self, open: &mut OpenByName, name: &str) -> Option<(Open, NameGuard)> {
        let name_guard = self.lock_of(name).try_lock_owned().ok()?;
        Some((open.remove(name)?, name_guard))
    }
}
