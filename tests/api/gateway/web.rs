//! Tests the gateway's HTTP behavior: access control, listeners and limits.

use super::MIN_BCRYPT_COST;
use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::{Client, get};
use crate::support::json::{Http, post};
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server, free_port};
use kvtool::pb::etcdserverpb::RangeRequest;
use serde_json::json;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

const RANGE: &str = r#"{"key":"Zm9v"}"#;

fn serve(directory: &Path, arguments: &[&str]) -> Server {
    Server::start(&Program::Kvtool, directory, arguments)
}

/// Starts an HTTPS-only server that requires client certificates signed by `authority`.
fn serve_tls(directory: &Path, authority: &CertificateAuthority, arguments: &[&str]) -> Server {
    let files = authority.issue_files(directory);
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store", "local", MIN_BCRYPT_COST, "--data-dir"]);
    command.arg(directory.join("data"));
    command.arg(format!("--listen-client-urls=https://127.0.0.1:{port}"));
    for (flag, path) in [
        ("cert-file", &files.certificate),
        ("key-file", &files.key),
        ("trusted-ca-file", &files.authority),
    ] {
        command.arg(format!("--{flag}={}", path.display()));
    }
    command.args(arguments);
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

#[tokio::test]
async fn streams_are_full_duplex() {
    let directory = tempfile::tempdir().unwrap();
    let mut server = serve(directory.path(), &[]);
    let http = Http::connect(server.port()).await;
    let mut sending = http.begin("/v3/watch", &[]).await;
    sending.send(r#"{"create_request":{"ke"#).await;
    sending.send(r#"y":"Zm9v"}}"#).await;
    let mut watch = sending.response().await;
    assert_eq!(watch.status, 200);
    assert_eq!(watch.value().await["result"]["created"], true);
    for revision in ["2", "3"] {
        let put = post(server.port(), "/v3/kv/put", &[], r#"{"key":"Zm9v"}"#).await;
        assert_eq!(put.json().await["header"]["revision"], revision);
        let event = watch.value().await;
        assert_eq!(event["result"]["events"][0]["kv"]["mod_revision"], revision);
    }
    watch.send(r#"{"cancel_request":{}}"#).await;
    assert_eq!(watch.value().await["result"]["canceled"], true);
    // Server shutdown ends the stream, with the error as its last line.
    let ended = tokio::task::spawn_blocking(move || server.terminate());
    let last = watch.value().await;
    assert_eq!(
        last,
        json!({"error": {"code": 14, "message": "etcdserver: server stopped"}})
    );
    assert_eq!(watch.line().await, None);
    assert!(ended.await.unwrap().success());
}

#[tokio::test]
async fn malformed_stream_message_gets_an_error() {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(directory.path(), &[]);
    // etcd instead stops reading requests and leaves the client waiting.
    for (path, body) in [
        ("/v3/watch", r#"{"create_request":5}"#),
        ("/v3/watch", "{bad"),
        ("/v3/lease/keepalive", "[]"),
    ] {
        let response = post(server.port(), path, &[], body).await;
        assert_eq!(response.status, 400, "{path} {body}");
        let expected = response.json().await;
        assert_eq!(expected["error"]["code"], 3, "{expected}");
    }
    // After valid messages, the error is the last line.
    let body = r#"{"create_request":{"key":"Zm9v"}}{"create_request":5}"#;
    let mut response = post(server.port(), "/v3/watch", &[], body).await;
    let mut last = response.value().await;
    while let Some(line) = response.line().await {
        last = serde_json::from_str(&line).unwrap();
    }
    assert_eq!(last["error"]["code"], 3, "{last}");
}

#[tokio::test]
async fn grpc_timeout_header_limits_the_call() {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(directory.path(), &[]);
    let name = r#"{"name":"bA=="}"#;
    let lock = |headers| post(server.port(), "/v3/lock/lock", headers, name);
    assert_eq!(lock(&[]).await.status, 200);
    // The first caller still holds the lock.
    let late = lock(&[("Grpc-Timeout", "50m")]).await;
    assert_eq!(late.status, 504);
    let expected = json!({"code": 4, "message": "context deadline exceeded"});
    assert_eq!(late.json().await, expected);
    // The election has no leader, so the stream has no first response.
    let (path, name) = ("/v3/election/observe", r#"{"name":"ZQ=="}"#);
    let late = post(server.port(), path, &[("Grpc-Timeout", "50m")], name).await;
    assert_eq!(late.status, 504);
    assert_eq!(late.json().await, json!({"error": expected}));
}

#[tokio::test]
async fn oversized_body_is_rejected_before_it_is_fully_buffered() {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(directory.path(), &["--max-request-bytes=1000"]);
    let put = |bytes: usize| format!(r#"{{"key":"Zm9v","value":"{}"}}"#, "AAAA".repeat(bytes / 3));
    let response = post(server.port(), "/v3/kv/put", &[], &put(900)).await;
    assert_eq!(response.status, 200);
    let response = post(server.port(), "/v3/kv/put", &[], &put(1200)).await;
    assert_eq!(response.status, 400);
    let expected = json!({"code": 3, "message": "etcdserver: request is too large"});
    assert_eq!(response.json().await, expected);
    // gRPC's own limit is 512 KiB higher.
    let response = post(server.port(), "/v3/kv/put", &[], &put(600_000)).await;
    assert_eq!(response.status, 429);
    let expected = response.json().await;
    let message = expected["message"].as_str().unwrap();
    assert!(
        message.starts_with("grpc: received message larger than max"),
        "{expected}"
    );
    // An endless body: send exactly one byte too many, so that the server reads all of it.
    let bound = 4 * (1000 + 512 * 1024);
    let http = Http::connect(server.port()).await;
    let mut sending = http.begin("/v3/kv/put", &[]).await;
    sending
        .send(&format!(r#"{{"key":"{}"#, "A".repeat(bound - 7)))
        .await;
    assert_eq!(sending.response().await.status, 429);
}

#[tokio::test]
async fn cors_allows_only_listed_origins() {
    let directory = tempfile::tempdir().unwrap();
    let allowed = async |server: &Server, method: &str, path: &str, origin: &str| {
        let http = Http::connect(server.port()).await;
        let headers = [("Origin", origin)];
        let asked = http.request(method, path, &headers, RANGE);
        let response = asked.await.unwrap();
        let allowed = response
            .header("access-control-allow-origin")
            .map(str::to_owned);
        for name in ["methods", "headers"] {
            let name = format!("access-control-allow-{name}");
            assert_eq!(response.header(&name).is_some(), allowed.is_some());
        }
        (response.status, allowed)
    };
    let own = Some("http://a.example:1".to_owned());
    let server = serve(
        &directory.path().join("one"),
        &["--cors=http://a.example:1"],
    );
    let asked = async |method, path, origin| allowed(&server, method, path, origin).await;
    let (a, b) = ("http://a.example:1", "http://b.example:1");
    assert_eq!(asked("POST", "/v3/kv/range", a).await, (200, own.clone()));
    assert_eq!(
        asked("OPTIONS", "/v3/kv/range", a).await,
        (200, own.clone())
    );
    assert_eq!(asked("GET", "/health", a).await, (200, own));
    assert_eq!(asked("POST", "/v3/kv/range", b).await, (403, None));
    assert_eq!(asked("OPTIONS", "/v3/kv/range", b).await, (200, None));
    drop(server);
    let server = serve(&directory.path().join("none"), &[]);
    assert_eq!(
        allowed(&server, "POST", "/v3/kv/range", a).await,
        (403, None)
    );
    drop(server);
    let server = serve(&directory.path().join("all"), &["--cors=*"]);
    let any = Some("*".to_owned());
    assert_eq!(
        allowed(&server, "OPTIONS", "/v3/watch", a).await,
        (200, any.clone())
    );
    assert_eq!(allowed(&server, "POST", "/v3/kv/none", b).await, (404, any));
}

#[tokio::test]
async fn host_whitelist_applies_to_plain_http() {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(directory.path(), &["--host-whitelist=localhost,::1"]);
    for (host, status) in [
        ("localhost:1", 200),
        ("[::1]:1", 200),
        ("evil.example", 421),
    ] {
        let headers = [("Host", host)];
        let asked = post(server.port(), "/v3/kv/range", &headers, RANGE);
        assert_eq!(asked.await.status, status, "{host}");
        let health = Http::connect(server.port()).await;
        let health = health.request("GET", "/health", &headers, "");
        assert_eq!(health.await.unwrap().status, status, "{host}");
    }
    // gRPC is exempt, because browsers cannot send it.
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.kv.put(put_request("a", "")).await.unwrap();
}

#[tokio::test]
async fn gateway_can_be_disabled_and_follows_the_http_urls() {
    let directory = tempfile::tempdir().unwrap();
    let off = serve(
        &directory.path().join("off"),
        &["--enable-grpc-gateway=false"],
    );
    let response = post(off.port(), "/v3/kv/range", &[], RANGE).await;
    assert_eq!(response.status, 404);
    assert_eq!(response.text().await, "404 page not found\n");
    drop(off);
    let http = free_port();
    let url = format!("--listen-client-http-urls=http://127.0.0.1:{http}");
    let apart = serve(&directory.path().join("apart"), &[&url]);
    let response = post(http, "/v3/kv/put", &[], r#"{"key":"Zm9v","value":"YmFy"}"#).await;
    assert_eq!(response.status, 200);
    let mut client = Client::connect(&apart.endpoint()).await.unwrap();
    let found = client.kv.range(RangeRequest {
        key: "foo".into(),
        ..Default::default()
    });
    assert_eq!(found.await.unwrap().into_inner().kvs[0].value, "bar");
    for path in ["/v3/kv/range", "/health"] {
        let response = get(apart.port(), path).await;
        assert!(response.starts_with("HTTP/1.1 404 "), "{response}");
    }
    assert!(get(http, "/v3/kv/range").await.contains("501"));
    assert!(get(http, "/health").await.contains("true"));
}

#[tokio::test]
async fn certificate_common_name_is_not_a_gateway_user() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let trusted = authority.pem();
    let server = serve_tls(directory.path(), &authority, &["--client-cert-auth"]);
    let root = authority.issue_to("root", &["localhost"], 1);
    let nameless = authority.issue_to("", &["localhost"], 2);
    let ask = async |identity, path: &str, headers: &[(&str, &str)], body: &str| {
        let http = Http::connect_tls(server.port(), &trusted, Some(identity))
            .await
            .unwrap();
        http.request("POST", &format!("/v3{path}"), headers, body)
            .await
            .unwrap()
    };
    for (path, body) in [
        ("/auth/user/add", r#"{"name":"root","password":"r"}"#),
        ("/auth/user/grant", r#"{"user":"root","role":"root"}"#),
        ("/auth/role/add", r#"{"name":"root"}"#),
        ("/auth/enable", "{}"),
    ] {
        assert_eq!(ask(&root, path, &[], body).await.status, 200, "{path}");
    }
    // As in etcd, a certificate that would identify a user over gRPC is rejected, with or without a
    // token.
    let ignored = "CommonName of client sending a request against gateway will be ignored and not \
                   used as expected\n";
    for headers in [&[][..], &[("Authorization", "nonsense")]] {
        let response = ask(&root, "/kv/range", headers, RANGE).await;
        assert_eq!(response.status, 400);
        assert_eq!(response.text().await, ignored);
    }
    let response = ask(&nameless, "/kv/range", &[], RANGE).await;
    let expected = json!({"code": 3, "message": "etcdserver: user name is empty"});
    assert_eq!((response.status, response.json().await), (400, expected));
    let login = r#"{"name":"root","password":"r"}"#;
    let login = ask(&nameless, "/auth/authenticate", &[], login)
        .await
        .json()
        .await;
    let token = [("Authorization", login["token"].as_str().unwrap())];
    assert_eq!(ask(&nameless, "/kv/range", &token, RANGE).await.status, 200);
    // `/health` is not part of the gateway.
    let http = Http::connect_tls(server.port(), &trusted, Some(&root))
        .await
        .unwrap();
    assert_eq!(
        http.request("GET", "/health", &[], "")
            .await
            .unwrap()
            .status,
        200
    );
}

#[tokio::test]
async fn certificate_selects_the_gateway_instance() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let trusted = authority.pem();
    let server = serve_tls(
        directory.path(),
        &authority,
        &["--instance-from=client-cert"],
    );
    let ask = async |tenant: &str, path: &str, body: &str| {
        let identity = authority.issue_to(tenant, &["localhost"], 1);
        let http = Http::connect_tls(server.port(), &trusted, Some(&identity))
            .await
            .unwrap();
        let path = format!("/v3{path}");
        let response = http.request("POST", &path, &[], body).await.unwrap();
        (response.status, response.json().await)
    };
    let put = r#"{"key":"Zm9v","value":"YmFy"}"#;
    assert_eq!(ask("one", "/kv/put", put).await.0, 200);
    assert_eq!(
        ask("one", "/kv/range", RANGE).await.1["kvs"][0]["value"],
        "YmFy"
    );
    let (status, found) = ask("two", "/kv/range", RANGE).await;
    assert_eq!((status, &found["kvs"]), (200, &serde_json::Value::Null));
    // Tenants may not run server-wide operations.
    assert_eq!(ask("one", "/maintenance/defragment", "{}").await.0, 403);
}

#[tokio::test]
async fn http_and_https_share_a_port() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let port = free_port();
    let files = authority.issue_files(directory.path());
    let mut command = support::kvtool();
    command.args(["serve", "--store", "memory"]);
    command.arg(format!(
        "--listen-client-urls=http://127.0.0.1:{port},https://127.0.0.1:{port}"
    ));
    command.arg(format!("--cert-file={}", files.certificate.display()));
    command.arg(format!("--key-file={}", files.key.display()));
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let put = r#"{"key":"Zm9v","value":"YmFy"}"#;
    assert_eq!(post(port, "/v3/kv/put", &[], put).await.status, 200);
    let http = Http::connect_tls(port, &authority.pem(), None)
        .await
        .unwrap();
    let response = http
        .request("POST", "/v3/kv/range", &[], RANGE)
        .await
        .unwrap();
    assert_eq!(response.json().await["kvs"][0]["value"], "YmFy");
    let mut plain = Client::connect(&server.endpoint()).await.unwrap();
    let range = || RangeRequest {
        key: "foo".into(),
        ..Default::default()
    };
    assert_eq!(plain.kv.range(range()).await.unwrap().into_inner().count, 1);
    let tls = tonic::transport::ClientTlsConfig::new();
    let tls = tls.ca_certificate(tonic::transport::Certificate::from_pem(authority.pem()));
    let url = format!("https://localhost:{port}");
    let endpoint = tonic::transport::Endpoint::from_shared(url).unwrap();
    let channel = endpoint.tls_config(tls).unwrap().connect().await.unwrap();
    let mut encrypted = Client::over(channel);
    assert_eq!(
        encrypted
            .kv
            .range(range())
            .await
            .unwrap()
            .into_inner()
            .count,
        1
    );
}

/// The end of a request body may arrive after its JSON is complete. The connection must stay usable
/// for the next request.
#[tokio::test]
async fn a_connection_outlives_a_request_that_ends_late() {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(directory.path(), &[]);
    let mut stream = TcpStream::connect(("127.0.0.1", server.port()))
        .await
        .unwrap();
    for (path, status) in [("range", "200 OK"), ("none", "404 Not Found")].repeat(2) {
        let begun = format!(
            "POST /v3/kv/{path} HTTP/1.1\r\nhost: localhost\r\n\
             transfer-encoding: chunked\r\n\r\n{:x}\r\n{RANGE}\r\n",
            RANGE.len()
        );
        stream.write_all(begun.as_bytes()).await.unwrap();
        let early = timeout(Duration::from_millis(100), stream.peek(&mut [0])).await;
        assert!(early.is_err(), "response before the end of the request");
        stream.write_all(b"0\r\n\r\n").await.unwrap();
        let mut response = Vec::new();
        while !response.ends_with(b"}") {
            assert!(stream.read_buf(&mut response).await.unwrap() > 0);
        }
        let head = format!("HTTP/1.1 {status}\r\n");
        assert!(response.starts_with(head.as_bytes()));
    }
}
