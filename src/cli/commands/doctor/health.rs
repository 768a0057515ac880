//! Turns the facts about the members into findings.
//!
//! A *symptom* is what clients notice, such as slow or failing requests. A *cause* is a fault that
//! the facts prove, such as a slow disk. A cause never replaces a symptom, because nothing shows
//! that it is the only fault. A *risk* harms nobody yet, such as a lost connection between two
//! followers. Each of the three has a module. This one judges the cluster as a whole, and *absences*,
//! which are members that are down or have no leader.

use super::agreement::Difference;
use super::findings::{Finding, Kind, READ_LOG, Remedy, STATUS, TOP, finding};
use super::members::{LEADERLESS, Member, State};
use super::{Report, causes, risks, symptoms};
use crate::advice::save_snapshot;
use crate::client::foundationdb::State::Full;
use crate::error::Error;
use crate::store::DISK_IS_FULL;

/// A rolling restart or defragmentation can cause this many.
const LEADER_CHANGES_MAX: u64 = 3;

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
const REJOIN: Remedy<'_> = (
    "If that is the member's address, copy its data directory and replace it. Otherwise add its address to --endpoints.",
    "kvtool member list",
);
const COMPARE: Remedy<'_> = (
    "Find the member whose data differs. Copy its data directory before you replace it.",
    "kvtool check",
);
const FOLLOW_ADVICE: Remedy<'_> = ("Correct what the member reports.", STATUS);

/// Returns the findings about the cluster as a whole, and about each member.
///
/// Without a quorum, every member is absent or fails its requests. The finding about the quorum
/// then lists the members instead.
pub fn judge(report: &Report) -> Vec<Finding> {
    let members = &report.members;
    let lost_quorum = lost_quorum(members);
    let has_quorum = lost_quorum.is_none();
    let elections = if has_quorum { elections(members) } else { None };

    let mut causes = causes::find(members, elections.is_some());
    if report.alarms.contains("CORRUPT") {
        let evidence =
            "The CORRUPT alarm is active. A switch to a standby also sets it on purpose.";
        causes.push(finding(Kind::Corrupt, evidence.to_owned(), COMPARE));
    }

    let mut findings = separate_histories(report);
    let has_one_history = findings.is_empty();
    if has_quorum {
        for member in members {
            // The revisions of members with separate histories say nothing about their lag.
            let symptom = symptoms::worst(member)
                .filter(|symptom| has_one_history || symptom.kind != Kind::Lag);
            findings.extend(absence(member).or(symptom));
        }
    }
    if has_one_history {
        findings.extend(risks::lost_connections(members));
    }

    findings.extend(members.iter().flat_map(reports));
    findings.extend(risks::of_members(members));
    findings.extend(causes);
    findings.extend(lost_quorum);
    findings.extend(elections);
    findings
}

/// Returns the signs that the members lead separate clusters, or else that their data differs.
fn separate_histories(report: &Report) -> Vec<Finding> {
    let mut findings = Vec::from_iter(two_leaders(&report.members));
    for split in &report.splits {
        let evidence = format!("{split}.");
        findings.push(finding(Kind::TwoLeaders, evidence, STOP_ONE_SIDE));
    }

    if findings.is_empty() {
        findings.extend(report.difference.as_ref().map(divergence));
    }
    findings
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
        State::Unreachable if member.is_displaced => (
            Kind::MemberDown,
            format!(
                "is missing, and another server responds at {}: it may have formed its own cluster",
                member.endpoint
            ),
            REJOIN,
        ),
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
        // On FoundationDB, the finding about that store already says that there is no leader.
        LEADERLESS if member.probes.foundationdb.is_none() => (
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
        // These errors repeat what other findings say.
        let is_repetition = (member.state == LEADERLESS && *error == Error::NoLeader.to_string())
            || error == DISK_IS_FULL
            || (member.probes.foundationdb == Some(Full)
                && member.details.full_store.as_ref() == Some(error));
        if matches!(member.state, State::Up(_)) && !is_repetition {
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
