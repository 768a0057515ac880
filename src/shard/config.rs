//! The assignment of partitions to groups, and its valid transitions.
//!
//! A configuration is never modified. Methods such as `split` and `moved` validate a request and
//! return the *next* configuration, without storing it or contacting a group. That configuration
//! only names the task, and its partitions are still the old ones. When the groups have carried the
//! task out, `completed` returns the configuration with the new partitions.

use super::layout::number_text;
use super::{Error, Result};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use std::collections::BTreeMap;

/// The ID of the initial partition. By default, later partitions take the number of the
/// configuration that creates them.
pub(super) const FIRST_PARTITION: u64 = 1;

const NO_CHANGE: Error = Error::Refused("no change is in progress");

/// One numbered version of the partition assignment, stored in the master keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Configuration {
    /// A random ID that distinguishes this sharded service, or plane, from others.
    pub plane: String,
    /// The version number, which increases by one with each configuration, and by more when the
    /// master is rebuilt.
    pub number: u64,
    /// The server URLs of each group, by group name.
    pub groups: BTreeMap<String, Vec<String>>,
    /// The partitions in key order. Together they cover all keys.
    pub partitions: Vec<Partition>,
    /// The change in progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<Change>,
}

/// A key range that extends to the start of the next partition.
#[derive(Debug, Clone, Eq, Serialize, Deserialize)]
pub(crate) struct Partition {
    /// The partition ID.
    pub id: u64,
    /// The first key.
    #[serde(
        rename = "start_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    pub start: Bytes,
    /// The owning group.
    pub group: String,
    /// The number of the configuration that assigned the current owner and bounds. It is part of
    /// the partition's fence, so requests that were routed by an earlier assignment fail.
    pub since: u64,
    /// Whether the range was declared for atomic writes, so that balancing must not split it. This
    /// is unknown if release 0.8.0 or an earlier one has stored the partition.
    #[serde(rename = "atomic", default, skip_serializing_if = "Option::is_none")]
    pub is_atomic: Option<bool>,
}

impl Partition {
    /// Returns `is_atomic` for an operator who has declared all ranges that must stay whole.
    pub(super) fn declared_or_splittable(&self) -> Option<bool> {
        self.is_atomic.or(Some(false))
    }
}

/// Release 0.8.0 drops `is_atomic`, and must still agree with this one on how a change has ended.
impl PartialEq for Partition {
    fn eq(&self, other: &Self) -> bool {
        (self.id, &self.start, &self.group, self.since)
            == (other.id, &other.start, &other.group, other.since)
    }
}

/// A multi-step change. Any process can resume it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Change {
    /// The number of the configuration that started the change.
    pub number: u64,
    /// The work to do.
    pub task: Task,
}

/// The kind and parameters of a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Task {
    /// Founds the service: assigns all keys to the first group.
    Found {
        /// The group name.
        group: String,
    },
    /// Splits a partition in two. A split at its first key only changes its ID.
    Split {
        /// The existing partition.
        partition: u64,
        /// The first key of the new partition.
        #[serde(
            rename = "at_base64",
            serialize_with = "encode",
            deserialize_with = "decode"
        )]
        at: Bytes,
        /// The ID of the new partition.
        new: u64,
    },
    /// Merges a partition with its successor.
    Merge {
        /// The partition that remains.
        partition: u64,
        /// The successor, which is removed.
        next: u64,
    },
    /// Moves a partition to another group.
    Move {
        /// The partition to move.
        partition: u64,
        /// The destination group.
        to: String,
    },
    /// Restores a group's ownership of its partitions after a canceled change or after its keyspace
    /// was replaced.
    Keep {
        /// The group name.
        group: String,
        /// The partition of a canceled move, and the destination group that holds a partial copy.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        left: Option<(u64, String)>,
    },
    /// Deletes a partition's keys from a group that does not own it. Only release 0.1.0 (6bc1a0a)
    /// starts this task; later releases delete such keys in the background.
    Clear {
        /// The partition to delete.
        partition: u64,
        /// The group that holds the leftover keys.
        group: String,
    },
}

impl std::fmt::Display for Task {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Found { group } => write!(f, "assigning all keys to {group}"),
            Self::Split { partition, .. } => write!(f, "splitting partition {partition}"),
            Self::Merge { partition, next } => {
                write!(f, "merging partition {next} into partition {partition}")
            }
            Self::Move { partition, to } => write!(f, "moving partition {partition} to {to}"),
            Self::Keep { group, .. } => write!(f, "restoring the partition ownership of {group}"),
            Self::Clear { partition, group } => {
                write!(
                    f,
                    "deleting the leftover keys of partition {partition} from {group}"
                )
            }
        }
    }
}

pub(super) fn encode<S: Serializer>(key: &Bytes, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&STANDARD.encode(key))
}

pub(super) fn decode<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    let text = String::deserialize(deserializer)?;
    let key = STANDARD.decode(text).map_err(D::Error::custom)?;
    Ok(key.into())
}

impl Configuration {
    /// Returns the partition that contains `key`, or `None` if there are no groups yet.
    pub fn partition_of(&self, key: &[u8]) -> Option<&Partition> {
        let next_index = self
            .partitions
            .partition_point(|partition| partition.start <= key);
        self.partitions.get(next_index.checked_sub(1)?)
    }

    /// Returns whether `other` is a later configuration of the same plane.
    pub fn is_behind(&self, other: &Self) -> bool {
        self.plane == other.plane && self.number < other.number
    }

    /// Returns a partition and the start of its successor, if any.
    ///
    /// # Errors
    ///
    /// Fails if the partition does not exist.
    pub fn find(&self, id: u64) -> Result<(&Partition, Option<&Bytes>)> {
        let index = self.index_of(id)?;
        let next = self.partitions.get(index + 1);
        Ok((&self.partitions[index], next.map(|next| &next.start)))
    }

    fn index_of(&self, id: u64) -> Result<usize> {
        let mut partitions = self.partitions.iter();
        let index = partitions.position(|partition| partition.id == id);
        index.ok_or(Error::NoSuchPartition(id))
    }

    /// Returns the server URLs of a group.
    ///
    /// # Errors
    ///
    /// Fails if the group does not exist.
    pub fn endpoints(&self, group: &str) -> Result<&[String]> {
        let endpoints = self.groups.get(group);
        let endpoints = endpoints.ok_or_else(|| Error::NoSuchGroup(group.to_owned()))?;
        Ok(endpoints)
    }

    /// Returns the task of the change in progress.
    pub(super) fn task(&self) -> Option<&Task> {
        self.change.as_ref().map(|change| &change.task)
    }

    /// Returns the number of the configuration that started the change in progress, or else that of
    /// this one.
    pub(super) fn change_number(&self) -> u64 {
        let change = self.change.as_ref();
        change.map_or(self.number, |change| change.number)
    }

    /// Returns the group whose partitions the change in progress is about. For a move, that is the
    /// source.
    pub(super) fn owner_of_change(&self) -> Result<&str> {
        match self.task().ok_or(NO_CHANGE)? {
            Task::Found { group } | Task::Keep { group, .. } | Task::Clear { group, .. } => {
                Ok(group)
            }
            Task::Split { partition, .. }
            | Task::Merge { partition, .. }
            | Task::Move { partition, .. } => Ok(&self.find(*partition)?.0.group),
        }
    }

    /// Returns the partitions that a group owns.
    pub(super) fn owned_by(&self, group: &str) -> impl Iterator<Item = &Partition> {
        let partitions = self.partitions.iter();
        partitions.filter(move |partition| partition.group == group)
    }

    /// Returns the number of partitions that a group owns.
    pub fn load(&self, group: &str) -> usize {
        self.owned_by(group).count()
    }

    /// Returns each partition with the start of its successor, if any.
    pub(crate) fn ranges(&self) -> Vec<(&Partition, Option<&Bytes>)> {
        let ends = self.partitions.iter().skip(1).map(|next| Some(&next.start));
        self.partitions.iter().zip(ends.chain([None])).collect()
    }

    /// Returns the fence value of a partition assigned by configuration `since`.
    pub(super) fn fence_value(&self, since: u64) -> String {
        format!("{} {}", self.plane, number_text(since))
    }

    /// Returns the next configuration, with `plane` as its ID unless it already has one.
    ///
    /// # Errors
    ///
    /// Fails if a change is in progress.
    pub fn named(&self, plane: &str) -> Result<Self> {
        let mut next = self.next()?;
        if next.plane.is_empty() {
            plane.clone_into(&mut next.plane);
        }
        Ok(next)
    }

    /// Returns the next configuration, with a group added or its URLs updated. The first group is
    /// assigned all keys. A group that already owns partitions has its ownership restored.
    ///
    /// # Errors
    ///
    /// Fails if a change is in progress.
    pub fn joined(&self, group: &str, endpoints: Vec<String>) -> Result<Self> {
        let mut next = self.next()?;
        next.groups.insert(group.to_owned(), endpoints);

        let group = group.to_owned();
        if next.partitions.is_empty() {
            next.start_task(Task::Found { group });
        } else if next.load(&group) > 0 {
            next.start_task(Task::Keep { group, left: None });
        }
        Ok(next)
    }

    /// Returns the next configuration, with the current change canceled.
    ///
    /// Canceling a split, merge or move starts a [`Task::Keep`] for the owning group. That task and
    /// [`Task::Clear`] can be canceled too.
    ///
    /// # Errors
    ///
    /// Fails if no change is in progress.
    pub fn cancelled(&self) -> Result<Self> {
        let change = self.change.as_ref().ok_or(NO_CHANGE)?;
        let mut next = Self {
            number: self.number + 1,
            change: None,
            ..self.clone()
        };

        let (partition, left) = match &change.task {
            Task::Found { .. } | Task::Keep { .. } | Task::Clear { .. } => return Ok(next),
            Task::Split { partition, .. } | Task::Merge { partition, .. } => (*partition, None),
            Task::Move { partition, to } => (*partition, Some((*partition, to.clone()))),
        };
        let group = self.find(partition)?.0.group.clone();
        next.start_task(Task::Keep { group, left });
        Ok(next)
    }

    /// Returns the next configuration, with a group removed.
    ///
    /// # Errors
    ///
    /// Fails if the group does not exist or still owns partitions, or a change is in progress.
    pub fn left(&self, group: &str) -> Result<Self> {
        // This fails if the group does not exist.
        self.endpoints(group)?;
        if self.load(group) > 0 {
            return Err(Error::Refused(
                "the group still has partitions: move them away first",
            ));
        }

        let mut next = self.next()?;
        next.groups.remove(group);
        Ok(next)
    }

    /// Returns the next configuration, which starts a split at key `at`.
    ///
    /// # Errors
    ///
    /// Fails if there are no groups, a partition already starts at `at`, or a change is in
    /// progress.
    pub fn split(&self, at: &[u8]) -> Result<Self> {
        let partition = self.partition_of(at).ok_or(Error::NoGroups)?;
        if partition.start == at {
            return Err(Error::Refused("a partition already starts at that key"));
        }
        self.split_as(at, self.unused_id(0))
    }

    /// Returns the next configuration, which starts giving the keys from `at` to the end of their
    /// partition to partition `new`.
    pub(super) fn split_as(&self, at: &[u8], new: u64) -> Result<Self> {
        if self.find(new).is_ok() {
            return Err(Error::Refused("a partition with that ID already exists"));
        }
        self.next_with_task(Task::Split {
            partition: self.partition_of(at).ok_or(Error::NoGroups)?.id,
            at: Bytes::copy_from_slice(at),
            new,
        })
    }

    /// Returns the next configuration, in which `choose` says whether each partition is atomic.
    pub(super) fn declared(&self, choose: impl Fn(&Partition) -> Option<bool>) -> Result<Self> {
        let mut next = self.next()?;
        for partition in &mut next.partitions {
            partition.is_atomic = choose(partition);
        }
        Ok(next)
    }

    /// Returns an ID for a new partition, other than `reserved`.
    pub(super) fn unused_id(&self, reserved: u64) -> u64 {
        let mut id = self.number + 1;
        while id == reserved || self.find(id).is_ok() {
            id += 1;
        }
        id
    }

    /// Returns the next configuration, which starts merging a partition with its successor.
    ///
    /// # Errors
    ///
    /// Fails if either partition is missing, they are in different groups, or a change is in
    /// progress.
    pub fn merged(&self, id: u64) -> Result<Self> {
        let index = self.index_of(id)?;
        let next = self.partitions.get(index + 1);
        let next = next.ok_or(Error::Refused(
            "that is the last partition: there is no next one to merge with",
        ))?;
        if next.group != self.partitions[index].group {
            return Err(Error::Refused(
                "the next partition is in another group: move one of them first",
            ));
        }
        self.next_with_task(Task::Merge {
            partition: id,
            next: next.id,
        })
    }

    /// Returns the next configuration, which starts moving a partition.
    ///
    /// # Errors
    ///
    /// Fails if the partition or group is missing, the group already owns it, or a change is in
    /// progress.
    pub fn moved(&self, id: u64, to: &str) -> Result<Self> {
        let (partition, _) = self.find(id)?;
        self.endpoints(to)?;
        if partition.group == to {
            return Err(Error::Refused("the group already owns that partition"));
        }
        self.next_with_task(Task::Move {
            partition: id,
            to: to.to_owned(),
        })
    }

    /// Returns the next configuration, with the current change applied.
    pub(super) fn completed(&self) -> Result<Self> {
        let mut next = self.clone();
        next.number += 1;
        let Some(Change { number, task }) = next.change.take() else {
            return Ok(next);
        };

        match task {
            Task::Found { group } => {
                next.partitions = vec![Partition {
                    id: FIRST_PARTITION,
                    start: Bytes::new(),
                    group,
                    since: number,
                    is_atomic: Some(false),
                }]
            }
            Task::Split { partition, at, new } => {
                let index = next.index_of(partition)?;
                next.partitions[index].since = number;
                // A range that has been cut is no longer written atomically.
                if at != next.partitions[index].start {
                    next.partitions[index].is_atomic = Some(false);
                }
                let new = Partition {
                    id: new,
                    start: at,
                    ..next.partitions[index].clone()
                };
                // A split at the first key leaves nothing of the old partition.
                if new.start == next.partitions[index].start {
                    next.partitions[index] = new;
                } else {
                    next.partitions.insert(index + 1, new);
                }
            }
            Task::Merge {
                partition,
                next: successor,
            } => {
                let index = next.index_of(successor)?;
                let removed = next.partitions.remove(index);
                let index = next.index_of(partition)?;
                let merged = &mut next.partitions[index];
                merged.since = number;
                // A declared range stays whole within the larger one.
                merged.is_atomic = match (merged.is_atomic, removed.is_atomic) {
                    (Some(true), _) | (_, Some(true)) => Some(true),
                    (first, second) => first.and(second),
                };
            }
            Task::Move { partition, to } => {
                let index = next.index_of(partition)?;
                next.partitions[index].since = number;
                next.partitions[index].group = to;
            }
            Task::Keep { group, .. } => {
                let partitions = next.partitions.iter_mut();
                for partition in partitions.filter(|partition| partition.group == group) {
                    partition.since = number;
                }
            }
            Task::Clear { .. } => {}
        }
        Ok(next)
    }

    fn next_with_task(&self, task: Task) -> Result<Self> {
        let mut next = self.next()?;
        next.start_task(task);
        Ok(next)
    }

    fn start_task(&mut self, task: Task) {
        let number = self.number;
        self.change = Some(Change { number, task });
    }

    /// Returns a copy with the next number. Fails if a change is in progress.
    pub(super) fn next(&self) -> Result<Self> {
        match &self.change {
            Some(change) => Err(Error::Busy(change.task.to_string())),
            None => Ok(Self {
                number: self.number + 1,
                ..self.clone()
            }),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
