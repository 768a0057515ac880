//! Per-instance counters and histograms for requests and batches.

use crate::stats::{Counter, Histogram};
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use std::time::Duration;

/// First bucket bound of the commit and poll latency histograms.
const FIRST_TIME_BOUND: Duration = Duration::from_micros(100);
/// Bucket count of those histograms.
const TIME_BOUNDS: usize = 17;
/// Bucket count of the batch size histogram. The first bound is 1.
const BATCH_BOUNDS: usize = 11;
/// Bucket count of the histogram of a batch's round trips. The first bound is 1.
const ROUND_TRIP_BOUNDS: usize = 5;
/// First bucket bound and bucket count of the compaction histogram, as in etcd.
const FIRST_COMPACTION_BOUND_MS: u64 = 100;
const COMPACTION_BOUNDS: usize = 14;

/// Operation counts for a group of requests, counted the way etcd counts them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tally {
    /// Range reads, including those made for compares and for `prev_kv`.
    pub ranges: u64,
    /// Keys written.
    pub puts: u64,
    /// Deletes of a key or a range.
    pub deletes: u64,
    /// Transactions with more than one range, put or delete.
    pub txns: u64,
    /// Leases granted.
    pub granted: u64,
    /// Leases renewed.
    pub renewed: u64,
    /// Leases revoked, whether by a client or by expiry.
    pub revoked: u64,
    /// Leases that expired.
    pub expired: u64,
    /// Bytes of existing values rewritten by puts with `ignore_value`.
    pub kept_bytes: u64,
    /// The time to which the lease clock goes back after the commit, if any.
    pub(crate) set_back_ms: Option<i64>,
    /// Ranges, puts and deletes in the current transaction.
    txn_ops: u64,
}

impl Tally {
    /// Counts range reads.
    pub fn add_ranges(&mut self, count: u64) {
        self.ranges += count;
        self.txn_ops += count;
    }

    /// Counts a put.
    pub fn add_put(&mut self) {
        self.puts += 1;
        self.txn_ops += 1;
    }

    /// Counts deletes.
    pub fn add_deletes(&mut self, count: u64) {
        self.deletes += count;
        self.txn_ops += count;
    }

    /// Ends the current transaction.
    pub fn end_transaction(&mut self) {
        self.txns += u64::from(self.txn_ops > 1);
        self.txn_ops = 0;
    }
}

/// Statistics of an instance since this server opened it.
#[derive(Debug)]
pub struct Stats {
    /// See [`Tally::ranges`].
    pub ranges: Counter,
    /// See [`Tally::puts`].
    pub puts: Counter,
    /// See [`Tally::deletes`].
    pub deletes: Counter,
    /// See [`Tally::txns`].
    pub txns: Counter,
    /// See [`Tally::granted`].
    pub granted: Counter,
    /// See [`Tally::renewed`].
    pub renewed: Counter,
    /// See [`Tally::revoked`].
    pub revoked: Counter,
    /// See [`Tally::expired`].
    pub expired: Counter,
    /// Events sent to watch streams, counted once per watcher.
    pub events: Counter,
    /// Leader changes seen.
    pub leader_changes: Counter,
    /// Requests that timed out or lost their leader, so that their outcome is unknown.
    pub failed: Counter,
    /// Requests that the sequencer is processing.
    in_progress: AtomicUsize,
    /// Requests per committed batch.
    pub batch_requests: Histogram,
    /// Round trips to the store that a batch has waited for, including its commit.
    pub(crate) batch_round_trips: Histogram,
    /// Commit latency.
    pub commit_times: Histogram,
    /// Batches that conflicted with another server's write.
    pub conflicts: Counter,
    /// Batches whose commit outcome was initially unknown.
    pub unknown: Counter,
    /// Requests that this server forwarded and the leader responded to.
    pub forwarded: Counter,
    /// Forwarded requests that the leader refused, so this server executed them.
    pub forwards_refused: Counter,
    /// Forwarded requests that failed with an unknown outcome.
    pub forwards_lost: Counter,
    /// Forwarded requests accepted from other servers.
    pub taken: Counter,
    /// Latency of polls for other servers' writes.
    pub look_times: Histogram,
    /// Polls that failed.
    pub looks_failed: Counter,
    /// Client requests that reached admission control.
    pub asked: Counter,
    /// Bytes of admitted writes.
    pub write_bytes: Counter,
    /// Requests rejected by a rate limit.
    pub refused_rate: Counter,
    /// Writes rejected for lack of space.
    pub refused_space: Counter,
    /// How long each compaction took to delete its history, in milliseconds.
    pub(crate) compaction_times_ms: Histogram,
    /// When the last of them finished, in Unix milliseconds, or 0.
    pub(crate) compacted_at_ms: AtomicI64,
}

impl Default for Stats {
    fn default() -> Self {
        let times = || Histogram::of_times(FIRST_TIME_BOUND, TIME_BOUNDS);
        Self {
            ranges: Counter::default(),
            puts: Counter::default(),
            deletes: Counter::default(),
            txns: Counter::default(),
            granted: Counter::default(),
            renewed: Counter::default(),
            revoked: Counter::default(),
            expired: Counter::default(),
            events: Counter::default(),
            leader_changes: Counter::default(),
            failed: Counter::default(),
            in_progress: AtomicUsize::new(0),
            batch_requests: Histogram::new(1, BATCH_BOUNDS),
            batch_round_trips: Histogram::new(1, ROUND_TRIP_BOUNDS),
            commit_times: times(),
            conflicts: Counter::default(),
            unknown: Counter::default(),
            forwarded: Counter::default(),
            forwards_refused: Counter::default(),
            forwards_lost: Counter::default(),
            taken: Counter::default(),
            look_times: times(),
            looks_failed: Counter::default(),
            asked: Counter::default(),
            write_bytes: Counter::default(),
            refused_rate: Counter::default(),
            refused_space: Counter::default(),
            compaction_times_ms: Histogram::new(FIRST_COMPACTION_BOUND_MS, COMPACTION_BOUNDS),
            compacted_at_ms: AtomicI64::new(0),
        }
    }
}

impl Stats {
    /// Adds the counts of completed requests.
    pub fn count(&self, tally: &Tally) {
        for (counter, count) in [
            (&self.ranges, tally.ranges),
            (&self.puts, tally.puts),
            (&self.deletes, tally.deletes),
            (&self.txns, tally.txns),
            (&self.granted, tally.granted),
            (&self.renewed, tally.renewed),
            (&self.revoked, tally.revoked),
            (&self.expired, tally.expired),
        ] {
            if count > 0 {
                counter.add(count);
            }
        }
    }

    /// Records a compaction that has finished at the Unix time `now_ms`.
    pub(crate) fn count_compaction(&self, duration: Duration, now_ms: i64) {
        self.compaction_times_ms.note(duration.as_millis() as u64);
        self.compacted_at_ms.store(now_ms, Ordering::Relaxed);
    }

    /// Sets the number of requests that the sequencer is processing.
    pub fn set_at_work(&self, requests: usize) {
        self.in_progress.store(requests, Ordering::Relaxed);
    }

    /// Returns the number of requests that the sequencer is processing.
    pub fn at_work(&self) -> usize {
        self.in_progress.load(Ordering::Relaxed)
    }
}
