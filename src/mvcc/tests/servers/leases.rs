//! Leases that any server grants, keeps alive and ends.

use super::*;
use crate::mvcc::keyspace::{Due, LeaseRecord};
use crate::mvcc::lease;
use crate::pb::mvccpb::event::EventType;
use std::collections::BTreeSet;
use tokio::time::Instant;

/// Puts so many keys with a lease.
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

#[tokio::test(start_paused = true)]
async fn a_lease_of_another_server_expires_once() {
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
        for subspace in [b'd', b'l', b'a'] {
            assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
        }
        sleep(Duration::from_secs(1)).await;
        let index = a.applied_index().await;
        watch.nothing_for(Duration::from_secs(60)).await;
        assert_eq!(a.applied_index().await, index);
    }
}

#[tokio::test(start_paused = true)]
async fn a_lease_kept_alive_on_any_server_lives_on() {
    let memory = Memory::shared();
    let a = Server::open(&memory, "a", FOLLOWS).await;
    let b = Server::open(&memory, "b", LEADS).await;
    let id = a.grant(2).await;
    let granted = keys(&memory, b'd').await;
    sleep(Duration::from_millis(1900)).await;
    assert_eq!(b.keep_alive(id).await, 2);
    // Only the time it is due moves it.
    assert_eq!(keys(&memory, b'd').await, granted);
    sleep(Duration::from_millis(700)).await;
    let moved = keys(&memory, b'd').await;
    assert!(moved > granted);
    sleep(Duration::from_millis(1100)).await;
    assert_eq!(a.keep_alive(id).await, 2);
    sleep(Duration::from_millis(2600)).await;
    assert_eq!(b.keep_alive(id).await, 0);
    // One that is ended by its owner takes its entry along, wherever that stands.
    let id = a.grant(2).await;
    sleep(Duration::from_millis(1000)).await;
    b.keep_alive(id).await;
    sleep(Duration::from_millis(1600)).await;
    let request = LeaseRevokeRequest { id };
    a.instance.lease_revoke(request).await.unwrap();
    assert_eq!(keys(&memory, b'd').await, Vec::<Bytes>::new());
}

#[tokio::test(start_paused = true)]
async fn a_lease_granted_by_a_clock_that_is_ahead_ends_by_the_clock_that_kept_it_alive() {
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
    for subspace in [b'd', b'l'] {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// Its client may put the keys anew, on condition that there are none.
#[tokio::test(start_paused = true)]
async fn a_lease_that_is_told_to_be_gone_has_left_no_keys() {
    let memory = Memory::shared();
    // Nobody leads, who would end it.
    let server = Server::open(&memory, "a", FOLLOWS).await;
    let id = server.grant(2).await;
    // More than end in one revision.
    put_many(&server, 30, id).await;
    sleep(Duration::from_secs(2)).await;
    let renewal = LeaseKeepAliveRequest { id };
    let renewed = server.instance.lease_keep_alive(renewal).await;
    assert_eq!(renewed.err(), Some(Error::Timeout));
    assert_eq!(server.keep_alive(id).await, 0);
    for subspace in [b'a', b'c', b'd', b'l'] {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// What is gone costs most stores time to pass, so mostly nobody looks where all is gone.
#[tokio::test(start_paused = true)]
async fn leases_that_should_be_over_for_long_are_looked_for_now_and_then() {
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
    // Others end in time.
    server.grant(2).await;
    sleep(Duration::from_secs(3)).await;
    assert_eq!(keys(&memory, b'd').await, [layout.due(due)]);
    sleep(lease::WHOLE_INTERVAL).await;
    assert_eq!(keys(&memory, b'd').await, Vec::<Bytes>::new());
}

/// Leases whose keys are more than a batch takes end in several revisions.
#[tokio::test(start_paused = true)]
async fn a_lease_with_many_keys_ends_too() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    let id = server.grant(2).await;
    put_many(&server, 100, id).await;
    let mut watch = server.watch().await;
    let events = watch.until(106).await;
    let deleted: BTreeSet<_> = events
        .iter()
        .map(|it| it.kv.as_ref().unwrap().key.clone())
        .collect();
    assert_eq!((events.len(), deleted.len()), (100, 100));
    assert_eq!(server.keep_alive(id).await, 0);
    assert!(keys(&memory, b'l').await.is_empty());
}

/// Another server may begin to end a lease before a keep-alive is evaluated that came in time.
#[tokio::test(start_paused = true)]
async fn a_lease_that_has_lost_keys_is_not_kept_alive() {
    let memory = Memory::shared();
    let a = Server::open(&memory, "a", FOLLOWS).await;
    let b = Server::open(&memory, "b", FOLLOWS).await;
    let id = a.grant(2).await;
    // More than end in one revision.
    put_many(&a, 30, id).await;
    sleep(Duration::from_millis(1900)).await;
    a.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    let ending = async {
        sleep(Duration::from_millis(200)).await;
        let renewal = LeaseKeepAliveRequest { id };
        let renewed = b.instance.lease_keep_alive(renewal).await;
        assert_eq!(renewed.err(), Some(Error::Timeout));
        a.store.set_rates(Rates::default());
    };
    let (ttl, ()) = tokio::join!(a.keep_alive(id), ending);
    assert_eq!(ttl, 0);
    for subspace in [b'a', b'c', b'd', b'l'] {
        assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
    }
}

/// All writes wait meanwhile, and where the store is elsewhere every read takes a while.
#[tokio::test(start_paused = true)]
async fn the_keys_of_leases_that_end_together_are_read_together() {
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

/// Whoever led before, and is gone, may have been asked to keep them alive.
#[tokio::test(start_paused = true)]
async fn who_has_just_opened_a_keyspace_ends_no_lease_of_a_living_client() {
    let memory = Memory::shared();
    let gone = Server::open(&memory, "gone", FOLLOWS).await;
    let id = gone.grant(2).await;
    gone.grant(2).await;
    sleep(Duration::from_secs(3)).await;
    let leads = Leadership {
        leader: Some(1),
        ..LEADS
    };
    let next = Server::open(&memory, "next", leads).await;
    sleep(Duration::from_secs(2)).await;
    assert_eq!(next.keep_alive(id).await, 2);
    assert_eq!(keys(&memory, b'l').await.len(), 2);
    // From then on they end in time.
    sleep(Duration::from_secs(3)).await;
    assert!(keys(&memory, b'l').await.is_empty());
}

/// Nobody could renew them meanwhile, and the same server leads as before.
#[tokio::test(start_paused = true)]
async fn an_outage_of_the_store_ends_no_lease_of_a_living_client() {
    for memory in [Memory::shared(), Memory::new()] {
        let server = Server::open(&memory, "a", LEADS).await;
        let id = server.grant(2).await;
        server.store.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        sleep(Duration::from_secs(30)).await;
        server.store.set_rates(Rates::default());
        // The leader has looked when this is over.
        sleep(Duration::from_secs(1)).await;
        assert_eq!(server.keep_alive(id).await, 2);
        // Its client is gone.
        sleep(lease::LOST_LEADER_GRACE + Duration::from_secs(1)).await;
        assert!(keys(&memory, b'l').await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn a_store_that_fails_now_and_then_keeps_no_lease_alive() {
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
                // The leader looks once or twice.
                sleep(Duration::from_millis(600)).await;
            }
        }
    };
    timeout(FOREVER, ended).await.unwrap();
}

/// A disk may take long to fail, and all writes wait meanwhile.
#[tokio::test(start_paused = true)]
async fn a_lease_whose_key_is_damaged_is_soon_tried_only_now_and_then() {
    let memory = Memory::shared();
    let server = without_cache(&memory).await;
    let id = server.grant(2).await;
    server.put("k", "v", id).await;
    let key = layout(&memory).await.current(b"k");
    let whole = memory.view().unwrap().get(&key).unwrap();
    apply(&memory, vec![Op::Set(key.clone(), Bytes::new())]);
    sleep(Duration::from_secs(15)).await;
    apply(&memory, vec![Op::Set(key, whole)]);
    // Others end in time.
    server.grant(2).await;
    sleep(Duration::from_secs(3)).await;
    assert_eq!(keys(&memory, b'l').await, [layout(&memory).await.lease(id)]);
    sleep(lease::WHOLE_INTERVAL).await;
    assert_eq!(keys(&memory, b'l').await, Vec::<Bytes>::new());
}

/// Others may wait for the rest, such as for a lock.
#[tokio::test(start_paused = true)]
async fn only_damaged_keys_outlive_their_lease() {
    for is_revoked in [false, true] {
        let memory = Memory::shared();
        let server = without_cache(&memory).await;
        let id = server.grant(2).await;
        for key in ["j", "k", "l"] {
            server.put(key, "v", id).await;
        }
        let damaged = layout(&memory).await.current(b"k");
        apply(&memory, vec![Op::Set(damaged.clone(), Bytes::new())]);
        if is_revoked {
            let revoke = || server.instance.lease_revoke(LeaseRevokeRequest { id });
            assert_eq!(revoke().await.err(), Some(Error::Timeout));
            let refused = revoke().await.unwrap_err();
            assert!(matches!(refused, Error::CorruptRecord { .. }), "{refused}");
        } else {
            sleep(Duration::from_secs(3)).await;
        }
        assert_eq!(keys(&memory, b'c').await, [damaged]);
    }
}

/// Each read of a bad sector may take as long as anybody waits for an answer.
#[tokio::test(start_paused = true)]
async fn a_key_that_takes_long_to_fail_holds_up_writes_only_now_and_then() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    let id = server.grant(2).await;
    for key in ["j", "k", "l"] {
        server.put(key, "v", id).await;
    }
    let damaged = layout(&memory).await.current(b"k");
    server.store.damage(damaged.clone(), Duration::from_secs(7));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(keys(&memory, b'c').await, [damaged]);
    let begin = Instant::now();
    server.put("m", "v", 0).await;
    assert!(begin.elapsed() < Duration::from_secs(1));
}

/// They may be as many as are looked at together.
#[tokio::test(start_paused = true)]
async fn damaged_leases_keep_none_alive_that_is_due_behind_them() {
    let memory = Memory::shared();
    let _leader = Server::open(&memory, "a", LEADS).await;
    let layout = layout(&memory).await;
    let due_ms = clock::now_ms();
    let whole = LeaseRecord {
        ttl_seconds: 2,
        deadline_ms: due_ms,
        due_ms,
    };
    let last = lease::MAX_EXPIRING_LEASES as i64 + 1;
    let ops = (1..=last).flat_map(|lease| {
        let record = match lease == last {
            true => whole.encode(),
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
