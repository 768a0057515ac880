//! A fault drill: runs load on all servers while a test injects faults, then checks the recorded
//! requests and watch events.

use super::keyspace::put_request;
use super::wait::{POLL_INTERVAL, TIMEOUT};
use crate::support::checker::Report;
use crate::support::client::Client;
use crate::support::history::{Outcome, Request};
use crate::support::load::{COUNTER, Progress, Writer, counted};
use crate::support::model::Model;
use crate::support::random::Random;
use crate::support::recorder::{RESPONSE_TIMEOUT, Recorder};
use crate::support::tenant::LeaseHolder;
use crate::support::watcher::ResumingWatcher;
use crate::support::{self, keyspace};
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::Event;
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// A drill injects at least this many faults, however slow the machine is.
const FAULTS_MIN: usize = 2;

const WRITERS_PER_SERVER: usize = 3;
const LEASE_HOLDERS_PER_SERVER: usize = 2;

/// Lifetime of the watch streams that are periodically reopened. The others use `NEVER`.
const RENEWAL: Duration = Duration::from_secs(2);
const NEVER: Duration = Duration::from_secs(100_000);

/// A running watcher.
struct Watcher {
    /// The revision up to which the watcher has all events.
    reached: watch::Receiver<i64>,
    task: JoinHandle<Result<ResumingWatcher, String>>,
}

/// A set of servers into which a test may inject faults.
pub trait Deployment {
    /// Number of servers.
    const SERVERS: usize;

    /// Returns a client of server `number`.
    async fn client(&self, number: usize) -> Client;

    /// Returns how often the running servers have logged `text`.
    fn logged(&mut self, text: &str) -> usize;
}

/// A running drill.
pub struct Drill<S> {
    pub site: S,
    pub random: Random,
    pub clients: Vec<Client>,
    test: &'static str,
    seed: u64,
    seconds: u64,
    begin: Instant,
    progress: Arc<Progress>,
    stop: watch::Sender<bool>,
    load: Vec<JoinHandle<Recorder>>,
    /// The revision at which the watchers stop.
    until: watch::Sender<i64>,
    watchers: Vec<Watcher>,
    history: Vec<Event>,
    /// The revision up to which `history` holds all events.
    archived: i64,
    recorder: Recorder,
    faults: usize,
    /// How long the service took to recover from each fault.
    resumes: Vec<Duration>,
    /// The longest time a restarted cluster took to respond.
    recovery: Duration,
    /// The start and the end of each period in which a server was frozen.
    frozen: Vec<(Instant, Instant)>,
}

impl<S: Deployment> Drill<S> {
    /// Waits for permits, creates the deployment and starts the load. Returns `None` if the
    /// deployment cannot be created on this machine.
    pub async fn begin(test: &'static str, site: impl Future<Output = Option<S>>) -> Option<Self> {
        // The load takes about as much CPU time as three more servers.
        super::permits::take(S::SERVERS + 3);
        let site = site.await?;

        let seed = support::seed::or(1);
        let mut random = Random::new(seed);
        let progress = Arc::<Progress>::default();
        let stop = watch::Sender::new(false);
        let until = watch::Sender::new(i64::MAX);

        let mut clients = Vec::new();
        let mut load = Vec::new();
        let mut watchers = Vec::new();
        for number in 0..S::SERVERS {
            for index in 0..WRITERS_PER_SERVER {
                let writer = Writer::new(format!("{number}/{index}"), random.next());
                let client = site.client(number).await;
                let writing = writer.run_until(client, Arc::clone(&progress), stop.subscribe());
                load.push(tokio::spawn(writing));
            }

            for index in 0..LEASE_HOLDERS_PER_SERVER {
                let holder_number = number * LEASE_HOLDERS_PER_SERVER + index;
                let holder = LeaseHolder::new(holder_number, random.next());
                let client = site.client(number).await;
                load.push(tokio::spawn(holder.run(client, stop.subscribe())));
            }

            for (watcher, renewal) in [
                (ResumingWatcher::new("\0", "\0"), NEVER),
                (ResumingWatcher::new("key/05", "leased0"), RENEWAL),
            ] {
                let (sender, reached) = watch::channel(0);
                let client = site.client(number).await;
                let watching = watcher.run_until(client, renewal, sender, until.subscribe());
                let task = tokio::spawn(watching);
                watchers.push(Watcher { reached, task });
            }

            clients.push(site.client(number).await);
        }

        Some(Self {
            site,
            random,
            clients,
            test,
            seed,
            seconds: support::env_number("KVTOOL_FAULT_SECONDS", 0),
            begin: Instant::now(),
            progress,
            stop,
            load,
            until,
            watchers,
            history: Vec::new(),
            archived: 1,
            recorder: Recorder::default(),
            faults: 0,
            resumes: Vec::new(),
            recovery: Duration::ZERO,
            frozen: Vec::new(),
        })
    }

    /// Returns whether the drill runs for two minutes or more.
    pub fn is_long(&self) -> bool {
        self.seconds >= 120
    }

    /// Lets the load run without faults for a while. Returns false when the drill's time is up.
    pub async fn should_continue(&mut self) -> bool {
        let quiet = Duration::from_millis(self.random.between(500, 2000) as u64);
        tokio::time::sleep(quiet).await;
        self.faults < FAULTS_MIN || self.begin.elapsed() < Duration::from_secs(self.seconds)
    }

    /// Records that a server was frozen from `since` until now, which excuses its hung requests.
    pub fn was_frozen(&mut self, since: Instant) {
        self.frozen.push((since, Instant::now()));
    }

    /// Records how long a restarted cluster took to respond. The servers cannot recover before
    /// that.
    pub fn cluster_recovered(&mut self, after: Duration) {
        self.recovery = self.recovery.max(after);
    }

    /// Waits after a fault until everything works again.
    pub async fn resume(&mut self) {
        let begin = Instant::now();
        self.faults += 1;
        let resumed = tokio::time::timeout(TIMEOUT, self.wait_for_service()).await;
        let took = begin.elapsed();
        assert!(
            resumed.is_ok(),
            "{}: not recovered {TIMEOUT:?} after fault {}: {}",
            self.context(),
            self.faults,
            self.positions(),
        );

        self.resumes.push(took);
        self.archive().await;
    }

    /// Waits until every server has served a write and a read, and all watchers have seen the
    /// writes.
    async fn wait_for_service(&mut self) {
        let mut newest = 0;
        for number in 0..S::SERVERS {
            newest = self.probe(number).await.max(newest);
        }

        for watcher in &mut self.watchers {
            let reached = watcher.reached.wait_for(|reached| *reached >= newest);
            // A watcher only exits early when it fails, and `end` reports that error.
            let _ = reached.await;
        }
    }

    /// Retries a write and a read on a server until both succeed, and returns the revision.
    async fn probe(&mut self, number: usize) -> i64 {
        let key = format!("probe/{number}");
        let range = RangeRequest {
            key: key.clone().into(),
            ..RangeRequest::default()
        };

        loop {
            let value = format!("{number}/{}", self.recorder.recorded.len());
            let write = Request::Put(put_request(&key, value));
            let read = Request::Range(range.clone());
            if self.execute(number, write).await.is_some()
                && let Some(revision) = self.execute(number, read).await
            {
                return revision;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Sends a request to a server and records it. Returns the revision in its response, if any.
    async fn execute(&mut self, number: usize, request: Request) -> Option<i64> {
        let client = &mut self.clients[number];
        let outcome = self.recorder.execute(client, request).await;
        let revision = outcome.response()?.revision();
        (revision > 0).then_some(revision)
    }

    /// Saves the events since the last call, and allows compaction up to the revision that all
    /// watchers have reached.
    async fn archive(&mut self) {
        let client = self.random.pick(&Vec::from_iter(&self.clients));
        let revision = keyspace::revision(client).await;
        let events = keyspace::history(client, self.archived + 1, revision).await;
        self.history.extend(events);
        self.archived = revision;

        let reached = self
            .watchers
            .iter()
            .map(|watcher| *watcher.reached.borrow());
        let compactable = reached.min().unwrap_or(0).min(revision);
        self.progress
            .compactable
            .store(compactable, Ordering::Relaxed);
    }

    /// Stops the load, waits for the leases to expire and checks the whole history.
    pub async fn end(mut self) {
        self.stop.send_replace(true);
        let load = std::mem::take(&mut self.load);
        for task in load {
            let recorder = task.await.expect("no load panics");
            self.recorder.extend(recorder);
        }

        // A server handles requests in order, so after this write no earlier request is pending.
        for number in 0..S::SERVERS {
            self.probe(number).await;
        }
        let expiry_wait = self.wait_for_lease_expiry().await;
        self.archive().await;

        self.check_watchers().await;
        self.check_no_request_hung();
        let report = self.check_history().await;

        self.print_summary(report, expiry_wait);
        assert!(self.faults > 0, "no fault was injected");
    }

    /// Stops the watchers at the end of the history, and compares their events with it.
    async fn check_watchers(&mut self) {
        self.until.send_replace(self.archived);
        for watcher in std::mem::take(&mut self.watchers) {
            let ended = tokio::time::timeout(TIMEOUT, watcher.task).await;
            let ended = ended.unwrap_or_else(|_| panic!("{}: a watcher is stuck", self.context()));
            let mut finished = ended
                .expect("no watcher panics")
                .unwrap_or_else(|error| panic!("{}: {error}", self.context()));
            let checked = finished.check(&self.history, self.archived);
            checked.unwrap_or_else(|error| panic!("{}: {error}", self.context()));
        }
    }

    /// Checks that the requests are linearizable, and that every server has the model's keys.
    async fn check_history(&self) -> Report {
        let mut model = Model::default();
        let report = model.check(&self.history, self.archived, &self.recorder.recorded);
        let report = report.unwrap_or_else(|error| panic!("{}: {error}", self.context()));

        let live = model.live();
        for client in &self.clients {
            let held = keyspace::everything(client, self.archived).await;
            assert!(held == live, "{}: {held:#?}, not {live:#?}", self.context());
        }

        let counter = live.iter().find(|kv| kv.key == COUNTER);
        let counter = counter.expect("the writers count");
        assert_eq!(counted(&counter.value), counter.version as u64);
        assert!(report.expired > 0, "{}: no lease ended", self.context());
        report
    }

    fn print_summary(&mut self, report: Report, expiry_wait: Duration) {
        let unknown = self.site.logged("the outcome of a batch is unknown");
        let longest = self.resumes.iter().max().copied().unwrap_or_default();
        let mean = self.resumes.iter().sum::<Duration>() / self.faults.max(1) as u32;
        let (slowest_latency, slowest_request) = self.recorder.longest;

        support::note(
            self.test,
            &format!(
                "seed {}: {} faults in {:.0} s, {report:?}, {unknown} batches of unknown \
                 outcome; cluster recovery at most {:.1} s, service recovery {:.1} s after \
                 that (at most {:.1} s); slowest response {:.1} s, to {}; leases expired \
                 after {:.1} s",
                self.seed,
                self.faults,
                self.begin.elapsed().as_secs_f64(),
                self.recovery.as_secs_f64(),
                mean.as_secs_f64(),
                longest.as_secs_f64(),
                slowest_latency.as_secs_f64(),
                slowest_request,
                expiry_wait.as_secs_f64(),
            ),
        );
    }

    /// Waits until all short leases have expired, and returns how long that took.
    async fn wait_for_lease_expiry(&mut self) -> Duration {
        let begin = Instant::now();
        let mut due = HashSet::new();
        for call in &self.recorder.recorded {
            if let (Request::Revoke(revoke), Outcome::Due) = (&call.request, &call.outcome) {
                due.insert(revoke.id);
            }
        }

        loop {
            let mut client = self.clients[0].clone();
            let leases = client.lease.lease_leases(LeaseLeasesRequest {}).await;
            // etcd's clients retry a list that fails with Unavailable.
            let left = leases.map(|response| {
                let listed = response.get_ref().leases.iter();
                listed.filter(|lease| due.contains(&lease.id)).count()
            });
            if matches!(left, Ok(0)) {
                return begin.elapsed();
            }

            assert!(
                begin.elapsed() < TIMEOUT,
                "{}: leases did not expire: {left:?}",
                self.context()
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Checks that every request got a response or an error in time, unless a server was frozen.
    fn check_no_request_hung(&self) {
        for (called, what) in &self.recorder.hung {
            let overlaps = |(since, until): &(Instant, Instant)| {
                *called < *until && *since < *called + RESPONSE_TIMEOUT
            };
            assert!(
                self.frozen.iter().any(overlaps),
                "{}: {what} got no response within {RESPONSE_TIMEOUT:?}",
                self.context()
            );
        }
    }

    fn positions(&self) -> String {
        let reached = self
            .watchers
            .iter()
            .map(|watcher| *watcher.reached.borrow());
        let written = self.recorder.recorded.last().map(|call| &call.outcome);
        format!("watchers are at {:?}, {written:?}", Vec::from_iter(reached))
    }

    fn context(&self) -> String {
        let second = self.begin.elapsed().as_secs_f64();
        format!("{} seed {}, at {second:.1} s", self.test, self.seed)
    }
}
