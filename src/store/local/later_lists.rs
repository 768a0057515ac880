//! Inspects the table lists of a member's directory without changing it, and chooses between them.
//!
//! A table list is a numbered file that names the tables of one version of a tree. The tree's file
//! `current` says which list is in use. A crash leaves at most one later list, the next one. If one
//! state is copied over another, the lists of both remain, because their names differ.

use super::data_dir::DATA;
use super::engine::POINT_KEY;
use super::integrity::{self, files_in_use, intact_tables, renumber_list, use_newest_list};
use super::tree::{Layout, read_watermark};
use bytes::{Buf, Bytes};
use fjall::SeqNo;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;
use std::io;
use std::path::{Path, PathBuf};

/// A table list that is newer than the one in use.
pub(in crate::store) struct LaterList {
    pub(in crate::store) path: PathBuf,
    /// Whether it directly follows the list in use.
    pub(in crate::store) is_next: bool,
}

impl LaterList {
    /// Like [`current_files`], for only the tree of this list.
    pub(in crate::store) fn current_files(&self) -> io::Result<Vec<PathBuf>> {
        files_in_use(self.path.parent().ok_or(io::ErrorKind::NotFound)?)
    }
}

fn trees(directory: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(Layout::of(&directory.join(DATA))?.trees)
}

/// Returns the later lists of all trees of a data directory.
pub(in crate::store) fn find(directory: &Path) -> io::Result<Vec<LaterList>> {
    let mut lists = Vec::new();
    for tree in trees(directory)? {
        for (distance, path) in integrity::later_lists(&tree)? {
            let is_next = distance == 1;
            lists.push(LaterList { path, is_next });
        }
    }
    Ok(lists)
}

/// Returns whether a tree has any list, earlier or later, other than the one that `current` names.
pub(in crate::store) fn has_unused(directory: &Path) -> io::Result<bool> {
    for tree in trees(directory)? {
        if integrity::has_unused_list(&tree)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns each tree's `current`, the list that it names, and the files in that list.
pub(in crate::store) fn current_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for tree in trees(directory)? {
        files.extend(files_in_use(&tree)?);
    }
    Ok(files)
}

/// Returns the index of the last log entry in the main tree's tables, or `None` if they cannot be
/// read.
pub(in crate::store) fn applied_index(directory: &Path) -> Option<u64> {
    let main_tree = trees(directory).ok()?.pop()?;

    let mut records = Vec::new();
    for path in intact_tables(&main_tree).ok()?? {
        let table = super::flushed::open_table(&path).ok()?;
        let record = table.get(POINT_KEY, SeqNo::MAX, Filter::get_hash(POINT_KEY));
        records.extend(record.ok()?);
    }

    // An older record may have a higher index, in the log of a standalone store.
    let newest = records.into_iter().max_by_key(|record| record.key.seqno)?;
    // The position of a cluster with very many members may be in a blob file.
    if newest.key.value_type != lsm_tree::ValueType::Value {
        return None;
    }
    let mut point: &[u8] = newest.value.as_ref();
    point.try_get_u64().ok()
}

/// Returns the index of the last log entry whose flush has begun, if that is recorded.
pub(in crate::store) fn flushing_index(directory: &Path) -> Option<u64> {
    let mut point: Bytes = read_watermark(&directory.join(DATA)).ok()??;
    point.try_get_u64().ok()
}

/// Makes every tree of a data directory use its newest list.
pub(in crate::store) fn adopt(directory: &Path) -> io::Result<()> {
    for tree in trees(directory)? {
        use_newest_list(&tree)?;
    }
    Ok(())
}

/// Makes the list in use the newest of each tree. The engine deletes the others when it opens.
pub(in crate::store) fn supersede(directory: &Path) -> io::Result<()> {
    for tree in trees(directory)? {
        renumber_list(&tree)?;
    }
    Ok(())
}
