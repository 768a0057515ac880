//! Checks the requests of `bench kubernetes` against what the servers have counted and stored.

use super::{bench, count, json, metered, number, text};
use crate::support::client::get;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Etcd, Program, Server};
use serde_json::Value;
use std::time::Instant;

const TEN_PODS: &str = "kubernetes --nodes 2 --pods-per-node 5 --max-error-rate 0";

fn run(flags: &str) -> Value {
    json(&format!("{TEN_PODS} {flags}"))["servers"][0]["steps"][0].take()
}

fn operations(step: &Value, name: &str) -> f64 {
    let mut kinds = step["kinds"].as_array().unwrap().iter();
    number(&kinds.find(|kind| kind["name"] == name).unwrap()["operations"])
}

/// Returns the sum of the series that start with `prefix`.
async fn metric(server: &Server, prefix: &str) -> f64 {
    let page = get(server.port(), "/metrics").await;
    let series = page.lines().filter(|line| line.starts_with(prefix));
    let value = |line: &str| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap();
    series.map(value).sum()
}

async fn calls(server: &Server, method: &str) -> f64 {
    let prefix = format!("grpc_server_started_total{{grpc_method=\"{method}\"");
    metric(server, &prefix).await
}

#[tokio::test]
async fn each_member_has_a_watcher_and_a_share_of_the_writes() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    cluster.leader(&[0, 1, 2]).await;
    let endpoints = [0, 1, 2].map(|it| cluster.endpoint(it)).join(",");
    let pids = [0, 1, 2].map(|it| format!("--pid a={}", cluster.server(it).pid()));
    let flags =
        format!("--only pod-update --rate 20 --duration 500ms --settle 0 --endpoints {endpoints}");
    run(&flags);
    for member in 0..3 {
        assert!(calls(cluster.server(member), "Txn").await >= 3.0);
    }
    let step = run(&format!(
        "{flags} --api-servers 3 --name a {}",
        pids.join(" ")
    ));
    assert_eq!(operations(&step, "pod-update"), 10.0);
    let leader = cluster.leader(&[0, 1, 2]).await;
    for index in 0..3 {
        let member = &step["members"][index];
        let role = if index == leader {
            "leader"
        } else {
            "follower"
        };
        assert_eq!(member["role"], role);
        assert_eq!(member["watch"]["operations"], 10);
    }
    let cpu_ms = 1000.0 * number(&step["process"]["cpu_seconds"]);
    assert!((number(&step["cpu_ms_per_request"]) - cpu_ms / 10.0).abs() < 0.001);
}

/// etcd sends no progress notification in so short a run unless it is asked.
#[test]
fn reads_from_the_cache_request_progress_at_a_limited_rate() {
    let Some(etcd) = Etcd::reference("the benchmark's consistent reads") else {
        return;
    };
    let data = tempfile::tempdir().unwrap();
    let (_server, flags) = metered(&Program::Etcd(etcd), data.path());
    for (version, kinds, waits) in [
        ("1.30", "pod-list", false),
        ("1.31", "pod-list", true),
        ("1.37", "pod-get,node-status", false),
        ("1.38", "pod-get,node-status", true),
    ] {
        let start = Instant::now();
        let step = run(&format!(
            "--kubernetes-version {version} --only {kinds} --rate 400 --duration 250ms {flags}"
        ));
        let requests = number(&step["progress_requests"]);
        assert_eq!(requests > 0.0, waits, "{version}");
        assert!(requests <= 1.0 + 10.0 * start.elapsed().as_secs_f64());
    }
}

#[tokio::test]
async fn only_earlier_versions_receive_previous_values() {
    for (version, copies) in [("1.37", 2.0), ("1.38", 1.0)] {
        let data = tempfile::tempdir().unwrap();
        let (server, flags) = metered(&Program::Kvtool, data.path());
        // Each of these pods is updated once, so no conflict adds to the bytes.
        let report = json(&format!(
            "kubernetes --nodes 5 --kubernetes-version {version} --only pod-update --rate 600 \
             --duration 250ms {flags}"
        ));
        assert_eq!(report["kubernetes_version"], version);
        let put = number(&report["servers"][0]["steps"][0]["storage"]["value_bytes"]);
        let sent = metric(&server, "etcd_network_client_grpc_sent_bytes_total").await;
        assert_eq!((sent / put).round(), copies, "{version}");
    }
}

#[tokio::test]
async fn updates_follow_a_creation_and_conflicts_are_retried() {
    for version in ["1.37", "1.38"] {
        let data = tempfile::tempdir().unwrap();
        let (server, flags) = metered(&Program::Kvtool, data.path());
        let flags =
            format!("--kubernetes-version {version} --duration 250ms --compact-interval 0 {flags}");
        // There are more clients than pods.
        let step = run(&format!("--only pod-update --clients 20 {flags}"));
        let updates = operations(&step, "pod-update");
        assert_eq!(operations(&step, "watch"), updates);
        assert!(calls(&server, "Txn").await >= updates + 10.0);
        // Without a failure branch, each conflict takes a read.
        assert_eq!(calls(&server, "Range").await >= 10.0, version == "1.38");
        let step = run(&format!("--only pod-replace --rate 20 {flags}"));
        let counts = ["pod-replace", "pod-startup", "watch"].map(|it| operations(&step, it));
        assert_eq!(counts, [5.0, 20.0, 25.0]);
        assert_eq!(count(&server, "bench/kubernetes/pods/", 0).await, Some(10));
    }
}

#[tokio::test]
async fn whole_lists_are_paged_or_streamed() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    // Every run also lists keys before it starts, and the first one lists more.
    run(&format!(
        "--kubernetes-version 1.36 --duration 100ms {flags}"
    ));
    let mut streams = Vec::new();
    for version in ["1.36", "1.37"] {
        let before = calls(&server, "RangeStream").await;
        let step = run(&format!(
            "--kubernetes-version {version} --whole-lists 2 --only pod-update --clients 1 {flags}"
        ));
        assert_eq!(operations(&step, "whole-list"), 2.0);
        assert!(operations(&step, "pod-update") > 0.0);
        streams.push(calls(&server, "RangeStream").await - before);
    }
    assert_eq!(streams[1], streams[0] + 2.0);
    let before = calls(&server, "RangeStream").await;
    run(&format!("--list-interval 1ms --duration 1s {flags}"));
    assert!(calls(&server, "RangeStream").await > before + streams[0]);
    let overtaken = bench(&format!(
        "{TEN_PODS} --whole-lists 1000 --only pod-update --clients 1 --compact-interval 1ms {flags}"
    ));
    assert_eq!(overtaken.status.code(), Some(1));
    assert!(text(&overtaken.stderr).contains("raise --compact-interval"));
}

#[tokio::test]
async fn reuse_writes_only_missing_objects_and_knows_their_revisions() {
    let data = tempfile::tempdir().unwrap();
    let (server, flags) = metered(&Program::Kvtool, data.path());
    let flags = format!("--reuse --only pod-update --rate 20 --duration 250ms {flags}");
    run(&flags);
    assert_eq!(count(&server, "", 0).await, Some(15));
    let before = calls(&server, "Txn").await;
    run(&flags);
    assert_eq!(calls(&server, "Txn").await, before + 5.0);
}

#[test]
fn whole_list_with_pods_of_a_larger_run_fails() {
    let data = tempfile::tempdir().unwrap();
    let (_server, flags) = metered(&Program::Kvtool, data.path());
    let flags = format!("--only pod-update --whole-lists 1 {flags}");
    run(&flags);
    let output = bench(&format!("kubernetes --nodes 1 --pods-per-node 5 {flags}"));
    let stderr = text(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("10 pods instead of 5"), "{stderr}");
}
