//! Handles corruption found by compactions. The tables are left unchanged and compaction stops
//! until the next start. Only reads of the corrupt data fail.
//!
//! Blob files need more care. To rewrite a partly stale file, the engine reads all of it and fails
//! at the first corrupt value, even a stale one. So a marker file is written, and a marked tree
//! never rewrites blob files. Each is deleted once it is entirely stale.

use fjall::{AbstractTree, AnyTree, LsmError};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The marker, an empty file in the tree's directory.
const MARKER: &str = "damaged";

/// Returns whether the tree in `data` is marked, which disables blob file rewriting.
pub(super) fn is_marked(data: &Path) -> io::Result<bool> {
    let is_noted = data.join(MARKER).try_exists()?;
    if is_noted {
        tracing::warn!(
            "a compaction found corrupt data in {}: deleted large values may use disk space \
             until the data directory is rebuilt",
            data.display()
        );
    }
    Ok(is_noted)
}

/// Returns whether a compaction error may indicate corrupt or truncated files. If so, and a blob
/// file may be affected, marks the tree.
pub(super) fn mark_if_corrupt(tree: &AnyTree, error: &LsmError) -> bool {
    if let LsmError::Io(error) = error
        && error.kind() != ErrorKind::UnexpectedEof
    {
        return false;
    }
    let config = tree.tree_config();
    let separation = config.kv_separation_opts.as_ref();
    if separation.is_some_and(|separation| separation.age_cutoff > 0.0) {
        // If this fails, the corruption is found again after the next start.
        let _ = File::create(config.path.join(MARKER));
    }
    true
}
