//! The headers and routes of the REST API.

use super::{Plane, call};
use crate::support::json::{Http, HttpResponse};
use crate::support::server::{Program, Server};
use futures_util::future::join_all;
use kvtool::client::sharded::ShardClient;
use serde_json::{Value, json};
use std::path::Path;

const KEY: &str = "/v1/kv/z";

/// Starts groups `a` and `b`. Group `a` is also the master, and owns partitions 1 and 2.
fn start(directory: &Path) -> (Plane, [Server; 2]) {
    let groups = ["a", "b"].map(|name| Server::start(&Program::Kvtool, &directory.join(name), &[]));
    let plane = Plane(groups[0].endpoint());
    plane.changed(&["join", "a", &groups[0].endpoint()]);
    plane.changed(&["join", "b", &groups[1].endpoint()]);
    plane.changed(&["split", "k/2"]);
    (plane, groups)
}

fn move_last_partition(plane: &Plane) {
    let id = plane.changed(&["list"])["partitions"][1]["id"].to_string();
    plane.changed(&["move", &id, "b"]);
}

async fn send(
    server: &Server,
    method: &str,
    path: &str,
    header: (&str, &str),
    body: &str,
) -> HttpResponse {
    let connection = Http::connect(server.port()).await;
    let response = connection.request(method, path, &[header], body).await;
    response.unwrap()
}

async fn get_json(server: &Server, path: &str) -> Value {
    let (status, text) = call(server, "GET", path, "").await;
    assert_eq!(status, 200, "{text}");
    serde_json::from_str(&text).unwrap()
}

#[tokio::test]
async fn conditions_and_idempotency_keys_hold_across_moves_and_gateways() {
    let directory = tempfile::tempdir().unwrap();
    let (plane, _groups) = start(directory.path());
    let (first, second) = (plane.serve(), plane.serve());
    assert_eq!(
        send(&first, "PUT", KEY, ("If-Match", "*"), "x")
            .await
            .status,
        412
    );
    let created = send(&first, "PUT", KEY, ("If-None-Match", "*"), "a").await;
    let old = created.header("etag").unwrap();
    let once = ("Idempotency-Key", "once");
    let appended = send(&first, "POST", KEY, once, "b").await;
    assert_eq!(appended.header("idempotent-replayed"), None);
    let tag = appended.header("etag").unwrap();
    move_last_partition(&plane);

    let replayed = send(&second, "POST", KEY, once, "b").await;
    assert_eq!(replayed.header("idempotent-replayed"), Some("true"));
    let (weak, list) = (format!("W/{tag}"), format!("\"a,b\", {old}, {tag}"));
    let cases: [(&str, (&str, &str), u16); 14] = [
        ("POST", once, 422),
        ("POST", ("Idempotency-Key", ""), 400),
        ("PUT", ("If-None-Match", "*"), 412),
        ("PUT", ("If-None-Match", tag), 412),
        ("PUT", ("If-Match", old), 412),
        ("PUT", ("If-Match", weak.as_str()), 412),
        ("PUT", ("If-Match", tag.trim_matches('"')), 400),
        ("PUT", ("If-Match", ""), 400),
        ("POST", ("If-Match", old), 412),
        ("DELETE", ("If-Match", old), 412),
        ("GET", ("If-Match", old), 412),
        ("GET", ("If-Match", list.as_str()), 200),
        ("GET", ("If-None-Match", weak.as_str()), 304),
        ("GET", ("If-None-Match", old), 200),
    ];
    for (method, header, status) in cases {
        let response = send(&second, method, KEY, header, "").await;
        assert_eq!(response.status, status, "{method} {header:?}");
        if status < 400 {
            assert_eq!(response.header("etag"), Some(tag));
        }
    }
    assert_eq!(call(&first, "GET", KEY, "").await.1, "ab");

    let racing = [(&first, "1"), (&second, "2"), (&first, "3"), (&second, "4")];
    let racing = racing.map(|(server, body)| send(server, "PUT", KEY, ("If-Match", tag), body));
    let mut statuses: Vec<u16> = join_all(racing).await.iter().map(|it| it.status).collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [204, 412, 412, 412]);
}

#[tokio::test]
async fn keys_are_listed_and_groups_are_checked() {
    let directory = tempfile::tempdir().unwrap();
    let (plane, [_a, b]) = start(directory.path());
    move_last_partition(&plane);
    let gateway = plane.serve();
    let client = ShardClient::new([gateway.endpoint()]).unwrap();
    for key in ["k", "k/0", "k/1", "k/2", "k/3", "k0"] {
        client.put(key, "v").await.unwrap();
    }
    client.put(&b"k/\xff"[..], vec![0xfe_u8]).await.unwrap();
    let page = get_json(&gateway, "/v1/kv?prefix=k/&limit=3").await;
    let items = page["items"].as_array().unwrap();
    let keys: Vec<&str> = items.iter().map(|it| it["key"].as_str().unwrap()).collect();
    assert_eq!(keys, ["k/0", "k/1", "k/2"]);
    let unchanged = ("If-None-Match", items[0]["etag"].as_str().unwrap());
    assert_eq!(
        send(&gateway, "GET", "/v1/kv/k/0", unchanged, "")
            .await
            .status,
        304
    );
    let cursor = page["next"].as_str().unwrap();
    let last = get_json(&gateway, &format!("/v1/kv?prefix=k/&cursor={cursor}")).await;
    assert_eq!(last["items"][0]["key"], "k/3");
    assert_eq!(last["items"][1]["key_base64"], "ay//");
    assert_eq!(last["items"][1]["value_base64"], "/g==");
    assert!(
        last["items"][2].is_null() && last["next"].is_null(),
        "{last}"
    );
    for query in ["limit=0", "limit=10001", "cursor=!", "prefx=k"] {
        let path = format!("/v1/kv?{query}");
        assert_eq!(call(&gateway, "GET", &path, "").await.0, 400, "{query}");
    }

    let metrics = call(&gateway, "GET", "/metrics", "").await.1;
    for line in [
        r#"kvtool_shard_request_duration_seconds_count{api="grpc",method="Put"} 7"#,
        r#"kvtool_shard_request_errors_total{api="rest",method="GET",code="400"} 4"#,
    ] {
        assert!(metrics.lines().any(|it| it == line), "{metrics}");
    }
    let described = get_json(&gateway, "/openapi.json").await;
    for path in described["paths"].as_object().unwrap().keys() {
        let path = path.replace("{key}", "k");
        assert_eq!(call(&gateway, "GET", &path, "").await.0, 200, "{path}");
    }

    drop(b);
    let cluster = get_json(&gateway, "/v1/cluster").await;
    assert_eq!(cluster["groups"][0]["partitions"], json!([1]));
    assert_eq!(cluster["groups"][0]["healthy"], true);
    assert_eq!(cluster["groups"][1]["healthy"], false);
}

#[tokio::test]
async fn gateways_and_nodes_accept_the_listed_host_names() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
    let plane = Plane(master.endpoint());
    let flags = [
        "--shard-group=a",
        "--shard-allowed-hosts=KV,kv.test",
        "--shard-master",
        plane.0.as_str(),
    ];
    let node = Server::start(&Program::Kvtool, &directory.path().join("a"), &flags);
    assert!(node.wait_for_log("is registered"), "{}", node.log());
    let gateway = plane.serve_with("http", &["--allowed-hosts=KV,kv.test"]);
    let cases: [((&str, &str), u16); 5] = [
        (("Host", "kv:2390"), 204),
        (("Host", "KV.test"), 204),
        (("Host", "127.0.0.1"), 204),
        (("Host", "other.test"), 403),
        (("Origin", "http://kv"), 403),
    ];
    for server in [&node, &gateway] {
        for (header, status) in cases {
            let response = send(server, "PUT", KEY, header, "").await;
            assert_eq!(response.status, status, "{header:?}");
        }
    }
    assert_eq!(get_json(&node, "/v1/cluster").await["group"], "a");
    let metrics = call(&node, "GET", "/metrics", "").await.1;
    assert!(
        metrics.contains(r#"{api="rest",method="PUT",code="403"} 2"#),
        "{metrics}"
    );
    let (done, output) = plane.run(&["serve", "--allowed-hosts=kv:2390"]);
    assert!(
        !done && output.contains("omit the scheme and the port"),
        "{output}"
    );
}
