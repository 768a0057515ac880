//! Closes two gaps in the engine's handling of blob files.
//!
//! The engine syncs each file but not their directory, so after a power loss the table list could
//! refer to a file that does not exist. And no checksum covers the length of a blob.

use super::shutdown::ShutdownSignal;
use crate::store::local::sync_directory;
use fjall::{AbstractTree, AnyTree, SeqNo};
use lsm_tree::compaction::filter::{CompactionFilter, Context, Factory, ItemAccessor, Verdict};
use lsm_tree::file::BLOBS_FOLDER;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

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
/// and before it updates the table list.
pub(super) fn filter(data: &Path, shutdown: &ShutdownSignal) -> Option<Arc<dyn Factory>> {
    Some(Arc::new(SyncingFilter {
        data: data.to_owned(),
        shutdown: shutdown.clone(),
    }))
}

#[derive(Clone)]
struct SyncingFilter {
    data: PathBuf,
    shutdown: ShutdownSignal,
}

impl Factory for SyncingFilter {
    fn name(&self) -> &str {
        "syncing"
    }

    fn make_filter(&self, _: &Context) -> Box<dyn CompactionFilter> {
        Box::new(self.clone())
    }
}

impl CompactionFilter for SyncingFilter {
    fn filter_item(
        &mut self,
        item: ItemAccessor<'_>,
        context: &Context,
    ) -> lsm_tree::Result<Verdict> {
        self.shutdown.filter_item(item, context)
    }

    fn finish(self: Box<Self>) {
        // This method cannot return an error, so a failure can only be logged.
        if let Err(error) = sync(&self.data) {
            let path = self.data.display();
            tracing::error!(%error, %path, "cannot sync the directory of large values: check the disk");
        }
    }
}
