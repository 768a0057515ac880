//! Deletes what no restore of a recent time needs, and the old bases that the log makes redundant.
//!
//! A restore starts from a base (a snapshot) and applies the log after it. The *kept time* is how
//! far back restores must reach. Pruning frees space in two ways:
//!
//! - *Expiring* deletes all bases and segments before the oldest base that the kept time needs. If
//!   7 days are kept and the bases are 9, 8 and 6 days old, only the first one expires, because a
//!   restore of the state 7 days ago starts from the second.
//! - *Thinning out* deletes a base within the kept time if an earlier base and the log give the
//!   same states. No state is lost, but its restore takes longer.
//!
//! Either way, the base that takes the place of the deleted ones is verified first.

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

/// The kept time divided by this is the *spacing* of bases: one day if a week is kept. No base that
/// is younger than the spacing is thinned out, and thinning creates no gap between two bases that
/// exceeds it.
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

/// What `delete_unneeded` has done, and what may be merged afterwards.
pub(super) struct Deletion {
    pruned: Pruned,
    /// The first segment that remains.
    first_segment: u64,
}

/// Deletes and merges objects, so that the last `keep` can still be restored. A timeline before a
/// [`Rollback`] stays too, unless its number is at most `expirable`.
pub(crate) async fn prune(
    archive: &Archive,
    keep: Duration,
    expirable: u64,
    is_dry_run: bool,
) -> Result<Pruned> {
    let deletion = delete_unneeded(archive, keep, expirable, is_dry_run).await?;
    let mut pruned = deletion.pruned;

    let (merges, _) = merge::plan(archive, deletion.first_segment).await?;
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
    match loss {
        Some(loss) => Err(BackupError::from(loss).context("some segments could not be merged")),
        None => Ok(pruned),
    }
}

/// Deletes what has expired, and thins out the bases. The latest state always remains.
pub(super) async fn delete_unneeded(
    archive: &Archive,
    keep: Duration,
    expirable: u64,
    is_dry_run: bool,
) -> Result<Deletion> {
    let catalog = Catalog::read_existing(archive).await?;
    let bases = Vec::from_iter(catalog.bases());
    let old_bases = count_old_bases(archive, &catalog, keep, expirable);

    // The newest of the old bases stays, because a restore to the start of the kept time needs it.
    // That also holds if its timeline has ended by then: the last state of a timeline is the best
    // one for the times in the gap after it.
    let oldest_kept = bases[old_bases.saturating_sub(1)];
    let mut pruner = Pruner {
        archive,
        is_dry_run,
        pruned: Pruned {
            first_revision: oldest_kept.revision,
            first_time: oldest_kept.time,
            ..Pruned::default()
        },
    };

    let refusal = "nothing was deleted, because the oldest base to keep cannot be verified";
    let refused = |error: BackupError| error.context(refusal);

    // If no known base is old, the start of the kept time may depend on an earlier base, which is
    // missing from the catalog only because the segment that announces it is unreadable. Expiring
    // would delete that base.
    if old_bases == 0
        && let Some(problem) = catalog.problems.first()
    {
        return Err(refused(problem.clone().into()));
    }

    // Bases are about to expire, so the one that takes their place must be intact.
    if old_bases > 1 {
        pruner
            .reindex_and_verify(oldest_kept, oldest_kept)
            .await
            .map_err(refused)?;
    }

    pruner.expire(oldest_kept).await?;
    let spacing = keep / SPACING_DIVISOR;
    let thinned = pruner.thin_periods(&catalog, oldest_kept, spacing).await;
    thinned.map_err(|error| error.context("cannot thin out the old bases"))?;

    Ok(Deletion {
        pruned: pruner.pruned,
        first_segment: oldest_kept.first_segment,
    })
}

/// Returns how many bases, from the oldest on, are old. All old bases but the newest one expire.
///
/// A base is old once it has the age `keep`. However, the timeline before a [`Rollback`] may have
/// the only copy of the data. Unless its number is at most `expirable`, the count therefore ends at
/// its first base, and this warns the operator.
fn count_old_bases(archive: &Archive, catalog: &Catalog, keep: Duration, expirable: u64) -> usize {
    let old_bases = catalog
        .bases()
        .take_while(|base| base.time.age() >= keep)
        .count();

    let rollbacks = catalog.rollbacks(archive);
    let Some(rollback) = rollbacks
        .iter()
        .find(|rollback| rollback.timeline > expirable)
    else {
        return old_bases;
    };
    let number = rollback.timeline;
    progress::warn(format_args!(
        "{rollback}, and nothing in {} expires from that timeline on: {}. That lets the \
         timeline be deleted for good, and so does `kvtool backup prune` with \
         --expire-timeline {number}, so first save its last state with `kvtool backup \
         restore`",
        archive.url,
        Rollback::TO_ACCEPT
    ));

    let earlier_bases: usize = catalog
        .periods
        .iter()
        .take_while(|period| period.end.timeline.number < number)
        .map(|period| period.bases.len())
        .sum();
    old_bases.min(earlier_bases + 1)
}

/// Returns pairs of a base to keep and the later bases that it and the log make redundant.
fn redundant(mut bases: &[Base], spacing: Duration) -> Vec<(&Base, &[Base])> {
    let mut groups = Vec::new();
    while let [kept, later @ ..] = bases {
        let count = later
            .windows(2)
            .take_while(|pair| is_redundant(kept, &pair[0], &pair[1], spacing))
            .count();
        let (redundant_bases, remaining_bases) = later.split_at(count);
        if !redundant_bases.is_empty() {
            groups.push((kept, redundant_bases));
        }
        bases = remaining_bases;
    }
    groups
}

/// Returns whether `base` may be deleted, so that its states up to the base `next` are restored
/// from the earlier base `kept` and the log.
fn is_redundant(kept: &Base, base: &Base, next: &Base, spacing: Duration) -> bool {
    let is_old = base.time.age() >= spacing;
    let leaves_short_gap = next.time.since(kept.time) <= spacing;

    // With etcd 3.4 as the source, the log has no changes of users and roles. A base whose auth
    // state differs from that of `kept`, or is unknown, may be the only record of such a change.
    let has_same_users = base.auth.is_some() && base.auth == kept.auth;

    // A restored snapshot holds the whole log since its base, and must fit in etcd's quota.
    let logged = next.logged_bytes.saturating_sub(kept.logged_bytes);
    let fits_quota = logged <= kept.log_bytes_max();

    // A restore may take at most three times as long as that of the base alone. The log's cost is
    // counted in bytes, and may be one and a half times the base's size. After a base of 100 MiB,
    // that allows for 140 MiB of records in 2,560 segments, which count as another 10 MiB.
    let segments = next.first_segment.saturating_sub(kept.first_segment);
    let cost = logged.saturating_add(segments.saturating_mul(SEGMENT_COST_BYTES));
    let restores_quickly = cost / 3 * 2 <= kept.bytes.max(BASE_BYTES_MIN);

    is_old && leaves_short_gap && has_same_users && fits_quota && restores_quickly
}

struct Pruner<'a> {
    archive: &'a Archive,
    is_dry_run: bool,
    pruned: Pruned,
}

impl Pruner<'_> {
    /// Prepares `kept` to take the place of other bases. This restores its index entry if that is
    /// missing, and compares it and the log up to the base `last` with their hashes.
    async fn reindex_and_verify(&self, kept: &Base, last: &Base) -> Result<()> {
        // An interrupted prune may have deleted the index entry of `kept`. Without that entry,
        // `check_still_kept` would conclude that another prune is running.
        if !self.is_dry_run && !self.archive.has(&path(INDEX, kept.announced_in)).await? {
            self.archive.add_to_index(kept.announced_in).await?;
        }

        let archive = self.archive.clone();
        let base = kept.clone();
        crate::runtime::task::spawn_blocking(move || base::check(&archive, &base)).await??;

        let mut previous_hash = kept.previous.clone();
        let numbers = kept.first_segment..=last.announced_in;
        let mut segments = pin!(self.archive.segments(numbers));
        while let Some(segment) = segments.try_next().await? {
            follow_chain(&mut previous_hash, &segment.header)?;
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
            // Old segments are deleted in ascending order. Suppose that a backup was paused
            // after segment 99, and another one has gone on from 100. Once 100 is deleted, the
            // first backup could write it again. It checks beforehand that 99 exists, and in this
            // order 99 goes first.
            let objects = self.archive.list(folder, 0, is_old).await?.into_iter();
            let old = Vec::from_iter(objects.filter_map(|(_, object)| object));
            let is_empty = old.is_empty();
            self.delete(old).await?;

            // Once the old entries of the index are gone, and before any base is deleted, make sure
            // that no other program is deleting the base that stays.
            if folder == INDEX && !is_empty {
                self.check_still_kept(first).await?;
            }
            if let Some(directory) = location::directory(&self.archive.url)
                && !self.is_dry_run
            {
                remove_partial_files(directory, folder, first.first_segment)?;
            }
        }
        Ok(())
    }

    /// Deletes the redundant bases from `first` on. A failure leaves only one group of bases in
    /// place, so the others are still tried, and the last failure is returned.
    async fn thin_periods(
        &mut self,
        catalog: &Catalog,
        first: &Base,
        spacing: Duration,
    ) -> Result<()> {
        let mut outcome = Ok(());
        for period in &catalog.periods {
            let is_expired = |base: &Base| base.first_segment < first.first_segment;
            let expired = period.bases.partition_point(is_expired);
            for (kept, redundant_bases) in redundant(&period.bases[expired..], spacing) {
                if let Err(error) = self.thin(kept, redundant_bases).await {
                    outcome = Err(error);
                }
            }
        }
        outcome
    }

    /// Deletes `redundant_bases`, whose states can also be restored from `kept`.
    async fn thin(&mut self, kept: &Base, redundant_bases: &[Base]) -> Result<()> {
        if !self.is_dry_run {
            self.reindex_and_verify(kept, redundant_bases.last().unwrap_or(kept))
                .await?;
        }

        let mut objects = Vec::new();
        for base in redundant_bases {
            let object = Path::from(base.object.as_str());
            let bytes = self.archive.size_of(&object).await.unwrap_or_default();
            objects.push((object, bytes));
        }

        // The order matters: first the index entries, then the check of `kept`, and then the bases.
        let entries = redundant_bases
            .iter()
            .map(|base| (path(INDEX, base.announced_in), 0));
        self.delete(entries.collect()).await?;
        self.check_still_kept(kept).await?;
        self.pruned.thinned_bases += redundant_bases.len() as u64;
        self.delete(objects).await
    }

    /// Fails if another program has begun to delete `kept`.
    ///
    /// Two programs that prune at once could each delete the base that the other one keeps. So each
    /// first deletes the index entries of the bases that it will delete, and then calls this. At
    /// least one of the two then misses the entry of its kept base, and stops.
    async fn check_still_kept(&self, kept: &Base) -> Result<()> {
        if self.is_dry_run {
            return Ok(());
        }
        for object in [path(INDEX, kept.announced_in), kept.object.as_str().into()] {
            if !self.archive.has(&object).await? {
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

/// Removes the unfinished uploads in `folder` whose numbers are below `first_kept`.
///
/// In a local directory, the object `NAME` is first written to a file `NAME#N`, which stays behind
/// if the backup is killed. Listings of the store omit such files, so this reads the directory.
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
