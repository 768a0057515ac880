//! The results of one run, as structured data and as text.

use super::plan::{Limit, Plan, Workload};
use super::process::Usage;
use super::record::Record;
use super::runner::Measured;
pub(super) use crate::output::time;
use crate::output::{bytes, round, table};
use anyhow::{Result, bail};
use hdrhistogram::Histogram;
use serde::Serialize;
use std::fmt::Write;
use std::time::Duration;

/// The maximum length of a histogram bar.
const BAR_CHARS: u64 = 40;
/// The reported percentiles get denser toward 100 %. There are this many from 0 to 50 %, as many
/// from 50 to 75 %, from 75 to 87.5 % and so on.
const PERCENTILE_STEPS: u32 = 2;
const NS_PER_US: f64 = 1000.0;

/// The results of one run against one server.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Name of the server.
    pub server: String,
    /// The workload.
    pub workload: Workload,
    /// The load and data settings.
    pub settings: Settings,
    /// Whether a signal ended the run early.
    pub interrupted: bool,
    /// The time from the start of measuring to the last response. Unless interrupted, it is at
    /// least the planned duration.
    pub seconds: f64,
    /// Successful requests. For `watch`, the puts that every watcher received.
    pub operations: u64,
    /// Operations per second.
    pub operations_per_second: f64,
    /// Failed requests.
    pub error_count: u64,
    /// Requests still without a response when the run gave up waiting. For `watch`, this includes
    /// the puts that some watcher has not received.
    pub unfinished: u64,
    /// With `--rate`, requests that were due but never sent because all clients were busy.
    pub unsent: u64,
    /// Latency of the operations.
    pub latency: Latency,
    /// Results per kind of operation.
    pub kinds: Vec<Kind>,
    /// The latency histogram.
    pub histogram: Vec<Bucket>,
    /// Latencies at increasingly fine percentiles.
    pub percentiles: Vec<Percentile>,
    /// Per-second statistics.
    pub series: Vec<Second>,
    /// Error messages and their counts.
    pub errors: Vec<ErrorCount>,
    /// The server's resource use, with `--pid` or for the no-op server.
    pub process: Option<Process>,
    /// The resource use of the load generator and of each `--watch-pid` process.
    pub others: Vec<Other>,
    /// Why the server did not serve the run to its end, if it did not.
    #[serde(skip)]
    breakdown: Option<String>,
}

/// The settings of a run.
#[derive(Debug, Serialize)]
pub struct Settings {
    clients: u64,
    connections: usize,
    threads: usize,
    rate: Option<f64>,
    total: Option<u64>,
    duration_seconds: Option<f64>,
    warmup_seconds: f64,
    prefix: String,
    keys: u64,
    key_bytes: usize,
    value_bytes: usize,
    sequential: bool,
    seed: u64,
}

/// Latencies in microseconds.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Latency {
    /// Mean.
    pub mean_us: f64,
    /// Standard deviation.
    pub stddev_us: f64,
    /// Minimum.
    pub min_us: f64,
    /// Median.
    pub p50_us: f64,
    /// 90th percentile.
    pub p90_us: f64,
    /// 95th percentile.
    pub p95_us: f64,
    /// 99th percentile.
    pub p99_us: f64,
    /// 99.9th percentile.
    pub p999_us: f64,
    /// Maximum.
    pub max_us: f64,
}

/// The results for one kind of operation.
#[derive(Debug, Serialize)]
pub struct Kind {
    name: &'static str,
    /// Successful operations.
    pub operations: u64,
    operations_per_second: f64,
    /// Their latency.
    pub latency: Latency,
}

/// A histogram bucket: operations slower than the previous bucket, up to `to_us`.
#[derive(Debug, PartialEq, Serialize)]
pub struct Bucket {
    to_us: f64,
    operations: u64,
}

/// A latency and the share of operations that took at most that long.
#[derive(Debug, Serialize)]
pub struct Percentile {
    pub(super) percentile: f64,
    pub(super) latency_us: f64,
}

/// One second of the run.
#[derive(Debug, Serialize)]
pub struct Second {
    second: usize,
    pub(super) operations: u64,
    errors: u64,
    mean_us: f64,
    max_us: f64,
}

/// An error message and its count.
#[derive(Debug, Serialize)]
pub struct ErrorCount {
    /// The error message.
    pub text: String,
    /// The number of occurrences.
    pub count: u64,
}

/// The resource use of a process.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Process {
    /// Resident memory after the run.
    pub resident_bytes: u64,
    /// Peak resident memory.
    pub peak_resident_bytes: u64,
    /// CPU seconds used during the run.
    pub cpu_seconds: f64,
}

/// The resource use of a process other than the server.
#[derive(Debug, Serialize)]
pub struct Other {
    /// The process name.
    pub name: String,
    /// Its resource use.
    #[serde(flatten)]
    pub process: Process,
}

impl Report {
    /// Summarizes a run.
    pub fn new(server: &str, plan: &Plan, measured: &Measured, interrupted: bool) -> Self {
        let record = &measured.record;
        // A record ends with the last response. If a server hangs after 1 of 30 seconds, its rate
        // over that one second would look normal, so the full planned time is counted instead.
        let planned = match plan.load.limit {
            Limit::Time(time) if !interrupted => time,
            _ => Duration::ZERO,
        };
        let seconds = record.elapsed().max(planned).as_secs_f64();

        let latencies = record.headline();
        let kind =
            |(index, &name): (usize, &&'static str)| Kind::of(name, record.kind(index), seconds);
        Self {
            server: server.to_owned(),
            workload: plan.workload.clone(),
            settings: Settings::of(plan),
            interrupted,
            seconds: round(seconds, 3),
            operations: latencies.len(),
            operations_per_second: per_second(latencies.len(), seconds),
            error_count: record.errors().values().sum(),
            unfinished: record.unfinished(),
            unsent: record.unsent(),
            latency: Latency::of(&latencies),
            kinds: plan.workload.kinds().iter().enumerate().map(kind).collect(),
            histogram: buckets(&latencies),
            percentiles: percentiles(&latencies),
            series: record.series().iter().enumerate().map(Second::of).collect(),
            errors: ErrorCount::all(record),
            process: measured
                .usage
                .map(|(before, after)| Process::of(before, after)),
            others: measured.others.iter().map(Other::of).collect(),
            breakdown: record.breakdown().map(str::to_owned),
        }
    }

    /// Returns whether this is a valid measurement of `server`. A run interrupted during its
    /// warm-up is not.
    pub fn counts_for(&self, server: &str) -> bool {
        self.server == server && (self.operations > 0 || !self.interrupted)
    }

    /// Returns the P99, or the time that the slowest percent of the requests had waited if those
    /// were never sent. Without them, a server that freezes near the end would look fast.
    pub fn p99_with_unsent_us(&self) -> f64 {
        let Some(rate) = self.settings.rate else {
            return self.latency.p99_us;
        };

        // The last unsent request was due at the end, and each earlier one `1 / rate` before it.
        let slowest_percent = (self.operations + self.unsent) as f64 / 100.0;
        let waited_seconds = (self.unsent as f64 - slowest_percent) / rate;
        self.latency.p99_us.max(waited_seconds * 1e6)
    }

    /// Fails if no operation has succeeded, more than `max_error_rate` percent have failed or the
    /// server has stopped responding, unless a signal ended the run.
    pub fn check(&self, max_error_rate: f64) -> Result<()> {
        if self.interrupted {
            return Ok(());
        }

        let error = self.errors.iter().max_by_key(|error| error.count);
        let cause = error.map_or("no response arrived during the measured time", |error| {
            error.text.as_str()
        });
        let server = &self.server;
        if self.operations == 0 {
            bail!("no operation succeeded on {server}: {cause}");
        }

        let failed = self.error_count;
        let total = self.operations + failed;
        let rate = 100.0 * failed as f64 / total as f64;
        if rate > max_error_rate {
            bail!(
                "{failed} of {total} requests failed on {server} ({rate:.1} %), which exceeds \
                 --max-error-rate {max_error_rate}: {cause}"
            );
        }

        // A frozen server fails only about one request for each client, which is a tiny share of a
        // fast run. So only a user who accepts any number of errors accepts that too.
        if max_error_rate >= 100.0 {
            return Ok(());
        }
        if let Some(reason) = &self.breakdown {
            bail!("{server} did not serve the run to its end: {reason}");
        }
        check_all_finished(server, self.unfinished)
    }

    /// Formats the report as human-readable text.
    pub fn text(&self) -> String {
        let mut text = format!(
            "{} on {}: {} operations in {:.1} s, {:.0} per second, {} errors{}\n\n",
            self.workload.name(),
            self.server,
            self.operations,
            self.seconds,
            self.operations_per_second,
            self.error_count,
            if self.interrupted {
                ", interrupted"
            } else {
                ""
            },
        );
        // Writing into a String cannot fail.
        let _ = self.write_details(&mut text);
        text
    }

    fn write_details(&self, text: &mut String) -> std::fmt::Result {
        let is_shown = |kind: &&Kind| kind.operations > 0 || self.operations == 0;
        writeln!(
            text,
            "{}",
            latency_table(self.kinds.iter().filter(is_shown))
        )?;

        if self.unfinished > 0 {
            writeln!(
                text,
                "\n{} requests had no response when the run ended",
                self.unfinished
            )?;
        }
        if self.unsent > 0 {
            writeln!(
                text,
                "\n{} requests were due but never sent: --rate is too high for the server, \
                 or --clients is too low",
                self.unsent
            )?;
        }

        writeln!(text)?;
        if let Some(process) = &self.process {
            writeln!(text, "{}", process.text("server"))?;
        }
        for other in &self.others {
            writeln!(text, "{}", other.process.text(&other.name))?;
        }

        if !self.histogram.is_empty() {
            writeln!(text, "\n{}", self.histogram_text())?;
        }
        for error in &self.errors {
            writeln!(text, "{}", error.text())?;
        }
        Ok(())
    }

    fn histogram_text(&self) -> String {
        let largest_bucket = self.histogram.iter().map(|bucket| bucket.operations).max();
        let largest_bucket = largest_bucket.unwrap_or(1).max(1);

        let mut table = table(&["UP TO", "OPS", ""], &["UP TO", "OPS"]);
        for bucket in &self.histogram {
            let bar = (bucket.operations * BAR_CHARS).div_ceil(largest_bucket);
            table.add_row([
                time(bucket.to_us),
                bucket.operations.to_string(),
                "#".repeat(bar as usize),
            ]);
        }
        table.draw()
    }
}

impl Settings {
    /// Describes the load and the data in a phrase.
    pub fn text(&self) -> String {
        let rate = self
            .rate
            .map(|rate| format!(", requests per second: {rate}"));
        format!(
            "Clients: {}, connections: {}{}, keys: {}, value size: {}",
            self.clients,
            self.connections,
            rate.unwrap_or_default(),
            self.keys,
            bytes(self.value_bytes as u64)
        )
    }

    fn of(plan: &Plan) -> Self {
        let Plan { load, data, .. } = plan;
        let (total, duration_seconds) = match load.limit {
            Limit::Total(total) => (Some(total), None),
            Limit::Time(time) => (None, Some(time.as_secs_f64())),
        };
        Self {
            clients: load.clients,
            connections: load.connections,
            threads: load.threads,
            rate: load.rate,
            total,
            duration_seconds,
            warmup_seconds: load.warmup.as_secs_f64(),
            prefix: String::from_utf8_lossy(&data.keys.prefix()).into_owned(),
            keys: data.keys.count(),
            key_bytes: data.keys.key_bytes(),
            value_bytes: data.values.value_bytes(),
            sequential: data.sequential,
            seed: data.seed,
        }
    }
}

impl Latency {
    fn of(latencies: &Histogram<u64>) -> Self {
        let at = |quantile| us(latencies.value_at_quantile(quantile));
        Self {
            mean_us: round(latencies.mean() / NS_PER_US, 1),
            stddev_us: round(latencies.stdev() / NS_PER_US, 1),
            min_us: us(latencies.min()),
            p50_us: at(0.5),
            p90_us: at(0.9),
            p95_us: at(0.95),
            p99_us: at(0.99),
            p999_us: at(0.999),
            max_us: us(latencies.max()),
        }
    }
}

impl Second {
    fn of((second, counts): (usize, &super::record::Second)) -> Self {
        let mean_ns = counts.latency_sum_ns.checked_div(counts.operations);
        Self {
            second,
            operations: counts.operations,
            errors: counts.errors,
            mean_us: us(mean_ns.unwrap_or(0)),
            max_us: us(counts.latency_max_ns),
        }
    }
}

impl Kind {
    /// Summarizes the `latencies` of a run of `seconds`.
    pub fn of(name: &'static str, latencies: &Histogram<u64>, seconds: f64) -> Self {
        Self {
            name,
            operations: latencies.len(),
            operations_per_second: per_second(latencies.len(), seconds),
            latency: Latency::of(latencies),
        }
    }
}

impl ErrorCount {
    /// Returns the errors of a record.
    pub fn all(record: &Record) -> Vec<Self> {
        let error = |(text, &count): (&String, &u64)| Self {
            text: text.clone(),
            count,
        };
        record.errors().iter().map(error).collect()
    }

    /// Formats the error as a line of text.
    pub fn text(&self) -> String {
        format!("error {:>9}x  {}", self.count, self.text)
    }
}

impl Other {
    /// Returns the resource use of a named process between two readings.
    pub fn of((name, before, after): &(String, Usage, Usage)) -> Self {
        Self {
            name: name.clone(),
            process: Process::of(*before, *after),
        }
    }
}

impl Process {
    /// Formats the resource use of process `name` as a line of text.
    pub fn text(&self, name: &str) -> String {
        format!(
            "{name} process: {} resident, {} peak, {:.2} CPU seconds in this run",
            bytes(self.resident_bytes),
            bytes(self.peak_resident_bytes),
            self.cpu_seconds,
        )
    }

    /// Returns the resource use between two readings.
    pub fn of(before: Usage, after: Usage) -> Self {
        Self {
            resident_bytes: after.resident_bytes,
            peak_resident_bytes: after.peak_resident_bytes,
            cpu_seconds: round(after.cpu_seconds - before.cpu_seconds, 2),
        }
    }
}

/// Fails if any request was `unfinished`, because no figure of a run includes such a request.
pub fn check_all_finished(server: &str, unfinished: u64) -> Result<()> {
    if unfinished > 0 {
        bail!(
            "{server} never responded to {unfinished} of the requests, so the latencies are \
             incomplete: if it is only slow, raise --command-timeout"
        );
    }
    Ok(())
}

/// Formats the latencies of `kinds` as a table.
pub fn latency_table<'a>(kinds: impl Iterator<Item = &'a Kind>) -> String {
    let columns = [
        "LATENCY", "OPS", "OPS/S", "MEAN", "P50", "P90", "P95", "P99", "P99.9", "MAX",
    ];
    let mut latencies = table(&columns, &columns[1..]);
    for kind in kinds {
        latencies.add_row(latency_row(kind));
    }
    latencies.draw()
}

fn latency_row(kind: &Kind) -> Vec<String> {
    let latency = &kind.latency;
    let times = [
        latency.mean_us,
        latency.p50_us,
        latency.p90_us,
        latency.p95_us,
        latency.p99_us,
        latency.p999_us,
        latency.max_us,
    ];
    let mut row = vec![
        kind.name.to_owned(),
        kind.operations.to_string(),
        format!("{:.0}", kind.operations_per_second),
    ];
    row.extend(times.into_iter().map(time));
    row
}

fn per_second(operations: u64, seconds: f64) -> f64 {
    if seconds == 0.0 {
        return 0.0;
    }
    round(operations as f64 / seconds, 1)
}

fn us(ns: u64) -> f64 {
    round(ns as f64 / NS_PER_US, 1)
}

/// Returns buckets at 1, 2 and 5 times the powers of ten, from the fastest operation to the
/// slowest.
fn buckets(latencies: &Histogram<u64>) -> Vec<Bucket> {
    let mut buckets = Vec::new();
    let mut counted = 0;
    let mut decade_ns = 1_000;
    while counted < latencies.len() {
        for step in [1, 2, 5] {
            let to_ns = decade_ns * step;
            let operations = latencies.count_between(0, to_ns) - counted;
            counted += operations;
            // An empty bucket is shown only between two that have operations.
            let is_inner = !buckets.is_empty() && counted != latencies.len();
            if operations > 0 || is_inner {
                buckets.push(Bucket {
                    to_us: us(to_ns),
                    operations,
                });
            }
        }
        decade_ns *= 10;
    }
    buckets
}

fn percentiles(latencies: &Histogram<u64>) -> Vec<Percentile> {
    latencies
        .iter_quantiles(PERCENTILE_STEPS)
        .map(|step| Percentile {
            percentile: round(step.quantile_iterated_to() * 100.0, 6),
            latency_us: us(step.value_iterated_to()),
        })
        .collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::bench::args::CommonArgs;
    use crate::bench::record::Record;
    use clap::Parser;
    use std::time::Instant;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        common: CommonArgs,
    }

    fn report(record: &Record, interrupted: bool) -> Report {
        let common = Flags::parse_from(["test", "--duration", "10s"]).common;
        let plan = Plan::new(Workload::Put, &common.load, &common.data).unwrap();
        let measured = Measured {
            record: record.clone(),
            usage: None,
            others: Vec::new(),
            usage_result: Ok(()),
        };
        Report::new("a", &plan, &measured, interrupted)
    }

    #[test]
    fn run_without_responses_fails_unless_interrupted() {
        let mut record = Record::new(Instant::now(), 1, &[0]);
        record.abandoned(1, 0);
        let error = report(&record, false).check(1.0).unwrap_err().to_string();
        assert!(error.contains("no response arrived"), "{error}");
        assert!(report(&record, true).check(1.0).is_ok());
    }

    /// Returns the record of 1,000 requests that took a millisecond each.
    fn fast_record() -> Record {
        let start = Instant::now();
        let mut record = Record::new(start, 1, &[0]);
        for _ in 0..1000 {
            record.done(0, start, start + Duration::from_millis(1));
        }
        record
    }

    #[test]
    fn server_that_stops_responding_fails_however_many_requests_succeeded() {
        assert!(report(&fast_record(), false).check(0.0).is_ok());

        let mut frozen = fast_record();
        frozen.abandoned(1, 0);
        let mut broken = fast_record();
        broken.broke_down("a watch stream failed".to_owned());
        for record in [frozen, broken] {
            let mut merged = fast_record();
            merged.merge(record);
            assert!(report(&merged, false).check(99.0).is_err());
            assert!(report(&merged, false).check(100.0).is_ok());
        }
    }

    #[test]
    fn requests_that_were_never_sent_raise_the_p99() {
        let mut report = report(&fast_record(), false);
        report.settings.rate = Some(100.0);
        report.unsent = 5;
        assert_eq!(report.p99_with_unsent_us(), report.latency.p99_us);

        report.unsent = 1000;
        assert_eq!(report.p99_with_unsent_us().round(), 9_800_000.0);
    }

    #[test]
    fn throughput_of_a_hung_server_uses_the_planned_duration() {
        let start = Instant::now();
        let mut record = Record::new(start, 1, &[0]);
        record.done(0, start, start + Duration::from_secs(2));
        record.abandoned(1, 0);
        let (whole, cut) = (report(&record, false), report(&record, true));
        assert_eq!((whole.seconds, whole.operations_per_second), (10.0, 0.1));
        assert_eq!((cut.seconds, cut.operations_per_second), (2.0, 0.5));
    }

    fn histogram(latencies_us: &[u64]) -> Histogram<u64> {
        let mut histogram = Histogram::new_with_bounds(100, 3_600_000_000_000, 3).unwrap();
        for us in latencies_us {
            histogram.record(us * 1000).unwrap();
        }
        histogram
    }

    #[test]
    fn latencies_format_with_three_digits() {
        for (us, text) in [
            (7.25, "7.25 us"),
            (72.0, "72.0 us"),
            (999.4, "999 us"),
            (1234.0, "1.23 ms"),
            (65_432.0, "65.4 ms"),
            (2_500_000.0, "2.50 s"),
        ] {
            assert_eq!(time(us), text);
        }
    }

    #[test]
    fn percentiles_match_the_histogram() {
        let values: Vec<u64> = (1..=1000).collect();
        let latency = Latency::of(&histogram(&values));
        let close = |value: f64, expected: f64| (value - expected).abs() / expected < 0.002;
        assert!(close(latency.p50_us, 500.0), "{latency:?}");
        assert!(close(latency.p99_us, 990.0), "{latency:?}");
        assert!(close(latency.p999_us, 999.0), "{latency:?}");
        assert!(close(latency.mean_us, 500.5), "{latency:?}");
    }

    #[test]
    fn every_operation_is_in_one_bucket() {
        let buckets = buckets(&histogram(&[3, 4, 70, 900]));
        let counts: Vec<_> = buckets.iter().map(|b| (b.to_us, b.operations)).collect();
        let expected = [
            (5.0, 2),
            (10.0, 0),
            (20.0, 0),
            (50.0, 0),
            (100.0, 1),
            (200.0, 0),
            (500.0, 0),
            (1000.0, 1),
        ];
        assert_eq!(counts, expected);
        assert_eq!(super::buckets(&histogram(&[])), []);
    }

    #[test]
    fn the_percentile_list_ends_with_the_largest() {
        let last = percentiles(&histogram(&[1, 2, 1000])).pop().unwrap();
        assert_eq!(last.percentile, 100.0);
        assert!(last.latency_us >= 1000.0);
    }
}
