//! Tests the history pages that are read from the store for unsynced watchers.

use super::*;
use crate::mvcc::keyspace::blob;
use crate::mvcc::watch::catchup::{CatchUpQueue, Source, UnsyncedWatcher};
use crate::mvcc::watch::dispatch::CATCH_UPS_AT_ONCE;
use crate::mvcc::watch::outbox::Outbox;
use rustix::time::{ClockId, clock_gettime};

#[tokio::test]
async fn page_is_limited_even_without_matching_events() {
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
async fn page_is_limited_by_read_time() {
    let mut world = World::new(Limits::default(), None);
    // This value ends the first store read in the middle of a revision.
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
async fn page_is_limited_by_prev_kv_size() {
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

/// A transaction can put many keys and then delete all of them.
#[tokio::test]
async fn large_transaction_is_read_quickly() {
    const KEYS: usize = 20_000;
    let mut world = World::new(Limits::default(), None);
    let keys: Vec<_> = (0..KEYS).map(|number| format!("a{number}")).collect();
    let puts = keys.iter().map(|key| (key.as_str(), Some("")));
    let deletions = keys.iter().map(|key| (key.as_str(), None));
    world.write(&puts.chain(deletions).collect::<Vec<_>>());
    let groups = all_with_prev_kv();
    // CPU time, unlike elapsed time, does not depend on the load of the machine.
    let cpu_seconds = || clock_gettime(ClockId::ThreadCPUTime).tv_sec;
    let begin = cpu_seconds();
    assert_eq!(world.page(2, &groups).await, (vec![2], 3));
    assert!(cpu_seconds() - begin < 5);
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
    // The view lasts for the state, two pages of deletions and some previous versions.
    expiring.expire_after(4);
    world.context.store = Store::Faulty(expiring);
    let (commits, next) = world.read_page(3, &all_with_prev_kv()).await;
    assert!(commits == world.commits[1..]);
    assert_eq!(next, 4);
}

/// Otherwise all watchers that share the read would be canceled as if the store were corrupt.
#[tokio::test(start_paused = true)]
async fn blob_compacted_during_a_read_is_reported_as_incomplete() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    let value = Bytes::from_static(b"2");
    let blob = blob::new_ref(&value);
    let change = Change {
        key: Bytes::from_static(b"a"),
        put: Some(Current {
            value: Value::Blob(blob),
            ..world.live[&b"a"[..]].clone()
        }),
        replaced: None,
    };
    let record = world.layout.history(Revision::first_of(2));
    let chunks = blob::chunks(&world.layout, &blob, &value);
    let ops = chunks.chain([Op::Set(record, change.encode())]).collect();
    world.apply(ops);
    world.write(&[("a", None)]);
    // Nothing is deleted yet.
    world.state.compacted = 3;
    world.apply(Vec::new());
    let expiring = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    // The view lasts for the state, the deletion and the previous version, but not its value.
    expiring.expire_after(3);
    expiring.slow_down(Duration::from_millis(1));
    world.context.store = Store::Faulty(expiring);
    let span = Span {
        from: 3,
        newest: 3,
        page_revisions: 1000,
        page_bytes: 1 << 20,
        revision_bytes: usize::MAX,
        was_synced: true,
    };
    let (history, groups) = (world.history(), all_with_prev_kv());
    let mut page = std::pin::pin!(history.page(&span, &groups, |_, _| {}));
    // The read has opened its first view and is scanning.
    assert!(page.as_mut().now_or_never().is_none());
    world.apply(vec![blob::clear(&world.layout, &blob)]);
    world.compact(3);
    match page.await.unwrap() {
        Page::Commits { incomplete, .. } => assert_eq!(incomplete.len(), 1),
        page => panic!("{page:?}"),
    }
}

/// Otherwise a client that does not read would pin far more memory than its events need.
#[tokio::test]
async fn events_do_not_retain_store_buffers() {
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

/// The client then lists again. Its stream stays open, and watchers that start after the corrupt
/// record continue.
#[tokio::test(start_paused = true)]
async fn corrupt_history_cancels_only_affected_watchers_as_compacted() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    world.put("a", "3");
    let record = world.layout.history(Revision::first_of(2));
    world.apply(vec![Op::Set(record, Bytes::new())]);
    let (mut client, mut other) = (world.open(), world.open());
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 3));
    // These two watchers share a catch-up read.
    client.create(watch_from("a", 2));
    other.create(watch_from("a", 3));
    let both = tokio::join!(client.response(), other.response());
    assert_eq!(both, (created(1, 3), created(0, 3)));
    let ended = WatchResponse {
        compact_revision: 3,
        cancel_reason: crate::error::HISTORY_CORRUPT.to_owned(),
        ..canceled(1, 0)
    };
    assert_eq!(client.response().await, ended);
    assert_eq!(revisions(&other.response().await), [3]);
    world.put("a", "4");
    assert_eq!(revisions(&client.response().await), [4]);
}

/// A member whose disk is full stops its store before its watch streams. A client that was told of a
/// compaction would list all keys again, although another member has its history.
#[tokio::test(start_paused = true)]
async fn failed_store_ends_the_stream_so_that_its_watchers_resume() {
    let mut world = World::new(Limits::default(), None);
    world.put("a", "2");
    world.put("a", "3");
    let mut client = world.open();
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 3));

    world.store.close();
    client.create(watch_from("a", 2));
    let error = loop {
        match client.next().await.expect("the stream ends with an error") {
            Ok(response) => assert_eq!(response, created(1, 3)),
            Err(error) => break error,
        }
    };
    assert_eq!(error.code(), tonic::Code::Unavailable, "{error}");
}

/// After a restart, each watcher resumes after its last event, however old that is.
#[tokio::test]
async fn idle_watchers_with_distant_cursors_converge_on_shared_reads() {
    const WATCHERS: usize = 50;
    /// Revisions from one watcher to the next.
    const GAP: i64 = 72_000;
    const NEWEST: i64 = WATCHERS as i64 * GAP;
    /// Revisions per page when no event matches.
    const PAGE: i64 = 16 * 1024;
    const PAGES_PER_GAP: usize = 5;
    let world = World::new(Limits::default(), None);
    let selector = Arc::new(Selector::new(&watch("a")).unwrap());
    let outbox = Outbox::new(1, 1, &crate::memory::Memory::unlimited());
    let (outbox, history) = (Arc::new(outbox), Arc::new(world.history()));
    let mut behind = CatchUpQueue::default();
    for watch_id in 0..WATCHERS as i64 {
        behind.push(UnsyncedWatcher {
            stream: 0,
            watch_id,
            selector: selector.clone(),
            cursor: 1 + watch_id * GAP,
            outbox: outbox.clone(),
            was_synced: false,
            open: Arc::default(),
            history: history.clone(),
        });
    }
    let mut reads = VecDeque::new();
    let mut pages = 0;
    // The number of pages started by the time each watcher caught up.
    let mut arrivals = Vec::new();
    loop {
        while reads.len() < CATCH_UPS_AT_ONCE
            && let Some(cohort) = behind.take_cohort(NEWEST, 1000, 1 << 20, usize::MAX)
        {
            reads.push_back(cohort);
            pages += 1;
        }
        let Some(cohort) = reads.pop_front() else {
            break;
        };
        behind.is_sweeping &= !cohort.is_sweep;
        let last = Commit {
            revision: cohort.span.newest.min(cohort.span.from + PAGE - 1),
            events: Vec::new(),
        };
        let page = Source::Memory(vec![Arc::new(last)]);
        for (watcher, _) in cohort
            .advance(page, &crate::memory::Memory::unlimited(), drop)
            .await
            .0
        {
            match watcher.cursor > NEWEST {
                true => arrivals.push(pages),
                false => behind.push(watcher),
            }
        }
    }
    assert_eq!(arrivals.len(), WATCHERS);
    // Each concurrent read covers the history at most once. Separately, the watchers would read
    // about 5,600 pages.
    let once = WATCHERS * PAGES_PER_GAP;
    assert!(pages <= CATCH_UPS_AT_ONCE * once, "{pages}");
    // The watcher closest to the latest revision does not wait for the others.
    let nearest = CATCH_UPS_AT_ONCE * (PAGES_PER_GAP + 1);
    assert!(arrivals[0] <= nearest, "{}", arrivals[0]);
}

#[tokio::test(start_paused = true)]
async fn watcher_of_other_keys_does_not_wait_for_a_large_revision() {
    let mut world = World::new(Limits::default(), None);
    let keys: Vec<_> = (0..1000).map(|number| format!("a{number}")).collect();
    let changes = |value| Vec::from_iter(keys.iter().map(|key| (key.as_str(), value)));
    world.commit(&changes(Some("v")));
    let slow = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    // The previous version of one key cannot be read for now.
    slow.expire_reads_of(world.layout.history(Revision::first_of(2)));
    world.context.store = Store::Faulty(slow.clone());
    let (mut large, mut other) = (world.open(), world.open());
    large.create(WatchCreateRequest {
        range_end: "b".into(),
        prev_kv: true,
        ..watch("a")
    });
    other.create(watch("other"));
    assert!(large.response().await.created && other.response().await.created);
    // The hub gets none of these events, so both watchers read the history.
    world.write(&[("other", Some("before"))]);
    world.write(&changes(None));
    world.write(&[("other", Some("after"))]);
    world
        .context
        .hub
        .publish(world.state, Vec::new(), Vec::new());
    assert_eq!(revisions(&other.response().await), [3]);
    assert_eq!(revisions(&other.response().await), [5]);
    large.assert_idle().await;
    slow.expire_reads_of(Bytes::new());
    // The read in progress must fail first.
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(large.response().await.events.len(), keys.len());
}
