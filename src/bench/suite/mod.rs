//! `kvtool bench all`: runs each row of the standard suite and checks its performance goals.
//!
//! A *row* is one benchmark, and one line of the report. `rows` defines them all. The rows with
//! small values run first, and then `large` runs those with large values, if any were selected. A
//! *side* is one of the compared servers, and a *goal* limits the ratio of the first side's result
//! to another's.

mod large;
mod rows;

use super::args::{DataArgs, LoadArgs, ServerArgs, Target};
use super::compare::{Comparison, Ratio, ServerSummary};
use super::machine::Machine;
use super::plan::{Plan, bounded};
use super::plots::Plots;
use super::quota::QuotaGuard;
use super::report::time;
use super::stop::Stop;
use super::storage::{Storage, StorageArgs};
use super::target::{BenchServers, ask_password};
use super::{check_interrupted, compactor, compare, stop_on_signals};
use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::output::{OutputArgs, bytes, or_dash, round};
use crate::units::duration;
use anyhow::{Context, Result, bail};
use clap::Args;
use comfy_table::{Table, presets};
use large::LargeRows;
use rows::{LARGE, LARGE_CLIENTS, Metric, Row, Setup, Verdict, large_rows, rows};
use serde::Serialize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

const VALUE_BYTES: usize = 256;
const LARGE_VALUE_BYTES: usize = 4096;
/// The generator holds the keys of the large rows in several copies.
const LARGE_KEYS_MAX: u64 = 20_000_000;
const KEY_BYTES: usize = 32;
const WARM_UP: Duration = Duration::from_secs(1);

/// Flags of `bench all`.
#[derive(Debug, Args)]
pub struct AllArgs {
    /// Run only these rows ("large" selects all large rows, which are skipped otherwise)
    ///
    /// The large rows put incompressible 4 KiB values, and skip the built-in baselines. They share
    /// one key space, which is filled in random order: large-fill-start measures the first keys of
    /// that fill, and large-fill all of them. The fills and large-steady run once per server, and
    /// large-list sends one request per round. Without a fill row, the keys of an earlier run are
    /// used.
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
    /// Number of keys for large-fill and large-get
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    large_keys: u64,
    /// Number of keys for large-fill-start and large-list
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    list_keys: u64,
    /// Number of keys for large-steady
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    steady_keys: u64,
    /// Duration of large-steady
    #[arg(long, value_name = "DURATION", default_value = "80s", value_parser = duration::parse)]
    steady_duration: Duration,
    /// Compact the history this often in large-steady
    ///
    /// Each compaction keeps the history of one interval. 0 disables compaction.
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = duration::parse)]
    compact_interval: Duration,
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
    storage: StorageArgs,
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
    keys: u64,
    /// One entry per server in the large rows, and none in the others.
    storage: Vec<Storage>,
}

/// The measurements of one row.
type RowResult<'a> = (&'a Row, Comparison, Vec<Storage>);

/// Runs the selected rows.
pub async fn run(args: &AllArgs, guard: &QuotaGuard) -> Result<()> {
    let mut sides = BenchServers::new(&args.sides, &args.client)?;
    if let Some(baseline) = sides
        .all
        .iter()
        .find(|side| side.is_fdb_baseline() || side.is_shard())
    {
        return Err(UsageError::new(format!(
            "bench all measures only servers: measure {} with bench put",
            baseline.name
        ))
        .into());
    }

    let (large, small): (Vec<_>, Vec<_>) = plans(args, &sides)?
        .into_iter()
        .partition(|(row, _)| row.is_large());
    let mut plots = Plots::new(args.html.as_deref())?;
    ask_password(&mut sides.all)?;
    let mut meters = args.storage.meters(&sides)?;
    meters.retain(|meter| meter.side.target.is_none());

    let stop = stop_on_signals()?;
    let written = small
        .iter()
        .chain(&large)
        .map(|(_, plan)| plan.least_written_bytes());
    let bytes = written.max().flatten().unwrap_or_default();
    guard.protect(&sides.all, bytes, &stop).await?;

    let has_steady_row = large.iter().any(|(row, _)| row.setup == Setup::Compact);
    if has_steady_row && !args.compact_interval.is_zero() {
        for meter in &meters {
            compactor::check_store(&Dialer::new(&meter.side.client)?).await?;
        }
    }

    let mut results = Vec::new();
    let mut outcome = run_small(args, &sides, &small, &stop, &mut results).await;
    if outcome.is_ok() && !stop.is_set() {
        let rows = LargeRows {
            args,
            sides: &sides,
            meters: &meters,
            rows: &large,
            stop: &stop,
        };
        outcome = rows.run(&mut results).await;
    }

    let mut report = SuiteReport {
        machine: Machine::current(),
        interrupted: false,
        rows: Vec::new(),
    };
    let mut first_slow_row = None;
    for (row, comparison, storage) in results {
        if let Some(ratio) = sides.fail_below.and_then(|least| comparison.below(least)) {
            first_slow_row.get_or_insert(format!(
                "{}: {} against {}",
                row.name, ratio.server, ratio.against
            ));
        }
        // A row that misses a limit fails the command, but only after the remaining rows have run.
        outcome = outcome.and(comparison.check(&sides).context(row.name));
        plots.add(&format!("{}: {}", row.name, row.title), &comparison.runs);
        report.rows.push(row.report(comparison, storage, &sides));
    }

    report.interrupted = stop.is_set();
    // Print the completed rows even after a failure, because they are slow to obtain.
    if !report.rows.is_empty() {
        args.output.print(&report, SuiteReport::text)?;
        plots.write()?;
    }

    outcome?;
    match first_slow_row {
        Some(row) if !stop.is_set() => bail!("{row} is below --fail-below"),
        _ => check_interrupted(&stop),
    }
}

/// Runs the rows with small values and adds them to `results`, until one fails.
async fn run_small<'a>(
    args: &AllArgs,
    sides: &BenchServers,
    rows: &'a [(Row, Arc<Plan>)],
    stop: &Arc<Stop>,
    results: &mut Vec<RowResult<'a>>,
) -> Result<()> {
    for (row, plan) in rows {
        let overwrites = match row.setup {
            Setup::Overwrite => args.overwrites,
            _ => 0,
        };
        let (comparison, finished) = compare::run(plan, sides, overwrites, stop).await?;
        results.push((row, comparison, Vec::new()));
        if finished.is_err() || stop.is_set() {
            return finished;
        }
    }
    Ok(())
}

/// Returns the selected rows with their plans.
fn plans(args: &AllArgs, sides: &BenchServers) -> Result<Vec<(Row, Arc<Plan>)>, UsageError> {
    bounded("--large-keys", args.large_keys, LARGE_KEYS_MAX)?;
    bounded("--list-keys", args.list_keys, LARGE_KEYS_MAX)?;
    bounded("--steady-keys", args.steady_keys, LARGE_KEYS_MAX)?;

    let mut all_rows = rows(args.keys);
    all_rows.extend(large_rows(
        args.large_keys,
        args.list_keys,
        args.steady_keys,
    ));
    let mut rows = chosen(all_rows, &args.only)?;
    // The large rows exceed etcd's default quota and discard history, so they must be asked for.
    if args.only.is_empty() {
        rows.retain(|row| !row.is_large());
    }

    // The built-in baselines have no storage to measure.
    let is_baseline = sides.all[0].target.is_some();
    if is_baseline && rows.iter().any(Row::is_large) {
        return Err(UsageError::new(
            "the large rows need the address of a server instead of --target",
        ));
    }

    // Each fill row writes only the keys that the one before it has not, so it needs more keys.
    let fills = rows.iter().filter(|row| row.setup == Setup::Fill);
    if !fills.is_sorted_by(|start, whole| start.keys < whole.keys) {
        return Err(UsageError::new(
            "--list-keys must be less than --large-keys, because large-fill continues large-fill-start",
        ));
    }
    if args.steady_duration.is_zero() {
        return Err(UsageError::new("--steady-duration must be more than 0"));
    }
    if args.steady_keys < LARGE_CLIENTS {
        return Err(UsageError::new(
            "--steady-keys must be at least 64, because each client has its own keys",
        ));
    }

    let with_plan = |row: Row| row.plan(args).map(|plan| (row, Arc::new(plan)));
    rows.into_iter().map(with_plan).collect()
}

/// Returns the rows that `--only` names, or all of them if it is empty. Fails for an unknown name.
fn chosen(mut rows: Vec<Row>, only: &[String]) -> Result<Vec<Row>, UsageError> {
    let selects = |name: &str, row: &Row| row.name == name || (name == LARGE && row.is_large());
    let is_known = |name: &String| rows.iter().any(|row| selects(name, row));
    if let Some(name) = only.iter().find(|name| !is_known(name)) {
        let names: Vec<_> = rows.iter().map(|row| row.name).collect();
        return Err(UsageError::new(format!(
            "unknown row {name}: the rows are {}",
            names.join(", ")
        )));
    }

    rows.retain(|row| only.is_empty() || only.iter().any(|name| selects(name, row)));
    Ok(rows)
}

impl Row {
    fn plan(&self, args: &AllArgs) -> Result<Plan, UsageError> {
        // A large row that writes has no warm-up. The server's written bytes would include the
        // puts of the warm-up, but the value bytes that they are divided by would not.
        let (total, duration, warmup) = match (self.setup, self.metric) {
            (Setup::Fill, _) => (Some(self.keys), args.duration, Duration::ZERO),
            (Setup::Compact, _) => (None, args.steady_duration, Duration::ZERO),
            // One large list can take longer than `--duration`, so a run is exactly one list.
            (Setup::Filled, Metric::P50) => (Some(1), args.duration, Duration::ZERO),
            _ => (None, args.duration, WARM_UP),
        };
        let load = LoadArgs {
            clients: self.clients,
            conns: None,
            threads: None,
            rate: None,
            total,
            duration,
            warmup,
        };

        let data = DataArgs {
            prefix: format!("{}{}/", args.prefix, self.data),
            key_size: KEY_BYTES.max(args.prefix.len() + KEY_BYTES / 2),
            value_size: if self.is_large() {
                LARGE_VALUE_BYTES
            } else {
                VALUE_BYTES
            },
            pods: false,
            key_space: self.keys,
            sequential: false,
            seed: 1,
            prefill: matches!(self.setup, Setup::Prefill | Setup::Overwrite),
        };
        Plan::new(self.workload.clone(), &load, &data)
    }

    /// Summarizes the row, and checks each ratio against the goals for that kind of server.
    fn report(
        &self,
        comparison: Comparison,
        storage: Vec<Storage>,
        sides: &BenchServers,
    ) -> RowReport {
        let target_of = |name: &str| {
            let side = sides.all.iter().find(|side| side.name == name);
            side.and_then(|side| side.target)
        };
        let mut verdicts = Vec::new();
        for ratio in &comparison.ratios {
            let is_noop = match target_of(&ratio.against) {
                None => false,
                Some(Target::Noop) => true,
                // No goals are defined against the other baselines.
                Some(_) => continue,
            };
            let goals = self.goals.iter().filter(|goal| goal.noop == is_noop);
            verdicts.extend(goals.map(|goal| goal.verdict(self.metric, ratio)));
        }

        RowReport {
            row: self.name,
            title: self.title,
            metric: self.metric,
            goals: verdicts,
            sides: comparison.sides,
            ratios: comparison.ratios,
            keys: self.keys,
            storage,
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

        let mut text = format!("{table}\n\n{}", self.cost_table());
        if self.rows.iter().any(|row| !row.storage.is_empty()) {
            text += &format!("\n\n{}", self.storage_table());
        }
        text
    }

    /// Returns a table of what each server wrote and stored in the large rows.
    fn storage_table(&self) -> Table {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        let mut header = vec!["row", "keys", "server"];
        header.extend(Storage::COLUMNS);
        header.push("other CPU/op");
        table.set_header(header);

        for row in &self.rows {
            for storage in &row.storage {
                let mut cells = vec![
                    row.row.to_owned(),
                    row.keys.to_string(),
                    storage.server.clone(),
                ];
                cells.extend(storage.cells());
                cells.push(or_dash(
                    row.side(&storage.server).map(ServerSummary::others_text),
                ));
                table.add_row(cells);
            }
        }
        table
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
        cells.extend(
            ratios.map(|ratio| or_dash(ratio.map(|value| format!("{}x", round(value, 3))))),
        );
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
            keys: 1,
            storage: Vec::new(),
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
