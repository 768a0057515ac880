//! Tests how a starting server recovers the key counts that another server saved.

use super::*;
use crate::mvcc::keyspace::{Layout, lookup};
use crate::mvcc::publish::relay::Relay;
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::watch::Hub;
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::{CompactionRequest, DeleteRangeRequest, PutRequest};
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Batch, Direction, Leadership, Limits, Op, PageLimit, Store};
use tokio::sync::watch;
use tokio::time::timeout;

const INSTANCE: &str = "test";
const KEYS: usize = 500;
const EVERYTHING: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

struct Fixture {
    store: Store,
    layout: Layout,
    instance: Instance,
}

impl Fixture {
    async fn new() -> Self {
        let fixture = Self::on(Memory::new()).await;
        fixture.put(0..KEYS).await;
        fixture
    }

    /// Creates a fixture without keys.
    async fn on(memory: Memory) -> Self {
        let store = Store::Memory(memory);
        let opened = Instance::open(store.clone(), INSTANCE, Options::default()).await;
        let layout = Layout::new(store.instance_prefix(INSTANCE).await.unwrap());
        Self {
            store,
            layout,
            instance: opened.unwrap(),
        }
    }

    async fn put(&self, numbers: std::ops::Range<usize>) {
        for number in numbers {
            self.put_key(format!("{number:05}")).await;
        }
    }

    async fn put_key(&self, key: String) {
        let request = PutRequest {
            key: key.into(),
            ..Default::default()
        };
        self.instance.put(request).await.unwrap();
    }

    async fn delete(&self, from: &'static str, to: &'static str) {
        let request = DeleteRangeRequest {
            key: from.into(),
            range_end: to.into(),
            prev_kv: false,
        };
        self.instance.delete_range(request).await.unwrap();
    }

    /// Returns the loader of a newly started server that caches no items.
    async fn loader(&self) -> CountLoader {
        let (job, publisher) = self.start(0).await;
        CountLoader::new(job, publisher, None)
    }

    /// Returns the job and publisher of a newly started server.
    async fn start(&self, cache_bytes: usize) -> (Job, Arc<Publisher>) {
        let view = self.store.view(Consistency::Linearizable).await.unwrap();
        let state = lookup::state(&view, &self.layout).await.unwrap();
        let job = Job {
            runs_everywhere: false,
            store: self.store.clone(),
            layout: self.layout.clone(),
            writer: 0,
            leadership: watch::channel(Leadership {
                is_leader: true,
                leader: None,
                is_heard: true,
                term: 1,
                until: None,
            })
            .1,
        };
        let cache = Arc::new(Cache::new(cache_bytes, state.revision));
        let publisher = Publisher::new(
            cache,
            Arc::new(Hub::without_history(state)),
            Size::default(),
        );
        (job, Arc::new(publisher))
    }

    /// Returns the total count that a newly started server restores without reading any key.
    async fn restored(&self) -> Option<usize> {
        let loader = self.loader().await;
        loader.restore_checkpoint().await.unwrap();
        let (revision, total) = loader.cache().total();
        assert_eq!(revision, self.instance.header().revision);
        total
    }

    async fn save(&self) {
        let loader = self.loader().await;
        loader
            .load_counts(KeyRange::Span(Bytes::new(), None))
            .await
            .unwrap();
        loader.save().await.unwrap();
    }

    async fn chunks(&self) -> Vec<Bytes> {
        let (start, end) = self.layout.subspace(b'n');
        let view = self.store.view(Consistency::Linearizable).await.unwrap();
        let page = view
            .scan(&start, &end, EVERYTHING, Direction::Forward)
            .await;
        page.unwrap()
            .items
            .into_iter()
            .map(|(key, _)| key)
            .collect()
    }

    async fn apply(&self, op: Op) {
        let batch = Batch {
            id: self.loader().await.job.batch_id(),
            guard: None,
            ops: vec![op],
        };
        self.store.apply(batch).await.unwrap();
    }
}

#[tokio::test]
async fn restore_loads_checkpoint_and_replays_history() {
    let fixture = Fixture::new().await;
    assert_eq!(fixture.restored().await, None);
    fixture.save().await;
    assert!(fixture.chunks().await.len() > 1);
    assert_eq!(fixture.restored().await, Some(KEYS));
    fixture.put(KEYS..KEYS + 100).await;
    fixture.delete("00010", "00050").await;
    fixture.put(10..20).await;
    assert_eq!(fixture.restored().await, Some(KEYS + 100 - 40 + 10));
    // Recounting verifies every bucket, not only the sum.
    let loader = fixture.loader().await;
    loader.restore_checkpoint().await.unwrap();
    loader
        .load_counts(KeyRange::Span(Bytes::new(), None))
        .await
        .unwrap();
    assert_eq!(loader.cache().total().1, Some(KEYS + 100 - 40 + 10));
}

/// Otherwise a server that starts during an outage would reread the same history repeatedly.
#[tokio::test(start_paused = true)]
async fn replay_resumes_after_store_outage() {
    const PAGE_TIME: Duration = Duration::from_secs(1);
    let mut fixture = Fixture::new().await;
    fixture.save().await;
    fixture.put(KEYS..KEYS + 1).await;
    let faulty = Faulty::new(fixture.store.clone(), 0, Rates::default());
    faulty.slow_down(PAGE_TIME);
    fixture.store = Store::Faulty(faulty.clone());
    let outage = async {
        // The outage starts while the checkpoint's only page is being read.
        tokio::time::sleep(PAGE_TIME / 2).await;
        faulty.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        tokio::time::sleep(2 * PAGE_TIME).await;
        faulty.set_rates(Rates::default());
    };
    let (restored, ()) = tokio::join!(fixture.restored(), outage);
    assert_eq!(restored, Some(KEYS + 1));
}

#[tokio::test]
async fn shutdown_writes_a_checkpoint() {
    let fixture = Fixture::new().await;
    fixture.instance.close().await;
    assert_eq!(fixture.restored().await, Some(KEYS));
}

#[tokio::test]
async fn a_checkpoint_older_than_a_compaction_is_not_used() {
    let fixture = Fixture::new().await;
    fixture.save().await;
    let saved = fixture.instance.header().revision;
    fixture.delete("00010", "00050").await;
    for revision in [saved, saved + 1] {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        fixture.instance.compact(request).await.unwrap();
        let expected = (revision == saved).then_some(KEYS - 40);
        assert_eq!(fixture.restored().await, expected);
    }
}

#[tokio::test]
async fn a_torn_checkpoint_is_not_used() {
    let fixture = Fixture::new().await;
    fixture.save().await;
    for chunk in fixture.chunks().await {
        let record = fixture.store.view(Consistency::Linearizable).await.unwrap();
        let record = record.get(&chunk).await.unwrap().unwrap();
        fixture.apply(Op::Clear(chunk.clone())).await;
        assert_eq!(fixture.restored().await, None);
        fixture.apply(Op::Set(chunk, record)).await;
    }
    assert_eq!(fixture.restored().await, Some(KEYS));
    fixture
        .apply(Op::Set(fixture.layout.counts(), Bytes::new()))
        .await;
    assert_eq!(fixture.restored().await, None);
    fixture.save().await;
    assert_eq!(fixture.restored().await, Some(KEYS));
}

#[tokio::test]
async fn checkpoints_of_several_servers_do_not_mix() {
    let fixture = Fixture::new().await;
    let everything = || KeyRange::Span(Bytes::new(), None);
    let (one, other) = (fixture.loader().await, fixture.loader().await);
    one.load_counts(everything()).await.unwrap();
    other.load_counts(everything()).await.unwrap();
    let (first, second) = tokio::join!(one.save(), other.save());
    first.unwrap();
    second.unwrap();
    assert_eq!(fixture.restored().await, Some(KEYS));
    // The next checkpoint deletes the chunks of the save that lost the race.
    fixture.put(KEYS..KEYS + 1).await;
    let whole = fixture.chunks().await.len();
    fixture.save().await;
    assert!(fixture.chunks().await.len() <= whole);
    let chunks = fixture.chunks().await;
    let token = |key: &Bytes| key.slice(fixture.layout.head_bytes()..key.len() - 4);
    assert!(chunks.iter().all(|key| token(key) == token(&chunks[0])));
    assert_eq!(fixture.restored().await, Some(KEYS + 1));
}

/// A client's range bound can be longer than any key and too long for a checkpoint record.
#[tokio::test]
async fn oversized_range_bound_is_not_a_bucket_boundary() {
    let fixture = Fixture::new().await;
    let loader = fixture.loader().await;
    let bound = Bytes::from(vec![b'0'; 150_000]);
    for range in [
        KeyRange::Span(Bytes::new(), None),
        KeyRange::Span(Bytes::new(), Some(bound.clone())),
        KeyRange::Span(bound.clone(), None),
    ] {
        loader.load_counts(range).await.unwrap();
    }
    let revision = fixture.instance.header().revision;
    let count = loader.count(revision, &Bytes::new(), Some(&bound)).await;
    assert_eq!(count, Ok(None));
    let checkpoint = loader.cache().checkpoint().unwrap();
    let starts = checkpoint.buckets.iter().map(|(start, _)| start.len());
    assert!(starts.max() < Some(10));
    assert_eq!(loader.cache().total().1, Some(KEYS));
}

#[tokio::test(start_paused = true)]
async fn checkpoint_write_failure_does_not_stop_the_loader() {
    // The value limit fits one key, but not a checkpoint record with two.
    let limits = Limits {
        batch_bytes: 1 << 20,
        key_bytes: 1000,
        value_bytes: 300,
    };
    let fixture = Fixture::on(Memory::with_limits(limits)).await;
    for number in 0..60 {
        fixture.put_key(format!("{number:0170}")).await;
    }
    fixture.instance.close().await;
    let view = fixture.store.view(Consistency::Linearizable).await.unwrap();
    let mut state = lookup::state(&view, &fixture.layout).await.unwrap();
    // Advance the revision until a checkpoint is due.
    state.revision += CHECKPOINT_REVISIONS;
    fixture
        .apply(Op::Set(fixture.layout.state(), state.encode()))
        .await;
    let loader = Arc::new(fixture.loader().await);
    loader
        .load_counts(KeyRange::Span(Bytes::new(), None))
        .await
        .unwrap();
    assert_eq!(loader.save().await, Err(Error::RequestTooLarge));
    assert!(timeout(INTERVAL, loader.run()).await.is_err());
}

/// Without readers, the next batch summary would clear the preloaded items.
#[tokio::test(start_paused = true)]
async fn cache_is_warmed_only_after_a_read() {
    let fixture = Fixture::new().await;
    let (job, publisher) = fixture.start(1 << 20).await;
    let relay = Relay::new();
    let mut relayed = relay.listen();
    let tailer = Arc::new(Tailer::new(job.clone(), publisher.clone(), relay.clone()));
    let loader = CountLoader::new(job, publisher.clone(), Some(tailer.clone()));
    tokio::time::sleep(INTERVAL).await;
    // This batch makes the tailer notice that there are no readers.
    relay.notify(&publisher.state());
    tailer.receive_relayed(relayed.try_recv().unwrap().encoded(true));
    let mut cold = Some(KeyRange::Span(Bytes::new(), None));
    loader.warm_cache_and_count(&mut cold).await.unwrap();
    assert!(cold.is_some());
    assert_eq!(publisher.cache.coverage().items, 0);
    publisher
        .cache
        .get(b"k", publisher.state().revision)
        .unwrap();
    loader.warm_cache_and_count(&mut cold).await.unwrap();
    assert_eq!((cold, publisher.cache.coverage().items), (None, KEYS));
}

/// Otherwise a server that was idle for a while would load each key separately.
#[tokio::test]
async fn cache_miss_triggers_read_ahead() {
    let fixture = Fixture::new().await;
    let (job, publisher) = fixture.start(1 << 20).await;
    let loader = CountLoader::new(job, publisher.clone(), None);
    let miss = |key: &'static str| drop(publisher.cache.fill(&KeyRange::Point(key.into())));
    miss("00100");
    loader.read_ahead().await.unwrap();
    assert_eq!(publisher.cache.coverage().items, KEYS - 100);
    miss("00200");
    assert_eq!(publisher.cache.take_read_ahead(), None);
    // Read-ahead stops at the cached range.
    miss("00090");
    loader.read_ahead().await.unwrap();
    assert_eq!(publisher.cache.coverage().items, KEYS - 90);
    miss("00080");
    let before = KeyRange::Span("00080".into(), Some("00090".into()));
    assert_eq!(publisher.cache.take_read_ahead(), Some(before));
}
