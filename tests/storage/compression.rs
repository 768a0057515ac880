//! Turns compression on in a running cluster, and checks what clients and new members get.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::keyspace::{everything, put_request};
use crate::support::raft_cluster::RaftCluster;
use serde_json::Value;

/// Runs `kvtool`, checks its exit code, and returns its output followed by its errors.
#[track_caller]
pub fn kvtool(endpoint: &str, arguments: &[&str], code: i32) -> String {
    let mut command = support::kvtool();
    command.args(arguments).env("KVTOOL_ENDPOINTS", endpoint);
    let output = command
        .env("KVTOOL_COMMAND_TIMEOUT", "60s")
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {text}");
    text
}

/// Returns whether the output of `status -o json` has compression enabled, and how many times
/// smaller it makes the last values.
pub fn compression(status: &str) -> (bool, u64) {
    let found = &serde_json::from_str::<Value>(status).unwrap()[0]["compression"];
    let bytes = |field: &str| found[field].as_u64().unwrap().max(1);
    let ratio = bytes("value_bytes") / bytes("stored_bytes");
    (found["enabled"] == true, ratio)
}

/// Writes pods under `prefix`, and returns what `status` reports afterwards.
pub fn write_pods(endpoint: &str, prefix: &str) -> (bool, u64) {
    let bench = [
        "bench",
        "put",
        "--pods",
        "--total=100",
        "--clients=4",
        "--prefix",
        prefix,
    ];
    kvtool(endpoint, &bench, 0);
    compression(&kvtool(endpoint, &["status", "-ojson"], 0))
}

#[tokio::test]
async fn cluster_compresses_after_a_restart_and_a_new_member_copies_both_forms() {
    let mut cluster = RaftCluster::new(3, &["--cluster-size=3"]);
    for number in 0..3 {
        let mut command = cluster.command(number);
        command.arg("--compress-values=false");
        cluster.start_as(number, command);
    }
    for number in 0..3 {
        assert!(cluster.server(number).wait_for_log("ready to serve"));
    }
    assert_eq!(write_pods(&cluster.endpoint(0), "before/"), (true, 1));

    for number in 0..3 {
        assert!(cluster.server(number).terminate().success());
        cluster.start(number);
        assert!(cluster.server(number).wait_for_log("ready to serve"));
    }
    let follower = (cluster.leader(&[0, 1, 2]).await + 1) % 3;
    let endpoint = &cluster.endpoint(follower);
    let enabled = kvtool(endpoint, &["enable-compression", "-ojson"], 0);
    assert!(enabled.contains("\"already-enabled\""), "{enabled}");
    assert_eq!(write_pods(endpoint, "after/"), (true, 6));
    assert!(kvtool(endpoint, &["status"], 0).contains("compression saves 8"));

    let mut client = cluster.client(follower).await;
    let put = put_request("last", "");
    let header = client.kv.put(put).await.unwrap().into_inner().header;
    let revision = header.unwrap().revision;
    let expected = everything(&client, revision).await;
    cluster.wipe(follower);
    cluster.start(follower);
    assert!(cluster.server(follower).wait_for_log("ready to serve"));
    assert!(everything(&cluster.client(follower).await, revision).await == expected);
}
