//! Schedules the requests, whole lists and compactions of one step. A step is a run at one cluster
//! size, and a whole list reads all objects of a resource.
//!
//! All tasks of a step run on one thread. Each client takes a ticket from the gate, chooses a
//! cluster, a kind of request and an object, and waits for the response. Other tasks read the
//! watches, compact and send the periodic whole lists. The step ends in one of three ways:
//! - At a fixed rate, after all requests that were due within `--duration`.
//! - With `--clients`, after `--duration`.
//! - With `--whole-lists`, after the last list.

use super::KubernetesArgs;
use super::api_server::{ApiServer, Watcher};
use super::cluster::{AT_ONCE, Cluster, Clusters};
use super::mix::{MIX, Resource, Size};
use super::objects::SCATTER;
use super::operations::Operations;
use crate::bench::area::Area;
use crate::bench::compactor::Compactor;
use crate::bench::pacing::{Gate, Ticket};
use crate::bench::plan::Limit;
use crate::bench::record::Record;
use crate::bench::stop::Stop;
use crate::bench::timeouts::Timeouts;
use crate::client::errors::{error_message, status_message};
use crate::client::is_compacted;
use crate::output::progress;
use anyhow::Result;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::cell::Cell;
use std::f64::consts::GOLDEN_RATIO;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// The most requests that one API server has in flight, which is the default of kube-apiserver.
const IN_FLIGHT: u64 = 600;
/// How often a step checks whether it has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The measurements of one step.
pub struct Outcome {
    /// The latencies and errors. Requests and watch events that never arrived count as unfinished.
    pub record: Record,
    /// The total size of the values that were put.
    pub value_bytes: u64,
    /// The number of compactions.
    pub compactions: u64,
    /// The planned duration, or the elapsed time if a signal or the last whole list ended the step.
    pub seconds: f64,
    /// The scheduled requests per second or, without a fixed rate, those that were sent.
    pub(crate) rate: f64,
    /// The number of progress requests that consistent reads have caused.
    pub(crate) progress_requests: u64,
    /// The error that ended `--whole-lists` early.
    pub(crate) list_error: Option<String>,
}

/// The state of one cluster during a step.
struct Running {
    api_servers: Vec<Rc<ApiServer>>,
    /// For each kind, a counter that selects the object of its next request.
    cursors: [Cell<u64>; MIX.len()],
}

/// The state that the clients and watchers of one step share.
struct Step {
    clusters: Vec<Running>,
    size: Size,
    weights: [f64; MIX.len()],
    gate: Gate,
    timeouts: Timeouts,
    operations: Operations,
    /// The number of scheduled requests that have been sent.
    sent: Cell<u64>,
    compactions: Cell<u64>,
}

/// Connects the API servers of cluster `cluster_number`, and its compactor.
async fn connect(
    args: &KubernetesArgs,
    cluster: Rc<Cluster>,
    cluster_number: u64,
) -> Result<(Running, Vec<Watcher>, Option<Compactor>)> {
    let mut compactor = None;
    if !args.compact_interval.is_zero() {
        let area = Area::kubernetes(args.prefix());
        compactor = Some(Compactor::connect(cluster.dialer.clone(), &area).await?);
    }

    let mut api_servers = Vec::new();
    let mut all_watchers = Vec::new();
    // An API server's number selects the members that it watches. Counting from the cluster's
    // number keeps the watches of all clusters from landing on the same member.
    for number in cluster_number..cluster_number + args.api_servers {
        let (server, watchers) = ApiServer::connect(args, cluster.clone(), number as usize).await?;
        api_servers.push(Rc::new(server));
        all_watchers.extend(watchers);
    }

    let running = Running {
        api_servers,
        cursors: std::array::from_fn(|_| Cell::new(rand::random::<u32>().into())),
    };
    Ok((running, all_watchers, compactor))
}

/// The clusters, each with its watchers and its compactor.
pub struct Connected {
    clusters: Vec<Running>,
    watchers: Vec<Vec<Watcher>>,
    compactors: Vec<Option<Compactor>>,
}

/// Opens all connections of a step on the current [`LocalSet`](tokio::task::LocalSet).
pub async fn connect_all(args: &KubernetesArgs, clusters: &Clusters) -> Result<Connected> {
    let bar = progress::counted("connecting", "clusters");
    let connecting = stream::iter((0..).zip(&clusters.0)).map(|(number, cluster)| {
        progress::advance(&bar, number, clusters.0.len() as u64);
        connect(args, cluster.clone(), number)
    });
    let (clusters, watchers, compactors) = connecting.buffered(AT_ONCE).try_collect().await?;
    Ok(Connected {
        clusters,
        watchers,
        compactors,
    })
}

/// Runs one step.
pub async fn run(
    args: &KubernetesArgs,
    connected: Connected,
    size: Size,
    stop: &Arc<Stop>,
) -> Outcome {
    let Connected {
        clusters,
        watchers,
        compactors,
    } = connected;
    let rate = args.traffic.rate(size);
    // Only a step with a fixed rate and duration knows its number of requests in advance. For
    // example, 200 per second for 30 seconds are 6,000. If a slow server keeps some from being sent
    // in time, they count as unfinished. The other steps plan none.
    let (limit, planned_requests) = match (args.traffic.whole_lists, rate) {
        (Some(_), _) => (Limit::Total(u64::MAX), 0),
        (None, None) => (Limit::Time(args.duration), 0),
        (None, Some(rate)) => {
            let requests = (rate * args.duration.as_secs_f64()).ceil() as u64;
            (Limit::Total(requests), requests)
        }
    };

    let members = clusters[0].api_servers[0].cluster.dialer.endpoints().len();
    let start = Instant::now();
    // With `--whole-lists`, the gate has no limit, so it is closed after the last list.
    let lists_done = Arc::new(Stop::default());
    let step = Rc::new(Step {
        clusters,
        size,
        weights: args.traffic.weights(size),
        gate: Gate::new(start, Duration::ZERO, limit, rate, lists_done.clone()),
        timeouts: Timeouts::new(args.client.command_timeout),
        operations: Operations::new(args, start, members),
        sent: Cell::new(0),
        compactions: Cell::new(0),
    });

    // Dropping the set ends the watches and abandons the requests in flight.
    let _tasks = step.spawn_all(args, watchers, compactors);
    let mut duration = args.duration;
    let mut list_error = None;
    if let Some(count) = args.traffic.whole_lists {
        tokio::select! {
            result = step.list_pods(count) => list_error = result.err(),
            () = stop.wait() => {}
        }
        lists_done.set();
        duration = start.elapsed();
    }
    let unfinished = step.wait_for_end(planned_requests, duration, stop).await;

    let mut record = step.operations.record.borrow().clone();
    record.abandoned(unfinished, 0);
    let seconds = start.elapsed().min(duration).as_secs_f64();
    Outcome {
        record,
        value_bytes: step.operations.value_bytes.get(),
        compactions: step.compactions.get(),
        seconds,
        rate: rate.unwrap_or(step.sent.get() as f64 / seconds),
        progress_requests: step.operations.progress_requests.get(),
        list_error,
    }
}

impl Running {
    /// Returns the object for the next request of the kind `MIX[kind_index]` or, for a list, the
    /// namespace. The requests of a kind visit each of them in turn, in a scattered order.
    fn next_object(&self, kind_index: usize, size: Size) -> u64 {
        let kind = &MIX[kind_index];
        let objects = size.objects(kind.resource);
        let count = objects.div_ceil(kind.objects_each());

        let cursor = &self.cursors[kind_index];
        let position = cursor.get() % count;
        cursor.set(cursor.get() + 1);
        position * SCATTER % count
    }
}

impl Step {
    /// Starts the watchers, the compactions, the periodic whole lists and the clients.
    fn spawn_all(
        self: &Rc<Self>,
        args: &KubernetesArgs,
        watchers: Vec<Vec<Watcher>>,
        compactors: Vec<Option<Compactor>>,
    ) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for (number, (watchers, compactor)) in watchers.into_iter().zip(compactors).enumerate() {
            for watcher in watchers {
                tasks.spawn_local(self.clone().watch(number, watcher));
            }
            if let Some(compactor) = compactor {
                let interval = args.compact_interval;
                tasks.spawn_local(self.clone().compact(number, compactor, interval));
            }
        }

        if let Some(interval) = args.traffic.list_interval() {
            self.spawn_cache_checks(&mut tasks, args.api_servers, interval);
        }

        for _ in 0..args.traffic.clients.unwrap_or(IN_FLIGHT * args.api_servers) {
            tasks.spawn_local(self.clone().send_all());
        }
        tasks
    }

    /// Starts the periodic whole lists of every API server, spread evenly over `interval`. With
    /// three API servers and five minutes, the first lists begin after 100, 200 and 300 seconds.
    fn spawn_cache_checks(
        self: &Rc<Self>,
        tasks: &mut JoinSet<()>,
        servers_per_cluster: u64,
        interval: Duration,
    ) {
        let count = (self.size.clusters * servers_per_cluster) as u32;
        let servers = self
            .clusters
            .iter()
            .flat_map(|cluster| &cluster.api_servers);
        for (number, server) in (1..=count).zip(servers) {
            let first_delay = interval * number / count;
            tasks.spawn_local(
                self.clone()
                    .check_caches(server.clone(), first_delay, interval),
            );
        }
    }

    /// Waits until `duration` has passed, the `planned` requests have been sent and nothing is
    /// pending. Returns how many requests and watch events were still missing after the grace
    /// period, or 0 after a stop.
    async fn wait_for_end(&self, planned: u64, duration: Duration, stop: &Stop) -> u64 {
        let bar = progress::counted("measuring", "seconds");
        while !stop.is_set() {
            let elapsed = self.gate.measured_from().elapsed();
            let unsent = planned.saturating_sub(self.sent.get());
            let outstanding = unsent + self.operations.pending.get().max(0) as u64;
            if elapsed >= duration && (outstanding == 0 || elapsed > duration + self.timeouts.grace)
            {
                return outstanding;
            }
            progress::advance(&bar, elapsed.min(duration).as_secs(), duration.as_secs());
            sleep(POLL_INTERVAL).await;
        }
        0
    }

    /// Compacts one cluster. The first compactions of the clusters are spread over an interval.
    async fn compact(self: Rc<Self>, number: usize, compactor: Compactor, interval: Duration) {
        let first_delay = interval.mul_f64((number + 1) as f64 / self.size.clusters as f64);
        let compacting = compactor.forever(first_delay, interval, &self.compactions);
        let Err(error) = compacting.await;
        let reason = error_message(&error);
        self.operations.failed(format!("cannot compact: {reason}"));
    }

    /// Lists every watched resource, as an API server does to check its watch caches. The first
    /// lists begin after `first_delay`, and the later ones after a pause of `interval`.
    async fn check_caches(
        self: Rc<Self>,
        server: Rc<ApiServer>,
        first_delay: Duration,
        interval: Duration,
    ) {
        sleep(first_delay).await;
        loop {
            for resource in Resource::WATCHED {
                // The benchmark compacts far more often than an API server, so a compaction may
                // overtake a list through no fault of the server.
                if let Err(status) = self.operations.list_whole(&server, resource).await
                    && !is_compacted(&status)
                {
                    self.operations.failed(status_message(&status));
                }
            }
            sleep(interval).await;
        }
    }

    /// Lists all pods `count` times, unless a list fails.
    async fn list_pods(&self, count: u64) -> Result<(), String> {
        let bar = progress::counted("measuring", "lists");
        for (done, server) in (0..count).zip(self.clusters[0].api_servers.iter().cycle()) {
            progress::advance(&bar, done, count);
            if let Err(status) = self.operations.list_whole(server, Resource::Pod).await {
                if is_compacted(&status) {
                    return Err("the revision was compacted: raise --compact-interval".to_owned());
                }
                return Err(status_message(&status));
            }
        }
        Ok(())
    }

    /// Acts as one client, which sends one request at a time until the step ends.
    async fn send_all(self: Rc<Self>) {
        while let Some(ticket) = self.gate.ticket(Instant::now()).await {
            let running = &self.clusters[rand::random_range(0..self.clusters.len())];
            let kind_index = self.kind_of(ticket);
            let index = running.next_object(kind_index, self.size);

            let server = &running.api_servers[ticket.index as usize % running.api_servers.len()];
            self.sent.update(|count| count + 1);
            self.operations
                .perform(server, kind_index, index, ticket.due)
                .await;
        }
    }

    /// Returns the index in [`MIX`] of a request's kind.
    fn kind_of(&self, ticket: Ticket) -> usize {
        // Lay the weights end to end, and find the kind in whose part `point` lies. With the
        // weights 3 and 1, a point below 3 selects the first kind, and one from 3 to 4 the second.
        // The fractional parts of the golden ratio's multiples spread evenly between 0 and 1, which
        // interleaves the kinds in their right proportions.
        let total: f64 = self.weights.iter().sum();
        let mut point = (ticket.index as f64 * GOLDEN_RATIO).fract() * total;
        for (kind, weight) in self.weights.iter().enumerate() {
            point -= weight;
            if point < 0.0 {
                return kind;
            }
        }
        // Only a rounding error can leave the point beyond the last part.
        0
    }

    async fn watch(self: Rc<Self>, number: usize, watcher: Watcher) {
        let cluster = &self.clusters[number].api_servers[0].cluster;
        self.operations.watch(&cluster.objects, watcher).await;
    }
}
