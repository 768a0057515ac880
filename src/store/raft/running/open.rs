//! Opens a member: loads or initializes its data directory, applies the committed entries and
//! starts the driver thread.

use super::driver::Driver;
use super::failure::{Failure, HALF_FORCED, bootstrapped_again};
use super::wal::{GroupLog, Wal};
use crate::store::local::{
    BlockCache, Local, POINT_KEY, is_new_directory, is_open_standalone, sync_directory,
};
use crate::store::raft::directory::data_dir::{self, DataDir};
use crate::store::raft::directory::marker::{self, ALREADY_STARTED};
use crate::store::raft::{
    BEGINNING, FIRST, GROUP, LOG, Log, Member, NullTransport, Policy, Raft, RaftTransport,
    Standalone,
};
use crate::store::{Replica, StoreError};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A member's identity, timing and other options.
#[derive(Debug, Clone)]
pub struct Options {
    /// The member ID. Never 0. An initialized data directory overrides this, the cluster ID and the
    /// initial members.
    pub id: u64,
    /// The cluster ID.
    pub cluster_id: u64,
    /// The initial members, including this one. The list must be the same on each of them. Empty
    /// for a member that joins an existing cluster to which it was added.
    pub founders: Vec<Member>,
    /// The heartbeat interval.
    pub heartbeat: Duration,
    /// The election timeout, in heartbeat intervals.
    pub election_heartbeats: usize,
    /// The restrictions on membership changes that this member enforces as leader.
    pub policy: Policy,
    /// The block cache of the state machine.
    pub blocks: BlockCache,
}

/// What a data directory holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Contents {
    Nothing,
    /// Restored data, or that of a standalone server, which belongs to no cluster yet.
    Data,
    Member,
}

impl Contents {
    /// Inspects a directory that no server has open.
    pub(crate) fn of(path: &Path) -> Result<Self, StoreError> {
        if Raft::is_member(path) {
            return Ok(Self::Member);
        }
        if is_new_directory(path)? {
            return Ok(Self::Nothing);
        }

        Standalone::recover(path)?;
        let local = Local::open_replica(path, BlockCache::default())?;
        let engine = local.shared().engine()?;
        let read_error = |error| engine.store_error("checking for existing Raft state", &error);
        Ok(match engine.record(POINT_KEY).map_err(read_error)? {
            Some(_) => Self::Member,
            None if engine.is_empty() => Self::Nothing,
            None => Self::Data,
        })
    }
}

impl Raft {
    /// Opens a member in a data directory. An empty directory is initialized for an initial or
    /// joining member. The directory of a standalone server becomes a single-member cluster and
    /// keeps its data.
    ///
    /// With `may_repair`, the member replaces a corrupt state with the leader's, whether it finds
    /// the corruption now or later.
    ///
    /// # Errors
    ///
    /// Fails if the directory is in use, corrupt, inconsistent with `options`, or cannot be read or
    /// written.
    pub fn open(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
        may_repair: bool,
    ) -> Result<Self, StoreError> {
        Standalone::recover(path)?;
        let start = |opened| Self::start(path, options, transport.clone(), may_repair, opened);
        let started = match load(path, options).and_then(start) {
            Err(Failure::CorruptState(error)) if may_repair => {
                start(data_dir::open_placeholder(path, options.blocks, error)?)
            }
            started => started,
        };
        Ok(started?)
    }

    /// Starts a member without peers on an open state. `wal` is its log, if that is open already.
    pub(in crate::store::raft) fn start_alone(
        path: &Path,
        options: &Options,
        local: Local,
        wal: Option<Wal>,
    ) -> Result<Self, Failure> {
        let opened = load_log(path, options, local, wal)?;
        Self::start(path, options, Arc::new(NullTransport), false, opened)
    }

    /// Applies the committed entries and starts the driver thread.
    fn start(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
        may_repair: bool,
        (local, data_dir): (Local, DataDir),
    ) -> Result<Self, Failure> {
        check_may_start(path, &data_dir)?;

        let id = data_dir.log.owner;
        let committed = data_dir.hard_state.commit;
        let empty_log_start = empty_log_start(&data_dir.log);
        let write_times = data_dir.log.write_times.clone();
        let shared = local.shared().clone();
        let (mut driver, inbox, handle) = Driver::new(
            path,
            options,
            transport.clone(),
            may_repair,
            shared,
            data_dir,
        )?;

        // A crash can lose the newest applied entries, and not equally in all parts of the state.
        // They are applied again before any caller can see that state or its membership.
        driver.recover(committed)?;
        *handle.status.usage.lock() = local.usage().unwrap_or_default();
        local.start_reclaimer(path)?;
        if local.shared().engine()?.has_old_layout() {
            tracing::info!("the data has an older, slower layout: `kvtool defrag` converts it");
        }
        driver.spawn(inbox)?;

        Ok(Self {
            id,
            path: path.into(),
            local,
            transport: Arc::downgrade(&transport),
            driver: handle,
            empty_log_start,
            write_times,
            replica: Replica::Current,
            election_timeout: options.heartbeat * options.election_heartbeats as u32,
        })
    }

    /// Returns whether `path` is an initialized data directory of a member.
    pub fn is_member(path: &Path) -> bool {
        has_whole_log(path) && !is_open_standalone(path)
    }

    /// Returns the ID of the stopped member in a data directory, or `None` if its log is empty.
    pub(crate) fn id_in(path: &Path) -> Result<Option<u64>, StoreError> {
        let group = Wal::open(&path.join(LOG))?.group(GROUP)?;
        Ok(group.map(|(log, _)| log.owner))
    }
}

/// Returns whether `path` has a log that is neither being created nor being deleted.
pub(in crate::store::raft) fn has_whole_log(path: &Path) -> bool {
    path.join(LOG).is_dir() && !path.join(BEGINNING).exists()
}

/// Opens the state and the log, and initializes them if they are new.
fn load(path: &Path, options: &Options) -> Result<(Local, DataDir), Failure> {
    let mut wal = None;
    let local = open_state(path, options.blocks, || {
        marker::check(path)?;
        if path.join(LOG).exists() {
            wal = Some(Wal::open(&path.join(LOG))?);
        }
        Ok(())
    })?;
    load_log(path, options, local, wal)
}

/// Loads the log that belongs to an open state, or initializes both. The log is created if `wal` is
/// `None`.
fn load_log(
    path: &Path,
    options: &Options,
    local: Local,
    wal: Option<Wal>,
) -> Result<(Local, DataDir), Failure> {
    let engine = local.shared().engine()?;
    let wal = match wal {
        Some(wal) => wal,
        None => create_log(path)?,
    };

    let read_error =
        |error| Failure::of_state(engine.store_error("reading the applied index", &error));
    let data_dir = match engine.record(POINT_KEY).map_err(read_error)? {
        Some(point) => DataDir::load(&engine, &wal, &point)?,
        None => DataDir::bootstrap(&engine, &wal, options)?,
    };
    finish_initialization(path)?;
    Ok((local, data_dir))
}

/// Locks the directory, calls `check_log` and opens the state. An error from `check_log` never
/// counts as corruption of the state.
fn open_state(
    path: &Path,
    blocks: BlockCache,
    check_log: impl FnOnce() -> Result<(), StoreError>,
) -> Result<Local, Failure> {
    let mut has_log_failed = false;
    let opened = Local::open_replica_after(path, blocks, || {
        check_log().inspect_err(|_| has_log_failed = true)
    });
    opened.map_err(|error| {
        if has_log_failed {
            Failure::Other(error)
        } else {
            Failure::of_state(error)
        }
    })
}

/// Durably marks the directory as partly initialized, and then creates its log.
fn create_log(path: &Path) -> Result<Wal, StoreError> {
    mark_uninitialized(path)?;
    Wal::open(&path.join(LOG))
}

/// Durably marks the directory as partly initialized. Its log then counts only if the state has a
/// position in it.
pub(in crate::store::raft) fn mark_uninitialized(path: &Path) -> Result<(), StoreError> {
    let marked = File::create(path.join(BEGINNING)).and_then(|_| sync_directory(path));
    marked.map_err(|error| initialization_failed(path, &error))
}

/// Durably removes the marker of a partly initialized directory, if there is one.
pub(in crate::store::raft) fn finish_initialization(path: &Path) -> Result<(), StoreError> {
    let beginning = path.join(BEGINNING);
    if !beginning.exists() {
        return Ok(());
    }
    let removed = fs::remove_file(&beginning).and_then(|()| sync_directory(path));
    removed.map_err(|error| initialization_failed(path, &error))
}

fn initialization_failed(path: &Path, error: &io::Error) -> StoreError {
    let directory = path.display();
    StoreError::Fatal(format!("cannot initialize the data directory {directory}: {error}").into())
}

/// Fails if force-new-cluster was interrupted, or if the member is known to have lost its data.
fn check_may_start(path: &Path, data_dir: &DataDir) -> Result<(), StoreError> {
    let DataDir { log, point, .. } = data_dir;
    if log.is_half_forced(point) {
        return Err(StoreError::Fatal(HALF_FORCED.into()));
    }
    if path.join(ALREADY_STARTED).exists() {
        return Err(StoreError::Fatal(bootstrapped_again(log.owner)));
    }
    Ok(())
}

/// Returns the initial index of a log that has never had an entry.
fn empty_log_start(log: &GroupLog) -> Option<u64> {
    let (cut, cut_term) = log.cut();
    // The log may also be empty after a snapshot, but then it starts at a later term.
    let is_new = log.last_index() == cut && cut_term <= FIRST;
    is_new.then_some(cut)
}
