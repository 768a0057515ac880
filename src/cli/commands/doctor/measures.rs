//! Reads the facts about a member from its metrics.

use crate::cli::commands::top::member::milliseconds;
use crate::cli::commands::top::requests;
use crate::client::ServerKind;
use crate::client::metrics::Metrics;
use serde::Serialize;
use std::time::{Duration, UNIX_EPOCH};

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
    #[serde(skip)]
    pub recent: Recent,
}

/// What a member has done during the interval.
#[derive(Default)]
pub struct Recent {
    pub seconds: f64,
    pub new_leaders: u64,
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
    pub period: &'static str,
    pub p50_ms: f64,
    pub p99_ms: Option<f64>,
}

impl Measures {
    /// Takes the metrics from the start (`before`) and the end (`all`) of the interval. Throughout
    /// this file, `all` counts since the member's start, and `growth` only during the interval.
    pub fn new(before: &Metrics, all: &Metrics, elapsed: Duration) -> Self {
        let growth = &all.since(before);
        let round_trip_to = |to| {
            let name = "etcd_network_peer_round_trip_time_seconds";
            latency(name, Some(to), all, growth)
        };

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
            recent: Recent {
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

    let periods = [("during the interval", recent), ("since its start", all)];
    periods.into_iter().find_map(|(period, metrics)| {
        let stall = quantile(metrics, 0.5, 1.0).filter(|ms| *ms > STALL_MS);
        Some(Latency {
            period,
            p50_ms: quantile(metrics, 0.5, MEDIAN_COUNT_MIN).or(stall)?,
            p99_ms: quantile(all, 0.99, P99_COUNT_MIN),
        })
    })
}

pub fn now() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as i64
}
