//! Reads a whole partition at one revision, and measures partitions.

use super::backend::{Keyspace, with_values};
use super::config::Configuration;
use super::group::Group;
use super::layout::{Range, data_range, fence_key, fence_range, user_key};
use super::operator::Operator;
use super::page::{FIRST_PAGE_KEYS, next_page_keys};
use super::retry::Retry;
use super::{Error, Result, history};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use futures_util::future::join_all;
use std::collections::{HashMap, VecDeque};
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

/// Measures the partitions of one group, in key order and at one revision.
///
/// A page may reach into the following partitions, so that small ones need no requests of their own.
struct Survey<K> {
    group: Group<K>,
    revision: i64,
    /// The values of the group's fences at that revision, by key.
    fences: HashMap<Bytes, Bytes>,
    /// The keys that have been read and not yet measured.
    unmeasured: VecDeque<KeyValue>,
    /// The storage key at which the next page starts.
    next: Bytes,
    page_keys: usize,
}

impl<K: Keyspace> Survey<K> {
    async fn start(group: Group<K>) -> Result<Self> {
        group.probe().await?;
        let (start, end) = fence_range();
        let response = group.read(with_values(&start, &end, 0)).await?;
        let fences = response.kvs.into_iter().map(|kv| (kv.key, kv.value));
        Ok(Self {
            group,
            revision: response.header.unwrap_or_default().revision,
            fences: fences.collect(),
            unmeasured: VecDeque::new(),
            next: Bytes::new(),
            page_keys: FIRST_PAGE_KEYS,
        })
    }

    /// Measures a storage range that follows all earlier ones. Unless `is_exact` is set, a large one
    /// is only sampled.
    async fn measure(&mut self, (start, end): &Range, is_exact: bool) -> Result<Usage> {
        let skipped = self.unmeasured.partition_point(|kv| kv.key < *start);
        self.unmeasured.drain(..skipped);
        if self.next < *start {
            self.next = start.clone();
        }

        let mut keys = 0;
        let mut bytes = 0;
        loop {
            let within = self.unmeasured.partition_point(|kv| kv.key < *end);
            for kv in self.unmeasured.drain(..within) {
                keys += 1;
                bytes += (user_key(&kv.key).len() + kv.value.len()) as u64;
            }
            if self.next >= *end {
                return Ok(Usage {
                    keys,
                    bytes,
                    is_estimate: false,
                });
            }
            if !is_exact && (keys >= SAMPLE_KEYS || bytes >= SAMPLE_BYTES) {
                break;
            }

            // etcd walks all keys to the end of the requested range, whatever the limit. So only the
            // first page of a partition may go beyond it.
            let (_, data_end) = data_range(b"", None);
            let page_end = if keys == 0 { &data_end } else { end };
            self.read_page(page_end).await?;
        }

        // The number of keys is exact. The size is scaled from the keys that were read to all keys.
        let count = RangeRequest {
            count_only: true,
            revision: self.revision,
            ..with_values(start, end, 0)
        };
        let all_keys = self.group.read(count).await?.count as u64;
        Ok(Usage {
            keys: all_keys,
            bytes: (u128::from(bytes) * u128::from(all_keys) / u128::from(keys)) as u64,
            is_estimate: keys < all_keys,
        })
    }

    /// Reads the next page, which reaches at most to the storage key `end`.
    async fn read_page(&mut self, end: &Bytes) -> Result<()> {
        let request = RangeRequest {
            revision: self.revision,
            ..with_values(&self.next, end, self.page_keys as i64)
        };
        let page = self.group.read(request).await?;

        match page.kvs.last() {
            Some(last) if page.more => {
                self.next = successor(&last.key);
                self.page_keys = next_page_keys(&page.kvs);
            }
            _ => self.next = end.clone(),
        }
        self.unmeasured.extend(page.kvs);
        Ok(())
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

    /// Returns the size of a partition's keys and values. It reads all of them.
    pub(super) async fn partition_bytes(&self, id: u64) -> Result<u64> {
        let mut reader = self.read_partition(id).await?;
        let mut bytes = 0;
        loop {
            let pairs = reader.next().await?;
            if pairs.is_empty() {
                return Ok(bytes);
            }
            for (key, value) in pairs {
                bytes += (key.len() + value.len()) as u64;
            }
        }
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
        if let Err(error) = self.survey(known, name, is_exact, &mut usages).await {
            tracing::debug!(%error, name, "cannot measure the partitions of a group");
        }
        usages
    }

    /// Adds to `usages` until the group fails. A partition whose fence is missing is left out rather
    /// than waited for, so that a stuck change can be inspected.
    async fn survey(
        &self,
        known: &Configuration,
        name: &str,
        is_exact: bool,
        usages: &mut Vec<(usize, Usage)>,
    ) -> Result<()> {
        let group = self.0.group(known, name)?;
        let mut survey = Survey::start(group.clone()).await?;
        for (index, partition) in known.partitions.iter().enumerate() {
            let fence = survey.fences.get(&fence_key(partition.id));
            let is_served = fence.is_some_and(|fence| *fence == known.fence_value(partition.since));
            if partition.group != name || !is_served {
                continue;
            }

            let end = known.partitions.get(index + 1).map(|next| &next.start[..]);
            let range = data_range(&partition.start, end);
            match survey.measure(&range, is_exact).await {
                Ok(usage) => usages.push((index, usage)),
                // The group has compacted the revision, so the other partitions need a later one.
                Err(error) if history::is_missing(&error) => {
                    survey = Survey::start(group.clone()).await?;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
