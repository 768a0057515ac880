//! The metrics of the memory limit and of the audit log.

use super::text::Page;
use crate::memory::Share;
use crate::mvcc::Resources;

pub(super) fn write(page: &mut Page, resources: &Resources) {
    let memory = &resources.memory;
    page.gauge(
        "kvtool_memory_share_bytes",
        "Memory for clients, which is also the most that one share can take.",
        memory.pool_bytes(),
    );
    let name = "kvtool_memory_used_bytes";
    page.family(name, "gauge", "Memory in use for clients, by share.");
    for share in Share::ALL {
        page.sample(name, &[("share", share.name())], memory.used_bytes(share));
    }

    page.counter(
        "kvtool_memory_rejected_total",
        "Number of requests that were rejected because a share was used up.",
        memory.rejected.get(),
    );
    page.counter(
        "kvtool_memory_aborted_total",
        "Number of unread responses that were aborted to free memory.",
        memory.aborted.get(),
    );

    let log = resources.audit_log.as_ref();
    let (written, dropped) = log.map(|log| log.counts()).unwrap_or_default();
    page.counter(
        "kvtool_audit_log_lines_total",
        "Number of lines written to the audit log.",
        written,
    );
    page.counter(
        "kvtool_audit_log_dropped_total",
        "Number of lines that the audit log has dropped.",
        dropped,
    );
}
