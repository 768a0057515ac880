//! `kvtool shard balance`.

use super::{connect, list};
use crate::cli::commands::member::Common;
use crate::cli::interruptible;
use crate::error::{Error, Interrupted};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{Format, bytes, one_line, progress, table};
use crate::server::process::signals::Signals;
use crate::shard::remote::Remote;
use crate::shard::{BalanceEvent, Operator, Pace, Plan};
use crate::units::{duration, size};
use anyhow::{Result, bail};
use clap::Args;
use serde::Serialize;
use std::io::Write;
use std::time::{Duration, SystemTime};
use tokio::sync::Notify;

/// How long a stopped follower may take to finish its step. Kubernetes waits for 30 seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(25);

/// Even out the sizes of the groups
///
/// Splits and moves partitions until the groups differ by at most a tenth of their mean size, and
/// merges the ones that it has split and no longer needs. A partition from `add-partition` moves
/// only as a whole. If the groups stay uneven, the command says why and exits with 4.
///
/// With --follow, it keeps doing that, and also relieves a group that takes most of the writes. It
/// waits while a group is unhealthy, and is safe to kill or to run twice.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard balance --dry-run
  kvtool shard balance
  kvtool shard balance --follow --max-rate 100MiB

JSON and YAML fields:
  With --dry-run: steps (each with action and, for a move, start_base64, end_base64, from, to,
  bytes, splits, reason or, for a merge, partition, next), bytes_before, bytes_after (by group
  name), obstacle (if the groups stay uneven, with its cause)
  With --follow, for each event: time, event, message, and the fields of its step or obstacle
  Otherwise: those of `kvtool shard`, and balance (what was done, with the fields of --dry-run)")]
pub(super) struct BalanceArgs {
    /// Print the plan and the sizes before and after it, and change nothing
    #[arg(long, conflicts_with = "follow")]
    dry_run: bool,
    /// Keep balancing until SIGINT or SIGTERM
    #[arg(long)]
    follow: bool,
    /// With --follow, the pause between two checks [default: 5s]
    #[arg(long, value_name = "DURATION", requires = "follow", value_parser = duration::parse_positive)]
    interval: Option<Duration>,
    /// With --follow, the size of one move [default: 64MiB]
    #[arg(long, value_name = "BYTES", requires = "follow", value_parser = positive_size)]
    max_move: Option<u64>,
    /// With --follow, the mean number of bytes that move in a second [default: 32MiB]
    #[arg(long, value_name = "BYTES", requires = "follow", value_parser = positive_size)]
    max_rate: Option<u64>,
    /// Split partitions as needed, which is the default
    #[arg(long)]
    split: bool,
    /// Allow splits of partitions from release 0.8.0 or earlier
    ///
    /// Those releases did not record which partitions came from `add-partition`. Repeat that
    /// command for each of them first. This flag is needed only once.
    #[arg(long, conflicts_with = "follow")]
    force: bool,
    #[command(flatten)]
    common: Common,
}

fn positive_size(text: &str) -> Result<u64, String> {
    match size::parse::<u64>(text)? {
        0 => Err("expected a size above zero, such as 64MiB".to_owned()),
        bytes => Ok(bytes),
    }
}

pub(super) async fn run(args: BalanceArgs) -> Result<()> {
    if args.follow {
        return follow(args).await;
    }
    interruptible(balance_once(args)).await
}

/// Connects to the master, and fails if it is only a group of a service.
async fn connect_operator(common: &Common) -> Result<Operator<Remote>> {
    let router = connect(common.client.clone()).await?;
    let operator = Operator::new(router.clone());
    let known = operator.configuration(None).await.map_err(Error::from)?;
    let checked = router.fail_if_master_is_only_a_group(&known).await;
    checked.map_err(Error::from)?;
    Ok(operator)
}

async fn balance_once(args: BalanceArgs) -> Result<()> {
    let operator = connect_operator(&args.common).await?;
    let output = &args.common.output;

    let plan = if args.dry_run {
        let spinner = progress::status().with_message("measuring the partitions");
        let plan = operator.plan_balance(args.force).await;
        spinner.finish_and_clear();
        let plan = plan.map_err(Error::from)?;
        output.print(&plan, draw)?;
        plan
    } else {
        if args.force {
            let allowed = operator.allow_splitting_old_partitions().await;
            allowed.map_err(Error::from)?;
        }
        let bar = progress::sized("balancing");
        let advance = |done, total| progress::advance(&bar, done, total);
        let plan = operator.balance_as_far_as_possible(advance).await;
        bar.finish_and_clear();
        let plan = plan.map_err(Error::from)?;

        let configuration = operator.configuration(None).await.map_err(Error::from)?;
        let state = list::State {
            balance: Some(plan.clone()),
            ..list::State::default()
        };
        list::print(output, &configuration, &state)?;
        plan
    };
    Ok(plan.check().map_err(Error::from)?)
}

/// Lists the steps of a plan, and the sizes of the groups before and after them.
pub(super) fn draw(plan: &Plan) -> String {
    let mut text = String::new();
    for step in &plan.steps {
        text += &format!("{step}\n");
    }
    text += &match (&plan.obstacle, plan.steps.len()) {
        (None, 0) => "the groups are even, so nothing needs to move\n".to_owned(),
        // Any other obstacle becomes the command's error.
        (Some(obstacle), 0) if plan.check().is_ok() => format!("{obstacle}\n"),
        _ => format!("in total: {}\n", bytes(plan.moved_bytes())),
    };

    let mut sizes = table(&["GROUP", "BEFORE", "AFTER"], &["BEFORE", "AFTER"]);
    for (name, after) in &plan.bytes_after {
        let before = plan.bytes_before.get(name).copied().unwrap_or(0);
        sizes.add_row([
            printable(name.as_bytes(), NAME_CHARS_MAX),
            bytes(before),
            bytes(*after),
        ]);
    }
    format!("{text}\n{}\n", sizes.draw().trim_end())
}

async fn follow(args: BalanceArgs) -> Result<()> {
    let default = Pace::default();
    let pace = Pace {
        interval: args.interval.unwrap_or(default.interval),
        move_bytes_max: args.max_move.unwrap_or(default.move_bytes_max),
        bytes_per_second: args.max_rate.unwrap_or(default.bytes_per_second),
        ..default
    };
    let operator = connect_operator(&args.common).await?;
    let format = args.common.output.format;

    // The first signal lets the current step finish. A second signal or the timeout leaves its
    // change to the next follower, or to a gateway or node.
    let mut signals = Signals::listen()?;
    let stop = Notify::new();
    let give_up = async {
        signals.next().await;
        stop.notify_one();
        let _ = tokio::time::timeout(STOP_TIMEOUT, signals.next()).await;
    };
    let report = |event: BalanceEvent| print_event(format, &event);
    tokio::select! {
        () = operator.follow(&pace, stop.notified(), report) => Ok(()),
        () = give_up => bail!(Interrupted),
    }
}

#[derive(Serialize)]
struct Line<'a> {
    time: String,
    message: String,
    #[serde(flatten)]
    event: &'a BalanceEvent,
}

fn print_event(format: Format, event: &BalanceEvent) {
    let line = Line {
        time: humantime::format_rfc3339_seconds(SystemTime::now()).to_string(),
        message: event.to_string(),
        event,
    };
    let text = match format {
        Format::Table => format!("{} {}", line.time, line.message),
        Format::Json => one_line(&line),
        Format::Yaml => format!("- {}", one_line(&line)),
    };
    // Balancing goes on if its output is closed.
    let _ = writeln!(std::io::stdout(), "{text}");
}
