//! The rows of the standard suite and their performance goals.

use super::super::{compare::Ratio, plan::Workload};
use serde::Serialize;

/// The default number of keys of a row.
const KEYS: u64 = 10_000;
/// The number of keys for `page-few`, the reference for `page-many`.
const FEW_KEYS: u64 = 1_000;
const PAGE_KEYS: u64 = 500;
const WATCHERS_PER_STREAM: u64 = 100;
/// The data set of the rows with large values. With `--only`, it selects them all.
pub const LARGE: &str = "large";
/// The number of clients in the large rows, except for the list.
pub const LARGE_CLIENTS: u64 = 64;

/// One benchmark of the suite: a workload, its load and its goals.
pub struct Row {
    /// The name used with `--only`.
    pub name: &'static str,
    /// The human-readable title.
    pub title: &'static str,
    /// The requests to send.
    pub workload: Workload,
    /// The number of clients.
    pub clients: u64,
    /// The name of the data set. Rows with the same name share their keys.
    pub data: &'static str,
    /// The number of keys in the data set.
    pub keys: u64,
    /// The preparation before the first run.
    pub setup: Setup,
    /// The metric that the goals apply to.
    pub metric: Metric,
    /// The limits on the row's ratios.
    pub goals: &'static [Goal],
}

/// The preparation before the first run of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setup {
    /// No preparation.
    Nothing,
    /// Every key is written.
    Prefill,
    /// Every key is written, and then overwritten.
    Overwrite,
    /// The run itself writes the keys of the large rows.
    Fill,
    /// The keys of the large rows exist.
    Filled,
    /// The keys of the large rows exist, and the server is compacted during the run.
    Compact,
}

/// The metric that a row's goals apply to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Metric {
    /// Throughput; higher is better.
    OperationsPerSecond,
    /// Median latency; lower is better.
    P50,
}

/// A limit on the ratio of the first server's result to another's. For example, `at_least(4.0)`
/// asks for four times the throughput, and `at_most(0.5)` for half the median latency.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Goal {
    /// Whether the goal applies against the no-op server instead of a real one.
    pub noop: bool,
    bound: Bound,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Bound {
    AtLeast(f64),
    AtMost(f64),
}

/// Whether one goal is met against one server.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Verdict {
    against: String,
    goal: String,
    ratio: Option<f64>,
    met: bool,
}

const ONE_PUT: &[Goal] = &[at_most(0.6)];
const PUT: &[Goal] = &[at_least(1.5), at_least_of_noop(0.75)];
const TXN_PUT: &[Goal] = &[at_least(4.0), at_least_of_noop(0.7)];
const GET: &[Goal] = &[at_least(4.0), at_least_of_noop(0.9)];
const LIST: &[Goal] = &[at_most(0.35)];
const WATCH: &[Goal] = &[at_most(0.4)];
const PAGE: &[Goal] = &[at_most(0.01)];
const LARGE_RATE: &[Goal] = &[at_least(3.0)];
const LARGE_LIST: &[Goal] = &[at_most(0.5)];

const fn at_least(ratio: f64) -> Goal {
    Goal {
        noop: false,
        bound: Bound::AtLeast(ratio),
    }
}

const fn at_least_of_noop(ratio: f64) -> Goal {
    Goal {
        noop: true,
        bound: Bound::AtLeast(ratio),
    }
}

const fn at_most(ratio: f64) -> Goal {
    Goal {
        noop: false,
        bound: Bound::AtMost(ratio),
    }
}

const LIST_ALL: Workload = Workload::Range {
    serializable: false,
    keys_only: false,
    count_only: false,
    stream: false,
};
const UPDATE: Workload = Workload::TxnPut { create_percent: 0 };
const GET_ONE: Workload = Workload::Get {
    serializable: false,
};

/// Returns the rows with small values in execution order. The last one pages through `keys` keys.
///
/// The list rows run first, before other rows have grown the server, and the large key space comes
/// last.
pub fn rows(keys: u64) -> Vec<Row> {
    let page = Workload::Page {
        limit: PAGE_KEYS,
        walk: false,
    };
    vec![
        row("list-fresh", "list 10,000 keys, fresh", &LIST_ALL, 1, LIST)
            .latency()
            .data("list", KEYS),
        row(
            "list-overwritten",
            "the same after overwrites",
            &LIST_ALL,
            1,
            LIST,
        )
        .latency()
        .data("list", KEYS)
        .setup(Setup::Overwrite),
        row("put-1", "put, 1 client", &Workload::Put, 1, ONE_PUT).latency(),
        row("put-64", "put, 64 clients", &Workload::Put, 64, PUT),
        row("put-1000", "put, 1000 clients", &Workload::Put, 1000, PUT),
        row(
            "txn-put-64",
            "compare and put, 64 clients",
            &UPDATE,
            64,
            TXN_PUT,
        ),
        row(
            "txn-put-1000",
            "compare and put, 1000 clients",
            &UPDATE,
            1000,
            TXN_PUT,
        ),
        row("get-64", "get, 64 clients", &GET_ONE, 64, GET),
        row("get-1000", "get, 1000 clients", &GET_ONE, 1000, GET),
        watch("watch-1000", "put seen by 1,000 watchers", 1_000),
        watch("watch-10000", "put seen by 10,000 watchers", 10_000),
        row("page-few", "page of 500 out of 1,000", &page, 1, &[])
            .latency()
            .data("few", FEW_KEYS),
        row("page-many", "page of 500 out of many", &page, 1, PAGE)
            .latency()
            .data("many", keys),
    ]
}

/// Returns the rows with large values in execution order. They fill `filled` keys, of which they
/// list `listed` and update `updated`.
pub fn large_rows(filled: u64, listed: u64, updated: u64) -> Vec<Row> {
    let put = &Workload::Put;
    vec![
        row(
            "large-fill-start",
            "4 KiB: start of the fill",
            put,
            LARGE_CLIENTS,
            &[],
        )
        .data(LARGE, listed)
        .setup(Setup::Fill),
        row(
            "large-fill",
            "4 KiB: whole fill",
            put,
            LARGE_CLIENTS,
            LARGE_RATE,
        )
        .data(LARGE, filled)
        .setup(Setup::Fill),
        row(
            "large-get",
            "4 KiB: get",
            &GET_ONE,
            LARGE_CLIENTS,
            LARGE_RATE,
        )
        .data(LARGE, filled)
        .setup(Setup::Filled),
        row(
            "large-list",
            "4 KiB: unpaged list",
            &LIST_ALL,
            1,
            LARGE_LIST,
        )
        .latency()
        .data(LARGE, listed)
        .setup(Setup::Filled),
        row(
            "large-steady",
            "4 KiB: compare and put, compacted",
            &UPDATE,
            LARGE_CLIENTS,
            LARGE_RATE,
        )
        .data(LARGE, updated)
        .setup(Setup::Compact),
    ]
}

/// Returns a row that measures throughput on the default keys, which are written beforehand.
fn row(
    name: &'static str,
    title: &'static str,
    workload: &Workload,
    clients: u64,
    goals: &'static [Goal],
) -> Row {
    Row {
        name,
        title,
        workload: workload.clone(),
        clients,
        data: "keys",
        keys: KEYS,
        setup: Setup::Prefill,
        metric: Metric::OperationsPerSecond,
        goals,
    }
}

fn watch(name: &'static str, title: &'static str, watchers: u64) -> Row {
    let workload = Workload::Watch {
        watchers,
        streams: watchers / WATCHERS_PER_STREAM,
        distinct: false,
        prev_kv: false,
        apart: false,
    };
    row(name, title, &workload, 1, WATCH)
        .latency()
        .data("watched", KEYS)
        .setup(Setup::Nothing)
}

impl Row {
    /// Returns whether this is one of the rows with large values.
    pub fn is_large(&self) -> bool {
        self.data == LARGE
    }

    /// Makes the goals apply to the median latency instead of the throughput.
    fn latency(self) -> Self {
        Self {
            metric: Metric::P50,
            ..self
        }
    }

    fn data(self, data: &'static str, keys: u64) -> Self {
        Self { data, keys, ..self }
    }

    fn setup(self, setup: Setup) -> Self {
        Self { setup, ..self }
    }
}

impl Metric {
    /// Returns the ratio for this metric.
    pub fn of(self, ratio: &Ratio) -> Option<f64> {
        match self {
            Self::OperationsPerSecond => ratio.throughput,
            Self::P50 => ratio.p50,
        }
    }
}

impl Goal {
    /// Checks `ratio` against this goal.
    pub fn verdict(&self, metric: Metric, ratio: &Ratio) -> Verdict {
        let measured = metric.of(ratio);
        let (sign, bound, met) = match self.bound {
            Bound::AtLeast(least) => (
                ">=",
                least,
                measured.is_some_and(|measured| measured >= least),
            ),
            Bound::AtMost(most) => (
                "<=",
                most,
                measured.is_some_and(|measured| measured <= most),
            ),
        };
        Verdict {
            against: ratio.against.clone(),
            goal: format!("{sign} {bound}x"),
            ratio: measured,
            met,
        }
    }
}

impl Verdict {
    /// Formats the verdict as human-readable text.
    pub fn text(&self) -> String {
        let met = if self.met { "met" } else { "missed" };
        format!("{} {}: {met}", self.goal, self.against)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ratio(throughput: Option<f64>, p50: Option<f64>) -> Ratio {
        Ratio {
            server: "ours".into(),
            against: "etcd".into(),
            throughput,
            throughput_by_round: None,
            p50,
            p99: None,
        }
    }

    #[test]
    fn a_goal_is_met_at_its_bound() {
        let met = |goal: Goal, metric, ratio| goal.verdict(metric, &ratio).met;
        let speed = Metric::OperationsPerSecond;
        assert!(met(at_least(1.5), speed, ratio(Some(1.5), Some(9.0))));
        assert!(!met(at_least(1.5), speed, ratio(Some(1.49), Some(0.1))));
        assert!(met(
            at_most(0.35),
            Metric::P50,
            ratio(Some(0.1), Some(0.35))
        ));
        assert!(!met(
            at_most(0.35),
            Metric::P50,
            ratio(Some(9.0), Some(0.36))
        ));
        assert!(!met(at_least(0.1), speed, ratio(None, Some(1.0))));
    }

    #[test]
    fn rows_have_different_names() {
        let rows = rows(1000);
        for (index, row) in rows.iter().enumerate() {
            let before = &rows[..index];
            assert!(
                before.iter().all(|other| other.name != row.name),
                "{}",
                row.name
            );
        }
    }
}
