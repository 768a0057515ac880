//! The lists of members that supervisors pass and read.

use super::*;
use crate::support::client::get;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_joins_beside_unnamed_ones_and_restarts_with_a_bare_name() {
    let site = Site::new(4);
    let peer = |member: usize| &site.urls[member].1;
    let listing = |member, state: &str, list: &str| {
        let mut command = site.command(member);
        command.args([
            "--max-learners=3",
            "--initial-cluster-state",
            state,
            "--initial-cluster",
            list,
        ]);
        command
    };
    assert!(refusal(listing(0, "new", "m0")).contains("expected a list"));
    let first = Server::start(listing(0, "new", &format!("m0={}", peer(0))));
    for member in 1..4 {
        let add = MemberAddRequest {
            peer_ur_ls: vec![peer(member).clone()],
            is_learner: true,
        };
        retry(async || site.client(0).await.cluster.member_add(add.clone()).await).await;
    }
    let list = format!("={},m0={},={},m3={}", peer(1), peer(0), peer(2), peer(3));
    let _last = Server::start(listing(3, "existing", &list));

    drop(first);
    for mistyped in [
        &format!("m0={},m3", peer(0)),
        &format!("={},m3={}", peer(0), peer(3)),
        "m0=127.0.0.1,m3=127.0.0.1",
        "$(ETCD_INITIAL_CLUSTER)",
    ] {
        let said = refusal(listing(0, "existing", mistyped));
        assert!(said.contains("initial-cluster"), "{said}");
    }
    let _first = Server::start(listing(0, "existing", "m0"));
    let response = get(
        peer(0).rsplit(':').next().unwrap().parse().unwrap(),
        "/members",
    )
    .await;
    let members: Vec<Value> = serde_json::from_str(response.lines().last().unwrap()).unwrap();
    assert_eq!(members.len(), 4);
    assert!(
        members
            .iter()
            .any(|member| member["clientURLs"] == json!([site.urls[0].0]))
    );
}
