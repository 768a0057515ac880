//! Finds the bases of an archive and the periods that they cover, without reading the whole log.
//!
//! A *base* is a snapshot of the source. Its details are in the header of one segment of the log,
//! which is said to *announce* it. The *index* has an empty object for each such segment, so
//! reading a catalog takes three steps:
//!
//! 1. List the index, and read the headers of the segments in it.
//! 2. Group the announced bases by timeline. Each group becomes a `Period`.
//! 3. Search backward from the end of the log for the last segment of each period.
//!
//! A backup may append and a prune may delete at any time, so two listings need not agree. An
//! object that a prune has deleted meanwhile must not be reported as lost.

use super::archive::{BASES, INDEX, LOG, MERGED, Span, number_of, path};
use super::error::BackupError;
use super::log::{REQUESTS_AT_ONCE, gaps, missing};
use super::segment::{Base, Header};
use super::{Archive, ArchiveError, Target};
use crate::error::UsageError;
use futures_util::{StreamExt, stream};
use std::collections::{BTreeMap, HashSet};
use std::pin::pin;

type Result<T, E = ArchiveError> = std::result::Result<T, E>;

/// The part of a timeline that can still be restored: from its oldest base that has not been pruned
/// to its last readable segment.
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

    /// Moves `end` to the timeline's last readable segment up to the number `last`. It searches
    /// backward, and notes in `lost_end` why it had to pass over a segment.
    async fn find_end(&mut self, archive: &Archive, mut last: u64) -> Result<()> {
        while last > self.end.number {
            let problem = match archive.header(last).await {
                Ok(header) if header.timeline == self.end.timeline => {
                    self.end = header;
                    break;
                }
                Ok(header) => {
                    let reason =
                        "the base of its timeline is unknown, or it is from another archive";
                    let problem = ArchiveError::corrupt(path(LOG, last), reason);
                    // The segment belongs to a later timeline, so the search skips all of that. If
                    // segment 90 says that its timeline began at 70, the next one to read is 69.
                    if (self.end.number + 1..last).contains(&header.timeline.first_segment) {
                        last = header.timeline.first_segment;
                    }
                    problem
                }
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
        let last_segment = find_last_segment(archive, &index).await?;

        // A backup may have started a timeline since the index was listed. The log would then end
        // in a timeline without a known base, which looks like a loss, so the new entries are
        // added. Entries beyond `last_segment` are dropped, because their segments may not exist
        // yet.
        let first_unlisted = index.last().map_or(0, |number| number + 1);
        index.extend(archive.numbers(INDEX, first_unlisted).await?);
        index.retain(|number| *number <= last_segment);

        let (mut announcements, mut problems) = read_index(archive, &index).await?;
        add_unindexed(archive, &mut announcements, last_segment).await?;
        let mut periods = group_by_timeline(announcements);

        // Each period ends before the timeline of the next one begins.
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
    pub(crate) async fn read_existing(archive: &Archive) -> Result<Self, BackupError> {
        let mut catalog = Self::read(archive).await?;
        if !catalog.periods.is_empty() {
            return Ok(catalog);
        }

        if let Some(problem) = catalog.problems.pop() {
            return Err(problem.into());
        }
        if catalog.last_segment > 0 {
            return Err(ArchiveError::Missing(format!("{BASES}/")).into());
        }

        archive.refuse_part(Target::Latest).await?;
        let problem = "holds no backup: check the URL, or start one with `kvtool backup run`";
        Err(UsageError::new(format!("{} {problem}", archive.url)).into())
    }

    /// Lists all objects, and adds the missing ones to the problems. Returns the archive's size.
    pub(crate) async fn find_missing(&mut self, archive: &Archive) -> Result<u64> {
        let bases = archive
            .list(BASES, 0, |object| (object.location, object.size))
            .await?;
        let spans = archive.spans(self.first_segment()).await?;
        let names: HashSet<&str> = bases.iter().map(|(_, (name, _))| name.as_ref()).collect();

        // A prune may have deleted objects since this catalog was read. So if any are absent, the
        // catalog is read again, and only those that the newer one still needs count as lost.
        if !self.absent_objects(&names, &spans, self).is_empty() {
            let newer = Self::read(archive).await?;
            let lost = self.absent_objects(&names, &spans, &newer);
            self.problems.extend(lost);
        }

        let empty = bases.iter().filter(|(_, (_, bytes))| *bytes == 0);
        let empty = empty.map(|(_, (object, _))| ArchiveError::corrupt(object, "it is empty"));
        self.problems.extend(empty);

        let sizes = bases.iter().map(|(_, (_, bytes))| bytes);
        Ok(sizes.chain(spans.iter().map(|(_, bytes)| bytes)).sum())
    }

    /// Returns an error for each base and each range of segments that this catalog needs, but that
    /// is not among the listed `base_names` and `spans`. It leaves out what had been pruned when
    /// `latest` was read.
    fn absent_objects(
        &self,
        base_names: &HashSet<&str>,
        spans: &[(Span, u64)],
        latest: &Self,
    ) -> Vec<ArchiveError> {
        let absent_bases = self
            .bases()
            .filter(|base| !base_names.contains(&*base.object))
            .map(|base| ArchiveError::Missing(base.object.clone()))
            .filter(|problem| !latest.has_pruned(problem));

        let first = self.first_segment().max(latest.first_segment());
        let gaps = gaps(spans, first..=self.last_segment);
        Vec::from_iter(absent_bases.chain(gaps.iter().map(missing)))
    }

    /// Returns whether `problem` is about an object that was deleted before this catalog was read,
    /// and that no restore needs any longer.
    pub(super) fn has_pruned(&self, problem: &ArchiveError) -> bool {
        let ArchiveError::Missing(object) = problem else {
            return false;
        };
        if self.periods.is_empty() {
            return false;
        }
        match number_of(LOG, object).or(number_of(MERGED, object)) {
            Some(number) => number < self.first_segment(),
            None => self.bases().all(|base| base.object != *object),
        }
    }

    pub(super) fn bases(&self) -> impl Iterator<Item = &Base> {
        self.periods.iter().flat_map(|period| &period.bases)
    }

    /// Returns the first segment that a restore can need.
    pub(super) fn first_segment(&self) -> u64 {
        self.bases().next().map_or(0, |base| base.first_segment)
    }
}

/// Returns the highest segment number in the log, or 0. `index` has the sorted numbers in the
/// index.
async fn find_last_segment(archive: &Archive, index: &[u64]) -> Result<u64> {
    // The index saves listing the whole log. An entry is written before its segment, so the entry
    // 500 proves only that the log has reached 499, and the listing begins there.
    let last_known = index.last().map_or(0, |number| number.saturating_sub(1));
    let last_single = archive
        .numbers(LOG, last_known)
        .await?
        .pop()
        .unwrap_or(last_known);

    let last_merged = archive.list_merged(0).await?.pop();
    Ok(last_single.max(last_merged.map_or(0, |(span, _)| span.last)))
}

/// Groups the headers that announce bases into periods. Each ends at its last announcement.
fn group_by_timeline(announcements: BTreeMap<u64, Header>) -> Vec<Period> {
    let mut periods = Vec::<Period>::new();
    for end in announcements.into_values() {
        let same_timeline = periods.pop_if(|period| period.end.timeline == end.timeline);
        let mut bases = same_timeline.map_or(Vec::new(), |period| period.bases);
        bases.extend(end.base.clone());
        periods.push(Period {
            bases,
            end,
            lost_end: None,
        });
    }
    periods
}

/// Returns the headers in `index` that announce a base, and the errors for those that are lost.
async fn read_index(
    archive: &Archive,
    index: &[u64],
) -> Result<(BTreeMap<u64, Header>, Vec<ArchiveError>)> {
    let read = |number| async move { (number, archive.header(number).await) };
    let headers = stream::iter(index.iter().copied()).map(read);
    let mut headers = headers.buffered(REQUESTS_AT_ONCE);

    let mut announcements = BTreeMap::new();
    let mut problems = Vec::new();
    while let Some((number, header)) = headers.next().await {
        match header {
            Ok(header) if header.base.is_none() => {}
            Ok(header) => {
                announcements.insert(number, header);
            }
            // Pruning deletes an entry of the index before its segment. If both are gone, the
            // segment was pruned rather than lost.
            Err(ArchiveError::Missing(_)) if !archive.has(&path(INDEX, number)).await? => {}
            Err(error) if error.is_data_loss() => problems.push(error),
            Err(error) => return Err(error),
        }
    }
    Ok((announcements, problems))
}

/// Searches the log for the announcements of bases that exist but are not in the index. A lost
/// entry therefore loses no base, and neither does a prune that stops after it has deleted the
/// entry.
async fn add_unindexed(
    archive: &Archive,
    announcements: &mut BTreeMap<u64, Header>,
    last_segment: u64,
) -> Result<()> {
    let name_in = |header: &Header| header.base.as_ref().map(|base| base.object.clone());
    let indexed_bases: HashSet<_> = announcements.values().filter_map(name_in).collect();

    let bases = archive.list(BASES, 0, |object| String::from(object.location));
    let bases = bases.await?.into_iter();
    for (first, _) in bases.filter(|(_, name)| !indexed_bases.contains(name)) {
        // A base is announced by the first header with a base from its first segment on.
        let mut headers = pin!(archive.headers(first..=last_segment));
        while let Some(header) = headers.next().await {
            match header {
                Ok(header) if header.base.is_none() => continue,
                // The header may announce a different base, if a backup was killed just after it
                // had uploaded this one.
                Ok(header) => drop(announcements.insert(header.number, header)),
                Err(error) if error.is_data_loss() => {}
                Err(error) => return Err(error),
            }
            break;
        }
    }
    Ok(())
}
