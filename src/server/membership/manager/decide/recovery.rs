//! Decides what `force-new-cluster --online` does. No server repairs a lost quorum by itself.
//!
//! A cluster that has lost most of its members cannot elect a leader. The operator then runs the
//! command on a server that is left, and the cluster continues from one history: that server's log,
//! or the backup in `--restore-from` (the *archive*). `plan` guards against two mistakes:
//!
//! - The missing members may only be unreachable, so that two clusters would take writes.
//! - Another server or the archive may have committed writes that the chosen history lacks.
//!
//! The module `survey` defines the terms *survivor*, *silent*, *generation*, *side* and *working*.

use super::survey::{Peer, Survey};
use crate::mvcc::keyspace::bump::clock_revision;
use crate::store::raft::{Abandoned, Relation};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// The history with which the cluster continues.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Keep {
    /// The newest of the survivors and the archive, if that is certain
    #[default]
    Newest,
    /// This server's; all other servers that respond give up theirs
    Own,
    /// That of --restore-from
    Archive,
    /// That of the cluster that runs on other servers; this server joins it
    Cluster,
}

/// The options of the command.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) keep: Keep,
    pub(crate) dry_run: bool,
    #[serde(default)]
    pub(crate) even_if_alive: bool,
}

/// What the archive of `--restore-from` holds, compared with the server's own log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::server) enum Archived {
    /// No archive is set, or it has no backup of this cluster.
    Nothing,
    Unreadable(String),
    Found(Backup),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::server) struct Backup {
    /// `None` if an earlier release has written the archive.
    pub(in crate::server) generation: Option<u64>,
    /// The ancestors of that generation, unless it is a copy that ran on other servers.
    pub(in crate::server) ancestors: Vec<u64>,
    /// Whether the archive has newer keys or users than the member, for any instance.
    pub(in crate::server) is_ahead: bool,
    /// Whether it has older ones for any instance. An archive can be both ahead and behind.
    pub(in crate::server) is_behind: bool,
    /// Whether the backup has seen entries after the end of the log. They may have changed leases.
    pub(in crate::server) has_later_index: bool,
    /// The server's instances of which the archive has no backup.
    pub(in crate::server) missing: Vec<String>,
    /// The time of the latest state.
    pub(in crate::server) time_ms: i64,
    /// Describes the latest state.
    pub(in crate::server) end: String,
}

/// What the server does with its stopped member.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::server) enum Plan {
    /// Makes it the only member of a new generation.
    Force(Vec<Abandoned>),
    /// Sets it aside, and starts a new generation from the archive.
    Restore(Vec<Abandoned>),
    /// Sets it aside, and joins the running cluster.
    Join,
}

/// Why the command changes nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::server) enum Refusal<'a> {
    /// The responding servers have a quorum, with or without this one.
    HasQuorum,
    Alive(Sign<'a>),
    NothingToJoin,
    /// This server's clients may have seen higher revisions than the cluster has.
    RevisionBehind,
    NotNewest,
    SurvivorsForked,
    ArchiveForked,
    ArchiveUnreadable(&'a str),
    NoBackup,
}

/// What shows that the missing members, or their cluster, may be alive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::server) enum Sign<'a> {
    /// The server with this name accepts connections at this URL.
    Listening(&'a str, &'a str),
    ArchiveWritten,
    RecentContact,
}

/// Orders survivors of different generations, whose terms and indexes cannot be compared. The first
/// field that differs decides, and the greater value counts as newer.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct GenerationRank {
    /// Whether the survivor's own membership lists it at its server's address. A volume that was
    /// mounted from another installation fails this test, however recent its data is.
    is_at_own_address: bool,
    /// Whether any survivor of the generation is not marked as forked.
    has_unforked_member: bool,
    /// The start time and the ID of the generation.
    generation: Option<(i64, u64)>,
    /// Breaks a tie in the same way on all servers.
    cluster_id: u64,
}

impl GenerationRank {
    fn of(survey: &Survey<'_>, peer: Peer<'_>) -> Self {
        let listed = peer.server.member_in(&peer.cluster);
        let has_unforked_member = survey
            .survivors()
            .any(|member| member.has_generation_of(peer) && !member.report.is_forked);

        Self {
            is_at_own_address: listed.is_some_and(|member| member.id == peer.id()),
            has_unforked_member,
            generation: peer
                .generation()
                .map(|generation| (generation.started_ms, generation.id)),
            cluster_id: peer.cluster.cluster_id,
        }
    }
}

/// Orders two survivors, so that the one with the newer history is greater.
fn compare_recency(survey: &Survey<'_>, one: Peer<'_>, other: Peer<'_>) -> Ordering {
    if one.has_generation_of(other) {
        // As in a Raft election, the term of the last entry decides, and then its index.
        let (one_term, one_index) = one.last();
        let (other_term, other_index) = other.last();
        return one_term.cmp(&other_term).then(one_index.cmp(&other_index));
    }
    GenerationRank::of(survey, one).cmp(&GenerationRank::of(survey, other))
}

/// Returns whether the log of `keeper` lacks entries that `other` has committed. `keeper` is the
/// member with whose log the cluster would continue. Entries that the operator has given up do not
/// count.
pub(super) fn lacks(keeper: Peer<'_>, other: Peer<'_>) -> bool {
    let is_in_log = match keeper.compare(other) {
        Relation::Contains => true,
        Relation::Forked => false,
        // `compare` covers only the entries that a member knows to be committed. A follower often
        // has more: it may have stored entry 10, and lost its leader before it learned that 10 was
        // committed. So the end of the log decides, as it does in a Raft election.
        Relation::Behind | Relation::Unknown => {
            let (_, keeper_last_index) = keeper.last();
            let (_, other_committed_index) = other.committed();
            keeper.has_generation_of(other)
                && keeper.last() >= other.last()
                && keeper_last_index >= other_committed_index
        }
    };
    !is_in_log && !keeper.abandons(other)
}

/// Returns whether `lacks` finds nothing missing in the log of `keeper`, but cannot be sure.
///
/// Suppose that `other` has committed up to entry 10 in term 2. `keeper` has committed up to 8, and
/// its log ends at 12 in term 3. In Raft, the leader of term 3 must have had entries 9 and 10. But
/// members that were started from old copies of their disks can elect a leader without them. The
/// entries are certain to be there only if the log ends in a term that both members have recorded.
pub(super) fn may_lack(keeper: Peer<'_>, other: Peer<'_>) -> bool {
    if keeper.compare(other) != Relation::Behind {
        return false;
    }
    // No doubt is left if the entries are known to be missing, or the operator has given them up.
    if lacks(keeper, other) || keeper.abandons(other) {
        return false;
    }

    let (keeper_last_term, _) = keeper.last();
    let (other_committed_term, _) = other.committed();
    let ends_in_shared_term = keeper.report.history.as_ref().is_some_and(|history| {
        history.has_batch_of_term()
            && keeper_last_term == history.term()
            && other_committed_term == history.term()
    });
    !ends_in_shared_term
}

/// Returns the survivors of the same cluster that have committed entries which `keeper` may lack.
pub(super) fn forks<'a>(survey: &Survey<'a>, keeper: Peer<'a>) -> impl Iterator<Item = Peer<'a>> {
    let is_related = move |peer: &Peer<'_>| peer.cluster.cluster_id == keeper.cluster.cluster_id;
    let is_ahead = move |peer: &Peer<'_>| lacks(keeper, *peer) || may_lack(keeper, *peer);
    survey.survivors().filter(is_related).filter(is_ahead)
}

/// Returns the survivor with the newest log.
pub(super) fn newest<'a>(survey: &Survey<'a>) -> Option<Peer<'a>> {
    survey
        .survivors()
        .max_by(|one, other| compare_recency(survey, *one, *other))
}

/// Returns whether the server's member belongs to a cluster that has a quorum.
pub(super) fn is_in_quorum(survey: &Survey<'_>) -> bool {
    let own = survey.own;
    if own.is_out() {
        return false;
    }

    // Suppose that an earlier release has forced or restored a cluster without this member. That
    // release began no new generation, so the new cluster still seems to be on this member's side.
    // It has a leader, so this member would seem to be in a quorum, although it was left behind.
    // The membership tells the difference: a peer with a leader must still list this member.
    let includes_own = |peer: Peer<'_>| {
        if peer.report.has_leader {
            return peer.cluster.members.contains_key(&own.id());
        }
        true
    };
    survey
        .working()
        .any(|peer| peer.is_on_side_of(own) && includes_own(peer))
}

/// Returns whether any responding server is, or has just been, in contact with one that is silent.
pub(in crate::server) fn has_recent_contact(survey: &Survey<'_>) -> bool {
    let responding = Vec::from_iter(
        survey
            .responding()
            .flat_map(|peer| [peer.caller_id(), peer.id()]),
    );
    // The ID 0 stands for an unknown contact. A server that has just started reports it, because
    // it does not know with whom it was in contact before.
    let is_missing = |id: &u64| *id == 0 || !responding.contains(id);
    let has_contact = |peer: Peer<'_>| {
        let connected =
            (peer.cluster.members.keys()).filter(|id| peer.report.connected.contains(id));
        peer.report.contacts.iter().chain(connected).any(is_missing)
    };

    !survey.silent.is_empty() && survey.responding().any(has_contact)
}

/// Returns why survivors without a quorum must not take the others for lost.
pub(super) fn sign_of_life<'a>(survey: &Survey<'a>) -> Option<Sign<'a>> {
    if let Some((server, url)) = survey.listening {
        return Some(Sign::Listening(&server.name, url));
    }
    if survey
        .survivors()
        .any(|peer| peer.report.is_archive_written)
    {
        return Some(Sign::ArchiveWritten);
    }
    has_recent_contact(survey).then_some(Sign::RecentContact)
}

/// Returns whether this server's clients would see the revision go back if it joined the working
/// cluster.
///
/// A recovery raises the revision to a value that it derives from the clock. If this server was
/// recovered while the original cluster kept running, its clients have seen revisions far above
/// those of that cluster. That holds until the cluster's revision has been raised as well.
fn would_lower_revision(survey: &Survey<'_>) -> bool {
    let own = survey.own;
    let recovered_generation = own
        .generation()
        .filter(|generation| !generation.ancestors.is_empty());
    let raised_ms = recovered_generation.map_or(0, |generation| generation.started_ms);
    let is_earlier = |peer: &Peer<'_>| {
        peer.cluster.cluster_id == own.cluster.cluster_id
            && peer
                .generation()
                .is_some_and(|generation| generation.started_ms < raised_ms)
    };

    let earlier = survey.working().filter(is_earlier);
    let revision = earlier.filter_map(|peer| peer.report.revision).max();
    revision.is_some_and(|revision| revision < clock_revision(revision, raised_ms))
}

/// Decides what `force-new-cluster --online` does on this server, or why it refuses. At most one of
/// the servers that can reach each other agrees, unless the operator insists on `Keep::Own`.
///
/// The rules apply in this order:
///
/// 1. A server without a state, or one that is part of a quorum, has nothing to recover.
/// 2. `Keep::Cluster` joins a cluster that works on other servers, unless its revision is lower.
/// 3. If no such cluster responds, any sign of life refuses, unless the operator overrides it.
/// 4. `Keep::Own` then gives up the data of all other servers.
/// 5. Otherwise only the newest survivor acts, and only if no other server has a quorum.
/// 6. It continues with its own log or with the archive.
pub(in crate::server) fn plan<'a>(
    survey: &Survey<'a>,
    request: Request,
    archived: &'a Archived,
) -> Result<Plan, Refusal<'a>> {
    let own = survey.own;
    // Only a survivor can be the newest, and a server without a state is none: it has no log with
    // which the cluster could continue.
    if !own.has_state() {
        return Err(Refusal::NotNewest);
    }
    if is_in_quorum(survey) {
        return Err(Refusal::HasQuorum);
    }

    let has_quorum_elsewhere = survey.working().any(|peer| peer.server != own.server);
    if request.keep == Keep::Cluster {
        if would_lower_revision(survey) {
            return Err(Refusal::RevisionBehind);
        }
        if !has_quorum_elsewhere {
            return Err(Refusal::NothingToJoin);
        }
        return Ok(Plan::Join);
    }

    if !has_quorum_elsewhere
        && !request.even_if_alive
        && let Some(sign) = sign_of_life(survey)
    {
        return Err(Refusal::Alive(sign));
    }

    let others = survey.others().filter(|peer| peer.has_state());
    if request.keep == Keep::Own {
        return Ok(Plan::Force(abandon(survey, others)));
    }

    if has_quorum_elsewhere {
        return Err(Refusal::HasQuorum);
    }
    let is_newest = newest(survey).is_some_and(|peer| peer.server == own.server);
    if !is_newest {
        return Err(Refusal::NotNewest);
    }
    if request.keep == Keep::Newest && forks(survey, own).next().is_some() {
        return Err(Refusal::SurvivorsForked);
    }

    let insists_on_archive = request.keep == Keep::Archive;
    let takes_archive = match archived {
        Archived::Unreadable(cause) => return Err(Refusal::ArchiveUnreadable(cause)),
        Archived::Nothing if insists_on_archive => return Err(Refusal::NoBackup),
        Archived::Nothing => false,
        Archived::Found(_) if insists_on_archive => true,
        Archived::Found(backup) => match archive_age(backup, own) {
            ArchiveAge::Newer => true,
            ArchiveAge::NotNewer => false,
            ArchiveAge::Forked => return Err(Refusal::ArchiveForked),
        },
    };
    if !takes_archive {
        return Ok(Plan::Force(Vec::new()));
    }

    let related = others.filter(|peer| peer.cluster.cluster_id == own.cluster.cluster_id);
    Ok(Plan::Restore(abandon(survey, related)))
}

/// How the history in the archive relates to that of a member.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ArchiveAge {
    Newer,
    NotNewer,
    /// Each may have writes that the other lacks, so the operator must choose.
    Forked,
}

/// Compares the archive with the member `own`.
pub(super) fn archive_age(backup: &Backup, own: Peer<'_>) -> ArchiveAge {
    if let Some((archived, generation)) = backup.generation.zip(own.generation()) {
        // The archive may still hold the generation from which this member was recovered. That is
        // normally just an old backup. But if it is ahead, or was written after the recovery, then
        // the old cluster has gone on, and each history may have writes that the other lacks.
        if generation.ancestors.contains(&archived) {
            let has_gone_on = backup.is_ahead || backup.time_ms > generation.started_ms;
            if has_gone_on {
                return ArchiveAge::Forked;
            }
            return ArchiveAge::NotNewer;
        }
        if archived != generation.id {
            return ArchiveAge::Forked;
        }
    }

    let lacks_writes = backup.is_behind || !backup.missing.is_empty();
    if lacks_writes && backup.is_ahead {
        ArchiveAge::Forked
    } else if lacks_writes {
        ArchiveAge::NotNewer
    } else if backup.is_ahead || backup.has_later_index {
        ArchiveAge::Newer
    } else {
        ArchiveAge::NotNewer
    }
}

/// Returns whether the archive shows that a sole voter is an old copy. Nothing is committed without
/// such a member, so no backup of its generation can be ahead of it, and no later generation can
/// have taken its place.
pub(in crate::server) fn is_rolled_back(own: Peer<'_>, archived: &Archived) -> bool {
    let (Archived::Found(backup), Some(own)) = (archived, own.generation()) else {
        return false;
    };
    let is_ahead = backup.generation == Some(own.id) && backup.is_ahead && backup.has_later_index;
    is_ahead || backup.ancestors.contains(&own.id)
}

/// Returns the data that the operator gives up with `peers`.
///
/// A member without a quorum is given up only as far as it has committed now, so that the decision
/// does not cover writes that the operator could not know of. A cluster with a quorum may commit
/// more at any moment, so all of its members are given up, whatever their index.
fn abandon<'a>(survey: &Survey<'a>, peers: impl Iterator<Item = Peer<'a>>) -> Vec<Abandoned> {
    let mut abandoned = Vec::new();
    for peer in peers {
        let generation = peer.generation().map_or(0, |generation| generation.id);
        let (members, index) = if !peer.is_out() && survey.has_quorum(peer) {
            let members = peer.cluster.members.keys().copied().collect();
            (members, Abandoned::WHOLE)
        } else {
            let (_term, committed_index) = peer.committed();
            (vec![peer.id()], committed_index)
        };

        for member in members {
            let given_up = Abandoned {
                generation,
                member,
                index,
            };
            if !abandoned.contains(&given_up) {
                abandoned.push(given_up);
            }
        }
    }
    abandoned
}
