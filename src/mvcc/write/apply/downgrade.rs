//! Records whether a downgrade is in progress, and its target version.
//!
//! The keyspace format does not depend on the etcd version, so a downgrade converts nothing. The
//! target is only stored and reported to clients as the cluster version.

use crate::error::{Error, Result};
use crate::mvcc::overlay::Overlay;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use crate::pb::etcdserverpb::{DowngradeInfo, DowngradeRequest};
use bytes::Bytes;

/// The metadata record with the target version. It is empty or absent if no downgrade is in
/// progress.
pub const META: &str = "downgrade";

/// Decodes the downgrade record.
pub fn decode(record: Option<Bytes>) -> Result<DowngradeInfo> {
    let target_version = String::from_utf8(record.unwrap_or_default().to_vec());
    let target_version = target_version.map_err(|_| Error::CorruptRecord {
        subspace: 'm',
        detail: "the downgrade target version is not valid UTF-8",
    })?;
    Ok(DowngradeInfo {
        enabled: !target_version.is_empty(),
        target_version,
    })
}

/// Validates, enables or cancels a downgrade. The caller has already checked the target version.
pub async fn change(overlay: &mut Overlay, request: &DowngradeRequest) -> Result<()> {
    let in_progress = decode(overlay.meta(META).await?)?.enabled;
    match request.action() {
        DowngradeAction::Validate | DowngradeAction::Enable if in_progress => {
            return Err(Error::DowngradeInProcess);
        }
        DowngradeAction::Validate => {}
        DowngradeAction::Enable => overlay.set_meta(META, request.version.clone().into()),
        // etcd reports success even if there is nothing to cancel.
        DowngradeAction::Cancel if !in_progress => {}
        DowngradeAction::Cancel => overlay.set_meta(META, Bytes::new()),
    }
    Ok(())
}
