//! The end of leases whose deadlines have passed: the server that leads looks for them.

use super::{LOST_LEADER_GRACE, MAX_EXPIRING_LEASES, SUCCESSION_GRACE, WHOLE_INTERVAL};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::Due;
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::clock::Clock;
use crate::mvcc::write::publish::Feed;
use crate::mvcc::write::queue::Handle;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::store::{Consistency, Direction, Leadership, PageLimit, StoreError};
use futures_util::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Entries read at a time.
const PAGE: PageLimit = PageLimit {
    items: MAX_EXPIRING_LEASES,
    bytes: 1 << 20,
};
/// How often the leader looks for leases that other servers have granted: a fraction of
/// [`MIN_TTL_SECONDS`](super::MIN_TTL_SECONDS), so that it sees each before it ends. So often it looks at those that
/// are spared, too.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A look begins so long before what the last one has found, in milliseconds: an entry may be written late, or by a
/// clock that is behind.
const LATE_MS: i64 = 10_000;
/// Pause before an expiry that failed is tried again.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How long a store is out of reach, at least, before leases are spared for that. Keep-alives wait out what is shorter.
/// So a store that fails now and then keeps no leases of clients that are gone.
const OUTAGE_MIN: Duration = Duration::from_secs(2);

/// Revokes leases as their deadlines pass, while this server leads, and spares them after each succession. `granted`
/// tells of leases that this server has granted.
pub async fn expire_forever(job: Job, feed: Arc<Feed>, sequencer: Handle, granted: Arc<Notify>) {
    let (mut leadership, mut leader) = (job.leadership.clone(), None);
    loop {
        let succession = async {
            let is_another = |now: &Leadership| {
                let before = std::mem::replace(&mut leader, now.leader);
                leader.is_some() && leader != before && job.has_company()
            };
            leadership.wait_for(is_another).await.is_ok()
        };
        let expiry = Expiry::new(job.clone(), &feed.clock, &sequencer);
        tokio::select! {
            // Who has just begun to lead ends nothing before it has seen that.
            biased;
            true = succession => {}
            () = expiry.run(&granted) => return,
            // Not where a server is alone: etcd, too, ends leases right after it stood still.
            () = feed.clock.tick_forever(), if job.store.is_shared() => {}
        }
        // Also on servers that do not lead: they renew leases, too.
        feed.clock.spare_leases(SUCCESSION_GRACE);
    }
}

/// Looks for leases that are over, again and again.
struct Expiry<'a> {
    job: Job,
    clock: &'a Clock,
    sequencer: &'a Handle,
    /// Where the next look begins.
    from: Due,
    /// When one has last begun at the first entry of all.
    whole: Instant,
    /// Since when the store has been out of reach, if it is.
    outage: Option<Instant>,
}

impl<'a> Expiry<'a> {
    fn new(job: Job, clock: &'a Clock, sequencer: &'a Handle) -> Self {
        Self {
            job,
            clock,
            sequencer,
            from: shortly_before(0),
            whole: Instant::now(),
            outage: None,
        }
    }

    /// Revokes leases as their deadlines pass, while this server leads, until the store has gone.
    async fn run(mut self, granted: &Notify) {
        while self.job.wait_to_lead().await {
            if self.whole.elapsed() >= WHOLE_INTERVAL {
                (self.from, self.whole) = (shortly_before(0), Instant::now());
            }
            let begin = Instant::now();
            let pause = match self.look().await {
                Ok(pause) => pause,
                Err(Error::Stopped) => return,
                Err(error) => {
                    tracing::warn!(%error, "cannot look for leases that are over");
                    if let Error::Store(StoreError::Unavailable(_)) = error {
                        // For keep-alives that come through before the next look.
                        let since = *self.outage.get_or_insert(begin);
                        self.spare_after_outage(since);
                    }
                    Some(pause_after(&error, RETRY_PAUSE))
                }
            };
            let pause = if self.job.store.is_shared() {
                Some(pause.map_or(POLL_INTERVAL, |pause| pause.min(POLL_INTERVAL)))
            } else {
                pause
            };
            tokio::select! {
                () = granted.notified() => {}
                () = tokio::time::sleep(pause.unwrap_or_default()), if pause.is_some() => {}
            }
        }
    }

    /// Spares leases for a moment if the store has been out of reach for long: their clients could not renew them.
    fn spare_after_outage(&self, since: Instant) {
        if since.elapsed() >= OUTAGE_MIN {
            self.clock.spare_leases(LOST_LEADER_GRACE);
        }
    }

    /// Ends leases that are due, the first of them; answers when to look again, if there is a lease. The next look
    /// begins shortly before the first that this one has found, but for damaged ones, or before its own time.
    async fn look(&mut self) -> Result<Option<Duration>> {
        let view = self.job.store.view(Consistency::Linearizable).await?;
        if self.from.due_ms > self.clock.now_ms() {
            // The clock has been set back since.
            self.from = shortly_before(self.clock.now_ms());
        }
        let start = self.job.layout.due(self.from);
        let (_, end) = self.job.layout.subspace(b'd');
        let page = view.scan(&start, &end, PAGE, Direction::Forward).await?;
        if let Some(since) = self.outage.take() {
            self.spare_after_outage(since);
        }
        let (now_ms, mut due) = (self.clock.now_ms(), Vec::new());
        let mut next = None;
        for (key, _) in &page.items {
            let entry = self.job.layout.due_entry(key)?;
            if entry.due_ms > now_ms {
                next = Some(Duration::from_millis(entry.due_ms.abs_diff(now_ms)));
                break;
            }
            due.push(entry);
        }
        self.from = shortly_before(due.first().map_or(now_ms, |first| first.due_ms));
        if due.is_empty() || !self.job.leads() {
            return Ok(next);
        }
        if self.clock.spares_leases() {
            return Ok(Some(POLL_INTERVAL));
        }
        self.end(&due, now_ms).await.map(Some)
    }

    /// Ends leases that were due at a time; answers when to look again.
    async fn end(&mut self, due: &[Due], now_ms: i64) -> Result<Duration> {
        let expiries = due.iter().map(|entry| {
            let call = Call::of_server(Request::LeaseExpire(*entry));
            self.sequencer.submit(call)
        });
        let outcomes = join_all(expiries).await;
        // When the first was due that the next look is to find again.
        let (mut pause, mut first_ms) = (Duration::ZERO, None);
        for (entry, outcome) in due.iter().zip(outcomes) {
            match outcome {
                Ok(Response::LeaseExpire(true)) => {
                    tracing::debug!(lease = entry.lease, "lease expired");
                }
                Ok(_) => {}
                Err(Error::Stopped) => return Err(Error::Stopped),
                Err(error) => {
                    tracing::warn!(lease = entry.lease, %error, "cannot expire a lease");
                    pause = RETRY_PAUSE;
                    // Writes wait while a disk fails to read it, so it is soon left to the next look at all leases.
                    if error.is_lasting() {
                        continue;
                    }
                }
            }
            first_ms.get_or_insert(entry.due_ms);
        }
        self.from = match due.last() {
            // All are damaged, and others may be due behind them.
            Some(last) if first_ms.is_none() && due.len() == MAX_EXPIRING_LEASES => *last,
            _ => shortly_before(first_ms.unwrap_or(now_ms)),
        };
        Ok(pause)
    }
}

/// Where a look begins that is to find all that is due from a time on.
fn shortly_before(time_ms: i64) -> Due {
    Due {
        due_ms: time_ms.saturating_sub(LATE_MS).max(0),
        lease: 0,
    }
}
