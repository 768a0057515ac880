//! Many connections list and watch without reading. The server must stay within `--max-memory`, and
//! must keep serving the clients that do read.

use super::*;
use crate::server::metrics::Page;
use crate::support::client::Client;
use crate::support::server::{Program, Server};
use crate::support::wait::TIMEOUT;
use crate::support::{env_number, note, repeat_on};
use kvtool::pb::etcdserverpb::{LeaseGrantRequest, LeaseKeepAliveRequest, RangeRequest};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use std::net::SocketAddr;
use tokio::time::timeout;

const RANGE: &str = "/etcdserverpb.KV/Range";
const LIMIT_MIB: u64 = 400;
/// The limit on the server's data segment, which protects the machine if the test fails.
const CAP_BYTES: u64 = 3 << 30;
/// Each list has this many values, and each watcher gets as many events.
const VALUES: usize = 40;
const VALUE_BYTES: usize = 50 << 10;

fn list() -> RangeRequest {
    RangeRequest {
        key: "list/".into(),
        range_end: "list0".into(),
        ..RangeRequest::default()
    }
}

async fn write(connection: &Connection, key: &str, value_bytes: usize) {
    let call = connection.call(head(PUT), put(key, value_bytes)).await;
    assert_eq!(call.status().await, Code::Ok);
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_that_do_not_read_neither_kill_the_server_nor_block_others() {
    repeat_on(&["fdb"]);
    let connections = env_number("KVTOOL_PRESSURE_CONNECTIONS", 150);
    let directory = tempfile::tempdir().unwrap();
    let limit = format!("--max-memory={LIMIT_MIB}MiB");
    let server = Server::start(
        &Program::Kvtool,
        directory.path(),
        &[&limit, "--cache-bytes=0"],
    );
    let (current, maximum) = (Some(CAP_BYTES), Some(CAP_BYTES));
    let pid = Pid::from_raw(server.pid() as i32);
    prlimit(pid, Resource::Data, Rlimit { current, maximum }).unwrap();
    let address = SocketAddr::from(([127, 0, 0, 1], server.port()));
    let writer = Connection::open(server.port()).await;
    for number in 0..VALUES {
        write(&writer, &format!("list/{number}"), VALUE_BYTES).await;
    }
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let watchers = tokio_stream::once(WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: "watched".into(),
            ..WatchCreateRequest::default()
        })),
    });
    let mut events = client.watch.watch(watchers).await.unwrap().into_inner();
    assert!(events.message().await.unwrap().unwrap().created);

    let mut unread = Vec::new();
    for _ in 0..connections {
        let connection = Connection::open(server.port()).await;
        let mut calls = vec![
            connection
                .start(head(WATCH), create_watcher("watched"))
                .await,
        ];
        for _ in 0..2 {
            calls.push(connection.call(head(RANGE), framed(&list())).await);
        }
        unread.push((connection, calls));
    }
    let serving = async {
        for _ in 0..VALUES {
            write(&writer, "watched", VALUE_BYTES).await;
            let response = events.message().await.unwrap().unwrap();
            assert_eq!(response.events.len(), 1);
        }
        let grant = LeaseGrantRequest { id: 7, ttl: 60 };
        client.lease.lease_grant(grant).await.unwrap();
        let renewals = tokio_stream::once(LeaseKeepAliveRequest { id: 7 });
        let renewed = client.lease.lease_keep_alive(renewals).await.unwrap();
        assert_eq!(
            renewed.into_inner().message().await.unwrap().unwrap().ttl,
            60
        );
        while Page::of(address).sample("kvtool_memory_aborted_total") == 0.0 {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    timeout(TIMEOUT, serving).await.unwrap();
    assert!(server.logged("has stopped reading") > 0);

    // The memory is free again as soon as those clients have gone.
    drop(unread);
    let listed = timeout(TIMEOUT, client.kv.range(list())).await.unwrap();
    assert_eq!(listed.unwrap().into_inner().kvs.len(), VALUES);
    let peak_mib = server.memory_kib("VmHWM").unwrap() >> 10;
    note("grpc::pressure", &format!("peak of {peak_mib} MiB"));
    assert!(peak_mib < LIMIT_MIB, "{peak_mib} MiB");
}
