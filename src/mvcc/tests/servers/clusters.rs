//! Servers that count together, also on stores that have elections and notices of their own: FoundationDB, and groups.

use super::*;
use crate::pb::mvccpb::event::EventType;
use crate::store::fdb::{Fdb, cluster::Cluster};
use crate::store::raft::tests::{CLUSTER, Trio, alone};
use std::collections::HashMap;

/// Adds one to the number at a key, as a client does who knows that others do the same.
async fn increment(server: &Server, key: &'static str) {
    loop {
        // The store may be out of reach for a moment.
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

/// Counts to a number with all servers at once, on stores that fail. All increments are there in
/// the end, and a watcher of each server sees every one of them once.
async fn count_together(servers: &[Server]) {
    const TASKS: usize = 3;
    const INCREMENTS: usize = 20;
    // Seldom enough that a page of history is read within a few attempts.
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
async fn servers_count_together() {
    let memory = Memory::shared();
    let mut servers = Vec::new();
    for name in ["a", "b", "c"] {
        servers.push(Server::open(&memory, name, LEADS).await);
    }
    count_together(&servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_on_foundationdb_are_one_etcd() {
    let Some(cluster) = Cluster::get("fdb servers") else {
        return;
    };
    let mut servers = Vec::new();
    for name in ["a", "b", "c"] {
        let store = Store::Fdb(Fdb::of(cluster).await);
        servers.push(Server::open_on(store, name, None).await);
    }
    are_one_etcd(servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_of_a_group_are_one_etcd() {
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
        let mut told = server.instance.leadership();
        let known = told.wait_for(|told| told.leader == Some(leader));
        timeout(FOREVER, known).await.unwrap().unwrap();
    }
    are_one_etcd(servers).await;
}

/// A tenant's keyspace is closed where nobody is connected to it, while the store stays open.
#[tokio::test]
async fn who_has_closed_a_keyspace_does_not_lead_it() {
    let Some(cluster) = Cluster::get("a closed keyspace on FoundationDB") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let first = Server::open_on(Store::Fdb(store.clone()), "a", None).await;
    let leads = |told: &Leadership| told.leads();
    let mut told = first.instance.leadership();
    told.wait_for(leads).await.unwrap();
    let other = Store::Fdb(Fdb::of(cluster).await);
    let second = Server::open_on(other, "b", None).await;
    first.instance.close().await;
    drop((first, told));
    let mut told = second.instance.leadership();
    timeout(FOREVER, told.wait_for(leads))
        .await
        .unwrap()
        .unwrap();
}

/// The member that leads may not have a tenant's keyspace open.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenants_leases_end_whichever_member_he_is_connected_to() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader, _) = trio.leader().await;
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let store = Store::Raft(trio.get(leader % 3 + 1));
    let server = Server::open_with(store, None, options).await;
    // On a busy machine the first write may take long.
    let id = server.grant(5).await;
    server.put("k", "v", id).await;
    server.watch_from(2).await.until(3).await;
    assert!(server.get("k").await.unwrap().is_none());
}

/// A server that takes itself to be alone, and is not, learns of it by what it cannot write.
#[tokio::test]
async fn who_is_not_alone_finds_out() {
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

/// Members leave, in good order and without a word, and come back: nothing is lost, and a watcher
/// of whoever comes back sees all of it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_of_a_group_come_and_go() {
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

/// Without a quorum nothing can be written any more, so an end waits for nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_without_a_quorum_ends_in_time() {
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
    // Its own limits add up to less than three seconds.
    timeout(Duration::from_secs(8), end).await.unwrap();
}

/// Servers that have their own elections and notices, and take their own time.
async fn are_one_etcd(servers: Vec<Server>) {
    count_together(&servers).await;
    for server in &servers {
        let revision = server.put("k", "v", 0).await.header.unwrap().revision;
        timeout(FOREVER, server.compact(revision)).await.unwrap();
    }
    // A watcher begins at what its server knows, and of what the others have compacted it is told
    // no more.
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
