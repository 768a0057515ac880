//! Bootstraps a cluster from existing data. Every initial member must be given the same data.

use super::data_dir::DataDir;
use super::members::Members;
use super::wal::Wal;
use super::{FIRST, LOG, Point};
use crate::store::StoreError;
use crate::store::local::{BlockCache, Local, POINT_KEY};
use std::path::Path;

/// The initial log index of such a cluster. It is greater than that of an empty cluster, so an
/// initial member whose directory was not restored receives a snapshot instead of joining without
/// the data.
const FIRST_WITH_STATE: u64 = FIRST + 1;

/// Turns a directory that holds data into the data directory of the initial member `id`. All
/// initial members must have the same data and the same cluster membership.
///
/// # Errors
///
/// Fails if the directory already belongs to a member or cannot be read or written.
pub fn bootstrap_with_state(path: &Path, id: u64, cluster: Members) -> Result<(), StoreError> {
    let local = Local::open_replica(path, BlockCache::default())?;
    let engine = local.shared().engine().map_err(StoreError::Fatal)?;
    let fault = |error| engine.store_error("checking for existing Raft state", &error);
    if engine.record(POINT_KEY).map_err(fault)?.is_some() || path.join(LOG).exists() {
        let message = "the data directory already belongs to a cluster member";
        return Err(StoreError::Fatal(message.into()));
    }
    let wal = Wal::open(&path.join(LOG))?;
    let mut point = Point {
        index: FIRST_WITH_STATE,
        term: FIRST,
        ..Point::default()
    };
    point.members.voters = cluster.members.keys().copied().collect();
    DataDir::initialize(&engine, &wal, id, point, cluster)?;
    Ok(())
}
