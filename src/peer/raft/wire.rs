//! Converts the cluster membership to and from `kvtool.raft.v1` messages.

use crate::pb::kvtool::raft::v1::{self, Description};
use crate::store::raft::{Member, Members};

/// Encodes the membership, together with whether this member's disk is nearly full.
pub fn description(cluster: &Members, is_full: bool) -> Description {
    let member = |member: &Member| v1::Member {
        id: member.id,
        name: member.name.clone(),
        peer_urls: member.peer_urls.clone(),
        is_learner: member.is_learner,
        client_urls: member.client_urls.clone(),
    };
    Description {
        cluster_id: cluster.cluster_id,
        members: cluster.members.values().map(member).collect(),
        is_full,
    }
}

/// Decodes the membership.
pub fn membership(description: Description) -> Members {
    let member = |member: v1::Member| Member {
        id: member.id,
        name: member.name,
        peer_urls: member.peer_urls,
        is_learner: member.is_learner,
        client_urls: member.client_urls,
    };
    let members: Vec<_> = description.members.into_iter().map(member).collect();
    Members::initial(description.cluster_id, &members)
}
