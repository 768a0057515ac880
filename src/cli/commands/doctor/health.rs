//! Turns the facts about the members into findings.
//!
//! A *symptom* is what clients notice, such as slow or failing requests. A *cause* is a fault that
//! the facts prove, such as a slow disk. One slow disk on the leader gives every member symptoms,
//! and listing them all would hide the disk. So a symptom is reported only if no cause explains it.
//! An *absence* is a member that is down or has no leader. The *interval* is the time between the
//! two readings of a member's metrics.

use super::Report;
use super::agreement::Difference;
use super::findings::{Finding, Kind, Remedy, finding};
use super::measures::Latency;
use super::members::{Member, State};
use super::probe::Requests;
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
const FREE_FOUNDATIONDB: Remedy<'_> = (
    "Give FoundationDB more disk space or storage memory. Or save a snapshot, delete the keys that you \
     do not need, and discard the history. Puts resume by themselves.",
    "kvtool compact --keep-last 1",
);
const FIND_READER: Remedy<'_> = (
    "Find the client in the server's log or in an audit log, and make it watch or read in pages.",
    TOP,
);
const WAIT: Remedy<'_> = (
    "Wait until it has finished, and do not stop another member.",
    STATUS,
);

/// Returns the findings about the cluster as a whole, and about each member.
///
/// - A cause, such as a slow disk, is always reported. So is what a member says about itself.
/// - A member without a cause gets at most one more finding: its absence or its worst symptom.
/// - That symptom is left out if a CORRUPT alarm or a cause on other members explains it.
/// - Without a quorum, absences, symptoms and elections are left out.
pub fn judge(report: &Report) -> Vec<Finding> {
    let members = &report.members;
    let mut findings = Vec::from_iter(lost_quorum(members));
    let has_quorum = findings.is_empty();
    findings.extend(two_leaders(members).or_else(|| report.difference.as_ref().map(divergence)));

    let is_corrupt = report.alarms.contains("CORRUPT");
    if is_corrupt {
        let evidence =
            "The CORRUPT alarm is active. A switch to a standby also sets it on purpose.";
        findings.push(finding(Kind::Corrupt, evidence.to_owned(), COMPARE));
    }

    let all_pings_are_steady = members.iter().all(has_steady_pings);
    let causes = Vec::from_iter(
        members
            .iter()
            .map(|member| causes(member, all_pings_are_steady)),
    );
    let explains_all = is_corrupt || delays_all_requests(members, &causes);
    let is_explained = |symptom: &Finding| {
        // The revisions of members that differ say nothing about their lag.
        explains_all || (symptom.kind == Kind::Lag && report.difference.is_some())
    };
    for (member, causes) in members.iter().zip(causes) {
        if has_quorum && causes.is_empty() {
            let symptom = symptom(member).filter(|symptom| !is_explained(symptom));
            findings.extend(absence(member).or(symptom));
        }
        findings.extend(causes);
        findings.extend(reports(member));
    }

    if has_quorum {
        findings.extend(elections(members));
    }
    findings
}

/// Returns whether a member has responded to all pings in about the same time. A member that lacks
/// CPU time lengthens the round trips as a slow network does, but it also delays some pings.
fn has_steady_pings(member: &Member) -> bool {
    let pings = &member.probes.pings;
    let upper_quartile = pings.ms.get(pings.ms.len() * 3 / 4);
    pings.failures.is_empty()
        && upper_quartile.is_none_or(|ms| ms - pings.ms[0] < HEARTBEAT_MS / 2.0)
}

/// Returns whether the members that have `causes` delay the requests on the others too. All
/// requests wait for a quorum and for the leader.
fn delays_all_requests(members: &[Member], causes: &[Vec<Finding>]) -> bool {
    let mut with_cause = Vec::new();
    for (member, causes) in members.iter().zip(causes) {
        if !causes.is_empty() {
            with_cause.push(member);
        }
    }
    // With two of three members affected, or two of four, the others cannot form a quorum alone.
    let affects_every_quorum = 2 * with_cause.len() >= members.len();

    // If several members claim to lead, the affected one may have been replaced without noticing,
    // and then no request waits for it.
    let leaders = members.iter().filter(|member| member.kept_leading).count();
    let affects_leader = leaders == 1 && with_cause.iter().any(|member| member.kept_leading);
    affects_every_quorum || affects_leader
}

/// Returns a finding if some members respond, but none has a leader. Servers on FoundationDB need
/// no quorum of their own.
fn lost_quorum(members: &[Member]) -> Option<Finding> {
    let is_up = |member: &&Member| matches!(member.state, State::Up(_));
    let lacks_quorum =
        |member: &Member| member.state == LEADERLESS && member.probes.foundationdb.is_none();
    let mut up = members.iter().filter(is_up).peekable();
    let is_lost = up.peek().is_some() && up.all(lacks_quorum);
    if !is_lost {
        return None;
    }

    let state = |member: &Member| format!("{}: {}", member.name, <&str>::from(member.state));
    let states = Vec::from_iter(members.iter().map(state)).join(", ");
    let evidence = format!("No member that responds has a leader ({states}).");
    Some(finding(Kind::NoQuorum, evidence, RESTORE_QUORUM))
}

fn two_leaders(members: &[Member]) -> Option<Finding> {
    // A leader that has been replaced may claim to lead until it notices, which is harmless. It
    // cannot serve a linearizable read, so only leaders that have served such reads count.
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
    let mut findings = Vec::new();
    for error in &member.errors {
        if matches!(member.state, State::Up(_)) && *error != Error::NoLeader.to_string() {
            let evidence = format!("{name} reports: {error}.");
            findings.push(finding(Kind::MemberError, evidence, FOLLOW_ADVICE));
        }
    }

    for warning in &member.probes.warnings {
        let evidence = format!("{name} warns: {warning}.");
        findings.push(finding(Kind::MemberWarning, evidence, FOLLOW_ADVICE));
    }
    findings
}

/// Returns the causes of slowness or failures for which a member shows evidence. The network is
/// blamed only if `all_pings_are_steady`, because a lack of CPU time looks the same otherwise.
fn causes(member: &Member, all_pings_are_steady: bool) -> Vec<Finding> {
    let mut findings = Vec::from_iter(foundationdb_problem(member));
    findings.extend(disk_problem(member));
    if all_pings_are_steady {
        findings.extend(slow_network(member));
    }
    findings.extend(expensive_lists(member));
    findings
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

/// Returns the first that applies: a defragmentation, a stalled disk, slow syncs, or the member's
/// own report of a slow disk.
fn disk_problem(member: &Member) -> Option<Finding> {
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
    } else if let Some(slow) = excess(measures.sync, SYNC_P50_MS_MAX) {
        format!("The syncs of {name} took {slow}.")
    } else if recent.reports_slow_disk {
        format!("{name} reports a slow or stalled disk.")
    } else {
        return None;
    };
    Some(finding(Kind::SlowDisk, evidence, FASTER_DISK))
}

/// The histogram of round trips may be old. Each linearizable read takes a round trip too, so the
/// network is blamed only if even the fastest read was slow.
fn slow_network(member: &Member) -> Option<Finding> {
    let evidence = slow_round_trips(member)?;
    let fastest_read_ms = *member.probes.reads.ms.first()?;
    let is_still_slow = fastest_read_ms > HEARTBEAT_MS / 4.0;
    is_still_slow.then(|| finding(Kind::SlowNetwork, evidence, FASTER_LINK))
}

/// Lists are blamed only if the member has a symptom, and sends much data to other clients.
fn expensive_lists(member: &Member) -> Option<Finding> {
    let symptom = symptom(member)?;

    let recent = &member.measures.recent;
    let has_other_readers = recent.ranges > member.probes.reads.ms.len() as f64;
    let bytes_min = (LIST_RATE_MIN * recent.seconds).max(LIST_BYTES_MIN * recent.ranges);
    let is_expensive = has_other_readers && recent.range_bytes > bytes_min;
    if !is_expensive {
        return None;
    }

    let evidence = format!(
        "{} It sent {} for {} ranges in {:.1} s.",
        symptom.evidence.join(" "),
        bytes(recent.range_bytes as u64),
        recent.ranges,
        recent.seconds
    );
    Some(finding(Kind::ExpensiveLists, evidence, FIND_READER))
}

/// Returns the worst symptom of a member. The checks are in order of severity.
fn symptom(member: &Member) -> Option<Finding> {
    failing_requests(member)
        .or_else(|| not_ready(member))
        .or_else(|| lag(member))
        .or_else(|| slow_median(member))
        .or_else(|| slow_applies(member))
        .or_else(|| unexplained_round_trips(member))
}

/// Returns the requests that this command has sent, each with the kind of finding if they are slow,
/// and their name in messages.
fn own_requests(member: &Member) -> [(Kind, &'static str, &Requests); 2] {
    let probes = &member.probes;
    [
        (Kind::SlowReads, "Linearizable reads", &probes.reads),
        (Kind::SlowRequests, "Writes to the log", &probes.writes),
    ]
}

/// One failure of this command's own requests counts. Of all clients' requests, one in twenty must
/// have failed.
fn failing_requests(member: &Member) -> Option<Finding> {
    let name = &member.name;
    for (_, what, requests) in own_requests(member) {
        if let Some(error) = requests.failures.last() {
            let evidence = format!("{what} on {name} have failed: {error}.");
            return Some(finding(Kind::FailingRequests, evidence, FIND_LOAD));
        }
    }

    let recent = &member.measures.recent;
    if recent.failed_requests >= REQUESTS_MIN.max(recent.requests / 20.0) {
        let evidence = format!(
            "{} of {} requests on {name} have failed.",
            recent.failed_requests, recent.requests
        );
        return Some(finding(Kind::FailingRequests, evidence, FIND_LOAD));
    }
    None
}

fn not_ready(member: &Member) -> Option<Finding> {
    let checks = member.probes.unready.as_ref()?;
    let evidence = format!("{} fails /readyz: {checks}.", member.name);
    Some(finding(Kind::NotReady, evidence, READ_LOG))
}

fn lag(member: &Member) -> Option<Finding> {
    let lag = member.lag_revisions.filter(|lag| *lag > 0)?;
    let name = &member.name;
    let evidence = format!("{name} lacks {lag} revisions that are older than the interval.");
    Some(finding(Kind::Lag, evidence, FIND_LOAD))
}

/// Returns a finding for the first kind of request whose median exceeds a heartbeat interval. This
/// command's own requests come before those of other clients.
fn slow_median(member: &Member) -> Option<Finding> {
    let mut medians = Vec::new();
    for (kind, what, requests) in own_requests(member) {
        if let Some(ms) = requests.ms.get(requests.ms.len() / 2) {
            medians.push((kind, what.to_owned(), *ms));
        }
    }
    if let Some((method, ms)) = member.measures.recent.slowest {
        medians.push((Kind::SlowRequests, format!("{method} requests"), ms));
    }

    let (kind, what, ms) = medians.into_iter().find(|(_, _, ms)| *ms > HEARTBEAT_MS)?;
    let evidence = format!(
        "{what} on {} took {} (median).",
        member.name,
        time(ms * 1e3)
    );
    Some(finding(kind, evidence, FIND_LOAD))
}

/// Returns a finding if etcd has logged at least one slow request per second.
fn slow_applies(member: &Member) -> Option<Finding> {
    let recent = &member.measures.recent;
    if recent.slow_applies >= REQUESTS_MIN.max(recent.seconds) {
        let evidence = format!(
            "{} has logged that {} requests took too long.",
            member.name, recent.slow_applies
        );
        return Some(finding(Kind::SlowRequests, evidence, FIND_LOAD));
    }
    None
}

/// Reports slow round trips as a symptom, without blaming the network.
fn unexplained_round_trips(member: &Member) -> Option<Finding> {
    // A median may rest on the first few round trips of a member that was busy starting. It counts
    // only if there are enough of them for a 99th percentile, or if reads are slow now.
    let has_many_samples = member.measures.round_trip?.p99_ms.is_some();
    let has_slow_reads = member.read_ms.is_some_and(|ms| ms > HEARTBEAT_MS / 4.0);
    if !has_many_samples && !has_slow_reads {
        return None;
    }
    Some(finding(
        Kind::SlowRequests,
        slow_round_trips(member)?,
        FIND_LOAD,
    ))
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
    let describe = |ms: f64, what: &str, period: &str, limit_ms: f64| {
        format!("{} ({what} {period}, limit {limit_ms} ms)", time(ms * 1e3))
    };
    if latency.p50_ms > limit_ms {
        return Some(describe(latency.p50_ms, "median", latency.period, limit_ms));
    }

    let limit_ms = 10.0 * limit_ms;
    let p99_ms = latency.p99_ms.filter(|ms| *ms > limit_ms)?;
    Some(describe(
        p99_ms,
        "99th percentile",
        "since its start",
        limit_ms,
    ))
}

/// Returns a finding for the first member that has seen more than one leader change per hour and
/// more than restarts explain, or several during the interval.
fn elections(members: &[Member]) -> Option<Finding> {
    members.iter().find_map(|Member { name, measures, .. }| {
        let changes = measures.leader_changes?;
        let minutes = measures.uptime_seconds?.div_ceil(60);
        let recent_changes = measures.recent.new_leaders;
        let is_frequent = changes > LEADER_CHANGES_MAX.max(minutes / 60);
        if !is_frequent && recent_changes <= 1 {
            return None;
        }

        let evidence = format!(
            "{name} has seen {changes} leader changes in {minutes} min, {recent_changes} of them just now."
        );
        Some(finding(Kind::Elections, evidence, FIND_CAUSE))
    })
}
