//! `kvtool shard rebuild`: refills a lost master from the groups.

use super::list;
use crate::cli::commands::member::Common;
use crate::client::shard::Remote;
use crate::error::Error;
use crate::output::progress;
use crate::pb::etcdserverpb::AuthStatusRequest;
use crate::shard::{Operator, Router};
use anyhow::Result;
use clap::Args;

/// Rebuild a lost or outdated master from the groups
///
/// The master that --endpoints selects must be empty, or restored from a backup. It gets the latest
/// configuration that any group has, and a change that was in progress is finished. Running
/// gateways and nodes need no restart. The lost master must never come back.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool shard rebuild --dry-run
  kvtool shard rebuild
  kvtool shard rebuild 10.0.1.1:2379,10.0.1.2:2379 10.0.2.1:2379")]
pub(super) struct RebuildArgs {
    /// Endpoints of groups, one argument for each group
    ///
    /// One group leads to all others. None is needed if the master was restored from a backup, or
    /// a running gateway or node has noticed its loss. A group that no longer responds at its listed
    /// URLs gets those that are given here.
    #[arg(value_name = "URL,...")]
    groups: Vec<String>,
    /// Print the configuration that was found, and do not store it
    #[arg(long)]
    dry_run: bool,
    /// Go on without the groups that do not respond
    ///
    /// A change that involved only such groups is forgotten, so they must never come back. This
    /// also accepts a group that has no configuration as the master.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    common: Common,
}

pub(super) async fn run(args: RebuildArgs) -> Result<()> {
    let split = |urls: &String| urls.split(',').map(str::to_owned).collect();
    let given: Vec<Vec<String>> = args.groups.iter().map(split).collect();
    let master = Remote::new(args.common.client)?;
    warn_if_users_are_missing(&master).await?;
    let operator = Operator::new(Router::new(master));

    let planning = operator.plan_rebuild(&given, args.force);
    let plan = planning.await.map_err(Error::from)?;
    let configuration = if args.dry_run {
        progress::note("dry run: the master would be rebuilt from this configuration");
        plan.configuration
    } else {
        let spinner = progress::status().with_message("rebuilding the master");
        let rebuilt = operator.rebuild(&plan).await;
        spinner.finish_and_clear();
        rebuilt.map_err(Error::from)?;
        operator.configuration(None).await.map_err(Error::from)?
    };

    let state = list::State {
        problems: plan.problems,
        ..list::State::default()
    };
    list::print(&args.common.output, &configuration, &state)
}

/// Warns if the command has credentials that the master does not need. The lost master then probably
/// had users, which a rebuild does not bring back.
async fn warn_if_users_are_missing(master: &Remote) -> Result<()> {
    let mut client = master.client().await?;
    if master.args().user.is_none() && master.args().cert.is_none() {
        return Ok(());
    }

    let request = client.request(AuthStatusRequest {});
    let status = client.auth.auth_status(request).await;
    if status.is_ok_and(|status| !status.get_ref().enabled) {
        progress::warn(
            "this master has no authentication, so any of its clients can change the \
             configuration: if the lost one had users, set them up again",
        );
    }
    Ok(())
}
