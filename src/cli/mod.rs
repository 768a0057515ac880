//! The command line: one clap tree, one file per verb.

pub mod commands;
pub mod duration;
mod etcd_compat;
pub mod exit;
mod limit;
pub mod output;
pub mod settings;

use crate::bench;
use crate::error::EXIT_INTERRUPTED;
use crate::server;
use crate::server::Signals;
use anyhow::{Context, Result};
use clap::{Arg, Command, CommandFactory, FromArgMatches, Parser, Subcommand};
use commands::compact;
use commands::completions;
use commands::dump;
use commands::force_new_cluster;
use commands::inspect;
use commands::instance;
use commands::member;
use commands::migrate;
use commands::shard;
use commands::snapshot;
use commands::status;
use exit::Interrupted;
use futures_util::future::OptionFuture;
use std::ffi::{OsStr, OsString};
use std::{fs, future::Future, path::Path, process::ExitCode, time::Duration};
use tokio::runtime::Runtime;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Of every program: with the system's, writes of many clients cost a quarter more of the
/// processor's time, see docs/BENCHMARKS-EARLIER.md.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How long a verb that was interrupted may still take to end by itself.
const INTERRUPTED_GRACE: Duration = Duration::from_secs(1);

/// An etcd v3 server and operator toolkit.
#[derive(Debug, Parser)]
#[command(name = "kvtool", version, propagate_version = true, after_help = exit::EXIT_CODES_HELP)]
pub struct Cli {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    Serve(Box<server::ServeArgs>),
    Status(status::StatusArgs),
    Dump(dump::DumpArgs),
    Compact(compact::CompactArgs),
    InspectKeyspace(Box<inspect::InspectArgs>),
    Instance(instance::InstanceArgs),
    Member(member::MemberArgs),
    MoveLeader(member::MoveLeaderArgs),
    ForceNewCluster(force_new_cluster::ForceArgs),
    Snapshot(snapshot::SnapshotArgs),
    Migrate(Box<migrate::MigrateArgs>),
    Shard(Box<shard::ShardArgs>),
    Bench(bench::BenchArgs),
    Completions(completions::CompletionsArgs),
}

/// Runs the command line and answers with its exit code. Under the name `etcd` it is etcd's.
pub fn main() -> ExitCode {
    let mut args = std::env::args_os();
    let program = args.next().unwrap_or_default();
    if Path::new(&program).file_name() == Some(OsStr::new(etcd_compat::NAME)) {
        return etcd_compat::main(args.map(|arg| arg.to_string_lossy().into_owned()));
    }
    exit::report(run(parse(std::env::args_os())))
}

fn parse(args: impl IntoIterator<Item = OsString>) -> Cli {
    let matches = without_empty_variables(Cli::command()).get_matches_from(args);
    Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
}

/// As with etcd, an empty variable is none.
fn without_empty_variables(command: Command) -> Command {
    let is_empty = |arg: &Arg| {
        let value = arg.get_env().and_then(std::env::var_os);
        value.is_some_and(|value| value.is_empty())
    };
    command
        .mut_args(|arg| match is_empty(&arg) {
            true => arg.env(None::<&'static str>),
            false => arg,
        })
        .mut_subcommands(without_empty_variables)
}

/// Runs one verb as a program of its own: `kvtool-compact ARGS` is `kvtool compact ARGS`.
///
/// The verb's own command goes first, so that help and usage errors carry the program's name.
pub fn main_for(program: &'static str) -> ExitCode {
    let verb = program.trim_start_matches("kvtool-");
    let args = || std::env::args_os().skip(1);
    if let Some(command) = without_empty_variables(Cli::command()).find_subcommand(verb) {
        let command = command.clone().name(program).bin_name(program);
        command
            .version(env!("CARGO_PKG_VERSION"))
            .get_matches_from(std::iter::once(program.into()).chain(args()));
    }
    let prefix: [OsString; 2] = ["kvtool".into(), verb.into()];
    exit::report(run(parse(prefix.into_iter().chain(args()))))
}

/// What every program runs on.
fn runtime() -> Result<Runtime> {
    // The allocator asks for huge pages, which took 19 of the 34 MiB of a server that has nothing to do,
    // and made no row faster beyond its spread, see docs/BENCHMARKS-EARLIER.md. A kernel that has none is as well.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    Runtime::new().context("cannot start the runtime")
}

fn run(Cli { verb }: Cli) -> Result<()> {
    let runtime = runtime()?;
    let is_server = matches!(verb, Verb::Serve(_));
    let outcome = runtime.block_on(async {
        match verb {
            Verb::Serve(args) => server::run(*args).await,
            Verb::Status(args) => interruptible(status::run(args)).await,
            Verb::Dump(args) => interruptible(dump::run(args)).await,
            Verb::Compact(args) => interruptible(compact::run(args)).await,
            Verb::InspectKeyspace(args) => interruptible(inspect::run(*args)).await,
            Verb::Instance(args) => interruptible(instance::run(args)).await,
            Verb::Member(args) => interruptible(member::run(args)).await,
            Verb::MoveLeader(args) => interruptible(member::move_leader(args)).await,
            Verb::ForceNewCluster(args) => force_new_cluster::run(&args),
            Verb::Snapshot(args) => snapshot::run(args).await,
            Verb::Migrate(args) => migrate::run(*args).await,
            Verb::Shard(args) => shard::run(*args).await,
            Verb::Bench(args) => bench::run(args).await,
            Verb::Completions(args) => completions::run(&args),
        }
    });
    if !is_server {
        // What was given up on a thread of its own, such as the look-up of a name, may take long to end.
        runtime.shutdown_background();
    }
    outcome
}

/// Ends a verb at once on Ctrl-C and SIGTERM, and when its terminal is lost. A verb with something to finish
/// first handles them itself.
async fn interruptible(verb: impl Future<Output = Result<()>>) -> Result<()> {
    tokio::select! {
        // The verb is first, for it may ask for a password: until it has one, a signal ends the process in the
        // system's way, and the shell makes its terminal show again what is typed.
        biased;
        result = verb => result,
        result = interrupted(INTERRUPTED_GRACE) => result,
    }
}

/// Fails with the next signal. What is left to do then may take as long as `grace`, until the process ends.
async fn interrupted<T>(grace: Duration) -> Result<T> {
    let mut hangup = hangup()?;
    let mut signals = Signals::listen()?;
    let signalled = tokio::spawn(async move {
        tokio::select! {
            () = signals.next() => {}
            Some(_) = OptionFuture::from(hangup.as_mut().map(Signal::recv)) => {}
        }
        // A verb may hold the thread that is to end it, such as one that writes to who does not read.
        tokio::spawn(async move {
            tokio::time::sleep(grace).await;
            std::process::exit(i32::from(EXIT_INTERRUPTED));
        });
    });
    signalled.await.context("cannot wait for signals")?;
    Err(Interrupted.into())
}

/// The signal that comes when the terminal is lost; `None` where that is ignored, as under `nohup`.
pub(crate) fn hangup() -> Result<Option<Signal>> {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status
        .lines()
        .find_map(|line| line.strip_prefix("SigIgn:"))
        .and_then(|signals| u64::from_str_radix(signals.trim(), 16).ok());
    // It is the first of all signals, and has the lowest bit.
    let is_heard = ignored.is_some_and(|signals| signals & 1 == 0);
    let heard = is_heard.then(|| signal(SignalKind::hangup()));
    heard.transpose().context("cannot listen for signals")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clap_tree_is_sound() {
        Cli::command().debug_assert();
    }
}
