//! Restores and checks the archive of a sharded service, by its complete points.

use super::catalog::Catalog;
use super::epoch::{Epoch, Position, Tenure, complete_to};
use super::error::{BackupError, Result};
use super::point::{Point, select};
use super::restore::{plan, restore};
use super::{Archive, ArchiveError, IdentityArgs, Target, Time};
use crate::copy::upstream::snapshot::database;
use crate::copy::upstream::tenants::some_of;
use crate::error::{Error, UsageError};
use crate::files::input::TemporaryFile;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::output::progress;
use crate::shard::snapshot::{Contents, DirectoryWriter};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The state of a service that was restored.
#[derive(Debug, Serialize)]
pub(crate) struct RestoredService {
    #[serde(flatten)]
    pub(crate) contents: Contents,
    /// The state has every write that was acknowledged before this time.
    pub(crate) time: Time,
}

/// What the epochs of an archive say.
pub(crate) struct Overview {
    /// The groups that own partitions in any epoch.
    pub(crate) groups: BTreeSet<String>,
    /// The errors of the earlier epochs that cannot be read.
    pub(crate) problems: BTreeSet<String>,
    latest: Epoch,
}

impl Overview {
    pub(crate) async fn read(archive: &Archive) -> Result<Self> {
        let (latest, earlier) = list_epochs(archive).await?;
        let latest = archive.epoch(latest).await?;

        let mut groups = BTreeSet::from_iter(latest.groups.keys().cloned());
        let mut problems = BTreeSet::new();
        for number in earlier {
            match archive.epoch(number).await {
                Ok(epoch) => groups.extend(epoch.groups.into_keys()),
                // A prune has deleted it since the listing.
                Err(ArchiveError::Missing(_)) => {}
                Err(error) if error.is_data_loss() => {
                    problems.insert(error.to_string());
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(Self {
            groups,
            problems,
            latest,
        })
    }

    /// Returns the time of the last complete point.
    pub(crate) fn complete_to(&self) -> Time {
        complete_to(&self.latest.groups)
    }

    /// Fails if the configuration of the last complete point is corrupt. An encrypted one is checked
    /// only if a key is given.
    pub(crate) fn check_configuration(&self, identities: &IdentityArgs) -> Result<()> {
        let identities = identities.load()?;
        if self.latest.may_be_read_with(&identities) {
            self.latest.configuration(&identities)?;
        }
        Ok(())
    }

    /// Fails unless the archive of `group` has the objects that the last complete point needs.
    pub(crate) async fn check_group(&self, archive: &Archive, group: &str) -> Result<()> {
        let Some(Tenure { last, .. }) = self.latest.groups.get(group) else {
            return Ok(());
        };
        let archive = archive.of_group(group);
        let planned = plan(
            &archive,
            Some(last.timeline),
            Target::Revision(last.revision),
        )
        .await;
        planned
            .map(drop)
            .map_err(|error| error.context("the last complete point cannot be restored"))
    }
}

/// Returns the number of the latest epoch, and those of the earlier ones in ascending order.
async fn list_epochs(archive: &Archive) -> Result<(u64, Vec<u64>)> {
    let mut numbers = archive.epoch_numbers(0).await?;
    if let Some(latest) = numbers.pop() {
        return Ok((latest, numbers));
    }

    let problem = if archive.has_service().await? {
        "has no complete point: the backup must first reach every group that owns partitions"
    } else {
        "is not the archive of a sharded service: check the URL, or omit --all-groups"
    };
    Err(UsageError::new(format!("{} {problem}", archive.url)).into())
}

/// Returns the last epoch that had begun at `time`, or else the latest one.
async fn find_epoch(archive: &Archive, time: Option<Time>) -> Result<Epoch> {
    let (latest, mut earlier) = list_epochs(archive).await?;
    let mut epoch = archive.epoch(latest).await?;
    let Some(time) = time else {
        return Ok(epoch);
    };

    // As in the archive of one cluster, a time beyond the end is more likely a mistake than a way
    // to ask for the latest state.
    let end = end_of(&epoch);
    if time > end {
        let reason = format!("{time} is after the latest state ({end}), which is the default");
        return Err(ArchiveError::NotCovered(reason).into());
    }

    let mut loss = None;
    while epoch.from > time {
        let Some(number) = earlier.pop() else {
            let reason = format!(
                "{time} is before the earliest state, which is {}",
                epoch.from
            );
            return Err(ArchiveError::NotCovered(reason).into());
        };
        match archive.epoch(number).await {
            Err(error) if error.is_data_loss() => loss = Some(error),
            read => {
                epoch = read?;
                // The lost epoch may have had the wanted state only if this one ends before it.
                if let Some(loss) = loss.take()
                    && time > end_of(&epoch)
                {
                    let context = format!("no state after {} can be found", end_of(&epoch));
                    return Err(BackupError::from(loss).context(context));
                }
            }
        }
    }
    Ok(epoch)
}

/// Returns the time of the latest state of an epoch.
fn end_of(epoch: &Epoch) -> Time {
    let times = epoch.groups.values().map(|tenure| tenure.last.time);
    times.max().unwrap_or_default().max(epoch.from)
}

/// Returns the state of a group's archive at `time`, or the nearest one within its `tenure`.
async fn position_at(archive: &Archive, tenure: &Tenure, time: Time) -> Result<Position> {
    // The log of a group that is idle or down ends early, and so may not reach `time`.
    let catalog = Catalog::read_existing(archive).await?;
    let has_ended = catalog.periods.iter().any(|period| {
        period.end.timeline.number == tenure.last.timeline && period.end.time <= time
    });
    if has_ended {
        return Ok(Position {
            time: tenure.last.time.min(time),
            ..tenure.last
        });
    }

    let target = Target::Time(time);
    let point = Point::find(archive, select(&catalog, None, target)?, target).await?;
    let position = Position {
        timeline: point.timeline.number,
        revision: point.revision,
        time: point.time,
    };
    Ok(position.max(tenure.first).min(tenure.last))
}

/// Writes the state at `time`, or else the last complete point, as the snapshot of a service.
pub(crate) async fn restore_service(
    archive: &Archive,
    identities: &IdentityArgs,
    time: Option<Time>,
    path: &Path,
) -> Result<RestoredService> {
    let epoch = find_epoch(archive, time).await?;
    let configuration = epoch.configuration(&identities.load()?)?;

    let mut positions = BTreeMap::new();
    for (name, tenure) in &epoch.groups {
        let position = match time {
            Some(time) => position_at(&archive.of_group(name), tenure, time)
                .await
                .map_err(|error| error.context(cannot_restore(name)))?,
            None => tenure.last,
        };
        positions.insert(name, position);
    }

    if time.is_none() {
        for name in epoch.groups.keys() {
            let checked = refuse_rollback(&archive.of_group(name), end_of(&epoch)).await;
            checked.map_err(|error| error.context(cannot_restore(name)))?;
        }
    }

    let mut directory = DirectoryWriter::create(path, configuration).map_err(Error::from)?;
    for (name, position) in &positions {
        let restoring = restore_group(archive, identities, name, *position, directory);
        let restored = progress::about(name, restoring).await;
        directory = restored.map_err(|error| error.context(cannot_restore(name)))?;
    }

    let times = positions.values().map(|position| position.time);
    Ok(RestoredService {
        contents: directory.finish().map_err(Error::from)?,
        time: times.min().unwrap_or_default(),
    })
}

/// Fails if the latest state of a group may be the one that it had after losing its data. The
/// service's latest state has the time `end`.
async fn refuse_rollback(archive: &Archive, end: Time) -> Result<()> {
    let rollbacks = Catalog::read_existing(archive).await?.rollbacks(archive);
    let Some(rollback) = rollbacks.first() else {
        return Ok(());
    };
    Err(UsageError::new(format!(
        "{rollback}: add --to-time '{}' to take all groups back to that time, or --to-time '{end}' \
         for the newest data",
        rollback.time
    ))
    .into())
}

fn cannot_restore(group: &str) -> String {
    format!("cannot restore the group {}", some_of(&[group]))
}

/// Restores a group to a temporary file, and copies its partitions from there. The `directory` is
/// handed back, because the blocking thread that writes to it must own it.
async fn restore_group(
    archive: &Archive,
    identities: &IdentityArgs,
    name: &str,
    position: Position,
    mut directory: DirectoryWriter,
) -> Result<DirectoryWriter> {
    let file = TemporaryFile::new(Path::new(""))?.file;
    restore(
        archive.of_group(name),
        identities.load()?,
        Some(position.timeline),
        Target::Revision(position.revision),
        file.try_clone()?,
    )
    .await?;

    let name = name.to_owned();
    let copy = move || -> Result<DirectoryWriter> {
        let snapshot = SnapshotReader::new(database(&file)?.0)?;
        directory.add_group(&name, &snapshot).map_err(Error::from)?;
        Ok(directory)
    };
    crate::runtime::task::spawn_blocking(copy).await?
}
