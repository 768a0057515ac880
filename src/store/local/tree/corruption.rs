//! Handles corruption found by compactions. The tables are left unchanged and compaction stops
//! until the next start. Only reads of the corrupt data fail.
//!
//! Blob files need more care. To rewrite a partly stale file, the engine reads all of it and fails
//! at the first corrupt value, even a stale one. So a marker file is written, and a marked tree
//! never rewrites blob files. Each is deleted once it is entirely stale.

use crate::store::local::errors;
use fjall::{AbstractTree, AnyTree, LsmError};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The marker, an empty file in the tree's directory.
const MARKER: &str = "damaged";

/// Whether a read or a compaction has met corrupt data. Clones share the flag.
#[derive(Clone, Default)]
pub(in super::super) struct Suspicion(Arc<AtomicBool>);

impl Suspicion {
    /// Raises the flag if `error` shows that a file is corrupt or that the disk cannot read it.
    /// Returns whether it does.
    pub(in super::super) fn note(&self, error: &fjall::Error) -> bool {
        let is_corrupt = match error {
            fjall::Error::Io(error) | fjall::Error::Storage(LsmError::Io(error)) => {
                errors::is_corruption(error) || error.raw_os_error() == Some(libc::EIO)
            }
            error => matches!(error, fjall::Error::Storage(_)),
        };
        self.0.fetch_or(is_corrupt, Ordering::Relaxed);
        is_corrupt
    }

    pub(in super::super) fn is_raised(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    pub(in super::super) fn clear(&self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

/// Returns whether the tree in `data` is marked, which disables blob file rewriting.
pub(super) fn is_marked(data: &Path) -> io::Result<bool> {
    let has_marker = data.join(MARKER).try_exists()?;
    if has_marker {
        tracing::warn!(
            "a compaction found corrupt data in {}: deleted large values may use disk space \
             until the data directory is rebuilt",
            data.display()
        );
    }
    Ok(has_marker)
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
    // With a cutoff of zero, the compaction cannot have been rewriting a blob file.
    if separation.is_some_and(|separation| separation.age_cutoff > 0.0) {
        // If this fails, the corruption is found again after the next start.
        let _ = File::create(config.path.join(MARKER));
    }
    true
}
