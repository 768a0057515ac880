//! Tests of revisions that are read in pieces.

use super::*;

const KEYS: usize = 300;

/// Returns a history whose revision 3 deletes all keys, and creates and deletes the first one again.
fn deleted(limits: Limits) -> World {
    let mut world = World::new(limits, None);
    let keys = Vec::from_iter((0..KEYS).map(|number| format!("a{number:03}")));
    let each = |value| keys.iter().map(move |key| (key.as_str(), value));
    world.write(&Vec::from_iter(each(Some("old"))));
    world.write(&Vec::from_iter(
        each(None).chain([("a000", Some("new")), ("a000", None)]),
    ));
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    world
}

fn watch_all(fragment: bool) -> WatchCreateRequest {
    WatchCreateRequest {
        range_end: "b".into(),
        prev_kv: true,
        fragment,
        ..watch_from("a", 3)
    }
}

#[tokio::test(start_paused = true)]
async fn pieces_add_up_to_the_same_responses() {
    let mut seen = Vec::new();
    for world in [Limits::default(), TINY].map(deleted) {
        // The last watcher's key comes after the point at which the revision is known to be oversized.
        let mut clients = [watch_all(false), watch_from("a299", 3)].map(|request| {
            let client = world.open();
            client.create(request);
            client
        });
        for client in &mut clients {
            assert!(client.response().await.created);
            seen.push(client.response().await);
            client.assert_idle().await;
        }
    }
    assert_eq!(seen[..2], seen[2..]);
    assert_eq!(
        seen[0].events[KEYS + 1].prev_kv.as_ref().unwrap().value,
        "old"
    );
}

#[tokio::test(start_paused = true)]
async fn compaction_never_shortens_a_revision() {
    for (pause, is_complete) in [(1, true), (100, false)] {
        let mut world = deleted(TINY);
        world.context.max_response_bytes = 1000;
        let mut client = world.open();
        client.create(watch_all(true));
        assert!(client.response().await.created);
        let mut events = client.response().await.events.len();
        world.put("b", "later");
        world.compact(4);
        tokio::time::sleep(Duration::from_secs(pause)).await;
        let last = loop {
            match client.next().await.unwrap() {
                Ok(response) if response.fragment => events += response.events.len(),
                last => {
                    break last
                        .map(|it| events + it.events.len())
                        .map_err(|it| it.code());
                }
            }
        };
        assert_eq!(
            last,
            is_complete
                .then_some(KEYS + 2)
                .ok_or(tonic::Code::Unavailable)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn large_events_wait_for_memory() {
    let (mut world, value) = (World::new(TINY, None), "v".repeat(40_000));
    world.put("b", "");
    world.write(&["a1", "a2", "a3"].map(|key| (key, Some(value.as_str()))));
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    world.context.max_response_bytes = 1000;
    let memory = world.context.hub.resources().memory.clone();
    let mut client = world.open();
    client.create(watch_all(true));
    assert!(client.response().await.created);
    assert!(client.response().await.fragment);
    let queued = memory.queue(memory.pool_bytes());
    let early = tokio::time::timeout(Duration::from_secs(1), client.responses.next());
    assert!(early.await.is_err());
    drop(queued);
    assert_eq!(
        client.responses.next().await.unwrap().unwrap().events.len(),
        1
    );
}

/// The views of this store expire, so only a deletion that waits keeps the revision readable.
#[tokio::test(start_paused = true)]
async fn compacted_revision_is_owed_and_readable_until_it_has_been_sent() {
    let mut world = deleted(TINY);
    let store = Faulty::new(world.context.store.clone(), 7, Rates::default());
    store.expire_after(20);
    world.context.store = Store::Faulty(store);
    world.context.max_response_bytes = 1000;
    let (mut client, hub) = (world.open(), world.context.hub.clone());
    client.create(watch_all(true));
    assert!(client.response().await.created);
    let mut events = client.response().await.events.len();
    world.put("b", "later");
    world.state.compacted = 4;
    world.apply(Vec::new());
    hub.publish(world.state, Vec::new(), Vec::new());
    while events < KEYS + 2 {
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(hub.owes(4).await && !hub.owes(2).await);
        events += client.response().await.events.len();
    }
    client.assert_idle().await;
    assert!(!hub.owes(4).await);
}
