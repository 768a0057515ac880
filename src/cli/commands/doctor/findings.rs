//! Judges the facts of a report. A symptom is left out if another finding explains it.

use super::Report;
use super::members::{DOWN, LEADERLESS, Latency, Member};
use super::space::Space;
use crate::advice::save_snapshot;
use crate::output::{bytes, time};
use serde::Serialize;

const QUOTA_PERCENT_MAX: u64 = 80;
/// Below this share of the quota, a NOSPACE alarm is left over, as it is after the quota was doubled.
const ROOM_PERCENT_MAX: u64 = 60;
/// Free space and history are worth a finding from this size, or from a quarter of the quota.
const WASTE_BYTES_MIN: u64 = 128 << 20;
const KEY_HISTORY_BYTES_MIN: u64 = 32 << 20;
const SYNC_P50_MS_MAX: f64 = 10.0;
/// etcd's default heartbeat interval.
const HEARTBEAT_MS: f64 = 100.0;
/// A rolling restart or defragmentation can cause this many.
const LEADER_CHANGES_MAX: u64 = 3;
const CERTIFICATE_DAYS_MIN: i64 = 14;
const DAY_SECONDS: i64 = 86_400;

/// The advice and the next command.
type Remedy<'a> = (&'static str, &'a str);

const STATUS: &str = "kvtool status --cluster";
const TOP: &str = "kvtool top";
const INSPECT: &str = "kvtool inspect-keyspace --versions --depth 3";
const RESTORE_QUORUM: Remedy<'_> = (
    "Start or reconnect the members. If they are lost, save a survivor's data.",
    save_snapshot!(),
);
const STOP_ONE_SIDE: Remedy<'_> = (
    "Save a snapshot of each side, and then stop the one that you do not keep.",
    "kvtool check",
);
const FIND_CAUSE: Remedy<'_> = (
    "Unless restarts or `kvtool defrag` explain them, look for a lack of CPU time or a slow network.",
    TOP,
);
const START: Remedy<'_> = (
    "Start the member, or replace it if its data is lost.",
    "kvtool member list",
);
const READ_LOG: Remedy<'_> = (
    "Read the member's log, and check its connections to its peers.",
    STATUS,
);
const FASTER_DISK: Remedy<'_> = (
    "Give the member a faster disk, or move other writers off its disk.",
    TOP,
);
const FASTER_LINK: Remedy<'_> = (
    "Check the member's network, or move it closer to its peers.",
    TOP,
);
const FIND_LOAD: Remedy<'_> = (
    "Look for a lack of CPU time, expensive requests or a slow network.",
    TOP,
);
const COMPARE: Remedy<'_> = (
    "Find the member whose data differs. Copy its data directory before you replace it.",
    "kvtool check",
);
const FIND_WRITER: Remedy<'_> = (
    "Find out what writes or deletes so much. A compaction cannot be undone, so save a snapshot first.",
    INSPECT,
);
const REPAIR_FIRST: Remedy<'_> = (
    "Resolve the findings above before you free any space, and then check again.",
    "kvtool doctor",
);
const RENEW: Remedy<'_> = (
    "Renew it, on kubeadm with `kubeadm certs renew`, and check again.",
    "kvtool doctor --no-keys",
);

#[derive(Serialize)]
pub struct Finding {
    pub kind: &'static str,
    pub evidence: String,
    pub advice: &'static str,
    pub command: String,
}

impl Finding {
    /// Appends `flags` to each of the next commands.
    pub fn add_flags(&mut self, flags: &[String]) {
        if !flags.is_empty() {
            let flags = flags.join(" ");
            let commands = self.command.split(" && ").map(|it| format!("{it} {flags}"));
            self.command = Vec::from_iter(commands).join(" && ");
        }
    }
}

fn finding(kind: &'static str, evidence: String, (advice, command): Remedy<'_>) -> Finding {
    let command = command.to_owned();
    Finding {
        kind,
        evidence,
        advice,
        command,
    }
}

pub fn judge(report: &Report) -> Vec<Finding> {
    let members = &report.members;
    let mut found = match quorum(members).or_else(|| two_leaders(members)) {
        Some(lost) => vec![lost],
        None => Vec::from_iter(members.iter().flat_map(member).chain(elections(members))),
    };
    if found.is_empty() {
        found.extend(members.iter().filter_map(|it| {
            let read = time(it.read_ms.filter(|ms| *ms > HEARTBEAT_MS)? * 1e3);
            let evidence = format!("Linearizable reads on {} take {read} or more.", it.name);
            Some(finding("slow-reads", evidence, FIND_LOAD))
        }));
    }
    if report.alarms.contains("CORRUPT") {
        let evidence =
            "The CORRUPT alarm is active. A switch to a standby also sets it on purpose.";
        found.push(finding("corrupt", evidence.to_owned(), COMPARE));
    }
    found.extend(space(report));
    found.extend(report.certificates.iter().filter_map(|it| {
        let days = it.expires_in_seconds as f64 / DAY_SECONDS as f64;
        let evidence = format!("The certificate of {} has {days:.1} days left.", it.name);
        (days < CERTIFICATE_DAYS_MIN as f64).then(|| finding("certificate", evidence, RENEW))
    }));
    found
}

fn quorum(members: &[Member]) -> Option<Finding> {
    let is_lost = members
        .iter()
        .all(|it| [DOWN, LEADERLESS].contains(&it.role));
    let states = Vec::from_iter(members.iter().map(|it| format!("{}: {}", it.name, it.role)));
    let evidence = format!("No member has a leader ({}).", states.join(", "));
    (is_lost && !members.is_empty()).then(|| finding("no-quorum", evidence, RESTORE_QUORUM))
}

fn two_leaders(members: &[Member]) -> Option<Finding> {
    let mut leaders = members.iter().filter(|it| it.role == "leader");
    let one = leaders.next()?;
    let other = leaders.find(|it| it.id != one.id)?;
    let evidence = format!(
        "{} and {} both lead, so clients see two histories.",
        one.name, other.name
    );
    Some(finding("two-leaders", evidence, STOP_ONE_SIDE))
}

fn member(member: &Member) -> Vec<Finding> {
    let (name, errors) = (&member.name, member.errors.join("; "));
    if member.role == DOWN {
        return vec![finding(
            "member-down",
            format!("{name} is down: {errors}."),
            START,
        )];
    }
    if member.role == LEADERLESS {
        let evidence = format!("{name} has no leader, although other members have one.");
        return vec![finding("member-cut-off", evidence, READ_LOG)];
    }
    let mut found = Vec::new();
    if !errors.is_empty() {
        found.push(finding(
            "member-error",
            format!("{name} reports: {errors}."),
            READ_LOG,
        ));
    }
    let slow = member.sync.and_then(|it| excess(it, SYNC_P50_MS_MAX));
    let mut evidence = Vec::from_iter(slow.map(|it| format!("The syncs of {name} took {it}.")));
    if member.reports_slow_disk {
        evidence.push(format!(
            "{name} reports a slow or stalled disk, which leaves a cluster of three no reserve."
        ));
    }
    if !evidence.is_empty() {
        found.push(finding("slow-disk", evidence.join(" "), FASTER_DISK));
    }
    if let Some(slow) = member
        .round_trip
        .and_then(|it| excess(it, HEARTBEAT_MS / 2.0))
    {
        let evidence = format!("The round trips from {name} to its nearest peer took {slow}.");
        found.push(finding("slow-network", evidence, FASTER_LINK));
    }
    if let Some(lag @ 1..) = member.lag_revisions
        && found.is_empty()
    {
        let evidence = format!("{name} lacks {lag} revisions that are older than the interval.");
        found.push(finding("lag", evidence, FIND_LOAD));
    }
    found
}

/// Describes a latency whose median is above `limit_ms`, or its 99th percentile above ten times that.
fn excess(latency: Latency, limit_ms: f64) -> Option<String> {
    let (ms, what, period, limit_ms) = match latency.p50_ms > limit_ms {
        true => (latency.p50_ms, "median", latency.period, limit_ms),
        false => (
            latency.p99_ms?,
            "99th percentile",
            "since its start",
            10.0 * limit_ms,
        ),
    };
    (ms > limit_ms).then(|| format!("{} ({what} {period}, limit {limit_ms} ms)", time(ms * 1e3)))
}

fn elections(members: &[Member]) -> Option<Finding> {
    members.iter().find_map(|it| {
        let (changes, minutes) = (it.leader_changes?, it.uptime_seconds?.div_ceil(60));
        let (name, new) = (&it.name, it.new_leaders);
        let is_frequent = changes > LEADER_CHANGES_MAX.max(minutes / 60);
        let evidence = format!(
            "{name} has seen {changes} leader changes in {minutes} min, {new} of them just now."
        );
        (is_frequent || new > 1).then(|| finding("elections", evidence, FIND_CAUSE))
    })
}

/// Returns the most urgent finding about space. Its remedy is that for the largest part.
fn space(report: &Report) -> Option<Finding> {
    let (database, space) = (report.database.unwrap_or_default(), report.space.as_ref());
    let (live, history) = space.map_or((0, 0), |it| (it.live_bytes, it.history_bytes));
    let (size, free, percent) = (
        database.size_bytes,
        database.free_bytes,
        database.quota_percent(),
    );
    let waste_min = WASTE_BYTES_MIN.min(database.quota_bytes.unwrap_or(u64::MAX) / 4);
    let hot_key = space.and_then(|it| {
        it.keys
            .iter()
            .find(|it| it.history_bytes > (live + history) / 2)
    });
    let is_mostly_free = free > size / 2;
    let (kind, mut evidence) = match percent {
        _ if report.alarms.contains("NOSPACE") => {
            ("nospace", "The NOSPACE alarm blocks all puts. ".to_owned())
        }
        Some(percent @ QUOTA_PERCENT_MAX..) => (
            "quota",
            format!("The database takes {percent}% of its quota. "),
        ),
        _ if is_mostly_free && free >= waste_min => ("fragmentation", String::new()),
        _ if history >= waste_min.max(3 * live)
            || hot_key.is_some_and(|it| it.history_bytes >= KEY_HISTORY_BYTES_MIN) =>
        {
            ("history", String::new())
        }
        _ => return None,
    };
    let compact = space.map(|Space { revision, .. }| {
        let save = save_snapshot!();
        format!("{save} && kvtool compact --revision {revision} && kvtool defrag")
    });
    let mut shares = format!(
        "History takes {}, and live data {}.",
        bytes(history),
        bytes(live)
    );
    if let Some(key) = hot_key {
        shares += &format!(" Most of it is old versions of {}.", key.name);
    }
    // A quarter of the data is enough to get well below the quota without deleting any key.
    let compact = compact.filter(|_| history + free > live / 3);
    let remedy = if kind == "history" {
        // The history may be the only copy of deleted keys, and nothing shows a lack of space.
        evidence += &shares;
        FIND_WRITER
    } else if free > size / 3 || (compact.is_some() && history < free / 4) {
        evidence += &format!("Free pages take {} of {}.", bytes(free), bytes(size));
        (
            "Return them to the file system, which also clears NOSPACE.",
            "kvtool defrag",
        )
    } else if percent.is_some_and(|percent| percent < ROOM_PERCENT_MAX) {
        evidence += "The database is well below its quota now.";
        (
            "If the disks have room and no switch to a standby is in progress, clear the alarm.",
            "kvtool alarm disarm",
        )
    } else if let Some(compact) = compact.as_deref() {
        evidence += &shares;
        (
            "Save a snapshot, and discard the history, which cannot be undone. Then slow its writer down.",
            compact,
        )
    } else {
        evidence += &format!("{} are in use.", bytes(size - free));
        (
            "Raise --quota-backend-bytes, or save a snapshot and delete what you do not need.",
            INSPECT,
        )
    };
    // A compaction could reach the wrong side, and `alarm disarm` would clear CORRUPT too.
    let is_in_doubt = report.alarms.contains("CORRUPT")
        || quorum(&report.members).is_some()
        || two_leaders(&report.members).is_some();
    let remedy = if is_in_doubt { REPAIR_FIRST } else { remedy };
    Some(finding(kind, evidence, remedy))
}

#[cfg(test)]
mod tests {
    use super::super::Database;
    use super::*;

    fn kinds(change: fn(&mut Member)) -> Vec<&'static str> {
        let member = |role| Member {
            role,
            uptime_seconds: Some(86_400),
            ..Member::default()
        };
        let mut members = vec![member("follower"), member("leader")];
        change(&mut members[0]);
        let found = judge(&Report {
            members,
            ..Report::default()
        });
        found.iter().map(|it| it.kind).collect()
    }

    fn took(p50_ms: f64, p99_ms: f64) -> Option<Latency> {
        Some(Latency {
            period: "",
            p50_ms,
            p99_ms: Some(p99_ms),
        })
    }

    #[test]
    fn causes_hide_their_symptoms() {
        assert!(kinds(|it| (it.sync, it.leader_changes) = (took(4.0, 60.0), Some(9))).is_empty());
        assert_eq!(kinds(|it| it.leader_changes = Some(25)), ["elections"]);
        assert_eq!(kinds(|it| it.lag_revisions = Some(1)), ["lag"]);
        assert_eq!(kinds(|it| it.read_ms = Some(200.0)), ["slow-reads"]);
        let found = kinds(|it| (it.sync, it.lag_revisions) = (took(1.0, 900.0), Some(9)));
        assert_eq!(found, ["slow-disk"]);
        assert_eq!(
            kinds(|it| (it.id, it.role) = (Some(2), "leader")),
            ["two-leaders"]
        );
        assert_eq!(kinds(|it| it.reports_slow_disk = true), ["slow-disk"]);
        let found = kinds(|it| (it.round_trip, it.read_ms) = (took(80.0, 90.0), Some(200.0)));
        assert_eq!(found, ["slow-network"]);
        let found = kinds(|it| (it.role, it.lag_revisions) = (LEADERLESS, Some(9)));
        assert_eq!(found, ["member-cut-off"]);
    }

    /// Returns a report with these sizes of live data, history and free pages, and a quota of 2 GiB.
    fn filled(mebibytes: [u64; 3], alarms: &[&str]) -> Report {
        let [live_bytes, history_bytes, free_bytes] = mebibytes.map(|size| size << 20);
        Report {
            alarms: alarms.iter().map(ToString::to_string).collect(),
            database: Some(Database {
                size_bytes: live_bytes + history_bytes + free_bytes,
                free_bytes,
                quota_bytes: Some(2 << 30),
            }),
            space: Some(Space {
                live_bytes,
                history_bytes,
                ..Space::default()
            }),
            ..Report::default()
        }
    }

    fn next(report: &Report) -> String {
        space(report).map_or("none".into(), |found| {
            format!("{}: {}", found.kind, found.command)
        })
    }

    #[test]
    fn remedy_fits_what_fills_the_database() {
        let compact = concat!("quota: ", save_snapshot!(), " && kvtool compact");
        for (mebibytes, expected) in [
            ([1, 20, 60], "none"),
            ([500, 500, 400], "none"),
            ([100, 10, 400], "fragmentation: kvtool defrag"),
            ([100, 400, 300], "history: kvtool inspect-keyspace"),
            ([1700, 100, 10], "quota: kvtool inspect-keyspace"),
            ([1000, 800, 10], compact),
            ([1200, 500, 300], compact),
            ([1000, 10, 800], "quota: kvtool defrag"),
            ([1300, 10, 550], "quota: kvtool defrag"),
        ] {
            let found = next(&filled(mebibytes, &[]));
            assert!(found.starts_with(expected), "{mebibytes:?}: {found}");
        }
    }

    #[test]
    fn leftover_alarm_costs_no_history() {
        let report = filled([24, 1000, 0], &["NOSPACE"]);
        assert_eq!(next(&report), "nospace: kvtool alarm disarm");
    }

    #[test]
    fn no_change_is_proposed_while_the_data_is_in_doubt() {
        let report = filled([24, 0, 0], &["NOSPACE", "CORRUPT"]);
        assert_eq!(next(&report), "nospace: kvtool doctor");
        for role in ["leader", LEADERLESS] {
            let mut report = filled([24, 2000, 0], &[]);
            report.members.extend([1, 2].map(|id| Member {
                id: Some(id),
                role,
                ..Member::default()
            }));
            assert_eq!(next(&report), "quota: kvtool doctor");
        }
    }
}
