//! Restores the latest state of a backup archive into the empty data directory.

use super::Manager;
use crate::backup::restore::{latest_time, restore};
use crate::backup::{Archive, CredentialArgs, IdentityArgs, Target};
use crate::error::Error;
use crate::mvcc::keyspace::clock::revision_floor;
use crate::mvcc::snapshot::{Bump, restore_with_progress};
use crate::mvcc::tenant::restore::Settings as TenantSettings;
use crate::server::settings::Backend;
use crate::server::settings::membership::Restore;
use crate::server::storage::open_store;
use crate::store::Store;
use crate::store::local::{BlockCache, aside};
use crate::upstream::snapshot::database;
use crate::upstream::tenants::{Manifest, some_of};
use anyhow::{Context, Result};
use std::sync::Arc;

fn open(options: &Restore) -> Result<(Archive, IdentityArgs)> {
    let credentials = CredentialArgs {
        instance_credentials: options.instance_credentials,
    };
    let identities = IdentityArgs {
        identity: Vec::from_iter(options.identity.clone()),
    };
    identities.load()?;
    Ok((Archive::open(&options.url, credentials)?, identities))
}

/// Warns about settings with which a restore would fail. A server that has its data still starts.
pub(super) fn check(options: &Restore) {
    if let Err(error) = open(options) {
        tracing::warn!("--restore-from would fail: {error:#}");
    }
}

/// Returns the archive that ends last, unless all are empty.
async fn newest(archives: Vec<Archive>) -> Result<Option<Archive>> {
    let mut found = Vec::new();
    for archive in archives {
        found.extend(latest_time(&archive).await?.map(|time| (time, archive)));
    }
    Ok(found.into_iter().max_by_key(|it| it.0).map(|it| it.1))
}

impl Manager {
    /// Returns the archive's cluster ID, or `None` if the archive is empty. The restored data is
    /// discarded unless the caller keeps it.
    pub(super) async fn restore(&self) -> Result<Option<u64>> {
        let (archive, identities) = open(
            self.membership
                .restore
                .as_ref()
                .context("no archive is set")?,
        )?;
        *self.status.problem.lock() = Some(format!(
            "all servers are empty, so this one restores {}",
            archive.url
        ));
        let manifest = archive.manifest().await?;
        if manifest.is_none() && latest_time(&archive).await?.is_none() {
            tracing::warn!(
                archive = archive.url,
                "the archive holds no backup, so the cluster starts empty"
            );
            return Ok(None);
        }
        tracing::warn!(
            archive = archive.url,
            "restoring the archive, because all servers are empty"
        );
        aside::discard_later(&self.path).map_err(Error::from)?;
        let store = open_store(Backend::Local(self.path.clone()), BlockCache::default()).await?;
        let restored = match manifest {
            Some(manifest) => {
                self.restore_tenants(&store, &archive, &identities, manifest)
                    .await
            }
            None => {
                self.restore_instance(&store, archive, &identities, &self.instance)
                    .await
            }
        };
        let closed = store.close().await.map_err(Error::from);
        let cluster = restored?;
        closed?;
        Ok(Some(cluster))
    }

    async fn restore_tenants(
        &self,
        store: &Store,
        archive: &Archive,
        identities: &IdentityArgs,
        manifest: Manifest,
    ) -> Result<u64> {
        for (name, recorded) in manifest
            .tenants
            .iter()
            .filter(|(_, it)| it.deleted_ms.is_none())
        {
            let restoring = async {
                let mut candidates = vec![archive.of_tenant(Some(name))];
                // While tenants are turned off, the backup writes the server's instance to the root.
                candidates.extend(recorded.is_own.then(|| archive.clone()));
                if let Some(archive) = newest(candidates).await? {
                    self.restore_instance(store, archive, identities, name)
                        .await?;
                } else {
                    tracing::warn!(
                        instance = name,
                        "the instance has no backup yet, so it starts empty"
                    );
                    store.instance_prefix(name).await.map_err(Error::from)?;
                }
                anyhow::Ok(
                    TenantSettings::from(recorded.settings())
                        .save(store, name)
                        .await?,
                )
            };
            restoring
                .await
                .with_context(|| format!("cannot restore the instance {}", some_of(&[name])))?;
        }
        Ok(manifest.cluster)
    }

    /// The archive lacks the last changes, so clients must not trust what they have cached.
    async fn restore_instance(
        &self,
        store: &Store,
        archive: Archive,
        identities: &IdentityArgs,
        name: &str,
    ) -> Result<u64> {
        let file = tempfile::tempfile_in(&self.path).context("cannot create a temporary file")?;
        let state = restore(
            archive,
            identities.load()?,
            None,
            Target::Latest,
            file.try_clone()?,
        )
        .await?;
        let bump = Bump {
            by: state.bump_revision,
            mark_compacted: true,
        };
        let loaded = restore_with_progress(
            store,
            name,
            Arc::new(database(&file)?.0),
            bump,
            revision_floor(),
            |_, _| {},
        )
        .await?;
        tracing::warn!(
            instance = name,
            revision = loaded.revision,
            "restored {state}; later writes are lost, so the revision was raised and marked as compacted"
        );
        Ok(state.cluster)
    }
}
