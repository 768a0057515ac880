use super::*;
use crate::error::Error;
use crate::mvcc::Options;
use crate::mvcc::keyspace::WriterRecord;
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::lease_clock::Stamp;
use crate::mvcc::tests::auth::{log_in, open, set_up};
use crate::mvcc::tests::servers;
use crate::mvcc::tests::servers::{FOLLOWS, FOREVER, LEADS, Server};
use crate::store::raft::tests::alone;
use crate::store::testing::faulty::Rates;
use crate::store::{Store, memory::Memory};
use futures_util::future::join_all;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Enough leases that one read for each would be too slow.
const LEASES: i64 = 100;

/// Returns a put of one of alice's keys with lease `id`.
fn leased(id: i64) -> PutRequest {
    PutRequest {
        key: format!("a{id}").into(),
        lease: id,
        ..PutRequest::default()
    }
}

/// Returns a server with [`LEASES`] leases of one key each, and a handle that acts as alice.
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

/// Sets a server's lease clock forward or back.
fn shift_lease_clock(server: &Server, by_ms: i64) {
    let publisher = &server.instance.inner.publisher;
    let now = publisher.stamp(0, false);
    let lease_ms = now.lease_ms + by_ms;
    publisher.lease_clock.resume(&Stamp { lease_ms, ..now });
}

/// Returns the remaining TTL of a lease.
async fn time_to_live(server: &Server, id: i64) -> i64 {
    let request = LeaseTimeToLiveRequest { id, keys: false };
    let response = server.instance.lease_time_to_live(request).await;
    response.unwrap().ttl
}

/// Time passes while no server runs, or the next server's wall clock is ahead.
#[tokio::test(start_paused = true)]
async fn lease_keeps_its_remaining_time_across_a_restart() {
    // A crash loses the time since the clock was last recorded.
    for (memory, is_crash, most) in [(Memory::new(), false, 71), (Memory::shared(), true, 85)] {
        let first = Server::open(&memory, "one", LEADS).await;
        let id = first.grant(100).await;
        sleep(Duration::from_millis(30_200)).await;
        if is_crash {
            first.store.set_rates(Rates {
                unavailable: 1.0,
                unknown_lost: 1.0,
                ..Rates::default()
            });
        }
        first.instance.close().await;
        sleep(Duration::from_secs(600)).await;
        let second = Server::open(&memory, "one", LEADS).await;
        let left = time_to_live(&second, id).await;
        assert!((69..=most).contains(&left), "{left}");
        sleep(Duration::from_secs(left as u64 - 1)).await;
        assert_eq!(servers::keys(&memory, b'l').await.len(), 1);
        sleep(Duration::from_secs(3)).await;
        assert!(servers::keys(&memory, b'l').await.is_empty());
    }
}

/// A server that knows only the stored records would wait for the bounds of the leases.
#[tokio::test(start_paused = true)]
async fn grant_that_is_queued_at_a_shutdown_gets_its_real_deadline() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "one", LEADS).await;
    server.grant(5).await;
    let grant = Request::LeaseGrant(LeaseGrantRequest { ttl: 5, id: 1 });
    let granted = server
        .instance
        .inner
        .sequencer
        .submit(Call::internal(grant));
    server.instance.close().await;
    granted.await.unwrap();
    let now_ms = server.instance.inner.publisher.lease_clock.now_ms();
    let layout = servers::layout(&memory).await;
    let entries = servers::keys(&memory, b'd').await;
    assert_eq!(entries.len(), 2);
    for entry in entries {
        let left_ms = layout.due_entry(&entry).unwrap().due_ms - now_ms;
        assert!(left_ms < 6000, "{left_ms}");
    }
}

#[tokio::test(start_paused = true)]
async fn outages_and_stalls_do_not_count() {
    for memory in [Memory::new(), Memory::shared()] {
        let server = Server::open(&memory, "one", LEADS).await;
        let id = server.grant(100).await;
        sleep(Duration::from_secs(10)).await;
        server.store.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        sleep(Duration::from_secs(600)).await;
        server.store.set_rates(Rates::default());
        sleep(Duration::from_secs(10)).await;
        // No task runs during this time.
        tokio::time::advance(Duration::from_secs(600)).await;
        sleep(Duration::from_secs(10)).await;
        let left = time_to_live(&server, id).await;
        assert!((69..=72).contains(&left), "{left}");
    }
}

/// The server cannot reach the leader, and has seen no batch for an hour.
#[tokio::test(start_paused = true)]
async fn lease_granted_by_a_slow_clock_gets_its_whole_ttl() {
    let memory = Memory::shared();
    let _leader = Server::open(&memory, "one", LEADS).await;
    let other = Server::open(&memory, "two", FOLLOWS).await;
    sleep(Duration::from_secs(3600)).await;
    other.grant(10).await;
    sleep(Duration::from_millis(9990)).await;
    assert_eq!(servers::keys(&memory, b'l').await.len(), 1);
    sleep(Duration::from_secs(1)).await;
    assert!(servers::keys(&memory, b'l').await.is_empty());
}

/// etcd also raises the minimum TTL when the election timeout is longer.
#[tokio::test]
async fn short_ttl_is_raised_to_minimum() {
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

/// When all clients lose their leases at once, every write waits behind the new grants.
#[tokio::test(start_paused = true)]
async fn lease_grants_are_prefetched_together() {
    let server = Server::open(&Memory::new(), "one", LEADS).await;
    // The view expires if each lease needs its own read.
    server.store.expire_after(10);
    let granted = join_all((0..LEASES).map(|_| server.grant(600))).await;
    assert_eq!(BTreeSet::from_iter(granted).len() as i64, LEASES);
}

/// Each request needs a permission check on all keys of its lease.
#[tokio::test(start_paused = true)]
async fn requests_on_many_leases_need_few_reads() {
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

/// Each put needs a permission check on all keys of the lease, which exceed the prefetched page.
#[tokio::test(start_paused = true)]
async fn many_puts_on_one_lease_need_few_reads() {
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

/// The check blocks all writes, and a client can repeat the keep-alive at will.
#[tokio::test(start_paused = true)]
async fn keep_alive_of_large_lease_needs_few_reads() {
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
    // A key that alice may not write counts wherever it sorts, even if the same batch attaches or
    // detaches it.
    let written = || alice.submit(Request::LeaseKeepAlive(LeaseKeepAliveRequest { id: 1 }));
    for key in ["Z", "b"] {
        let (_, refused) = tokio::join!(server.put(key, "", 1), async { written().await });
        assert_eq!(refused.err(), Some(Error::PermissionDenied));
        assert_eq!(renew().await.err(), Some(Error::PermissionDenied));
        let (_, renewed) = tokio::join!(server.put(key, "", 0), async { written().await });
        renewed.unwrap();
    }
}

/// No other server can have received its keep-alives, so leases expire on time even after a
/// restart.
#[tokio::test]
async fn single_member_does_not_suspend_expiry() {
    let root = tempfile::tempdir().unwrap();
    let store = Store::Raft(alone(root.path()));
    let instance = Instance::open(store, "alone", Options::default()).await;
    let instance = instance.unwrap();
    assert!(instance.leadership().borrow().leader.is_some());
    // Let the background tasks run once.
    sleep(Duration::from_millis(1)).await;
    assert!(!instance.inner.publisher.lease_clock.is_expiry_suspended());
    instance.close().await;
}

/// The wall clock is stepped while the server runs, which must not affect tokens even after a
/// restart.
#[tokio::test(start_paused = true)]
async fn keyspace_clock_resumes_after_restart() {
    const BEHIND_MS: i64 = 120_000;
    let store = Store::Memory(Memory::new());
    let open = || Instance::open(store.clone(), "timed", Options::default());
    let first = open().await.unwrap();
    first.inner.publisher.clock.resume(&WriterRecord {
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
    let behind_ms = clock::now_ms() - second.inner.publisher.clock.now_ms();
    assert!(behind_ms.abs_diff(BEHIND_MS) <= 1, "{behind_ms}");
    second.close().await;
}

/// A recovering cluster is unresponsive for seconds, while lease TTLs keep running.
#[tokio::test(start_paused = true)]
async fn timely_keep_alive_succeeds_despite_late_evaluation() {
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
    // The expiry check is due, and the deadline is one second away.
    let check = Call::internal(Request::LeaseExpire(due.unwrap()));
    let check = server.instance.inner.sequencer.submit(check);
    let recovery = async {
        sleep(Duration::from_secs(2)).await;
        server.store.set_rates(Rates::default());
    };
    let (checked, ttl, ()) = tokio::join!(check, server.keep_alive(id), recovery);
    assert!(matches!(checked, Ok(Response::LeaseExpire(false))));
    assert_eq!(ttl, 2);
}

/// The server's clock stalled with it, and it has not seen the new leader yet.
#[tokio::test(start_paused = true)]
async fn stalled_server_does_not_grant_expired_lease() {
    let memory = Memory::shared();
    let frozen = Server::open(&memory, "one", LEADS).await;
    let leader = Server::open(&memory, "two", LEADS).await;
    shift_lease_clock(&frozen, -20_000);
    leader.put("a", "b", 0).await;
    let id = frozen.grant(15).await;
    assert_eq!(leader.keep_alive(id).await, 15);
}

/// On FoundationDB a view lasts five seconds, and every read takes time.
#[tokio::test(start_paused = true)]
async fn listing_many_leases_needs_few_reads() {
    let (server, alice) = with_leases().await;
    server.store.slow_down(Duration::from_millis(100));
    let view_time = Duration::from_secs(5);
    let list = || timeout(view_time, alice.lease_leases(LeaseLeasesRequest {}));
    let listed = list()
        .await
        .expect("the list should finish within one view")
        .unwrap();
    assert_eq!(listed.leases.len() as i64, LEASES);
    // Alice may not read this key.
    server.put("z", "", 1).await;
    let refused = list()
        .await
        .expect("the list should finish within one view");
    assert_eq!(refused.err(), Some(Error::PermissionDenied));
}

/// The clocks differ by minutes, and the next leader must not expire live leases.
#[tokio::test(start_paused = true)]
async fn servers_with_skewed_clocks_agree_on_lease_ttl() {
    const TTL_SECONDS: i64 = 60;
    let memory = Memory::shared();
    let leader = Server::open(&memory, "one", LEADS).await;
    let lease = LeaseGrantRequest {
        ttl: TTL_SECONDS,
        id: 1,
    };
    leader.instance.lease_grant(lease).await.unwrap();
    for skew_ms in [300_000, -300_000] {
        let other = Server::open(&memory, "two", FOLLOWS).await;
        shift_lease_clock(&other, skew_ms);
        let agreed = async {
            loop {
                let alive = LeaseKeepAliveRequest { id: 1 };
                leader.instance.lease_keep_alive(alive).await.unwrap();
                let request = LeaseTimeToLiveRequest { id: 1, keys: false };
                let left = other
                    .instance
                    .lease_time_to_live(request)
                    .await
                    .unwrap()
                    .ttl;
                if (TTL_SECONDS - 1..=TTL_SECONDS).contains(&left) {
                    break;
                }
                sleep(Duration::from_secs(1)).await;
            }
        };
        timeout(FOREVER, agreed)
            .await
            .expect("the clocks should converge");
        other.instance.close().await;
    }
    leader.instance.close().await;
}

/// The leader has no writes of its own, and another server's clock is wrong.
#[tokio::test(start_paused = true)]
async fn servers_follow_only_the_leaders_clock() {
    const NEAR_MS: u64 = 1000;
    let memory = Memory::shared();
    let leader = Server::open(&memory, "one", LEADS).await;
    let right = Server::open(&memory, "two", FOLLOWS).await;
    let wrong = Server::open(&memory, "three", FOLLOWS).await;
    let now_ms = |server: &Server| server.instance.inner.publisher.clock.now_ms();
    for skew_ms in [300_000, -300_000] {
        let begun_ms = now_ms(&wrong);
        let clock = &wrong.instance.inner.publisher.clock;
        clock.synchronize(begun_ms + skew_ms, begun_ms, begun_ms);
        let agreed = async {
            while now_ms(&wrong).abs_diff(now_ms(&leader)) > NEAR_MS {
                wrong.put("a", "wrong", 0).await;
                right.put("a", "right", 0).await;
                sleep(Duration::from_secs(1)).await;
                assert!(now_ms(&right).abs_diff(now_ms(&leader)) <= NEAR_MS);
            }
        };
        timeout(FOREVER, agreed)
            .await
            .expect("the clocks should converge");
    }
    for server in [leader, right, wrong] {
        server.instance.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn overdue_lease_that_can_be_renewed_is_not_reported_as_expired() {
    let server = Server::open(&Memory::shared(), "one", FOLLOWS).await;
    let id = server.grant(5).await;
    let clock = &server.instance.inner.publisher.lease_clock;
    clock.suspend_expiry(FOREVER);
    shift_lease_clock(&server, 9000);
    let request = LeaseTimeToLiveRequest { id, keys: false };
    let reported = server.instance.lease_time_to_live(request).await.unwrap();
    assert_eq!((reported.ttl, server.keep_alive(id).await), (0, 5));
}
