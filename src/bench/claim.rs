//! Reserves an area for a run, and afterwards deletes the keys that the run wrote, and no others.

use super::area::{Area, find_key};
use super::prefill;
use crate::client::{Client, Dialer};
use crate::mvcc::keyspace::successor;
use crate::output::progress;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest};
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};

/// The limits on the keys in one page, by number and by total size.
const PAGE_KEYS: usize = 10_000;
const PAGE_BYTES: usize = 8 << 20;
/// Transactions stay below etcd's default limits of 128 operations and 1.5 MiB.
const TXN_DELETES: usize = 64;
const TXN_BYTES: usize = 512 << 10;
const TXNS_IN_FLIGHT: usize = 16;

/// A run's right to write the keys of an area.
#[derive(Debug)]
pub struct Claim {
    area: Area,
    /// The server's revision before the first write.
    revision: i64,
    /// Whether this run has written the marker.
    is_new: bool,
}

impl Claim {
    /// Marks the area, unless an earlier run has. Fails if it has keys but no marker. Call this
    /// before the first write.
    pub async fn take(dialer: &Dialer, client: &Client, area: Area) -> Result<Self> {
        const FAILURE: &str = "cannot find out whether the benchmark would overwrite keys";
        let request = client.request(RangeRequest {
            key: area.marker(),
            ..RangeRequest::default()
        });
        let marker = client.kv.clone().range(request).await;
        let marker = marker.context(FAILURE)?.into_inner();

        let is_new = marker.kvs.is_empty();
        if is_new {
            let finding = find_key(dialer, area.range(), |key| area.contains(key));
            if let Some(key) = finding.await.context(FAILURE)? {
                bail!(area.occupied_by(&key));
            }
            let put = prefill::put(area.marker(), Bytes::new());
            let written = prefill::put_all(client, vec![put]).await;
            written.context("cannot write the keys")?;
        }
        Ok(Self {
            area,
            revision: marker.header.unwrap_or_default().revision,
            is_new,
        })
    }

    /// Deletes the keys of the area that were written since [`Claim::take`].
    pub async fn clean_up(&self, client: &Client) -> Result<()> {
        let _spinner = progress::timed("deleting the keys".to_owned());
        self.delete_keys(client).await?;
        if self.is_new {
            delete_all(client, vec![delete(self.area.marker())]).await?;
        }
        Ok(())
    }

    async fn delete_keys(&self, client: &Client) -> Result<()> {
        let keys_within = |bytes: usize, max| (bytes / self.area.key_bytes()).clamp(1, max);
        let range = self.area.range();
        let mut page_start = range.start;
        loop {
            let request = client.request(RangeRequest {
                key: page_start,
                range_end: range.end.clone(),
                limit: keys_within(PAGE_BYTES, PAGE_KEYS) as i64,
                keys_only: true,
                ..RangeRequest::default()
            });
            let page = client.kv.clone().range(request).await?.into_inner();

            let kvs = page.kvs.iter();
            let written =
                kvs.filter(|kv| kv.mod_revision > self.revision && self.area.contains(&kv.key));
            let deletes: Vec<_> = written.map(|kv| delete(kv.key.clone())).collect();
            let mut txns = Vec::new();
            for deletes in deletes.chunks(keys_within(TXN_BYTES, TXN_DELETES)) {
                txns.push(delete_all(client, deletes.to_vec()));
            }
            let txns = stream::iter(txns).buffer_unordered(TXNS_IN_FLIGHT);
            txns.try_collect::<()>().await?;

            match page.kvs.last() {
                Some(last) if page.more => page_start = successor(&last.key),
                _ => return Ok(()),
            }
        }
    }
}

async fn delete_all(client: &Client, deletes: Vec<RequestOp>) -> Result<()> {
    let request = client.request(TxnRequest {
        success: deletes,
        ..TxnRequest::default()
    });
    client.kv.clone().txn(request).await?;
    Ok(())
}

fn delete(key: Bytes) -> RequestOp {
    RequestOp {
        request: Some(Request::RequestDeleteRange(DeleteRangeRequest {
            key,
            ..DeleteRangeRequest::default()
        })),
    }
}
