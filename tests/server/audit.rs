//! Checks what a server records about its clients: the audit log, the log of slow requests, and the
//! table that `kvtool top` shows.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::*;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;

/// Returns a transaction that puts `key` if it does not exist.
fn create(key: &'static str) -> TxnRequest {
    let request = Some(Request::RequestPut(put_request(
        key.as_bytes(),
        "the value",
    )));
    TxnRequest {
        compare: vec![Compare {
            key: key.into(),
            target_union: Some(compare::TargetUnion::Version(0)),
            ..Compare::default()
        }],
        success: vec![RequestOp { request }],
        ..TxnRequest::default()
    }
}

/// Returns the lines of an audit log, without the fields that differ between runs.
fn lines(path: &Path) -> Vec<Value> {
    let text = std::fs::read_to_string(path).unwrap();
    assert!(!text.contains("secret") && !text.contains("the value"));
    let parse = |line: &str| {
        let mut line: serde_json::Map<_, _> = serde_json::from_str(line).unwrap();
        let remote = line.remove("remote").unwrap();
        assert!(remote.as_str().unwrap().starts_with("127.0.0.1:"));
        humantime::parse_rfc3339(line.remove("time").unwrap().as_str().unwrap()).unwrap();
        line.retain(|name, value| name != "instance" && !value.is_null());
        Value::Object(line)
    };
    text.lines().map(parse).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_log_says_who_did_what_and_survives_rotation() {
    let directory = tempfile::tempdir().unwrap();
    let [data, path, rotated] = ["data", "audit", "audit.1"].map(|it| directory.path().join(it));
    let flags = ["--audit-log", path.to_str().unwrap()];
    let mut server = Server::start(&Program::Kvtool, &data, &flags);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client
        .kv
        .put(put_request(b"\xff\n", "the value"))
        .await
        .unwrap();
    for _ in 0..2 {
        client.kv.txn(create("a")).await.unwrap();
    }
    client.enable_auth().await;
    while lines(&path).len() < 5 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    std::fs::rename(&path, &rotated).unwrap();
    server.signal("HUP");
    client
        .kv
        .put(put_request(b"b", "the value"))
        .await
        .unwrap_err();
    let delete = DeleteRangeRequest {
        key: "a".into(),
        range_end: "z".into(),
        prev_kv: true,
    };
    let request = client.as_root(delete).await;
    client.kv.delete_range(request).await.unwrap();
    let request = client.as_root(SnapshotRequest {}).await;
    drop(client.maintenance.snapshot(request).await.unwrap());
    let request = client.as_root(MemberRemoveRequest { id: 0xab }).await;
    client.cluster.member_remove(request).await.unwrap_err();
    assert!(server.terminate().success());
    let before = [
        json!({"action": "put", "key_base64": "/wo=", "revision": 2}),
        json!({"action": "txn", "ops": [{"action": "put", "key": "a"}], "revision": 3}),
        json!({"action": "user_add", "target_user": "root", "revision": 3}),
        json!({"action": "user_grant_role", "target_user": "root", "role": "root", "revision": 3}),
        json!({"action": "auth_enable", "revision": 3}),
    ];
    assert_eq!(lines(&rotated), before);
    let after = [
        json!({"action": "put", "key": "b", "error": "etcdserver: user name is empty"}),
        json!({"action": "delete", "key": "a", "range_end": "z", "deleted": 1, "user": "root",
            "revision": 4}),
        json!({"action": "snapshot", "user": "root", "revision": 4}),
        json!({"action": "member_remove", "member": "ab", "user": "root", "revision": 4,
            "error": "etcdserver: member not found"}),
    ];
    assert_eq!(lines(&path), after);
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_requests_and_top_name_the_user() {
    let directory = tempfile::tempdir().unwrap();
    // `top` waits two seconds for its login, which a busy machine can need for the default cost.
    let flags = [
        "--warning-unary-request-duration=1us",
        "--log-format=json",
        "--bcrypt-cost=4",
    ];
    let server = Server::start(&Program::Kvtool, directory.path(), &flags);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.enable_auth().await;
    let request = client.as_root(create("slow\x1b")).await;
    let token = request.metadata().clone();
    client.kv.txn(request).await.unwrap();
    assert!(server.wait_for_log("KV/Txn"));
    let log = server.log();
    let line = log.lines().find(|line| line.contains("KV/Txn")).unwrap();
    for field in [
        r#""key":"slow\\x1b""#,
        r#""user":"root""#,
        r#""remote":"127.0.0.1:"#,
    ] {
        assert!(line.contains(field), "{line}");
    }

    let writing = tokio::spawn(async move {
        loop {
            let mut request = tonic::Request::new(put_request(b"busy", "the value"));
            *request.metadata_mut() = token.clone();
            client.kv.put(request).await.unwrap();
        }
    });
    let top = |user: &[&str]| {
        let mut command = support::kvtool();
        command.args(["top", "--no-watch", "-o", "json", "--endpoints"]);
        let output = command.arg(server.endpoint()).args(user).output().unwrap();
        serde_json::from_slice::<Value>(&output.stdout).unwrap()
    };
    let sample = top(&["--user=root:secret"]);
    let busiest = &sample["clients"][0];
    assert!(
        busiest["address"] == "127.0.0.1" && busiest["user"] == "root",
        "{sample}"
    );
    for measure in ["requests_per_second", "received_bytes_per_second", "load"] {
        assert!(busiest[measure].as_f64() > Some(0.0), "{sample}");
    }
    writing.abort();
    let channel = tonic::transport::Endpoint::from_shared(server.endpoint()).unwrap();
    let mut grpc = tonic::client::Grpc::new(channel.connect().await.unwrap());
    grpc.ready().await.unwrap();
    let path = "/kvtool.admin.v1.Clients/ListClients".parse().unwrap();
    let codec = tonic_prost::ProstCodec::<(), ()>::default();
    let refused = grpc.unary(tonic::Request::new(()), path, codec).await;
    assert_eq!(
        refused.unwrap_err().message(),
        "etcdserver: user name is empty"
    );
}

#[test]
fn unusable_audit_log_and_memory_limit_stop_the_start() {
    for (flags, expected) in [
        (
            &["--audit-log=/no/such/file"][..],
            "cannot open --audit-log /no/such/file",
        ),
        (&["--max-memory=1024"], "must be 128MiB or more"),
        (
            &["--max-memory=1GiB", "--cache-bytes=2GiB"],
            "smaller than --max-memory",
        ),
    ] {
        let mut command = support::kvtool();
        command.args([
            "serve",
            "--store=memory",
            "--listen-client-urls=http://127.0.0.1:0",
        ]);
        let output = command.args(flags).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(
            !output.status.success() && message.contains(expected),
            "{message}"
        );
    }
}
