//! Commits several appends to one key in one transaction.

use super::{Marker, Pending, Timestamps, check_size, prune_if_due};
use crate::pb::etcdserverpb::TxnRequest;
use crate::pb::mvccpb::KeyValue;
use crate::shard::backend::{Fault, Keyspace, get, get_results, mod_revision_equals, put, when};
use crate::shard::layout::data_key;
use crate::shard::request::Outcome;
use crate::shard::router::{Route, Router};
use bytes::Bytes;

/// Returns the mod revision of a key, which is 0 if it is missing.
fn revision_of(kv: Option<&KeyValue>) -> i64 {
    kv.map_or(0, |kv| kv.mod_revision)
}

impl<K: Keyspace> Router<K> {
    /// Commits [plain appends](Pending::is_plain_append) to one key. It tries again if another
    /// server has changed the key, and returns `None` after any other failure.
    pub(in crate::shard) async fn commit_appends(
        &self,
        writes: &mut [Pending],
    ) -> Option<Vec<Outcome>> {
        let route = self.shared_route(writes).await?;
        let key = data_key(writes[0].batch.bounds().0);

        let mut leases = Vec::new();
        for pending in writes.iter() {
            let mut lease = 0;
            if matches!(pending.marker, Marker::Key { .. }) {
                lease = route.lease.get(&route.group).await.ok()?;
            }
            leases.push(lease);
        }

        // The value is read even if this server has just written it. That leaves a gap in which the
        // retry of another server can succeed, which would otherwise always come too late.
        let read = when(Vec::new(), vec![get(&key)]);
        let response = route.group.attempt(read).await.ok()?;
        let mut current = get_results(response).next().flatten();

        loop {
            writes[0].retry.check().ok()?;
            let (txn, outcomes) = self.plan_appends(&route, writes, &leases, current.as_ref())?;
            let response = match route.group.attempt(txn).await {
                Ok(response) => response,
                Err(Fault::Refused(_)) => return None,
                Err(Fault::Unsettled(reason)) => {
                    for pending in writes.iter_mut() {
                        pending.note_lost_response(&route.group.name, &reason);
                    }
                    return None;
                }
            };

            if response.succeeded {
                for pending in writes.iter() {
                    prune_if_due(&route, pending);
                }
                return Some(outcomes);
            }

            let found = get_results(response).next().flatten();
            if revision_of(found.as_ref()) == revision_of(current.as_ref()) {
                return None;
            }
            current = found;
        }
    }

    /// Builds the transaction that appends to the `current` version of the key, and returns the
    /// outcomes if it succeeds. Returns `None` if the value would be too large.
    fn plan_appends(
        &self,
        route: &Route<K>,
        writes: &[Pending],
        leases: &[i64],
        current: Option<&KeyValue>,
    ) -> Option<(TxnRequest, Vec<Outcome>)> {
        let user_key = writes[0].batch.bounds().0;
        let key = data_key(user_key);
        let is_unchanged = mod_revision_equals(&key, revision_of(current));
        let mut txn = when(vec![route.fence_compare(), is_unchanged], Vec::new());
        txn.failure.push(get(&key));

        let mut value = current.map(|kv| kv.value.to_vec()).unwrap_or_default();
        let mut timestamps = Timestamps::default();
        let mut outcomes = Vec::new();
        let mut lengths = Vec::new();
        for (pending, lease) in writes.iter().zip(leases) {
            let timestamp = timestamps.issue(self.clock(), pending);
            let suffix = pending.batch.pairs.values().next()?;
            value.extend_from_slice(&pending.value_to_store(suffix, None, timestamp));
            pending.plan_marker(&mut txn, timestamp, *lease);
            lengths.push(value.len());
            outcomes.push(Outcome {
                timestamp,
                ..Outcome::default()
            });
        }
        check_size(user_key, &value).ok()?;

        // Each append reports the value as it was right after that append.
        let value = Bytes::from(value);
        for (outcome, length) in outcomes.iter_mut().zip(lengths) {
            outcome.value = Some(value.slice(..length));
        }
        txn.success.push(put(&key, value, 0));
        timestamps.plan(&mut txn, route.partition);
        Some((txn, outcomes))
    }
}
