//! Tests the backend quota and its alarm against a real etcd, if one is installed, and on
//! FoundationDB, where usage is estimated.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::request_op::Request as Op;
use kvtool::pb::etcdserverpb::*;
use std::path::Path;
use tonic::{Response, Status};

const QUOTA: &str = "--quota-backend-bytes=262144";
/// Size of one value. Several fit in the quota.
const VALUE_BYTES: usize = 4096;
/// More writes than fit in the quota on any backend.
const WRITES_MAX: usize = 200;
const REFUSED: &str = "ResourceExhausted etcdserver: mvcc: database space exceeded";

fn put(key: &'static str, bytes: usize) -> PutRequest {
    // Use random bytes, because a backend may compress values.
    let mut random = Random::new(7);
    let value = std::iter::repeat_with(|| random.next() as u8).take(bytes);
    put_request(key, value.collect::<Vec<_>>())
}

fn delete(key: &'static str) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: key.into(),
        ..DeleteRangeRequest::default()
    }
}

fn txn(op: Op) -> TxnRequest {
    TxnRequest {
        failure: vec![RequestOp { request: Some(op) }],
        ..TxnRequest::default()
    }
}

fn alarm(action: AlarmAction, alarm: AlarmType) -> AlarmRequest {
    AlarmRequest {
        action: action.into(),
        alarm: alarm.into(),
        ..AlarmRequest::default()
    }
}

fn outcome<T>(response: Result<Response<T>, Status>) -> String {
    match response {
        Ok(_) => "done".to_owned(),
        Err(status) => format!("{:?} {}", status.code(), status.message()),
    }
}

async fn transcript(program: &Program, directory: &Path) -> Vec<String> {
    let server = Server::start(program, directory, &[QUOTA]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let mut results = vec![outcome(client.kv.put(put("first", 64)).await)];
    let mut last = String::new();
    for _ in 0..WRITES_MAX {
        last = outcome(client.kv.put(put("full", VALUE_BYTES)).await);
        if last != "done" {
            break;
        }
    }
    results.push(last);
    drop(server);

    // The alarm survives a restart.
    let server = Server::start(program, directory, &[QUOTA]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let status = client.maintenance.status(StatusRequest {}).await;
    let status = status.expect("a status").into_inner();
    let member_id = status.header.map_or(0, |header| header.member_id);
    results.push(format!("{}", status.db_size_quota));
    // etcd prints one space or two, depending on its build.
    let errors = status.errors.join(", ").replace("  ", " ");
    results.push(errors.replace(&member_id.to_string(), "ID"));
    let raised = client
        .maintenance
        .alarm(alarm(AlarmAction::Get, AlarmType::None))
        .await;
    let raised = raised.expect("alarms").into_inner().alarms;
    assert!(raised.iter().all(|alarm| alarm.member_id == member_id));
    results.push(format!("{} raised", raised.len()));
    let health = get(server.port(), "/health").await;
    results.push(health.lines().last().unwrap_or_default().to_owned());

    let lease = LeaseGrantRequest { ttl: 100, id: 5 };
    let range = RangeRequest {
        key: "first".into(),
        ..RangeRequest::default()
    };
    let compaction = CompactionRequest {
        revision: status.header.map_or(0, |header| header.revision),
        physical: true,
    };
    let kv = &mut client.kv;
    results.push(outcome(kv.put(put("small", 1)).await));
    results.push(outcome(kv.txn(txn(Op::RequestPut(put("small", 1)))).await));
    results.push(outcome(client.lease.lease_grant(lease).await));
    results.push(outcome(kv.range(range.clone()).await));
    results.push(outcome(kv.txn(txn(Op::RequestRange(range))).await));
    results.push(outcome(
        kv.txn(txn(Op::RequestDeleteRange(delete("none")))).await,
    ));
    results.push(outcome(kv.delete_range(delete("full")).await));
    results.push(outcome(kv.compact(compaction).await));
    let defragmented = client.maintenance.defragment(DefragmentRequest {}).await;
    results.push(outcome(defragmented));
    let mut cleared = alarm(AlarmAction::Deactivate, AlarmType::Nospace);
    cleared.member_id = member_id;
    let cleared = client.maintenance.alarm(cleared).await;
    results.push(format!(
        "{}",
        cleared.expect("cleared").into_inner().alarms.len()
    ));
    results.push(outcome(client.kv.put(put("small", 1)).await));
    results
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn exceeding_the_quota_matches_etcd() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let found = transcript(&Program::Kvtool, &directory.path().join("kvtool")).await;
    assert_eq!(found[1], REFUSED);
    assert_eq!(
        found.iter().filter(|result| *result == REFUSED).count(),
        4,
        "{found:#?}"
    );
    match Etcd::find().filter(|etcd| etcd.version >= (3, 7)) {
        None => skip("a_full_keyspace", "no etcd to compare with"),
        Some(etcd) => {
            let theirs = transcript(&Program::Etcd(etcd), &directory.path().join("etcd")).await;
            assert_eq!(found, theirs);
        }
    }
}

/// FoundationDB estimates sizes by sampling. Values this large are always sampled, after a few
/// seconds.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn quota_on_foundationdb_is_eventually_enforced() {
    const QUOTA_BYTES: usize = 8 << 20;
    const LARGE_BYTES: usize = 1 << 20;
    let Some(cluster) = Cluster::get("a full keyspace on FoundationDB") else {
        return;
    };
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store=fdb", "--instance=quota"]);
    command.args([
        format!("--fdb-cluster-file={}", cluster.file().display()),
        format!("--listen-client-urls=http://127.0.0.1:{port}"),
        format!("--quota-backend-bytes={QUOTA_BYTES}"),
    ]);
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let mut written = 0;
    let refusal = async {
        loop {
            let bytes = match written < 2 * QUOTA_BYTES {
                true => LARGE_BYTES,
                false => 1,
            };
            let result = outcome(client.kv.put(put("full", bytes)).await);
            if result != "done" {
                return result;
            }
            written += bytes;
        }
    };
    let refusal = tokio::time::timeout(TIMEOUT, refusal).await;
    assert_eq!(refusal.expect("it is full"), REFUSED);
    assert!(written >= QUOTA_BYTES / 2, "{written}");
    let raised = alarm(AlarmAction::Get, AlarmType::None);
    let raised = client.maintenance.alarm(raised).await.expect("alarms");
    assert_eq!(raised.into_inner().alarms.len(), 1);
}
