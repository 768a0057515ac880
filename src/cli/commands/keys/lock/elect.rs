//! `kvtool elect`: an election is a lock whose key holds the leader's proposal.

use super::connection::Connection;
use super::contender::keys_of;
use super::{Claim, hold_until_signal};
use crate::cli::commands::child::EndSignals;
use crate::cli::commands::keys::parse_ttl;
use crate::cli::commands::keys::print::{PrintArgs, Printer};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::etcdserverpb::range_request::SortOrder;
use anyhow::Result;
use clap::Args;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

/// Stand in an election, or follow its leader
///
/// With a proposal, the command waits until it is the leader, prints its key and the proposal, and
/// resigns when it gets a signal. It fails as soon as it may no longer be the leader. Candidates of
/// kvtool and etcdctl can stand in the same election.
#[derive(Debug, Args)]
#[command(
    group = clap::ArgGroup::new("role").required(true),
    override_usage = "kvtool elect [OPTIONS] <NAME> <PROPOSAL|--listen>",
    after_help = "\
Examples:
  kvtool elect scheduler node-1
  kvtool elect scheduler --listen

JSON fields, with one leader on each line:
  header, count, more, kvs (as in `kvtool get`)"
)]
pub(crate) struct ElectArgs {
    /// The name of the election, whose keys begin with NAME/
    name: OsString,
    /// What listeners see while this candidate leads, such as its address
    #[arg(group = "role")]
    proposal: Option<OsString>,
    /// Print the leader's key and proposal whenever they change
    #[arg(short, long, group = "role")]
    listen: bool,
    /// How long the leadership outlasts a leader that has died, in seconds or with a unit
    #[arg(long, value_name = "DURATION", default_value = "60", value_parser = parse_ttl, conflicts_with = "listen")]
    ttl: i64,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: ElectArgs) -> Result<()> {
    if let Some(proposal) = args.proposal {
        let claim = Claim {
            name: &args.name,
            value: proposal.into_vec().into(),
            ttl: args.ttl,
        };
        return hold_until_signal(&args.client, &args.print, claim).await;
    }

    let candidates = keys_of(&args.name, SortOrder::Ascend)?;
    let printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let mut signals = EndSignals::listen()?;
    tokio::select! {
        outcome = listen(&dialer, candidates, printer) => outcome,
        _ = signals.next() => Ok(()),
    }
}

async fn listen(dialer: &Dialer, candidates: RangeRequest, mut printer: Printer) -> Result<()> {
    let mut connection = Connection::open(dialer).await?;
    let mut printed_revision = 0;
    loop {
        let oldest = connection.read(&candidates).await?;
        if let Some(leader) = oldest.kvs.first()
            && leader.mod_revision != printed_revision
        {
            printed_revision = leader.mod_revision;
            printer.range(&oldest)?;
        }

        let RangeRequest { key, range_end, .. } = candidates.clone();
        connection
            .wait_for_change(key, range_end, oldest.header)
            .await;
    }
}
