//! Tests of leases that are granted, renewed and revoked on different servers.

use super::*;
use crate::mvcc::keyspace::{Due, LeaseRecord};
use crate::mvcc::lease;
use crate::pb::mvccpb::event::EventType;
use tokio::time::Instant;

/// Puts `keys` keys attached to a lease.
async fn put_many(server: &Server, keys: u8, lease: i64) {
    for number in 0..keys {
        let put = PutRequest {
            key: vec![b'k', number].into(),
            lease,
            ..Default::default()
        };
        server.instance.put(put).await.unwrap();
    }
}

/// Keeps the lease clock running for some seconds, in place of a leader.
async fn write_for(server: &Server, seconds: u64) {
    for _ in 0..seconds {
        sleep(Duration::from_secs(1)).await;
        let id = server.grant(2).await;
        let revoked = server
            .instance
            .lease_revoke(LeaseRevokeRequest { id })
            .await;
        revoked.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn lease_granted_by_another_server_expires_once() {
    for leaderships in [[FOLLOWS, LEADS], [LEADS, LEADS], [LEADS, FOLLOWS]] {
        let memory = Memory::shared();
        let a = Server::open(&memory, "a", leaderships[0]).await;
        let b = Server::open(&memory, "b", leaderships[1]).await;
        let begin = Instant::now();
        let id = a.grant(2).await;
        let mut watch = b.watch().await;
        let revision = a.put("k", "v", id).await.header.unwrap().revision;
        let events = watch.until(revision + 1).await;
        assert_eq!(events.len(), 2);
        assert_eq!(events[1].r#type, EventType::Delete as i32);
        assert!((2000..2600).contains(&begin.elapsed().as_millis()));
        assert_eq!(a.get("k").await.unwrap(), None);
        for subspace in *b"dla" {
            assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
        }
        sleep(Duration::from_secs(1)).await;
        let index = a.applied_index().await;
        watch.nothing_for(Duration::from_secs(60)).await;
        assert_eq!(a.applied_index().await, index);
    }
}

#[tokio::test(start_paused = true)]
async fn lease_can_be_renewed_on_any_server() {
    let memory = Memory::shared();
    let a = Server::open(&memory, "a", FOLLOWS).await;
    let b = Server::open(&memory, "b", LEADS).await;
    let id = a.grant(2).await;
    let granted = keys(&memory, b'd').await;
    sleep(Duration::from_millis(1900)).await;
    assert_eq!(a.keep_alive(id).await, 2);
    // The expiry index entry moves only when it becomes due.
    assert_eq!(keys(&memory, b'd').await, granted);
    sleep(Duration::from_millis(700)).await;
    let moved = keys(&memory, b'd').await;
    assert!(moved > granted);
    assert_eq!(b.keep_alive(id).await, 2);
    sleep(Duration::from_millis(1100)).await;
    assert_eq!(a.keep_alive(id).await, 2);
    sleep(Duration::from_millis(2600)).await;
    assert_eq!(b.keep_alive(id).await, 0);
    // Revoking a lease removes its expiry index entry, wherever it has moved.
    let id = a.grant(2).await;
    sleep(Duration::from_millis(1000)).await;
    b.keep_alive(id).await;
    sleep(Duration::from_millis(1600)).await;
    let request = LeaseRevokeRequest { id };
    a.instance.lease_revoke(request).await.unwrap();
    assert_eq!(keys(&memory, b'd').await, Vec::<Bytes>::new());
}

#[tokio::test(start_paused = true)]
async fn renewal_overrides_deadline_from_a_fast_clock() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    let layout = layout(&memory).await;
    let due_ms = clock::now_ms() + 100_000;
    let record = LeaseRecord {
        ttl_seconds: 2,
        deadline_ms: due_ms,
        due_ms,
    };
    let due = Due { due_ms, lease: 7 };
    let ops = vec![
        Op::Set(layout.lease(7), record.encode()),
        Op::Set(layout.due(due), Bytes::new()),
    ];
    apply(&memory, ops);
    assert_eq!(server.keep_alive(7).await, 2);
    sleep(Duration::from_millis(2600)).await;
    for subspace in *b"dl" {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// The client may then recreate the keys on the condition that they do not exist.
#[tokio::test(start_paused = true)]
async fn lease_reported_as_expired_has_no_keys_left() {
    let memory = Memory::shared();
    // There is no leader to expire the lease.
    let server = Server::open(&memory, "a", FOLLOWS).await;
    let id = server.grant(2).await;
    put_many(&server, 30, id).await;
    write_for(&server, 3).await;
    assert_eq!(server.keep_alive(id).await, 0);
    for subspace in *b"acdl" {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// Most stores are slow to scan deleted records, so the expiry scan usually skips the range it has
/// already cleared.
#[tokio::test(start_paused = true)]
async fn long_overdue_leases_are_found_by_periodic_full_scan() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    let layout = layout(&memory).await;
    let due_ms = clock::now_ms() - 60_000;
    let record = LeaseRecord {
        ttl_seconds: 2,
        deadline_ms: due_ms,
        due_ms,
    };
    let due = Due { due_ms, lease: 7 };
    let ops = vec![
        Op::Set(layout.lease(7), record.encode()),
        Op::Set(layout.due(due), Bytes::new()),
    ];
    apply(&memory, ops);
    // Other leases expire on time.
    server.grant(2).await;
    sleep(Duration::from_secs(3)).await;
    assert_eq!(keys(&memory, b'd').await, [layout.due(due)]);
    sleep(lease::FULL_SCAN_INTERVAL).await;
    assert_eq!(keys(&memory, b'd').await, Vec::<Bytes>::new());
}

/// Another server may expire a lease before a timely keep-alive is evaluated.
#[tokio::test(start_paused = true)]
async fn expired_lease_cannot_be_renewed() {
    let memory = Memory::shared();
    let a = Server::open(&memory, "a", FOLLOWS).await;
    let b = Server::open(&memory, "b", FOLLOWS).await;
    let id = a.grant(2).await;
    put_many(&a, 30, id).await;
    write_for(&a, 2).await;
    sleep(Duration::from_millis(400)).await;
    a.store.set_rates(Rates {
        conflict: 1.0,
        unavailable: 1.0,
        ..Rates::default()
    });
    let ending = async {
        sleep(Duration::from_millis(200)).await;
        assert_eq!(b.keep_alive(id).await, 0);
        a.store.set_rates(Rates::default());
    };
    let (ttl, ()) = tokio::join!(a.keep_alive(id), ending);
    assert_eq!(ttl, 0);
    for subspace in *b"acdl" {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// Expiry blocks all writes, and each read is slow on a remote store.
#[tokio::test(start_paused = true)]
async fn keys_of_leases_expiring_together_are_read_concurrently() {
    const LEASES: i64 = 100;
    let server = Server::open(&Memory::shared(), "a", LEADS).await;
    let mut watch = server.watch().await;
    let begin = Instant::now();
    for number in 0..LEASES {
        let put = PutRequest {
            key: format!("k/{number}").into(),
            lease: server.grant(2).await,
            ..Default::default()
        };
        server.instance.put(put).await.unwrap();
    }
    server.store.slow_down(Duration::from_millis(100));
    watch.until(1 + 2 * LEASES).await;
    assert!(begin.elapsed() < Duration::from_secs(5));
}

/// Keep-alives may have been sent to the previous leader, which is gone.
#[tokio::test(start_paused = true)]
async fn newly_opened_keyspace_gives_leases_a_grace_period() {
    let memory = Memory::shared();
    let gone = Server::open(&memory, "gone", FOLLOWS).await;
    let id = gone.grant(2).await;
    gone.grant(2).await;
    write_for(&gone, 3).await;
    let leads = Leadership {
        leader: Some(1),
        ..LEADS
    };
    let next = Server::open(&memory, "next", leads).await;
    sleep(Duration::from_secs(2)).await;
    assert_eq!(next.keep_alive(id).await, 2);
    assert_eq!(keys(&memory, b'l').await.len(), 2);
    // After that, leases expire on time.
    sleep(Duration::from_secs(3)).await;
    assert!(keys(&memory, b'l').await.is_empty());
}

/// Leases cannot be renewed during the outage, and the leader does not change.
#[tokio::test(start_paused = true)]
async fn store_outage_gives_leases_a_grace_period() {
    for memory in [Memory::shared(), Memory::new()] {
        let server = Server::open(&memory, "a", LEADS).await;
        let id = server.grant(2).await;
        server.store.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        sleep(Duration::from_secs(30)).await;
        server.store.set_rates(Rates::default());
        // Wait for the leader's next expiry scan.
        sleep(Duration::from_secs(1)).await;
        assert_eq!(server.keep_alive(id).await, 2);
        // The client stops renewing.
        sleep(lease::LOST_LEADER_GRACE + Duration::from_secs(1)).await;
        assert!(keys(&memory, b'l').await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn intermittent_store_failures_do_not_prevent_expiry() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    server.grant(2).await;
    let ended = async {
        while !keys(&memory, b'l').await.is_empty() {
            for unavailable in [1.0, 0.0] {
                server.store.set_rates(Rates {
                    unavailable,
                    ..Rates::default()
                });
                // This is long enough for one or two expiry scans.
                sleep(Duration::from_millis(600)).await;
            }
        }
    };
    timeout(FOREVER, ended).await.unwrap();
}

/// A failing disk read can be slow, and it blocks all writes.
#[tokio::test(start_paused = true)]
async fn expiry_of_lease_with_corrupt_key_backs_off() {
    let memory = Memory::shared();
    let server = without_cache(&memory).await;
    let id = server.grant(2).await;
    server.put("k", "v", id).await;
    let key = layout(&memory).await.current(b"k");
    let intact = memory.view().unwrap().get(&key).unwrap();
    apply(&memory, vec![Op::Set(key.clone(), Bytes::new())]);
    sleep(Duration::from_secs(15)).await;
    apply(&memory, vec![Op::Set(key, intact)]);
    // Other leases expire on time.
    server.grant(2).await;
    sleep(Duration::from_secs(3)).await;
    assert_eq!(keys(&memory, b'l').await, [layout(&memory).await.lease(id)]);
    sleep(lease::FULL_SCAN_INTERVAL).await;
    assert_eq!(keys(&memory, b'l').await, Vec::<Bytes>::new());
}

/// Other clients may be waiting for the intact keys to be deleted, for example to acquire a lock.
#[tokio::test(start_paused = true)]
async fn only_corrupt_keys_outlive_their_lease() {
    for is_revoked in [false, true] {
        let memory = Memory::shared();
        let server = without_cache(&memory).await;
        let id = server.grant(2).await;
        for key in ["j", "k", "l"] {
            server.put(key, "v", id).await;
        }
        let corrupt = layout(&memory).await.current(b"k");
        apply(&memory, vec![Op::Set(corrupt.clone(), Bytes::new())]);
        if is_revoked {
            let revoke = || server.instance.lease_revoke(LeaseRevokeRequest { id });
            assert_eq!(revoke().await.err(), Some(Error::Timeout));
            let refused = revoke().await.unwrap_err();
            assert!(matches!(refused, Error::CorruptRecord { .. }), "{refused}");
        } else {
            sleep(Duration::from_secs(3)).await;
        }
        assert_eq!(keys(&memory, b'c').await, [corrupt]);
    }
}

/// Each read of a bad sector can take as long as the request timeout.
#[tokio::test(start_paused = true)]
async fn slowly_failing_key_rarely_blocks_writes() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    let id = server.grant(2).await;
    for key in ["j", "k", "l"] {
        server.put(key, "v", id).await;
    }
    let corrupt = layout(&memory).await.current(b"k");
    server
        .store
        .corrupt(corrupt.clone(), Duration::from_secs(7));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(keys(&memory, b'c').await, [corrupt]);
    let begin = Instant::now();
    server.put("m", "v", 0).await;
    assert!(begin.elapsed() < Duration::from_secs(1));
}

/// Corrupt leases may fill an entire expiry batch.
#[tokio::test(start_paused = true)]
async fn corrupt_leases_do_not_block_expiry_of_later_ones() {
    let memory = Memory::shared();
    let _leader = Server::open(&memory, "a", LEADS).await;
    let layout = layout(&memory).await;
    let due_ms = clock::now_ms();
    let intact = LeaseRecord {
        ttl_seconds: 2,
        deadline_ms: due_ms,
        due_ms,
    };
    let last = lease::MAX_EXPIRING_LEASES as i64 + 1;
    let ops = (1..=last).flat_map(|lease| {
        let record = match lease == last {
            true => intact.encode(),
            false => Bytes::new(),
        };
        let due = Due { due_ms, lease };
        [
            Op::Set(layout.lease(lease), record),
            Op::Set(layout.due(due), Bytes::new()),
        ]
    });
    apply(&memory, ops.collect());
    let ended = async {
        while keys(&memory, b'l').await.contains(&layout.lease(last)) {
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(FOREVER, ended).await.unwrap();
}
