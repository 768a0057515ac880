//! Opens a store that needs no peers, and the disk cache.

use super::settings::Backend;
use crate::error::Error;
use crate::mvcc::keyspace::{Layout, identity};
use crate::store::disk_cache::{self, DiskCache};
use crate::store::fdb::Fdb;
use crate::store::local::{BlockCache, Local};
use crate::store::memory::Memory;
use crate::store::raft::{Purpose, Standalone};
use crate::store::{Consistency, Store, StoreError};
use anyhow::{Context, Result};
use std::path::Path;
use std::sync::Arc;

/// Opens the store of a server that is no member of a Raft cluster.
pub(crate) async fn open_store(backend: Backend, blocks: BlockCache) -> Result<Store> {
    open(backend, blocks, Purpose::Serve).await
}

/// Opens the store that a restore or a migration writes. Once it is closed, a server on either kind
/// of data directory can start from it.
pub(crate) async fn open_for_restore(backend: Backend) -> Result<Store> {
    open(backend, BlockCache::default(), Purpose::Restore).await
}

async fn open(backend: Backend, blocks: BlockCache, purpose: Purpose) -> Result<Store> {
    let path = match backend {
        Backend::Memory => return Ok(Store::Memory(Memory::new())),
        Backend::Fdb(options) => {
            let opened = Fdb::open(&options).await.map_err(Error::from);
            return Ok(Store::Fdb(
                opened.context("cannot open the FoundationDB store")?,
            ));
        }
        Backend::Local(path) | Backend::Raft(path) => path,
    };

    let opened = Standalone::open(&path, blocks, purpose).await;
    let opened = opened.map(Store::Standalone).map_err(Error::from);
    opened.with_context(|| cannot_open(&path))
}

fn cannot_open(path: &Path) -> String {
    format!("cannot open the data directory {}", path.display())
}

/// Opens the store in `path` for reading, which keeps the format that an earlier release has left.
///
/// Returns `None` if that fails. Usually there is no store yet, and any other cause is reported when
/// the store is opened for writing.
pub(crate) async fn open_to_inspect(path: &Path) -> Result<Option<Store>> {
    let directory = path.to_owned();
    let opened = crate::runtime::task::spawn_blocking(move || {
        Standalone::recover(&directory).map(|()| Local::open_read_only(&directory).ok())
    });
    let opened = opened.await?.map_err(Error::from);
    Ok(opened.with_context(|| cannot_open(path))?.map(Store::Local))
}

/// Fails if the store in `path`, which is no Raft member yet, has only a part of `instance`.
///
/// The server would refuse that instance later too. But the directory would be a member by then,
/// and no restore writes to a member, so the interrupted one could not be run again.
pub(super) async fn check_restore_finished(path: &Path, instance: &str) -> Result<()> {
    let Some(store) = open_to_inspect(path).await? else {
        return Ok(());
    };

    let found = is_unfinished(&store, instance).await;
    if matches!(found, Ok(true)) {
        let message = format!(
            "a restore or migration of the instance {instance} into {} was interrupted: run that \
             command again",
            path.display()
        );
        return Err(Error::Store(StoreError::Unreadable(message.into())).into());
    }
    Ok(())
}

async fn is_unfinished(store: &Store, instance: &str) -> crate::error::Result<bool> {
    let Some(prefix) = store.find_instance(instance).await? else {
        return Ok(false);
    };
    let view = store.view(Consistency::Linearizable).await?;
    identity::is_unfinished(&view, &Layout::new(prefix)).await
}

/// Opens the cache of `--cache-dir`.
pub(super) async fn open_disk_cache(options: disk_cache::Options) -> Result<Arc<DiskCache>> {
    let context = format!("cannot use --cache-dir {}", options.directory.display());
    Ok(Arc::new(DiskCache::open(options).await.context(context)?))
}
