//! `kvtool resync`: replaces a keyspace with a new copy of its source. The leader does the work.

use super::confirm::confirm;
use super::standby_members::Members;
use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer};
use crate::copy::upstream::SourceError;
use crate::error::Error;
use crate::error::retry::Backoff;
use crate::output::{OutputArgs, progress};
use crate::pb::kvtool::admin::v1::{ResyncRequest, ResyncResponse};
use anyhow::{Result, ensure};
use clap::Args;
use serde::Serialize;
use std::time::Duration;
use tonic::Status;

/// How long the command waits for the members to open the new copy.
const OPEN_TIMEOUT: Duration = Duration::from_secs(60);

/// Replace a standby's data with a new copy of its source
///
/// Use it after the source has been restored or replaced, or to turn the fenced side of a failover
/// into a standby of the promoted one. --endpoints names the side whose data is replaced, and all of
/// its members must run with --follow. A keyspace that accepts writes is never replaced.
///
/// The leader makes the new copy beside the old keyspace, which needs space for both, and compares it
/// with the source. Only then is the old keyspace deleted. If it has writes that the source lacks,
/// save them first with `kvtool snapshot save`. An interrupted command leaves the old keyspace.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool resync --endpoints http://10.0.0.8:2379 --dry-run
  kvtool resync --endpoints http://10.0.0.8:2379 --yes

JSON and YAML fields:
  dry_run, source (its URL), old_revision and old_keys (of the replaced keyspace), revision and keys
  (of the source, before the copy)")]
pub struct ResyncArgs {
    /// Show both sides, but replace nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

#[derive(Debug, Serialize)]
struct Report {
    dry_run: bool,
    source: String,
    old_revision: i64,
    old_keys: u64,
    revision: i64,
    keys: u64,
}

/// Whether the members have opened the new copy.
enum NewCopy {
    Open,
    Pending { problem: String },
}

pub(crate) async fn run(args: ResyncArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let mut members = Members::find(&dialer).await?;
    let check =
        async |members: &Members| ask_leader(members, ResyncRequest { dry_run: true }).await;
    let mut report = members.retry(&dialer, check).await?;

    if !args.dry_run {
        if !args.yes {
            confirm(&format!("replace {}", both_sides(&report)), "yes", "yes")?;
            // The leader may have changed during the prompt.
            members = Members::find(&dialer).await?;
        }

        let spinner = progress::status().with_message(format!("copying {} keys", report.keys));
        report = ask_leader(&members, ResyncRequest { dry_run: false }).await?;
        spinner.set_message("opening the new copy");
        await_new_copy(&dialer).await?;
        spinner.finish_and_clear();
    }
    args.output.print(&report, draw)
}

async fn ask_leader(members: &Members, request: ResyncRequest) -> Result<Report> {
    let dry_run = request.dry_run;
    let mut standby = members.leader()?.client.standby.clone();
    // The request has no timeout, because all data is copied.
    let ResyncResponse {
        source,
        old_revision,
        old_keys,
        revision,
        keys,
    } = standby.resync(request).await?.into_inner();
    Ok(Report {
        dry_run,
        source,
        old_revision,
        old_keys,
        revision,
        keys,
    })
}

/// Waits until every member that responds follows the source.
async fn await_new_copy(dialer: &Dialer) -> Result<()> {
    let mut backoff = Backoff::for_command(OPEN_TIMEOUT);
    loop {
        backoff.pause().await;
        let NewCopy::Pending { problem } = check_new_copy(dialer).await else {
            return Ok(());
        };
        ensure!(
            backoff.may_retry(),
            ConnectError::new(format!(
                "the keyspace was replaced, but a member does not follow the source yet ({problem}): \
                 see `kvtool status`"
            ))
        );
    }
}

/// Asks the members once whether they have opened the new copy.
async fn check_new_copy(dialer: &Dialer) -> NewCopy {
    let members = match Members::find(dialer).await.map_err(SourceError::from) {
        Ok(members) => members,
        // The new copy has the source's users, who may differ from those of the old keyspace.
        // The same login has just worked, so a refusal shows that the new copy is open.
        Err(error) if error.status().is_some_and(is_refused_login) => return NewCopy::Open,
        Err(error) => {
            let problem = error.message();
            return NewCopy::Pending { problem };
        }
    };

    for member in members.reached {
        let status = member.status;
        let is_standby = status.record.is_some_and(|record| !record.is_promoted());
        let is_following = is_standby && status.stopped.is_empty();
        if !is_following {
            let problem = status.errors.join("; ");
            return NewCopy::Pending { problem };
        }
    }
    NewCopy::Open
}

fn is_refused_login(status: &Status) -> bool {
    let error = Error::relayed(status.code(), status.message());
    matches!(
        error,
        Error::AuthFailed | Error::UserEmpty | Error::PermissionDenied
    )
}

fn both_sides(report: &Report) -> String {
    format!(
        "{} keys at revision {} with the {} keys of {} at revision {}",
        report.old_keys, report.old_revision, report.keys, report.source, report.revision
    )
}

fn draw(report: &Report) -> String {
    let verb = if report.dry_run {
        "would replace"
    } else {
        "replaced"
    };
    format!("{verb} {}", both_sides(report))
}
