//! The measurements of one generator thread, and their merging across threads.
//!
//! A workload can have several *kinds* of operation, each with its own latencies. Its *headline*
//! kinds are those that count toward the totals. For example, the watch workload measures the put,
//! each watcher and the last watcher, but only the last watcher counts as an operation.

use hdrhistogram::Histogram;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// The resolution of the latency histograms.
const LATENCY_MIN_NS: u64 = 100;
/// Latencies are capped at one hour.
const LATENCY_MAX_NS: u64 = 3_600_000_000_000;
/// Three significant digits keep the error below 0.1 percent.
const LATENCY_DIGITS: u8 = 3;
/// The limit on distinct error messages, which keeps messages that contain numbers from exhausting
/// memory.
const ERROR_TEXTS_MAX: usize = 32;
const OTHER_ERRORS: &str = "other errors";
/// The time series is limited to one day. Later seconds count toward the last entry.
const SERIES_SECONDS_MAX: usize = 86_400;

/// The statistics of one second of the run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Second {
    /// Operations completed in this second.
    pub operations: u64,
    /// Errors in this second.
    pub errors: u64,
    /// Sum of the latencies, in nanoseconds.
    pub latency_sum_ns: u64,
    /// Largest latency, in nanoseconds.
    pub latency_max_ns: u64,
}

/// Everything measured by one thread, or by several once merged.
#[derive(Debug, Clone)]
pub struct Record {
    /// The end of the warm-up. Operations that were due earlier are ignored.
    start: Instant,
    /// The time of the latest error or completed headline operation.
    end: Instant,
    /// The latencies of each kind of operation.
    kinds: Vec<Histogram<u64>>,
    /// The indexes of the kinds that count toward the totals and the time series.
    headline: &'static [usize],
    errors: BTreeMap<String, u64>,
    series: Vec<Second>,
    unfinished: u64,
    unsent: u64,
    /// Why the server did not serve the run to its end, if it did not.
    breakdown: Option<String>,
}

impl Record {
    /// Creates an empty record for `kinds` kinds of operation, measured from `start`. Only the
    /// `headline` kinds count toward the totals and the time series.
    pub fn new(start: Instant, kinds: usize, headline: &'static [usize]) -> Self {
        Self {
            start,
            end: start,
            kinds: vec![empty_histogram(); kinds],
            headline,
            errors: BTreeMap::new(),
            series: Vec::new(),
            unfinished: 0,
            unsent: 0,
            breakdown: None,
        }
    }

    /// Records an operation scheduled at `due` and completed at `ended`, unless it was part of the
    /// warm-up. Returns whether it counted toward the totals.
    pub fn done(&mut self, kind: usize, due: Instant, ended: Instant) -> bool {
        if due < self.start {
            return false;
        }

        let latency_ns = ended.duration_since(due).as_nanos() as u64;
        self.kinds[kind].saturating_record(latency_ns);

        let is_headline = self.headline.contains(&kind);
        if is_headline {
            let second = self.second(ended);
            second.operations += 1;
            second.latency_sum_ns += latency_ns;
            second.latency_max_ns = second.latency_max_ns.max(latency_ns);
            self.end = self.end.max(ended);
        }
        is_headline
    }

    /// Records an operation that was scheduled at `due` and failed at `ended`.
    pub fn failed(&mut self, due: Instant, ended: Instant, text: String) {
        if due < self.start {
            return;
        }

        self.second(ended).errors += 1;
        self.end = self.end.max(ended);
        self.count_errors(text, 1);
    }

    /// Records the requests that at the end of the run had no response (`unfinished`), or were due
    /// but not sent (`unsent`).
    pub fn abandoned(&mut self, unfinished: u64, unsent: u64) {
        self.unfinished += unfinished;
        self.unsent += unsent;
    }

    /// Records that the server did not serve the run to its end. The first reason is kept.
    pub fn broke_down(&mut self, reason: String) {
        self.breakdown.get_or_insert(reason);
    }

    /// Merges in the record of another thread of the same run.
    pub fn merge(&mut self, other: Self) {
        self.end = self.end.max(other.end);
        self.unfinished += other.unfinished;
        self.unsent += other.unsent;
        self.breakdown = self.breakdown.take().or(other.breakdown);

        for (sum, part) in self.kinds.iter_mut().zip(&other.kinds) {
            add(sum, part);
        }
        for (text, count) in other.errors {
            self.count_errors(text, count);
        }

        if self.series.len() < other.series.len() {
            self.series.resize_with(other.series.len(), Second::default);
        }
        for (sum, part) in self.series.iter_mut().zip(&other.series) {
            sum.operations += part.operations;
            sum.errors += part.errors;
            sum.latency_sum_ns += part.latency_sum_ns;
            sum.latency_max_ns = sum.latency_max_ns.max(part.latency_max_ns);
        }
    }

    /// Merges in an earlier run, as if this run had followed it without a pause.
    pub fn prepend(&mut self, mut earlier: Self) {
        // The earlier run's seconds go first. This run's series is then empty, so that `merge`
        // copies the joined series instead of summing the two second by second.
        self.start -= earlier.elapsed();
        earlier.series.append(&mut self.series);
        self.merge(earlier);
    }

    /// Returns the latencies of one kind, in nanoseconds.
    pub fn kind(&self, kind: usize) -> &Histogram<u64> {
        &self.kinds[kind]
    }

    /// Returns the combined latencies of the headline kinds, in nanoseconds.
    pub fn headline(&self) -> Histogram<u64> {
        let mut all = empty_histogram();
        for &kind in self.headline {
            add(&mut all, &self.kinds[kind]);
        }
        all
    }

    /// Returns the time from the start of measuring to the last response.
    pub fn elapsed(&self) -> Duration {
        self.end.duration_since(self.start)
    }

    /// Returns the count of each error message.
    pub fn errors(&self) -> &BTreeMap<String, u64> {
        &self.errors
    }

    /// Returns the number of requests without a response at the end of the run.
    pub fn unfinished(&self) -> u64 {
        self.unfinished
    }

    /// Returns the number of requests that were due but never sent.
    pub fn unsent(&self) -> u64 {
        self.unsent
    }

    /// Returns why the server did not serve the run to its end, if it did not.
    pub fn breakdown(&self) -> Option<&str> {
        self.breakdown.as_deref()
    }

    /// Returns the per-second statistics from the start of measuring.
    pub fn series(&self) -> &[Second] {
        &self.series
    }

    /// Returns the entry of the time series for the second in which `ended` lies.
    fn second(&mut self, ended: Instant) -> &mut Second {
        let elapsed = ended.duration_since(self.start).as_secs() as usize;
        let index = elapsed.min(SERIES_SECONDS_MAX - 1);
        if self.series.len() <= index {
            self.series.resize_with(index + 1, Second::default);
        }
        &mut self.series[index]
    }

    fn count_errors(&mut self, text: String, count: u64) {
        let is_full = self.errors.len() >= ERROR_TEXTS_MAX && !self.errors.contains_key(&text);
        let text = if is_full {
            OTHER_ERRORS.to_owned()
        } else {
            text
        };
        *self.errors.entry(text).or_default() += count;
    }
}

fn empty_histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(LATENCY_MIN_NS, LATENCY_MAX_NS, LATENCY_DIGITS)
        .expect("the bounds are constants and in order")
}

fn add(sum: &mut Histogram<u64>, part: &Histogram<u64>) {
    sum.add(part)
        .expect("all histograms here have the same bounds");
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn warm_up_is_not_counted() {
        let start = Instant::now() + 10 * MS;
        let mut record = Record::new(start, 1, &[0]);
        record.done(0, start - MS, start + MS);
        record.failed(start - MS, start + MS, "late".into());
        assert_eq!((record.kind(0).len(), record.errors().len()), (0, 0));
        record.done(0, start, start + MS);
        assert_eq!(record.kind(0).len(), 1);
        assert_eq!(record.elapsed(), MS);
    }

    #[test]
    fn merge_combines_two_threads() {
        let start = Instant::now();
        let mut left = Record::new(start, 2, &[1]);
        let mut right = left.clone();
        left.done(0, start, start + 900 * MS);
        left.done(1, start, start + 2 * MS);
        right.done(1, start + 1000 * MS, start + 1004 * MS);
        right.failed(start, start + MS, "busy".into());
        right.abandoned(3, 2);
        left.merge(right);
        assert_eq!(
            (
                left.kind(0).len(),
                left.kind(1).len(),
                left.headline().len()
            ),
            (1, 2, 2)
        );
        // Kind 0 is not a headline kind, so its operation at 900 ms is not in the series.
        let operations: Vec<_> = left
            .series()
            .iter()
            .map(|second| second.operations)
            .collect();
        assert_eq!(operations, [1, 1]);
        assert_eq!(left.series()[0].errors, 1);
        assert_eq!(left.series()[1].latency_max_ns, 4_000_000);
        assert_eq!(left.errors().get("busy"), Some(&1));
        assert_eq!((left.unfinished(), left.unsent()), (3, 2));
        assert_eq!(left.elapsed(), 1004 * MS);
    }

    #[test]
    fn error_texts_are_bounded() {
        let start = Instant::now();
        let mut record = Record::new(start, 1, &[0]);
        for number in 0..100 {
            record.failed(start, start, format!("error {number}"));
        }
        assert_eq!(record.errors().len(), ERROR_TEXTS_MAX + 1);
        assert_eq!(record.errors()[OTHER_ERRORS], 100 - ERROR_TEXTS_MAX as u64);
        assert_eq!(record.errors().values().sum::<u64>(), 100);
    }
}
