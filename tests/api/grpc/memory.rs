//! One connection tries to use unlimited memory. The server runs under a memory cap, and must reject
//! the excess and keep serving.

use super::*;
use crate::support::server::{Server, free_port};
use crate::support::wait::TIMEOUT;
use crate::support::{self, long, note, skip};
use kvtool::pb::etcdserverpb::{RangeRequest, WatchResponse};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use tokio::time::timeout;

/// The most resident memory that the server may ever use.
const RESIDENT_KIB_MAX: u64 = 1 << 20;
/// The limit on the server's data segment, which protects the machine if a test fails. It is higher
/// because the allocator maps more memory than it touches.
const CAP_BYTES: u64 = 3 << 30;
const MIB: usize = 1 << 20;

fn start() -> Server {
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store", "memory", "--listen-client-urls"]);
    command.arg(format!("http://127.0.0.1:{port}"));
    // Only the limits of one connection apply, whatever the memory of the machine.
    command.arg("--max-memory=0");
    // The stacks of threads count against the cap.
    command.env("TOKIO_WORKER_THREADS", "4");
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let cap = Rlimit {
        current: Some(CAP_BYTES),
        maximum: Some(CAP_BYTES),
    };
    prlimit(Pid::from_raw(server.pid() as i32), Resource::Data, cap).unwrap();
    server
}

/// Writes a key over a connection of its own.
async fn write(server: &Server, key: &str, value_bytes: usize) {
    let connection = Connection::open(server.port()).await;
    let call = connection.call(head(PUT), put(key, value_bytes)).await;
    assert_eq!(call.status().await, Code::Ok);
}

/// Checks that the server has stayed within its memory, and that it serves other connections.
async fn assert_healthy(server: &Server, case: &str) {
    write(server, "other", 1).await;
    let peak_kib = server.memory_kib("VmHWM").unwrap();
    note(
        "grpc::memory",
        &format!("{case}: peak of {} MiB", peak_kib >> 10),
    );
    assert!(peak_kib < RESIDENT_KIB_MAX, "{case}: {peak_kib} KiB");
}

/// Opens `count` watch streams. Returns those that the server accepts.
async fn watch(
    connection: &Connection,
    count: usize,
    head: impl Fn() -> request::Builder,
) -> Vec<(Call, RecvStream)> {
    let mut streams = Vec::new();
    for _ in 0..count / 100 {
        let mut calls = Vec::new();
        for _ in 0..100 {
            calls.push(connection.start(head(), create_watcher("key")).await);
        }
        for mut call in calls {
            match call.first_data().await {
                Ok((_, body)) => streams.push((call, body)),
                Err(code) => assert_eq!(code, Code::ResourceExhausted),
            }
        }
    }
    streams
}

#[tokio::test]
async fn streams_are_limited_well_above_real_use() {
    let server = start();
    let connection = Connection::open(server.port()).await;
    let mut streams = watch(&connection, 20_000, || head(WATCH)).await;
    assert_eq!(streams.len(), 20_000);
    let excess = watch(&connection, 13_000, || head(WATCH)).await;
    assert!(excess.len() < 13_000);
    assert!(server.wait_for_log("--max-concurrent-streams"));
    write(&server, "key", 1).await;
    for (_, body) in &mut streams {
        let data = timeout(TIMEOUT, body.data()).await.unwrap().unwrap();
        let response = WatchResponse::decode(&data.unwrap()[5..]).unwrap();
        assert_eq!(response.events.len(), 1);
    }
    assert_healthy(&server, "watch streams").await;
    // Closing streams frees their memory.
    streams.truncate(19_000);
    let retrying = async { while watch(&connection, 100, || head(WATCH)).await.len() < 100 {} };
    timeout(TIMEOUT, retrying).await.unwrap();
}

/// Starts `count` calls with the same unfinished request.
async fn leave_unfinished(
    connection: &Connection,
    count: usize,
    path: &str,
    body: &Bytes,
) -> Vec<Call> {
    let mut calls = Vec::new();
    for _ in 0..count {
        let head = match path.starts_with("/v3") {
            true => Request::post(format!("http://localhost{path}")),
            false => head(path),
        };
        calls.push(connection.start(head, body.clone()).await);
    }
    calls
}

/// A gRPC request counts with the size that its prefix declares, so the quick test sends only that.
#[tokio::test]
async fn unfinished_requests_are_limited() {
    let request = put("key", MIB).slice(..if long() { MIB } else { 10 });
    let mut cases = vec![(PUT, request.clone()), (WATCH, request.clone())];
    if long() {
        let json = format!(r#"{{"key":"{}"#, "A".repeat(MIB));
        cases.push(("/v3/kv/put", json.into()));
    }
    for (path, body) in cases {
        let server = start();
        let connection = Connection::open(server.port()).await;
        let _calls = leave_unfinished(&connection, 1200, path, &body).await;
        assert!(wait_for_rejection(&server).await);
        // The client sends the data of all streams in turn, so a last call makes progress only
        // together with the others. The server may reject it, too.
        let last = connection.call(head(PUT), put("key", MIB)).await;
        let code = last.status().await;
        assert!(
            matches!(code, Code::Ok | Code::ResourceExhausted),
            "{code:?}"
        );
        assert_healthy(&server, path).await;
    }
}

/// Waits for the warning about rejected calls, without blocking the client's connections.
async fn wait_for_rejection(server: &Server) -> bool {
    let logged = async {
        while server.logged("has reached its memory limit") == 0 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(TIMEOUT, logged).await.is_ok()
}

#[tokio::test]
async fn unread_responses_are_limited() {
    let server = start();
    write(&server, "key", MIB).await;
    let connection = Connection::open(server.port()).await;
    let range = framed(&RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    });
    let mut calls = Vec::new();
    for _ in 0..2000 {
        let head = head("/etcdserverpb.KV/Range");
        calls.push(connection.call(head, range.clone()).await);
    }
    let mut unread = Vec::new();
    for call in &mut calls {
        match call.first_data().await {
            Ok(response) => unread.push(response),
            Err(code) => assert_eq!(code, Code::ResourceExhausted),
        }
    }
    assert!((256..1000).contains(&unread.len()), "{}", unread.len());
    assert_healthy(&server, "unread responses").await;
}

#[tokio::test]
async fn watchers_of_one_stream_are_limited() {
    let server = start();
    let connection = Connection::open(server.port()).await;
    // Use up most of the connection's budget without sending much.
    let _calls = leave_unfinished(&connection, 480, PUT, &put("key", MIB).slice(..10)).await;
    let create = create_watcher(vec![7; MIB]);
    let mut call = connection.start(head(WATCH), create.clone()).await;
    let (_, mut body) = call.first_data().await.unwrap();
    for watchers in 1.. {
        assert!(watchers < 100);
        call.send(create.clone(), false);
        let data = body.data().await.unwrap().unwrap();
        let response = WatchResponse::decode(&data[5..]).unwrap();
        if response.canceled {
            assert!(response.cancel_reason.contains("too many requests"));
            break;
        }
    }
    assert_healthy(&server, "watchers").await;
}

/// Each stream encodes its own copy of an event, so the server must not do that for all at once.
#[tokio::test]
async fn large_event_reaches_many_streams() {
    if !long() {
        return skip("grpc::memory::large_event", "set KVTOOL_TEST_LONG=1");
    }
    let server = start();
    let connection = Connection::open(server.port()).await;
    let streams = watch(&connection, 1200, || head(WATCH)).await;
    write(&server, "key", MIB).await;
    let readers = streams.into_iter().map(|(call, mut body)| {
        tokio::spawn(async move {
            let mut bytes = 0;
            while bytes < MIB {
                let data = body.data().await.unwrap().unwrap();
                body.flow_control().release_capacity(data.len()).unwrap();
                bytes += data.len();
            }
            (call, body)
        })
    });
    let reading = futures_util::future::try_join_all(readers);
    let _open = timeout(TIMEOUT, reading).await.unwrap().unwrap();
    assert_healthy(&server, "large event").await;
}
