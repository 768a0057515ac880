//! Moves a member's stored peer URLs to TLS, once its peer ports accept nothing else.
//!
//! The members dial the URLs in the membership, which no setting changes. Until those have TLS, the
//! links try each of them with TLS too, so that the cluster has the quorum for this change.

use crate::net::transport::dialer::with_tls;
use crate::server::settings::ClusterConfig;
use crate::store::Consistency;
use crate::store::raft::{Change, Member, Raft};
use std::time::Duration;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Starts to update the member's stored peer URLs, if they lack the TLS that its ports require.
pub(super) fn start_update(config: &ClusterConfig, raft: &Raft) {
    if !config.listens_only_with_tls() {
        return;
    }

    let raft = raft.clone();
    crate::runtime::task::spawn(async move {
        tokio::select! {
            _ = raft.failed() => {}
            () = update(&raft) => {}
        }
    });
}

async fn update(raft: &Raft) {
    while updated_member(raft).is_some() {
        // An operator may have given the member another address while it was down.
        let is_current = raft.view(Consistency::Linearizable).await.is_ok();
        if is_current && let Some(member) = updated_member(raft) {
            let urls = member.peer_urls.join(",");
            match raft.change(Change::Update(member)).await {
                Ok(()) => return tracing::info!(urls, "moved this member's peer URLs to TLS"),
                Err(error) => tracing::warn!(%error, "cannot move the peer URLs to TLS; retrying"),
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// Returns this member with TLS in all its peer URLs, unless it is stored that way.
fn updated_member(raft: &Raft) -> Option<Member> {
    let stored = raft.members().borrow().members.get(&raft.id())?.clone();
    let mut peer_urls = Vec::from_iter(stored.peer_urls.iter().map(|url| with_tls(url)));
    if peer_urls == stored.peer_urls {
        return None;
    }

    // The member may have had one address both with and without TLS.
    peer_urls.sort();
    peer_urls.dedup();
    Some(Member {
        peer_urls,
        ..stored
    })
}
