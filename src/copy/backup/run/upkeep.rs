//! Stores bases, keeps the archive small, and notices lost objects.
//!
//! Three loops run beside the writer, one for each of these jobs. Most of their failures are only
//! reported, because the log can go on without them. The exception is a loss in the *latest state*,
//! which consists of the newest base and all segments since. No segment that is appended after
//! such a loss could be restored, so the upkeep ends and the backup starts a new timeline.

use super::Backup;
use super::decisions::{Tidied, base_delay};
use super::writer::{Link, Progress, Update};
use crate::copy::backup::catalog::Catalog;
use crate::copy::backup::error::{BackupError, Result};
use crate::copy::backup::segment::{Base, Cause, Header};
use crate::copy::backup::{Time, base, merge, prune};
use crate::output::progress;
use crate::runtime::timers;
use anyhow::anyhow;
use futures_util::TryStreamExt;
use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

/// The latest state is searched for missing and altered objects once in this many intervals.
const INTERVALS_PER_CHECK: u32 = 60;

/// Runs until the latest state can no longer be restored. `take_base` uploads a base for the
/// segments after a header.
pub(super) async fn run(
    backup: &Backup,
    link: &Link,
    take_base: impl AsyncFn(&Header) -> Result<Base>,
) -> Result<Cause> {
    let upkeep = Upkeep {
        backup,
        link,
        storing: Mutex::default(),
    };
    tokio::select! {
        never = upkeep.store_bases(take_base) => never,
        lost = upkeep.check_latest() => lost,
        cause = upkeep.prune_and_merge() => Ok(cause),
    }
}

struct Upkeep<'a> {
    backup: &'a Backup,
    link: &'a Link,
    /// Held while a base is stored and while merges are planned. A merged object must not reach
    /// across the first segment of a base. The plan learns those segments by listing the bases, and
    /// would miss one that is still being uploaded.
    storing: Mutex<()>,
}

impl Upkeep<'_> {
    /// Returns the newest base and the number of the last segment.
    fn newest(&self) -> (Base, u64) {
        let progress = self.link.progress.borrow();
        (progress.base.clone(), progress.last.number)
    }

    /// Returns whether `base` is still the newest one. Once it has a successor, a prune may delete
    /// it and its segments, so their absence no longer means that the latest state is lost.
    fn is_still_newest(&self, base: &Base) -> bool {
        self.newest().0.object == base.object
    }

    fn report(&self, context: &str, error: impl Into<BackupError>) {
        self.backup.status.report(error.into().context(context));
    }

    /// Stores a base whenever one is due, and retries until that succeeds.
    async fn store_bases(&self, take_base: impl AsyncFn(&Header) -> Result<Base>) -> ! {
        let delay =
            |progress: &Progress| base_delay(progress, self.backup.base_interval, Time::now());
        loop {
            // A base becomes due when its interval has passed, or sooner if the log grows too long.
            let until_due = delay(&self.link.progress.borrow());
            let due_early = self.link.wait_for(|progress| delay(progress).is_zero());
            let _ = timeout(until_due, due_early).await;

            while let Err(error) = self.store_base(&take_base).await {
                self.report("cannot store a base", error);
                sleep(timers::BACKUP_SNAPSHOT_PAUSE.get()).await;
            }
        }
    }

    /// Uploads a base, and waits until the writer has stored the segment that announces it.
    async fn store_base(&self, take_base: impl AsyncFn(&Header) -> Result<Base>) -> Result<()> {
        // A snapshot is costly for the source. Without this check, each retry during an outage of
        // the store would download one, only to fail at the upload.
        self.backup.archive.check_writable().await?;

        let _storing = self.storing.lock().await;
        let last = self.link.progress.borrow().last.clone();
        let base = take_base(&last).await?;
        self.link.send(Update::Base(base.clone())).await;
        self.link
            .wait_for(|progress| progress.base.object == base.object)
            .await;
        progress::note(format_args!("stored a base at revision {}", base.revision));
        Ok(())
    }

    /// Checks regularly that the latest state can be restored. Fails if one of its objects is
    /// missing, and returns the cause for a new timeline if a read finds a loss.
    async fn check_latest(&self) -> Result<Cause> {
        let mut stamps = HashMap::new();
        loop {
            sleep(self.backup.interval.saturating_mul(INTERVALS_PER_CHECK)).await;
            let (base, last) = self.newest();
            match self.backup.archive.has_all_from(&base, last).await {
                Ok(false) if self.is_still_newest(&base) => {
                    return Err(anyhow!("objects have disappeared from the archive").into());
                }
                Ok(_) => {}
                Err(error) => self.backup.status.report(error),
            }

            if let Err(error) = self.verify_altered(&base, last, &mut stamps).await
                && self.is_still_newest(&base)
            {
                let is_lost = error.data_loss().is_some();
                self.report("cannot verify the latest state", error);
                if is_lost {
                    return Ok(Cause::DataLoss);
                }
            }
        }
    }

    /// Compares objects with their hashes, but reads only what may have changed. `known` has the
    /// stamps (size, modification time and ETag) of the previous call.
    ///
    /// - If any stamp has changed, it reads `base` and the log up to the segment `last`.
    /// - Otherwise it reads `base` only if that is new.
    async fn verify_altered(
        &self,
        base: &Base,
        last: u64,
        known: &mut HashMap<String, String>,
    ) -> Result<()> {
        let archive = &self.backup.archive;
        let stamps = archive.stamps(base.first_segment).await?;
        let differs = |(object, new): (&String, _)| known.get(object).is_some_and(|old| old != new);
        let is_altered = stamps.iter().any(differs);

        if is_altered || !known.contains_key(&base.object) {
            let archive = archive.clone();
            let base = base.clone();
            crate::runtime::task::spawn_blocking(move || base::check(&archive, &base)).await??;
        }
        if is_altered {
            let segments = archive.segments(base.first_segment..=last);
            segments.try_for_each(async |_| Ok(())).await?;
        }
        *known = stamps;
        Ok(())
    }

    /// Prunes and checks the archive after each base, and merges the segments in between.
    ///
    /// Returns only if a merge finds a loss in the latest state. Without `keep`, it does nothing.
    async fn prune_and_merge(&self) -> Cause {
        let Some(keep) = self.backup.keep else {
            return std::future::pending().await;
        };
        let mut tidied = Tidied::default();
        let mut merge_from = 0;
        loop {
            self.link
                .wait_for(|progress| tidied.needs_merging(progress))
                .await;
            let needs_pruning = tidied.needs_pruning(&self.link.progress.borrow());
            let (base, last) = self.newest();
            tidied.base = base.object;
            tidied.segment = last;

            if needs_pruning && let Err(error) = self.prune_and_check(keep).await {
                self.report("cannot check the archive", error);
            }
            match self.merge(merge_from).await {
                Ok(ControlFlow::Continue(next)) => merge_from = next,
                Ok(ControlFlow::Break(cause)) => return cause,
                Err(error) => self.report("cannot merge segments", error),
            }
        }
    }

    /// Prunes, and then looks for lost objects in the whole archive. A new base cannot bring back
    /// the earlier states that such a loss affects, so it is only counted and logged.
    async fn prune_and_check(&self, keep: Duration) -> Result<()> {
        let archive = &self.backup.archive;
        if let Err(error) = prune::delete_unneeded(archive, keep, 0, false).await {
            self.report("cannot prune the archive", error);
        }

        let mut catalog = Catalog::read(archive).await?;
        catalog.find_missing(archive).await?;
        self.backup
            .status
            .set_problems(catalog.problems.len(), keep);
        if let Some(problem) = catalog.problems.last() {
            progress::warn(problem.to_string() + "; `kvtool backup list` shows all problems");
        }
        Ok(())
    }

    /// Merges the segments from `first` on. Returns `Continue` with the segment at which the next
    /// call should begin, or `Break` if a merge has found a loss in the latest state.
    async fn merge(&self, first: u64) -> Result<ControlFlow<Cause, u64>> {
        let storing = self.storing.lock().await;
        let (merges, next) = merge::plan(&self.backup.archive, first).await?;
        drop(storing);

        for merge in merges {
            // While segments are slow to upload, a merge must not compete with them for bandwidth.
            self.link.wait_for(|progress| !progress.is_late).await;
            match merge.run(&self.backup.archive).await {
                Err(error) if error.is_data_loss() => {
                    self.report("cannot merge segments", error);
                    let (newest_base, _) = self.newest();
                    if merge.span.last >= newest_base.first_segment {
                        return Ok(ControlFlow::Break(Cause::DataLoss));
                    }
                }
                result => result?,
            }
        }
        Ok(ControlFlow::Continue(next))
    }
}
