//! Differential test that sends the same random operations to kvtool and to a real etcd.
//!
//! Responses are compared field by field, errors by code and message, and watchers by their events.
//! Cluster id, member id, term, sizes and times are ignored.
//!
//! - `KVTOOL_TEST_ETCD`: the etcd binary, 3.7 or newer (default `etcd37`, then `etcd`).
//! - `KVTOOL_DIFF_OPS`: the number of operations.
//! - `KVTOOL_TEST_SEED`: the random seed. The default is fixed, so that the test is not flaky.
//! - `KVTOOL_TEST_SUBJECT`: an etcd to run instead of kvtool, to validate the test itself.

mod edges;
mod generate;
mod operation;
mod watching;

use crate::support;
use crate::support::client::{self, Client};
use crate::support::server::{Etcd, Program, Server};
use generate::{Generator, STREAMS};
use operation::{Operation, Reply, Target};
use std::collections::{BTreeMap, VecDeque};
use watching::{Difference, Watching};

/// Default number of operations, which takes a few seconds.
const DEFAULT_OPERATIONS: u64 = 1000;

const DEFAULT_SEED: u64 = 219_336_525;

/// A cache size that holds a few dozen keys, fewer than a run uses.
const SMALL_CACHE_BYTES: u64 = 8 << 10;

/// Number of preceding operations printed with a mismatch.
const SHOWN: usize = 25;

/// A short progress notification interval, so that runs check those notifications too.
const PROGRESS: &str = "--watch-progress-notify-interval=300ms";

/// Returns the etcd to compare with, which must support `RangeStream`.
pub fn reference(test: &str) -> Option<Etcd> {
    support::repeat_on(&["raft3", "fdb"]);
    Etcd::reference(test)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_operations_match_etcd() {
    compare("differential", None).await;
}

/// Every read and write goes to the store.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_operations_match_etcd_without_a_cache() {
    let evicted = compare("differential without a cache", Some(0)).await;
    assert!(evicted.is_none_or(|segments| segments == 0.0));
}

/// The cache evicts constantly.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_operations_match_etcd_with_a_small_cache() {
    let evicted = compare("differential with a small cache", Some(SMALL_CACHE_BYTES)).await;
    // The operations of some other seeds cause no eviction.
    if support::seed::or(DEFAULT_SEED) == DEFAULT_SEED {
        assert!(evicted.is_none_or(|segments| segments > 0.0));
    }
}

/// Compares kvtool, with the given cache size, against etcd. Returns the number of evicted cache
/// segments, or `None` if kvtool was not tested.
async fn compare(test: &str, cache_bytes: Option<u64>) -> Option<f64> {
    let etcd = reference(test)?;
    let subject = Program::subject();
    let cache = match (cache_bytes, &subject) {
        (None, _) => Vec::new(),
        (Some(bytes), Program::Kvtool) => vec![format!("--cache-bytes={bytes}")],
        (Some(_), Program::Etcd(_)) => {
            support::skip(test, "the subject is an etcd");
            return None;
        }
    };
    let operations: u64 = support::env_number("KVTOOL_DIFF_OPS", DEFAULT_OPERATIONS);
    // Runs with a cache size repeat the default run's operations, so a third is enough.
    let operations = operations / cache_bytes.map_or(1, |_| 3);
    let seed = support::seed::or(DEFAULT_SEED);
    let directories = tempfile::tempdir().expect("a temporary directory");
    let start = |program: &Program, name: &str, cache: &[String]| {
        let mut arguments = vec![PROGRESS];
        arguments.extend(cache.iter().map(String::as_str));
        Server::start(program, &directories.path().join(name), &arguments)
    };
    let left = start(&subject, "left", &cache);
    let right = start(&Program::Etcd(etcd), "right", &[]);
    let begin = std::time::Instant::now();
    let mut run = Run::new(&left, &right, seed).await;
    for _ in 0..operations {
        run.step().await;
    }
    run.settle().await;
    support::note(
        test,
        &format!(
            "seed {seed}: {operations} operations, no difference, {:.1} s: {:?}",
            begin.elapsed().as_secs_f64(),
            run.counts
        ),
    );
    match subject {
        Program::Kvtool => Some(evicted_segments(&left).await),
        Program::Etcd(_) => None,
    }
}

/// Returns the number of segments that kvtool has evicted from its cache.
async fn evicted_segments(server: &Server) -> f64 {
    let metrics = client::get(server.port(), "/metrics").await;
    let name = "kvtool_cache_forgotten_stretches_total ";
    let line = metrics.lines().find_map(|line| line.strip_prefix(name));
    line.and_then(|number| number.parse().ok())
        .expect("a number")
}

/// The state of a differential run.
struct Run {
    seed: u64,
    generator: Generator,
    left: Target,
    right: Target,
    watching: Watching,
    revision: i64,
    trace: VecDeque<(u64, Operation, Option<Reply>)>,
    done: u64,
    /// Number of successes and errors per kind of operation.
    counts: BTreeMap<&'static str, (u64, u64)>,
}

impl Run {
    async fn new(left: &Server, right: &Server, seed: u64) -> Self {
        let left = Client::connect(&left.endpoint()).await.expect("connects");
        let right = Client::connect(&right.endpoint()).await.expect("connects");
        let watching = Watching::new(STREAMS, &left, &right).await;
        Self {
            seed,
            generator: Generator::new(seed),
            watching: watching.expect("watch streams open"),
            left: Target::new(left).await.expect("keep-alive streams open"),
            right: Target::new(right).await.expect("keep-alive streams open"),
            revision: 1,
            trace: VecDeque::new(),
            done: 0,
            counts: BTreeMap::new(),
        }
    }

    async fn step(&mut self) {
        let operation = self.generator.next();
        if self.trace.len() > SHOWN {
            self.trace.pop_front();
        }
        self.trace.push_back((self.done, operation.clone(), None));
        match self.compare(&operation).await {
            Ok(response) => {
                self.revision = self.revision.max(response.revision());
                self.generator.learn(&operation, &response);
                for (stream, watch_id) in self.watching.take_ended() {
                    self.generator.watcher_ended(stream, watch_id);
                }
                let count = self.counts.entry(operation.name()).or_default();
                match response {
                    Reply::Refused { .. } => count.1 += 1,
                    _ => count.0 += 1,
                }
                if let Some(entry) = self.trace.back_mut() {
                    entry.2 = Some(response);
                }
                self.done += 1;
            }
            Err(difference) => self.fail(&difference),
        }
    }

    async fn settle(&mut self) {
        let settled = self.compare(&Operation::Settle).await;
        if let Err(difference) = settled {
            self.fail(&difference);
        }
    }

    async fn compare(&mut self, operation: &Operation) -> Result<Reply, Difference> {
        let (revision, compacted) = (self.revision, self.generator.compacted());
        match operation.clone() {
            Operation::Watch(stream, request) => {
                self.watching.create(stream, request, compacted).await
            }
            Operation::Unwatch(stream, request) => {
                let watch_id = request.watch_id;
                let response = self
                    .watching
                    .cancel(stream, request, revision, compacted)
                    .await?;
                self.generator.watcher_ended(stream, watch_id);
                Ok(response)
            }
            Operation::Progress(stream) => {
                self.watching.progress(stream, revision, compacted).await
            }
            Operation::Settle => {
                self.watching.settle(revision, compacted).await?;
                Ok(Reply::Nothing)
            }
            _ => {
                let (left, right) =
                    tokio::join!(self.left.execute(operation), self.right.execute(operation));
                if !left.same_as(&right) {
                    return Err(format!("left: {left:#?}\nright: {right:#?}"));
                }
                Ok(right)
            }
        }
    }

    fn fail(&self, difference: &str) -> ! {
        let mut trace = String::new();
        for (number, operation, response) in &self.trace {
            trace += &format!("#{number} {operation:?}\n");
            if let Some(response) = response {
                trace += &format!("     {response:?}\n");
            }
        }
        panic!(
            "{trace}\nleft is kvtool, right is etcd; operation {done} differs:\n{difference}\n\n\
             again: KVTOOL_TEST_SEED={seed} KVTOOL_DIFF_OPS={ops} cargo test --test integration differential::, three \
             times as many where the cache is set",
            done = self.done,
            seed = self.seed,
            ops = self.done + 1,
        )
    }
}
