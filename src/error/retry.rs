//! The retry policy of all clients: which errors to retry, how long to pause and when to give up.
//!
//! The callers own their loops, because each does its own work between two attempts, such as
//! reconnecting or reloading a configuration, and only the caller knows whether a request is safe
//! to repeat. A loop that has made progress starts again with a new [`Backoff`].

use crate::error::Error;
use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use std::error::Error as _;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::{Code, Status, TimeoutExpired};

/// The first pause of a request. It is short because the usual cause is a partition that moves to
/// another shard group, which makes it unavailable only for a few commits.
const FIRST_REQUEST_PAUSE: Duration = Duration::from_millis(2);
/// The longest pause of a request. It is short in unit tests, so that retries overtake the requests
/// that the tests delay.
pub(crate) const REQUEST_PAUSE: Duration = Duration::from_millis(if cfg!(test) { 1 } else { 50 });
/// The pause of a command. It is long because each attempt opens a connection and logs in.
pub(crate) const COMMAND_PAUSE: Duration = Duration::from_millis(500);

/// The first pause of a standby. It is short because the writes of its clients may be waiting.
const FIRST_STANDBY_PAUSE: Duration = Duration::from_millis(20);

/// The pauses between the attempts of one operation. They double up to a maximum.
pub(crate) struct Backoff {
    pauses: ExponentialBackoff,
    limit: Limit,
}

/// When an operation gives up.
enum Limit {
    /// At this time.
    Deadline(Instant),
    /// Once its pauses add up to a limit. Holds the time that remains, which each pause reduces.
    Paused(Duration),
}

fn doubling(first: Duration, longest: Duration) -> ExponentialBackoff {
    ExponentialBuilder::new()
        .with_min_delay(first)
        .with_max_delay(longest)
        .without_max_times()
        // Jitter is off, but the builder would still draw a random seed for every request.
        .with_jitter_seed(0)
        .build()
}

impl Backoff {
    /// Returns a backoff with short pauses, as for a request that an application waits for.
    pub(crate) fn for_request(deadline: Instant) -> Self {
        Self {
            pauses: doubling(FIRST_REQUEST_PAUSE, REQUEST_PAUSE),
            limit: Limit::Deadline(deadline),
        }
    }

    /// Returns the backoff of a command that gives up once it has paused for `timeout`. The
    /// attempts do not count, because a single one may take longer than that on a slow link.
    pub(crate) fn for_command(timeout: Duration) -> Self {
        Self {
            pauses: doubling(COMMAND_PAUSE, COMMAND_PAUSE),
            limit: Limit::Paused(timeout),
        }
    }

    /// Returns the backoff of a command that never gives up.
    pub(crate) fn endless() -> Self {
        Self {
            pauses: doubling(COMMAND_PAUSE, 2 * COMMAND_PAUSE),
            limit: Limit::Paused(Duration::MAX),
        }
    }

    /// Returns the backoff of a standby's task, which never gives up.
    pub(crate) fn for_standby() -> Self {
        Self {
            pauses: doubling(FIRST_STANDBY_PAUSE, 2 * COMMAND_PAUSE),
            limit: Limit::Paused(Duration::MAX),
        }
    }

    /// Returns whether there is time for another attempt.
    pub(crate) fn may_retry(&self) -> bool {
        match self.limit {
            Limit::Deadline(deadline) => Instant::now() < deadline,
            Limit::Paused(remaining) => !remaining.is_zero(),
        }
    }

    /// Sleeps before the next attempt.
    pub(crate) async fn pause(&mut self) {
        self.pause_at_least(Duration::ZERO).await;
    }

    /// Like [`pause`](Self::pause), but sleeps for at least `REQUEST_PAUSE`. A request starts with
    /// pauses of a few milliseconds. A server that has failed does not recover that fast, and such
    /// quick retries would only add to its load.
    pub(crate) async fn pause_after_failure(&mut self) {
        self.pause_at_least(REQUEST_PAUSE).await;
    }

    async fn pause_at_least(&mut self, minimum: Duration) {
        let pause = self.pauses.next().unwrap_or_default().max(minimum);
        if let Limit::Paused(remaining) = &mut self.limit {
            *remaining = remaining.saturating_sub(pause);
        }
        sleep(pause).await;
    }
}

/// Returns whether a retry, later or on another server, may succeed.
pub fn is_transient(status: &Status) -> bool {
    status.code() == Code::Unavailable || broken_connection(status) || timed_out(status)
}

/// Returns whether the token has expired or predates the last auth change.
pub(crate) fn needs_reauthentication(status: &Status) -> bool {
    let error = Error::relayed(status.code(), status.message());
    matches!(error, Error::InvalidAuthToken | Error::AuthOldRevision)
}

/// Returns whether a request may succeed after a pause, on a new connection.
pub(crate) fn may_succeed_later(status: &Status) -> bool {
    let is_too_many = Error::relayed(status.code(), status.message()) == Error::TooManyRequests;
    is_too_many || is_transient(status) || needs_reauthentication(status)
}

/// Returns whether a request or its response exceeded a size limit, so that a smaller one may
/// succeed.
pub(crate) fn is_oversized(error: &Error) -> bool {
    match error {
        Error::RequestTooLarge | Error::AnswerTooLarge { .. } => true,
        // Only the text of another server's response distinguishes gRPC's limit from other limits.
        Error::Relayed { text, .. } => text.contains("larger than max"),
        _ => false,
    }
}

/// Returns whether the status is a transport failure rather than a server response.
pub(crate) fn broken_connection(status: &Status) -> bool {
    // A status sent by the server has no source error.
    status.source().is_some() && !timed_out(status)
}

/// Returns whether the request timed out. tonic reports a local deadline as Cancelled. If the
/// deadline expires on the server first, etcd resets the stream with CANCEL.
pub(crate) fn timed_out(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        let http2 = error.downcast_ref::<h2::Error>();
        let is_cancelled = http2.is_some_and(|error| error.reason() == Some(h2::Reason::CANCEL));
        if error.is::<TimeoutExpired>() || is_cancelled {
            return true;
        }
        cause = error.source();
    }
    status.code() == Code::DeadlineExceeded
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the pauses in milliseconds, if every attempt fails after the time `attempt`.
    async fn pauses(mut backoff: Backoff, attempt: Duration) -> Vec<u128> {
        let mut pauses = Vec::new();
        loop {
            sleep(attempt).await;
            if !backoff.may_retry() {
                return pauses;
            }
            let start = Instant::now();
            backoff.pause().await;
            pauses.push(start.elapsed().as_millis());
        }
    }

    #[test]
    fn pauses_double_up_to_the_longest() {
        let pauses = doubling(FIRST_REQUEST_PAUSE, Duration::from_millis(50));
        // backon multiplies with floating-point numbers, so the pauses are rounded here.
        let millis = pauses.map(|pause| (pause.as_micros() + 500) / 1000);
        assert_eq!(Vec::from_iter(millis.take(7)), [2, 4, 8, 16, 32, 50, 50]);
    }

    #[tokio::test(start_paused = true)]
    async fn request_gives_up_at_its_deadline() {
        let backoff = Backoff::for_request(Instant::now() + Duration::from_secs(30));
        assert_eq!(pauses(backoff, Duration::from_secs(11)).await.len(), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn slow_attempts_do_not_use_up_the_time_of_a_command() {
        for attempt in [Duration::ZERO, Duration::from_secs(60)] {
            let backoff = Backoff::for_command(Duration::from_secs(3));
            assert_eq!(pauses(backoff, attempt).await, [500; 6]);
        }
        assert!(!Backoff::for_command(Duration::ZERO).may_retry());
    }

    #[tokio::test(start_paused = true)]
    async fn endless_command_tries_once_per_second() {
        let (mut backoff, start) = (Backoff::endless(), Instant::now());
        for _ in 0..100 {
            backoff.pause().await;
        }
        assert_eq!(start.elapsed().as_millis(), 99_500);
        assert!(backoff.may_retry());
    }

    #[test]
    fn rejections_are_not_transient() {
        assert!(is_transient(&Error::NoLeader.into()));
        for error in [Error::TooManyRequests, Error::InvalidAuthToken] {
            let status = Status::from(error);
            assert!(!is_transient(&status) && may_succeed_later(&status));
        }
        assert!(!may_succeed_later(&Error::Compacted.into()));
    }

    #[test]
    fn size_limits_are_recognized_locally_and_over_the_wire() {
        let relay = |error: &Error| Error::relayed(error.code(), &error.to_string());
        let response = Error::AnswerTooLarge { bytes: 2, max: 1 };
        for error in [Error::RequestTooLarge, response] {
            assert!(is_oversized(&error) && is_oversized(&relay(&error)));
        }
        assert!(!is_oversized(&relay(&Error::NoSpace)));
    }
}
