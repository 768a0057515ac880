//! The end of a tree, which cuts short the merges that are under way.

use lsm_tree::compaction::filter::{CompactionFilter, Context, Factory, ItemAccessor, Verdict};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a tree is to end. Merges look at it with every item, and fail then: one of all tables may take
/// minutes. Clones are of the same tree.
#[derive(Clone, Default)]
pub(super) struct Ending(Arc<AtomicBool>);

impl Ending {
    pub(super) fn begin(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(super) fn has_begun(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// What the engine asks for a filter of the items of a merge.
    pub(super) fn factory(&self) -> Option<Arc<dyn Factory>> {
        Some(Arc::new(self.clone()))
    }
}

impl Factory for Ending {
    fn name(&self) -> &str {
        "ending"
    }

    fn make_filter(&self, _: &Context) -> Box<dyn CompactionFilter> {
        Box::new(self.clone())
    }
}

impl CompactionFilter for Ending {
    fn filter_item(&mut self, _: ItemAccessor<'_>, _: &Context) -> lsm_tree::Result<Verdict> {
        match self.has_begun() {
            true => Err(io::Error::new(ErrorKind::Interrupted, "it was cut short").into()),
            false => Ok(Verdict::Keep),
        }
    }
}
