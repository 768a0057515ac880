//! Fetches keyspace hashes from the other cluster members for the corruption check.

use super::Route;
use crate::mvcc::instance::corruption_check::{self, KvHash};
use crate::net::transport::dialer::Dialer;
use crate::pb::kvtool::raft::v1::HashRequest;
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::store::raft::{Member, Members, Raft};
use futures_util::future::{BoxFuture, join_all};
use std::time::Duration;
use tokio::sync::watch;
use tonic::Request;

/// How long a member may take to hash its entire keyspace.
const HASH_TIMEOUT: Duration = Duration::from_secs(300);

/// A client that requests hashes from the other cluster members.
#[derive(Debug, Clone)]
pub struct PeerHashClient {
    dialer: Dialer,
    id: u64,
    members: watch::Receiver<Members>,
    timeout: Duration,
}

impl PeerHashClient {
    /// Creates a client for the peers of `raft`.
    pub fn of(raft: &Raft, dialer: Dialer) -> Self {
        Self {
            dialer,
            id: raft.id(),
            members: raft.members(),
            timeout: HASH_TIMEOUT,
        }
    }

    /// Returns a copy with a different timeout per member.
    pub fn within(&self, timeout: Duration) -> Self {
        Self {
            timeout,
            ..self.clone()
        }
    }

    async fn ask_one(&self, cluster_id: u64, member: &Member, revision: i64) -> Option<KvHash> {
        let route = Route {
            cluster_id,
            from: self.id,
            to: member.id,
        };

        for url in &member.peer_urls {
            let Ok(channel) = self.dialer.open(url).await else {
                continue;
            };

            let mut request = Request::new(HashRequest { revision });
            route.write(request.metadata_mut());
            request.set_timeout(self.timeout);
            match RaftClient::new(channel).hash(request).await {
                Ok(response) => {
                    let response = response.into_inner();
                    return Some(KvHash {
                        revision,
                        compacted: response.compacted,
                        hash: response.hash,
                    });
                }
                Err(status) => {
                    let member = format!("{:x}", member.id);
                    let reason = status.message();
                    tracing::debug!(member, reason, "skipping member in corruption check");
                }
            }
        }
        None
    }
}

impl corruption_check::PeerHashes for PeerHashClient {
    fn ask(&self, revision: i64) -> BoxFuture<'_, Vec<(u64, Option<KvHash>)>> {
        Box::pin(async move {
            let cluster = self.members.borrow().clone();
            let others = cluster.members.values().filter(|other| other.id != self.id);
            let requests = others.map(|other| async {
                let hash = self.ask_one(cluster.cluster_id, other, revision).await;
                (other.id, hash)
            });
            join_all(requests).await
        })
    }
}
