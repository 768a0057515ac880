//! Runs a workload on several servers in alternation and compares the first with the others.

use super::plan::Plan;
use super::report::{Report, time};
use super::runner::Prepared;
use super::stats::{Interval, Summary, ratio};
use super::stop::Stop;
use super::target::{BenchServer, BenchServers};
use crate::output::{bytes, or_dash, round, table};
use anyhow::Result;
use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;

/// All runs of one workload, with their summaries.
#[derive(Debug, Serialize)]
pub struct Comparison {
    /// One summary per server, in command-line order.
    pub sides: Vec<ServerSummary>,
    /// The first server against each of the others.
    pub ratios: Vec<Ratio>,
    /// Every run, in execution order.
    pub runs: Vec<Report>,
}

/// The summary of one server's runs.
#[derive(Debug, Serialize)]
pub struct ServerSummary {
    /// Name of the server.
    pub server: String,
    /// Operations per second.
    pub operations_per_second: Summary,
    /// Median latency in microseconds.
    pub p50_us: Summary,
    /// 99th percentile latency in microseconds.
    pub p99_us: Summary,
    /// Failed requests across all runs.
    pub error_count: u64,
    /// Resident memory after the last run, if the process is known.
    pub resident_bytes: Option<u64>,
    /// CPU milliseconds per operation across all runs, if the process is known.
    pub cpu_ms_per_operation: Option<f64>,
    /// The CPU cost of the load generator and of each `--watch-pid` process.
    pub others: Vec<OtherCost>,
}

/// The CPU cost of a process other than the server.
#[derive(Debug, Serialize)]
pub struct OtherCost {
    /// Name of the process.
    pub name: String,
    /// CPU milliseconds per operation across all runs.
    pub cpu_ms_per_operation: Option<f64>,
}

/// The first server's medians divided by another server's.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Ratio {
    /// The first server.
    pub server: String,
    /// The other server.
    pub against: String,
    /// The throughput ratio; higher is better.
    pub throughput: Option<f64>,
    /// The confidence interval of the per-round throughput ratios, which are less sensitive to
    /// drift in machine speed.
    pub throughput_by_round: Option<Interval>,
    /// The median latency ratio; lower is better.
    pub p50: Option<f64>,
    /// The 99th percentile latency ratio; lower is better.
    pub p99: Option<f64>,
}

/// Runs `plan` on every server in each round, after sending each `overwrites` extra puts.
///
/// Completed runs are returned even after a stop or a failure; the second result holds the failure.
pub async fn run(
    plan: &Arc<Plan>,
    servers: &BenchServers,
    overwrites: u64,
    stop: &Arc<Stop>,
) -> Result<(Comparison, Result<()>)> {
    let mut prepared = Vec::new();
    let mut runs = Vec::new();
    let running = prepare_and_run(plan, servers, overwrites, stop, &mut prepared, &mut runs);
    let mut outcome = running.await;
    for prepared_server in prepared {
        let closed = prepared_server.close().await;
        outcome = outcome.and(closed);
    }

    let names = servers.all.iter().map(|server| server.name.as_str());
    match outcome {
        Err(error) if runs.is_empty() => Err(error),
        outcome => Ok((Comparison::of(names, runs), outcome)),
    }
}

/// Adds to `prepared` and `runs` as it goes, so that the caller can close the servers and report
/// the completed runs even after a failure.
async fn prepare_and_run(
    plan: &Arc<Plan>,
    servers: &BenchServers,
    overwrites: u64,
    stop: &Arc<Stop>,
    prepared: &mut Vec<Prepared>,
    runs: &mut Vec<Report>,
) -> Result<()> {
    for server in &servers.all {
        let prepared_server = Prepared::new(plan, servers, server, stop).await?;
        let written = prepared_server.write(plan, overwrites, stop).await;
        prepared.push(prepared_server);
        written?;
    }
    let run_order = servers.all.iter().zip(&*prepared).collect();
    alternate(plan, run_order, servers, stop, runs).await
}

/// Runs the rounds on prepared servers. The order is shuffled after the first round. Otherwise
/// periodic or leftover database work would always hit the same server.
pub async fn alternate(
    plan: &Arc<Plan>,
    mut run_order: Vec<(&BenchServer, &Prepared)>,
    servers: &BenchServers,
    stop: &Arc<Stop>,
    runs: &mut Vec<Report>,
) -> Result<()> {
    let mut random = SmallRng::seed_from_u64(plan.data.seed);
    for _ in 0..servers.rounds {
        for (server, prepared) in &run_order {
            tokio::select! {
                () = tokio::time::sleep(servers.rest) => {}
                () = stop.wait() => {}
            }
            if stop.is_set() {
                break;
            }

            let measured = prepared.run(plan, &server.name, stop).await?;
            runs.push(Report::new(&server.name, plan, &measured, stop.is_set()));
            measured.usage_result?;
        }
        run_order.shuffle(&mut random);
    }
    Ok(())
}

impl Comparison {
    /// Fails if any run fails [`Report::check`], or the first server misses a threshold.
    pub fn check(&self, servers: &BenchServers) -> Result<()> {
        for run in &self.runs {
            run.check(servers.max_error_rate)?;
        }
        servers
            .thresholds
            .check_runs(&servers.all[0].name, &self.runs)
    }

    /// Summarizes the `runs` of the servers with these `names`.
    pub fn of<'a>(names: impl Iterator<Item = &'a str>, runs: Vec<Report>) -> Self {
        let sides: Vec<_> = names
            .filter_map(|name| ServerSummary::of(name, &runs))
            .collect();
        let ratios = match sides.split_first() {
            Some((first, others)) => others
                .iter()
                .map(|other| first.against(other, &runs))
                .collect(),
            None => Vec::new(),
        };
        Self {
            sides,
            ratios,
            runs,
        }
    }

    /// Returns the first throughput ratio that is below `least` or unknown.
    pub fn below(&self, least: f64) -> Option<&Ratio> {
        self.ratios
            .iter()
            .find(|ratio| ratio.throughput.is_none_or(|throughput| throughput < least))
    }

    /// Formats the comparison as human-readable text.
    pub fn text(&self) -> String {
        format!(
            "{}\n\n{}\n{}",
            self.summary_text(),
            self.ratios_text(),
            self.errors_text()
        )
    }

    fn summary_text(&self) -> String {
        let columns = [
            "SERVER", "RUNS", "OPS/S", "SPREAD", "P50", "P99", "ERRORS", "MEMORY", "CPU/OP",
            "OTHERS",
        ];
        let mut summary = table(&columns, &columns[1..columns.len() - 1]);
        for side in &self.sides {
            let runs = self.runs.iter().filter(|run| run.counts_for(&side.server));
            summary.add_row([
                side.server.clone(),
                runs.count().to_string(),
                format!("{:.0}", side.operations_per_second.median),
                format!("{:.0} %", side.operations_per_second.spread_percent()),
                time(side.p50_us.median),
                time(side.p99_us.median),
                side.error_count.to_string(),
                or_dash(side.resident_bytes.map(bytes)),
                or_dash(side.cpu_ms_per_operation.map(|ms| time(ms * 1000.0))),
                side.others_text(),
            ]);
        }
        summary.draw()
    }

    fn ratios_text(&self) -> String {
        let columns = ["RATIO", "THROUGHPUT", "P50", "P99", "BY ROUND (95 %)"];
        let mut ratios = table(&columns, &columns[1..]);
        for ratio in &self.ratios {
            let cell = |value: Option<f64>| or_dash(value.map(|value| format!("{value:.2}x")));
            let by_round = ratio
                .throughput_by_round
                .map(|Interval { median, low, high }| {
                    format!("{median:.2}x ({low:.2} to {high:.2})")
                });
            ratios.add_row([
                format!("{} / {}", ratio.server, ratio.against),
                cell(ratio.throughput),
                cell(ratio.p50),
                cell(ratio.p99),
                or_dash(by_round),
            ]);
        }
        ratios.draw()
    }

    fn errors_text(&self) -> String {
        let mut counts: BTreeMap<(&str, &str), u64> = BTreeMap::new();
        for run in &self.runs {
            for error in &run.errors {
                *counts.entry((&run.server, &error.text)).or_default() += error.count;
            }
        }
        counts
            .into_iter()
            .map(|((server, text), count)| format!("\n{server}: error {count}x  {text}"))
            .collect()
    }
}

impl ServerSummary {
    /// Summarizes the runs of server `name`, or returns `None` if it has none.
    fn of(name: &str, runs: &[Report]) -> Option<Self> {
        let server_runs: Vec<_> = runs.iter().filter(|run| run.counts_for(name)).collect();
        let last_process = server_runs.iter().rev().find_map(|run| run.process);
        let others = server_runs.first().map_or(&[][..], |run| &run.others);
        let others = others.iter().enumerate().map(|(index, other)| OtherCost {
            name: other.name.clone(),
            cpu_ms_per_operation: cpu_ms_per_operation(&server_runs, |run| {
                Some(run.others.get(index)?.process.cpu_seconds)
            }),
        });

        Some(Self {
            server: name.to_owned(),
            operations_per_second: Summary::of(
                server_runs.iter().map(|run| run.operations_per_second),
            )?,
            p50_us: Summary::of(server_runs.iter().map(|run| run.latency.p50_us))?,
            p99_us: Summary::of(server_runs.iter().map(|run| run.latency.p99_us))?,
            error_count: server_runs.iter().map(|run| run.error_count).sum(),
            resident_bytes: last_process.map(|process| process.resident_bytes),
            cpu_ms_per_operation: cpu_ms_per_operation(&server_runs, |run| {
                Some(run.process?.cpu_seconds)
            }),
            others: others.collect(),
        })
    }

    /// Formats the CPU cost per operation of the other processes.
    pub fn others_text(&self) -> String {
        let cost = |other: &OtherCost| {
            let cost = or_dash(other.cpu_ms_per_operation.map(|ms| time(ms * 1000.0)));
            format!("{} {cost}", other.name)
        };
        let costs: Vec<_> = self.others.iter().map(cost).collect();
        costs.join(", ")
    }

    /// Returns this server's operations per second in each round.
    fn rates(&self, runs: &[Report]) -> impl Iterator<Item = f64> {
        let server_runs = runs.iter().filter(|run| run.counts_for(&self.server));
        server_runs.map(|run| run.operations_per_second)
    }

    /// Divides this server's results by those of `other`.
    fn against(&self, other: &Self, runs: &[Report]) -> Ratio {
        let of_medians = |dividend: &Summary, divisor: &Summary| {
            ratio(dividend.median, divisor.median).map(|ratio| round(ratio, 3))
        };
        // A run without operations reports a latency of 0, which is meaningless.
        let of_latency = |dividend: &Summary, divisor: &Summary| {
            if dividend.min > 0.0 && divisor.min > 0.0 {
                of_medians(dividend, divisor)
            } else {
                None
            }
        };

        let rounds = self.rates(runs).zip(other.rates(runs));
        let by_round =
            rounds.filter_map(|(dividend, divisor)| Some(round(ratio(dividend, divisor)?, 3)));
        Ratio {
            server: self.server.clone(),
            against: other.server.clone(),
            throughput: of_medians(&self.operations_per_second, &other.operations_per_second),
            throughput_by_round: Interval::of(by_round),
            p50: of_latency(&self.p50_us, &other.p50_us),
            p99: of_latency(&self.p99_us, &other.p99_us),
        }
    }
}

/// Returns a process's CPU cost per operation, over the runs where its CPU time is known.
fn cpu_ms_per_operation(
    runs: &[&Report],
    cpu_seconds: impl Fn(&Report) -> Option<f64>,
) -> Option<f64> {
    let known = runs
        .iter()
        .filter_map(|&run| Some((cpu_seconds(run)?, run.operations)));
    let (cpu_seconds, operations): (Vec<f64>, Vec<u64>) = known.unzip();
    let operations = operations.iter().sum::<u64>() as f64;
    let cpu_ms = cpu_seconds.iter().sum::<f64>() * 1000.0;
    Some(round(ratio(cpu_ms, operations)?, 4))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn side(server: &str, operations_per_second: f64, p50_us: f64) -> ServerSummary {
        let summary = |median| Summary {
            median,
            min: median,
            max: median,
        };
        ServerSummary {
            server: server.to_owned(),
            operations_per_second: summary(operations_per_second),
            p50_us: summary(p50_us),
            p99_us: summary(2.0 * p50_us),
            error_count: 0,
            resident_bytes: None,
            cpu_ms_per_operation: None,
            others: Vec::new(),
        }
    }

    fn comparison(ratios: Vec<Ratio>) -> Comparison {
        Comparison {
            sides: Vec::new(),
            ratios,
            runs: Vec::new(),
        }
    }

    #[test]
    fn ratios_are_first_over_other() {
        let ratio = side("a", 300.0, 50.0).against(&side("b", 200.0, 100.0), &[]);
        assert_eq!(
            (ratio.throughput, ratio.p50, ratio.p99),
            (Some(1.5), Some(0.5), Some(0.5))
        );
        let nothing = side("a", 300.0, 50.0).against(&side("b", 0.0, 0.0), &[]);
        assert_eq!(nothing.throughput, None);
        let nothing = side("a", 0.0, 0.0).against(&side("b", 200.0, 100.0), &[]);
        assert_eq!((nothing.p50, nothing.p99), (None, None));
    }

    #[test]
    fn below_finds_low_and_unknown_ratios() {
        let good = side("a", 300.0, 1.0).against(&side("b", 200.0, 1.0), &[]);
        let bad = side("a", 300.0, 1.0).against(&side("c", 400.0, 1.0), &[]);
        let unknown = side("a", 300.0, 1.0).against(&side("d", 0.0, 1.0), &[]);
        assert_eq!(comparison(vec![good.clone()]).below(1.2), None);
        assert_eq!(
            comparison(vec![good.clone(), bad.clone()]).below(1.2),
            Some(&bad)
        );
        assert_eq!(
            comparison(vec![good, unknown.clone()]).below(1.2),
            Some(&unknown)
        );
    }
}
