//! The objects with which an archive describes a sharded service.
//!
//! Each group has an ordinary archive. Their latest states need not fit together: after a move, one
//! archive may already lack the partition while another does not have it yet. So the backup also
//! records *complete points*. Such a point has a configuration, and for each group a revision that
//! its archive holds and at which it owned its partitions.
//!
//! An *epoch* is a time in which no partition changes. Its object has the first and the last
//! complete point, and is replaced as the last one advances. A group owned its partitions at all
//! revisions in between too, which is how a restore can go to any time.

use super::archive::path;
use super::catalog::Catalog;
use super::encryption::{Identities, Recipients};
use super::error::Result;
use super::{Archive, ArchiveError, Time};
use crate::copy::upstream::tenants::{MANIFEST, some_of};
use crate::error::UsageError;
use crate::shard::Configuration;
use crate::shard::snapshot::Assignments;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{BufReader, Read};
use std::time::Duration;

/// The object that holds the ID of the service for which an archive is reserved.
const SERVICE: &str = "service";
/// The folder of the epochs, which are numbered from 1.
const EPOCHS: &str = "epochs";
const FORMAT: u32 = 1;
/// The limit on a decoded configuration, far above the size of one that a master can store.
const CONFIGURATION_BYTES_MAX: u64 = 64 << 20;

/// A state in the archive of a group. The derived order is that of the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(super) timeline: u64,
    pub(super) revision: i64,
    /// The state has every write that was acknowledged before this time.
    pub(super) time: Time,
}

/// The states of a group's archive in which it owned certain partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Tenure {
    pub(super) partitions: Assignments,
    pub(super) first: Position,
    pub(super) last: Position,
}

/// The tenure of each group that owns partitions.
pub(super) type Tenures = BTreeMap<String, Tenure>;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Epoch {
    format: u32,
    /// A time by which the epoch had begun.
    pub(super) from: Time,
    pub(super) groups: Tenures,
    /// The configuration, in base64. The bounds of partitions are users' keys, so it is encoded and
    /// encrypted like the records of a segment.
    configuration: String,
    is_encrypted: bool,
}

/// Returns the tenures after the groups have `reached` new positions with these `assignments`, or
/// `None` if they make no complete point.
///
/// A group without a new position, such as one that is down, keeps its earlier one if it then had
/// all of its present partitions. So one group's outage does not hold up the backup of the others.
pub(super) fn advance(
    earlier: &Tenures,
    assignments: BTreeMap<String, Assignments>,
    reached: &BTreeMap<String, Position>,
) -> Option<Tenures> {
    let mut tenures = Tenures::new();
    for (name, partitions) in assignments {
        let had_all = |tenure: &&Tenure| {
            let mut present = partitions.iter();
            present.all(|(id, since)| tenure.partitions.get(id) == Some(since))
        };
        let continued = earlier.get(&name).filter(had_all);

        let last = match reached.get(&name) {
            Some(position) => *position,
            None => continued?.last,
        };
        let first = continued.map_or(last, |tenure| tenure.first.min(last));
        let tenure = Tenure {
            partitions,
            first,
            last,
        };
        tenures.insert(name, tenure);
    }
    Some(tenures)
}

/// Returns whether a group is further in `tenures` than the position that it has `reached`. This
/// compares revisions, because the clocks of two backups may differ.
pub(super) fn is_ahead(tenures: &Tenures, reached: &BTreeMap<String, Position>) -> bool {
    reached.iter().any(|(name, position)| {
        tenures.get(name).is_some_and(|Tenure { last, .. }| {
            last.timeline == position.timeline && last.revision > position.revision
        })
    })
}

/// Returns the time before which the last complete point has every acknowledged write.
pub(super) fn complete_to(tenures: &Tenures) -> Time {
    let times = tenures.values().map(|tenure| tenure.last.time);
    times.min().unwrap_or_default()
}

impl Epoch {
    pub(super) fn new(
        from: Time,
        groups: Tenures,
        configuration: &Configuration,
        recipients: &Recipients,
    ) -> anyhow::Result<Self> {
        let mut encoded = Vec::new();
        recipients.encode(&serde_json::to_vec(configuration)?[..], &mut encoded)?;
        Ok(Self {
            format: FORMAT,
            from,
            groups,
            configuration: STANDARD.encode(encoded),
            is_encrypted: recipients.id.is_some(),
        })
    }

    /// Returns whether each group has the same partitions in `tenures` as in this epoch.
    pub(super) fn is_continued_by(&self, tenures: &Tenures) -> bool {
        let is_same = |(name, tenure): (&String, &Tenure)| {
            let own = self.groups.get(name);
            own.is_some_and(|own| own.partitions == tenure.partitions)
        };
        self.groups.len() == tenures.len() && tenures.iter().all(is_same)
    }

    /// Decodes the configuration, and fails unless it has exactly the partitions of the groups.
    pub(super) fn configuration(&self, identities: &Identities) -> Result<Configuration> {
        let corrupt = || ArchiveError::corrupt(EPOCHS, "a configuration is malformed");
        let encoded = STANDARD
            .decode(&self.configuration)
            .map_err(|_| corrupt())?;
        let decoded = identities.decode(&encoded[..], self.is_encrypted)?;
        let decoded = BufReader::new(decoded.take(CONFIGURATION_BYTES_MAX));
        let configuration: Configuration =
            serde_json::from_reader(decoded).map_err(|_| corrupt())?;

        let groups = self.groups.iter();
        let recorded = groups.map(|(name, tenure)| (name.clone(), tenure.partitions.clone()));
        if configuration.assignments() != BTreeMap::from_iter(recorded) {
            return Err(corrupt().into());
        }
        Ok(configuration)
    }

    /// Returns whether `identities` has a key, or none is needed.
    pub(super) fn may_be_read_with(&self, identities: &Identities) -> bool {
        !self.is_encrypted || !identities.is_empty()
    }
}

impl Archive {
    /// Returns whether this is the archive of a sharded service.
    pub(crate) async fn has_service(&self) -> Result<bool, ArchiveError> {
        self.has(&SERVICE.into()).await
    }

    /// Reserves the archive for the service with this ID. It may already have the backup of the
    /// cluster `master`, but no other.
    pub(super) async fn reserve_for_service(&self, id: &str, master: u64) -> Result<()> {
        let url = &self.url;
        if !self.has_service().await? {
            let own = Catalog::read(self).await?.periods.pop();
            let is_foreign = own.is_some_and(|period| period.end.timeline.cluster != master);
            if is_foreign || self.has(&MANIFEST.into()).await? {
                let text = format!("{url} holds the backup of another cluster: use another URL");
                return Err(UsageError::new(text).into());
            }
            // Two backups can try this at once, so each reads back who has won.
            self.put_if_absent(&SERVICE.into(), id.to_owned().into())
                .await?;
        }

        let owner = self.read_whole(SERVICE).await?.unwrap_or_default();
        if owner != id {
            return Err(UsageError::new(format!(
                "{url} belongs to the sharded service {}, but the source is {}: check --endpoints, \
                 or use another URL, as a restored service must",
                some_of(&[String::from_utf8_lossy(&owner)]),
                some_of(&[id]),
            ))
            .into());
        }
        Ok(())
    }

    /// Returns the numbers of the epochs from `first` on, in ascending order.
    pub(super) async fn epoch_numbers(&self, first: u64) -> Result<Vec<u64>, ArchiveError> {
        self.numbers(EPOCHS, first).await
    }

    pub(super) async fn epoch(&self, number: u64) -> Result<Epoch, ArchiveError> {
        // The format is read by itself first, because a later one may not parse as an epoch.
        #[derive(Deserialize)]
        struct Front {
            format: u32,
        }

        let object = path(EPOCHS, number).to_string();
        let Some(bytes) = self.read_whole(&object).await? else {
            return Err(ArchiveError::Missing(object));
        };
        let malformed = |_: serde_json::Error| ArchiveError::corrupt(&object, "it is malformed");
        let Front { format } = serde_json::from_slice(&bytes).map_err(malformed)?;
        if format > FORMAT {
            return Err(ArchiveError::NewerFormat(format));
        }
        serde_json::from_slice(&bytes).map_err(malformed)
    }

    pub(super) async fn put_epoch(&self, number: u64, epoch: &Epoch) -> Result<(), ArchiveError> {
        let text = serde_json::to_string(epoch).map_err(ArchiveError::store)?;
        self.overwrite(path(EPOCHS, number).as_ref(), text).await
    }

    /// Deletes the epochs that ended more than `keep` ago. The latest one has not ended.
    pub(crate) async fn prune_epochs(&self, keep: Duration) -> Result<(), ArchiveError> {
        let numbers = self.epoch_numbers(0).await?;
        let mut expired_count = 0;
        for (index, number) in numbers.iter().enumerate().skip(1) {
            match self.epoch(*number).await {
                Ok(epoch) if epoch.from.age() > keep => expired_count = index,
                Ok(_) => break,
                // A corrupt epoch has no known time. It expires with the next one that has.
                Err(error) if error.is_data_loss() => {}
                Err(error) => return Err(error),
            }
        }

        let expired = numbers[..expired_count].iter();
        let expired = expired.map(|number| path(EPOCHS, *number)).collect();
        self.delete(expired, || ()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the assignments of the groups `a` and `b`, from pairs of an ID and its `since`.
    fn owning(a: &[(u64, u64)], b: &[(u64, u64)]) -> BTreeMap<String, Assignments> {
        let groups = [("a", a), ("b", b)].into_iter();
        groups
            .map(|(name, owned)| (name.to_owned(), owned.iter().copied().collect()))
            .collect()
    }

    /// Returns the same position for each of `groups`. Its time in milliseconds is its revision.
    fn reached(groups: &[&str], revision: i64) -> BTreeMap<String, Position> {
        let position = Position {
            timeline: 1,
            revision,
            time: Time::from_millis(revision),
        };
        groups
            .iter()
            .map(|name| (name.to_string(), position))
            .collect()
    }

    #[test]
    fn group_without_a_new_position_keeps_its_old_one_only_for_partitions_that_it_had() {
        let before_move = owning(&[(1, 4), (2, 4)], &[(3, 6)]);
        let after_move = owning(&[(1, 4)], &[(2, 8), (3, 6)]);
        let empty = Tenures::new();
        assert!(advance(&empty, before_move.clone(), &reached(&["a"], 10)).is_none());
        let start = advance(&empty, before_move, &reached(&["a", "b"], 10)).unwrap();
        assert!(is_ahead(&start, &reached(&["b"], 9)));
        assert!(!is_ahead(&start, &reached(&["a", "b"], 10)));

        // The source of the move is down. Its old state still has the partition that it keeps.
        let tenures = advance(&start, after_move.clone(), &reached(&["b"], 20)).unwrap();
        assert_eq!(tenures["a"].last.revision, 10);
        assert_eq!(tenures["b"].first.revision, 20);
        assert_eq!(complete_to(&tenures), Time::from_millis(10));

        // The destination is down, and no state in its archive has the partition.
        assert!(advance(&start, after_move, &reached(&["a"], 20)).is_none());

        // Partition 3 has left and come back, so the old state lacks the writes in between.
        let after_return = owning(&[(1, 4), (2, 4)], &[(3, 12)]);
        assert!(advance(&start, after_return, &reached(&["a"], 20)).is_none());
    }
}
