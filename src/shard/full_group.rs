//! Deletes keys from a group that is out of space.
//!
//! A write normally stores a marker, by which a retry recognizes that it was already applied. A
//! full group cannot store one, so these deletes compare the key's mod revision instead.
//!
//! Suppose that a delete succeeds, its response is lost, and another client writes the key again.
//! A plain retry would delete that new value too. A retry that expects the old mod revision fails
//! its compare and leaves the value alone.

use super::backend::{Fault, Keyspace, delete, get, get_results, mod_revision_equals};
use super::layout::data_key;
use super::retry::Retry;
use super::router::Router;
use super::{Error, Result};
use crate::pb::etcdserverpb::TxnRequest;
use bytes::Bytes;

/// The version of a key to delete.
#[derive(Default)]
struct Target {
    /// The key's mod revision. It is 0 if the key is missing or has not been read yet.
    revision: i64,
    /// The fence value under which `revision` was read.
    fence_value: Bytes,
    /// Whether an earlier attempt may have deleted the key.
    may_be_gone: bool,
}

impl<K: Keyspace> Router<K> {
    /// Deletes a key on the condition that its mod revision is unchanged, so retrying is safe.
    pub(super) async fn delete_when_full(&self, key: &[u8]) -> Result<()> {
        let mut retry = Retry::new(false);
        let mut target = Target::default();
        let result = self.delete_version(key, &mut retry, &mut target).await;
        match (result, retry.unresponsive) {
            (Err(_), Some((group, reason))) if target.may_be_gone => {
                Err(Error::Unknown { group, reason })
            }
            (result, _) => result,
        }
    }

    /// Makes the attempts. It keeps what they learn in `retry` and `target`, from which the caller
    /// determines whether the outcome of a failed delete is unknown.
    async fn delete_version(
        &self,
        key: &[u8],
        retry: &mut Retry,
        target: &mut Target,
    ) -> Result<()> {
        let storage_key = data_key(key);
        loop {
            let route = self.route(retry, (key, key)).await?;
            // The fence value differs on the first attempt, and after the partition was reassigned.
            if target.fence_value != route.fence_value {
                if target.may_be_gone {
                    // The partition may now be in another group, where the key has an unrelated
                    // revision. A value found there could be the old one or a later write.
                    return Err(Error::Overtaken);
                }
                target.fence_value = route.fence_value.clone();
                target.revision = 0;
            }

            // The first attempt expects revision 0. If the key exists, that compare fails, and the
            // `failure` branch returns the revision for the next attempt.
            let request = TxnRequest {
                compare: vec![
                    route.fence_compare(),
                    mod_revision_equals(&storage_key, target.revision),
                ],
                success: vec![delete(&storage_key, &Bytes::new())],
                failure: vec![get(&route.fence), get(&storage_key)],
            };
            let response = match route.group.attempt(request).await {
                Ok(response) if response.succeeded => return Ok(()),
                Ok(response) => response,
                Err(fault) => {
                    // An attempt that expects revision 0 cannot have deleted anything.
                    let is_outcome_unknown = matches!(fault, Fault::Unsettled(_));
                    if is_outcome_unknown && target.revision > 0 {
                        target.may_be_gone = true;
                    }
                    retry.failed(&route.group.name, fault).await?;
                    continue;
                }
            };

            let mut results = get_results(response);
            let fence = results.next().flatten();
            let data = results.next().flatten();
            if fence.is_none_or(|fence| fence.value != route.fence_value) {
                retry.fenced(route.configuration).await?;
            } else if target.may_be_gone {
                // The version to delete is gone. Either the earlier attempt deleted it, or another
                // write replaced it, which looks the same as if it had followed this delete.
                return Ok(());
            } else {
                target.revision = data.map_or(0, |data| data.mod_revision);
                retry.check()?;
            }
        }
    }
}
