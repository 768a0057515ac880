//! The advice for a server without a leader, and what the advised command does. No server repairs a
//! lost quorum by itself.

use super::survey::{Peer, Survey, names};
use crate::server::settings::membership::Server;
use crate::store::raft::{Abandoned, Relation, quorum};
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
    /// Whether the keys or the users of an instance are newer in the archive, and whether any are older.
    pub(in crate::server) is_ahead: bool,
    pub(in crate::server) is_behind: bool,
    /// Whether the backup has seen entries after the end of the log. They may have changed leases.
    pub(in crate::server) has_later_index: bool,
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

/// A history that the operator could keep.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Choice {
    /// The name of a server, or `archive`.
    pub(crate) source: String,
    pub(crate) has: String,
    pub(crate) loses: String,
}

/// Orders two survivors, so that the one with the newer history is greater.
fn by_age(one: &Peer<'_>, other: &Peer<'_>) -> Ordering {
    let generation = |it: &Peer<'_>| {
        // A volume from another installation has members at other addresses.
        let is_at_home = (it.server.member_in(&it.cluster)).is_some_and(|own| own.id == it.id());
        let started = it.generation().map(|it| (it.started_ms, it.id));
        (is_at_home, started, it.cluster.cluster_id)
    };
    match one.has_generation_of(*other) {
        true => one.last().cmp(&other.last()),
        false => generation(one).cmp(&generation(other)),
    }
}

/// Returns whether the log of `keeper` lacks entries that `other` has committed.
fn lacks(keeper: Peer<'_>, other: Peer<'_>) -> bool {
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

/// Returns the survivors of the same cluster that have committed entries which `keeper` lacks.
fn forks(survey: &Survey<'_>, keeper: Peer<'_>) -> Option<String> {
    let is_related = |it: &Peer<'_>| it.cluster.cluster_id == keeper.cluster.cluster_id;
    names((survey.survivors().filter(is_related)).filter(|it| lacks(keeper, *it)))
}

fn command(peer: Peer<'_>, flags: &str) -> String {
    let (directory, name) = (
        peer.report.data_dir.replace('\'', r"'\''"),
        &peer.server.name,
    );
    format!("`kvtool force-new-cluster --online --data-dir '{directory}'{flags}` on {name}")
}

/// Says why the server has no leader, and what the operator can do. Returns `None` if the server
/// only has to wait.
pub(in crate::server) fn diagnose(survey: &Survey<'_>) -> Option<String> {
    let (own, survivors) = (survey.own, survey.survivors());
    let working = || (survivors.clone()).filter(|it| !it.is_out() && survey.has_quorum(*it));
    let Some(others) = names(working()) else {
        return Some(lost_quorum(survey, survivors.max_by(by_age)?));
    };
    // A cluster that an earlier release has forced or restored has no generation of its own.
    let is_own_cluster = |it: Peer<'_>| {
        it.is_on_side_of(own)
            && (!it.report.has_leader || it.cluster.members.contains_key(&own.id()))
    };
    let is_excluded = own.is_out() || !working().any(is_own_cluster);
    (own.has_state() && is_excluded).then(|| {
        format!(
            "the data in {} is not from the cluster that runs on {others}, and may have writes \
             that this cluster lacks. To join it and keep the data in `replaced`, run {}. To \
             continue with this data instead, run {}",
            own.report.data_dir,
            command(own, " --keep cluster"),
            command(own, " --keep own"),
        )
    })
}

fn lost_quorum(survey: &Survey<'_>, best: Peer<'_>) -> String {
    let votes = |server: &Server| best.cluster.voters().any(|it| server.hosts(it));
    let voters = best.cluster.voters().count();
    let running = survey.side_of(best).filter(|it| votes(it.server)).count();
    let mut text = match running < quorum(voters) {
        true => format!(
            "the cluster has no quorum, because only {running} of {voters} members are running"
        ),
        false => "the cluster has no quorum of members that have all committed entries".to_owned(),
    };
    let empty = || (survey.responding()).filter(|it| votes(it.server) && !it.has_state());
    let is_other = |it: &Peer<'_>| it.is_out() || !it.is_on_side_of(best);
    let silent = survey.silent.iter().filter(|it| votes(it.0));
    let silent = Vec::from_iter(silent.map(|it| it.0.name.as_str())).join(", ");
    for (names, phrase) in [
        (names(empty()), "the data is gone on"),
        (
            names(survey.survivors().filter(is_other)),
            "the data is outdated or has forked on",
        ),
        (
            Some(silent.clone()).filter(|it| !it.is_empty()),
            "there is no response from",
        ),
    ] {
        text.extend(names.map(|names| format!("; {phrase} {names}")));
    }
    // A member that is healthy, but has other certificates, is silent too.
    let cause = survey.silent.iter().find(|it| votes(it.0));
    text.extend(cause.map(|(server, cause)| format!(" ({}: {cause})", server.name)));
    let advice = match (
        silent.is_empty(),
        voters >= quorum(voters) + empty().count(),
    ) {
        (false, true) => "Bring those members back. Only if they are lost for good, run",
        (false, false) => {
            "A member that does not respond may have newer data. If it cannot be started, run"
        }
        (true, _) => "Unless the data can be brought back, run",
    };
    match forks(survey, best) {
        None => format!(
            "{text}. {advice} {}, which has the newest log of the servers that respond. The command \
             restores the archive of --restore-from if that is newer, and bumps the revision",
            command(best, "")
        ),
        Some(forks) => format!(
            "{text}. {advice} {}, which gives up writes that {forks} has. With --dry-run, the \
             command compares the servers",
            command(best, " --keep own")
        ),
    }
}

/// Decides what `force-new-cluster --online` does on this server, or why it refuses. At most one of
/// the servers that can reach each other agrees, unless the operator insists on `Keep::Own`.
pub(in crate::server) fn plan(
    survey: &Survey<'_>,
    keep: Keep,
    archived: &Archived,
) -> Result<Plan, String> {
    let own = survey.own;
    let advice =
        || diagnose(survey).unwrap_or("the cluster has a quorum, or is electing a leader".into());
    if !own.has_state() || !own.is_out() && survey.has_quorum(own) && diagnose(survey).is_none() {
        return Err(advice());
    }
    let works = |it: Peer<'_>| !it.is_out() && survey.has_quorum(it);
    let is_best = (survey.survivors().max_by(by_age)).is_some_and(|it| it.server == own.server);
    let others = || survey.others().filter(|it| it.has_state());
    let is_related = |it: &Peer<'_>| it.cluster.cluster_id == own.cluster.cluster_id;
    let restore = || Ok(Plan::Restore(abandon(survey, others().filter(is_related))));
    match (keep, archived) {
        (Keep::Own, _) => Ok(Plan::Force(abandon(survey, others()))),
        (Keep::Cluster, _) if others().any(works) => Ok(Plan::Join),
        _ if keep == Keep::Cluster || !is_best || others().any(works) => Err(advice()),
        (Keep::Newest, _) if forks(survey, own).is_some() => Err(advice()),
        (_, Archived::Unreadable(cause)) => Err(format!(
            "the archive may be newer than this server, but cannot be read ({cause}): repair it, \
             or run {}",
            command(own, " --keep own")
        )),
        (Keep::Archive, Archived::Found(_)) => restore(),
        (Keep::Archive, Archived::Nothing) => {
            Err("--restore-from has no backup of this cluster".into())
        }
        (_, Archived::Nothing) => Ok(Plan::Force(Vec::new())),
        (_, Archived::Found(backup)) => match is_newer(backup, own) {
            Some(true) => restore(),
            Some(false) => Ok(Plan::Force(Vec::new())),
            None => Err(format!(
                "the archive and this server may each have writes that the other lacks: run {}, \
                 or {}",
                command(own, " --keep archive"),
                command(own, " --keep own")
            )),
        },
    }
}

/// Returns `None` if neither history is known to replace the other.
fn is_newer(backup: &Backup, own: Peer<'_>) -> Option<bool> {
    match backup.generation.zip(own.generation()) {
        Some((archived, own)) if own.ancestors.contains(&archived) => Some(false),
        Some((archived, own)) if archived != own.id => None,
        _ if backup.is_behind => (!backup.is_ahead).then_some(false),
        _ => Some(backup.is_ahead || backup.has_later_index),
    }
}

/// Returns whether the archive shows that a sole voter is an old copy. Nothing is committed without
/// such a member, so no backup of its generation can be ahead of it.
pub(in crate::server) fn is_rolled_back(own: Peer<'_>, archived: &Archived) -> bool {
    let generation = own.generation().map(|it| it.id);
    matches!(archived, Archived::Found(backup)
        if backup.generation == generation && backup.is_ahead && backup.has_later_index)
}

/// Returns the data that the operator gives up with `peers`. A cluster with a quorum goes on
/// committing entries until its members notice, so it is given up as a whole.
fn abandon<'a>(survey: &Survey<'a>, peers: impl Iterator<Item = Peer<'a>>) -> Vec<Abandoned> {
    let mut abandoned = Vec::new();
    for peer in peers {
        let generation = peer.generation().map_or(0, |it| it.id);
        let (members, index) = match !peer.is_out() && survey.has_quorum(peer) {
            true => (peer.cluster.members.keys().copied().collect(), u64::MAX),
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

/// Says what each survivor and the archive have, and what is lost by continuing with them.
pub(in crate::server) fn choices(survey: &Survey<'_>, archived: &Archived) -> Vec<Choice> {
    let loses = |parts: &[Option<String>]| match Vec::from_iter(parts.iter().flatten().cloned()) {
        parts if parts.is_empty() => "nothing that the others have".to_owned(),
        parts => parts.join("; "),
    };
    let (own, name) = (survey.own, &survey.own.server.name);
    let backup = match archived {
        Archived::Found(backup) => Some((backup, is_newer(backup, own))),
        _ => None,
    };
    let of_survivor = |peer: Peer<'_>| {
        let silent = survey
            .silent
            .iter()
            .filter(|it| it.0.member_in(&peer.cluster).is_some());
        let silent = Vec::from_iter(silent.map(|it| it.0.name.as_str())).join(", ");
        let ahead = survey.survivors().filter(|it| lacks(peer, *it));
        let is_behind_archive = backup.is_some_and(|(_, is_newer)| is_newer != Some(false))
            && (peer.server == own.server || !lacks(own, peer));
        let (term, index) = peer.last();
        let generation = peer
            .generation()
            .map_or(peer.cluster.cluster_id, |it| it.id);
        Choice {
            source: peer.server.name.clone(),
            has: format!("generation {generation:x}, up to index {index} of term {term}"),
            loses: loses(&[
                names(ahead).map(|names| format!("entries that {names} committed")),
                is_behind_archive.then(|| "writes that the archive has".into()),
                (!silent.is_empty()).then(|| {
                    format!("possibly writes on {silent}, from which there is no response")
                }),
            ]),
        }
    };
    let of_archive = backup.map(|(backup, is_newer)| Choice {
        source: "archive".into(),
        has: backup.end.clone(),
        loses: loses(&[
            (backup.is_behind || is_newer.is_none()).then(|| format!("writes that {name} has")),
            forks(survey, own).map(|names| format!("possibly entries that {names} committed")),
        ]),
    });
    Vec::from_iter(survey.survivors().map(of_survivor).chain(of_archive))
}
