//! Keeps a benchmark from filling the quota of a store that has other data.
//!
//! A store that reaches its quota rejects writes, including those of its real clients. So before a
//! run, the guard checks that the planned bytes fit. The amount that a run writes is often unknown
//! in advance, so the guard also polls the store's size and stops the run before the store is full.
//! A store that has only the keys of benchmarks is not guarded.

use super::area::find_other_key;
use super::stop::Stop;
use super::target::BenchServer;
use crate::client::Dialer;
use crate::client::scan::KeyRange;
use crate::client::space::{Space, read_space};
use crate::error::Error;
use crate::output::bytes;
use anyhow::Result;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::sleep;
use tonic::Code;

/// The share of its quota up to which a store may be filled.
const FILL_PERCENT_MAX: u64 = 80;
/// etcd updates its size every 100 ms.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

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

    /// Fails if a server with other keys has no space for `planned_bytes`. Otherwise, it
    /// starts a task for each such server, which sets `stop` if it comes close to its quota.
    pub async fn protect(
        &self,
        servers: impl IntoIterator<Item = &BenchServer>,
        planned_bytes: u64,
        stop: &Arc<Stop>,
    ) -> Result<()> {
        if self.is_off {
            return Ok(());
        }

        for server in servers.into_iter().filter(|server| server.target.is_none()) {
            let dialer = Dialer::new(&server.client)?;
            let mut client = dialer.connect().await?;
            // A server without a quota needs no guard. One that does not respond is reported by the
            // run itself.
            let Some(Space { mut used, quota }) = read_space(&client).await else {
                continue;
            };
            if !has_other_keys(&dialer).await {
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
                    // The store may grow as much again before the next poll shows it. After a step
                    // from 70 to 76 MB, for example, the guard checks whether 82 MB would fit.
                    let expected = used + used.saturating_sub(previously_used);
                    if let Err(error) = check(&name, expected, quota) {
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

/// Fails if `expected` bytes would fill too much of the quota of the server `name`.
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

/// Returns `true` unless the server is known to have only the keys of benchmarks.
async fn has_other_keys(dialer: &Dialer) -> bool {
    let all_keys = [KeyRange::prefix(b"")];
    !matches!(find_other_key(dialer, &all_keys).await, Ok(None))
}
