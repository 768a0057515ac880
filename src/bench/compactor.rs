//! Compacts a server periodically during a run, as kube-apiserver does.
//!
//! A compaction discards the history of all keys, so the store must have only those of benchmarks.

use super::area::{Area, find_other_key};
use crate::client::scan::KeyRange;
use crate::client::{Client, Dialer, header, is_compacted};
use crate::error::UsageError;
use crate::output::encoding::printable_key;
use crate::pb::etcdserverpb::{CompactionRequest, RangeRequest};
use anyhow::{Context, Result, bail};
use std::cell::Cell;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Fails unless a run may compact the store. Call it before the first write.
pub async fn check_store(dialer: &Dialer) -> Result<()> {
    check_ranges(dialer, &[KeyRange::prefix(b"")]).await
}

async fn check_ranges(dialer: &Dialer, ranges: &[KeyRange]) -> Result<()> {
    let found = find_other_key(dialer, ranges).await.context(
        "cannot find out whether the server has other keys, as a run without --compact-interval 0 \
         must",
    )?;
    if let Some(key) = found {
        bail!(UsageError::new(format!(
            "the benchmark would compact the history of other keys, such as {}: use an empty \
             server, or add --compact-interval 0",
            printable_key(&key)
        )));
    }
    Ok(())
}

/// Compacts one keyspace, for as long as no other keys appear in it.
pub struct Compactor {
    dialer: Arc<Dialer>,
    client: Client,
    /// The ranges before and after the area of the run.
    outside: [KeyRange; 2],
    /// The number of keys in those ranges when they were last listed.
    checked_keys: Option<i64>,
}

impl Compactor {
    pub async fn connect(dialer: Arc<Dialer>, area: &Area) -> Result<Self> {
        let KeyRange { start, end } = area.range();
        let mut compactor = Self {
            client: dialer.connect().await?,
            dialer,
            outside: [KeyRange::between(b"", &start), KeyRange::between(&end, b"")],
            checked_keys: None,
        };
        compactor.check().await?;
        Ok(compactor)
    }

    /// Fails if other keys have appeared. A listing would disturb the measurement, so there is one
    /// only if the number of keys has changed.
    async fn check(&mut self) -> Result<()> {
        let mut keys = 0;
        for range in self.outside.clone() {
            let request = self.client.request(RangeRequest {
                key: range.start,
                range_end: range.end,
                count_only: true,
                ..RangeRequest::default()
            });
            keys += self.client.kv.range(request).await?.into_inner().count;
        }

        if self.checked_keys != Some(keys) {
            check_ranges(&self.dialer, &self.outside).await?;
            self.checked_keys = Some(keys);
        }
        Ok(())
    }

    /// Awaits `work`, and at every `interval` compacts to the revision of one interval earlier.
    ///
    /// Returns the output of `work`, and the error that ended the compactions, if any.
    pub async fn during<T>(
        self,
        interval: Duration,
        work: impl Future<Output = T>,
    ) -> (T, Result<()>) {
        let mut work = pin!(work);
        let count = Cell::new(0);
        tokio::select! {
            output = &mut work => (output, Ok(())),
            Err(error) = self.forever(interval, interval, &count) => (work.await, Err(error)),
        }
    }

    /// Compacts after `first_delay` and then at every `interval`, and counts the compactions.
    pub async fn forever(
        mut self,
        first_delay: Duration,
        interval: Duration,
        count: &Cell<u64>,
    ) -> Result<!> {
        let mut due = Instant::now() + first_delay;
        loop {
            // The revision is read before the wait, so the history since then survives the
            // compaction.
            let any_key = self.outside[1].start.clone();
            let request = CompactionRequest {
                revision: header(&mut self.client, any_key).await?.revision,
                physical: false,
            };
            sleep_until(due).await;
            self.check().await?;
            match self.client.kv.compact(request).await {
                Ok(_) => count.set(count.get() + 1),
                // The server may also compact on its own.
                Err(status) if is_compacted(&status) => {}
                Err(status) => return Err(status.into()),
            }
            due = Instant::now() + interval;
        }
    }
}
