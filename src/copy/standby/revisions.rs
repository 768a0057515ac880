//! Copies the source's revisions into the running instance.

use super::context::Standby;
use super::resync::Replacer;
use super::task::Task;
use crate::copy::upstream::feed::Feed;
use crate::copy::upstream::replica::Replica;
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Result;
use crate::mvcc::Instance;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::Lease;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};

/// The number of keys that are read concurrently.
const KEYS_AT_ONCE: usize = 64;

/// A standby's keyspace at one revision.
pub(super) struct Keyspace<'a> {
    pub(super) instance: &'a Instance,
    pub(super) revision: i64,
}

/// Copies revisions, and makes a new copy if the next one is compacted or too large for memory.
pub(super) async fn copy_or_replace(
    standby: &Standby<'_>,
    replacer: &Replacer<'_>,
    source: Upstream<'_>,
) -> Result<!, SourceError> {
    let Err(error) = copy_revisions(standby, source.clone()).await;
    if let SourceError::HistoryGone(_) | SourceError::RevisionTooLarge(_) = error {
        replacer.replace_stuck_copy(source, &error).await?;
    }
    Err(error)
}

/// Applies the source's revisions to the instance as they arrive, until an error occurs.
async fn copy_revisions(standby: &Standby<'_>, mut source: Upstream<'_>) -> Result<!, SourceError> {
    let instance = &standby.instance;
    let revision = instance.newest_state().await?.revision;
    let mut keyspace = Keyspace { instance, revision };
    let mut feed = Feed::open(&mut source, &keyspace).await?;

    let mut target_revision = revision;
    loop {
        let is_idle = !feed
            .step(&mut source, &mut keyspace, target_revision)
            .await?;
        if is_idle {
            // Silence does not show that the source is idle, because a member that has lost its
            // quorum sends no events and no error either. Asking for the revision fails on such a
            // member, and the task then starts again on another one.
            target_revision = source.revision().await?;
        }

        // An earlier error of this task is cleared once it has copied something, or has found that
        // there is nothing to copy.
        let has_copied = keyspace.revision > revision;
        let has_nothing_to_copy = is_idle && target_revision == revision;
        if has_copied || has_nothing_to_copy {
            standby.link.succeeded(Task::Revisions);
        }
    }
}

impl Keyspace<'_> {
    fn range_request(&self, key: Bytes) -> RangeRequest {
        RangeRequest {
            key,
            revision: self.revision,
            serializable: true,
            ..RangeRequest::default()
        }
    }
}

impl Replica for Keyspace<'_> {
    fn revision(&self) -> i64 {
        self.revision
    }

    fn auth(&self) -> AuthState {
        self.instance.state().auth
    }

    async fn versions(&self, keys: &[Bytes]) -> Result<Vec<Option<KeyValue>>> {
        let reads =
            stream::iter(keys).map(|key| self.instance.range(self.range_request(key.clone())));
        let responses = reads.buffered(KEYS_AT_ONCE);
        responses
            .map_ok(|mut response| response.kvs.pop())
            .try_collect()
            .await
    }

    async fn count(&self) -> Result<u64> {
        let all = RangeRequest {
            range_end: "\0".into(),
            count_only: true,
            ..self.range_request("\0".into())
        };
        Ok(self.instance.range(all).await?.count as u64)
    }

    async fn append(&mut self, changes: Vec<KeyValue>) -> Result<()> {
        // The changes arrive as one list in revision order, and each revision becomes one update.
        let mut updates = Vec::new();
        let mut last_revision = self.revision;
        for kv in changes {
            let is_same_revision = kv.mod_revision == last_revision;
            last_revision = kv.mod_revision;
            match updates.last_mut() {
                Some(Update::Revision(changes)) if is_same_revision => changes.push(kv),
                _ => updates.push(Update::Revision(vec![kv])),
            }
        }

        self.instance.update(updates).await?;
        self.revision = last_revision;
        Ok(())
    }

    async fn skip(&mut self, to: i64) -> Result<()> {
        let from = self.revision;
        self.revision = to;
        self.instance.update(vec![Update::Skip { from, to }]).await
    }

    async fn missing_leases(&self, ids: Vec<i64>) -> Result<Vec<i64>> {
        self.instance.missing_leases(ids).await
    }

    async fn add_leases(&mut self, leases: Vec<Lease>) -> Result<()> {
        self.instance.update(lease_updates(leases)).await
    }
}

pub(super) fn lease_updates(leases: Vec<Lease>) -> Vec<Update> {
    let update = |lease: Lease| Update::Lease {
        id: lease.id,
        ttl_seconds: lease.ttl_seconds,
    };
    leases.into_iter().map(update).collect()
}
