//! The keys, values and revisions of a simulated cluster's objects.
//!
//! An object is identified by its resource and an index, from which its key is computed. A pod's
//! key also ends in a *generation*, which rises with each replacement. The index thus stays the
//! same when a pod is deleted and another takes its place.

use super::client::list_request;
use super::mix::{NAMESPACE_PODS, Resource, Size, WHOLE_PAGE_KEYS};
use crate::bench::prefill;
use crate::bench::stop::Stop;
use crate::client::Client;
use crate::mvcc::keyspace::successor;
use anyhow::{Context, Result};
use bytes::{BufMut, Bytes};
use futures_util::{StreamExt, stream};
use std::cell::RefCell;
use std::collections::HashMap;
use std::time::{Duration, Instant};

/// A prime above every object count. `index * SCATTER % count` therefore yields each number below
/// `count` exactly once, out of order. For a count of 7, the order is 0, 5, 3, 1, 6, 4, 2.
pub const SCATTER: u64 = 2_654_435_761;

/// The objects that have been written to one cluster.
#[derive(Clone)]
pub struct Objects {
    prefix: String,
    /// The time from which the timestamps in values count.
    epoch: Instant,
    /// The last known mod revisions, by resource and index. Those of events are not kept.
    revisions: RefCell<[Vec<i64>; Resource::COUNT]>,
    /// How often each pod has been replaced, which is part of its name.
    generations: RefCell<HashMap<u64, u32>>,
}

impl Objects {
    /// Creates an empty cluster under `prefix`.
    pub fn new(prefix: String) -> Self {
        Self {
            prefix,
            epoch: Instant::now(),
            revisions: Default::default(),
            generations: Default::default(),
        }
    }

    /// Returns the number of nodes that have been written.
    pub fn nodes(&self) -> u64 {
        self.count(Resource::Node)
    }

    /// Returns the number of objects of a resource that have been written.
    pub(crate) fn count(&self, resource: Resource) -> u64 {
        self.revisions.borrow()[resource as usize].len() as u64
    }

    /// Returns the prefix of all keys of a resource.
    pub fn directory(&self, resource: Resource) -> String {
        format!("{}{}", self.prefix, resource.directory())
    }

    /// Returns the prefix of the keys in one namespace.
    pub fn namespace(&self, resource: Resource, namespace: u64) -> String {
        format!("{}namespace-{namespace:06}/", self.directory(resource))
    }

    /// Returns the key of an object. For an event, it returns a new key about node `index`.
    pub fn key(&self, resource: Resource, index: u64) -> Bytes {
        let name = (index * SCATTER) as u32;
        let namespace = || self.namespace(resource, index / NAMESPACE_PODS);
        let key = match resource {
            Resource::Lease | Resource::Node => {
                format!("{}node-{name:08x}", self.directory(resource))
            }
            Resource::Pod => self.pod_key(index, self.generation(index)),
            Resource::Event => {
                format!(
                    "{}node-{name:08x}.{:016x}",
                    namespace(),
                    rand::random::<u64>()
                )
            }
        };
        key.into()
    }

    fn generation(&self, index: u64) -> u32 {
        self.generations.borrow().get(&index).copied().unwrap_or(0)
    }

    fn pod_key(&self, index: u64, generation: u32) -> String {
        let namespace = self.namespace(Resource::Pod, index / NAMESPACE_PODS);
        let name = (index * SCATTER) as u32;
        format!("{namespace}deployment-{name:08x}-{generation:05}")
    }

    /// Returns the key of the pod that replaces pod `index`.
    pub fn next_pod_key(&self, index: u64) -> Bytes {
        self.pod_key(index, self.generation(index) + 1).into()
    }

    /// Records that pod `index` now has `new_key`, and returns the old key to delete.
    ///
    /// Two requests may replace the same pod at once, and then both put the same new key. Only the
    /// first advances the generation. The second gets `None`, and has nothing to delete.
    pub fn switch_pod_key(&self, index: u64, new_key: &Bytes) -> Option<Bytes> {
        if self.next_pod_key(index) != new_key {
            return None;
        }

        let old_key = self.key(Resource::Pod, index);
        *self.generations.borrow_mut().entry(index).or_default() += 1;
        Some(old_key)
    }

    /// Returns a new value, which begins with the time at which its write was `due`.
    pub fn value(&self, resource: Resource, due: Instant) -> Bytes {
        let sample = resource.pick(&mut rand::rng());
        let mut value = Vec::with_capacity(sample.len());
        value.put_u64(due.duration_since(self.epoch).as_nanos() as u64);
        value.put_slice(&sample[value.len()..]);
        value.into()
    }

    /// Returns the time at which the write of `value` was due.
    pub fn due(&self, value: &[u8]) -> Option<Instant> {
        let nanos = u64::from_be_bytes(*value.first_chunk()?);
        self.epoch.checked_add(Duration::from_nanos(nanos))
    }

    /// Returns the last known mod revision of an object, or 0 for an event.
    pub fn revision(&self, resource: Resource, index: u64) -> i64 {
        let revisions = &self.revisions.borrow()[resource as usize];
        revisions.get(index as usize).copied().unwrap_or(0)
    }

    /// Records the mod revision of an object, unless it is an event.
    pub fn set_revision(&self, resource: Resource, index: u64, revision: i64) {
        if let Some(known) = self.revisions.borrow_mut()[resource as usize].get_mut(index as usize)
        {
            *known = revision;
        }
    }

    /// Adopts the objects of `size` that an earlier run has left, up to the first missing one of each
    /// resource. It calls `advance` with the number of objects that it found for each resource.
    pub(crate) async fn reuse(
        &self,
        client: &Client,
        size: Size,
        advance: impl Fn(u64),
    ) -> Result<()> {
        for resource in Resource::WATCHED {
            let mut stored = self.read_stored_revisions(client, resource).await?;

            let indexes = self.count(resource)..size.objects(resource);
            let revisions = Vec::from_iter(
                indexes.map_while(|index| stored.remove(&self.key(resource, index))),
            );
            advance(revisions.len() as u64);
            self.revisions.borrow_mut()[resource as usize].extend(revisions);
        }
        Ok(())
    }

    /// Reads the mod revision of every key that the server has for `resource`.
    async fn read_stored_revisions(
        &self,
        client: &Client,
        resource: Resource,
    ) -> Result<HashMap<Bytes, i64>> {
        let mut request = list_request(&self.directory(resource), 0, WHOLE_PAGE_KEYS);
        request.keys_only = true;
        let mut kv = client.kv.clone();
        let mut stored = HashMap::new();
        loop {
            let page = kv.range(client.request(request.clone())).await;
            let page = page
                .context("cannot read the keys for --reuse")?
                .into_inner();
            stored.extend(page.kvs.iter().map(|kv| (kv.key.clone(), kv.mod_revision)));
            match page.kvs.last() {
                Some(last) if page.more => request.key = successor(&last.key),
                _ => return Ok(stored),
            }
        }
    }

    /// Writes the objects that a cluster of `size` has beyond those already written. A stop leaves
    /// the cluster incomplete. It calls `advance` with the number of objects in each transaction.
    pub async fn grow(
        &self,
        client: &Client,
        size: Size,
        stop: &Stop,
        advance: impl Fn(u64),
    ) -> Result<()> {
        for resource in Resource::WATCHED {
            let wanted_count = size.objects(resource);
            let txns = (self.count(resource)..wanted_count).step_by(prefill::TXN_PUTS as usize);
            let txns = txns.map(|first| async move {
                let put = |index| {
                    prefill::put(self.key(resource, index), self.value(resource, self.epoch))
                };
                let indexes = first..wanted_count.min(first + prefill::TXN_PUTS);
                prefill::put_all(client, indexes.map(put).collect()).await
            });

            // The results must stay in order, because a revision's position is its object's index.
            let mut txns = stream::iter(txns).buffered(prefill::TXNS_IN_FLIGHT);
            while let Some(written) = txns.next().await {
                if stop.is_set() {
                    break;
                }
                let revisions = written
                    .with_context(|| format!("cannot write the objects of {} nodes", size.nodes))?;
                advance(revisions.len() as u64);
                self.revisions.borrow_mut()[resource as usize].extend(revisions);
            }
        }
        Ok(())
    }
}
