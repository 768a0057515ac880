//! `kvtool shard rebuild`: refills a lost master from the groups.

use super::list;
use crate::cli::commands::member::Common;
use crate::client::is_denied;
use crate::error::{Error, UsageError};
use crate::output::progress;
use crate::pb::etcdserverpb::AuthStatusRequest;
use crate::shard::remote::Remote;
use crate::shard::{Configuration, Keyspace, Operator, Router};
use anyhow::{Result, bail};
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
    /// Accept a master without authentication, although a group has it
    #[arg(long)]
    without_auth: bool,
    #[command(flatten)]
    common: Common,
}

pub(super) async fn run(args: RebuildArgs) -> Result<()> {
    let split = |urls: &String| urls.split(',').map(str::to_owned).collect();
    let given: Vec<Vec<String>> = args.groups.iter().map(split).collect();
    let master = Remote::new(args.common.client)?;
    let operator = Operator::new(Router::new(master.clone()));

    let planning = operator.plan_rebuild(&given, args.force);
    let plan = planning.await.map_err(Error::from)?;
    if !args.without_auth {
        fail_if_users_are_missing(&master, &plan.configuration).await?;
    }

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

/// Fails if a group has authentication and the master has none. The lost master then probably had
/// users, which a rebuild does not bring back.
async fn fail_if_users_are_missing(master: &Remote, known: &Configuration) -> Result<()> {
    let has_credentials = master.args().user.is_some() || master.args().cert.is_some();
    if !has_credentials || has_authentication(master).await != Some(false) {
        return Ok(());
    }

    for (name, urls) in &known.groups {
        if let Ok(group) = master.beside(urls)
            && has_authentication(&group).await == Some(true)
        {
            bail!(UsageError::new(format!(
                "group {} has authentication and this master has none, so any of its clients could \
                 change the configuration: set up its users again, or add --without-auth",
                name.escape_debug()
            )));
        }
    }
    Ok(())
}

/// Returns whether a cluster has authentication enabled, or `None` if it does not say.
async fn has_authentication(cluster: &Remote) -> Option<bool> {
    let mut client = cluster.client().await.ok()?;
    let request = client.request(AuthStatusRequest {});
    match client.auth.auth_status(request).await {
        Ok(status) => Some(status.get_ref().enabled),
        Err(status) => is_denied(&status).then_some(true),
    }
}
