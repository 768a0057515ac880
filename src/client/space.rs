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
