//! `kvtool version`: prints the versions in the form that etcdctl has.

use super::reply::Reply;
use crate::api::version::EtcdVersion;
use crate::output::OutputArgs;
use crate::server::settings::table;
use anyhow::Result;
use clap::Args;
use serde_json::json;

/// Show the version of this program, and of etcd's API
///
/// `kvtool status` shows the versions of the servers.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool version

JSON and YAML fields:
  version, api_version")]
pub(crate) struct VersionArgs {
    #[command(flatten)]
    output: OutputArgs,
}

pub(crate) fn run(args: &VersionArgs) -> Result<()> {
    let version = env!("CARGO_PKG_VERSION");
    let etcd_version: EtcdVersion = table::ETCD_VERSION.default.parse()?;
    let api_version = etcd_version.minor_release();
    let reply = Reply {
        text: format!("kvtool version: {version}\nAPI version: {api_version}"),
        json: json!({"version": version, "api_version": api_version}),
    };
    reply.print(&args.output)
}
