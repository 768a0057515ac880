//! Adds and removes partitions by range, in terms of splits, merges and moves. Partitions always
//! cover all keys, so neither operation creates or deletes data.

use super::backend::Keyspace;
use super::config::{Configuration, Partition};
use super::operator::Operator;
use super::{Error, Result};
use tonic::Code;

impl<K: Keyspace> Operator<K> {
    /// Makes `[start, end)` a partition of its own, which balancing never splits, and returns its
    /// ID. Without `end`, the range has no upper bound.
    ///
    /// # Errors
    ///
    /// Fails if the ID is in use, the range is empty or does not lie within one partition, or a
    /// split fails.
    pub async fn add_partition(
        &self,
        id: Option<u64>,
        start: &[u8],
        end: Option<&[u8]>,
    ) -> Result<u64> {
        let known = self.configuration(None).await?;
        let NewRange {
            group,
            needs_split_at_end,
        } = check_new_range(&known, id, start, end)?;
        self.probe(&known, group).await?;

        if needs_split_at_end && let Some(end) = end {
            // The keys after `end` get an ID of their own, which must not be the requested one.
            let reserved = id.unwrap_or(0);
            self.run_change(|known| known.split_as(end, known.unused_id(reserved)))
                .await?;
        }

        // If a partition already starts at `start`, it now has the requested range. A split at that
        // key then only changes its ID, which is needed only if the caller has chosen one.
        let is_boundary = known
            .partition_of(start)
            .is_some_and(|partition| partition.start == start);
        match id {
            Some(id) if known.find(id).is_ok() => {}
            Some(id) => self.run_change(|known| known.split_as(start, id)).await?,
            None if is_boundary => {}
            None => self.split(start).await?,
        }

        let known = self.configuration(None).await?;
        let id = known.partition_of(start).ok_or(Error::NoGroups)?.id;
        self.set_atomic(id, true).await?;
        Ok(id)
    }

    async fn set_atomic(&self, id: u64, is_atomic: bool) -> Result<()> {
        self.declare(|partition| {
            if partition.id == id {
                return Some(is_atomic);
            }
            partition.is_atomic
        })
        .await
    }

    /// Lets balancing split the partitions of which it is unknown whether they were declared.
    pub(crate) async fn allow_splitting_old_partitions(&self) -> Result<()> {
        self.declare(Partition::declared_or_splittable).await
    }

    /// Stores what `choose` says about whether each partition is atomic, unless that is no change.
    pub(super) async fn declare(&self, choose: impl Fn(&Partition) -> Option<bool>) -> Result<()> {
        let known = self.configuration(None).await?;
        let is_unchanged = |partition: &Partition| choose(partition) == partition.is_atomic;
        if known.partitions.iter().all(is_unchanged) {
            return Ok(());
        }

        self.run_change(|known| known.declared(&choose)).await?;
        // This change touches no group, and a rebuild must not forget it.
        self.0.tell_all_groups().await;
        Ok(())
    }

    /// Gives a partition's range and keys to an adjacent partition, if possible one of the same
    /// group.
    ///
    /// # Errors
    ///
    /// Fails if the partition does not exist or is the only one, or a move or merge fails.
    pub async fn remove_partition(&self, id: u64) -> Result<()> {
        let known = self.configuration(None).await?;
        let (removed, _) = known.find(id)?;

        let mut neighbors = Vec::new();
        for pair in known.partitions.windows(2) {
            match pair {
                [before, partition] if partition.id == id => neighbors.push(before),
                [partition, after] if partition.id == id => neighbors.push(after),
                _ => {}
            }
        }

        // A neighbor in the same group comes first, because a merge with it needs no move.
        neighbors.sort_by_key(|neighbor| neighbor.group != removed.group);
        let no_neighbor = Error::Refused("the only partition cannot be removed");
        let receiver = *neighbors.first().ok_or(no_neighbor)?;
        if receiver.group == removed.group {
            self.probe(&known, &receiver.group).await?;
        } else {
            self.relocate(id, &receiver.group).await?;
        }

        // Otherwise the receiver would inherit the declaration.
        self.set_atomic(id, false).await?;
        if receiver.start < removed.start {
            return self.merge(receiver.id).await;
        }

        // The receiver follows the removed partition, but a merge keeps the ID of the first of the
        // two. A split at the first key then gives the result the receiver's ID.
        self.merge(id).await?;
        self.run_change(|known| known.split_as(&removed.start, receiver.id))
            .await
    }
}

/// Where a new partition lies within the existing one that encloses it.
struct NewRange<'a> {
    /// The group that owns the enclosing partition.
    group: &'a str,
    /// Whether the enclosing partition extends beyond the new one.
    needs_split_at_end: bool,
}

/// Validates the ID and range of a new partition.
fn check_new_range<'a>(
    known: &'a Configuration,
    id: Option<u64>,
    start: &[u8],
    end: Option<&[u8]>,
) -> Result<NewRange<'a>> {
    let invalid = |code, problem: String| Err(Error::rejected("the new partition", code, problem));
    let enclosing = known.partition_of(start).ok_or(Error::NoGroups)?;
    let (_, next_start) = known.find(enclosing.id)?;
    let enclosing_end = next_start.map(|key| &key[..]);

    // A partition that has this range is only declared, and may keep its ID.
    let has_range = enclosing.start == start && end == enclosing_end;
    if let Some(id) = id
        && !(has_range && id == enclosing.id)
        && (id == 0 || known.find(id).is_ok())
    {
        let problem = format!("the ID {id} is in use or reserved: choose another, or omit it");
        return invalid(Code::FailedPrecondition, problem);
    }
    if end.is_some_and(|end| end <= start) {
        let problem = "its range is empty: the end must sort after the start".to_owned();
        return invalid(Code::InvalidArgument, problem);
    }
    if let Some(enclosing_end) = enclosing_end
        && end.is_none_or(|end| end > enclosing_end)
    {
        let next = known.partition_of(enclosing_end).map_or(0, |next| next.id);
        let problem = format!(
            "its range overlaps partitions {} and {next}: choose a range within one partition",
            enclosing.id
        );
        return invalid(Code::FailedPrecondition, problem);
    }
    if has_range && enclosing.is_atomic == Some(true) {
        let problem = format!("partition {} already has this range", enclosing.id);
        return invalid(Code::FailedPrecondition, problem);
    }

    Ok(NewRange {
        group: &enclosing.group,
        needs_split_at_end: end != enclosing_end,
    })
}
