//! Keeps a benchmark from filling the quota of a store that has other data.

use super::stop::Stop;
use super::target::BenchServer;
use crate::client::metrics::Metrics;
use crate::client::scan::KeyRange;
use crate::client::{Client, Dialer};
use crate::error::Error;
use crate::output::bytes;
use crate::pb::etcdserverpb::RangeRequest;
use anyhow::Result;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::Code;

/// The share of its quota up to which a store may be filled.
const FILL_PERCENT_MAX: u64 = 80;
/// etcd updates its size every 100 ms.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const METRICS_TIMEOUT: Duration = Duration::from_secs(2);
const DEFAULT_PREFIX: &str = "bench/";

/// Refuses a load that is known to be too large, and stops one that turns out to be.
#[derive(Clone)]
pub struct QuotaGuard {
    is_off: bool,
    /// Why the run was stopped.
    refusal: Arc<OnceLock<Error>>,
}

impl QuotaGuard {
    pub fn new(is_off: bool) -> Self {
        let refusal = Arc::default();
        Self { is_off, refusal }
    }

    /// Fails if a server with keys outside `prefix` has no room for `planned_bytes`. Otherwise, it
    /// sets `stop` if such a server comes close to its quota later.
    pub async fn protect(
        &self,
        servers: impl IntoIterator<Item = &BenchServer>,
        prefix: &str,
        planned_bytes: u64,
        stop: &Arc<Stop>,
    ) -> Result<()> {
        if self.is_off {
            return Ok(());
        }

        for server in servers.into_iter().filter(|server| server.target.is_none()) {
            let dialer = Dialer::new(&server.client)?;
            let mut client = dialer.connect().await?;
            // The run itself reports a server that does not respond.
            let Some((mut used, quota)) = usage(&client).await else {
                continue;
            };
            if !has_other_keys(&client, prefix).await {
                continue;
            }

            let name = server.name.clone();
            check(&name, used.saturating_add(planned_bytes), quota)?;

            let refusal = self.refusal.clone();
            let stop = stop.clone();
            crate::runtime::task::spawn(async move {
                while !stop.is_set() {
                    sleep(POLL_INTERVAL).await;
                    let Ok((status, _)) = client.status().await else {
                        client = dialer.connect().await.unwrap_or(client);
                        continue;
                    };

                    let previously_used = used;
                    used = status.db_size_in_use.max(0) as u64;
                    // The store may grow as much again before the next poll shows it.
                    if let Err(error) =
                        check(&name, used + used.saturating_sub(previously_used), quota)
                    {
                        refusal.get_or_init(|| error);
                        stop.set();
                    }
                }
            });
        }
        Ok(())
    }

    /// Fails if the guard has stopped the run.
    pub fn outcome(&self) -> Result<()> {
        match self.refusal.get() {
            Some(error) => Err(error.clone().into()),
            None => Ok(()),
        }
    }
}

fn check(name: &str, expected: u64, quota: u64) -> Result<(), Error> {
    if expected <= quota / 100 * FILL_PERCENT_MAX {
        return Ok(());
    }

    let expected = bytes(expected);
    let quota = bytes(quota);
    let message = format!(
        "{name} has other data, and this load would take it to {expected} or more, which is above \
         {FILL_PERCENT_MAX}% of its quota of {quota}: use a smaller load or an empty server, or \
         add --ignore-quota"
    );
    Err(Error::relayed(Code::FailedPrecondition, &message))
}

/// Returns the bytes in use and the quota, if the server reports one.
async fn usage(client: &Client) -> Option<(u64, u64)> {
    let (status, _) = client.status().await.ok()?;
    let quota = match timeout(METRICS_TIMEOUT, Metrics::fetch(client.endpoint())).await {
        Ok(Ok(metrics)) => metrics.quota_bytes(),
        _ => u64::try_from(status.db_size_quota)
            .ok()
            .filter(|quota| *quota > 0),
    };
    Some((status.db_size_in_use.max(0) as u64, quota?))
}

/// Returns `true` unless the server is known to have only the keys of benchmarks.
async fn has_other_keys(client: &Client, prefix: &str) -> bool {
    let is_default = prefix.is_empty() || prefix.starts_with(DEFAULT_PREFIX);
    let bench_prefix = if is_default { DEFAULT_PREFIX } else { prefix };
    let bench_range = KeyRange::prefix(bench_prefix.as_bytes());

    for range in [
        KeyRange::between(&[], &bench_range.start),
        KeyRange::between(&bench_range.end, &[]),
    ] {
        let request = client.request(RangeRequest {
            key: range.start,
            range_end: range.end,
            count_only: true,
            ..RangeRequest::default()
        });
        let response = client.kv.clone().range(request).await;
        let is_known_empty = response.is_ok_and(|response| response.get_ref().count == 0);
        if !is_known_empty {
            return true;
        }
    }
    false
}
