//! The load and the alarms of each tenant, for `status`, `top` and `instance list`.

use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::round;
use crate::pb::kvtool::admin::v1::Tenant;
use serde::Serialize;
use std::cmp::Ordering;
use std::collections::HashMap;

/// What a tenant has asked for during an interval.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Load {
    pub(super) calls_per_second: f64,
    pub(super) written_bytes_per_second: u64,
    pub(super) refusals_per_second: f64,
}

impl Load {
    /// Returns the load of each tenant between two lists of one server, which are `seconds` apart.
    pub(super) fn between(
        before: &[Tenant],
        now: &[Tenant],
        seconds: f64,
    ) -> HashMap<String, Self> {
        let totals = |tenant: &Tenant| [tenant.requests, tenant.written_bytes, tenant.refusals];
        let before: HashMap<_, _> = before
            .iter()
            .map(|tenant| (tenant.name(), totals(tenant)))
            .collect();

        let load = |tenant: &Tenant| {
            let now = totals(tenant);
            // The totals start again from zero whenever the server opens the instance. So the
            // earlier ones are subtracted only if none of them has shrunk.
            let is_earlier =
                |earlier: &&[u64; 3]| earlier.iter().zip(now).all(|(then, now)| *then <= now);
            let then = before
                .get(tenant.name())
                .filter(is_earlier)
                .unwrap_or(&[0; 3]);

            let rate = |index: usize| (now[index] - then[index]) as f64 / seconds;
            let load = Self {
                calls_per_second: round(rate(0), 2),
                written_bytes_per_second: rate(1) as u64,
                refusals_per_second: round(rate(2), 2),
            };
            (tenant.name().to_owned(), load)
        };
        now.iter().map(load).collect()
    }

    /// Adds the load on another server.
    pub(super) fn add(&mut self, other: Self) {
        self.calls_per_second = round(self.calls_per_second + other.calls_per_second, 2);
        self.written_bytes_per_second += other.written_bytes_per_second;
        self.refusals_per_second = round(self.refusals_per_second + other.refusals_per_second, 2);
    }

    /// Orders the higher load first. Writing 4 KiB counts as much as a call.
    pub(super) fn rank(&self, other: &Self) -> Ordering {
        let weight =
            |load: &Self| load.calls_per_second + load.written_bytes_per_second as f64 / 4096.0;
        weight(other).total_cmp(&weight(self))
    }
}

/// Describes each alarm of a tenant.
pub(super) fn alarm_texts(tenant: &Tenant) -> impl Iterator<Item = String> {
    let show = |text: &str| printable(text.as_bytes(), NAME_CHARS_MAX);
    let name = show(tenant.name());
    let alarms: &[String] = if tenant.is_own { &[] } else { &tenant.alarms };
    alarms
        .iter()
        .map(move |alarm| format!("the tenant {name} has the alarm {}", show(alarm)))
}
