//! The target of a restore or migration: a store that no server has opened yet.

use crate::bolt::Database;
use crate::copy::upstream::snapshot::ends_with_hash;
use crate::error::{Error, UsageError};
use crate::files::output::check_writable;
use crate::mvcc::snapshot::{Bump, Restored, has_copy_or_reserve, restore_with_progress};
use crate::output::progress;
use crate::server;
use crate::server::settings::{Backend, FdbArgs};
use crate::server::takeover::{
    check_space_in_fdb, etcd_digest, keep_etcd_out, mark_restored, tie_placeholder_to_restore,
};
use crate::store::Store;
use crate::store::disk::check_room;
use crate::store::local::restoring::NewStore;
use crate::store::local::{is_unfinished_restore, remove_store};
use crate::store::raft::Raft;
use anyhow::{Context, Result};
use aws_lc_rs::digest::Digest;
use clap::Args;
use rustix::fs::statvfs;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const DEFAULT_INSTANCE: &str = "default";

/// The flags that select the target.
#[derive(Debug, Clone, Args)]
pub struct TargetArgs {
    /// Storage backend of the target [default: raft]
    #[arg(long, value_parser = ["raft", "local", "fdb"])]
    store: Option<String>,
    /// Data directory of the target [default: ./kvtool.data]
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    data_dir: Option<String>,
    /// Instance (keyspace) to create in the target
    #[arg(
        long,
        value_name = "NAME",
        default_value = DEFAULT_INSTANCE,
        env = "KVTOOL_INSTANCE"
    )]
    instance: String,
    #[command(flatten)]
    fdb: FdbArgs,
}

/// An open target store and the instance to write.
#[derive(Clone)]
pub struct Target {
    /// The open store.
    pub store: Store,
    /// The instance name.
    pub instance: String,
    /// The data directory, if the backend has one.
    pub directory: Option<PathBuf>,
    /// The directory for large temporary files.
    pub temp_dir: PathBuf,
    /// Whether the data directory was empty.
    pub is_new: bool,
    /// The digest of an etcd database next to the data directory, for the restore marker.
    etcd: Option<Digest>,
}

impl TargetArgs {
    /// Returns the instance name, unless it is the default.
    pub fn chosen_instance(&self) -> Option<&str> {
        (self.instance != DEFAULT_INSTANCE).then_some(&self.instance)
    }

    /// Returns the backend and the instance name. Fails if the directory belongs to a Raft member.
    pub fn backend(self) -> Result<(Backend, String), UsageError> {
        match Backend::given(self.store, self.data_dir, self.fdb)? {
            Backend::Memory => Err(UsageError::new(
                "the memory store cannot be a target: its data is lost when the command exits",
            )),
            Backend::Raft(path) if Raft::is_member(&path) && !is_unfinished_restore(&path) => {
                Err(UsageError::new(format!(
                    "{} is not empty, and a server's data is never overwritten: use a new \
                     data directory",
                    path.display()
                )))
            }
            backend => Ok((backend, self.instance)),
        }
    }
}

/// Warns if `file`, which is not next to a WAL that could be checked, is no snapshot.
pub fn warn_if_copied_database(file: &File) -> Result<()> {
    if !ends_with_hash(file.metadata()?.len()) {
        progress::warn(
            "the file has no hash; if it is a copy of the database of an etcd that was running or \
             had crashed, it lacks the latest writes, which are only in that etcd's WAL",
        );
    }
    Ok(())
}

/// Fails if a restore could not begin to write to `backend`. This changes nothing.
pub fn check_target(backend: &Backend) -> Result<()> {
    if let Some(path) = backend.directory() {
        NewStore::is_needed_in(path)
            .map_err(Error::from)
            .with_context(|| cannot_open(path))?;
    }

    // A directory that is missing would be created in its nearest existing ancestor.
    let directory = std::path::absolute(backend.temp_dir())?;
    let existing = directory
        .ancestors()
        .find(|ancestor| ancestor.symlink_metadata().is_ok());
    check_writable(existing.unwrap_or(&directory))
        .with_context(|| format!("cannot write in {}", directory.display()))
}

/// Opens the store that the data directory of `backend` already has, only for reading.
///
/// [`Target::open`] raises the directory's format, after which an earlier release may refuse it. So a
/// command first checks on this store whether it would be refused.
pub async fn inspect(backend: &Backend) -> Result<Option<Store>> {
    match backend.directory() {
        // A member's directory is refused before anything is written.
        Some(path) if !Raft::is_member(path) => server::open_to_inspect(path).await,
        _ => Ok(None),
    }
}

fn cannot_open(path: &Path) -> String {
    format!("cannot open the data directory {}", path.display())
}

fn digest_of_neighbor(path: &Path) -> Result<Option<Digest>> {
    etcd_digest(path).context("cannot inspect the etcd database next to the data directory")
}

/// A data directory that is getting its first store. Every server and reader refuses it until
/// [`finish`](Self::finish), so a command that is killed leaves nothing that could be served.
pub struct NewDirectory {
    path: PathBuf,
    store: NewStore,
    /// The digest of an etcd database next to the data directory, for the restore marker.
    etcd: Option<Digest>,
}

impl NewDirectory {
    /// Returns `None` if `backend` has a store already, or no directory. Otherwise this points
    /// `backend` at the place where the store is built.
    pub fn begin(backend: &mut Backend) -> Result<Option<Self>> {
        let (Backend::Raft(path) | Backend::Local(path)) = backend else {
            return Ok(None);
        };
        let begun = NewStore::begin(path).map_err(Error::from);
        let Some(store) = begun.with_context(|| cannot_open(path))? else {
            return Ok(None);
        };

        keep_etcd_out(path)?;
        let etcd = digest_of_neighbor(path)?;
        let path = std::mem::replace(path, store.directory());
        Ok(Some(Self { path, store, etcd }))
    }

    /// Makes the store, which must be closed, that of the data directory.
    pub fn finish(self) -> Result<()> {
        mark_restored(&self.store.directory(), self.etcd.as_ref())
            .context("cannot write the restore marker")?;
        self.store.finish().map_err(Error::from)?;
        tie_placeholder_to_restore(&self.path)
    }
}

impl Target {
    /// Opens the store, creating it if necessary.
    pub async fn open(backend: Backend, instance: String) -> Result<Self> {
        let directory = backend.directory().map(Path::to_owned);
        let temp_dir = backend.temp_dir();
        let etcd = match &directory {
            Some(path) => digest_of_neighbor(path)?,
            None => None,
        };

        let store = server::open_for_restore(backend).await?;
        // `close` may remove a new store. The check is reliable only from here on, because opening
        // the store has locked the directory.
        let is_new =
            directory.is_some() && store.is_new_for(&instance).await.map_err(Error::from)?;
        Ok(Self {
            is_new,
            temp_dir,
            store,
            instance,
            directory,
            etcd,
        })
    }

    /// Returns the target for another instance of the open store. It is not closed by itself.
    pub fn for_instance(&self, instance: &str) -> Self {
        Self {
            instance: instance.to_owned(),
            ..self.clone()
        }
    }

    /// Restores a snapshot into the instance, and shows a progress bar.
    pub async fn restore(&self, database: Arc<Database>, bump: Bump) -> Result<Restored> {
        let store = &self.store;
        let name = &self.instance;
        if let Store::Fdb(fdb) = store {
            check_space_in_fdb(fdb, &database).await?;
        }

        let bar = progress::sized("restoring");
        let show = |done, total| progress::advance(&bar, done, total);
        Ok(restore_with_progress(store, name, database, bump, |unchanged| unchanged, show).await?)
    }

    /// Returns how much more data FoundationDB takes, if that is the store and reports its space.
    pub async fn remote_room_bytes(&self) -> Option<u64> {
        match &self.store {
            Store::Fdb(fdb) => fdb.room_bytes().await,
            _ => None,
        }
    }

    /// Fails if the disk is nearly full, because a server on the same disk would stop.
    pub fn check_space(&self) -> Result<()> {
        if let Some(path) = &self.directory {
            check_room(&statvfs(path)?, 0).context("stopped writing")?;
        }
        Ok(())
    }

    /// Marks the data directory as completely restored.
    pub fn mark_restored(&self) -> Result<()> {
        if let Some(path) = &self.directory {
            let marked = mark_restored(path, self.etcd.as_ref());
            marked.context("the keyspace was written, but writing its restore marker failed")?;
            keep_etcd_out(path)?;
            tie_placeholder_to_restore(path)?;
        }
        Ok(())
    }

    /// Frees the space of the instance if it is a partial copy that no other process is writing. Its
    /// name stays reserved, so that no server creates an empty keyspace in its place.
    pub async fn remove_partial_copy(&self) {
        // The error that has ended the copying is the one to return.
        if let Err(error) = has_copy_or_reserve(&self.store, &self.instance).await {
            progress::note(format_args!("the partial copy was not removed: {error}"));
        }
    }

    /// Closes the store, and removes a copy that is unusable.
    ///
    /// A copy is usable if it `is_complete` and the store has closed without an error. A new store is
    /// removed with its copy. Any other store stays, because it may have other data.
    pub async fn close(&self, is_complete: bool) -> Result<()> {
        if !is_complete && !self.is_new {
            self.remove_partial_copy().await;
        }
        let closed = self.store.close().await.map_err(Error::from);

        let is_usable = is_complete && closed.is_ok();
        if let Some(path) = &self.directory
            && self.is_new
            && !is_usable
        {
            // The partial copy may have filled the disk. If removal fails too, the first error is
            // more useful.
            let _ = remove_store(path);
        }
        closed.context("cannot close the store")
    }
}
