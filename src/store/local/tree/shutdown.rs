//! The shutdown signal of a tree, which cancels running compactions.

use lsm_tree::compaction::filter::{CompactionFilter, Context, Factory, ItemAccessor, Verdict};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a tree is shutting down. Compactions check it for every item and abort, because a major
/// compaction can take minutes. Clones share the flag.
#[derive(Clone, Default)]
pub(super) struct ShutdownSignal(Arc<AtomicBool>);

impl ShutdownSignal {
    pub(super) fn begin(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(super) fn has_begun(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Fails once the shutdown has begun, which aborts a compaction.
    pub(super) fn check(&self) -> io::Result<()> {
        if self.has_begun() {
            return Err(io::Error::new(
                ErrorKind::Interrupted,
                "the compaction was cancelled",
            ));
        }
        Ok(())
    }

    /// Returns the compaction filter factory to register with the engine.
    pub(super) fn factory(&self) -> Option<Arc<dyn Factory>> {
        Some(Arc::new(self.clone()))
    }
}

impl Factory for ShutdownSignal {
    fn name(&self) -> &str {
        "ending"
    }

    fn make_filter(&self, _: &Context) -> Box<dyn CompactionFilter> {
        Box::new(self.clone())
    }
}

impl CompactionFilter for ShutdownSignal {
    fn filter_item(&mut self, _: ItemAccessor<'_>, _: &Context) -> lsm_tree::Result<Verdict> {
        self.check()?;
        Ok(Verdict::Keep)
    }
}
