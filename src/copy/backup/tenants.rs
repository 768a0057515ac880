//! The objects with which an archive describes the instances of a source that has tenants.
//!
//! The backup of a tenant stops while the tenant is idle. If its last change was at noon, its log
//! ends soon after, and would not show that a restore to six o'clock should give the same state.
//! Two kinds of objects record that:
//!
//! - `idle.json`, shared by all tenants, names those that were idle at the last listing.
//! - `idle-ends.json`, in a tenant's own archive, keeps the time at which the tenant was last known
//!   to be idle, once it has been removed from the shared object.

use super::catalog::{Catalog, Period};
use super::error::BackupError;
use super::{Archive, ArchiveError, Time};
use crate::copy::upstream::tenants::{FOLDER, MANIFEST, MANIFEST_BYTES_MAX, Manifest, some_of};
use crate::error::UsageError;
use anyhow::Result;
use bytes::Bytes;
use futures_util::TryStreamExt;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The object that holds the name of the instance for which an archive is reserved.
const INSTANCE: &str = "instance";
/// In the archive of all tenants, the object that holds the [`Idle`] record.
const IDLE: &str = "idle.json";
/// In a tenant's archive, the times up to which timelines are complete although they end earlier.
const IDLE_ENDS: &str = "idle-ends.json";

/// The instances that were idle at a given time, so that their archives are complete up to that
/// time although they end earlier.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Idle {
    pub(crate) time: Time,
    pub(super) tenants: BTreeSet<String>,
}

impl Catalog {
    /// Takes the archive to have all changes up to `time`, and extends the period that was then the
    /// latest to that time. Returns whether that has changed the period.
    fn extend_to(&mut self, time: Time) -> bool {
        let has_begun = |period: &&mut Period| period.start().time <= time;
        let Some(period) = self.periods.iter_mut().rfind(has_begun) else {
            return false;
        };
        if period.lost_end.is_some() || period.end.time >= time {
            return false;
        }
        period.end.time = time;
        true
    }
}

impl Archive {
    /// Reads the record of the tenants below this archive, if it has one.
    pub(crate) async fn manifest(&self) -> Result<Option<Manifest>> {
        let bytes = self.read_whole(MANIFEST).await?;
        bytes.as_deref().map(Manifest::decode).transpose()
    }

    pub(super) async fn put_manifest(&self, manifest: &Manifest) -> Result<(), BackupError> {
        Ok(self.overwrite(MANIFEST, manifest.encode()?).await?)
    }

    pub(crate) async fn idle(&self) -> Result<Idle, ArchiveError> {
        self.read_json(IDLE).await
    }

    pub(super) async fn put_idle(&self, idle: &Idle) -> Result<(), ArchiveError> {
        self.put_json(IDLE, idle).await
    }

    /// Records in a tenant's archive that it was idle until `time`, unless its log covers that time.
    pub(super) async fn end_idle(&self, time: Time) -> Result<(), ArchiveError> {
        let mut catalog = Catalog::read(self).await?;
        if !catalog.extend_to(time) {
            return Ok(());
        }

        let mut ends: Vec<Time> = match self.read_json(IDLE_ENDS).await {
            Err(ArchiveError::Corrupt { .. }) => Vec::new(),
            ends => ends?,
        };
        // Each timeline needs only its latest time. So the times are applied from the latest on,
        // and one that no longer extends any timeline is dropped.
        ends.sort_unstable_by(|a, b| b.cmp(a));
        ends.retain(|end| catalog.extend_to(*end));
        ends.push(time);
        self.put_json(IDLE_ENDS, &ends).await
    }

    /// Extends the periods of a tenant's archive by the times during which the tenant was idle.
    pub(super) async fn add_idle_times(&self, catalog: &mut Catalog) -> Result<(), ArchiveError> {
        let Some((root, name)) = self.parent.as_deref() else {
            return Ok(());
        };

        // The backup writes a tenant's own record before it removes the tenant from the shared one.
        // Reading the shared record first therefore misses no time.
        let idle = root.idle().await?;
        let mut ends: Vec<Time> = self.read_json(IDLE_ENDS).await?;
        if idle.tenants.contains(name) {
            ends.push(idle.time);
        }

        for time in ends {
            catalog.extend_to(time);
        }
        Ok(())
    }

    async fn read_json<T>(&self, object: &str) -> Result<T, ArchiveError>
    where
        T: DeserializeOwned + Default,
    {
        let Some(bytes) = self.read_whole(object).await? else {
            return Ok(T::default());
        };
        serde_json::from_slice(&bytes).map_err(|_| ArchiveError::corrupt(object, "it is malformed"))
    }

    async fn put_json(&self, object: &str, value: &impl Serialize) -> Result<(), ArchiveError> {
        let text = serde_json::to_string(value).map_err(ArchiveError::store)?;
        self.overwrite(object, text).await
    }

    /// Returns whether there is any archive of a tenant below this one.
    pub(crate) async fn has_tenants(&self) -> Result<bool, ArchiveError> {
        let folder = FOLDER.into();
        let first_object = || async { self.store.list(Some(&folder)).try_next().await };
        Ok(self.retries.retry(first_object).await?.is_some())
    }

    /// Returns whether this archive belongs to one tenant of its source.
    pub(crate) async fn has_instance(&self) -> Result<bool> {
        Ok(self.has(&INSTANCE.into()).await?)
    }

    /// Reserves the archive for the instance `name`. The instances of a Raft cluster share their
    /// cluster ID, so that ID does not distinguish them.
    pub(super) async fn reserve_for(&self, name: &str) -> Result<(), BackupError> {
        if self.has(&MANIFEST.into()).await? {
            Err(UsageError::new(format!(
                "{} holds the archives of all tenants: back up all of them with --all-tenants, or use \
                 another URL",
                self.url
            )))?;
        }

        // The first backup names the owner. Two can try at once, so each reads back who has won.
        if !self.has(&INSTANCE.into()).await? {
            let name = name.to_owned().into();
            self.put_if_absent(&INSTANCE.into(), name).await?;
        }

        let owner = self.read_whole(INSTANCE).await?.unwrap_or_default();
        if owner != name {
            Err(UsageError::new(format!(
                "{} belongs to the instance {}, but the source is {}: check --cert and the URL",
                self.url,
                some_of(&[String::from_utf8_lossy(&owner)]),
                some_of(&[name]),
            )))?;
        }
        Ok(())
    }

    pub(super) async fn read_whole(&self, object: &str) -> Result<Option<Bytes>, ArchiveError> {
        let response = match self.get(&object.into()).await {
            Err(ArchiveError::Missing(_)) => return Ok(None),
            response => response?,
        };
        if response.meta.size > MANIFEST_BYTES_MAX {
            return Err(ArchiveError::corrupt(object, "it is too large"));
        }
        Ok(Some(response.bytes().await?))
    }
}
