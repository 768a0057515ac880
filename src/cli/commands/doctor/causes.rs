//! Finds the faults that make members slow or fail, as far as the facts prove them.
//!
//! A histogram counts since the member's start, so it remembers a disk or a network that has long
//! recovered. Such *past* evidence counts only while the member has a symptom, or the cluster has
//! too many elections.

use super::findings::{Finding, Kind, Remedy, STATUS, TOP, finding};
use super::measures::{HEARTBEAT_MS, Latency, Period};
use super::members::{LEADERLESS, Member};
use super::symptoms::{self, FIND_LOAD};
use crate::advice::save_snapshot;
use crate::output::{bytes, time};

const SYNC_P50_MS_MAX: f64 = 10.0;
/// A commit to etcd's database writes many pages and syncs twice, so it may take longer than a sync.
const COMMIT_P50_MS_MAX: f64 = 50.0;
/// Round trips below this never disturb a cluster with the default timeouts.
const ROUND_TRIP_P50_MS_MAX: f64 = HEARTBEAT_MS / 2.0;
/// Lists are expensive if a member sends more than this for each range, and also more than
/// `LIST_RATE_MIN` bytes per second.
const LIST_BYTES_MIN: f64 = 65_536.0;
const LIST_RATE_MIN: f64 = 8e6;

const FASTER_DISK: Remedy<'_> = (
    "Give the member a faster disk, or move other writers off its disk.",
    TOP,
);
const FASTER_LINK: Remedy<'_> = (
    "Check the member's network. If distance is the cause, raise --heartbeat-interval to one round trip, and --election-timeout to ten.",
    TOP,
);
const ASK_FOUNDATIONDB: Remedy<'_> = (
    "Run `status details` in fdbcli. The servers recover by themselves when FoundationDB does.",
    "kvtool status",
);
const FREE_FOUNDATIONDB: Remedy<'_> = (
    "Give FoundationDB more disk space or storage memory. Or save a snapshot and discard the history, \
     which cannot be undone. If puts do not resume, delete keys and compact again. On a new cluster, \
     also restart FoundationDB's log process.",
    concat!(save_snapshot!(), " && kvtool compact --keep-last 1"),
);
const FIND_READER: Remedy<'_> = (
    "Find the client in the server's log or in an audit log, and make it watch or read in pages.",
    TOP,
);
const WAIT: Remedy<'_> = (
    "Wait until it has finished, and do not stop another member.",
    STATUS,
);

/// What is known about a member besides its own measures.
#[derive(Clone, Copy)]
struct Circumstances {
    has_symptom: bool,
    has_elections: bool,
    /// A lack of CPU time on any member looks like a slow network, except that it delays some pings.
    are_all_pings_steady: bool,
}

impl Circumstances {
    /// Describes how a latency exceeds its limit now, or has done so if the past counts.
    fn excess(self, latency: Option<Latency>, limit_ms: f64) -> Option<String> {
        let latency = latency?;
        let recent = latency.recent_excess(limit_ms);
        if recent.is_none() && (self.has_symptom || self.has_elections) {
            return latency.past_excess(limit_ms);
        }
        recent
    }
}

/// Returns the causes on all members. `has_elections` is set if the leader changes too often.
pub fn find(members: &[Member], has_elections: bool) -> Vec<Finding> {
    let are_all_pings_steady = members.iter().all(Member::has_steady_pings);
    let mut findings = Vec::new();
    for member in members {
        let circumstances = Circumstances {
            has_symptom: symptoms::worst(member).is_some(),
            has_elections,
            are_all_pings_steady,
        };
        findings.extend(foundationdb_problem(member));
        findings.extend(disk_problem(member, circumstances));
        findings.extend(slow_network(member, circumstances));
        if circumstances.has_symptom {
            findings.extend(expensive_lists(member));
        }
    }
    findings
}

/// Returns what the measures of a member suggest, but can neither prove nor rule out.
pub fn doubts(member: &Member) -> Vec<String> {
    let Member { name, measures, .. } = member;
    let mut doubts = Vec::new();

    let was_slow = |latency: Option<Latency>, limit_ms| {
        latency.is_some_and(|past| past.period == Period::SinceStart && past.p50_ms > limit_ms)
    };
    if was_slow(measures.sync, SYNC_P50_MS_MAX) || was_slow(measures.commit, COMMIT_P50_MS_MAX) {
        doubts.push(format!(
            "whether the disk of {name} is still slow: it had too few writes during --interval"
        ));
    }

    // No server reports its timeouts. The defaults suit round trips of up to a heartbeat interval.
    let distance_ms = measures.distance.farthest_ms;
    if distance_ms > HEARTBEAT_MS && member.read_ms > Some(HEARTBEAT_MS) {
        doubts.push(format!(
            "whether the timeouts of {name} suit round trips of {}: --heartbeat-interval should be \
             one round trip, and --election-timeout ten",
            time(distance_ms * 1e3)
        ));
    }
    doubts
}

fn foundationdb_problem(member: &Member) -> Option<Finding> {
    let store = member.probes.foundationdb.as_ref()?;
    let problem = store.problem(member.state == LEADERLESS)?;
    let evidence = format!("{} reports that {problem}.", member.name);
    let remedy = if store.lacks_space() {
        FREE_FOUNDATIONDB
    } else {
        ASK_FOUNDATIONDB
    };
    Some(finding(Kind::FoundationDb, evidence, remedy))
}

/// Returns the first that applies: a defragmentation, a stalled disk, slow syncs of the log, slow
/// commits to the database, or the member's own report of a slow disk.
fn disk_problem(member: &Member, circumstances: Circumstances) -> Option<Finding> {
    let Member { name, measures, .. } = member;
    let recent = &measures.recent;
    if recent.is_defragmenting {
        let evidence = format!("{name} serves no requests while it defragments.");
        return Some(finding(Kind::Defragmenting, evidence, WAIT));
    }

    let evidence = if member.has_stalled() {
        format!(
            "The disk of {name} has stalled: its log has work, but no sync has ended in {:.0} s.",
            recent.seconds
        )
    } else if let Some(slow) = circumstances.excess(measures.sync, SYNC_P50_MS_MAX) {
        format!("The syncs of {name} took {slow}.")
    } else if let Some(slow) = circumstances.excess(measures.commit, COMMIT_P50_MS_MAX) {
        format!("The commits to the database of {name} took {slow}.")
    } else if recent.reports_slow_disk {
        format!("{name} reports a slow or stalled disk.")
    } else {
        return None;
    };
    Some(finding(Kind::SlowDisk, evidence, FASTER_DISK))
}

/// Reports round trips that are much longer than usual. Those that have always been long are the
/// distance between the members, which is a fault only if it causes elections.
fn slow_network(member: &Member, circumstances: Circumstances) -> Option<Finding> {
    let mut limit_ms = ROUND_TRIP_P50_MS_MAX;
    if !circumstances.has_elections {
        // The buckets of the histogram double in size, so a small change can double the estimate.
        limit_ms = limit_ms.max((3.0 * member.measures.distance.nearest_ms).round());
    }
    let slow = circumstances.excess(member.measures.round_trip, limit_ms)?;

    // Each linearizable read takes a round trip too, so one fast read shows that they are over.
    let fastest_read_ms = *member.probes.reads.ms.first()?;
    if fastest_read_ms <= HEARTBEAT_MS / 4.0 {
        return None;
    }

    let name = &member.name;
    let evidence = format!("The round trips from {name} to its nearest peer took {slow}.");
    if circumstances.are_all_pings_steady {
        Some(finding(Kind::SlowNetwork, evidence, FASTER_LINK))
    } else {
        Some(finding(Kind::SlowRequests, evidence, FIND_LOAD))
    }
}

/// Returns a finding if the member sends much data to other clients.
fn expensive_lists(member: &Member) -> Option<Finding> {
    let recent = &member.measures.recent;
    let has_other_readers = recent.ranges > member.probes.reads.ms.len() as f64;
    let bytes_min = (LIST_RATE_MIN * recent.seconds).max(LIST_BYTES_MIN * recent.ranges);
    let is_expensive = has_other_readers && recent.range_bytes > bytes_min;
    if !is_expensive {
        return None;
    }

    let evidence = format!(
        "{} sent {} for {} ranges in {:.1} s.",
        member.name,
        bytes(recent.range_bytes as u64),
        recent.ranges,
        recent.seconds
    );
    Some(finding(Kind::ExpensiveLists, evidence, FIND_READER))
}
