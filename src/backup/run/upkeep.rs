//! Stores bases, keeps the archive small, and notices lost objects.

use super::writer::{Link, Progress, Update};
use super::{Backup, SNAPSHOT_PAUSE, snapshots};
use crate::backup::catalog::Catalog;
use crate::backup::segment::{Base, Cause};
use crate::backup::{ArchiveError, base, merge, prune};
use crate::output::progress;
use crate::upstream::Upstream;
use anyhow::{Context, Error, Result, anyhow};
use futures_util::TryStreamExt;
use std::collections::HashMap;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

/// The latest state is searched for missing and altered objects once in this many intervals.
const INTERVALS_PER_CHECK: u32 = 60;

pub(super) struct Upkeep<'a> {
    pub(super) backup: &'a Backup,
    pub(super) source: &'a Upstream<'a>,
    pub(super) link: &'a Link,
    /// Held while a base is stored, because a merge must know where that base begins.
    pub(super) storing: Mutex<()>,
}

impl Upkeep<'_> {
    /// Runs until the latest state can no longer be restored.
    pub(super) async fn run(&self) -> Error {
        tokio::select! {
            never = self.store_bases() => never,
            error = self.check_latest() => error,
            cause = self.tidy() => cause.into(),
        }
    }

    /// Returns the newest base and the number of the last segment.
    fn newest(&self) -> (Base, u64) {
        let progress = self.link.progress.borrow();
        (progress.base.clone(), progress.last.number)
    }

    fn report(&self, result: Result<()>) {
        if let Err(error) = result {
            self.backup.status.report(&error);
        }
    }

    async fn store_bases(&self) -> ! {
        loop {
            let (base, _) = self.newest();
            let limit = base.logged_bytes.saturating_add(base.log_bytes_max());
            let is_long = self.link.wait_for(|it| it.last.logged_bytes > limit);
            let left = self.backup.base_interval.saturating_sub(base.time.age());
            let _ = timeout(left, is_long).await;
            while let Err(error) = self.store_base().await {
                self.report(Err(error.context("cannot store a base")));
                sleep(SNAPSHOT_PAUSE).await;
            }
        }
    }

    async fn store_base(&self) -> Result<()> {
        // The source should not send snapshots that cannot be stored.
        self.backup.archive.check_writable().await?;
        let _storing = self.storing.lock().await;
        let (mut source, last) = (
            self.source.clone(),
            self.link.progress.borrow().last.clone(),
        );
        source.reconnect().await?;
        source.revision().await?;
        let (base, _) = snapshots::store(self.backup, &source, last.revision, &last).await?;
        self.link.send(Update::Base(base.clone())).await;
        self.link.wait_for(|it| it.base.object == base.object).await;
        progress::note(format_args!("stored a base at revision {}", base.revision));
        Ok(())
    }

    async fn check_latest(&self) -> Error {
        let mut stamps = HashMap::new();
        loop {
            sleep(self.backup.interval.saturating_mul(INTERVALS_PER_CHECK)).await;
            let (base, last) = self.newest();
            match self.backup.archive.has_all_from(&base, last).await {
                Ok(false) if self.newest().0.object == base.object => {
                    return anyhow!("objects have disappeared from the archive");
                }
                Ok(_) => {}
                Err(error) => self.report(Err(error.into())),
            }
            if let Err(error) = self.verify_altered(&base, last, &mut stamps).await {
                let is_lost = error.downcast_ref().is_some_and(ArchiveError::is_data_loss);
                // A base that has a successor may have been pruned.
                if self.newest().0.object == base.object {
                    self.report(Err(error.context("cannot verify the latest state")));
                    if is_lost {
                        return Cause::DataLoss.into();
                    }
                }
            }
        }
    }

    /// Reads `base` if it is not in the `known` stamps, and the log up to the segment `last` too if
    /// any of those stamps has changed.
    async fn verify_altered(
        &self,
        base: &Base,
        last: u64,
        known: &mut HashMap<String, String>,
    ) -> Result<()> {
        let archive = &self.backup.archive;
        let stamps = archive.stamps(base.first_segment).await?;
        let is_altered = stamps
            .iter()
            .any(|(it, new)| known.get(it).is_some_and(|old| old != new));
        if is_altered || !known.contains_key(&base.object) {
            let (archive, base) = (archive.clone(), base.clone());
            tokio::task::spawn_blocking(move || base::check(&archive, &base)).await??;
        }
        if is_altered {
            archive
                .segments(base.first_segment..=last)
                .try_for_each(async |_| Ok(()))
                .await?;
        }
        *known = stamps;
        Ok(())
    }

    /// Prunes and checks the archive after each base, and merges the segments in between.
    async fn tidy(&self) -> Cause {
        let Some(keep) = self.backup.keep else {
            return std::future::pending().await;
        };
        let (mut tidied, mut first) = (String::new(), 0);
        loop {
            let (base, last) = self.newest();
            if tidied != base.object {
                let pruned = prune::delete_unneeded(&self.backup.archive, keep, false).await;
                self.report(pruned.map(drop).context("cannot prune the archive"));
                self.report(
                    self.check_all(keep)
                        .await
                        .context("cannot check the archive"),
                );
                tidied = base.object;
            }
            match self.merge(first).await.map_err(Error::downcast) {
                Ok(next) => first = next,
                Err(Ok(cause)) => return cause,
                Err(Err(error)) => self.report(Err(error.context("cannot merge segments"))),
            }
            let due = last + merge::SEGMENTS_MAX / 4;
            let has_work = |it: &Progress| it.base.object != tidied || it.last.number >= due;
            self.link.wait_for(has_work).await;
        }
    }

    /// Counts the losses in the whole archive, which a new base cannot make up for.
    async fn check_all(&self, keep: Duration) -> Result<()> {
        let mut catalog = Catalog::read(&self.backup.archive).await?;
        catalog.find_missing(&self.backup.archive).await?;
        self.backup
            .status
            .set_problems(catalog.problems.len(), keep);
        if let Some(problem) = catalog.problems.last() {
            progress::warn(format_args!(
                "{problem}; `kvtool backup list` shows all problems"
            ));
        }
        Ok(())
    }

    /// Merges the segments from `first` on, and returns where to go on. Fails with a [`Cause`] if
    /// the latest state needs a corrupt one.
    async fn merge(&self, first: u64) -> Result<u64> {
        let storing = self.storing.lock().await;
        let (merges, next) = merge::plan(&self.backup.archive, first).await?;
        drop(storing);
        for merge in merges {
            self.link.wait_for(|progress| !progress.is_late).await;
            match merge.run(&self.backup.archive).await {
                Err(error) if error.is_data_loss() => {
                    self.report(Err(Error::new(error).context("cannot merge segments")));
                    if merge.span.last >= self.newest().0.first_segment {
                        return Err(Cause::DataLoss.into());
                    }
                }
                result => result?,
            }
        }
        Ok(next)
    }
}
