//! Decides whether this member's disk is slow, by comparing it with the disks of a quorum.
//!
//! Each write to the log passes through up to three states until it is durable:
//!
//! 1. It is *uncommitted* while the cluster has not committed its entries.
//! 2. It is *overtaken* once the other members have committed them without this member.
//! 3. It is *late* once it has taken several times as long as that commit.
//!
//! No write is therefore late while all disks are equally slow, or while the quorum needs this
//! member.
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
/// The most lag that one check adds. A longer gap between two checks means that the whole process
/// was paused, which says nothing about the disk.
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

/// A write to the log that is not durable yet.
struct TimedWrite {
    /// The sequence number by which the write is reported as durable.
    number: u64,
    /// The entry whose commit this write is compared with.
    index: u64,
    started: Duration,
    /// The size of this write and of those that it waits for.
    bytes: usize,
}

impl TimedWrite {
    /// Returns the time from which this write is late, if a quorum took `commit_time` to commit it.
    ///
    /// For example, if 1 MB was committed in 5 ms, the grace period is 15 ms and the data adds
    /// 20 ms. The write is late from 5 + 15 + 20 = 40 ms after its start.
    fn late_at(&self, commit_time: Duration) -> Duration {
        let grace = (commit_time * GRACE_FACTOR).clamp(GRACE_MIN, GRACE_MAX);
        let transfer = Duration::from_nanos(self.bytes as u64 * GRACE_NANOS_PER_BYTE);
        self.started + commit_time + grace + transfer
    }
}

/// An unfinished write whose entries the other members have already committed.
struct OvertakenWrite {
    write: TimedWrite,
    late_at: Duration,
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
    /// The unfinished writes whose entries are committed.
    overtaken: VecDeque<OvertakenWrite>,
    /// When the last write finished.
    finished_at: Duration,
    lag: Duration,
    /// The time until which the disk counts as slow.
    slow_until: Duration,
}

impl DiskMonitor {
    /// Starts to time the write `number`, which is compared with the commit of the entry `index`.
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

        // The entry was committed before the write began, as when this member catches up. There is
        // no commit to time, so the duration of the last one is used instead.
        let late_at = write.late_at(self.commit_time.unwrap_or(FIRST_COMMIT_TIME));
        self.overtaken.push_back(OvertakenWrite { write, late_at });
    }

    /// Records that the writes up to `number` are durable.
    pub(super) fn finish_writes(&mut self, number: u64) {
        while let Some(write) = self.uncommitted.front()
            && write.number <= number
        {
            // The write has finished before its commit, so the commit takes at least as long.
            self.commit_time = self.commit_time.max(Some(self.now - write.started));
            self.uncommitted.pop_front();
            self.finished_at = self.now;
        }

        while let Some(overtaken) = self.overtaken.front()
            && overtaken.write.number <= number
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

        self.mark_overtaken_writes();
        self.update_lag(elapsed);
    }

    /// Moves the writes whose entries have been committed by now to `overtaken`.
    fn mark_overtaken_writes(&mut self) {
        while let Some(oldest) = self.uncommitted.front()
            && oldest.index <= self.committed
            && let Some(write) = self.uncommitted.pop_front()
        {
            let commit_time = self.now - write.started;
            self.commit_time = Some(commit_time);
            let late_at = write.late_at(commit_time);
            self.overtaken.push_back(OvertakenWrite { write, late_at });
        }
    }

    /// Accounts for the time since the last check, and marks the disk as slow if the lag is large.
    fn update_lag(&mut self, elapsed: Duration) {
        self.lag = match self.lateness(0) {
            Some(lateness) => {
                // The write may have become late only partway through the elapsed time.
                let time_late = lateness.min(elapsed).min(STEP_MAX);
                SLOW.min(self.lag + time_late)
            }
            None => self.lag.saturating_sub(elapsed / RECOVERY_DIVISOR),
        };

        // A disk that is already slow stays so at a smaller lag.
        let slow_lag = if self.is_slow() { LAGGING } else { SLOW };
        if self.lag >= slow_lag {
            self.slow_until = self.now + TRUSTED_AFTER;
        }
    }

    /// Returns for how long the oldest late write has been late, or `None` if no write is late.
    /// Only the writes that are compared with the entry `index` or a later one count.
    pub(super) fn lateness(&self, index: u64) -> Option<Duration> {
        let mut writes = self
            .overtaken
            .iter()
            .filter(|overtaken| overtaken.write.index >= index);
        writes.find_map(|overtaken| self.now.checked_sub(overtaken.late_at))
    }

    /// Returns how long the log has had unfinished writes without finishing any.
    pub(super) fn write_wait(&self) -> Duration {
        let overtaken = self.overtaken.front().map(|overtaken| &overtaken.write);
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

    /// Returns how soon the host must call [`set_time`](Self::set_time) again, even without input.
    /// An overtaken write becomes late by the mere passing of time, which only that call notices.
    pub(in crate::store::raft) fn next_disk_check(&self) -> Option<Duration> {
        if self.disk.overtaken.is_empty() {
            return None;
        }
        Some(2 * GRACE_MIN)
    }
}
