//! The Cluster API: listing and changing the members that host the instance.

use super::Instance;
use crate::error::{Error, Result};
use crate::mvcc::cluster::registry;
use crate::mvcc::keyspace::{PeerRecord, clock};
use crate::pb::etcdserverpb::Member;
use crate::store::raft::{self, Change, Raft};
use crate::store::{Consistency, Store};
use std::net::IpAddr;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Pause before retrying to publish this member's attributes.
const PUBLISH_PAUSE: Duration = Duration::from_secs(1);

/// What a server says while another one has its name.
pub(crate) const SHARED_NAME: &str = "another running server has the same name, which makes writes \
    slower and hides one of the two from the member list: give each server its own --name";

/// Publishes this member's name and client URLs to the cluster, retrying until they are applied.
pub(super) async fn publish(store: Store, name: String, client_urls: Vec<String>) {
    let Some(raft) = store.member() else {
        return;
    };

    let attributes = raft::Member {
        id: raft.id(),
        name,
        client_urls,
        ..raft::Member::default()
    };
    let is_published = |members: &raft::Members| {
        let this_member = members.members.get(&attributes.id);
        this_member.is_some_and(|this_member| {
            this_member.name == attributes.name && this_member.client_urls == attributes.client_urls
        })
    };

    while !is_published(&raft.members().borrow()) {
        match raft.change(Change::Publish(attributes.clone())).await {
            Err(raft::NotChanged::Fatal(_)) => return,
            Err(error) => {
                tracing::debug!(%error, "could not publish member attributes; retrying");
                tokio::time::sleep(PUBLISH_PAUSE).await;
                // The change may only be waiting for this member's disk.
                while raft.is_lagging() {
                    tokio::time::sleep(PUBLISH_PAUSE).await;
                }
            }
            Ok(()) => {}
        }
    }
}

fn to_proto(member: raft::Member) -> Member {
    Member {
        id: member.id,
        name: member.name,
        peer_ur_ls: member.peer_urls,
        client_ur_ls: member.client_urls,
        is_learner: member.is_learner,
    }
}

impl Instance {
    /// Lists the Raft members or, without Raft, the servers that have the instance open, ordered by
    /// ID. With `linearizable`, the list reflects every change made before the call.
    ///
    /// # Errors
    ///
    /// Fails if the caller is not authenticated, the rate limit is exceeded or the store cannot be
    /// read.
    pub async fn members(&self, linearizable: bool) -> Result<Vec<Member>> {
        let store = &self.inner.store;
        let member = store.member();
        if linearizable && self.is_leaderless() {
            return Err(self.leaderless_error());
        }

        // The local member list is not rate-limited, because responses to membership changes
        // include it.
        if linearizable || member.is_none() {
            self.check_rate(0)?;
        }
        self.check_known().await?;

        let Some(raft) = member else {
            return self.servers().await;
        };
        let raft::Members { members, .. } = if linearizable {
            raft.members_at(&store.view(Consistency::Linearizable).await?)
                .await?
        } else {
            raft.members().borrow().clone()
        };
        Ok(members.into_values().map(to_proto).collect())
    }

    /// Lists the servers that are registered in the store.
    async fn servers(&self) -> Result<Vec<Member>> {
        let store = &self.inner.store;
        let mut peers = Vec::new();
        if store.is_shared() {
            let view = store.view(Consistency::Linearizable).await?;
            let host = self.inner.resources.host.as_ref();
            let layout = host.map_or(&self.inner.layout, |host| &host.layout);
            peers = registry::all(&view, layout, clock::now_ms()).await?;
        }

        // Always include this server, even if its record is missing.
        let own_id = self.inner.member_id;
        if let Err(index) = peers.binary_search_by_key(&own_id, |(id, _)| *id) {
            peers.insert(index, (own_id, self.inner.registration.record.clone()));
        }

        let to_member = |(id, peer): (u64, PeerRecord)| Member {
            id,
            name: peer.name,
            peer_ur_ls: peer.peer_urls,
            client_ur_ls: peer.client_urls,
            is_learner: false,
        };
        Ok(peers.into_iter().map(to_member).collect())
    }

    /// Returns why this server cannot serve the instance's clients until an operator acts, although
    /// the keyspace itself works.
    pub(crate) fn obstacle(&self) -> Option<String> {
        self.inner.obstacle.lock().clone()
    }

    pub(crate) fn set_obstacle(&self, obstacle: Option<String>) {
        *self.inner.obstacle.lock() = obstacle;
    }

    /// Returns whether another running server has this one's name, and therefore its member ID.
    pub(crate) fn shares_name(&self) -> bool {
        self.inner.shares_name.load(Ordering::Relaxed)
    }

    /// Records whether another running server has this one's name, and logs a change.
    pub(crate) fn set_shares_name(&self, shares_name: bool) {
        let shared_before = self.inner.shares_name.swap(shares_name, Ordering::Relaxed);
        if shares_name && !shared_before {
            tracing::warn!("{SHARED_NAME}");
        } else if shared_before && !shares_name {
            tracing::info!("the other server with this name has stopped");
        }
    }

    /// Returns whether this server is a Raft learner.
    pub fn is_learner(&self) -> bool {
        let progress = self.inner.store.progress();
        progress.is_some_and(|progress| progress.is_learner)
    }

    fn raft(&self) -> Result<&Raft> {
        self.inner.store.member().ok_or(Error::Unsupported(
            "membership changes require a Raft cluster; with this store, a server is a \
             member while it is running",
        ))
    }

    /// Adds a member and returns it.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, the URLs are invalid, the new member could not reach
    /// this one or the cluster rejects the change.
    pub async fn add_member(&self, peer_urls: Vec<String>, is_learner: bool) -> Result<Member> {
        self.check_operator().await?;
        let raft = self.raft()?;
        check_urls(&peer_urls)?;

        let this_member = raft.members().borrow().members.get(&raft.id()).cloned();
        let is_local_only =
            this_member.is_some_and(|this_member| are_local(&this_member.peer_urls));
        // A member on another machine cannot reach one that has only loopback URLs. As a voter, it
        // would still count towards the quorum, and could stop the cluster. A learner does not.
        let is_remote_voter = !is_learner && !are_local(&peer_urls);
        let has_no_peer_urls = self.inner.options.advertised.peer_urls.is_empty();
        if has_no_peer_urls || (is_local_only && is_remote_voter) {
            return Err(Error::OutOfReach);
        }

        let now_seconds = u64::try_from(clock::now_ms() / 1000).unwrap_or_default();
        let added = raft::Member {
            id: raft::member_id(&peer_urls, "", Some(now_seconds)),
            peer_urls,
            is_learner,
            ..raft::Member::default()
        };
        raft.change(Change::Add(added.clone())).await?;
        Ok(to_proto(added))
    }

    /// Removes a Raft member permanently, or the record of a dead server on another shared store.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission or the cluster rejects the change.
    pub async fn remove_member(&self, id: u64) -> Result<()> {
        self.check_operator().await?;
        let inner = &self.inner;
        if inner.store.is_shared() && inner.store.member().is_none() {
            return self.remove_server_record(id).await;
        }
        Ok(self.raft()?.change(Change::Remove(id)).await?)
    }

    /// Removes a dead server from the registry, which is the member list of a shared store without
    /// Raft.
    async fn remove_server_record(&self, id: u64) -> Result<()> {
        let inner = &self.inner;
        // Without the leader's record, no server could forward its writes.
        if id == inner.member_id || inner.leadership.borrow().leader == Some(id) {
            return Err(Error::Unsupported(
                "this server is running or still leads; stop it, and it leaves the member list",
            ));
        }

        // A tenant lists the servers of its host, so the record is removed there.
        let mut job = inner.registration.job.clone();
        if let Some(host) = &inner.resources.host {
            job.layout = host.layout.clone();
        }
        registry::remove(&job, id).await
    }

    /// Changes a member's peer URLs.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, the URLs are invalid or the cluster rejects the
    /// change.
    pub async fn update_member(&self, id: u64, peer_urls: Vec<String>) -> Result<()> {
        self.check_operator().await?;
        let raft = self.raft()?;
        check_urls(&peer_urls)?;
        let member = raft::Member {
            id,
            peer_urls,
            ..raft::Member::default()
        };
        Ok(raft.change(Change::Update(member)).await?)
    }

    /// Promotes a learner to a voting member.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission or the cluster rejects the change.
    pub async fn promote_member(&self, id: u64) -> Result<()> {
        self.check_operator().await?;
        Ok(self.raft()?.change(Change::Promote(id)).await?)
    }

    /// Transfers leadership from this server to another member.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, this server is not the leader, the target is not a
    /// voter or the transfer times out.
    pub async fn move_leader(&self, to: u64) -> Result<()> {
        self.check_operator().await?;
        let raft = self.inner.store.member().ok_or(Error::Unsupported(
            "a transfer of leadership requires a Raft cluster; on FoundationDB, stop the leader, \
             and another server takes over",
        ))?;
        if !self.inner.leadership.borrow().leads() {
            return Err(Error::NotLeader);
        }

        let is_voter = raft
            .members()
            .borrow()
            .members
            .get(&to)
            .is_some_and(|member| !member.is_learner);
        if !is_voter {
            return Err(Error::BadLeaderTransferee);
        }

        let transfer_result = raft.transfer(to).await;
        let has_moved = transfer_result.map_err(Error::Store)?;
        if !has_moved {
            return Err(Error::LeaderTransferTimeout);
        }
        Ok(())
    }
}

/// Rejects peer URLs that etcd rejects: those with an unknown scheme, without a port or with a
/// path.
fn check_urls(urls: &[String]) -> Result<()> {
    let is_peer_url = |url: &String| {
        if url.starts_with("unix:") || url.starts_with("unixs:") {
            return true;
        }
        let Some((host, port)) = host_and_port(url) else {
            return false;
        };
        !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok()
    };
    if urls.is_empty() || !urls.iter().all(is_peer_url) {
        return Err(Error::MemberBadUrls);
    }
    Ok(())
}

/// Returns whether these URLs are reachable only from the same machine.
fn are_local(urls: &[String]) -> bool {
    urls.iter().all(|url| {
        let Some((host, _)) = host_and_port(url) else {
            return true;
        };
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || address.is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
    })
}

/// Returns the host and port of a peer URL, or `None` if it has no port, as with a Unix socket.
fn host_and_port(url: &str) -> Option<(&str, &str)> {
    let (scheme, address) = url.split_once("://")?;
    let is_http = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
    if !is_http {
        return None;
    }
    address.rsplit_once(':')
}
