//! Applies a compaction request. A background job deletes the compacted history later.

use crate::error::{Error, Result};
use crate::mvcc::overlay::Overlay;

/// Sets the compacted revision and returns the latest revision.
pub fn begin(overlay: &mut Overlay, revision: i64) -> Result<i64> {
    if revision <= overlay.state.compacted {
        return Err(Error::Compacted);
    }
    if revision > overlay.state.revision {
        return Err(Error::FutureRevision);
    }
    overlay.state.compacted = revision;
    Ok(overlay.state.revision)
}
