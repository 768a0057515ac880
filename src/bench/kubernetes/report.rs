//! The results of `bench kubernetes`, as structured data and as text.

use super::KubernetesArgs;
use super::load::Outcome;
use super::members::MemberReport;
use super::mix::{MIX, Size, Verb};
use super::operations::{POD_STARTUP, WATCH, WHOLE_LIST};
use super::search::Search;
use crate::bench::machine::Machine;
use crate::bench::report::{
    ErrorCount, Kind, Other, Process, check_all_finished, latency_table, time,
};
use crate::bench::stats::ratio;
use crate::bench::storage::{Reading, Storage};
use crate::bench::thresholds::Thresholds;
use crate::output::{bytes, or_dash, round, table};
use anyhow::{Result, ensure};
use serde::Serialize;
use std::time::Duration;

/// A list may take this many times the limit, as in the Kubernetes API latency objectives.
const LIST_FACTOR: f64 = 5.0;

/// The results of all servers.
#[derive(Debug, Serialize)]
pub struct KubernetesReport {
    machine: Machine,
    /// Whether a signal ended the run early.
    pub interrupted: bool,
    kubernetes_version: String,
    pods_per_node: u64,
    api_servers: u64,
    watches: u64,
    /// `None` with `--whole-lists`, which ends the run instead.
    duration_seconds: Option<f64>,
    max_p99_us: Option<f64>,
    /// The servers that completed at least one step.
    pub servers: Vec<ServerReport>,
}

/// The results of one server.
#[derive(Debug, Serialize)]
pub struct ServerReport {
    /// Name of the server.
    pub server: String,
    /// The result of the search, if there was one.
    #[serde(flatten)]
    pub search: Search,
    /// The steps in execution order.
    pub steps: Vec<StepReport>,
}

/// The results for one cluster size.
#[derive(Debug, Serialize)]
pub struct StepReport {
    clusters: u64,
    nodes: u64,
    /// The nodes on the server, which exceed `nodes` after a larger step.
    stored_nodes: u64,
    live_bytes: u64,
    seconds: f64,
    requests_per_second: f64,
    /// Whether the step held `--max-p99`, if that was given.
    pub held: Option<bool>,
    unfinished: u64,
    compactions: u64,
    progress_requests: u64,
    kinds: Vec<Kind>,
    /// The endpoints, unless the step has tenants.
    pub(crate) members: Vec<MemberReport>,
    errors: Vec<ErrorCount>,
    storage: Storage,
    process: Option<Process>,
    /// The CPU time of all `--pid` processes for each completed operation other than a watch event.
    cpu_ms_per_request: Option<f64>,
    others: Vec<Other>,
}

impl KubernetesReport {
    /// Creates a report without servers.
    pub fn new(args: &KubernetesArgs) -> Self {
        let duration_seconds = match args.traffic.whole_lists {
            Some(_) => None,
            None => Some(args.duration.as_secs_f64()),
        };
        Self {
            machine: Machine::current(),
            interrupted: false,
            kubernetes_version: args.traffic.kubernetes_version.to_string(),
            pods_per_node: args.pods_per_node,
            api_servers: args.api_servers,
            watches: args.watches,
            duration_seconds,
            max_p99_us: args.max_p99.map(microseconds),
            servers: Vec::new(),
        }
    }

    /// Fails if a search found no size that holds. Like the thresholds, this applies only to the
    /// first server.
    pub(super) fn check_search(&self) -> Result<()> {
        let (Some(limit_us), Some(first)) = (self.max_p99_us, self.servers.first()) else {
            return Ok(());
        };
        ensure!(
            first.search.largest_held.is_some(),
            "{} missed --max-p99 {} at every size, even with one node",
            first.server,
            time(limit_us)
        );
        Ok(())
    }

    /// Formats the report as human-readable text.
    pub fn text(&self) -> String {
        let texts = self.servers.iter().map(|server| match self.max_p99_us {
            Some(limit) => server.search_text(limit),
            None => server.steps.iter().map(StepReport::text).collect(),
        });
        texts.collect::<Vec<_>>().join("\n")
    }
}

impl ServerReport {
    /// Formats the 99th percentiles of every step, and the details of the largest that held.
    fn search_text(&self, limit_us: f64) -> String {
        let names: Vec<_> = reported_kinds()
            .map(|(_, name)| name)
            .map(str::to_uppercase)
            .collect();
        let mut columns = vec!["NODES", "HELD", "ERRORS", "UNFINISHED"];
        columns.extend(names.iter().map(String::as_str));
        let mut steps = table(&columns, &columns);
        for step in &self.steps {
            let held = step.held.map(|held| if held { "yes" } else { "no" });
            let cells = [
                step.nodes.to_string(),
                or_dash(held.map(str::to_owned)),
                step.error_count().to_string(),
                step.unfinished.to_string(),
            ];
            let p99s = step.kinds.iter().map(|kind| match kind.operations {
                0 => None,
                _ => Some(time(kind.latency.p99_us)),
            });
            steps.add_row(cells.into_iter().chain(p99s.map(or_dash)));
        }

        let nodes_text =
            |nodes: Option<u64>| nodes.map_or("none".to_owned(), |count| format!("{count} nodes"));
        let best = self.steps.iter().rfind(|step| step.held == Some(true));
        format!(
            "p99 on {}, with a limit of {}: largest size held: {}, smallest missed: {}\n\n{}\n\n{}",
            self.server,
            time(limit_us),
            nodes_text(self.search.largest_held),
            nodes_text(self.search.smallest_missed),
            steps.draw(),
            best.or(self.steps.last())
                .map(StepReport::text)
                .unwrap_or_default(),
        )
    }
}

impl StepReport {
    /// Summarizes a step that ran between two readings.
    pub fn new(
        server: &str,
        size: Size,
        stored_nodes: u64,
        outcome: &Outcome,
        before: &Reading,
        after: &Reading,
    ) -> Self {
        let record = &outcome.record;
        let kind = |(index, name)| Kind::of(name, record.kind(index), outcome.seconds);
        let usage = before.server.zip(after.server);
        let process = usage.map(|(before, after)| Process::of(before, after));
        let requests = reported_kinds().filter(|(index, _)| *index != WATCH);
        let requests: u64 = requests.map(|(index, _)| record.kind(index).len()).sum();
        let cpu_ms =
            process.and_then(|process| ratio(1000.0 * process.cpu_seconds, requests as f64));

        Self {
            clusters: size.clusters,
            nodes: size.nodes,
            stored_nodes,
            live_bytes: size.live_bytes(),
            seconds: round(outcome.seconds, 3),
            requests_per_second: round(outcome.rate, 1),
            held: None,
            unfinished: record.unfinished(),
            compactions: outcome.compactions,
            progress_requests: outcome.progress_requests,
            kinds: reported_kinds().map(kind).collect(),
            members: Vec::new(),
            errors: ErrorCount::all(record),
            storage: after.since(before, server, outcome.value_bytes),
            process,
            cpu_ms_per_request: cpu_ms.map(|ms| round(ms, 4)),
            others: after.others_since(before).iter().map(Other::of).collect(),
        }
    }

    /// Returns whether everything succeeded and the 99th percentile of each kind is within `limit`.
    pub fn holds(&self, limit: Duration) -> bool {
        let is_fast = |((index, _), kind): ((usize, &str), &Kind)| {
            let is_list = MIX
                .get(index)
                .is_some_and(|request| request.verb == Verb::List);
            let factor = if is_list { LIST_FACTOR } else { 1.0 };
            // No user waits for a whole list.
            index == WHOLE_LIST || kind.latency.p99_us <= microseconds(limit) * factor
        };
        self.errors.is_empty()
            && self.unfinished == 0
            && reported_kinds().zip(&self.kinds).all(is_fast)
    }

    /// Fails if the step has too many errors, or misses a threshold.
    pub fn check(&self, args: &KubernetesArgs, thresholds: &Thresholds) -> Result<()> {
        self.check_error_rate(args.max_error_rate)?;

        // At a fixed rate, every request that a frozen server holds up counts as unfinished. With
        // --clients, only one for each client does, which is too few for the error rate.
        if args.traffic.clients.is_some() && args.max_error_rate < 100.0 {
            check_all_finished(&self.storage.server, self.unfinished)?;
        }
        self.check_thresholds(thresholds)
    }

    /// Checks the rate of the completed requests, and the P99 of each kind but the whole lists.
    fn check_thresholds(&self, thresholds: &Thresholds) -> Result<()> {
        let server = &self.storage.server;
        let mut requests = 0;
        for ((index, name), kind) in reported_kinds().zip(&self.kinds) {
            if index != WHOLE_LIST {
                thresholds.check_p99(&format!("{name} on {server}"), kind.latency.p99_us)?;
            }
            if index < MIX.len() {
                requests += kind.operations;
            }
        }
        thresholds.check_rate(server, ratio(requests as f64, self.seconds).unwrap_or(0.0))
    }

    /// Fails if more than `max_error_rate` percent of the operations failed or never finished.
    fn check_error_rate(&self, max_error_rate: f64) -> Result<()> {
        let failed = self.error_count() + self.unfinished;
        let total = failed + self.kinds.iter().map(|kind| kind.operations).sum::<u64>();
        let error = self.errors.iter().max_by_key(|error| error.count);
        ensure!(
            100.0 * failed as f64 <= max_error_rate * total as f64,
            "{failed} of {total} operations failed or did not finish on {}, which exceeds \
             --max-error-rate {max_error_rate}: {}",
            self.storage.server,
            error.map_or(
                "--nodes, --rate or --clients is too high for the server",
                |error| &error.text
            )
        );
        Ok(())
    }

    fn error_count(&self) -> u64 {
        self.errors.iter().map(|error| error.count).sum()
    }

    fn text(&self) -> String {
        let clusters = match self.clusters {
            1 => String::new(),
            count => format!("{count} clusters of "),
        };
        let mut text = format!(
            "{clusters}{} nodes on {}: {:.0} requests per second on {} of values, {} compactions, {} errors, \
             {} unfinished\n\n{}\n\n",
            self.nodes,
            self.storage.server,
            self.requests_per_second,
            bytes(self.live_bytes),
            self.compactions,
            self.error_count(),
            self.unfinished,
            latency_table(self.kinds.iter().filter(|kind| kind.operations > 0)),
        );

        text.extend(self.members.iter().filter_map(MemberReport::text));
        text += &format!("progress requests: {}\n", self.progress_requests);
        if let Some(cpu_ms) = self.cpu_ms_per_request {
            text += &format!("server CPU time per request: {}\n", time(1000.0 * cpu_ms));
        }
        for (title, cell) in Storage::COLUMNS.iter().zip(self.storage.cells()) {
            text += &format!("{title}: {cell}\n");
        }

        if let Some(process) = &self.process {
            text += &format!("{}\n", process.text("server"));
        }
        for other in &self.others {
            text += &format!("{}\n", other.process.text(&other.name));
        }
        for error in &self.errors {
            text += &format!("{}\n", error.text());
        }
        text
    }
}

/// Returns the index in a record and the name of each kind, in the order of a report.
fn reported_kinds() -> impl Iterator<Item = (usize, &'static str)> {
    let requests = MIX.iter().map(|kind| kind.name).enumerate();
    requests.chain([
        (WATCH, "watch"),
        (POD_STARTUP, "pod-startup"),
        (WHOLE_LIST, "whole-list"),
    ])
}

fn microseconds(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1000.0
}
