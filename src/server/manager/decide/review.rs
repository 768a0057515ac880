//! Decides whether a member may run. A server asks before it starts its member, and again while that
//! member runs.

use super::survey::{Peer, Survey};
use crate::store::raft::{Member, Relation, quorum};

/// How far the time of its last quorum may lag on a member that is serving.
const SERVED_LAG_MS: i64 = 5000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::server) enum Verdict {
    Run,
    /// The server keeps the member's store in `replaced`, and joins as an empty server.
    SetAside(Reason),
    /// The member may have entries that the other servers lack, so it waits for the operator.
    Forked,
    /// The member must not run again, but no server has yet shown that it has its entries.
    Outdated,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(in crate::server) enum Reason {
    #[error("this member was removed from the cluster")]
    Removed,
    #[error("the data directory is an outdated copy")]
    OutdatedCopy,
    #[error("another generation of the cluster has all that this member has committed")]
    Contained,
    #[error("the operator has chosen another history")]
    Abandoned,
}

/// Decides what becomes of the server's member. `is_complete` is whether all desired servers have
/// responded.
///
/// 1. A member without a state has nothing to lose, and is set aside if no cluster wants it.
/// 2. A member stops if another side outranks its own.
/// 3. A member stops if it was removed, has forked or is an outdated copy.
///
/// A member that stops is set aside only if it knows of its own removal, another server has its
/// entries, or the operator has given them up. Otherwise it waits.
pub(in crate::server) fn review(survey: &Survey<'_>, is_complete: bool) -> Verdict {
    let own = survey.own;
    let is_removed = survey
        .others()
        .any(|it| it.report.is_caller_removed && !it.is_out() && it.is_on_side_of(own));
    if !own.has_state() {
        // The member's cluster may have vanished before it has sent its state. Another cluster may
        // have added the same ID, but the member rejects its messages.
        let is_known = |it: Peer<'_>| {
            !it.is_out()
                && it.cluster.cluster_id == own.cluster.cluster_id
                && it.cluster.members.contains_key(&own.id())
        };
        return match is_removed || own.is_out() || is_complete && !survey.others().any(is_known) {
            true => Verdict::SetAside(Reason::Removed),
            false => Verdict::Run,
        };
    }
    let rivals = survey.survivors().filter(|it| !it.is_on_side_of(own));
    let superiors = Vec::from_iter(rivals.filter(|it| outranks(survey, *it, own)));
    if superiors.iter().any(|it| it.abandons(own)) {
        return Verdict::SetAside(Reason::Abandoned);
    }
    if !superiors.is_empty() {
        // An earlier generation has lower revisions, which the operator may have to raise.
        let started = |it: Peer<'_>| it.generation().map(|it| it.started_ms);
        let is_heir = |it: &Peer<'_>| it.can_replace(own) && started(*it) >= started(own);
        return match superiors.iter().any(is_heir) {
            true => Verdict::SetAside(Reason::Contained),
            false => Verdict::Forked,
        };
    }
    if own.cluster.was_removed(own.id()) && !own.report.is_forked {
        return Verdict::SetAside(Reason::Removed);
    }
    let side = || survey.side_of(own).filter(|it| it.server != own.server);
    // No entry is committed without a sole voter, so this member has been rolled back.
    let is_overtaken = own.cluster.voters().map(|it| it.id).eq([own.id()])
        && side().any(|it| it.committed().1 > own.last().1);
    if !(own.is_out() || is_removed || is_overtaken) {
        return Verdict::Run;
    }
    let has_entries = |it: Peer<'_>| match it.compare(own) {
        // Within one generation, only an old copy of a directory can cause a fork.
        Relation::Unknown => !own.report.is_forked && it.committed().1 >= own.committed().1,
        relation => relation == Relation::Contains,
    };
    match side().any(|it| has_entries(it) && (it.report.has_leader || it.report.is_caller_removed))
    {
        true if is_removed => Verdict::SetAside(Reason::Removed),
        true => Verdict::SetAside(Reason::OutdatedCopy),
        false if own.report.is_forked => Verdict::Forked,
        false => Verdict::Outdated,
    }
}

/// Returns whether the side of `other` goes on and that of `own` stops. Both sides use this order,
/// so one of two sides that can reach each other always stops.
fn outranks(survey: &Survey<'_>, other: Peer<'_>, own: Peer<'_>) -> bool {
    let rank = |one: Peer<'_>, rival: Peer<'_>| {
        let generation = one.generation().map(|it| (it.started_ms, it.id));
        (
            !one.is_out(),
            one.abandons(rival),
            has_outlived(survey, one, rival),
            // A server that starts must not stop a cluster that works.
            survey.has_leader(one),
            one.succeeds(rival),
            survey.has_quorum(one),
            one.cluster.voters().count(),
            generation,
            one.committed(),
            one.server.name.clone(),
        )
    };
    let has_claim = survey.has_quorum(other)
        || other.succeeds(own)
        || other.abandons(own)
        || has_outlived(survey, other, own);
    !other.is_out() && has_claim && rank(other, own) > rank(own, other)
}

/// Returns whether the side of `old` has gone on serving although `forced` has taken it for lost.
fn has_outlived(survey: &Survey<'_>, old: Peer<'_>, forced: Peer<'_>) -> bool {
    let side = || survey.side_of(old);

    // 0.4.0 lacks this rule, and both sides must agree on which of them stops.
    let is_shared = side()
        .chain([forced])
        .all(|peer| peer.report.served_ms.is_some());

    let can_elect = survey.can_elect(old);
    let lag_ms = if can_elect && survey.has_leader(old) {
        SERVED_LAG_MS
    } else {
        0
    };
    let forced_ms = forced
        .generation()
        .map(|generation| generation.started_ms - lag_ms);
    let has_served = side().any(|peer| peer.report.served_ms > forced_ms);

    // A quorum may commit at any moment, so what it has now must not decide.
    let has_a_stake = survey.has_leader(old) || side().any(|peer| !forced.can_replace(peer));

    // An old copy has no claim once the servers of its quorum belong to the new generation.
    let has_left = |voter: &Member| {
        let mut members = forced.cluster.members.values();
        members.any(|new| new.peer_urls == voter.peer_urls && !(new.is_learner && can_elect))
    };
    let remaining = old
        .cluster
        .voters()
        .filter(|voter| !has_left(voter))
        .count();
    let is_intact = remaining >= quorum(old.cluster.voters().count());

    is_shared && forced.succeeds(old) && has_served && has_a_stake && is_intact
}

/// Returns the newest entry that a server on the member's side has committed.
pub(in crate::server) fn committed_elsewhere(survey: &Survey<'_>) -> (u64, u64) {
    let side = survey
        .side_of(survey.own)
        .filter(|_| survey.own.has_state());
    side.map(Peer::committed).max().unwrap_or_default()
}
