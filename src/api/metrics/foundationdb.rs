//! The metrics of the FoundationDB cluster. Those that it has not reported are left out.

use super::text::Page;
use crate::pb::kvtool::admin::v1::FoundationDbStatus;

pub(super) fn write(page: &mut Page, status: &FoundationDbStatus) {
    // FoundationDB gives the reason `workload` when nothing but the clients limits it.
    let is_throttling = status
        .limited_by
        .as_ref()
        .map(|reason| reason != "workload");
    for (name, help, value) in [
        (
            "kvtool_fdb_available",
            "Whether FoundationDB responds to this server (1) or not (0).",
            Some(f64::from(status.is_available)),
        ),
        (
            "kvtool_fdb_fault_tolerance",
            "Number of zones that can fail without a loss of data or availability.",
            status.fault_tolerance.map(|zones| zones as f64),
        ),
        (
            "kvtool_fdb_throttling",
            "Whether FoundationDB's ratekeeper limits transactions (1) or not (0).",
            is_throttling.map(f64::from),
        ),
        (
            "kvtool_fdb_commit_probe_seconds",
            "Duration of the commit in FoundationDB's latency probe.",
            status.commit_seconds,
        ),
        (
            "kvtool_fdb_free_bytes",
            "Least space that a log or storage server can still use.",
            status.free_bytes.map(|bytes| bytes as f64),
        ),
    ] {
        if let Some(value) = value {
            page.gauge(name, help, value);
        }
    }
}
