//! Restores a snapshot into a tenant's instance while servers use the store.
//!
//! The snapshot is loaded into a separate instance, the *copy*, while the tenant keeps its old
//! data. The copy then takes over the tenant's name in one step (see `tenant::replace`). If the
//! tenant had been written to, the copy gets a revision above the tenant's, with all history marked
//! as compacted, so that its clients list again instead of resuming their watches.

use crate::bolt::Database;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::bump::{
    BUMP_MARGIN, log_clock_warning, revision_after, revision_at_least,
};
use crate::mvcc::keyspace::{Layout, clock};
use crate::mvcc::snapshot::{Bump, Restored, restore_with_progress};
use crate::mvcc::tenant::limits::Overrides;
use crate::mvcc::tenant::owner::CaKey;
use crate::mvcc::tenant::replace::Original;
use crate::mvcc::tenant::suspension::Suspension;
use crate::mvcc::tenant::{catalog, owner};
use crate::store::{Consistency, Store, StoreError};
use std::sync::Arc;

/// What a snapshot of an instance does not hold.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    pub(crate) overrides: Overrides,
    pub(crate) is_suspended: bool,
    pub(crate) owner: Vec<CaKey>,
}

impl Settings {
    pub(crate) async fn save(&self, store: &Store, name: &str) -> Result<()> {
        let layout = catalog::layout(store, name).await?;
        owner::save(store, &layout, &self.owner).await?;
        self.overrides.save(store, &layout).await?;
        let suspension = self.is_suspended.then_some(Suspension::ByOperator);
        Suspension::save(suspension, store, &layout).await
    }
}

/// A request to restore a snapshot into the instance `name`.
pub(crate) struct Restore {
    pub(crate) store: Store,
    pub(crate) name: String,
    /// Whether the instance may have been written to.
    pub(crate) may_replace: bool,
    /// Unless it is 0, the revision is [raised](revision_after), and all history is marked as
    /// compacted.
    pub(crate) bump: i64,
    /// Whether `bump` is only the default. If the operator has given it, the revision rises by at
    /// least that number, even if it then passes the clock.
    pub(crate) is_default_bump: bool,
    /// These replace the instance's settings, unless the instance has been written to. An owner
    /// always does, because the keys are that owner's.
    pub(crate) settings: Option<Settings>,
}

impl Restore {
    /// Returns the instance's revision if it has been written to, and fails unless that is allowed.
    pub(crate) async fn check(&self) -> Result<Option<i64>> {
        let revision = match catalog::layout(&self.store, &self.name).await {
            Err(Error::InstanceNotFound) => None,
            layout => {
                let details = catalog::details(&self.store, &self.name, layout?).await?;
                if details.is_written {
                    details.entry.revision
                } else {
                    None
                }
            }
        };

        if revision.is_some() && !self.may_replace {
            return Err(Error::InstanceExists);
        }
        Ok(revision)
    }

    /// Restores `database` beside the instance, and then replaces it in one step. Nothing changes
    /// if `cancelled` completes before that step. The caller must sweep the store afterwards.
    pub(crate) async fn run(
        &self,
        database: Arc<Database>,
        cancelled: impl Future<Output = ()>,
    ) -> Result<Restored> {
        let Self { store, name, .. } = self;
        let layout = &self.find_or_reserve().await?;
        let original = Original {
            store,
            name,
            layout,
        };
        let copy = original.begin_copy().await?;

        let loaded = tokio::select! {
            biased;
            () = cancelled => Err(Error::Stopped),
            loaded = self.load(&copy, database) => loaded,
        };
        let error = match loaded {
            // If `replace` fails, its write may still take effect. The `?` therefore skips the
            // cleanup below, which would delete the copy.
            Ok(restored) if replace(&original, &copy).await? => return Ok(restored),
            Ok(_) => StoreError::Fatal("another command has changed the instance".into()).into(),
            Err(error) => error,
        };

        // The restore has failed. Remove the copy, and also the instance if that only reserves the
        // name.
        store.remove_instance(&copy).await?;
        let instance = catalog::details(store, name, catalog::layout(store, name).await?).await?;
        if instance.suspension == Some(Suspension::ByRestore) && instance.entry.revision.is_none() {
            store.remove_instance(name).await?;
        }
        Err(error)
    }

    /// Returns the instance's layout. A missing instance is created and suspended, because a tenant
    /// must not find it empty while its data is being restored.
    async fn find_or_reserve(&self) -> Result<Layout> {
        match catalog::layout(&self.store, &self.name).await {
            Err(Error::InstanceNotFound) => {
                let layout = Layout::new(self.store.instance_prefix(&self.name).await?);
                Suspension::save(Some(Suspension::ByRestore), &self.store, &layout).await?;
                Ok(layout)
            }
            result => result,
        }
    }

    /// Restores `database` into the instance `copy`, and gives that the settings that it needs to
    /// replace the tenant.
    async fn load(&self, copy: &str, database: Arc<Database>) -> Result<Restored> {
        let Self { store, name, .. } = self;
        let replaced_revision = self.check().await?;

        let bump = if self.bump > 0 || replaced_revision.is_some() {
            Bump::COMPACTED
        } else {
            Bump::default()
        };
        let operator_bump = if self.is_default_bump { 0 } else { self.bump };
        let raise = |newest| {
            let now_ms = clock::now_ms();
            let above_clients = raised(newest, self.bump, replaced_revision, now_ms);
            let requested = revision_at_least(newest, operator_bump, now_ms);
            above_clients.max(requested)
        };
        let restore = restore_with_progress(store, copy, database, bump, raise, |_, _| {});
        let restored = restore.await?;
        log_clock_warning(restored.revision);

        // Clients may have written to the instance while the copy was being loaded.
        let old_layout = catalog::layout(store, name).await?;
        let old = catalog::details(store, name, old_layout).await?;
        if replaced_revision.is_none() && old.is_written {
            return Err(Error::InstanceExists);
        }
        if replaced_revision.is_some() && old.entry.revision >= Some(restored.revision) {
            let reason = "the instance's revision has passed the copy's: run the command again";
            return Err(StoreError::Unavailable(reason.into()).into());
        }

        let mut settings = Settings {
            overrides: old.entry.overrides,
            is_suspended: old.suspension == Some(Suspension::ByOperator),
            owner: old.owner,
        };
        if let Some(recorded) = &self.settings {
            if replaced_revision.is_none() {
                settings.overrides = recorded.overrides;
                settings.is_suspended = recorded.is_suspended;
            }
            if !recorded.owner.is_empty() {
                settings.owner.clone_from(&recorded.owner);
            }
        }
        settings.save(store, copy).await?;
        Ok(restored)
    }
}

/// Puts `copy` in the place of a tenant. On FoundationDB, each write of the tenant conflicts with
/// the replacement. If the first try fails, the tenant is therefore suspended for a second one.
async fn replace(original: &Original<'_>, copy: &str) -> Result<bool> {
    let Original { store, layout, .. } = *original;
    match original.replace_with(copy).await {
        Err(Error::Store(StoreError::Unavailable(_))) if matches!(store, Store::Fdb(_)) => {}
        replaced => return replaced,
    }

    let old_suspension =
        Suspension::load(&store.view(Consistency::Linearizable).await?, layout).await?;
    Suspension::save(
        old_suspension.or(Some(Suspension::ByOperator)),
        store,
        layout,
    )
    .await?;
    let replaced = original.replace_with(copy).await;
    if replaced != Ok(true) {
        Suspension::save(old_suspension, store, layout).await?;
    }
    replaced
}

/// Returns the revision of a copy whose file ends at `newest`. If the copy replaces an instance at
/// revision `replaced`, that instance's clients will see a different history. The result is then
/// above the revisions of both, even if `bump` is 0.
fn raised(newest: i64, bump: i64, replaced: Option<i64>, now_ms: i64) -> i64 {
    let above = |revision: i64| revision_after(revision.max(newest), BUMP_MARGIN, now_ms);
    revision_after(newest, bump, now_ms).max(replaced.map_or(0, above))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::memory::Memory;
    use std::future::{pending, ready};
    use std::io::Write;

    #[test]
    fn replaced_instance_is_exceeded_without_a_clock_and_its_lead_counts_once() {
        assert_eq!(raised(7, 0, None, 0), 7);
        assert_eq!(raised(7, 0, Some(90), 0), 90 + BUMP_MARGIN);
        assert_eq!(raised(7, 83 + BUMP_MARGIN, Some(90), 0), 90 + BUMP_MARGIN);
        assert_eq!(raised(7, 1 << 55, Some(90), 0), 7 + (1 << 55));
    }

    #[tokio::test]
    async fn cancelled_restore_leaves_the_old_state() {
        let (store, mut file) = (Store::Memory(Memory::new()), tempfile::tempfile().unwrap());
        let snapshot = include_bytes!("../../fuzz/testdata/etcd.db");
        file.write_all(snapshot).unwrap();
        let database = Arc::new(Database::open(file, snapshot.len() as u64).unwrap());
        let restore = Restore {
            store: store.clone(),
            name: "tenant".to_owned(),
            may_replace: true,
            bump: 0,
            is_default_bump: true,
            settings: None,
        };
        let layout = restore.find_or_reserve().await.unwrap();
        let reserved = catalog::details(&store, "tenant", layout).await.unwrap();
        assert_eq!(reserved.version, "");
        store.remove_instance("tenant").await.unwrap();
        // The instance is missing at first, and exists in the second round.
        for _ in 0..2 {
            let before = store.instances().await.unwrap();
            let cancelled = restore.run(database.clone(), ready(())).await;
            assert_eq!(cancelled, Err(Error::Stopped));
            assert_eq!(store.instances().await.unwrap(), before);
            restore.run(database.clone(), pending()).await.unwrap();
            let after = store.instances().await.unwrap();
            assert!(after.len() == 1 && after != before);
        }
    }
}
