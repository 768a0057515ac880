//! Judges what fills a database, and chooses the remedy that discards the least.

use super::Report;
use super::findings::{Finding, Kind, Remedy};
use super::members::Member;
use super::space::{Leases, Row, Space};
use super::tenants::EXAMINE_TENANT;
use crate::advice::{Procedure, save_snapshot};
use crate::output::bytes;

pub const QUOTA_PERCENT_MAX: u64 = 80;
/// Below this share of the quota, a NOSPACE alarm is left over, as it is after the quota was doubled.
const ROOM_PERCENT_MAX: u64 = 60;
/// Free space and history are worth a finding from this size, or from a quarter of the quota.
const WASTE_BYTES_MIN: u64 = 128 << 20;
const KEY_HISTORY_BYTES_MIN: u64 = 32 << 20;
/// A disk with less space than this is full, however small the database is.
const DISK_BYTES_MIN: u64 = 16 << 20;
/// Less history than this is not what has filled a disk.
const DISK_HISTORY_BYTES_MIN: u64 = 64 << 20;

const INSPECT: &str = "kvtool inspect-keyspace --versions --depth 3";
const FIND_WRITER: Remedy<'_> = (
    "Find out what writes or deletes so much. A compaction cannot be undone, so save a snapshot first.",
    INSPECT,
);
const DISCARD_HISTORY: &str =
    "Save a snapshot, and discard the history, which cannot be undone. Then slow its writer down.";
const DEFRAGMENT: Remedy<'_> = (
    "Return that space to the file system, which also clears NOSPACE.",
    "kvtool defrag",
);
const DISARM: Remedy<'_> = (
    "If the disks have room and no switch to a standby is in progress, clear the alarm.",
    "kvtool alarm disarm",
);
const RAISE_QUOTA: Remedy<'_> = (
    "Raise --quota-backend-bytes, or save a snapshot and delete what you do not need.",
    INSPECT,
);
const DEFRAGMENT_AGAIN: Remedy<'_> = (
    "Read the member's log, and make room on its disk before you defragment again.",
    "kvtool defrag",
);
const FREE_DISK: Remedy<'_> = (
    "Enlarge that disk, or remove other files from it, and then check again.",
    "kvtool doctor",
);
const ESTIMATE_HISTORY: Remedy<'_> = (
    "Find out how much of it is history before you delete keys or raise the quota.",
    "kvtool compact --keep-last 0 --dry-run",
);
const STOP_LEAK: Remedy<'_> = (
    "Find the client that grants them, and make it revoke or reuse its leases. Until they expire, raise --quota-backend-bytes.",
    "kvtool top",
);

/// Returns the most urgent finding about space. Its remedy is that for the largest part.
pub fn judge(report: &Report) -> Option<Finding> {
    let usage = Usage::of(report);
    let (kind, mut evidence) = usage.problem()?;

    let (advice, command) = usage.remedy(kind, &mut evidence);
    Some(Finding {
        kind,
        evidence,
        advice,
        command,
    })
}

/// What fills the database. Sizes are in bytes, and are 0 if they are unknown.
struct Usage<'a> {
    has_alarm: bool,
    size: u64,
    free: u64,
    /// The free pages, and the unused parts of other pages if those are known.
    reclaimable: u64,
    live: u64,
    history: u64,
    leases: Leases,
    quota: Option<u64>,
    quota_percent: Option<u64>,
    /// The key whose old versions are more than half of all data.
    hot_key: Option<&'a Row>,
    /// The revision at which the keys were read, if they were.
    revision: Option<i64>,
    members: &'a [Member],
    /// Whether the keys that were read are only the operators', and a small part of the database.
    is_mostly_tenants: bool,
}

impl<'a> Usage<'a> {
    fn of(report: &'a Report) -> Self {
        let database = report.database.unwrap_or_default();
        let size = database.size_bytes;
        let space = report.space.as_ref();
        let live = space.map_or(0, |space| space.live_bytes);
        let history = space.and_then(|space| space.history_bytes).unwrap_or(0);
        let is_hot = |key: &&Row| key.history_bytes > Some((live + history) / 2);

        // etcd counts partly empty pages as in use, but a defragmentation fills them.
        let packed = space.and_then(|space| space.packed_bytes).unwrap_or(size);
        Self {
            has_alarm: report.alarms.contains("NOSPACE"),
            size,
            free: database.free_bytes,
            reclaimable: database.free_bytes.max(size.saturating_sub(packed)),
            live,
            history,
            leases: space.map(|space| space.leases).unwrap_or_default(),
            members: &report.members,
            is_mostly_tenants: report.has_tenants && live + history < size / 4,
            quota: database.quota_bytes,
            quota_percent: database.quota_percent(),
            hot_key: space.and_then(|space| space.keys.iter().find(is_hot)),
            revision: space.map(|Space { revision, .. }| *revision),
        }
    }

    /// Returns the first of these problems that applies, with its evidence:
    ///
    /// 1. The NOSPACE alarm is active.
    /// 2. The database is close to its quota.
    /// 3. Most of the database is free pages.
    /// 4. The history is much larger than the live data, or one key has much of it.
    fn problem(&self) -> Option<(Kind, Vec<String>)> {
        if self.has_alarm {
            let evidence = "The NOSPACE alarm blocks all puts.".to_owned();
            return Some((Kind::Nospace, vec![evidence]));
        }
        if let Some(percent @ QUOTA_PERCENT_MAX..) = self.quota_percent {
            let evidence = format!("The database takes {percent}% of its quota.");
            return Some((Kind::Quota, vec![evidence]));
        }

        let waste_min = WASTE_BYTES_MIN.min(self.quota.unwrap_or(u64::MAX) / 4);
        let is_mostly_free = self.free > self.size / 2;
        if is_mostly_free && self.free >= waste_min {
            return Some((Kind::Fragmentation, Vec::new()));
        }

        let is_mostly_history = self.history >= waste_min.max(3 * self.live);
        let is_large = |key: &Row| key.history_bytes >= Some(KEY_HISTORY_BYTES_MIN);
        if is_mostly_history || self.hot_key.is_some_and(is_large) {
            return Some((Kind::History, Vec::new()));
        }
        None
    }

    /// Returns the advice and the next command, and adds the reason for them to `evidence`. The
    /// first remedy that applies is chosen, so that those that discard data come last:
    ///
    /// 1. If there is only much history, find its writer.
    /// 2. If the disk is full before the quota is, and the database can free little, free the disk.
    /// 3. If unused pages are a third of the database, or most of what can be freed, defragment.
    /// 4. If the database is well below its quota, clear the alarm that is left over.
    /// 5. If tenants fill it, examine them.
    /// 6. If the keys were not read, estimate their history.
    /// 7. If discarding the history would free enough, compact.
    /// 8. If leases take more than the keys, find their client.
    /// 9. Otherwise, raise the quota or delete keys.
    fn remedy(&self, kind: Kind, evidence: &mut Vec<String>) -> (&'static str, String) {
        let owned = |(advice, command): Remedy<'_>| (advice, command.to_owned());

        // This kind means that the database is not near its quota, so nothing is urgent. The
        // history may be the only copy of keys that were deleted by mistake, so propose no
        // compaction.
        if kind == Kind::History {
            self.describe_history(evidence);
            return owned(FIND_WRITER);
        }

        // More than a third of the live data is more than a quarter of the whole. With 1,500 MB
        // live and over 500 MB to free, a full database drops below 75% of its quota, and keeps all
        // keys.
        let kept = self.live + self.leases.bytes;
        let freeable = self.history + self.reclaimable;
        let can_free_enough = freeable > kept / 3;

        let full_disk = self.describe_full_disk();
        let is_disk_full = full_disk.is_some();
        evidence.extend(full_disk);
        if is_disk_full {
            if !can_free_enough || freeable < DISK_HISTORY_BYTES_MIN {
                return owned(FREE_DISK);
            }
            evidence.push("A larger disk would also do. A snapshot needs another disk.".to_owned());
        }

        let is_mostly_leases = self.leases.bytes > self.live + self.history;
        if is_mostly_leases {
            let Leases { count, bytes: size } = self.leases;
            evidence.push(format!("{count} leases take {}.", bytes(size)));
        }

        let can_compact = self.revision.is_some() && can_free_enough;
        let has_little_history = self.history < self.reclaimable / 4;
        if self.reclaimable > self.size / 3 || (can_compact && has_little_history) {
            evidence.push(format!(
                "Free and partly empty pages waste {} of {}.",
                bytes(self.reclaimable),
                bytes(self.size)
            ));
            if let Some(failure) = self.describe_failed_defragmentation() {
                evidence.push(failure);
                return owned(DEFRAGMENT_AGAIN);
            }
            return owned(DEFRAGMENT);
        }

        if !is_disk_full && let Some(..ROOM_PERCENT_MAX) = self.quota_percent {
            evidence.push("The database is well below its quota now.".to_owned());
            return owned(DISARM);
        }

        let in_use = bytes(self.size - self.reclaimable);
        if self.is_mostly_tenants {
            evidence.push(format!(
                "{in_use} are in use, but the tenants' keys were not read."
            ));
            return owned(EXAMINE_TENANT);
        }
        let Some(revision) = self.revision else {
            evidence.push(format!("{in_use} are in use, but the keys were not read."));
            return owned(ESTIMATE_HISTORY);
        };

        if can_free_enough {
            self.describe_history(evidence);
            evidence.extend(self.describe_failed_defragmentation());
            let save = save_snapshot!();
            return (
                DISCARD_HISTORY,
                format!("{save} && kvtool compact --revision {revision} && kvtool defrag"),
            );
        }

        if is_mostly_leases {
            return owned(STOP_LEAK);
        }
        evidence.push(format!("{in_use} are in use."));
        owned(RAISE_QUOTA)
    }

    /// Names a member whose disk has little space left, and no more than the quota allows anyway.
    /// Without the metrics for that, it passes on what a member reports.
    fn describe_full_disk(&self) -> Option<String> {
        let measured = self.members.iter().find_map(|member| {
            let available = member.measures.disk_available_bytes?;
            let is_little = available <= DISK_BYTES_MIN.max(self.size / 4);
            // Without a configured quota, the reported one is this sum at a slightly different time.
            let reachable = self.size + available;
            let is_the_limit = self
                .quota
                .is_none_or(|quota| reachable <= quota + quota / 20);
            if !is_little || !is_the_limit {
                return None;
            }

            Some(format!(
                "The disk of {} has {} left beyond its reserve, and the database takes {}.",
                member.name,
                bytes(available),
                bytes(self.size)
            ))
        });
        measured.or_else(|| {
            let name = &self
                .members
                .iter()
                .find(|member| member.reports_full_disk())?
                .name;
            Some(format!("{name} reports too little free disk space."))
        })
    }

    /// etcd does not report the space on its disk, so a failure is the only sign that it is short.
    fn describe_failed_defragmentation(&self) -> Option<String> {
        let mut members = self.members.iter();
        let member = members.find(|member| member.measures.has_failed_to_defragment)?;
        Some(format!(
            "A defragmentation of {} has failed. It needs space for a copy of up to {}.",
            member.name,
            bytes(self.size - self.reclaimable)
        ))
    }

    fn describe_history(&self, evidence: &mut Vec<String>) {
        evidence.push(format!(
            "History takes {}, and live data {}.",
            bytes(self.history),
            bytes(self.live)
        ));
        if let Some(key) = self.hot_key {
            evidence.push(format!("Most of it is old versions of {}.", key.name));
        }
    }
}

/// Returns the steps of a finding whose remedy is to discard the history.
pub fn steps(finding: &Finding) -> Option<Procedure> {
    if finding.advice != DISCARD_HISTORY {
        return None;
    }

    let commands = Vec::from_iter(finding.command.split(" && "));
    let [save, compact, defragment] = commands[..] else {
        return None;
    };
    let procedure = Procedure::new("To free that space")
        .run("save a snapshot", save)
        .and_run("compact the history", compact)
        .discarding("all old revisions, which cannot be undone")
        .and_run("release the free pages, which clears NOSPACE", defragment)
        .step("slow down the client that writes so much");
    Some(procedure)
}
