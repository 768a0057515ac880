//! Continues a timeline. Several loops read the source, and one writes what they have read.

use super::changes::{Changes, as_cause, fingerprint};
use super::pending::Pending;
use super::{Backup, IDLE_INTERVAL, Overtaken, snapshots, unversioned};
use crate::backup::Time;
use crate::backup::archive::{LOG, path};
use crate::backup::prune::prune;
use crate::backup::segment::{Base, Header, Record};
use crate::output::progress;
use crate::retry::Backoff;
use crate::upstream::continuity::{HEALTH_INTERVAL, Mismatch};
use crate::upstream::{Upstream, logged_in};
use anyhow::{Result, bail, ensure};
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// How often the source's revision is read. This is the resolution of a restore to a time.
const REVISION_POLL: Duration = Duration::from_millis(100);
/// The pause between reads of the leases or the auth status, unless a read takes longer than that.
const UNVERSIONED_POLL: Duration = Duration::from_millis(500);
/// How often a loop checks a condition that it waits for.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// How long the source may be ahead without sending an event, before the backup reconnects.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// The silence after which kine's newest revisions are taken to have no events.
const KINE_SILENCE: Duration = Duration::from_secs(3);
/// The pause after a snapshot has failed. The source pays for each attempt.
const SNAPSHOT_PAUSE: Duration = Duration::from_secs(10);
/// The archive is searched for missing objects once in this many intervals.
const INTERVALS_PER_CHECK: u32 = 60;
/// A base is taken early once the log since the last one exceeds both that base and this size. A
/// restored snapshot holds all of that log, and must fit in etcd's quota.
const LOG_BYTES_PER_BASE: u64 = 256 << 20;

pub(super) struct Recorder<'a> {
    backup: &'a Backup,
    source: Upstream<'a>,
    /// The last segment and the newest base in the archive.
    pub(super) stored: RefCell<Header>,
    base: RefCell<Base>,
    pending: RefCell<Pending>,
    /// Whether the loops that read the source have ended.
    has_ended: Cell<bool>,
}

async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        sleep(CHECK_INTERVAL).await;
    }
}

impl<'a> Recorder<'a> {
    pub(super) fn new(backup: &'a Backup, source: Upstream<'a>, last: Header, base: Base) -> Self {
        Self {
            backup,
            source,
            pending: Pending::after(&last).into(),
            stored: last.into(),
            base: base.into(),
            has_ended: false.into(),
        }
    }

    /// Runs until the backup is stopped or the source fails, and then stores all that it has read.
    pub(super) async fn run(&self) -> Result<()> {
        let last = self.stored.borrow().clone();
        let mut source = self.source.clone();
        source.seen.raft_index = last.raft_index;
        let changes = Changes::after(&last, &mut source, &self.backup.recipients).await?;
        source.check_health(last.revision).await.map_err(as_cause)?;
        self.backup.status.record(&last, Some(&self.base.borrow()));
        self.backup.status.set_active(true);
        progress::note(format_args!(
            "backing up {} to {}, from revision {} of timeline {}",
            self.source.client.url(),
            self.backup.archive.url,
            last.revision,
            last.timeline.number
        ));
        let read = async {
            let polls = async {
                tokio::try_join!(self.poll_revision(), self.poll_leases(), self.poll_auth())
            };
            let result = tokio::select! {
                result = self.read_changes(changes) => result,
                result = polls => result.map(drop),
                result = self.check_source(source) => result,
                result = self.check_archive() => result,
                never = self.store_bases() => never,
            };
            self.has_ended.set(true);
            Ok(result.map_err(as_cause))
        };
        tokio::try_join!(read, self.write_segments())?.0
    }

    async fn add(&self, record: &Record) {
        wait_until(|| !self.pending.borrow().is_full()).await;
        let pending = &mut *self.pending.borrow_mut();
        record.write(&mut pending.records);
        if let Some(last) = record.changes.last() {
            pending.revision = last.mod_revision;
            pending.fingerprint = fingerprint(&self.backup.recipients, &record.changes);
        }
        if let Some(auth) = &record.auth {
            pending.auth = (auth.enabled, auth.revision);
        }
    }

    async fn read_changes(&self, mut watch: Changes) -> Result<()> {
        let mut source = self.source.clone();
        // Leases are looked up again from time to time, because a client can reuse an ID.
        let (mut leases, mut cleared_at) = (HashSet::new(), Instant::now());
        loop {
            let changes = watch.next().await?;
            if cleared_at.elapsed() > UNVERSIONED_POLL {
                (leases, cleared_at) = (HashSet::new(), Instant::now());
            }
            let ids = changes.iter().map(|kv| kv.lease);
            let ids = Vec::from_iter(ids.filter(|id| *id != 0 && leases.insert(*id)));
            let ttls = unversioned::ttls(&source.live_leases(&ids).await?);
            self.add(&Record {
                changes,
                ttls,
                ..Record::default()
            })
            .await;
        }
    }

    /// Records when the source had which revision. After a request to stop, it returns once the
    /// revision of that moment has been read.
    async fn poll_revision(&self) -> Result<()> {
        let mut source = self.source.clone();
        let (mut had, mut heard_at, mut stop_at) = (0, Instant::now(), None);
        loop {
            let (has, is_stopping) = (
                self.pending.borrow().revision,
                self.backup.stop.initialized(),
            );
            let mut revision = logged_in(&mut source, async |it| it.revision().await).await?;
            let time = Time::now();
            ensure!(
                revision >= has || source.is_kine(),
                "the revision of the source went back"
            );
            if has != had || revision <= has || self.pending.borrow().is_full() {
                (had, heard_at) = (has, Instant::now());
            }
            if is_stopping {
                stop_at.get_or_insert(revision);
            }
            let is_silent = source.is_kine() && heard_at.elapsed() > KINE_SILENCE;
            let is_done = stop_at.is_some_and(|wanted| has >= wanted || is_silent);
            if is_silent {
                // A mark would wait forever for a revision that has no event.
                revision = has;
            } else if heard_at.elapsed() > SILENCE_MAX {
                bail!("the source is at revision {revision}, but sends no events after {has}");
            }
            self.pending.borrow_mut().mark(revision, time);
            if revision == self.stored.borrow().revision {
                self.backup.status.confirm(time);
            }
            if is_done {
                return Ok(());
            }
            sleep(REVISION_POLL).await;
        }
    }

    async fn poll_leases(&self) -> Result<()> {
        let (mut source, mut known) = (self.source.clone(), None);
        self.poll("leases", async || {
            unversioned::lease_changes(&mut source, &mut known).await
        })
        .await
    }

    async fn poll_auth(&self) -> Result<()> {
        let mut source = self.source.clone();
        let known = || self.pending.borrow().auth;
        self.poll("users and roles", async || {
            unversioned::auth_changes(&mut source, known()).await
        })
        .await
    }

    /// Calls `read` regularly, and once more after a request to stop. Its failures do not hold up
    /// the backup of the keys.
    async fn poll(
        &self,
        what: &str,
        mut read: impl AsyncFnMut() -> Result<Option<Record>>,
    ) -> Result<()> {
        // kine has neither, and logs an error for each such request.
        while !self.source.is_kine() {
            let (started, is_last) = (Instant::now(), self.backup.stop.initialized());
            let result = read()
                .await
                .map_err(|error| error.context(format!("cannot read the {what}")));
            let mut pause = started.elapsed().max(UNVERSIONED_POLL);
            match result {
                Ok(Some(record)) => self.add(&record).await,
                Ok(None) => {}
                Err(error) if is_last || Mismatch::of(&error).is_some() => return Err(error),
                Err(error) => {
                    self.backup.status.report(&error);
                    pause = SNAPSHOT_PAUSE;
                }
            }
            if is_last {
                break;
            }
            let _ = tokio::time::timeout(pause, self.backup.stop.wait()).await;
        }
        Ok(())
    }

    /// Fails once the source has been restored or fenced.
    async fn check_source(&self, mut source: Upstream<'_>) -> Result<()> {
        loop {
            self.pending.borrow_mut().raft_index = source.seen.raft_index;
            sleep(HEALTH_INTERVAL).await;
            let revision = self.pending.borrow().revision;
            source.check_health(revision).await?;
        }
    }

    /// Fails once the latest state can no longer be restored, because objects were deleted.
    async fn check_archive(&self) -> Result<()> {
        loop {
            sleep(self.backup.interval.saturating_mul(INTERVALS_PER_CHECK)).await;
            let (base, last) = (self.base.borrow().clone(), self.stored.borrow().number);
            match self.backup.archive.has_all_from(&base, last).await {
                Ok(has_all) => ensure!(has_all, "objects have disappeared from the archive"),
                Err(error) => self.backup.status.report(&error.into()),
            }
        }
    }

    async fn store_bases(&self) -> ! {
        loop {
            if let Some(keep) = self.backup.keep
                && let Err(error) = prune(&self.backup.archive, keep, false).await
            {
                self.backup
                    .status
                    .report(&error.context("cannot prune the archive"));
            }
            wait_until(|| self.is_base_due()).await;
            while let Err(error) = self.store_base().await {
                self.backup
                    .status
                    .report(&error.context("cannot store a base"));
                sleep(SNAPSHOT_PAUSE).await;
            }
        }
    }

    fn is_base_due(&self) -> bool {
        let base = self.base.borrow();
        let logged = self
            .stored
            .borrow()
            .logged_bytes
            .saturating_sub(base.logged_bytes);
        base.time.age() >= self.backup.base_interval || logged > base.bytes.max(LOG_BYTES_PER_BASE)
    }

    async fn store_base(&self) -> Result<()> {
        // The source should not send snapshots that cannot be stored.
        self.backup.archive.check_writable().await?;
        let (mut source, last) = (self.source.clone(), self.stored.borrow().clone());
        source.reconnect().await?;
        source.revision().await?;
        let (base, _) = snapshots::store(self.backup, &source, last.revision, &last).await?;
        self.pending.borrow_mut().base = Some(base.clone());
        wait_until(|| self.base.borrow().object == base.object).await;
        progress::note(format_args!("stored a base at revision {}", base.revision));
        Ok(())
    }

    async fn write_segments(&self) -> Result<()> {
        let (mut written_at, mut had_news) = (Instant::now(), false);
        loop {
            wait_until(|| {
                let pending = self.pending.borrow();
                // One more segment follows the last change, because its time may be unknown yet.
                let interval = match pending.has_news() || had_news {
                    true => self.backup.interval,
                    false => self.backup.interval.max(IDLE_INTERVAL),
                };
                written_at.elapsed() >= interval || pending.fills_segment() || self.has_ended.get()
            })
            .await;
            let is_final = self.has_ended.get();
            let (header, records) = self.pending.borrow_mut().take(&self.stored.borrow());
            (written_at, had_news) = (Instant::now(), !records.is_empty());
            self.write_segment(Header { is_final, ..header }, records)
                .await?;
            if is_final {
                return Ok(());
            }
        }
    }

    /// Stores a segment, and retries for as long as the store is unavailable.
    async fn write_segment(&self, mut header: Header, records: Vec<u8>) -> Result<()> {
        let Backup {
            archive, status, ..
        } = self.backup;
        let segment = self.backup.encode(&mut header, records).await?;
        let append = async || {
            // The number may be free only because that part of the log was pruned or deleted.
            archive.size_of(&path(LOG, header.number - 1)).await?;
            archive.append(&header, segment.clone()).await
        };
        let (mut backoff, mut has_failed) = (Backoff::endless(), false);
        loop {
            match append().await {
                Ok(true) => break,
                Ok(false) => bail!(Overtaken),
                Err(error) if error.is_data_loss() || error.needs_restart() => bail!(error),
                Err(error) => status.report(&error.into()),
            }
            has_failed = true;
            backoff.pause().await;
        }
        if has_failed {
            progress::note("the store accepts segments again");
        }
        status.record(&header, header.base.as_ref());
        if let Some(base) = &header.base {
            self.base.replace(base.clone());
        }
        self.stored.replace(header);
        Ok(())
    }
}
