//! Where a keyspace is brought to that no server has opened yet.

use crate::cli::exit::UsageError;
use crate::cli::settings::{FdbArgs, Home};
use crate::error::Error;
use crate::server;
use crate::server::takeover::{etcd_digest, note_restored};
use crate::store::Store;
use crate::store::disk::check_room;
use crate::store::local::{BlockCache, remove_store};
use crate::store::raft::Raft;
use anyhow::{Context, Result};
use clap::Args;
use ring::digest::Digest;
use rustix::fs::statvfs;
use std::path::{Path, PathBuf};

/// The flags that name one.
#[derive(Debug, Args)]
pub struct TargetArgs {
    /// Home of the keyspace [default: raft]
    #[arg(long, value_parser = ["raft", "local", "fdb"])]
    store: Option<String>,
    /// Directory the data will live in [default: ./kvtool.data]
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    data_dir: Option<String>,
    /// Name of the keyspace in its store
    #[arg(
        long,
        value_name = "NAME",
        default_value = "default",
        env = "KVTOOL_INSTANCE"
    )]
    instance: String,
    #[command(flatten)]
    fdb: FdbArgs,
}

/// A home that is open, and what is to be there.
pub struct Target {
    /// The open store.
    pub store: Store,
    /// The name of the keyspace in it.
    pub instance: String,
    /// Where it is on this machine.
    pub directory: Option<PathBuf>,
    /// Where large files lie for a while.
    pub scratch: PathBuf,
    /// Nothing was in the directory.
    pub is_new: bool,
    etcd: Option<Digest>,
}

impl TargetArgs {
    /// The home, unless that is a server's, and the name of the keyspace.
    pub fn home(self) -> Result<(Home, String), UsageError> {
        match Home::given(self.store, self.data_dir, self.fdb)? {
            Home::Memory => Err(UsageError::new(
                "what is brought into memory is gone at once",
            )),
            Home::Raft(path) if Raft::is_member(&path) => Err(UsageError::new(format!(
                "{} is not empty, and nothing is written over the data of a server: take a new directory",
                path.display()
            ))),
            home => Ok((home, self.instance)),
        }
    }
}

impl Target {
    /// Opens a home, which is made if it is not there.
    pub async fn open(home: Home, instance: String) -> Result<Self> {
        let (directory, scratch) = (home.directory().map(Path::to_owned), home.scratch());
        let etcd = match &directory {
            Some(path) => etcd_digest(path).context("cannot look at the etcd beside it")?,
            None => None,
        };
        let store = server::open_store(home, BlockCache::default()).await?;
        // Only who has the directory open can tell.
        let is_new =
            directory.is_some() && store.is_new_for(&instance).await.map_err(Error::from)?;
        Ok(Self {
            is_new,
            scratch,
            store,
            instance,
            directory,
            etcd,
        })
    }

    /// Fails when the disk is nearly full: a server on it would end.
    pub fn check_room(&self) -> Result<()> {
        if let Some(path) = &self.directory {
            check_room(&statvfs(path)?, 0).context("nothing more is written")?;
        }
        Ok(())
    }

    /// Notes that the keyspace was brought here, and is whole.
    pub fn note(&self) -> Result<()> {
        if let Some(path) = &self.directory {
            let noted = note_restored(path, self.etcd.as_ref());
            noted.context("the keyspace is there, and that could not be noted beside it")?;
        }
        Ok(())
    }

    /// Closes the store, and removes a new one unless it `is_whole`.
    pub async fn close(&self, is_whole: bool) -> Result<()> {
        let closed = self.store.close().await.map_err(Error::from);
        if let Some(path) = self.directory.as_deref().filter(|_| self.is_new)
            && !(is_whole && closed.is_ok())
        {
            // It may have filled the disk. Should this fail, too, the first error says more.
            let _ = remove_store(path);
        }
        closed.context("cannot close the store")
    }
}
