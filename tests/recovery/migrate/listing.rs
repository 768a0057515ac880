//! Tests `kvtool migrate` from sources without snapshots, above all kine.

use super::follow::follow;
use super::{front, migrate, migrated, serve};
use crate::recovery::snapshots::{WRITES, fill, text, write};
use crate::support::client::Client;
use crate::support::keyspace::{everything, history, leased_put, put_request, revision};
use crate::support::kine;
use crate::support::random::Random;
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::compare::{CompareTarget, TargetUnion};
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::KeyValue;
use std::collections::HashMap;
use std::path::Path;

/// The ID and the TTL of the only lease, which are equal in kine.
const LEASE: i64 = 1000;

/// Writes with the transactions of kube-apiserver, which are the only ones that kine supports.
pub struct ApiServer {
    client: Client,
    revisions: HashMap<String, i64>,
    compactions: i64,
}

impl ApiServer {
    pub async fn new(mut client: Client) -> Self {
        let lease = LeaseGrantRequest {
            id: LEASE,
            ttl: LEASE,
        };
        client.lease.lease_grant(lease).await.expect("a lease");
        Self {
            client,
            revisions: HashMap::new(),
            compactions: 0,
        }
    }

    async fn txn(&mut self, compare: Compare, success: Request, reads: bool) -> i64 {
        let op = |request| RequestOp {
            request: Some(request),
        };
        let read = RangeRequest {
            key: compare.key.clone(),
            ..RangeRequest::default()
        };
        let txn = TxnRequest {
            compare: vec![compare],
            success: vec![op(success)],
            failure: Vec::from_iter(reads.then(|| op(Request::RequestRange(read)))),
        };
        let response = self
            .client
            .kv
            .txn(txn)
            .await
            .expect("a response")
            .into_inner();
        assert!(response.succeeded);
        response.header.expect("a header").revision
    }

    /// Creates, updates or deletes one of a few objects.
    pub async fn write(&mut self, number: usize) {
        let key = format!("/registry/pods/{}", number * number % 23);
        let known = self.revisions.remove(&key);
        let compare = Compare {
            key: key.clone().into(),
            target: CompareTarget::Mod.into(),
            target_union: Some(TargetUnion::ModRevision(known.unwrap_or(0))),
            ..Compare::default()
        };
        if known.is_some() && number.is_multiple_of(5) {
            let delete = DeleteRangeRequest {
                key: key.into(),
                ..DeleteRangeRequest::default()
            };
            self.txn(compare, Request::RequestDeleteRange(delete), true)
                .await;
            return;
        }
        let put = leased_put(
            key.clone(),
            vec![number as u8; if number % 40 == 39 { 100_000 } else { 9 }],
            if key.ends_with('1') { LEASE } else { 0 },
        );
        let written = self
            .txn(compare, Request::RequestPut(put), known.is_some())
            .await;
        self.revisions.insert(key, written);
    }

    /// Updates the compaction record, which uses up a revision.
    pub async fn record_compaction(&mut self) -> i64 {
        let compare = Compare {
            key: "compact_rev_key".into(),
            target: CompareTarget::Version.into(),
            target_union: Some(TargetUnion::Version(self.compactions)),
            ..Compare::default()
        };
        let put = put_request(compare.key.clone(), "0");
        self.compactions += 1;
        self.txn(compare, Request::RequestPut(put), true).await
    }
}

/// Returns the objects without their versions, which kine does not keep.
pub async fn objects(client: &Client) -> Vec<KeyValue> {
    let request = RangeRequest {
        key: "/".into(),
        range_end: "0".into(),
        ..RangeRequest::default()
    };
    let response = client.clone().kv.range(request).await.expect("a response");
    let kvs = response.into_inner().kvs.into_iter();
    kvs.map(|kv| KeyValue { version: 0, ..kv }).collect()
}

/// Migrates from the kine at `endpoint` in three runs, while `client` writes to it.
async fn migrate_kine(endpoint: &str, client: Client, copy: &Path) {
    let mut api = ApiServer::new(client).await;
    for number in 0..40 {
        api.write(number).await;
    }
    api.record_compaction().await;
    let target = ["--data-dir", text(copy)];
    assert_eq!(migrated(endpoint, &target)["comparison"], "keys");

    // The last revision has no event, but a client may have seen it.
    api.write(40).await;
    let seen = api.record_compaction().await;
    assert_eq!(migrated(endpoint, &target)["revision"], seen);

    let mut follower = follow(endpoint, copy, &[]);
    for number in 41..80 {
        api.write(number).await;
    }
    let gap = api.record_compaction().await;
    for number in 80..120 {
        api.write(number).await;
    }
    follower.signal("TERM");
    assert!(follower.wait_exit().success(), "{}", follower.log());
    assert!(follower.log().contains("all keys match"));

    let server = serve(&target);
    let mut copied = Client::connect(&server.endpoint()).await.expect("a server");
    assert_eq!(revision(&copied).await, gap + 40);
    assert_eq!(objects(&copied).await, objects(&api.client).await);
    assert_eq!(
        everything(&copied, 0).await.len(),
        objects(&copied).await.len()
    );
    let events = history(&copied, gap + 1, gap + 40).await;
    assert_eq!(events.len(), 40);
    for event in events {
        let version = event.kv.expect("a key").version;
        let before = event.prev_kv.map_or(0, |kv| kv.version);
        assert!([0, before + 1].contains(&version), "{before}, {version}");
    }
    let lease = LeaseTimeToLiveRequest {
        id: LEASE,
        keys: true,
    };
    let lease = copied.lease.lease_time_to_live(lease).await;
    let lease = lease.expect("a response").into_inner();
    assert!(lease.ttl > 900 && !lease.keys.is_empty(), "{lease:?}");
    // The copied revisions are valid preconditions for the next writes.
    api.client = copied;
    for number in 120..140 {
        api.write(number).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn real_kine_migrates() {
    for program in kine::programs("real_kine_migrates") {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let kine = kine::start(&program, directory.path());
        let client = Client::connect(&kine.endpoint()).await.expect("a server");
        migrate_kine(&kine.endpoint(), client, &directory.path().join("copy")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn source_that_behaves_like_kine_migrates() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let source = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
    let client = Client::connect(&source.endpoint()).await.expect("a server");
    let health = put_request("/registry/health", "");
    client.clone().kv.put(health).await.expect("a put");
    let endpoint = front::start(client.clone(), true).await;
    let copy = directory.path().join("copy");
    migrate_kine(&endpoint, client, &copy).await;
}

/// kine has no cluster ID, so only its keys can show that a copy came from another kine.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copy_of_another_kine_is_detected() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let copy = directory.path().join("copy");
    for (value, is_accepted) in [("one", true), ("other", false)] {
        let source = Server::start(&Program::Kvtool, &directory.path().join(value), &[]);
        let mut client = Client::connect(&source.endpoint()).await.expect("a server");
        let put = put_request("/key", value);
        client.kv.put(put).await.expect("a put");
        let endpoint = front::start(client, true).await;
        let (done, output) = migrate(&endpoint, &["--data-dir", text(&copy)]);
        assert_eq!(done, is_accepted, "{output}");
        assert!(
            done || output.contains("/key is missing or different"),
            "{output}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_without_snapshots_migrates_with_its_versions() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let source = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
    fill(&source.endpoint()).await;
    let mut client = Client::connect(&source.endpoint()).await.expect("a server");
    let endpoint = front::start(client.clone(), false).await;
    let copy = directory.path().join("copy");
    let target = ["--data-dir", text(&copy)];
    let (done, output) = migrate(&endpoint, &target);
    assert!(!done && output.contains("--allow-incomplete"), "{output}");
    let accepting = [&target[..], &["--allow-incomplete"]].concat();
    let first = migrated(&endpoint, &accepting)["revision"]
        .as_i64()
        .expect("a number");
    let mut random = Random::new(3);
    for number in WRITES..WRITES + 30 {
        write(&mut client, &mut random, number).await;
    }
    let report = migrated(&endpoint, &accepting);
    assert_eq!(report["comparison"], "keys");
    assert!(
        report["warnings"].to_string().contains("leases"),
        "{report}"
    );
    let server = serve(&target);
    let copied = Client::connect(&server.endpoint()).await.expect("a server");
    let last = revision(&client).await;
    assert_eq!(revision(&copied).await, last);
    for at in first..=last {
        assert_eq!(everything(&copied, at).await, everything(&client, at).await);
    }
}
