//! `kvtool bench memory`: measures a server's memory use per object.
//!
//! It creates many objects of one kind, such as leases, waits until the server's resident memory is
//! stable, and attributes the growth to them. Then it goes on to the next kind. All objects are
//! kept until the end, so that no kind reuses memory that another has freed.
//!
//! - `fixture` creates and removes the objects on one server.
//! - `steady` reads the process's memory use once it has stabilized.
//! - `report` shows the servers side by side.

mod fixture;
mod report;
mod steady;

use super::args::{DataArgs, ServerArgs};
use super::keys::Keys;
use super::machine::Machine;
use super::plan::{CONNECTIONS_MAX, Data, WATCHERS_MAX, bounded};
use super::process::Usage;
use super::quota::QuotaGuard;
use super::stop::Stop;
use super::target::{BenchServer, BenchServers, ask_password};
use super::{check_interrupted, stop_on_signals};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::{Interrupted, UsageError};
use crate::output::OutputArgs;
use crate::units::{duration, size};
use anyhow::Result;
use clap::Args;
use fixture::Fixture;
use report::{Cost, MemoryReport, ServerReport};
use std::time::Duration;
use steady::MemoryReading;

const LEASES_MAX: u64 = 1_000_000;
const STREAMS_MAX: u64 = 100_000;

/// Flags of `bench memory`.
#[derive(Debug, Args)]
pub struct MemoryArgs {
    /// Number of keys to write and then list (0 to skip)
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    keys: u64,
    /// Number of watchers of each kind (0 to skip)
    ///
    /// Creates this many with one key each, and as many on a shared prefix.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    watchers: u64,
    /// Number of watch streams with one watcher each (0 to skip)
    #[arg(long, value_name = "N", default_value_t = 1000)]
    streams: u64,
    /// Number of connections (0 to skip)
    ///
    /// This process needs as many file descriptors.
    #[arg(long, value_name = "N", default_value_t = 500)]
    conns: usize,
    /// Number of leases of each kind (0 to skip)
    ///
    /// Creates this many without keys, and as many with one key.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    leases: u64,
    /// Value size in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 256, value_parser = size::parse::<usize>)]
    value_size: usize,
    /// Key size in bytes, including the prefix
    #[arg(long, value_name = "BYTES", default_value_t = 32, value_parser = size::parse::<usize>)]
    key_size: usize,
    /// Prefix of all keys
    #[arg(long, value_name = "TEXT", default_value = "bench/memory/")]
    prefix: String,
    /// Time that memory use must stay stable before it is read
    ///
    /// The wait is limited to ten times this duration.
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = duration::parse)]
    steady: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    servers: MemoryServerArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// Which servers to measure.
#[derive(Debug, Args)]
#[command(next_help_heading = "Servers")]
struct MemoryServerArgs {
    /// Server name in the report [default: its address]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Also measure this server; may be repeated
    #[arg(long, value_name = "ENDPOINT[,NAME]")]
    compare: Vec<String>,
    /// Local process whose memory is read, one per server
    #[arg(long, value_name = "NAME=PID")]
    pid: Vec<String>,
}

/// The validated parameters of a memory benchmark.
#[derive(Debug)]
pub struct Plan {
    keys: Option<Data>,
    /// Keys to attach to leases, one per lease.
    leased: Option<Data>,
    /// Keys that are watched but never written, one per watcher.
    watched: Option<Data>,
    /// One key, which is written before the first reading.
    warm_up: Keys,
    watchers: u64,
    streams: u64,
    connections: usize,
    leases: u64,
    steady: Duration,
    servers: Vec<ServerProcess>,
}

/// A server, and the local process whose memory is read.
#[derive(Debug)]
struct ServerProcess {
    server: BenchServer,
    pid: u32,
}

/// The kinds of object that are measured, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ObjectKind {
    Connection,
    Stream,
    OwnWatcher,
    PrefixWatcher,
    Lease,
    KeyWithLease,
    KeyWritten,
    KeyRead,
}

impl ObjectKind {
    const ALL: [Self; 8] = [
        Self::Connection,
        Self::Stream,
        Self::OwnWatcher,
        Self::PrefixWatcher,
        Self::Lease,
        Self::KeyWithLease,
        Self::KeyWritten,
        Self::KeyRead,
    ];

    /// Returns the machine-readable name.
    fn name(self) -> &'static str {
        match self {
            Self::Connection => "connection",
            Self::Stream => "stream",
            Self::OwnWatcher => "watcher-own-key",
            Self::PrefixWatcher => "watcher-prefix",
            Self::Lease => "lease",
            Self::KeyWithLease => "lease-with-key",
            Self::KeyWritten => "key-written",
            Self::KeyRead => "key-read",
        }
    }

    /// Returns the human-readable title.
    fn title(self) -> &'static str {
        match self {
            Self::Connection => "connection, asked once",
            Self::Stream => "watch stream with one watcher",
            Self::OwnWatcher => "watcher of a key of its own",
            Self::PrefixWatcher => "watcher of one prefix",
            Self::Lease => "lease without keys",
            Self::KeyWithLease => "lease with one key",
            Self::KeyWritten => "key, written once",
            Self::KeyRead => "the same key, listed after that",
        }
    }

    /// Returns how many objects of this kind the plan creates.
    fn count(self, plan: &Plan) -> u64 {
        match self {
            Self::Connection => plan.connections as u64,
            Self::Stream => plan.streams,
            Self::OwnWatcher | Self::PrefixWatcher => plan.watchers,
            Self::Lease | Self::KeyWithLease => plan.leases,
            Self::KeyWritten | Self::KeyRead => {
                plan.keys.as_ref().map_or(0, |data| data.keys.count())
            }
        }
    }
}

impl Plan {
    /// Validates the flags and checks that the processes exist.
    fn new(args: &MemoryArgs) -> Result<Self, UsageError> {
        let check_count = |flag, count, max| match count {
            0 => Ok(()),
            _ => bounded(flag, count, max),
        };
        check_count("--watchers", args.watchers, WATCHERS_MAX)?;
        check_count("--streams", args.streams, STREAMS_MAX)?;
        check_count("--conns", args.conns as u64, CONNECTIONS_MAX as u64)?;
        check_count("--leases", args.leases, LEASES_MAX)?;

        if args.steady.is_zero() {
            return Err(UsageError::new("--steady must be more than 0"));
        }

        let warm_up = format!("{}warm-up/", args.prefix);
        Ok(Self {
            keys: data(args, "keys/", args.keys)?,
            leased: data(args, "leased/", args.leases)?,
            watched: data(args, "watched/", args.watchers.max(args.streams))?,
            watchers: args.watchers,
            streams: args.streams,
            connections: args.conns,
            leases: args.leases,
            warm_up: Keys::new(&warm_up, warm_up.len() + 1, 1),
            steady: args.steady,
            servers: servers(args)?,
        })
    }
}

/// Generates the keys for one kind of object, or returns `None` if `count` is 0.
fn data(args: &MemoryArgs, sub_prefix: &str, count: u64) -> Result<Option<Data>, UsageError> {
    let data_args = DataArgs {
        prefix: format!("{}{sub_prefix}", args.prefix),
        key_size: args.key_size,
        value_size: args.value_size,
        pods: false,
        key_space: count.max(1),
        sequential: true,
        seed: 1,
        prefill: true,
    };
    let data = Data::new(&data_args)?;
    if count == 0 {
        return Ok(None);
    }
    Ok(Some(data))
}

/// Returns each server with the ID of its process. Fails unless it has exactly one.
fn servers(args: &MemoryArgs) -> Result<Vec<ServerProcess>, UsageError> {
    let flags = &args.servers;
    let sides = ServerArgs::single_round(&flags.name, &flags.compare, &flags.pid);
    let sides = BenchServers::new(&sides, &args.client)?.all.into_iter();
    let with_process = sides.map(|server| {
        let name = &server.name;
        if server.target.is_some() {
            return Err(UsageError::new(format!(
                "{name} is a built-in baseline: bench memory needs the address of a server"
            )));
        }
        let [pid] = server.pids[..] else {
            return Err(UsageError::new(format!(
                "memory is read from the server's process: give exactly one --pid {name}=PID"
            )));
        };
        Usage::of(pid)
            .map_err(|error| UsageError::new(format!("--pid {name}={pid}: {error:#}")))?;
        Ok(ServerProcess { server, pid })
    });
    with_process.collect()
}

/// Measures each server in sequence.
pub async fn run(args: &MemoryArgs, guard: &QuotaGuard) -> Result<()> {
    let mut plan = Plan::new(args)?;
    ask_password(plan.servers.iter_mut().map(|process| &mut process.server))?;

    let stop = stop_on_signals()?;
    let sides = plan.servers.iter().map(|process| &process.server);
    let bytes = args.keys.saturating_mul(args.value_size as u64);
    guard.protect(sides, bytes, &stop).await?;

    let mut servers = Vec::new();
    let mut outcome = Ok(());
    for ServerProcess { server, pid } in &plan.servers {
        let mut report = None;
        outcome = measure(&plan, server, *pid, &stop, &mut report).await;
        servers.extend(report);
        if outcome.is_err() || stop.is_set() {
            break;
        }
    }

    let report = MemoryReport {
        machine: Machine::current(),
        interrupted: stop.is_set(),
        key_bytes: args.key_size,
        value_bytes: args.value_size,
        servers,
    };
    // Print partial results even after a failure, because they are slow to obtain.
    if !report.servers.is_empty() {
        args.output.print(&report, MemoryReport::text)?;
    }
    outcome?;
    check_interrupted(&stop)
}

/// Measures one server. `report` keeps the partial results if this fails.
async fn measure(
    plan: &Plan,
    server: &BenchServer,
    pid: u32,
    stop: &Stop,
    report: &mut Option<ServerReport>,
) -> Result<()> {
    let dialer = Dialer::new(&server.client)?;
    let mut fixture = Fixture::connect(&dialer, plan).await?;
    let filled = measure_each_kind(plan, &mut fixture, &server.name, pid, stop, report).await;
    // Prefer the measurement error, since a cleanup error may only be its consequence.
    let cleared = fixture.clear().await;
    filled.and(cleared)?;

    if !stop.is_set()
        && let Some(report) = report
    {
        let after_cleanup = steady_memory(plan, pid, stop).await?;
        report.left_bytes = Some(after_cleanup.bytes);
        if !after_cleanup.is_steady {
            report.is_steady = false;
        }
    }
    Ok(())
}

/// Creates each kind of object and records the memory growth. `report` is set once the idle
/// server has been read. A stop after that is no error, and leaves the kinds measured so far.
async fn measure_each_kind(
    plan: &Plan,
    fixture: &mut Fixture<'_>,
    name: &str,
    pid: u32,
    stop: &Stop,
    report: &mut Option<ServerReport>,
) -> Result<()> {
    fixture.claim().await?;
    fixture.warm_up().await?;
    let mut before = steady_memory(plan, pid, stop).await?;
    let report = report.insert(ServerReport {
        server: name.to_owned(),
        idle_bytes: before.bytes,
        full_bytes: before.bytes,
        left_bytes: None,
        is_steady: before.is_steady,
        costs: Vec::new(),
    });

    for kind in ObjectKind::ALL {
        let count = kind.count(plan);
        if count == 0 {
            continue;
        }

        let create_and_read = async {
            fixture.make(kind).await?;
            steady_memory(plan, pid, stop).await
        };
        let reading = tokio::select! {
            reading = create_and_read => reading,
            () = stop.wait() => break,
        };
        let after = match reading {
            Ok(after) => after,
            // `steady_memory` also waits for the stop, and may be the first to notice it.
            Err(error) if error.is::<Interrupted>() => break,
            Err(error) => return Err(error),
        };

        report.costs.push(Cost::new(kind, count, before, after));
        report.full_bytes = after.bytes;
        before = after;
    }
    Ok(())
}

/// Waits until the memory use of `pid` is stable, and reads it. A stop fails with `Interrupted`.
async fn steady_memory(plan: &Plan, pid: u32, stop: &Stop) -> Result<MemoryReading> {
    tokio::select! {
        reading = steady::read_when_stable(pid, plan.steady) => reading,
        () = stop.wait() => Err(Interrupted.into()),
    }
}
