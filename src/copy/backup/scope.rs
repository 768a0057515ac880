//! What an archive stands for.
//!
//! The top of an archive is the log of one keyspace. If the source gets tenants or groups, their
//! archives are added below it, so an archive can have both.

use super::catalog::Catalog;
use super::{Archive, ArchiveError, BackupError, Target};
use crate::copy::upstream::scope::Scope;
use crate::copy::upstream::tenants::MANIFEST;
use crate::error::UsageError;

impl Archive {
    /// Returns what the latest backup into this archive has covered.
    pub(crate) async fn scope(&self) -> Result<Scope, ArchiveError> {
        if self.has_service().await? {
            return Ok(Scope::Service);
        }
        if !self.has(&MANIFEST.into()).await? {
            return Ok(Scope::Keyspace);
        }

        // If tenants are turned off, the backup continues at the top, and no longer lists them.
        let Some(own) = Catalog::read(self).await?.periods.pop() else {
            return Ok(Scope::Tenants);
        };
        Ok(if own.end.time > self.idle().await?.time {
            Scope::Keyspace
        } else {
            Scope::Tenants
        })
    }

    /// Fails unless the log at the top has all that the archive stands for at `target`. That of a
    /// master lacks the keys of its service.
    pub(crate) async fn refuse_part(&self, target: Target) -> Result<(), BackupError> {
        if self.has_service().await? {
            Err(UsageError::new(format!(
                "{} holds the archives of a sharded service: `kvtool backup restore` writes all \
                 its keys, and /groups/NAME after the URL selects one group",
                self.url
            )))?;
        }
        self.refuse_superseded(target).await
    }

    /// Fails if `target` is the latest state, but the log at the top has ended when the source got
    /// tenants. The server's own instance has continued in an archive below it.
    pub(crate) async fn refuse_superseded(&self, target: Target) -> Result<(), BackupError> {
        let is_latest = matches!(target, Target::Unspecified | Target::Latest);
        if is_latest && self.scope().await? == Scope::Tenants {
            Err(UsageError::new(format!(
                "{} holds the archives of tenants: choose one with --tenant",
                self.url
            )))?;
        }
        Ok(())
    }

    /// Returns whether the top of this archive has a log.
    pub(crate) async fn has_log(&self) -> Result<bool, ArchiveError> {
        Ok(Catalog::read(self).await?.last_segment > 0)
    }
}
