//! Reads or changes many keys of one group in one transaction, each on a condition of its own.
//!
//! Unlike other writes, these store no marker. If a response is lost, the next attempt finds the
//! keys as the first has left them, and the caller sees that they need no change. That is why a
//! full group accepts such deletes, too.

use super::backend::{Keyspace, delete, get, get_results, mod_revision_equals, put};
use super::layout::data_key;
use super::request::Condition;
use super::retry::Retry;
use super::router::{Route, Router};
use super::write::check_size;
use super::{Error, Result};
use crate::pb::etcdserverpb::{Compare, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::sync::Arc;

/// The number of keys with which a transaction stays within etcd's default of 128 operations. The
/// rest is for the fences of their partitions.
pub(crate) const SWAP_KEYS: usize = 100;

/// A change of one key.
pub(crate) struct Swap {
    pub(crate) key: Bytes,
    pub(crate) condition: Condition,
    /// The new value, or `None` to delete the key.
    pub(crate) value: Option<Bytes>,
}

/// The value of each key of a request, or `None` for a key that is missing.
type Values = Vec<Option<Bytes>>;

/// The keys as one transaction has read them.
struct Observed {
    /// The fences under which they were read. Under others, the keys may be in another group, where
    /// their revisions have no meaning.
    fences: Vec<Compare>,
    kvs: Vec<Option<KeyValue>>,
}

impl Observed {
    fn satisfies(&self, swaps: &[Swap]) -> bool {
        let mut pairs = swaps.iter().zip(&self.kvs);
        pairs.all(|(swap, kv)| swap.condition.holds(kv.as_ref().map(|kv| &kv.value[..])))
    }

    /// Returns the transaction that applies `swaps` if their keys are still in this state.
    fn plan(&self, swaps: &[Swap]) -> TxnRequest {
        let mut txn = TxnRequest {
            compare: self.fences.clone(),
            ..TxnRequest::default()
        };
        for (swap, kv) in swaps.iter().zip(&self.kvs) {
            let key = data_key(&swap.key);
            if swap.condition != Condition::default() {
                let revision = kv.as_ref().map_or(0, |kv| kv.mod_revision);
                txn.compare.push(mod_revision_equals(&key, revision));
            }
            txn.success.push(match &swap.value {
                Some(value) => put(&key, value.clone(), 0),
                None => delete(&key, &Bytes::new()),
            });
        }
        txn
    }

    fn into_values(self) -> Values {
        let kvs = self.kvs.into_iter();
        kvs.map(|kv| kv.map(|kv| kv.value)).collect()
    }
}

fn fences_of<K>(routes: &[Arc<Route<K>>]) -> Vec<Compare> {
    routes.iter().map(|route| route.fence_compare()).collect()
}

impl<K: Keyspace> Router<K> {
    /// Returns the values that `keys` have at one moment. There must be at least one key.
    ///
    /// # Errors
    ///
    /// Fails with [`Error::SeveralPartitions`] if the keys are in more than one group.
    pub(crate) async fn get_all(&self, keys: &[&Bytes]) -> Result<Values> {
        let mut retry = Retry::new(false);
        loop {
            let routes = self.routes_in_one_group(&retry, keys).await?;
            if let Sent::Read(observed) = send(&routes, keys, None, &mut retry).await? {
                return Ok(observed.into_values());
            }
        }
    }

    /// Applies all `swaps` and returns `None`. If the condition of any does not hold, this applies
    /// none, and returns the values of their keys.
    ///
    /// # Errors
    ///
    /// Fails like [`get_all`](Self::get_all). After [`Error::Unavailable`], the swaps may have been
    /// applied.
    pub(crate) async fn swap_all(&self, swaps: &[Swap]) -> Result<Option<Values>> {
        for swap in swaps {
            if let Some(value) = &swap.value {
                check_size(&swap.key, value)?;
            }
        }

        let keys = Vec::from_iter(swaps.iter().map(|swap| &swap.key));
        let mut retry = Retry::new(false);
        let mut last_read: Option<Observed> = None;
        loop {
            let routes = self.routes_in_one_group(&retry, &keys).await?;
            let fences = fences_of(&routes);
            // Until the keys have been read under these fences, the guess is that all are missing.
            let usable = last_read.take().filter(|read| read.fences == fences);
            let assumed = usable.unwrap_or_else(|| Observed {
                fences,
                kvs: vec![None; swaps.len()],
            });

            let write = assumed.satisfies(swaps).then(|| assumed.plan(swaps));
            match send(&routes, &keys, write, &mut retry).await? {
                Sent::Written => return Ok(None),
                Sent::Read(observed) if observed.satisfies(swaps) => last_read = Some(observed),
                Sent::Read(observed) => return Ok(Some(observed.into_values())),
                Sent::Failed => {}
            }
            retry.check()?;
        }
    }

    /// Returns the routes to the partitions of `keys`, or fails unless all lead to one group.
    async fn routes_in_one_group(
        &self,
        retry: &Retry,
        keys: &[&Bytes],
    ) -> Result<Vec<Arc<Route<K>>>> {
        let mut sorted = keys.to_vec();
        sorted.sort_unstable();

        let mut routes: Vec<Arc<Route<K>>> = Vec::new();
        for key in sorted {
            if !routes.last().is_some_and(|route| route.reaches(key)) {
                routes.push(self.route(retry, (&key[..], &key[..])).await?);
            }
        }

        let mut groups = routes.iter().map(|route| &route.group.name);
        let first_group = groups.next();
        if groups.any(|group| Some(group) != first_group) {
            return Err(Error::SeveralPartitions);
        }
        Ok(routes)
    }
}

/// The result of one transaction.
enum Sent {
    Written,
    Read(Observed),
    /// A route was outdated, or the group did not respond. The caller must route again.
    Failed,
}

/// Sends `write` once. If there is none or it does not succeed, the same transaction reads `keys`.
async fn send<K: Keyspace>(
    routes: &[Arc<Route<K>>],
    keys: &[&Bytes],
    write: Option<TxnRequest>,
    retry: &mut Retry,
) -> Result<Sent> {
    let fence_reads = routes.iter().map(|route| get(&route.fence));
    let key_reads = keys.iter().map(|key| get(&data_key(key)));
    let reads = fence_reads.chain(key_reads).collect();
    let is_write = write.is_some();
    let txn = match write {
        Some(write) => TxnRequest {
            failure: reads,
            ..write
        },
        None => TxnRequest {
            success: reads,
            ..TxnRequest::default()
        },
    };

    let group = &routes[0].group;
    let response = match group.attempt(txn).await {
        Ok(response) if is_write && response.succeeded => return Ok(Sent::Written),
        Ok(response) => response,
        Err(fault) => {
            retry.failed(&group.name, fault).await?;
            return Ok(Sent::Failed);
        }
    };

    let mut results = Vec::from_iter(get_results(response));
    let kvs = results.split_off(routes.len());
    for (route, fence) in routes.iter().zip(results) {
        if fence.is_none_or(|fence| fence.value != route.fence_value) {
            retry.fenced(route.configuration).await?;
            return Ok(Sent::Failed);
        }
    }
    Ok(Sent::Read(Observed {
        fences: fences_of(routes),
        kvs,
    }))
}
