//! `kvtool bench kubernetes`: sends the requests of a Kubernetes cluster of a given size.
//!
//! - `mix` defines the objects and rates per node, and `objects` writes the objects.
//! - `cluster` prepares the keyspace of each simulated cluster.
//! - `traffic` selects the kinds of request, their rate and the Kubernetes version.
//! - An `api_server` has a `client` and a `cache` for each resource, which `operations` uses.
//! - `load` runs one step at a fixed size, and `search` chooses the size of the next.
//! - `report` summarizes the steps, and `members` the watch events of each member.

mod api_server;
mod cache;
mod client;
mod cluster;
mod load;
mod members;
mod mix;
mod objects;
mod operations;
mod report;
mod search;
mod traffic;

use super::args::{ServerArgs, percentage};
use super::plan::bounded;
use super::quota::QuotaGuard;
use super::stop::Stop;
use super::storage::{Meter, StorageArgs};
use super::target::{BenchServers, ask_password};
use super::thresholds::Thresholds;
use super::{check_interrupted, seconds, stop_on_signals};
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::{OutputArgs, progress};
use crate::runtime::task::spawn_blocking;
use crate::units::duration;
use anyhow::{Context, Result, bail};
use clap::Args;
use cluster::Clusters;
use members::MemberReport;
use mix::{Resource, Size};
use report::{KubernetesReport, ServerReport, StepReport};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::LocalSet;
use traffic::TrafficArgs;

/// The generator keeps an 8-byte revision for each object. With this many nodes and the most pods
/// per node, that takes 2 GB.
const NODES_MAX: u64 = 1_000_000;
const PODS_PER_NODE_MAX: u64 = 250;
const API_SERVERS_MAX: u64 = 16;
const TENANTS_MAX: u64 = 10_000;
const WATCHES_MAX: u64 = 1000;

/// Flags of `bench kubernetes`.
#[derive(Debug, Args)]
pub struct KubernetesArgs {
    /// Number of nodes; with --max-p99, the size of the first step
    #[arg(long, value_name = "N")]
    nodes: u64,
    /// Number of pods per node
    #[arg(long, value_name = "N", default_value_t = mix::PODS_PER_NODE)]
    pods_per_node: u64,
    /// Number of API servers, which each receive all watch events
    ///
    /// Each has a client for each resource, which sends its requests to the endpoints in turn. With
    /// as many API servers as endpoints, every endpoint has one watcher of each resource.
    #[arg(long, value_name = "N", default_value_t = 1)]
    api_servers: u64,
    /// Number of watch streams per API server, of which three receive events
    #[arg(long, value_name = "N", default_value_t = Resource::WATCHED.len() as u64)]
    watches: u64,
    /// Run this many clusters of --nodes each
    ///
    /// With an operator's certificate, the clusters use the instances bench-00001 and so on, which
    /// are created if necessary. A server without tenants needs one endpoint for each cluster, and
    /// each endpoint must be a separate etcd. The latencies and totals cover all clusters.
    #[arg(long, value_name = "N")]
    tenants: Option<u64>,
    /// Duration of the run, or of each step of a search
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse)]
    duration: Duration,
    /// Compact the history this often (0 for a server with other keys)
    ///
    /// Each compaction keeps the history of one interval, and the interval restarts with each step.
    /// kube-apiserver compacts every 5 minutes.
    #[arg(long, value_name = "DURATION", default_value = "20s", value_parser = duration::parse)]
    compact_interval: Duration,
    /// TTL of events in seconds, or a duration such as 10m
    #[arg(long, value_name = "SECONDS", default_value = "1h", value_parser = seconds)]
    event_ttl: i64,
    /// Search for the largest number of nodes that holds this p99
    ///
    /// A step holds if every request and watch event arrives without an error and the 99th
    /// percentile of each kind is within this limit. Lists may take five times as long, and whole
    /// lists have no limit. The cluster grows by half until a step misses, and then the search
    /// bisects. Objects are written once and stay on the server during smaller steps. The exit code
    /// is 1 if the first server holds no size.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    #[arg(conflicts_with_all = ["fail_below_rate", "fail_above_p99"])]
    max_p99: Option<Duration>,
    /// End the search when its bounds are this close
    #[arg(
        long,
        value_name = "PERCENT",
        default_value_t = 10,
        requires = "max_p99"
    )]
    precision: u64,
    /// Largest number of nodes that the search tries
    #[arg(long, value_name = "N", default_value_t = NODES_MAX, requires = "max_p99")]
    max_nodes: u64,
    /// Prefix of all keys, to which kubernetes/ is added
    #[arg(long, value_name = "TEXT", default_value = "bench/")]
    prefix: String,
    /// Use the objects of an earlier run instead of writing them again
    ///
    /// Writing starts at the first object that is missing, such as a pod that was replaced.
    #[arg(long)]
    reuse: bool,
    /// Delete the keys that this run wrote, and the instances that it created, afterwards
    #[arg(long)]
    cleanup: bool,
    /// Fail if more than this percentage of operations fails
    ///
    /// Operations count as failed if they are unfinished five seconds after the end, or after
    /// --command-timeout if that is longer. With --clients, one such operation fails the run, unless
    /// the limit is 100.
    #[arg(long, value_name = "PERCENT", default_value_t = 1.0, value_parser = percentage, conflicts_with = "max_p99")]
    max_error_rate: f64,
    #[command(flatten)]
    thresholds: Thresholds,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    traffic: TrafficArgs,
    #[command(flatten)]
    servers: KubernetesServerArgs,
    #[command(flatten)]
    storage: StorageArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// Which servers to measure.
#[derive(Debug, Args)]
#[command(next_help_heading = "Servers")]
struct KubernetesServerArgs {
    /// Server name in the report [default: its address]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Also measure this server, afterwards; may be repeated
    #[arg(long, value_name = "ENDPOINT[+ENDPOINT...][,NAME]")]
    compare: Vec<String>,
    /// Report writes, memory and CPU time of a local server process
    ///
    /// NAME is the server's name. May be repeated; processes with the same name are summed.
    #[arg(long, value_name = "NAME=PID")]
    pid: Vec<String>,
    /// Report resource use of another local process
    ///
    /// For example, a database behind the servers. May be repeated.
    #[arg(long, value_name = "NAME=PID")]
    watch_pid: Vec<String>,
}

/// The end of `--help`.
pub(super) const AFTER_HELP: &str = "\
Examples:
  kvtool bench kubernetes --nodes 100 --compact-interval 0 --cleanup
  kvtool bench kubernetes --nodes 5000 --name a --pid a=4242 --data-dir a=data
  kvtool bench kubernetes --nodes 5000 --max-p99 100ms --compare b:2379,etcd
  kvtool bench kubernetes --nodes 6 --tenants 100 --cleanup
  kvtool bench kubernetes --nodes 100 --only pod-update --clients 64
  kvtool bench kubernetes --nodes 5000 --only pod-update --whole-lists 3 --reuse

Fields of -o json and yaml:
  machine, interrupted, kubernetes_version, pods_per_node, api_servers, watches, duration_seconds,
  max_p99_us, servers (server, largest_held, smallest_missed, steps)

Fields of a step:
  clusters, nodes, stored_nodes, live_bytes, seconds, requests_per_second, held, unfinished,
  compactions, progress_requests, kinds, members (endpoint, role, watch; empty with --tenants),
  errors, process, cpu_ms_per_request, others, storage (as in bench all)";

/// Returns the end of the full help, which also describes the load.
pub(super) fn after_long_help() -> String {
    format!("{}\n\n{AFTER_HELP}", mix::help())
}

/// Measures each server in turn.
pub async fn run(args: KubernetesArgs, guard: &QuotaGuard) -> Result<()> {
    let mut servers = args.check()?;
    // The meters are created again later. This call only validates `--data-dir`, so that a wrong
    // flag is reported before the password prompt and before the quota guard connects.
    args.storage.meters(&servers)?;
    ask_password(&mut servers.all)?;
    let stop = stop_on_signals()?;

    let size_to_write = Size {
        nodes: if args.reuse { 0 } else { args.nodes },
        pods_per_node: args.pods_per_node,
        clusters: 1,
    };
    guard
        .protect(&servers.all, size_to_write.live_bytes(), &stop)
        .await?;

    // The generator and its connections share one thread, which leaves the most CPU time to a
    // local server.
    let generator = spawn_blocking(move || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().build()?;
        LocalSet::new().block_on(&runtime, measure_all(&args, &servers, &stop))
    });
    generator.await?
}

/// Measures the servers one after another, and prints the report. If one fails, the others are
/// still measured, and the first error is returned at the end.
async fn measure_all(
    args: &KubernetesArgs,
    servers: &BenchServers,
    stop: &Arc<Stop>,
) -> Result<()> {
    let meters = args.storage.meters(servers)?;
    // Connect to every server first, so that a wrong address fails before any measurement.
    for meter in &meters {
        meter.connect().await?;
    }

    let mut report = KubernetesReport::new(args);
    let mut outcome = Ok(());
    let mut thresholds = args.thresholds;
    for meter in &meters {
        if stop.is_set() {
            break;
        }
        let mut server = ServerReport {
            server: meter.side.name.clone(),
            search: Default::default(),
            steps: Vec::new(),
        };
        let mut clusters = Clusters::default();
        let measuring = async {
            clusters.create(args, &meter.side.client, stop).await?;
            clusters.claim(args).await?;
            measure(args, &thresholds, meter, &clusters, &mut server, stop).await
        };
        outcome = outcome.and(measuring.await);
        // As in the other workloads, the thresholds apply only to the first server.
        thresholds = Thresholds::default();

        if args.cleanup {
            let deleted = async { clusters.delete(&meter.connect().await?).await }.await;
            outcome = outcome.and(deleted.context("cannot delete the benchmark's keys"));
        }
        if !server.steps.is_empty() {
            report.servers.push(server);
        }
    }

    report.interrupted = stop.is_set();
    if !report.servers.is_empty() {
        args.output.print(&report, KubernetesReport::text)?;
    }
    outcome?;
    check_interrupted(stop)?;
    report.check_search()
}

/// Runs one step or a search on one server.
async fn measure(
    args: &KubernetesArgs,
    thresholds: &Thresholds,
    meter: &Meter<'_>,
    clusters: &Clusters,
    report: &mut ServerReport,
    stop: &Arc<Stop>,
) -> Result<()> {
    let mut next_nodes = Some(args.nodes);
    while let Some(nodes) = next_nodes.take() {
        let size = Size {
            nodes,
            pods_per_node: args.pods_per_node,
            clusters: args.tenants.unwrap_or(1),
        };
        if nodes > clusters.nodes() {
            clusters.grow(size, args.reuse, stop).await?;
        }
        check_interrupted(stop)?;

        let connected = load::connect_all(args, clusters).await?;
        let before = meter.settle_and_read(stop).await?;
        check_interrupted(stop)?;

        let outcome = load::run(args, connected, size, stop).await;
        let is_complete = !stop.is_set();
        let after = meter.settle_and_read(stop).await?;

        let stored_nodes = clusters.nodes();
        let mut step = StepReport::new(
            &report.server,
            size,
            stored_nodes,
            &outcome,
            &before,
            &after,
        );
        if args.tenants.is_none() {
            let dialer = &clusters.0[0].dialer;
            step.members = MemberReport::all(dialer, &outcome.record, outcome.seconds).await;
        }

        // A step that a signal has cut short is reported, but not checked.
        let mut checked = Ok(());
        if is_complete {
            match args.max_p99 {
                None => checked = step.check(args, thresholds),
                Some(limit) => {
                    let held = step.holds(limit);
                    let verdict = if held { "held" } else { "missed" };
                    progress::note(format!(
                        "{} {verdict} the limit with {nodes} nodes",
                        report.server
                    ));
                    step.held = Some(held);
                    let max = args.max_nodes.min(NODES_MAX / size.clusters);
                    next_nodes = report.search.next(nodes, held, args.precision, max);
                }
            }
        }

        report.steps.push(step);
        if let Some(error) = outcome.list_error {
            bail!("cannot list all pods on {}: {error}", report.server);
        }
        checked?;
    }
    Ok(())
}

impl KubernetesArgs {
    fn prefix(&self) -> String {
        format!("{}kubernetes/", self.prefix)
    }

    /// Validates the flags and returns the servers.
    fn check(&self) -> Result<BenchServers, UsageError> {
        self.traffic.check()?;
        bounded("--max-nodes", self.max_nodes, NODES_MAX)?;
        bounded("--nodes", self.nodes, self.max_nodes)?;
        bounded("--pods-per-node", self.pods_per_node, PODS_PER_NODE_MAX)?;
        bounded("--api-servers", self.api_servers, API_SERVERS_MAX)?;
        bounded("--tenants", self.tenants.unwrap_or(1), TENANTS_MAX)?;
        let all_nodes = self.nodes * self.tenants.unwrap_or(1);
        bounded("--nodes times --tenants", all_nodes, NODES_MAX)?;
        if !(Resource::WATCHED.len() as u64..=WATCHES_MAX).contains(&self.watches) {
            return Err(UsageError::new(format!(
                "--watches must be from 3 to {WATCHES_MAX}"
            )));
        }
        if self.tenants.is_some() && self.client.tenant.is_some() {
            return Err(UsageError::new("give either --tenant or --tenants"));
        }
        bounded("--precision", self.precision, 100)?;

        for (flag, is_zero) in [
            ("--duration", self.duration.is_zero()),
            ("--event-ttl", self.event_ttl == 0),
            ("--max-p99", self.max_p99 == Some(Duration::ZERO)),
        ] {
            if is_zero {
                return Err(UsageError::new(format!("{flag} must be more than 0")));
            }
        }

        let flags = &self.servers;
        let server_args = ServerArgs {
            watch_pid: flags.watch_pid.clone(),
            ..ServerArgs::single_round(&flags.name, &flags.compare, &flags.pid)
        };
        let servers = BenchServers::new(&server_args, &self.client)?;
        if let Some(baseline) = servers.all.iter().find(|server| server.target.is_some()) {
            return Err(UsageError::new(format!(
                "{} is a built-in baseline: bench kubernetes needs the address of a server",
                baseline.name
            )));
        }
        Ok(servers)
    }
}
