//! Checks a single member whose disk hangs or fails, and which has no peer to serve from.

use super::{RESPONSE_LIMIT, TEST, large_value, put_uncached};
use crate::support::client::get;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::skip;
use crate::support::sync_fault::SyncFault;
use crate::support::wait::{TIMEOUT, eventually};
use futures_util::future::join_all;
use kvtool::pb::etcdserverpb::RangeRequest;
use std::time::Duration;
use tokio::time::{sleep, timeout};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_member_with_a_hung_disk_is_not_ready() {
    let mut cluster = RaftCluster::new(1, &[]);
    cluster.start(0);
    assert!(cluster.server(0).wait_for_log("ready to serve"));
    let (pid, port) = (cluster.server(0).pid(), cluster.server(0).port());
    let Some(_delay) = SyncFault::delay(pid, 60 * RESPONSE_LIMIT).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    let put = put_request("a", "");
    cluster.client(0).await.kv.put(put).await.unwrap_err();
    let unready = async {
        while !get(port, "/readyz").await.contains("the disk") {
            sleep(Duration::from_millis(200)).await;
        }
    };
    timeout(TIMEOUT, unready).await.unwrap();
    assert!(get(port, "/health").await.starts_with("HTTP/1.1 503"));
    assert!(get(port, "/livez").await.starts_with("HTTP/1.1 200"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn probes_respond_if_reads_hang_and_no_peer_can_serve_them() {
    let mut cluster = RaftCluster::new(1, &["--cache-bytes=0"]);
    cluster.start(0);
    assert!(cluster.server(0).wait_for_log("ready to serve"));
    let client = cluster.client(0).await;
    let keys = put_uncached(&client, 64, &large_value()).await;
    let (pid, port) = (cluster.server(0).pid(), cluster.server(0).port());
    let Some(stall) = SyncFault::stall_reads(pid).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    // These reads take all threads, so that those of the probes wait too.
    for key in keys {
        let range = RangeRequest {
            key: key.into(),
            ..Default::default()
        };
        let mut kv = client.kv.clone();
        tokio::spawn(async move { kv.range(range).await });
    }
    let all_respond_with = async |status: &str, text: &str| {
        let probes = ["/livez", "/health?serializable=true"].map(|path| get(port, path));
        let responses = timeout(TIMEOUT, join_all(probes)).await;
        let is_expected = |it: &String| it.starts_with(status) && it.contains(text);
        responses
            .expect("the probes respond")
            .iter()
            .all(is_expected)
    };
    let fail = async || all_respond_with("HTTP/1.1 503", "timed out").await;
    eventually("the probes fail", fail).await;
    drop(stall);
    let pass = async || all_respond_with("HTTP/1.1 200", "").await;
    eventually("the probes pass", pass).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_member_stops_and_acknowledges_nothing_if_a_sync_fails() {
    let mut cluster = RaftCluster::new(1, &[]);
    cluster.start(0);
    assert!(cluster.server(0).wait_for_log("ready to serve"));
    let mut client = cluster.client(0).await;
    let put = put_request("a", "");
    client.kv.put(put.clone()).await.unwrap();
    let Some(_fault) = SyncFault::inject(cluster.server(0).pid(), "error=EIO").await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    client.kv.put(put).await.unwrap_err();
    assert!(!cluster.server(0).wait_exit().success());
}
