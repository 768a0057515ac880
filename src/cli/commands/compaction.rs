//! `kvtool compaction`: etcdctl's compaction, which is one request.

use super::member::Common;
use super::reply::Reply;
use super::scope::OneKeyspaceArgs;
use crate::client::Dialer;
use crate::output::progress;
use crate::pb::etcdserverpb::CompactionRequest;
use anyhow::Result;
use clap::Args;

/// Discard the history before a revision, as etcdctl does
///
/// `kvtool compact` can also choose the revision, reports the space that is freed, and is safe to
/// repeat.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool compaction 4711 --physical

JSON and YAML fields:
  header")]
pub(crate) struct CompactionArgs {
    /// The oldest revision that stays readable
    #[arg(value_parser = clap::value_parser!(i64).range(1..))]
    revision: i64,
    /// Wait until the old versions are deleted
    #[arg(long)]
    physical: bool,
    #[command(flatten)]
    keyspace: OneKeyspaceArgs,
    #[command(flatten)]
    common: Common,
}

pub(crate) async fn run(args: CompactionArgs) -> Result<()> {
    let CompactionArgs {
        revision,
        physical,
        keyspace,
        common,
    } = args;
    let dialer = Dialer::new(&common.client)?;
    let mut client = dialer.connect().await?;
    keyspace.check(&dialer, &client).await?;

    let message = CompactionRequest { revision, physical };
    let response = if physical {
        // The deletion takes as long as the history is large, so this request has no timeout.
        let _spinner = progress::timed(format!("compacting to revision {revision}"));
        client.kv.compact(message).await?
    } else {
        client.kv.compact(client.request(message)).await?
    };
    let text = format!("compacted revision {revision}");
    Reply::done(text, response.into_inner().header).print(&common.output)
}
