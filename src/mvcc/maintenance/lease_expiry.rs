//! The leader's background task that revokes expired leases, and keeps the lease clock running.

use crate::error::{Error, Result};
use crate::mvcc::cluster::host::Host;
use crate::mvcc::keyspace::Due;
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::lease_clock::{CHECKPOINT_INTERVAL, LeaseClock};
use crate::mvcc::lease::{
    FULL_SCAN_INTERVAL, LEADER_CHANGE_GRACE, LOST_LEADER_GRACE, MAX_EXPIRING_LEASES,
};
use crate::mvcc::publish::Publisher;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::store::{BatchId, Consistency, Direction, Leadership, PageLimit, StoreError};
use futures_util::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Page size for scanning the expiry schedule.
const PAGE: PageLimit = PageLimit {
    items: MAX_EXPIRING_LEASES,
    bytes: 1 << 20,
};
/// How often the leader looks for new leases and confirms the lease clock. A fraction of
/// [`MIN_TTL_SECONDS`](crate::mvcc::lease::MIN_TTL_SECONDS), so that it sees every lease before it
/// expires.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How far before the previous scan's position a scan starts, in milliseconds. An entry may be
/// committed late, or by a server whose clock is behind.
const LATE_MS: i64 = 10_000;
/// Pause before a failed expiry is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Minimum length of a store outage after which expiry is suspended. Keep-alives outlast shorter
/// ones, and an intermittently failing store must not keep the leases of dead clients alive.
const OUTAGE_MIN: Duration = Duration::from_secs(2);

/// A tenant records its lease clock only after this fraction of the time until its next expiry.
const TENANT_CHECKPOINT_DIVISOR: u64 = 4;

/// Revokes expired leases while this server is the leader, and suspends expiry after every leader
/// change.
pub(crate) async fn expire_forever(
    job: Job,
    publisher: Arc<Publisher>,
    sequencer: Handle,
    host: Option<Arc<Host>>,
) {
    let (mut leadership, mut leader) = (job.leadership.clone(), None);
    loop {
        let leader_change = async {
            let is_new_leader = |now: &Leadership| {
                let before = std::mem::replace(&mut leader, now.leader);
                leader.is_some() && leader != before && job.has_peers()
            };
            leadership.wait_for(is_new_leader).await.is_ok()
        };
        let expiry = Expiry::new(job.clone(), &publisher, &sequencer, host.as_deref());
        tokio::select! {
            // A new leader must see the leader change before it expires anything.
            biased;
            true = leader_change => {}
            () = expiry.run() => return,
            // A standalone server needs no grace after a stall, because no client has given up on
            // it for another server.
            () = publisher.lease_clock.tick_forever(), if job.store.is_shared() => {}
        }
        // This applies to every server, since non-leaders can renew leases too.
        publisher.lease_clock.suspend_expiry(LEADER_CHANGE_GRACE);
        publisher.lease_clock.discard_unconfirmed();
    }
}

/// The state of the periodic scan for expired leases.
struct Expiry<'a> {
    job: Job,
    publisher: &'a Publisher,
    clock: &'a LeaseClock,
    sequencer: &'a Handle,
    /// The server's own instance, if this one is a tenant.
    host: Option<&'a Host>,
    /// The result of the last scan that found nothing due: the newest batch at that time, and when
    /// the next lease expires.
    scanned: Option<(BatchId, Option<i64>)>,
    /// Where the next scan starts.
    from: Due,
    /// When a scan last started at the very first entry.
    last_full_scan: Instant,
    /// When the current store outage began, if there is one.
    outage: Option<Instant>,
}

impl<'a> Expiry<'a> {
    fn new(
        job: Job,
        publisher: &'a Publisher,
        sequencer: &'a Handle,
        host: Option<&'a Host>,
    ) -> Self {
        Self {
            job,
            publisher,
            clock: &publisher.lease_clock,
            sequencer,
            host,
            scanned: None,
            from: shortly_before(0),
            last_full_scan: Instant::now(),
            outage: None,
        }
    }

    /// Revokes expired leases while this server is the leader, until the store is dropped.
    async fn run(mut self) {
        while self.job.wait_to_lead().await {
            if self.last_full_scan.elapsed() >= FULL_SCAN_INTERVAL {
                (self.from, self.last_full_scan) = (shortly_before(0), Instant::now());
            }
            let begin = Instant::now();
            let pause = match self.check().await {
                Ok(pause) => pause.min(POLL_INTERVAL),
                Err(Error::Stopped) => return,
                Err(error) => {
                    let is_outage = matches!(error, Error::Store(StoreError::Unavailable(_)));
                    // The server's own instance reports an outage for all tenants.
                    if !is_outage || self.host.is_none() {
                        tracing::warn!(%error, "could not scan for expired leases");
                    }
                    if is_outage {
                        // Protect keep-alives that get through before the next scan.
                        let since = *self.outage.get_or_insert(begin);
                        self.suspend_after_outage(since);
                    }
                    pause_after(&error, RETRY_PAUSE)
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Suspends expiry briefly after a long outage, during which clients could not renew their
    /// leases.
    fn suspend_after_outage(&self, since: Instant) {
        if since.elapsed() >= OUTAGE_MIN {
            self.clock.suspend_expiry(LOST_LEADER_GRACE);
        }
    }

    /// Like [`scan`](Self::scan), but a tenant does not read a schedule that it already knows.
    async fn check(&mut self) -> Result<Duration> {
        let (batch, now_ms) = (self.publisher.state().batch, self.clock.now_ms());
        if let (Some(host), Some((scanned, next_ms))) = (self.host, self.scanned)
            && scanned == batch
            && next_ms.is_none_or(|next_ms| next_ms > now_ms)
        {
            host.check_available(&self.job.store).await?;
            self.confirm();
            return Ok(self.record_clock(next_ms).await);
        }
        self.scanned = None;
        self.scan(batch).await
    }

    fn confirm(&mut self) {
        self.clock.confirm();
        if let Some(since) = self.outage.take() {
            self.suspend_after_outage(since);
        }
    }

    /// Records the lease clock if that is due. `next_ms` is the first entry of the schedule. Returns
    /// the longest time until the next scan.
    async fn record_clock(&self, next_ms: Option<i64>) -> Duration {
        let Some(next_ms) = next_ms else {
            return POLL_INTERVAL;
        };
        let left_ms = || u64::try_from(next_ms - self.clock.now_ms()).ok();
        let interval_ms = self.host.and(left_ms()).unwrap_or(0) / TENANT_CHECKPOINT_DIVISOR;
        let (begin, left) = (Instant::now(), left_ms().filter(|it| *it > 0));
        if self.clock.since_stamp() >= CHECKPOINT_INTERVAL.max(Duration::from_millis(interval_ms))
            && let Err(error) = self.sequencer.submit(Call::no_op()).await
        {
            tracing::debug!(%error, "could not record the lease clock");
        }
        let pause = left.map_or(POLL_INTERVAL, Duration::from_millis);
        pause.saturating_sub(begin.elapsed())
    }

    /// Expires one page of due leases. Returns the longest time until the next scan.
    ///
    /// The next scan starts shortly before the first due lease that is not corrupt or, without one,
    /// shortly before the current time.
    async fn scan(&mut self, batch: BatchId) -> Result<Duration> {
        if self.publisher.state().is_partial() {
            // Any write waits for the large transaction, or undoes it if its server is gone.
            self.sequencer.submit(Call::no_op()).await?;
        }
        let view = self.job.store.view(Consistency::Linearizable).await?;
        if self.from.due_ms > self.clock.now_ms() {
            // The clock was set back since the last scan.
            self.from = shortly_before(self.clock.now_ms());
        }
        let start = self.job.layout.due(self.from);
        let (_, end) = self.job.layout.subspace(b'd');
        let page = view.scan(&start, &end, PAGE, Direction::Forward).await?;
        self.confirm();
        self.clock.set_has_leases(!page.items.is_empty());
        let (now_ms, mut due) = (self.clock.now_ms(), Vec::new());
        let mut next_ms = None;
        for (key, _) in &page.items {
            let entry = self.job.layout.due_entry(key)?;
            if entry.due_ms > now_ms {
                next_ms = Some(entry.due_ms);
                break;
            }
            due.push(entry);
        }
        self.from = shortly_before(due.first().map_or(now_ms, |first| first.due_ms));
        if !self.job.leads() {
            return Ok(POLL_INTERVAL);
        }
        match due.first() {
            None => self.scanned = Some((batch, next_ms)),
            Some(first) if self.clock.is_expiry_suspended() => next_ms = Some(first.due_ms),
            Some(_) => return self.expire_due(&due, now_ms).await,
        }
        Ok(self.record_clock(next_ms).await)
    }

    /// Expires the leases that were due at `now_ms`. Returns the time until the next scan.
    async fn expire_due(&mut self, due: &[Due], now_ms: i64) -> Result<Duration> {
        let expiries = due.iter().map(|entry| {
            let call = Call::internal(Request::LeaseExpire(*entry));
            self.sequencer.submit(call)
        });
        let outcomes = join_all(expiries).await;
        // `first_ms` is the due time of the first entry that the next scan must see again.
        let (mut pause, mut first_ms) = (Duration::ZERO, None);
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
