//! Closes three gaps in the engine's handling of blob files.
//!
//! The engine syncs each file but not their directory, so after a power loss the table list could
//! refer to a file that does not exist. No checksum covers the length of a blob. And the engine
//! cannot be told to rewrite a file.

use super::shutdown::ShutdownSignal;
use crate::store::local::sync_directory;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::compaction::filter::{CompactionFilter, Context, Factory, ItemAccessor, Verdict};
use lsm_tree::file::BLOBS_FOLDER;
use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

thread_local! {
    /// The tree whose blobs the compactions of this thread copy. The engine runs a compaction on
    /// the thread that asks for it, and passes nothing from there to the filter.
    static COPIED: RefCell<Option<AnyTree>> = const { RefCell::new(None) };
}

/// Calls `compact`, whose compactions of `tree` copy every live blob to a new file. The old files
/// are then entirely dead.
pub(super) fn copy_all<T>(tree: &AnyTree, compact: impl FnOnce() -> T) -> T {
    COPIED.set(Some(tree.clone()));
    let result = compact();
    COPIED.set(None);
    result
}

/// Fails if a value that was read from a blob file differs in length from its reference in the
/// table. If the length in the blob file is too high, the engine pads the value with arbitrary bytes.
pub(super) fn check_length(
    tree: &AnyTree,
    seqno: SeqNo,
    key: &[u8],
    value: &[u8],
) -> fjall::Result<()> {
    let separation = tree.tree_config().kv_separation_opts.as_ref();
    let may_be_blob =
        separation.is_some_and(|options| value.len() >= options.separation_threshold as usize);
    if may_be_blob && tree.size_of(key, seqno)? != u32::try_from(value.len()).ok() {
        let cause = "a large value has the wrong length";
        return Err(io::Error::new(ErrorKind::InvalidData, cause).into());
    }
    Ok(())
}

/// Syncs the blob directory of the tree in `data`.
pub(super) fn sync(data: &Path) -> io::Result<()> {
    sync_directory(&data.join(BLOBS_FOLDER))
}

/// Returns the compaction filter of a tree that has blob files. The filter serves as a hook for
/// syncing their directory: the engine calls its `finish` after a compaction has created its files,
/// and before it updates the table list. It also copies the blobs for [`copy_all`].
pub(super) fn filter(data: &Path, shutdown: &ShutdownSignal) -> Option<Arc<dyn Factory>> {
    Some(Arc::new(BlobFilter {
        data: data.to_owned(),
        shutdown: shutdown.clone(),
    }))
}

#[derive(Clone)]
struct BlobFilter {
    data: PathBuf,
    shutdown: ShutdownSignal,
}

impl Factory for BlobFilter {
    fn name(&self) -> &str {
        "blobs"
    }

    fn make_filter(&self, _: &Context) -> Box<dyn CompactionFilter> {
        Box::new(self.clone())
    }
}

impl CompactionFilter for BlobFilter {
    fn filter_item(&mut self, item: ItemAccessor<'_>, _: &Context) -> lsm_tree::Result<Verdict> {
        self.shutdown.check()?;
        if !item.is_indirection() {
            return Ok(Verdict::Keep);
        }
        COPIED.with_borrow(|copied| match copied {
            Some(tree) => copy(tree, &item),
            None => Ok(Verdict::Keep),
        })
    }

    fn finish(self: Box<Self>) {
        // This method cannot return an error, so a failure can only be logged.
        if let Err(error) = sync(&self.data) {
            let path = self.data.display();
            tracing::error!(%error, %path, "cannot sync the directory of large values: check the disk");
        }
    }
}

/// Copies a blob, unless its length differs from that of the key's newest value. It is then an old
/// value, or its length is corrupt, and a copy would hide that from [`check_length`].
fn copy(tree: &AnyTree, item: &ItemAccessor<'_>) -> lsm_tree::Result<Verdict> {
    let value = item.value()?;
    if tree.size_of(item.key(), SeqNo::MAX)? == u32::try_from(value.len()).ok() {
        return Ok(Verdict::ReplaceValue(value));
    }
    Ok(Verdict::Keep)
}
