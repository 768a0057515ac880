//! Statistics for comparing runs.

use serde::Serialize;

/// The median and range of several runs.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Summary {
    /// The median, which for an even count is the mean of the two middle values.
    pub median: f64,
    /// The smallest value.
    pub min: f64,
    /// The largest value.
    pub max: f64,
}

impl Summary {
    /// Summarizes `values`, or returns `None` if there are none.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let min = *values.first()?;
        let max = *values.last()?;

        let upper = values.len() / 2;
        let lower = (values.len() - 1) / 2;
        Some(Self {
            median: (values[lower] + values[upper]) / 2.0,
            min,
            max,
        })
    }

    /// Returns the range as a percentage of the median.
    pub fn spread_percent(&self) -> f64 {
        ratio(self.max - self.min, self.median).unwrap_or(0.0) * 100.0
    }
}

/// The significance level of an [`Interval`].
const MISS_PROBABILITY: f64 = 0.05;

/// A sample median with a confidence interval of at least 95 % for the true median.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Interval {
    /// The sample median.
    pub median: f64,
    /// The lower bound.
    pub low: f64,
    /// The upper bound.
    pub high: f64,
}

impl Interval {
    /// Computes the distribution-free (sign test) interval of up to 1,000 independent values.
    /// Returns `None` for fewer than six.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let count = values.len();

        // The interval leaves out the same number of values at both ends: as many as possible
        // while the true median stays unlikely to lie beyond either end.
        //
        // `exactly` and `at_most` are the binomial probabilities that exactly, and at most, `below`
        // values lie under the true median.
        let mut exactly = 0.5_f64.powi(count as i32);
        let mut at_most = 0.0;
        let mut left_out = None;
        for below in 0..count {
            at_most += exactly;
            exactly *= (count - below) as f64 / (below + 1) as f64;
            if at_most > MISS_PROBABILITY / 2.0 {
                break;
            }
            left_out = Some(below);
        }
        let left_out = left_out?;

        Some(Self {
            low: values[left_out],
            high: values[count - 1 - left_out],
            median: Summary::of(values)?.median,
        })
    }
}

/// Returns `a / b`, or `None` if `b` is zero.
pub fn ratio(a: f64, b: f64) -> Option<f64> {
    if b == 0.0 {
        return None;
    }
    Some(a / b)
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

    /// The expected ranks come from sign test tables.
    #[test]
    fn interval_matches_sign_test_ranks() {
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
    fn ratio_is_none_for_a_zero_divisor() {
        assert_eq!(ratio(3.0, 2.0), Some(1.5));
        assert_eq!(ratio(0.0, 2.0), Some(0.0));
        assert_eq!(ratio(3.0, 0.0), None);
    }
}
