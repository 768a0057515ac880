//! The page of `bench --html`: rates and latency percentiles for each server.

use super::report::Report;
use super::stats::Summary;
use crate::error::UsageError;
use crate::output::html::chart::{Axis, Series, lines};
use crate::output::html::{Page, bar_table};
use crate::output::{round, time};
use anyhow::Result;
use std::path::Path;

/// A run's last second is left out if it is shorter than this, because its rate would be noise.
const PARTIAL_SECONDS_MIN: f64 = 0.25;

const SECONDS: Axis = Axis {
    title: "Seconds",
    is_logarithmic: false,
    label: |seconds| seconds.to_string(),
};
const RATE: Axis = Axis {
    title: "Operations per second",
    is_logarithmic: false,
    label: |rate| rate.to_string(),
};
/// The value n on this axis stands for the latency that one in n operations exceeds. So 10, 100 and
/// 1,000 are evenly spaced, and are labeled 90%, 99% and 99.9%.
const PERCENTILE: Axis = Axis {
    title: "Percentile",
    is_logarithmic: true,
    label: |one_in| format!("{}%", round(100.0 - 100.0 / one_in, 8)),
};
const LATENCY: Axis = Axis {
    title: "Latency",
    is_logarithmic: true,
    label: time,
};

/// The page, if `--html` is set.
pub struct Plots(Option<Page>);

impl Plots {
    /// Fails if `path` cannot be written.
    pub fn new(path: Option<&Path>) -> Result<Self> {
        let page = path.map(|path| Page::new(path, "kvtool bench"));
        let page = page
            .transpose()
            .map_err(|error| UsageError::new(error.to_string()))?;
        Ok(Self(page))
    }

    /// Adds the runs of one workload.
    pub fn add(&mut self, title: &str, runs: &[Report]) {
        let (Some(page), Some(first)) = (&mut self.0, runs.first()) else {
            return;
        };

        let servers = group_by_server(runs);
        let plot = |x: &Axis, y: &Axis, points: fn(&Report) -> Vec<(f64, f64)>| {
            let series = servers.iter().map(|(name, runs)| Series {
                name,
                lines: runs.iter().map(|run| points(run)).collect(),
            });
            lines(x, y, &Vec::from_iter(series))
        };
        let columns = [
            "Server", "Runs", "Ops/s", "p50", "p90", "p99", "p99.9", "Errors",
        ];
        let figures = [
            plot(&SECONDS, &RATE, rates),
            plot(&PERCENTILE, &LATENCY, latencies),
            bar_table(&columns, servers.iter().map(|(name, runs)| row(name, runs))),
        ];

        let interrupted = if runs.iter().any(|run| run.interrupted) {
            " The benchmark was interrupted."
        } else {
            ""
        };
        let text = format!(
            "{}. Each line is one run, and the table has the medians of the runs.{interrupted}",
            first.settings.text()
        );
        page.section(title, &text, figures);
    }

    /// Writes the page.
    pub fn write(self) -> Result<()> {
        self.0.map_or(Ok(()), Page::write)
    }
}

/// Returns the name and the valid runs of each server, in the order of their first runs.
fn group_by_server(runs: &[Report]) -> Vec<(&str, Vec<&Report>)> {
    let mut servers: Vec<(&str, Vec<&Report>)> = Vec::new();
    for run in runs.iter().filter(|run| run.counts_for(&run.server)) {
        match servers.iter_mut().find(|(name, _)| *name == run.server) {
            Some((_, runs)) => runs.push(run),
            None => servers.push((&run.server, vec![run])),
        }
    }
    servers
}

/// Returns the rate in the middle of each second. Seconds without a response have a rate of 0.
fn rates(run: &Report) -> Vec<(f64, f64)> {
    let mut points = Vec::new();
    for second in 0..run.seconds.ceil() as usize {
        let length = (run.seconds - second as f64).min(1.0);
        if second > 0 && length < PARTIAL_SECONDS_MIN {
            continue;
        }
        let operations = run.series.get(second).map_or(0, |counts| counts.operations);
        points.push((second as f64 + length / 2.0, operations as f64 / length));
    }
    points
}

/// Returns the latency at each percentile. The 100th would be infinite on the [`PERCENTILE`] axis.
/// So the slowest of 5,000 operations, for example, is drawn at one in 5,000, which is 99.98%.
fn latencies(run: &Report) -> Vec<(f64, f64)> {
    let points = run.percentiles.iter().map(|step| {
        let one_in = 100.0 / (100.0 - step.percentile);
        (one_in.min(run.operations as f64), step.latency_us)
    });
    points.collect()
}

/// Returns the cells of a server's row in the table, and the rate that its bar shows.
fn row(server: &str, runs: &[&Report]) -> (Vec<String>, f64) {
    let median = |metric: fn(&Report) -> f64| {
        Summary::of(runs.iter().map(|run| metric(run))).map_or(0.0, |summary| summary.median)
    };
    let rate = median(|run| run.operations_per_second);
    let errors: u64 = runs.iter().map(|run| run.error_count).sum();

    let cells = vec![
        server.to_owned(),
        runs.len().to_string(),
        format!("{rate:.0}"),
        time(median(|run| run.latency.p50_us)),
        time(median(|run| run.latency.p90_us)),
        time(median(|run| run.latency.p99_us)),
        time(median(|run| run.latency.p999_us)),
        errors.to_string(),
    ];
    (cells, rate)
}
