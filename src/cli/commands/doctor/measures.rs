//! Reads the facts about a member from its metrics.

use crate::cli::commands::top::member::milliseconds;
use crate::cli::commands::top::requests;
use crate::client::ServerKind;
use crate::client::metrics::Metrics;
use crate::output::time;
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

/// etcd's default heartbeat interval.
pub const HEARTBEAT_MS: f64 = 100.0;
/// Distance explains round trips of up to this time, which is enough to span continents.
const DISTANCE_MS_MAX: f64 = 300.0;
/// The start time of a process is derived from the clock, so two readings of it can differ by this.
const START_JITTER_SECONDS: f64 = 1.5;
const ROUND_TRIPS: &str = "etcd_network_peer_round_trip_time_seconds";
/// The fewest observations from which a median and a 99th percentile are taken.
const MEDIAN_COUNT_MIN: f64 = 3.0;
const P99_COUNT_MIN: f64 = 500.0;
/// A median above this counts even with fewer than `MEDIAN_COUNT_MIN` observations. A disk that
/// takes seconds for each sync completes only one or two in an interval, and would be overlooked.
const STALL_MS: f64 = 256.0;
/// The gRPC codes with which a server, and not its client, is at fault.
const FAILURES: [&str; 5] = [
    "Unavailable",
    "DeadlineExceeded",
    "Internal",
    "DataLoss",
    "Unknown",
];
const METHODS: [&str; 4] = ["Range", "Put", "DeleteRange", "Txn"];

#[derive(Default, Serialize)]
pub struct Measures {
    pub sync: Option<Latency>,
    /// The round trip to its nearest peer, so that one distant member does not implicate the others.
    pub round_trip: Option<Latency>,
    pub leader_changes: Option<u64>,
    pub uptime_seconds: Option<u64>,
    /// The commits to etcd's database, which may be on another disk than its log.
    #[serde(skip)]
    pub commit: Option<Latency>,
    #[serde(skip)]
    pub distance: Distance,
    /// The links to the other members, by their IDs.
    #[serde(skip)]
    pub peers: BTreeMap<u64, Link>,
    #[serde(skip)]
    pub descriptors: Option<Descriptors>,
    /// The space that a kvtool may still use on its disk.
    #[serde(skip)]
    pub disk_available_bytes: Option<u64>,
    #[serde(skip)]
    pub has_failed_to_defragment: bool,
    #[serde(skip)]
    pub recent: Recent,
}

/// The usual round trips to the connected peers, which are their medians since the member's start.
/// Both are 0 if they are unknown.
#[derive(Clone, Copy, Default)]
pub struct Distance {
    pub nearest_ms: f64,
    pub farthest_ms: f64,
}

/// What a member reports about its connection to a peer.
#[derive(Default)]
pub struct Link {
    /// Whether it was connected at the start or at the end of the interval.
    pub is_connected: bool,
    /// How often it has lost the connection since its start.
    pub losses: u64,
}

#[derive(Clone, Copy)]
pub struct Descriptors {
    pub open: u64,
    pub limit: u64,
}

/// What a member has done during the interval.
#[derive(Default)]
pub struct Recent {
    pub seconds: f64,
    pub new_leaders: u64,
    pub has_restarted: bool,
    /// The watchers that were behind both at its start and at its end.
    pub slow_watchers: u64,
    /// Whether a member of kvtool finds its own disk slow.
    pub reports_slow_disk: bool,
    /// Whether an etcd has had work for its log, but has not completed a sync.
    pub is_log_stuck: bool,
    pub is_defragmenting: bool,
    /// The reads and writes of all clients.
    pub requests: f64,
    pub failed_requests: f64,
    /// The method with the highest median, in milliseconds.
    pub slowest: Option<(&'static str, f64)>,
    /// The requests that etcd has logged as having taken too long.
    pub slow_applies: f64,
    pub ranges: f64,
    /// The bytes sent to clients that neither watches nor snapshots can account for.
    pub range_bytes: f64,
}

#[derive(Clone, Copy, Default, Serialize)]
pub struct Latency {
    /// The period of the median. The 99th percentile is always that since the start.
    pub period: Period,
    pub p50_ms: f64,
    pub p99_ms: Option<f64>,
    /// The 99th percentile of the interval, if that has enough observations.
    #[serde(skip)]
    pub recent_p99_ms: Option<f64>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(into = "&'static str")]
pub enum Period {
    Interval,
    #[default]
    SinceStart,
}

impl From<Period> for &'static str {
    fn from(period: Period) -> Self {
        match period {
            Period::Interval => "during the interval",
            Period::SinceStart => "since its start",
        }
    }
}

impl Latency {
    /// Describes a median above `limit_ms`, or a 99th percentile above ten times that, during the
    /// interval.
    pub fn recent_excess(&self, limit_ms: f64) -> Option<String> {
        self.excess(Period::Interval, self.recent_p99_ms, limit_ms)
    }

    /// Like [`Latency::recent_excess`], for the time since the member's start.
    pub fn past_excess(&self, limit_ms: f64) -> Option<String> {
        self.excess(Period::SinceStart, self.p99_ms, limit_ms)
    }

    fn excess(&self, period: Period, p99_ms: Option<f64>, limit_ms: f64) -> Option<String> {
        let describe = |ms: f64, what: &str, limit_ms: f64| {
            let period = <&str>::from(period);
            format!("{} ({what} {period}, limit {limit_ms} ms)", time(ms * 1e3))
        };
        if self.period == period && self.p50_ms > limit_ms {
            return Some(describe(self.p50_ms, "median", limit_ms));
        }

        let limit_ms = 10.0 * limit_ms;
        let p99_ms = p99_ms.filter(|ms| *ms > limit_ms)?;
        Some(describe(p99_ms, "99th percentile", limit_ms))
    }
}

impl Measures {
    /// Takes the metrics from the start (`before`) and the end (`all`) of the interval. Throughout
    /// this file, `all` counts since the member's start, and `growth` only during the interval.
    pub fn new(before: &Metrics, all: &Metrics, elapsed: Duration) -> Self {
        let growth = &all.since(before);
        let round_trip_to = |to| latency(ROUND_TRIPS, Some(to), all, growth);

        let changes =
            |page: &Metrics| Some(page.sum("etcd_server_leader_changes_seen_total")? as u64);
        // The counter includes the first leader.
        let leader_changes = changes(all).map(|count| count.saturating_sub(1));

        let gauge = |name| all.sum(name).unwrap_or_default();
        let calls =
            |methods: &[&str]| sum(growth, "grpc_server_handled_total", "grpc_method", methods);
        let failed = growth
            .series("grpc_server_handled_total")
            .filter(|(labels, _)| {
                is_among(labels.get("grpc_method"), &METHODS)
                    && is_among(labels.get("grpc_code"), &FAILURES)
            });
        let called = METHODS
            .into_iter()
            .filter(|method| calls(&[method]) >= MEDIAN_COUNT_MIN);
        let medians =
            called.filter_map(|method| Some((method, requests::latency(growth, method, 0.5)?)));

        Self {
            sync: latency("etcd_disk_wal_fsync_duration_seconds", None, all, growth),
            round_trip: active_peers(all)
                .filter_map(round_trip_to)
                .min_by(|a, b| a.p50_ms.total_cmp(&b.p50_ms)),
            leader_changes,
            uptime_seconds: all
                .sum("process_start_time_seconds")
                .map(|start| (now() as f64 - start) as u64),
            commit: commit_latency(all, growth),
            distance: distance(all),
            peers: links(before, all),
            descriptors: descriptors(all),
            disk_available_bytes: all
                .sum("kvtool_disk_available_bytes")
                .map(|bytes| bytes as u64),
            has_failed_to_defragment: has_failed_to_defragment(all),
            recent: Recent {
                has_restarted: has_restarted(before, all),
                slow_watchers: slow_watchers(before).min(slow_watchers(all)),
                seconds: elapsed.as_secs_f64(),
                new_leaders: changes(growth).min(leader_changes).unwrap_or_default(),
                reports_slow_disk: gauge("kvtool_disk_slow") > 0.0,
                is_log_stuck: is_log_stuck(all, growth),
                is_defragmenting: gauge("etcd_disk_defrag_inflight") > 0.0,
                requests: calls(&METHODS),
                failed_requests: failed.map(|(_, count)| count).sum(),
                slowest: medians.max_by(|(_, a), (_, b)| a.total_cmp(b)),
                slow_applies: growth
                    .sum("etcd_server_slow_apply_total")
                    .unwrap_or_default(),
                ranges: calls(&["Range", "RangeStream"]),
                range_bytes: range_bytes(growth),
            },
        }
    }
}

/// Returns the IDs of the members to which this one is connected.
pub fn active_peers(page: &Metrics) -> impl Iterator<Item = &String> {
    let peers = page.series("etcd_network_active_peers");
    peers
        .filter(|(_, up)| *up > 0.0)
        .filter_map(|(labels, _)| labels.get("Remote"))
}

fn links(before: &Metrics, all: &Metrics) -> BTreeMap<u64, Link> {
    let parse = |id: Option<&String>| u64::from_str_radix(id?, 16).ok();
    let mut links = BTreeMap::<u64, Link>::new();

    for page in [before, all] {
        for (labels, active) in page.series("etcd_network_active_peers") {
            if let Some(id) = parse(labels.get("Remote")) {
                links.entry(id).or_default().is_connected |= active > 0.0;
            }
        }
    }
    for (labels, count) in all.series("etcd_network_disconnected_peers_total") {
        if let Some(id) = parse(labels.get("Remote")) {
            links.entry(id).or_default().losses = count as u64;
        }
    }
    links
}

fn distance(all: &Metrics) -> Distance {
    let medians = active_peers(all)
        .filter_map(|to| all.quantile(ROUND_TRIPS, 0.5, |labels| labels.get("To") == Some(to)))
        .map(|seconds| milliseconds(seconds).min(DISTANCE_MS_MAX));
    let mut medians = Vec::from_iter(medians);
    medians.sort_by(f64::total_cmp);
    Distance {
        nearest_ms: medians.first().copied().unwrap_or_default(),
        farthest_ms: medians.last().copied().unwrap_or_default(),
    }
}

/// kvtool's metric of this name measures no syncs other than those of its log, so it is left out.
fn commit_latency(all: &Metrics, growth: &Metrics) -> Option<Latency> {
    if ServerKind::from_metrics(all) == Some(ServerKind::Kvtool) {
        return None;
    }
    let name = "etcd_disk_backend_commit_duration_seconds";
    latency(name, None, all, growth)
}

fn descriptors(page: &Metrics) -> Option<Descriptors> {
    Some(Descriptors {
        open: page.sum("process_open_fds")? as u64,
        limit: page.sum("process_max_fds")? as u64,
    })
}

/// etcd returns an error of its disk with the code `Unknown`.
fn has_failed_to_defragment(page: &Metrics) -> bool {
    let mut calls = page.series("grpc_server_handled_total");
    calls.any(|(labels, count)| {
        count > 0.0
            && is_among(labels.get("grpc_method"), &["Defragment"])
            && is_among(labels.get("grpc_code"), &["Unknown", "Internal"])
    })
}

fn has_restarted(before: &Metrics, all: &Metrics) -> bool {
    let start = |page: &Metrics| page.sum("process_start_time_seconds");
    let starts = start(before).zip(start(all));
    starts.is_some_and(|(earlier, later)| later - earlier > START_JITTER_SECONDS)
}

fn slow_watchers(page: &Metrics) -> u64 {
    let count = page.sum("etcd_debugging_mvcc_slow_watcher_total");
    count.unwrap_or_default() as u64
}

fn is_among(value: Option<&String>, values: &[&str]) -> bool {
    value.is_some_and(|value| values.contains(&value.as_str()))
}

fn sum(page: &Metrics, name: &str, label: &str, values: &[&str]) -> f64 {
    let series = page
        .series(name)
        .filter(|(labels, _)| is_among(labels.get(label), values));
    series.map(|(_, value)| value).sum()
}

/// Returns whether an etcd has had work for its log, but has not completed a sync.
///
/// A member that waits for a sync receives heartbeats and does not respond, so it receives much
/// more than it sends. In contrast, a member that is cut off receives none, and one that only
/// misses entries responds to them.
fn is_log_stuck(all: &Metrics, growth: &Metrics) -> bool {
    const SYNCS: &str = "etcd_disk_wal_fsync_duration_seconds_count";
    let peer_bytes = |direction| growth.sum(&format!("etcd_network_peer_{direction}_bytes_total"));
    let has_work = match peer_bytes("received").zip(peer_bytes("sent")) {
        // The floor of 50 bytes keeps a stray message from counting when nothing was sent.
        Some((received, sent)) => received > 4.0 * sent.max(50.0),
        // A member without peers has no such traffic. A proposal that has failed although the
        // member leads then shows that its log had work.
        None => {
            all.sum("etcd_server_is_leader") > Some(0.0)
                && growth.sum("etcd_server_proposals_failed_total") > Some(0.0)
        }
    };
    let syncs_as_etcd =
        ServerKind::from_metrics(all) != Some(ServerKind::Kvtool) && all.sum(SYNCS) > Some(0.0);
    has_work && syncs_as_etcd && growth.sum(SYNCS) == Some(0.0)
}

/// Estimates the bytes that a member has sent in response to ranges, for which there is no metric.
/// This is all that it has sent to clients, less the estimated size of the watch events. If it has
/// also sent a snapshot, the share of the ranges is unknown, and the result is 0.
fn range_bytes(growth: &Metrics) -> f64 {
    let snapshot_messages = sum(
        growth,
        "grpc_server_msg_sent_total",
        "grpc_method",
        &["Snapshot"],
    );
    if snapshot_messages > 0.0 {
        return 0.0;
    }

    let total = |name| growth.sum(name).unwrap_or_default();
    let written = total("etcd_network_client_grpc_received_bytes_total")
        + total("etcd_network_peer_received_bytes_total");
    // No metric has the size of events either. An event is taken to be twice the average put,
    // because it can carry the previous value too.
    let event_bytes = 2.0 * written / total("etcd_mvcc_put_total").max(1.0);
    total("etcd_network_client_grpc_sent_bytes_total")
        - event_bytes * total("etcd_debugging_mvcc_events_total")
}

/// Summarizes the series of a histogram for the peer `to`, or the one that is for no peer. The
/// median is that of the interval if it has enough observations or shows a stall, and otherwise
/// that since the start.
fn latency(name: &str, to: Option<&String>, all: &Metrics, recent: &Metrics) -> Option<Latency> {
    let counter = format!("{name}_count");
    let quantile = |metrics: &Metrics, quantile, count_min| {
        metrics
            .series(&counter)
            .find(|(labels, count)| labels.get("To") == to && *count >= count_min)?;
        metrics
            .quantile(name, quantile, |labels| labels.get("To") == to)
            .map(milliseconds)
    };

    let periods = [(Period::Interval, recent), (Period::SinceStart, all)];
    periods.into_iter().find_map(|(period, metrics)| {
        let stall = quantile(metrics, 0.5, 1.0).filter(|ms| *ms > STALL_MS);
        Some(Latency {
            period,
            p50_ms: quantile(metrics, 0.5, MEDIAN_COUNT_MIN).or(stall)?,
            p99_ms: quantile(all, 0.99, P99_COUNT_MIN),
            recent_p99_ms: quantile(recent, 0.99, P99_COUNT_MIN),
        })
    })
}

pub fn now() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as i64
}
