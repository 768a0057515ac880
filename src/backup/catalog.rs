//! Finds the bases of an archive and the periods that they cover, without reading the whole log.

use super::archive::{BASES, INDEX, LOG, path};
use super::segment::{Base, Header};
use super::{Archive, ArchiveError};
use futures_util::{StreamExt, TryStreamExt};
use std::collections::HashSet;

type Result<T> = std::result::Result<T, ArchiveError>;

/// The retained part of a timeline.
#[derive(Debug, Clone)]
pub(crate) struct Period {
    /// The bases from the oldest to the newest. There is at least one.
    pub(crate) bases: Vec<Base>,
    /// The last readable segment.
    pub(crate) end: Header,
    /// Why a later segment that may belong to the timeline is unusable.
    pub(super) lost_end: Option<ArchiveError>,
}

impl Period {
    pub(crate) fn start(&self) -> &Base {
        &self.bases[0]
    }

    pub(super) fn newest_base(&self) -> &Base {
        &self.bases[self.bases.len() - 1]
    }

    /// Moves `end` to the timeline's last readable segment up to the number `last`.
    async fn find_end(&mut self, archive: &Archive, mut last: u64) -> Result<()> {
        while last > self.end.number {
            let problem = match archive.header(last).await {
                Ok(header) if header.timeline == self.end.timeline => {
                    self.end = header;
                    break;
                }
                Ok(_) => ArchiveError::corrupt(
                    path(LOG, last),
                    "the base of its timeline is unknown, or it is from another archive",
                ),
                Err(error) if error.is_data_loss() => error,
                Err(error) => return Err(error),
            };
            self.lost_end = Some(problem);
            last -= 1;
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Catalog {
    /// The periods from the oldest to the newest.
    pub(crate) periods: Vec<Period>,
    /// The highest number in the log, or 0.
    pub(super) last_segment: u64,
    /// The missing and corrupt objects that were noticed.
    pub(crate) problems: Vec<ArchiveError>,
}

impl Catalog {
    /// Reads an archive that may be empty.
    pub(super) async fn read(archive: &Archive) -> Result<Self> {
        let mut index = archive.numbers(INDEX, 0).await?;
        // The last entry of the index may be one ahead of the log.
        let known = index.last().map_or(0, |number| number.saturating_sub(1));
        let last_segment = archive.numbers(LOG, known).await?.pop().unwrap_or(known);
        // A backup may have started a timeline between the two listings.
        index.extend(
            archive
                .numbers(INDEX, index.last().map_or(0, |it| it + 1))
                .await?,
        );
        index.retain(|number| *number <= last_segment);
        let (mut periods, mut problems) = (Vec::<Period>::new(), Vec::new());
        let mut headers = archive.headers(index);
        while let Some(header) = headers.next().await {
            let end = match header {
                Err(error) if error.is_data_loss() => {
                    problems.push(error);
                    continue;
                }
                header => header?,
            };
            let Some(base) = end.base.clone() else {
                continue;
            };
            let same = periods.pop_if(|period| period.end.timeline == end.timeline);
            let mut bases = same.map_or(Vec::new(), |period| period.bases);
            bases.push(base);
            periods.push(Period {
                bases,
                end,
                lost_end: None,
            });
        }
        let mut last = last_segment;
        for period in periods.iter_mut().rev() {
            period.find_end(archive, last).await?;
            problems.extend(period.lost_end.clone());
            last = period.end.timeline.first_segment.saturating_sub(1);
        }
        Ok(Self {
            periods,
            last_segment,
            problems,
        })
    }

    /// Like [`read`](Self::read), but fails if nothing can be restored.
    pub(crate) async fn read_existing(archive: &Archive) -> anyhow::Result<Self> {
        let mut catalog = Self::read(archive).await?;
        if !catalog.periods.is_empty() {
            return Ok(catalog);
        }
        Err(match catalog.problems.pop() {
            Some(problem) => problem.into(),
            None if catalog.last_segment > 0 => ArchiveError::Missing(format!("{INDEX}/")).into(),
            None => crate::error::UsageError::new(format!(
                "{} holds no backup: check the URL, or start one with `kvtool backup run`",
                archive.url
            ))
            .into(),
        })
    }

    /// Lists all objects, and adds the missing ones to the problems. Returns the archive's size.
    pub(crate) async fn find_missing(&mut self, archive: &Archive) -> Result<u64> {
        let (mut bytes, mut segments, mut bases) = (0, Vec::new(), HashSet::new());
        let mut objects = archive.list(BASES, 0);
        while let Some((_, object)) = objects.try_next().await? {
            bytes += object.size;
            bases.insert(String::from(object.location));
        }
        let announced = self.periods.iter().flat_map(|period| &period.bases);
        let missing = announced.filter(|base| !bases.contains(&base.object));
        self.problems
            .extend(missing.map(|base| ArchiveError::Missing(base.object.clone())));

        let mut expected = self.first_segment();
        let mut objects = archive.list(LOG, expected);
        while let Some((number, object)) = objects.try_next().await? {
            bytes += object.size;
            segments.extend((number <= self.last_segment).then_some(number));
        }
        segments.sort_unstable();
        for number in segments {
            let (first, last) = (path(LOG, expected), path(LOG, number.saturating_sub(1)));
            match number.saturating_sub(expected) {
                0 => {}
                1 => self.problems.push(ArchiveError::Missing(first.into())),
                _ => self
                    .problems
                    .push(ArchiveError::Missing(format!("{first} to {last}"))),
            }
            expected = number + 1;
        }
        Ok(bytes)
    }

    /// Returns the first segment that a restore can need.
    pub(super) fn first_segment(&self) -> u64 {
        self.periods
            .first()
            .map_or(0, |period| period.start().first_segment)
    }
}
