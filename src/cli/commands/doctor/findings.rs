//! Turns the facts of a report into findings. `health` judges the members, `usage` the space, and
//! this module the rest.

use super::members::Certificate;
use super::{Report, health, shards, tenants, usage};
use crate::advice::save_snapshot;
use serde::{Serialize, Serializer};
use std::fmt;

const CERTIFICATE_DAYS_MIN: f64 = 14.0;
const DAY_SECONDS: f64 = 86_400.0;

/// The advice and the next command.
pub type Remedy<'a> = (&'static str, &'a str);

pub const STATUS: &str = "kvtool status --cluster";
pub const TOP: &str = "kvtool top";
pub const READ_LOG: Remedy<'_> = (
    "Read the member's log, and check its connections to its peers.",
    STATUS,
);
const USE_OTHER_SNAPSHOT: Remedy<'_> = (
    "Do not restore it. Save a new snapshot, or use an older one.",
    save_snapshot!(),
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
    PeerUnreachable,
    Restarts,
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
    SlowWatchers,
    Elections,
    Descriptors,
    MemberWarning,
    Nospace,
    Quota,
    Fragmentation,
    History,
    Certificate,
    ShardGroup,
    ShardChange,
    ShardBalance,
    Tenant,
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
    /// Limits the next commands to the keyspace that was examined, where an address stands for more.
    pub fn limit_to_own_keyspace(&mut self) {
        let scoped = [
            "kvtool compact",
            "kvtool inspect-keyspace",
            "kvtool snapshot save",
        ];
        let commands = self.command.split(" && ").map(|command| {
            if scoped.iter().any(|name| command.starts_with(name)) {
                format!("{command} --own-keyspace")
            } else {
                command.to_owned()
            }
        });
        self.command = Vec::from_iter(commands).join(" && ");
    }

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
    if report.fails_hash {
        let evidence = "The snapshot does not match its hash.".to_owned();
        findings.push(finding(Kind::Corrupt, evidence, USE_OTHER_SNAPSHOT));
    }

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
    if let Some(mut finding) = usage::judge(report) {
        if is_in_doubt {
            let (advice, command) = REPAIR_FIRST;
            finding.advice = advice;
            finding.command = command.to_owned();
        }
        findings.push(finding);
    }

    findings.extend(report.certificates.iter().filter_map(expiry));
    findings.extend(shards::judge(&report.service));
    findings.extend(tenants::judge(&report.tenant_problems));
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

#[cfg(test)]
mod tests {
    use super::super::Database;
    use super::super::measures::{Descriptors, Distance, Latency, Link, Period};
    use super::super::members::{Member, State};
    use super::super::space::{Leases, Space};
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

    /// Returns a latency with this median during the interval, and this percentile since the start.
    fn took(p50_ms: f64, p99_ms: Option<f64>) -> Option<Latency> {
        Some(Latency {
            period: Period::Interval,
            p50_ms,
            p99_ms,
            recent_p99_ms: None,
        })
    }

    /// Connects all members, and lets the others have lost the first one `losses` times.
    fn connect(all: &mut [Member], losses: u64) {
        for member in all {
            for id in (0..3).filter(|id| member.id != Some(*id)) {
                let link = Link {
                    is_connected: true,
                    losses: if id == 0 { losses } else { 0 },
                };
                member.measures.peers.insert(id, link);
            }
        }
    }

    #[test]
    fn causes_need_evidence_and_hide_no_symptom() {
        type Fact = fn(&mut [Member]);
        let slow_reads: Fact = |all| all[0].probes.reads.ms = vec![200.0];
        let hung_reads: Fact = |all| all[0].probes.reads.failures = vec![String::new()];
        let slow_link: Fact = |all| all[0].measures.round_trip = took(80.0, None);
        let far: Fact = |all| {
            all[0].measures.round_trip = took(80.0, None);
            all[0].measures.distance = Distance {
                nearest_ms: 80.0,
                farthest_ms: 80.0,
            };
        };
        let elections: Fact = |all| all[0].measures.leader_changes = Some(25);
        let recovered_disk: Fact = |all| all[0].measures.sync = took(1.0, Some(900.0));
        let slow_leader: Fact = |all| all[2].measures.sync = took(15.0, None);
        let just_started: Fact = |all| all[0].measures.uptime_seconds = Some(20);
        let often_lost: Fact = |all| connect(all, 9);
        let cut: Fact = |all| {
            connect(all, 0);
            all[0].measures.peers.insert(1, Link::default());
        };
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
            (&[recovered_disk], ""),
            (&[recovered_disk, slow_reads], "slow-disk slow-reads"),
            (&[recovered_disk, elections], "slow-disk elections"),
            (
                &[|all| all[0].measures.commit = took(500.0, None)],
                "slow-disk",
            ),
            (
                &[slow_reads, |all| all[1].measures.sync = took(50.0, None)],
                "slow-disk slow-reads",
            ),
            (&[slow_leader, slow_reads], "slow-disk slow-reads"),
            (&[slow_leader, hung_reads], "slow-disk failing-requests"),
            (
                &[slow_leader, |all| all[2].lag_revisions = Some(1)],
                "slow-disk lag",
            ),
            (
                &[slow_reads, |all| all[1] = Member::default()],
                "member-down slow-reads",
            ),
            (&[slow_link], ""),
            (&[slow_link, slow_reads], "slow-network slow-reads"),
            (&[far, slow_reads], ""),
            (&[far, slow_reads, elections], "slow-network elections"),
            (
                &[far, slow_reads, |all| {
                    all[0].probes.pings.ms = vec![1.0, 200.0]
                }],
                "slow-reads",
            ),
            (&[cut], "peer-unreachable"),
            (&[cut, |all| all[1] = Member::default()], "member-down"),
            (&[often_lost], ""),
            (&[often_lost, just_started], "restarts"),
            (&[|all| connect(all, 2), just_started], ""),
            (
                &[|all| all[0].measures.recent.slow_watchers = 1],
                "slow-watchers",
            ),
            (
                &[|all| {
                    all[0].measures.descriptors = Some(Descriptors {
                        open: 88,
                        limit: 100,
                    })
                }],
                "descriptors",
            ),
            (
                &[|all| all[0].errors.push("etcdserver: no leader".to_owned())],
                "member-error",
            ),
            (&[lists], ""),
            (&[lists, slow_reads], "expensive-lists slow-reads"),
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
                is_size_in_use: false,
            }),
            space: Some(Space {
                live_bytes,
                history_bytes: Some(history_bytes),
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
    fn nothing_is_said_about_keys_that_were_not_read() {
        let mut report = filled([2000, 0, 0], &["NOSPACE"]);
        report.space = None;
        assert!(next(&report).ends_with("--dry-run"));
    }

    #[test]
    fn leases_are_neither_history_nor_free_pages() {
        let mut report = filled([1, 1, 0], &["NOSPACE"]);
        report.database.as_mut().unwrap().size_bytes = 2 << 30;
        report.space.as_mut().unwrap().leases = Leases {
            count: 40_000_000,
            bytes: 1900 << 20,
        };
        assert_eq!(next(&report), "nospace: kvtool top");
    }

    #[test]
    fn full_disk_costs_no_history() {
        let mut report = filled([1, 1, 0], &["NOSPACE"]);
        report.database.as_mut().unwrap().quota_bytes = Some(2 << 20);
        report.members.push(member(0, Role::Leader));
        report.members[0].measures.disk_available_bytes = Some(0);
        assert_eq!(next(&report), "nospace: kvtool doctor");
    }

    #[test]
    fn failed_defragmentation_is_not_simply_advised_again() {
        let mut report = filled([1000, 10, 800], &[]);
        report.members.push(member(0, Role::Leader));
        report.members[0].measures.has_failed_to_defragment = true;
        assert!(judge(&report)[0].advice.contains("make room"));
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
