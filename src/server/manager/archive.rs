//! Restores `--restore-from` beside the data directory's own store, and checks that it could.

use super::decide::recovery::{Archived, Backup};
use super::{Manager, explain_restore};
use crate::backup::restore::{Latest, latest, restore};
use crate::backup::{Archive, BackupError, CredentialArgs, IdentityArgs, Target};
use crate::bolt::Database;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, revision_after};
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{Layout, State};
use crate::mvcc::snapshot::{Bump, restore_with_progress};
use crate::mvcc::tenant::restore::Settings as TenantSettings;
use crate::mvcc::tenant::suspension::Suspension;
use crate::server::settings::Backend;
use crate::server::settings::membership::Restore;
use crate::server::storage::open_store;
use crate::server::tenancy_record;
use crate::store::Store;
use crate::store::local::{BlockCache, aside};
use crate::store::raft::{
    Abandoned, Facts, Generation, Member, Members, Raft, Stopped, bootstrap_with_state, cluster_id,
    record_generation,
};
use crate::upstream::origin::Origin;
use crate::upstream::snapshot::{self, database};
use crate::upstream::tenants::{MANIFEST, Recorded, some_of};
use anyhow::{Context, Result, bail, ensure};
use std::convert::Infallible;
use std::future::pending;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The shortest and the longest pause between two checks. Each check lists the archive.
const CHECK_PAUSE_MIN: Duration = Duration::from_secs(5);
const CHECK_PAUSE_MAX: Duration = Duration::from_secs(300);

/// What an archive holds.
struct Contents {
    cluster: u64,
    origin: Option<Origin>,
    instances: Vec<Part>,
    /// Whether the cluster had tenants at the end, and then its record of how it selects them.
    tenancy: Option<Option<String>>,
}

/// The archive of one instance.
struct Part {
    name: String,
    /// `None` unless the archive has tenants.
    recorded: Option<Recorded>,
    /// `None` if the instance has no backup yet.
    backup: Option<(Archive, Latest)>,
    /// Why the archive of a tenant has no usable state.
    damage: Option<anyhow::Error>,
}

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

/// Returns the path of `--restore-from`, if it names a snapshot.
fn snapshot_of(options: &Restore) -> Option<PathBuf> {
    Some(PathBuf::from(options.url.trim_start_matches("file://"))).filter(|it| it.is_file())
}

/// Returns the archive that ends last, unless all are empty.
async fn newest(archives: Vec<Archive>) -> Result<Option<(Archive, Latest)>, BackupError> {
    let mut found = Vec::new();
    for archive in archives {
        found.extend(latest(&archive).await?.map(|end| (archive, end)));
    }
    Ok(found.into_iter().max_by_key(|it| it.1.time))
}

impl Manager {
    /// Reads where the archive of each instance that `is_wanted` accepts ends. Returns `None` if no
    /// backup has ever written to the archive.
    async fn contents(
        &self,
        root: &Archive,
        is_wanted: impl Fn(&Recorded) -> bool,
    ) -> Result<Option<Contents>> {
        let Some(manifest) = root.manifest().await? else {
            ensure!(
                !root.has_tenants().await?,
                "{} has the archives of tenants, but no {MANIFEST}: start without --restore-from, and \
                 run `kvtool instance restore` for each tenant",
                root.url
            );
            return Ok(latest(root).await?.map(|end| Contents {
                cluster: end.cluster,
                origin: end.origin.clone(),
                tenancy: None,
                instances: vec![Part {
                    name: self.instance.clone(),
                    recorded: None,
                    backup: Some((root.clone(), end)),
                    damage: None,
                }],
            }));
        };
        let (mut instances, mut origin) = (Vec::new(), manifest.origin);
        let mut tenancy = Some(manifest.tenancy);
        for (name, recorded) in manifest.tenants {
            if !is_wanted(&recorded) {
                continue;
            }
            let mut candidates = vec![root.of_tenant(Some(&name))];
            // While tenants are turned off, the backup writes the server's instance to the root.
            candidates.extend(recorded.is_own.then(|| root.clone()));
            let (backup, damage) = match newest(candidates).await {
                Err(error) if error.lacks_state() && !recorded.is_own => (None, Some(error.into())),
                found => {
                    let about = || format!("the instance {}", some_of(&[&name]));
                    (
                        found.map_err(anyhow::Error::from).with_context(about)?,
                        None,
                    )
                }
            };
            if let Some((_, end)) = backup.as_ref().filter(|it| it.0.url == root.url) {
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
            tenancy,
        }))
    }

    /// Builds the store of the only member `own` of a new generation, for `aside::finish_restore`.
    /// Returns `false` if there is nothing to restore.
    pub(super) async fn restore(&self, own: &Member, abandoned: Vec<Abandoned>) -> Result<bool> {
        let Some(options) = &self.membership.restore else {
            return Ok(false);
        };
        let mut source = None;
        if snapshot_of(options).is_none() {
            let (archive, identities) = open(options)?;
            let time_ms = match options.at {
                Some(Target::Time(time)) => time.millis(),
                _ => i64::MAX,
            };
            let has_existed = |it: &Recorded| {
                !it.is_later_than(time_ms) && it.deleted_ms.is_none_or(|at| at > time_ms)
            };
            let Some(contents) = self.contents(&archive, has_existed).await? else {
                ensure!(options.at.is_none(), "{} holds no backup", archive.url);
                return Ok(false);
            };
            source = Some((archive, identities, contents));
        }
        let url = source.as_ref().map_or(&options.url, |it| &it.0.url);
        *self.status.problem.lock() = Some(format!("this server restores {url}"));
        tracing::warn!(archive = url, "restoring --restore-from");
        let path = self.on_disk(aside::begin_restore).await?;
        let store = open_store(Backend::Local(path.clone()), BlockCache::default()).await?;
        let restored = match &source {
            Some((_, keys, contents)) => self.load(&store, &path, keys, contents, options).await,
            None => self.load_snapshot(&store, options).await,
        };
        restored.and(store.close().await.map_err(|it| Error::from(it).into()))?;
        // The cluster keeps its ID, so that its backup can continue the archive. A snapshot and the
        // archive of a kine have none.
        let (cluster, mut generation) = match source.map(|it| it.2).filter(|it| it.cluster != 0) {
            Some(Contents {
                cluster, origin, ..
            }) => {
                let origin = origin.unwrap_or(Origin::of_cluster(cluster));
                (
                    cluster,
                    origin.restored(now_ms(), self.status.site, options.at.is_none()),
                )
            }
            None => (
                cluster_id([own.id]),
                Generation::first(cluster_id([own.id]), now_ms()),
            ),
        };
        generation.abandoned = abandoned;
        let (id, members) = (own.id, Members::initial(cluster, std::slice::from_ref(own)));
        self.on_disk(move |_| {
            record_generation(&path, generation)?;
            bootstrap_with_state(&path, id, members)
        })
        .await?;
        Ok(true)
    }

    /// Restores all instances of an archive into `store`, whose directory is `path`.
    async fn load(
        &self,
        store: &Store,
        path: &Path,
        identities: &IdentityArgs,
        contents: &Contents,
        options: &Restore,
    ) -> Result<()> {
        let target = options.at.unwrap_or_default();
        for part in &contents.instances {
            let loaded = load_part(store, path, identities, part, target).await;
            match part.recorded {
                Some(_) => loaded.with_context(|| {
                    format!("cannot restore the instance {}", some_of(&[&part.name]))
                })?,
                None => loaded?,
            }
        }
        // A server with another --instance-from would give the tenants other keys, or each other's.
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
        let opened = tokio::task::spawn_blocking(move || snapshot::open(&path, false)).await??;
        load_instance(store, &self.instance, opened.0, 0, &options.url).await
    }

    /// Compares the archive with the end of the stopped member's log. The archive counts as
    /// unreadable if its store takes longer than `wait`.
    pub(super) async fn compare_archive(&self, facts: &Facts, wait: Duration) -> Archived {
        let compare = async |options: &Restore| {
            let (archive, _) = open(options)?;
            let contents = self.contents(&archive, |it| it.deleted_ms.is_none());
            let contents = timeout(wait, contents).await??;
            let Some(contents) = contents.filter(|it| it.cluster == facts.members.cluster_id)
            else {
                return anyhow::Ok(Archived::Nothing);
            };
            let names = Vec::from_iter(contents.instances.iter().map(|it| it.name.clone()));
            let states = self.on_disk(move |path| Stopped::open(path)?.states(&names));
            let mut backup = Backup {
                generation: contents.origin.map(|it| it.generation),
                ..Backup::default()
            };
            let mut last = None;
            for (part, state) in contents.instances.iter().zip(states.await?) {
                // The damaged archive may have had writes that this server lacks.
                if let Some(damage) = &part.damage {
                    bail!("the instance {}: {damage:#}", some_of(&[&part.name]));
                }
                let state = state.map(State::decode).transpose()?;
                let own = state.as_ref().map_or(1, |it| it.revision);
                let end = part.backup.as_ref().map(|it| &it.1);
                backup.is_ahead |= end.is_some_and(|it| it.revision > own);
                backup.is_behind |= end.map_or(1, |it| it.revision) < own;
                if let Some((end, state)) = end.zip(state) {
                    backup.is_ahead |= end.auth.is_after(state.auth);
                    backup.is_behind |= state.auth.is_after(end.auth);
                    backup.has_later_index |= end.raft_index > facts.last.1;
                }
                last = last.max(end.map(|it| (it.time, it.revision, own)));
            }
            if let Some((time, revision, own)) = last {
                backup.end = format!("revision {revision} of {time}, where this server has {own}");
            }
            Ok(Archived::Found(backup))
        };
        match self.own_archive() {
            Some(options) => (compare(options).await)
                .unwrap_or_else(|error| Archived::Unreadable(explain_restore(&error))),
            None => Archived::Nothing,
        }
    }

    /// Returns `--restore-from`, unless it only names the data of which this cluster is a copy.
    fn own_archive(&self) -> Option<&Restore> {
        let options = self.membership.restore.as_ref();
        options.filter(|it| it.at.is_none() && snapshot_of(it).is_none())
    }

    /// Reports, for as long as the member runs, whether `--restore-from` would bring it back.
    pub(super) async fn check_archive(&self, raft: &Raft) -> Infallible {
        let Some(options) = self.own_archive() else {
            return pending().await;
        };
        let mut pause = CHECK_PAUSE_MIN;
        loop {
            let Some(generation) = raft.generation() else {
                sleep(CHECK_PAUSE_MIN).await;
                continue;
            };
            let checked = self.check(options, raft.cluster_id(), &generation).await;
            let problem = checked.err().map(|error| {
                let cause = explain_restore(&error);
                format!("--restore-from would not bring this cluster back: {cause}")
            });
            let before = std::mem::replace(&mut *self.status.archive.lock(), problem.clone());
            match (&problem, before) {
                (Some(problem), None) => tracing::warn!("{problem}"),
                (None, Some(_)) => tracing::info!("--restore-from holds a backup of this cluster"),
                _ => {}
            }
            // The first backup usually starts soon after its cluster.
            pause = if problem.is_some() {
                pause
            } else {
                CHECK_PAUSE_MAX
            };
            sleep(pause).await;
            pause = CHECK_PAUSE_MAX.min(pause * 3 / 2);
        }
    }

    async fn check(&self, options: &Restore, cluster: u64, generation: &Generation) -> Result<()> {
        let (root, identities) = open(options)?;
        let contents = self.contents(&root, |it| it.is_own).await?;
        let contents = contents.with_context(|| format!("{} holds no backup", root.url))?;
        if contents.cluster != cluster {
            bail!(
                "{} holds a backup of the cluster {:x}",
                root.url,
                contents.cluster
            );
        }
        if let Some(origin) = contents.origin.filter(|it| it.generation != generation.id) {
            let age = match origin.ancestors.contains(&generation.id) {
                true => "a later generation, whose writes this cluster lacks",
                false => "another generation",
            };
            bail!(
                "{} holds a backup of {age} ({:x})",
                root.url,
                origin.generation
            );
        }
        for (archive, end) in contents.instances.iter().flat_map(|it| &it.backup) {
            end.check_keys(archive, &identities.load()?).await?;
        }
        Ok(())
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
) -> Result<()> {
    let Part { name, recorded, .. } = part;
    let is_tenant = recorded.is_some_and(|it| !it.is_own);
    if matches!(target, Target::Revision(_)) && recorded.is_some() {
        bail!("each tenant has its own revisions: give --restore-at a time");
    }
    let lack = match (&part.backup, &part.damage) {
        (Some((archive, _)), _) => {
            let file = tempfile::tempfile_in(path).context("cannot create a temporary file")?;
            let (keys, output) = (identities.load()?, file.try_clone()?);
            match restore(archive.clone(), keys, None, target, output).await {
                Err(error) if is_tenant && error.lacks_state() => {
                    Some(format!("{:#}", anyhow::Error::from(error)))
                }
                state => {
                    let state = state?;
                    let (data, shown) = (database(&file)?.0, state.to_string());
                    let highest = state.revision + state.bump_revision - BUMP_MARGIN;
                    load_instance(store, name, data, highest, &shown).await?;
                    None
                }
            }
        }
        (None, Some(damage)) => Some(format!("{damage:#}")),
        (None, None) => Some("the instance has no backup yet".to_owned()),
    };
    let layout = Layout::new(store.instance_prefix(name).await.map_err(Error::from)?);
    if let Some(recorded) = recorded {
        TenantSettings::from(recorded.settings())
            .save(store, name)
            .await?;
    }
    match lack {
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

/// The backup lacks the last changes, so clients must not trust what they have cached. They
/// may have seen the revision `highest`.
async fn load_instance(
    store: &Store,
    name: &str,
    data: Database,
    highest: i64,
    shown: &str,
) -> Result<()> {
    let (bump, next) = (Bump::COMPACTED, |newest: i64| {
        revision_after(newest.max(highest), BUMP_MARGIN, now_ms())
    });
    let loaded = restore_with_progress(store, name, Arc::new(data), bump, true, next, |_, _| {});
    let revision = loaded.await?.revision;
    tracing::warn!(
        instance = name,
        revision,
        "restored {shown}; later writes are lost, so the revision was raised and marked as compacted"
    );
    Ok(())
}
