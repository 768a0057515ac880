//! The health of the cluster, from its machine-readable status.

use super::{Fdb, Mode};
use crate::pb::kvtool::admin::v1::FoundationDbStatus;
use serde_json::Value;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tokio::time::timeout;

const STATUS_KEY: &[u8] = b"\xff\xff/status/json";
/// How long a status is reused. The cluster controller asks every process for each one.
const FRESH_FOR: Duration = Duration::from_secs(5);
/// The time limit of a status, which is below the timeouts of commands and of Prometheus.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The last status, and when it arrived.
#[derive(Default)]
pub(super) struct LastStatus(Mutex<Option<(Instant, FoundationDbStatus)>>);

impl Fdb {
    /// Returns a recent status of the cluster.
    pub(crate) async fn status(&self) -> FoundationDbStatus {
        let mut last = self.0.status.0.lock().await;
        if let Some((_, status)) = last.as_ref().filter(|(at, _)| at.elapsed() < FRESH_FOR) {
            return status.clone();
        }
        let (view, document) = tokio::join!(
            timeout(TIMEOUT, self.fresh_view(Mode::Urgent, None)),
            timeout(TIMEOUT, self.status_document()),
        );
        let status = FoundationDbStatus {
            is_available: matches!(view, Ok(Ok(_))),
            ..parse(&document.ok().flatten().unwrap_or_default())
        };
        last.insert((Instant::now(), status)).1.clone()
    }

    async fn status_document(&self) -> Option<Value> {
        let transaction = self.0.transaction(Mode::Buffered).ok()?;
        serde_json::from_slice(&transaction.get(STATUS_KEY, true).await.ok()??).ok()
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
        fault_tolerance: tolerance.into_iter().flatten().min(),
        limited_by: limited_by.map(str::to_owned),
        commit_seconds: cluster["latency_probe"]["commit_seconds"].as_f64(),
        free_bytes: space.into_iter().flatten().min(),
    }
}
