//! `kvtool bench all`: runs each row of the standard suite and checks its performance goals.

mod rows;

use super::args::{DataArgs, LoadArgs, ServerArgs, Target};
use super::compare::{Comparison, Ratio, ServerSummary};
use super::machine::Machine;
use super::plan::Plan;
use super::plots::Plots;
use super::report::time;
use super::target::{BenchServers, ask_password};
use super::{check_interrupted, compare, stop_on_signals};
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::{OutputArgs, bytes, or_dash, round};
use crate::units::duration;
use anyhow::{Result, bail};
use clap::Args;
use comfy_table::{Table, presets};
use rows::{Metric, Row, Setup, Verdict, rows};
use serde::Serialize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

const VALUE_BYTES: usize = 256;
const KEY_BYTES: usize = 32;
const WARM_UP: Duration = Duration::from_secs(1);

/// Flags of `bench all`.
#[derive(Debug, Args)]
pub struct AllArgs {
    /// Run only these rows
    #[arg(long, value_name = "ROW,...", value_delimiter = ',')]
    only: Vec<String>,
    /// Duration of each run
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = duration::parse)]
    duration: Duration,
    /// Number of keys for the page-many row
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    keys: u64,
    /// Number of overwrites before the list-overwritten row
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    overwrites: u64,
    /// Prefix of all keys; each row adds its own sub-prefix
    #[arg(long, value_name = "TEXT", default_value = "bench/")]
    prefix: String,
    /// Also plot rates and latency percentiles in this HTML file
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    sides: ServerArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// The results of the suite.
#[derive(Debug, Serialize)]
struct SuiteReport {
    machine: Machine,
    interrupted: bool,
    rows: Vec<RowReport>,
}

#[derive(Debug, Serialize)]
struct RowReport {
    row: &'static str,
    title: &'static str,
    metric: Metric,
    sides: Vec<ServerSummary>,
    ratios: Vec<Ratio>,
    goals: Vec<Verdict>,
}

/// Runs the selected rows.
pub async fn run(args: &AllArgs) -> Result<()> {
    let mut sides = BenchServers::new(&args.sides, &args.client)?;
    if let Some(raw) = sides
        .all
        .iter()
        .find(|side| side.is_fdb_baseline() || side.is_shard())
    {
        return Err(UsageError::new(format!(
            "bench all measures only servers: measure {} with bench put",
            raw.name
        ))
        .into());
    }
    let rows = chosen(rows(args.keys), &args.only)?;
    let plans: Vec<_> = rows
        .iter()
        .map(|row| row.plan(args))
        .collect::<Result<_, _>>()?;
    let mut plots = Plots::new(args.html.as_deref())?;
    ask_password(&mut sides.all)?;
    let stop = stop_on_signals()?;
    let mut report = SuiteReport {
        machine: Machine::current(),
        interrupted: false,
        rows: Vec::new(),
    };
    let mut slow = None;
    let mut outcome = Ok(());
    for (row, plan) in rows.iter().zip(plans) {
        let overwrites = match row.setup {
            Setup::Overwrite => args.overwrites,
            _ => 0,
        };
        let compared = compare::run(&Arc::new(plan), &sides, overwrites, &stop).await;
        let (comparison, finished) = match compared {
            Ok(compared) => compared,
            Err(error) => {
                outcome = Err(error);
                break;
            }
        };
        let is_last = finished.is_err() || stop.is_set();
        if let Some(ratio) = sides.fail_below.and_then(|least| comparison.below(least)) {
            slow.get_or_insert(format!(
                "{}: {} against {}",
                row.name, ratio.server, ratio.against
            ));
        }
        // A run with too many errors fails the command, but the remaining rows still run.
        let checked = comparison.check(sides.max_error_rate);
        outcome = finished.and(outcome).and(checked);
        plots.add(&format!("{}: {}", row.name, row.title), &comparison.runs);
        report.rows.push(row.report(comparison, &sides));
        if is_last {
            break;
        }
    }
    report.interrupted = stop.is_set();
    // Print the completed rows even after a failure, because they are slow to obtain.
    if !report.rows.is_empty() {
        args.output.print(&report, SuiteReport::text)?;
        plots.write()?;
    }
    outcome?;
    match slow {
        Some(row) if !stop.is_set() => bail!("{row} is below --fail-below"),
        _ => check_interrupted(&stop),
    }
}

fn chosen(mut rows: Vec<Row>, only: &[String]) -> Result<Vec<Row>, UsageError> {
    let known = |name: &String| rows.iter().any(|row| row.name == name);
    if let Some(name) = only.iter().find(|name| !known(name)) {
        let names: Vec<_> = rows.iter().map(|row| row.name).collect();
        return Err(UsageError::new(format!(
            "unknown row {name}: the rows are {}",
            names.join(", ")
        )));
    }
    rows.retain(|row| only.is_empty() || only.iter().any(|name| name == row.name));
    Ok(rows)
}

impl Row {
    fn plan(&self, args: &AllArgs) -> Result<Plan, UsageError> {
        let load = LoadArgs {
            clients: self.clients,
            conns: None,
            threads: None,
            rate: None,
            total: None,
            duration: args.duration,
            warmup: WARM_UP,
        };
        let data = DataArgs {
            prefix: format!("{}{}/", args.prefix, self.data),
            key_size: KEY_BYTES.max(args.prefix.len() + KEY_BYTES / 2),
            value_size: VALUE_BYTES,
            key_space: self.keys,
            sequential: false,
            seed: 1,
            prefill: self.setup != Setup::Nothing,
        };
        Plan::new(self.workload.clone(), &load, &data)
    }

    fn report(&self, comparison: Comparison, sides: &BenchServers) -> RowReport {
        let target = |name: &str| {
            let side = sides.all.iter().find(|side| side.name == name);
            side.and_then(|side| side.target)
        };
        let verdicts = comparison.ratios.iter().flat_map(|ratio| {
            let noop = match target(&ratio.against) {
                None => Some(false),
                Some(Target::Noop) => Some(true),
                // No goals are defined against the other baselines.
                Some(_) => None,
            };
            let goals = self.goals.iter();
            let goals = goals.filter(move |goal| Some(goal.noop) == noop);
            goals.map(|goal| goal.verdict(self.metric, ratio))
        });
        RowReport {
            row: self.name,
            title: self.title,
            metric: self.metric,
            goals: verdicts.collect(),
            sides: comparison.sides,
            ratios: comparison.ratios,
        }
    }
}

impl SuiteReport {
    /// Returns the servers in column order. It uses the first row, because a stop or failure may
    /// cut the last one short.
    fn servers(&self) -> Vec<&str> {
        let sides = self.rows.first().map_or(&[][..], |row| &row.sides);
        sides.iter().map(|side| side.server.as_str()).collect()
    }

    /// Formats the report as Markdown tables, which are readable both in a terminal and in a
    /// document.
    fn text(&self) -> String {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        let servers = self.servers();
        let mut header = vec!["row".to_owned(), "work".to_owned()];
        header.extend(servers.iter().map(|&server| server.to_owned()));
        header.extend(servers.iter().skip(1).map(|server| format!("/ {server}")));
        header.push("goals".to_owned());
        table.set_header(header);
        for row in &self.rows {
            table.add_row(row.cells(&servers));
        }
        format!("{table}\n\n{}", self.cost_table())
    }

    /// Returns a table of each row's spread, CPU time per operation and memory use.
    fn cost_table(&self) -> Table {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        let servers = self.servers();
        let mut header = vec!["row".to_owned()];
        for what in ["spread", "CPU/op", "memory"] {
            header.extend(servers.iter().map(|server| format!("{server} {what}")));
        }
        table.set_header(header);
        for row in &self.rows {
            let spread = |side: &ServerSummary| {
                let percent = side.operations_per_second.spread_percent();
                Some(format!("{percent:.0} %"))
            };
            let cpu = |side: &ServerSummary| Some(time(side.cpu_ms_per_operation? * 1000.0));
            let memory = |side: &ServerSummary| side.resident_bytes.map(bytes);
            let sides = servers.iter().map(|server| row.side(server));
            let mut cells = vec![row.row.to_owned()];
            cells.extend(sides.clone().map(|side| or_dash(side.and_then(spread))));
            cells.extend(sides.clone().map(|side| or_dash(side.and_then(cpu))));
            cells.extend(sides.map(|side| or_dash(side.and_then(memory))));
            table.add_row(cells);
        }
        table
    }
}

impl RowReport {
    /// Returns a server's results in this row, if it was measured.
    fn side(&self, server: &str) -> Option<&ServerSummary> {
        self.sides.iter().find(|side| side.server == server)
    }

    /// Returns the ratio of the first server to `against`.
    fn ratio(&self, against: &str) -> Option<f64> {
        let ratio = self.ratios.iter().find(|ratio| ratio.against == against)?;
        self.metric.of(ratio)
    }

    fn cells(&self, servers: &[&str]) -> Vec<String> {
        let mut cells = vec![self.row.to_owned(), self.title.to_owned()];
        let sides = servers.iter().map(|server| self.side(server));
        cells.extend(sides.map(|side| or_dash(side.map(|side| side_text(self.metric, side)))));
        let ratios = servers.iter().skip(1).map(|server| self.ratio(server));
        cells.extend(ratios.map(|ratio| or_dash(ratio.map(|it| format!("{}x", round(it, 3))))));
        let goals: Vec<_> = self.goals.iter().map(Verdict::text).collect();
        cells.push(goals.join("; "));
        cells
    }
}

fn side_text(metric: Metric, side: &ServerSummary) -> String {
    match metric {
        Metric::OperationsPerSecond => format!("{:.0}/s", side.operations_per_second.median),
        Metric::P50 => time(side.p50_us.median),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::{super::stats::Summary, *};

    #[test]
    fn unmeasured_server_has_empty_cells() {
        let numbers = Summary::of([7.0]).unwrap();
        let ours = ServerSummary {
            server: "ours".to_owned(),
            operations_per_second: numbers,
            p50_us: numbers,
            p99_us: numbers,
            error_count: 0,
            resident_bytes: None,
            cpu_ms_per_operation: None,
            others: Vec::new(),
        };
        let row = RowReport {
            row: "put-1",
            title: "put",
            metric: Metric::OperationsPerSecond,
            sides: vec![ours],
            ratios: Vec::new(),
            goals: Vec::new(),
        };
        let cells = row.cells(&["ours", "etcd"]);
        assert_eq!(cells, ["put-1", "put", "7/s", "-", "-", ""]);
    }

    #[test]
    fn rows_are_chosen_by_name() {
        let only = chosen(rows(1000), &["get-64".into(), "put-1".into()]).unwrap();
        let names: Vec<_> = only.iter().map(|row| row.name).collect();
        assert_eq!(names, ["put-1", "get-64"]);
        let error = chosen(rows(1000), &["fly".into()])
            .err()
            .unwrap()
            .to_string();
        assert!(
            error.contains("unknown row fly: the rows are list-fresh"),
            "{error}"
        );
    }
}
