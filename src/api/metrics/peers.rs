//! Peer traffic metrics, under etcd's names.

use super::text::Page;
use crate::peer::stats::{PeerStats, Traffic, Transfers};
use crate::stats::Counter;
use crate::store::raft::Raft;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A per-peer counter: its name, label, help text and accessor.
type PeerCounter = (
    &'static str,
    &'static str,
    &'static str,
    fn(&PeerStats) -> &Counter,
);

const PEER_COUNTERS: [PeerCounter; 3] = [
    (
        "etcd_network_peer_sent_bytes_total",
        "To",
        "Bytes sent to a peer.",
        |stats| &stats.sent_bytes,
    ),
    (
        "etcd_network_peer_received_bytes_total",
        "From",
        "Bytes received from a peer.",
        |stats| &stats.received_bytes,
    ),
    (
        "etcd_network_peer_sent_failures_total",
        "To",
        "Number of messages to a peer that were dropped before being sent.",
        |stats| &stats.lost_messages,
    ),
];

/// Writes the metrics for traffic between the member `own` and its peers, if it has any.
pub fn write(page: &mut Page, own: u64, traffic: &Traffic) {
    let peers = traffic.get();
    if peers.is_empty() {
        return;
    }

    let peers: Vec<(String, Arc<PeerStats>)> = peers
        .into_iter()
        .map(|(id, stats)| (format!("{id:x}"), stats))
        .collect();
    let own = format!("{own:x}");

    let name = "etcd_network_active_peers";
    page.family(name, "gauge", "Whether a stream to a peer is open.");
    for (id, stats) in &peers {
        let labels = [("Local", &*own), ("Remote", id)];
        page.sample(name, &labels, u8::from(stats.is_connected()));
    }

    let name = "etcd_network_disconnected_peers_total";
    page.family(name, "counter", "Number of disconnections from a peer.");
    for (id, stats) in &peers {
        let labels = [("Local", &*own), ("Remote", id)];
        page.sample(name, &labels, stats.disconnections.get());
    }

    for (name, label, help, counter) in PEER_COUNTERS {
        page.family(name, "counter", help);
        for (id, stats) in &peers {
            page.sample(name, &[(label, id)], counter(stats).get());
        }
    }

    let name = "etcd_network_peer_round_trip_time_seconds";
    page.family(name, "histogram", "Round-trip time to a peer.");
    for (id, stats) in &peers {
        page.times_of(name, &[("To", id)], &stats.round_trips.get());
    }

    write_snapshots(page, "send", "To", &peers, |stats| &stats.sent_snapshots);
    write_snapshots(page, "receive", "From", &peers, |stats| {
        &stats.received_snapshots
    });
}

/// Writes the metrics of the Raft snapshots in one `direction`.
fn write_snapshots(
    page: &mut Page,
    direction: &str,
    label: &str,
    peers: &[(String, Arc<PeerStats>)],
    transfers: fn(&PeerStats) -> &Transfers,
) {
    let mut write = |suffix: &str, kind: &str, help: &str, value: fn(&Transfers) -> u64| {
        let name = format!("etcd_network_snapshot_{direction}_{suffix}");
        page.family(&name, kind, help);
        for (id, stats) in peers {
            page.sample(&name, &[(label, id)], value(transfers(stats)));
        }
    };
    let help = "Number of snapshot transfers that have succeeded.";
    write("success", "counter", help, Transfers::successes);
    let help = "Number of snapshot transfers that have failed.";
    write("failures", "counter", help, Transfers::failures);
    let help = "Number of snapshot transfers in progress.";
    write("inflights_total", "gauge", help, Transfers::in_progress);

    let name = format!("etcd_network_snapshot_{direction}_total_duration_seconds");
    page.family(
        &name,
        "histogram",
        "Duration of successful snapshot transfers.",
    );
    for (id, stats) in peers {
        page.times_of(&name, &[(label, id)], &transfers(stats).times.get());
    }
}

/// Writes how a member's disk compares with those of the others.
pub(super) fn write_disk_health(page: &mut Page, raft: &Raft) {
    page.gauge(
        "kvtool_disk_slow",
        "Whether this member's disk is much slower than those of a quorum, or has stalled.",
        u8::from(raft.is_disk_slow()),
    );
    page.gauge(
        "kvtool_serving_from_peer",
        "Whether this member serves its clients from another member's state, because its disk lags.",
        u8::from(raft.uses_remote()),
    );
}

/// Writes the metrics of a member with `--cluster-size`.
pub(super) fn write_management(page: &mut Page, raft: &Raft) {
    let Some(management) = raft.management() else {
        return;
    };

    page.gauge(
        "kvtool_cluster_size_desired",
        "Number of voting members that --cluster-size asks for.",
        management.size.load(Ordering::Relaxed),
    );
    page.gauge(
        "kvtool_cluster_size",
        "Number of voting members.",
        raft.members().borrow().voters().count(),
    );

    page.counter(
        "kvtool_archive_restores_total",
        "Number of times that this server has started a cluster from --restore-from.",
        management.restores.get(),
    );
    page.gauge(
        "kvtool_cluster_incomplete",
        "Whether a voter has been missing for longer than a join takes, or a server has another history.",
        u8::from(management.shortfall.lock().is_some()),
    );
    page.gauge(
        "kvtool_restore_from_failing",
        "Whether --restore-from holds no backup of this cluster, or cannot be read.",
        u8::from(management.archive.lock().is_some()),
    );
    page.gauge(
        "kvtool_replaced_stores",
        "Number of earlier stores in the data directory that may have writes which the cluster lacks.",
        management.replaced.lock().len(),
    );
}
