//! `kvtool force-new-cluster`: turns a surviving member into a single-member cluster.

use crate::error::{Error, UsageError};
use crate::output::OutputArgs;
use crate::store::local::{LOCK, aside};
use crate::store::raft::{ForcedCluster, Raft, force_new_cluster};
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use rustix::process::geteuid;
use serde::Serialize;
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long a running server may take to finish its requests and close its directory.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(30);

/// Turn a surviving member into a single-member cluster
///
/// Use this when a cluster has permanently lost its quorum. The other members' disks are not
/// needed. Stop the server first. Afterwards, start it as before and add new members. A server with
/// --cluster-size can keep running: with --online, it continues and adds the others by itself.
///
/// Writes that the other members acknowledged but this member never received are lost. Entries that
/// this member has but did not know to be committed are kept, whether or not they were
/// acknowledged.
///
/// If several members survive, run with --dry-run on each, and choose the one with the highest
/// last_term. Break ties by the highest last_index.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool force-new-cluster --data-dir /var/lib/kvtool --dry-run
  kvtool force-new-cluster --data-dir /var/lib/kvtool
  kvtool force-new-cluster --data-dir /var/lib/kvtool --online

Never restart the other members with their old data directories: a quorum of them would continue as
the old cluster. Empty their directories and add them again with `kvtool member add`.

JSON and YAML fields:
  dry_run, cluster_id, member_id, name, removed (IDs), last_term, last_index, uncertain (kept
  entries that were not known to be committed); IDs are hexadecimal strings")]
pub struct ForceArgs {
    /// Data directory of the surviving member
    #[arg(long, value_name = "DIR", env = "KVTOOL_DATA_DIR")]
    data_dir: PathBuf,
    /// Show the result without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Borrow the directory from a running server that has --cluster-size
    ///
    /// The server agrees only if it has no quorum, and no member that responds has a newer log.
    #[arg(long, conflicts_with = "dry_run")]
    online: bool,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Serialize)]
struct Report {
    dry_run: bool,
    cluster_id: String,
    member_id: String,
    name: String,
    removed: Vec<String>,
    last_term: u64,
    last_index: u64,
    uncertain: u64,
}

/// Keeps the server out of its directory until the returned file is closed.
fn borrow(path: &Path) -> Result<File> {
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
    let request = aside::request_release(path).map_err(Error::from)?;
    let deadline = Instant::now() + RELEASE_TIMEOUT;
    while aside::is_in_use(path) {
        if let Some(reason) = aside::release_refusal(path) {
            bail!("the server has refused, and nothing was changed: {reason}");
        }
        ensure!(
            Instant::now() < deadline,
            "the server has not released {shown}, because it lacks --cluster-size or hangs: \
             nothing was changed"
        );
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(request)
}

pub(crate) fn run(args: &ForceArgs) -> Result<()> {
    let _request = args.online.then(|| borrow(&args.data_dir)).transpose()?;
    let forced = force_new_cluster(&args.data_dir, args.dry_run).map_err(Error::from);
    let forced = forced.context("no new cluster was created")?;
    let forced =
        forced.context("this member has no other members to remove: nothing was changed")?;
    args.output.print(&Report::of(forced, args.dry_run), draw)
}

impl Report {
    fn of(forced: ForcedCluster, dry_run: bool) -> Self {
        let removed = forced.removed.iter();
        Self {
            dry_run,
            cluster_id: format!("{:x}", forced.cluster_id),
            member_id: format!("{:x}", forced.member.id),
            removed: removed.map(|member| format!("{:x}", member.id)).collect(),
            name: forced.member.name,
            last_term: forced.last_term,
            last_index: forced.last_index,
            uncertain: forced.uncertain,
        }
    }
}

fn draw(report: &Report) -> String {
    let is = match report.dry_run {
        true => "would be",
        false => "is now",
    };
    format!(
        "{} ({}) {is} the only member of the cluster {}.\n\
        Removed: {}. Never restart them with their old data.\n\
        Kept: all entries up to index {} of term {}; the last {} were not known to be committed.\n\
        Lost: any later writes that the other members acknowledged.",
        report.member_id,
        report.name,
        report.cluster_id,
        report.removed.join(", "),
        report.last_index,
        report.last_term,
        report.uncertain,
    )
}
