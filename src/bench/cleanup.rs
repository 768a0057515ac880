//! `--cleanup`: deletes the keys that a benchmark wrote, and no others.

use super::keys::Keys;
use crate::client::Client;
use crate::mvcc::keyspace::successor;
use crate::output::progress;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::sync::Arc;

/// The limits on the keys in one page, by number and by total size.
const PAGE_KEYS: usize = 10_000;
const PAGE_BYTES: usize = 8 << 20;
/// Transactions stay below etcd's default limits of 128 operations and 1.5 MiB.
const TXN_DELETES: usize = 64;
const TXN_BYTES: usize = 512 << 10;
const TXNS_IN_FLIGHT: usize = 16;

/// Identifies the keys that a benchmark writes: they have its format, and changed after it began.
#[derive(Debug)]
pub struct Cleanup {
    keys: Arc<Keys>,
    /// The server's revision before the first write.
    revision: i64,
}

impl Cleanup {
    /// Records the server's revision. Call it before the first write.
    pub async fn begin(client: &Client, keys: Arc<Keys>) -> Result<Self> {
        let request = client.request(RangeRequest {
            key: keys.key(0),
            count_only: true,
            ..RangeRequest::default()
        });
        let response = client.kv.clone().range(request).await?.into_inner();
        let revision = response.header.unwrap_or_default().revision;
        Ok(Self { keys, revision })
    }

    /// Deletes the keys that were written since [`Cleanup::begin`].
    pub async fn finish(&self, client: &Client) -> Result<()> {
        progress::waiting("deleting the keys".to_owned(), client, self.delete(client)).await
    }

    async fn delete(&self, client: &Client) -> Result<()> {
        let keys_within = |bytes: usize, max| (bytes / self.keys.key_bytes()).clamp(1, max);
        let mut page_start = self.keys.key(0);
        loop {
            let request = client.request(RangeRequest {
                key: page_start,
                range_end: self.keys.prefix_end(),
                limit: keys_within(PAGE_BYTES, PAGE_KEYS) as i64,
                keys_only: true,
                ..RangeRequest::default()
            });
            let page = client.kv.clone().range(request).await?.into_inner();

            let written_keys = page.kvs.iter().filter(|kv| self.is_written(kv));
            let deletes: Vec<_> = written_keys.map(delete).collect();
            let mut txns = Vec::new();
            for deletes in deletes.chunks(keys_within(TXN_BYTES, TXN_DELETES)) {
                let request = client.request(TxnRequest {
                    success: deletes.to_vec(),
                    ..TxnRequest::default()
                });
                let mut kv = client.kv.clone();
                txns.push(async move { kv.txn(request).await.map(drop) });
            }
            let txns = stream::iter(txns).buffer_unordered(TXNS_IN_FLIGHT);
            txns.try_collect::<()>().await?;

            match page.kvs.last() {
                Some(last) if page.more => page_start = successor(&last.key),
                _ => return Ok(()),
            }
        }
    }

    /// Returns whether the benchmark has written `kv`. A key that only parses as an index is not
    /// enough: `bench/42` has the index 42, but the benchmark's own key may be `bench/000042`.
    fn is_written(&self, kv: &KeyValue) -> bool {
        let index = self.keys.index_of(&kv.key);
        kv.mod_revision > self.revision
            && index.is_some_and(|index| self.keys.fresh(index) == kv.key)
    }
}

fn delete(kv: &KeyValue) -> RequestOp {
    RequestOp {
        request: Some(Request::RequestDeleteRange(DeleteRangeRequest {
            key: kv.key.clone(),
            ..DeleteRangeRequest::default()
        })),
    }
}
