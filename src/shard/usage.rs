//! Reads a whole partition at one revision, and measures it.

use super::backend::{Keyspace, with_values};
use super::config::{Configuration, Partition};
use super::group::Group;
use super::layout::{data_range, fence_key, user_key};
use super::operator::Operator;
use super::read::{FIRST_PAGE_KEYS, next_page_keys};
use super::retry::Retry;
use super::{Error, Result, history};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::RangeRequest;
use bytes::Bytes;
use futures_util::future::join_all;
use tonic::Code;

/// The number of keys after which a partition's size is extrapolated.
const SAMPLE_KEYS: u64 = 100_000;
/// The number of bytes after which it is extrapolated.
const SAMPLE_BYTES: u64 = 64 << 20;

/// The size of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
pub(crate) struct Usage {
    pub(crate) keys: u64,
    /// The size of the keys and values.
    pub(crate) bytes: u64,
    /// Whether `bytes` is extrapolated from the first keys.
    #[serde(rename = "bytes_estimated")]
    pub(crate) is_estimate: bool,
}

/// Reads a partition as it was at one revision of its group, even if it moves meanwhile.
pub(super) struct PartitionReader<K> {
    group: Group<K>,
    /// The configuration in which the group owned the partition at that revision.
    pub(super) known: Configuration,
    pub(super) revision: i64,
    /// The number of keys in the partition.
    pub(super) keys: u64,
    /// The storage key at which the next page starts, or `None` after the last page.
    next: Option<Bytes>,
    end: Bytes,
    page_keys: usize,
}

impl<K: Keyspace> PartitionReader<K> {
    /// Returns further keys and values in order, or none at the end.
    pub(super) async fn next(&mut self) -> Result<Vec<(Bytes, Bytes)>> {
        let Some(start) = self.next.take() else {
            return Ok(Vec::new());
        };

        let request = RangeRequest {
            revision: self.revision,
            ..with_values(&start, &self.end, self.page_keys as i64)
        };
        let page = self.group.read(request).await.map_err(|error| {
            if !history::is_missing(&error) {
                return error;
            }
            let problem = "it compacted its history while the partition was being read: try again";
            Error::rejected(&self.group.name, Code::Aborted, problem)
        })?;

        self.next = match page.kvs.last() {
            Some(last) if page.more => Some(successor(&last.key)),
            _ => None,
        };
        self.page_keys = next_page_keys(&page.kvs);
        let pairs = page.kvs.into_iter().map(|kv| (user_key(&kv.key), kv.value));
        Ok(pairs.collect())
    }
}

impl<K: Keyspace> Operator<K> {
    /// Starts reading a partition at the current revision of its group.
    pub(super) async fn read_partition(&self, id: u64) -> Result<PartitionReader<K>> {
        let mut retry = Retry::new(false);
        loop {
            let stored = self.0.load().await?;
            let known = &stored.configuration;
            let (partition, end) = known.find(id)?;
            let group = self.0.group(known, &partition.group)?;
            group.probe().await?;

            // The count also fixes the revision for all later pages. The fence proves that the
            // group owned the partition at that revision.
            let (start, end) = data_range(&partition.start, end.map(AsRef::as_ref));
            let count = RangeRequest {
                count_only: true,
                ..with_values(&start, &end, 0)
            };
            let fence = fence_key(id);
            let expected = known.fence_value(partition.since);
            let counted = group
                .attempt_fenced(count, &fence, expected.as_bytes())
                .await;
            let counted = match counted {
                Ok(counted) => counted,
                Err(fault) => {
                    retry.failed(&group.name, fault).await?;
                    continue;
                }
            };

            if let Some(counted) = counted {
                return Ok(PartitionReader {
                    group,
                    known: known.clone(),
                    revision: counted.header.unwrap_or_default().revision,
                    keys: counted.count as u64,
                    next: Some(start),
                    end,
                    page_keys: FIRST_PAGE_KEYS,
                });
            }

            // The fence was not in place. That usually means a change, but the group may also have
            // lost its data.
            self.0.fail_if_lost(&stored, &group.name).await?;
            retry.fenced(stored.configuration.number).await?;
        }
    }

    /// Measures a partition. Unless `is_exact` is set, a large one is only sampled.
    pub(super) async fn usage(&self, id: u64, is_exact: bool) -> Result<Usage> {
        let mut reader = self.read_partition(id).await?;
        let mut keys = 0_u64;
        let mut bytes = 0_u64;
        while is_exact || (keys < SAMPLE_KEYS && bytes < SAMPLE_BYTES) {
            let pairs = reader.next().await?;
            if pairs.is_empty() {
                break;
            }
            for (key, value) in pairs {
                keys += 1;
                bytes += (key.len() + value.len()) as u64;
            }
        }

        // The number of keys is exact. The size is scaled from the keys that were read to all keys.
        Ok(Usage {
            keys: reader.keys,
            bytes: (u128::from(bytes) * u128::from(reader.keys) / u128::from(keys.max(1))) as u64,
            is_estimate: keys < reader.keys,
        })
    }

    /// Measures the partitions of `known`, and returns the results in their order. A partition that
    /// its group does not serve at the moment has no result.
    pub(crate) async fn usages(&self, known: &Configuration, is_exact: bool) -> Vec<Option<Usage>> {
        let mut groups = Vec::new();
        for name in known.groups.keys() {
            groups.push(self.group_usages(known, name, is_exact));
        }
        let mut usages = vec![None; known.partitions.len()];
        for (index, usage) in join_all(groups).await.into_iter().flatten() {
            usages[index] = Some(usage);
        }
        usages
    }

    /// Measures the partitions of one group. Each result comes with the partition's index in
    /// `known`.
    async fn group_usages(
        &self,
        known: &Configuration,
        name: &str,
        is_exact: bool,
    ) -> Vec<(usize, Usage)> {
        let mut usages = Vec::new();
        for (index, partition) in known.partitions.iter().enumerate() {
            if partition.group != name {
                continue;
            }
            match self.usage_if_served(known, partition, is_exact).await {
                Ok(usage) => usages.extend(usage.map(|usage| (index, usage))),
                // Each further partition of this group would only wait for the same timeout.
                Err(Error::Unavailable { .. }) => break,
                Err(error) => tracing::debug!(%error, "cannot measure a partition"),
            }
        }
        usages
    }

    /// Measures a partition, or returns `None` if its group lacks the fence. This does not wait for
    /// the fence, so that a stuck change can be inspected.
    async fn usage_if_served(
        &self,
        known: &Configuration,
        partition: &Partition,
        is_exact: bool,
    ) -> Result<Option<Usage>> {
        let group = self.0.group(known, &partition.group)?;
        group.probe().await?;
        let fence = group.read_key(&fence_key(partition.id)).await?;
        if fence.is_none_or(|fence| fence.value != known.fence_value(partition.since)) {
            return Ok(None);
        }
        self.usage(partition.id, is_exact).await.map(Some)
    }
}
