//! Turns the facts of a report into findings. `health` judges the members, and this module the rest.

use super::space::Space;
use super::{Report, health};
use crate::advice::save_snapshot;
use crate::output::bytes;
use serde::{Serialize, Serializer};
use std::fmt;

const QUOTA_PERCENT_MAX: u64 = 80;
/// Below this share of the quota, a NOSPACE alarm is left over, as it is after the quota was doubled.
const ROOM_PERCENT_MAX: u64 = 60;
/// Free space and history are worth a finding from this size, or from a quarter of the quota.
const WASTE_BYTES_MIN: u64 = 128 << 20;
const KEY_HISTORY_BYTES_MIN: u64 = 32 << 20;
const CERTIFICATE_DAYS_MIN: f64 = 14.0;
const DAY_SECONDS: f64 = 86_400.0;

/// The advice and the next command.
pub type Remedy<'a> = (&'static str, &'a str);

const INSPECT: &str = "kvtool inspect-keyspace --versions --depth 3";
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

/// The kinds of findings, in the order of the report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    #[serde(rename = "foundationdb")]
    FoundationDb,
    NoQuorum,
    TwoLeaders,
    Diverged,
    Corrupt,
    MemberDown,
    MemberCutOff,
    MemberError,
    Defragmenting,
    SlowDisk,
    SlowNetwork,
    ExpensiveLists,
    FailingRequests,
    NotReady,
    Lag,
    SlowReads,
    SlowRequests,
    Elections,
    MemberWarning,
    Nospace,
    Quota,
    Fragmentation,
    History,
    Certificate,
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(formatter)
    }
}

fn joined<S: Serializer>(lines: &[String], serializer: S) -> Result<S::Ok, S::Error> {
    lines.join(" ").serialize(serializer)
}

#[derive(Serialize)]
pub struct Finding {
    pub kind: Kind,
    #[serde(serialize_with = "joined")]
    pub evidence: Vec<String>,
    pub advice: &'static str,
    pub command: String,
}

impl Finding {
    /// Appends `flags` to each of the next commands.
    pub fn add_flags(&mut self, flags: &[String]) {
        if !flags.is_empty() {
            let flags = flags.join(" ");
            let commands = self
                .command
                .split(" && ")
                .map(|command| format!("{command} {flags}"));
            self.command = Vec::from_iter(commands).join(" && ");
        }
    }
}

pub fn finding(kind: Kind, evidence: String, (advice, command): Remedy<'_>) -> Finding {
    let command = command.to_owned();
    Finding {
        kind,
        evidence: vec![evidence],
        advice,
        command,
    }
}

pub fn judge(report: &Report) -> Vec<Finding> {
    let mut found = health::judge(report);
    // While the members' data is in doubt, no space may be freed. A compaction could reach the
    // wrong side of a split cluster, and `alarm disarm` would clear the CORRUPT alarm too.
    let doubts = [
        Kind::NoQuorum,
        Kind::TwoLeaders,
        Kind::Diverged,
        Kind::Corrupt,
    ];
    let is_in_doubt = found.iter().any(|found| doubts.contains(&found.kind));
    found.extend(space(report, is_in_doubt));

    for certificate in &report.certificates {
        let state = match certificate.expires_in_seconds as f64 / DAY_SECONDS {
            days @ ..0.0 => format!("expired {:.1} days ago", -days),
            days @ ..CERTIFICATE_DAYS_MIN => format!("has {days:.1} days left"),
            _ => continue,
        };
        let evidence = format!("The certificate of {} {state}.", certificate.name);
        found.push(finding(Kind::Certificate, evidence, RENEW));
    }

    found.sort_by_key(|found| found.kind);
    found
}

/// Returns the most urgent finding about space. Its remedy is that for the largest part.
fn space(report: &Report, is_in_doubt: bool) -> Option<Finding> {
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
        _ if report.alarms.contains("NOSPACE") => (
            Kind::Nospace,
            vec!["The NOSPACE alarm blocks all puts.".to_owned()],
        ),
        Some(percent @ QUOTA_PERCENT_MAX..) => (
            Kind::Quota,
            vec![format!("The database takes {percent}% of its quota.")],
        ),
        _ if is_mostly_free && free >= waste_min => (Kind::Fragmentation, Vec::new()),
        _ if history >= waste_min.max(3 * live)
            || hot_key.is_some_and(|it| it.history_bytes >= KEY_HISTORY_BYTES_MIN) =>
        {
            (Kind::History, Vec::new())
        }
        _ => return None,
    };
    let compact = space.map(|Space { revision, .. }| {
        let save = save_snapshot!();
        format!("{save} && kvtool compact --revision {revision} && kvtool defrag")
    });
    let mut shares = vec![format!(
        "History takes {}, and live data {}.",
        bytes(history),
        bytes(live)
    )];
    shares.extend(hot_key.map(|key| format!("Most of it is old versions of {}.", key.name)));
    // etcd counts partly empty pages as in use, but a defragmentation fills them.
    let packed = space.and_then(|space| space.packed_bytes).unwrap_or(size);
    let free = free.max(size.saturating_sub(packed));
    // A quarter of the data is enough to get well below the quota without deleting any key.
    let compact = compact.filter(|_| history + free > live / 3);
    let remedy = if kind == Kind::History {
        // The history may be the only copy of deleted keys, and nothing shows a lack of space.
        evidence.extend(shares);
        FIND_WRITER
    } else if free > size / 3 || (compact.is_some() && history < free / 4) {
        evidence.push(format!(
            "Free and partly empty pages waste {} of {}.",
            bytes(free),
            bytes(size)
        ));
        (
            "Return that space to the file system, which also clears NOSPACE.",
            "kvtool defrag",
        )
    } else if percent.is_some_and(|percent| percent < ROOM_PERCENT_MAX) {
        evidence.push("The database is well below its quota now.".to_owned());
        (
            "If the disks have room and no switch to a standby is in progress, clear the alarm.",
            "kvtool alarm disarm",
        )
    } else if let Some(compact) = compact.as_deref() {
        evidence.extend(shares);
        (
            "Save a snapshot, and discard the history, which cannot be undone. Then slow its writer down.",
            compact,
        )
    } else {
        evidence.push(format!("{} are in use.", bytes(size - free)));
        (
            "Raise --quota-backend-bytes, or save a snapshot and delete what you do not need.",
            INSPECT,
        )
    };
    let (advice, command) = if is_in_doubt { REPAIR_FIRST } else { remedy };
    Some(Finding {
        kind,
        evidence,
        advice,
        command: command.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::super::Database;
    use super::super::measures::Latency;
    use super::super::members::{Member, State};
    use super::*;
    use crate::client::foundationdb;
    use crate::client::survey::Role;

    fn member(id: u64, role: Role) -> Member {
        let mut member = Member {
            id: Some(id),
            state: State::Up(role),
            kept_leading: role == Role::Leader,
            ..Member::default()
        };
        member.measures.uptime_seconds = Some(86_400);
        member.probes.reads.ms = vec![1.0];
        member
    }

    fn took(p50_ms: f64, p99_ms: Option<f64>) -> Option<Latency> {
        Some(Latency {
            period: "",
            p50_ms,
            p99_ms,
        })
    }

    #[test]
    fn causes_need_evidence_and_hide_only_their_own_symptoms() {
        type Fact = fn(&mut [Member]);
        let slow_reads: Fact = |all| all[0].probes.reads.ms = vec![200.0];
        let hung_reads: Fact = |all| all[0].probes.reads.failures = vec![String::new()];
        let far: Fact = |all| all[0].measures.round_trip = took(80.0, None);
        let lists: Fact = |all| {
            all[0].measures.recent.ranges = 9.0;
            all[0].measures.recent.range_bytes = 1e9;
        };
        let leads: Fact = |all| all[0].kept_leading = true;
        let leaderless: Fact = |all| all.fill_with(|| member(0, Role::Leaderless));
        let hidden_store: Fact = |all| {
            for member in all {
                member.probes.foundationdb = Some(foundationdb::State::Hidden);
            }
        };
        let cases: &[(&[Fact], &str)] = &[
            (&[|all| all[0].measures.sync = took(4.0, Some(60.0))], ""),
            (&[|all| all[0].measures.leader_changes = Some(9)], ""),
            (
                &[|all| all[0].measures.leader_changes = Some(25)],
                "elections",
            ),
            (&[|all| all[0].lag_revisions = Some(1)], "lag"),
            (
                &[|all| all[0].probes.unready = Some(String::new())],
                "not-ready",
            ),
            (&[|all| all[0].errors.push(String::new())], "member-error"),
            (
                &[|all| all[0].measures.recent.failed_requests = 9.0],
                "failing-requests",
            ),
            (
                &[|all| all[0].measures.recent.reports_slow_disk = true],
                "slow-disk",
            ),
            (
                &[slow_reads, |all| {
                    all[0].measures.sync = took(1.0, Some(900.0))
                }],
                "slow-disk",
            ),
            (
                &[slow_reads, |all| all[1].measures.sync = took(50.0, None)],
                "slow-disk slow-reads",
            ),
            (
                &[slow_reads, |all| all[2].measures.sync = took(50.0, None)],
                "slow-disk",
            ),
            (
                &[slow_reads, |all| all[1] = Member::default()],
                "member-down slow-reads",
            ),
            (&[far], ""),
            (&[far, slow_reads], "slow-network"),
            (
                &[far, slow_reads, |all| {
                    all[0].probes.pings.ms = vec![1.0, 200.0]
                }],
                "slow-reads",
            ),
            (&[lists], ""),
            (&[lists, slow_reads], "expensive-lists"),
            (&[leads], "two-leaders"),
            (&[leads, hung_reads], "failing-requests"),
            (&[leaderless], "no-quorum"),
            (
                &[leaderless, hidden_store],
                "foundationdb foundationdb foundationdb",
            ),
        ];
        for (row, (facts, expected)) in cases.iter().enumerate() {
            let mut members = vec![
                member(0, Role::Follower),
                member(1, Role::Follower),
                member(2, Role::Leader),
            ];
            facts.iter().for_each(|fact| fact(&mut members));
            let found = judge(&Report {
                members,
                ..Report::default()
            });
            let kinds = Vec::from_iter(found.iter().map(|found| found.kind.to_string()));
            assert_eq!(kinds.join(" "), *expected, "row {row}");
        }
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
        judge(report).pop().map_or("none".into(), |found| {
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
        for role in [Role::Leader, Role::Leaderless] {
            let mut report = filled([24, 2000, 0], &[]);
            report.members.extend([1, 2].map(|id| member(id, role)));
            assert_eq!(next(&report), "quota: kvtool doctor");
        }
    }
}
