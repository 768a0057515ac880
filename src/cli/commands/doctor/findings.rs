//! Turns the facts of a report into findings. `health` judges the members, and this module the rest.

use super::members::Certificate;
use super::space::{Row, Space};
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
    Finding {
        kind,
        evidence: vec![evidence],
        advice,
        command: command.to_owned(),
    }
}

pub fn judge(report: &Report) -> Vec<Finding> {
    let mut findings = health::judge(report);
    // While the members' data is in doubt, no space may be freed. A compaction could reach the
    // wrong side of a split cluster, and `alarm disarm` would clear the CORRUPT alarm too.
    let doubts = [
        Kind::NoQuorum,
        Kind::TwoLeaders,
        Kind::Diverged,
        Kind::Corrupt,
    ];
    let is_in_doubt = findings
        .iter()
        .any(|finding| doubts.contains(&finding.kind));
    if let Some(mut finding) = space(report) {
        if is_in_doubt {
            let (advice, command) = REPAIR_FIRST;
            finding.advice = advice;
            finding.command = command.to_owned();
        }
        findings.push(finding);
    }

    findings.extend(report.certificates.iter().filter_map(expiry));
    findings.sort_by_key(|finding| finding.kind);
    findings
}

/// Returns a finding if a certificate has expired or will soon.
fn expiry(certificate: &Certificate) -> Option<Finding> {
    let state = match certificate.expires_in_seconds as f64 / DAY_SECONDS {
        days @ ..0.0 => format!("expired {:.1} days ago", -days),
        days @ ..CERTIFICATE_DAYS_MIN => format!("has {days:.1} days left"),
        _ => return None,
    };
    let evidence = format!("The certificate of {} {state}.", certificate.name);
    Some(finding(Kind::Certificate, evidence, RENEW))
}

/// Returns the most urgent finding about space. Its remedy is that for the largest part.
fn space(report: &Report) -> Option<Finding> {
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
    quota: Option<u64>,
    quota_percent: Option<u64>,
    /// The key whose old versions are more than half of all data.
    hot_key: Option<&'a Row>,
    /// The revision at which the keys were read, if they were.
    revision: Option<i64>,
}

impl<'a> Usage<'a> {
    fn of(report: &'a Report) -> Self {
        let database = report.database.unwrap_or_default();
        let size = database.size_bytes;
        let space = report.space.as_ref();
        let live = space.map_or(0, |space| space.live_bytes);
        let history = space.map_or(0, |space| space.history_bytes);
        let is_hot = |key: &&Row| key.history_bytes > (live + history) / 2;

        // etcd counts partly empty pages as in use, but a defragmentation fills them.
        let packed = space.and_then(|space| space.packed_bytes).unwrap_or(size);
        Self {
            has_alarm: report.alarms.contains("NOSPACE"),
            size,
            free: database.free_bytes,
            reclaimable: database.free_bytes.max(size.saturating_sub(packed)),
            live,
            history,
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
        let is_large = |key: &Row| key.history_bytes >= KEY_HISTORY_BYTES_MIN;
        if is_mostly_history || self.hot_key.is_some_and(is_large) {
            return Some((Kind::History, Vec::new()));
        }
        None
    }

    /// Returns the advice and the next command, and adds the reason for them to `evidence`. The
    /// first remedy that applies is chosen, so that those that discard data come last:
    ///
    /// 1. If there is only much history, find its writer.
    /// 2. If unused pages are a third of the database, or most of what can be freed, defragment.
    /// 3. If the database is well below its quota, clear the alarm that is left over.
    /// 4. If discarding the history would free enough, compact.
    /// 5. Otherwise, raise the quota or delete keys.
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
        let can_free_enough = self.history + self.reclaimable > self.live / 3;
        let can_compact = self.revision.is_some() && can_free_enough;
        let has_little_history = self.history < self.reclaimable / 4;
        if self.reclaimable > self.size / 3 || (can_compact && has_little_history) {
            evidence.push(format!(
                "Free and partly empty pages waste {} of {}.",
                bytes(self.reclaimable),
                bytes(self.size)
            ));
            return owned(DEFRAGMENT);
        }

        if let Some(..ROOM_PERCENT_MAX) = self.quota_percent {
            evidence.push("The database is well below its quota now.".to_owned());
            return owned(DISARM);
        }

        if can_free_enough && let Some(revision) = self.revision {
            self.describe_history(evidence);
            let save = save_snapshot!();
            return (
                "Save a snapshot, and discard the history, which cannot be undone. Then slow its writer down.",
                format!("{save} && kvtool compact --revision {revision} && kvtool defrag"),
            );
        }

        let in_use = self.size - self.reclaimable;
        evidence.push(format!("{} are in use.", bytes(in_use)));
        owned(RAISE_QUOTA)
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
