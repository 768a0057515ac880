//! The table lists that are newer than the ones in use. A crash leaves at most the next list of a
//! tree. Any of them remain when a backup is copied over the directory, because their names differ.

use super::data_dir::DATA;
use super::integrity::{later_lists, use_newest_list};
use super::tree::Layout;
use std::io;
use std::path::{Path, PathBuf};

/// Returns those lists of a data directory, each with its distance from the list in use.
pub(in crate::store) fn find(directory: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut lists = Vec::new();
    for tree in Layout::of(&directory.join(DATA))?.trees {
        lists.extend(later_lists(&tree)?);
    }
    Ok(lists)
}

/// Makes every tree of a data directory use its newest list.
pub(in crate::store) fn adopt(directory: &Path) -> io::Result<()> {
    Layout::of(&directory.join(DATA))?
        .trees
        .iter()
        .try_for_each(|tree| use_newest_list(tree))
}
