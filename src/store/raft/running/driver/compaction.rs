//! Decides how much of the log is kept, and *cuts* it, which removes the entries up to an index.
//!
//! Applied entries go into a memtable, which is *sealed* when it is full and then *flushed* to
//! disk. Until that flush, a crash loses the memtable, and only the log can restore it. The log can
//! therefore be cut only at the last entry of a flushed memtable, and its length is measured in
//! memtables.

use super::Driver;
use crate::store::StoreError;
use crate::store::local::Engine;
use crate::store::raft::running::wal::GroupLog;
use crate::store::raft::{Log, Point};
use std::collections::VecDeque;
use std::sync::atomic::Ordering;
use tokio::sync::oneshot;

/// How much log is kept before the last durable entry, measured in memtables. A member that lags
/// further behind receives a snapshot. Smaller in tests.
pub(super) const LOG_MEMTABLES: usize = if cfg!(test) { 1 } else { 3 };
/// The most log kept for a lagging member, measured in memtables, so that a follower slower than
/// the write rate cannot fill the disk. For a member that is receiving a snapshot, the log is kept
/// while the disk has space for this many more memtables and `Node::keeps_log` allows it.
pub(super) const LOG_MEMTABLES_MAX: usize = if cfg!(test) { 8 } else { 64 };
/// The log is kept for other members only while the disk has space for this many more memtables (1
/// GiB). Table compactions need space too, and a full disk stops the member.
pub(super) const SPARE_MEMTABLES_MIN: usize = 16;

/// An entry at which the log may be cut.
#[derive(Clone, Copy)]
struct Position {
    index: u64,
    /// `None` if the term has to be read from the log.
    term: Option<u64>,
}

impl Position {
    fn of(point: &Point) -> Self {
        Self {
            index: point.index,
            term: Some(point.term),
        }
    }
}

/// A pending step of [`Driver::shorten_log`].
pub(super) struct Shortening {
    /// How many memtables' entries this step keeps.
    memtables: usize,
    /// Receives the result of the size check, which runs on the log's thread.
    is_oversized: oneshot::Receiver<bool>,
}

/// The log positions of the recent memtables.
pub(super) struct Flushes {
    /// The number of each sealed memtable and the position of its last entry.
    sealed: VecDeque<(u64, Position)>,
    /// The durable applied index after each recent memtable flush. At startup, log file boundaries
    /// stand in for the flushes of earlier runs.
    durable: VecDeque<Position>,
    /// The applied index that the state is known to have on disk.
    durable_index: u64,
}

impl Flushes {
    /// Starts from the log's file boundaries up to `applied`. Without them, a member that always
    /// restarts before filling enough memtables would never compact its log.
    pub(super) fn at_startup(log: &GroupLog, applied: u64) -> Self {
        let position = |index| Position { index, term: None };
        Self {
            sealed: VecDeque::new(),
            durable: log.file_ends(applied).map(position).collect(),
            durable_index: applied,
        }
    }

    pub(super) fn durable_index(&self) -> u64 {
        self.durable_index
    }

    /// Records that a memtable was sealed after the entry at `point`.
    pub(super) fn record_sealed(&mut self, memtable: u64, point: &Point) {
        self.sealed.push_back((memtable, Position::of(point)));
    }

    /// Records that the memtables up to the number `flushed` are durable.
    fn record_flushed(&mut self, flushed: u64) {
        while let Some(&(number, last)) = self.sealed.front()
            && number <= flushed
        {
            self.sealed.pop_front();
            self.durable.push_back(last);
            self.durable_index = last.index;
        }
    }

    /// Forgets the sealed memtables of a state that has been replaced.
    pub(super) fn forget_sealed(&mut self) {
        self.sealed.clear();
    }

    /// Records that the log starts after an installed snapshot at `point`.
    pub(super) fn restart_at(&mut self, point: &Point) {
        self.durable = [Position::of(point)].into();
        self.durable_index = point.index;
    }

    /// Drops the oldest flushes until no more than `flushes_to_keep` are left. That function gets
    /// the index of the oldest remaining flush. Returns the last flush that was dropped, up to
    /// which the log can be compacted.
    ///
    /// For example, with flushes at the indexes 100, 200, 300 and 400, and two to keep, the result
    /// is 200. The log then still has the entries of the last two flushed memtables.
    fn trim(&mut self, flushes_to_keep: impl Fn(u64) -> usize) -> Option<Position> {
        let mut cut = None;
        while let Some(oldest) = self.durable.front()
            && self.durable.len() > flushes_to_keep(oldest.index)
        {
            cut = self.durable.pop_front();
        }
        cut
    }
}

impl Driver {
    /// Frees the log's space after a deletion has left the log large compared with the state. A
    /// snapshot of such a state costs a lagging member little more than the entries would.
    ///
    /// This works in steps, at most one for each call. While the log is too large, each step
    /// compacts it and keeps one memtable fewer than the step before, down to none.
    pub(super) fn shorten_log(&mut self) -> Result<(), StoreError> {
        let Some(step) = &mut self.shortening else {
            if self.shared.take_log_check() {
                self.start_size_check(LOG_MEMTABLES);
            }
            return Ok(());
        };

        let Ok(is_oversized) = step.is_oversized.try_recv() else {
            // The log's thread has not sent the result yet.
            return Ok(());
        };
        if !is_oversized {
            self.shortening = None;
            return Ok(());
        }

        let memtables = step.memtables;
        self.compact_and_free_log(memtables)?;
        if memtables == 0 {
            self.shortening = None;
        } else {
            self.start_size_check(memtables - 1);
        }
        Ok(())
    }

    /// Begins a step that keeps this many `memtables`, by asking the log's thread whether the log
    /// is too large.
    fn start_size_check(&mut self, memtables: usize) {
        let shared = self.shared.clone();
        let (reply, is_oversized) = oneshot::channel();
        self.writer.run(move |files| {
            let live_bytes = shared.engine().map(|engine| engine.live_bytes());
            let _ = reply.send(live_bytes.is_ok_and(|bytes| files.is_oversized(bytes)));
            Ok(())
        });

        self.shortening = Some(Shortening {
            memtables,
            is_oversized,
        });
    }

    /// Compacts the log, and frees the space of the obsolete files that are kept for reuse.
    fn compact_and_free_log(&mut self, memtables: usize) -> Result<(), StoreError> {
        let engine = self.shared.engine()?;
        self.compact_log(&engine, memtables)?;
        self.writer.run(|files| {
            files.free_reusable_files();
            Ok(())
        });
        Ok(())
    }

    /// Compacts the log. It keeps the entries of this many flushed `memtables`, and more if another
    /// member needs them.
    pub(super) fn compact_log(
        &mut self,
        engine: &Engine,
        memtables: usize,
    ) -> Result<(), StoreError> {
        self.flushes.record_flushed(engine.flushed());

        // A repair applies this member's log to a snapshot whose position is not known yet, so it
        // may need every entry. A conversion applies it to a copy of the state.
        let is_converting = self.shared.is_converting.load(Ordering::SeqCst);
        let needed_after = if self.node.wants_state() || is_converting {
            0
        } else {
            self.node.spare_index()
        };

        // Entries that a member still needs are kept for longer, as far as the disk has space.
        let free_memtables = self.disk_checks.free_memtables;
        let flushes_to_keep = |index: u64| {
            if index <= needed_after {
                memtables
            } else if self.node.keeps_log(index) && free_memtables >= LOG_MEMTABLES_MAX {
                // A member is catching up after a snapshot, and a cut would force another one.
                usize::MAX
            } else if free_memtables >= SPARE_MEMTABLES_MIN {
                LOG_MEMTABLES_MAX
            } else {
                // The disk is nearly full, so a lagging member will have to take a snapshot.
                LOG_MEMTABLES
            }
        };

        match self.flushes.trim(flushes_to_keep) {
            Some(position) => self.cut_log_at(position),
            None => Ok(()),
        }
    }

    /// Removes the entries up to a position, unless they are already gone.
    fn cut_log_at(&mut self, Position { index, term }: Position) -> Result<(), StoreError> {
        let log = self.node.log();
        let (last_cut, _) = log.cut();
        if index <= last_cut {
            return Ok(());
        }
        let term = match term {
            Some(term) => term,
            None => log
                .term(index)
                .map_err(|error| StoreError::Fatal(error.to_string().into()))?,
        };
        assert!(
            index <= self.flushes.durable_index,
            "durability rule 4: the log may be truncated only behind durable state"
        );

        // If the state turns out to be corrupt, the member restarts from the saved position, which
        // the log must still cover. The log's thread runs its tasks in order, so the new position
        // is saved before the entries are removed.
        self.save_position();
        self.node.log_mut().set_cut((index, term));
        self.writer
            .run(move |files| files.compact_to((index, term)));
        Ok(())
    }
}
