//! The search for the largest cluster that holds a latency limit.

/// The growth per step until a size fails. It is small because each new node must be written first.
const GROWTH: f64 = 1.5;

/// The sizes, in nodes, that enclose the result.
#[derive(Debug, Default, serde::Serialize)]
pub struct Search {
    /// The largest size that held the limit.
    pub largest_held: Option<u64>,
    /// The smallest size that did not hold it.
    pub smallest_missed: Option<u64>,
}

impl Search {
    /// Records the result of a step and returns the next size, up to `max`. Returns `None` once the
    /// two bounds differ by at most `percent` of the lower one.
    pub fn next(&mut self, nodes: u64, held: bool, percent: u64, max: u64) -> Option<u64> {
        if held {
            self.largest_held = Some(nodes);
        } else {
            self.smallest_missed = Some(nodes);
        }

        let low = self.largest_held.unwrap_or(0);
        let Some(high) = self.smallest_missed else {
            if low >= max {
                return None;
            }
            let grown = (low as f64 * GROWTH).ceil() as u64;
            return Some(grown.min(max));
        };

        let tolerance = (low * percent / 100).max(1);
        if high - low <= tolerance {
            return None;
        }
        Some(low.midpoint(high))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(start: u64, capacity: u64) -> Vec<u64> {
        let mut search = Search::default();
        let next = |&nodes: &u64| search.next(nodes, nodes <= capacity, 10, 5000);
        std::iter::successors(Some(start), next).collect()
    }

    #[test]
    fn search_grows_and_then_bisects_to_the_precision() {
        assert_eq!(sizes(1000, 2000), [1000, 1500, 2250, 1875, 2062]);
        assert_eq!(sizes(1000, 300), [1000, 500, 250, 375, 312, 281, 296]);
        assert_eq!(sizes(3000, 9000), [3000, 4500, 5000]);
        assert_eq!(sizes(4, 0), [4, 2, 1]);
    }
}
