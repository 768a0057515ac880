//! Decides whether a member may run. A server asks before it starts its member, and again while that
//! member runs.
//!
//! Raft assumes that there is one history and that no disk goes back in time. Both can fail: an
//! operator may force a new cluster while the old one is only unreachable, or start a server from
//! an old copy of its data directory. A member that finds itself on the losing side stops. Its
//! server then *sets it aside* (moves its data to the directory `replaced`, and joins as an empty
//! server), or waits for the operator if that could lose writes.
//!
//! The module `survey` defines the terms *survivor*, *out*, *generation* and *side*.

use super::survey::{Peer, Survey};
use crate::net::transport::dialer::share_address;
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
/// In the last two cases, the member is set aside only if it knows of its own removal, another
/// server has its entries, or the operator has given them up. Otherwise it waits.
pub(in crate::server) fn review(survey: &Survey<'_>, is_complete: bool) -> Verdict {
    let own = survey.own;
    if !own.has_state() {
        return review_without_state(survey, is_complete);
    }

    let rivals = survey.survivors().filter(|peer| !peer.is_on_side_of(own));
    let superiors = Vec::from_iter(rivals.filter(|rival| outranks(survey, *rival, own)));
    if !superiors.is_empty() {
        return review_outranked(own, &superiors);
    }

    review_within_side(survey)
}

/// Returns whether a member on this server's side reports that the cluster has removed it.
fn is_reported_removed(survey: &Survey<'_>) -> bool {
    survey.others().any(|peer| {
        peer.report.is_caller_removed && !peer.is_out() && peer.is_on_side_of(survey.own)
    })
}

fn review_without_state(survey: &Survey<'_>, is_complete: bool) -> Verdict {
    let own = survey.own;

    // The member's cluster may have vanished before it has sent its state. Another cluster may
    // have added the same ID, but the member rejects its messages.
    let knows_member = |peer: Peer<'_>| {
        !peer.is_out()
            && peer.cluster.cluster_id == own.cluster.cluster_id
            && peer.cluster.members.contains_key(&own.id())
    };
    let has_cluster_vanished = is_complete && !survey.others().any(knows_member);

    if is_reported_removed(survey) || own.is_out() || has_cluster_vanished {
        Verdict::SetAside(Reason::Removed)
    } else {
        Verdict::Run
    }
}

/// Decides about a member that must stop, because the sides of `superiors` go on.
fn review_outranked(own: Peer<'_>, superiors: &[Peer<'_>]) -> Verdict {
    if superiors.iter().any(|peer| peer.abandons(own)) {
        return Verdict::SetAside(Reason::Abandoned);
    }

    // A recovery raises the revision. If this member joined a generation that began before its own,
    // its clients could see the revision go back, even though no entry is lost. It therefore waits
    // for the operator, who may have to raise the other side's revision first.
    let started = |peer: Peer<'_>| peer.generation().map(|generation| generation.started_ms);
    let can_take_over = |peer: &Peer<'_>| peer.can_replace(own) && started(*peer) >= started(own);
    if superiors.iter().any(can_take_over) {
        Verdict::SetAside(Reason::Contained)
    } else {
        Verdict::Forked
    }
}

/// Decides about a member that no other side outranks.
fn review_within_side(survey: &Survey<'_>) -> Verdict {
    let own = survey.own;
    if own.cluster.was_removed(own.id()) && !own.report.is_forked {
        return Verdict::SetAside(Reason::Removed);
    }

    let others_on_side = || survey.side_of(own).filter(|peer| peer.server != own.server);
    let is_removed = is_reported_removed(survey);
    // No entry is committed without a sole voter. If another member has committed more than that
    // voter's log holds, the voter has been rolled back.
    let is_sole_voter = own.cluster.voters().map(|voter| voter.id).eq([own.id()]);
    let is_overtaken =
        is_sole_voter && others_on_side().any(|peer| peer.committed().1 > own.last().1);
    let must_stop = own.is_out() || is_removed || is_overtaken;
    if !must_stop {
        return Verdict::Run;
    }

    let has_entries = |peer: Peer<'_>| match peer.compare(own) {
        // The recorded terms do not reach back far enough to compare the logs. Within a generation,
        // only an old copy of a directory can cause a fork. So unless this member is marked as
        // forked, the committed indexes decide.
        Relation::Unknown => !own.report.is_forked && peer.committed().1 >= own.committed().1,
        relation => relation == Relation::Contains,
    };
    let is_replaceable = others_on_side()
        .any(|peer| has_entries(peer) && (peer.report.has_leader || peer.report.is_caller_removed));
    if is_replaceable && is_removed {
        Verdict::SetAside(Reason::Removed)
    } else if is_replaceable {
        Verdict::SetAside(Reason::OutdatedCopy)
    } else if own.report.is_forked {
        Verdict::Forked
    } else {
        Verdict::Outdated
    }
}

/// The claim of one side against another. The first field that differs decides, so the order of the
/// fields must be the same in all releases.
#[derive(PartialEq, PartialOrd)]
struct Rank {
    may_run: bool,
    is_chosen_by_operator: bool,
    has_outlived_rival: bool,
    /// This comes before descent, because a server that starts must not stop a cluster that works.
    has_leader: bool,
    descends_from_rival: bool,
    has_quorum: bool,
    voters: usize,
    /// The start time and the ID of the generation.
    generation: Option<(i64, u64)>,
    committed: (u64, u64),
    name: String,
}

impl Rank {
    fn of(survey: &Survey<'_>, one: Peer<'_>, rival: Peer<'_>) -> Self {
        Self {
            may_run: !one.is_out(),
            is_chosen_by_operator: one.abandons(rival),
            has_outlived_rival: has_outlived(survey, one, rival),
            has_leader: survey.has_leader(one),
            descends_from_rival: one.succeeds(rival),
            has_quorum: survey.has_quorum(one),
            voters: one.cluster.voters().count(),
            generation: one
                .generation()
                .map(|generation| (generation.started_ms, generation.id)),
            committed: one.committed(),
            name: one.server.name.clone(),
        }
    }
}

/// Returns whether the side of `other` goes on and that of `own` stops. Both sides use this order,
/// so one of two sides that can reach each other always stops.
fn outranks(survey: &Survey<'_>, other: Peer<'_>, own: Peer<'_>) -> bool {
    let has_claim = survey.has_quorum(other)
        || other.succeeds(own)
        || other.abandons(own)
        || has_outlived(survey, other, own);
    !other.is_out() && has_claim && Rank::of(survey, other, own) > Rank::of(survey, own, other)
}

/// Returns whether the side of `old` has gone on serving although `forced` has taken it for lost.
///
/// This happens if an operator runs `force-new-cluster` on one side of a network partition while
/// the other side still has a quorum.
fn has_outlived(survey: &Survey<'_>, old: Peer<'_>, forced: Peer<'_>) -> bool {
    let side = || survey.side_of(old);

    // Both sides must agree on which of them stops. A server without `--cluster-size` does not
    // apply this rule, and can be recognized because it reports no `served_ms`.
    let do_all_know_rule = side()
        .chain([forced])
        .all(|peer| peer.report.served_ms.is_some());

    // `served_ms` is when a member last confirmed a quorum, and it is only updated from time to
    // time. A side that is serving right now gets the benefit of that lag: if the other side was
    // forced at 12:00:10, a confirmation at 12:00:06 counts.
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

    // Stopping the old side loses writes if it has entries that the forced member lacks. A side
    // with a leader may commit such an entry at any moment, so it counts even if it has none yet.
    let may_lose_writes = survey.has_leader(old) || side().any(|peer| !forced.can_replace(peer));

    // The old side may be just an old copy of a directory, whose fellow voters have long since
    // joined the new generation. It has a claim only while a quorum of its voters has not done so.
    // A server that is only a learner there has not left, if the old side can still elect a leader.
    let has_left = |voter: &Member| {
        let mut members = forced.cluster.members.values();
        members.any(|new_member| {
            share_address(&new_member.peer_urls, &voter.peer_urls)
                && !(new_member.is_learner && can_elect)
        })
    };
    let remaining = old
        .cluster
        .voters()
        .filter(|voter| !has_left(voter))
        .count();
    let is_intact = remaining >= quorum(old.cluster.voters().count());

    do_all_know_rule && forced.succeeds(old) && has_served && may_lose_writes && is_intact
}

/// Returns the newest entry that a server on the member's side has committed.
pub(in crate::server) fn committed_elsewhere(survey: &Survey<'_>) -> (u64, u64) {
    if !survey.own.has_state() {
        return (0, 0);
    }

    let side = survey.side_of(survey.own);
    side.map(Peer::committed).max().unwrap_or_default()
}
