//! `kvtool get`, `put`, `del`, `watch`, `txn`, `lock` and `elect`, which have etcdctl's flags and output.

pub(crate) mod del;
pub(crate) mod get;
pub(crate) mod lock;
pub(super) mod print;
pub(crate) mod put;
pub(super) mod service;
pub(crate) mod txn;
pub(crate) mod watch;

use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::client::{Client, Dialer};
use crate::error::UsageError;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::{Compare, RangeRequest, RangeResponse, RequestOp, request_op};
use crate::shard::Scanner;
use crate::shard::remote::Remote;
use bytes::Bytes;
use clap::Args;
use service::Service;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use tonic::Status;

/// A key or a range of keys.
#[derive(Debug, Args)]
pub(super) struct RangeArgs {
    /// The key, or the start of the range
    #[arg(value_name = "KEY")]
    start: OsString,
    /// End of the range (exclusive)
    #[arg(conflicts_with_all = ["prefix", "from_key"])]
    range_end: Option<OsString>,
    /// Select all keys that begin with KEY
    #[arg(long, conflicts_with = "from_key")]
    prefix: bool,
    /// Select KEY and all keys after it
    #[arg(long)]
    from_key: bool,
}

impl RangeArgs {
    /// Returns a request for the selected keys.
    pub(super) fn request(&self) -> Result<RangeRequest, UsageError> {
        let key = self.start.as_bytes();
        let KeyRange { start, end } = match &self.range_end {
            Some(end) if *end > self.start => KeyRange::between(key, end.as_bytes()),
            Some(_) => return Err(UsageError::new("KEY must sort before RANGE_END")),
            None if self.prefix => KeyRange::prefix(key),
            None if self.from_key => KeyRange::between(key, b""),
            None if key.is_empty() => return Err(UsageError::new("the key is empty")),
            None => KeyRange {
                start: Bytes::copy_from_slice(key),
                end: Bytes::new(),
            },
        };
        Ok(RangeRequest {
            key: start,
            range_end: end,
            ..RangeRequest::default()
        })
    }

    /// Returns the selected range in a sharded service, where the empty key can exist. `None` means
    /// no upper bound.
    fn bounds(&self) -> Result<(Bytes, Option<Bytes>), UsageError> {
        let start = Bytes::copy_from_slice(self.start.as_bytes());
        let end = self.request()?.range_end;
        let end = match end[..] {
            [] => Some(successor(&start)),
            [0] => None,
            _ => Some(end),
        };
        Ok((start, end))
    }

    fn scanner(&self, service: &Service, is_stale: bool) -> Result<Scanner<Remote>, UsageError> {
        let (start, end) = self.bounds()?;
        Ok(Scanner::new(service.router.clone(), start, end, is_stale))
    }

    /// Returns the key, unless a range is selected.
    fn single_key(&self) -> Option<Bytes> {
        let is_range = self.range_end.is_some() || self.prefix || self.from_key;
        (!is_range).then(|| Bytes::copy_from_slice(self.start.as_bytes()))
    }
}

async fn read(client: &Client, request: RangeRequest) -> Result<RangeResponse, Status> {
    let response = client.kv.clone().range(client.request(request)).await;
    Ok(response?.into_inner())
}

/// Counts the keys of a request, for which a server reads only its index.
async fn count(client: &Client, mut request: RangeRequest) -> Result<RangeResponse, Status> {
    request.count_only = true;
    read(client, request).await
}

/// Reads the keys of a request in batches, so that the server never holds all of them.
async fn scan<'a>(dialer: &'a Dialer, request: &RangeRequest) -> anyhow::Result<Scan<'a>> {
    Scan::open(dialer, scan_request(request)).await
}

fn scan_request(request: &RangeRequest) -> ScanRequest {
    ScanRequest {
        range: KeyRange::between(&request.key, &request.range_end),
        revision: request.revision,
        keys_only: request.keys_only,
        limit: request.limit as u64,
        page_keys: PAGE_KEYS_MAX as usize,
    }
}

/// Returns the condition that a field of `key` is in `relation` to `operand`, which names the field.
fn condition(key: Bytes, relation: CompareResult, operand: TargetUnion) -> Compare {
    let target = match operand {
        TargetUnion::Version(_) => CompareTarget::Version,
        TargetUnion::CreateRevision(_) => CompareTarget::Create,
        TargetUnion::ModRevision(_) => CompareTarget::Mod,
        TargetUnion::Value(_) => CompareTarget::Value,
        TargetUnion::Lease(_) => CompareTarget::Lease,
    };
    Compare {
        key,
        result: relation.into(),
        target: target.into(),
        target_union: Some(operand),
        range_end: Bytes::new(),
    }
}

fn operation(request: request_op::Request) -> RequestOp {
    RequestOp {
        request: Some(request),
    }
}

/// Parses the TTL of a lease, in seconds or with a unit.
pub(super) fn parse_ttl(text: &str) -> Result<i64, String> {
    let ttl = crate::units::duration::parse_with_default_unit(text, "s")?;
    match i64::try_from(ttl.as_secs()) {
        Ok(seconds @ 1..) if ttl.subsec_nanos() == 0 => Ok(seconds),
        _ => Err("a TTL is 1 or more whole seconds, as in 30, 90s or 1h".to_owned()),
    }
}

/// Parses the ID of a lease, which is hexadecimal.
pub(super) fn parse_lease(id: &str) -> Result<i64, std::num::ParseIntError> {
    u64::from_str_radix(id, 16).map(u64::cast_signed)
}
