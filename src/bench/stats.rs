//! The arithmetic of comparing runs.

use serde::Serialize;

/// The middle of some runs, and how far they lie apart.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Summary {
    /// The middle value; between the two middle ones if their number is even.
    pub median: f64,
    /// The smallest value.
    pub min: f64,
    /// The largest value.
    pub max: f64,
}

impl Summary {
    /// Of at least one run.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let (min, max) = (*values.first()?, *values.last()?);
        let upper = values.len() / 2;
        let lower = (values.len() - 1) / 2;
        Some(Self {
            median: (values[lower] + values[upper]) / 2.0,
            min,
            max,
        })
    }

    /// Largest minus smallest, in percent of the median.
    pub fn spread_percent(&self) -> f64 {
        ratio(self.max - self.min, self.median).unwrap_or(0.0) * 100.0
    }
}

/// How often an [`Interval`] may miss what it is for.
const MISS_PROBABILITY: f64 = 0.05;

/// The median of some values, and where that of very many more would lie, with a confidence of 95 % or more.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Interval {
    /// The middle value.
    pub median: f64,
    /// The lower end.
    pub low: f64,
    /// The upper end.
    pub high: f64,
}

impl Interval {
    /// Of six to a thousand values that are independent of each other, however they are distributed: each is below
    /// the true median as often as a coin shows heads (the sign test). Fewer have no such interval.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let count = values.len();
        // That exactly so many are below the median, and that no more are.
        let (mut exactly, mut at_most) = (0.5_f64.powi(count as i32), 0.0);
        let unlikely = (0..count).take_while(|&below| {
            at_most += exactly;
            exactly *= (count - below) as f64 / (below + 1) as f64;
            at_most <= MISS_PROBABILITY / 2.0
        });
        let left_out = unlikely.last()?;
        Some(Self {
            low: values[left_out],
            high: values[count - 1 - left_out],
            median: Summary::of(values)?.median,
        })
    }
}

/// `a / b`; nothing when `b` is zero.
pub fn ratio(a: f64, b: f64) -> Option<f64> {
    (b != 0.0).then(|| a / b)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn median(values: &[f64]) -> f64 {
        Summary::of(values.iter().copied()).unwrap().median
    }

    #[test]
    fn the_median_is_in_the_middle_and_outliers_do_not_move_it() {
        assert_eq!(median(&[7.0]), 7.0);
        assert_eq!(median(&[9.0, 1.0, 5.0]), 5.0);
        assert_eq!(median(&[9.0, 1.0, 5.0, 7.0]), 6.0);
        assert_eq!(median(&[1e9, 1.0, 5.0]), 5.0);
        assert_eq!(Summary::of([]), None);
    }

    #[test]
    fn the_spread_is_relative_to_the_median() {
        let summary = Summary::of([90.0, 100.0, 120.0]).unwrap();
        assert_eq!((summary.min, summary.max), (90.0, 120.0));
        assert_eq!(summary.spread_percent(), 30.0);
        assert_eq!(Summary::of([0.0]).unwrap().spread_percent(), 0.0);
    }

    /// The ranks are those of the tables of the sign test.
    #[test]
    fn an_interval_is_between_two_ranks() {
        let ranks = |count: u32| {
            let interval = Interval::of((1..=count).rev().map(f64::from))?;
            Some((interval.low, interval.median, interval.high))
        };
        assert_eq!((ranks(0), ranks(5)), (None, None));
        assert_eq!(ranks(6), Some((1.0, 3.5, 6.0)));
        assert_eq!(ranks(9), Some((2.0, 5.0, 8.0)));
        assert_eq!(ranks(20), Some((6.0, 10.5, 15.0)));
        assert_eq!(ranks(100), Some((40.0, 50.5, 61.0)));
        assert_eq!(ranks(1000), Some((469.0, 500.5, 532.0)));
    }

    #[test]
    fn a_ratio_needs_something_to_compare_with() {
        assert_eq!(ratio(3.0, 2.0), Some(1.5));
        assert_eq!(ratio(0.0, 2.0), Some(0.0));
        assert_eq!(ratio(3.0, 0.0), None);
    }
}
