//! Writes, lists, counts, compacts and dumps a million keys, with a restart, and compares every
//! result with etcd's. `kvtool bench` compares the speed.
//!
//! The test runs only on request, preferably in a release build. `KVTOOL_TEST_KEYS` sets the number
//! of keys.
//!
//! ```text
//! KVTOOL_TEST_LONG=1 cargo test --release million::
//! ```

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::{put_request, revision};
use crate::support::server::{Etcd, Program, Server, free_port};
use kvtool::pb::etcdserverpb::*;
use prost::Message;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::process::Stdio;

const DEFAULT_KEYS: u64 = 1_000_000;
const VALUE_BYTES: usize = 256;
/// The number of puts in one transaction, within etcd's default limit.
const TXN_PUTS: u64 = 125;
const PAGE: i64 = 2000;

const PREFIX: &str = "million/";
const PREFIX_END: &str = "million0";

fn key(number: u64) -> String {
    format!("{PREFIX}{number:010}")
}

fn range(revision: i64) -> RangeRequest {
    RangeRequest {
        key: PREFIX.into(),
        range_end: PREFIX_END.into(),
        revision,
        ..RangeRequest::default()
    }
}

/// Puts every key, and returns the revision after that. The transactions are sent one by one, so
/// that each key gets the same revision on every server.
async fn fill(client: &mut Client, keys: u64, round: &str) -> i64 {
    let put = |number: u64| RequestOp {
        request: Some(request_op::Request::RequestPut(put_request(
            key(number),
            format!("{:.<VALUE_BYTES$}", format!("{round} {number}")),
        ))),
    };
    for first in (0..keys).step_by(TXN_PUTS as usize) {
        let txn = TxnRequest {
            success: (first..keys.min(first + TXN_PUTS)).map(put).collect(),
            ..TxnRequest::default()
        };
        client.kv.txn(txn).await.expect("puts");
    }
    revision(client).await
}

/// Lists the keys at `revision` in pages, and returns a hash of their values and revisions.
async fn list(client: &mut Client, keys: u64, revision: i64) -> u64 {
    let mut request = RangeRequest {
        limit: PAGE,
        ..range(revision)
    };
    let (mut found, mut hasher) = (0, DefaultHasher::new());
    loop {
        let response = client.kv.range(request.clone()).await.expect("lists");
        let response = response.into_inner();
        assert_eq!(response.count as u64, keys - found);
        for kv in &response.kvs {
            assert_eq!(kv.key, key(found));
            kv.encode_to_vec().hash(&mut hasher);
            found += 1;
        }
        if !response.more {
            assert_eq!(found, keys);
            return hasher.finish();
        }
        request.key = [key(found - 1).as_bytes(), &[0]].concat().into();
    }
}

/// Returns the number of keys at `revision`, or the error message.
async fn count(client: &mut Client, revision: i64) -> Result<i64, String> {
    let request = RangeRequest {
        count_only: true,
        ..range(revision)
    };
    match client.kv.range(request).await {
        Ok(response) => Ok(response.into_inner().count),
        Err(status) => Err(status.message().to_owned()),
    }
}

/// Runs `kvtool dump`, and returns a hash of its output.
fn dump(endpoint: &str, keys: u64) -> u64 {
    let output = support::kvtool()
        .args(["dump", "--endpoints", endpoint, "--prefix", PREFIX])
        .args(["--output", "jsonl"])
        .stdin(Stdio::null())
        .output()
        .expect("runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let lines = output.stdout.iter().filter(|byte| **byte == b'\n').count();
    assert_eq!(lines as u64, keys);
    let mut hasher = DefaultHasher::new();
    output.stdout.hash(&mut hasher);
    hasher.finish()
}

/// Runs all stages on one server, and returns the results that another server must have too.
async fn transcript(program: &Program, directory: &Path, keys: u64) -> Vec<String> {
    let quota: &[&str] = match program {
        Program::Etcd(_) => &["--quota-backend-bytes=8589934592"],
        Program::Kvtool => &[],
    };
    let port = free_port();
    let mut server = Server::start_at(program, directory, port, quota);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");

    let filled = fill(&mut client, keys, "first").await;
    let first = list(&mut client, keys, 0).await;
    let overwritten = fill(&mut client, keys, "second").await;
    let second = list(&mut client, keys, 0).await;
    assert_ne!(first, second);
    assert_eq!(list(&mut client, keys, filled).await, first);

    let compaction = CompactionRequest {
        revision: overwritten,
        physical: true,
    };
    client.kv.compact(compaction).await.expect("compacts");
    assert!(server.terminate().success() || matches!(program, Program::Etcd(_)));
    server = Server::start_at(program, directory, port, quota);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    assert_eq!(count(&mut client, 0).await, Ok(keys as i64));
    assert_eq!(list(&mut client, keys, 0).await, second);
    let compacted = count(&mut client, filled).await.expect_err("is compacted");
    vec![
        format!("first list: revision {filled}, hash {first:x}"),
        format!("second list: revision {overwritten}, hash {second:x}"),
        format!("count below the compaction: {compacted}"),
        format!("dump: hash {:x}", dump(&server.endpoint(), keys)),
    ]
}

#[tokio::test]
async fn a_million_keys_match_etcd() {
    if !support::long() {
        return support::skip("million", "takes minutes; set KVTOOL_TEST_LONG=1");
    }
    let keys = support::env_number("KVTOOL_TEST_KEYS", DEFAULT_KEYS);
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ours = transcript(&Program::subject(), &directory.path().join("ours"), keys).await;
    if let Some(etcd) = Etcd::reference("million") {
        let theirs = directory.path().join("theirs");
        assert_eq!(ours, transcript(&Program::Etcd(etcd), &theirs, keys).await);
    }
}
