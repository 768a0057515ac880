//! The objects with which an archive describes the instances of a source that has tenants.

use super::error::BackupError;
use super::{Archive, ArchiveError, Time};
use crate::error::UsageError;
use crate::upstream::tenants::{MANIFEST, MANIFEST_BYTES_MAX, Manifest, some_of};
use anyhow::Result;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const INSTANCE: &str = "instance";
const IDLE: &str = "idle.json";

/// The instances that were idle at a given time, so that their archives are complete up to that
/// time although they end earlier.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Idle {
    pub(super) time: Time,
    pub(super) tenants: BTreeSet<String>,
}

impl Idle {
    /// Returns whether the instance `name` has not changed between the end of its archive and `time`.
    pub(crate) fn covers(&self, name: &str, time: Time) -> bool {
        time <= self.time && self.tenants.contains(name)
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

    pub(crate) async fn idle(&self) -> Result<Idle> {
        let Some(bytes) = self.read_whole(IDLE).await? else {
            return Ok(Idle::default());
        };
        let idle = serde_json::from_slice(&bytes);
        Ok(idle.map_err(|_| ArchiveError::corrupt(IDLE, "it is malformed"))?)
    }

    pub(super) async fn put_idle(&self, idle: &Idle) -> Result<(), BackupError> {
        let text = serde_json::to_string(idle).map_err(anyhow::Error::new)?;
        Ok(self.overwrite(IDLE, text).await?)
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
                "{} holds the archives of all tenants: add --all-tenants, or use another URL",
                self.url
            )))?;
        }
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

    async fn read_whole(&self, object: &str) -> Result<Option<Bytes>, ArchiveError> {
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
