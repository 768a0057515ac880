//! The flags shared by all workloads, before validation.

use super::thresholds::Thresholds;
use crate::client::endpoint::ClientArgs;
use crate::output::OutputArgs;
use crate::server::settings::FdbArgs;
use crate::units::{duration, size};
use clap::{Args, ValueEnum};
use std::path::PathBuf;
use std::time::Duration;

/// The intensity and duration of the load.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Load")]
pub struct LoadArgs {
    /// Number of clients, each with one request in flight
    #[arg(long, value_name = "N", default_value_t = 64)]
    pub clients: u64,
    /// Number of connections shared by the clients
    ///
    /// Defaults to one per ten clients, up to 100.
    #[arg(long, value_name = "N")]
    pub conns: Option<usize>,
    /// Load generator threads [default: number of CPUs]
    #[arg(long, value_name = "N")]
    pub threads: Option<usize>,
    /// Target requests per second across all clients
    ///
    /// Latency is measured from the time a request was scheduled. By default, the rate is
    /// unlimited.
    #[arg(long, value_name = "PER_SECOND")]
    pub rate: Option<f64>,
    /// Stop after this many requests
    #[arg(long, value_name = "N", conflicts_with = "duration")]
    pub total: Option<u64>,
    /// Stop after this duration
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    pub duration: Duration,
    /// Time under load before measuring starts
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    pub warmup: Duration,
}

/// The keys and values of the workload.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Data")]
pub struct DataArgs {
    /// Prefix of all keys
    ///
    /// A run that could overwrite keys other than those of earlier benchmarks is refused.
    #[arg(long, value_name = "TEXT", default_value = "bench/")]
    pub prefix: String,
    /// Key size in bytes, including the prefix
    #[arg(long, value_name = "BYTES", default_value_t = 32, value_parser = size::parse::<usize>)]
    pub key_size: usize,
    /// Value size in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 256, value_parser = size::parse::<usize>)]
    pub value_size: usize,
    /// Use real Kubernetes pods as values, instead of random bytes
    ///
    /// They are 150 pods of 18 workloads as an API server has stored them, with 15 kB on average.
    #[arg(long, conflicts_with = "value_size")]
    pub pods: bool,
    /// Number of distinct keys
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub key_space: u64,
    /// Use keys in order instead of at random
    #[arg(long)]
    pub sequential: bool,
    /// Random seed for keys and values
    ///
    /// The same seed produces the same requests.
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    pub seed: u64,
    /// Write every key once before measuring
    #[arg(long)]
    pub prefill: bool,
}

/// A built-in baseline to measure instead of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Target {
    /// A temporary server that responds at once and stores nothing: the upper bound for any gRPC
    /// server on this machine
    Noop,
    /// A minimal durable server: a hash table and a group-committed write-ahead log in the
    /// temporary directory
    Bare,
    /// FoundationDB without a server (put and txn-put only): one versionstamped transaction per
    /// put, with the same read and records as a server
    FdbPerPut,
    /// Like fdb-per-put, but each transaction is first in its commit batch, so the commit version
    /// can serve as its revision
    FdbFirstInBatch,
    /// The data plane of the shard nodes or gateways at --endpoints (put and get only)
    Shard,
    /// Like shard, but each put has a request ID, so that it could be retried safely
    ShardNumbered,
}

/// Which servers to measure.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Servers")]
pub struct ServerArgs {
    /// Measure a built-in baseline instead of --endpoints
    #[arg(long, value_enum, value_name = "TARGET", hide_possible_values = true)]
    pub target: Option<Target>,
    /// Server name in the report [default: its address]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Also measure this server and print ratios
    ///
    /// Takes an address with an optional name, or a --target value. The servers are measured in
    /// alternation. Addresses joined by + share the clients, as with --endpoints. May be repeated.
    #[arg(long, value_name = "ENDPOINT[+ENDPOINT...][,NAME]")]
    pub compare: Vec<String>,
    /// Number of runs per server
    ///
    /// After the first round, --seed determines the order of the servers. With 6 or more rounds,
    /// the throughput ratio includes a 95 % confidence interval.
    #[arg(long, value_name = "N", default_value_t = 3, requires = "compare")]
    pub rounds: usize,
    /// Idle time before each run [default: none]
    ///
    /// Keeps background work left by one run from slowing the next.
    #[arg(long, value_name = "DURATION", default_value = "0s", hide_default_value = true, value_parser = duration::parse, requires = "compare")]
    pub rest: Duration,
    /// Fail if a throughput ratio is below this value
    ///
    /// Each ratio is the first server's throughput divided by another's.
    #[arg(long, value_name = "RATIO", requires = "compare")]
    pub fail_below: Option<f64>,
    #[command(flatten)]
    pub(super) thresholds: Thresholds,
    /// Fail if more than this percentage of requests fails
    ///
    /// The limit applies to each run. A run in which no request succeeds always fails. Unless the
    /// limit is 100, so does one in which the server stops responding. A response may arrive up to
    /// five seconds after the end, or up to --command-timeout if that is longer.
    #[arg(long, value_name = "PERCENT", default_value_t = 1.0, value_parser = percentage)]
    pub max_error_rate: f64,
    /// Delete the keys that the benchmark wrote
    ///
    /// Other keys under --prefix are kept, including those of earlier benchmarks that this one did
    /// not write again. The deleted keys stay in the history until the next compaction.
    #[arg(long)]
    pub cleanup: bool,
    /// Report memory and CPU time of a local server process
    ///
    /// NAME is the server's name. May be repeated; processes with the same name are summed.
    #[arg(long, value_name = "NAME=PID")]
    pub pid: Vec<String>,
    /// Report resource use of another local process
    ///
    /// For example, a database behind the servers. May be repeated.
    #[arg(long, value_name = "NAME=PID")]
    pub watch_pid: Vec<String>,
    #[command(flatten)]
    pub fdb: FdbArgs,
}

impl ServerArgs {
    /// Returns the flags of a command that measures each server once and has no baselines.
    pub fn single_round(name: &Option<String>, compare: &[String], pid: &[String]) -> Self {
        Self {
            target: None,
            name: name.clone(),
            compare: compare.to_vec(),
            rounds: 1,
            rest: Duration::ZERO,
            fail_below: None,
            thresholds: Thresholds::default(),
            max_error_rate: 0.0,
            cleanup: false,
            pid: pid.to_vec(),
            watch_pid: Vec::new(),
            fdb: FdbArgs::default(),
        }
    }
}

/// Parses a percentage, with or without the percent sign.
pub fn percentage(text: &str) -> Result<f64, &'static str> {
    let number = text.trim_end_matches('%').trim().parse::<f64>().ok();
    number
        .filter(|number| (0.0..=100.0).contains(number))
        .ok_or("expected a percentage from 0 to 100")
}

/// All flags shared by the workloads.
#[derive(Debug, Clone, Args)]
pub struct CommonArgs {
    /// Also plot rates and latency percentiles in this HTML file
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    #[command(flatten)]
    pub output: OutputArgs,
    #[command(flatten)]
    pub load: LoadArgs,
    #[command(flatten)]
    pub data: DataArgs,
    #[command(flatten)]
    pub sides: ServerArgs,
    #[command(flatten)]
    pub client: ClientArgs,
}
