//! The `put` and `get` workloads on the data plane of the sharded service.

use super::area::Area;
use super::keys::Values;
use super::plan::Data;
use super::stop::Stop;
use super::unary::Kv;
use super::workload::{ClientSlot, Picker, Session};
use crate::error::Interrupted;
use crate::pb::kvtool::data::v1::{GetRequest, Pair, PutRequest, RequestId, ScanRequest};
use crate::shard::ClientId;
use crate::shard::client::ShardClient;
use anyhow::{Context, Result, bail};
use futures_util::{StreamExt, TryStreamExt, stream};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use std::sync::Arc;
use tonic::{Code, Status};

/// The size of the batches that fill the key space, and how many are sent at once.
const BATCH_BYTES: usize = 256 << 10;
const BATCHES_IN_FLIGHT: usize = 4;
/// An estimate of what each pair adds to a batch besides its key and value.
const PAIR_OVERHEAD_BYTES: usize = 32;

/// A client that puts random values.
pub struct ShardPutSession {
    kv: Kv,
    picker: Picker,
    values: Arc<Values>,
    /// The ID of the last write, if writes are numbered.
    id: Option<RequestId>,
}

impl ShardPutSession {
    /// Creates a client for the `put` workload.
    pub fn new(slot: ClientSlot, is_numbered: bool) -> Self {
        let id = if is_numbered {
            Some(RequestId {
                client: ClientId::register().to_string(),
                ..RequestId::default()
            })
        } else {
            None
        };
        Self {
            kv: slot.client.kv,
            picker: slot.picker,
            values: slot.values,
            id,
        }
    }
}

impl Session for ShardPutSession {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        // This client sends one write at a time and never retries it. So each write acknowledges
        // the one before it: write 8 promises that write 7 will not be sent again.
        if let Some(id) = &mut self.id {
            id.acknowledged = id.number;
            id.number += 1;
        }
        let request = PutRequest {
            key: self.picker.key(index),
            value: self.values.pick(self.picker.rng()),
            id: self.id.clone(),
        };
        self.kv.shard_put(request).await?;
        Ok(0)
    }
}

/// A client that reads single keys.
pub struct ShardGetSession {
    kv: Kv,
    picker: Picker,
    stale: bool,
}

impl ShardGetSession {
    /// Creates a client for the `get` workload.
    pub fn new(slot: ClientSlot, stale: bool) -> Self {
        Self {
            kv: slot.client.kv,
            picker: slot.picker,
            stale,
        }
    }
}

impl Session for ShardGetSession {
    async fn send(&mut self, index: u64) -> Result<usize, Status> {
        let request = GetRequest {
            key: self.picker.key(index),
            stale: self.stale,
        };
        let response = self.kv.shard_get(request).await?;
        if !response.found {
            return Err(Status::not_found("key not found: add --prefill"));
        }
        Ok(0)
    }
}

/// Marks `area` unless an earlier run has, as a [`Claim`](super::claim::Claim) does in a keyspace.
pub async fn claim(client: &ShardClient, area: &Area) -> Result<()> {
    if client.get(area.marker()).await?.is_some() {
        return Ok(());
    }

    let range = area.range();
    let mut scan = client.scan(ScanRequest {
        start: range.start,
        end: range.end,
        ..ScanRequest::default()
    });
    while let Some(pairs) = scan.page().await? {
        if let Some(pair) = pairs.iter().find(|pair| area.contains(&pair.key)) {
            bail!(area.occupied_by(&pair.key));
        }
    }

    client.put(area.marker(), "").await?;
    client.close().await;
    Ok(())
}

/// Writes `puts` values, cycling through the keys in order.
pub async fn prefill(client: &ShardClient, data: &Data, puts: u64, stop: &Stop) -> Result<()> {
    let mut rng = SmallRng::seed_from_u64(data.seed);
    let pair_bytes = data.keys.key_bytes() + data.values.value_bytes() + PAIR_OVERHEAD_BYTES;
    let key_count = data.keys.count();
    // A batch may write a key only once.
    let pairs_per_batch = (BATCH_BYTES / pair_bytes).clamp(1, key_count as usize);
    let batches = (0..puts).step_by(pairs_per_batch).map(|from| {
        let pair = |number: u64| Pair {
            key: data.keys.key(number % key_count),
            value: data.values.pick(&mut rng),
        };
        (from..puts.min(from + pairs_per_batch as u64))
            .map(pair)
            .collect()
    });

    let requests = batches.map(|pairs: Vec<Pair>| async move {
        if stop.is_set() {
            return Err(Interrupted.into());
        }
        write(client, pairs).await.context("cannot write the keys")
    });
    stream::iter(requests)
        .buffer_unordered(BATCHES_IN_FLIGHT)
        .try_collect::<()>()
        .await?;

    client.close().await;
    Ok(())
}

async fn write(client: &ShardClient, pairs: Vec<Pair>) -> Result<(), Status> {
    match client.upsert(pairs.clone()).await {
        // The service rejects a batch that spans partitions, so its keys are put one by one.
        Err(status) if status.code() == Code::InvalidArgument => {
            for Pair { key, value } in pairs {
                client.put(key, value).await?;
            }
            Ok(())
        }
        written => written.map(drop),
    }
}
