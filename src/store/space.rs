//! Keeps this server from filling FoundationDB.
//!
//! Each log and storage process of FoundationDB keeps a *reserve* of 100 MB or 5% of its capacity.
//! Once any of them has nothing else left, FoundationDB starts no ordinary transaction, not even one
//! that would read or delete. So there are two rules:
//!
//! 1. The store is *full*, and rejects writes that add data, while less than a *margin* is free in
//!    addition to the reserve. Deletions, compaction and other applications can use that margin.
//! 2. If the margin is used up all the same, the remaining requests bypass FoundationDB's
//!    throttling, so that an operator can still free space. That ends at half of the reserve.
//!
//! Both rest on the figures in FoundationDB's status, which include the writes of all its clients.
//! Between two reports, the server adds what it has written itself.

use super::Op;
use crate::runtime::timers;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

/// The limits of the margin, which is a tenth of the smallest process's capacity. The upper one is
/// half of the space at which the alert `KvtoolFoundationDbFull` fires, so that the alert comes first.
const MARGIN_BYTES_MIN: u64 = 8 << 20;
const MARGIN_BYTES_MAX: u64 = 128 << 20;
/// What a storage engine needs for a record in addition to its key and value.
const RECORD_OVERHEAD_BYTES: usize = 128;
/// How long a write takes to appear in the figures.
const REPORT_DELAY: Duration = Duration::from_secs(1);
/// The interval between two reports while there is plenty of space.
const RELAXED_INTERVAL: Duration = Duration::from_secs(30);
/// The age at which figures no longer say what a write adds to.
const FIGURES_AGE_MAX: Duration = Duration::from_secs(120);

/// What FoundationDB reports about its space. Each figure is that of the worst process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Figures {
    /// The free space outside the reserve.
    pub(crate) free_bytes: u64,
    /// The data that is committed, but takes none of that space yet.
    pub(crate) queued_bytes: u64,
    /// The size of the disk, or of the memory for the memory engine.
    pub(crate) capacity_bytes: Option<u64>,
    /// The space that can be used before only half of the reserve is left.
    pub(crate) last_resort_bytes: Option<u64>,
}

impl Figures {
    fn margin_bytes(&self) -> u64 {
        let tenth = self.capacity_bytes.unwrap_or(0) / 10;
        tenth.clamp(MARGIN_BYTES_MIN, MARGIN_BYTES_MAX)
    }

    /// Returns how much can be written to the process before the store is full.
    pub(super) fn room_bytes(&self) -> u64 {
        let taken_bytes = self.queued_bytes + self.margin_bytes();
        self.free_bytes.saturating_sub(taken_bytes)
    }
}

/// How short of space the store is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Level {
    #[default]
    Enough,
    /// Writes that add data are rejected.
    Full,
    /// The store is full, and the other requests bypass throttling.
    UsingReserve,
}

/// Returns the new level. `unreported_bytes` is what this server has written since the figures.
fn decide(figures: &Figures, unreported_bytes: u64, level: Level) -> Level {
    let margin = figures.margin_bytes();
    let pending = figures.queued_bytes.saturating_add(unreported_bytes);

    // FoundationDB lowers its rate with the free space, so it nearly stops before that is zero.
    let is_blocked = figures.free_bytes <= margin / 8;
    if is_blocked && figures.last_resort_bytes.is_some_and(|left| left > pending) {
        return Level::UsingReserve;
    }

    // A full store needs more than the margin, or it would be full again after the next write.
    let needed = match level {
        Level::Enough => margin,
        Level::Full | Level::UsingReserve => margin + margin / 2,
    };
    if figures.free_bytes.saturating_sub(pending) < needed {
        Level::Full
    } else {
        Level::Enough
    }
}

/// The total that this server had written at some moment.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Written(u64);

/// The last figures, and the writes since then.
#[derive(Default)]
struct Ledger {
    figures: Option<Figures>,
    /// How much more data all processes together took at the time of the figures.
    room_bytes: Option<u64>,
    reported_at: Option<Instant>,
    written: Written,
    /// The part of `written` that the figures include.
    reported: Written,
    level: Level,
}

impl Ledger {
    fn unreported_bytes(&self) -> u64 {
        self.written.0 - self.reported.0
    }

    /// Returns whether this server has used an eighth of the space above the margin. Several servers
    /// can then write at full speed, and each still learns of the others' writes in time.
    fn needs_report(&self) -> bool {
        self.figures
            .is_some_and(|figures| self.unreported_bytes() > figures.room_bytes() / 8)
    }

    /// Returns the longest pause before the next report. Each report costs FoundationDB a request to
    /// every process.
    fn interval(&self) -> Duration {
        match self.figures {
            Some(figures) if figures.free_bytes > 8 * MARGIN_BYTES_MAX => RELAXED_INTERVAL,
            _ => timers::FDB_STATUS_INTERVAL.get(),
        }
    }
}

/// What this server knows about the space in its store. Without figures, there is enough.
#[derive(Default)]
pub(crate) struct Space {
    ledger: Mutex<Ledger>,
    /// Copies of the level, which every request reads.
    is_full: AtomicBool,
    uses_reserve: AtomicBool,
    report_wanted: Notify,
}

impl Space {
    /// Returns whether writes that add data must be rejected.
    pub(crate) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// Returns how much more data the store takes, if it has reported that.
    pub(super) fn room_bytes(&self) -> Option<u64> {
        if self.is_full() {
            return Some(0);
        }
        let ledger = self.ledger.lock();
        Some(ledger.room_bytes?.saturating_sub(ledger.unreported_bytes()))
    }

    /// Records the room that follows from the next figures.
    pub(super) fn report_room(&self, bytes: u64) {
        self.ledger.lock().room_bytes = Some(bytes);
    }

    /// Returns whether transactions must bypass throttling.
    pub(super) fn uses_reserve(&self) -> bool {
        self.uses_reserve.load(Ordering::Relaxed)
    }

    /// Counts the operations of a batch that is about to be committed.
    pub(super) fn note_write(&self, ops: &[Op]) {
        let sets = ops.iter().filter(|op| matches!(op, Op::Set(..)));
        let bytes: usize = sets.map(|op| op.size_bytes() + RECORD_OVERHEAD_BYTES).sum();

        let mut ledger = self.ledger.lock();
        ledger.written.0 += bytes as u64;
        self.update_level(&mut ledger);
        // More reports cannot help a store that is known to be full.
        if ledger.level == Level::Enough && ledger.needs_report() {
            self.report_wanted.notify_waiters();
        }
    }

    /// Waits until the figures should be read again, and returns the writes that they will include.
    pub(super) async fn report_due(&self) -> Written {
        let interval = self.ledger.lock().interval();
        let _ = timeout(interval, self.report_wanted.notified()).await;

        let written = self.ledger.lock().written;
        sleep(REPORT_DELAY).await;
        written
    }

    /// Records new figures, which include the writes up to `included`, or that none could be read.
    pub(super) fn report(&self, figures: Option<Figures>, included: Written) {
        let mut ledger = self.ledger.lock();
        let is_outdated = ledger
            .reported_at
            .is_some_and(|reported_at| reported_at.elapsed() > FIGURES_AGE_MAX);

        if let Some(mut figures) = figures {
            let known_capacity = ledger.figures.and_then(|known| known.capacity_bytes);
            figures.capacity_bytes = figures.capacity_bytes.or(known_capacity);
            ledger.figures = Some(figures);
            ledger.reported_at = Some(Instant::now());
            ledger.reported = included;
        } else if is_outdated {
            // The count of writes ignores what compaction frees. If it went on growing, a healthy
            // cluster whose status cannot be read would sooner or later seem full.
            ledger.reported = included;
            if let Some(figures) = &mut ledger.figures {
                figures.last_resort_bytes = None;
            }
        }
        self.update_level(&mut ledger);
    }

    fn update_level(&self, ledger: &mut Ledger) {
        let Some(figures) = ledger.figures else {
            return;
        };
        let level = decide(&figures, ledger.unreported_bytes(), ledger.level);
        if level == ledger.level {
            return;
        }

        ledger.level = level;
        self.is_full
            .store(level != Level::Enough, Ordering::Relaxed);
        self.uses_reserve
            .store(level == Level::UsingReserve, Ordering::Relaxed);

        let free_bytes = figures.free_bytes;
        match level {
            Level::Enough => tracing::info!(free_bytes, "FoundationDB has space again"),
            Level::Full => tracing::warn!(
                free_bytes,
                "FoundationDB is nearly full, so writes that add data are rejected: run `kvtool \
                 compact`, delete keys, or give FoundationDB more space"
            ),
            Level::UsingReserve => tracing::warn!(
                "FoundationDB is full, so this server bypasses its throttling for reads and \
                 deletions: run `kvtool compact`, or give FoundationDB more space"
            ),
        }
    }
}

#[cfg(test)]
mod tests;
