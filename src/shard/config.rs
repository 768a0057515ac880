//! Which group has which partition of the keys, and how that may change.

use super::layout::number_text;
use super::{Error, Result};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use std::collections::BTreeMap;

/// The partition that the first group gets. The others have the numbers of later configurations.
pub(super) const FIRST: u64 = 1;

/// What the master knows. Its number rises with each that is stored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Configuration {
    /// Tells this plane from others.
    pub plane: String,
    /// Rises by one with each.
    pub number: u64,
    /// The groups, with the URLs of their servers.
    pub groups: BTreeMap<String, Vec<String>>,
    /// The partitions in the order of their keys. Together they have all keys.
    pub partitions: Vec<Partition>,
    /// What is being done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<Change>,
}

/// A stretch of the keys, up to where the next one starts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partition {
    /// Its number, which no other ever has.
    pub id: u64,
    /// Its first key.
    #[serde(
        rename = "start_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    pub start: Bytes,
    /// Who has it.
    pub group: String,
    /// The configuration that gave it this group and these bounds.
    pub since: u64,
}

/// A change, which takes several steps. Whoever finds one can do what is left of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The configuration that ordered it.
    pub number: u64,
    /// What it is.
    pub task: Task,
}

/// What is to be done.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Task {
    /// The first group gets all keys.
    Found {
        /// Its name.
        group: String,
    },
    /// A partition becomes two.
    Split {
        /// The one that is there.
        partition: u64,
        /// Where the other one starts.
        #[serde(
            rename = "at_base64",
            serialize_with = "encode",
            deserialize_with = "decode"
        )]
        at: Bytes,
        /// The number of that.
        new: u64,
    },
    /// A partition takes in the one behind it.
    Merge {
        /// The one that stays.
        partition: u64,
        /// The one behind it.
        next: u64,
    },
    /// A partition goes to another group.
    Move {
        /// Which one.
        partition: u64,
        /// Where to.
        to: String,
    },
    /// A group is to have what it had, after a change was given up or its keyspace was replaced.
    Keep {
        /// Its name.
        group: String,
        /// A partition that was on its way, and the group that has a part of it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        left: Option<(u64, String)>,
    },
    /// A partition has gone, and what its old group still has is deleted.
    Clear {
        /// Which one.
        partition: u64,
        /// Who had it.
        group: String,
    },
}

impl std::fmt::Display for Task {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Found { group } => write!(f, "{group} gets all keys"),
            Self::Split { partition, .. } => write!(f, "partition {partition} is split"),
            Self::Merge { partition, next } => {
                write!(f, "partition {partition} takes in partition {next}")
            }
            Self::Move { partition, to } => write!(f, "partition {partition} moves to {to}"),
            Self::Keep { group, .. } => write!(f, "{group} is told what it has"),
            Self::Clear { partition, group } => {
                write!(f, "{group} deletes what it had of partition {partition}")
            }
        }
    }
}

fn encode<S: Serializer>(key: &Bytes, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&STANDARD.encode(key))
}

fn decode<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    let text = String::deserialize(deserializer)?;
    let key = STANDARD.decode(text).map_err(D::Error::custom)?;
    Ok(key.into())
}

impl Configuration {
    /// The partition of a key; `None` before there is a group.
    pub fn partition_of(&self, key: &[u8]) -> Option<&Partition> {
        let behind = self
            .partitions
            .partition_point(|partition| partition.start <= key);
        self.partitions.get(behind.checked_sub(1)?)
    }

    /// Whether another one of the same plane came later.
    pub fn is_behind(&self, other: &Self) -> bool {
        self.plane == other.plane && self.number < other.number
    }

    /// Whether keys are in one partition.
    pub fn are_together(&self, first: &[u8], others: &[&[u8]]) -> bool {
        let id = |key: &[u8]| self.partition_of(key).map(|partition| partition.id);
        let first = id(first);
        others.iter().all(|key| id(key) == first)
    }

    /// A partition, and where the next one starts, if there is one.
    pub fn find(&self, id: u64) -> Result<(&Partition, Option<&Bytes>)> {
        let place = self.place(id)?;
        let next = self.partitions.get(place + 1);
        Ok((&self.partitions[place], next.map(|next| &next.start)))
    }

    fn place(&self, id: u64) -> Result<usize> {
        let mut partitions = self.partitions.iter();
        let place = partitions.position(|partition| partition.id == id);
        place.ok_or(Error::NoSuchPartition(id))
    }

    /// The URLs of a group.
    pub fn endpoints(&self, group: &str) -> Result<&[String]> {
        let endpoints = self.groups.get(group);
        let endpoints = endpoints.ok_or_else(|| Error::NoSuchGroup(group.to_owned()))?;
        Ok(endpoints)
    }

    /// The partitions of a group.
    pub(super) fn of(&self, group: &str) -> impl Iterator<Item = &Partition> {
        let partitions = self.partitions.iter();
        partitions.filter(move |partition| partition.group == group)
    }

    /// How many partitions a group has.
    pub fn load(&self, group: &str) -> usize {
        self.of(group).count()
    }

    /// What the fence of a partition says that a group has since the configuration of a number.
    pub(super) fn claim(&self, since: u64) -> String {
        format!("{} {}", self.plane, number_text(since))
    }

    /// With this name for the plane, if it has none.
    pub fn named(&self, plane: &str) -> Result<Self> {
        let mut next = self.next()?;
        if next.plane.is_empty() {
            plane.clone_into(&mut next.plane);
        }
        Ok(next)
    }

    /// With a group, or with other URLs of one that is there. The first one gets all keys, and one that has some already is
    /// told so again.
    pub fn joined(&self, group: &str, endpoints: Vec<String>) -> Result<Self> {
        let mut next = self.next()?;
        next.groups.insert(group.to_owned(), endpoints);
        let group = group.to_owned();
        if next.partitions.is_empty() {
            next.order(Task::Found { group });
        } else if next.load(&group) > 0 {
            next.order(Task::Keep { group, left: None });
        }
        Ok(next)
    }

    /// Without the change under way. The group that it has begun with is told what it has; to do that, or to delete what a
    /// group does not have any more, can be given up, too.
    pub fn cancelled(&self) -> Result<Self> {
        let change = self.change.as_ref();
        let change = change.ok_or(Error::Refused("nothing is under way"))?;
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
        next.order(Task::Keep { group, left });
        Ok(next)
    }

    /// Without a group that has no partition any more.
    pub fn left(&self, group: &str) -> Result<Self> {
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

    /// With an order to split a partition so that another one starts at a key.
    pub fn split(&self, at: &[u8]) -> Result<Self> {
        let partition = self.partition_of(at).ok_or(Error::NoGroups)?;
        if partition.start == at {
            return Err(Error::Refused("a partition starts there already"));
        }
        let task = Task::Split {
            partition: partition.id,
            at: Bytes::copy_from_slice(at),
            new: self.number + 1,
        };
        self.ordered(task)
    }

    /// With an order to take the partition behind one into it.
    pub fn merged(&self, id: u64) -> Result<Self> {
        let place = self.place(id)?;
        let next = self.partitions.get(place + 1);
        let next = next.ok_or(Error::Refused("there is no partition behind that one"))?;
        if next.group != self.partitions[place].group {
            return Err(Error::Refused(
                "the partition behind it is in another group: move one of them first",
            ));
        }
        self.ordered(Task::Merge {
            partition: id,
            next: next.id,
        })
    }

    /// With an order to move a partition.
    pub fn moved(&self, id: u64, to: &str) -> Result<Self> {
        let (partition, _) = self.find(id)?;
        self.endpoints(to)?;
        if partition.group == to {
            return Err(Error::Refused("the group has that partition already"));
        }
        self.ordered(Task::Move {
            partition: id,
            to: to.to_owned(),
        })
    }

    /// A move that brings all groups nearer to having as many partitions as each other; with `leaving`, one that takes a
    /// partition from that group. Done until there is none, these are the fewest that do it.
    pub fn next_move(&self, leaving: Option<&str>) -> Option<(u64, String)> {
        let others = self
            .groups
            .keys()
            .filter(|group| Some(group.as_str()) != leaving);
        let least = others.min_by_key(|group| self.load(group))?;
        let most = match leaving {
            Some(leaving) => leaving,
            None => {
                let most = self.groups.keys().max_by_key(|group| self.load(group))?;
                (self.load(most) > self.load(least) + 1).then_some(most.as_str())?
            }
        };
        let mut partitions = self.partitions.iter();
        let partition = partitions.find(|partition| partition.group == most)?;
        Some((partition.id, least.clone()))
    }

    /// With what the change under way was to bring; its last step may be left.
    pub(super) fn done(&self) -> Result<Self> {
        let mut next = self.clone();
        next.number += 1;
        let Some(Change { number, task }) = next.change.take() else {
            return Ok(next);
        };
        match task {
            Task::Found { group } => {
                next.partitions = vec![Partition {
                    id: FIRST,
                    start: Bytes::new(),
                    group,
                    since: number,
                }]
            }
            Task::Split { partition, at, new } => {
                let place = next.place(partition)?;
                next.partitions[place].since = number;
                let new = Partition {
                    id: new,
                    start: at,
                    ..next.partitions[place].clone()
                };
                next.partitions.insert(place + 1, new);
            }
            Task::Merge {
                partition,
                next: gone,
            } => {
                let place = next.place(gone)?;
                next.partitions.remove(place);
                let place = next.place(partition)?;
                next.partitions[place].since = number;
            }
            Task::Move { partition, to } => {
                let place = next.place(partition)?;
                next.partitions[place].since = number;
                let group = std::mem::replace(&mut next.partitions[place].group, to);
                let task = Task::Clear { partition, group };
                next.change = Some(Change { number, task });
            }
            Task::Keep { group, left } => {
                let partitions = next.partitions.iter_mut();
                for partition in partitions.filter(|partition| partition.group == group) {
                    partition.since = number;
                }
                next.change = left.map(|(partition, group)| Change {
                    number,
                    task: Task::Clear { partition, group },
                });
            }
            Task::Clear { .. } => {}
        }
        Ok(next)
    }

    fn ordered(&self, task: Task) -> Result<Self> {
        let mut next = self.next()?;
        next.order(task);
        Ok(next)
    }

    fn order(&mut self, task: Task) {
        let number = self.number;
        self.change = Some(Change { number, task });
    }

    /// The next one, while nothing else is being done.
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
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn founded(groups: usize) -> Configuration {
        let mut configuration = Configuration::default();
        for group in 0..groups {
            let joined = configuration.joined(&format!("g{group}"), Vec::new());
            configuration = joined.unwrap();
            if configuration.change.is_some() {
                configuration = configuration.done().unwrap();
            }
        }
        configuration
    }

    fn finished(ordered: Result<Configuration>) -> Configuration {
        let mut configuration = ordered.unwrap();
        while configuration.change.is_some() {
            configuration = configuration.done().unwrap();
        }
        configuration
    }

    #[test]
    fn one_thing_is_done_at_a_time() {
        let ordered = founded(1).split(b"m").unwrap();
        let busy = |result: Result<Configuration>| matches!(result, Err(Error::Busy(_)));
        assert!(busy(ordered.split(b"x")) && busy(ordered.joined("new", Vec::new())));
        assert!(busy(ordered.joined("g0", Vec::new())));
    }

    #[test]
    fn what_cannot_be_is_refused() {
        let one = founded(2);
        assert_eq!(Configuration::default().split(b"m"), Err(Error::NoGroups));
        assert_eq!(one.moved(7, "g1"), Err(Error::NoSuchPartition(7)));
        let (id, owner) = (one.partitions[0].id, &one.partitions[0].group);
        assert_eq!(one.moved(id, "g7"), Err(Error::NoSuchGroup("g7".into())));
        for refused in [
            one.moved(id, owner),
            one.merged(id),
            one.left(owner),
            one.split(b""),
        ] {
            assert!(matches!(refused, Err(Error::Refused(_))), "{refused:?}");
        }
        let two = finished(finished(one.split(b"m")).moved(id, "g1"));
        assert!(matches!(two.merged(id), Err(Error::Refused(_))));
    }

    #[test]
    fn a_group_that_leaves_gives_all_away_evenly() {
        let mut configuration = founded(3);
        for at in [b"b", b"d", b"f", b"h", b"j", b"l", b"n", b"p"] {
            configuration = finished(configuration.split(at));
        }
        let mut moves = 0;
        while let Some((id, to)) = configuration.next_move(None) {
            configuration = finished(configuration.moved(id, &to));
            moves += 1;
        }
        assert_eq!(moves, 6);
        while let Some((id, to)) = configuration.next_move(Some("g0")) {
            configuration = finished(configuration.moved(id, &to));
            moves += 1;
        }
        assert_eq!(moves, 9);
        let configuration = configuration.left("g0").unwrap();
        let loads = ["g0", "g1", "g2"].map(|group| configuration.load(group));
        assert_eq!(loads[0], 0);
        assert!(loads[1].abs_diff(loads[2]) <= 1, "{loads:?}");
    }

    proptest! {
        #[test]
        fn each_key_is_always_in_one_partition(
            steps in prop::collection::vec((0..3u8, any::<[u8; 2]>(), 0..9usize), 0..40)
        ) {
            let mut configuration = founded(3);
            for (kind, key, choice) in steps {
                let id = configuration.partitions[choice % configuration.partitions.len()].id;
                let ordered = match kind {
                    0 => configuration.split(&key),
                    1 => configuration.merged(id),
                    _ => configuration.moved(id, &format!("g{}", choice % 3)),
                };
                if ordered.is_ok() {
                    configuration = finished(ordered);
                }
                let partitions = &configuration.partitions;
                prop_assert!(partitions[0].start.is_empty());
                prop_assert!(partitions.is_sorted_by(|one, next| one.start < next.start));
                let ids: std::collections::BTreeSet<_> = partitions.iter().map(|it| it.id).collect();
                prop_assert_eq!(ids.len(), partitions.len());
                let partition = configuration.partition_of(&key).unwrap();
                let (_, end) = configuration.find(partition.id).unwrap();
                prop_assert!(partition.start <= key[..] && end.is_none_or(|end| *end > key[..]));
                let text = serde_json::to_string(&configuration).unwrap();
                prop_assert_eq!(serde_json::from_str::<Configuration>(&text).unwrap(), configuration.clone());
            }
        }
    }
}
