//! The stores of a server's earlier members, in `replaced`, `replaced-1` and so on.
//!
//! A store is inspected only after it has been moved, and is deleted only if a newer one contains it.
//! The file `HISTORY` in each store holds its history, so that the store need not be opened again.
//! The file is empty if the member had no state.

use crate::store::StoreError;
use crate::store::local::aside;
use crate::store::raft::protocol::history::{History, Relation};
use crate::store::raft::{Facts, Raft, Stopped};
use std::fs;
use std::path::{Path, PathBuf};

const HISTORY: &str = "HISTORY";

/// Moves the store in `path` out of the way.
pub(crate) fn set_aside(path: &Path) -> Result<(), StoreError> {
    aside::begin(path)?;
    finish_moving_out(path)
}

/// Completes the moves that a crash has interrupted, and deletes an unfinished restore.
pub(crate) fn finish(path: &Path) -> Result<(), StoreError> {
    finish_moving_out(path)?;
    aside::move_in(path).map(drop)
}

fn finish_moving_out(path: &Path) -> Result<(), StoreError> {
    let Some(moved) = aside::move_out(path)? else {
        return Ok(());
    };

    if Raft::is_member(&moved)
        && let Ok(Facts { history, .. }) = Stopped::facts(&moved)
    {
        let record = history.as_ref().map(History::record).unwrap_or_default();
        // Without the file, the store counts as one that nothing contains.
        let _ = lsm_tree::file::rewrite_atomic(&moved.join(HISTORY), &record);

        for older in aside::kept(path) {
            if is_contained(&older, &history.clone().unwrap_or_default()) {
                aside::delete(path, &older)?;
            }
        }
    }

    aside::keep(path, &moved)
}

/// Returns whether `history` is known to include every entry of the earlier store in `store`.
fn is_contained(store: &Path, history: &History) -> bool {
    fs::read(store.join(HISTORY)).is_ok_and(|record| {
        let contains = |stored_history| history.compare(&stored_history) == Relation::Contains;
        record.is_empty() || History::from_record(&record).is_some_and(contains)
    })
}

/// Returns the earlier stores that may have entries which `history` lacks.
pub(crate) fn not_contained(path: &Path, history: &History) -> Vec<PathBuf> {
    let mut stores = aside::kept(path);
    stores.retain(|store| !is_contained(store, history));
    stores
}
