//! `GET /members` on the peer ports. Programs that know only the peer URLs find the client URLs there.

use crate::store::raft::{Member, Raft};
use axum::Router;
use axum::routing::get;
use serde_json::{Value, json};

pub(super) fn routes(raft: &Raft) -> Router {
    let members = raft.members();
    let list = move || {
        let cluster = members.borrow().clone();
        let headers = [
            ("content-type", "application/json".to_owned()),
            ("x-etcd-cluster-id", format!("{:x}", cluster.cluster_id)),
        ];
        let body = Value::from_iter(cluster.members.values().map(describe));
        std::future::ready((headers, format!("{body}\n")))
    };
    Router::new().route("/members", get(list))
}

/// Like etcd, this leaves out the fields that are empty.
fn describe(member: &Member) -> Value {
    let mut fields = json!({"id": member.id, "peerURLs": member.peer_urls});
    if member.is_learner {
        fields["isLearner"] = json!(true);
    }
    if !member.name.is_empty() {
        fields["name"] = json!(member.name);
    }
    if !member.client_urls.is_empty() {
        fields["clientURLs"] = json!(member.client_urls);
    }
    fields
}
