//! `kvtool get`, `put`, `del` and `watch`, which have etcdctl's flags and output.

pub(crate) mod del;
pub(crate) mod get;
mod print;
pub(crate) mod put;
pub(super) mod service;
pub(crate) mod watch;

use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::client::{Client, Dialer};
use crate::error::UsageError;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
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
struct RangeArgs {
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
    fn request(&self) -> Result<RangeRequest, UsageError> {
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

    /// Returns a scan of the selected keys in a sharded service, where the empty key can exist.
    fn scanner(&self, service: &Service, is_stale: bool) -> Result<Scanner<Remote>, UsageError> {
        let start = Bytes::copy_from_slice(self.start.as_bytes());
        let end = self.request()?.range_end;
        let end = match end[..] {
            [] => Some(successor(&start)),
            [0] => None,
            _ => Some(end),
        };
        Ok(Scanner::new(service.0.clone(), start, end, is_stale))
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
    let request = ScanRequest {
        range: KeyRange::between(&request.key, &request.range_end),
        revision: request.revision,
        keys_only: request.keys_only,
        limit: request.limit as u64,
        page_keys: PAGE_KEYS_MAX as usize,
    };
    Scan::open(dialer, request).await
}
