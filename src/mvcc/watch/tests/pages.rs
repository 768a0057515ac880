//! What is read from the store for those who missed it.

use super::*;
use crate::mvcc::keyspace::blob;
use crate::mvcc::watch::catchup::{Behind, Laggard, Source};
use crate::mvcc::watch::dispatch::CATCH_UPS_AT_ONCE;
use crate::mvcc::watch::outbox::Outbox;

#[tokio::test]
async fn a_page_of_history_ends_also_where_nothing_is_wanted() {
    let mut world = World::new(Limits::default(), None);
    let value = "v".repeat(1 << 20);
    for _ in 0..20 {
        world.write(&[("a", Some(&value))]);
    }
    let (revisions, next) = world.page(2, &Groups::default()).await;
    assert!(revisions.is_empty());
    assert!(next < 20, "{next}");
}

#[tokio::test(start_paused = true)]
async fn a_page_of_history_ends_also_where_reading_takes_long() {
    let mut world = World::new(Limits::default(), None);
    // What is read at once ends with it, in the midst of a revision.
    let value = "v".repeat(1 << 20);
    world.write(&[("a", Some("1"))]);
    world.write(&[("a", Some(&value)), ("b", Some("1"))]);
    world.write(&[("b", Some("2"))]);
    let slow = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    slow.slow_down(Duration::from_secs(2));
    world.context.store = Store::Faulty(slow);
    let mut groups = Groups::default();
    groups.members_of(&Selector::new(&watch("b")).unwrap());
    assert_eq!(world.page(2, &groups).await, (vec![3], 4));
}

#[tokio::test]
async fn a_page_of_history_ends_also_with_what_was_there_before() {
    let mut world = World::new(Limits::default(), None);
    let value = "v".repeat(1 << 20);
    let keys = ["a", "b", "c"];
    for value in [Some(value.as_str()), None] {
        for key in keys {
            world.write(&[(key, value)]);
        }
    }
    let groups = all_with_prev_kv();
    assert_eq!(world.page(5, &groups).await, (vec![5], 6));
}

/// It may put many keys and then delete all of them.
#[tokio::test]
async fn a_large_transaction_is_soon_read() {
    const KEYS: usize = 20_000;
    let mut world = World::new(Limits::default(), None);
    let keys: Vec<_> = (0..KEYS).map(|number| format!("a{number}")).collect();
    let puts = keys.iter().map(|key| (key.as_str(), Some("")));
    let deletions = keys.iter().map(|key| (key.as_str(), None));
    world.write(&puts.chain(deletions).collect::<Vec<_>>());
    let groups = all_with_prev_kv();
    let begin = std::time::Instant::now();
    assert_eq!(world.page(2, &groups).await, (vec![2], 3));
    assert!(begin.elapsed() < Duration::from_secs(5));
}

/// On FoundationDB a view lasts for five seconds.
#[tokio::test]
async fn a_large_deletion_is_read_in_few_steps_and_several_views() {
    const KEYS: usize = 1500;
    let mut world = World::new(Limits::default(), None);
    let keys: Vec<_> = (0..KEYS).map(|number| format!("a{number}")).collect();
    for value in [Some("v"), None] {
        let changes: Vec<_> = keys.iter().map(|key| (key.as_str(), value)).collect();
        world.write(&changes);
    }
    let expiring = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    // The state, the deletion in two pages, and some of what was there before.
    expiring.expire_after(4);
    world.context.store = Store::Faulty(expiring);
    let (commits, next) = world.read_page(3, &all_with_prev_kv()).await;
    assert!(commits == world.commits[1..]);
    assert_eq!(next, 4);
}

/// Else all streams that are read for together would end as if the store were damaged.
#[tokio::test(start_paused = true)]
async fn a_large_value_that_is_compacted_while_it_is_read_is_missing() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    let value = Bytes::from_static(b"2");
    let blob = blob::name(&value);
    let change = Change {
        key: Bytes::from_static(b"a"),
        put: Some(Current {
            value: Value::Blob(blob),
            ..world.live[&b"a"[..]].clone()
        }),
        replaced: None,
    };
    let record = world.layout.history(Revision::first_of(2));
    let pieces = blob::pieces(&world.layout, &blob, &value);
    let ops = pieces.chain([Op::Set(record, change.encode())]).collect();
    world.apply(ops);
    world.write(&[("a", None)]);
    // Nothing is deleted yet.
    world.state.compacted = 3;
    world.apply(Vec::new());
    let expiring = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    // The state, the deletion, and the version before, but not its value.
    expiring.expire_after(3);
    expiring.slow_down(Duration::from_millis(1));
    world.context.store = Store::Faulty(expiring);
    let span = Span {
        from: 3,
        newest: 3,
        page_revisions: 1000,
        is_owed: true,
    };
    let (history, groups) = (world.history(), all_with_prev_kv());
    let mut page = std::pin::pin!(history.page(&span, &groups));
    // It has its first view and scans.
    assert!(page.as_mut().now_or_never().is_none());
    world.apply(vec![blob::clear(&world.layout, &blob)]);
    world.compact(3);
    match page.await.unwrap() {
        Page::Commits { incomplete, .. } => assert_eq!(incomplete.len(), 1),
        page => panic!("{page:?}"),
    }
}

/// Else a client that does not read would keep much more in memory than it is to see.
#[tokio::test]
async fn events_from_the_store_keep_nothing_else_of_it() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    world.put("a", "3");
    let (commits, _) = world.read_page(3, &all_with_prev_kv()).await;
    let view = world.store.view().unwrap();
    let event = &commits[0].events[0];
    for (kv, main) in [(&event.kv, 3), (&event.prev_kv, 2)] {
        let kv = kv.as_ref().unwrap();
        let record = view.get(&world.layout.history(Revision::first_of(main)));
        let record = record.unwrap();
        for bytes in [&kv.key, &kv.value] {
            assert!(!record.as_ptr_range().contains(&bytes.as_ptr()));
        }
    }
}

/// Its client then lists anew. Neither its stream ends, nor who begins behind the damage.
#[tokio::test(start_paused = true)]
async fn only_who_misses_what_is_damaged_ends_as_if_it_were_compacted() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    world.put("a", "3");
    let record = world.layout.history(Revision::first_of(2));
    world.apply(vec![Op::Set(record, Bytes::new())]);
    let (mut client, mut other) = (world.open(), world.open());
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 3));
    // These are read for together.
    client.create(watch_from("a", 2));
    other.create(watch_from("a", 3));
    let both = tokio::join!(client.response(), other.response());
    assert_eq!(both, (created(1, 3), created(0, 3)));
    let ended = WatchResponse {
        compact_revision: 3,
        ..canceled(1, 0)
    };
    assert_eq!(client.response().await, ended);
    assert_eq!(revisions(&other.response().await), [3]);
    world.put("a", "4");
    assert_eq!(revisions(&client.response().await), [4]);
}

/// After a restart each goes on behind its last event, however long ago that was.
#[tokio::test]
async fn quiet_watchers_that_are_far_apart_come_to_read_together() {
    const WATCHERS: usize = 50;
    /// Revisions from one watcher to the next.
    const GAP: i64 = 72_000;
    const NEWEST: i64 = WATCHERS as i64 * GAP;
    /// Revisions of a page on which nothing is wanted.
    const PAGE: i64 = 16 * 1024;
    const PAGES_PER_GAP: usize = 5;
    let world = World::new(Limits::default(), None);
    let selector = Arc::new(Selector::new(&watch("a")).unwrap());
    let (outbox, history) = (Arc::new(Outbox::new(1, 1)), Arc::new(world.history()));
    let mut behind = Behind::default();
    for watch_id in 0..WATCHERS as i64 {
        behind.push(Laggard {
            stream: 0,
            watch_id,
            selector: selector.clone(),
            cursor: 1 + watch_id * GAP,
            outbox: outbox.clone(),
            is_owed: false,
            open: Arc::default(),
            history: history.clone(),
        });
    }
    let mut readings = VecDeque::new();
    let mut pages = 0;
    // How many pages were begun when each watcher had arrived.
    let mut arrivals = Vec::new();
    loop {
        while readings.len() < CATCH_UPS_AT_ONCE
            && let Some(cohort) = behind.take_cohort(NEWEST, 1000)
        {
            readings.push_back(cohort);
            pages += 1;
        }
        let Some(cohort) = readings.pop_front() else {
            break;
        };
        behind.is_sweeping &= !cohort.is_sweep;
        let last = Commit {
            revision: cohort.span.newest.min(cohort.span.from + PAGE - 1),
            events: Vec::new(),
        };
        let page = Source::Memory(vec![Arc::new(last)]);
        for (laggard, _) in cohort.advance(page).await.0 {
            match laggard.cursor > NEWEST {
                true => arrivals.push(pages),
                false => behind.push(laggard),
            }
        }
    }
    assert_eq!(arrivals.len(), WATCHERS);
    // Each reading goes over the history once at most; alone, the watchers would read some 5,600 pages.
    let once = WATCHERS * PAGES_PER_GAP;
    assert!(pages <= CATCH_UPS_AT_ONCE * once, "{pages}");
    // Who is nearest to the present waits for nobody.
    let nearest = CATCH_UPS_AT_ONCE * (PAGES_PER_GAP + 1);
    assert!(arrivals[0] <= nearest, "{}", arrivals[0]);
}
