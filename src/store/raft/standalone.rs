//! A store without a cluster: that of `--store local`, and the target of a restore or a migration.
//!
//! A sole member without a peer port writes it, so the log, the engine and the recovery are those of
//! every member. But that member is private: the layers above see no membership, and the log exists
//! only while the store is open. A closed directory holds only data, from which a standalone store
//! or a new cluster can start.
//!
//! ### Crashes
//! The directory has a format of its own for as long as it may have such a log, so nobody takes it
//! for a member's. Closing has these steps:
//!
//! 1. The state is flushed.
//! 2. The file `BEGINNING` is created, as before a log is created.
//! 3. The state's position in the log is removed.
//! 4. The log is deleted, then `BEGINNING`, and then the format is set back.
//!
//! Until step 3, the next open continues the log. From then on, the log is only deleted.

use super::directory::offline::replay;
use super::protocol::history::HISTORY_KEY;
use super::protocol::members::MEMBERS_KEY;
use super::running::open::{finish_initialization, has_whole_log, mark_uninitialized};
use super::running::wal::Wal;
use super::{BEGINNING, LOG, Member, Options, Policy, Raft};
use crate::store::local::{
    BlockCache, Engine, Local, POINT_KEY, TERM_KEY, TableLoader, is_open_standalone, on_disk,
    sync_directory,
};
use crate::store::{ApplyError, Batch, BatchId, Guard, Leadership, Op, StoreError};
use bytes::Bytes;
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

/// The ID of the private member, and that of its cluster.
const ID: u64 = 1;
/// The member sends no heartbeats, but checks its directory at this interval.
const TICK: Duration = Duration::from_millis(100);
const ELECTION_TICKS: usize = 10;
/// How long closing waits for a conversion to the present layout.
const CONVERSION_WAIT: Duration = Duration::from_secs(1);

/// Why a standalone store is opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// A server runs on it.
    Serve,
    /// A restore fills it, which may write tables directly, because nothing else uses the store.
    Restore,
}

/// A handle to a standalone store. Clones are cheap and share the same store.
#[derive(Clone)]
pub struct Standalone {
    pub(in crate::store) raft: Raft,
    purpose: Purpose,
    leadership: watch::Sender<Leadership>,
}

impl Standalone {
    /// Opens the store in a directory, creating it if the directory is empty or missing.
    ///
    /// # Errors
    ///
    /// Returns [`StoreError::Fatal`] if the directory is in use, belongs to a cluster member, holds
    /// other files or is not writable, and [`StoreError::Unreadable`] if its data is corrupt or has
    /// a newer format.
    pub async fn open(
        path: &Path,
        blocks: BlockCache,
        purpose: Purpose,
    ) -> Result<Self, StoreError> {
        let path = path.to_owned();
        let raft = on_disk(move || start(&path, blocks, purpose)).await?;
        let term = begin_term(&raft).await?;
        Ok(Self {
            raft,
            purpose,
            leadership: watch::Sender::new(Leadership::alone(term)),
        })
    }

    /// Finishes the closing of a standalone store that has crashed in `path`, so that the directory
    /// can become a member's. Does nothing to any other directory.
    pub(crate) fn recover(path: &Path) -> Result<(), StoreError> {
        if !is_open_standalone(path) {
            return Ok(());
        }
        let local = Local::open_standalone(path, BlockCache::default(), false, || Ok(()))?;
        // Another process may have done this before the directory was locked.
        if !is_open_standalone(path) {
            return Ok(());
        }

        let engine = local.shared().engine()?;
        if has_own_log(&engine, path)? {
            replay(&local, path)?;
        }
        leave_log(&engine, path)
    }

    /// Returns the state. It has every acknowledged write, so all of its views are linearizable.
    pub(in crate::store) fn state(&self) -> &Local {
        &self.raft.local
    }

    /// Returns the leadership, which this server always holds. The term counts how often the
    /// directory has been opened.
    pub(in crate::store) fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    /// Returns a loader of tables, if the store was opened for a restore.
    pub(in crate::store) fn table_loader(&self) -> Option<TableLoader> {
        let shared = self.state().shared();
        (self.purpose == Purpose::Restore).then(|| TableLoader::new(shared.clone()))
    }

    /// Finishes pending writes, deletes the log and releases the directory.
    ///
    /// # Errors
    ///
    /// Fails if the store has already stopped.
    pub async fn close(&self) -> Result<(), StoreError> {
        // A conversion cannot replace an engine that is held here. If one is running, the log stays,
        // as after a crash.
        let staged = self.raft.driver.staged.clone();
        let Ok(_no_conversion) = timeout(CONVERSION_WAIT, staged.lock_owned()).await else {
            return self.raft.close().await;
        };

        // This reference keeps the directory locked after the member has stopped.
        let engine = self.state().shared().engine()?;
        self.raft.close().await?;

        let path = self.raft.path.clone();
        if let Err(error) = on_disk(move || leave_log(&engine, &path)).await {
            tracing::warn!(%error, "cannot delete the log; the data is durable, and the next start tries again");
        }
        Ok(())
    }
}

/// Starts the private member, with a new log unless a crash has left one.
fn start(path: &Path, blocks: BlockCache, purpose: Purpose) -> Result<Raft, StoreError> {
    let mut wal = None;
    let local = Local::open_standalone(path, blocks, purpose == Purpose::Restore, || {
        if Raft::is_member(path) {
            return Err(belongs_to_member(path));
        }
        if has_whole_log(path) {
            wal = Some(Wal::open(&path.join(LOG))?);
        }
        Ok(())
    })?;

    let engine = local.shared().engine()?;
    if !has_own_log(&engine, path)? {
        delete_log(&engine, path)?;
    } else if !is_open_standalone(path) {
        // This is a member that has lost its log, or whose first start was interrupted.
        return Err(belongs_to_member(path));
    }
    engine.mark_standalone()?;

    let options = Options {
        id: ID,
        cluster_id: ID,
        founders: vec![Member {
            id: ID,
            ..Member::default()
        }],
        heartbeat: TICK,
        election_heartbeats: ELECTION_TICKS,
        policy: Policy::default(),
        blocks,
    };
    Ok(Raft::start_alone(path, &options, local, wal)?)
}

/// Counts this opening, and returns the count. Once that write is applied, so are all that were
/// acknowledged before a crash.
async fn begin_term(raft: &Raft) -> Result<u64, StoreError> {
    loop {
        let expected = raft.local.view()?.get(TERM_KEY)?;
        let last = expected.as_deref().and_then(|term| term.try_into().ok());
        let term = last.map_or(0, u64::from_be_bytes) + 1;

        let key = Bytes::from_static(TERM_KEY);
        let record = Bytes::copy_from_slice(&term.to_be_bytes());
        let batch = Batch {
            id: BatchId::NOBODY,
            ops: vec![Op::Set(key.clone(), record)],
            guard: Some(Guard { key, expected }),
        };
        match raft.apply(batch).await {
            Ok(()) => return Ok(term),
            // The log had a later count, or the disk is slow to record the member's own vote.
            Err(ApplyError::Conflict | ApplyError::NoLeader | ApplyError::Unknown) => {}
            Err(ApplyError::Fatal(reason)) => return Err(StoreError::Fatal(reason)),
            Err(error) => return Err(StoreError::Fatal(error.to_string().into())),
        }
    }
}

/// Returns whether the state in `path` may lack writes that are in a log.
pub(super) fn has_own_log(engine: &Engine, path: &Path) -> Result<bool, StoreError> {
    let point = engine.record(POINT_KEY);
    let point = point.map_err(|error| engine.store_error("reading the applied index", &error))?;
    Ok(point.is_some() || has_whole_log(path))
}

/// Runs the steps of closing. The state must have applied all acknowledged entries.
fn leave_log(engine: &Engine, path: &Path) -> Result<(), StoreError> {
    let failed = |error| engine.store_error("removing its log", &error);
    engine.sync().map_err(failed)?;
    mark_uninitialized(path)?;
    let forgotten = engine.forget_position(&[POINT_KEY, MEMBERS_KEY, HISTORY_KEY]);
    forgotten.map_err(failed)?;

    delete_log(engine, path)?;
    engine.unmark_standalone()
}

/// Deletes a log that `BEGINNING` marks, and in which the state has no position.
fn delete_log(engine: &Engine, path: &Path) -> Result<(), StoreError> {
    if !path.join(BEGINNING).exists() {
        return Ok(());
    }

    engine.forget_log()?;
    let log = path.join(LOG);
    if log.exists() {
        let deleted = fs::remove_dir_all(log).and_then(|()| sync_directory(path));
        deleted.map_err(|error| engine.store_error("removing its log", &error.into()))?;
    }
    finish_initialization(path)
}

fn belongs_to_member(path: &Path) -> StoreError {
    let message = format!(
        "{} belongs to a cluster member and cannot be opened as a standalone store",
        path.display()
    );
    StoreError::Fatal(message.into())
}
