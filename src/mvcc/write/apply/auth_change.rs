//! Applies a change of users, roles or permissions to the overlay.

use crate::error::Result;
use crate::mvcc::auth::{Change, Rules};
use crate::mvcc::overlay::Overlay;

/// Applies an auth change as part of a batch.
///
/// # Errors
///
/// Fails with etcd's error if the change is invalid, or if the rules cannot be read.
pub async fn change(overlay: &mut Overlay, change: &Change) -> Result<()> {
    let previous = overlay.rules().await?;
    let mut rules = Rules::clone(&previous);
    if !rules.change(change)? {
        return Ok(());
    }
    if !matches!(change, Change::Enable(_)) {
        rules.state.revision += 1;
    }
    rules.rebuild_access();
    overlay.set_rules(&previous, rules);
    Ok(())
}
