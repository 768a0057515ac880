//! `kvtool force-new-cluster`: a cluster of one, from what one member has.

use crate::cli::output::OutputArgs;
use crate::error::Error;
use crate::store::raft::{Survivor, force_new_cluster};
use anyhow::{Context, Result};
use clap::Args;
use serde::Serialize;
use std::path::PathBuf;

/// Make the only member that is left a cluster of one
///
/// For a cluster that has lost more than half of its members for good. Their disks are not needed.
/// The server must not run; start it as before afterwards, and add other members.
///
/// What may be lost: writes that the other members have acknowledged and this one has never heard
/// of. If several members are left, run this with --dry-run on each of them, and then without it on
/// the one with the largest last_term; if several have that, the one of them with the largest
/// last_index. What this member has and did not know to be committed is kept, whether or not it was
/// ever acknowledged.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool force-new-cluster --data-dir /var/lib/kvtool --dry-run
  kvtool force-new-cluster --data-dir /var/lib/kvtool

Never start the others again with their old data directories: enough of them would go on as the
cluster that they were. Empty the directories, and add them anew with `kvtool member add`.

Fields of JSON and YAML:
  dry_run, cluster_id, member_id, name, removed (ids), last_term, last_index, uncertain (entries that
  are kept and were not known to be committed); ids are hexadecimal text")]
pub struct ForceArgs {
    /// The directory of the member
    #[arg(long, value_name = "DIR", env = "KVTOOL_DATA_DIR")]
    data_dir: PathBuf,
    /// Say what would become of it, and change nothing
    #[arg(long)]
    dry_run: bool,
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

pub(crate) fn run(args: &ForceArgs) -> Result<()> {
    let survivor = force_new_cluster(&args.data_dir, args.dry_run).map_err(Error::from);
    let survivor = survivor.context("no new cluster was made")?;
    let survivor = survivor.context("this member knows of no others: nothing was changed")?;
    args.output.print(&Report::of(survivor, args.dry_run), draw)
}

impl Report {
    fn of(survivor: Survivor, dry_run: bool) -> Self {
        let removed = survivor.removed.iter();
        Self {
            dry_run,
            cluster_id: format!("{:x}", survivor.cluster_id),
            member_id: format!("{:x}", survivor.member.id),
            removed: removed.map(|member| format!("{:x}", member.id)).collect(),
            name: survivor.member.name,
            last_term: survivor.last_term,
            last_index: survivor.last_index,
            uncertain: survivor.uncertain,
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
         Removed: {}. Never start them again with their data.\n\
         Kept: all up to entry {} of term {}; it was not known of the last {} whether they were committed.\n\
         Lost: whatever the others have acknowledged behind that.",
        report.member_id,
        report.name,
        report.cluster_id,
        report.removed.join(", "),
        report.last_index,
        report.last_term,
        report.uncertain,
    )
}
