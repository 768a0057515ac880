//! Judges the members. Every symptom is a finding, unless a cause that the facts show explains it.

use super::Report;
use super::agreement::Difference;
use super::findings::{Finding, Kind, Remedy, finding};
use super::measures::Latency;
use super::members::{Member, State};
use crate::advice::save_snapshot;
use crate::client::survey::Role;
use crate::error::Error;
use crate::output::{bytes, time};

const SYNC_P50_MS_MAX: f64 = 10.0;
/// etcd's default heartbeat interval.
const HEARTBEAT_MS: f64 = 100.0;
/// A rolling restart or defragmentation can cause this many.
const LEADER_CHANGES_MAX: u64 = 3;
/// Failed or slow requests of other clients are outliers if there are fewer than this.
const REQUESTS_MIN: f64 = 3.0;
/// Lists are expensive if a member sends more than this for each range, and also more than
/// `LIST_RATE_MIN` bytes per second.
const LIST_BYTES_MIN: f64 = 65_536.0;
const LIST_RATE_MIN: f64 = 8e6;
const LEADERLESS: State = State::Up(Role::Leaderless);

const STATUS: &str = "kvtool status --cluster";
const TOP: &str = "kvtool top";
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
    "Start the member, or check the network if it runs. Replace it only if its data is lost.",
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
    "The cause is unknown. Read the member's log, and check its CPU time, disk, network and load.",
    TOP,
);
const COMPARE: Remedy<'_> = (
    "Find the member whose data differs. Copy its data directory before you replace it.",
    "kvtool check",
);
const FOLLOW_ADVICE: Remedy<'_> = ("Correct what the member reports.", STATUS);
const ASK_FOUNDATIONDB: Remedy<'_> = (
    "Run `status details` in fdbcli. The servers recover by themselves when FoundationDB does.",
    "kvtool status",
);
const FIND_READER: Remedy<'_> = (
    "Find the client in the server's log or in an audit log, and make it watch or read in pages.",
    TOP,
);
const WAIT: Remedy<'_> = (
    "Wait until it has finished, and do not stop another member.",
    STATUS,
);

pub fn judge(report: &Report) -> Vec<Finding> {
    let members = &report.members;
    let mut found = Vec::from_iter(quorum(members));
    let has_quorum = found.is_empty();
    found.extend(two_leaders(members).or_else(|| report.difference.as_ref().map(divergence)));
    let is_corrupt = report.alarms.contains("CORRUPT");
    if is_corrupt {
        let evidence =
            "The CORRUPT alarm is active. A switch to a standby also sets it on purpose.";
        found.push(finding(Kind::Corrupt, evidence.to_owned(), COMPARE));
    }
    // A member that lacks CPU time lengthens the round trips too, but it also delays some pings.
    let is_steady = members.iter().all(|member| {
        let pings = &member.probes.pings;
        let upper_quartile = pings.ms.get(pings.ms.len() * 3 / 4);
        pings.failures.is_empty()
            && upper_quartile.is_none_or(|ms| ms - pings.ms[0] < HEARTBEAT_MS / 2.0)
    });
    let causes = Vec::from_iter(members.iter().map(|member| causes(member, is_steady)));
    let sick = || {
        members
            .iter()
            .zip(&causes)
            .filter(|(_, causes)| !causes.is_empty())
    };
    // All requests wait for the leader and for a quorum. A former leader may not know of the next.
    let leaders = members.iter().filter(|member| member.kept_leading).count();
    let delays_all = 2 * sick().count() >= members.len()
        || (leaders == 1 && sick().any(|(member, _)| member.kept_leading));
    for (member, causes) in members.iter().zip(causes) {
        let reports = reports(member);
        if has_quorum && causes.is_empty() {
            // The revisions of members that differ say nothing about their lag.
            let is_explained = |kind: Kind| {
                delays_all || is_corrupt || (kind == Kind::Lag && report.difference.is_some())
            };
            let symptom = symptom(member).filter(|symptom| !is_explained(symptom.kind));
            found.extend(absence(member).or(symptom));
        }
        found.extend(causes.into_iter().chain(reports));
    }
    found.extend(elections(members).filter(|_| has_quorum));
    found
}

fn quorum(members: &[Member]) -> Option<Finding> {
    let mut up = members
        .iter()
        .filter(|member| matches!(member.state, State::Up(_)))
        .peekable();
    let is_lost = up.peek().is_some()
        && up.all(|member| member.state == LEADERLESS && member.probes.foundationdb.is_none());
    let state = |member: &Member| format!("{}: {}", member.name, <&str>::from(member.state));
    let states = Vec::from_iter(members.iter().map(state)).join(", ");
    let evidence = format!("No member that responds has a leader ({states}).");
    is_lost.then(|| finding(Kind::NoQuorum, evidence, RESTORE_QUORUM))
}

fn two_leaders(members: &[Member]) -> Option<Finding> {
    // A leader that has been replaced without noticing serves no linearizable read.
    let mut leaders = members
        .iter()
        .filter(|member| member.kept_leading && member.probes.reads.succeed());
    let one = leaders.next()?;
    let other = leaders.find(|leader| leader.id != one.id)?;

    let evidence = format!(
        "{} and {} both lead, so clients see two histories.",
        one.name, other.name
    );
    Some(finding(Kind::TwoLeaders, evidence, STOP_ONE_SIDE))
}

fn divergence(difference: &Difference) -> Finding {
    let evidence = match difference {
        Difference::Revisions([(ahead, high), (behind, low)]) => format!(
            "The members differ: a linearizable read returned revision {high} on {ahead}, and a \
             later one {low} on {behind}."
        ),
        Difference::Hashes(revision, hashes) => {
            let hashes = Vec::from_iter(
                hashes
                    .iter()
                    .map(|(name, hash)| format!("{hash} on {name}")),
            );
            format!(
                "The hashes at revision {revision} differ: {}.",
                hashes.join(", ")
            )
        }
    };
    finding(Kind::Diverged, evidence, COMPARE)
}

fn absence(member: &Member) -> Option<Finding> {
    let name = &member.name;
    let errors = member.errors.join("; ");
    let (kind, evidence, remedy) = match member.state {
        State::Unreachable => (
            Kind::MemberDown,
            format!("is down or out of reach: {errors}"),
            START,
        ),
        State::Unresponsive => (
            Kind::MemberDown,
            format!("accepts connections, but reports no status: {errors}"),
            READ_LOG,
        ),
        LEADERLESS => (
            Kind::MemberCutOff,
            "has no leader, although other members have one".to_owned(),
            READ_LOG,
        ),
        State::Up(_) | State::Expired => return None,
    };
    Some(finding(kind, format!("{name} {evidence}."), remedy))
}

/// Passes on what a member says about itself, which may include the steps of a recovery.
fn reports(member: &Member) -> Vec<Finding> {
    let name = &member.name;
    let mut found = Vec::new();
    for error in &member.errors {
        if matches!(member.state, State::Up(_)) && *error != Error::NoLeader.to_string() {
            found.push(finding(
                Kind::MemberError,
                format!("{name} reports: {error}."),
                FOLLOW_ADVICE,
            ));
        }
    }

    for warning in &member.probes.warnings {
        found.push(finding(
            Kind::MemberWarning,
            format!("{name} warns: {warning}."),
            FOLLOW_ADVICE,
        ));
    }
    found
}

fn causes(member: &Member, is_steady: bool) -> Vec<Finding> {
    let Member { name, measures, .. } = member;
    let recent = &measures.recent;
    let mut found = Vec::new();
    let mut add = |kind, evidence, remedy| found.push(finding(kind, evidence, remedy));

    if let Some(store) = &member.probes.foundationdb
        && let Some(problem) = store.problem(member.state == LEADERLESS)
    {
        add(
            Kind::FoundationDb,
            format!("{name} reports that {problem}."),
            ASK_FOUNDATIONDB,
        );
    }

    if recent.is_defragmenting {
        add(
            Kind::Defragmenting,
            format!("{name} serves no requests while it defragments."),
            WAIT,
        );
    } else if member.has_stalled() {
        let evidence = format!(
            "The disk of {name} has stalled: its log has work, but no sync has ended in {:.0} s.",
            recent.seconds
        );
        add(Kind::SlowDisk, evidence, FASTER_DISK);
    } else if let Some(slow) = excess(measures.sync, SYNC_P50_MS_MAX) {
        add(
            Kind::SlowDisk,
            format!("The syncs of {name} took {slow}."),
            FASTER_DISK,
        );
    } else if recent.reports_slow_disk {
        add(
            Kind::SlowDisk,
            format!("{name} reports a slow or stalled disk."),
            FASTER_DISK,
        );
    }

    // The histogram may be old, but each linearizable read takes a round trip too.
    if let Some(slow) = slow_round_trips(member)
        && is_steady
        && member.probes.reads.ms.first() > Some(&(HEARTBEAT_MS / 4.0))
    {
        add(Kind::SlowNetwork, slow, FASTER_LINK);
    }

    let least = (LIST_RATE_MIN * recent.seconds).max(LIST_BYTES_MIN * recent.ranges);
    let has_readers = recent.ranges > member.probes.reads.ms.len() as f64;
    if let Some(symptom) = symptom(member).filter(|_| has_readers && recent.range_bytes > least) {
        let evidence = format!(
            "{} It sent {} for {} ranges in {:.1} s.",
            symptom.evidence.join(" "),
            bytes(recent.range_bytes as u64),
            recent.ranges,
            recent.seconds
        );
        add(Kind::ExpensiveLists, evidence, FIND_READER);
    }
    found
}

/// Returns the worst that the clients of a member notice.
fn symptom(member: &Member) -> Option<Finding> {
    let Member { name, probes, .. } = member;
    let recent = &member.measures.recent;
    let found = |kind, evidence| Some(finding(kind, evidence, FIND_LOAD));
    let is_many = |count: f64| count >= REQUESTS_MIN.max(recent.requests / 20.0);

    let own = [
        (Kind::SlowReads, "Linearizable reads", &probes.reads),
        (Kind::SlowRequests, "Writes to the log", &probes.writes),
    ];
    for (_, what, requests) in own {
        if let Some(error) = requests.failures.last() {
            return found(
                Kind::FailingRequests,
                format!("{what} on {name} have failed: {error}."),
            );
        }
    }

    if is_many(recent.failed_requests) {
        let evidence = format!(
            "{} of {} requests on {name} have failed.",
            recent.failed_requests, recent.requests
        );
        return found(Kind::FailingRequests, evidence);
    }

    if let Some(checks) = &probes.unready {
        return Some(finding(
            Kind::NotReady,
            format!("{name} fails /readyz: {checks}."),
            READ_LOG,
        ));
    }

    if let Some(lag @ 1..) = member.lag_revisions {
        return found(
            Kind::Lag,
            format!("{name} lacks {lag} revisions that are older than the interval."),
        );
    }

    let medians = own.into_iter().filter_map(|(kind, what, requests)| {
        Some((
            kind,
            what.to_owned(),
            *requests.ms.get(requests.ms.len() / 2)?,
        ))
    });
    let others = recent
        .slowest
        .map(|(method, ms)| (Kind::SlowRequests, format!("{method} requests"), ms));
    if let Some((kind, what, ms)) = medians.chain(others).find(|(_, _, ms)| *ms > HEARTBEAT_MS) {
        return found(
            kind,
            format!("{what} on {name} took {} (median).", time(ms * 1e3)),
        );
    }

    if recent.slow_applies >= REQUESTS_MIN.max(recent.seconds) {
        return found(
            Kind::SlowRequests,
            format!(
                "{name} has logged that {} requests took too long.",
                recent.slow_applies
            ),
        );
    }

    // A median may rest on the first few round trips of a member that was busy starting.
    let is_sure =
        member.measures.round_trip?.p99_ms.is_some() || member.read_ms? > HEARTBEAT_MS / 4.0;
    found(
        Kind::SlowRequests,
        slow_round_trips(member).filter(|_| is_sure)?,
    )
}

fn slow_round_trips(member: &Member) -> Option<String> {
    let slow = excess(member.measures.round_trip, HEARTBEAT_MS / 2.0)?;
    Some(format!(
        "The round trips from {} to its nearest peer took {slow}.",
        member.name
    ))
}

/// Describes a latency whose median is above `limit_ms`, or its 99th percentile above ten times that.
fn excess(latency: Option<Latency>, limit_ms: f64) -> Option<String> {
    let latency = latency?;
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
    members.iter().find_map(|Member { name, measures, .. }| {
        let changes = measures.leader_changes?;
        let minutes = measures.uptime_seconds?.div_ceil(60);
        let new = measures.recent.new_leaders;
        let is_frequent = changes > LEADER_CHANGES_MAX.max(minutes / 60);
        let evidence = format!(
            "{name} has seen {changes} leader changes in {minutes} min, {new} of them just now."
        );
        (is_frequent || new > 1).then(|| finding(Kind::Elections, evidence, FIND_CAUSE))
    })
}
