//! Notices a break in the source's history by the changes of the archive's last revision.

use crate::copy::backup::encryption::Recipients;
use crate::copy::backup::segment::{Cause, Header};
use crate::copy::upstream::SourceError;
use crate::pb::mvccpb::KeyValue;
use crate::store::local::memory_limit_bytes;
use aws_lc_rs::hmac;
use std::time::Duration;
use tokio::time::timeout;

/// How long the source may take to send the archive's last revision again.
const FIRST_EVENT_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the memory for one revision. The backup stores a new base instead of a larger one.
pub(super) fn revision_bytes_max() -> usize {
    memory_limit_bytes() / 4
}

/// Returns why the source cannot continue after the segment `last`, or `None` if it can.
///
/// `repeated` yields the changes that the source now reports for that segment's last revision. If
/// their fingerprint differs from the stored one, the source has another history.
pub(super) async fn find_break(
    last: &Header,
    repeated: impl Future<Output = Result<Vec<KeyValue>, SourceError>>,
    recipients: &Recipients,
) -> Result<Option<Cause>, SourceError> {
    if last.fingerprint.is_none() {
        return Ok(None);
    }

    let repeated = match timeout(FIRST_EVENT_TIMEOUT, repeated).await {
        Ok(changes) => changes?,
        Err(_elapsed) => Vec::new(),
    };
    let source_fingerprint = fingerprint(recipients, &repeated);
    if source_fingerprint.is_none() {
        // An old etcd drops the deletions of the revision at which it compacts.
        return Ok(Some(Cause::Compacted));
    }
    if source_fingerprint != last.fingerprint {
        return Ok(Some(Cause::OtherHistory));
    }
    Ok(None)
}

/// Returns a hash of the changes of the last revision in `changes`.
pub(super) fn fingerprint(recipients: &Recipients, changes: &[KeyValue]) -> Option<String> {
    let mut hash = hmac::Context::with_key(&recipients.fingerprint_key);
    let mut revisions = changes.chunk_by(|a, b| a.mod_revision == b.mod_revision);
    for kv in revisions.next_back()? {
        hash.update(&kv.create_revision.to_be_bytes());
        hash.update(&(kv.key.len() as i64).to_be_bytes());
        hash.update(&(kv.value.len() as i64).to_be_bytes());
        hash.update(&kv.key);
        hash.update(&kv.value);
    }
    Some(hex::encode(hash.sign()))
}
