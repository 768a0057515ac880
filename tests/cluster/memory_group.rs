//! Tests Raft groups whose members have `--store memory`.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::skip;
use crate::support::wait::retry;
use kvtool::pb::etcdserverpb::{RangeRequest, RangeResponse};
use std::path::Path;

/// Starts a member with the same flags each time.
fn start(cluster: &mut RaftCluster, number: usize) {
    let mut command = support::kvtool();
    command.args(["serve", "--store=memory", "--name"]);
    command.arg(format!("m{number}"));
    command
        .arg("--listen-client-urls")
        .arg(cluster.endpoint(number));
    command
        .arg("--listen-peer-urls")
        .arg(cluster.peer_url(number));
    command
        .arg("--initial-cluster")
        .arg(cluster.initial_cluster());
    cluster.start_as(number, command);
}

fn wait_until_ready(cluster: &mut RaftCluster, number: usize) {
    let server = cluster.server(number);
    assert!(server.wait_for_log("ready to serve"), "{}", server.log());
}

/// Writes a key, retrying during elections.
async fn put_through(cluster: &RaftCluster, number: usize, key: String) {
    let mut kv = cluster.client(number).await.kv;
    retry(async || kv.put(put_request(&key, "")).await).await;
}

/// Reads the keys that a member has itself.
async fn keys(cluster: &RaftCluster, number: usize) -> RangeResponse {
    let request = RangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    let mut kv = cluster.client(number).await.kv;
    kv.range(request).await.unwrap().into_inner()
}

#[tokio::test]
async fn the_data_outlives_every_process_but_not_a_majority() {
    if !Path::new("/dev/shm").is_dir() {
        return skip("memory_group", "no /dev/shm");
    }
    let mut cluster = RaftCluster::new(3, &[]);
    (0..3).for_each(|number| start(&mut cluster, number));
    (0..3).for_each(|number| wait_until_ready(&mut cluster, number));
    let first = keys(&cluster, 0).await.header.unwrap().cluster_id;
    for number in 0..3 {
        let before = keys(&cluster, number).await.header.unwrap();
        put_through(&cluster, number, format!("k{number} before")).await;
        cluster.kill(number);
        put_through(&cluster, (number + 1) % 3, format!("k{number} after")).await;
        start(&mut cluster, number);
        wait_until_ready(&mut cluster, number);
        let found = keys(&cluster, number).await;
        assert_eq!(found.kvs.len(), 2 * (number + 1));
        let after = found.header.unwrap();
        assert_eq!(after.cluster_id, first);
        assert_ne!(after.member_id, before.member_id);
    }

    // Two restarted members must not outvote the one that has the data, even if it is silent.
    cluster.server(2).signal("STOP");
    for number in 0..2 {
        cluster.kill(number);
        start(&mut cluster, number);
    }
    assert!(cluster.server(0).wait_for_log("the group is lost"));
    cluster.server(2).signal("CONT");
    assert_eq!(keys(&cluster, 2).await.kvs.len(), 6);
    assert_eq!(cluster.server(0).logged("ready to serve"), 0);

    cluster.kill(2);
    start(&mut cluster, 2);
    (0..3).for_each(|number| wait_until_ready(&mut cluster, number));
    let found = keys(&cluster, 0).await;
    assert!(found.kvs.is_empty());
    assert_ne!(found.header.unwrap().cluster_id, first);
    for number in 0..3 {
        assert!(cluster.server(number).terminate().success());
    }
}
