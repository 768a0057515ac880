//! Makes the member's progress, leadership and membership visible to other threads.

use super::Driver;
use super::repair::RepairStatus;
use crate::store::raft::running::failure::Failure;
use crate::store::raft::running::remote::Remote;
use crate::store::raft::running::wal::WriterStatus;
use crate::store::raft::{Generation, Management, Members, Point, Role};
use crate::store::{ChangeNotifier, Leadership, Progress, StoreError, Usage};
use arc_swap::ArcSwap;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// How many election timeouts a removed member keeps running without serving clients. The remaining
/// members may need its vote to learn that it was removed.
const REMOVAL_GRACE_TIMEOUTS: u32 = 4;

/// What the driver publishes besides leadership and membership. It outlives the driver.
pub(in crate::store::raft) struct Status {
    pub(in crate::store::raft) progress: ArcSwap<Progress>,
    /// Notifies of applied batches that other members proposed.
    pub(in crate::store::raft) remote_changes: ChangeNotifier,
    /// Whether too few voters have free disk space to form a quorum.
    pub(in crate::store::raft) is_full: AtomicBool,
    pub(in crate::store::raft) declines_transfers: AtomicBool,
    pub(in crate::store::raft) writer: Arc<WriterStatus>,
    pub(in crate::store::raft) is_disk_slow: AtomicBool,
    /// The number of heartbeats that this member has sent more than one interval late.
    pub(in crate::store::raft) late_heartbeats: AtomicU64,
    pub(in crate::store::raft) is_cut_off: watch::Sender<bool>,
    /// The last round trip to each member, unless traffic has distorted it.
    pub(in crate::store::raft) round_trips: Mutex<HashMap<u64, Option<Duration>>>,
    pub(in crate::store::raft) remote: Remote,
    /// The last measured disk usage.
    pub(in crate::store::raft) usage: Mutex<Usage>,
    /// Held while the disk usage is being measured.
    pub(in crate::store::raft) measuring: Arc<tokio::sync::Mutex<()>>,
    pub(in crate::store::raft) repairs: RepairStatus,
    pub(in crate::store::raft) generation: Mutex<Option<Generation>>,
    pub(in crate::store::raft) management: OnceLock<Arc<Management>>,
    pub(in crate::store::raft) leader_priority: Mutex<Option<i64>>,
    /// Whether the server has `--unsafe-no-fsync`.
    pub(in crate::store::raft) skips_syncs: AtomicBool,
    /// Why the driver has failed. It is set just before the store shuts down.
    pub(in crate::store::raft) failure: OnceLock<Failure>,
}

/// The driver's end of everything that it publishes. Dropping it closes the channels, from which
/// their receivers learn that the member has stopped.
pub(super) struct Publisher {
    pub(super) leadership: watch::Sender<Leadership>,
    pub(super) members: watch::Sender<Members>,
    pub(super) status: Arc<Status>,
}

impl Publisher {
    pub(super) fn new(members: Members) -> Self {
        Self {
            leadership: watch::Sender::new(Leadership {
                is_leader: false,
                leader: None,
                is_heard: true,
                term: 0,
                until: None,
            }),
            members: watch::Sender::new(members),
            status: Arc::new(Status {
                progress: ArcSwap::from_pointee(Progress::default()),
                remote_changes: ChangeNotifier::default(),
                is_full: AtomicBool::default(),
                declines_transfers: AtomicBool::default(),
                writer: Arc::default(),
                is_disk_slow: AtomicBool::default(),
                late_heartbeats: AtomicU64::default(),
                is_cut_off: watch::Sender::new(false),
                round_trips: Mutex::default(),
                remote: Remote::new(),
                usage: Mutex::default(),
                measuring: Arc::default(),
                repairs: RepairStatus::default(),
                generation: Mutex::default(),
                management: OnceLock::new(),
                leader_priority: Mutex::default(),
                skips_syncs: AtomicBool::default(),
                failure: OnceLock::new(),
            }),
        }
    }
}

impl Driver {
    /// Returns the applied membership.
    pub(super) fn members(&self) -> watch::Ref<'_, Members> {
        self.publisher.members.borrow()
    }

    pub(super) fn publish_generation(&self) {
        let generation = self
            .history
            .as_ref()
            .map(|history| history.generation.clone());
        *self.publisher.status.generation.lock() = generation;
    }

    pub(super) fn publish_members(&mut self, members: Members) {
        self.publisher.members.send_replace(members);
        self.leave_if_removed();
    }

    /// Schedules the shutdown of a removed member. Until then it only votes.
    pub(super) fn leave_if_removed(&mut self) {
        if self.stop_deadline.is_none() && self.members().was_removed(self.id) {
            tracing::warn!("{}", StoreError::Removed(self.id));
            self.stop_deadline =
                Some(Instant::now() + self.election_timeout * REMOVAL_GRACE_TIMEOUTS);
        }
    }

    pub(super) fn publish_progress(&self) {
        let Point {
            index,
            term,
            members,
        } = self.node.point();
        let status = self.node.status();
        let is_alone = members.voters == [self.id]
            && members.voters_outgoing.is_empty()
            && members.learners.is_empty();
        // A new leader may still have to apply entries of earlier terms, which could add a member.
        // Once it has applied an entry of its own term, it has applied all of those.
        let is_established_leader = status.role == Role::Leader && status.term == *term;

        let was_alone_since = self.publisher.status.progress.load().alone_since;
        self.publisher.status.progress.store(Arc::new(Progress {
            committed: self.node.committed_index(),
            applied: *index,
            is_learner: members.learners.contains(&self.id),
            alone_since: (is_alone && is_established_leader)
                .then(|| was_alone_since.unwrap_or(*index)),
        }));
        self.publisher.status.remote.progressed.notify_waiters();
    }

    /// Publishes and returns whether the member is cut off, and logs a change.
    fn publish_cut_off(&self) -> bool {
        let is_cut_off = self.node.is_cut_off();
        let published = &self.publisher.status.is_cut_off;
        if *published.borrow() != is_cut_off {
            published.send_replace(is_cut_off);
            if is_cut_off {
                tracing::warn!(
                    "this member has no working leader; refusing requests that need one"
                );
            } else {
                tracing::info!("this member is in contact with its cluster again");
            }
        }
        is_cut_off
    }

    fn log_leader(&self, id: u64, term: u64) {
        // The operator of a standalone store knows of no cluster.
        if crate::store::local::is_open_standalone(&self.path) {
            return;
        }

        let name = self
            .members()
            .members
            .get(&id)
            .map(|member| member.name.clone());
        let leader = format!("{id:x}");
        let reason = self.node.election_reason();
        tracing::info!(
            leader,
            name,
            term,
            reason,
            "the cluster has elected a leader"
        );
    }

    pub(super) fn publish_leadership(&mut self) {
        let status = self.node.status();
        let is_leader = status.role == Role::Leader;
        let is_alone = self.node.point().members.voters == [self.id];
        if let Some(leader) = status.leader
            && status.term != self.logged_term
        {
            self.logged_term = status.term;
            self.log_leader(leader, status.term);
        }

        let is_cut_off = self.publish_cut_off();
        let current = Leadership {
            is_leader,
            leader: if is_cut_off { None } else { status.leader },
            is_heard: true,
            term: status.term,
            // A leader that has not heard from a quorum for this long steps down at its next tick.
            // A paused process does not tick, so leadership also needs a deadline.
            until: (is_leader && !is_alone).then(|| Instant::now() + self.election_timeout),
        };

        // Always store the new deadline, but wake the receivers only if something else has changed.
        self.publisher.leadership.send_if_modified(|published| {
            let is_same = published.is_leader == current.is_leader
                && published.leader == current.leader
                && published.term == current.term;
            *published = current;
            !is_same
        });
    }

    /// Counts the heartbeats of the coming tick if they are late, by the same measure as etcd.
    pub(super) fn count_late_heartbeats(&self) {
        let is_late = self.last_tick.elapsed() > 2 * self.tick;
        if is_late && self.node.status().role == Role::Leader {
            let members = &self.node.point().members;
            let peers = (members.voters.len() + members.learners.len()).saturating_sub(1);
            let counter = &self.publisher.status.late_heartbeats;
            counter.fetch_add(peers as u64, Ordering::Relaxed);
        }
    }
}
