//! The space quota of a keyspace.
//!
//! Measuring the store costs more than a write, so admitted writes are added to the last
//! measurement. This overestimates, so the store is measured again before a write is rejected,
//! unless the NOSPACE alarm rejects it anyway.

use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// How long a measurement is trusted, since other servers may be writing too.
const FRESH_FOR: Duration = Duration::from_secs(1);

/// Admits writes while the keyspace is below its quota.
#[derive(Debug)]
pub struct Quota {
    bytes: u64,
    used: Mutex<Used>,
}

#[derive(Debug)]
struct Used {
    bytes: u64,
    /// When the store was last measured, if ever.
    measured: Option<Instant>,
}

impl Quota {
    /// Creates a quota of `bytes`.
    pub fn new(bytes: u64) -> Self {
        let used = Used {
            bytes: 0,
            measured: None,
        };
        Self {
            bytes,
            used: Mutex::new(used),
        }
    }

    /// Admits a write of `cost` bytes if it is known to fit, and adds it to the used space. On
    /// `false`, the estimate is too high or too old, and the caller must measure the store.
    pub fn admit(&self, cost: u64) -> bool {
        let mut used = self.used.lock();
        used.is_fresh() && used.admit(cost, self.bytes)
    }

    /// Returns whether a fresh measurement shows that `cost` bytes do not fit.
    pub fn refuses(&self, cost: u64) -> bool {
        let used = self.used.lock();
        used.is_fresh() && used.with(cost) >= self.bytes
    }

    /// Extends the validity of the last measurement, so that other writes proceed while a slow new
    /// one runs.
    pub fn prolong(&self) {
        let mut used = self.used.lock();
        used.measured = used.measured.map(|_| Instant::now());
    }

    /// Admits a write by the last measurement, after a new one has failed.
    pub fn admit_unmeasured(&self, cost: u64) -> bool {
        self.prolong();
        self.admit(cost)
    }

    /// Records a new measurement and admits the write if it fits.
    pub fn admit_after(&self, used_bytes: u64, cost: u64) -> bool {
        let mut used = self.used.lock();
        *used = Used {
            bytes: used_bytes,
            measured: Some(Instant::now()),
        };
        used.admit(cost, self.bytes)
    }
}

impl Used {
    fn is_fresh(&self) -> bool {
        self.measured
            .is_some_and(|measured| measured.elapsed() < FRESH_FOR)
    }

    /// Returns the space that would be used after a write of `cost` bytes.
    fn with(&self, cost: u64) -> u64 {
        self.bytes.saturating_add(cost)
    }

    fn admit(&mut self, cost: u64, limit: u64) -> bool {
        let needed = self.with(cost);
        if needed < limit {
            self.bytes = needed;
        }
        needed < limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn admitted_writes_count_until_next_measurement() {
        let quota = Quota::new(100);
        assert!(!quota.admit(1), "the store has not been measured yet");
        assert!(quota.admit_after(50, 30));
        assert!(!quota.admit(20));
        assert!(quota.admit(19));
        assert!(!quota.admit_after(99, 1));
        assert!(quota.admit_after(10, 1));
    }

    #[tokio::test(start_paused = true)]
    async fn last_measurement_is_used_when_measuring_fails() {
        let quota = Quota::new(100);
        assert!(
            !quota.admit_unmeasured(1),
            "there is no earlier measurement"
        );
        assert!(quota.admit_after(50, 30));
        tokio::time::sleep(FRESH_FOR).await;
        assert!(!quota.admit(1));
        assert!(quota.admit_unmeasured(1));
        assert!(!quota.admit_unmeasured(19));
    }
}
