//! The write-ahead log. All Raft groups of a process share one set of files and one fsync.
//!
//! [`Wal`] opens the files through raft-engine. A group's log then has two halves, so that the
//! driver does not wait for a write. [`GroupLog`] is what the node reads: it shows new entries at
//! once, and keeps them in memory until the files have them. [`LogFiles`] writes the files, usually
//! on the log's thread.
//!
//! The *cut*, or compaction point, is the last entry that has been removed. The log begins after
//! it.

mod extent;
mod recovery;
mod synced_end;
mod writer;

pub(in crate::store::raft) use recovery::{LogSurvey, survey};
pub(in crate::store::raft) use writer::{LogWriter, WriterStatus};

use super::entry_cache::EntryCache;
use crate::stats::Histogram;
use crate::store::raft::Log;
use crate::store::raft::protocol::log::{LogError, Point, Recorded};
use crate::store::raft::protocol::ready::Write;
use crate::store::{DISK_LATENCY_BUCKETS, StoreError};
use protobuf::Message as _;
use raft::eraftpb::{Entry, HardState};
use raft_engine::internals::LogQueue;
use raft_engine::{Command, Config, Engine, LogBatch, MessageExt, ReadableSize, RecoveryMode};
use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Instant;
use synced_end::{Overwritten, SyncedEnd};

/// The size at which a log file is rotated. Smaller in tests.
const FILE_BYTES: u64 = if cfg!(test) { 4 << 20 } else { 32 << 20 };
/// Obsolete log files are kept for reuse while the log is about this size or smaller.
const REUSE_BYTES: u64 = if cfg!(test) { 16 << 20 } else { 256 << 20 };
/// A log is oversized if it takes more than two full files plus the live data divided by this
/// number. With 800 MiB of live data, the limit is 2 * 32 + 100 = 164 MiB.
const LIVE_DATA_DIVISOR: u64 = 8;

/// The key of the compaction point: its index and term.
const CUT_KEY: &[u8] = b"cut";
/// The key of the ID of the member that owns the log.
const OWNER_KEY: &[u8] = b"owner";
/// The key of the term, vote and commit index.
const HARD_STATE_KEY: &[u8] = b"hard state";
/// The key of the index up to which force-new-cluster applies the log.
const FORCED_KEY: &[u8] = b"forced";

/// Gives raft-engine access to an entry's index.
struct Indexed;

impl MessageExt for Indexed {
    type Entry = Entry;

    fn index(entry: &Entry) -> u64 {
        entry.index
    }
}

/// The logs of all groups of a process.
#[derive(Clone)]
pub(in crate::store::raft) struct Wal {
    engine: Arc<Engine>,
    synced: Arc<SyncedEnd>,
}

impl Drop for Wal {
    fn drop(&mut self) {
        // The engine truncates its newest file when it closes. If another log has been copied
        // there, that would cut off the end of the copy, so the engine stays open until the process
        // exits.
        let Self { engine, synced } = self;
        if synced.check().is_err() {
            std::mem::forget(engine.clone());
        }
    }
}

/// A write whose entries have yet to reach the files.
struct PendingAppend {
    number: u64,
    first_index: u64,
}

/// The log of one Raft group.
pub(in crate::store::raft) struct GroupLog {
    wal: Wal,
    group: u64,
    /// The ID of the member that owns the log.
    pub(in crate::store::raft) owner: u64,
    /// The index recorded by [`Wal::force`], or 0 if there is none.
    forced: u64,
    /// The compaction point: the index and the term of the last compacted entry.
    cut: (u64, u64),
    last_index: u64,
    recent: EntryCache,
    /// The writes that have yet to reach the files. Their numbers and their indexes both ascend.
    unwritten: VecDeque<PendingAppend>,
    /// The error of the first read that has failed.
    failure: OnceLock<StoreError>,
    /// The latencies of synced writes.
    pub(in crate::store::raft) write_times: Arc<Histogram>,
}

/// Writes the files of a [`GroupLog`]. Its methods wait for the disk.
pub(in crate::store::raft) struct LogFiles {
    wal: Wal,
    group: u64,
    /// Empty between writes. Kept to reuse its allocation.
    batch: LogBatch,
    write_times: Arc<Histogram>,
}

/// Substrings that identify a full disk in raft-engine's errors, which have no error kind.
const FULL: [&str; 3] = ["nospace", "ENOSPC", "No space left"];

/// Converts an error of the log engine. `doing` completes the phrase "failed while".
fn store_error(doing: &str, error: &raft_engine::Error) -> StoreError {
    if matches!(error, raft_engine::Error::Other(cause) if cause.is::<Overwritten>()) {
        return StoreError::Fatal(Overwritten.to_string().into());
    }

    let text = error.to_string();
    let message = if FULL.iter().any(|word| text.contains(word)) {
        format!(
            "the disk of the Raft log is full (while {doing}): free some space and restart \
             kvtool; no acknowledged write is lost"
        )
    } else {
        format!("the Raft log failed while {doing} ({text}): repair the disk and restart kvtool")
    };
    StoreError::Fatal(message.into())
}

impl Wal {
    /// Opens the WAL in a subdirectory of the data directory, creating it if needed.
    pub(in crate::store::raft) fn open(directory: &Path) -> Result<Self, StoreError> {
        let config = Config {
            dir: directory.to_string_lossy().into_owned(),
            // The engine must never truncate a file. A torn tail is cut before it starts.
            recovery_mode: RecoveryMode::AbsoluteConsistency,
            // Values are often compressed already, and a log is read once at most.
            batch_compression_threshold: ReadableSize(0),
            target_file_size: ReadableSize(FILE_BYTES),
            purge_threshold: ReadableSize(REUSE_BYTES),
            ..Config::default()
        };

        let synced = Arc::new(recovery::recover(directory)?);
        let open_error = |error| store_error("being opened", &error);
        let engine =
            Engine::open_with_listeners(config, vec![synced.clone()]).map_err(open_error)?;
        crate::files::permissions::restrict(directory);

        recovery::remove_leaked_files(directory, &engine)?;
        // Earlier versions rewrote live data from old files. Purge those rewrites once they are
        // mostly obsolete.
        engine.purge_expired_files().map_err(open_error)?;
        Ok(Self {
            engine: Arc::new(engine),
            synced,
        })
    }

    /// Writes a batch. A batch with entries must be synced, because recovery relies on that.
    fn write(&self, batch: &mut LogBatch, must_sync: bool) -> raft_engine::Result<()> {
        if batch.is_empty() {
            return Ok(());
        }

        let Self { engine, synced } = self;
        let overwritten = |error: Overwritten| raft_engine::Error::Other(error.into());
        synced.check().map_err(overwritten)?;
        engine.write(batch, must_sync)?;
        if must_sync {
            synced.advance().map_err(overwritten)?;
        }
        Ok(())
    }

    /// Loads a group's log and hard state. Returns `None` if the group has no log yet.
    pub(in crate::store::raft) fn group(
        &self,
        group: u64,
    ) -> Result<Option<(GroupLog, HardState)>, StoreError> {
        let Some(cut) = self.engine.get(group, CUT_KEY) else {
            return Ok(None);
        };
        let parse_u64 = |bytes: Option<&[u8]>| Some(u64::from_be_bytes(bytes?.try_into().ok()?));
        let corrupt = || {
            StoreError::Unreadable(
                "the Raft log is corrupt: remove the member, move its data directory aside and add \
                 it again".into(),
            )
        };

        let index = parse_u64(cut.get(..8)).ok_or_else(corrupt)?;
        let term = parse_u64(cut.get(8..)).ok_or_else(corrupt)?;
        let owner = self.engine.get(group, OWNER_KEY);
        let owner = parse_u64(owner.as_deref()).ok_or_else(corrupt)?;
        let forced = self.engine.get(group, FORCED_KEY);
        let forced = forced.map_or(Some(0), |index| parse_u64(Some(index.as_slice())));
        let hard_state = self.engine.get_message(group, HARD_STATE_KEY);
        let hard_state = hard_state.map_err(|error| store_error("being read", &error))?;

        let log = GroupLog {
            wal: self.clone(),
            group,
            owner,
            forced: forced.ok_or_else(corrupt)?,
            cut: (index, term),
            last_index: self.engine.last_index(group).unwrap_or(index).max(index),
            recent: EntryCache::default(),
            unwritten: VecDeque::new(),
            failure: OnceLock::new(),
            write_times: Arc::new(Histogram::of_times(
                DISK_LATENCY_BUCKETS.0,
                DISK_LATENCY_BUCKETS.1,
            )),
        };
        Ok(Some((log, hard_state.unwrap_or_default())))
    }

    /// Resets a member's log to start after `point`, discarding any entries. The hard state is
    /// kept.
    pub(in crate::store::raft) fn reset(
        &self,
        group: u64,
        owner: u64,
        point: &Point,
    ) -> Result<(GroupLog, HardState), StoreError> {
        let mut batch = LogBatch::default();
        let written = put_reset(&mut batch, group, (point.index, point.term))
            .and_then(|()| batch.put(group, OWNER_KEY.to_vec(), owner.to_be_bytes().to_vec()))
            .and_then(|()| self.write(&mut batch, true));
        written.map_err(|error| store_error("being initialized", &error))?;

        let loaded = self.group(group)?;
        loaded.ok_or_else(|| {
            StoreError::Unreadable("the Raft log is missing after it was initialized".into())
        })
    }

    /// Durably raises a stopped member's term to `term` and clears its vote, as a message of that
    /// term would. Does nothing if the member has already reached that term.
    pub(in crate::store::raft) fn raise_term(
        &self,
        group: u64,
        current: &HardState,
        term: u64,
    ) -> Result<(), StoreError> {
        if term <= current.term {
            return Ok(());
        }

        let raised = HardState {
            term,
            commit: current.commit,
            ..HardState::default()
        };
        let mut batch = LogBatch::default();
        let written = batch
            .put_message(group, HARD_STATE_KEY.to_vec(), &raised)
            .and_then(|()| self.write(&mut batch, true));
        written.map_err(|error| store_error("being written", &error))
    }

    /// Durably records that force-new-cluster is about to apply the log up to `index`.
    pub(in crate::store::raft) fn force(&self, group: u64, index: u64) -> Result<(), StoreError> {
        let mut batch = LogBatch::default();
        let written = batch
            .put(group, FORCED_KEY.to_vec(), index.to_be_bytes().to_vec())
            .and_then(|()| self.write(&mut batch, true));
        written.map_err(|error| store_error("being written", &error))?;
        Ok(())
    }
}

fn put_cut(batch: &mut LogBatch, group: u64, cut: (u64, u64)) -> raft_engine::Result<()> {
    let (index, term) = cut;
    let value = [index.to_be_bytes(), term.to_be_bytes()].concat();
    batch.put(group, CUT_KEY.to_vec(), value)
}

/// Adds commands that delete all entries and set the compaction point to `cut`.
fn put_reset(batch: &mut LogBatch, group: u64, cut: (u64, u64)) -> raft_engine::Result<()> {
    batch.add_command(group, Command::Compact { index: u64::MAX });
    put_cut(batch, group, cut)
}

impl GroupLog {
    /// Fails if a read has failed. What the node has computed since then must not be used.
    pub(in crate::store::raft) fn check_reads(&self) -> Result<(), StoreError> {
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    /// Records a failed read, and names the corrupt file if there is one.
    fn unreadable(&self, error: &raft_engine::Error) -> LogError {
        let failure = self.failure.get_or_init(|| {
            let named = recovery::verify(Path::new(self.wal.engine.path()), &self.wal.synced).err();
            let failure = named.unwrap_or_else(|| store_error("being read", error));
            // raft-rs may panic on this error without saying why, so the cause is logged here.
            tracing::error!("{failure}");
            failure
        });
        LogError(Box::new(Recorded(failure.clone())))
    }

    /// Returns the term and the index of the last entry, or of the compaction point.
    pub(in crate::store::raft) fn last_entry(&self) -> (u64, u64) {
        let (cut_index, cut_term) = self.cut;
        let term = if self.last_index > cut_index {
            self.term(self.last_index).unwrap_or(0)
        } else {
            cut_term
        };
        (term, self.last_index)
    }

    /// Returns whether force-new-cluster was interrupted, given the applied position. If so, parts
    /// of the state may include entries that were never committed.
    pub(in crate::store::raft) fn is_half_forced(&self, point: &Point) -> bool {
        point.index < self.forced
    }

    /// Returns whether force-new-cluster may have changed the membership at or after `point`.
    pub(in crate::store::raft) fn is_forced_since(&self, point: &Point) -> bool {
        point.index <= self.forced
    }

    /// Estimates the last index of each log file up to the applied `index`, assuming that all files
    /// hold the same number of entries.
    pub(in crate::store::raft) fn file_ends(&self, index: u64) -> impl Iterator<Item = u64> {
        let (first, last) = self.wal.engine.file_span(LogQueue::Append);
        let files = last - first + 1;
        let (cut, _) = self.cut;
        (1..=files).map(move |file| cut + (index - cut) * file / files)
    }

    pub(in crate::store::raft) fn files(&self) -> LogFiles {
        LogFiles {
            wal: self.wal.clone(),
            group: self.group,
            batch: LogBatch::default(),
            write_times: self.write_times.clone(),
        }
    }

    /// Makes the write `number` readable. Its entries stay in memory until it is
    /// [written](Self::written).
    pub(in crate::store::raft) fn append(&mut self, number: u64, write: &Write) {
        if let Some(snapshot) = &write.install {
            let point = Point::of(snapshot);
            self.cut = (point.index, point.term);
            self.last_index = point.index;
            self.recent = EntryCache::default();
        }

        if let Some((first, last)) = write.entries.first().zip(write.entries.last()) {
            debug_assert!(
                self.cut.0 < first.index && first.index <= self.last_index + 1,
                "an append must neither leave a gap nor replace a compacted entry"
            );
            // A new leader can overwrite the end of the log. Pending writes that begin within the
            // overwritten part no longer need to keep any entry in memory.
            let kept = self
                .unwritten
                .partition_point(|pending| pending.first_index < first.index);
            self.unwritten.truncate(kept);
            self.unwritten.push_back(PendingAppend {
                number,
                first_index: first.index,
            });
            self.last_index = last.index;
            self.recent.write(&write.entries);
        }
    }

    /// Records that the files have the writes up to `number`.
    pub(in crate::store::raft) fn written(&mut self, number: u64) {
        let written = self
            .unwritten
            .partition_point(|pending| pending.number <= number);
        self.unwritten.drain(..written);
        let first_unwritten = self
            .unwritten
            .front()
            .map_or(u64::MAX, |pending| pending.first_index);
        self.recent.evict(first_unwritten);

        debug_assert!(
            self.unwritten
                .front()
                .is_none_or(|pending| self.is_recent(pending.first_index)),
            "an entry must stay in memory until the files have it"
        );
    }

    /// Lets the log begin after `cut`, the index and term of an entry that is durably applied.
    pub(in crate::store::raft) fn set_cut(&mut self, cut: (u64, u64)) {
        debug_assert!(
            (self.cut.0..=self.last_index).contains(&cut.0),
            "the compaction point must lie within the log"
        );
        self.cut = cut;
    }

    #[cfg(test)]
    pub(in crate::store::raft) fn write(&mut self, write: &Write) -> Result<(), StoreError> {
        self.append(0, write);
        self.written(0);
        self.files().write(write)
    }

    #[cfg(test)]
    fn compact_to(&mut self, index: u64) -> Result<(), StoreError> {
        self.set_cut((index, self.term(index).expect("the log has the entry")));
        self.files().compact_to(self.cut)
    }
}

impl LogFiles {
    /// Records that the entry `index` is committed and durable.
    fn acknowledge(&self, index: u64) -> Result<(), StoreError> {
        let recorded = self.wal.synced.acknowledged.set_entry(index);
        recorded.map_err(|error| store_error("being written", &error.into()))
    }

    /// Writes a `Ready` atomically, and syncs it if required.
    ///
    /// A failed sync panics, so that the member cannot continue.
    pub(in crate::store::raft) fn write(&mut self, write: &Write) -> Result<(), StoreError> {
        debug_assert!(
            write
                .entries
                .is_sorted_by(|entry, next| entry.index + 1 == next.index),
            "the entries of a record must be consecutive"
        );

        let started = Instant::now();
        let group = self.group;
        let batch = &mut self.batch;
        let mut filled = Ok(());
        if let Some(snapshot) = &write.install {
            let point = Point::of(snapshot);
            filled = put_reset(batch, group, (point.index, point.term));
        }
        let filled = filled
            .and_then(|()| batch.add_entries::<Indexed>(group, &write.entries))
            .and_then(|()| match &write.hard_state {
                Some(state) => batch.put_message(group, HARD_STATE_KEY.to_vec(), state),
                None => Ok(()),
            })
            .and_then(|()| self.wal.write(batch, write.must_sync));
        filled.map_err(|error| store_error("being written", &error))?;

        if write.must_sync {
            self.write_times.note_time(started.elapsed());
        }
        Ok(())
    }

    /// Compacts the log up to and including `index`, which must be durably applied.
    pub(in crate::store::raft) fn compact_to(
        &self,
        (index, term): (u64, u64),
    ) -> Result<(), StoreError> {
        let compact_error = |error| store_error("being compacted", &error);
        let engine = &self.wal.engine;
        let mut batch = LogBatch::default();
        batch.add_command(self.group, Command::Compact { index: index + 1 });
        put_cut(&mut batch, self.group, (index, term)).map_err(compact_error)?;

        // The engine keeps a file for as long as it has the latest value of any key. These keys
        // may not have changed for a long time, so they are written again to release the old files.
        for key in [OWNER_KEY, HARD_STATE_KEY, FORCED_KEY] {
            if let Some(value) = engine.get(self.group, key) {
                batch
                    .put(self.group, key.to_vec(), value)
                    .map_err(compact_error)?;
            }
        }

        // Sync, because the file with the previous compaction point may be deleted below.
        self.wal.write(&mut batch, true).map_err(compact_error)?;

        // Remove obsolete files. The engine's normal purge would also rewrite live entries from
        // other files, which is most of the log while a member lags. This call rewrites only up to
        // file 0, which does not exist.
        engine
            .purge_manager()
            .must_rewrite_append_queue(Some(0), None);
        Ok(())
    }

    /// Returns whether the log's files are too large for a state with `live_bytes` of data.
    pub(in crate::store::raft) fn is_oversized(&self, live_bytes: u64) -> bool {
        let size = recovery::size_bytes(Path::new(self.wal.engine.path()));
        size.is_ok_and(|size| size > 2 * FILE_BYTES + live_bytes / LIVE_DATA_DIVISOR)
    }

    /// Frees the space of the obsolete files that are kept for reuse.
    pub(in crate::store::raft) fn free_reusable_files(&self) {
        let Wal { engine, synced } = &self.wal;
        let (first, _) = engine.file_span(LogQueue::Append);
        let path = Path::new(engine.path());
        if let Err(error) = recovery::empty_reusable_files(path, first, synced) {
            tracing::warn!(%error, "cannot free the space of obsolete Raft log files");
        }
    }
}

impl Log for GroupLog {
    fn cut(&self) -> (u64, u64) {
        self.cut
    }

    fn last_index(&self) -> u64 {
        self.last_index
    }

    fn term(&self, index: u64) -> Result<u64, LogError> {
        if let Some(term) = self.recent.term(index) {
            return Ok(term);
        }
        let entry = self.wal.engine.get_entry::<Indexed>(self.group, index);
        let entry = entry.map_err(|error| self.unreadable(&error))?;
        let missing = || LogError(format!("entry {index} is missing").into());
        Ok(entry.ok_or_else(missing)?.term)
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, LogError> {
        if let Some(entries) = self.recent.entries(low, high, bytes_max) {
            return Ok(entries);
        }

        let mut entries = Vec::new();
        // The files may lack the cached entries, so read from them only up to the first of those,
        // and take the remaining entries from the cache.
        let first_cached = self
            .recent
            .first_index()
            .map_or(high, |first| first.min(high));
        let engine = &self.wal.engine;
        let limit = usize::try_from(bytes_max).ok();
        let read =
            engine.fetch_entries_to::<Indexed>(self.group, low, first_cached, limit, &mut entries);
        read.map_err(|error| self.unreadable(&error))?;

        if low + entries.len() as u64 == first_cached && first_cached < high {
            entries.extend(
                self.recent
                    .entries(first_cached, high, bytes_max)
                    .unwrap_or_default(),
            );
            raft::util::limit_size(&mut entries, Some(bytes_max));
        }
        Ok(entries)
    }

    fn is_recent(&self, index: u64) -> bool {
        self.recent.term(index).is_some()
    }
}

/// Encodes an applied position, including its membership.
pub(in crate::store::raft) fn encode_point(point: &Point) -> Vec<u8> {
    let members = point.members.write_to_bytes();
    let members = members.expect("encoding a message without required fields cannot fail");
    let numbers = [point.index.to_be_bytes(), point.term.to_be_bytes()];
    [numbers.concat(), members].concat()
}

/// Decodes an applied position. Returns `None` if the record is corrupt.
pub(in crate::store::raft) fn decode_point(record: &[u8]) -> Option<Point> {
    let (index, rest) = record.split_first_chunk()?;
    let (term, members) = rest.split_first_chunk()?;
    Some(Point {
        index: u64::from_be_bytes(*index),
        term: u64::from_be_bytes(*term),
        members: protobuf::Message::parse_from_bytes(members).ok()?,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    /// The copy resembles a log after a crash, with preallocated space after the last entry.
    #[test]
    fn copy_of_open_log_has_all_entries() {
        let directory = tempfile::tempdir().unwrap();
        let (first, copy) = (directory.path().join("log"), directory.path().join("copy"));
        let wal = Wal::open(&first).unwrap();
        let start = Point {
            index: 0,
            term: 0,
            ..Point::default()
        };
        let (mut log, _) = wal.reset(1, 7, &start).unwrap();
        let entry = |index: u64| Entry {
            index,
            term: 1,
            data: vec![index as u8; 10_000].into(),
            ..Entry::default()
        };
        let indices = 1..=700;
        for index in indices.clone() {
            let write = Write {
                entries: vec![entry(index)],
                must_sync: index % 100 == 0,
                ..Write::default()
            };
            log.write(&write).unwrap();
        }
        std::fs::create_dir(&copy).unwrap();
        let mut bytes = 0;
        for file in std::fs::read_dir(&first).unwrap() {
            let file = file.unwrap();
            bytes += std::fs::copy(file.path(), copy.join(file.file_name())).unwrap();
        }
        assert!(bytes > 7 << 20, "{bytes} bytes: no space was preallocated");
        let (log, _) = Wal::open(&copy).unwrap().group(1).unwrap().unwrap();
        let entries = log.entries(1, 701, u64::MAX).unwrap();
        assert!(entries.into_iter().eq(indices.map(entry)));
    }

    /// Compaction rewrites no entries and keeps the hard state.
    #[test]
    fn compaction_removes_obsolete_files() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("log");
        let wal = Wal::open(&directory).unwrap();
        let (mut log, _) = wal.reset(1, 7, &Point::default()).unwrap();
        wal.force(1, 1).unwrap();
        let votes = HardState {
            term: 1,
            vote: 7,
            ..HardState::default()
        };
        // Eight entries fill a file.
        for index in 1..=40 {
            let entry = Entry {
                index,
                term: 1,
                data: vec![0; FILE_BYTES as usize / 8].into(),
                ..Entry::default()
            };
            let write = Write {
                entries: vec![entry],
                hard_state: (index == 1).then(|| votes.clone()),
                ..Write::default()
            };
            log.write(&write).unwrap();
        }
        for index in [10, 20, 30] {
            log.compact_to(index).unwrap();
        }
        assert_eq!(wal.engine.file_span(LogQueue::Append).0, 4);
        assert_eq!(wal.engine.file_span(LogQueue::Rewrite), (1, 1));
        drop((log, wal));
        // Simulate a file that was kept for reuse.
        let left = directory.join("0000000000000001.raftlog");
        fs::write(&left, "").unwrap();
        let (log, found) = Wal::open(&directory).unwrap().group(1).unwrap().unwrap();
        assert_eq!((log.owner, log.forced, found), (7, 1, votes));
        assert!(!left.exists());
        assert_eq!((log.cut(), log.last_index()), ((30, 1), 40));
    }

    /// The copy resembles the log after a crash, when the engine reads the obsolete files again.
    #[test]
    fn freed_files_can_be_recovered_and_reused() {
        let root = tempfile::tempdir().unwrap();
        let (directory, copy) = (root.path().join("log"), root.path().join("copy/log"));
        let wal = Wal::open(&directory).unwrap();
        let (mut log, _) = wal.reset(1, 7, &Point::default()).unwrap();
        let entry = |index| Entry {
            index,
            term: 1,
            data: vec![index as u8; FILE_BYTES as usize / 8].into(),
            ..Entry::default()
        };
        let append = |log: &mut GroupLog, indices: std::ops::RangeInclusive<u64>| {
            for index in indices {
                let write = Write {
                    entries: vec![entry(index)],
                    must_sync: true,
                    ..Write::default()
                };
                log.write(&write).unwrap();
            }
        };
        append(&mut log, 1..=36);
        log.compact_to(34).unwrap();
        assert!(log.files().is_oversized(0) && !log.files().is_oversized(100 * FILE_BYTES));
        log.files().free_reusable_files();
        assert!(!log.files().is_oversized(0));
        fs::create_dir_all(&copy).unwrap();
        for file in fs::read_dir(&directory).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), copy.join(file.file_name())).unwrap();
        }
        append(&mut log, 37..=60);
        drop((log, wal));
        for (directory, last) in [(copy, 36), (directory, 60)] {
            let (log, _) = Wal::open(&directory).unwrap().group(1).unwrap().unwrap();
            assert_eq!((log.cut(), log.last_index()), ((34, 1), last));
            let entries = log.entries(35, last + 1, u64::MAX).unwrap();
            assert!(entries.into_iter().eq((35..=last).map(entry)));
        }
    }

    /// The engine would continue without the file's entries. A directory stands in for the
    /// unreadable file.
    #[test]
    fn unreadable_newest_file_fails_open() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("log");
        drop(Wal::open(&directory).unwrap());
        fs::create_dir(directory.join("0000000000000002.raftlog")).unwrap();
        let refused = Wal::open(&directory).err().unwrap().to_string();
        assert!(refused.contains("repair the disk"), "{refused}");
    }

    /// The engine reports a full disk differently when appending and when creating a file.
    #[test]
    fn full_disk_is_detected_in_both_error_forms() {
        let full = std::io::Error::from_raw_os_error(28);
        for error in [
            raft_engine::Error::Io(full),
            raft_engine::Error::TryAgain("error when append [Append:2]: nospace".to_owned()),
        ] {
            assert!(
                store_error("being written", &error)
                    .to_string()
                    .contains("is full")
            );
        }
        let other = raft_engine::Error::Corruption("x".to_owned());
        assert!(
            !store_error("being read", &other)
                .to_string()
                .contains("is full")
        );
    }
}
