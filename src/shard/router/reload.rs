//! Keeps a router's configuration current.
//!
//! A configuration comes from the master or from a group, which has a copy of each one that has
//! changed its partitions. So a request can follow a move while the master is down. From either
//! source, a router accepts only its own service, and never goes back to an earlier configuration.

use super::{Cache, REFRESH_TIMEOUT, Router, Table};
use crate::shard::backend::Keyspace;
use crate::shard::config::Configuration;
use crate::shard::group::Group;
use crate::shard::master::{Stored, configuration_lost, other_service};
use crate::shard::retry::Stale;
use crate::shard::{Error, Result, saved};
use futures_util::FutureExt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How often a request asks a group for a later configuration while it waits for the master.
const GROUP_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The master counts as silent once a load has taken this long, and until one succeeds.
const SILENCE: Duration = Duration::from_millis(700);

/// Fails unless the master's configuration, `loaded`, can be the newest one of the service that
/// this process knows from `cached`.
fn check_master(loaded: &Configuration, cached: &Stored) -> Result<()> {
    let known = &cached.configuration;
    if !known.plane.is_empty() && loaded.plane != known.plane {
        if loaded.partitions.is_empty() {
            return Err(configuration_lost());
        }
        return Err(other_service(&loaded.plane, &known.plane));
    }

    // A group learns how its change has ended before the master does.
    let awaits_outcome =
        !cached.is_from_master() && loaded.change.is_some() && loaded.number + 1 == known.number;
    if loaded.is_behind(known) && !awaits_outcome {
        return Err(Error::PutBack);
    }
    Ok(())
}

impl<K: Keyspace> Router<K> {
    /// Checks that the plane can serve requests.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable, outdated or that of another service, or there are no
    /// groups.
    pub async fn check(&self) -> Result<()> {
        self.load().await.map(drop)
    }

    /// Returns the cached configuration, which is empty before the first request.
    pub(crate) fn cached(&self) -> Arc<Stored> {
        self.0.known.read().table.stored.clone()
    }

    /// Returns the ID of the service to which this router belongs for the rest of its life.
    pub(crate) async fn service_id(&self) -> Result<String> {
        Ok(self.table().await?.stored.configuration.plane.clone())
    }

    /// Returns the newest configuration, or the cached one if the master does not respond.
    pub(crate) async fn newest_known(&self) -> Result<Configuration> {
        let cached = self.table().await?;
        if !self.is_master_silent() {
            let suspect = Stale::detected_now(cached.stored.configuration.number);
            let _ = timeout(REFRESH_TIMEOUT, self.ask_master(suspect)).await;
        }
        Ok(self.cached().configuration.clone())
    }

    /// Returns the master's configuration with the given number, or its latest one.
    pub(in crate::shard) async fn configuration(
        &self,
        number: Option<u64>,
    ) -> Result<Configuration> {
        let Some(number) = number else {
            return Ok(self.read_master().await?.configuration);
        };

        let known = self.0.master.load(Some(number)).await?.configuration;
        if known.number != number {
            return Err(Error::NoSuchConfiguration(number));
        }
        Ok(known)
    }

    /// Returns the master's latest configuration, which is empty if no service has been founded.
    /// Fails if the master is outdated, has lost its service, or has another than this process.
    pub(in crate::shard) async fn read_master(&self) -> Result<Stored> {
        self.recall_service().boxed().await?;

        // The cache is read before the request is sent. An older response then proves that the
        // master has gone back in time, and not merely that a concurrent load was faster.
        let cached = self.cached();
        let master = &self.0.master;
        let stored = master.load(None).await?;
        let checked = check_master(&stored.configuration, &cached);
        if !stored.configuration.partitions.is_empty() {
            return checked.map(|()| stored);
        }

        // An emptied master looks like a new one. Only a process that remembers the service can
        // tell them apart, so it leaves a record for those that cannot.
        if checked.is_err() && !cached.configuration.partitions.is_empty() {
            master.record_loss(&stored, &cached.configuration).await?;
        }
        checked?;
        if master.lost_configuration().await?.is_some() {
            return Err(configuration_lost());
        }
        Ok(stored)
    }

    /// Loads and caches the master's latest configuration. A shard node also saves a new one in its
    /// group.
    pub(in crate::shard) async fn load(&self) -> Result<Arc<Stored>> {
        let requested_at = Instant::now();
        let mut reading = self.read_master().boxed();
        let result = match timeout(SILENCE, &mut reading).await {
            Ok(result) => result,
            Err(_elapsed) => {
                self.0.is_master_silent.store(true, Ordering::Relaxed);
                reading.await
            }
        };
        let stored = Arc::new(result?);
        self.0.is_master_silent.store(false, Ordering::Relaxed);
        if stored.configuration.partitions.is_empty() {
            return Err(Error::NoGroups);
        }

        let is_new = self.update_cache(&stored, requested_at);
        if is_new {
            self.save().boxed().await;
        }
        Ok(stored)
    }

    /// On a shard node, copies the cached configuration into the group.
    pub(in crate::shard) async fn save(&self) {
        let stored = self.cached();
        if let Some(group) = self.home_group()
            && stored.is_from_master()
        {
            saved::offer(&group, &stored.configuration).await;
        }
    }

    /// Caches a group's copy of the configuration if it is a later one.
    pub(in crate::shard) async fn ask_group(&self, group: &Group<K>) {
        let last_seen = self.0.seen_copies.lock().get(&group.name).copied();
        let reading = saved::load_if_changed(group, last_seen.unwrap_or(0));
        let Ok(Ok(Some(copy))) = timeout(REFRESH_TIMEOUT, reading).await else {
            return;
        };

        let mut known = self.0.known.write();
        let cached = &known.table.stored.configuration;
        if cached.is_behind(&copy.configuration) && !copy.configuration.partitions.is_empty() {
            known.table = Table::new(Stored::from_group(copy.configuration));
        }
        let mut seen_copies = self.0.seen_copies.lock();
        seen_copies.insert(group.name.clone(), copy.revision);
    }

    /// Returns the cached configuration, and loads it if this is the first request.
    pub(super) async fn table(&self) -> Result<Arc<Table<K>>> {
        if let Some(table) = self.usable_table(None) {
            return Ok(table);
        }

        let _loading = self.0.loading.lock().await;
        // Another task may have loaded it while this one waited for the lock.
        if let Some(table) = self.usable_table(None) {
            return Ok(table);
        }

        self.recall_service().await?;
        if self.cached().configuration.partitions.is_empty() {
            self.load().await?;
        } else {
            // This shard node has its group's copy, which serves unless the master has a later one.
            let _ = timeout(REFRESH_TIMEOUT, self.load()).await;
        }

        let mut known = self.0.known.write();
        known.confirmed_at.get_or_insert_with(Instant::now);
        Ok(known.table.clone())
    }

    /// Looks for a later configuration than the `stale` one, and returns the newest that is known
    /// afterwards. `group` is one that takes part in the change which the caller suspects.
    ///
    /// Fails if the master has an error, and the group knows of no change that would explain why
    /// the configuration seems outdated.
    pub(super) async fn reloaded_table(
        &self,
        stale: Stale,
        group: &Group<K>,
    ) -> Result<Arc<Table<K>>> {
        if let Some(table) = self.usable_table(Some(stale)) {
            return Ok(table);
        }

        let has_later = || self.cached().configuration.number > stale.number;
        let master_and_then_group = pin!(async {
            let result = timeout(REFRESH_TIMEOUT, self.ask_master(stale)).await;
            if !has_later() {
                self.ask_group(group).await;
            }
            result.ok().and_then(Result::err)
        });
        let group_meanwhile = pin!(async {
            while !has_later() {
                sleep(GROUP_POLL_INTERVAL).await;
                self.ask_group(group).await;
            }
        });
        let master_error = tokio::select! {
            error = master_and_then_group => error,
            () = group_meanwhile => None,
        };

        let table = self.current_table();
        let is_explained = has_later() || table.stored.configuration.change.is_some();
        match master_error {
            Some(error) if !is_explained => Err(error),
            _ => Ok(table),
        }
    }

    /// Like [`reloaded_table`](Self::reloaded_table), for a configuration that is probably current.
    /// It does not fail, and does not wait for a master that is known to be silent.
    pub(super) async fn rechecked_table(&self, number: u64, group: &Group<K>) -> Arc<Table<K>> {
        if self.is_master_silent() {
            self.ask_group(group).await;
        } else {
            let suspect = Stale::detected_now(number);
            let _ = self.reloaded_table(suspect, group).await;
        }
        self.current_table()
    }

    /// Reloads the configuration, in case an unresponsive group has new URLs or has lost its
    /// partitions. Keeps the cached one if the master does not respond either, and does not wait if
    /// another task is already reloading.
    pub(super) async fn refresh(&self) {
        if let Ok(_loading) = self.0.loading.try_lock() {
            let _ = timeout(REFRESH_TIMEOUT, self.load()).await;
        }
    }

    fn current_table(&self) -> Arc<Table<K>> {
        self.0.known.read().table.clone()
    }

    fn is_master_silent(&self) -> bool {
        self.0.is_master_silent.load(Ordering::Relaxed)
    }

    /// Loads the master's configuration, unless another task has done so since `stale` came under
    /// suspicion.
    async fn ask_master(&self, stale: Stale) -> Result<()> {
        let _loading = self.0.loading.lock().await;
        if self.usable_table(Some(stale)).is_none() {
            self.load().await?;
        }
        Ok(())
    }

    /// Returns the cached configuration if it is newer than the `stale` one, or has been confirmed
    /// since that one came under suspicion.
    ///
    /// During the pause of a move, many requests fail at the same fence, and there is no newer
    /// configuration yet. One reload that began after their failures then serves all of them.
    fn usable_table(&self, stale: Option<Stale>) -> Option<Arc<Table<K>>> {
        let known = self.0.known.read();
        let confirmed_at = known.confirmed_at?;
        let number = known.table.stored.configuration.number;
        let is_usable =
            stale.is_none_or(|stale| number > stale.number || confirmed_at > stale.detected_at);
        is_usable.then(|| known.table.clone())
    }

    /// On a shard node that has no configuration yet, caches what its group knows about the
    /// service. The master's configuration is then checked against that.
    async fn recall_service(&self) -> Result<()> {
        let is_empty = |stored: &Stored| stored.configuration.partitions.is_empty();
        if !is_empty(&self.cached()) {
            return Ok(());
        }
        let Some(group) = self.home_group() else {
            return Ok(());
        };

        let recalled = saved::recall(&group).await?;
        // A concurrent load may have reached the master in the meantime.
        let mut known = self.0.known.write();
        if is_empty(&known.table.stored) {
            known.table = Table::new(Stored::from_group(recalled));
        }
        Ok(())
    }

    /// Caches a configuration that was the newest at `requested_at`. Returns whether it is new.
    fn update_cache(&self, stored: &Arc<Stored>, requested_at: Instant) -> bool {
        let Cache {
            table,
            confirmed_at,
        } = &mut *self.0.known.write();
        // A group or a concurrent load may have supplied a later one.
        if stored.configuration.is_behind(&table.stored.configuration) {
            return false;
        }

        *confirmed_at = Some(requested_at);
        let is_new = table.stored != *stored;
        if is_new {
            *table = Table::new(stored.clone());
        }
        is_new
    }
}
