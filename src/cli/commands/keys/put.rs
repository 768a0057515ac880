//! `kvtool put`: writes a key.

use super::print::{PrintArgs, Printer};
use super::service::{KeyspaceArgs, Service, pair, reject};
use super::{condition, operation, parse_lease, parse_ttl};
use crate::cli::commands::refusal;
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer};
use crate::error::UsageError;
use crate::output::encoding::printable_key;
use crate::pb::etcdserverpb::compare::{CompareResult, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseRevokeRequest, PutRequest, PutResponse, RangeRequest, TxnRequest,
};
use crate::shard::{Condition, Version, Write};
use anyhow::{Context, Result, ensure};
use clap::Args;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use tokio::io::AsyncReadExt;

/// The longest value that is read from standard input.
const INPUT_BYTES_MAX: usize = 64 << 20;

/// Write a key
///
/// If a condition does not hold, nothing is written, and the exit code is 4.
///
/// On the master of a sharded service, this writes a key of that service, which has no leases and
/// no revisions.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool put greeting hello
  kvtool put /app/config <config.yaml
  kvtool put offset -- -1
  kvtool put /app/maintenance on --ttl 30m --if-absent
  kvtool put /app/color green --if-value blue

JSON fields:
  header, prev_kv (as in `kvtool get`)")]
pub(crate) struct PutArgs {
    #[command(flatten)]
    write: WriteArgs,
    /// Delete the key after this time, through a new lease
    ///
    /// A plain number is in seconds. The server may raise a TTL of less than a few seconds.
    #[arg(long, value_name = "DURATION", value_parser = parse_ttl, conflicts_with_all = ["lease", "ignore_lease"])]
    ttl: Option<i64>,
    /// Write only if the key does not exist
    #[arg(long, group = "condition", conflicts_with_all = ["ignore_value", "ignore_lease"])]
    if_absent: bool,
    /// Write only if the key has this value
    #[arg(
        long,
        group = "condition",
        value_name = "VALUE",
        allow_negative_numbers = true
    )]
    if_value: Option<OsString>,
    /// Write only if this is the key's mod_revision, or 0 if it is absent
    #[arg(long, group = "condition", value_name = "REVISION", value_parser = clap::value_parser!(i64).range(0..))]
    if_revision: Option<i64>,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// What to write, here and in a transaction.
#[derive(Debug, Args)]
pub(super) struct WriteArgs {
    /// The key
    #[arg(value_name = "KEY")]
    name: OsString,
    /// The value [default: standard input]
    value: Option<OsString>,
    /// Attach the key to this lease, in hexadecimal
    #[arg(long, value_name = "ID", value_parser = parse_lease)]
    lease: Option<i64>,
    /// Also print the previous version
    #[arg(long)]
    prev_kv: bool,
    /// Keep the current value
    #[arg(long, conflicts_with = "value")]
    ignore_value: bool,
    /// Keep the current lease
    #[arg(long, conflicts_with = "lease")]
    ignore_lease: bool,
}

impl WriteArgs {
    pub(super) fn lacks_value(&self) -> bool {
        self.value.is_none() && !self.ignore_value
    }

    pub(super) fn request(&self) -> PutRequest {
        PutRequest {
            key: self.name.clone().into_vec().into(),
            value: self.value.clone().unwrap_or_default().into_vec().into(),
            lease: self.lease.unwrap_or_default(),
            prev_kv: self.prev_kv,
            ignore_value: self.ignore_value,
            ignore_lease: self.ignore_lease,
        }
    }
}

impl PutArgs {
    /// Returns the field that the key must have, if there is a condition.
    fn expected(&self) -> Option<TargetUnion> {
        match &self.if_value {
            Some(value) => Some(TargetUnion::Value(value.clone().into_vec().into())),
            None if self.if_absent => Some(TargetUnion::ModRevision(0)),
            None => self.if_revision.map(TargetUnion::ModRevision),
        }
    }
}

pub(crate) async fn run(args: PutArgs) -> Result<()> {
    let mut printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let client = dialer.connect().await?;

    let mut request = args.write.request();
    if args.write.lacks_value() {
        request.value = read_value().await?.into();
    }

    let response = match args.keyspace.service(&dialer, &client).await? {
        Some(service) => put_in_service(&args, &service, request).await?,
        None => put_in_keyspace(&args, client, request).await?,
    };

    let json = printer.put_json(&response);
    printer.response(json, "OK", response.prev_kv.as_slice())
}

async fn read_value() -> Result<Vec<u8>> {
    let mut value = Vec::new();
    let mut input = tokio::io::stdin().take(INPUT_BYTES_MAX as u64 + 1);
    let read = input.read_to_end(&mut value).await;
    let length = read.context("cannot read standard input")?;
    // A command that fails earlier in the pipe must not empty the key.
    ensure!(
        (1..=INPUT_BYTES_MAX).contains(&length),
        UsageError::new("standard input must have 1 byte to 64 MiB: for no value, give ''")
    );
    Ok(value)
}

async fn put_in_keyspace(
    args: &PutArgs,
    mut client: Client,
    mut request: PutRequest,
) -> Result<PutResponse> {
    if let Some(ttl) = args.ttl {
        let grant = client.request(LeaseGrantRequest { id: 0, ttl });
        let granted = client.lease.lease_grant(grant).await;
        request.lease = granted.context("cannot grant a lease")?.into_inner().id;
    }
    let Some(expected) = args.expected() else {
        return Ok(client.kv.put(client.request(request)).await?.into_inner());
    };

    let lease = request.lease;
    let refused = unmet(&request.key, &expected);
    if let Some(response) = put_if(&mut client, request, expected).await? {
        return Ok(response);
    }

    if args.ttl.is_some() {
        // A script that waits for its condition would otherwise pile up leases. One that cannot be
        // revoked has no key, and expires.
        let revoke = client.request(LeaseRevokeRequest { id: lease });
        let _ = client.lease.lease_revoke(revoke).await;
    }
    Err(refused)
}

/// Writes a key if it has the `expected` field, and otherwise returns `None`.
async fn put_if(
    client: &mut Client,
    request: PutRequest,
    expected: TargetUnion,
) -> Result<Option<PutResponse>> {
    // kine accepts a condition only together with this read.
    let read = RangeRequest {
        key: request.key.clone(),
        ..RangeRequest::default()
    };
    let txn = TxnRequest {
        compare: vec![condition(
            request.key.clone(),
            CompareResult::Equal,
            expected,
        )],
        success: vec![operation(Request::RequestPut(request))],
        failure: vec![operation(Request::RequestRange(read))],
    };
    let mut done = client.kv.txn(client.request(txn)).await?.into_inner();
    if !done.succeeded {
        return Ok(None);
    }

    let prev_kv = match done.responses.pop().and_then(|only| only.response) {
        Some(Response::ResponsePut(put)) => put.prev_kv,
        _ => None,
    };
    Ok(Some(PutResponse {
        header: done.header,
        prev_kv,
    }))
}

async fn put_in_service(
    args: &PutArgs,
    service: &Service,
    request: PutRequest,
) -> Result<PutResponse> {
    let lease_flags = [
        ("--ttl", args.ttl.is_some()),
        ("--lease", request.lease != 0),
        ("--ignore-lease", request.ignore_lease),
        ("--ignore-value", request.ignore_value),
    ];
    reject("leases", &lease_flags)?;
    let has_revision = args.if_revision.is_some_and(|revision| revision > 0);
    reject("revisions", &[("--if-revision", has_revision)])?;
    let PutRequest { key, value, .. } = request;
    ensure!(!key.is_empty(), UsageError::new("the key is empty"));

    let expected = args.expected();
    if expected.is_none() && request.prev_kv {
        return Ok(PutResponse {
            header: None,
            prev_kv: service.replace(key, Some(value)).await?,
        });
    }

    let previous = match &expected {
        Some(TargetUnion::Value(value)) => Some(value.clone()),
        _ => None,
    };
    let version = previous.as_deref().map(Version::of);
    let write = Write::Put([(key.clone(), value)].into());
    let precondition = expected.is_some().then(|| Condition::has_version(version));
    let is_written = service.write(write, precondition).await?;
    if !is_written && let Some(expected) = expected {
        return Err(unmet(&key, &expected));
    }

    let previous = previous.filter(|_| request.prev_kv);
    Ok(PutResponse {
        header: None,
        prev_kv: previous.map(|value| pair(key, value)),
    })
}

/// Returns the error for a key that does not have the `expected` field.
fn unmet(key: &[u8], expected: &TargetUnion) -> anyhow::Error {
    let problem = match expected {
        TargetUnion::ModRevision(0) => "exists already",
        TargetUnion::ModRevision(_) => "is missing or has another revision",
        _ => "is missing or has another value",
    };
    let key = printable_key(key);
    refusal(&format!("{key} {problem}, so nothing was written"))
}
