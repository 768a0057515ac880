//! Judges this member's disk.
//!
//! The measure is the cluster itself. A write is *late* if the other members have committed its
//! entries, and this member takes several times as long as they did. No write is late while all disks
//! are equally slow, or while the quorum needs this member.
//!
//! The *lag* adds up the time during which some write was late, and shrinks slowly while none is.
//! Its size decides the [`DiskHealth`].

use super::Node;
use crate::store::raft::protocol::log::Log;
use raft::eraftpb::{Message, MessageType};
use std::collections::VecDeque;
use std::time::Duration;

/// After the commit, a write has a grace period of N times the commit's duration, within the limits
/// below.
const GRACE_FACTOR: u32 = 3;
const GRACE_MIN: Duration = Duration::from_millis(10);
const GRACE_MAX: Duration = Duration::from_secs(2);
/// The grace period grows with the data that waits to be written, assuming 50 MB a second.
const GRACE_NANOS_PER_BYTE: u64 = 20;
/// The assumed duration of a commit until one has been measured.
const FIRST_COMMIT_TIME: Duration = Duration::from_millis(100);
/// The lag at which clients are served from another member.
const LAGGING: Duration = Duration::from_millis(60);
/// The lag at which the disk counts as slow.
const SLOW: Duration = Duration::from_millis(250);
/// The lag grows while a write is late, and otherwise shrinks by 1/N of the time that passes.
const RECOVERY_DIVISOR: u32 = 10;
/// The most lag that one check adds, because a longer gap is a pause of the process.
const STEP_MAX: Duration = Duration::from_millis(50);
/// How long a slow disk must keep up before it is trusted again.
const TRUSTED_AFTER: Duration = Duration::from_secs(10);
/// The interval of the syncs that test a slow disk while there are no writes.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// How a member's disk compares with those of a quorum.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::store::raft) enum DiskHealth {
    #[default]
    Good,
    /// The member's clients would notice the delay.
    Lagging,
    /// The delay has lasted or recurred.
    Slow,
}

struct TimedWrite {
    number: u64,
    /// The entry whose commit this write is compared with.
    index: u64,
    started: Duration,
    /// The size of this write and of those that it waits for.
    bytes: usize,
}

impl TimedWrite {
    /// Returns the time from which this write is late, if a quorum took `commit_time` to commit it.
    fn late_at(&self, commit_time: Duration) -> Duration {
        let grace = (commit_time * GRACE_FACTOR).clamp(GRACE_MIN, GRACE_MAX);
        let transfer = Duration::from_nanos(self.bytes as u64 * GRACE_NANOS_PER_BYTE);
        self.started + commit_time + grace + transfer
    }
}

#[derive(Default)]
pub(super) struct DiskMonitor {
    now: Duration,
    /// The highest index that is known to be committed. It can be beyond this member's log.
    committed: u64,
    /// How long the last commit has taken.
    commit_time: Option<Duration>,
    /// The unfinished writes whose entries are not committed.
    uncommitted: VecDeque<TimedWrite>,
    /// The unfinished writes whose entries the other members have already committed, each with the
    /// time from which it is late.
    overtaken: VecDeque<(TimedWrite, Duration)>,
    /// When the last write finished.
    finished_at: Duration,
    lag: Duration,
    /// The time until which the disk counts as slow.
    slow_until: Duration,
}

impl DiskMonitor {
    pub(super) fn start_write(&mut self, number: u64, index: u64, bytes: usize) {
        let write = TimedWrite {
            number,
            index,
            started: self.now,
            bytes,
        };
        if index > self.committed {
            self.uncommitted.push_back(write);
            return;
        }

        let late_at = write.late_at(self.commit_time.unwrap_or(FIRST_COMMIT_TIME));
        self.overtaken.push_back((write, late_at));
    }

    pub(super) fn finish_writes(&mut self, number: u64) {
        while let Some(write) = self.uncommitted.front()
            && write.number <= number
        {
            // The commit takes at least as long.
            self.commit_time = self.commit_time.max(Some(self.now - write.started));
            self.uncommitted.pop_front();
            self.finished_at = self.now;
        }

        while let Some((write, _)) = self.overtaken.front()
            && write.number <= number
        {
            self.overtaken.pop_front();
            self.finished_at = self.now;
        }
    }

    /// Learns from a leader's message how far the cluster has committed.
    pub(super) fn note_commit(&mut self, message: &Message) {
        let committed = match message.get_msg_type() {
            // A heartbeat's index is that of an entry which the leader has applied. See `fork`.
            MessageType::MsgHeartbeat | MessageType::MsgReadIndexResp => message.index,
            _ => message.commit,
        };
        self.committed = self.committed.max(committed);
    }

    /// Moves the clock to `now`, and updates the lag. `committed` is this member's commit index.
    pub(super) fn advance(&mut self, now: Duration, committed: u64) {
        let elapsed = now - self.now;
        self.now = now;
        self.committed = self.committed.max(committed);

        while let Some(oldest) = self.uncommitted.front()
            && oldest.index <= self.committed
            && let Some(write) = self.uncommitted.pop_front()
        {
            let commit_time = now - write.started;
            self.commit_time = Some(commit_time);
            let late_at = write.late_at(commit_time);
            self.overtaken.push_back((write, late_at));
        }

        self.lag = match self.lateness(0) {
            Some(lateness) => SLOW.min(self.lag + lateness.min(elapsed).min(STEP_MAX)),
            None => self.lag.saturating_sub(elapsed / RECOVERY_DIVISOR),
        };
        // A disk that is already slow stays so at a smaller lag.
        let slow_lag = if self.is_slow() { LAGGING } else { SLOW };
        if self.lag >= slow_lag {
            self.slow_until = now + TRUSTED_AFTER;
        }
    }

    /// Returns by how much the oldest late write from the entry `index` on is late.
    pub(super) fn lateness(&self, index: u64) -> Option<Duration> {
        let mut writes = self
            .overtaken
            .iter()
            .filter(|(write, _)| write.index >= index);
        writes.find_map(|(_, late_at)| self.now.checked_sub(*late_at))
    }

    /// Returns how long the log has had unfinished writes without finishing any.
    pub(super) fn write_wait(&self) -> Duration {
        let overtaken = self.overtaken.front().map(|(write, _)| write);
        let oldest = overtaken.into_iter().chain(self.uncommitted.front());
        let started = oldest.map(|write| write.started).min();
        started.map_or(Duration::ZERO, |at| self.now - at.max(self.finished_at))
    }

    pub(super) fn cluster_commit(&self) -> u64 {
        self.committed
    }

    pub(super) fn is_slow(&self) -> bool {
        self.now < self.slow_until
    }

    /// Returns whether an idle slow disk should be tested with a sync, to see if it has recovered.
    pub(super) fn is_probe_due(&self) -> bool {
        let is_idle = self.uncommitted.is_empty() && self.overtaken.is_empty();
        self.is_slow() && is_idle && self.now >= self.finished_at + PROBE_INTERVAL
    }
}

impl<L: Log> Node<L> {
    pub(in crate::store::raft) fn disk_health(&self) -> DiskHealth {
        if self.disk.is_slow() {
            DiskHealth::Slow
        } else if self.disk.lag >= LAGGING {
            DiskHealth::Lagging
        } else {
            DiskHealth::Good
        }
    }

    /// Returns after how long [`set_time`](Self::set_time) is due even without any input.
    pub(in crate::store::raft) fn next_disk_check(&self) -> Option<Duration> {
        if self.disk.overtaken.is_empty() {
            return None;
        }
        Some(2 * GRACE_MIN)
    }
}
