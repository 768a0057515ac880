//! `kvtool lease keep-alive`: renews a lease until it ends or the command is stopped.

use super::beside_header;
use crate::cli::commands::keys::parse_lease;
use crate::cli::commands::member::Common;
use crate::client::{Client, Dialer};
use crate::error::Error;
use crate::error::retry::{COMMAND_PAUSE, may_succeed_later};
use crate::output::{Format, one_line};
use crate::pb::etcdserverpb::LeaseKeepAliveResponse;
use anyhow::{Context, Result, bail};
use clap::Args;
use serde_json::json;
use std::io::{self, Write};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tonic::Status;

/// How often a lease is renewed within its TTL.
const RENEWALS_PER_TTL: u32 = 3;

/// Renew a lease until this command is stopped
///
/// If an endpoint fails, the command goes on with the next. As in etcdctl, it ends with exit code 0
/// once the lease has been revoked or has expired. The exit code is 3 if no server has responded for
/// a whole TTL. To run a command only while a lease lasts, use `kvtool lock`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool lease keep-alive 694d77aa9e38260f
  kvtool lease keep-alive 694d77aa9e38260f --once

JSON and YAML fields:
  One document per renewal: ID (a decimal number), TTL, and the fields of the response's header")]
pub(super) struct KeepAliveArgs {
    /// Lease ID in hexadecimal
    #[arg(value_parser = parse_lease)]
    id: i64,
    /// Renew the lease only once, and fail if it does not exist
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    common: Common,
}

pub(super) async fn run(KeepAliveArgs { id, once, common }: KeepAliveArgs) -> Result<()> {
    let format = common.output.format;
    let dialer = Dialer::new(&common.client)?;
    let mut client = dialer.connect().await?;

    let mut renewal = renew_within(common.client.command_timeout, &client, id).await?;
    if once && renewal.ttl <= 0 {
        bail!(Error::LeaseNotFound);
    }

    while renewal.ttl > 0 {
        print(&renewal, format)?;
        if once {
            return Ok(());
        }

        let ttl = Duration::from_secs(renewal.ttl.unsigned_abs());
        let expires_at = Instant::now() + ttl;
        let interval = ttl / RENEWALS_PER_TTL;
        sleep(interval).await;

        // An attempt that hangs must leave time for another endpoint.
        let limit = common.client.command_timeout.min(interval);
        renewal = loop {
            match renew_within(limit, &client, id).await {
                Err(status) if may_succeed_later(&status) && Instant::now() < expires_at => {}
                outcome => break outcome.context("cannot renew the lease")?,
            }
            sleep(COMMAND_PAUSE.min(interval / 10)).await;
            if let Ok(next) = dialer.connect_behind(&client).await {
                client = next;
            }
        };
    }

    if format == Format::Table {
        writeln!(io::stdout(), "lease {id:016x} expired or revoked.")?;
    }
    Ok(())
}

async fn renew_within(
    limit: Duration,
    client: &Client,
    id: i64,
) -> Result<LeaseKeepAliveResponse, Status> {
    let response = timeout(limit, client.renew_lease(id)).await;
    response.unwrap_or_else(|_| Err(Status::deadline_exceeded("no response")))
}

fn print(renewal: &LeaseKeepAliveResponse, format: Format) -> io::Result<()> {
    let LeaseKeepAliveResponse { header, id, ttl } = *renewal;
    let json = one_line(beside_header(json!({"ID": id, "TTL": ttl}), header));
    let mut out = io::stdout();
    match format {
        Format::Table => writeln!(out, "lease {id:016x} keepalived with TTL({ttl})"),
        Format::Json => writeln!(out, "{json}"),
        Format::Yaml => writeln!(out, "--- {json}"),
    }
}
