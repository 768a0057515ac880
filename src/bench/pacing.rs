//! Decides when a client may send its next request, and when the run ends.
//!
//! The clients of one thread share a `Gate`, and take a `Ticket` from it before each request.
//! Without a rate, a ticket is due at once. With a rate, ticket `n` is due `n / rate` seconds after
//! the start, even if no client is free to take it until later. Tickets that are due during the
//! warm-up are issued like the others, but do not count toward the limit.

use super::{
    plan::Limit,
    schedule::{Pacer, Schedule},
    stop::Stop,
};
use std::{
    cell::Cell,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    sync::Notify,
    time::{sleep_until, timeout_at},
};

/// Permission to send one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ticket {
    /// The request's index within this thread.
    pub index: u64,
    /// The scheduled time, from which latency is measured.
    pub due: Instant,
}

/// Issues tickets to the clients of one thread.
#[derive(Debug)]
pub struct Gate {
    start: Instant,
    measured_from: Instant,
    deadline: Option<Instant>,
    /// The number of measured requests remaining. A run with a time limit starts at `u64::MAX`.
    remaining: Cell<u64>,
    /// The index of the next ticket.
    next: Cell<u64>,
    /// With a rate, the schedule of the requests and the pacer that releases them.
    paced: Option<(Schedule, Pacer)>,
    /// Wakes waiting clients when the last ticket has been issued.
    exhausted: Notify,
    stop: Arc<Stop>,
}

impl Gate {
    /// Creates a gate that opens at `start`, measures after `warmup` and closes at `limit`. `rate`
    /// and `limit` are this thread's share.
    pub fn new(
        start: Instant,
        warmup: Duration,
        limit: Limit,
        rate: Option<f64>,
        stop: Arc<Stop>,
    ) -> Self {
        let measured_from = start + warmup;
        let (remaining, deadline) = match limit {
            Limit::Total(total) => (total, None),
            Limit::Time(time) => (u64::MAX, Some(measured_from + time)),
        };
        let paced = rate.map(|per_second| {
            let schedule = Schedule::new(per_second);
            (schedule, Pacer::start(schedule, start))
        });

        Self {
            start,
            measured_from,
            deadline,
            remaining: Cell::new(remaining),
            next: Cell::new(0),
            paced,
            exhausted: Notify::new(),
            stop,
        }
    }

    /// Returns the time at which the warm-up ends and measuring starts.
    pub fn measured_from(&self) -> Instant {
        self.measured_from
    }

    /// Returns whether the run ends at a fixed time, rather than after a number of requests.
    pub fn has_deadline(&self) -> bool {
        self.deadline.is_some()
    }

    /// Waits for permission to send, given the current time `now`. Returns `None` when the run is
    /// over.
    pub async fn ticket(&self, now: Instant) -> Option<Ticket> {
        if self.is_over(now) {
            return None;
        }

        let due = match &self.paced {
            None => now,
            Some((schedule, pacer)) => {
                tokio::select! {
                    () = pacer.next() => self.start + schedule.due_at(self.next.get()),
                    () = self.exhausted.notified() => return None,
                    () = self.deadline_or_stop() => return None,
                }
            }
        };

        // Check again: another client may have taken the last ticket during the wait.
        if self.remaining.get() == 0 || self.deadline.is_some_and(|deadline| due >= deadline) {
            return None;
        }

        if due >= self.measured_from {
            self.remaining.set(self.remaining.get() - 1);
            if self.remaining.get() == 0 {
                self.exhausted.notify_waiters();
            }
        }

        let index = self.next.get();
        self.next.set(index + 1);
        Some(Ticket { index, due })
    }

    /// Returns the number of measured requests that were scheduled but not sent because no client
    /// was free. Omitting them would favor a server that cannot sustain the rate.
    ///
    /// For example, at 10 per second, 1 second of warm-up and 2 of measuring schedule 30 requests.
    /// If 25 tickets were issued, 5 requests are unsent.
    pub fn unsent(&self) -> u64 {
        let (Some((schedule, _)), Some(deadline)) = (&self.paced, self.deadline) else {
            return 0;
        };
        if self.stop.is_set() {
            return 0;
        }

        // `due_by` includes a request that is due exactly at `end`, so stop a nanosecond short.
        let due_before = |end: Instant| {
            let elapsed = end.duration_since(self.start);
            schedule.due_by(elapsed.saturating_sub(Duration::from_nanos(1)))
        };
        // Requests that were due during the warm-up are not measured, so they count as sent.
        let sent = self.next.get().max(due_before(self.measured_from));
        due_before(deadline).saturating_sub(sent)
    }

    /// Completes `grace` after the deadline or a stop, to limit the wait for requests that never
    /// get a response. In a run with a total instead of a deadline, only a stop starts that time.
    pub async fn overdue(&self, grace: Duration) {
        self.deadline_or_stop().await;
        tokio::time::sleep(grace).await;
    }

    fn is_over(&self, now: Instant) -> bool {
        self.stop.is_set()
            || self.remaining.get() == 0
            || self.deadline.is_some_and(|deadline| now >= deadline)
    }

    /// Waits for the deadline or a stop. It does not notice that the last ticket has been issued.
    async fn deadline_or_stop(&self) {
        match self.deadline {
            // The run ends at the deadline or on a stop, whichever comes first.
            Some(deadline) => {
                let _ = timeout_at(deadline.into(), self.stop.wait()).await;
            }
            None => self.stop.wait().await,
        }
    }

    /// Waits until the gate opens.
    pub async fn opened(&self) {
        sleep_until(self.start.into()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gate(warmup_ms: u64, limit: Limit) -> Gate {
        let warmup = Duration::from_millis(warmup_ms);
        Gate::new(Instant::now(), warmup, limit, None, Arc::default())
    }

    #[tokio::test]
    async fn a_total_counts_measured_requests_only() {
        let gate = gate(1000, Limit::Total(2));
        let warm = gate.start;
        let measured = gate.measured_from();
        assert_eq!(gate.ticket(warm).await.map(|ticket| ticket.index), Some(0));
        assert_eq!(
            gate.ticket(measured).await.map(|ticket| ticket.index),
            Some(1)
        );
        assert_eq!(
            gate.ticket(measured).await.map(|ticket| ticket.index),
            Some(2)
        );
        assert_eq!(gate.ticket(measured).await, None);
    }

    #[tokio::test]
    async fn a_deadline_and_a_stop_close_the_gate() {
        let gate = gate(0, Limit::Time(Duration::from_secs(60)));
        let start = gate.start;
        assert!(gate.ticket(start).await.is_some());
        assert_eq!(gate.ticket(start + Duration::from_secs(60)).await, None);
        gate.stop.set();
        assert_eq!(gate.ticket(start).await, None);
        gate.overdue(Duration::ZERO).await;
    }

    #[tokio::test]
    async fn requests_that_were_due_and_not_sent_are_counted() {
        let start = Instant::now();
        let (warmup, time) = (Duration::from_secs(1), Duration::from_secs(2));
        let gate = Gate::new(start, warmup, Limit::Time(time), Some(10.0), Arc::default());
        // 10 requests are scheduled during the warm-up and 20 after it.
        assert_eq!(gate.unsent(), 20);
        gate.next.set(25);
        assert_eq!(gate.unsent(), 5);
        gate.next.set(30);
        assert_eq!(gate.unsent(), 0);
    }

    #[tokio::test]
    async fn last_ticket_releases_waiting_clients() {
        let start = Instant::now();
        let limit = Limit::Total(1);
        // The second ticket would be due after an hour.
        let rate = Some(1.0 / 3600.0);
        let gate = Gate::new(start, Duration::ZERO, limit, rate, Arc::default());
        let both = async { tokio::join!(gate.ticket(start), gate.ticket(start)) };
        let ended = timeout_at((start + Duration::from_secs(60)).into(), both).await;
        let (first, second) = ended.unwrap();
        assert_eq!((first.is_some(), second), (true, None));
    }

    #[tokio::test]
    async fn paced_tickets_follow_the_schedule() {
        let start = Instant::now();
        let limit = Limit::Total(50);
        let gate = Gate::new(start, Duration::ZERO, limit, Some(10_000.0), Arc::default());
        let mut dues = Vec::new();
        while let Some(ticket) = gate.ticket(Instant::now()).await {
            dues.push(ticket.due - start);
        }
        let expected: Vec<_> = (0..50).map(|i| Duration::from_micros(i * 100)).collect();
        assert_eq!(dues, expected);
    }
}
