//! What a server knows of the counts when it starts, from what another left behind.

use super::*;
use crate::mvcc::cluster::relay::Relay;
use crate::mvcc::keyspace::Layout;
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

struct World {
    store: Store,
    layout: Layout,
    instance: Instance,
}

impl World {
    async fn new() -> Self {
        let world = Self::on(Memory::new()).await;
        world.put(0..KEYS).await;
        world
    }

    /// Without any keys.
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

    /// Of a server that has just been started, and keeps no items.
    async fn census(&self) -> Census {
        let (job, feed) = self.start(0).await;
        Census::new(job, feed, None)
    }

    /// What a server begins with.
    async fn start(&self, cache_bytes: usize) -> (Job, Arc<Feed>) {
        let view = self.store.view(Consistency::Linearizable).await.unwrap();
        let state = read::state(&view, &self.layout).await.unwrap();
        let job = Job {
            is_everybodys: false,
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
        let feed = Feed::new(cache, Arc::new(Hub::new(state)), Size::default());
        (job, Arc::new(feed))
    }

    /// What a server that starts now knows before it has read any key.
    async fn restored(&self) -> Option<usize> {
        let census = self.census().await;
        census.restore().await.unwrap();
        let (revision, total) = census.cache().total();
        assert_eq!(revision, self.instance.header().revision);
        total
    }

    async fn save(&self) {
        let census = self.census().await;
        census
            .read(KeyRange::Span(Bytes::new(), None))
            .await
            .unwrap();
        census.save().await.unwrap();
    }

    async fn pieces(&self) -> Vec<Bytes> {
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
            id: self.census().await.job.batch_id(),
            guard: None,
            ops: vec![op],
        };
        self.store.apply(batch).await.unwrap();
    }
}

#[tokio::test]
async fn a_server_begins_with_the_checkpoint_and_what_has_happened_since() {
    let world = World::new().await;
    assert_eq!(world.restored().await, None);
    world.save().await;
    assert!(world.pieces().await.len() > 1);
    assert_eq!(world.restored().await, Some(KEYS));
    world.put(KEYS..KEYS + 100).await;
    world.delete("00010", "00050").await;
    world.put(10..20).await;
    assert_eq!(world.restored().await, Some(KEYS + 100 - 40 + 10));
    // Every bucket, not only their sum.
    let census = world.census().await;
    census.restore().await.unwrap();
    census
        .read(KeyRange::Span(Bytes::new(), None))
        .await
        .unwrap();
    assert_eq!(census.cache().total().1, Some(KEYS + 100 - 40 + 10));
}

/// Else a server that starts meanwhile would read the same again and again.
#[tokio::test(start_paused = true)]
async fn what_has_happened_since_is_read_on_when_the_store_was_out_of_reach() {
    const PAGE_TIME: Duration = Duration::from_secs(1);
    let mut world = World::new().await;
    world.save().await;
    world.put(KEYS..KEYS + 1).await;
    let faulty = Faulty::new(world.store.clone(), 0, Rates::default());
    faulty.slow_down(PAGE_TIME);
    world.store = Store::Faulty(faulty.clone());
    let outage = async {
        // The checkpoint is one page, which is being read.
        tokio::time::sleep(PAGE_TIME / 2).await;
        faulty.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        tokio::time::sleep(2 * PAGE_TIME).await;
        faulty.set_rates(Rates::default());
    };
    let (restored, ()) = tokio::join!(world.restored(), outage);
    assert_eq!(restored, Some(KEYS + 1));
}

#[tokio::test]
async fn a_server_that_ends_leaves_a_checkpoint() {
    let world = World::new().await;
    world.instance.close().await;
    assert_eq!(world.restored().await, Some(KEYS));
}

#[tokio::test]
async fn a_checkpoint_older_than_a_compaction_is_not_used() {
    let world = World::new().await;
    world.save().await;
    let saved = world.instance.header().revision;
    world.delete("00010", "00050").await;
    for revision in [saved, saved + 1] {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        world.instance.compact(request).await.unwrap();
        let expected = (revision == saved).then_some(KEYS - 40);
        assert_eq!(world.restored().await, expected);
    }
}

#[tokio::test]
async fn a_torn_checkpoint_is_not_used() {
    let world = World::new().await;
    world.save().await;
    for piece in world.pieces().await {
        let record = world.store.view(Consistency::Linearizable).await.unwrap();
        let record = record.get(&piece).await.unwrap().unwrap();
        world.apply(Op::Clear(piece.clone())).await;
        assert_eq!(world.restored().await, None);
        world.apply(Op::Set(piece, record)).await;
    }
    assert_eq!(world.restored().await, Some(KEYS));
    world
        .apply(Op::Set(world.layout.counts(), Bytes::new()))
        .await;
    assert_eq!(world.restored().await, None);
    world.save().await;
    assert_eq!(world.restored().await, Some(KEYS));
}

#[tokio::test]
async fn checkpoints_of_several_servers_do_not_mix() {
    let world = World::new().await;
    let everything = || KeyRange::Span(Bytes::new(), None);
    let (one, other) = (world.census().await, world.census().await);
    one.read(everything()).await.unwrap();
    other.read(everything()).await.unwrap();
    let (first, second) = tokio::join!(one.save(), other.save());
    first.unwrap();
    second.unwrap();
    assert_eq!(world.restored().await, Some(KEYS));
    // What the one that was beaten has left behind goes with the next one.
    world.put(KEYS..KEYS + 1).await;
    let whole = world.pieces().await.len();
    world.save().await;
    assert!(world.pieces().await.len() <= whole);
    let pieces = world.pieces().await;
    let token = |key: &Bytes| key.slice(world.layout.head_bytes()..key.len() - 4);
    assert!(pieces.iter().all(|key| token(key) == token(&pieces[0])));
    assert_eq!(world.restored().await, Some(KEYS + 1));
}

/// A client may ask up to a bound that no key reaches, and no record of a checkpoint has room for.
#[tokio::test]
async fn no_bucket_begins_at_a_bound_that_is_longer_than_any_key() {
    let world = World::new().await;
    let census = world.census().await;
    let bound = Bytes::from(vec![b'0'; 150_000]);
    for range in [
        KeyRange::Span(Bytes::new(), None),
        KeyRange::Span(Bytes::new(), Some(bound.clone())),
        KeyRange::Span(bound.clone(), None),
    ] {
        census.read(range).await.unwrap();
    }
    let revision = world.instance.header().revision;
    let count = census.count(revision, &Bytes::new(), Some(&bound)).await;
    assert_eq!(count, Ok(None));
    let checkpoint = census.cache().checkpoint().unwrap();
    let starts = checkpoint.buckets.iter().map(|(start, _)| start.len());
    assert!(starts.max() < Some(10));
    assert_eq!(census.cache().total().1, Some(KEYS));
}

#[tokio::test(start_paused = true)]
async fn a_checkpoint_that_cannot_be_written_does_not_end_the_census() {
    // Enough for each key, but not for two of them in one record of a checkpoint.
    let limits = Limits {
        batch_bytes: 1 << 20,
        key_bytes: 1000,
        value_bytes: 300,
    };
    let world = World::on(Memory::with_limits(limits)).await;
    for number in 0..60 {
        world.put_key(format!("{number:0170}")).await;
    }
    world.instance.close().await;
    let view = world.store.view(Consistency::Linearizable).await.unwrap();
    let mut state = read::state(&view, &world.layout).await.unwrap();
    // So many that a checkpoint is due.
    state.revision += CHECKPOINT_REVISIONS;
    world
        .apply(Op::Set(world.layout.state(), state.encode()))
        .await;
    let census = Arc::new(world.census().await);
    census
        .read(KeyRange::Span(Bytes::new(), None))
        .await
        .unwrap();
    assert_eq!(census.save().await, Err(Error::RequestTooLarge));
    assert!(timeout(INTERVAL, census.run()).await.is_err());
}

/// The next summary of a batch would make the cache forget what was read for it.
#[tokio::test(start_paused = true)]
async fn the_cache_is_filled_once_somebody_reads() {
    let world = World::new().await;
    let (job, feed) = world.start(1 << 20).await;
    let relay = Relay::new();
    let mut relayed = relay.listen();
    let follower = Arc::new(Follower::new(job.clone(), feed.clone(), relay.clone()));
    let census = Census::new(job, feed.clone(), Some(follower.clone()));
    tokio::time::sleep(INTERVAL).await;
    // With the batch it notices that nobody has read.
    relay.nudge(&feed.state());
    follower.hear(relayed.try_recv().unwrap().encoded(true));
    let mut cold = Some(KeyRange::Span(Bytes::new(), None));
    census.work(&mut cold).await.unwrap();
    assert!(cold.is_some());
    assert_eq!(feed.cache.coverage().items, 0);
    feed.cache.get(b"k", feed.state().revision).unwrap();
    census.work(&mut cold).await.unwrap();
    assert_eq!((cold, feed.cache.coverage().items), (None, KEYS));
}

/// Else a server that nobody has read from for a while would read each key by itself.
#[tokio::test]
async fn what_follows_a_missed_key_is_read_along() {
    let world = World::new().await;
    let (job, feed) = world.start(1 << 20).await;
    let census = Census::new(job, feed.clone(), None);
    let miss = |key: &'static str| drop(feed.cache.fill(&KeyRange::Point(key.into())));
    miss("00100");
    census.read_on().await.unwrap();
    assert_eq!(feed.cache.coverage().items, KEYS - 100);
    miss("00200");
    assert_eq!(feed.cache.take_missed(), None);
    // Up to what is known.
    miss("00090");
    census.read_on().await.unwrap();
    assert_eq!(feed.cache.coverage().items, KEYS - 90);
    miss("00080");
    let before = KeyRange::Span("00080".into(), Some("00090".into()));
    assert_eq!(feed.cache.take_missed(), Some(before));
}
