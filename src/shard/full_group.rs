//! Deletes keys from a group that is out of space.
//!
//! A write normally stores a marker, by which a retry recognizes that it was already applied. A
//! full group cannot store one, so these deletes compare the key's mod revision instead.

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

    async fn delete_version(
        &self,
        key: &[u8],
        retry: &mut Retry,
        target: &mut Target,
    ) -> Result<()> {
        let storage_key = data_key(key);
        loop {
            let route = self.route(retry, (key, key)).await?;
            if target.fence_value != route.fence_value {
                if target.may_be_gone {
                    // The partition has moved, and revisions are not comparable between groups.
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
                    let is_unsettled = matches!(fault, Fault::Unsettled(_));
                    if is_unsettled && target.revision > 0 {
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
                retry.fenced(route.revision).await?;
            } else if target.may_be_gone {
                // The key was deleted, or has been overwritten since.
                return Ok(());
            } else {
                target.revision = data.map_or(0, |data| data.mod_revision);
                retry.check()?;
            }
        }
    }
}
