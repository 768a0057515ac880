//! `kvtool force-new-cluster`: recovers a cluster that has lost its quorum.
//!
//! Without `--online`, the command rewrites the data directory of a stopped member itself. With it,
//! the command leaves a request in the directory of a running server, and polls for the response.

use crate::advice::{Advice, Explanation};
use crate::error::UsageError;
use crate::files::output::check_writable;
use crate::mvcc::keyspace::bump::clock_warning;
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::snapshot::raise_revision;
use crate::output::{OutputArgs, progress, table};
use crate::server::membership::copied_backup;
use crate::server::membership::manager::request::{Pending, Recovered, Response, is_locked};
use crate::server::membership::manager::{BUMP_ADVICE, Choice, Keep, Request};
use crate::store::disk::check_fit;
use crate::store::local::LOCK;
use crate::store::raft::Raft;
use crate::store::raft::directory::force_new_cluster::Force;
use crate::store::raft::directory::marker;
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use prost::Message;
use rustix::{fs::statvfs, process::geteuid};
use serde::Serialize;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};
use tokio::task::block_in_place;

/// How long the server may leave the request alone, for example while it stops its member.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);
/// How often the command says that it is waiting.
const NOTE_INTERVAL: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Recover a cluster that has lost its quorum
///
/// The surviving member becomes a single-member cluster. Its revision is raised and marked as
/// compacted, so that no client sees a revision twice and Kubernetes reads everything again. A standby
/// leaves that to its promotion.
///
/// With --cluster-size, leave the servers running and add --online. The server then compares all
/// survivors and the archive of --restore-from, and agrees only if it has the newest log. It refuses
/// on any sign that the missing members are alive. A network partition can hide all such signs, so first
/// make sure that no other member serves clients. The others join by themselves.
///
/// Without --cluster-size, stop the server first. Afterwards, start it as before and add new members.
/// If several members survive, run with --dry-run on each, and choose the one with the highest
/// last_term. Break ties by the highest last_index.
///
/// Writes that the other members acknowledged but this member never received are lost. Entries that
/// this member has but did not know to be committed are kept, whether or not they were
/// acknowledged.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool force-new-cluster --data-dir /var/lib/kvtool --online --dry-run
  kvtool force-new-cluster --data-dir /var/lib/kvtool --online
  kvtool force-new-cluster --data-dir /var/lib/kvtool

Without --cluster-size, never restart the other members with their old data directories: a quorum of
them would continue as the old cluster. Move their directories aside, and add them again with
`kvtool member add`.

JSON and YAML fields:
  dry_run, kept (own, archive or cluster), cluster_id, member_id, name, removed (IDs), last_term,
  last_index, uncertain (kept entries that were not known to be committed); IDs are hexadecimal
  strings
  choices (empty without --online), each with source (a server or the archive), has and loses")]
pub struct ForceArgs {
    /// Data directory of the surviving member
    #[arg(long, value_name = "DIR", env = "KVTOOL_DATA_DIR")]
    data_dir: PathBuf,
    /// Show the result without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Let the running server do it, which needs --cluster-size
    #[arg(long)]
    online: bool,
    /// Which history to continue with [default: newest]
    ///
    /// A server that gives up its data keeps it in the directory `replaced`. Unlike --keep of
    /// `kvtool backup`, this is not a length of time.
    #[arg(long, value_name = "HISTORY", requires = "online")]
    keep: Option<Keep>,
    /// Go on although the missing members seem to be alive
    ///
    /// If they are, two clusters accept writes. Use it on one server only, for example if a proxy accepts
    /// connections for members that are lost.
    #[arg(long, requires = "online")]
    even_if_alive: bool,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Serialize)]
struct Report {
    dry_run: bool,
    #[serde(flatten)]
    recovered: Recovered,
    choices: Vec<Choice>,
}

pub(crate) fn run(args: &ForceArgs) -> Result<()> {
    let (recovered, choices) = if args.online {
        force_online(args)?
    } else {
        (force_stopped(args)?, Vec::new())
    };

    let report = Report {
        dry_run: args.dry_run,
        recovered,
        choices,
    };
    args.output.print(&report, draw)?;

    // The dry run has worked on a copy. Its report comes first, because it is needed to compare
    // survivors even if one has a read-only disk.
    if args.dry_run && !args.online {
        check_writable(&args.data_dir).with_context(|| {
            let directory = args.data_dir.display();
            format!("the real run would fail, because it cannot write in {directory}")
        })?;
    }
    Ok(())
}

/// Has the running server carry out the command.
fn force_online(args: &ForceArgs) -> Result<(Recovered, Vec<Choice>)> {
    check_access(&args.data_dir)?;
    let request = Request {
        keep: args.keep.unwrap_or_default(),
        dry_run: args.dry_run,
        even_if_alive: args.even_if_alive,
    };

    let Response {
        outcome,
        advice,
        choices,
    } = send_and_wait(&args.data_dir, request)?;
    match outcome {
        Ok(recovered) => Ok((recovered, choices)),
        Err(reason) => {
            if !choices.is_empty() {
                let table = draw_choices(&choices);
                progress::note(format_args!("the choices are\n{}", table.trim_end()));
            }
            let reason = Explanation::new(reason, &Advice::decode(&*advice));
            bail!(reason.context("the server has refused, and nothing was changed"));
        }
    }
}

/// Fails unless a server runs in the directory, and can safely act on a request from this user.
fn check_access(path: &Path) -> Result<()> {
    let shown = path.display();
    ensure!(
        Raft::is_member(path),
        UsageError::new(format!(
            "{shown} is not the data directory of a cluster member"
        ))
    );
    // The server could not read the files that another user creates.
    ensure!(
        path.join(LOCK).metadata()?.uid() == geteuid().as_raw(),
        UsageError::new(format!(
            "{shown} belongs to another user: run the command as that user"
        ))
    );
    // A disk that fills up halfway would leave a member that cannot start.
    check_fit(&statvfs(path)?, 0).with_context(|| {
        format!("nothing was changed: free some space in {shown}, or enlarge its disk")
    })?;
    ensure!(
        is_locked(path),
        UsageError::new(format!(
            "no server with --cluster-size runs in {shown}, so nothing was compared or changed: \
             start that server, with 0.4.0 or later"
        ))
    );
    Ok(())
}

/// Sends the request, and waits for the response. The server may have to restore a whole archive,
/// so there is no deadline as long as it runs and shows progress.
fn send_and_wait(path: &Path, request: Request) -> Result<Response> {
    let pending = Pending::send(path, request).context("cannot ask the server")?;
    let started = Instant::now();
    let mut noted_after = Duration::ZERO;
    loop {
        // A running server keeps the directory locked. Check that before the response: in the other
        // order, a server that responds and exits between the two checks would seem to have failed.
        let is_running = is_locked(path);
        if let Some(response) = pending.response()? {
            return Ok(response);
        }
        ensure!(
            is_running,
            "the server has exited without a response: see its log"
        );
        ensure!(
            pending.idle_time()? < IDLE_TIMEOUT,
            "the server has shown no progress for {IDLE_TIMEOUT:?}: see its log"
        );

        if started.elapsed() > noted_after + NOTE_INTERVAL {
            noted_after += NOTE_INTERVAL;
            let work = "waiting for the server, which asks the others and reads any archive";
            progress::note(format_args!("{work} ({noted_after:?})"));
        }
        sleep(POLL_INTERVAL);
    }
}

fn force_stopped(args: &ForceArgs) -> Result<Recovered> {
    if let Some(warning) = clock_warning(0, now_ms()) {
        progress::warn(warning);
    }

    let options = Force {
        dry_run: args.dry_run,
        // A member without other members normally needs no recovery. But its directory may be
        // marked as an older copy, or as having a history that differs from the cluster's. Clients
        // may then have seen later revisions than it has, so its revision must be raised all the
        // same.
        even_if_alone: marker::is_forked(&args.data_dir) || marker::is_rolled_back(&args.data_dir),
        raise_revision: Some(raise_revision),
        term: recovery_term(),
        ..Force::default()
    };
    let forced = block_in_place(|| copied_backup::force_stopped(&args.data_dir, options));
    let forced = forced.context("no new cluster was created")?;
    let alone = "this member has no other members to remove: nothing was changed";
    Ok(forced.context(alone)?.into())
}

fn draw_choices(choices: &[Choice]) -> String {
    if choices.is_empty() {
        return String::new();
    }

    let mut table = table(&["CHOICE", "HAS", "LOSES"], &[]);
    for Choice { source, has, loses } in choices {
        table.add_row([source, has, loses].map(String::clone));
    }
    format!("{}\n\n", table.draw().trim_end())
}

fn draw(report: &Report) -> String {
    let Recovered {
        name, cluster_id, ..
    } = &report.recovered;
    let (is, has) = if report.dry_run {
        ("would be", "would have")
    } else {
        ("is now", "now has")
    };
    let recovered = &report.recovered;
    let former_data = "Its former data is kept in the directory `replaced`.";
    let verb = if report.dry_run { "would be" } else { "is" };
    let bump = format!("{verb} bumped and marked as compacted, so that clients read again.");

    let result = match recovered.kept {
        Keep::Cluster => {
            format!(
                "{name} {is} joining the running cluster. {former_data}\nIf you have not done so yet, \
                 {BUMP_ADVICE}.\nIf the backup has followed this server, the archive still has the \
                 history that you gave up: start the backup with the --take-over that it prints."
            )
        }
        Keep::Archive => format!(
            "{name} {has} the archive's latest state, as the only member of the cluster \
             {cluster_id}. {former_data}\n\
             Lost: any writes after that state.\n\
             The revision {bump}"
        ),
        Keep::Own | Keep::Newest => format!(
            "{} ({name}) {is} the only member of the cluster {cluster_id}.\n\
             Removed: {}.{}\n\
             Kept: all entries up to index {} of term {}; the last {} were not known to be \
             committed.\n\
             Lost: any later writes that the other members acknowledged.\n\
             Unless this is a standby, the revision {bump}\n\
             A standby keeps its source's revisions until `kvtool promote` raises them.",
            recovered.member_id,
            if recovered.removed.is_empty() {
                "no member".into()
            } else {
                recovered.removed.join(", ")
            },
            if report.choices.is_empty() {
                " Never restart them with their old data."
            } else {
                ""
            },
            recovered.last_index,
            recovered.last_term,
            recovered.uncertain,
        ),
    };
    draw_choices(&report.choices) + &result
}
