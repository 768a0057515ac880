//! Collects updates, and appends them to the log as segments.

use super::changes::fingerprint;
use super::pending::Pending;
use super::{Backup, IDLE_INTERVAL, Overtaken};
use crate::backup::archive::{LOG, path};
use crate::backup::segment::{Base, Header, Record};
use crate::backup::{ArchiveError, Time};
use crate::output::progress;
use crate::retry::Backoff;
use anyhow::{Result, bail};
use std::pin::pin;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

/// After a longer pause between segments, another backup may have taken over and merged the log.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// What the reader and the upkeep send to the writer for its next segment.
pub(super) enum Update {
    Record(Record),
    /// The source was at this revision at this time.
    Mark(i64, Time),
    RaftIndex(u64),
    Base(Base),
}

/// How far the writer has come.
pub(super) struct Progress {
    /// The last revision that it has received, and whether it has room for more.
    pub(super) revision: i64,
    pub(super) is_full: bool,
    /// The last segment and the newest base in the archive.
    pub(super) last: Header,
    pub(super) base: Base,
    /// Whether the last segment was so slow to upload that no bandwidth is left for other work.
    pub(super) is_late: bool,
}

impl Progress {
    pub(super) fn after(last: Header, base: Base) -> Self {
        Self {
            revision: last.revision,
            is_full: false,
            last,
            base,
            is_late: false,
        }
    }
}

/// The channels through which the reader and the upkeep reach the writer. Those tasks never outlive
/// the writer.
pub(super) struct Link {
    updates: mpsc::Sender<Update>,
    pub(super) progress: watch::Receiver<Progress>,
}

impl Link {
    pub(super) async fn send(&self, update: Update) {
        if let Update::Record(_) = update {
            self.wait_for(|progress| !progress.is_full).await;
        }
        let _ = self.updates.send(update).await;
    }

    pub(super) async fn wait_for(&self, condition: impl FnMut(&Progress) -> bool) {
        let _ = self.progress.clone().wait_for(condition).await;
    }
}

pub(super) struct Writer<'a> {
    backup: &'a Backup,
    updates: mpsc::Receiver<Update>,
    /// Whether the link is still open, so that more updates can arrive.
    is_open: bool,
    pending: Pending,
    progress: watch::Sender<Progress>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(backup: &'a Backup, start: Progress) -> (Self, Link) {
        let pending = Pending::after(&start.last);
        let ((sender, updates), (progress, receiver)) = (mpsc::channel(1), watch::channel(start));
        let writer = Self {
            backup,
            updates,
            is_open: true,
            pending,
            progress,
        };
        let link = Link {
            updates: sender,
            progress: receiver,
        };
        (writer, link)
    }

    /// Writes segments until the link is dropped, and then a final one.
    pub(super) async fn run(mut self) -> Result<()> {
        let (mut started, mut had_news, mut stored_at) = (Instant::now(), false, None);
        loop {
            self.collect(started, had_news).await;
            let (header, records) = self.pending.take(&self.progress.borrow().last);
            self.publish();
            (started, had_news) = (Instant::now(), !records.is_empty());
            let is_final = !self.is_open;
            let header = Header { is_final, ..header };
            let mut storing = pin!(store(self.backup, header, records, &mut stored_at));
            let header = loop {
                tokio::select! {
                    stored = &mut storing => break stored?,
                    () = self.receive(), if self.is_open => {}
                }
            };
            self.backup.status.record(&header, header.base.as_ref());
            self.progress.send_modify(|progress| {
                progress.is_late = started.elapsed() > self.backup.interval.max(PAUSE_MAX);
                if let Some(base) = &header.base {
                    progress.base = base.clone();
                }
                progress.last = header;
            });
            if is_final {
                return Ok(());
            }
        }
    }

    /// Receives updates until the next segment is due. `started` is when the previous one was
    /// begun.
    async fn collect(&mut self, started: Instant, had_news: bool) {
        while self.is_open && !self.pending.fills_segment() {
            // One more segment follows the last change, because its time may be unknown yet.
            let interval = match self.pending.has_news() || had_news {
                true => self.backup.interval,
                false => self.backup.interval.max(IDLE_INTERVAL),
            };
            let Some(left) = interval.checked_sub(started.elapsed()) else {
                return;
            };
            tokio::select! {
                () = sleep(left) => return,
                () = self.receive() => {}
            }
        }
    }

    async fn receive(&mut self) {
        let pending = &mut self.pending;
        match self.updates.recv().await {
            None => self.is_open = false,
            Some(Update::Record(record)) => {
                record.write(&mut pending.records);
                if let Some(last) = record.changes.last() {
                    pending.revision = last.mod_revision;
                    pending.fingerprint = fingerprint(&self.backup.recipients, &record.changes);
                }
                if let Some(auth) = &record.auth {
                    pending.auth = (auth.enabled, auth.revision);
                }
                self.publish();
            }
            Some(Update::Mark(revision, time)) => {
                pending.mark(revision, time);
                if revision == self.progress.borrow().last.revision {
                    self.backup.status.confirm(time);
                }
            }
            Some(Update::RaftIndex(index)) => pending.raft_index = index,
            Some(Update::Base(base)) => pending.base = Some(base),
        }
    }

    fn publish(&self) {
        self.progress.send_modify(|progress| {
            (progress.revision, progress.is_full) = (self.pending.revision, self.pending.is_full());
        });
    }
}

/// Stores a segment, and retries for as long as the store is unavailable. `stored_at` is the time of
/// the last success.
async fn store(
    backup: &Backup,
    mut header: Header,
    records: Vec<u8>,
    stored_at: &mut Option<Instant>,
) -> Result<Header> {
    let (archive, number) = (&backup.archive, header.number);
    let segment = backup.encode(&mut header, records).await?;
    let append = async || {
        // The number may be free only because that part of the log was pruned or deleted.
        if !archive.has(&path(LOG, number - 1)).await? {
            archive.header(number - 1).await?;
        }
        let is_created = archive.append(&header, segment.clone()).await?;
        let has_paused = stored_at.is_none_or(|at| at.elapsed() > PAUSE_MAX);
        Ok::<_, ArchiveError>(is_created && !(has_paused && archive.is_merged_up_to(number).await?))
    };
    let (mut backoff, mut has_failed) = (Backoff::endless(), false);
    loop {
        match append().await {
            Ok(true) => break,
            Ok(false) => bail!(Overtaken),
            Err(error) if error.is_data_loss() || error.needs_restart() => bail!(error),
            Err(error) => backup.status.report(&error.into()),
        }
        has_failed = true;
        backoff.pause().await;
    }
    if has_failed {
        progress::note("the store accepts segments again");
    }
    *stored_at = Some(Instant::now());
    Ok(header)
}
