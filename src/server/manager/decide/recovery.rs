//! Decides what `force-new-cluster --online` does. No server repairs a lost quorum by itself.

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
    /// Whether the keys or the users of an instance are newer in the archive, and whether any are older.
    pub(in crate::server) is_ahead: bool,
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

/// Orders two survivors, so that the one with the newer history is greater.
fn by_age(survey: &Survey<'_>, one: &Peer<'_>, other: &Peer<'_>) -> Ordering {
    let generation = |it: &Peer<'_>| {
        // A volume from another installation has members at other addresses.
        let is_at_home = (it.server.member_in(&it.cluster)).is_some_and(|own| own.id == it.id());
        let started = it.generation().map(|it| (it.started_ms, it.id));
        let mut members = survey.survivors().filter(|one| one.has_generation_of(*it));
        let has_lost = members.all(|one| one.report.is_forked);
        (is_at_home, !has_lost, started, it.cluster.cluster_id)
    };

    match one.has_generation_of(*other) {
        true => one.last().cmp(&other.last()),
        false => generation(one).cmp(&generation(other)),
    }
}

/// Returns whether the log of `keeper` lacks entries that `other` has committed.
pub(super) fn lacks(keeper: Peer<'_>, other: Peer<'_>) -> bool {
    let is_in_log = match keeper.compare(other) {
        Relation::Contains => true,
        Relation::Forked => false,
        Relation::Behind | Relation::Unknown => {
            keeper.has_generation_of(other)
                && keeper.last() >= other.last()
                && keeper.last().1 >= other.committed().1
        }
    };
    !is_in_log && !keeper.abandons(other)
}

/// Returns whether only Raft's election restriction suggests that the uncommitted end of `keeper`'s
/// log has what `other` has committed. Old copies can elect a leader that lacks those entries, so
/// they are certain to be there only if that end continues a term which both members have recorded.
pub(super) fn may_lack(keeper: Peer<'_>, other: Peer<'_>) -> bool {
    let is_one_term = keeper.report.history.as_ref().is_some_and(|history| {
        history.has_batch_of_term() && [keeper.last().0, other.committed().0] == [history.term(); 2]
    });
    keeper.compare(other) == Relation::Behind
        && !(is_one_term || lacks(keeper, other) || keeper.abandons(other))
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
        .max_by(|one, other| by_age(survey, one, other))
}

/// Returns whether the server's member belongs to a cluster that has a quorum.
pub(super) fn is_in_quorum(survey: &Survey<'_>) -> bool {
    let own = survey.own;
    // A cluster that an earlier release has forced or restored has no generation of its own.
    let includes =
        |peer: Peer<'_>| !peer.report.has_leader || peer.cluster.members.contains_key(&own.id());
    !own.is_out() && (survey.working()).any(|peer| peer.is_on_side_of(own) && includes(peer))
}

/// Returns whether any responding server is, or has just been, in contact with one that is silent.
pub(in crate::server) fn has_recent_contact(survey: &Survey<'_>) -> bool {
    let responding = Vec::from_iter(
        survey
            .responding()
            .flat_map(|peer| [peer.caller_id(), peer.id()]),
    );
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
    let is_archive_written = survey.survivors().any(|it| it.report.is_archive_written);
    match survey.listening {
        Some((server, url)) => Some(Sign::Listening(&server.name, url)),
        None if is_archive_written => Some(Sign::ArchiveWritten),
        None => has_recent_contact(survey).then_some(Sign::RecentContact),
    }
}

/// Returns whether a recovery has raised this server's revision, and nothing has raised that of the
/// working cluster since.
fn would_go_back(survey: &Survey<'_>) -> bool {
    let own = survey.own;
    let raised = own
        .generation()
        .filter(|generation| !generation.ancestors.is_empty());
    let raised_ms = raised.map_or(0, |generation| generation.started_ms);
    let is_earlier = |it: &Peer<'_>| {
        it.cluster.cluster_id == own.cluster.cluster_id
            && it.generation().is_some_and(|it| it.started_ms < raised_ms)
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
/// 2. `Keep::Cluster` joins the cluster that works on other servers, unless that has lower revisions.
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
    let others = || survey.others().filter(|it| it.has_state());
    let has_rival = survey.working().any(|it| it.server != own.server);
    let sign = sign_of_life(survey).filter(|_| !has_rival && !request.even_if_alive);
    let is_newest = newest(survey).is_some_and(|it| it.server == own.server);
    let has_forks = forks(survey, own).next().is_some();
    let takes_archive = match (request.keep, sign, archived) {
        _ if !own.has_state() => return Err(Refusal::NotNewest),
        _ if is_in_quorum(survey) => return Err(Refusal::HasQuorum),
        (Keep::Cluster, ..) if would_go_back(survey) => return Err(Refusal::RevisionBehind),
        (Keep::Cluster, ..) if has_rival => return Ok(Plan::Join),
        (Keep::Cluster, ..) => return Err(Refusal::NothingToJoin),
        (_, Some(sign), _) => return Err(Refusal::Alive(sign)),
        (Keep::Own, ..) => return Ok(Plan::Force(abandon(survey, others()))),
        _ if has_rival => return Err(Refusal::HasQuorum),
        _ if !is_newest => return Err(Refusal::NotNewest),
        (Keep::Newest, ..) if has_forks => return Err(Refusal::SurvivorsForked),
        (.., Archived::Unreadable(cause)) => return Err(Refusal::ArchiveUnreadable(cause)),
        (Keep::Archive, _, Archived::Nothing) => return Err(Refusal::NoBackup),
        (Keep::Archive, _, Archived::Found(_)) => true,
        (Keep::Newest, _, Archived::Nothing) => false,
        (Keep::Newest, _, Archived::Found(it)) => {
            is_newer(it, own).ok_or(Refusal::ArchiveForked)?
        }
    };
    let related = others().filter(|it| it.cluster.cluster_id == own.cluster.cluster_id);
    Ok(match takes_archive {
        true => Plan::Restore(abandon(survey, related)),
        false => Plan::Force(Vec::new()),
    })
}

/// Returns `None` if neither history is known to replace the other.
pub(super) fn is_newer(backup: &Backup, own: Peer<'_>) -> Option<bool> {
    match backup.generation.zip(own.generation()) {
        Some((archived, own)) if own.ancestors.contains(&archived) => {
            let has_gone_on = backup.is_ahead || backup.time_ms > own.started_ms;
            (!has_gone_on).then_some(false)
        }
        Some((archived, own)) if archived != own.id => None,
        _ if backup.is_behind || !backup.missing.is_empty() => (!backup.is_ahead).then_some(false),
        _ => Some(backup.is_ahead || backup.has_later_index),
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

/// Returns the data that the operator gives up with `peers`. A cluster with a quorum is given up as
/// a whole.
fn abandon<'a>(survey: &Survey<'a>, peers: impl Iterator<Item = Peer<'a>>) -> Vec<Abandoned> {
    let mut abandoned = Vec::new();
    for peer in peers {
        let generation = peer.generation().map_or(0, |it| it.id);
        let (members, index) = match !peer.is_out() && survey.has_quorum(peer) {
            true => (
                peer.cluster.members.keys().copied().collect(),
                Abandoned::WHOLE,
            ),
            false => (vec![peer.id()], peer.committed().1),
        };
        for member in members {
            let new = Abandoned {
                generation,
                member,
                index,
            };
            if !abandoned.contains(&new) {
                abandoned.push(new);
            }
        }
    }
    abandoned
}
