//! Deletes what no restore of a recent time needs, and the old bases that the log makes redundant.

use super::archive::{BASES, INDEX, LOG, MERGED, create_folders, number_of, path};
use super::catalog::Catalog;
use super::error::{BackupError, Result};
use super::log::follow_chain;
use super::segment::Base;
use super::{Archive, Rollback, Time, base, location, merge};
use crate::output::progress;
use anyhow::anyhow;
use futures_util::TryStreamExt;
use object_store::path::Path;
use serde::Serialize;
use std::pin::pin;
use std::time::Duration;

/// The kept time divided by this is the spacing of bases. No base that is younger than the spacing
/// is thinned out, and thinning leaves no two bases further apart than it.
const SPACING_DIVISOR: u32 = 7;
/// Opening a segment takes about as long as applying this many bytes of its records.
const SEGMENT_COST_BYTES: u64 = 4 << 10;
/// A smaller base is restored so quickly that a longer log does not matter.
const BASE_BYTES_MIN: u64 = 8 << 20;

#[derive(Debug, Default, Serialize)]
pub(crate) struct Pruned {
    /// What was deleted, apart from the segments that were merged.
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
    /// How many of those objects were bases within the kept time.
    pub(crate) thinned_bases: u64,
    pub(crate) merged_segments: u64,
    /// The earliest state that remains.
    pub(crate) first_revision: i64,
    pub(crate) first_time: Time,
}

/// Deletes and merges objects, so that the last `keep` can still be restored. A timeline before a
/// [`Rollback`] stays too, unless its number is at most `expirable`.
pub(crate) async fn prune(
    archive: &Archive,
    keep: Duration,
    expirable: u64,
    is_dry_run: bool,
) -> Result<Pruned> {
    let (mut pruned, first_segment) = delete_unneeded(archive, keep, expirable, is_dry_run).await?;
    let Some(first_segment) = first_segment else {
        let text = "no segments are merged until a backup of 0.3.0 or later writes the archive";
        progress::note(text);
        return Ok(pruned);
    };

    let (merges, _) = merge::plan(archive, first_segment).await?;
    let sizes = merges
        .iter()
        .map(|merge| merge.span.last - merge.span.first + 1);
    pruned.merged_segments = sizes.sum();
    if is_dry_run {
        return Ok(pruned);
    }

    create_folders(&archive.url)?;
    let bar = progress::counted("merging", "objects");
    bar.set_length(merges.len() as u64);
    // A lost segment prevents only its own merge, so the other merges go on.
    let mut loss = None;
    for merge in merges {
        match merge.run(archive).await {
            Err(error) if error.is_data_loss() => loss = Some(error),
            result => result?,
        }
        bar.inc(1);
    }
    let failed = |loss| BackupError::from(loss).context("some segments could not be merged");
    loss.map(failed).map_or(Ok(pruned), Err)
}

/// Deletes what has expired, and thins out the bases. The latest state always remains. Also returns
/// the first segment that remains, unless the archive ends in format 1. The backup that writes such
/// an archive would take merged segments for lost.
pub(super) async fn delete_unneeded(
    archive: &Archive,
    keep: Duration,
    expirable: u64,
    is_dry_run: bool,
) -> Result<(Pruned, Option<u64>)> {
    let catalog = Catalog::read_existing(archive).await?;
    // The last state of a timeline stays the best one for the times in the gap after it.
    let bases = Vec::from_iter(catalog.bases());
    let mut older = bases.iter().take_while(|it| it.time.age() >= keep).count();
    if let Some(rollback) = (catalog.rollbacks(archive).iter()).find(|it| it.timeline > expirable) {
        let (number, periods) = (rollback.timeline, catalog.periods.iter());
        let earlier = periods.take_while(|it| it.end.timeline.number < number);
        older = older.min(earlier.map(|it| it.bases.len()).sum::<usize>() + 1);
        progress::warn(format_args!(
            "{rollback}, and nothing in {} expires from that timeline on: {}. That lets the \
             timeline be deleted for good, and so does `kvtool backup prune` with \
             --expire-timeline {number}, so first save its last state with `kvtool backup \
             restore`",
            archive.url,
            Rollback::TO_ACCEPT
        ));
    }
    let first = bases[older.saturating_sub(1)];
    let mut pruned = Pruned::default();
    (pruned.first_revision, pruned.first_time) = (first.revision, first.time);
    let mut pruner = Pruner {
        archive,
        is_dry_run,
        pruned,
    };
    let refusal = "nothing was deleted, because the oldest base to keep cannot be verified";
    let refused = |error: BackupError| error.context(refusal);
    match catalog.problems.first() {
        // The unreadable segment may announce an older base that the kept time needs.
        Some(problem) if older == 0 => return Err(refused(problem.clone().into())),
        _ if older <= 1 => {}
        _ => pruner.verify(first, first).await.map_err(refused)?,
    }
    pruner.expire(first).await?;
    let mut failure = None;
    for period in &catalog.periods {
        let expired = (period.bases).partition_point(|it| it.first_segment < first.first_segment);
        for (kept, others) in redundant(&period.bases[expired..], keep / SPACING_DIVISOR) {
            failure = pruner.thin(kept, others).await.err().or(failure);
        }
    }
    let may_merge = catalog.periods.last().is_some_and(|it| it.end.format > 1);
    match failure {
        Some(error) => Err(error.context("cannot thin out the old bases")),
        None => Ok((pruner.pruned, may_merge.then_some(first.first_segment))),
    }
}

/// Returns pairs of a base to keep and the later bases that it and the log make redundant.
fn redundant(mut bases: &[Base], spacing: Duration) -> Vec<(&Base, &[Base])> {
    let mut found = Vec::new();
    while let [kept, later @ ..] = bases {
        let is_redundant = |pair: &&[Base]| {
            let (base, next) = (&pair[0], &pair[1]);
            let logged = next.logged_bytes.saturating_sub(kept.logged_bytes);
            let segments = next.first_segment.saturating_sub(kept.first_segment);
            let cost = logged.saturating_add(segments.saturating_mul(SEGMENT_COST_BYTES));
            base.time.age() >= spacing
                && next.time.since(kept.time) <= spacing
                // With etcd 3.4, only the bases have the changes of users.
                && base.auth.is_some()
                && base.auth == kept.auth
                && logged <= kept.log_bytes_max()
                // A restore then takes at most three times as long as that of the base alone.
                && cost / 3 * 2 <= kept.bytes.max(BASE_BYTES_MIN)
        };
        let others;
        (others, bases) = later.split_at(later.windows(2).take_while(is_redundant).count());
        found.extend((!others.is_empty()).then_some((kept, others)));
    }
    found
}

struct Pruner<'a> {
    archive: &'a Archive,
    is_dry_run: bool,
    pruned: Pruned,
}

impl Pruner<'_> {
    /// Reads `kept` and the log up to the base `last`, before the bases in between are deleted.
    async fn verify(&self, kept: &Base, last: &Base) -> Result<()> {
        // `confirm` needs the index entry of `kept`, which an interrupted prune may have deleted.
        if !self.is_dry_run && !self.archive.has(&path(INDEX, kept.announced_in)).await? {
            self.archive.add_to_index(kept.announced_in).await?;
        }

        let (archive, base) = (self.archive.clone(), kept.clone());
        crate::task::spawn_blocking(move || base::check(&archive, &base)).await??;

        let mut previous = kept.previous.clone();
        let numbers = kept.first_segment..=last.announced_in;
        let mut segments = pin!(self.archive.segments(numbers));
        while let Some(segment) = segments.try_next().await? {
            follow_chain(&mut previous, &segment.header)?;
        }
        Ok(())
    }

    /// Deletes everything before the base `first`. The log goes last, so that an interrupted run
    /// leaves no base that lacks its segments.
    async fn expire(&mut self, first: &Base) -> Result<()> {
        for folder in [INDEX, BASES, MERGED, LOG] {
            let is_old = |object: object_store::ObjectMeta| {
                let number = number_of(folder, object.location.as_ref())?;
                (number < first.first_segment).then_some((object.location, object.size))
            };
            // Old segments are deleted in ascending order. A paused backup that finds the next
            // number free then also finds its own last segment gone.
            let objects = self.archive.list(folder, 0, is_old).await?.into_iter();
            let old = Vec::from_iter(objects.filter_map(|(_, object)| object));
            let is_empty = old.is_empty();
            self.delete(old).await?;

            // Once the old entries of the index are gone, and before any base is deleted, make sure
            // that no other program is deleting the base that stays.
            if folder == INDEX && !is_empty {
                self.confirm(first).await?;
            }
            if let Some(directory) = location::directory(&self.archive.url)
                && !self.is_dry_run
            {
                remove_partial_files(directory, folder, first.first_segment)?;
            }
        }
        Ok(())
    }

    /// Deletes `others`, whose states can also be restored from `kept`.
    async fn thin(&mut self, kept: &Base, others: &[Base]) -> Result<()> {
        if !self.is_dry_run {
            self.verify(kept, others.last().unwrap_or(kept)).await?;
        }

        let mut objects = Vec::new();
        for base in others {
            let object = Path::from(base.object.as_str());
            let bytes = self.archive.size_of(&object).await.unwrap_or_default();
            objects.push((object, bytes));
        }

        // The order matters: first the index entries, then the check of `kept`, and then the bases.
        let entries = others
            .iter()
            .map(|base| (path(INDEX, base.announced_in), 0));
        self.delete(entries.collect()).await?;
        self.confirm(kept).await?;
        self.pruned.thinned_bases += others.len() as u64;
        self.delete(objects).await
    }

    /// Fails if another program has begun to delete `kept`.
    ///
    /// Two programs that prune at once could each delete the base that the other one keeps. So each
    /// first deletes the index entries of the bases that it will delete, and then calls this. At
    /// least one of the two then misses the entry of its kept base, and stops.
    async fn confirm(&self, kept: &Base) -> Result<()> {
        for object in [path(INDEX, kept.announced_in), kept.object.as_str().into()] {
            if !self.is_dry_run && !self.archive.has(&object).await? {
                let text = "another command is pruning the archive: try again later";
                return Err(anyhow!(text).into());
            }
        }
        Ok(())
    }

    async fn delete(&mut self, objects: Vec<(Path, u64)>) -> Result<()> {
        let (paths, sizes): (Vec<_>, Vec<u64>) = objects.into_iter().unzip();
        self.pruned.objects += paths.len() as u64;
        self.pruned.bytes += sizes.iter().sum::<u64>();
        if self.is_dry_run {
            return Ok(());
        }

        let bar = progress::counted("deleting", "objects");
        bar.set_length(paths.len() as u64);
        Ok(self.archive.delete(paths, || bar.inc(1)).await?)
    }
}

/// Removes the files `NAME#N` that a killed backup has left. Listings of the store omit them.
fn remove_partial_files(directory: &std::path::Path, folder: &str, first_kept: u64) -> Result<()> {
    // An archive of format 1 has no folder for merged objects.
    for entry in directory.join(folder).read_dir().into_iter().flatten() {
        let file = format!("{folder}/{}", entry?.file_name().display());
        let object = file.split_once('#').map(|(object, _)| object);
        let number = object.and_then(|object| number_of(folder, object));
        if number.is_some_and(|number| number < first_kept) {
            std::fs::remove_file(directory.join(file))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3600;

    /// Returns the ages in hours of the bases that remain of a week of hourly ones.
    fn remaining(base_mib: u64, hourly_mib: u64, auth: fn(u64) -> Option<(bool, u64)>) -> Vec<u64> {
        let now = Time::now().millis() - 1000;
        let base = |hour: u64| Base {
            bytes: base_mib << 20,
            revision: 168 - hour as i64,
            time: Time::from_millis(now - ((168 - hour) * HOUR * 1000) as i64),
            first_segment: hour * 60,
            logged_bytes: (hour * hourly_mib) << 20,
            auth: auth(hour),
            ..Base::default()
        };
        let bases = Vec::from_iter((0..168).map(base));
        let thinned = redundant(&bases, Duration::from_secs(24 * HOUR));
        let gone = Vec::from_iter(thinned.iter().flat_map(|it| it.1).map(|it| it.revision));
        let ages = bases.iter().map(|base| base.revision);
        Vec::from_iter(ages.filter(|it| !gone.contains(it)).map(|it| it as u64))
    }

    #[test]
    fn old_bases_are_thinned_while_the_log_between_them_is_short() {
        let same = |_| Some((false, 1));
        let last_day = Vec::from_iter((1..=24).rev());
        let daily = [vec![168, 144, 120, 96, 72, 48], last_day].concat();
        assert_eq!(remaining(1000, 1, same), daily);
        // A longer log keeps more bases: first to limit the time of a restore, then its size.
        assert_eq!(remaining(100, 45, same)[..3], [168, 165, 162]);
        assert_eq!(remaining(1000, 400, same)[..3], [168, 166, 164]);
        assert_eq!(remaining(100, 150, same).len(), 168);
        assert_eq!(remaining(1000, 1, |_| None).len(), 168);
        let changed = |hour| Some((hour >= 5, 1));
        assert_eq!(remaining(1000, 1, changed)[..3], [168, 163, 139]);
    }
}
