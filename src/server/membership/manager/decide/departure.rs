//! Decides when a server with `--shutdown-wait` may stop, and when it has taken its place again.
//!
//! A server reports that it is leaving *before* it asks the others, and counts on none that reports
//! the same. Of two servers that ask at once, at least one therefore sees the other leave. A
//! leader that is about to remove a member does the same, because a removal also takes a voter away.

use super::survey::{Peer, Survey};
use crate::store::raft::quorum;

/// Returns whether `one` can send to the member `other`.
fn reaches(one: Peer<'_>, other: u64) -> bool {
    one.report.connected.contains(&other)
}

/// Returns the other voters that respond and belong to this server's history.
fn other_voters<'a>(survey: &Survey<'a>) -> impl Iterator<Item = Peer<'a>> + Clone {
    let own = survey.own;
    let is_voter = move |peer: &Peer<'_>| own.cluster.voters().any(|voter| voter.id == peer.id());
    let others = survey
        .side_of(own)
        .filter(move |peer| peer.id() != own.id());
    others.filter(is_voter)
}

/// Returns a voter that stays, and that can take over from a leader that is to stop.
pub(in crate::server) fn successor(survey: &Survey<'_>) -> Option<u64> {
    other_voters(survey)
        .find(|peer| !peer.report.is_stopping)
        .map(Peer::id)
}

/// Returns whether this server can stop without taking the quorum from a server that stays.
///
/// `since` is the index that this member had applied when it got the signal to stop. Other voters
/// count only if they have caught up with it. `are_names_fresh` is whether the DNS caches have
/// expired since that signal.
pub(in crate::server) fn may_leave(survey: &Survey<'_>, since: u64, are_names_fresh: bool) -> bool {
    let own = survey.own;
    let voters = own.cluster.voters().count();
    let is_voter = own.cluster.voters().any(|voter| voter.id == own.id());
    if voters < 2 || !is_voter || !survey.has_quorum(own) {
        return true;
    }

    is_whole_cluster_stopping(survey, are_names_fresh) || has_quorum_without_own(survey, since)
}

/// Returns whether no voter is going to stay, so that there is no quorum to protect.
///
/// A voter that has just restarted may be silent only because its name still resolves to its old
/// address. As long as some member is connected to it, it is assumed to stay. If it is still silent
/// once the DNS caches have expired, the cluster's records are taken to have been deleted.
fn is_whole_cluster_stopping(survey: &Survey<'_>, are_names_fresh: bool) -> bool {
    let own = survey.own;
    let has_responded = |id| id == own.id() || other_voters(survey).any(|peer| peer.id() == id);
    let is_silent_but_connected = |id| {
        !has_responded(id)
            && survey
                .side_of(own)
                .any(|peer| peer.report.connected.contains(&id))
    };
    let may_silent_voter_stay = !are_names_fresh
        && own
            .cluster
            .voters()
            .any(|voter| is_silent_but_connected(voter.id));
    successor(survey).is_none() && !may_silent_voter_stay
}

/// Returns whether one of the remaining voters is linked, in both directions, to enough of them to
/// form a quorum. This server still counts towards the size of that quorum, because a member that
/// stops remains a voter: of three voters, both of the others are needed.
fn has_quorum_without_own(survey: &Survey<'_>, since: u64) -> bool {
    let own = survey.own;
    let voters = own.cluster.voters().count();
    let is_current = |peer: &Peer<'_>| peer.report.has_leader && peer.report.applied >= Some(since);
    // This server may not have applied a removal yet, and would then count on a former voter. So a
    // voter counts only if every member on this side still lists it.
    let is_listed = |id| (survey.side_of(own)).all(|peer| peer.cluster.members.contains_key(&id));
    let remaining = other_voters(survey)
        .filter(|peer| !peer.report.is_leaving && is_listed(peer.id()))
        .filter(is_current);
    remaining.clone().any(|candidate| {
        let is_linked =
            |peer: &Peer<'_>| reaches(candidate, peer.id()) && reaches(*peer, candidate.id());
        remaining.clone().filter(is_linked).count() >= quorum(voters)
    })
}

/// Returns whether the leader can remove the running voter `id`, although servers may be about to exit.
pub(super) fn may_remove(survey: &Survey<'_>, id: u64) -> bool {
    let others = other_voters(survey).filter(|peer| peer.id() != id && !peer.report.is_leaving);
    let staying = others.count() + usize::from(!survey.own.report.is_stopping);
    staying >= quorum(survey.own.cluster.voters().count() - 1)
}

/// Returns whether this server has a connection to each voter that is up, so that it can stand in for
/// the next one that stops. Cached DNS records can delay a connection.
pub(in crate::server) fn is_connected(survey: &Survey<'_>) -> bool {
    survey.own.cluster.voters().all(|voter| {
        let is_up = other_voters(survey).any(|peer| reaches(peer, voter.id));
        !is_up || survey.own.report.connected.contains(&voter.id)
    })
}

#[cfg(test)]
mod tests;
