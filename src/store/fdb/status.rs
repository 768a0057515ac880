//! The health of the cluster, from its machine-readable status.

use super::{Fdb, Mode, network};
use crate::pb::kvtool::admin::v1::FoundationDbStatus;
use crate::runtime::timers;
use foundationdb::options::TransactionOption;
use parking_lot::Mutex;
use serde_json::Value;
use std::time::{Duration, Instant};
use tokio::time::timeout;

const STATUS_KEY: &[u8] = b"\xff\xff/status/json";
/// How long a caller waits, which is below the timeouts of commands and of Prometheus.
const WAIT_MAX: Duration = Duration::from_secs(3);
/// The timeout for reading a status, and how long the previous status is used while the next is
/// being read. A cluster that throttles responds only after its latency probes have timed out.
const AGE_MAX: Duration = Duration::from_secs(45);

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

    /// Returns `None` if the status is fresh, is already being read, or cannot be read.
    async fn refresh_status(self) -> Option<()> {
        let last = &self.0.status;
        let is_due = last.within(timers::FDB_STATUS_INTERVAL.get()).is_none();
        if !is_due {
            return None;
        }
        let _refresh_guard = last.refresh_lock.try_lock().ok()?;

        let transaction = self.0.transaction(Mode::Buffered).ok()?;
        let limit = TransactionOption::Timeout(AGE_MAX.as_millis() as i32);
        transaction.set_option(limit).ok()?;
        let document = transaction.get(STATUS_KEY, true).await.ok()??;
        let status = parse(&serde_json::from_slice(&document).ok()?);

        // If the cluster does not respond, the client library returns a document without figures.
        if status == FoundationDbStatus::default() {
            return None;
        }
        *last.received.lock() = Some((Instant::now(), status));
        Some(())
    }
}

fn parse(document: &Value) -> FoundationDbStatus {
    let cluster = &document["cluster"];
    let tolerance = ["data", "availability"].map(|what| {
        cluster["fault_tolerance"][format!("max_zone_failures_without_losing_{what}")].as_i64()
    });
    let space = ["log", "storage"]
        .map(|role| cluster["data"][format!("least_operating_space_bytes_{role}_server")].as_u64());
    let limited_by = cluster["qos"]["performance_limited_by"]["name"].as_str();
    FoundationDbStatus {
        is_available: false,
        libraries: Vec::new(),
        fault_tolerance: tolerance.into_iter().flatten().min(),
        limited_by: limited_by.map(str::to_owned),
        commit_seconds: cluster["latency_probe"]["commit_seconds"].as_f64(),
        free_bytes: space.into_iter().flatten().min(),
    }
}
