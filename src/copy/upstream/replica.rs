//! The keyspaces into which the source's changes can be copied.

use crate::error::Result;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::{Lease, Mirror};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use bytes::Bytes;

/// A copy of the source: the stopped store of a migration, or a running standby.
pub(crate) trait Replica {
    /// Returns the last copied revision, at which the other methods read.
    fn revision(&self) -> i64;
    /// Returns the state of the copied users and roles.
    fn auth(&self) -> AuthState;
    /// Returns the live version of each key.
    async fn versions(&self, keys: &[Bytes]) -> Result<Vec<Option<KeyValue>>>;
    /// Returns the number of live keys.
    async fn count(&self) -> Result<u64>;
    /// Applies all changes of the next revisions. A deletion has the version 0.
    async fn append(&mut self, changes: Vec<KeyValue>) -> Result<()>;
    /// Advances to `revision` without changes.
    async fn skip(&mut self, revision: i64) -> Result<()>;
    /// Returns those `ids` for which the copy has no lease.
    async fn missing_leases(&self, ids: Vec<i64>) -> Result<Vec<i64>>;
    async fn add_leases(&mut self, leases: Vec<Lease>) -> Result<()>;
}

impl Replica for Mirror<'_> {
    fn revision(&self) -> i64 {
        Mirror::revision(self)
    }

    fn auth(&self) -> AuthState {
        Mirror::auth(self)
    }

    async fn versions(&self, keys: &[Bytes]) -> Result<Vec<Option<KeyValue>>> {
        self.live_versions(keys).await
    }

    async fn count(&self) -> Result<u64> {
        self.count_keys().await
    }

    async fn append(&mut self, changes: Vec<KeyValue>) -> Result<()> {
        let event = |kv: KeyValue| Event {
            r#type: match kv.version {
                0 => EventType::Delete.into(),
                _ => EventType::Put.into(),
            },
            kv: Some(kv),
            prev_kv: None,
        };
        self.take(changes.into_iter().map(event).collect()).await
    }

    async fn skip(&mut self, revision: i64) -> Result<()> {
        self.skip_to(revision).await
    }

    async fn missing_leases(&self, mut ids: Vec<i64>) -> Result<Vec<i64>> {
        ids.retain(|id| !self.has_lease(*id));
        Ok(ids)
    }

    async fn add_leases(&mut self, leases: Vec<Lease>) -> Result<()> {
        self.set_leases(&leases).await
    }
}
