//! The same keys, limits and conditions through REST and gRPC, on nodes and gateways.

use super::nodes::{pair, registered, stub};
use super::{Plane, call};
use crate::support::server::{Program, Server};
use bytes::Bytes;
use kvtool::client::sharded::ShardClient;
use kvtool::pb::kvtool::data::v1::compare_and_swap_request::{Action, Expected};
use kvtool::pb::kvtool::data::v1::conditional_client::ConditionalClient;
use kvtool::pb::kvtool::data::v1::{CompareAndSwapRequest, RegisterRequest, RequestId};
use serde_json::{Value, json};
use std::path::Path;
use tonic::Code;

/// The largest key and value.
const PAIR_BYTES_MAX: usize = (1536 - 4) << 10;

/// Starts a master, a node and a gateway.
async fn start(directory: &Path) -> (Plane, [Server; 3]) {
    let master = Server::start(&Program::Kvtool, &directory.join("master"), &[]);
    let plane = Plane(master.endpoint());
    let flags = ["--shard-group", "a", "--shard-master", &plane.0];
    let node = Server::start(&Program::Kvtool, &directory.join("a"), &flags);
    registered(&plane, "a", 1).await;
    let gateway = plane.serve();
    (plane, [master, node, gateway])
}

#[tokio::test]
async fn every_api_has_the_same_keys_and_size_limits() {
    let directory = tempfile::tempdir().unwrap();
    let (plane, [_master, node, gateway]) = start(directory.path()).await;
    for server in [&node, &gateway] {
        let client = ShardClient::new([server.endpoint()]).unwrap();
        let largest = "v".repeat(PAIR_BYTES_MAX - 1);
        assert_eq!(call(server, "PUT", "/v1/kv/k", &largest).await.0, 204);
        assert_eq!(call(server, "POST", "/v1/kv/k", "v").await.0, 413);
        assert_eq!(call(server, "PUT", "/v1/kv/kk", &largest).await.0, 413);
        client.put("k", largest.clone()).await.unwrap();
        for write in [
            client.append("k", "v").await,
            client.put("kk", largest).await,
        ] {
            assert_eq!(write.unwrap_err().code(), Code::ResourceExhausted);
        }

        client.put("k".repeat(65_000), "v").await.unwrap();
        let refused = client.put("k".repeat(65_001), "v").await.unwrap_err();
        assert!(refused.message().contains("the key exceeds"), "{refused}");

        for (extra, status) in [(0, 204), (1, 413)] {
            let value = "v".repeat((1 << 20) - 2 + extra);
            let body = json!({"a": value, "b": ""}).to_string();
            assert_eq!(call(server, "PUT", "/v1/kv", &body).await.0, status);
            let upserted = client.upsert(vec![pair("a", value), pair("b", "")]).await;
            assert_eq!(upserted.is_ok(), status == 204);
        }

        let (key, path) = (&b"\xff\0 +/%41"[..], "/v1/kv/%FF%00%20+/%2541");
        client.put(key, "one").await.unwrap();
        assert_eq!(call(server, "POST", path, " two").await.0, 204);
        assert_eq!(call(server, "GET", path, "").await.1, "one two");
        let page = call(server, "GET", "/v1/kv?prefix=%FF%00+%2B", "").await.1;
        let page: Value = serde_json::from_str(&page).unwrap();
        assert_eq!(page["items"][0]["value"], "one two", "{page}");
        assert_eq!(call(server, "DELETE", path, "").await.0, 204);
        assert_eq!(client.get(key).await.unwrap(), None);
    }
    let (done, output) = plane.run(&["append", "k", "v"]);
    assert!(!done && output.contains("would exceed"), "{output}");
}

#[tokio::test]
async fn compare_and_swap_writes_only_in_the_expected_state() {
    let directory = tempfile::tempdir().unwrap();
    let (_plane, [_master, node, gateway]) = start(directory.path()).await;
    let swap = async |server: &Server, expected, action, id| {
        let mut client = ConditionalClient::connect(server.endpoint()).await.unwrap();
        let request = CompareAndSwapRequest {
            key: "k".into(),
            expected,
            action,
            id,
        };
        let response = client.compare_and_swap(request).await;
        response.map(tonic::Response::into_inner)
    };
    let is = |value: &'static str| Some(Expected::ExpectedValue(Bytes::from(value)));
    let set = |value: &'static str| Some(Action::Value(Bytes::from(value)));
    let (missing, remove) = (
        Some(Expected::ExpectMissing(true)),
        Some(Action::Remove(true)),
    );
    for server in [&node, &gateway] {
        for (expected, action, succeeds, stored) in [
            (is(""), set("a"), false, None),
            (missing.clone(), set(""), true, Some("")),
            (missing.clone(), set("a"), false, Some("")),
            (is(""), set("a"), true, Some("a")),
            (is("b"), remove.clone(), false, Some("a")),
            (is("a"), remove.clone(), true, None),
        ] {
            let response = swap(server, expected, action, None).await.unwrap();
            assert_eq!(response.succeeded, succeeds);
            let (status, value) = call(server, "GET", "/v1/kv/k", "").await;
            assert_eq!((status == 200).then_some(value.as_str()), stored);
        }
        for (expected, action) in [
            (None, set("a")),
            (Some(Expected::ExpectMissing(false)), set("a")),
            (missing.clone(), None),
            (missing.clone(), Some(Action::Remove(false))),
        ] {
            let error = swap(server, expected, action, None).await.unwrap_err();
            assert_eq!(error.code(), Code::InvalidArgument);
        }
    }

    // A retry reports the success of the first attempt, although the key has changed since.
    let registered = stub(&node.endpoint()).register(RegisterRequest {}).await;
    let id = Some(RequestId {
        client: registered.unwrap().into_inner().client,
        number: 1,
        acknowledged: 0,
    });
    for (server, is_duplicate) in [(&node, false), (&gateway, true)] {
        let response = swap(server, missing.clone(), set("a"), id.clone()).await;
        assert_eq!(response.unwrap().write.unwrap().duplicate, is_duplicate);
    }

    let racing = [(&node, "1"), (&gateway, "2"), (&node, "3"), (&gateway, "4")];
    let racing = racing.map(|(server, value)| swap(server, is("a"), set(value), None));
    let responses = futures_util::future::join_all(racing).await.into_iter();
    let winners = responses.filter(|it| it.as_ref().unwrap().succeeded);
    assert_eq!(winners.count(), 1);
}
