//! Bulk writes that populate the key space before a run or for a memory measurement.

use super::plan::Data;
use super::stop::Stop;
use crate::client::Client;
use crate::error::retry::Backoff;
use crate::error::{Error, Interrupted, UsageError};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{PutRequest, RangeRequest, RequestOp, TxnRequest};
use anyhow::{Context, Result};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use std::time::Duration;
use tonic::{Code, Status};

/// How long a transaction is retried while the server is at its memory limit. On a small server,
/// the other transactions in flight can use all of that memory.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
/// Transactions stay below etcd's default limits of 128 operations and 1.5 MiB.
pub const TXN_PUTS: u64 = 64;
const TXN_BYTES: u64 = 512 << 10;
/// The number of concurrent transactions.
pub const TXNS_IN_FLIGHT: usize = 16;

/// Writes `puts` values, cycling through the keys in order.
pub async fn write(client: &Client, data: &Data, puts: u64, stop: &Stop) -> Result<()> {
    let mut rng = SmallRng::seed_from_u64(data.seed);
    let put_bytes = (data.keys.key_bytes() + data.values.value_bytes()).max(1) as u64;
    // A transaction may write a key only once.
    let puts_per_txn = TXN_PUTS
        .min(TXN_BYTES / put_bytes)
        .clamp(1, data.keys.count());

    let txns = (0..puts).step_by(puts_per_txn as usize).map(|from| {
        let to = puts.min(from + puts_per_txn);
        let put_at = |number| {
            let key = data.keys.key(number % data.keys.count());
            put(key, data.values.pick(&mut rng))
        };
        Vec::from_iter((from..to).map(put_at))
    });

    let requests = txns.map(|puts| async {
        if stop.is_set() {
            return Err(Interrupted.into());
        }
        let response = put_all(client, puts).await;
        response.context("cannot write the keys").map(drop)
    });
    stream::iter(requests)
        .buffer_unordered(TXNS_IN_FLIGHT)
        .try_collect::<()>()
        .await
}

/// Fails if the server lacks keys that a read workload needs.
pub async fn check(client: &Client, data: &Data) -> Result<()> {
    let (key, range_end) = data.keys.range();
    let request = RangeRequest {
        key,
        range_end,
        count_only: true,
        ..RangeRequest::default()
    };
    let response = client.kv.clone().range(client.request(request)).await;
    let key_count = response
        .context("cannot count the keys")?
        .into_inner()
        .count;

    if key_count >= data.keys.count() as i64 {
        return Ok(());
    }
    Err(UsageError::new(format!(
        "{} holds {key_count} of the {} keys to read under {:?}: add --prefill to write them first",
        client.url(),
        data.keys.count(),
        String::from_utf8_lossy(&data.keys.prefix()),
    ))
    .into())
}

/// Returns a put for [`put_all`].
pub fn put(key: Bytes, value: Bytes) -> PutRequest {
    PutRequest {
        key,
        value,
        ..PutRequest::default()
    }
}

/// Writes the keys in one transaction, and returns the mod revision of each. It retries while the
/// server is at its memory limit, and falls back to single puts if the server rejects such a
/// transaction.
pub async fn put_all(client: &Client, puts: Vec<PutRequest>) -> Result<Vec<i64>, Status> {
    let op = |put: &PutRequest| RequestOp {
        request: Some(Request::RequestPut(put.clone())),
    };
    let txn = TxnRequest {
        success: puts.iter().map(op).collect(),
        ..TxnRequest::default()
    };

    let mut kv = client.kv.clone();
    let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
    let is_at_memory_limit =
        |status: &Status| Error::relayed(status.code(), status.message()) == Error::MemoryLimit;
    let response = loop {
        match kv.txn(txn.clone()).await {
            Err(status) if is_at_memory_limit(&status) && backoff.may_retry() => {
                backoff.pause().await
            }
            response => break response,
        }
    };

    match response {
        // kine, which implements etcd's API on SQL databases, accepts only the transactions that an
        // API server sends. The keys are then put one by one below.
        Err(status) if is_unsupported(&status) => {}
        response => {
            let header = response?.into_inner().header.unwrap_or_default();
            return Ok(vec![header.revision; puts.len()]);
        }
    }

    let mut revisions = Vec::new();
    for put in puts {
        let response = kv.put(put).await?.into_inner();
        revisions.push(response.header.unwrap_or_default().revision);
    }
    Ok(revisions)
}

/// Returns whether the server has rejected a valid request for a reason that etcd does not have.
fn is_unsupported(status: &Status) -> bool {
    let error = Error::relayed(status.code(), status.message());
    status.code() == Code::InvalidArgument && matches!(error, Error::Relayed { .. })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_rejection_that_etcd_lacks_leads_to_single_puts() {
        assert!(is_unsupported(&Status::invalid_argument(
            "no such transaction"
        )));
        assert!(!is_unsupported(&Error::TooManyOps.into()));
        assert!(!is_unsupported(&Status::unavailable("no connection")));
    }
}
