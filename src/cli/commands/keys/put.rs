//! `kvtool put`: writes a key.

use super::print::{PrintArgs, Printer, header};
use super::service::{KeyspaceArgs, Service, pair, reject};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::pb::etcdserverpb::{PutRequest, PutResponse};
use crate::shard::Write;
use anyhow::{Context, Result, ensure};
use clap::Args;
use serde_json::json;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use tokio::io::AsyncReadExt;

/// The longest value that is read from standard input.
const INPUT_BYTES_MAX: usize = 64 << 20;

/// Write a key
///
/// On the master of a sharded service, this writes a key of that service.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool put greeting hello
  kvtool put /app/config <config.yaml
  kvtool put offset -- -1

JSON fields:
  header, prev_kv (as in `kvtool get`)")]
pub(crate) struct PutArgs {
    /// The key
    #[arg(value_name = "KEY")]
    name: OsString,
    /// The value [default: standard input]
    value: Option<OsString>,
    /// Attach the key to this lease, in hexadecimal
    #[arg(long, value_name = "ID", value_parser = |id: &str| u64::from_str_radix(id, 16))]
    lease: Option<u64>,
    /// Also print the previous version
    #[arg(long)]
    prev_kv: bool,
    /// Keep the current value
    #[arg(long, conflicts_with = "value")]
    ignore_value: bool,
    /// Keep the current lease
    #[arg(long, conflicts_with = "lease")]
    ignore_lease: bool,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: PutArgs) -> Result<()> {
    let mut printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let mut client = dialer.connect().await?;

    let mut value = args.value.clone().unwrap_or_default().into_vec();
    if args.value.is_none() && !args.ignore_value {
        let mut input = tokio::io::stdin().take(INPUT_BYTES_MAX as u64 + 1);
        let read = input.read_to_end(&mut value).await;
        let length = read.context("cannot read standard input")?;
        // A command that fails earlier in the pipe must not empty the key.
        ensure!(
            (1..=INPUT_BYTES_MAX).contains(&length),
            UsageError::new("standard input must have 1 byte to 64 MiB: for no value, give ''")
        );
    }

    let request = PutRequest {
        key: args.name.into_vec().into(),
        value: value.into(),
        lease: args.lease.unwrap_or_default() as i64,
        prev_kv: args.prev_kv,
        ignore_value: args.ignore_value,
        ignore_lease: args.ignore_lease,
    };
    let response = match args.keyspace.service(&dialer, &client).await? {
        Some(service) => put_in_service(&service, request).await?,
        None => client.kv.put(client.request(request)).await?.into_inner(),
    };

    let previous = response.prev_kv.as_ref().map(|kv| printer.json(kv));
    let json = json!({"header": header(response.header), "prev_kv": previous});
    printer.response(json, "OK", response.prev_kv.as_slice())
}

async fn put_in_service(service: &Service, request: PutRequest) -> Result<PutResponse> {
    reject(&[
        ("--lease", request.lease != 0),
        ("--ignore-lease", request.ignore_lease),
        ("--ignore-value", request.ignore_value),
    ])?;
    let PutRequest { key, value, .. } = request;
    ensure!(!key.is_empty(), UsageError::new("the key is empty"));

    let writing = service.write(async |router| {
        if request.prev_kv {
            return router.replace(key.clone(), Some(value)).await;
        }
        let write = Write::Put([(key.clone(), value)].into());
        router.write(write).await.map(|()| None)
    });
    let previous = writing.await?;
    Ok(PutResponse {
        prev_kv: previous.map(|value| pair(key, value)),
        ..PutResponse::default()
    })
}
