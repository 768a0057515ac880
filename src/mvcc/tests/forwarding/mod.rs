//! Tests of servers that share a store and forward their writes to the leader.

mod cluster;
mod late_responses;
mod linearizable;
mod renewals;
mod retries;
mod stamps;
mod wire;

use super::servers::{FOLLOWS, FOREVER, LEADS, Server, at, keys, layout, put};
use crate::error::Error;
use crate::mvcc::auth::Change;
use crate::mvcc::cluster::registry;
use crate::mvcc::keyspace::{PeerRecord, clock};
use crate::mvcc::publish::tailer::READER_IDLE_TIMEOUT;
use crate::mvcc::tenant::usage::LEASE_BYTES;
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::forward::{Call, ForwardOutcome, Link, Peers};
use crate::mvcc::write::queue::{QueueSlots, Taken};
use crate::mvcc::{Advertised, Instance, Options, Overrides, Tailer};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::*;
use crate::store::capabilities::Capabilities;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Consistency, Leadership, Store};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use rand::RngExt;
use rand::rngs::StdRng;
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};
use wire::{LinkState, Wire};

/// Makes one of `servers` the leader in a new term and notifies all of them.
async fn elect(servers: &[&Server], leader: usize, term: u64) {
    let id = servers[leader].instance.member_id();
    for (number, server) in servers.iter().enumerate() {
        server.store.elect(Leadership {
            is_leader: number == leader,
            leader: Some(id),
            is_heard: true,
            term,
            until: None,
        });
    }
    // Give the servers time to connect.
    sleep(Duration::from_millis(1)).await;
}

/// Returns a leader and a second server that cannot commit anything itself.
async fn pair(memory: &Memory) -> (Wire, Server, Server) {
    let wire = Wire::new();
    let leader = wire.open(memory, "leader").await;
    let other = wire.open(memory, "other").await;
    elect(&[&leader, &other], 0, 2).await;
    other.store.set_rates(Rates {
        conflict: 1.0,
        ..Rates::default()
    });
    (wire, leader, other)
}

fn revision(header: &Option<ResponseHeader>) -> i64 {
    header.as_ref().unwrap().revision
}

#[tokio::test(start_paused = true)]
async fn every_kind_of_write_is_forwarded_to_the_leader() {
    let memory = Memory::shared();
    let (wire, leader, other) = pair(&memory).await;
    let writes = (0..100).map(|_| other.put("k", "v", 0));
    let mut revisions = Vec::new();
    for response in join_all(writes).await {
        let header = response.header.unwrap();
        assert_eq!(header.member_id, other.instance.member_id());
        revisions.push(header.revision);
    }
    revisions.sort_unstable();
    assert_eq!(revisions, Vec::from_iter(2..102));

    let id = other.grant(100).await;
    assert_eq!(other.keep_alive(id).await, 100);
    assert_eq!(leader.keep_alive(id).await, 100);
    other.put("leased", "v", id).await;
    let revoke = LeaseRevokeRequest { id };
    let revoked = other.instance.lease_revoke(revoke).await.unwrap();
    assert_eq!(revision(&revoked.header), 103);
    let delete = DeleteRangeRequest {
        key: "k".into(),
        prev_kv: true,
        ..Default::default()
    };
    let deleted = other.instance.delete_range(delete).await.unwrap();
    assert_eq!(deleted.prev_kvs[0].version, 100);
    let txn = TxnRequest {
        success: vec![RequestOp {
            request: Some(request_op::Request::RequestPut(put("k", "w".into()))),
        }],
        ..Default::default()
    };
    let done = other.instance.txn(txn).await.unwrap();
    assert_eq!((done.succeeded, revision(&done.header)), (true, 105));
    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: 7,
        alarm: AlarmType::Nospace.into(),
    };
    assert_eq!(other.instance.alarm(alarm).await.unwrap().alarms.len(), 1);
    let refused = other.instance.put(put("k", "v".into())).await;
    assert_eq!(refused.err(), Some(Error::NoSpace));
    let compact = CompactionRequest {
        revision: 105,
        physical: true,
    };
    let compaction = other.instance.compact(compact);
    timeout(FOREVER, compaction).await.unwrap().unwrap();
    let again = other.instance.compact(compact).await;
    assert_eq!(again.err(), Some(Error::Compacted));
    assert_eq!(wire.calls(), 110);
}

/// Otherwise a tenant could exceed its size limit through a server that is not the leader.
#[tokio::test(start_paused = true)]
async fn forwarding_server_counts_roles_and_leases_in_its_size_estimate() {
    const NAME_BYTES: usize = 4096;
    let memory = Memory::shared();
    let (_wire, _leader, other) = pair(&memory).await;
    // The size is measured only if there is a limit.
    let bounded = Overrides {
        size_bytes: Some(1 << 20),
        ..Overrides::default()
    };
    let store = Store::Memory(memory.clone());
    let saved = bounded.save(&store, &layout(&memory).await).await;
    saved.unwrap();
    while other.instance.allowance().size_bytes != bounded.size_bytes {
        sleep(Duration::from_secs(1)).await;
    }
    other.put("k", "v", 0).await;
    let size = || other.instance.size_estimate().unwrap();
    let before = size();
    let role = AuthRoleAddRequest {
        name: "r".repeat(NAME_BYTES),
    };
    let added = other.instance.change_auth(Change::RoleAdd(role)).await;
    added.unwrap();
    let with_role = size();
    assert!(with_role - before >= 2 * NAME_BYTES as u64, "{with_role}");
    other.grant(100).await;
    let with_lease = size();
    assert!(with_lease - with_role >= LEASE_BYTES, "{with_lease}");
}

#[tokio::test(start_paused = true)]
async fn forwarded_write_is_visible_on_the_forwarding_server() {
    let memory = Memory::shared();
    let (_wire, _leader, other) = pair(&memory).await;
    for number in 0..100 {
        let acknowledged_revision = revision(&other.put("k", &number.to_string(), 0).await.header);
        let get = RangeRequest {
            key: "k".into(),
            serializable: true,
            ..Default::default()
        };
        match number % 4 {
            0 => {
                let found = other.instance.range(get).await.unwrap();
                assert_eq!(revision(&found.header), acknowledged_revision);
                assert_eq!(found.kvs[0].mod_revision, acknowledged_revision);
            }
            1 => {
                let txn = TxnRequest {
                    success: vec![RequestOp {
                        request: Some(request_op::Request::RequestRange(get)),
                    }],
                    ..Default::default()
                };
                let found = other.instance.txn(txn).await.unwrap();
                assert_eq!(revision(&found.header), acknowledged_revision);
            }
            2 => {
                assert_eq!(other.instance.header().revision, acknowledged_revision);
                let lease = LeaseGrantRequest { ttl: 100, id: 0 };
                let granted = other.instance.lease_grant(lease).await.unwrap();
                assert_eq!(revision(&granted.header), acknowledged_revision);
            }
            _ => {
                // A new watch starts after the revision that the client has seen.
                let mut watch = other.watch().await;
                watch.nothing_for(Duration::from_secs(1)).await;
                let next = revision(&other.put("k", "next", 0).await.header);
                let events = watch.until(next).await;
                assert_eq!(events.iter().map(at).collect::<Vec<_>>(), [next]);
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn idle_server_gets_summaries_and_misses_nothing_later() {
    let memory = Memory::shared();
    let (_wire, leader, other) = pair(&memory).await;
    // The value is too large to be relayed in full, even after compression.
    let value = "v".repeat(64 << 10);
    leader.put("k", &value, 0).await;
    let cached = async || other.instance.observe().await.coverage.items;
    other.get("k").await.unwrap();
    assert_eq!(cached().await, 1);
    // Prevent the server from reading the store itself.
    other.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    // At the first batch the server notices the recent read. At the second it notices that there
    // was none since.
    for expected in [1, 1, 0] {
        leader.put("k", &value, 0).await;
        sleep(READER_IDLE_TIMEOUT).await;
        assert_eq!(cached().await, expected);
    }
    other.store.set_rates(Rates::default());
    let mut watch = other.watch().await;
    for _ in 0..3 {
        let newest = revision(&leader.put("k", &value, 0).await.header);
        let events = watch.until(newest).await;
        assert_eq!(events.iter().map(at).collect::<Vec<_>>(), [newest]);
        assert_eq!(other.get("k").await.unwrap().unwrap().mod_revision, newest);
    }
    assert_eq!(cached().await, 1);
}

/// The leader's machine loses power, and the leases' TTLs have elapsed by the time another server
/// is elected.
#[tokio::test(start_paused = true)]
async fn leases_survive_leader_failure_during_keep_alive() {
    let memory = Memory::shared();
    let wire = Wire::new();
    let gone = wire.open(&memory, "gone").await;
    let other = wire.open(&memory, "other").await;
    let next = wire.open(&memory, "next").await;
    let all = [&gone, &other, &next];
    elect(&all, 0, 2).await;
    let (of_other, of_gone) = (other.grant(2).await, other.grant(2).await);
    other.grant(2).await;
    wire.set(LinkState::Silent);
    gone.store.elect(FOLLOWS);
    let succession = async {
        sleep(Duration::from_secs(3)).await;
        wire.set(LinkState::Open);
        elect(&all, 2, 3).await;
    };
    let (ttl, ()) = tokio::join!(other.keep_alive(of_other), succession);
    assert_eq!(ttl, 2);
    // A client of the failed server needs time to find another one.
    sleep(Duration::from_secs(1)).await;
    assert_eq!(next.keep_alive(of_gone).await, 2);
    assert_eq!(keys(&memory, b'l').await.len(), 3);
    // After that, leases expire on time.
    sleep(Duration::from_secs(3)).await;
    assert!(keys(&memory, b'l').await.is_empty());
}

/// The loss of the leader is detected immediately, but electing another one takes seconds on
/// FoundationDB.
#[tokio::test(start_paused = true)]
async fn leases_survive_loss_of_the_leader_connection() {
    let memory = Memory::shared();
    let wire = Wire::new();
    let gone = wire.open(&memory, "gone").await;
    let other = wire.open(&memory, "other").await;
    elect(&[&gone, &other], 0, 2).await;
    let id = other.grant(5).await;
    sleep(Duration::from_secs(4)).await;
    gone.store.elect(FOLLOWS);
    // The old leader rejects the write, which closes the connection.
    other.put("k", "v", 0).await;
    sleep(Duration::from_secs(6)).await;
    assert_eq!(other.keep_alive(id).await, 5);
}

/// Leases could not be renewed for longer than the grace period that follows the loss of a leader.
#[tokio::test(start_paused = true)]
async fn leases_survive_a_period_without_a_leader() {
    let memory = Memory::shared();
    let wire = Wire::new();
    let leader = wire.open(&memory, "leader").await;
    let other = wire.open(&memory, "other").await;
    elect(&[&leader, &other], 0, 2).await;
    let id = other.grant(5).await;
    for server in [&leader, &other] {
        server.store.elect(FOLLOWS);
    }
    sleep(Duration::from_secs(6)).await;
    elect(&[&leader, &other], 0, 3).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(other.keep_alive(id).await, 5);
}

#[tokio::test(start_paused = true)]
async fn writes_succeed_when_leader_rejects_or_is_unreachable() {
    let memory = Memory::shared();
    let (wire, leader, other) = pair(&memory).await;
    other.store.set_rates(Rates::default());
    other.put("k", "v", 0).await;
    assert_eq!(wire.calls(), 1);
    // The leader was paused and resumed before any other server noticed.
    leader.store.elect(Leadership {
        until: Some(std::time::Instant::now()),
        ..LEADS
    });
    for _ in 0..10 {
        other.put("k", "v", 0).await;
    }
    // After one rejection, the server waits before forwarding again.
    assert_eq!(wire.calls(), 2);
    leader.store.elect(LEADS);
    sleep(Duration::from_secs(1)).await;
    other.put("k", "v", 0).await;
    assert_eq!(wire.calls(), 3);

    // The leader disappears, and its address is unreachable.
    wire.set(LinkState::Cut);
    elect(&[&leader, &other], 0, 3).await;
    other.put("k", "v", 0).await;
    assert_eq!(wire.calls(), 3);

    // No leader at all.
    wire.set(LinkState::Open);
    other.store.elect(FOLLOWS);
    sleep(Duration::from_secs(1)).await;
    other.put("k", "v", 0).await;
    assert_eq!(wire.calls(), 3);
    assert_eq!(other.get("k").await.unwrap().unwrap().version, 14);
}

#[tokio::test(start_paused = true)]
async fn conflicting_writes_are_forwarded_once_leader_is_reachable() {
    let memory = Memory::shared();
    let (wire, leader, other) = pair(&memory).await;
    wire.set(LinkState::Cut);
    elect(&[&leader, &other], 0, 3).await;
    let puts = join_all((0..10).map(|_| other.put("k", "v", 0)));
    tokio::pin!(puts);
    // Every local commit conflicts.
    let early = timeout(Duration::from_millis(500), &mut puts).await;
    assert!(early.is_err());
    wire.set(LinkState::Open);
    timeout(FOREVER, puts).await.unwrap();
    assert_eq!(wire.calls(), 10);
    assert_eq!(leader.get("k").await.unwrap().unwrap().version, 10);
}

#[tokio::test(start_paused = true)]
async fn reopened_leader_is_distinguished_from_its_predecessor() {
    let memory = Memory::shared();
    let (wire, leader, other) = pair(&memory).await;
    other.store.set_rates(Rates::default());
    let layout = layout(&memory).await;
    let find = || async {
        let store = Store::Memory(memory.clone());
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let id = leader.instance.member_id();
        registry::find(&view, &layout, id).await.unwrap()
    };
    let old = find().await.unwrap();
    assert!(leader.instance.admits(old.token));
    assert!(!other.instance.admits(old.token));
    let again = wire.open(&memory, "leader").await;
    let new = find().await.unwrap();
    assert_ne!(new.token, old.token);
    elect(&[&again, &other], 0, 3).await;
    assert!(!again.instance.admits(old.token));
    assert!(again.instance.admits(new.token));
    // Closing the earlier server does not remove the later server's record.
    leader.instance.close().await;
    assert!(find().await.is_some());
    again.instance.close().await;
    assert!(find().await.is_none());
}

#[tokio::test(start_paused = true)]
async fn member_list_omits_only_stale_servers() {
    let memory = Memory::shared();
    let (_wire, leader, other) = pair(&memory).await;
    let named = |members: Vec<Member>| {
        assert!(members.is_sorted_by_key(|member| member.id));
        let mut names = Vec::new();
        for member in members {
            assert_eq!(member.client_ur_ls, [member.name.as_str()]);
            names.push(member.name);
        }
        names.sort();
        names
    };
    for server in [&leader, &other] {
        let members = server.instance.members(true).await.unwrap();
        assert_eq!(named(members), ["leader", "other"]);
    }
    let stale_ms = 900_000;
    let job = crate::mvcc::keyspace::background::Job {
        runs_everywhere: false,
        leadership: watch::channel(LEADS).1,
        store: Store::Memory(memory.clone()),
        layout: layout(&memory).await,
        writer: 0,
    };
    let now_ms = clock::now_ms();
    let view = job.store.view(Consistency::Linearizable).await.unwrap();
    let collect = |now_ms| registry::collect_stale(&job, now_ms);
    for (now_ms, shown, collected) in [
        (now_ms + stale_ms - 60_000, 2, 0),
        // Stale records are hidden even before they are collected.
        (now_ms + stale_ms + 60_000, 0, 2),
    ] {
        let all = registry::all(&view, &job.layout, now_ms).await.unwrap();
        assert_eq!(all.len(), shown);
        assert_eq!(collect(now_ms).await.unwrap(), collected);
    }
    // A server always lists itself, and reappears for the others when it renews its record.
    let members = other.instance.members(true).await.unwrap();
    assert_eq!(named(members), ["other"]);
    sleep(Duration::from_secs(290)).await;
    // The leader's store is unavailable when its record is due for renewal.
    leader.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    sleep(Duration::from_secs(11)).await;
    leader.store.set_rates(Rates::default());
    let members = other.instance.members(true).await.unwrap();
    assert_eq!(named(members), ["other"]);
    sleep(Duration::from_secs(2)).await;
    let members = other.instance.members(true).await.unwrap();
    assert_eq!(named(members), ["leader", "other"]);
    leader.instance.close().await;
    let members = other.instance.members(true).await.unwrap();
    assert_eq!(named(members), ["other"]);
}

#[tokio::test(start_paused = true)]
async fn dead_server_can_be_removed_but_the_leader_cannot() {
    let (_wire, leader, other) = pair(&Memory::shared()).await;
    let ids = [&leader, &other].map(|it| it.instance.member_id());
    for id in ids {
        assert!(matches!(
            other.instance.remove_member(id).await,
            Err(Error::Unsupported(_))
        ));
    }
    cluster::crash(&other).await;
    for expected in [Ok(()), Err(Error::MemberNotFound)] {
        assert_eq!(leader.instance.remove_member(ids[1]).await, expected);
    }
    assert_eq!(leader.instance.members(true).await.unwrap().len(), 1);
}

/// Runs writes while leaders change, requests and responses are lost, and stores fail.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_write_is_lost_or_duplicated_across_leader_changes() {
    const TASKS: usize = 4;
    const TERMS: u64 = 40;
    /// The minimum number of forwarded requests. A busy machine needs more terms to reach it.
    const CALLS: usize = 100;
    const TERMS_MAX: u64 = 2000;
    let memory = Memory::shared();
    let wire = Wire::new();
    let mut servers = Vec::new();
    for name in ["a", "b", "c"] {
        servers.push(wire.open(&memory, name).await);
    }
    let mut watches = Vec::new();
    for server in &servers {
        watches.push(server.watch().await);
        server.store.set_rates(Rates {
            unavailable: 0.002,
            ..Rates::ALL
        });
    }
    *wire.0.losses.lock() = Some(cluster::random(0, 0));
    let ended = AtomicBool::new(false);
    let work = servers.iter().enumerate().flat_map(|(number, server)| {
        let ended = &ended;
        (0..TASKS).map(move |task| async move {
            let mut written = Vec::new();
            while !ended.load(Ordering::Relaxed) {
                let key = format!("{number}/{task}/{}", written.len());
                let request = PutRequest {
                    key: key.clone().into(),
                    value: key.clone().into(),
                    ..Default::default()
                };
                let outcome = match server.instance.put(request).await {
                    Ok(response) => Some(revision(&response.header)),
                    Err(Error::LeaderLost | Error::Timeout) => None,
                    Err(error) => panic!("{error}"),
                };
                written.push((key, outcome));
                tokio::task::yield_now().await;
            }
            written
        })
    });
    let elections = async {
        let all = Vec::from_iter(&servers);
        let mut random = cluster::random(crate::support::seed::or(1), 0);
        for term in 2..TERMS_MAX {
            if term >= TERMS && wire.calls() > CALLS {
                break;
            }
            let leader = random.random_range(0..all.len());
            elect(&all, leader, term).await;
            sleep(Duration::from_millis(25)).await;
        }
        ended.store(true, Ordering::Relaxed);
    };
    let (written, ()) = tokio::join!(join_all(work), elections);
    for server in &servers {
        server.store.set_rates(Rates::default());
    }
    wire.0.losses.lock().take();
    let newest = revision(&servers[0].put("end", "", 0).await.header);
    let mut acknowledged = 0;
    for (watch, server) in watches.iter_mut().zip(&servers) {
        let mut events = timeout(FOREVER, watch.until(newest)).await.unwrap();
        // A write whose outcome was unknown may be applied even later, but still only once.
        let last = server.instance.header().revision;
        assert!(last >= newest);
        if events.last().map(at) < Some(last) {
            events.extend(timeout(FOREVER, watch.until(last)).await.unwrap());
        }
        let revisions: Vec<_> = events.iter().map(at).collect();
        assert_eq!(revisions, Vec::from_iter(2..=last));
        let mut found = HashMap::new();
        for event in &events {
            let kv = event.kv.as_ref().unwrap();
            assert_eq!(kv.version, 1, "{kv:?} was written again");
            found.insert(kv.key.clone(), kv.mod_revision);
        }
        for (key, outcome) in written.iter().flatten() {
            let revision = found.get(key.as_bytes());
            if let Some(acknowledged_revision) = outcome {
                acknowledged += 1;
                assert_eq!(revision, Some(acknowledged_revision), "{key}");
            }
        }
    }
    assert!(acknowledged > 100 && wire.calls() > CALLS);
}
