//! Tests the cache against a plain map: everything the cache returns must match it.

use super::contents::bounds;
use super::segment::{UNREAD_CHANGES_MAX, overhead_bytes};
use super::*;
use crate::mvcc::keyspace::{BlobRef, Value, compression};
use proptest::prelude::*;

type Truth = BTreeMap<Bytes, Current>;

const KEYS: u16 = 600;

#[derive(Debug, Clone)]
enum Step {
    /// Applies a batch. `true` puts the key and `false` deletes it.
    Write(Vec<(u16, bool)>, Admission),
    /// Reads a range and fills the cache immediately.
    Read(u16, u16),
    /// Reads a range, but fills the cache only at a later `EndRead`.
    BeginRead(u16, u16),
    EndRead,
    /// Simulates missed batches.
    Gap,
    Check(u16, u16),
}

fn key(number: u16) -> Bytes {
    Bytes::from(format!("{:05}", number % KEYS))
}

fn put(revision: i64) -> Current {
    Current {
        create_revision: revision,
        mod_revision: revision,
        sub: 0,
        version: 1,
        lease: 0,
        value: Value::Inline(Bytes::from(vec![b'v'; 100])),
    }
}

fn range(from: u16, length: u16) -> KeyRange {
    match length {
        0 => KeyRange::Point(key(from)),
        length if length > KEYS => KeyRange::Span(key(from), None),
        length => KeyRange::Span(
            key(from),
            Some(Bytes::from(format!("{:05}", from % KEYS + length))),
        ),
    }
}

fn items(truth: &Truth, range: &KeyRange) -> Vec<Item> {
    let within = truth.iter().filter(|(key, _)| range.contains(key));
    within
        .map(|(key, current)| (key.clone(), current.clone()))
        .collect()
}

fn all(mut snapshot: Snapshot) -> Vec<Item> {
    let mut items = Vec::new();
    loop {
        let (page, more) = snapshot.next_page();
        items.extend(page);
        if !more {
            return items;
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let writes = || prop::collection::vec((0..KEYS, prop::bool::weighted(0.7)), 1..40);
    let range = || (0..KEYS, prop_oneof![Just(0), 1..KEYS + 10]);
    let admission = || {
        prop_oneof![
            8 => Just(Admission::All),
            8 => Just(Admission::Known),
            1 => Just(Admission::CountsOnly),
        ]
    };
    prop_oneof![
        4 => (writes(), admission()).prop_map(|(writes, admission)| Step::Write(writes, admission)),
        3 => range().prop_map(|(from, length)| Step::Read(from, length)),
        1 => range().prop_map(|(from, length)| Step::BeginRead(from, length)),
        1 => Just(Step::EndRead),
        1 => Just(Step::Gap),
        4 => range().prop_map(|(from, length)| Step::Check(from, length)),
    ]
}

fn run(capacity_bytes: usize, steps: Vec<Step>) {
    let mut truth = Truth::new();
    let mut revision = 1;
    let mut past = BTreeMap::from([(revision, truth.clone())]);
    let cache = Arc::new(Cache::new(capacity_bytes, revision));
    let mut reading = None;
    for step in steps {
        match step {
            Step::Write(writes, admission) => {
                let from = revision;
                let mut transitions = Vec::new();
                let mut changes = Vec::new();
                for (number, is_put) in writes {
                    revision += 1;
                    let (key, current) = (key(number), is_put.then(|| put(revision)));
                    let before = match &current {
                        Some(current) => truth.insert(key.clone(), current.clone()),
                        None => truth.remove(&key),
                    };
                    if before.is_some() != is_put {
                        transitions.push(KeyTransition {
                            revision,
                            key: key.clone(),
                            came: is_put,
                        });
                    }
                    changes.push((key, current));
                }
                if admission == Admission::CountsOnly {
                    changes.clear();
                }
                cache.apply(from, revision, changes, transitions, admission);
            }
            Step::Read(from, length) => {
                let range = range(from, length);
                let fill = cache.fill(&range);
                fill.cover(revision, &range, &items(&truth, &range));
            }
            Step::BeginRead(from, length) => {
                let range = range(from, length);
                let fill = cache.fill(&range);
                reading = Some((fill, revision, items(&truth, &range), range));
            }
            Step::EndRead => {
                if let Some((fill, at, found, range)) = reading.take() {
                    fill.cover(at, &range, &found);
                }
            }
            Step::Gap => {
                truth.insert(key(revision as u16), put(revision + 5));
                cache.apply(
                    revision + 4,
                    revision + 5,
                    Vec::new(),
                    Vec::new(),
                    Admission::All,
                );
                revision += 5;
            }
            Step::Check(from, length) => {
                let range = range(from, length);
                if let Some(snapshot) = cache.snapshot(&range, usize::MAX) {
                    assert_eq!(snapshot.revision, revision);
                    assert_eq!(snapshot.count, items(&truth, &range).len());
                    assert_eq!(all(snapshot), items(&truth, &range));
                }
                if let Some(snapshot) = cache.snapshot(&range, 10) {
                    let expected = items(&truth, &range);
                    assert_eq!(snapshot.count, expected.len());
                    let some = all(snapshot);
                    assert!(some.len() >= expected.len().min(10));
                    assert_eq!(some, expected[..some.len()]);
                }
                check_counts(&cache, &past, &range);
                let key = key(from);
                if let Some(known) = cache.get(&key, revision).unwrap() {
                    assert_eq!(known.as_ref(), truth.get(&key));
                }
                assert!(cache.get(&key, revision - 1).is_err());
            }
        }
        past.insert(revision, truth.clone());
        let inner = cache.inner.read();
        for (range, keys) in inner.counts.buckets() {
            let found = items(&truth, &range).len();
            assert!(keys.is_none_or(|keys| keys == found), "{range:?}");
        }
        assert!(inner.bytes <= capacity_bytes);
        let counted: usize = inner.segments.values().map(|segment| segment.bytes).sum();
        assert_eq!(inner.bytes, counted);
        for segment in inner.segments.values() {
            assert_eq!(segment.count, segment.items.len());
            let sizes = segment
                .items
                .iter()
                .map(|(key, current)| size_bytes(key, current));
            assert_eq!(
                segment.bytes,
                overhead_bytes(segment.end.as_ref()) + sizes.sum::<usize>()
            );
        }
        let mut edge = Some(Bytes::new());
        for (start, segment) in &inner.segments {
            assert!(
                edge.as_ref().is_some_and(|edge| edge <= start),
                "segments overlap"
            );
            assert!(segment.end.as_ref().is_none_or(|end| start < end));
            edge.clone_from(&segment.end);
        }
    }
}

/// Checks that the range's counts are correct at recent revisions, and loads the ranges reported as
/// missing.
fn check_counts(cache: &Arc<Cache>, past: &BTreeMap<i64, Truth>, range: &KeyRange) {
    let (newest, truth) = past.last_key_value().unwrap();
    let (start, end) = bounds(range);
    if let Some(snapshot) = cache.snapshot(range, 0) {
        assert_eq!(snapshot.count, items(truth, range).len());
    }
    let Some(from) = cache.boundary(&start, end.as_deref().unwrap_or(&[0xff])) else {
        return;
    };
    let rest = KeyRange::Span(from.clone(), end.clone());
    for (revision, truth) in past.iter().rev().take(5) {
        match cache.count(*revision, &from, end.as_ref()) {
            Count::Known(count) => assert_eq!(count, items(truth, &rest).len()),
            Count::Unknowable => assert!(revision < newest),
            Count::Missing(ranges) => {
                let fill = cache.fill_counts();
                let (newest, truth) = past.last_key_value().unwrap();
                for missing in ranges {
                    fill.cover(*newest, &missing, &items(truth, &missing));
                }
            }
        }
    }
}

proptest! {
    // Each case checks the whole cache after every step, which is slow.
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn counts_match_model_without_items(steps in prop::collection::vec(step(), 1..80)) {
        run(0, steps);
    }

    #[test]
    fn contents_match_model(steps in prop::collection::vec(step(), 1..80)) {
        run(1 << 20, steps);
    }

    #[test]
    fn contents_match_model_under_eviction(steps in prop::collection::vec(step(), 1..80)) {
        run(40_000, steps);
    }
}

/// A slow reader may offer the blob of a version that has been replaced since.
#[test]
fn blob_is_cached_only_for_its_own_version() {
    let version = |id: u8, is_loaded: bool| {
        let mut value = Value::Blob(BlobRef {
            id: id.into(),
            len_bytes: 2_000,
        });
        if is_loaded {
            value.load(vec![id; 2_000].into());
        }
        Current { value, ..put(1) }
    };
    let cache = Arc::new(Cache::new(1 << 20, 1));
    let changes = vec![(key(1), Some(version(2, false)))];
    cache.apply(1, 2, changes, Vec::new(), Admission::All);
    let header_bytes = cache.coverage().bytes;
    cache.fill_counts().add_blobs(&[(key(1), version(1, true))]);
    assert_eq!(cache.newest(&key(1)), None);
    cache.fill_counts().add_blobs(&[(key(1), version(2, true))]);
    assert_eq!(cache.newest(&key(1)), Some((2, Some(version(2, true)))));
    assert!(cache.coverage().bytes >= header_bytes + 2_000);
}

#[test]
fn blobs_stay_expanded_from_the_second_list_on_while_half_the_cache_is_free() {
    const VALUE_BYTES: usize = 10_000;
    let value = Bytes::from(vec![b'v'; VALUE_BYTES]);
    let item = |number: u16| {
        let blob = BlobRef {
            id: number.into(),
            len_bytes: VALUE_BYTES as u64,
        };
        let value = Value::Fresh(Box::new((blob, compression::compress(value.clone()))));
        (key(number), Current { value, ..put(1) })
    };
    let everything = KeyRange::Span(Bytes::new(), None);
    let cache = Arc::new(Cache::new(20 * VALUE_BYTES, 1));
    let items = Vec::from_iter((0..20).map(item));
    cache.fill(&everything).cover(1, &everything, &items);

    let cached = || all(cache.snapshot(&everything, usize::MAX).unwrap());
    let expanded_by_list = || {
        for batch in cached().chunks_mut(1) {
            cache.keep_expanded(batch).unwrap();
        }
        let is_expanded = |(_, current): &Item| current.value.bytes() == Some(&value);
        cached().into_iter().filter(is_expanded).count()
    };
    assert_eq!(expanded_by_list(), 0);
    assert_eq!(expanded_by_list(), 9);
    assert_eq!(expanded_by_list(), 9);
    assert!((10..11).contains(&(cache.coverage().bytes / VALUE_BYTES)));
}

#[test]
fn filled_range_is_cached_until_evicted() {
    let cache = Arc::new(Cache::new(1 << 20, 1));
    let everything = KeyRange::Span(Bytes::new(), None);
    let some: Vec<Item> = (0..KEYS).map(|number| (key(number), put(1))).collect();
    assert!(cache.snapshot(&everything, usize::MAX).is_none());
    cache.fill(&everything).cover(1, &everything, &some);
    assert_eq!(all(cache.snapshot(&everything, usize::MAX).unwrap()), some);
    assert_eq!(cache.get(b"absent", 1).unwrap(), Some(None));
    // Evict a segment in the middle.
    let start = cache.inner.read().segment_of(&key(300)).unwrap().0.clone();
    cache.inner.write().remove(&start);
    assert!(cache.snapshot(&everything, usize::MAX).is_none());
    assert_eq!(cache.get(&key(300), 1).unwrap(), None);
}

/// Otherwise the cache would pin the whole frame that the request arrived in.
#[test]
fn does_not_retain_request_buffers() {
    let cache = Arc::new(Cache::new(1 << 20, 1));
    let frame = Bytes::from(b"00001 00003 00004".as_slice().to_vec());
    let of_frame = |bytes: &Bytes| frame.as_ptr_range().contains(&bytes.as_ptr());
    let point = KeyRange::Point(frame.slice(0..5));
    let span = KeyRange::Span(frame.slice(6..11), Some(frame.slice(12..17)));
    for range in [point, span] {
        assert!(of_frame(range.start()));
        cache
            .fill(&range)
            .cover(1, &range, &[(range.start().clone(), put(1))]);
    }
    let inner = cache.inner.read();
    assert_eq!(inner.segments.len(), 2);
    for (start, segment) in &inner.segments {
        let keys = segment.items.iter().map(|(key, _)| key);
        assert!(!keys.chain(&segment.end).chain([start]).any(of_frame));
    }
}

#[test]
fn segment_that_changes_without_reads_is_evicted() {
    let known = |is_read: bool| {
        let cache = Arc::new(Cache::new(1 << 20, 1));
        let point = KeyRange::Point(key(1));
        cache.fill(&point).cover(1, &point, &[(key(1), put(1))]);
        let changes = i64::from(UNREAD_CHANGES_MAX) + 2;
        for revision in 2..2 + changes {
            let both = [key(1), key(2)].map(|key| (key, Some(put(revision))));
            cache.apply(
                revision - 1,
                revision,
                both.into(),
                Vec::new(),
                Admission::Known,
            );
            if is_read {
                assert_eq!(
                    cache.get(&key(1), revision).unwrap(),
                    Some(Some(put(revision)))
                );
            }
        }
        cache.coverage().items
    };
    // The other key was never read, so it is not cached.
    assert_eq!(known(true), 1);
    assert_eq!(known(false), 0);
}

#[test]
fn stale_or_future_view_does_not_fill() {
    let cache = Arc::new(Cache::new(1 << 20, 5));
    let point = KeyRange::Point(key(1));
    let fill = cache.fill(&point);
    fill.cover(4, &point, &[]);
    fill.cover(6, &point, &[]);
    assert_eq!(cache.get(&key(1), 5).unwrap(), None);
    fill.cover(5, &point, &[]);
    assert_eq!(cache.get(&key(1), 5).unwrap(), Some(None));
}

/// A fill lasts as long as its client takes, and concurrent changes are buffered for it.
#[test]
fn fill_that_buffers_too_many_bytes_is_abandoned() {
    let cache = Arc::new(Cache::new(1 << 20, 1));
    let _fill = cache.fill(&KeyRange::Span(Bytes::new(), None));
    let large = Current {
        value: Value::Inline(vec![b'v'; FILL_BYTES_MAX / 4].into()),
        ..put(2)
    };
    for (revision, fills) in [(2, 1), (3, 1), (4, 1), (5, 0)] {
        let change = (key(1), Some(large.clone()));
        cache.apply(
            revision - 1,
            revision,
            vec![change],
            Vec::new(),
            Admission::Known,
        );
        assert_eq!(cache.inner.read().fills.len(), fills);
    }
}

/// If the counts cover the rest of the range, the cache needs no items past the page.
#[test]
fn page_is_served_without_later_items() {
    let cache = Arc::new(Cache::new(1 << 20, 1));
    let truth: Truth = (0..KEYS).map(|number| (key(number), put(1))).collect();
    let everything = KeyRange::Span(key(0), None);
    let known = items(&truth, &everything);
    cache.fill_counts().cover(1, &everything, &known);
    let page = range(0, 20);
    cache.fill(&page).cover(1, &page, &items(&truth, &page));
    let snapshot = cache.snapshot(&everything, 20).unwrap();
    assert_eq!(snapshot.count, usize::from(KEYS));
    assert_eq!(all(snapshot), items(&truth, &page));
    assert!(cache.snapshot(&everything, 21).is_none());
}

#[test]
fn one_fill_does_not_evict_everything() {
    let cache = Arc::new(Cache::new(100_000, 1));
    let hot = KeyRange::Point(key(1));
    cache.fill(&hot).cover(1, &hot, &[(key(1), put(1))]);
    let long = KeyRange::Span(key(2), None);
    let fill = cache.fill(&long);
    for number in (2..KEYS).step_by(10) {
        let page: Vec<Item> = (number..number + 10)
            .map(|number| (key(number), put(1)))
            .collect();
        let until = Bytes::from(format!("{:05}", number + 10));
        fill.cover(1, &KeyRange::Span(key(number), Some(until)), &page);
    }
    assert!(cache.inner.read().bytes < 60_000);
    assert!(cache.get(&key(1), 1).unwrap().is_some());
}

#[test]
fn adopting_older_counts_replays_later_changes() {
    let cache = Cache::new(0, 1);
    let transition = |revision, key: &'static str, came| KeyTransition {
        revision,
        key: key.into(),
        came,
    };
    let restored = || {
        Counts::restored(Checkpoint {
            revision: 2,
            buckets: vec![(Bytes::new(), 10), ("m".into(), 5)],
        })
    };
    let first = vec![
        transition(2, "a", true),
        transition(3, "z", false),
        transition(4, "b", true),
    ];
    cache.apply(1, 4, Vec::new(), first, Admission::All);
    assert!(cache.adopt(&mut restored()));
    assert_eq!(cache.total(), (4, Some(15)));
    let from = Bytes::new();
    assert_eq!(cache.count(4, &from, Some(&"m".into())), Count::Known(11));
    assert_eq!(cache.count(2, &from, Some(&"m".into())), Count::Known(10));
    assert_eq!(cache.count(2, &"m".into(), None), Count::Known(5));
    // Create and delete enough keys to push the first changes out of the recent log.
    let many = (0..500).map(|number| transition(5 + number, "c", number % 2 == 0));
    cache.apply(4, 504, Vec::new(), many.collect(), Admission::All);
    assert!(!cache.adopt(&mut restored()));
    assert_eq!(cache.total(), (504, Some(15)));
    assert_eq!(cache.count(4, &from, None), Count::Unknowable);
}

#[test]
fn caches_of_a_server_share_one_limit_and_a_busy_one_gets_what_others_leave() {
    const TOTAL_BYTES: usize = 60_000;
    let caches = Caches::default();
    let all = [0; 3].map(|revision| caches.open(usize::MAX, revision));
    let fill = |cache: &Cache| {
        for _ in 0..20 {
            let revision = cache.total().0 + 1;
            let changes = (0..KEYS).map(|it| (key(it), Some(put(revision))));
            cache.apply(
                revision - 1,
                revision,
                changes.collect(),
                Vec::new(),
                Admission::All,
            );
            caches.divide(usize::MAX, TOTAL_BYTES);
        }
    };
    fill(&all[0]);
    assert!(all[0].capacity_bytes() > TOTAL_BYTES / 2);
    all.iter().for_each(|cache| fill(cache));
    assert!(all.iter().all(|it| it.capacity_bytes() >= TOTAL_BYTES / 3));
    assert!(caches.divide(usize::MAX, TOTAL_BYTES) <= TOTAL_BYTES / 10 * 11);
    assert!(caches.divide(0, TOTAL_BYTES) == 0 && all[0].is_enabled());
}

#[test]
fn read_of_only_keys_caches_few_values() {
    let key = |number: usize| Bytes::from(format!("{number:05}"));
    let cached_items = |value_bytes: usize| {
        let cache = Arc::new(Cache::new(1 << 30, 1));
        let mut fill = cache.fill(&KeyRange::Span(key(0), None));
        fill.limit_values();
        for number in 0..100 {
            let value = Value::Inline(vec![b'v'; value_bytes].into());
            let page = KeyRange::Span(key(number), Some(key(number + 1)));
            fill.cover(1, &page, &[(key(number), Current { value, ..put(1) })]);
        }
        cache.coverage().items
    };
    assert_eq!(cached_items(10), 100);
    assert_eq!(cached_items(UNWANTED_BYTES_MAX / 4), 5);
}
