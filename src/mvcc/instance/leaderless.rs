//! Opens an instance on a member that knows no leader. An ordinary open writes, and so needs a quorum.

use super::open::Identity;
use super::{Inner, Instance, Options, start};
use crate::error::{Error, Result};
use crate::mvcc::Resources;
use crate::mvcc::auth::Caller;
use crate::mvcc::cluster::registry::Registration;
use crate::mvcc::keyspace::PeerRecord;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::reader::KeyspaceReader;
use crate::store::{Store, StoreError};
use std::sync::Arc;

impl Instance {
    /// Opens this member's copy of the instance `name`, for its status and for snapshots. The
    /// result has no tasks and counts as closed, so it neither writes nor follows later changes.
    ///
    /// Returns `None` if a leader is known, or if the copy lacks the instance.
    pub(crate) async fn open_leaderless(
        store: &Store,
        name: &str,
        options: Options,
        resources: Resources,
    ) -> Result<Option<Self>> {
        let Some((raft, copy)) = store.member().zip(store.leaderless_copy()) else {
            return Ok(None);
        };
        let Some(prefix) = copy.find_instance(name).await? else {
            return Ok(None);
        };

        let layout = KeyspaceReader::open(copy.clone(), prefix).await?.layout;
        let loaded = start::load(&copy, &layout, &options, resources).await?;

        let identity = Identity {
            cluster_id: raft.cluster_id(),
            member_id: raft.id(),
        };
        let registration = Registration {
            job: Job {
                runs_everywhere: false,
                leadership: raft.leadership(),
                store: store.clone(),
                layout,
                writer: 0,
            },
            member_id: raft.id(),
            record: PeerRecord {
                token: rand::random(),
                written_ms: 0,
                name: options.name.clone(),
                client_urls: Vec::new(),
                peer_urls: Vec::new(),
            },
        };

        let (mut inner, _) = Inner::new(name, options, identity, registration, loaded);
        inner.is_leaderless = true;
        inner.closing.send_replace(true);
        inner.hub.close(Error::NoLeader);

        Ok(Some(Self {
            inner: Arc::new(inner),
            caller: Caller::Server,
            is_counted: false,
            is_for_operators: false,
            remote: None,
        }))
    }

    /// Returns whether the instance comes from [`open_leaderless`](Self::open_leaderless).
    pub(crate) fn is_leaderless(&self) -> bool {
        self.inner.is_leaderless
    }

    /// Returns the error with which such an instance refuses a call. It is not [`Error::NoLeader`],
    /// after which etcd's clients never resume a watch.
    pub(crate) fn leaderless_error(&self) -> Error {
        let management = self.store().member().and_then(|raft| raft.management());
        let problem = management.and_then(|management| management.problem.lock().clone());
        let reason = problem.unwrap_or_else(|| "the member is waiting for a leader".into());
        StoreError::Unavailable(reason).into()
    }
}
