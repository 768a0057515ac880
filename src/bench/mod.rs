//! `kvtool bench`: measures a server's performance, alone or against others.
//!
//! # Layout
//! - `args` holds the raw flags, which are validated into a `plan` and the servers in `target`.
//! - `runner` prepares a server and starts one `worker` per generator thread. Each worker drives
//!   `workload` clients or `watch` streams, limited by `pacing` and an optional `schedule`.
//! - `timeouts` limits the wait for responses, and `thresholds` fails a server that is too slow.
//! - Workers fill a `record`, which `report` and `compare` summarize using `stats`.
//!   `plots` draws the reports on an HTML page.
//! - `h2_client` is the generator's connection, and `unary` its fast path for unary calls.
//! - `suite` runs the standard benchmarks, and `memory` measures memory use per object.
//! - `kubernetes` simulates a cluster's API servers. Like the large rows of `suite`, it compacts
//!   with `compactor` and reads written bytes and disk use with `storage`.
//! - `noop` is the no-op server, which with a `log` becomes the bare server. `fdb_baseline` writes
//!   to FoundationDB directly.
//! - `keys` makes random values, and `samples` has real Kubernetes objects.
//! - `area` tells the keys of benchmarks from others. A `claim` reserves one for a run, and deletes
//!   the run's keys afterwards. `prefill` writes the keys before a run.
//! - `quota` keeps a run from filling a store that has other data.
//! - `shard` sends the `put` and `get` workloads to the sharded service.
//! - `process` reads the memory and CPU time of a process.

mod area;
mod args;
mod claim;
mod compactor;
mod compare;
#[cfg_attr(not(feature = "foundationdb"), path = "fdb_baseline_disabled.rs")]
mod fdb_baseline;
mod h2_client;
mod keys;
mod kubernetes;
mod log;
mod machine;
mod memory;
mod noop;
mod pacing;
mod plan;
mod plots;
mod prefill;
mod process;
mod quota;
mod record;
mod report;
mod runner;
pub(crate) mod samples;
mod schedule;
mod shard;
mod stats;
mod stop;
mod storage;
mod suite;
mod target;
mod thresholds;
mod timeouts;
mod unary;
mod watch;
mod worker;
mod workload;

use crate::error::{Interrupted, UsageError};
use crate::store::fdb;
use crate::units::duration;
use anyhow::{Result, bail};
use args::CommonArgs;
use clap::{Args, Subcommand};
use plan::{Plan, Workload};
use plots::Plots;
use quota::QuotaGuard;
use report::Report;
use runner::Prepared;
use std::sync::Arc;
use stop::{Stop, stop_on_signals};
use target::BenchServers;

/// Benchmark a server, alone or against others
///
/// Measures throughput, latency and watch delay. Latency is measured in the client, from the time a
/// request was scheduled until its response. Ctrl-C and SIGTERM stop a run and print the results so
/// far.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool bench put --clients 1000 --duration 30s
  kvtool bench get --prefill --endpoints http://10.0.0.1:2379 -o json
  kvtool bench put --value-size 4KiB --cleanup
  kvtool bench put --fail-below-rate 2000 --fail-above-p99 50ms
  kvtool bench kubernetes --nodes 5000
  kvtool bench put --name kvtool --compare 127.0.0.1:12379,etcd --html put.html
  kvtool bench txn-put --name kvtool --compare 127.0.0.1:12379,etcd
  kvtool bench put --endpoints a:2379,b:2379 --name kvtool --compare c:2379+d:2379,etcd --rounds 20

Fields of -o json and yaml, for one server:
  server, workload, settings, interrupted, seconds, operations, operations_per_second,
  error_count, unfinished, unsent, latency (mean_us, stddev_us, min_us, p50_us, p90_us, p95_us,
  p99_us, p999_us, max_us), kinds, histogram, percentiles, series, errors, process, others (name and the
  same as in process)
With --compare:
  sides (server, operations_per_second, p50_us and p99_us, each with median, min and max;
  error_count, resident_bytes, cpu_ms_per_operation, others with name and
  cpu_ms_per_operation), ratios (server, against, throughput, throughput_by_round with median,
  low and high, p50, p99), runs (one record per run, as above)")]
pub struct BenchArgs {
    /// Allow a load that fills a store with other data
    ///
    /// Without this flag, a load is refused or stopped, with exit code 4, if it would take a store
    /// with other keys above 80% of its quota. A full store rejects all puts.
    #[arg(long, global = true)]
    ignore_quota: bool,
    #[command(subcommand)]
    choice: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    #[command(flatten)]
    Workload(WorkloadArgs),
    /// Run the standard suite and check its performance goals
    ///
    /// The large rows run only if --only names them. They write gigabytes, so start etcd with
    /// --quota-backend-bytes=17179869184. large-steady compacts the server, which therefore must
    /// have no other keys.
    #[command(after_help = "\
Examples:
  kvtool bench all --name kvtool --compare 127.0.0.1:12379,etcd --compare noop
  kvtool bench all --only put-64,get-64 --compare noop --duration 10s --rounds 5
  kvtool bench all --name kvtool --pid kvtool=4242 --compare noop -o json
  kvtool bench all --only large --name kvtool --pid kvtool=4242 --data-dir kvtool=data

Fields of -o json and yaml:
  machine (processors, model, kernel), interrupted, rows (row, title, metric, sides and
  ratios as in a comparison, goals with against, goal, ratio and met, keys, storage)

Fields of storage, for each server of a large row:
  server, value_bytes, written_bytes, written_per_value_byte, watched_written_bytes,
  watched_written_per_value_byte, disk_bytes, disk_growth_per_value_byte, anonymous_bytes,
  is_settled")]
    All(Box<suite::AllArgs>),
    /// Simulate the API servers of a Kubernetes cluster
    ///
    /// Writes the objects of a cluster, sends its requests at a fixed rate, and reports the latency
    /// of each kind, the bytes written and the disk used. Watch latency is the time from a scheduled
    /// write until its event arrives. With --max-p99, it searches for the largest cluster that the
    /// server can hold.
    ///
    /// The benchmark compacts the server, so it refuses one with other keys unless
    /// --compact-interval is 0. Start etcd with --quota-backend-bytes=17179869184.
    #[command(after_help = kubernetes::AFTER_HELP, after_long_help = kubernetes::after_long_help())]
    Kubernetes(Box<kubernetes::KubernetesArgs>),
    /// Measure memory per key, watcher, connection and lease
    ///
    /// Creates many objects of each kind, waits until the server's memory use is steady, and
    /// divides the growth by their number. Nothing is removed until all kinds are measured. Use a
    /// freshly started server.
    #[command(after_help = "\
Examples:
  kvtool bench memory --name kvtool --pid kvtool=4242
  kvtool bench memory --name kvtool --pid kvtool=4242 \\
      --compare 127.0.0.1:12379,etcd --pid etcd=4243
  kvtool bench memory --keys 1000000 --watchers 0 --streams 0 --leases 0 --name a --pid a=4242

Fields of -o json and yaml:
  machine (processors, model, kernel), interrupted, key_bytes, value_bytes, servers (server,
  idle_bytes, full_bytes, left_bytes, is_steady, costs with thing, title, count, grown_bytes,
  bytes_each and is_steady)")]
    Memory(Box<memory::MemoryArgs>),
    /// Run the no-op server (started by the benchmark itself)
    #[command(hide = true)]
    NoopServer(noop::NoopArgs),
}

#[derive(Debug, Subcommand)]
enum WorkloadArgs {
    /// Measure puts
    #[command(after_help = "\
Examples:
  kvtool bench put
  kvtool bench put --clients 1 --total 10000 --sequential
  kvtool bench put --rate 5000 --duration 1m --value-size 1024")]
    Put {
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure compare-and-put transactions, as in Kubernetes
    ///
    /// Each transaction puts a key if its mod revision is unchanged. Every client updates its own
    /// keys and creates those that do not exist yet.
    #[command(after_help = "\
Examples:
  kvtool bench txn-put --prefill --clients 1000
  kvtool bench txn-put --create-percent 20 --duration 30s")]
    TxnPut {
        /// Percentage of requests that create a new key
        #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
        create_percent: u8,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure single-key reads
    #[command(after_help = "\
Examples:
  kvtool bench get --prefill
  kvtool bench get --serializable --clients 1000 --duration 30s")]
    Get {
        /// Use serializable instead of linearizable reads
        #[arg(long)]
        serializable: bool,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure listing the whole key space in one request
    #[command(after_help = "\
Examples:
  kvtool bench range --prefill --key-space 10000 --clients 1 --total 100
  kvtool bench range --keys-only --clients 4
  kvtool bench range --stream --clients 4")]
    Range {
        /// Use serializable instead of linearizable reads
        #[arg(long)]
        serializable: bool,
        /// Omit values
        #[arg(long, conflicts_with = "count_only")]
        keys_only: bool,
        /// Request only the number of keys
        #[arg(long)]
        count_only: bool,
        /// Use RangeStream (etcd 3.7 and later)
        #[arg(long)]
        stream: bool,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure paged reads of a large key space
    ///
    /// Each response also carries the count of all remaining keys.
    #[command(after_help = "\
Examples:
  kvtool bench page --prefill --key-space 1000000 --limit 500 --clients 1
  kvtool bench page --walk --key-space 100000 --clients 4")]
    Page {
        /// Keys per page
        #[arg(long, value_name = "N", default_value_t = 500)]
        limit: u64,
        /// Page through all keys instead of rereading the first page
        ///
        /// Later pages are read at the revision of the first.
        #[arg(long)]
        walk: bool,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure the delay from a put to its watch events
    ///
    /// One client puts. Without --rate, it waits until every watcher has received a put before
    /// sending the next. One operation is a put that all its watchers have received.
    #[command(after_help = "\
Examples:
  kvtool bench watch --watchers 1000 --streams 10
  kvtool bench watch --watchers 10000 --streams 100 --total 100
  kvtool bench watch --distinct --watchers 10000 --rate 1000
  kvtool bench watch --apart --watchers 1 --streams 1 --endpoints 10.0.0.1:2379,10.0.0.2:2379")]
    Watch {
        /// Total number of watchers
        #[arg(long, value_name = "N", default_value_t = 100)]
        watchers: u64,
        /// Number of streams shared by the watchers
        #[arg(long, value_name = "N", default_value_t = 10)]
        streams: u64,
        /// Watch one key per watcher instead of the whole prefix
        #[arg(long)]
        distinct: bool,
        /// Request the previous value with each event
        #[arg(long)]
        prev_kv: bool,
        /// Write to the first endpoint and watch on the others
        ///
        /// Measures how long an event takes to travel between servers.
        #[arg(long)]
        apart: bool,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure watches that start at a past revision
    ///
    /// Each request watches all keys of the server from a past revision, until it reaches the
    /// revision that was current when it began.
    #[command(after_help = "\
Examples:
  kvtool bench put --total 20000
  kvtool bench catch-up --clients 1
  kvtool bench catch-up --revisions 1000 --clients 100 --duration 30s")]
    CatchUp {
        /// Number of revisions to replay
        #[arg(long, value_name = "N", default_value_t = 10_000)]
        revisions: u64,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure a mix of single-key reads and writes
    #[command(after_help = "\
Examples:
  kvtool bench mixed --prefill
  kvtool bench mixed --reads-per-write 9 --clients 1000")]
    Mixed {
        /// Average number of reads per write
        #[arg(long, value_name = "RATIO", default_value_t = 4.0)]
        reads_per_write: f64,
        /// Use serializable instead of linearizable reads
        #[arg(long)]
        serializable: bool,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
    /// Measure lease grant, keep-alive and revoke
    #[command(after_help = "\
Examples:
  kvtool bench lease --clients 100
  kvtool bench lease --ttl 600 --total 30000")]
    Lease {
        /// Lease TTL in seconds, or a duration such as 10m
        #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = seconds)]
        ttl: i64,
        #[command(flatten)]
        common: Box<CommonArgs>,
    },
}

/// Runs the `bench` subcommand.
///
/// # Errors
///
/// Fails on invalid flags, an unreachable server, a failed run, a missed limit such as
/// `--fail-below` or `--max-error-rate`, or an interrupt.
pub async fn run(args: BenchArgs) -> Result<()> {
    let guard = QuotaGuard::new(args.ignore_quota);
    let outcome = run_guarded(args.choice, &guard).await;
    // The guard ends a run through the same flag as a signal. Its error comes first, so that the
    // user sees the real cause instead of an interruption.
    guard.outcome().and(outcome)
}

async fn run_guarded(choice: BenchCommand, guard: &QuotaGuard) -> Result<()> {
    let (workload, common) = match choice {
        BenchCommand::Workload(args) => args.split(),
        BenchCommand::All(args) => return suite::run(&args, guard).await,
        BenchCommand::Kubernetes(args) => return kubernetes::run(*args, guard).await,
        BenchCommand::Memory(args) => return memory::run(&args, guard).await,
        BenchCommand::NoopServer(args) => return noop::serve(args).await,
    };

    let plan = Arc::new(Plan::new(workload, &common.load, &common.data)?);
    let mut servers = BenchServers::new(&common.sides, &common.client)?;
    servers.check(&plan.workload)?;
    let has_several_endpoints = common.client.endpoints.len() > 1;
    if matches!(plan.workload, Workload::Watch { apart: true, .. }) && !has_several_endpoints {
        return Err(UsageError::new(
            "--apart needs at least two --endpoints: it writes to the first and watches on \
             the others",
        )
        .into());
    }

    target::ask_password(&mut servers.all)?;
    let stop = stop_on_signals()?;
    if let Some(bytes) = plan.least_written_bytes() {
        guard.protect(&servers.all, bytes, &stop).await?;
    }

    let measured = measure(&common, &plan, &servers, &stop).await;
    fdb::shut_down();
    measured?;
    check_interrupted(&stop)
}

/// Parses whole seconds from a number or a duration.
fn seconds(text: &str) -> Result<i64, String> {
    let time = duration::parse_with_default_unit(text, "s")?;
    Ok(i64::try_from(time.as_secs()).unwrap_or(i64::MAX))
}

fn check_interrupted(stop: &Stop) -> Result<()> {
    if stop.is_set() {
        return Err(Interrupted.into());
    }
    Ok(())
}

/// Measures a single server or compares several, and prints the results. The results of a run are
/// printed before the errors that do not invalidate them, such as a failed cleanup, are returned.
async fn measure(
    common: &CommonArgs,
    plan: &Arc<Plan>,
    servers: &BenchServers,
    stop: &Arc<Stop>,
) -> Result<()> {
    let mut plots = Plots::new(common.html.as_deref())?;
    if let [server] = servers.all.as_slice() {
        let prepared = Prepared::new(plan, servers, server, stop).await?;
        let measured = prepared.run(plan, &server.name, stop).await;
        let closed = prepared.close().await;
        let measured = measured?;
        let report = Report::new(&server.name, plan, &measured, stop.is_set());

        common.output.print(&report, Report::text)?;
        plots.add(plan.workload.name(), std::slice::from_ref(&report));
        plots.write()?;

        measured.usage_result?;
        closed?;
        report.check(servers.max_error_rate)?;
        return servers.thresholds.check_runs(&server.name, &[report]);
    }

    // Only the suite overwrites the keys before it measures.
    let overwrites = 0;
    let (comparison, outcome) = compare::run(plan, servers, overwrites, stop).await?;
    common
        .output
        .print(&comparison, compare::Comparison::text)?;

    plots.add(plan.workload.name(), &comparison.runs);
    plots.write()?;

    outcome?;
    comparison.check(servers)?;

    match servers.fail_below {
        Some(least) if !stop.is_set() => check_throughput(&comparison, least),
        _ => Ok(()),
    }
}

/// Fails if a throughput ratio is unknown or below `least`.
fn check_throughput(comparison: &compare::Comparison, least: f64) -> Result<()> {
    let Some(ratio) = comparison.below(least) else {
        return Ok(());
    };
    let reached = match ratio.throughput {
        Some(throughput) => format!("{throughput:.2}x"),
        None => "an unknown fraction".to_owned(),
    };
    bail!(
        "{} reached {reached} of {}'s throughput, which is below --fail-below",
        ratio.server,
        ratio.against
    )
}

impl WorkloadArgs {
    /// Splits the arguments into the workload and the shared flags.
    fn split(self) -> (Workload, Box<CommonArgs>) {
        match self {
            Self::Put { common } => (Workload::Put, common),
            Self::TxnPut {
                create_percent,
                common,
            } => (Workload::TxnPut { create_percent }, common),
            Self::Get {
                serializable,
                common,
            } => (Workload::Get { serializable }, common),
            Self::Range {
                serializable,
                keys_only,
                count_only,
                stream,
                common,
            } => {
                let range = Workload::Range {
                    serializable,
                    keys_only,
                    count_only,
                    stream,
                };
                (range, common)
            }
            Self::Page {
                limit,
                walk,
                common,
            } => (Workload::Page { limit, walk }, common),
            Self::Watch {
                watchers,
                streams,
                distinct,
                prev_kv,
                apart,
                common,
            } => {
                let watch = Workload::Watch {
                    watchers,
                    streams,
                    distinct,
                    prev_kv,
                    apart,
                };
                (watch, common)
            }
            Self::CatchUp { revisions, common } => (Workload::CatchUp { revisions }, common),
            Self::Mixed {
                reads_per_write,
                serializable,
                common,
            } => {
                let mixed = Workload::Mixed {
                    reads_per_write,
                    serializable,
                };
                (mixed, common)
            }
            Self::Lease { ttl, common } => (Workload::Lease { ttl_seconds: ttl }, common),
        }
    }
}
