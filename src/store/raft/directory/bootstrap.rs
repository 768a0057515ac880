//! Bootstraps a cluster from existing data. Every initial member must be given the same data.

use super::data_dir::DataDir;
use crate::store::StoreError;
use crate::store::local::{BlockCache, Engine, Local, POINT_KEY};
use crate::store::raft::protocol::history::{Generation, HISTORY_KEY, History};
use crate::store::raft::protocol::members::Members;
use crate::store::raft::running::wal::Wal;
use crate::store::raft::{FIRST, GROUP, LOG, Point, Standalone};
use std::path::Path;

/// The initial log index of such a cluster. It is greater than that of an empty cluster, so an
/// initial member whose directory was not restored receives a snapshot instead of joining without
/// the data.
const FIRST_WITH_STATE: u64 = FIRST + 1;

const HAS_MEMBER: &str = "the data directory already belongs to a cluster member";

/// Turns a directory that holds data into the data directory of the initial member `id`. All
/// initial members must have the same data and the same cluster membership. The cluster's ID
/// has been in use up to `term`.
///
/// # Errors
///
/// Fails if the directory already belongs to a member or cannot be read or written.
pub(crate) fn bootstrap_in_term(
    path: &Path,
    id: u64,
    cluster: Members,
    term: u64,
) -> Result<(), StoreError> {
    Standalone::recover(path)?;
    let local = Local::open_replica(path, BlockCache::default())?;
    let engine = local.shared().engine()?;
    check_no_member(&engine)?;
    if path.join(LOG).exists() {
        return Err(StoreError::Fatal(HAS_MEMBER.into()));
    }

    let wal = Wal::open(&path.join(LOG))?;
    let mut point = Point {
        index: FIRST_WITH_STATE,
        term: FIRST,
        ..Point::default()
    };
    point.members.voters = cluster.members.keys().copied().collect();
    let data_dir = DataDir::initialize(&engine, &wal, id, point, cluster)?;
    wal.raise_term(GROUP, &data_dir.hard_state, term)
}

/// Records the generation of the cluster that will be bootstrapped in `path`. Fails if the directory
/// belongs to a member.
pub(crate) fn record_generation(path: &Path, generation: Generation) -> Result<(), StoreError> {
    Standalone::recover(path)?;
    let local = Local::open_replica(path, BlockCache::default())?;
    let engine = local.shared().engine()?;
    check_no_member(&engine)?;

    let record = (HISTORY_KEY.into(), Some(History::new(generation).record()));
    let written = engine.commit([record].into());
    written.map_err(|error| engine.store_error("recording the generation", &error))
}

fn check_no_member(engine: &Engine) -> Result<(), StoreError> {
    let read_error = |error| engine.store_error("checking for existing Raft state", &error);
    match engine.record(POINT_KEY).map_err(read_error)? {
        Some(_) => Err(StoreError::Fatal(HAS_MEMBER.into())),
        None => Ok(()),
    }
}
