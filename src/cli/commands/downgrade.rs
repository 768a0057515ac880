//! `kvtool downgrade`: prepares an etcd cluster for the previous minor version.

use super::member::Common;
use super::reply::{Reply, shown};
use crate::client::Client;
use crate::pb::etcdserverpb::DowngradeRequest;
use crate::pb::etcdserverpb::downgrade_request::DowngradeAction;
use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::json;

/// Prepare an etcd cluster for its previous minor version
///
/// This concerns etcd's version, and not the release of kvtool.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool downgrade validate 3.6 && kvtool downgrade enable 3.6")]
pub(crate) struct DowngradeArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check that the cluster can go back to a version
    #[command(after_help = "\
Examples:
  kvtool downgrade validate 3.6

JSON and YAML fields:
  header, version (of the cluster)")]
    Validate {
        /// The version to go back to
        #[arg(value_name = "VERSION")]
        target: String,
        #[command(flatten)]
        common: Common,
    },
    /// Begin the downgrade; then restart each member with the older version
    #[command(after_help = "\
Examples:
  kvtool downgrade enable 3.6

JSON and YAML fields:
  header, version (of the cluster)")]
    Enable {
        /// The version to go back to
        #[arg(value_name = "VERSION")]
        target: String,
        #[command(flatten)]
        common: Common,
    },
    /// Cancel a downgrade that has begun
    #[command(after_help = "\
Examples:
  kvtool downgrade cancel

JSON and YAML fields:
  header, version (of the cluster)")]
    Cancel {
        #[command(flatten)]
        common: Common,
    },
}

pub(crate) async fn run(DowngradeArgs { action }: DowngradeArgs) -> Result<()> {
    let (action, version, common) = match action {
        Action::Validate { target, common } => (DowngradeAction::Validate, target, common),
        Action::Enable { target, common } => (DowngradeAction::Enable, target, common),
        Action::Cancel { common } => (DowngradeAction::Cancel, String::new(), common),
    };

    let mut client = Client::connect(&common.client).await?;
    let request = client.request(DowngradeRequest {
        action: action.into(),
        version,
    });
    let response = client.maintenance.downgrade(request).await?.into_inner();

    let text = format!(
        "Downgrade {} success, cluster version {}",
        action.as_str_name().to_lowercase(),
        shown(&response.version)
    );
    let fields = json!({"version": response.version});
    Reply::with_fields(text, response.header, fields).print(&common.output)
}
