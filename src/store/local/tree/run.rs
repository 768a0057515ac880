//! Writes sorted entries to new tables and blob files, and adds those to a tree.

use super::major_compaction::fits_regular_compaction;
use super::memtable::entry;
use super::split::Placement;
use super::{Tree, blobs, compaction_strategy, target_table_bytes};
use bytes::Bytes;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::{BlobFile, InternalValue, Table};
use std::{fs, mem};

/// Durable files that a tree does not list yet. No two of the tables overlap. The next open of the
/// tree would delete them.
#[derive(Default)]
pub(super) struct NewFiles {
    tables: Vec<Table>,
    blob_files: Vec<BlobFile>,
}

impl NewFiles {
    /// Writes entries, whose keys must ascend, into the directory of `tree`.
    pub(super) fn write(
        tree: &AnyTree,
        entries: impl Iterator<Item = InternalValue>,
    ) -> fjall::Result<Self> {
        let (tables, blob_files) = tree.flush_to_tables(entries.map(Ok))?.unwrap_or_default();
        Ok(Self {
            tables,
            blob_files: blob_files.unwrap_or_default(),
        })
    }

    pub(super) fn append(&mut self, other: Self) {
        self.tables.extend(other.tables);
        self.blob_files.extend(other.blob_files);
    }

    fn overlaps(&self, other: &Self) -> bool {
        other.tables.iter().any(|new| {
            let range = &new.metadata.key_range;
            let mut tables = self.tables.iter();
            tables.any(|table| table.metadata.key_range.overlaps_with_key_range(range))
        })
    }

    /// Durably adds the files to level 0 of `tree`. `oldest_view` is the sequence number of the
    /// oldest open view.
    pub(super) fn register(mut self, tree: &AnyTree, oldest_view: SeqNo) -> fjall::Result<()> {
        if !self.blob_files.is_empty() {
            blobs::sync(&tree.tree_config().path)?;
        }
        if !self.tables.is_empty() {
            let first_key = |table: &Table| table.metadata.key_range.min().clone();
            self.tables.sort_by_key(first_key);
            tree.register_tables(&self.tables, Some(&self.blob_files), None, &[], oldest_view)?;
        }
        Ok(())
    }

    /// Deletes the files. Those that remain after an error are deleted by the next open.
    fn delete(&self) {
        let tables = self.tables.iter().map(|table| table.path.as_path());
        for path in tables.chain(self.blob_files.iter().map(BlobFile::path)) {
            let _ = fs::remove_file(path);
        }
    }
}

/// Files that bypass the memtable, and are added to the tree together. Tables that overlap no others
/// then move to the last level without being rewritten. Dropping a run deletes the files that have
/// not been added.
#[derive(Default)]
pub(in super::super) struct Run {
    main: NewFiles,
    appended: NewFiles,
}

impl Run {
    fn files(&mut self, placement: Placement) -> &mut NewFiles {
        match placement {
            Placement::Appended => &mut self.appended,
            Placement::Main | Placement::Either => &mut self.main,
        }
    }

    /// Writes entries with ascending keys, of which all or none are appended keys. `None` is a
    /// tombstone. They replace those that were written before, but no memtable may have their keys.
    pub(in super::super) fn write(
        &mut self,
        tree: &Tree,
        entries: Vec<(Bytes, Option<Bytes>)>,
    ) -> fjall::Result<()> {
        let Some((first_key, _)) = entries.first() else {
            return Ok(());
        };
        let target = tree.trees().for_key(first_key);
        let placement = if tree.has_old_layout() {
            Placement::Either
        } else {
            Placement::of_key(first_key)
        };

        let seqno = tree.next_seqno();
        let entries = entries.into_iter();
        let new = NewFiles::write(target, entries.map(|(key, value)| entry(key, value, seqno)))?;
        if self.files(placement).overlaps(&new) {
            self.add_to(tree)?;
        }
        self.files(placement).append(new);
        Ok(())
    }

    /// Makes all that was written visible and durable. Blocks while compactions are behind.
    pub(in super::super) fn add_to(&mut self, tree: &Tree) -> fjall::Result<()> {
        for (target, placement) in tree.trees().each_with_placement() {
            let files = mem::take(self.files(placement));
            if files.tables.is_empty() {
                continue;
            }
            tree.wait_for_capacity()?;
            files.register(target, tree.oldest_view())?;
            tree.release_old_versions();

            // The tables must leave level 0 before the next flush adds one that spans them all.
            // Otherwise they would be merged with it.
            if fits_regular_compaction(target) {
                tree.compact(target, compaction_strategy(target_table_bytes(target)))?;
            }
        }
        Ok(())
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        self.main.delete();
        self.appended.delete();
    }
}
