//! Tests servers that run inside the test process.
#![allow(clippy::unwrap_used)]

use crate::support::keyspace::put_request;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::RangeRequest;
use kvtool::server::{EmbeddedError, EmbeddedServer};

async fn put(server: &EmbeddedServer, value: &'static str) {
    let request = put_request("key", value);
    let mut client = server.client().await.unwrap();
    client.kv.put(request).await.unwrap();
}

async fn get(server: &EmbeddedServer) -> Option<Bytes> {
    let request = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let mut client = server.client().await.unwrap();
    let mut found = client.kv.range(request).await.unwrap().into_inner();
    found.kvs.pop().map(|pair| pair.value)
}

#[tokio::test]
async fn servers_have_their_own_ports_and_data() {
    let first = EmbeddedServer::start().unwrap();
    let second = EmbeddedServer::start().unwrap();
    put(&first, "1").await;
    assert_eq!(get(&second).await, None);
    second.stop().unwrap();
    assert_eq!(get(&first).await.unwrap(), "1");
}

#[tokio::test]
async fn dropping_a_server_releases_its_data_directory() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_str().unwrap();
    let start = || EmbeddedServer::with_flags(["--store", "raft", "--data-dir", path]);
    let server = start().unwrap();
    put(&server, "kept").await;
    let error = start().unwrap_err();
    assert!(matches!(error, EmbeddedError::Failed(_)), "{error}");
    assert!(error.to_string().contains("process is using"), "{error}");
    drop(server);
    assert_eq!(get(&start().unwrap()).await.unwrap(), "kept");
}

#[test]
fn invalid_flags_are_usage_errors() {
    for flag in ["--no-such-flag", "--max-txn-ops"] {
        let error = EmbeddedServer::with_flags([flag, "many"]).unwrap_err();
        assert!(matches!(error, EmbeddedError::Usage(_)), "{error}");
        assert!(error.to_string().contains(flag), "{error}");
    }
}
