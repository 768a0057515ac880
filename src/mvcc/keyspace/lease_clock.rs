//! The lease clock, which lease deadlines refer to. It counts the time during which the keyspace
//! could take a keep-alive.
//!
//! Every batch records this clock's time in a [`Stamp`]. A server starts from the last stamp, runs
//! on with its monotonic clock, and adjusts to the stamps of other servers. No wall clock is
//! involved, so the clock never advances by more than the time that has passed.
//!
//! A committed batch or a successful linearizable read *confirms* that the keyspace is available. A
//! long time without a confirmation is an outage, and does not count. Every server confirms its own
//! clock. The leader also commits an empty batch now and then, which limits the time that a lease
//! gains if all servers crash.

use super::WriterRecord;
use crate::error::Result;
use bytes::{Buf, Bytes};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// How far a server's clock may be ahead of the stamp of a server that does not lead, in
/// milliseconds. A stamp is taken before its batch commits, so it is already old when others see
/// it. If each one set their clocks back, the clock would stand still while servers take turns to
/// write. In return, a server that does not lead adds this much to the deadlines that it writes.
pub(crate) const TOLERANCE_MS: i64 = 500;
/// Minimum length of an outage or of a process stall.
const MIN_OUTAGE: Duration = Duration::from_secs(2);
/// How much of an outage counts, so that leases still expire on a store that is always that slow.
const OUTAGE_COUNTS: Duration = Duration::from_millis(100);
/// Interval of the ticks that are used to detect process stalls.
const TICK: Duration = Duration::from_millis(500);
/// How long lease expiry is suspended after a stall, so that clients can retry their keep-alives.
const STALL_GRACE: Duration = Duration::from_secs(3);
/// A lease that is overdue by this much expires even while expiry is suspended, so that elections
/// in quick succession cannot keep it alive. It is longer than any one suspension.
const OVERDUE_MAX_MS: i64 = 20_000;

/// A writer record together with the time on the lease clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    /// The batch, and its times on the other clocks.
    pub record: WriterRecord,
    /// The time on the lease clock.
    pub lease_ms: i64,
}

impl Stamp {
    /// Encodes the record for subspace `w`. The field `time_ms` holds the lease clock there, and the
    /// keyspace time is appended.
    pub fn encode(&self) -> Bytes {
        let with_lease_time = WriterRecord {
            time_ms: self.lease_ms,
            ..self.record
        };
        let appended = self.record.time_ms.to_be_bytes();
        [&with_lease_time.encode()[..], &appended[..]]
            .concat()
            .into()
    }

    /// Decodes a record from subspace `w`. Fails if it is too short.
    pub fn decode(encoded: Bytes) -> Result<Self> {
        /// The length of the fields that [`WriterRecord`] decodes.
        const WRITER_RECORD_BYTES: usize = 25;
        let mut record = WriterRecord::decode(encoded.clone())?;
        let mut appended = encoded.get(WRITER_RECORD_BYTES..).unwrap_or_default();
        let lease_ms = record.time_ms;
        // The first release had one clock for both, and appended nothing.
        if let Ok(keyspace_ms) = appended.try_get_i64() {
            record.time_ms = keyspace_ms;
        }
        Ok(Self { record, lease_ms })
    }
}

/// The clock that determines when leases expire.
#[derive(Debug)]
pub struct LeaseClock(Mutex<Inner>);

#[derive(Debug)]
struct Inner {
    /// The time at the last confirmation, in microseconds. Rounding to milliseconds would lose too
    /// much at every batch.
    confirmed_us: i128,
    /// The sum of the adjustments to other servers' stamps, in microseconds.
    adjusted_us: i128,
    /// When the keyspace was last known to be available.
    confirmed: Instant,
    /// The sequence number of the newest stamp of another server.
    observed: u64,
    /// The latest time that this clock was allowed to show when it saw that stamp, or `None` if the
    /// leader has changed since.
    allowed_ms: Option<i64>,
    /// When this server last stamped a batch.
    stamped: Instant,
    /// Whether a server has connected since then, whose clock may be behind.
    is_stamp_wanted: bool,
    /// The end of the current grace period, during which no lease expires.
    grace_until: Instant,
    /// The time of the last tick, if stall detection is running.
    ticked: Option<Instant>,
    /// Whether the last expiry scan found a lease.
    has_leases: bool,
}

impl Inner {
    /// Returns the clock's time at `now`. The time since the last confirmation counts in full,
    /// unless it is long enough to be an outage.
    fn time_us(&self, now: Instant) -> i128 {
        let elapsed = now - self.confirmed;
        let counted = if elapsed < MIN_OUTAGE {
            elapsed
        } else {
            OUTAGE_COUNTS
        };
        self.confirmed_us + counted.as_micros() as i128
    }

    fn now_ms(&self) -> i64 {
        (self.time_us(Instant::now()) / 1000) as i64
    }

    /// Makes the clock show `time_ms` now, and records the step in `adjusted_us`.
    fn set(&mut self, time_ms: i64) {
        let time_us = i128::from(time_ms) * 1000;
        let now = Instant::now();
        let counted_us = self.time_us(now) - self.adjusted_us;
        self.adjusted_us += time_us - self.time_us(now);
        self.confirmed_us = time_us;
        self.confirmed = now;
        // The deadlines in memory refer to the counted time, which no adjustment may move.
        debug_assert_eq!(self.time_us(now) - self.adjusted_us, counted_us);
    }

    /// Starts a grace period if a tick is long overdue. The process has then stalled, and the
    /// keep-alives that clients sent in the meantime are only now being read.
    fn suspend_expiry_if_stalled(&mut self, now: Instant) {
        if self.ticked.is_some_and(|at| now - at >= MIN_OUTAGE) {
            self.ticked = Some(now);
            self.grace_until = self.grace_until.max(now + STALL_GRACE);
        }
    }
}

impl LeaseClock {
    /// Creates a clock that starts at `time_ms`.
    pub fn new(time_ms: i64) -> Self {
        let now = Instant::now();
        Self(Mutex::new(Inner {
            confirmed_us: i128::from(time_ms) * 1000,
            adjusted_us: 0,
            confirmed: now,
            observed: 0,
            allowed_ms: None,
            stamped: now,
            is_stamp_wanted: false,
            grace_until: now,
            ticked: None,
            has_leases: false,
        }))
    }

    /// Returns the time in milliseconds.
    pub fn now_ms(&self) -> i64 {
        self.0.lock().now_ms()
    }

    /// Returns the *counted time*, which advances with this clock but is never adjusted. If a stamp
    /// sets the clock back from 9,000 to 8,000, the counted time stays where it was. The deadlines
    /// of leases in memory refer to it, so that an adjustment neither shortens nor extends them.
    pub(crate) fn counted_ms(&self) -> i64 {
        let inner = self.0.lock();
        ((inner.time_us(Instant::now()) - inner.adjusted_us) / 1000) as i64
    }

    /// Asks the leader's lease task to commit a batch soon. A server that has just connected starts
    /// from the last stored stamp, so its clock is behind until it sees a new one.
    pub(crate) fn want_stamp(&self) {
        self.0.lock().is_stamp_wanted = true;
    }

    pub(crate) fn is_stamp_wanted(&self) -> bool {
        self.0.lock().is_stamp_wanted
    }

    /// Returns the time for the stamp of a batch, and records that this server has stamped one.
    pub fn stamp_ms(&self) -> i64 {
        let mut inner = self.0.lock();
        inner.stamped = Instant::now();
        inner.is_stamp_wanted = false;
        inner.now_ms()
    }

    /// Returns the time since this server last stamped a batch, or since it opened the keyspace.
    pub fn since_stamp(&self) -> Duration {
        self.0.lock().stamped.elapsed()
    }

    pub(crate) fn set_has_leases(&self, has_leases: bool) {
        self.0.lock().has_leases = has_leases;
    }

    pub(crate) fn has_leases(&self) -> bool {
        self.0.lock().has_leases
    }

    /// Records that the keyspace is available now.
    pub fn confirm(&self) {
        let mut inner = self.0.lock();
        let now = Instant::now();
        inner.confirmed_us = inner.time_us(now);
        inner.confirmed = now;
    }

    /// Discards the time since the last confirmation, because there was no leader.
    pub fn discard_unconfirmed(&self) {
        let mut inner = self.0.lock();
        inner.confirmed = Instant::now();
        inner.allowed_ms = None;
    }

    /// Continues from `stamp`, as if no time had passed since.
    pub fn resume(&self, stamp: &Stamp) {
        let mut inner = self.0.lock();
        inner.observed = stamp.record.sequence;
        inner.set(stamp.lease_ms);
    }

    /// Adjusts the clock to another server's `stamp`. `published` is the sequence number of the
    /// newest batch that this server has seen.
    ///
    /// Suppose that the leader grants a lease of 5 seconds at time 1,000, so its deadline is 6,000.
    /// A server whose clock shows 3,000 would end that lease two seconds early. So a clock that is
    /// ahead is always set back: to the stamp of a leader, or to [`TOLERANCE_MS`] after any other.
    ///
    /// A clock that is behind moves forward only to a leader's stamp, unless `follows_all` is set.
    pub fn observe(&self, stamp: &Stamp, published: u64, follows_all: bool) {
        let mut inner = self.0.lock();
        if stamp.record.sequence <= inner.observed {
            return;
        }

        inner.observed = stamp.record.sequence;

        let time_ms = stamp.lease_ms;
        let leads = stamp.record.leads;
        // A server that believes that it leads adds no margin to its deadlines, even if it has been
        // replaced, so its stamp gets no tolerance.
        let mut latest_ms = if leads {
            time_ms
        } else {
            time_ms.saturating_add(TOLERANCE_MS)
        };
        let previous_limit_ms = inner.allowed_ms.replace(latest_ms);
        if stamp.record.sequence > published + 1 {
            // This server has missed batches. The writer has seen them, and its clock may already
            // be ahead of their stamps by the tolerance. Allowing it again would double it, and
            // end the leases of those batches early. They came after the last stamp that this
            // server saw, so the limit from that stamp is safe for them too.
            latest_ms = previous_limit_ms
                .unwrap_or(time_ms)
                .clamp(time_ms, latest_ms);
        }

        let now_ms = inner.now_ms();
        if now_ms > latest_ms {
            inner.set(latest_ms);
        } else if now_ms < time_ms && (leads || follows_all) {
            inner.set(time_ms);
        }
    }

    /// Sets the clock back to `time_ms`, if it is ahead.
    pub(crate) fn set_back(&self, time_ms: i64) {
        let mut inner = self.0.lock();
        if inner.now_ms() > time_ms {
            inner.set(time_ms);
        }
    }

    /// Suspends lease expiry for the given time.
    pub fn suspend_expiry(&self, time: Duration) {
        self.0.lock().grace_until = Instant::now() + time;
    }

    /// Returns whether lease expiry is suspended. If the process has just stalled, this call starts
    /// the suspension, because it may run before the next tick does.
    pub fn is_expiry_suspended(&self) -> bool {
        let mut inner = self.0.lock();
        let now = Instant::now();
        inner.suspend_expiry_if_stalled(now);
        now < inner.grace_until
    }

    /// Ticks periodically, so that a stall can be detected.
    pub async fn tick_forever(&self) {
        loop {
            self.0.lock().suspend_expiry_if_stalled(Instant::now());
            self.0.lock().ticked = Some(Instant::now());
            tokio::time::sleep(TICK).await;
        }
    }

    /// Returns the time to compare lease deadlines with, for a request that was received at `at`.
    pub fn expiry_time_ms(&self, at: Instant) -> i64 {
        // Reading the clocks in this order errs towards a later time.
        let ago_ms = at.elapsed().as_millis() as i64;
        self.due_until_ms() - ago_ms
    }

    /// Returns the latest deadline of a lease that may expire now.
    pub(crate) fn due_until_ms(&self) -> i64 {
        if self.is_expiry_suspended() {
            self.now_ms() - OVERDUE_MAX_MS
        } else {
            self.now_ms()
        }
    }

    /// Like [`expiry_time_ms`](Self::expiry_time_ms), for an expiry check that was due at `due_ms`.
    ///
    /// Suppose that a check is due at 6,000, is submitted then, and waits three seconds for the
    /// store. The clock counts that outage as 0.1 seconds, so subtracting the wait gives 3,100, and
    /// the lease would not expire. The result is therefore at least `due_ms`, provided that a lease
    /// with that deadline may expire now.
    pub fn check_time_ms(&self, at: Instant, due_ms: i64) -> i64 {
        self.expiry_time_ms(at).max(due_ms.min(self.due_until_ms()))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::time::advance;

    fn stamp(sequence: u64, lease_ms: i64, leads: bool) -> Stamp {
        let record = WriterRecord {
            sequence,
            written_ms: 1,
            time_ms: 2,
            leads,
        };
        Stamp { record, lease_ms }
    }

    #[test]
    fn stamp_has_the_lease_clock_in_the_record_with_or_without_the_keyspace_time() {
        let new = stamp(7, 3, true);
        assert_eq!(Stamp::decode(new.encode()).unwrap(), new);
        assert_eq!(WriterRecord::decode(new.encode()).unwrap().time_ms, 3);
        let old = Stamp::decode(new.record.encode()).unwrap();
        assert_eq!((old.record, old.lease_ms), (new.record, 2));
    }

    #[tokio::test(start_paused = true)]
    async fn only_confirmed_time_counts() {
        let clock = LeaseClock::new(0);
        for _ in 0..10 {
            advance(Duration::from_micros(1500)).await;
            clock.confirm();
        }
        assert_eq!(clock.now_ms(), 15);
        advance(Duration::from_secs(60)).await;
        clock.confirm();
        advance(Duration::from_secs(1)).await;
        assert_eq!(clock.now_ms(), 15 + 100 + 1000);
        clock.discard_unconfirmed();
        assert_eq!(clock.now_ms(), 15 + 100);
    }

    #[tokio::test(start_paused = true)]
    async fn clock_is_never_far_ahead_of_a_stamp() {
        for (time_ms, leads, expected_ms) in [
            // Every server adopts a leader's time.
            (9900, true, 9900),
            (20_000, true, 20_000),
            // Another server's stamp can only set the clock back.
            (20_000, false, 10_000),
            (9900, false, 10_000),
            (5000, false, 5000 + TOLERANCE_MS),
        ] {
            let clock = LeaseClock::new(10_000);
            clock.observe(&stamp(2, time_ms, leads), 1, false);
            assert_eq!(clock.now_ms(), expected_ms, "{time_ms}");
            // An earlier batch says nothing new.
            clock.observe(&stamp(1, 0, true), 2, false);
            assert_eq!(clock.now_ms(), expected_ms, "{time_ms}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn expiry_is_suspended_after_a_stall() {
        let clock = LeaseClock::new(0);
        tokio::select! {
            () = clock.tick_forever() => {}
            () = tokio::time::sleep(Duration::from_secs(60)) => {}
        }
        assert!(!clock.is_expiry_suspended());
        advance(MIN_OUTAGE).await;
        assert!(clock.is_expiry_suspended());
        advance(STALL_GRACE).await;
        assert!(clock.is_expiry_suspended());
    }
}
