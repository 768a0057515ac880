//! Tests watchers whose revisions are compacted before they are delivered.

use super::*;

#[tokio::test(start_paused = true)]
async fn compacted_start_revision_ends_watcher_and_blocks_progress_until_canceled() {
    let mut world = World::new(Limits::default(), None);
    for number in 2..=8 {
        world.put("a", &number.to_string());
    }
    world.compact(6);
    let mut client = world.open();
    client.ask_progress();
    client.assert_idle().await;
    client.create(watch_from("a", 5));
    assert_eq!(client.response().await, created(0, 8));
    let compacted = WatchResponse {
        compact_revision: 6,
        ..canceled(0, 0)
    };
    assert_eq!(client.response().await, compacted);
    client.create(WatchCreateRequest {
        prev_kv: true,
        ..watch_from("a", 6)
    });
    assert_eq!(client.response().await, created(1, 8));
    let rest = client.response().await;
    assert_eq!(revisions(&rest), [6, 7, 8]);
    let before = rest.events.iter().map(|event| event.prev_kv.as_ref());
    let before: Vec<_> = before.map(|kv| kv.map(|kv| kv.mod_revision)).collect();
    assert_eq!(before, [None, Some(6), Some(7)]);
    client.ask_progress();
    client.assert_idle().await;
    client.cancel(0);
    assert_eq!(client.response().await, canceled(0, 8));
    client.ask_progress();
    assert_eq!(client.response().await, progress(-1, 8));
}

#[tokio::test(start_paused = true)]
async fn compacted_prev_kv_is_not_served_from_memory() {
    let mut world = World::new(Limits::default(), None);
    // The hub keeps recent commits only while a stream is open.
    let mut other = world.open();
    other.create(watch("z"));
    assert_eq!(other.response().await, created(0, 1));
    world.put("a", "2");
    world.put("a", "3");
    world.compact(3);
    let mut client = world.open();
    client.create(WatchCreateRequest {
        prev_kv: true,
        ..watch_from("a", 3)
    });
    assert_eq!(client.response().await, created(0, 3));
    let response = client.response().await;
    assert_eq!(revisions(&response), [3]);
    assert_eq!(response.events[0].prev_kv, None);
}

/// This matches etcd, which reads the key at the preceding revision.
#[tokio::test(start_paused = true)]
async fn each_deletion_in_a_txn_has_the_pre_txn_prev_kv() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    world.write(&[("a", None), ("a", Some("3")), ("a", None)]);
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    let mut client = world.open();
    client.create(WatchCreateRequest {
        prev_kv: true,
        ..watch_from("a", 3)
    });
    assert_eq!(client.response().await, created(0, 3));
    let missed = client.response().await;
    let before = missed.events.iter().map(|event| event.prev_kv.as_ref());
    let before: Vec<_> = before.map(|kv| kv.map(|kv| kv.mod_revision)).collect();
    assert_eq!(before, [Some(2), None, Some(2)]);
}

/// A new watcher that starts at the same revision does not get `prev_kv`.
#[tokio::test(start_paused = true)]
async fn synced_watcher_gets_prev_kv_at_the_compacted_revision() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    let request = |start_revision| WatchCreateRequest {
        prev_kv: true,
        ..watch_from("a", start_revision)
    };
    let (mut client, mut other) = (world.open(), world.open());
    client.create(request(0));
    assert_eq!(client.response().await, created(0, 2));
    world.write(&[("a", Some("3"))]);
    // Nothing is deleted yet.
    world.state.compacted = 3;
    world.apply(Vec::new());
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    other.create(request(3));
    let (missed, created_there) = tokio::join!(client.response(), other.response());
    assert_eq!(created_there, created(0, 3));
    for (response, before) in [(missed, Some(2)), (other.response().await, None)] {
        assert_eq!(revisions(&response), [3]);
        let prev_kv = response.events[0].prev_kv.as_ref();
        assert_eq!(prev_kv.map(|kv| kv.mod_revision), before);
    }
}

/// An update must never be delivered as if the key had no previous version.
#[tokio::test(start_paused = true)]
async fn synced_watcher_is_canceled_when_its_prev_kv_is_deleted() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    let (mut client, mut other) = (world.open(), world.open());
    for (client, prev_kv) in [(&mut client, true), (&mut other, false)] {
        client.create(WatchCreateRequest {
            prev_kv,
            ..watch("a")
        });
        assert_eq!(client.response().await, created(0, 2));
    }
    world.write(&[("a", Some("3"))]);
    world.compact(3);
    let compacted = WatchResponse {
        compact_revision: 3,
        ..canceled(0, 0)
    };
    assert_eq!(client.response().await, compacted);
    assert_eq!(revisions(&other.response().await), [3]);
}

/// Other watchers with `prev_kv` continue.
#[tokio::test(start_paused = true)]
async fn compaction_cancels_only_watchers_that_lose_a_prev_kv() {
    let mut world = World::new(Limits::default(), None);
    world.commit(&[("a", Some("2")), ("b", Some("2"))]);
    let (mut client, mut other) = (world.open(), world.open());
    for (client, key) in [(&mut client, "a"), (&mut other, "b")] {
        client.create(WatchCreateRequest {
            prev_kv: true,
            ..watch(key)
        });
        assert_eq!(client.response().await, created(0, 2));
    }
    world.write(&[("a", Some("3"))]);
    world.write(&[("b", Some("4"))]);
    world.compact(3);
    let compacted = WatchResponse {
        compact_revision: 3,
        ..canceled(0, 0)
    };
    assert_eq!(client.response().await, compacted);
    let response = other.response().await;
    assert_eq!(revisions(&response), [4]);
    let prev_kv = response.events[0].prev_kv.as_ref();
    assert_eq!(prev_kv.map(|kv| kv.mod_revision), Some(2));
}

/// The watcher from revision 4 could still be served, but a standby may have skipped its revision.
#[tokio::test(start_paused = true)]
async fn compaction_cancels_only_missed_watchers_that_start_before_it() {
    let mut world = World::new(Limits::default(), None);
    let mut client = world.open();
    for (watch_id, start_revision) in [(0, 0), (1, 4), (2, 5)] {
        client.create(watch_from("a", start_revision));
        assert_eq!(client.response().await, created(watch_id, 1));
    }
    for number in 2..=5 {
        world.write(&[("a", Some(&number.to_string()))]);
    }
    world.compact(4);
    // This second compaction has not deleted anything yet.
    world.state.compacted = 5;
    world.apply(Vec::new());
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());

    let mut responses = Vec::new();
    for _ in 0..3 {
        responses.push(client.response().await);
    }
    responses.sort_by_key(|response| response.watch_id);
    let compacted = [0, 1].map(|watch_id| WatchResponse {
        compact_revision: 5,
        ..canceled(watch_id, 0)
    });
    assert_eq!(responses[..2], compacted);
    assert_eq!(revisions(&responses[2]), [5]);
}

/// The store can be ahead of the hub, and another watcher's catch-up read can reveal its
/// compaction.
#[tokio::test(start_paused = true)]
async fn caught_up_watcher_survives_an_unpublished_compaction() {
    let mut world = World::new(TINY, None);
    let (mut early, mut late) = (world.open(), world.open());
    for number in 2..=12 {
        world.put("a", &number.to_string());
    }
    world.write(&[("a", Some("13"))]);
    world.state.compacted = 13;
    world.apply(vec![compaction::finished(&world.layout, 13)]);
    early.create(watch_from("a", 2));
    late.create(watch_from("a", 9));
    let both = tokio::join!(early.response(), late.response());
    assert_eq!(both, (created(0, 12), created(0, 12)));
    assert_eq!(early.response().await.compact_revision, 13);
    assert_eq!(revisions(&late.response().await), [9, 10, 11, 12]);
    late.assert_idle().await;
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    assert_eq!(revisions(&late.response().await), [13]);
}
