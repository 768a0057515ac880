//! Reads one version of a tree's tables without the engine's lock.
//!
//! The engine holds that lock while it syncs a new table list and deletes old files. Every read
//! would otherwise wait for the disk at the end of each flush and compaction.

use super::split::Range;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::InternalValue;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;

type Found = lsm_tree::Result<Option<InternalValue>>;
type Items = Box<dyn DoubleEndedIterator<Item = lsm_tree::Result<InternalValue>>>;
// The engine does not export the types of its versions, so closures hold them.
type Get = Box<dyn Fn(&[u8], SeqNo) -> Found + Send + Sync>;
type Scan = Box<dyn Fn(Range<'_>, SeqNo) -> Items + Send + Sync>;
type Overlaps = Box<dyn Fn(Range<'_>) -> bool + Send + Sync>;

/// The tables that a tree had at one time. The engine's own memtables must be empty.
pub(super) struct PinnedTables {
    /// Returns the newest entry of a key below a sequence number, unless that is a tombstone.
    pub(super) get: Get,
    /// Returns the entries in a range that are visible at a sequence number.
    pub(super) range: Scan,
    /// Returns whether any table may have a key in a range.
    pub(super) overlaps: Overlaps,
}

impl PinnedTables {
    pub(super) fn of(tree: &AnyTree) -> Self {
        let tables = tree.current_version();
        let version = tree.get_version_history_lock().latest_version();
        let tables_for_overlaps = tables.clone();
        Self {
            overlaps: Box::new(move |range| {
                let mut runs = tables_for_overlaps
                    .iter_levels()
                    .flat_map(|level| level.iter());
                runs.any(|run| run.range_overlap_indexes::<&[u8], _>(&range).is_some())
            }),
            get: Box::new(move |key, seqno| {
                let hash = Filter::get_hash(key);
                let runs = tables.iter_levels().flat_map(|level| level.iter());
                let newest = runs
                    .filter_map(|run| run.get_for_key(key)?.get(key, seqno, hash).transpose())
                    .next();
                Ok(newest.transpose()?.filter(|entry| !entry.is_tombstone()))
            }),
            range: Box::new(move |(start, end), seqno| {
                let range = (start.map(<[u8]>::to_vec), end.map(<[u8]>::to_vec));
                let version = version.clone();
                Box::new(lsm_tree::Tree::create_internal_range::<Vec<u8>, _>(
                    version, &range, seqno, None,
                ))
            }),
        }
    }
}
