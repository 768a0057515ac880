//! Reads the `fjall` database in which releases up to 0.8.0 kept a standalone store or a restore.
//!
//! Its data is in one keyspace, which is a tree of `lsm-tree`, and in a journal. Once the journal
//! is flushed, that tree opens like any other.

use super::{Descriptors, require};
use fjall::{AbstractTree, CompressionType, Database, Keyspace, KeyspaceCreateOptions, SeqNo};
use std::path::{Path, PathBuf};

const KEYSPACE: &str = "data";
/// A subdirectory that exists only in a `fjall` database.
const KEYSPACES: &str = "keyspaces";
/// Files that every database has: the engine's version marker, and the `current` files of its meta
/// keyspace and of the data keyspace.
const REQUIRED_FILES: [&str; 3] = ["version", "keyspaces/0/current", "keyspaces/1/current"];

/// Returns whether a directory holds a database with a journal.
pub(in super::super) fn has_journal(data: &Path) -> bool {
    data.join(KEYSPACES).is_dir()
}

/// Writes the journal's commits to a table. Returns the directory of the tree, which then holds all
/// data. The database stays valid.
pub(in super::super) fn flush_journal(data: &Path) -> fjall::Result<PathBuf> {
    for file in REQUIRED_FILES {
        require(&data.join(file))?;
    }

    let (_database, keyspace) = open_journaled(data)?;
    keyspace.tree.flush_active_memtable(SeqNo::MAX)?;
    Ok(keyspace.path().to_owned())
}

/// Opens the database without background threads, so nothing is compacted.
pub(in super::super) fn open_journaled(data: &Path) -> fjall::Result<(Database, Keyspace)> {
    let database = Database::builder(data)
        .max_cached_files(Some(Descriptors::of_process().cached))
        // The engine verifies a journal by encoding it again.
        .journal_compression(CompressionType::None)
        // `worker_threads` does not accept 0.
        .worker_threads_unchecked(0)
        .open()?;
    let keyspace = database.keyspace(KEYSPACE, KeyspaceCreateOptions::default)?;
    Ok((database, keyspace))
}
