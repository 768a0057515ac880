//! Queues the appends to a key while another one is in progress.
//!
//! An append reads the value, and commits only if that is unchanged. Of many concurrent appends to
//! one key, all but one would fail and start over. So a server sends only one at a time, and commits
//! those that have arrived in the meantime together.

use super::backend::Keyspace;
use super::ordered::{Awaited, Job, QUEUED_MAX, commit_in_order};
use super::request::{DataError, Identity, Outcome, WriteRequest};
use super::router::Router;
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;

/// The waiting appends of each key. A key has an entry only while an append to it is in progress.
#[derive(Clone, Default)]
pub(super) struct AppendQueues(Arc<Mutex<HashMap<Bytes, Vec<Job>>>>);

/// The turn of an append that found no other in progress. Dropping it starts the appends that have
/// arrived since, also if its caller has given up.
struct Turn<K: Keyspace> {
    queues: AppendQueues,
    router: Router<K>,
    key: Bytes,
}

impl AppendQueues {
    /// Commits an append, after the earlier ones to its key.
    pub(super) async fn append<K: Keyspace>(
        &self,
        router: &Router<K>,
        request: WriteRequest,
    ) -> Result<Outcome, DataError> {
        let key = request.batch.pairs.keys().next().cloned();
        let key = key.unwrap_or_default();
        if let Some(awaited) = self.queue_if_busy(router, &key, &request)? {
            return awaited.outcome().await;
        }

        let _turn = Turn {
            queues: self.clone(),
            router: router.clone(),
            key,
        };
        router.apply(request).await
    }

    /// Queues an append if its key is busy. Otherwise the key becomes busy, and the caller has the
    /// [`Turn`].
    fn queue_if_busy<K: Keyspace>(
        &self,
        router: &Router<K>,
        key: &Bytes,
        request: &WriteRequest,
    ) -> Result<Option<Awaited>, DataError> {
        let mut queues = self.0.lock();
        let Some(queue) = queues.get_mut(key) else {
            queues.insert(key.clone(), Vec::new());
            return Ok(None);
        };
        if queue.len() >= QUEUED_MAX {
            return Err(DataError::Overloaded(format!(
                "{QUEUED_MAX} appends to this key are waiting: retry later"
            )));
        }

        let mut request = request.clone();
        if request.identity == Identity::Unrecorded {
            request.identity = Identity::Automatic;
        }
        let (job, awaited) = Job::new(router.begin(request)?);
        queue.push(job);
        Ok(Some(awaited))
    }

    /// Takes the appends that wait for a busy key. If there are none, the key is no longer busy.
    fn take_waiting(&self, key: &Bytes) -> Vec<Job> {
        let mut queues = self.0.lock();
        let waiting = queues.get_mut(key).map(std::mem::take).unwrap_or_default();
        if waiting.is_empty() {
            queues.remove(key);
        }
        waiting
    }
}

impl<K: Keyspace> Drop for Turn<K> {
    fn drop(&mut self) {
        let mut waiting = self.queues.take_waiting(&self.key);
        if waiting.is_empty() {
            return;
        }

        let queues = self.queues.clone();
        let router = self.router.clone();
        let key = self.key.clone();
        crate::runtime::task::spawn(async move {
            while !waiting.is_empty() {
                commit_in_order(&router, waiting).await;
                waiting = queues.take_waiting(&key);
            }
        });
    }
}
