//! Tests of corruption detection: a corrupt member is identified by an alarm, and writes are
//! rejected until it is replaced.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::keyspace::{self, put_request};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::Server;
use crate::support::wait::{POLL_INTERVAL, TIMEOUT};
use axum::Router;
use axum::routing::post;
use kvtool::pb::etcdserverpb::*;
use lsm_tree::{AbstractTree, Config, Guard, KvSeparationOptions, SeqNo, SequenceNumberCounter};
use std::future::pending;
use std::path::Path;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::Code;
use tonic::service::Routes;

const INTACT: &[u8] = b"what was written";
const CORRUPTED: &[u8] = b"what was misread";

/// Corrupts the values of a stopped member by writing directly to its LSM trees. Returns the number
/// of records changed.
fn corrupt(directory: &Path) -> usize {
    let trees = ["data", "data/appended"];
    trees
        .map(|tree| corrupt_tree(&directory.join(tree)))
        .iter()
        .sum()
}

fn corrupt_tree(directory: &Path) -> usize {
    let seqno = SequenceNumberCounter::default();
    // The tree only opens with the configuration that the member uses.
    let config = Config::new(directory, seqno.clone(), seqno.clone())
        .with_kv_separation(Some(KvSeparationOptions::default()));
    let tree = config.open().expect("the member is stopped");
    seqno.fetch_max(tree.get_highest_seqno().map_or(0, |last| last + 1));
    let mut damaged = Vec::new();
    for item in tree.iter(SeqNo::MAX, None) {
        let (key, record) = item.into_inner().expect("it can be read");
        let index = record.windows(INTACT.len()).position(|part| part == INTACT);
        if let Some(index) = index {
            let mut record = record.to_vec();
            record[index..index + CORRUPTED.len()].copy_from_slice(CORRUPTED);
            damaged.push((key, record));
        }
    }
    for (key, record) in &damaged {
        tree.insert(key.clone(), record.as_slice(), seqno.next());
    }
    tree.flush_active_memtable(0).expect("a disk");
    damaged.len()
}

async fn alarms(client: &Client) -> Vec<AlarmMember> {
    let all = AlarmRequest::default();
    let raised = client.maintenance.clone().alarm(all).await;
    raised.expect("alarms").into_inner().alarms
}

async fn raised(client: &Client) -> Vec<AlarmMember> {
    let waited = async {
        loop {
            let raised = alarms(client).await;
            if !raised.is_empty() {
                return raised;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::time::timeout(TIMEOUT, waited)
        .await
        .expect("an alarm")
}

/// Starts three members and writes three keys, then stops and corrupts a follower. Returns the
/// cluster and the follower's index and id.
async fn corrupted_cluster(flags: &[&str]) -> (RaftCluster, usize, u64) {
    let mut cluster = RaftCluster::new(3, flags);
    cluster.start_all();
    let client = cluster.client(0).await;
    for key in ["a", "b", "c"] {
        client
            .kv
            .clone()
            .put(put_request(key, INTACT))
            .await
            .expect("put");
    }
    let leader = cluster.leader(&[0, 1, 2]).await;
    let victim = (leader + 1) % 3;
    let at_victim = cluster.client(victim).await;
    let everything = RangeRequest {
        key: "\0".into(),
        range_end: "\0".into(),
        ..RangeRequest::default()
    };
    let range = at_victim.kv.clone().range(everything).await;
    let id = range
        .expect("all keys")
        .into_inner()
        .header
        .map_or(0, |header| header.member_id);
    assert!(cluster.server(victim).terminate().success());
    // Each key has a current record and a history record.
    assert!(corrupt(cluster.directory(victim)) >= 6);
    (cluster, victim, id)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_names_the_corrupt_member() {
    let (mut cluster, victim, id) = corrupted_cluster(&[]).await;
    let healthy = cluster.endpoint((victim + 1) % 3);
    let check = || {
        let mut command = support::kvtool();
        let output = command.args(["check", "--endpoints", &healthy]).output();
        let output = output.expect("kvtool runs");
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        (output.status.code(), text)
    };
    let (code, text) = check();
    assert_eq!(code, Some(3), "{text}");
    assert!(
        text.contains(&format!("cannot check member {id:x}")),
        "{text}"
    );

    cluster.start(victim);
    // A linearizable read waits until the member has caught up.
    let read = RangeRequest {
        key: "a".into(),
        ..RangeRequest::default()
    };
    cluster
        .client(victim)
        .await
        .kv
        .range(read)
        .await
        .expect("read");
    let (code, text) = check();
    assert_eq!(code, Some(5), "{text}");
    let alone = format!("on {id:x} ({}), but", cluster.endpoint(victim));
    assert!(text.contains(&alone), "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_member_raises_an_alarm_that_blocks_writes() {
    let (mut cluster, victim, id) = corrupted_cluster(&["--corrupt-check-time=500ms"]).await;
    let other = (victim + 1) % 3;
    let client = cluster.client(other).await;
    assert!(alarms(&client).await.is_empty());
    cluster.start(victim);
    let raised = raised(&client).await;
    let expected = AlarmMember {
        member_id: id,
        alarm: AlarmType::Corrupt.into(),
    };
    assert_eq!(raised, [expected]);
    let refused = client
        .kv
        .clone()
        .put(put_request("d", INTACT))
        .await
        .expect_err("refused");
    assert_eq!(refused.code(), Code::DataLoss);
    assert_eq!(refused.message(), "etcdserver: corrupt cluster");
    let port = cluster.server(other).port();
    let health = get(port, "/health").await;
    assert!(health.contains("ALARM CORRUPT"), "{health}");
    let ready = get(port, "/readyz").await;
    assert!(ready.contains("[-]data_corruption failed"), "{ready}");

    // The replacement gets its data from the other members, so the alarm stays cleared.
    cluster.wipe(victim);
    let cleared = AlarmRequest {
        action: alarm_request::AlarmAction::Deactivate.into(),
        member_id: id,
        alarm: AlarmType::Corrupt.into(),
    };
    client
        .maintenance
        .clone()
        .alarm(cleared)
        .await
        .expect("cleared");
    cluster.replace_member(victim).await;
    let command = cluster.joining(victim);
    cluster.start_as(victim, command);
    drop(cluster.client(victim).await);
    client
        .kv
        .clone()
        .put(put_request("d", INTACT))
        .await
        .expect("put");
    assert!(alarms(&client).await.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_member_fails_the_initial_check() {
    let (mut cluster, victim, _) = corrupted_cluster(&["--initial-corrupt-check"]).await;
    // Do not wait for the port, because the member may exit first.
    let port = cluster.server(victim).port();
    let mut server = Server::run(cluster.command(victim), ([127, 0, 0, 1], port).into());
    assert!(!server.wait_exit().success());
    let log = server.log();
    assert!(log.contains("found data inconsistency with peers"), "{log}");
    let client = cluster.client((victim + 1) % 3).await;
    client
        .kv
        .clone()
        .put(put_request("d", INTACT))
        .await
        .expect("put");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_can_stop_during_the_initial_check() {
    let mut cluster = RaftCluster::new(3, &["--initial-corrupt-check"]);
    // The third member is a stub that never responds to hash requests.
    let asked = Arc::new(Semaphore::new(0));
    let counted = asked.clone();
    let hash = move || {
        counted.add_permits(1);
        pending::<()>()
    };
    let routes = Router::new().route("/kvtool.raft.v1.Raft/Hash", post(hash));
    let address = cluster.peer_url(2).trim_start_matches("http://");
    let listener = TcpListener::bind(address).await.expect("a free port");
    let serving = tonic::transport::Server::builder().add_routes(Routes::from(routes));
    tokio::spawn(serving.serve_with_incoming(TcpListenerStream::new(listener)));
    cluster.start(0);
    cluster.start(1);
    let both_wait = tokio::time::timeout(TIMEOUT, asked.acquire_many(2)).await;
    assert!(both_wait.is_ok(), "the members did not request a hash");
    assert!(cluster.server(0).terminate().success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_member_is_detected_after_a_compaction() {
    let flags = [
        "--compact-hash-check-enabled",
        "--compact-hash-check-time=500ms",
    ];
    let (mut cluster, victim, id) = corrupted_cluster(&flags).await;
    cluster.start(victim);
    // Hashes are compared only a few times after a compaction, so all members must be serving
    // first.
    keyspace::revision(&cluster.client(victim).await).await;
    let client = cluster.client((victim + 1) % 3).await;
    let compaction = CompactionRequest {
        revision: 2,
        physical: false,
    };
    client
        .kv
        .clone()
        .compact(compaction)
        .await
        .expect("compacted");
    let raised = raised(&client).await;
    assert_eq!(raised.first().map(|alarm| alarm.member_id), Some(id));
}
