//! Restores `--restore-from` into a separate store, which later takes the place of the data
//! directory's own.
//!
//! `--restore-from` names a snapshot file or an archive. The archive of a cluster without tenants
//! holds one instance, directly at its root. With tenants, the root has a manifest that lists the
//! instances, and each of them has an archive of its own. `Contents` describes both kinds.

use super::recover::{RESTORED_ARCHIVE_WAIT, Replacement};
use super::{Manager, request::while_awaited};
use crate::bolt::Database;
use crate::copy::backup::restore::{Latest, latest, restore};
use crate::copy::backup::{Archive, BackupError, CredentialArgs, IdentityArgs, Target};
use crate::copy::upstream::origin::Origin;
use crate::copy::upstream::snapshot::{self, database};
use crate::copy::upstream::tenants::{MANIFEST, Recorded, some_of};
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, log_clock_warning, recovery_term, revision_after};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{Layout, State};
use crate::mvcc::snapshot::tenant_restore::Settings as TenantSettings;
use crate::mvcc::snapshot::{Bump, restore_with_progress, set_floor};
use crate::mvcc::tenant::replace::original_of;
use crate::mvcc::tenant::suspension::Suspension;
use crate::server::settings::Backend;
use crate::server::settings::membership::Restore;
use crate::server::storage::open_for_restore;
use crate::server::tenancy_record;
use crate::store::Store;
use crate::store::directory::States;
use crate::store::local::aside;
use crate::store::raft::{
    Generation, Member, Members, Stopped, bootstrap_in_term, cluster_id, record_generation,
};
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// What an archive holds.
pub(super) struct Contents {
    pub(super) cluster: u64,
    pub(super) origin: Option<Origin>,
    pub(super) instances: Vec<Part>,
    /// The recorded instances that were not read.
    pub(super) skipped: Vec<String>,
    /// `Some` if the cluster had tenants when the archive ended. The inner value is the cluster's
    /// record of how it selects them, if it had one.
    pub(super) tenancy: Option<Option<String>>,
}

impl Contents {
    /// Keeps an automatic restore from choosing between two timelines.
    ///
    /// If the source of a backup went back to an earlier revision, the archive holds the states
    /// from before and after that, and only the operator knows which is right. For the server's own
    /// instance, this function then fails. A tenant is marked as damaged instead, so that the rest
    /// of the cluster can start.
    fn refuse_rollbacks(&mut self) -> Result<()> {
        for part in &mut self.instances {
            let Some(rollback) = part.end().and_then(|end| end.rollback) else {
                continue;
            };

            ensure!(
                part.recorded
                    .as_ref()
                    .is_some_and(|recorded| !recorded.is_own),
                "{rollback}: to restore that timeline, add --restore-at '{}'; to restore the newest \
                 one, add --restore-at latest",
                rollback.time
            );
            part.backup = None;
            part.damage = Some(rollback.into());
        }
        Ok(())
    }

    /// Returns the instances among `states` of which the archive has no record.
    pub(super) fn missing(&self, states: &States) -> Vec<String> {
        let read = self.instances.iter().map(|part| &part.name);
        let recorded = BTreeSet::from_iter(read.chain(&self.skipped));
        let is_missing = |name: &&String| !recorded.contains(name) && original_of(name).is_none();
        states.keys().filter(is_missing).cloned().collect()
    }
}

/// The archive of one instance.
#[derive(Default)]
pub(super) struct Part {
    pub(super) name: String,
    /// `None` unless the archive has tenants.
    recorded: Option<Recorded>,
    /// `None` if the instance has no backup yet.
    pub(super) backup: Option<(Archive, Latest)>,
    /// Why the archive of a tenant has no usable state.
    pub(super) damage: Option<anyhow::Error>,
}

impl Part {
    /// Returns where the instance's backup ends, if it has one.
    pub(super) fn end(&self) -> Option<&Latest> {
        self.backup.as_ref().map(|(_, end)| end)
    }
}

/// Opens the archive of `--restore-from`, and checks that the keys that decrypt it can be loaded.
pub(super) fn open(options: &Restore) -> Result<(Archive, IdentityArgs)> {
    let credentials = CredentialArgs {
        instance_credentials: options.instance_credentials,
    };
    let identities = IdentityArgs {
        identity: Vec::from_iter(options.identity.clone()),
        flag: "--restore-identity",
    };
    identities.load()?;
    Ok((Archive::open(&options.url, credentials)?, identities))
}

/// Returns the path of `--restore-from`, if it names a snapshot.
pub(super) fn snapshot_of(options: &Restore) -> Option<PathBuf> {
    Some(PathBuf::from(options.url.trim_start_matches("file://"))).filter(|path| path.is_file())
}

/// Returns the state of the instance `name`, or `None` if it is absent or has no data.
pub(super) fn state_of(states: &States, name: &str) -> Result<Option<State>> {
    let record = states.get(name).cloned().flatten();
    Ok(record.map(State::decode).transpose()?)
}

/// Returns the archive that ends last, unless all are empty.
async fn newest(archives: Vec<Archive>) -> Result<Option<(Archive, Latest)>, BackupError> {
    let mut backups = Vec::new();
    for archive in archives {
        backups.extend(latest(&archive).await?.map(|end| (archive, end)));
    }
    Ok(backups.into_iter().max_by_key(|(_, end)| end.time))
}

/// Awaits `read`, but fails if that takes longer than `wait`.
pub(super) async fn within<T>(wait: Duration, read: impl Future<Output = T>) -> Result<T> {
    let read = timeout(wait, read).await.ok();
    read.with_context(|| format!("the archive's store has not responded within {wait:?}"))
}

impl Manager {
    /// Reads where the archive of each instance that `is_wanted` accepts ends. Returns `None` if no
    /// backup has ever written to the archive. Fails if one read takes longer than `wait`.
    pub(super) async fn contents(
        &self,
        root: &Archive,
        wait: Duration,
        is_wanted: impl Fn(&Recorded) -> bool,
    ) -> Result<Option<Contents>> {
        let Some(manifest) = within(wait, root.manifest()).await?? else {
            ensure!(
                !within(wait, root.has_tenants()).await??,
                "{} has the archives of tenants, but no {MANIFEST}: start without --restore-from, and \
                 run `kvtool instance restore` for each tenant",
                root.url
            );
            return Ok(within(wait, latest(root)).await??.map(|end| Contents {
                cluster: end.cluster,
                origin: end.origin.clone(),
                skipped: Vec::new(),
                tenancy: None,
                instances: vec![Part {
                    name: self.instance.clone(),
                    recorded: None,
                    backup: Some((root.clone(), end)),
                    damage: None,
                }],
            }));
        };

        let mut instances = Vec::new();
        let mut skipped = Vec::new();
        let mut origin = manifest.origin;
        let mut tenancy = Some(manifest.tenancy);
        for (name, recorded) in manifest.tenants {
            if !is_wanted(&recorded) {
                skipped.push(name);
                continue;
            }

            let mut candidates = vec![root.of_tenant(Some(&name))];
            // While tenants are turned off, the backup writes the server's instance to the root.
            if recorded.is_own {
                candidates.push(root.clone());
            }
            let (backup, damage) = match within(wait, newest(candidates)).await? {
                Err(error) if error.lacks_state() && !recorded.is_own => (None, Some(error.into())),
                result => {
                    let about = || format!("the instance {}", some_of(&[&name]));
                    let backup = result.map_err(anyhow::Error::from).with_context(about)?;
                    (backup, None)
                }
            };

            // If the backup at the root is the newest, tenants were off when the archive ended.
            // What the manifest says about the origin and the tenancy is then out of date.
            if let Some((archive, end)) = &backup
                && archive.url == root.url
            {
                origin.clone_from(&end.origin);
                tenancy = None;
            }

            instances.push(Part {
                name,
                recorded: Some(recorded),
                backup,
                damage,
            });
        }

        Ok(Some(Contents {
            cluster: manifest.cluster,
            origin,
            instances,
            skipped,
            tenancy,
        }))
    }

    /// Builds the store of the only member `own` of a new generation, for `aside::finish_restore`.
    /// Returns `false` if there is nothing to restore.
    ///
    /// `replacement` is set if `force-new-cluster --online` asks for the restore in place of a
    /// stopped member. That member's states then show which revisions clients may have seen.
    pub(super) async fn restore(
        &self,
        own: &Member,
        replacement: Option<Replacement<'_>>,
    ) -> Result<bool> {
        let Some(options) = &self.membership.restore else {
            return Ok(false);
        };
        let (pending, abandoned) = match replacement {
            Some(Replacement { pending, abandoned }) => (Some(pending), abandoned),
            None => (None, Vec::new()),
        };
        let replaced_states = match pending {
            Some(_) => self.on_disk(|path| Stopped::open(path)?.states()).await?,
            None => States::new(),
        };

        // This stays `None` if `--restore-from` is a snapshot.
        let mut source = None;
        if snapshot_of(options).is_none() {
            let (archive, identities) = open(options)?;
            let time_ms = match options.at {
                Some(Target::Time(time)) => time.millis(),
                _ => i64::MAX,
            };
            let has_existed = |tenant: &Recorded| {
                !tenant.is_later_than(time_ms) && tenant.deleted_ms.is_none_or(|at| at > time_ms)
            };
            let contents = self.contents(&archive, RESTORED_ARCHIVE_WAIT, has_existed);
            let Some(mut contents) = while_awaited(pending, contents).await? else {
                ensure!(options.at.is_none(), "{} holds no backup", archive.url);
                return Ok(false);
            };

            if options.at.is_none() && pending.is_none() {
                contents.refuse_rollbacks()?;
            }
            // The replaced member may have instances that the archive lacks. Each gets a part
            // without a backup, so that it is suspended and keeps a minimum revision instead of
            // vanishing.
            for name in contents.missing(&replaced_states) {
                contents.instances.push(Part {
                    name,
                    recorded: Some(Recorded::default()),
                    ..Part::default()
                });
            }
            source = Some((archive, identities, contents));
        }

        let url = source
            .as_ref()
            .map_or(&options.url, |(archive, ..)| &archive.url);
        *self.status.problem.lock() = Some(format!("this server restores {url}").into());
        tracing::warn!(archive = url, "restoring --restore-from");

        let path = self.on_disk(aside::begin_restore).await?;
        let store = open_for_restore(Backend::Local(path.clone())).await?;
        let restored = match &source {
            Some((_, identities, contents)) => {
                let loading = self.load(
                    &store,
                    &path,
                    identities,
                    contents,
                    options,
                    &replaced_states,
                );
                while_awaited(pending, loading).await
            }
            None => self.load_snapshot(&store, options).await,
        };
        let closed = store.close().await;
        if restored.is_err() || closed.is_err() {
            // The partial store may have filled the disk, and beginning again deletes it. If that
            // fails too, the first error is more useful.
            let _ = self.on_disk(aside::begin_restore).await;
        }
        restored?;
        closed.map_err(Error::from)?;

        let contents = source.map(|(.., contents)| contents);
        let (cluster, mut generation) = self.restored_generation(own, contents, options);
        generation.abandoned = abandoned;

        let id = own.id;
        let members = Members::initial(cluster, std::slice::from_ref(own));
        self.on_disk(move |_| {
            record_generation(&path, generation)?;
            bootstrap_in_term(&path, id, members, recovery_term())
        })
        .await?;
        Ok(true)
    }

    /// Returns the ID and the generation of the cluster that a restore starts. `contents` is `None`
    /// for a snapshot.
    ///
    /// The cluster keeps its ID, so that its backup can continue the archive. A snapshot and the
    /// archive of a kine have no cluster ID, so they start a new cluster.
    fn restored_generation(
        &self,
        own: &Member,
        contents: Option<Contents>,
        options: &Restore,
    ) -> (u64, Generation) {
        let Some(contents) = contents.filter(|contents| contents.cluster != 0) else {
            let cluster = cluster_id([own.id]);
            return (cluster, Generation::first(cluster, now_ms()));
        };

        let cluster = contents.cluster;
        let origin = contents.origin.unwrap_or(Origin::of_cluster(cluster));
        let is_latest = options.at.is_none();
        let generation = origin.restored(now_ms(), self.status.site, is_latest);
        (cluster, generation)
    }

    /// Restores all instances of an archive into `store`, whose directory is `path`. Clients may
    /// have seen the revisions of `replaced_states`.
    async fn load(
        &self,
        store: &Store,
        path: &Path,
        identities: &IdentityArgs,
        contents: &Contents,
        options: &Restore,
        replaced_states: &States,
    ) -> Result<()> {
        let target = options.at.unwrap_or_default();
        for part in &contents.instances {
            let seen_revision =
                state_of(replaced_states, &part.name)?.map_or(0, |state| state.revision);
            let loaded = load_part(store, path, identities, part, target, seen_revision).await;
            match part.recorded {
                Some(_) => loaded.with_context(|| {
                    format!("cannot restore the instance {}", some_of(&[&part.name]))
                })?,
                None => loaded?,
            }
        }

        // The record of how the cluster selects tenants is restored too. Without it, a server could
        // start with another --instance-from, and send a client to the wrong tenant's keys.
        if let Some(record) = &contents.tenancy {
            store
                .instance_prefix(&self.instance)
                .await
                .map_err(Error::from)?;
            tenancy_record::restore(store, &self.instance, record.as_deref()).await?;
        }
        Ok(())
    }

    async fn load_snapshot(&self, store: &Store, options: &Restore) -> Result<()> {
        let problem = "--restore-at needs an archive, but --restore-from is a snapshot";
        ensure!(options.at.is_none(), UsageError::new(problem));

        let path = snapshot_of(options).context("the snapshot has disappeared")?;
        let (data, _, _file) =
            crate::runtime::task::spawn_blocking(move || snapshot::open(&path, false)).await??;
        load_instance(store, &self.instance, data, 0, &options.url).await
    }
}

/// Restores one instance. A tenant whose archive lacks the state is suspended instead, because its
/// clients would take an empty keyspace for the truth.
async fn load_part(
    store: &Store,
    path: &Path,
    identities: &IdentityArgs,
    part: &Part,
    target: Target,
    seen_revision: i64,
) -> Result<()> {
    let Part { name, recorded, .. } = part;
    let is_tenant = recorded.as_ref().is_some_and(|recorded| !recorded.is_own);
    if matches!(target, Target::Revision(_)) && recorded.is_some() {
        bail!("each tenant has its own revisions: give --restore-at a time");
    }

    let why_empty = match (&part.backup, &part.damage) {
        (Some((archive, _)), _) => {
            let file = tempfile::tempfile_in(path).context("cannot create a temporary file")?;
            let keys = identities.load()?;
            let output = file.try_clone()?;
            match restore(archive.clone(), keys, None, target, output).await {
                Err(error) if is_tenant && error.lacks_state() => {
                    Some(format!("{:#}", anyhow::Error::from(error)))
                }
                state => {
                    let state = state?;
                    let data = database(&file)?.0;
                    let description = state.to_string();
                    // `bump_revision` includes the margin, which `load_instance` adds again.
                    let highest = state.revision + state.bump_revision - BUMP_MARGIN;
                    load_instance(store, name, data, highest.max(seen_revision), &description)
                        .await?;
                    None
                }
            }
        }
        (None, Some(damage)) => Some(format!("{damage:#}")),
        (None, None) => Some("the instance has no backup yet".to_owned()),
    };

    let layout = Layout::new(store.instance_prefix(name).await.map_err(Error::from)?);
    if let Some(recorded) = recorded {
        TenantSettings::from(recorded.at(target.time_of_tenants()?).settings())
            .save(store, name)
            .await?;
    }
    if why_empty.is_some() {
        set_floor(store, &layout, seen_revision).await?;
    }

    match why_empty {
        Some(reason) if is_tenant => {
            Suspension::save(Some(Suspension::ByRestore), store, &layout).await?;
            tracing::error!(
                instance = name,
                reason,
                "the tenant cannot be restored, so it is suspended: run `kvtool instance restore`, \
                 or `kvtool instance resume` to serve it empty"
            );
        }
        Some(reason) => tracing::warn!(instance = name, "{reason}, so it starts empty"),
        None => {}
    }
    Ok(())
}

/// Loads `data` into the instance `name`. The backup lacks the last changes, so clients must not
/// trust what they have cached. The revision is therefore raised above `highest`, which they may
/// have seen, and marked as compacted.
async fn load_instance(
    store: &Store,
    name: &str,
    data: Database,
    highest: i64,
    shown: &str,
) -> Result<()> {
    let bump = Bump::COMPACTED;
    let raise_revision = |newest: i64| revision_after(newest.max(highest), BUMP_MARGIN, now_ms());
    let loaded =
        restore_with_progress(store, name, Arc::new(data), bump, raise_revision, |_, _| {});
    let revision = loaded.await?.revision;

    log_clock_warning(revision);
    tracing::warn!(
        instance = name,
        revision,
        "restored {shown}; later writes are lost, so the revision was raised and marked as compacted"
    );
    Ok(())
}
