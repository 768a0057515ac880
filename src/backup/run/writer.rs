//! Collects updates, and appends them to the log as segments.

use super::changes::fingerprint;
use super::decisions::segment_delay;
use super::pending::Pending;
use super::{Backup, End};
use crate::backup::archive::{LOG, path};
use crate::backup::error::Result;
use crate::backup::segment::{Base, Header, Record};
use crate::backup::{Archive, ArchiveError, Time};
use crate::error::retry::Backoff;
use crate::output::progress;
use object_store::PutPayload;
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
#[derive(Default)]
pub(super) struct Progress {
    /// The last revision that it has received, and whether it can take no more records.
    pub(super) revision: i64,
    pub(super) is_full: bool,
    /// The last segment and the newest base in the archive.
    pub(super) last: Header,
    pub(super) base: Base,
    /// Whether the last segment was so slow to upload that no bandwidth is left for other work.
    pub(super) is_late: bool,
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
    pub(super) fn new(backup: &'a Backup, last: Header, base: Base) -> (Self, Link) {
        let pending = Pending::after(&last);
        let start = Progress {
            revision: last.revision,
            last,
            base,
            ..Progress::default()
        };
        let (updates, update_receiver) = mpsc::channel(1);
        let (progress_sender, progress) = watch::channel(start);
        let writer = Self {
            backup,
            updates: update_receiver,
            is_open: true,
            pending,
            progress: progress_sender,
        };
        (writer, Link { updates, progress })
    }

    /// Writes segments until the link is dropped, and then a final one.
    pub(super) async fn run(mut self) -> Result<End> {
        let mut started = Instant::now();
        let mut had_news = false;
        let mut stored_at = None;
        loop {
            self.collect(started, had_news).await;
            let is_final = !self.is_open;
            let (header, records) = self.pending.take(&self.progress.borrow().last, is_final);
            self.publish();
            started = Instant::now();
            had_news = !records.is_empty();

            // Updates for the next segment are received while this one is stored.
            let mut storing = pin!(store(self.backup, header, records, &mut stored_at));
            let stored = loop {
                tokio::select! {
                    stored = &mut storing => break stored?,
                    () = self.receive(), if self.is_open => {}
                }
            };
            let Some(header) = stored else {
                return Ok(End::Overtaken);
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
                return Ok(End::Stopped);
            }
        }
    }

    /// Receives updates until the next segment is due. The previous one began at `started`.
    async fn collect(&mut self, started: Instant, had_news: bool) {
        while self.is_open {
            let delay = segment_delay(&self.pending, had_news, self.backup.interval);
            let until_due = delay.saturating_sub(started.elapsed());
            if until_due.is_zero() {
                return;
            }
            tokio::select! {
                () = sleep(until_due) => return,
                () = self.receive() => {}
            }
        }
    }

    /// Waits for one update and adds it to what is pending, or notes that the link has closed.
    async fn receive(&mut self) {
        let next = &mut self.pending.next;
        match self.updates.recv().await {
            None => self.is_open = false,
            Some(Update::Record(record)) => {
                if let Some(last) = record.changes.last() {
                    next.revision = last.mod_revision;
                    next.fingerprint = fingerprint(&self.backup.recipients, &record.changes);
                }
                if let Some(auth) = &record.auth {
                    next.auth = (auth.enabled, auth.revision);
                }
                record.write_in_parts(&mut self.pending.records);
                self.publish();
            }
            Some(Update::Mark(revision, time)) => {
                self.pending.mark(revision, time);
                if revision == self.progress.borrow().last.revision {
                    self.backup.status.confirm(time);
                }
            }
            Some(Update::RaftIndex(index)) => next.raft_index = index,
            Some(Update::Base(base)) => self.pending.base = Some(base),
        }
    }

    /// Updates the received revision and `is_full` in the progress that the other tasks watch.
    fn publish(&self) {
        self.progress.send_modify(|progress| {
            progress.revision = self.pending.next.revision;
            progress.is_full = self.pending.is_full();
        });
    }
}

/// Stores a segment, and retries for as long as the store is unavailable. `stored_at` is the time of
/// the last success. Returns `None` if another backup has taken the segment's number.
async fn store(
    backup: &Backup,
    mut header: Header,
    records: Vec<u8>,
    stored_at: &mut Option<Instant>,
) -> Result<Option<Header>> {
    let segment = backup.encode(&mut header, records).await?;

    let mut backoff = Backoff::endless();
    let mut has_failed = false;
    loop {
        match append(&backup.archive, &header, segment.clone(), *stored_at).await {
            Ok(true) => break,
            Ok(false) => return Ok(None),
            Err(error) if error.is_data_loss() || error.needs_restart() => Err(error)?,
            Err(error) => backup.status.report(error),
        }
        has_failed = true;
        backoff.pause().await;
    }

    if has_failed {
        progress::note("the store accepts segments again");
    }
    *stored_at = Some(Instant::now());
    Ok(Some(header))
}

/// Makes one attempt to append a segment. Returns `false` if another backup has overtaken this one.
///
/// A free number alone does not prove that this backup owns the end of the log, because pruning and
/// merging free numbers too.
async fn append(
    archive: &Archive,
    header: &Header,
    segment: PutPayload,
    stored_at: Option<Instant>,
) -> Result<bool, ArchiveError> {
    // The preceding segment must exist, single or merged. Otherwise this part of the log was pruned
    // or deleted.
    let number = header.number;
    if !archive.has(&path(LOG, number - 1)).await? {
        archive.header(number - 1).await?;
    }

    if !archive.append(header, segment).await? {
        return Ok(false);
    }

    // During a pause, another backup may have written this number and merged its segment.
    let has_paused = stored_at.is_none_or(|at| at.elapsed() > PAUSE_MAX);
    let is_overtaken = has_paused && archive.is_merged_up_to(number).await?;
    Ok(!is_overtaken)
}
