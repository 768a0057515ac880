//! Every report on the health of a service says the same.

use super::access::enable_authentication;
use super::nodes::registered;
use super::toolkit::{Service, kvtool, stderr};
use super::{Plane, call};
use crate::support::client::Client;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Program, Server};
use crate::support::wait::eventually;
use kvtool::client::sharded::ShardClient;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, PutRequest, RangeRequest};
use serde_json::{Value, json};

async fn cluster(server: &Server) -> Value {
    serde_json::from_str(&call(server, "GET", "/v1/cluster", "").await.1).unwrap()
}

async fn wait_for_metric(server: &Server, line: &str) {
    eventually(line, async || {
        let page = call(server, "GET", "/metrics", "").await.1;
        page.lines().any(|found| found == line)
    })
    .await;
}

/// Returns the evidence of doctor's findings of this kind.
pub(super) fn evidence(plane: &Plane, kind: &str) -> String {
    evidence_with(plane, kind, &["--no-keys"])
}

fn evidence_with(plane: &Plane, kind: &str, flags: &[&str]) -> String {
    let command = ["doctor", "--interval=100ms", "-o", "json"];
    let output = kvtool(&[&command[..], &["--endpoints", &plane.0], flags].concat());
    let report: Value =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", stderr(&output)));
    let findings = report["findings"].as_array().unwrap().iter();
    findings
        .filter(|finding| finding["kind"] == kind)
        .map(|finding| finding["evidence"].as_str().unwrap())
        .collect()
}

/// Waits until group `a` has the problem of this kind, and asserts that all reports have `text`.
async fn assert_reported(plane: &Plane, gateway: &Server, kind: &str, text: &str) {
    let line = format!(r#"kvtool_shard_group_problem{{group="a",problem="{kind}"}} 1"#);
    wait_for_metric(gateway, &line).await;

    eventually("the same problem in all reports", async || {
        let group = cluster(gateway).await["groups"][0].take();
        let listed = plane.changed(&["list"])["problems"]["a"].to_string();
        let reports = [
            group["error"].to_string(),
            listed,
            evidence(plane, "shard-group"),
        ];
        group["healthy"] == false
            && group["problem"] == kind
            && reports.iter().all(|report| report.contains(text))
    })
    .await;
}

#[tokio::test]
async fn uneven_groups_are_reported_until_they_are_balanced() {
    let service = Service::start(&["a", "b"]).await;
    let plane = &service.plane;
    let client = service.client();
    for number in 10..30 {
        let value = "v".repeat(99_998);
        client.put(number.to_string(), value).await.unwrap();
    }

    let gateway = plane.serve();
    let found = evidence_with(plane, "shard-balance", &[]);
    assert!(found.contains("a has 1.9 MiB, b has 0 B"), "{found}");
    wait_for_metric(&gateway, r#"kvtool_shard_group_bytes{group="a"} 2000000"#).await;
    wait_for_metric(&gateway, r#"kvtool_shard_group_bytes{group="b"} 0"#).await;

    plane.done(&["balance"]);
    assert_eq!(evidence_with(plane, "shard-balance", &[]), "");
    eventually("the end of the outdated sizes", async || {
        let page = call(&gateway, "GET", "/metrics", "").await.1;
        !page.contains("kvtool_shard_group_bytes{")
    })
    .await;
}

#[tokio::test]
async fn full_group_is_reported() {
    let service = Service::start(&["a"]).await;
    let gateway = service.plane.serve();
    assert_eq!(cluster(&gateway).await["groups"][0]["healthy"], true);
    assert_eq!(evidence(&service.plane, "shard-group"), "");

    let node = &service.nodes["a"];
    let mut client = Client::connect(&node.endpoint()).await.unwrap();
    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: 1,
        alarm: AlarmType::Nospace.into(),
    };
    client.maintenance.alarm(alarm).await.unwrap();
    assert_eq!(call(&gateway, "PUT", "/v1/kv/k", "").await.0, 507);
    assert_eq!(cluster(&gateway).await["groups"][0]["healthy"], false);

    assert_reported(&service.plane, &gateway, "full", "out of space").await;
    wait_for_metric(
        node,
        r#"kvtool_shard_group_problem{group="a",problem="full"} 1"#,
    )
    .await;
}

#[tokio::test]
async fn group_without_a_quorum_is_told_from_one_that_is_down() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, directory.path(), &[]);
    let plane = Plane(master.endpoint());
    let mut group = RaftCluster::new(2, &["--shard-group=a", "--shard-master", &plane.0]);
    group.start_all();
    registered(&plane, "a", 2).await;
    let gateway = plane.serve();
    assert_eq!(call(group.server(0), "PUT", "/v1/kv/k", "").await.0, 204);

    group.kill(1);
    let node = &*group.server(0);
    let refusal = eventually("the node's refusal", async || {
        let (status, text) = call(node, "GET", "/v1/kv/k", "").await;
        status == 503 && text.contains("cut off")
    });
    let line = r#"kvtool_shard_group_problem{group="a",problem="no-quorum"} 1"#;
    tokio::join!(refusal, wait_for_metric(&gateway, line));

    group.kill(0);
    assert_reported(&plane, &gateway, "down", "a is unavailable").await;
}

#[tokio::test]
async fn group_with_users_and_no_quorum_serves_stale_reads_and_does_not_count_as_down() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, directory.path(), &[]);
    let plane = Plane(master.endpoint());
    let mut group = RaftCluster::new(2, &["--bcrypt-cost=4"]);
    group.start_all();
    let urls = [0, 1].map(|member| group.server(member).endpoint());
    plane.done(&["join", "a", &urls.join(",")]);
    plane.done(&["put", "k", "v"]);
    enable_authentication(group.server(0)).await;

    let gateway = plane.serve_with("http", &["--user=root:secret"]);
    let client = ShardClient::new([gateway.endpoint()]).unwrap();
    client.get("k").await.unwrap();

    // The gateway has logged in at the first member, and must now connect to the other.
    group.kill(0);
    eventually("the right problem", async || {
        let listed = plane.changed(&["list", "--user=root:secret"]);
        listed["problems"]["a"].to_string().contains("no quorum")
    })
    .await;
    assert_eq!(client.get_stale("k").await.unwrap().unwrap(), "v");
}

#[tokio::test]
async fn stuck_change_is_reported() {
    let mut service = Service::start(&["a", "b"]).await;
    let gateway = service.plane.serve();
    wait_for_metric(&gateway, "kvtool_shard_master_healthy 1").await;
    wait_for_metric(&gateway, "kvtool_shard_change_stuck 0").await;

    // A move begins, and its process dies. Without either group, nobody can finish or cancel it.
    service.kill("a");
    service.kill("b");
    let mut master = Client::connect(&service.plane.0).await.unwrap().kv;
    let read = RangeRequest {
        key: "kvtool/shard/configuration".into(),
        ..RangeRequest::default()
    };
    let stored = master.range(read).await.unwrap().into_inner().kvs.remove(0);
    let mut known: Value = serde_json::from_slice(&stored.value).unwrap();
    let number = known["number"].as_u64().unwrap() + 1;
    known["number"] = number.into();
    known["change"] = json!({"number": number, "task": {"move": {"partition": 1, "to": "b"}}});
    let write = PutRequest {
        key: stored.key,
        value: known.to_string().into(),
        ..PutRequest::default()
    };
    master.put(write).await.unwrap();

    // Each report takes seconds, so they run at once.
    let plane = Plane(service.plane.0.clone());
    let listing = tokio::task::spawn_blocking(move || plane.changed(&["list"]));
    let plane = Plane(service.plane.0.clone());
    let doctor = tokio::task::spawn_blocking(move || evidence(&plane, "shard-change"));
    eventually("a stuck change", async || {
        cluster(&gateway).await["change_stuck"] == true
    })
    .await;
    assert_eq!(listing.await.unwrap()["change_stuck"], true);
    assert!(doctor.await.unwrap().contains("moving partition 1 to b"));
    wait_for_metric(&gateway, "kvtool_shard_change_stuck 1").await;
}
