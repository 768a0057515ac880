//! `kvtool enable-compression`: lets a cluster from an earlier release compress its values.

use super::confirm::confirm;
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::OutputArgs;
use crate::pb::kvtool::admin::v1::EnableCompressionRequest;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use anyhow::{Context, Result, ensure};
use clap::Args;
use serde::Serialize;

/// Let a cluster from an earlier release compress its values
///
/// Only a cluster that still runs kvtool 0.8.0 can need this command. Later releases enable compression
/// when they open the data, so the command reports that it is already enabled.
///
/// The command applies to all present and future tenants. Stored values stay as they are until they are overwritten.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool enable-compression --dry-run
  kvtool enable-compression --endpoints http://10.0.0.1:2379 --yes

JSON and YAML fields:
  outcome (enabled, already-enabled or dry-run)")]
pub struct EnableCompressionArgs {
    /// Check the versions of the servers, but change nothing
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
#[serde(tag = "outcome", rename_all = "kebab-case")]
enum Report {
    Enabled,
    AlreadyEnabled,
    DryRun,
}

pub(crate) async fn run(args: EnableCompressionArgs) -> Result<()> {
    ensure!(
        args.client.tenant.is_none(),
        UsageError::new("compression is enabled for all tenants at once: remove --tenant")
    );

    let dialer = Dialer::new(&args.client)?;
    // A dry run always comes first, so that the user is asked to confirm only a change that is both
    // needed and possible.
    let was_enabled = send(&dialer, EnableCompressionRequest { dry_run: true }).await?;
    let report = if was_enabled {
        Report::AlreadyEnabled
    } else if args.dry_run {
        Report::DryRun
    } else {
        if !args.yes {
            let action = "change the cluster to a format that kvtool 0.3.0 cannot open";
            confirm(action, "yes", "yes")?;
        }
        send(&dialer, EnableCompressionRequest { dry_run: false }).await?;
        Report::Enabled
    };

    args.output.print(&report, |report| {
        String::from(match report {
            Report::Enabled => "enabled compression; stored values stay as they are",
            Report::AlreadyEnabled => "compression is already enabled",
            Report::DryRun => "every server supports compression; nothing was changed",
        })
    })
}

/// Sends the request on a new connection, and returns whether compression was enabled before it.
async fn send(dialer: &Dialer, message: EnableCompressionRequest) -> Result<bool> {
    let client = dialer.connect().await?;
    let request = client.request(message);
    let mut backend = BackendClient::new(client.transport.clone());
    let response = backend.enable_compression(request).await;
    let response = response.context("cannot enable compression")?;
    Ok(response.get_ref().was_enabled)
}
