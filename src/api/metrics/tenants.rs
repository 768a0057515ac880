//! Per-tenant metrics. There are only a few, because a server may have many tenants.

use super::text::Page;
use crate::mvcc::Instance;
use crate::mvcc::stats::Stats;

/// Maximum number of instances reported individually, in name order. Each adds one time series per
/// metric.
const REPORTED_MAX: usize = 256;

/// The label that holds the instance name.
const LABEL: &str = "instance_name";

/// Writes the metrics of the open tenant instances.
pub fn write(page: &mut Page, mut instances: Vec<Instance>) {
    if instances.is_empty() {
        return;
    }

    instances.sort_by(|one, other| one.name().cmp(other.name()));
    page.gauge(
        "kvtool_instances_open",
        "Number of open tenant instances.",
        instances.len(),
    );
    page.gauge(
        "kvtool_instances_untold",
        "Number of open instances omitted from the per-instance metrics because there are \
         too many.",
        instances.len().saturating_sub(REPORTED_MAX),
    );

    instances.truncate(REPORTED_MAX);
    for (name, help, count) in COUNTERS {
        page.family(name, "counter", help);
        for instance in &instances {
            page.sample(name, &[(LABEL, instance.name())], count(instance.stats()));
        }
    }
    for (name, help, read) in GAUGES {
        page.family(name, "gauge", help);
        for instance in &instances {
            if let Some(value) = read(instance) {
                page.sample(name, &[(LABEL, instance.name())], value);
            }
        }
    }
}

type Count = fn(&Stats) -> u64;
const COUNTERS: [(&str, &str, Count); 4] = [
    (
        "kvtool_instance_requests_total",
        "Number of requests other than keep-alives, including rejected ones.",
        |stats| stats.asked.get(),
    ),
    (
        "kvtool_instance_write_bytes_total",
        "Bytes of admitted writes.",
        |stats| stats.write_bytes.get(),
    ),
    (
        "kvtool_instance_refused_rate_total",
        "Number of requests rejected by the instance's rate limits.",
        |stats| stats.refused_rate.get(),
    ),
    (
        "kvtool_instance_refused_space_total",
        "Number of writes rejected for lack of space.",
        |stats| stats.refused_space.get(),
    ),
];

type Read = fn(&Instance) -> Option<u64>;
const GAUGES: [(&str, &str, Read); 5] = [
    (
        "kvtool_instance_alarm",
        "Whether the instance has a NOSPACE or CORRUPT alarm.",
        |instance| Some((instance.state().no_space || instance.state().corrupt).into()),
    ),
    (
        "kvtool_instance_size_bytes",
        "Estimated size of the instance in bytes.",
        Instance::size_estimate,
    ),
    (
        "kvtool_instance_quota_bytes",
        "Size limit of the instance in bytes, if it has one.",
        |instance| instance.allowance().size_bytes,
    ),
    (
        "kvtool_instance_keys",
        "Number of live keys in the instance, if counted.",
        |instance| instance.keys().map(|keys| keys as u64),
    ),
    (
        "kvtool_instance_revision",
        "Current revision of the instance.",
        |instance| u64::try_from(instance.state().revision).ok(),
    ),
];
