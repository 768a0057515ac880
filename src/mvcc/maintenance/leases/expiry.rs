//! The leader's scan that revokes expired leases, and records the lease clock.
//!
//! The *schedule* is subspace `d`, which has an entry for each lease, ordered by the time at which
//! the lease must be checked. The leader reads it page by page, and submits an expiry check for
//! each entry that is due. A scan normally starts shortly before the current time, because the
//! store can be slow to skip the entries that were deleted earlier.
//!
//! While nothing is due, the leader commits an empty batch now and then. That stores the time of
//! the lease clock, from which the servers continue after a crash.

use super::POLL_INTERVAL;
use super::primary::Duties;
use super::writer::Writer;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::Due;
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::lease_clock::LeaseClock;
use crate::mvcc::keyspace::renewals::{self, Primary};
use crate::mvcc::lease::{FULL_SCAN_INTERVAL, LOST_LEADER_GRACE, MAX_EXPIRING_LEASES};
use crate::mvcc::publish::Publisher;
use crate::mvcc::tenant::policy::Policy;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::store::{BatchId, Consistency, Direction, PageLimit, StoreError};
use std::time::Duration;
use tokio::time::Instant;

/// Page size for scanning the expiry schedule.
const PAGE: PageLimit = PageLimit {
    items: MAX_EXPIRING_LEASES,
    bytes: 1 << 20,
};
/// How far before the previous scan's position a scan starts, in milliseconds. An entry may be
/// committed late, or by a server whose clock is behind.
const LATE_MS: i64 = 10_000;
/// Pause before a failed expiry is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Minimum length of a store outage after which expiry is suspended. Keep-alives outlast shorter
/// ones, and an intermittently failing store must not keep the leases of dead clients alive.
const OUTAGE_MIN: Duration = Duration::from_secs(2);

/// A lease with ten years left, such as those of `compact --older-than`, keeps no instance open.
const ENDLESS_MS: i64 = 10 * 365 * 24 * 60 * 60 * 1000;
/// The shortest interval at which an otherwise idle leader records the lease clock.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);

/// The result of a scan that found nothing due. It holds until the next batch or deadline.
#[derive(Clone, Copy)]
struct IdleScan {
    /// The newest batch when the scan began.
    batch: BatchId,
    /// The next written deadline, if there is one.
    next_ms: Option<i64>,
}

/// The state of the periodic scan for expired leases.
pub(super) struct Expiry<'a> {
    job: &'a Job,
    publisher: &'a Publisher,
    clock: &'a LeaseClock,
    writer: Writer<'a>,
    policy: Policy,
    duties: Duties,
    /// When the instance was opened, or the leader last changed.
    began: Instant,
    /// The last scan, if it found nothing due.
    idle_scan: Option<IdleScan>,
    /// Where the next scan starts.
    from: Due,
    /// When a scan last started at the very first entry.
    last_full_scan: Instant,
    /// When the current store outage began, if there is one.
    outage: Option<Instant>,
}

impl<'a> Expiry<'a> {
    pub(super) fn new(writer: Writer<'a>, policy: Policy) -> Self {
        let Writer { job, publisher, .. } = writer;
        Self {
            job,
            publisher,
            clock: &publisher.lease_clock,
            writer,
            policy,
            duties: Duties::new(),
            began: Instant::now(),
            idle_scan: None,
            from: shortly_before(0),
            last_full_scan: Instant::now(),
            outage: None,
        }
    }

    /// Revokes expired leases while this server is the leader, until the store is dropped.
    pub(super) async fn run(mut self) {
        while self.wait_to_lead().await {
            if self.last_full_scan.elapsed() >= FULL_SCAN_INTERVAL {
                self.from = shortly_before(0);
                self.last_full_scan = Instant::now();
            }

            let until_next_write = self
                .duties
                .write_deadlines_and_bounds(&mut self.writer)
                .await;
            let pause = until_next_write.min(POLL_INTERVAL);
            let started_at = Instant::now();
            let pause = match self.scan_if_needed().await {
                Ok(until_due) => until_due.min(pause),
                Err(Error::Stopped) => return,
                Err(error) => {
                    let is_outage = matches!(error, Error::Store(StoreError::Unavailable(_)));
                    if !is_outage || self.policy.logs_outages {
                        tracing::warn!(%error, "could not scan for expired leases");
                    }
                    if is_outage {
                        // Protect keep-alives that get through before the next scan.
                        let since = *self.outage.get_or_insert(started_at);
                        self.suspend_after_outage(since);
                    }
                    pause_after(&error, RETRY_PAUSE)
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Runs the lease clock until this server leads. Returns `false` if the store was dropped.
    async fn wait_to_lead(&self) -> bool {
        if self.job.leads() {
            return true;
        }
        let mut job = self.job.clone();
        tokio::select! {
            biased;
            leads = job.wait_to_lead() => leads,
            never = self.writer.run_clock() => never,
        }
    }

    /// Suspends expiry briefly after a long outage, during which clients could not renew their
    /// leases.
    fn suspend_after_outage(&self, since: Instant) {
        if since.elapsed() >= OUTAGE_MIN {
            self.clock.suspend_expiry(LOST_LEADER_GRACE);
        }
    }

    /// Like [`scan`](Self::scan), but spares an idle tenant the read. If no batch was committed and
    /// no deadline was reached since the last scan, another one would find the same. The tenant
    /// then only asks the server's own instance whether the store is available.
    async fn scan_if_needed(&mut self) -> Result<Duration> {
        let batch = self.publisher.state().batch;
        let now_ms = self.clock.now_ms();
        if let (Some(host), Some(idle)) = (self.writer.host, self.idle_scan)
            && idle.batch == batch
            && idle.next_ms.is_none_or(|next_ms| next_ms > now_ms)
        {
            host.check_available(&self.job.store).await?;
            self.confirm();
            return Ok(self.record_clock(idle.next_ms).await);
        }

        self.idle_scan = None;
        self.scan(batch).await
    }

    /// Records that the store has just responded, which ends any outage.
    fn confirm(&mut self) {
        self.clock.confirm();
        if let Some(since) = self.outage.take() {
            self.suspend_after_outage(since);
        }
    }

    /// Records the lease clock if that is due. `next_ms` is the first written deadline in the
    /// schedule. Returns the longest time until the next scan.
    async fn record_clock(&mut self, next_ms: Option<i64>) -> Duration {
        let Some(next_ms) = next_ms else {
            return POLL_INTERVAL;
        };

        let left_ms = u64::try_from(next_ms - self.clock.now_ms()).unwrap_or(0);
        let age = self.policy.checkpoints_early.then(|| self.began.elapsed());
        let interval = if self.clock.is_stamp_wanted() {
            Duration::ZERO
        } else {
            checkpoint_interval(left_ms, age, self.writer.write_time)
        };

        let started_at = Instant::now();
        if self.clock.since_stamp() >= interval
            && let Err(error) = self.writer.commit_no_op().await
        {
            tracing::debug!(%error, "could not record the lease clock");
        }
        let pause = match left_ms {
            0 => POLL_INTERVAL,
            _ => Duration::from_millis(left_ms),
        };
        pause.saturating_sub(started_at.elapsed())
    }

    /// Expires one page of due leases. Returns the longest time until the next scan.
    ///
    /// The next scan starts shortly before the first due lease that is not corrupt or, without one,
    /// shortly before the current time.
    async fn scan(&mut self, batch: BatchId) -> Result<Duration> {
        if self.publisher.state().is_partial() {
            // Any write waits for the large transaction, or undoes it if its server is gone.
            self.writer.commit_no_op().await?;
        }

        let view = self.job.store.view(Consistency::Linearizable).await?;
        if self.from.due_ms > self.clock.now_ms() {
            // The clock was set back since the last scan.
            self.from = shortly_before(self.clock.now_ms());
        }
        let start = self.job.layout.due(self.from);
        let (_, end) = self.job.layout.subspace(b'd');
        let page = view.scan(&start, &end, PAGE, Direction::Forward).await?;
        let primary = view.get(&self.job.layout.meta(renewals::META)).await?;
        self.confirm();

        let now_ms = self.clock.now_ms();
        let has_leases = match page.items.first() {
            Some((key, _)) => self.job.layout.due_entry(key)?.due_ms < now_ms + ENDLESS_MS,
            None => false,
        };
        self.clock.set_has_leases(has_leases);

        let mut due = Vec::new();
        let mut next_ms = None;
        for (key, _) in &page.items {
            let entry = self.job.layout.due_entry(key)?;
            if entry.due_ms <= now_ms {
                due.push(entry);
            } else if !self.publisher.renewals.contains(entry.lease) {
                // Leases in memory are skipped, because their entries are only upper bounds.
                next_ms = Some(entry.due_ms);
                break;
            }
        }
        self.from = shortly_before(due.first().map_or(now_ms, |first| first.due_ms));

        if !self.job.leads() {
            return Ok(POLL_INTERVAL);
        }
        let until_next_read = match primary.map(Primary::decode) {
            Some(primary) => {
                self.duties
                    .take_over_if_needed(&mut self.writer, primary)
                    .await?
            }
            None => None,
        };

        let until_ms = self.clock.due_until_ms();
        match due.first() {
            None => {
                if let Some(pause) = until_next_read {
                    return Ok(pause);
                }
                self.idle_scan = Some(IdleScan { batch, next_ms });
            }
            // Leases are due, but expiry is suspended.
            Some(first) if first.due_ms > until_ms => next_ms = Some(first.due_ms),
            Some(_) => {
                due.retain(|entry| entry.due_ms <= until_ms);
                return self.expire_due(&due, now_ms.min(until_ms)).await;
            }
        }
        let pause = self.record_clock(next_ms).await;
        Ok(pause.min(until_next_read.unwrap_or(Duration::MAX)))
    }

    /// Expires the leases that were due at `now_ms`. Returns the time until the next scan.
    async fn expire_due(&mut self, due: &[Due], now_ms: i64) -> Result<Duration> {
        let sequencer = self.writer.sequencer;
        let expire = |entry: &Due| sequencer.submit(Call::internal(Request::LeaseExpire(*entry)));
        let writes = due.iter().map(expire).collect();
        let outcomes = self.writer.wait_for_all(writes).await;

        let mut pause = Duration::ZERO;
        // The due time of the first entry that the next scan must see again.
        let mut first_ms = None;
        for (entry, outcome) in due.iter().zip(outcomes) {
            match outcome {
                Ok(Response::LeaseExpire(true)) => {
                    tracing::debug!(lease = entry.lease, "lease expired");
                }
                Ok(_) => {}
                Err(Error::Stopped) => return Err(Error::Stopped),
                Err(error) => {
                    tracing::warn!(lease = entry.lease, %error, "could not expire lease");
                    pause = RETRY_PAUSE;
                    // Failing disk reads block all writes, so leave a corrupt lease to the next
                    // full scan.
                    if error.is_permanent() {
                        continue;
                    }
                }
            }
            first_ms.get_or_insert(entry.due_ms);
        }

        self.from = match due.last() {
            // The whole page is corrupt, and more leases may be due after it.
            Some(last) if first_ms.is_none() && due.len() == MAX_EXPIRING_LEASES => *last,
            _ => shortly_before(first_ms.unwrap_or(now_ms)),
        };
        Ok(pause)
    }
}

/// Returns the start of a scan that must find every entry due at or after `time_ms`.
fn shortly_before(time_ms: i64) -> Due {
    Due {
        due_ms: time_ms.saturating_sub(LATE_MS).max(0),
        lease: 0,
    }
}

/// Returns the interval at which an idle leader records the lease clock. If all servers crash, a
/// lease gains at most that much.
///
/// The interval is a quarter of `left_ms`, the time until the next deadline. It is at most half of
/// `age`, the time since this leader began, so that half of every term counts however often the
/// servers restart. With 60 seconds left, that gives 15 seconds, or 2 if the term began 4 ago.
///
/// Two minimums take precedence: [`CHECKPOINT_INTERVAL`], and ten times the duration of the last
/// write, so that a slow disk spends at most a tenth of its time on these writes.
fn checkpoint_interval(left_ms: u64, age: Option<Duration>, write_time: Duration) -> Duration {
    let interval = Duration::from_millis(left_ms / 4);
    let interval = age.map_or(interval, |age| interval.min(age / 2));
    interval.max(CHECKPOINT_INTERVAL).max(10 * write_time)
}
