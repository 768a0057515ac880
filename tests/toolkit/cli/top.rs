//! Tests of the samples that `kvtool top` prints.

use super::{Keyspace, command, failed, programs, succeeded};
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::relay::Relay;
use crate::support::server::{Program, free_port};
use serde_json::Value;
use std::time::Duration;
use tokio::task::JoinHandle;

/// Writes `key` until the task is aborted.
pub(super) fn keep_writing(keyspace: &Keyspace, key: &'static str) -> JoinHandle<()> {
    let mut kv = keyspace.client.kv.clone();
    tokio::spawn(async move {
        loop {
            let put = put_request(key, "");
            kv.put(put).await.unwrap();
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn top_reports_requests_and_prefixes_but_not_its_own_polling() {
    for program in programs("top") {
        let keyspace = Keyspace::new(&program).await;
        let writing = keep_writing(&keyspace, "/a/\x1b[2J/c/d");
        let sample = keyspace.json(&["top", "-o", "json"]);
        let text = keyspace.run(&["top", "--prefix=/a/", "--depth=2"]);
        writing.abort();
        let member = &sample["members"][0];
        assert!(member["role"] == "leader" && member["lag"] == 0, "{sample}");
        assert_eq!(member["watchers"], 1, "{sample}");
        assert!(member["quota_bytes"].as_u64() > member["db_size_bytes"].as_u64());
        let [puts] = &sample["requests"].as_array().unwrap()[..] else {
            panic!("{sample}");
        };
        assert_eq!(puts["method"], "Put");
        assert!(puts["per_second"].as_f64() > Some(0.0), "{sample}");
        assert_eq!(puts["errors_per_second"], 0.0);
        if matches!(&program, Program::Etcd(etcd) if etcd.version < (3, 7)) {
            crate::support::skip("etcd's latencies in top", "this etcd is older than 3.7");
        } else {
            assert!(puts["p50_ms"].as_f64() > Some(0.0), "{sample}");
        }
        assert_eq!(sample["prefixes"][0]["prefix"], "/a/\x1b[2J/");
        assert!(
            text.contains(r"/a/\u{1b}[2J/c/") && !text.contains('\x1b'),
            "{text}"
        );
    }
}

/// Opening the watch takes several calls, which on a slow network outlast the first poll.
#[tokio::test(flavor = "multi_thread")]
async fn top_does_not_count_the_calls_that_open_its_watch() {
    for program in programs("top on a slow network") {
        let keyspace = Keyspace::new(&program).await;
        let relay = Relay::to(keyspace.server.port()).await;
        relay.delay.send_replace(Some(Duration::from_millis(30)));
        let mut top = command("kvtool", &["top", "--interval=300ms", "--output=json"]);
        top.args(["--endpoints", &relay.endpoint()]);
        top.args(["--metrics-urls", &keyspace.server.endpoint()]);
        let sample: Value = serde_json::from_slice(&top.output().unwrap().stdout).unwrap();
        assert_eq!(sample["requests"], serde_json::json!([]), "{sample}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn top_shows_what_it_cannot_reach() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let down = format!("http://127.0.0.1:{}", free_port());
    let top = ["top", "--interval=100ms", "--no-watch", "--output=json"];
    let both = format!("--endpoints={},{down}", keyspace.server.endpoint());
    let (code, out, _) = failed(command("kvtool", &[&top[..], &[both.as_str()]].concat()));
    let sample: Value = serde_json::from_str(&out).unwrap();
    assert_eq!(code, 3);
    assert_eq!(sample["members"][0]["watchers"], 0, "{sample}");
    assert_eq!(sample["members"][1]["role"], "unreachable");

    let sample = keyspace.json(&[&top[..], &["--metrics-urls", &down]].concat());
    assert_eq!(sample["members"][0]["role"], "leader");
    assert!(
        sample["problems"][0]
            .as_str()
            .unwrap()
            .contains("--metrics-urls")
    );
    assert_eq!(keyspace.fail(&["top", "--interval=0"]).0, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn top_finds_the_other_members() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let endpoints = format!("--endpoints={}", cluster.endpoint(0));
    let members = |more: &[&str]| {
        let top = ["top", "--interval=100ms", "--output=json", &endpoints];
        let sample = succeeded(command("kvtool", &[&top[..], more].concat()));
        let sample: Value = serde_json::from_str(&sample).unwrap();
        sample["members"].as_array().unwrap().clone()
    };
    // The members publish their client URLs soon after they have started.
    let has_all = (0..50).any(|_| members(&[]).len() == 3);
    assert!(has_all && members(&["--no-discovery"]).len() == 1);
    // Only an endpoint that was given decides the exit code.
    cluster.kill(2);
    let down = members(&[])
        .into_iter()
        .find(|it| it["role"] == "unreachable");
    assert_eq!(down.unwrap()["endpoint"], cluster.endpoint(2));
}
