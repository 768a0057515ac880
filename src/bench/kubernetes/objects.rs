//! The keys, values and revisions of a simulated cluster's objects.

use super::mix::{NAMESPACE_PODS, Resource, Size};
use crate::bench::prefill;
use crate::bench::stop::Stop;
use crate::client::Client;
use anyhow::{Context, Result};
use bytes::{BufMut, Bytes};
use futures_util::{StreamExt, stream};
use rand::RngExt;
use std::cell::RefCell;
use std::time::{Duration, Instant};

/// The size of the text that values are sliced from.
const TEXT_BYTES: usize = 4 << 20;
/// One word in this many is a random identifier, which makes a pod compress to about a third.
const WORDS_PER_IDENTIFIER: u32 = 3;
const WORDS: &str = "metadata namespace labels annotations ownerReferences managedFields \
    creationTimestamp app.kubernetes.io/name pod-template-hash kube-controller-manager containers \
    image imagePullPolicy IfNotPresent resources requests limits memory volumeMounts mountPath \
    serviceAccountName terminationMessagePath tolerations node.kubernetes.io/not-ready conditions \
    lastTransitionTime containerStatuses restartCount readinessProbe FieldsV1 status spec";
/// A prime above every object count, so that multiplying by it permutes the objects.
pub const SCATTER: u64 = 2_654_435_761;

/// The objects that have been written to one cluster.
#[derive(Clone)]
pub struct Objects {
    prefix: String,
    text: Bytes,
    /// The time from which the timestamps in values count.
    epoch: Instant,
    /// The last known mod revisions, by resource and index. Those of events are not kept.
    revisions: RefCell<[Vec<i64>; Resource::COUNT]>,
}

impl Objects {
    /// Creates an empty cluster under `prefix`.
    pub fn new(prefix: String) -> Self {
        let (mut rng, words) = (rand::rng(), Vec::from_iter(WORDS.split(' ')));
        let mut text = String::new();
        while text.len() < TEXT_BYTES {
            match rng.random_ratio(1, WORDS_PER_IDENTIFIER) {
                true => text.push_str(&format!("{:08x}", rng.random::<u32>())),
                false => text.push_str(words[rng.random_range(0..words.len())]),
            }
        }
        Self {
            prefix,
            text: text.into(),
            epoch: Instant::now(),
            revisions: Default::default(),
        }
    }

    /// Returns the number of nodes that have been written.
    pub fn nodes(&self) -> u64 {
        self.count(Resource::Node)
    }

    fn count(&self, resource: Resource) -> u64 {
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
            Resource::Pod => format!("{}deployment-{name:08x}", namespace()),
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

    /// Returns a new value, which begins with the time at which its write was `due`.
    pub fn value(&self, resource: Resource, due: Instant) -> Bytes {
        let mut value = Vec::with_capacity(resource.value_bytes());
        value.put_u64(due.duration_since(self.epoch).as_nanos() as u64);
        let length = resource.value_bytes() - value.len();
        value.put_slice(&self.text[rand::random_range(0..TEXT_BYTES - length)..][..length]);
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

    /// Writes the objects that a cluster of `size` has beyond those already written. A stop leaves
    /// the cluster incomplete. `advance` gets the size of each transaction.
    pub async fn grow(
        &self,
        client: &Client,
        size: Size,
        stop: &Stop,
        advance: impl Fn(u64),
    ) -> Result<()> {
        for resource in Resource::WATCHED {
            let to = size.objects(resource);
            let txns = (self.count(resource)..to).step_by(prefill::TXN_PUTS as usize);
            let txns = txns.map(|first| async move {
                let put = |index| {
                    prefill::put(self.key(resource, index), self.value(resource, self.epoch))
                };
                let indexes = first..to.min(first + prefill::TXN_PUTS);
                prefill::put_all(client, indexes.map(put).collect()).await
            });
            let mut txns = stream::iter(txns).buffered(prefill::TXNS_IN_FLIGHT);
            while let Some(written) = txns.next().await.filter(|_| !stop.is_set()) {
                let revisions = written
                    .with_context(|| format!("cannot write the objects of {} nodes", size.nodes))?;
                advance(revisions.len() as u64);
                self.revisions.borrow_mut()[resource as usize].extend(revisions);
            }
        }
        Ok(())
    }
}
