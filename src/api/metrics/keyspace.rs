//! The metrics of an instance. They use etcd's names where the meaning is the same, and `kvtool_`
//! names otherwise.

use super::text::Page;
use crate::mvcc::stats::Stats;
use crate::mvcc::{Coverage, Instance, Observation, WatcherCounts};
use crate::stats::Distribution;
use crate::store::raft::Raft;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// etcd counts an apply as slow if it takes longer than this.
const SLOW_APPLY: Duration = Duration::from_millis(100);

/// Writes all metrics of an instance.
pub async fn write(page: &mut Page, instance: &Instance) {
    let observation = instance.observe().await;
    let stats = instance.stats();
    server(page, instance, &observation, stats);
    operations(page, &observation, stats);
    compactions(page, stats);
    leases(page, stats);
    watchers(page, &observation.audience, stats);
    disk(page, instance, &observation);
    batches(page, &observation, stats);
    cache(page, &observation.coverage);
    read_index_and_forwarding(page, stats);
}

fn server(page: &mut Page, instance: &Instance, observation: &Observation, stats: &Stats) {
    let leadership = observation.leadership;
    page.info(
        "etcd_server_id",
        "Member ID of this server, in the server_id label.",
        "server_id",
        format!("{:x}", instance.member_id()),
    );
    page.gauge(
        "etcd_server_has_leader",
        "Whether a leader is known (1) or not (0).",
        u8::from(leadership.is_known()),
    );
    page.gauge(
        "etcd_server_is_leader",
        "Whether this server is the leader (1) or not (0).",
        u8::from(leadership.leads()),
    );
    page.gauge(
        "etcd_server_is_learner",
        "Whether this server is a learner (1) or not (0).",
        u8::from(instance.is_learner()),
    );

    let state = instance.state();
    let name = "kvtool_alarm";
    page.family(name, "gauge", "Whether an alarm is raised.");
    for (alarm, is_raised) in [("NOSPACE", state.no_space), ("CORRUPT", state.corrupt)] {
        page.sample(name, &[("alarm", alarm)], u8::from(is_raised));
    }
    page.gauge(
        "kvtool_disks_full",
        "Whether writes that add data are rejected because the disks are full.",
        u8::from(instance.store().is_full()),
    );
    super::corruption_gauge(page, instance.store().corruption().is_some());
    page.counter(
        "kvtool_repairs_total",
        "Number of times that this member has replaced its corrupt state with the leader's.",
        instance.store().member().map_or(0, Raft::repairs),
    );

    page.counter(
        "etcd_server_leader_changes_seen_total",
        "Number of leader changes seen.",
        stats.leader_changes.get(),
    );

    page.counter(
        "etcd_server_heartbeat_send_failures_total",
        "Number of heartbeats that the leader has sent late.",
        instance.store().member().map_or(0, Raft::late_heartbeats),
    );

    let progress = instance.progress();
    page.gauge(
        "etcd_server_proposals_committed_total",
        "Sequence number of the last durable batch known to this server.",
        progress.committed,
    );
    page.gauge(
        "etcd_server_proposals_applied_total",
        "Sequence number of the last batch applied by this server.",
        progress.applied,
    );
    page.gauge(
        "etcd_server_proposals_pending",
        "Number of writes that are queued or being committed.",
        observation.pending,
    );
    page.counter(
        "etcd_server_proposals_failed_total",
        "Number of writes that ended without a known outcome.",
        stats.failed.get(),
    );
    page.counter(
        "etcd_server_read_indexes_failed_total",
        "Number of failed checks for writes by other servers.",
        stats.looks_failed.get(),
    );
}

fn operations(page: &mut Page, observation: &Observation, stats: &Stats) {
    for (name, help, counter) in [
        (
            "etcd_mvcc_range_total",
            "Number of range requests.",
            &stats.ranges,
        ),
        ("etcd_mvcc_put_total", "Number of puts.", &stats.puts),
        (
            "etcd_mvcc_delete_total",
            "Number of key or range deletions.",
            &stats.deletes,
        ),
        (
            "etcd_mvcc_txn_total",
            "Number of transactions with more than one operation.",
            &stats.txns,
        ),
    ] {
        page.counter(name, help, counter.get());
    }

    page.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Current revision.",
        observation.state.revision,
    );
    if let Some(keys) = observation.keys {
        page.gauge(
            "etcd_debugging_mvcc_keys_total",
            "Number of live keys.",
            keys,
        );
    }
    page.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction, or -1 if there was none.",
        observation.state.compacted,
    );
}

fn compactions(page: &mut Page, stats: &Stats) {
    page.gauge(
        "etcd_debugging_mvcc_db_compaction_last",
        "When the last compaction finished, in seconds since 1970, or 0 if none has since the start.",
        stats.compacted_at_ms.load(Ordering::Relaxed) / 1000,
    );
    page.histogram(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
        "Time that a compaction took to delete the history.",
        &stats.compaction_times_ms.get(),
    );
}

fn leases(page: &mut Page, stats: &Stats) {
    for (name, help, counter) in [
        (
            "etcd_debugging_lease_granted_total",
            "Number of leases granted.",
            &stats.granted,
        ),
        (
            "etcd_debugging_lease_renewed_total",
            "Number of lease renewals.",
            &stats.renewed,
        ),
        (
            "etcd_debugging_lease_revoked_total",
            "Number of leases revoked or expired.",
            &stats.revoked,
        ),
        (
            "etcd_debugging_server_lease_expired_total",
            "Number of leases expired.",
            &stats.expired,
        ),
    ] {
        page.counter(name, help, counter.get());
    }
}

fn watchers(page: &mut Page, counts: &WatcherCounts, stats: &Stats) {
    for (name, help, number) in [
        (
            "etcd_debugging_mvcc_watch_stream_total",
            "Number of open watch streams.",
            counts.streams,
        ),
        (
            "etcd_debugging_mvcc_watcher_total",
            "Number of watchers.",
            counts.watchers,
        ),
        (
            "etcd_debugging_mvcc_slow_watcher_total",
            "Number of unsynced watchers.",
            counts.slow_watchers,
        ),
        (
            "etcd_debugging_mvcc_pending_events_total",
            "Number of events waiting to be sent.",
            counts.pending_events,
        ),
    ] {
        page.gauge(name, help, number);
    }

    page.counter(
        "etcd_debugging_mvcc_events_total",
        "Number of events sent, counted once per watcher.",
        stats.events.get(),
    );
}

fn disk(page: &mut Page, instance: &Instance, observation: &Observation) {
    if let Some(bytes) = instance.spare_bytes() {
        page.gauge(
            "kvtool_disk_available_bytes",
            "Disk space that the store may still use, whatever its quota.",
            bytes,
        );
    }

    if let Some(usage) = observation.usage {
        page.gauge(
            "etcd_mvcc_db_total_size_in_bytes",
            "Bytes allocated in the store.",
            usage.allocated_bytes,
        );
        page.gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Estimated bytes of live data in the store.",
            usage.live_bytes,
        );
    }

    if let Some(quota) = observation.quota_bytes {
        page.gauge(
            "etcd_server_quota_backend_bytes",
            "Storage quota in bytes.",
            quota,
        );
    }

    if let Some(times) = &observation.disk_times {
        page.times(
            "etcd_disk_wal_fsync_duration_seconds",
            "Latency of log writes, including fsync.",
            times,
        );
    }
    if let Some(times) = &observation.commit_times {
        page.times(
            "etcd_disk_backend_commit_duration_seconds",
            "Latency of writes to the state files.",
            times,
        );
        page.counter(
            "etcd_server_slow_apply_total",
            "Number of writes to the state files that took longer than 128 ms.",
            slow_applies(times),
        );
    }
}

/// Counts the applies above the first bucket bound that etcd would call slow. Taking them from the
/// histogram adds no work to a write.
fn slow_applies(times: &Distribution) -> u64 {
    let mut buckets = times.up_to.iter();
    let first_slow = buckets.find(|(bound, _)| Duration::from_nanos(*bound) >= SLOW_APPLY);
    first_slow.map_or(0, |(_, faster)| times.count - faster)
}

fn batches(page: &mut Page, observation: &Observation, stats: &Stats) {
    page.gauge(
        "kvtool_queue_requests",
        "Number of writes waiting for a batch.",
        observation.waiting,
    );
    page.gauge(
        "kvtool_queue_bytes",
        "Bytes of writes that have not completed.",
        observation.pending_bytes,
    );

    page.histogram(
        "kvtool_batch_requests",
        "Number of writes per batch committed by this server.",
        &stats.batch_requests.get(),
    );
    page.histogram(
        "kvtool_batch_round_trips",
        "Round trips to the store that a batch has waited for, including its commit.",
        &stats.batch_round_trips.get(),
    );
    page.times(
        "kvtool_commit_duration_seconds",
        "Latency of batch commits in the store.",
        &stats.commit_times.get(),
    );

    page.counter(
        "kvtool_batch_conflicts_total",
        "Number of batches that conflicted with a commit by another server.",
        stats.conflicts.get(),
    );
    page.counter(
        "kvtool_batch_unknown_outcomes_total",
        "Number of batches whose commit outcome was unknown and had to be looked up.",
        stats.unknown.get(),
    );
}

fn cache(page: &mut Page, coverage: &Coverage) {
    for (name, help, number) in [
        (
            "kvtool_cache_capacity_bytes",
            "Cache capacity in bytes.",
            coverage.capacity_bytes,
        ),
        (
            "kvtool_cache_bytes",
            "Bytes used by the cache.",
            coverage.bytes,
        ),
        (
            "kvtool_cache_keys",
            "Number of live keys in the cache.",
            coverage.items,
        ),
        (
            "kvtool_cache_stretches",
            "Number of key range segments in the cache.",
            coverage.stretches,
        ),
    ] {
        page.gauge(name, help, number);
    }

    for (name, help, number) in [
        (
            "kvtool_cache_hits_total",
            "Number of range and key reads served from the cache.",
            coverage.hits,
        ),
        (
            "kvtool_cache_misses_total",
            "Number of range and key reads served from the store.",
            coverage.misses,
        ),
        (
            "kvtool_cache_forgotten_stretches_total",
            "Number of segments evicted from the cache.",
            coverage.forgotten,
        ),
    ] {
        page.counter(name, help, number);
    }
}

fn read_index_and_forwarding(page: &mut Page, stats: &Stats) {
    let latencies: Distribution = stats.look_times.get();
    page.times(
        "kvtool_read_index_duration_seconds",
        "Latency of the check for writes by other servers that precedes a read.",
        &latencies,
    );

    let name = "kvtool_forwarded_requests_total";
    page.family(
        name,
        "counter",
        "Number of writes forwarded to the leader, by outcome.",
    );
    for (outcome, counter) in [
        ("answered", &stats.forwarded),
        ("refused", &stats.forwards_refused),
        ("lost", &stats.forwards_lost),
    ] {
        page.sample(name, &[("outcome", outcome)], counter.get());
    }
    page.counter(
        "kvtool_taken_requests_total",
        "Number of forwarded writes received from other servers.",
        stats.taken.get(),
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::Histogram;

    #[test]
    fn only_applies_above_128_ms_are_slow() {
        let times = Histogram::of_times(Duration::from_millis(1), 14);
        for millis in [1, 99, 128, 129, 60_000] {
            times.note_time(Duration::from_millis(millis));
        }
        assert_eq!(slow_applies(&times.get()), 2);
    }
}
