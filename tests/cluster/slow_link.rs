//! Sends data through a relay that is so slow that a ping waits behind the data for longer than its
//! timeout. No connection may be dropped for that.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use socket2::{Domain, Socket, Type};
use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::thread;
use std::time::Duration;
use tokio_stream::StreamExt;

/// The relay passes on this many bytes in each direction and then pauses, which makes 2 Mbit/s.
const BURST_BYTES: usize = 12_500;
const PAUSE: Duration = Duration::from_millis(50);
/// The size of a value. Two of them take eight seconds.
const VALUE_BYTES: usize = 1_000_000;

/// Starts a relay to `port`, and returns its URL.
fn slow_url(port: u16) -> String {
    // With small buffers, the relay acknowledges data no sooner than a slow link would deliver it.
    let socket = || {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.set_recv_buffer_size(2 * BURST_BYTES).unwrap();
        socket
    };
    let at = |port| SocketAddr::from(([127, 0, 0, 1], port)).into();
    let listener = socket();
    listener.bind(&at(0)).unwrap();
    listener.listen(16).unwrap();
    let listener = TcpListener::from(listener);
    let url = format!("http://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for near in listener.incoming().flatten() {
            let far = socket();
            if far.connect(&at(port)).is_ok() {
                let far = TcpStream::from(far);
                for (from, to) in [(&near, &far), (&far, &near)] {
                    let (from, to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                    thread::spawn(move || (relay(&from, &to), to.shutdown(Shutdown::Both)));
                }
            }
        }
    });
    url
}

fn relay(mut from: &TcpStream, mut to: &TcpStream) -> io::Result<()> {
    let mut buffer = [0; BURST_BYTES];
    to.set_nodelay(true)?;
    while let count @ 1.. = from.read(&mut buffer)? {
        to.write_all(&buffer[..count])?;
        thread::sleep(PAUSE * count as u32 / BURST_BYTES as u32);
    }
    Ok(())
}

fn serve(data_dir: &Path, flags: &[&str]) -> Server {
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--data-dir"]).arg(data_dir);
    command.args(["--listen-client-urls", &format!("http://127.0.0.1:{port}")]);
    command.args(flags);
    let server = Server::run(command, ([127, 0, 0, 1], port).into());
    assert!(server.wait_for_log("ready to serve client requests"));
    server
}

/// Puts two incompressible values, and returns the last revision.
async fn put_values(client: &mut Client, seed: u64) -> i64 {
    let (mut random, mut revision) = (Random::new(seed), 0);
    for number in 0..2 {
        let put = put_request(
            format!("key{seed}{number}"),
            Vec::from_iter((0..VALUE_BYTES).map(|_| random.next() as u8)),
        );
        let response = client.kv.put(put).await.unwrap().into_inner();
        revision = response.header.unwrap().revision;
    }
    revision
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn learner_gets_a_snapshot_and_entries_without_a_broken_connection() {
    let directory = tempfile::tempdir().unwrap();
    let ports = [free_port(), free_port()];
    let [fast, listening] = ports.map(|port| format!("http://127.0.0.1:{port}"));
    let slow = slow_url(ports[1]);
    let flags = ["--name=a", "--listen-peer-urls", &fast];
    let leader = serve(&directory.path().join("a"), &flags);
    let mut client = Client::connect(&leader.endpoint()).await.unwrap();
    put_values(&mut client, 1).await;
    let add = MemberAddRequest {
        peer_ur_ls: vec![slow.clone()],
        is_learner: true,
    };
    client.cluster.member_add(add).await.unwrap();
    let flags = [
        "--name=b",
        "--initial-cluster-state=existing",
        &format!("--listen-peer-urls={listening}"),
        &format!("--initial-cluster=a={fast},b={slow}"),
    ];
    let learner = serve(&directory.path().join("b"), &flags);
    let connections = leader.logged("established TCP streaming connection");
    let revision = put_values(&mut client, 2).await;
    let mut client = Client::connect(&learner.endpoint()).await.unwrap();
    let catching_up = async {
        loop {
            let status = client.maintenance.status(StatusRequest {}).await.unwrap();
            if status.into_inner().header.unwrap().revision >= revision {
                break;
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    tokio::time::timeout(TIMEOUT, catching_up).await.unwrap();
    assert_eq!(leader.logged("sent snapshot to member"), 1);
    assert_eq!(leader.logged("failed to send snapshot"), 0);
    for (server, metric) in [(&leader, "send_success"), (&learner, "receive_success")] {
        let page = support::client::get(server.port(), "/metrics").await;
        let name = format!("etcd_network_snapshot_{metric}{{");
        let sample = page.lines().find(|line| line.starts_with(&name));
        assert!(sample.unwrap().ends_with(" 1"), "{sample:?}");
    }
    assert_eq!(
        leader.logged("established TCP streaming connection"),
        connections
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watcher_outlasts_the_keepalive_timeout_of_the_server() {
    let directory = tempfile::tempdir().unwrap();
    let flags = [
        "--grpc-keepalive-interval=1s",
        "--grpc-keepalive-timeout=3s",
    ];
    let server = serve(directory.path(), &flags);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let create = WatchCreateRequest {
        key: "key".into(),
        range_end: "kez".into(),
        ..WatchCreateRequest::default()
    };
    let request_union = Some(RequestUnion::CreateRequest(create));
    let requests = tokio_stream::once(WatchRequest { request_union });
    let mut slow = Client::connect(&slow_url(server.port())).await.unwrap();
    let responses = slow.watch.watch(requests.chain(tokio_stream::pending()));
    let mut responses = responses.await.unwrap().into_inner();
    assert!(responses.next().await.unwrap().unwrap().created);
    // The last put shows that the connection is still open after the backlog.
    put_values(&mut client, 1).await;
    let mut events = 0;
    while events < 3 {
        let response = tokio::time::timeout(TIMEOUT, responses.next()).await;
        events += response.unwrap().unwrap().unwrap().events.len();
        if events == 2 {
            let put = put_request("key", "");
            client.kv.put(put).await.unwrap();
        }
    }
}

/// Loads `count` values through the relay.
fn load(count: usize, value_bytes: usize, flags: &[&str]) {
    let directory = tempfile::tempdir().unwrap();
    let server = serve(&directory.path().join("data"), &[]);
    let dump = directory.path().join("dump");
    let value = "v".repeat(value_bytes);
    let line = |key| format!("{{\"key\":\"{key}\",\"value\":\"{value}\"}}\n");
    std::fs::write(&dump, String::from_iter((0..count).map(line))).unwrap();
    let output = support::kvtool()
        .args(["load", "--endpoints", &slow_url(server.port())])
        .args(flags)
        .arg(dump)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn load_outlasts_its_own_keepalive_timeout() {
    let flags = [
        "--keepalive-time=200ms",
        "--keepalive-timeout=3s",
        "--command-timeout=60s",
    ];
    load(2, VALUE_BYTES, &flags);
}

/// The values fit in one transaction, which would take a second.
#[test]
fn load_sends_less_at_a_time_after_a_timeout() {
    load(100, 2500, &["--command-timeout=500ms"]);
}
