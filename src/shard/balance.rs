//! Spreads the data evenly over the groups, by size.
//!
//! Each step moves data from the largest group to the smallest, until one of the two has the mean
//! size. A partition is cut at the key that yields this amount, which for two groups is the median
//! by size. A step thus settles one group, unless it has to move several small partitions.
//!
//! For example, groups of 90, 20 and 10 GB have a mean of 40. The first step moves 30 GB from the
//! first group to the third, which settles the third. The next moves 20 GB to the second.
//!
//! A partition that was declared for atomic writes moves only as a whole. If the largest group has
//! nothing else to give, the other groups are evened out among themselves.

use super::backend::Keyspace;
use super::config::{Configuration, Partition};
use super::operator::Operator;
use super::{Error, Result};
use bytes::Bytes;
use std::collections::HashMap;
use tonic::Code;

/// The slack in a group's size is the mean divided by this number. The groups count as even when
/// the largest and the smallest differ by at most twice the slack.
const TOLERANCE: u64 = 10;

/// One move of a plan.
#[derive(Debug, PartialEq, Eq)]
struct Step {
    partition: u64,
    to: String,
    /// If set, only about this many bytes from the end of the partition move.
    tail_bytes: Option<u64>,
    /// The difference in size between the two groups. Moving this many bytes or more would not
    /// reduce the imbalance.
    gap: u64,
}

/// A place at which a partition can be split.
struct Cut {
    /// The first key of the second part.
    at: Bytes,
    /// The size of the first part.
    head_bytes: u64,
}

/// Returns the next move, or `None` if the groups are as even as they can be. `sizes` has the bytes
/// of each partition, by ID.
fn next_step(known: &Configuration, sizes: &HashMap<u64, u64>) -> Option<Step> {
    let size = |partition: &Partition| sizes.get(&partition.id).copied().unwrap_or(0);
    let with_bytes = |group| (group, known.owned_by(group).map(size).sum::<u64>());
    let mut groups = Vec::from_iter(known.groups.keys().map(String::as_str).map(with_bytes));
    groups.sort_by_key(|(_, bytes)| *bytes);

    let mut counts = (2..=groups.len()).rev();
    counts.find_map(|count| step_among(known, &groups[..count], size))
}

/// Returns a move from the last of `groups` to the first. They have their bytes, by which they are
/// sorted.
fn step_among(
    known: &Configuration,
    groups: &[(&str, u64)],
    size: impl Fn(&Partition) -> u64,
) -> Option<Step> {
    let &[(smallest, smallest_bytes), .., (largest, largest_bytes)] = groups else {
        return None;
    };
    let mean = groups.iter().map(|(_, bytes)| bytes).sum::<u64>() / groups.len() as u64;
    let gap = largest_bytes - smallest_bytes;
    let slack = mean / TOLERANCE;
    if gap <= 2 * slack {
        return None;
    }

    // This amount brings one of the two groups to the mean, without taking the other past it.
    let surplus = largest_bytes - mean;
    let deficit = mean - smallest_bytes;
    let wanted_bytes = surplus.min(deficit).max(1);

    let may_split = |partition: &Partition| partition.is_atomic != Some(true);
    let mut useful = Vec::from_iter(known.owned_by(largest));
    useful
        .retain(|partition| size(partition) > 0 && (may_split(partition) || size(partition) < gap));
    useful.sort_by_key(|partition| size(partition));

    // Choose the smallest partition that has about the wanted amount or more, or else the largest.
    let mut candidates = useful.iter();
    let sufficient = candidates.find(|partition| size(partition) + slack >= wanted_bytes);
    let partition = *sufficient.or(useful.last())?;

    // A partition that would overshoot is split, and only its tail moves.
    let is_too_large = size(partition) > wanted_bytes + slack || size(partition) >= gap;
    Some(Step {
        partition: partition.id,
        to: smallest.to_owned(),
        tail_bytes: (is_too_large && may_split(partition)).then_some(wanted_bytes),
        gap,
    })
}

/// Fails if a partition with keys may have been declared for atomic writes by a release that did not
/// record it. The only partition of a service cannot have been.
fn check_declarations(known: &Configuration, sizes: &HashMap<u64, u64>) -> Result<()> {
    let has_keys = |id| sizes.get(&id).is_some_and(|bytes| *bytes > 0);
    let is_unknown =
        |partition: &Partition| partition.is_atomic.is_none() && has_keys(partition.id);
    if known.partitions.len() == 1 || !known.partitions.iter().any(is_unknown) {
        return Ok(());
    }

    let problem = "release 0.8.0 did not record which partitions must stay whole for atomic writes: \
                   repeat `kvtool shard add-partition` for each of those, and then run `kvtool \
                   shard balance --split --force <connection flags>` once";
    let subject = "cannot split partitions";
    Err(Error::rejected(subject, Code::FailedPrecondition, problem))
}

impl<K: Keyspace> Operator<K> {
    /// Splits and moves partitions until the sizes of the groups differ by at most a fifth of their
    /// mean, as far as the sizes of single keys and of atomic partitions allow. Returns the number
    /// of moves.
    ///
    /// # Errors
    ///
    /// Fails if the master or a group is unavailable, or a split or move fails.
    pub async fn balance_by_size(&self) -> Result<usize> {
        let mut known = self.configuration(None).await?;
        // This fails if a change is in progress.
        known.next()?;
        let mut sizes = HashMap::new();
        for partition in &known.partitions {
            sizes.insert(partition.id, self.partition_bytes(partition.id).await?);
        }
        // Without any data there are no sizes to compare, so even out the numbers of partitions.
        if sizes.values().sum::<u64>() == 0 {
            return self.balance().await;
        }

        if next_step(&known, &sizes).is_some() {
            check_declarations(&known, &sizes)?;
        }

        let moves_max = known.partitions.len() + 2 * known.groups.len();
        let mut moves = 0;
        while moves < moves_max
            && let Some(step) = next_step(&known, &sizes)
        {
            let mut moved_id = step.partition;
            if let Some(wanted) = step.tail_bytes {
                let size = sizes.get(&moved_id).copied().unwrap_or(0);
                let Some(cut) = self.find_cut(moved_id, size.saturating_sub(wanted)).await? else {
                    break;
                };
                let tail_bytes = size.saturating_sub(cut.head_bytes);
                // Single keys can be so large that even the best cut would not reduce the gap.
                if !(1..step.gap).contains(&tail_bytes) {
                    break;
                }

                // A split is of no use if the move cannot follow.
                self.probe(&known, &step.to).await?;
                self.split(&cut.at).await?;
                let after_split = self.configuration(None).await?;
                moved_id = after_split.partition_of(&cut.at).ok_or(Error::NoGroups)?.id;
                sizes.extend([(step.partition, cut.head_bytes), (moved_id, tail_bytes)]);
            }

            self.relocate(moved_id, &step.to).await?;
            moves += 1;
            known = self.configuration(None).await?;
        }
        Ok(moves)
    }

    /// Returns the cut, other than at the first key, whose first part is closest to `target_bytes`.
    async fn find_cut(&self, id: u64, target_bytes: u64) -> Result<Option<Cut>> {
        let mut reader = self.read_partition(id).await?;
        let mut best: Option<Cut> = None;
        let mut bytes_before_key = 0_u64;
        loop {
            let pairs = reader.next().await?;
            if pairs.is_empty() {
                return Ok(best);
            }

            for (key, value) in pairs {
                // The cuts come closer to the target and then move away from it, so the search ends
                // at the first one that is worse.
                let distance = bytes_before_key.abs_diff(target_bytes);
                if let Some(cut) = &best
                    && cut.head_bytes.abs_diff(target_bytes) < distance
                {
                    return Ok(best);
                }
                let size = (key.len() + value.len()) as u64;
                best = (bytes_before_key > 0).then_some(Cut {
                    at: key,
                    head_bytes: bytes_before_key,
                });
                bytes_before_key += size;
            }
        }
    }
}
