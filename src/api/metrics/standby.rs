//! The metrics of a standby. They are 0 on other servers.

use super::text::Page;
use crate::pb::kvtool::admin::v1::StandbyStatus;

/// The values of `StandbyStatus::stopped`.
const REASONS: [&str; 6] = [
    "cluster",
    "compacted",
    "fenced",
    "history",
    "restored",
    "users",
];

pub(super) fn write(page: &mut Page, status: Option<StandbyStatus>) {
    let status = status.unwrap_or_default();
    page.gauge(
        "kvtool_standby",
        "Whether the server is a standby that has not been promoted.",
        u8::from(status.record.is_some_and(|record| !record.is_promoted())),
    );
    page.gauge(
        "kvtool_standby_lag_revisions",
        "Number of revisions that the standby lacks of those that it has seen on its source.",
        status.lag_revisions,
    );
    page.gauge(
        "kvtool_standby_lag_seconds",
        "Age of the oldest write that the standby may lack.",
        status.lag_ms as f64 / 1e3,
    );
    page.gauge(
        "kvtool_standby_errors",
        "Number of errors that `kvtool status` shows for the standby or its former source.",
        status.errors.len(),
    );

    let name = "kvtool_standby_stopped";
    let help = "Whether the standby copies nothing from a source that responds, for this reason.";
    page.family(name, "gauge", help);
    for reason in REASONS {
        page.sample(
            name,
            &[("reason", reason)],
            u8::from(status.stopped == reason),
        );
    }
}
