//! Decides how much of the log is kept. The log can be cut only at an entry whose memtable has
//! been flushed, so its length is measured in memtables.

use super::Driver;
use crate::store::StoreError;
use crate::store::local::Engine;
use crate::store::raft::wal::GroupLog;
use crate::store::raft::{Log, Point};
use std::collections::VecDeque;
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

/// The index of an entry, and its term unless that has to be read from the log.
type Position = (u64, Option<u64>);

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
}

impl Flushes {
    /// Starts from the log's file boundaries up to `applied`. Without them, a member that always
    /// restarts before filling enough memtables would never compact its log.
    pub(super) fn at_startup(log: &GroupLog, applied: u64) -> Self {
        Self {
            sealed: VecDeque::new(),
            durable: log.file_ends(applied).map(|index| (index, None)).collect(),
        }
    }

    /// Records that a memtable was sealed after the entry at `point`.
    pub(super) fn record_sealed(&mut self, memtable: u64, point: &Point) {
        self.sealed
            .push_back((memtable, (point.index, Some(point.term))));
    }

    /// Records that the memtables up to the number `flushed` are durable.
    fn record_flushed(&mut self, flushed: u64) {
        while let Some(&(_, last)) = self.sealed.front().filter(|(number, _)| *number <= flushed) {
            self.sealed.pop_front();
            self.durable.push_back(last);
        }
    }

    /// Forgets the sealed memtables of a state that has been replaced.
    pub(super) fn forget_sealed(&mut self) {
        self.sealed.clear();
    }

    /// Records that the log starts after an installed snapshot at `point`.
    pub(super) fn restart_at(&mut self, point: &Point) {
        self.durable = [(point.index, Some(point.term))].into();
    }

    /// Drops the oldest flushes until no more are left than `kept` allows, which is called with the
    /// index of the oldest one. Returns the last one dropped, up to which the log can be compacted.
    fn trim(&mut self, kept: impl Fn(u64) -> usize) -> Option<Position> {
        let mut cut = None;
        while let Some(&(index, _)) = self.durable.front() {
            if self.durable.len() <= kept(index) {
                break;
            }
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
        let next = match &mut self.shortening {
            None => self.shared.take_log_check().then_some(LOG_MEMTABLES),
            Some(step) => match (step.is_oversized.try_recv(), step.memtables) {
                (Err(_), _) => return Ok(()),
                (Ok(false), _) => None,
                (Ok(true), memtables) => {
                    let engine = self.shared.engine().map_err(StoreError::Fatal)?;
                    self.compact_log(&engine, memtables)?;
                    self.writer.run(|files| {
                        files.free_reusable_files();
                        Ok(())
                    });
                    memtables.checked_sub(1)
                }
            },
        };
        self.shortening = next.map(|memtables| {
            let (shared, (reply, is_oversized)) = (self.shared.clone(), oneshot::channel());
            self.writer.run(move |files| {
                let live_bytes = shared.engine().map(|it| it.live_bytes());
                let _ = reply.send(live_bytes.is_ok_and(|it| files.is_oversized(it)));
                Ok(())
            });
            Shortening {
                memtables,
                is_oversized,
            }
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
        // A repair applies this member's log to a snapshot whose position is not known yet.
        let spare = match self.node.wants_state() {
            true => 0,
            false => self.node.spare_index(),
        };
        let free = self.disk_checks.free_memtables;
        let kept = |index: u64| match index > spare {
            true if self.node.keeps_log(index) && free >= LOG_MEMTABLES_MAX => usize::MAX,
            true if free >= SPARE_MEMTABLES_MIN => LOG_MEMTABLES_MAX,
            true => LOG_MEMTABLES,
            false => memtables,
        };
        let log = self.node.log();
        let Some((index, term)) = self.flushes.trim(kept).filter(|it| it.0 > log.cut().0) else {
            return Ok(());
        };
        let term = term.map_or_else(|| log.term(index), Ok);
        let term = term.map_err(|error| StoreError::Fatal(error.to_string().into()))?;
        self.save_position();
        self.node.log_mut().set_cut((index, term));
        self.writer
            .run(move |files| files.compact_to((index, term)));
        Ok(())
    }
}
