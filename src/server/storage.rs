//! Opens a store that needs no peers, and the disk cache.

use super::settings::Backend;
use crate::error::Error;
use crate::store::Store;
use crate::store::disk_cache::{self, DiskCache};
use crate::store::fdb::Fdb;
use crate::store::local::{BlockCache, Local};
use crate::store::memory::Memory;
use anyhow::{Context, Result};
use std::sync::Arc;

/// Opens the store. A disk store is opened on a blocking thread, because recovery can be slow.
pub(crate) async fn open_store(backend: Backend, blocks: BlockCache) -> Result<Store> {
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

    let opened = crate::runtime::task::spawn_blocking(move || {
        let opened = Local::open(&path, blocks).map_err(Error::from);
        opened.with_context(|| format!("cannot open the data directory {}", path.display()))
    });
    let local = opened
        .await
        .context("the task opening the data directory failed")??;
    Ok(Store::Local(local))
}

/// Opens the cache of `--cache-dir`.
pub(super) async fn open_disk_cache(options: disk_cache::Options) -> Result<Arc<DiskCache>> {
    let context = format!("cannot use --cache-dir {}", options.directory.display());
    Ok(Arc::new(DiskCache::open(options).await.context(context)?))
}
