//! Saves snapshots of a stopped server's data directory.

use crate::api::version::EtcdVersion;
use crate::copy::upstream::tenants::{Manifest, some_of};
use crate::error::{Error, UsageError};
use crate::memory::Reservation;
use crate::mvcc::keyspace::Layout;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::{Part, SnapshotMeta, UNSENT_PARTS_MAX, send};
use crate::mvcc::tenant::catalog::{self, META_TENANCY};
use crate::mvcc::{Instance, Options};
use crate::output::progress;
use crate::server::settings::{Backend, table};
use crate::server::takeover::{check_beside, store_in};
use crate::shard::clusters::is_part_of_service;
use crate::source::store::OpenStore;
use crate::store::disk::check_fit;
use crate::store::local::ETCD_DATABASE;
use crate::store::memory::Memory;
use crate::store::raft::Raft;
use crate::store::raft::directory::marker;
use crate::store::raft::directory::offline::is_sole_voter;
use crate::store::{Consistency, Store};
use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest;
use bytes::Bytes;
use rustix::fs::fstatvfs;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use tokio::sync::mpsc;

const MAY_BE_BEHIND: &str = "the snapshot may lack the latest writes, because it has only what this \
    member knew to be committed: another member or a backup may have newer data";

const SAVE_ETCD: &str = "start that etcd, and save the snapshot with --endpoints. After a crash, \
    its latest writes are only in its WAL, so a copy of its database would lose them";

/// The open data directory of a stopped server.
pub(super) struct DataDirectory {
    /// The instance that the user has named, or else the server's own.
    pub(super) instance: String,
    pub(super) has_tenants: bool,
    opened: OpenStore,
    path: PathBuf,
    /// Whether another server may have acknowledged writes that all its instances lack.
    may_be_behind: bool,
}

impl DataDirectory {
    pub(super) async fn open(data_dir: &Path, instance: Option<&str>) -> Result<Self> {
        let store_dir = store_in(data_dir);
        ensure!(
            store_dir.is_some() || !data_dir.join(ETCD_DATABASE).is_file(),
            UsageError::new(format!(
                "{} belongs to etcd: {SAVE_ETCD}. If etcd cannot start, give its {ETCD_DATABASE} in \
                 place to `kvtool snapshot restore --skip-hash-check`, which checks the WAL",
                data_dir.display()
            ))
        );

        let path = store_dir.unwrap_or_else(|| data_dir.to_owned());
        // When kvtool takes over from etcd, its store lies beside etcd's files. If etcd has run
        // there again since, kvtool's data may be outdated. The command does not guess which side
        // is wanted: it saves kvtool's only if --data-dir names the store's own directory.
        let may_be_abandoned = check_beside(&path).is_err();
        ensure!(
            !may_be_abandoned || path == data_dir,
            UsageError::new(format!(
                "etcd's files in {} may be newer than kvtool's. To save kvtool's data, give {} as \
                 --data-dir. To save etcd's, {SAVE_ETCD}",
                data_dir.display(),
                path.display()
            ))
        );

        let opened = OpenStore::open(&Backend::Raft(path.clone())).await?;
        let instances = opened.store.instances().await.map_err(Error::from)?;
        let instance = match instance {
            Some(name) => name.to_owned(),
            None => own_instance(&opened.store, &instances).await?,
        };

        let is_alone = opened.copy().is_some_and(|copy| is_sole_voter(&copy));
        let has_peers = Raft::is_member(&path) && !is_alone;
        let may_be_behind = has_peers
            || may_be_abandoned
            || marker::is_rolled_back(&path)
            || marker::is_forked(&path);
        Ok(Self {
            instance,
            has_tenants: instances.len() > 1,
            opened,
            path,
            may_be_behind,
        })
    }

    pub(super) async fn manifest(&self) -> Result<Manifest> {
        let instances = catalog::list_details(&self.opened.store).await?;
        Ok(Manifest::of_stored(instances, &self.instance))
    }

    pub(super) async fn is_part_of_service(&self) -> Result<bool> {
        Ok(is_part_of_service(&self.reader(&self.instance).await?).await?)
    }

    async fn reader(&self, name: &str) -> Result<KeyspaceReader> {
        let store = &self.opened.store;
        let prefix = store.find_instance(name).await.map_err(Error::from)?;
        let prefix = prefix.ok_or_else(|| {
            let name = some_of(&[name]);
            UsageError::new(format!(
                "the store has no instance {name}: check --instance"
            ))
        })?;

        // A tenant that was created but has never connected has no records, and is empty.
        let is_unused = name != self.instance && !KeyspaceReader::has_data(store, &prefix).await?;
        if is_unused {
            let store = Store::Memory(Memory::new());
            let empty = Instance::open(store.clone(), name, Options::default()).await?;
            let layout = empty.layout().clone();
            return Ok(KeyspaceReader { store, layout });
        }

        let reader = KeyspaceReader::open(store.clone(), prefix).await;
        reader.with_context(|| format!("cannot read {}", self.path.display()))
    }

    /// Writes a snapshot of the instance `name` to `file`. If it may lack acknowledged writes, this
    /// prints and returns a warning.
    pub(super) async fn save(&self, name: &str, file: File) -> Result<Option<String>> {
        let reader = self.reader(name).await?;
        let KeyspaceReader { store, layout } = &reader;
        let (view, state) = reader.view().await?;
        let standby = StandbyRecord::load(&view, layout).await?;

        // The stopped server's flags are unknown, so this is the default of --etcd-version.
        let version: EtcdVersion = table::ETCD_VERSION.default.parse()?;
        // The index, the term and the member ID are placeholders, because a restore replaces them.
        let meta = SnapshotMeta {
            version: version.cluster().storage().to_string(),
            index: 1,
            term: 1,
            member_id: 1,
        };

        let (parts, unwritten) = mpsc::channel(UNSENT_PARTS_MAX);
        let write_task = crate::runtime::task::spawn_blocking(move || write(unwritten, file));
        let memory = Reservation::up_to(usize::MAX);
        let sent = send(store, layout, view, &meta, &parts, memory).await;
        // Closing the channel ends the writer. Its error comes first, because a writer that has
        // failed also makes the sender fail.
        drop(parts);
        write_task.await?.context("cannot write the snapshot")?;
        sent.map_err(|error| self.opened.explain(error, &self.path))?;

        // A switch to a standby fences the source with a CORRUPT alarm.
        let is_standby = standby.is_some_and(|record| !record.is_promoted());
        if !(self.may_be_behind || is_standby || state.corrupt) {
            return Ok(None);
        }
        progress::warn(MAY_BE_BEHIND);
        Ok(Some(MAY_BE_BEHIND.to_owned()))
    }
}

/// Returns the name of the server's own instance, which is the one with the record of its tenancy.
async fn own_instance(store: &Store, instances: &[(String, Bytes)]) -> Result<String, Error> {
    if let [(only, _)] = instances {
        return Ok(only.clone());
    }

    let view = store.view(Consistency::Linearizable).await?;
    for (name, prefix) in instances {
        let record = Layout::new(prefix.clone()).meta(META_TENANCY);
        if view.get(&record).await?.is_some() {
            return Ok(name.clone());
        }
    }
    // Releases up to 0.3.0 wrote no such record.
    Ok(table::INSTANCE.default.to_owned())
}

/// Writes the parts and their hash. This blocks.
fn write(mut parts: mpsc::Receiver<Result<Part, Error>>, mut file: File) -> Result<()> {
    let bar = progress::sized("saving");
    let mut hash = digest::Context::new(&digest::SHA256);
    while let Some(Part {
        bytes,
        remaining_bytes,
    }) = parts.blocking_recv().transpose()?
    {
        check_fit(&fstatvfs(&file)?, remaining_bytes)?;
        hash.update(&bytes);
        file.write_all(&bytes)?;

        let done = bar.position() + bytes.len() as u64;
        progress::advance(&bar, done, done + remaining_bytes);
    }

    file.write_all(hash.finish().as_ref())?;
    Ok(file.sync_all()?)
}
