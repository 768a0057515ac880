//! Tests deletes and lease revocations that do not fit in one batch.

use crate::recovery::snapshots::{run, text};
use crate::support::client::Client;
use crate::support::history::mod_revision;
use crate::support::keyspace::{self, leased_put, put_request, revision};
use crate::support::server::{Program, Server, test_store};
use crate::support::{self, long, repeat_on, skip};
use kvtool::pb::etcdserverpb::*;
use std::path::Path;
use std::time::Duration;
use tonic::Code;

const LEASE: i64 = 7;
const KEYS_AT_ONCE: usize = 100;
/// How often the kill is tried. On a busy machine it can come after the end of the delete.
const KILLS_MAX: usize = 4;

/// Returns a number of keys and their length, whose deletion exceeds the backend's batch limit.
/// Keys are long so that few are needed, but on FoundationDB several still share a pack.
fn size() -> (usize, usize) {
    match test_store().as_str() {
        "fdb" => (6000, 900),
        _ => (3000, 8000),
    }
}

async fn start(directory: &Path) -> (Server, Client) {
    let server = Server::start(&Program::subject(), directory, &[]);
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

/// Attaches the keys to a new lease and returns the revision after that.
async fn fill(client: &mut Client, (keys, bytes): (usize, usize)) -> i64 {
    let (ttl, id) = (1000, LEASE);
    let grant = client.lease.lease_grant(LeaseGrantRequest { ttl, id });
    grant.await.expect("grants");
    let put = |number: usize| RequestOp {
        request: Some(request_op::Request::RequestPut(leased_put(
            format!("k{number:05}{}", "-".repeat(bytes)),
            number.to_string(),
            LEASE,
        ))),
    };
    for first in (0..keys).step_by(KEYS_AT_ONCE) {
        let txn = TxnRequest {
            success: (first..first + KEYS_AT_ONCE).map(put).collect(),
            ..TxnRequest::default()
        };
        client.kv.txn(txn).await.expect("puts");
    }
    revision(client).await
}

fn delete_all() -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        prev_kv: false,
    }
}

/// Asserts that all keys were deleted in the revision after `filled`, which is the latest.
async fn assert_deleted(client: &Client, filled: i64) {
    assert_eq!(revision(client).await, filled + 1);
    assert!(keyspace::everything(client, 0).await.is_empty());
    let events = keyspace::history(client, filled + 1, filled + 1).await;
    let is_whole = |event| mod_revision(event) == filled + 1;
    assert!(events.iter().all(is_whole));
    let values = events.iter().flat_map(|event| &event.prev_kv);
    let expected = (0..size().0).map(|number| number.to_string());
    assert!(values.map(|kv| kv.value.clone()).eq(expected));
}

async fn applied_index(client: &mut Client) -> u64 {
    let status = client.maintenance.status(StatusRequest {}).await;
    status.expect("a response").into_inner().raft_applied_index
}

#[tokio::test]
async fn killed_delete_leaves_all_keys_or_none() {
    repeat_on(&["fdb"]);
    if test_store() != "fdb" && !long() {
        return skip("killed large delete", "set KVTOOL_TEST_LONG=1");
    }
    for _ in 0..KILLS_MAX {
        if kill_during_delete().await {
            return;
        }
    }
    panic!("none of {KILLS_MAX} kills came between two steps of the delete");
}

/// Kills a server that is deleting the keys, and checks them after a restart. Returns whether the
/// restarted server had to undo steps of the delete.
async fn kill_during_delete() -> bool {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let (mut server, mut client) = start(directory.path()).await;
    let filled = fill(&mut client, size()).await;
    let before = keyspace::everything(&client, 0).await;
    let mut kv = client.kv.clone();
    let deleting = tokio::spawn(async move { kv.delete_range(delete_all()).await });
    let mut begun = None;
    while !deleting.is_finished() {
        let applied = applied_index(&mut client).await;
        let is_writing = server.logged("writing a large transaction") > 0;
        if is_writing && applied >= *begun.get_or_insert(applied) + 3 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    server.kill();
    let (server, mut client) = start(directory.path()).await;
    let is_interrupted = revision(&client).await == filled;
    if is_interrupted {
        assert!(keyspace::everything(&client, 0).await == before);
        // The revocation finds the keys only if their attachments were restored.
        let revoke = || LeaseRevokeRequest { id: LEASE };
        let mut response = client.lease.lease_revoke(revoke()).await.map(drop);
        // On a busy machine, one step can outlast the request timeout.
        for _ in 0..5 {
            if matches!(&response, Err(status) if status.code() == Code::Unavailable) {
                response = client.lease.lease_revoke(revoke()).await.map(drop);
            }
        }
        if let Err(status) = response {
            assert_eq!(status.code(), Code::NotFound, "{status}");
        }
    }
    assert_deleted(&client, filled).await;
    is_interrupted && server.logged("undid an unfinished large transaction") > 0
}

#[tokio::test]
async fn large_delete_is_migrated() {
    /// More than one batch of the copy can delete.
    const KEYS: usize = 9000;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let (server, mut client) = start(&directory.path().join("source")).await;
    let (endpoint, copy) = (server.endpoint(), directory.path().join("copy"));
    let migrate = || {
        let args = [
            "migrate",
            "--endpoints",
            &endpoint,
            "--data-dir",
            text(&copy),
        ];
        let (is_done, output) = run(support::KVTOOL, &args);
        assert!(is_done && output.contains("hashes match"), "{output}");
    };
    migrate();
    fill(&mut client, (KEYS, 0)).await;
    let deleted = client.kv.delete_range(delete_all()).await.expect("deletes");
    assert_eq!(deleted.into_inner().deleted, KEYS as i64);
    migrate();
    // This run first compares the events of the delete with the copy.
    let put = put_request("later", "");
    client.kv.put(put).await.expect("puts");
    migrate();
}
