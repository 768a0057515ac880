//! Tests of raising the format while servers of different versions have the keyspace open.

use super::{FOLLOWS, FOREVER, INSTANCE, LEADS, Server, create_older, older};
use crate::error::Error;
use crate::mvcc::keyspace::{FENCED_FORMAT, Layout, PeerRecord, check_format, clock, identity};
use crate::mvcc::{Instance, Options};
use crate::store::memory::Memory;
use crate::store::raft::tests::{Trio, alone};
use crate::store::version::VERSION;
use crate::store::{Batch, BatchId, Op, Store};
use tokio::time::timeout;

/// Applies the operations that `ops` returns for the layout of the instance.
async fn write(store: &Store, ops: impl FnOnce(&Layout) -> Vec<Op>) {
    let layout = Layout::new(store.instance_prefix(INSTANCE).await.unwrap());
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: ops(&layout),
    };
    store.apply(batch).await.unwrap();
}

fn waits_for(server: &str) -> Result<(), Error> {
    Err(Error::OlderServer {
        server: server.to_owned(),
        format: FENCED_FORMAT,
    })
}

#[tokio::test(start_paused = true)]
async fn format_waits_for_a_server_that_announces_no_version() {
    let memory = older(Memory::shared()).await;
    let one = Server::open(&memory, "one", LEADS).await;
    let other = Server::open(&memory, "other", FOLLOWS).await;
    one.put("key", "1", 0).await;
    let register = async |written_ms| {
        let record = PeerRecord {
            token: 1,
            written_ms,
            name: "old".to_owned(),
            client_urls: Vec::new(),
            peer_urls: Vec::new(),
        };
        let set = |layout: &Layout| vec![Op::Set(layout.peer(7), record.encode())];
        write(one.instance.store(), set).await;
    };
    register(clock::now_ms()).await;
    assert_eq!(one.instance.upgrade_format().await, waits_for("old"));
    assert_eq!(one.instance.state().fenced_format(), None);
    // The old server was killed long ago.
    register(0).await;
    one.instance.upgrade_format().await.unwrap();
    for (server, revision) in [(&other, 3), (&one, 4)] {
        let header = server.put("key", "2", 0).await.header.unwrap();
        assert_eq!(header.revision, revision);
        assert_eq!(server.instance.state().fenced_format(), Some(FENCED_FORMAT));
        assert!(server.instance.progress().applied < 100);
    }
    let later = Server::open(&memory, "later", FOLLOWS).await;
    assert_eq!(later.get("key").await.unwrap().unwrap().version, 3);
}

#[tokio::test(start_paused = true)]
async fn newer_format_stops_a_server_that_has_the_keyspace_open() {
    let server = Server::open(&Memory::shared(), "one", LEADS).await;
    server.put("key", "1", 0).await;
    let (store, newer) = (server.instance.store(), VERSION + 1);
    let state = server.instance.state().with_format(newer, 7);
    write(store, |layout| {
        let state = Op::Set(layout.state(), state.encode());
        vec![state, identity::format(layout, newer)]
    })
    .await;
    let refusal = check_format(newer).unwrap_err();
    let reason = timeout(FOREVER, server.instance.failed()).await.unwrap();
    assert_eq!(*reason, refusal.to_string());
    assert_eq!(server.get("key").await, Err(refusal.clone()));
    let opened = Instance::open(store.clone(), INSTANCE, Options::default()).await;
    assert_eq!(opened.err(), Some(refusal));
}

#[tokio::test]
async fn sole_server_keeps_serving_after_it_raises_the_format() {
    let root = tempfile::tempdir().unwrap();
    for store in [
        Store::Memory(Memory::new()),
        Store::Raft(alone(root.path())),
    ] {
        create_older(&store).await;
        for version in [2, 4] {
            let server = Server::open_on(store.clone(), "one", None).await;
            server.put("key", "before", 0).await;
            server.instance.upgrade_format().await.unwrap();
            server.put("key", "after", 0).await;
            assert_eq!(server.get("key").await.unwrap().unwrap().version, version);
            server.instance.close().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn format_waits_for_a_member_of_unknown_version() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    let (away, _) = trio.follower().await;
    trio.stop(away).await;
    create_older(&Store::Raft(leader.clone())).await;
    let server = Server::open_on(Store::Raft(leader), "one", None).await;
    let refused = server.instance.upgrade_format().await;
    assert_eq!(refused, waits_for(&format!("m{away}")));
    let refused = server.instance.enable_compression(false).await;
    assert!(matches!(refused, Err(Error::OlderServer { format: 6, .. })));
    trio.open(away);
    server.instance.upgrade_format().await.unwrap();
    assert_eq!(server.instance.state().fenced_format(), Some(FENCED_FORMAT));
    server.instance.close().await;
}
