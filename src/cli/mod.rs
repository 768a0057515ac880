//! The `kvtool` command line. A program that calls [`main`] has all of its subcommands.

// - `advice`: shows advice as steps, with the flags of the connection.
// - `causes`: names the cause when a command hangs or fails because the cluster is unhealthy.
// - `commands`: one module per subcommand.
// - `etcd_compat`: etcd's flags, log format and exit codes, used when the program is named `etcd`.
// - `exit`: reports a command's error on stderr and chooses the exit code.
// - `flag_values`: keeps a flag's value from becoming a positional argument.
// - `habits`: etcdctl's flag spellings, flag order and variables, for all subcommands.
// - `help`: the help of each command, and the topics that they share.
// - `mistakes`: says what to type instead of an unknown or incomplete command.
// - `node`: the connection flags that `--node` stands for.
// - `pipes`: refuses `-` where it would be taken for the name of a file.
// - `typed`: finds the subcommand in a command line that clap has not parsed.

mod advice;
mod causes;
pub(crate) mod commands;
mod etcd_compat;
mod etcdctl_variables;
pub(crate) mod exit;
mod flag_values;
mod habits;
mod help;
mod mistakes;
mod node;
mod pipes;
#[cfg(test)]
mod released_flags;
mod typed;

use crate::bench;
use crate::error::{EXIT_USAGE, Interrupted, UsageError};
use crate::server::process::signals::{Signals, ctrl_c, exit_interrupted, hangup};
use anyhow::{Context, Result};
use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Command, CommandFactory, FromArgMatches, Parser, Subcommand};
use commands::keys::{del, get, lock, put, txn, watch};
use commands::{
    check, compact, completions, diff, dump, force_new_cluster, inspect, instance, load, member,
    migrate, promote, serve, shard, snapshot, status, top,
};
use futures_util::future::OptionFuture;
use std::ffi::{OsStr, OsString};
use std::future::Future;
use std::io;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::signal::unix::Signal;
use typed::Typed;

/// The program names that select a subcommand.
const STANDALONE: [&str; 5] = [
    "kvtool-bench",
    "kvtool-compact",
    "kvtool-inspect-keyspace",
    "kvtool-migrate",
    "kvtool-serve",
];

/// How long an interrupted subcommand may take to exit before the process is terminated.
const INTERRUPTED_GRACE: Duration = Duration::from_secs(1);

/// An etcd v3 server and operator toolkit
///
/// As in etcdctl, connection flags and -o (or -w) may come before the subcommand.
#[derive(Debug, Parser)]
#[command(name = "kvtool", version, long_version = env!("KVTOOL_LONG_VERSION"), propagate_version = true, after_help = exit::EXIT_CODES_HELP)]
pub(crate) struct Cli {
    #[command(subcommand)]
    subcommand: CliCommand,
}

#[derive(Debug, Subcommand)]
enum CliCommand {
    Serve(Box<serve::ServeArgs>),
    Doctor(Box<commands::doctor::DoctorArgs>),
    Status(status::StatusArgs),
    Top(Box<top::TopArgs>),
    Get(Box<get::GetArgs>),
    Put(Box<put::PutArgs>),
    Del(Box<del::DelArgs>),
    Watch(Box<watch::WatchArgs>),
    Txn(Box<txn::TxnArgs>),
    Lock(Box<lock::LockArgs>),
    Elect(Box<lock::elect::ElectArgs>),
    Dump(Box<dump::DumpArgs>),
    Load(Box<load::LoadArgs>),
    Undelete(Box<load::undelete::UndeleteArgs>),
    History(Box<commands::history::HistoryArgs>),
    Revert(Box<load::revert::RevertArgs>),
    Diff(Box<diff::DiffArgs>),
    Check(Box<check::CheckArgs>),
    Compact(compact::CompactArgs),
    Defrag(Box<commands::defrag::DefragArgs>),
    Alarm(Box<commands::alarm::AlarmArgs>),
    InspectKeyspace(Box<inspect::InspectArgs>),
    Lease(Box<commands::lease::LeaseArgs>),
    User(Box<commands::auth::user::UserArgs>),
    Role(Box<commands::auth::role::RoleArgs>),
    Auth(Box<commands::auth::AuthArgs>),
    Instance(instance::InstanceArgs),
    Member(member::MemberArgs),
    MoveLeader(member::MoveLeaderArgs),
    ForceNewCluster(force_new_cluster::ForceArgs),
    EnableCompression(commands::enable_compression::EnableCompressionArgs),
    Snapshot(snapshot::SnapshotArgs),
    #[cfg(feature = "backup")]
    Backup(commands::backup::BackupArgs),
    Migrate(Box<migrate::MigrateArgs>),
    Promote(Box<promote::PromoteArgs>),
    Resync(Box<commands::resync::ResyncArgs>),
    Shard(Box<shard::ShardArgs>),
    Bench(bench::BenchArgs),
    Endpoint(Box<commands::endpoint::EndpointArgs>),
    Compaction(Box<commands::compaction::CompactionArgs>),
    MakeMirror(Box<commands::make_mirror::MakeMirrorArgs>),
    Downgrade(Box<commands::downgrade::DowngradeArgs>),
    Version(commands::version::VersionArgs),
    #[command(alias = "completion")]
    Completions(completions::CompletionsArgs),
}

/// Runs the command line and returns the exit code. When the program is named `etcd`, it accepts
/// etcd's command line instead, and under a name such as `kvtool-serve` it runs that subcommand.
pub fn main() -> ExitCode {
    let mut args = std::env::args_os();
    let program = args.next().unwrap_or_default();
    let name = Path::new(&program).file_name().and_then(OsStr::to_str);
    let code = if name == Some(etcd_compat::NAME) {
        etcd_compat::main(args.map(|arg| arg.to_string_lossy().into_owned()))
    } else if let Some(program) = STANDALONE.into_iter().find(|known| name == Some(known)) {
        main_for(program)
    } else {
        execute(std::env::args_os())
    };

    ctrl_c::pass_on();
    code
}

/// Returns the complete command tree.
fn command() -> Command {
    with_help_and_aliases(Cli::command())
}

/// Returns the part of the command tree that `args` need. If they name a subcommand, the others
/// keep only their names, because preparing them all takes longer than a short command itself.
fn command_for(args: &[OsString]) -> Command {
    let root = Cli::command();
    let words = habits::reorder(&root, args.iter().cloned());
    let Some(named) = words.get(1).and_then(|word| root.find_subcommand(word)) else {
        return with_help_and_aliases(root);
    };

    let named = named.get_name().to_owned();
    with_help_and_aliases(root.mut_subcommands(|subcommand| {
        if subcommand.get_name() == named {
            return subcommand;
        }
        // clap keeps the name for the life of the process.
        let name: &'static str = subcommand.get_name().to_owned().leak();
        Command::new(name)
    }))
}

fn with_help_and_aliases(root: Command) -> Command {
    help::prepare(habits::with_aliases(root))
}

/// Returns the variables that `command` and its subcommands read in place of flags.
fn variables_of(command: &Command) -> Vec<String> {
    let own = command.get_arguments().filter_map(Arg::get_env);
    let own = own.map(|name| name.to_string_lossy().into_owned());
    own.chain(command.get_subcommands().flat_map(variables_of))
        .collect()
}

/// Returns the parser and the reordered arguments for a command line of `command`.
fn prepare(
    command: Command,
    args: impl Iterator<Item = OsString>,
) -> Result<(Command, Vec<OsString>), UsageError> {
    let args = habits::reorder(&command, flag_values::attach(&command, args)?);
    let args = habits::without_unused_connection_flags(&command, args);
    let command = etcdctl_variables::add_fallbacks(command, &args);
    Ok((habits::mut_all_args(command, &without_empty_variable), args))
}

/// Parses a command line. It is parsed again after `--node` has been expanded into connection
/// flags, and after a password has been read from a file or from etcdctl's variable.
fn parse(args: impl Iterator<Item = OsString>) -> Result<ArgMatches, UsageError> {
    let args = Vec::from_iter(args);
    let (command, mut args) = prepare(command_for(&args), args.into_iter())?;
    mistakes::refuse_command_as_range(&command, &args)?;
    let mut matches = matches_or_help(&command, &args)?;
    pipes::check(&command, &matches)?;
    mistakes::refuse_command_as_source(&matches)?;

    if habits::expand_node(&matches, &mut args)? {
        matches = command.clone().get_matches_from(&args);
    }
    if let Some(password) = habits::password(&matches)? {
        matches = habits::with_password(command, password).get_matches_from(&args);
    }

    habits::check_default_endpoint(&matches)?;
    etcdctl_variables::check_ignored_tls(&matches)?;
    Ok(matches)
}

/// Parses `args`. Like clap, this exits the process once it has printed help or clap's own error.
fn matches_or_help(command: &Command, args: &[OsString]) -> Result<ArgMatches, UsageError> {
    let error = match command.clone().try_get_matches_from(args) {
        Ok(matches) => return Ok(matches),
        Err(error) => error,
    };

    let mut built = command.clone().disable_help_subcommand(true);
    built.build();
    let typed = Typed::split(&built, args);

    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        let mut page = help::Page::new(&io::stderr());
        help::summary(&mut page, typed.command);
        // The write fails if the terminal is gone, and there is nowhere to report that.
        let _ = page.print(&mut io::stderr());
        std::process::exit(EXIT_USAGE.into());
    }

    let mut page = help::Page::new(&io::stdout());
    match typed.leading_words().as_slice() {
        ["help", words @ ..] if typed.command.has_subcommands() => {
            help::look_up(&mut page, typed.command, words)?;
        }
        _ if error.kind() == ErrorKind::DisplayHelp => help::summary(&mut page, typed.command),
        _ => return Err(mistakes::explain(&typed, &error).unwrap_or_else(|| error.exit())),
    }

    let printed = page.print(&mut io::stdout()).context("cannot write");
    std::process::exit(exit::print_error(printed, None).into())
}

/// Parses and runs a command line, and reports its error.
fn execute(args: impl Iterator<Item = OsString>) -> ExitCode {
    let matches = match parse(args) {
        Ok(matches) => matches,
        Err(error) => return exit::report(Err(error.into())),
    };

    let outcome = run(&matches);

    // These commands connect to the standby, and the advice in their errors is about that server.
    let is_about_server = matches!(matches.subcommand_name(), Some("promote" | "resync"));
    let flags = is_about_server.then(|| habits::connection_flags(&matches));
    ExitCode::from(exit::print_error(outcome, flags.as_deref()))
}

/// Treats an empty environment variable as unset, as etcd does.
fn without_empty_variable(arg: Arg) -> Arg {
    let value = arg.get_env().and_then(std::env::var_os);
    if value.is_some_and(|value| value.is_empty()) {
        arg.env(None::<&'static str>)
    } else {
        arg
    }
}

/// Runs one subcommand as a standalone binary: `kvtool-compact ARGS` is `kvtool compact ARGS`.
///
/// The arguments are first parsed by the subcommand alone, so that help and usage errors show the
/// binary's name.
fn main_for(program: &'static str) -> ExitCode {
    let subcommand = program.trim_start_matches("kvtool-");
    let args = || std::env::args_os().skip(1);
    if let Some(command) = command().find_subcommand(subcommand) {
        let command = command.clone().name(program).bin_name(program);
        let words = std::iter::once(program.into()).chain(args());
        let command = command
            .version(env!("CARGO_PKG_VERSION"))
            .long_version(env!("KVTOOL_LONG_VERSION"));

        // The matches are not needed: this step is only for the help and the usage errors.
        let parsed =
            prepare(command, words).and_then(|(command, args)| matches_or_help(&command, &args));
        if let Err(error) = parsed {
            return exit::report(Err(error.into()));
        }
    }

    let prefix: [OsString; 2] = ["kvtool".into(), subcommand.into()];
    execute(prefix.into_iter().chain(args()))
}

/// Creates the tokio runtime.
fn runtime() -> Result<Runtime> {
    // mimalloc requests huge pages, which took 19 of an idle server's 34 MiB and made no
    // benchmark measurably faster (ADR 8). The error from a kernel without huge pages is harmless.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);

    // A restore or a migration often runs in the same small container as the server.
    if let Some(limit_bytes) = crate::server::process::memory_limit::detect() {
        crate::store::local::fit_memtables(limit_bytes);
    }
    Runtime::new().context("cannot start the runtime")
}

/// Runs the subcommand on a new runtime.
fn run(matches: &ArgMatches) -> Result<()> {
    let Cli { subcommand } = Cli::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
    // The runtime already changes what a child process would inherit.
    let inherited = serve::Inherited::of_this_process();
    let runtime = runtime()?;

    // A request to a cluster without a quorum just hangs, so a background task names the cause
    // while the command waits. A server does not need that, nor does a command that reports health.
    let is_server = matches!(subcommand, CliCommand::Serve(_));
    let reports_health = matches!(
        subcommand,
        CliCommand::Doctor(_)
            | CliCommand::Endpoint(_)
            | CliCommand::Status(_)
            | CliCommand::Top(_)
            | CliCommand::Shard(_)
    );
    let early_warning =
        (!is_server && !reports_health).then(|| runtime.spawn(causes::warn_early()));

    let mut outcome = runtime.block_on(async {
        match subcommand {
            CliCommand::Serve(args) => serve::run(*args, inherited).await,
            CliCommand::Doctor(args) => {
                let flags = habits::connection_flags(matches);
                interruptible(commands::doctor::run(*args, flags)).await
            }
            CliCommand::Status(args) => {
                interruptible(status::run(args, habits::connection_flags(matches))).await
            }
            CliCommand::Top(args) => interruptible(top::run(*args)).await,
            CliCommand::Dump(args) => interruptible(dump::run(*args)).await,
            CliCommand::Load(args) => {
                interruptible(load::run(*args, habits::connection_flags(matches))).await
            }
            CliCommand::Undelete(args) => {
                let flags = habits::connection_flags(matches);
                interruptible(load::undelete::run(*args, flags, matches)).await
            }
            CliCommand::History(args) => interruptible(commands::history::run(*args)).await,
            CliCommand::Revert(args) => {
                interruptible(load::revert::run(*args, habits::connection_flags(matches))).await
            }
            CliCommand::Get(args) => interruptible(get::run(*args)).await,
            CliCommand::Put(args) => interruptible(put::run(*args)).await,
            CliCommand::Del(args) => interruptible(del::run(*args)).await,
            CliCommand::Watch(args) => interruptible(watch::run(*args)).await,
            CliCommand::Txn(args) => interruptible(Box::pin(txn::run(*args))).await,
            CliCommand::Lock(args) => Box::pin(lock::run(*args, inherited)).await,
            CliCommand::Elect(args) => Box::pin(lock::elect::run(*args)).await,
            CliCommand::Defrag(args) => interruptible(commands::defrag::run(*args)).await,
            CliCommand::Alarm(args) => interruptible(commands::alarm::run(*args)).await,
            CliCommand::Diff(args) => interruptible(diff::run(*args)).await,
            CliCommand::Check(args) => interruptible(check::run(*args)).await,
            CliCommand::Compact(args) => interruptible(compact::run(args)).await,
            CliCommand::InspectKeyspace(args) => interruptible(inspect::run(*args)).await,
            CliCommand::Instance(args) => interruptible(instance::run(args)).await,
            CliCommand::Member(args) => interruptible(member::run(args)).await,
            CliCommand::MoveLeader(args) => interruptible(member::move_leader(args)).await,
            CliCommand::ForceNewCluster(args) => force_new_cluster::run(&args),
            CliCommand::EnableCompression(args) => {
                interruptible(commands::enable_compression::run(args)).await
            }
            CliCommand::Snapshot(args) => snapshot::run(args).await,
            #[cfg(feature = "backup")]
            CliCommand::Backup(args) => commands::backup::run(args).await,
            // Ctrl-C is how the user asks for the cut-over, so a script goes on if that succeeds.
            CliCommand::Migrate(args) => migrate::run(*args).await.inspect(|()| ctrl_c::forget()),
            CliCommand::Promote(args) => promote::run(*args).await,
            CliCommand::Resync(args) => commands::resync::run(*args).await,
            CliCommand::Shard(args) => shard::run(*args).await,
            CliCommand::Bench(args) => bench::run(args).await,
            CliCommand::Lease(args) => interruptible(commands::lease::run(*args)).await,
            CliCommand::User(args) => interruptible(commands::auth::user::run(*args)).await,
            CliCommand::Role(args) => interruptible(commands::auth::role::run(*args)).await,
            CliCommand::Auth(args) => interruptible(commands::auth::run(*args)).await,
            CliCommand::Endpoint(args) => interruptible(commands::endpoint::run(*args)).await,
            CliCommand::Compaction(args) => interruptible(commands::compaction::run(*args)).await,
            CliCommand::MakeMirror(args) => interruptible(commands::make_mirror::run(*args)).await,
            CliCommand::Downgrade(args) => interruptible(commands::downgrade::run(*args)).await,
            CliCommand::Version(args) => commands::version::run(&args),
            CliCommand::Completions(args) => completions::run(&args),
        }
    });

    if let Some(early_warning) = early_warning {
        early_warning.abort();
    }
    if !is_server {
        outcome = runtime.block_on(causes::explain(outcome));
        // Do not wait for abandoned blocking tasks, such as DNS lookups, which may take a long
        // time.
        runtime.shutdown_background();
    }
    outcome
}

/// Runs a subcommand until it finishes or SIGINT, SIGTERM or SIGHUP arrives. Subcommands that need
/// to clean up handle signals themselves.
async fn interruptible<T>(subcommand: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        // Poll the subcommand first, because it may prompt for a password. Until then no handler is
        // installed, so a signal kills the process and the shell restores terminal echo.
        biased;
        result = subcommand => result,
        result = interrupted(INTERRUPTED_GRACE) => result,
    }
}

/// Fails when the next signal arrives. The process then exits after at most `grace`.
async fn interrupted<T>(grace: Duration) -> Result<T> {
    let mut hangup = hangup()?;
    let mut signals = Signals::listen()?;
    let signalled = crate::runtime::task::spawn(async move {
        tokio::select! {
            () = signals.next() => {}
            Some(_) = OptionFuture::from(hangup.as_mut().map(Signal::recv)) => {}
        }

        // Force the exit, because the subcommand may block its thread, for example on a full pipe.
        crate::runtime::task::spawn(async move {
            tokio::time::sleep(grace).await;
            exit_interrupted();
        });
    });

    signalled.await.context("cannot wait for signals")?;
    Err(Interrupted.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clap_command_tree_is_valid() {
        command().debug_assert();
    }

    #[test]
    fn only_the_named_subcommand_is_prepared() {
        let prepared = |line: &str| {
            let root = command_for(&Vec::from_iter(line.split(' ').map(OsString::from)));
            ["get", "put"].map(|name| {
                let subcommand = root.find_subcommand(name).expect("every name stays");
                subcommand.get_arguments().next().is_some()
            })
        };
        assert_eq!(prepared("kvtool get put"), [true, false]);
        assert_eq!(prepared("kvtool --user get put a b"), [false, true]);
        assert_eq!(prepared("kvtool --help get"), [true, true]);
    }
}
