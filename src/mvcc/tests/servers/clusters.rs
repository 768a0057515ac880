//! Tests of servers that increment a shared counter, including on stores with their own elections
//! and change notifications: FoundationDB and Raft.

use super::*;
use crate::pb::mvccpb::event::EventType;
use crate::store::fdb::Fdb;
use crate::store::raft::tests::{CLUSTER, Trio, alone};
use crate::support::cluster::Cluster;
use std::collections::HashMap;

/// Increments the number at a key with a compare-and-swap loop.
async fn increment(server: &Server, key: &'static str) {
    loop {
        // The store may be briefly unavailable.
        let Ok(found) = server.get(key).await else {
            continue;
        };
        let (number, revision) = found.map_or((0, 0), |kv| (number(&kv), kv.mod_revision));
        let request = put_if(key, revision, (number + 1).to_string().into());
        if server.instance.txn(request).await.unwrap().succeeded {
            return;
        }
        tokio::task::yield_now().await;
    }
}

fn number(kv: &KeyValue) -> i64 {
    std::str::from_utf8(&kv.value).unwrap().parse().unwrap()
}

/// Increments a counter from all servers concurrently, with store faults. No increment may be lost,
/// and a watcher on each server must see each one exactly once.
async fn increment_concurrently(servers: &[Server]) {
    const TASKS: usize = 3;
    const INCREMENTS: usize = 20;
    // Keep outages rare enough that a page of history can be read within a few attempts.
    let rates = Rates {
        unavailable: 0.002,
        ..Rates::ALL
    };
    let mut watches = Vec::new();
    for server in servers {
        watches.push(server.watch().await);
        server.store.set_rates(rates);
    }
    let total = (servers.len() * TASKS * INCREMENTS) as i64;
    let newest = 1 + total;
    let work = servers.iter().flat_map(|server| {
        (0..TASKS).map(move |_| async move {
            for _ in 0..INCREMENTS {
                increment(server, "n").await;
            }
        })
    });
    let watching = join_all(watches.iter_mut().map(|watch| watch.until(newest)));
    let (_, seen) = tokio::join!(join_all(work), watching);
    for server in servers {
        server.store.set_rates(Rates::default());
        let found = server.get("n").await.unwrap().unwrap();
        assert_eq!((number(&found), found.mod_revision), (total, newest));
    }
    for events in seen {
        let revisions: Vec<_> = events.iter().map(at).collect();
        assert_eq!(revisions, (2..=newest).collect::<Vec<_>>());
        for (event, before) in events.iter().zip(0..) {
            let prev = event.prev_kv.as_ref().map_or(0, number);
            let kv = event.kv.as_ref().unwrap();
            assert_eq!((prev, number(kv)), (before, before + 1));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_increments_are_not_lost() {
    let memory = Memory::shared();
    let mut servers = Vec::new();
    for name in ["a", "b", "c"] {
        servers.push(Server::open(&memory, name, LEADS).await);
    }
    increment_concurrently(&servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_on_foundationdb_behave_as_one_etcd() {
    let Some(cluster) = Cluster::get("fdb servers") else {
        return;
    };
    let mut servers = Vec::new();
    for name in ["a", "b", "c"] {
        let store = Store::Fdb(Fdb::of(cluster).await);
        servers.push(Server::open_on(store, name, None).await);
    }
    check_behave_as_one_etcd(servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn raft_members_behave_as_one_etcd() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    trio.leader().await;
    let mut servers = Vec::new();
    for (id, name) in (1..).zip(["a", "b", "c"]) {
        servers.push(Server::open_on(Store::Raft(trio.get(id)), name, None).await);
    }
    for (id, server) in (1..).zip(&servers) {
        let header = server.instance.header();
        assert_eq!((header.cluster_id, header.member_id), (CLUSTER, id));
        let (leader, _) = trio.leader().await;
        let mut leadership = server.instance.leadership();
        let known = leadership.wait_for(|leadership| leadership.leader == Some(leader));
        timeout(FOREVER, known).await.unwrap().unwrap();
    }
    check_behave_as_one_etcd(servers).await;
}

/// A server closes a tenant's keyspace when it has no clients, while the store stays open.
#[tokio::test]
async fn closing_a_keyspace_releases_its_leadership() {
    let Some(cluster) = Cluster::get("a closed keyspace on FoundationDB") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let first = Server::open_on(Store::Fdb(store.clone()), "a", None).await;
    let leads = |leadership: &Leadership| leadership.leads();
    let mut leadership = first.instance.leadership();
    leadership.wait_for(leads).await.unwrap();
    let other = Store::Fdb(Fdb::of(cluster).await);
    let second = Server::open_on(other, "b", None).await;
    first.instance.close().await;
    drop((first, leadership));
    let mut leadership = second.instance.leadership();
    timeout(FOREVER, leadership.wait_for(leads))
        .await
        .unwrap()
        .unwrap();
}

/// The Raft leader may not have the tenant's keyspace open.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenant_leases_expire_on_a_follower() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader, _) = trio.leader().await;
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let store = Store::Raft(trio.get(leader % 3 + 1));
    let server = Server::open_with(store, None, options).await;
    // Use a generous TTL, because the first write may be slow on a busy machine.
    let id = server.grant(5).await;
    server.put("k", "v", id).await;
    server.watch_from(2).await.until(3).await;
    assert!(server.get("k").await.unwrap().is_none());
}

/// A server that wrongly assumes it is the only writer finds out from a write conflict.
#[tokio::test]
async fn server_detects_another_writer() {
    let root = tempfile::tempdir().unwrap();
    let store = Store::Raft(alone(root.path()));
    let mut servers = Vec::new();
    for name in ["a", "b"] {
        let options = Options {
            name: name.to_owned(),
            ..Options::default()
        };
        let opened = Instance::open(store.clone(), INSTANCE, options);
        servers.push(opened.await.unwrap());
    }
    for revision in 2..8 {
        let server = &servers[revision as usize % 2];
        let written = timeout(FOREVER, server.put(put("n", "v".into())));
        let header = written.await.unwrap().unwrap().header.unwrap();
        assert_eq!(header.revision, revision);
    }
}

/// Members stop, gracefully or not, and restart. No write is lost, and a watcher on the restarted
/// member sees every event.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_restarts_lose_no_writes() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    trio.leader().await;
    let open = async |id: u64| {
        let name = id.to_string();
        Server::open_on(Store::Raft(trio.get(id)), &name, None).await
    };
    let mut servers = HashMap::new();
    for id in 1..=3 {
        servers.insert(id, open(id).await);
    }
    let mut newest = 1;
    for round in 0..4 {
        let (leader, _) = trio.leader().await;
        let gone = if round % 2 == 0 {
            leader
        } else {
            leader % 3 + 1
        };
        let server = servers.remove(&gone).unwrap();
        if round < 2 {
            server.instance.close().await;
        }
        trio.stop(gone).await;
        trio.leader().await;
        for server in servers.values() {
            for _ in 0..5 {
                increment(server, "n").await;
                newest += 1;
            }
        }
        trio.open(gone);
        let server = open(gone).await;
        increment(&server, "n").await;
        newest += 1;
        let events = server.watch_from(2).await.until(newest).await;
        let revisions: Vec<_> = events.iter().map(at).collect();
        assert_eq!(revisions, (2..=newest).collect::<Vec<_>>());
        servers.insert(gone, server);
    }
}

/// Without a quorum no write can succeed, so shutdown does not wait for one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_without_quorum_shuts_down_in_time() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader, raft) = trio.leader().await;
    let server = Server::open_on(Store::Raft(raft.clone()), "a", None).await;
    server.put("k", "v", 0).await;
    for other in (1..=3).filter(|other| *other != leader) {
        trio.stop(other).await;
    }
    let lost = timeout(FOREVER, server.instance.put(put("k", Bytes::new()))).await;
    assert!(lost.unwrap().is_err());
    let end = async {
        server.instance.close().await;
        raft.close().await.unwrap();
    };
    // The shutdown timeouts add up to less than three seconds.
    timeout(Duration::from_secs(8), end).await.unwrap();
}

/// Checks that servers behave as one etcd, using the store's real elections and notifications and
/// the real clock.
async fn check_behave_as_one_etcd(servers: Vec<Server>) {
    increment_concurrently(&servers).await;
    for server in &servers {
        let revision = server.put("k", "v", 0).await.header.unwrap().revision;
        timeout(FOREVER, server.compact(revision)).await.unwrap();
    }
    // A watch starts at its server's latest known revision. Read first, so that it does not start
    // at a revision that another server has compacted.
    servers[0].get("k").await.unwrap();
    let mut watch = servers[0].watch().await;
    let mut newest = 0;
    for server in &servers {
        let id = server.grant(2).await;
        newest = server.put("k", "v", id).await.header.unwrap().revision;
        assert_eq!(watch.until(newest).await.len(), 1);
        let ended = watch.until(newest + 1).await;
        assert_eq!(ended[0].r#type, EventType::Delete as i32);
        newest += 1;
    }
    watch.nothing_for(Duration::from_secs(1)).await;
    for server in &servers {
        assert_eq!(
            server.instance.status().await.unwrap().header.revision,
            newest
        );
        server.instance.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn busy_server_does_not_starve_a_slower_one() {
    let memory = Memory::shared();
    let busy = Server::open(&memory, "busy", LEADS).await;
    let slow = Server::open(&memory, "slow", FOLLOWS).await;
    busy.store.delay_commits(Duration::from_millis(10));
    slow.store.delay_commits(Duration::from_millis(15));
    let load = async {
        for _ in 0..200 {
            busy.put("load", "", 0).await;
        }
    };
    tokio::select! {
        biased;
        () = load => panic!("the slower server has not written for two seconds"),
        _ = slow.put("key", "", 0) => {}
    }
}

#[tokio::test(start_paused = true)]
async fn busy_server_does_not_pause_for_one_that_sends_nothing() {
    const COMMIT: Duration = Duration::from_millis(10);
    let memory = Memory::shared();
    let busy = Server::open(&memory, "busy", LEADS).await;
    let _silent = Server::open(&memory, "silent", FOLLOWS).await;
    busy.store.delay_commits(COMMIT);
    for _ in 0..300 {
        timeout(3 * COMMIT, busy.put("load", "", 0)).await.unwrap();
    }
}
