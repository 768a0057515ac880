//! Token-bucket rate limits.
//!
//! A bucket holds up to one second's worth of tokens. A larger request is admitted too, since it
//! could otherwise never succeed. It leaves the bucket in debt, which later requests must wait out.

use super::limits::TenantLimits;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

/// Limits the rate of requests and of written bytes.
#[derive(Debug, Default)]
pub struct Rates(Mutex<Buckets>);

#[derive(Debug, Default)]
struct Buckets {
    requests: Bucket,
    bytes: Bucket,
}

/// Limits the bytes that puts with `ignore_value` rewrite, which are only known during evaluation.
///
/// Such a put is small, but stores the key's existing value again. These bytes are limited to the
/// write rate too, but in a bucket of their own. A transaction is charged in [`Rates`] before it is
/// evaluated. With one bucket, a large transaction would empty it, find no tokens left for its
/// rewritten values, and fail in the same way on every retry.
#[derive(Debug)]
pub struct KeptValues {
    limits: watch::Receiver<TenantLimits>,
    bucket: Mutex<Bucket>,
}

/// A token bucket. It starts full, and its level is negative after a large request.
#[derive(Debug, Clone, Copy, Default)]
struct Bucket {
    /// The number of tokens.
    level: f64,
    /// When tokens were last added, or `None` before the first use.
    filled: Option<Instant>,
}

impl Rates {
    /// Admits a request that writes `write_bytes`, if the limits allow it now.
    pub fn admit(&self, limits: &TenantLimits, write_bytes: u64) -> bool {
        // Fast path for most requests: no lock and no clock read.
        let is_unlimited = limits.requests_per_second.is_none()
            && (limits.write_bytes_per_second.is_none() || write_bytes == 0);
        is_unlimited || self.admit_at(limits, write_bytes, Instant::now())
    }

    fn admit_at(&self, limits: &TenantLimits, write_bytes: u64, now: Instant) -> bool {
        let bytes_rate = if write_bytes > 0 {
            limits.write_bytes_per_second
        } else {
            None
        };
        let mut buckets = self.0.lock();
        let Buckets { requests, bytes } = &mut *buckets;

        // Charge both buckets or neither, so that a rejected request uses no tokens.
        let mut charges = [
            (requests, limits.requests_per_second, 1.0),
            (bytes, bytes_rate, write_bytes as f64),
        ];
        let has_tokens = charges.iter_mut().all(|(bucket, rate, _)| {
            rate.is_none_or(|rate| bucket.refill_and_check(rate as f64, now))
        });
        if !has_tokens {
            return false;
        }

        for (bucket, rate, amount) in charges {
            if rate.is_some() {
                bucket.level -= amount;
            }
        }
        true
    }
}

impl KeptValues {
    /// Creates a limiter that follows an instance's limits.
    pub fn new(limits: watch::Receiver<TenantLimits>) -> Self {
        let bucket = Mutex::default();
        Self { limits, bucket }
    }

    /// Returns the number of bytes that may be rewritten now.
    pub fn available_bytes(&self) -> u64 {
        let Some(rate) = self.limits.borrow().write_bytes_per_second else {
            return u64::MAX;
        };

        let mut bucket = self.bucket.lock();
        if bucket.refill_and_check(rate as f64, Instant::now()) {
            bucket.level.ceil() as u64
        } else {
            0
        }
    }

    /// Charges for committed bytes.
    pub fn count(&self, bytes: u64) {
        if bytes > 0 && self.limits.borrow().write_bytes_per_second.is_some() {
            self.bucket.lock().level -= bytes as f64;
        }
    }
}

impl Bucket {
    /// Adds the tokens gained since the last call, at `rate` per second, and returns whether any
    /// are available.
    fn refill_and_check(&mut self, rate: f64, now: Instant) -> bool {
        let gained = self.filled.map_or(rate, |filled| {
            now.saturating_duration_since(filled).as_secs_f64() * rate
        });
        self.level = (self.level + gained).min(rate);
        self.filled = Some(now);
        self.level > 0.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn burst_is_one_second_and_large_request_goes_into_debt() {
        let limits = TenantLimits {
            requests_per_second: Some(3),
            write_bytes_per_second: Some(100),
            ..TenantLimits::default()
        };
        let (rates, start) = (Rates::default(), Instant::now());
        let after = |ms| start + Duration::from_millis(ms);
        let admitted = |at, bytes| rates.admit_at(&limits, bytes, at);
        // A burst of three, then one more after a third of a second.
        assert!((0..3).all(|_| admitted(start, 0)));
        assert!(!admitted(start, 0));
        assert!(
            !admitted(start, 1),
            "spare byte tokens must not bypass the request limit"
        );
        assert!(admitted(after(333), 0));
        assert!(!admitted(after(333), 0));
        // 300 bytes are three seconds' worth, which leaves two seconds of debt.
        assert!(admitted(after(10_000), 300));
        assert!(!admitted(after(11_900), 1));
        assert!(
            admitted(after(11_900), 0),
            "reads should not be limited by the write rate"
        );
        assert!(admitted(after(12_100), 1));
    }

    #[test]
    fn everything_is_admitted_without_limits() {
        let rates = Rates::default();
        assert!((0..10_000).all(|_| rates.admit(&TenantLimits::default(), u64::MAX)));
    }
}
