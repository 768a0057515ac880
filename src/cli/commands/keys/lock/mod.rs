//! `kvtool lock` and `kvtool elect`, which follow the protocol of etcd's client libraries.
//!
//! Each contender writes the key `NAME/LEASE` under a lease of its own. The oldest key below `NAME/`
//! holds the lock or leads the election, and the others wait in the order of their creation.
//!
//! - `elect`: `kvtool elect`.
//! - `job`: runs a command, and stops all of its processes, which `session` finds.
//! - `contender`: waits for the lock, and notices when it is lost.
//! - `lease`: keeps a lease alive, and knows how long it certainly lasts.
//! - `connection`: repeats requests through an outage.

mod connection;
mod contender;
pub(crate) mod elect;
mod job;
mod lease;
mod session;

use super::parse_ttl;
use super::print::{PrintArgs, Printer};
use crate::cli::commands::child::{EndSignals, exit_code, report_not_started};
use crate::cli::commands::serve::Inherited;
use crate::cli::exit::print_error;
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::Interrupted;
use anyhow::{Context, Result};
use bytes::Bytes;
use clap::Args;
use contender::{Contender, Held};
use job::{Guard, Job};
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use tokio::process::Command;

/// Run a command while holding a lock
///
/// The command starts once all earlier contenders, of kvtool or etcdctl, have released the lock. Its
/// exit code becomes that of kvtool. It finds the lock's key in ETCD_LOCK_KEY, and in ETCD_LOCK_REV
/// a revision that grows from each holder to the next. Without a command, kvtool prints the key, and
/// holds the lock until it gets a signal.
///
/// If the lock cannot be renewed, the command and its children get SIGTERM after 70% of the TTL, and
/// SIGKILL after 90%, before another holder can start. The exit code is then 3. They are killed at
/// once if kvtool is killed, or if someone deletes the lock, which gives the exit code 4.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool lock deploy -- ./deploy.sh --env prod
  kvtool lock nightly --ttl 60 -- sh -c './export && ./upload'

JSON fields, without a command:
  header, count, kvs (as in `kvtool get`)")]
pub(crate) struct LockArgs {
    /// The name of the lock, whose keys begin with NAME/
    name: OsString,
    /// The command and its arguments, after -- if it has flags
    command: Vec<OsString>,
    /// How long the lock outlasts a holder that has died, in seconds or with a unit
    #[arg(long, value_name = "DURATION", default_value = "10", value_parser = parse_ttl)]
    ttl: i64,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// What a contender asks for.
struct Claim<'a> {
    name: &'a OsStr,
    /// The value of its key, which is the proposal in an election.
    value: Bytes,
    ttl: i64,
}

pub(crate) async fn run(args: LockArgs, inherited: Inherited) -> Result<()> {
    let claim = Claim {
        name: &args.name,
        value: Bytes::new(),
        ttl: args.ttl,
    };
    let Some((program, arguments)) = args.command.split_first() else {
        return hold_until_signal(&args.client, &args.print, claim).await;
    };

    let mut command = Command::new(program);
    command.args(arguments);
    let run_job = async |contender: &mut Contender<'_>, held: Held, signals: &mut EndSignals| {
        command.env("ETCD_LOCK_KEY", OsStr::from_bytes(&held.key));
        command.env("ETCD_LOCK_REV", held.revision().to_string());
        let guard = Guard::start().context("cannot start /bin/sh, which guards the command")?;
        inherited.pass_on(&mut command);
        match Job::start(command, guard).await {
            Ok(job) => supervise(job, contender, signals).await,
            Err(error) => Ok(report_not_started(program, &error)),
        }
    };

    match while_holding(&args.client, claim, run_job).await? {
        0 => Ok(()),
        code => std::process::exit(code),
    }
}

/// Returns the exit code of the job, or stops it if the lock is lost first.
async fn supervise(
    mut job: Job,
    contender: &mut Contender<'_>,
    signals: &mut EndSignals,
) -> Result<i32> {
    tokio::select! {
        biased;
        loss = contender.until_lost() => {
            job.stop(loss.kill_at).await;
            Err(loss.cause.context("the lock was lost, so the command was stopped"))
        }
        status = job.wait(signals) => exit_code(status.context("cannot wait for the command")?),
    }
}

/// Waits for the lock, prints its key, and holds it until a signal arrives.
async fn hold_until_signal(client: &ClientArgs, print: &PrintArgs, claim: Claim<'_>) -> Result<()> {
    let mut printer = Printer::new(print)?;
    let hold = async |contender: &mut Contender<'_>, held: Held, signals: &mut EndSignals| {
        printer.range(&held.response)?;
        tokio::select! {
            biased;
            loss = contender.until_lost() => {
                // A script learns of the loss through this exit, so no diagnosis may delay it.
                let error = loss.cause.context("no longer the holder");
                std::process::exit(print_error(Err(error), None).into())
            }
            _ = signals.next() => Ok(()),
        }
    };
    while_holding(client, claim, hold).await
}

/// Waits for the lock, runs `work`, and releases the lock however that ends.
async fn while_holding<T>(
    client: &ClientArgs,
    claim: Claim<'_>,
    work: impl AsyncFnOnce(&mut Contender<'_>, Held, &mut EndSignals) -> Result<T>,
) -> Result<T> {
    // The dialer may prompt for a password, during which a signal must still kill the process.
    let dialer = Dialer::new(client)?;
    let mut signals = EndSignals::listen()?;
    let mut contender = unless_signalled(&mut signals, Contender::new(&dialer, claim)).await?;

    let outcome = match unless_signalled(&mut signals, contender.acquire()).await {
        Ok(held) => work(&mut contender, held, &mut signals).await,
        Err(error) => Err(error),
    };
    contender.release().await;
    outcome
}

async fn unless_signalled<T>(
    signals: &mut EndSignals,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    tokio::select! {
        biased;
        _ = signals.next() => Err(Interrupted.into()),
        outcome = work => outcome,
    }
}
