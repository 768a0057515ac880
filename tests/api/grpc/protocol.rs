//! Calls that the gRPC specification forbids to execute, and deadlines. etcd passes the tests of
//! headers and streams too. It executes a message as soon as it has read it, so it applies some
//! cancelled and late calls that kvtool does not.

use super::*;
use crate::support::client::Client;
use crate::support::json::post;
use crate::support::server::{Program, Server};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::{LeaseGrantRequest, LeaseLeasesRequest, RangeRequest};
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

const GRANT: &str = "/etcdserverpb.Lease/LeaseGrant";

async fn start(flags: &[&str]) -> (Server, Connection, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::subject(), directory.path(), flags);
    let connection = Connection::open(server.port()).await;
    (server, connection, directory)
}

/// Returns a write that takes the fast path, and one that tonic decodes.
fn writes() -> [(&'static str, Bytes); 2] {
    let grant = framed(&LeaseGrantRequest { id: 0, ttl: 1000 });
    [(PUT, put("key", 1)), (GRANT, grant)]
}

/// Makes both writes in a valid way, and checks that they are the only ones ever applied.
async fn assert_nothing_was_applied(server: &Server, connection: &Connection) {
    for (path, body) in writes() {
        let call = connection.call(head(path).header("grpc-timeout", "1H"), body);
        assert_eq!(call.await.status().await, Code::Ok);
    }
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let range = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let range = client.kv.range(range).await.unwrap().into_inner();
    let leases = client.lease.lease_leases(LeaseLeasesRequest {}).await;
    let leases = leases.unwrap().into_inner().leases;
    assert_eq!((range.kvs[0].version, leases.len()), (1, 1));
}

#[tokio::test]
async fn call_with_invalid_headers_is_not_applied() {
    let (server, connection, _directory) = start(&[]).await;
    for (path, body) in writes() {
        let typed = |content_type: &str| {
            let head = Request::post(format!("http://localhost{path}"));
            head.header("content-type", content_type)
        };
        let timed = |timeout: &str| head(path).header("grpc-timeout", timeout);
        for (head, http, grpc) in [
            (head(path).method("GET"), 405, Code::Internal),
            (head(path).method("PUT"), 405, Code::Internal),
            (timed("soon"), 400, Code::Internal),
            (timed("5"), 400, Code::Internal),
            (timed("+5S"), 400, Code::Internal),
            (timed("123456789S"), 400, Code::Internal),
            (typed("application/grpc-web"), 415, Code::InvalidArgument),
            (
                typed("application/grpc-web+proto"),
                415,
                Code::InvalidArgument,
            ),
            (typed("text/plain"), 415, Code::InvalidArgument),
            (timed("0n"), 200, Code::DeadlineExceeded),
            (timed("1n"), 200, Code::DeadlineExceeded),
        ] {
            let case = format!("{head:?}");
            let call = connection.call(head, body.clone()).await;
            let response = call.response.await.unwrap();
            let code = Status::from_header_map(response.headers()).map(|it| it.code());
            assert_eq!(
                (response.status().as_u16(), code),
                (http, Some(grpc)),
                "{case}"
            );
        }
    }
    assert_nothing_was_applied(&server, &connection).await;
}

#[tokio::test]
async fn call_that_is_cancelled_before_its_end_is_not_applied() {
    let (server, connection, _directory) = start(&[]).await;
    for (path, body) in writes() {
        for reason in [Reason::CANCEL, Reason::NO_ERROR] {
            let mut call = connection.start(head(path), body.clone()).await;
            // A reset discards unsent data, so first complete another call on the connection.
            let other = connection.call(head("/etcdserverpb.Lease/LeaseLeases"), framed(&()));
            assert_eq!(other.await.status().await, Code::Ok);
            call.request.send_reset(reason);
        }
    }
    assert_nothing_was_applied(&server, &connection).await;
}

#[tokio::test]
async fn call_that_ends_after_its_deadline_is_not_applied() {
    let (server, connection, _directory) = start(&[]).await;
    for (path, body) in writes() {
        let head = head(path).header("grpc-timeout", "300m");
        let mut call = connection.start(head, Bytes::new()).await;
        let other = connection.call(super::head("/etcdserverpb.Lease/LeaseLeases"), framed(&()));
        assert_eq!(other.await.status().await, Code::Ok);
        // When the server resumes, it finds both the request and the expired timer.
        server.signal("STOP");
        sleep(Duration::from_millis(400)).await;
        call.send(body, true);
        sleep(Duration::from_millis(50)).await;
        server.signal("CONT");
        assert_ne!(call.status().await, Code::Ok);
    }
    assert_nothing_was_applied(&server, &connection).await;
}

#[tokio::test]
async fn deadline_ends_streams() {
    let (server, connection, _directory) = start(&[]).await;
    for (path, body) in [
        (WATCH, create_watcher("key")),
        ("/etcdserverpb.Lease/LeaseKeepAlive", framed(&())),
    ] {
        let head = head(path).header("grpc-timeout", "300m");
        let call = connection.start(head, body).await;
        let code = timeout(TIMEOUT, call.status()).await.unwrap();
        // etcd resets the stream.
        assert!(
            matches!(code, Code::DeadlineExceeded | Code::Cancelled),
            "{code:?}"
        );
    }
    let create = r#"{"create_request":{"key":"YQ=="}}"#;
    let watch = post(
        server.port(),
        "/v3/watch",
        &[("Grpc-Timeout", "300m")],
        create,
    )
    .await;
    let text = watch.text().await;
    assert!(text.contains(r#""code":4"#), "{text}");
    let put = post(
        server.port(),
        "/v3/kv/put",
        &[("Grpc-Timeout", "soon")],
        "{}",
    )
    .await;
    assert!(put.text().await.contains("invalid grpc-timeout: soon"));
}

#[tokio::test]
async fn oversized_request_is_logged_with_its_size_and_the_limit() {
    let (server, connection, _directory) = start(&["--max-request-bytes=1234"]).await;
    let large_watcher = create_watcher(vec![7; 700_000]);
    for (path, body, code, size) in [
        (PUT, put("key", 5000), Code::InvalidArgument, "size=50"),
        (
            PUT,
            put("key", 600_000),
            Code::ResourceExhausted,
            "size=6000",
        ),
        (WATCH, large_watcher, Code::ResourceExhausted, "size=7000"),
    ] {
        assert_eq!(connection.call(head(path), body).await.status().await, code);
        assert!(server.wait_for_log(&format!("accept it {size}")), "{size}");
    }
    assert_eq!(server.logged("larger than --max-request-bytes"), 3);
    assert_eq!(server.logged("limit=1234"), 3);
}

/// HTTP/2 allows these frames, and some proxies add one to each request.
#[tokio::test]
async fn empty_data_frames_do_not_end_a_connection() {
    let (_server, connection, _directory) = start(&[]).await;
    let get = framed(&RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    });
    for _ in 0..300 {
        let mut call = connection
            .start(head("/etcdserverpb.KV/Range"), Bytes::new())
            .await;
        call.send(get.clone(), true);
        assert_eq!(call.status().await, Code::Ok);
    }
}
