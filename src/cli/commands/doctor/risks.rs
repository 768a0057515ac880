//! Finds the faults of a cluster that still serves: lost connections between members, crash loops,
//! a lack of file descriptors, and watchers that fall behind.

use super::findings::{Finding, Kind, Remedy, STATUS, TOP, finding};
use super::members::{LEADERLESS, Member, State};

const DESCRIPTORS_PERCENT_MAX: u64 = 80;
/// A member that has run for longer is not in a crash loop. Kubernetes waits for up to five minutes
/// before it starts a container again.
const CRASH_UPTIME_SECONDS_MAX: u64 = 300;
/// Maintenance explains this many restarts of one member, or one for each day if that is more.
const RESTARTS_MAX: u64 = 3;
const DAY_SECONDS: u64 = 86_400;

const OPEN_PEER_PORT: Remedy<'_> = (
    "Check the firewall, the peer URLs and the peer certificates. Until then, do not stop any member.",
    "kvtool member list",
);
const FIND_CRASH: Remedy<'_> = (
    "Unless you restarted it, read the end of its previous log, and check its memory limit and its liveness probe.",
    STATUS,
);
const RAISE_FILE_LIMIT: Remedy<'_> = (
    "Find the client that leaks connections, or raise the member's limit on open files.",
    TOP,
);
const FIND_WATCHER: Remedy<'_> = (
    "Find the client that reads its events too slowly. A compaction cancels a watch that is behind it.",
    TOP,
);

/// Returns a finding for each member that has had no connection to a peer during the interval,
/// although both serve. A member that is down or has no leader has a finding of its own.
pub fn lost_connections(members: &[Member]) -> Vec<Finding> {
    let serves = |member: &&Member| {
        let is_on_raft = member.probes.foundationdb.is_none();
        is_on_raft && matches!(member.state, State::Up(_)) && member.state != LEADERLESS
    };

    let mut findings = Vec::new();
    for member in members.iter().filter(serves) {
        let peers = members.iter().filter(serves);
        let lost = peers.filter(|peer| lacks_connection(member, peer));
        let names = Vec::from_iter(lost.map(|peer| peer.name.as_str()));
        if !names.is_empty() {
            let names = names.join(" and ");
            let evidence = format!("{} has no connection to {names}.", member.name);
            findings.push(finding(Kind::PeerUnreachable, evidence, OPEN_PEER_PORT));
        }
    }
    findings
}

fn lacks_connection(member: &Member, peer: &Member) -> bool {
    let links = &member.measures.peers;
    let Some(peer_id) = peer.id else {
        return false;
    };
    // Without metrics about any peer, nothing is known. Otherwise a peer that is missing from them
    // has never been connected.
    if links.is_empty() || peer.id == member.id {
        return false;
    }
    !links.get(&peer_id).is_some_and(|link| link.is_connected)
}

/// Returns the risks of the single members.
pub fn of_members(members: &[Member]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for member in members {
        findings.extend(restarts(member, members));
        findings.extend(descriptors(member));
        findings.extend(slow_watchers(member));
    }
    findings
}

fn restarts(member: &Member, members: &[Member]) -> Option<Finding> {
    let name = &member.name;
    let evidence = if member.measures.recent.has_restarted {
        format!("{name} has restarted during the interval.")
    } else {
        let uptime = member.measures.uptime_seconds?;
        if uptime > CRASH_UPTIME_SECONDS_MAX {
            return None;
        }

        // A member forgets its earlier runs, but its peers have counted each as a lost connection.
        // All that have run for longer must agree, because one bad link also loses connections.
        let older = members
            .iter()
            .filter(|peer| peer.measures.uptime_seconds > Some(uptime));
        let counts = older.map(|peer| frequent_losses(member, peer));
        let losses = counts.collect::<Option<Vec<u64>>>()?.into_iter().min()?;
        format!("{name} started {uptime} s ago, and its peers had lost it {losses} times before.")
    };
    Some(finding(Kind::Restarts, evidence, FIND_CRASH))
}

/// Returns how often `peer` has lost an earlier run of `member`, unless maintenance explains that.
fn frequent_losses(member: &Member, peer: &Member) -> Option<u64> {
    let link = peer.measures.peers.get(&member.id?)?;
    if !link.is_connected {
        return None;
    }

    // The connections that the member has lost too were those of its current run.
    let own_link = member.measures.peers.get(&peer.id?);
    let own_losses = own_link.map_or(0, |link| link.losses);
    let losses = link.losses.saturating_sub(own_losses);

    let days = peer.measures.uptime_seconds? / DAY_SECONDS;
    (losses > RESTARTS_MAX.max(days)).then_some(losses)
}

fn descriptors(member: &Member) -> Option<Finding> {
    let descriptors = member.measures.descriptors?;
    let open = descriptors.open;
    let limit = descriptors.limit;
    if open.saturating_mul(100).checked_div(limit)? < DESCRIPTORS_PERCENT_MAX {
        return None;
    }

    let name = &member.name;
    let evidence = format!("{name} uses {open} of its {limit} file descriptors.");
    Some(finding(Kind::Descriptors, evidence, RAISE_FILE_LIMIT))
}

fn slow_watchers(member: &Member) -> Option<Finding> {
    let count = member.measures.recent.slow_watchers;
    if count == 0 {
        return None;
    }

    let name = &member.name;
    let evidence = format!("{count} of the watchers on {name} stayed behind during the interval.");
    Some(finding(Kind::SlowWatchers, evidence, FIND_WATCHER))
}
