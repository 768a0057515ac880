//! Tests of counts and pagination under concurrent writes. Each response is compared with a scan of
//! the store at its revision.

use super::servers::FOREVER;
use crate::error::Error;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{KeyRange, Layout, lookup};
use crate::mvcc::read::Cursor;
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::store::fdb::Fdb;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Consistency, Store};
use crate::support::cluster::Cluster;
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::join_all;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

const INSTANCE: &str = "counts";
const KEYS: u32 = 3000;
/// Enough for a few hundred items, so that the cache evicts constantly.
const CACHE_BYTES: usize = 60_000;
/// The number of requests that each reader sends.
const READS: usize = 100;
/// The number of revisions that compaction keeps.
const KEPT: i64 = 2000;

fn key(number: u32) -> Bytes {
    Bytes::from(format!("k{number:05}"))
}

/// A server and the handles that its tasks need.
#[derive(Clone)]
struct Server {
    /// The underlying store, without fault injection.
    store: Store,
    layout: Layout,
    instance: Instance,
    /// Whether the server's own access to the store can be unavailable.
    is_faulty: bool,
}

impl Server {
    async fn open(plain: &Store, store: Store, name: &str, cache_bytes: usize) -> Self {
        let options = Options {
            name: name.to_owned(),
            cache_bytes,
            ..Options::default()
        };
        Self {
            store: plain.clone(),
            layout: Layout::new(store.instance_prefix(INSTANCE).await.unwrap()),
            instance: Instance::open(store, INSTANCE, options).await.unwrap(),
            is_faulty: false,
        }
    }

    /// Returns all keys of a range at a revision, read directly from the store.
    async fn walk(&self, range: KeyRange, revision: i64) -> Result<Vec<Item>, Error> {
        let view = self.store.view(Consistency::Linearizable).await?;
        let state = lookup::state(&view, &self.layout).await?;
        lookup::check_revision(revision, &state)?;
        let (store, layout) = (self.store.clone(), self.layout.clone());
        let mut cursor = Cursor::open(store, layout, view, &state, range, revision);
        let mut items = Vec::new();
        while let Some(page) = cursor.next_page().await? {
            items.extend(page);
        }
        Ok(items)
    }

    async fn fill(&self) {
        for keys in (0..KEYS).collect::<Vec<_>>().chunks(100) {
            let put = |number: &u32| {
                self.instance.put(PutRequest {
                    key: key(*number),
                    value: vec![b'v'; 100].into(),
                    ..Default::default()
                })
            };
            for put in join_all(keys.iter().map(put)).await {
                put.unwrap();
            }
        }
    }

    async fn write(&self, random: &mut StdRng) {
        let number = random.random_range(0..KEYS);
        let outcome = match random.random_range(0..10) {
            0..7 => {
                let request = PutRequest {
                    key: key(number),
                    value: vec![b'v'; random.random_range(0..200)].into(),
                    ..Default::default()
                };
                self.instance.put(request).await.map(drop)
            }
            7..9 => self.delete(key(number), Bytes::new()).await,
            _ => self.delete(key(number), key(number + 20)).await,
        };
        // Injected faults may leave the outcome unknown.
        assert!(matches!(
            outcome,
            Ok(()) | Err(Error::Store(_) | Error::Timeout)
        ));
    }

    async fn delete(&self, key: Bytes, range_end: Bytes) -> Result<(), Error> {
        let request = DeleteRangeRequest {
            key,
            range_end,
            prev_kv: false,
        };
        self.instance.delete_range(request).await.map(drop)
    }

    async fn compact(&self) {
        let request = CompactionRequest {
            revision: self.instance.header().revision - KEPT,
            physical: true,
        };
        // This fails if another server compacted further or no revision is old enough.
        let _ = self.instance.compact(request).await;
    }

    /// Checks one page or count against the store. `after` is a previously observed revision.
    /// Returns the response's revision, or `None` if there was nothing to compare.
    async fn read(&self, random: &mut StdRng, after: i64) -> Option<i64> {
        let number = random.random_range(0..KEYS);
        let range_end = match random.random_range(0..3) {
            0 => Bytes::from_static(b"\0"),
            1 => Bytes::from_static(b"l"),
            _ => key(number + random.random_range(0..1000)),
        };
        let is_count = random.random_bool(0.4);
        let revision = if random.random_bool(0.3) { after } else { 0 };
        let request = RangeRequest {
            key: key(number),
            range_end: range_end.clone(),
            limit: random.random_range(1..60),
            revision,
            count_only: is_count,
            serializable: random.random_bool(0.2),
            ..Default::default()
        };
        let response = if random.random_bool(0.8) {
            self.instance.range(request.clone()).await
        } else {
            self.stream(request.clone()).await
        };
        let response = match response {
            Err(Error::Store(_)) if self.is_faulty => return None,
            Err(Error::Compacted) => return None,
            // A stale view may not include a revision that was observed earlier.
            Err(Error::FutureRevision) if request.serializable => return None,
            response => response.unwrap(),
        };
        let newest = response.header.unwrap().revision;
        let at = if revision > 0 { revision } else { newest };
        let range = KeyRange::new(key(number), range_end);
        let items = match self.walk(range, at).await {
            Err(Error::Compacted) => return None,
            items => items.unwrap(),
        };
        assert_eq!(response.count, items.len() as i64, "{request:?} at {at}");
        let wanted = if is_count { 0 } else { request.limit as usize };
        let expected = items.iter().map(|(key, item)| (key, item.mod_revision));
        let found = response.kvs.iter().map(|kv| (&kv.key, kv.mod_revision));
        assert!(found.eq(expected.take(wanted)), "{request:?} at {at}");
        assert_eq!(response.more, !is_count && items.len() > wanted);
        Some(newest)
    }

    async fn stream(&self, request: RangeRequest) -> Result<RangeResponse, Error> {
        let mut chunks = Box::pin(self.instance.range_stream(request).await?);
        let mut response = RangeResponse::default();
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk?;
            response.kvs.extend(chunk.kvs);
            (response.header, response.count, response.more) =
                (chunk.header, chunk.count, chunk.more);
        }
        Ok(response)
    }

    async fn watch(&self, seen: watch::Sender<usize>) {
        let create = WatchCreateRequest {
            key: Bytes::from_static(b"\0"),
            range_end: Bytes::from_static(b"\0"),
            ..Default::default()
        };
        let request = WatchRequest {
            request_union: Some(RequestUnion::CreateRequest(create)),
        };
        let requests = futures_util::stream::iter([request]).chain(futures_util::stream::pending());
        let mut outputs = Box::pin(self.instance.watch(None, requests));
        while let Some(Ok(output)) = outputs.next().await {
            let response = WatchResponse::from(output);
            seen.send_modify(|seen| *seen += response.events.len());
        }
    }
}

/// Runs writers, readers, a watcher and a compactor concurrently on every server.
async fn stress(servers: &[Server]) {
    let mut watchers = Vec::new();
    let mut others = Vec::new();
    let mut readers = Vec::new();
    let mut seeds = StdRng::seed_from_u64(crate::support::seed::or(1));
    for server in servers {
        for _ in 0..2 {
            let server = server.clone();
            let mut random = StdRng::from_rng(&mut seeds);
            others.push(crate::runtime::task::spawn(async move {
                loop {
                    server.write(&mut random).await;
                    tokio::task::yield_now().await;
                }
            }));
            let server = servers[0].clone();
            others.push(crate::runtime::task::spawn(async move {
                loop {
                    server.compact().await;
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            }));
        }
        let (watching, (seen, events)) = (server.clone(), watch::channel(0));
        others.push(crate::runtime::task::spawn(async move {
            watching.watch(seen).await
        }));
        watchers.push(events);
        for _ in 0..3 {
            let server = server.clone();
            let mut random = StdRng::from_rng(&mut seeds);
            readers.push(crate::runtime::task::spawn(async move {
                let mut after = server.instance.header().revision;
                let mut compared = 0;
                for _ in 0..READS {
                    if let Some(newest) = server.read(&mut random, after).await {
                        after = newest;
                        compared += 1;
                    }
                }
                assert!(compared > 0);
            }));
        }
    }
    for reader in readers {
        reader.await.unwrap();
    }
    for mut events in watchers {
        let seen = events.wait_for(|events| *events > 0);
        timeout(FOREVER, seen).await.unwrap().unwrap();
    }
    for other in others {
        other.abort();
    }
}

/// Runs the stress test with one server per store. A second round reopens the data that the first
/// one left.
async fn check(stores: &[Store], cache_bytes: usize, rates: Rates) {
    for round in 0..2 {
        let mut faulty = Vec::new();
        let mut servers = Vec::new();
        for (number, store) in stores.iter().enumerate() {
            let failing = Faulty::new(store.clone(), number as u64, Rates::default());
            faulty.push(failing.clone());
            let name = format!("server {number}");
            let server = Server::open(store, Store::Faulty(failing), &name, cache_bytes);
            let mut server = server.await;
            server.is_faulty = rates.unavailable > 0.0;
            servers.push(server);
        }
        if round == 0 {
            servers[0].fill().await;
        }
        for store in &faulty {
            store.set_rates(rates);
        }
        stress(&servers).await;
        for store in &faulty {
            store.set_rates(Rates::default());
        }
        for server in servers {
            server.instance.close().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_are_exact_under_concurrent_writes() {
    for cache_bytes in [0, CACHE_BYTES, 1 << 30] {
        let store = Store::Memory(Memory::new());
        check(&[store], cache_bytes, Rates::default()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_are_exact_with_store_faults() {
    let store = Store::Memory(Memory::new());
    check(&[store], CACHE_BYTES, Rates::ALL).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_are_exact_on_several_servers() {
    for cache_bytes in [0, CACHE_BYTES] {
        let store = Store::Memory(Memory::shared());
        check(&[store.clone(), store], cache_bytes, Rates::default()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_are_exact_on_foundationdb() {
    if let Some(cluster) = Cluster::get("fdb counts") {
        let one = Store::Fdb(Fdb::of(cluster).await);
        let other = Store::Fdb(Fdb::of(cluster).await);
        check(&[one, other], CACHE_BYTES, Rates::default()).await;
    }
}
