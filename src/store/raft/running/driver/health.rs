//! Observes the disk and the connections, and reports them to the node and to other threads.

use super::Driver;
use super::compaction::{LOG_MEMTABLES_MAX, SPARE_MEMTABLES_MIN};
use crate::store::StoreError;
use crate::store::local::Shared;
use crate::store::raft::protocol::node::{APPLY_STALL, Connection, DiskHealth, Observed};
use futures_util::FutureExt;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::task::JoinHandle;

/// How long a write stall may last before the member's clients are served from another member.
const UNAPPLIED_LAG: Duration = Duration::from_millis(200);
/// The same for a read that makes no progress.
const READ_LAG: Duration = Duration::from_millis(400);

/// Checks the data directory and its free space on another thread, because those calls can block.
pub(super) struct DiskChecks {
    running: Option<JoinHandle<Result<usize, StoreError>>>,
    /// The disk had space for at least this many memtables.
    pub(super) free_memtables: usize,
    /// How long the oldest read had made no progress at the last tick.
    read_wait: Duration,
}

impl DiskChecks {
    pub(super) fn new(shared: &Shared) -> Self {
        Self {
            running: None,
            read_wait: Duration::ZERO,
            free_memtables: Self::check_space(shared),
        }
    }

    /// Returns a number of memtables for which the disk has space. Only the two thresholds that
    /// log compaction uses are tested.
    fn check_space(shared: &Shared) -> usize {
        // This call refreshes the result that `was_nearly_full` returns.
        shared.is_nearly_full();
        let sizes = [LOG_MEMTABLES_MAX, SPARE_MEMTABLES_MIN].into_iter();
        sizes
            .filter(|memtables| shared.has_disk_for(*memtables))
            .max()
            .unwrap_or(0)
    }

    /// Takes the result of the last check and starts the next one, unless the last is still running.
    pub(super) fn poll(&mut self, shared: &Arc<Shared>) -> Result<(), StoreError> {
        match self.running.as_mut().map(FutureExt::now_or_never) {
            // The last check is still running.
            Some(None) => return Ok(()),
            Some(Some(Ok(checked))) => self.free_memtables = checked?,
            // The last check has panicked, which has been logged, or this is the first one.
            Some(Some(Err(_))) | None => {}
        }

        let shared = shared.clone();
        let check = move || shared.check_usable().map(|()| Self::check_space(&shared));
        self.running = Some(tokio::task::spawn_blocking(check));
        Ok(())
    }
}

/// Returns how many bytes this process has read from disks, if the system reports that. Only the
/// kernel knows which reads came from the page cache. Asking it does not touch a disk.
fn disk_read_bytes() -> Option<u64> {
    let counters = std::fs::read_to_string("/proc/self/io").ok()?;
    let mut lines = counters.lines();
    lines
        .find_map(|line| line.strip_prefix("read_bytes: "))?
        .parse()
        .ok()
}

impl Driver {
    /// Publishes how the disk compares with those of the other members, and logs a change.
    pub(super) fn publish_disk_health(&self) {
        let status = &self.publisher.status;
        let health = self.node.disk_health();
        let stalled_for = self.unapplied.stalled_for();
        let is_lagging = health != DiskHealth::Good
            || stalled_for >= UNAPPLIED_LAG
            || self.disk_checks.read_wait >= READ_LAG;
        status.remote.is_lagging.send_if_modified(|published| {
            let has_changed = *published != is_lagging;
            *published = is_lagging;
            has_changed
        });

        let is_slow = health == DiskHealth::Slow || stalled_for >= APPLY_STALL;
        let was_slow = status.is_disk_slow.swap(is_slow, Ordering::Relaxed);
        match (was_slow, is_slow) {
            (false, true) => {
                tracing::warn!("the disk is much slower than those of the other members")
            }
            (true, false) => tracing::info!("the disk is no longer slow"),
            _ => {}
        }
    }

    /// Tells the node how fit this member is to lead.
    pub(super) fn report_condition(&mut self) {
        let status = &self.publisher.status;
        let management = status.management.get();
        let is_stopping =
            management.is_some_and(|management| management.is_stopping.load(Ordering::Relaxed));

        let members = &self.node.point().members;
        let member_ids = Vec::from_iter(members.voters.iter().chain(&members.learners).copied());
        status
            .round_trips
            .lock()
            .retain(|id, _| member_ids.contains(id));

        let others = member_ids.into_iter().filter(|id| *id != self.id);
        // A member that is not connected has an age of zero, and is left out below.
        let connections = others.map(|member| Connection {
            member,
            age: self.transport.connected_for(member),
            round_trip: status.round_trips.lock().get(&member).copied().flatten(),
        });

        let priority = *status.leader_priority.lock();
        let observed = Observed {
            tick: self.tick,
            priority: if is_stopping { None } else { priority },
            is_corrupt: self.shared.corruption().is_some(),
            is_full: self.shared.was_nearly_full(),
            apply_wait: self.unapplied.stalled_for(),
            read_wait: self.shared.longest_read(),
            disk_read_bytes: disk_read_bytes().unwrap_or(0),
            connections: connections
                .filter(|connection| !connection.age.is_zero())
                .collect(),
        };

        self.disk_checks.read_wait = observed.read_wait;
        self.node.observe(&observed);
        self.node.note_read_from_peer(status.remote.seen());
    }

    /// Checks whether a quorum has free disk space, and publishes the result.
    pub(super) fn watch_disks(&self) {
        let is_full = self.shared.was_nearly_full();
        // This returns `None` for a member that has not reported recently.
        let reported_space = |id: u64| {
            if id == self.id {
                Some(!is_full)
            } else {
                self.transport.has_room(id)
            }
        };
        let has_space = |id: u64| reported_space(id) == Some(true);

        let is_cluster_full = {
            let members = self.members();
            // With three voters of which one is full and one is unreachable, every write needs the
            // full one, so the cluster counts as full. Unreachable voters alone are an outage, and
            // must not be reported as a lack of space.
            members
                .voters()
                .any(|voter| reported_space(voter.id) == Some(false))
                && !members.have_quorum(has_space)
        };
        self.publish_cluster_full(is_cluster_full);
    }

    /// Publishes whether too few voters have free disk space to form a quorum, and logs a change.
    fn publish_cluster_full(&self, is_full: bool) {
        let published = &self.publisher.status.is_full;
        match (published.swap(is_full, Ordering::Relaxed), is_full) {
            (false, true) => {
                tracing::warn!("no quorum has free disk space; rejecting writes that add data")
            }
            (true, false) => tracing::info!("a quorum has free disk space again; accepting writes"),
            _ => {}
        }
    }
}
