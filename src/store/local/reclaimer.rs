//! Measures the live data after deletions, and returns the space of dead data to the file system
//! (ADR 1).
//!
//! Deleting a key only writes a tombstone, so the files grow, and their size says little about the
//! data in use. A background thread therefore repeats three steps:
//!
//! 1. It *measures* the live data by scanning the tables. It does so if a caller has *announced* a
//!    deletion, or if many tombstones have been written without an announcement.
//! 2. It deletes the files that were kept only for views that have ended.
//! 3. After a measurement, it *shrinks* the trees that have too much dead data, by compacting them.
//!
//! Between measurements, the [`Ledger`] counts everything that is written as live.

use super::Shared;
use super::engine::Engine;
use super::tree::{Measurement, entry_bytes};
use crate::runtime::{heap, timers};
use crate::store::apply::ChangeSet;
use parking_lot::Mutex;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Instant;

/// After a measurement, the next one waits this many times as long as it took, up to
/// [`timers::MEASUREMENT_PAUSE_MAX`]. A measurement that a request needs does not wait.
const MEASUREMENT_PAUSE_FACTOR: u32 = 20;
/// Unannounced deletions cause a measurement once there are this many, and once they are
/// 1/[`TOMBSTONE_DIVISOR`] of the entries.
const TOMBSTONES_MIN: u64 = 256;
const TOMBSTONE_DIVISOR: u64 = 16;

/// How soon a caller needs a new measurement of the size in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Urgency {
    /// The measurement is skipped if the last one was only just taken.
    Routine,
    /// A request is waiting for the result, so the pause between measurements does not apply.
    Urgent,
}

/// The last measurement of an engine, and what has been written since.
#[derive(Default)]
pub(super) struct Ledger {
    /// The bytes of all values written since the engine was opened, with their keys.
    written_bytes: AtomicU64,
    /// The deletions since the last measurement began.
    tombstones: AtomicU64,
    last: Mutex<Option<Measured>>,
}

/// The result of one measurement of an engine.
#[derive(Clone)]
struct Measured {
    /// One measurement for each tree, or a single one for all files if measuring has failed.
    trees: Vec<Measurement>,
    /// The value of [`Ledger::written_bytes`] when the measurement began.
    written_before: u64,
}

impl Ledger {
    /// Counts a write.
    pub(super) fn note(&self, changes: &ChangeSet) {
        let mut bytes = 0;
        let mut tombstones = 0;
        for (key, value) in changes {
            match value {
                Some(value) => bytes += entry_bytes(key, value),
                None => tombstones += 1,
            }
        }

        self.written_bytes.fetch_add(bytes, Relaxed);
        self.tombstones.fetch_add(tombstones, Relaxed);
    }

    /// Discards the last measurement, after writes that were not counted.
    pub(super) fn forget(&self) {
        *self.last.lock() = None;
    }

    /// Returns an upper bound of the live bytes, or `None` before the first measurement.
    ///
    /// If 100 MB were live at the last one and 5 MB have been written since, the result is 105 MB,
    /// even if those writes have replaced other values.
    pub(super) fn live_bytes(&self) -> Option<u64> {
        let last = self.last.lock();
        let measured = last.as_ref()?;
        let live: u64 = measured.trees.iter().map(Measurement::live_bytes).sum();
        Some(live + self.written_bytes.load(Relaxed) - measured.written_before)
    }
}

/// The state that the reclaimer shares with the store's callers.
#[derive(Default)]
pub(super) struct Reclaimer {
    /// Wakes the thread, which ends when this is dropped.
    wake: OnceLock<SyncSender<()>>,
    /// Whether a deletion was announced since the last measurement began.
    is_announced: AtomicBool,
    /// When the next measurement may begin if no request is waiting for it. It is locked during a
    /// measurement.
    next_measurement: Mutex<Option<Instant>>,
    /// Held by the async caller that waits for a measurement. That wait blocks a thread, so further
    /// callers queue here instead of blocking one each.
    pub(super) caller: Arc<tokio::sync::Mutex<()>>,
    /// Whether there was a measurement since the last successful round of compactions.
    is_shrink_due: AtomicBool,
    /// Whether the owner of the Raft log should check its size.
    is_log_check_due: AtomicBool,
}

impl Reclaimer {
    /// Starts the thread.
    pub(super) fn start(shared: &Arc<Shared>) -> io::Result<()> {
        let (wake, wakeups) = mpsc::sync_channel(1);
        let weak = Arc::downgrade(shared);
        let thread = std::thread::Builder::new().name("kvtool-reclaim".into());
        thread.spawn(move || run(&weak, &wakeups))?;
        let _ = shared.reclaimer.wake.set(wake);
        Ok(())
    }

    /// Announces that data has been deleted.
    pub(super) fn announce(&self) {
        self.is_announced.store(true, Relaxed);
        if let Some(wake) = self.wake.get() {
            // If the channel is full, the thread wakes anyway.
            let _ = wake.try_send(());
        }
    }

    /// Returns whether the size of the Raft log should be checked, which is true once for each
    /// round of compactions.
    pub(super) fn take_log_check(&self) -> bool {
        self.is_log_check_due.swap(false, Relaxed)
    }

    /// Waits for a running measurement to end.
    pub(super) fn wait_for_measurement(&self) {
        drop(self.next_measurement.lock());
    }

    /// Returns whether the size in use may still include data whose deletion was announced.
    pub(super) fn is_outdated(&self, engine: &Engine) -> bool {
        self.is_announced.load(Relaxed)
            || self.next_measurement.is_locked()
            || engine.ledger.last.lock().is_none()
    }
}

impl Shared {
    /// Takes a measurement if the last one is outdated. A routine request does nothing
    /// shortly after a measurement.
    pub(super) fn measure(&self, urgency: Urgency) {
        let reclaimer = &self.reclaimer;
        let mut next_measurement = reclaimer.next_measurement.lock();
        let Ok(engine) = self.engine() else { return };
        let Ledger {
            written_bytes,
            tombstones,
            last,
        } = &engine.ledger;

        let started = Instant::now();
        if urgency == Urgency::Routine && next_measurement.is_some_and(|at| started < at) {
            return;
        }

        let tombstone_threshold = TOMBSTONES_MIN.max(engine.tree.entry_count() / TOMBSTONE_DIVISOR);
        let was_announced = reclaimer.is_announced.swap(false, Relaxed);
        let is_outdated = was_announced
            || last.lock().is_none()
            || tombstones.load(Relaxed) >= tombstone_threshold;
        if !is_outdated {
            return;
        }

        tombstones.store(0, Relaxed);
        let written_before = written_bytes.load(Relaxed);
        match engine.tree.measure() {
            Ok(Some(trees)) => {
                *last.lock() = Some(Measured {
                    trees,
                    written_before,
                });
                reclaimer.is_shrink_due.store(true, Relaxed);
            }
            // The tree is shutting down.
            Ok(None) => {}
            Err(error) => {
                engine.tree.trees().suspicion.note(&error);
                tracing::warn!(%error, "cannot measure the live data; the size in use may include deleted data");
                // Without a result, the size could stay outdated, and every write that needs it
                // would repeat the failing measurement. So all files count as live.
                let all = Measurement::of_live(engine.tree.bytes());
                *last.lock() = Some(Measured {
                    trees: vec![all],
                    written_before,
                });
            }
        }

        let pause_max = timers::MEASUREMENT_PAUSE_MAX.get();
        let pause = pause_max.min(started.elapsed() * MEASUREMENT_PAUSE_FACTOR);
        *next_measurement = Some(Instant::now() + pause);
    }

    /// Removes the dead data that the last measurement has found. Returns whether there was enough
    /// of it to try, even if the attempt then failed.
    fn shrink(&self) -> bool {
        let _reclaiming = self.reclaiming.lock();
        let Ok(engine) = self.engine() else {
            return false;
        };

        let last = engine.ledger.last.lock().clone();
        let Some(measured) = last else {
            return false;
        };
        // A compaction would fail at a corrupt file.
        if self.corruption().is_some() {
            return false;
        }

        let shrunk = engine.tree.shrink(&measured.trees, &|| engine.flush());
        shrunk.unwrap_or_else(|error| {
            if !engine.tree.is_shutting_down() {
                let error = match error {
                    fjall::Error::Io(error) => error.to_string(),
                    error => engine.store_error("reclaiming space", &error).to_string(),
                };
                tracing::warn!(
                    error,
                    "cannot free the disk space of deleted data; retrying"
                );
                self.reclaimer.is_shrink_due.store(true, Relaxed);
            }
            true
        })
    }

    /// Deletes the files that were kept only for views that have ended.
    fn release_old_versions(&self) {
        let _reclaiming = self.reclaiming.lock();
        if let Ok(engine) = self.engine() {
            engine.tree.release_old_versions();
        }
    }
}

/// Runs until the store is dropped. The thread holds the engine only under a lock that
/// [`Shared::shut_down`] waits for.
fn run(shared: &Weak<Shared>, wakeups: &mpsc::Receiver<()>) {
    let mut shrunk_at = None::<Instant>;
    while wakeups.recv_timeout(timers::RECLAIM_INTERVAL.get())
        != Err(RecvTimeoutError::Disconnected)
        && let Some(shared) = shared.upgrade()
    {
        let is_nearly_full = shared.is_nearly_full();
        shared.measure(Urgency::Routine);
        shared.release_old_versions();

        // Shrinking rewrites live data too, so after a round that had work, the next one waits,
        // unless the disk is running out of space.
        let may_shrink = is_nearly_full
            || shrunk_at.is_none_or(|at| at.elapsed() >= timers::SHRINK_INTERVAL.get());
        if may_shrink && shared.reclaimer.is_shrink_due.swap(false, Relaxed) {
            let started = Instant::now();
            // The Raft log is shortened first, because that needs no free disk space.
            shared.reclaimer.is_log_check_due.store(true, Relaxed);
            let had_work = shared.shrink();
            shrunk_at = had_work.then_some(started);
        }
        heap::release_if_requested();
    }
}
