//! Collects updates, and appends them to the log as segments.
//!
//! The reader and the upkeep send `Update`s through a `Link`. The writer gathers them until a
//! segment is due, and goes on gathering while it uploads that segment. In the other direction it
//! publishes its `Progress`, which makes the reader wait when too many records are pending.
//!
//! Backups take no lock on an archive. Each segment is created only if its number is free, so of
//! two backups only one can write it. The other one has been *overtaken*, and stops writing.

use super::changes::fingerprint;
use super::decisions::segment_delay;
use super::pending::Pending;
use super::{Backup, End};
use crate::copy::backup::archive::{LOG, path};
use crate::copy::backup::error::Result;
use crate::copy::backup::segment::{Base, Header, Mark, Record};
use crate::copy::backup::{Archive, ArchiveError};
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
    Mark(Mark),
    RaftIndex(u64),
    Base(Base),
}

/// The outcome of appending a segment, if the store has not failed.
enum Appended {
    Stored,
    /// Another backup has written a segment with this number.
    Overtaken,
}

/// How far the writer has come.
#[derive(Default)]
pub(super) struct Progress {
    /// The last revision that the writer has received. It may not be in the archive yet.
    pub(super) revision: i64,
    /// Whether so many records are pending that the writer takes no more.
    pub(super) is_full: bool,
    /// The last segment in the archive.
    pub(super) last: Header,
    /// The newest base that a stored segment announces.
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
    /// Passes `update` to the writer. A record first waits until the writer has capacity for it.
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
        let mut had_records = false;
        let mut stored_at = None;
        loop {
            self.collect(started, had_records).await;
            let is_final = !self.is_open;
            let (header, records) = self.pending.take(&self.progress.borrow().last, is_final);
            self.publish();
            started = Instant::now();
            had_records = !records.is_empty();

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

    /// Receives updates until the next segment is due. The upload of the previous one began at
    /// `started`, and `had_records` says whether that one had any records.
    async fn collect(&mut self, started: Instant, had_records: bool) {
        while self.is_open {
            let delay = segment_delay(&self.pending, had_records, self.backup.interval);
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
            Some(Update::Mark(mark)) => {
                self.pending.mark(mark);
                // If the archive already has this revision, it is up to date, although an idle
                // backup may not write its next segment for a minute.
                if mark.revision == self.progress.borrow().last.revision {
                    self.backup.status.confirm(mark.to);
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
            Ok(Appended::Stored) => break,
            Ok(Appended::Overtaken) => return Ok(None),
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

/// Makes one attempt to append a segment. `stored_at` is when this backup last stored one.
///
/// A free number alone does not prove that this backup owns the end of the log, because pruning and
/// merging free numbers too.
async fn append(
    archive: &Archive,
    header: &Header,
    segment: PutPayload,
    stored_at: Option<Instant>,
) -> Result<Appended, ArchiveError> {
    // The preceding segment must exist. If it is not there as a single object, reading its header
    // finds it in a merged one, or fails because this part of the log was pruned or deleted.
    let number = header.number;
    if !archive.has(&path(LOG, number - 1)).await? {
        archive.header(number - 1).await?;
    }

    if !archive.append(header, segment).await? {
        return Ok(Appended::Overtaken);
    }

    // While this backup was paused, another one may have written this number and then merged its
    // segment, which has freed the number again. Finding that out costs a listing, so it is done
    // only for the first segment and after a pause.
    let has_paused = stored_at.is_none_or(|at| at.elapsed() > PAUSE_MAX);
    if has_paused && archive.is_merged_up_to(number).await? {
        return Ok(Appended::Overtaken);
    }
    Ok(Appended::Stored)
}
