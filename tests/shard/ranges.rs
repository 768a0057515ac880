//! Lists and deletes of ranges, over REST and gRPC.

use super::call;
use super::toolkit::{Service, fruit};
use kvtool::client::sharded::{ShardClient, default_args};
use kvtool::pb::kvtool::data::v1::ranges_client::RangesClient;
use kvtool::pb::kvtool::data::v1::{Pair, RemovePrefixRequest, ScanRequest};
use serde_json::{Value, json};
use std::fs;
use tonic::Code;

/// Starts a service with fruit, and `count` keys below each of `p/a/` and `p/b/` in two groups.
async fn with_prefix(count: usize) -> Service {
    let service = Service::with_fruit().await;
    let partition = ["add-partition", "p/b/", "p/b0", "--id", "60"];
    service.plane.done(&partition);
    service.plane.done(&["move", "60", "a"]);
    for prefix in ["p/a/", "p/b/"] {
        let pair = |number| Pair {
            key: format!("{prefix}{number}").into(),
            value: "v".into(),
        };
        let pairs = (0..count).map(pair).collect();
        service.client().upsert(pairs).await.unwrap();
    }
    service
}

#[tokio::test]
async fn rest_lists_a_range_and_deletes_a_prefix_in_all_groups() {
    let service = with_prefix(2).await;
    let node = &service.nodes["a"];
    let request = async |method: &str, query: &str| {
        let (status, text) = call(node, method, &format!("/v1/kv{query}"), "").await;
        assert_eq!(status, 200, "{query}: {text}");
        serde_json::from_str::<Value>(&text).unwrap()
    };

    let range = "?start=b&end=p/b/1&keys_only=true&limit=3";
    let first = request("GET", range).await;
    let keys = json!([{"key": "melon"}, {"key": "p/a/0"}, {"key": "p/a/1"}]);
    assert_eq!(first["items"], keys);
    let cursor = first["next"].as_str().unwrap();
    let last = request("GET", &format!("{range}&cursor={cursor}")).await;
    assert_eq!(last, json!({"items": [{"key": "p/b/0"}], "next": null}));
    let within = request("GET", "?prefix=p/&start=p/b/1").await;
    assert_eq!(within["items"][0]["value"], "v");
    assert!(within["items"][1].is_null(), "{within}");

    for (method, path) in [
        ("GET", "/v1/kv?start=b&end=a"),
        ("GET", "/v1/kv?keys_only=maybe"),
        ("DELETE", "/v1/kv"),
        ("DELETE", "/v1/kv?prefix="),
        ("DELETE", "/v1/kv?prefix=p/&limit=1"),
        ("DELETE", "/v1/kv/?prefix=p/"),
    ] {
        assert_eq!(call(node, method, path, "").await.0, 400, "{path}");
    }
    assert_eq!(request("DELETE", "?prefix=p/").await, json!({"removed": 4}));
    assert_eq!(service.contents().await, fruit());
}

#[tokio::test]
async fn grpc_deletes_a_prefix_in_steps() {
    let service = with_prefix(2600).await;
    let client = service.client();
    let refused = client.remove_prefix("").await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);

    let node = service.nodes["b"].endpoint();
    let mut ranges = RangesClient::connect(node).await.unwrap();
    let request = RemovePrefixRequest {
        prefix: "p/".into(),
        start: "p/a/1".into(),
        limit: 2,
    };
    let step = ranges.remove_prefix(request).await.unwrap().into_inner();
    assert_eq!((step.removed, &step.next[..]), (2, &b"p/a/10\0"[..]));

    assert_eq!(client.remove_prefix("p/").await.unwrap(), 5198);
    assert_eq!(service.contents().await, fruit());
}

#[tokio::test]
async fn a_reader_may_list_keys_but_not_delete_them() {
    let service = with_prefix(1).await;
    let clients = tempfile::NamedTempFile::new().unwrap();
    fs::write(&clients, "clients: [{token: r, role: read}]").unwrap();
    let flags = ["--auth-file", clients.path().to_str().unwrap()];
    let gateway = service.plane.serve_with("http", &flags);
    let reader = ShardClient::with_args(default_args(vec![gateway.endpoint()]), Some("r")).unwrap();

    let refused = reader.remove_prefix("p/").await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    let mut scan = reader.scan_keys(ScanRequest {
        prefix: "p/".into(),
        ..ScanRequest::default()
    });
    let mut pairs = Vec::new();
    while let Some(page) = scan.page().await.unwrap() {
        pairs.extend(page);
    }
    let without_value = |key: &'static str| Pair {
        key: key.into(),
        ..Pair::default()
    };
    assert_eq!(pairs, ["p/a/0", "p/b/0"].map(without_value));
}
