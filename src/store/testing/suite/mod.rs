//! The conformance suite that every store must pass.
//!
//! - `outcomes`: what reads return after writes. Every write resolves unknown outcomes by reading,
//!   so these checks also hold on a store that returns spurious `Conflict` and `Unknown` errors.
//! - `results`: what each call returns on a store without injected faults.
//! - `model`: compares random batches with a map, while old views are held open.
//! - `appended`: does the same for keys that are appended and later pruned.
//!
//! Sizes are derived from the store's limits, and every check uses its own instance prefix, so a
//! store may be small, shared or remote.
#![allow(clippy::unwrap_used)]

mod appended;
mod model;
mod outcomes;
mod results;
mod runs;

use crate::store::*;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::runtime::Runtime;

/// Maximum attempts of one write or read on a store that fails often.
const ATTEMPTS_MAX: u32 = 200;

/// A limit that puts a whole range in one page.
const NO_LIMIT: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

/// Runs all checks on a store without injected faults, then closes it.
fn run(open: impl FnOnce() -> Store) {
    let runtime = runtime();
    let _inside = runtime.enter();
    let store = open();
    runtime.block_on(results::all(&store));
    runtime.block_on(outcomes::all(&store));
    model::check(&runtime, &store);
    appended::check(&runtime, &store);
    runtime.block_on(results::after_close(&store));
}

/// Runs the checks that must hold on a store with injected faults.
fn run_faulty(open: impl FnOnce() -> Store) {
    let runtime = runtime();
    let _inside = runtime.enter();
    let store = open();
    runtime.block_on(outcomes::all(&store));
    model::check(&runtime, &store);
    appended::check(&runtime, &store);
}

/// Returns a multi-threaded runtime, so that concurrent checks run in parallel.
fn runtime() -> Runtime {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    builder.worker_threads(4).enable_all().build().unwrap()
}

/// An instance that belongs to one check.
#[derive(Clone)]
struct Space {
    store: Store,
    prefix: Bytes,
}

impl Space {
    /// Creates an instance that no other check has used.
    async fn new(store: &Store) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let name = format!("suite-{}-{number}", std::process::id());
        Self {
            store: store.clone(),
            prefix: store.instance_prefix(&name).await.unwrap(),
        }
    }

    /// Returns the store key for a key of the check.
    fn key(&self, key: impl AsRef<[u8]>) -> Bytes {
        [&self.prefix, b"d".as_slice(), key.as_ref()]
            .concat()
            .into()
    }

    fn set(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Op {
        Op::Set(self.key(key), Bytes::copy_from_slice(value.as_ref()))
    }

    fn clear(&self, key: impl AsRef<[u8]>) -> Op {
        Op::Clear(self.key(key))
    }

    fn clear_range(&self, start: impl AsRef<[u8]>, end: impl AsRef<[u8]>) -> Op {
        Op::ClearRange(self.key(start), self.key(end))
    }

    fn batch(&self, guard: Option<Guard>, ops: Vec<Op>) -> Batch {
        Batch {
            id: BatchId {
                writer: 0,
                sequence: 0,
            },
            guard,
            ops,
        }
    }

    async fn view(&self) -> View {
        for _ in 0..ATTEMPTS_MAX {
            match self.store.view(Consistency::Linearizable).await {
                Ok(view) => return view,
                Err(StoreError::Unavailable(_)) => {}
                Err(error) => panic!("{error}"),
            }
        }
        panic!("no view in {ATTEMPTS_MAX} attempts")
    }

    /// Returns the latest value of a key.
    async fn get(&self, key: impl AsRef<[u8]>) -> Option<Bytes> {
        let key = self.key(key);
        for _ in 0..ATTEMPTS_MAX {
            match self.view().await.get(&key).await {
                // An overloaded store can lag behind its own read versions.
                Err(StoreError::ViewExpired) => {}
                found => return found.unwrap(),
            }
        }
        panic!("no value in {ATTEMPTS_MAX} attempts")
    }

    /// Returns one page of the check's keys, without their prefix.
    async fn scan(
        &self,
        view: &View,
        range: (&[u8], &[u8]),
        limit: PageLimit,
        direction: Direction,
    ) -> Page {
        let (start, end) = (self.key(range.0), self.key(range.1));
        let page = view.scan(&start, &end, limit, direction).await;
        let mut page = page.unwrap();
        for (key, _) in &mut page.items {
            *key = key.slice(self.prefix.len() + 1..);
        }
        page
    }

    /// Returns all of the check's keys and values, read page by page.
    async fn all(&self, view: &View) -> Vec<(Bytes, Bytes)> {
        let limit = PageLimit {
            items: 3,
            ..NO_LIMIT
        };
        let (mut start, end) = (
            self.key(b""),
            Bytes::from([&self.prefix, b"e".as_slice()].concat()),
        );
        let mut items = Vec::new();
        loop {
            let page = view.scan(&start, &end, limit, Direction::Forward).await;
            let page = page.unwrap();
            if let Some((last, _)) = page.items.last() {
                start = [last, b"\0".as_slice()].concat().into();
            }
            let own = |(key, value): (Bytes, Bytes)| (key.slice(self.prefix.len() + 1..), value);
            items.extend(page.items.into_iter().map(own));
            if !page.more {
                return items;
            }
        }
    }
}

/// The work of one transaction.
#[derive(Clone, Copy)]
enum Work<'a> {
    Write(&'a [Op]),
    /// Increments a counter.
    Count(&'a [u8]),
    /// Deletes appended keys, each of which is in this range or in one pruned earlier.
    Prune(&'a (Bytes, Bytes), &'a [Bytes]),
}

/// One of several concurrent writers. It always resolves the outcome of its batches.
struct Writer {
    space: Space,
    id: u64,
    sequence: u64,
}

impl Writer {
    fn new(space: &Space) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self {
            space: space.clone(),
            id: NEXT.fetch_add(1, Ordering::Relaxed),
            sequence: 0,
        }
    }

    /// Applies changes exactly once.
    async fn write(&mut self, ops: Vec<Op>) {
        self.transact(Work::Write(&ops)).await;
    }

    /// Increments a counter exactly once.
    async fn increment(&mut self, counter: &[u8]) {
        self.transact(Work::Count(counter)).await;
    }

    /// Clears appended keys exactly once.
    async fn prune(&mut self, range: (Bytes, Bytes), keys: &[Bytes]) {
        self.transact(Work::Prune(&range, keys)).await;
    }

    /// Applies work exactly once. The guard is a version key that all writers of the instance
    /// change. Each writer also stores its last sequence number, to detect whether a batch was
    /// applied.
    async fn transact(&mut self, work: Work<'_>) {
        self.sequence += 1;
        for _ in 0..ATTEMPTS_MAX {
            match self.attempt(work).await {
                Ok(true) => return,
                Ok(false) | Err(StoreError::ViewExpired | StoreError::Unavailable(_)) => {}
                Err(error) => panic!("{error}"),
            }
        }
        panic!("no outcome in {ATTEMPTS_MAX} attempts")
    }

    async fn attempt(&self, work: Work<'_>) -> Result<bool, StoreError> {
        let prefix = &self.space.prefix;
        let version = Bytes::from([prefix, b"v".as_slice()].concat());
        let own = Bytes::from([prefix, b"w".as_slice(), &self.id.to_be_bytes()].concat());
        let sequence = Bytes::copy_from_slice(&self.sequence.to_be_bytes());
        let view = self.space.store.view(Consistency::Linearizable).await?;
        if view.get(&own).await?.as_ref() == Some(&sequence) {
            return Ok(true);
        }
        let mut ops = match work {
            Work::Write(ops) => ops.to_vec(),
            Work::Count(counter) => {
                let count = number(view.get(&self.space.key(counter)).await?) + 1;
                vec![self.space.set(counter, count.to_be_bytes())]
            }
            Work::Prune((start, end), keys) => view.prune(start, end, keys.to_vec()).await?,
        };
        let guard = Guard {
            key: version.clone(),
            expected: view.get(&version).await?,
        };
        let tag = [self.id.to_be_bytes(), self.sequence.to_be_bytes()].concat();
        let store = &self.space.store;
        ops.push(Op::Set(version, tag.into()));
        ops.push(Op::Set(own, sequence));
        // Let another writer run between the read and the write.
        tokio::task::yield_now().await;
        let batch = self.space.batch(Some(guard), ops);
        let applied = match work {
            Work::Prune(..) => store.apply(batch).await,
            _ => store.apply_with(batch, crate::store::Packing::Packed).await,
        };
        match applied {
            Ok(()) => Ok(true),
            Err(ApplyError::Conflict | ApplyError::Unknown) => Ok(false),
            Err(error) => panic!("{error}"),
        }
    }
}

/// Decodes a counter.
fn number(value: Option<Bytes>) -> u64 {
    value.map_or(0, |value| {
        u64::from_be_bytes(value.as_ref().try_into().unwrap())
    })
}

/// Applies an operation to the reference map.
fn apply_to_map(map: &mut BTreeMap<Bytes, Bytes>, op: &Op) {
    match op {
        Op::Set(key, value) => {
            map.insert(key.clone(), value.clone());
        }
        Op::Clear(key) => {
            map.remove(key);
        }
        Op::ClearRange(start, end) => map.retain(|key, _| key < start || key >= end),
    }
}

/// Returns the page that a scan of the sorted `items` must return.
fn expected_page(
    items: &[(Bytes, Bytes)],
    range: (&[u8], &[u8]),
    limit: PageLimit,
    direction: Direction,
) -> Page {
    let inside = |(key, _): &&(Bytes, Bytes)| range.0 <= key.as_ref() && key.as_ref() < range.1;
    let mut inside: Vec<_> = items.iter().filter(inside).cloned().collect();
    if direction == Direction::Backward {
        inside.reverse();
    }
    let mut length = 0;
    let mut bytes = 0;
    while length < inside.len() {
        bytes += inside[length].0.len() + inside[length].1.len();
        length += 1;
        if length >= limit.items || bytes >= limit.bytes {
            break;
        }
    }
    Page {
        more: length < inside.len(),
        items: inside[..length].to_vec(),
    }
}
