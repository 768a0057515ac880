//! Ordinary load under the limits of a small container. None of it may be refused.

use super::*;
use crate::server::metrics::Page;
use crate::support::cgroup::Cgroup;
use crate::support::client::Client;
use crate::support::mount::Mount;
use crate::support::server::{Etcd, Program, Server};
use crate::support::wait::{TIMEOUT, block_until};
use crate::support::{self, env_number, needs, note, repeat_on};
use futures_util::future::join_all;
use kvtool::pb::etcdserverpb::SnapshotRequest;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::net::SocketAddr;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

pub(super) fn metric(server: &Server, name: &str) -> f64 {
    Page::of(SocketAddr::from(([127, 0, 0, 1], server.port()))).sample(name)
}

/// Lets the test open more connections than the usual soft limit allows.
fn raise_file_limit() {
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(
        Resource::Nofile,
        Rlimit {
            current: maximum,
            maximum,
        },
    )
    .unwrap();
}

/// Opens a watch stream that stays idle, unless the server refuses it.
async fn watch(connection: &Connection) -> Option<(Call, RecvStream)> {
    let mut call = connection.start(head(WATCH), create_watcher("idle")).await;
    let (_, events) = call.first_data().await.ok()?;
    Some((call, events))
}

async fn write(connection: &Connection, key: &str, value_bytes: usize) {
    let call = connection.call(head(PUT), put(key, value_bytes)).await;
    assert_eq!(call.status().await, Code::Ok, "{key}");
}

/// Runs the Kubernetes workload beside idle clients, both in proportion to the limit. Returns `None`
/// without cgroups, and else what failed.
async fn run_kubernetes(program: &Program, limit_mib: u64) -> Option<Result<(), String>> {
    let cgroup = Cgroup::new("Kubernetes in small containers", limit_mib)?;
    // The files of a tmpfs would count against the limit.
    let directory = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let server = Server::start_after(&cgroup.entry(), program, directory.path());
    let mut idle = Vec::new();
    for _ in 0..limit_mib {
        let connection = Connection::open(server.port()).await;
        for _ in 0..5 {
            let Some(stream) = watch(&connection).await else {
                return Some(Err(format!("watch stream {} failed", idle.len())));
            };
            idle.push(stream);
        }
    }
    let mut bench = support::kvtool();
    bench.args(["bench", "kubernetes", "--endpoints", &server.endpoint()]);
    bench.args(["--nodes", &limit_mib.to_string(), "--api-servers=3"]);
    bench.args([
        "--duration=3s",
        "--compact-interval=1s",
        "--max-error-rate=0",
    ]);
    bench.arg("--command-timeout=2m");
    let output = tokio::task::spawn_blocking(move || bench.output()).await;
    let output = output.unwrap().unwrap();
    Some(match output.status.success() {
        true => Ok(()),
        false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kubernetes_and_idle_clients_fit_where_they_fit_etcd() {
    // That stage has few tests, whose load would make the requests of a debug build time out.
    needs("disk");
    raise_file_limit();
    let largest: u64 = env_number("KVTOOL_TEST_MEMORY_MIB", 128);
    let etcd = Etcd::reference("etcd in small containers").map(Program::Etcd);
    for limit_mib in [128, 256, 512].into_iter().filter(|it| *it <= largest) {
        let Some(outcome) = run_kubernetes(&Program::Kvtool, limit_mib).await else {
            return;
        };
        assert_eq!(outcome, Ok(()), "{limit_mib} MiB");
        // kvtool must serve this load even if etcd is killed, so that is only reported.
        if let Some(etcd) = &etcd {
            let is_served = run_kubernetes(etcd, limit_mib).await == Some(Ok(()));
            note(
                &format!("{limit_mib} MiB"),
                &format!("etcd serves the same load: {is_served}"),
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_that_take_all_their_memory_do_not_block_writes() {
    let directory = TempDir::new().unwrap();
    let server = Server::start(&Program::Kvtool, directory.path(), &["--max-memory=128MiB"]);
    let connection = Connection::open(server.port()).await;
    let mut streams = Vec::new();
    while let Some(stream) = watch(&connection).await {
        streams.push(stream);
    }
    assert!((3000..8000).contains(&streams.len()), "{}", streams.len());
    write(&connection, "small", 1).await;
    write(&connection, "large", 1 << 20).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn json_list_borrows_the_memory_that_nothing_else_needs() {
    let directory = TempDir::new().unwrap();
    let server = Server::start(&Program::Kvtool, directory.path(), &["--max-memory=256MiB"]);
    let connection = Connection::open(server.port()).await;
    for number in 0..20 {
        write(&connection, &format!("k/{number}"), 1 << 20).await;
    }
    let body = r#"{"key":"ay8=","range_end":"azA="}"#;
    let head = "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length:";
    let request = format!("{head} {}\r\n\r\n{body}", body.len());
    let mut stream = TcpStream::connect(("127.0.0.1", server.port()))
        .await
        .unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert_eq!(
        response.matches(r#""value""#).count(),
        20,
        "{response:.300}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_follows_a_limit_that_changes() {
    let Some(cgroup) = Cgroup::new("a resized container", 2048) else {
        return;
    };
    let directory = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let server = Server::start_after(&cgroup.entry(), &Program::Kvtool, directory.path());
    let pool_mib = || metric(&server, "kvtool_memory_share_bytes") as u64 >> 20;
    let resize = async |limit_mib: u64| {
        cgroup.limit(limit_mib);
        let following = async {
            while !(limit_mib / 8..limit_mib).contains(&pool_mib()) {
                sleep(Duration::from_millis(100)).await;
            }
        };
        timeout(TIMEOUT, following).await.unwrap();
    };
    resize(192).await;
    // The cache and the memtables of the first limit would hold all of this.
    let connection = Connection::open(server.port()).await;
    for number in 0..250 {
        write(&connection, &number.to_string(), 1 << 20).await;
    }
    resize(2048).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_beyond_the_file_limit_are_closed_logged_and_counted() {
    raise_file_limit();
    let directory = TempDir::new().unwrap();
    let server = Server::start_after("ulimit -n 1024", &Program::Kvtool, directory.path());
    let connect = async || {
        let mut stream = TcpStream::connect(("127.0.0.1", server.port()))
            .await
            .ok()?;
        let request = b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n";
        stream.write_all(request).await.ok()?;
        timeout(TIMEOUT, stream.read_u8()).await.unwrap().ok()?;
        Some(stream)
    };
    let writer = Connection::open(server.port()).await;
    let mut served = Vec::new();
    while let Some(stream) = connect().await {
        served.push(stream);
    }
    // etcd serves 874.
    assert!(served.len() >= 850, "{}", served.len());
    assert!(connect().await.is_none());
    assert!(server.wait_for_log("at its connection limit"));
    // The store still has descriptors for its flushes.
    for number in 0..80 {
        write(&writer, &number.to_string(), 1 << 20).await;
    }
    drop(served);
    while connect().await.is_none() {}
    assert!(metric(&server, "kvtool_connections_refused_total") >= 2.0);
}

#[test]
fn emptied_server_returns_its_memory() {
    let directory = TempDir::new().unwrap();
    let server = Server::start(&Program::Kvtool, directory.path(), &["--max-memory=2GiB"]);
    let anonymous_mib = || server.memory_kib("RssAnon").unwrap() >> 10;
    let run = |line: &str| {
        let mut command = support::kvtool();
        command.args(line.split(' '));
        let output = command.args(["--endpoints", &server.endpoint()]).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    };
    let at_start = anonymous_mib();

    run("bench put --value-size 60000 --key-space 2000 --total 2000 --sequential --clients 8");
    // A hash reads all values through the block cache.
    run("endpoint hashkv");
    assert!(anonymous_mib() > at_start + 120, "{}", anonymous_mib());

    for line in ["del bench/ --prefix", "put a 1", "put a 2"] {
        run(line);
    }
    run("compact --keep-last 1 --defrag");
    block_until("the memory is returned", || anonymous_mib() < at_start + 40);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_snapshots_at_once_need_no_disk_space() {
    repeat_on(&["fdb"]);
    let Some(mount) = Mount::new("snapshots of a full volume", "size=256m") else {
        return;
    };
    let server = Server::start_after("export TMPDIR=/proc", &Program::Kvtool, &mount.data());
    let connection = Connection::open(server.port()).await;
    for number in 0..8 {
        write(&connection, &number.to_string(), 1 << 20).await;
    }
    mount.fill(4 << 20);
    let save = async |_| {
        let mut client = Client::connect(&server.endpoint()).await.unwrap();
        let saving = client.maintenance.snapshot(SnapshotRequest {}).await;
        let (mut messages, mut bytes) = (saving.unwrap().into_inner(), 0);
        while let Some(message) = messages.message().await.unwrap() {
            bytes += message.blob.len();
        }
        bytes
    };
    for bytes in join_all((0..12).map(save)).await {
        // The file consists of pages, and its hash follows.
        assert!(bytes > 8 << 20 && bytes % 4096 == 32, "{bytes}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_are_closed_before_they_get_the_server_killed() {
    raise_file_limit();
    let Some(cgroup) = Cgroup::new("idle connections in a small container", 128) else {
        return;
    };
    let directory = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let server = Server::start_after(&cgroup.entry(), &Program::Kvtool, directory.path());
    let writer = Connection::open(server.port()).await;
    let mut idle = Vec::new();
    while let Some(stream) = try_watch_alone(server.port()).await {
        idle.push(stream);
    }
    // etcd is killed at about 1,500.
    assert!(idle.len() > 1500, "{}", idle.len());
    write(&writer, "key", 1 << 20).await;
    assert!(server.wait_for_log("at its memory limit"));
}

/// Opens a connection with one watch stream, unless the server closes it.
async fn try_watch_alone(port: u16) -> Option<(Call, RecvStream)> {
    let stream = TcpStream::connect(("127.0.0.1", port)).await.ok()?;
    stream.set_nodelay(true).ok()?;
    let (requests, connection) = h2::client::handshake(stream).await.ok()?;
    tokio::spawn(connection);
    let mut requests = requests.ready().await.ok()?;
    let (response, request) = requests
        .send_request(head(WATCH).body(()).unwrap(), false)
        .ok()?;
    let mut call = Call { request, response };
    call.send(create_watcher("idle"), false);
    let (_, events) = call.first_data().await.ok()?;
    Some((call, events))
}
