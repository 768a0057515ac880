//! Reads the size and the quota of a server's store.

use super::Client;
use super::metrics::Metrics;
use std::time::Duration;
use tokio::time::timeout;

const METRICS_TIMEOUT: Duration = Duration::from_secs(2);

/// The size of a store and its limit, in bytes.
pub(crate) struct Space {
    pub(crate) used: u64,
    pub(crate) quota: u64,
}

/// Returns `None` if the server does not respond or reports no quota. The quota comes from the
/// metrics or, if those cannot be fetched, from the Status RPC.
pub(crate) async fn read_space(client: &Client) -> Option<Space> {
    let status = client.status().await.ok().map(|(status, _)| status);
    let metrics = timeout(METRICS_TIMEOUT, Metrics::fetch(client.endpoint())).await;
    let metrics = metrics.ok().and_then(Result::ok);

    let quota = match &metrics {
        Some(metrics) => metrics.quota_bytes()?,
        None => status.as_ref()?.db_size_quota.max(0) as u64,
    };
    let used = match status {
        Some(status) => status.db_size_in_use.max(0) as u64,
        // etcd may report its status only to root.
        None => metrics?.sum("etcd_mvcc_db_total_size_in_use_in_bytes")? as u64,
    };
    (quota > 0).then_some(Space { used, quota })
}

/// Like [`read_space`], but the quota is at most what the keyspace can reach in a store that it
/// shares with others.
pub(crate) async fn read_usable_space(client: &Client) -> Option<Space> {
    let (own, shared) = tokio::join!(read_space(client), read_shared_space(client));
    own.into_iter()
        .chain(shared)
        .min_by_key(|space| space.quota)
}

async fn read_shared_space(client: &Client) -> Option<Space> {
    let (status, metadata) = client.status().await.ok()?;
    let used = status.db_size_in_use.max(0) as u64;
    let quota = used.saturating_add(metadata.details.shared_room_bytes?);
    Some(Space { used, quota })
}
