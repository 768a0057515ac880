//! Reads a process's memory use once it has stabilized.

use super::super::process::Usage;
use anyhow::Result;
use std::{collections::VecDeque, time::Duration};

/// The number of sampling intervals over which the readings must agree.
const SAMPLES: usize = 8;
/// The maximum wait, as a multiple of the required stable time.
const TIMEOUT_FACTOR: usize = 10;
/// The absolute difference up to which samples agree.
const TOLERANCE_BYTES: u64 = 64 << 10;
/// Samples also agree if they differ by at most the memory size divided by this.
const TOLERANCE_PART: u64 = 1000;

/// A reading of resident memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryReading {
    /// The resident bytes.
    pub bytes: u64,
    /// Whether the reading was stable. If not, `bytes` is simply the last sample.
    pub is_steady: bool,
}

/// Returns the resident memory of process `pid` once it has been stable for `stable_time`, or on
/// timeout.
pub async fn read_when_stable(pid: u32, stable_time: Duration) -> Result<MemoryReading> {
    let mut samples = Samples::default();
    let mut clock = tokio::time::interval(stable_time / SAMPLES as u32);
    for _ in 0..SAMPLES * TIMEOUT_FACTOR {
        clock.tick().await;
        samples.add(Usage::of(pid)?.resident_bytes);
        if samples.agree() {
            break;
        }
    }
    Ok(MemoryReading {
        bytes: samples.last(),
        is_steady: samples.agree(),
    })
}

/// A sliding window of samples.
#[derive(Debug, Default)]
struct Samples(VecDeque<u64>);

impl Samples {
    fn add(&mut self, bytes: u64) {
        // `SAMPLES` intervals need one more sample.
        if self.0.len() > SAMPLES {
            self.0.pop_front();
        }
        self.0.push_back(bytes);
    }

    fn last(&self) -> u64 {
        self.0.back().copied().unwrap_or_default()
    }

    fn agree(&self) -> bool {
        let (Some(least), Some(most)) = (self.0.iter().min(), self.0.iter().max()) else {
            return false;
        };
        self.0.len() > SAMPLES && most - least <= TOLERANCE_BYTES.max(most / TOLERANCE_PART)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples(bytes: impl IntoIterator<Item = u64>) -> Samples {
        let mut samples = Samples::default();
        bytes.into_iter().for_each(|bytes| samples.add(bytes));
        samples
    }

    #[test]
    fn stable_when_the_whole_window_agrees() {
        let still = 100 << 20;
        assert!(!samples([]).agree());
        assert!(!samples([still; SAMPLES]).agree(), "not for long enough");
        assert!(samples([still; SAMPLES + 1]).agree());
        let jump = still * 2;
        let moved = |after| samples([jump].into_iter().chain(vec![still; after]));
        assert!(!moved(SAMPLES).agree());
        assert!(moved(SAMPLES + 1).agree(), "old samples leave the window");
        assert_eq!(moved(1).last(), still);
    }

    #[test]
    fn small_changes_are_tolerated() {
        let around = |bytes: u64, by: u64| {
            let all = (0..=SAMPLES as u64).map(|index| bytes + index % 2 * by);
            samples(all).agree()
        };
        assert!(around(1 << 20, TOLERANCE_BYTES));
        assert!(!around(1 << 20, TOLERANCE_BYTES + 1));
        assert!(around(1 << 30, 1 << 20));
        assert!(!around(1 << 30, 2 << 20));
    }
}
