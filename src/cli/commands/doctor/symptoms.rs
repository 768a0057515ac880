//! Finds what the clients of a member notice: failing, stale or slow requests.

use super::findings::{Finding, Kind, READ_LOG, Remedy, TOP, finding};
use super::measures::HEARTBEAT_MS;
use super::members::Member;
use super::probe::Requests;
use crate::output::time;

/// Failed or slow requests of other clients are outliers if there are fewer than this.
const REQUESTS_MIN: f64 = 3.0;

pub const FIND_LOAD: Remedy<'_> = (
    "Unless a finding above explains it, read the member's log, and check its CPU time, disk, network and load.",
    TOP,
);

/// Returns the worst symptom of a member. The checks are in order of severity.
pub fn worst(member: &Member) -> Option<Finding> {
    failing_requests(member)
        .or_else(|| not_ready(member))
        .or_else(|| lag(member))
        .or_else(|| slow_median(member))
        .or_else(|| slow_applies(member))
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

/// Returns a finding for the first kind of request whose median exceeds its limit. This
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

    let limit_ms = request_limit_ms(member);
    let (kind, what, ms) = medians.into_iter().find(|(_, _, ms)| *ms > limit_ms)?;
    let evidence = format!(
        "{what} on {} took {} (median).",
        member.name,
        time(ms * 1e3)
    );
    Some(finding(kind, evidence, FIND_LOAD))
}

/// Returns how long a request may take: a heartbeat interval, and the time that it spends on the
/// way. On a follower it needs one round trip to the leader and one from there to a quorum, and it
/// may first wait as long for the previous request.
fn request_limit_ms(member: &Member) -> f64 {
    if !member.has_steady_pings() {
        // The member may lack CPU time, which lengthens its round trips without any distance.
        return HEARTBEAT_MS;
    }
    HEARTBEAT_MS + 4.0 * member.measures.distance.farthest_ms
}

/// Returns a finding if etcd has logged at least one slow request per second.
fn slow_applies(member: &Member) -> Option<Finding> {
    // etcd also logs a read that has waited for its peers for 100 ms, as distant members do.
    if request_limit_ms(member) > 2.0 * HEARTBEAT_MS {
        return None;
    }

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
