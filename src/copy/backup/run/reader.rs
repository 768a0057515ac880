//! Reads the source, and sends what it finds to the writer.
//!
//! Five loops run side by side:
//!
//! - `read_changes` receives the changes of keys from a watch.
//! - `poll_revision` sends *marks*, which say when the source had which revision. Events carry no
//!   times, so a restore to a time depends on these.
//! - `poll_leases` and `poll_auth` read the *unversioned* state. Leases, users and roles change
//!   without a new revision, so no watch reports them.
//! - `check_source` notices a source that has been restored or fenced.
//!
//! After a request to stop, the three polls finish their work and return, which ends the others.

use super::writer::{Link, Update};
use super::{Backup, unversioned};
use crate::client::{ServerKind, kine};
use crate::copy::backup::Time;
use crate::copy::backup::error::{BackupError, Kind, Result};
use crate::copy::backup::segment::{Mark, Record};
use crate::copy::upstream::Upstream;
use crate::copy::upstream::changes::Changes;
use crate::runtime::timers;
use anyhow::anyhow;
use std::cell::Cell;
use std::collections::HashSet;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// How often the source's revision is read. This is the resolution of a restore to a time.
const REVISION_POLL: Duration = Duration::from_millis(100);
/// The pause between reads of the leases or the auth status, unless a read takes longer than that.
const UNVERSIONED_POLL: Duration = Duration::from_millis(500);
/// How long the source may be ahead without sending an event, before the backup reconnects.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// The silence after which kine's newest revisions are taken to have no events.
const KINE_SILENCE: Duration = Duration::from_secs(3);

/// What the watch has delivered so far. The watch is alive as long as either number changes.
#[derive(Default, PartialEq, Eq)]
struct WatchPosition {
    /// The last revision that has reached the writer.
    revision: i64,
    responses: u64,
}

pub(super) struct Reader<'a> {
    pub(super) backup: &'a Backup,
    pub(super) source: &'a Upstream<'a>,
    pub(super) link: &'a Link,
}

impl Reader<'_> {
    /// Runs until the source fails, or until all that it had at a request to stop has been read.
    pub(super) async fn run(&self, changes: Changes) -> Result<()> {
        let responses = changes.responses.clone();
        let polls = async {
            tokio::try_join!(
                self.poll_revision(&responses),
                self.poll_leases(),
                self.poll_auth()
            )
        };
        tokio::select! {
            result = self.read_changes(changes) => result,
            result = polls => result.map(drop),
            result = self.check_source() => result,
        }
    }

    /// Sends the watch's changes to the writer, together with the TTLs of the leases that they use.
    async fn read_changes(&self, mut watch: Changes) -> Result<()> {
        let mut source = self.source.clone();
        // `known_leases` saves asking for the same TTL with every change. It is cleared regularly,
        // because a client can revoke a lease and grant one with the same ID but another TTL.
        let mut known_leases = HashSet::new();
        let mut cleared_at = Instant::now();
        loop {
            let mut changes = watch.next().await?;
            if source.is_known_as(ServerKind::Kine) {
                changes.retain(|kv| kv.key != kine::COMPACTION_KEY);
            }
            if changes.is_empty() {
                continue;
            }

            if cleared_at.elapsed() > UNVERSIONED_POLL {
                known_leases = HashSet::new();
                cleared_at = Instant::now();
            }
            let mut new_leases = Vec::new();
            for kv in &changes {
                if kv.lease != 0 && known_leases.insert(kv.lease) {
                    new_leases.push(kv.lease);
                }
            }
            let ttls = unversioned::ttls(&source.live_leases(&new_leases).await?);

            let record = Record {
                changes,
                ttls,
                ..Record::default()
            };
            self.link.send(Update::Record(record)).await;
        }
    }

    /// Records when the source had which revision. After a request to stop, it returns once the
    /// revision of that moment has been read.
    ///
    /// It also fails if the watch stalls: the source is ahead, but neither the received revision
    /// nor the watch's count of `responses` changes.
    async fn poll_revision(&self, responses: &Cell<u64>) -> Result<()> {
        let mut source = self.source.clone();
        let progress = &self.link.progress;
        let mut last_watch_position = WatchPosition::default();
        let mut watch_active_at = Instant::now();
        let mut stop_revision = None;
        loop {
            let received = progress.borrow().revision;
            let is_stopping = self.backup.stop.initialized();
            let requested_at = Time::now();
            let mut revision = source.revision().await?;
            let responded_at = Time::now();
            if revision < received && !source.is_known_as(ServerKind::Kine) {
                return Err(anyhow!("the revision of the source went back").into());
            }

            // A watch that delivers nothing has not necessarily stalled. The source may have no new
            // revision, or the writer may be full, in which case the watch is not being read. The
            // time of silence starts again in both cases.
            let watch_position = WatchPosition {
                revision: received,
                responses: responses.get(),
            };
            let has_advanced = watch_position != last_watch_position;
            let is_caught_up = revision <= received;
            if has_advanced || is_caught_up || progress.borrow().is_full {
                last_watch_position = watch_position;
                watch_active_at = Instant::now();
            }

            if is_stopping {
                stop_revision.get_or_insert(revision);
            }
            // kine can report a revision that has no events, say 105 while the last event is at
            // 103. A stop would wait forever for 105, and so would a mark, because the writer
            // stores it only after the events of its revision. After a short silence, 103 therefore
            // counts as the source's revision.
            let is_kine_ahead_without_events =
                source.is_known_as(ServerKind::Kine) && watch_active_at.elapsed() > KINE_SILENCE;
            let is_done = stop_revision
                .is_some_and(|wanted| received >= wanted || is_kine_ahead_without_events);
            if is_kine_ahead_without_events {
                revision = received;
            } else if watch_active_at.elapsed() > SILENCE_MAX {
                let text = format!(
                    "the source is at revision {revision}, but sends no events after {received}"
                );
                return Err(anyhow!(text).into());
            }

            let mark = Mark {
                revision,
                from: responded_at,
                to: requested_at,
            };
            self.link.send(Update::Mark(mark)).await;
            if is_done {
                return Ok(());
            }
            sleep(REVISION_POLL).await;
        }
    }

    async fn poll_leases(&self) -> Result<()> {
        let mut source = self.source.clone();
        let mut known = None;
        let read = async || unversioned::lease_changes(&mut source, &mut known).await;
        self.poll("leases", read).await
    }

    async fn poll_auth(&self) -> Result<()> {
        let mut source = self.source.clone();
        let mut known = self.link.progress.borrow().last.auth;
        let read = async || unversioned::auth_changes(&mut source, &mut known).await;
        self.poll("users and roles", read).await
    }

    /// Calls `read` regularly, and once more after a request to stop. Sends the records that it
    /// returns to the writer.
    ///
    /// A failed read is reported and retried, so that it does not hold up the backup of the keys.
    /// This fails only if the last read does, or if the error calls for a new timeline.
    async fn poll(
        &self,
        what: &str,
        mut read: impl AsyncFnMut() -> Result<Option<Record>>,
    ) -> Result<()> {
        // kine supports neither lease lists nor auth, and logs an error for each such request.
        while !self.source.is_known_as(ServerKind::Kine) {
            let started = Instant::now();
            let is_last = self.backup.stop.initialized();
            let failed = |error: BackupError| error.context(format!("cannot read the {what}"));
            let result = read().await.map_err(failed);
            let mut pause = started.elapsed().max(UNVERSIONED_POLL);

            match result {
                Ok(Some(record)) => self.link.send(Update::Record(record)).await,
                Ok(None) => {}
                Err(error) if is_last || matches!(error.kind, Kind::Break(_)) => Err(error)?,
                Err(error) => {
                    self.backup.status.report(error);
                    pause = timers::BACKUP_SNAPSHOT_PAUSE.get();
                }
            }

            if is_last {
                break;
            }
            // A request to stop cuts the pause short, so that the last read follows at once.
            let _ = tokio::time::timeout(pause, self.backup.stop.wait()).await;
        }
        Ok(())
    }

    /// Fails once the source has been restored or fenced. It also passes the source's Raft index to
    /// the writer, so that a backup that resumes later can notice that the index has gone back.
    async fn check_source(&self) -> Result<()> {
        let mut source = self.source.clone();
        loop {
            let index = source.seen.raft_index;
            self.link.send(Update::RaftIndex(index)).await;
            sleep(timers::SOURCE_CHECK_INTERVAL.get()).await;
            let revision = self.link.progress.borrow().revision;
            source.check_health(revision).await?;
        }
    }
}
