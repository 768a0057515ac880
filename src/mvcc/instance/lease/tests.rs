use super::*;
use crate::error::Error;
use crate::mvcc::Options;
use crate::mvcc::keyspace::WriterRecord;
use crate::mvcc::keyspace::clock;
use crate::mvcc::tests::auth::{log_in, open, set_up};
use crate::mvcc::tests::servers;
use crate::mvcc::tests::servers::{FOLLOWS, FOREVER, LEADS, Server};
use crate::mvcc::write::request::Call;
use crate::store::raft::tests::alone;
use crate::store::testing::faulty::Rates;
use crate::store::{Store, memory::Memory};
use futures_util::future::join_all;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// So many that a read for each would take too long.
const LEASES: i64 = 100;

/// A put of alice's with a lease.
fn leased(id: i64) -> PutRequest {
    PutRequest {
        key: format!("a{id}").into(),
        lease: id,
        ..PutRequest::default()
    }
}

/// A server with [`LEASES`] that have a key each, and its instance as alice has it.
async fn with_leases() -> (Server, Instance) {
    let server = open(&Memory::new(), "one", true).await;
    set_up(&server.instance).await;
    let alice = log_in(&server.instance, "alice", "alice").await.unwrap();
    let alice = server.instance.admit(&alice).await.unwrap();
    for id in 1..=LEASES {
        let lease = LeaseGrantRequest { ttl: 600, id };
        server.instance.lease_grant(lease).await.unwrap();
        server.instance.put(leased(id)).await.unwrap();
    }
    (server, alice)
}

/// As with etcd, where an election takes longer than usual.
#[tokio::test]
async fn no_lease_is_shorter_than_it_may_be() {
    let options = Options {
        min_ttl_seconds: 8,
        ..Options::default()
    };
    let opened = Instance::open(Store::Memory(Memory::new()), "test", options);
    let instance = opened.await.unwrap();
    for (ttl, granted) in [(5, 8), (9, 9)] {
        let lease = LeaseGrantRequest { ttl, id: 0 };
        assert_eq!(instance.lease_grant(lease).await.unwrap().ttl, granted);
    }
    instance.close().await;
}

/// All clients have lost their leases at once, and every write waits behind theirs.
#[tokio::test(start_paused = true)]
async fn many_new_leases_are_looked_up_together() {
    let server = Server::open(&Memory::new(), "one", LEADS).await;
    // A read for each lease would be too many.
    server.store.expire_after(10);
    let granted = join_all((0..LEASES).map(|_| server.grant(600))).await;
    assert_eq!(BTreeSet::from_iter(granted).len() as i64, LEASES);
}

/// Each time she needs a right to all of their keys.
#[tokio::test(start_paused = true)]
async fn who_uses_many_leases_waits_for_few_reads() {
    let (server, alice) = with_leases().await;
    server.store.slow_down(Duration::from_millis(100));
    let begin = Instant::now();
    let renew = |id| alice.lease_keep_alive(LeaseKeepAliveRequest { id });
    for renewed in join_all((1..=LEASES).map(renew)).await {
        assert_eq!(renewed.unwrap().ttl, 600);
    }
    for written in join_all((1..=LEASES).map(|id| alice.put(leased(id)))).await {
        written.unwrap();
    }
    let revoke = |id| alice.lease_revoke(LeaseRevokeRequest { id });
    for revoked in join_all((1..=LEASES).map(revoke)).await {
        revoked.unwrap();
    }
    assert!(begin.elapsed() < Duration::from_secs(5));
}

/// Each time she needs a right to all keys that hang on it, which are more than are read at first.
#[tokio::test(start_paused = true)]
async fn who_puts_many_keys_on_one_lease_waits_for_few_reads() {
    const READ_TIME: Duration = Duration::from_millis(10);
    let (server, alice) = with_leases().await;
    let put = |id| {
        alice.put(PutRequest {
            lease: 1,
            ..leased(id)
        })
    };
    for read_time in [Duration::ZERO, READ_TIME] {
        server.store.slow_down(read_time);
        let begin = Instant::now();
        for written in join_all((1..=LEASES).map(put)).await {
            written.unwrap();
        }
        assert!(begin.elapsed() < 10 * READ_TIME);
    }
}

/// All writes wait meanwhile, and she may ask for it again and again.
#[tokio::test(start_paused = true)]
async fn who_keeps_a_lease_with_very_many_keys_waits_for_few_reads() {
    const KEYS: i64 = 5000;
    const READ_TIME: Duration = Duration::from_millis(10);
    let (server, alice) = with_leases().await;
    let put = |id| {
        server.instance.put(PutRequest {
            lease: 1,
            ..leased(id)
        })
    };
    for written in join_all((1..=KEYS).map(put)).await {
        written.unwrap();
    }
    let renew = || alice.lease_keep_alive(LeaseKeepAliveRequest { id: 1 });
    server.store.slow_down(READ_TIME);
    let begin = Instant::now();
    assert_eq!(renew().await.unwrap().ttl, 600);
    assert!(begin.elapsed() < 5 * READ_TIME);
    // A key that is not hers counts wherever it stands, also where it comes or goes in the same batch.
    for key in ["Z", "b"] {
        let (_, refused) = tokio::join!(server.put(key, "", 1), renew());
        assert_eq!(refused.err(), Some(Error::PermissionDenied));
        assert_eq!(renew().await.err(), Some(Error::PermissionDenied));
        let (_, renewed) = tokio::join!(server.put(key, "", 0), renew());
        renewed.unwrap();
    }
}

/// Nobody else can have been asked to keep its leases alive, so they end in time also after a start.
#[tokio::test]
async fn who_is_alone_in_its_group_spares_no_leases() {
    let root = tempfile::tempdir().unwrap();
    let store = Store::Raft(alone(root.path()));
    let instance = Instance::open(store, "alone", Options::default()).await;
    let instance = instance.unwrap();
    assert!(instance.leadership().borrow().leader.is_some());
    // Its jobs have had their first look when this is over.
    sleep(Duration::from_millis(1)).await;
    assert!(!instance.inner.feed.clock.spares_leases());
    instance.close().await;
}

/// The wall clock was set while the server ran, which its leases do not notice; then it is started again.
#[tokio::test(start_paused = true)]
async fn the_time_of_a_keyspace_goes_on_after_a_restart() {
    const BEHIND_MS: i64 = 120_000;
    let store = Store::Memory(Memory::new());
    let open = || Instance::open(store.clone(), "timed", Options::default());
    let first = open().await.unwrap();
    first.inner.feed.clock.resume(&WriterRecord {
        sequence: 0,
        written_ms: BEHIND_MS,
        time_ms: 0,
        leads: false,
    });
    first
        .lease_grant(LeaseGrantRequest::default())
        .await
        .unwrap();
    first.close().await;
    let second = open().await.unwrap();
    let behind_ms = clock::now_ms() - second.inner.feed.clock.now_ms();
    assert!(behind_ms.abs_diff(BEHIND_MS) <= 1, "{behind_ms}");
    second.close().await;
}

/// A cluster that recovers answers nobody for seconds, and the time of all leases goes on.
#[tokio::test(start_paused = true)]
async fn a_lease_that_was_renewed_in_time_lives_on_however_late_that_is_evaluated() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "one", FOLLOWS).await;
    let id = server.grant(2).await;
    let entry = &servers::keys(&memory, b'd').await[0];
    let due = servers::layout(&memory).await.due_entry(entry);
    sleep(Duration::from_secs(1)).await;
    assert_eq!(server.keep_alive(id).await, 2);
    sleep(Duration::from_secs(1)).await;
    server.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    // Its entry is due, and its deadline a second away.
    let look = Call::of_server(Request::LeaseExpire(due.unwrap()));
    let look = server.instance.inner.sequencer.submit(look);
    let recovery = async {
        sleep(Duration::from_secs(2)).await;
        server.store.set_rates(Rates::default());
    };
    let (looked, ttl, ()) = tokio::join!(look, server.keep_alive(id), recovery);
    assert!(matches!(looked, Ok(Response::LeaseExpire(false))));
    assert_eq!(ttl, 2);
}

/// Its clock stood still with it, and it has not heard yet that another server leads.
#[tokio::test(start_paused = true)]
async fn a_server_that_stood_still_grants_no_lease_that_is_over() {
    let memory = Memory::shared();
    let frozen = Server::open(&memory, "one", LEADS).await;
    let leader = Server::open(&memory, "two", LEADS).await;
    frozen.instance.inner.feed.clock.resume(&WriterRecord {
        sequence: 0,
        written_ms: 20_000,
        time_ms: 0,
        leads: false,
    });
    leader.put("a", "b", 0).await;
    let id = frozen.grant(15).await;
    assert_eq!(leader.keep_alive(id).await, 15);
}

/// A view lasts for five seconds on FoundationDB, and every read takes a while.
#[tokio::test(start_paused = true)]
async fn who_lists_many_leases_waits_for_few_reads() {
    let (server, alice) = with_leases().await;
    server.store.slow_down(Duration::from_millis(100));
    let view_time = Duration::from_secs(5);
    let list = || timeout(view_time, alice.lease_leases(LeaseLeasesRequest {}));
    let listed = list().await.expect("the view lasts").unwrap();
    assert_eq!(listed.leases.len() as i64, LEASES);
    // She may not read this one.
    server.put("z", "", 1).await;
    let refused = list().await.expect("the view lasts");
    assert_eq!(refused.err(), Some(Error::PermissionDenied));
}

/// The wall clocks of two servers are minutes apart: whoever leads next must not end what is alive.
#[tokio::test(start_paused = true)]
async fn servers_whose_clocks_differ_agree_on_when_a_lease_ends() {
    const TTL_SECONDS: i64 = 60;
    let memory = Memory::shared();
    let leader = Server::open(&memory, "one", LEADS).await;
    let lease = LeaseGrantRequest {
        ttl: TTL_SECONDS,
        id: 1,
    };
    leader.instance.lease_grant(lease).await.unwrap();
    for apart_ms in [300_000, -300_000] {
        let other = Server::open(&memory, "two", FOLLOWS).await;
        let clock = &other.instance.inner.feed.clock;
        let now_ms = clock.now_ms();
        clock.confine(now_ms + apart_ms, now_ms, now_ms);
        let agreed = async {
            loop {
                let alive = LeaseKeepAliveRequest { id: 1 };
                leader.instance.lease_keep_alive(alive).await.unwrap();
                let asked = LeaseTimeToLiveRequest { id: 1, keys: false };
                let left = other.instance.lease_time_to_live(asked).await.unwrap().ttl;
                if (TTL_SECONDS - 1..=TTL_SECONDS).contains(&left) {
                    break;
                }
                sleep(Duration::from_secs(1)).await;
            }
        };
        timeout(FOREVER, agreed).await.expect("they agree");
        other.instance.close().await;
    }
    leader.instance.close().await;
}

/// The leader writes nothing, and another server's clock is wrong.
#[tokio::test(start_paused = true)]
async fn servers_go_by_the_time_of_the_leader_alone() {
    const NEAR_MS: u64 = 1000;
    let memory = Memory::shared();
    let leader = Server::open(&memory, "one", LEADS).await;
    let right = Server::open(&memory, "two", FOLLOWS).await;
    let wrong = Server::open(&memory, "three", FOLLOWS).await;
    let now_ms = |server: &Server| server.instance.inner.feed.clock.now_ms();
    for apart_ms in [300_000, -300_000] {
        let begun_ms = now_ms(&wrong);
        let clock = &wrong.instance.inner.feed.clock;
        clock.confine(begun_ms + apart_ms, begun_ms, begun_ms);
        let agreed = async {
            while now_ms(&wrong).abs_diff(now_ms(&leader)) > NEAR_MS {
                wrong.put("a", "wrong", 0).await;
                right.put("a", "right", 0).await;
                sleep(Duration::from_secs(1)).await;
                assert!(now_ms(&right).abs_diff(now_ms(&leader)) <= NEAR_MS);
            }
        };
        timeout(FOREVER, agreed).await.expect("they agree");
    }
    for server in [leader, right, wrong] {
        server.instance.close().await;
    }
}
