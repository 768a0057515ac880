//! Reads a whole partition at one revision, and measures partitions.

use super::backend::{Keyspace, with_values};
use super::config::Configuration;
use super::group::Group;
use super::layout::{data_range, fence_key, fence_range, user_key};
use super::operator::Operator;
use super::page::{FIRST_PAGE_KEYS, next_page_keys};
use super::retry::Retry;
use super::survey::{Survey, Tally};
use super::{Error, Result, history};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::RangeRequest;
use bytes::Bytes;
use futures_util::future::join_all;
use std::collections::{BTreeMap, HashMap};
use tonic::Code;

/// The size of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
pub(crate) struct Usage {
    pub(crate) keys: u64,
    /// The size of the keys and values.
    pub(crate) bytes: u64,
    /// Whether `bytes` is estimated from a sample of the values.
    #[serde(rename = "bytes_estimated")]
    pub(crate) is_estimate: bool,
}

impl From<Tally> for Usage {
    fn from(tally: Tally) -> Self {
        Self {
            keys: tally.slices.iter().map(|slice| slice.keys).sum(),
            bytes: tally.bytes,
            is_estimate: tally.is_estimate,
        }
    }
}

/// Returns the bytes of each group, given the `usages` of the partitions of `known`. Returns `None`
/// if one of them was not measured.
pub(crate) fn group_bytes(
    known: &Configuration,
    usages: &[Option<Usage>],
) -> Option<BTreeMap<String, u64>> {
    let mut groups = BTreeMap::from_iter(known.groups.keys().map(|name| (name.clone(), 0)));
    for (index, partition) in known.partitions.iter().enumerate() {
        *groups.get_mut(&partition.group)? += usages.get(index)?.as_ref()?.bytes;
    }
    Some(groups)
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

    /// Measures the partitions of `known`, and returns the results in their order. A partition that
    /// its group does not serve at the moment has no result.
    pub(crate) async fn usages(&self, known: &Configuration, is_exact: bool) -> Vec<Option<Usage>> {
        let mut groups = Vec::new();
        for name in known.groups.keys() {
            groups.push(self.survey(known, name, is_exact));
        }

        let mut usages = vec![None; known.partitions.len()];
        for (name, tallies) in known.groups.keys().zip(join_all(groups).await) {
            match tallies {
                Ok(tallies) => {
                    for (index, tally) in tallies {
                        usages[index] = Some(tally.into());
                    }
                }
                Err(error) => tracing::debug!(%error, name, "cannot measure a group"),
            }
        }
        usages
    }

    /// Measures the partitions of one group. Each result comes with the partition's index in
    /// `known`. A partition whose fence is missing is left out rather than waited for, so that a
    /// stuck change can be inspected.
    pub(super) async fn survey(
        &self,
        known: &Configuration,
        name: &str,
        is_exact: bool,
    ) -> Result<Vec<(usize, Tally)>> {
        let group = self.0.group(known, name)?;
        group.probe().await?;

        let mut survey = Survey::new(group.clone(), is_exact);
        let mut tallies = Vec::new();
        for (index, (partition, end)) in known.ranges().into_iter().enumerate() {
            if partition.group == name {
                let range = data_range(&partition.start, end.map(AsRef::as_ref));
                tallies.push((index, survey.measure(&range).await?));
            }
        }

        // A fence that is still in place shows that the group had the keys while they were read.
        let (start, end) = fence_range();
        let fences = group.read(with_values(&start, &end, 0)).await?.kvs;
        let fences: HashMap<_, _> = fences.into_iter().map(|kv| (kv.key, kv.value)).collect();
        tallies.retain(|(index, _)| {
            let partition = &known.partitions[*index];
            let fence = fences.get(&fence_key(partition.id));
            fence.is_some_and(|fence| *fence == known.fence_value(partition.since))
        });
        Ok(tallies)
    }
}
