//! Finds the last commit in the tables of a journaled engine, without opening the engine. The
//! journal must hold every later commit.

use super::engine::COMMIT_KEY;
use fjall::SeqNo;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;
use lsm_tree::{Cache, Checksum, Table};
use std::path::Path;
use std::sync::Arc;

/// The last commit that was flushed.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Flushed {
    pub(super) commit: u64,
    /// The engine skips the batches in the journal up to this sequence number. `None` if there is no
    /// table.
    pub(super) seqno: Option<SeqNo>,
}

impl Flushed {
    /// Reads the tables at `paths`. Returns `None` if one of them is corrupt, which the engine
    /// reports itself.
    pub(super) fn read<'a>(paths: impl Iterator<Item = &'a Path>) -> Option<Self> {
        let mut flushed = Self::default();
        for path in paths {
            let table = open_table(path).ok()?;

            // Every batch writes the commit number, so its newest version has the highest sequence
            // number of all.
            if Some(table.get_highest_seqno()) <= flushed.seqno {
                continue;
            }
            let record = table.get(COMMIT_KEY, SeqNo::MAX, Filter::get_hash(COMMIT_KEY));
            if let Some(record) = record.ok()?
                && Some(record.key.seqno) > flushed.seqno
            {
                flushed = Self {
                    commit: u64::from_be_bytes(record.value.as_ref().try_into().ok()?),
                    seqno: Some(record.key.seqno),
                };
            }
        }
        Some(flushed)
    }
}

/// Opens a table for a few reads, without an engine.
pub(super) fn open_table(path: &Path) -> lsm_tree::Result<Table> {
    let cache = Arc::new(Cache::with_capacity_bytes(0));
    let unused_checksum = Checksum::from_raw(0);
    Table::recover(
        path.into(),
        unused_checksum,
        0,
        0,
        cache,
        None,
        false,
        false,
    )
}
