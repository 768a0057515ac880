//! Runs a backup for each instance of the source, but only while that instance changes.
//!
//! A running backup keeps its instance open, so a backup that never stopped would keep a server
//! from closing the instances that nobody uses. This file therefore lists the instances regularly.
//! A listing gives each instance a *version*, a text that changes whenever the instance does. The
//! backup of one instance, called a *part*, goes through these steps:
//!
//! 1. It starts when the archive is not known to have the listed version.
//! 2. It is asked to stop once the version has not changed for `IDLE_INTERVALS`.
//! 3. When it has stopped, the instance is *idle* until a listing shows another version.
//!
//! Each instance has an archive of its own. Two objects describe them all: the *manifest* names the
//! instances and the generation that owns the archives, and the *idle record* says which archives
//! were still up to date at the time of a recent listing.
//!
//! The constants count in *intervals*, the configured time between two segments.

use super::other::IN_USE;
use super::ownership::Source;
use super::{Backup, Status, identify};
use crate::copy::backup::catalog::Catalog;
use crate::copy::backup::error::{Kind, Result};
use crate::copy::backup::tenants::Idle;
use crate::copy::backup::{Archive, ArchiveError, Time};
use crate::copy::upstream::SourceError;
use crate::copy::upstream::tenants::{self, Manifest, some_of};
use crate::error::UsageError;
use crate::output::progress;
use crate::pb::kvtool::admin::v1::ListTenantsResponse;
use anyhow::{anyhow, bail};
use futures_util::StreamExt;
use futures_util::future::{AbortHandle, Abortable, abortable};
use futures_util::stream::{self, FuturesUnordered};
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, interval, sleep, timeout};

/// The instances are listed, and a failed backup is started again, after this many intervals.
const INTERVALS_PER_LIST: u32 = 5;
/// The backup of an instance stops after this many intervals without a change.
const IDLE_INTERVALS: u32 = 60;
/// The number of backups that start concurrently. Each opens its instance, and may download a
/// snapshot.
const STARTS_AT_ONCE: usize = 8;
/// The number of idle instances whose archives are checked within [`IDLE_INTERVALS`].
const IDLE_CHECKS_MAX: usize = 100;
const SCHEDULE_INTERVAL: Duration = Duration::from_millis(100);

/// The instances of the source at one time.
struct Listing {
    listed: ListTenantsResponse,
    /// The instances that wait for a restore, and so have no backup.
    reserved: Vec<String>,
    generation: Option<u64>,
    time: Time,
    /// Whether this is the final listing, made after the request to stop. The backup ends once it
    /// has stored these versions.
    is_last: bool,
}

/// The backup of one instance, which is a part of the backup of all of them.
#[derive(Default)]
struct Part {
    status: Arc<Status>,
    /// The generation that owns the whole archive, and so is the only one that may write this part.
    generation: Option<u64>,
    /// The instance's version in the last listing. A new version means that it has changed.
    version: String,
    /// The version that the archive is known to have.
    archived: Option<String>,
    /// When the version last changed. It is unknown for an instance that was closed at the start.
    changed_at: Option<Instant>,
    failed_at: Option<Instant>,
    run: Option<Run>,
}

type Parts = BTreeMap<String, Part>;

/// The running backup of an instance.
struct Run {
    backup: Arc<Backup>,
    started_at: Instant,
    /// The instance's version when the backup was asked to stop. The backup stores that version
    /// before it ends.
    version_at_stop: Option<String>,
    abort: AbortHandle,
}

/// An instance whose backup is waiting to start. The derived order, which compares the fields from
/// top to bottom, is the order in which the backups start.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Due<'a> {
    /// Instances without a failure go first, and then those that failed longest ago.
    failed_at: Option<Instant>,
    /// An instance that was closed at the start and has not changed since is less urgent.
    is_unused: bool,
    name: &'a String,
}

impl Part {
    /// Returns whether the instance needs no backup, because the archive has its listed version.
    fn is_archived(&self) -> bool {
        self.run.is_none() && self.archived.as_ref() == Some(&self.version)
    }

    /// Stops the instance's backup if it runs, because the source has a new `generation`. What the
    /// archive has of the old one does not count for the new one.
    fn reset_for_generation(&mut self, generation: Option<u64>) {
        if let Some(run) = self.run.take() {
            run.abort.abort();
        }
        self.status.set_active(false);
        self.generation = generation;
        self.archived = None;
        self.failed_at = None;
    }

    /// Notes that the instance's backup has ended. Only a backup that was asked to stop and has
    /// succeeded is known to have stored a version.
    fn finish(&mut self, is_stored: bool) {
        self.status.set_active(false);
        let version_at_stop = self.run.take().and_then(|run| run.version_at_stop);
        if is_stored {
            self.archived = version_at_stop;
            self.failed_at = None;
        } else {
            self.archived = None;
            self.failed_at = Some(Instant::now());
        }
    }
}

impl Backup {
    /// Like [`run`](Self::run), for all instances. Returns their number at the end.
    pub(super) async fn run_all(&self) -> Result<usize> {
        self.archive.check_writable().await?;
        self.refuse_archive_of_service().await?;
        let mut manifest = self.archive.manifest().await?;
        let mut stored_idle = match self.archive.idle().await {
            Err(ArchiveError::Corrupt { .. }) => Idle::default(),
            stored_idle => stored_idle?,
        };
        if let Some(old) = &manifest {
            self.check_owner_has_stopped(old).await?;
        }

        // Four loops run side by side. They list the instances, record the idle ones, check the
        // archives of those, and schedule the backups. Only the last loop ends without an error.
        let first = self
            .list_and_store_manifest(&mut manifest, stored_idle.time, false)
            .await?;
        let (listings, receiver) = watch::channel(first);
        let idle = watch::Sender::new(Idle::default());
        let keep_listing = async {
            loop {
                let pause = self.interval.saturating_mul(INTERVALS_PER_LIST);
                let is_last = timeout(pause, self.stop.wait()).await.is_ok();
                let listed_at = listings.borrow().time;
                match self
                    .list_and_store_manifest(&mut manifest, listed_at, is_last)
                    .await
                {
                    Ok(listing) => drop(listings.send_replace(listing)),
                    Err(error) if is_last || matches!(error.kind, Kind::Usage) => return error,
                    Err(error) => self.status.report(error),
                }
                if is_last {
                    // The scheduler ends the backup once it has stored these versions.
                    return std::future::pending().await;
                }
            }
        };

        let mut reports = idle.subscribe();
        let keep_recording_idle = async {
            while reports.changed().await.is_ok() {
                let idle = reports.borrow_and_update().clone();
                if let Err(error) = self.record_idle(&mut stored_idle, idle).await {
                    self.status.report(error);
                }
            }
            std::future::pending::<!>().await
        };

        let (lost_sender, lost) = mpsc::channel(1);
        let count = tokio::select! {
            error = keep_listing => return Err(error),
            never = keep_recording_idle => never,
            never = self.check_idle(&idle, lost_sender) => never,
            count = self.schedule(receiver, &idle, lost) => count?,
        };

        let idle = idle.borrow().clone();
        self.record_idle(&mut stored_idle, idle).await?;
        Ok(count)
    }

    /// Replaces the `stored` record of the idle instances. An instance that is no longer idle may
    /// have been deleted or replaced, so the end of its idle time is first written to its own
    /// archive.
    async fn record_idle(&self, stored: &mut Idle, idle: Idle) -> Result<(), ArchiveError> {
        let no_longer_idle = stored.tenants.difference(&idle.tenants);
        let time = stored.time;
        let archives =
            Vec::from_iter(no_longer_idle.map(|name| self.archive.of_tenant(Some(name))));
        let end_idle = |archive: Archive| async move { archive.end_idle(time).await };
        let writes = stream::iter(Vec::from_iter(archives.into_iter().map(end_idle)));
        let mut writes = writes.buffer_unordered(STARTS_AT_ONCE);
        while let Some(result) = writes.next().await {
            result?;
        }

        self.archive.put_idle(&idle).await?;
        *stored = idle;
        Ok(())
    }

    /// Checks the archives of the idle instances in turn, since no backup watches them. Sends the
    /// name of each whose latest state has lost an object.
    async fn check_idle(&self, idle: &watch::Sender<Idle>, lost: mpsc::Sender<String>) -> ! {
        let mut queue = Vec::new();
        loop {
            sleep(self.interval.saturating_mul(IDLE_INTERVALS)).await;
            if queue.is_empty() {
                queue.extend(idle.borrow().tenants.iter().cloned());
            }

            // Each round checks only a limited number, and the others stay queued for the next.
            for name in queue.split_off(queue.len().saturating_sub(IDLE_CHECKS_MAX)) {
                match has_latest_state(&self.archive.of_tenant(Some(&name))).await {
                    Ok(true) => {}
                    Err(error) if !error.is_data_loss() => self.status.report(error),
                    // An object is lost or corrupt.
                    _ => drop(lost.send(name).await),
                }
            }
        }
    }

    /// Lists the instances, and brings the archive's `manifest` up to date. The list that the
    /// manifest was made from is not older than `listed_at`.
    async fn list_and_store_manifest(
        &self,
        manifest: &mut Option<Manifest>,
        listed_at: Time,
        is_last: bool,
    ) -> Result<Listing> {
        self.status.set_active(false);
        let time = Time::now();
        let client = self.dialer.connect().await.map_err(SourceError::from)?;
        let listed = tenants::list_with_reserved(&client).await;
        let (listed, reserved) = listed.map_err(SourceError::from)?;
        let source = identify(&client, listed.cluster_id).await?;
        let mut new = Manifest::of(&listed);
        new.origin = source.origin();

        // `manifest` is only this process's copy. If it names another origin than the source has,
        // the stored one may have changed: a second backup may have replaced it, or an upload that
        // seemed to fail may have succeeded. The owner is then checked against the stored one.
        if manifest
            .as_ref()
            .is_some_and(|old| old.origin != new.origin)
        {
            *manifest = self.archive.manifest().await?.or(manifest.take());
        }
        if let Some(old) = manifest {
            self.check_owner(&source, old).await?;
            if new.cluster == old.cluster {
                new.origin = new.origin.or(old.origin.clone());
            }
            new.continue_from(old, &reserved, listed_at.millis(), time.millis());
        } else {
            self.check_own_archive(&source, &new).await?;
        }

        if manifest.as_ref() != Some(&new) {
            self.archive.put_manifest(&new).await?;
            *manifest = Some(new);
        }

        self.status.set_active(true);
        Ok(Listing {
            listed,
            reserved,
            generation: source.summary.map(|summary| summary.generation.id),
            time,
            is_last,
        })
    }

    /// Fails if the archive, which has no manifest yet, holds the backup of another keyspace than
    /// the source's own instance, or is encrypted although this backup is not.
    async fn check_own_archive(&self, source: &Source, manifest: &Manifest) -> Result<()> {
        let Some(period) = Catalog::read(&self.archive).await?.periods.pop() else {
            return Ok(());
        };
        let end = period.end;
        let candidate = self.candidate(source);
        candidate.check_keys(end.timeline.recipients.is_some())?;
        candidate.check_cluster(end.timeline.cluster)?;
        candidate.check_generation(end.timeline.cluster, end.origin.as_ref(), end.time)?;

        let mut instances = manifest.tenants.iter();
        if let Some((own, _)) = instances.find(|(_, recorded)| recorded.is_own) {
            self.archive.reserve_for(own).await?;
        }
        Ok(())
    }

    /// Fails unless `source` may replace the manifest `old`.
    ///
    /// If the source is another generation of the same cluster, and so takes the archive over, this
    /// returns the time of the previous owner's last idle record. Otherwise it returns `None`.
    async fn check_owner(&self, source: &Source, old: &Manifest) -> Result<Option<Time>> {
        let candidate = self.candidate(source);
        let origin = old.origin.as_ref();
        candidate.check_cluster(old.cluster)?;
        if old.cluster != source.cluster || !candidate.has_other_generation(origin) {
            return Ok(None);
        }

        let written = self.archive.idle().await?.time;
        candidate.check_generation(old.cluster, origin, written)?;
        Ok(Some(written))
    }

    /// Fails if another generation owns the archive and its backup still runs.
    ///
    /// A running backup renews the idle record regularly. So if that record is recent, this sleeps
    /// until the next one is overdue, and fails if one has appeared. The check is needed only at
    /// the start, because from then on this process is the archive's backup.
    async fn check_owner_has_stopped(&self, old: &Manifest) -> Result<()> {
        let client = self.dialer.connect().await.map_err(SourceError::from)?;
        let listed = tenants::list(&client).await.map_err(SourceError::from)?;
        let source = identify(&client, listed.cluster_id).await?;
        let Some(written) = self.check_owner(&source, old).await? else {
            return Ok(());
        };

        // A backup that still runs records the idle instances within this time.
        let period = self
            .interval
            .saturating_mul(IDLE_INTERVALS + 2 * INTERVALS_PER_LIST);
        let wait = period.saturating_sub(Time::now().since(written));
        if wait.is_zero() {
            return Ok(());
        }

        progress::note(
            "the archive has another generation; waiting to see whether its backup still runs",
        );
        sleep(wait).await;
        if self.archive.idle().await?.time > written {
            return Err(UsageError::new(IN_USE).into());
        }
        Ok(())
    }

    /// Starts and stops the backups of the instances in `listings`, and reports the `idle` ones.
    async fn schedule(
        &self,
        mut listings: watch::Receiver<Listing>,
        idle: &watch::Sender<Idle>,
        mut lost: mpsc::Receiver<String>,
    ) -> anyhow::Result<usize> {
        let mut parts = Parts::new();
        let mut running = FuturesUnordered::new();
        let mut ticks = interval(SCHEDULE_INTERVAL);
        // The instances whose backups have failed since the final listing. They are not retried, so
        // that the command ends.
        let mut failed = Vec::new();
        let mut is_last = false;
        let mut listed_at = Time::default();
        let report_idle = |parts: &Parts, listed_at| {
            let archived = parts.iter().filter(|(_, part)| part.is_archived());
            let tenants = archived.map(|(name, _)| name.clone()).collect();
            idle.send_replace(Idle {
                time: listed_at,
                tenants,
            });
        };

        listings.mark_changed();
        loop {
            if listings.has_changed()? {
                let listing = listings.borrow_and_update();
                self.apply_listing(&mut parts, &listing);
                is_last = listing.is_last;
                listed_at = listing.time;
                if !is_last && let Err(error) = tenants::refuse_reserved(&listing.reserved) {
                    self.status.report(error);
                }
                report_idle(&parts, listed_at);
            }

            for name in self.stop_idle_and_choose(&mut parts, is_last) {
                if !failed.contains(&name)
                    && let Some(part) = parts.get_mut(&name)
                {
                    running.push(self.start(name, part));
                }
            }
            self.status
                .summarize(parts.values().map(|part| &*part.status));

            let has_ended = |(name, part): (_, &Part)| part.is_archived() || failed.contains(name);
            if is_last && parts.iter().all(has_ended) {
                report_idle(&parts, listed_at);
                if !failed.is_empty() {
                    bail!("the last changes of {} were not stored", some_of(&failed));
                }
                tenants::refuse_reserved(&listings.borrow().reserved)?;
                return Ok(parts.len());
            }

            let (name, is_stored): (String, bool) = tokio::select! {
                _ = ticks.tick() => continue,
                Some(name) = lost.recv() => {
                    self.note_lost_objects(&mut parts, name);
                    continue;
                }
                Some(Ok(ended)) = running.next() => ended,
            };

            if let Some(part) = parts.get_mut(&name) {
                part.finish(is_stored);
                if is_last && !is_stored {
                    failed.push(name);
                }
            }
        }
    }

    /// Handles the finding that the archive of the instance `name` has lost an object.
    ///
    /// If the instance is still idle, it ceases to count as archived. Its backup therefore starts,
    /// notices the loss and stores a new base. Otherwise that backup is already due or running.
    fn note_lost_objects(&self, parts: &mut Parts, name: String) {
        if let Some(part) = parts.get_mut(&name).filter(|part| part.is_archived()) {
            let name = some_of(&[name]);
            let error = anyhow!("objects have disappeared from the archive of {name}");
            self.status.report(error);
            part.archived = None;
        }
    }

    /// Brings `parts` up to date with the instances in `listing`. This aborts the backups of
    /// deleted instances, and all backups if the source has a new generation.
    fn apply_listing(&self, parts: &mut Parts, listing: &Listing) {
        let tenants = &listing.listed.tenants;
        let names: HashSet<_> = tenants.iter().map(|tenant| tenant.name()).collect();
        parts.retain(|name, part| {
            if names.contains(&**name) {
                return true;
            }
            if let Some(run) = &part.run {
                run.abort.abort();
            }
            progress::note(some_of(&[name]) + " was deleted, but its archive stays");
            false
        });

        for tenant in tenants {
            let is_open = tenant
                .instance
                .as_ref()
                .is_some_and(|instance| instance.open);
            let new_part = || Part {
                status: Arc::new(Status::part_of(&self.status)),
                version: tenant.version.clone(),
                changed_at: is_open.then(Instant::now),
                ..Part::default()
            };
            let part = parts
                .entry(tenant.name().to_owned())
                .or_insert_with(new_part);

            if listing.generation.is_some() && part.generation != listing.generation {
                part.reset_for_generation(listing.generation);
            }
            if part.version != tenant.version {
                part.version = tenant.version.clone();
                part.changed_at = Some(Instant::now());
            }

            if part.is_archived() {
                part.status.confirm(listing.time);
            }
        }
    }

    /// Asks the backups of idle instances to stop. Returns the instances whose backups are to start.
    fn stop_idle_and_choose(&self, parts: &mut Parts, is_last: bool) -> Vec<String> {
        let has_passed =
            |since: Instant, count| since.elapsed() >= self.interval.saturating_mul(count);
        let mut due = Vec::new();
        let mut starting_count = 0;
        for (name, part) in parts {
            let is_quiet = |at| has_passed(at, IDLE_INTERVALS);
            let is_idle = is_last || part.changed_at.is_none_or(is_quiet);
            let may_retry = part
                .failed_at
                .is_none_or(|at| has_passed(at, INTERVALS_PER_LIST));
            let is_due = may_retry && !part.is_archived();

            match &mut part.run {
                Some(run) if !part.status.is_active() => {
                    // This backup is not recording yet, so it counts against `STARTS_AT_ONCE`. It
                    // does so only for a while, because otherwise a few backups that keep failing
                    // would prevent all others from starting.
                    let has_just_started = !has_passed(run.started_at, IDLE_INTERVALS);
                    if has_just_started {
                        starting_count += 1;
                    }
                }
                Some(run) if is_idle => {
                    let is_first_request = run.backup.stop.set(()).is_ok();
                    if is_first_request {
                        run.version_at_stop = Some(part.version.clone());
                    }
                }
                None if is_due => due.push(Due {
                    failed_at: part.failed_at,
                    is_unused: part.changed_at.is_none(),
                    name,
                }),
                _ => {}
            }
        }

        due.sort_unstable();
        due.truncate(STARTS_AT_ONCE.saturating_sub(starting_count));
        Vec::from_iter(due.into_iter().map(|instance| instance.name.clone()))
    }

    /// Marks `part` as running, and returns the future of its backup for the caller to poll. The
    /// future yields the instance's name and whether the backup has succeeded.
    fn start(
        &self,
        name: String,
        part: &mut Part,
    ) -> Abortable<impl Future<Output = (String, bool)> + use<>> {
        let backup = Arc::new(Self {
            archive: self.archive.of_tenant(Some(&name)),
            dialer: self.dialer.for_tenant(Some(&name)),
            recipients: self.recipients.clone(),
            status: part.status.clone(),
            take_over: part.generation,
            group: None,
            stop: Default::default(),
            ..*self
        });

        let shared = backup.clone();
        let (running, abort) = abortable(async move {
            let running = async {
                match Box::pin(shared.run()).await {
                    Ok(()) => true,
                    Err(error) => {
                        shared.status.report(error);
                        false
                    }
                }
            };
            let is_stored = progress::about(&name, running).await;
            (name, is_stored)
        });

        part.run = Some(Run {
            backup,
            started_at: Instant::now(),
            version_at_stop: None,
            abort,
        });
        running
    }
}

/// Returns whether an archive has all objects of its latest state.
async fn has_latest_state(archive: &Archive) -> Result<bool, ArchiveError> {
    let catalog = Catalog::read(archive).await?;
    let Some(last) = catalog.periods.last() else {
        return Ok(false);
    };
    if last.lost_end.is_some() {
        return Ok(false);
    }
    archive
        .has_all_from(last.newest_base(), last.end.number)
        .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::copy::backup::run::tests::{backup, seconds};

    /// Returns open instances that the archive lacks.
    fn changed(count: usize) -> Parts {
        let part = || Part {
            changed_at: Some(Instant::now()),
            ..Part::default()
        };
        (0..count).map(|it| (format!("{it:02}"), part())).collect()
    }

    /// Marks the due backups as started, without running them, and returns their number.
    fn start_due(backup: &Backup, parts: &mut Parts) -> usize {
        let due = backup.stop_idle_and_choose(parts, false);
        for name in &due {
            drop(backup.start(name.clone(), parts.get_mut(name).unwrap()));
        }
        due.len()
    }

    #[tokio::test(start_paused = true)]
    async fn few_backups_start_at_once_but_stuck_ones_do_not_count() {
        let (backup, mut parts) = (backup().0, changed(20));
        assert_eq!(start_due(&backup, &mut parts), 8);
        assert_eq!(start_due(&backup, &mut parts), 0);
        parts["00"].status.set_active(true);
        assert_eq!(start_due(&backup, &mut parts), 1);
        seconds(60.0).await;
        assert_eq!(start_due(&backup, &mut parts), 8);
    }

    #[tokio::test(start_paused = true)]
    async fn failed_backup_starts_again_after_a_pause_and_stops_when_idle() {
        let (backup, mut parts) = (backup().0, changed(1));
        parts.get_mut("00").unwrap().failed_at = Some(Instant::now());
        assert_eq!(start_due(&backup, &mut parts), 0);
        seconds(5.0).await;
        assert_eq!(start_due(&backup, &mut parts), 1);
        parts["00"].status.set_active(true);
        for (pause, is_stopped) in [(54.0, false), (1.0, true)] {
            seconds(pause).await;
            start_due(&backup, &mut parts);
            let run = parts["00"].run.as_ref().unwrap();
            assert_eq!(run.backup.stop.initialized(), is_stopped);
        }
    }
}
