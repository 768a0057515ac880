//! `kvtool top`: a live view of a cluster's load and health.
//!
//! - `member` chooses the endpoints, and polls each.
//! - `requests` summarizes the endpoints' metrics, `clients` their tables of clients, and `writes`
//!   counts watch events by prefix.
//! - `tables` turns a sample into rows of text, which are printed or shown by `screen`.

mod clients;
pub(super) mod member;
pub(super) mod requests;
mod screen;
mod tables;
mod writes;

use super::inspect::prefixes::Naming;
use super::tenant_load::Load;
use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::metrics::Metrics;
use crate::client::scan::KeyRange;
use crate::client::survey::Survey;
use crate::client::{ConnectError, Dialer};
use crate::error::UsageError;
use crate::output::{Format, OutputArgs, round};
use anyhow::Result;
use clap::Args;
use futures_util::future::join_all;
use member::{Member, Poller};
use requests::Method;
use serde::Serialize;
use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;
use writes::{Prefix, Writes};

/// The number of tenants in a sample.
const TENANTS_MAX: usize = 20;
/// The allowed values of `--interval`.
const INTERVALS: RangeInclusive<Duration> = Duration::from_millis(100)..=Duration::from_secs(3600);

/// Show a live view of load, latency and health
///
/// Shows each endpoint's role, lag, size and watchers, the rate and latency of each kind of request,
/// the busiest clients of kvtool servers, and the prefixes with the most writes. It finds the other
/// members of the cluster when it starts, and only reads. Press q to quit, and + or - to change the
/// depth of the prefixes.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool top --endpoints http://10.0.0.1:2379
  kvtool top --prefix /registry/ --depth 1
  kvtool top --once --interval 10s -o json

LAG is the number of revisions behind the most advanced endpoint. READ is the time that one
linearizable read took. FSYNC is the 99th percentile of log writes. Rates are summed over the
endpoints, from their /metrics pages. etcd before 3.7 reports request latencies only if it runs
with --metrics=extensive. Writes by prefix come from a watch, which receives every written value.

A client is one user at one address, including this command. While authentication is enabled, only
a user with the root role sees the clients. LOAD is the mean number of a client's unary requests in
progress. The client with the largest share of the requests, the bytes or the load comes first. An
operator of a server with tenants also sees the busiest of those.

JSON and YAML fields:
  seconds, requests_per_second, members, requests, clients, tenants, prefixes, problems
  members: endpoint, role (leader, follower, learner, no leader or unreachable), version, revision,
    lag, db_size_bytes, db_size_in_use_bytes, quota_bytes, read_ms, fsync_p99_ms, watchers,
    slow_watchers, resident_bytes, cpu_percent (each null if unknown), and only for a standby
    standby_lag_revisions and standby_lag_seconds (behind its source)
  requests: method, per_second, errors_per_second, p50_ms, p99_ms
  clients: address, user, requests_per_second, received_bytes_per_second, sent_bytes_per_second, load
  tenants: name, size_bytes, calls_per_second, written_bytes_per_second, refusals_per_second
  prefixes: prefix (or prefix_base64), puts_per_second, deletes_per_second, bytes_per_second

With one sample, the exit code is 3 if one of --endpoints is unreachable.")]
pub struct TopArgs {
    /// Time between samples
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = interval)]
    interval: Duration,
    /// Print one sample and exit
    ///
    /// This is implied by -o json, by -o yaml, and if stdout is not a terminal.
    #[arg(long)]
    once: bool,
    /// Count only writes under this prefix [default: all keys]
    #[arg(
        long,
        value_name = "TEXT",
        default_value = "",
        hide_default_value = true
    )]
    prefix: String,
    /// Number of path segments after the prefix to group by
    #[arg(long, value_name = "SEGMENTS", default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    depth: u8,
    /// Do not watch for writes
    #[arg(long, conflicts_with_all = ["prefix", "depth"])]
    no_watch: bool,
    /// Show only --endpoints, not the other members of their cluster
    #[arg(long)]
    no_discovery: bool,
    /// Where to fetch /metrics, one URL per endpoint [default: the endpoints]
    ///
    /// This implies --no-discovery.
    #[arg(long, value_name = "URL,...", value_delimiter = ',')]
    metrics_urls: Vec<String>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    client: ClientArgs,
}

pub(super) fn interval(text: &str) -> Result<Duration, String> {
    let interval = crate::units::duration::parse(text)?;
    if !INTERVALS.contains(&interval) {
        return Err("the interval must be between 100ms and 1h".to_owned());
    }
    Ok(interval)
}

/// What happened during one interval.
#[derive(Debug, Default, Serialize)]
struct Sample {
    seconds: f64,
    requests_per_second: f64,
    members: Vec<Member>,
    requests: Vec<Method>,
    clients: Vec<clients::Client>,
    tenants: Vec<TenantRow>,
    prefixes: Vec<Prefix>,
    /// Alarms, and the reasons for missing values.
    problems: Vec<String>,
}

#[derive(Debug, Serialize)]
struct TenantRow {
    name: String,
    size_bytes: Option<u64>,
    #[serde(flatten)]
    load: Load,
}

/// Adds up the rows of all servers, and returns the busiest tenants.
fn busiest_tenants(rows: Vec<TenantRow>) -> Vec<TenantRow> {
    let mut sums = BTreeMap::<String, TenantRow>::new();
    for row in rows {
        let sum = sums.entry(row.name.clone()).and_modify(|sum| {
            sum.size_bytes = sum.size_bytes.max(row.size_bytes);
            sum.load.add(row.load);
        });
        sum.or_insert(row);
    }

    let mut rows = Vec::from_iter(sums.into_values());
    rows.sort_by(|a, b| a.load.rank(&b.load));
    rows.truncate(TENANTS_MAX);
    rows
}

/// Takes consecutive samples.
struct Sampler<'a> {
    pollers: Vec<Poller<'a>>,
    writes: &'a Writes,
    sampled_at: Instant,
}

impl Sampler<'_> {
    /// Returns what happened since the previous call. The first sample has no request rates.
    async fn sample(&mut self) -> Sample {
        let now = Instant::now();
        let seconds = (now - self.sampled_at).as_secs_f64();
        self.sampled_at = now;
        let (prefixes, watch_problem) = self.writes.end_interval(seconds);
        let mut sample = Sample {
            seconds: round(seconds, 3),
            prefixes,
            ..Sample::default()
        };

        let mut rates = Metrics::default();
        let mut own_calls = requests::Own::default();
        let mut clients = clients::Totals::default();
        for poll in join_all(self.pollers.iter_mut().map(Poller::poll)).await {
            sample.members.push(poll.member);
            sample.problems.extend(poll.problems);
            clients.add(poll.clients);
            sample.tenants.extend(poll.tenants);
            if let Some(growth) = poll.growth {
                rates.add(growth);
                // The server's metrics include the requests of this poll. They are counted here and
                // subtracted later, so that an idle cluster shows no load.
                own_calls.statuses += 1.0;
                if poll.has_read {
                    own_calls.ranges += 1.0;
                }
            }
        }

        member::set_lag(&mut sample.members);
        sample.problems.extend(watch_problem);
        sample.tenants = busiest_tenants(sample.tenants);
        sample.clients = clients.busiest(seconds);
        sample.requests = requests::summarize(&rates, &own_calls, seconds);
        let total = sample
            .requests
            .iter()
            .fold(0.0, |sum, method| sum + method.per_second);
        sample.requests_per_second = round(total, 1);
        sample
    }
}

/// Returns where each of `--endpoints` serves its metrics, given the value of `--metrics-urls`.
pub(super) fn metrics_endpoints(client: &ClientArgs, urls: &[String]) -> Result<Vec<Endpoint>> {
    let endpoints = client.endpoints()?;
    if urls.is_empty() {
        return Ok(endpoints);
    }

    let metrics = ClientArgs {
        endpoints: urls.to_vec(),
        ..client.clone()
    }
    .endpoints()?;
    if metrics.len() != endpoints.len() {
        let problem = "--metrics-urls needs one URL for each of --endpoints, in the same order";
        return Err(UsageError::new(problem).into());
    }
    Ok(metrics)
}

pub(crate) async fn run(args: TopArgs) -> Result<()> {
    let dialer = Arc::new(Dialer::new(&args.client)?);
    let discovers = !args.no_discovery && args.metrics_urls.is_empty();
    let metrics_urls = metrics_endpoints(&args.client, &args.metrics_urls)?;

    // Wrong flags should end the command, whereas later failures are only shown.
    let client = dialer.connect().await?;
    let mut survey = Survey::default();
    if discovers {
        survey = member::discover(&dialer, &client).await;
    }

    let writes = Writes::new(Naming {
        prefix_len: args.prefix.len(),
        depth: args.depth.into(),
        separator: b'/',
    });
    if !args.no_watch {
        let range = KeyRange::prefix(args.prefix.as_bytes());
        writes.start(dialer.clone(), client, range).await;
    }

    let mut sampler = Sampler {
        pollers: Poller::all(&dialer, &survey, metrics_urls),
        writes: &writes,
        sampled_at: Instant::now(),
    };
    // Rates are differences between two samples, so the first one only sets the baseline.
    let first = sampler.sample().await;
    if !args.once && args.output.format == Format::Table && std::io::stdout().is_terminal() {
        return screen::show(sampler, first, args.interval).await;
    }

    sleep(args.interval).await;
    let sample = sampler.sample().await;
    let printed = args.output.print(&sample, tables::text);

    // An unreachable endpoint decides the exit code even if printing has failed. Members that were
    // only discovered do not count.
    let total = dialer.endpoints().len();
    let is_down = |row: &&Member| row.revision.is_none() && dialer.is_given(&row.endpoint);
    let down = sample.members.iter().filter(is_down).count();
    if down > 0 {
        let message = format!("{down} of {total} endpoints returned no status");
        return Err(ConnectError::new(message).into());
    }
    printed
}
