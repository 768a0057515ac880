//! The size of pages, the cost of a hot key, and requests that a gateway must refuse.

use super::access::enable_authentication;
use super::toolkit::{Service, kvtool, stderr};
use super::{Plane, call};
use crate::support::server::{Etcd, Program, Server};
use crate::support::skip;
use futures_util::future::join_all;
use serde_json::{Map, Value};

/// Lists small values that are followed by large ones.
async fn list_mixed_values(program: &Program) {
    let directory = tempfile::tempdir().unwrap();
    let group = Server::start(program, directory.path(), &[]);
    let plane = Plane(group.endpoint());
    plane.changed(&["join", "a", &plane.0]);
    let gateway = plane.serve();

    let small = Map::from_iter((0..20).map(|number| (format!("a{number:02}"), "v".into())));
    let small = Value::Object(small).to_string();
    assert_eq!(call(&gateway, "PUT", "/v1/kv", &small).await.0, 204);
    let large = "v".repeat(1_000_000);
    for number in 0..10 {
        let path = format!("/v1/kv/b{number}");
        assert_eq!(call(&gateway, "PUT", &path, &large).await.0, 204);
    }

    let mut page_keys = Vec::new();
    let mut next = Some(String::new());
    while let Some(cursor) = next {
        let (status, text) = call(&gateway, "GET", &format!("/v1/kv?cursor={cursor}"), "").await;
        assert_eq!(status, 200, "{text}");
        let page: Value = serde_json::from_str(&text).unwrap();
        page_keys.push(page["items"].as_array().unwrap().len());
        next = page["next"].as_str().map(str::to_owned);
    }
    assert_eq!(page_keys, [24, 4, 2]);

    let listed = plane.changed(&["list"]);
    assert_eq!(listed["partitions"][0]["bytes"], 20 * 4 + 10 * 1_000_002);
}

#[tokio::test]
async fn page_has_at_most_4_mib() {
    list_mixed_values(&Program::Kvtool).await;
    match Etcd::find() {
        Some(etcd) => list_mixed_values(&Program::Etcd(etcd)).await,
        None => skip("page_has_at_most_4_mib", "no etcd to be a group"),
    }
}

#[tokio::test]
async fn concurrent_appends_to_a_key_need_few_transactions() {
    let service = Service::start(&["a"]).await;
    let gateway = service.plane.serve();
    let appends = (0..64).map(|_| call(&gateway, "POST", "/v1/kv/log", "x"));
    for (status, text) in join_all(appends).await {
        assert_eq!(status, 204, "{text}");
    }
    assert_eq!(call(&gateway, "GET", "/v1/kv/log", "").await.1.len(), 64);

    let metrics = call(&service.nodes["a"], "GET", "/metrics", "").await.1;
    let transactions: u64 = metrics
        .lines()
        .filter(|line| line.starts_with("grpc_server_handled_total") && line.contains(r#""Txn""#))
        .map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap())
        .sum();
    assert!((1..64 * 5).contains(&transactions), "{transactions}");
}

#[tokio::test]
async fn gateway_says_whose_mistake_an_error_is() {
    let directory = tempfile::tempdir().unwrap();
    let group = Server::start(&Program::Kvtool, directory.path(), &[]);
    let plane = Plane(group.endpoint());
    plane.changed(&["join", "a", &plane.0]);
    let gateway = plane.serve();

    assert_eq!(call(&gateway, "PUT", "/v1/kv/k?ttl=5", "v").await.0, 400);
    assert_eq!(call(&gateway, "GET", "/v1/kv/k?time=5", "").await.0, 404);

    let status = kvtool(&["status", "--endpoints", &gateway.endpoint()]);
    let message = stderr(&status) + &String::from_utf8_lossy(&status.stdout);
    assert!(message.contains("its master"), "{message}");

    enable_authentication(&group).await;
    let (status, text) = call(&gateway, "GET", "/v1/kv/k", "").await;
    assert!(
        status == 503 && text.contains("credentials"),
        "{status}: {text}"
    );
}
