//! The health and the free space of the cluster, from its machine-readable status.

use super::{Fdb, Mode, network};
use crate::pb::kvtool::admin::v1::FoundationDbStatus;
use crate::runtime::timers;
use crate::store::space::{Figures, Written};
use foundationdb::options::TransactionOption;
use parking_lot::Mutex;
use serde_json::Value;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::time::timeout;

const STATUS_KEY: &[u8] = b"\xff\xff/status/json";
/// How long a caller waits, which is below the timeouts of commands and of Prometheus.
const WAIT_MAX: Duration = Duration::from_secs(3);
/// The timeout for reading a status, and how long the previous status is used while the next is
/// being read. A cluster that throttles responds only after its latency probes have timed out.
const AGE_MAX: Duration = Duration::from_secs(45);
/// The least reserve of a log or storage process, and its share of the capacity. These are the
/// defaults of FoundationDB's knobs `min_available_space` and `min_available_space_ratio`.
const RESERVE_BYTES_MIN: u64 = 100_000_000;
const RESERVE_PERCENT: u64 = 5;

#[derive(Default)]
pub(super) struct LastStatus {
    /// The last status, and when it arrived.
    received: Mutex<Option<(Instant, FoundationDbStatus)>>,
    refresh_lock: tokio::sync::Mutex<()>,
}

impl LastStatus {
    /// Returns the last status, if it is younger than `age`.
    fn within(&self, age: Duration) -> Option<FoundationDbStatus> {
        let (at, status) = self.received.lock().clone()?;
        (at.elapsed() < age).then_some(status)
    }
}

impl Fdb {
    /// Returns whether the cluster is available, with its last status.
    pub(crate) async fn status(&self) -> FoundationDbStatus {
        // An urgent request bypasses throttling, so it shows whether the cluster is available. If
        // only the normal request times out, the cluster is throttling.
        let (urgent, normal, _) = tokio::join!(
            timeout(WAIT_MAX, self.fresh_view(Mode::Urgent, None)),
            timeout(WAIT_MAX, self.fresh_view(Mode::Direct, None)),
            timeout(
                WAIT_MAX,
                crate::runtime::task::spawn(self.clone().refresh_status())
            ),
        );

        let mut status = self.0.status.within(AGE_MAX).unwrap_or_default();
        status.libraries = network::LIBRARIES.get().cloned().unwrap_or_default();
        status.is_available = matches!(urgent, Ok(Ok(_)));
        status.rejects_puts = self.0.space.is_full();
        // Once the ratekeeper grants nothing at all, the cluster no longer reports why.
        if status.is_available && normal.is_err() {
            // FoundationDB reports `workload` when nothing but the clients limits it.
            let reason = status
                .limited_by
                .take()
                .filter(|reason| reason != "workload");
            status.limited_by = reason.or(Some("throttling".to_owned()));
        }
        status
    }

    /// Estimates how much more data the cluster takes, or returns `None` if it reports no figures.
    pub(crate) async fn room_bytes(&self) -> Option<u64> {
        parse_room(&self.read_status().await?)
    }

    /// Starts a task that reports the cluster's free space until the store is closed or dropped.
    ///
    /// A full cluster serves this store only after the first report. So this function waits for that
    /// report, unless the cluster starts an ordinary transaction earlier.
    pub(super) async fn follow_space(&self) {
        let (reported, first_report) = oneshot::channel();
        let shared = Arc::downgrade(&self.0);
        let space = self.0.space.clone();
        crate::runtime::task::spawn(async move {
            let mut reported = Some(reported);
            let mut included = Written::default();
            while let Some(store) = shared.upgrade().map(Fdb)
                && store.0.check_open().is_ok()
            {
                let document = store.read_status().await;
                drop(store);
                if let Some(bytes) = document.as_ref().and_then(parse_room) {
                    space.report_room(bytes);
                }
                space.report(document.as_ref().and_then(parse_space), included);
                if let Some(reported) = reported.take() {
                    let _ = reported.send(());
                }
                included = space.report_due().await;
            }
        });

        let Ok(transaction) = self.0.transaction(Mode::Direct) else {
            return;
        };
        let version = transaction.get_read_version();
        if timeout(WAIT_MAX, version).await.is_err() {
            let _ = first_report.await;
        }
    }

    /// Reads the status, unless the last one is fresh or the next one is already being read.
    async fn refresh_status(self) {
        let last = &self.0.status;
        let is_due = last.within(timers::FDB_STATUS_INTERVAL.get()).is_none();
        if is_due && let Ok(_refresh_guard) = last.refresh_lock.try_lock() {
            self.read_status().await;
        }
    }

    /// Returns the status document, and keeps its summary as the last status.
    async fn read_status(&self) -> Option<Value> {
        let transaction = self.0.transaction(Mode::Buffered).ok()?;
        let limit = TransactionOption::Timeout(AGE_MAX.as_millis() as i32);
        transaction.set_option(limit).ok()?;
        let document = transaction.get(STATUS_KEY, true).await.ok()??;
        let document = serde_json::from_slice(&document).ok()?;
        let status = parse(&document);

        // If the cluster does not respond, the client library returns a document without figures.
        if status == FoundationDbStatus::default() {
            return None;
        }
        *self.0.status.received.lock() = Some((Instant::now(), status));
        Some(document)
    }
}

fn parse(document: &Value) -> FoundationDbStatus {
    let cluster = &document["cluster"];
    let tolerance = ["data", "availability"].map(|what| {
        cluster["fault_tolerance"][format!("max_zone_failures_without_losing_{what}")].as_i64()
    });
    let limited_by = cluster["qos"]["performance_limited_by"]["name"].as_str();
    FoundationDbStatus {
        is_available: false,
        rejects_puts: false,
        libraries: Vec::new(),
        fault_tolerance: tolerance.into_iter().flatten().min(),
        limited_by: limited_by.map(str::to_owned),
        commit_seconds: cluster["latency_probe"]["commit_seconds"].as_f64(),
        free_bytes: free_bytes(cluster),
    }
}

/// Returns the least space that a log or storage process can still use outside its reserve.
fn free_bytes(cluster: &Value) -> Option<u64> {
    let storage_bytes = cluster["data"]["least_operating_space_bytes_storage_server"].as_u64();
    let log_bytes = cluster["data"]["least_operating_space_bytes_log_server"].as_u64();

    // The ratekeeper also stops transactions once a log's queue takes four fifths of its free space.
    // That queue does not pass with the load: a log can keep 1.5 GB in it while the cluster is idle.
    let queue_bytes = cluster["qos"]["worst_queue_bytes_log_server"].as_u64();
    let needed_bytes = queue_bytes.unwrap_or(0) / 4 * 5;
    let log_bytes = log_bytes.map(|bytes| bytes.saturating_sub(needed_bytes));

    storage_bytes.into_iter().chain(log_bytes).min()
}

fn parse_space(document: &Value) -> Option<Figures> {
    let cluster = &document["cluster"];
    // A storage process holds each write twice while that is in its queue.
    let queue_bytes = cluster["qos"]["worst_queue_bytes_storage_server"].as_u64();

    let mut capacities = Vec::new();
    let mut last_resorts = Vec::new();
    for role in roles(cluster) {
        // Only log and storage processes have these figures.
        if let Some(capacity) = role["kvstore_total_bytes"].as_u64()
            && let Some(available) = role["kvstore_available_bytes"].as_u64()
        {
            let reserve = RESERVE_BYTES_MIN.max(capacity / 100 * RESERVE_PERCENT);
            capacities.push(capacity);
            last_resorts.push(available.saturating_sub(reserve / 2));
        }
    }

    Some(Figures {
        free_bytes: free_bytes(cluster)?,
        queued_bytes: queue_bytes.unwrap_or(0) / 2,
        capacity_bytes: capacities.into_iter().min(),
        last_resort_bytes: last_resorts.into_iter().min(),
    })
}

/// Estimates how much data fits before the fullest storage process makes the store full. New data is
/// spread over all of those processes, in as many copies as the redundancy mode asks for. The logs
/// only pass it on, so they matter only if they are full already.
fn parse_room(document: &Value) -> Option<u64> {
    let cluster = &document["cluster"];
    let worst = parse_space(document)?;
    if worst.room_bytes() == 0 {
        return Some(0);
    }
    let storage = Figures {
        free_bytes: cluster["data"]["least_operating_space_bytes_storage_server"].as_u64()?,
        ..worst
    };

    let processes = roles(cluster).filter(|role| role["role"] == "storage");
    let processes = processes.count() as u64;
    let copies = match cluster["configuration"]["redundancy_mode"].as_str() {
        Some("double") => 2,
        Some("triple" | "three_data_hall") => 3,
        Some("three_datacenter") => 6,
        _ => 1,
    };
    let regions = cluster["configuration"]["usable_regions"].as_u64();
    let copies = copies * regions.unwrap_or(1).max(1);
    Some(storage.room_bytes().saturating_mul(processes.max(copies)) / copies)
}

/// Returns the roles of all processes.
fn roles(cluster: &Value) -> impl Iterator<Item = &Value> {
    let processes = cluster["processes"].as_object().into_iter().flatten();
    let roles = processes.filter_map(|(_, process)| process["roles"].as_array());
    roles.flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_queue_of_a_log_counts_against_its_space() {
        for (queue_bytes, expected) in [(0, 500), (400, 100), (900, 0)] {
            let cluster = json!({
                "data": {
                    "least_operating_space_bytes_log_server": 600,
                    "least_operating_space_bytes_storage_server": 500,
                },
                "qos": {"worst_queue_bytes_log_server": queue_bytes},
            });
            assert_eq!(free_bytes(&cluster), Some(expected));
        }
    }

    #[test]
    fn the_room_grows_with_the_storage_processes_and_shrinks_with_the_copies() {
        const MIB: u64 = 1 << 20;
        for (processes, mode, log_mib, expected_mib) in [
            (1, "single", 20, 100),
            (6, "triple", 20, 200),
            (6, "triple", 8, 0),
        ] {
            let document = json!({"cluster": {
                "configuration": {"redundancy_mode": mode},
                "data": {
                    "least_operating_space_bytes_log_server": log_mib * MIB,
                    "least_operating_space_bytes_storage_server": 108 * MIB,
                },
                "processes": {"a": {"roles": vec![json!({"role": "storage"}); processes]}},
            }});
            assert_eq!(parse_room(&document), Some(expected_mib * MIB));
        }
    }

    #[test]
    fn the_figures_are_those_of_the_worst_processes() {
        let role = |capacity: u64, available: u64| {
            json!({
                "kvstore_total_bytes": capacity,
                "kvstore_available_bytes": available,
            })
        };
        let document = json!({"cluster": {
            "data": {
                "least_operating_space_bytes_log_server": 0,
                "least_operating_space_bytes_storage_server": 700_000_000,
            },
            "qos": {"worst_queue_bytes_storage_server": 2000},
            "processes": {
                "a": {"roles": [{"role": "coordinator"}, role(1_000_000_000, 800_000_000)]},
                "b": {"roles": [role(40_000_000_000, 1_500_000_000)]},
            },
        }});

        let expected = Figures {
            free_bytes: 0,
            queued_bytes: 1000,
            capacity_bytes: Some(1_000_000_000),
            last_resort_bytes: Some(500_000_000),
        };
        assert_eq!(parse_space(&document), Some(expected));
        assert_eq!(parse_space(&json!({"cluster": {}})), None);
    }
}
