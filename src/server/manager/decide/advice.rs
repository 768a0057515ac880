//! Explains the decisions of `recovery` to the operator.

use super::recovery::{
    ArchiveAge, Archived, Refusal, Sign, archive_age, forks, is_in_quorum, lacks, may_lack, newest,
    sign_of_life,
};
use super::survey::{Peer, Survey, names};
use crate::advice::{copy_directory, raise_revision, save_snapshot};
use crate::output::encoding::shell_word;
use crate::server::settings::membership::Server;
use crate::store::raft::quorum;
use crate::store::raft::running::liveness::CONTACT_TIME;
use crate::upstream::tenants::some_of;
use serde::{Deserialize, Serialize};

/// The step to take before a server gives up its own history and joins a running cluster. Its
/// clients may have seen higher revisions than that cluster has, and must not see them a second
/// time.
pub(crate) const BUMP_ADVICE: &str = concat!(
    raise_revision!(),
    " (add --all-tenants to both if it has tenants)"
);

/// A history that the operator could keep.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Choice {
    /// The name of a server, or `archive`.
    pub(crate) source: String,
    pub(crate) has: String,
    pub(crate) loses: String,
}

/// Returns the data directory of `peer`, quoted for a shell.
fn directory(peer: Peer<'_>) -> String {
    format!("'{}'", peer.report.data_dir.replace('\'', r"'\''"))
}

fn force(peer: Peer<'_>, flags: &str) -> String {
    let directory = directory(peer);
    format!("kvtool force-new-cluster --online --data-dir {directory}{flags}")
}

/// Proposes a recovery that moves the data of `peer` to `replaced`, and so needs no snapshot.
fn command(peer: Peer<'_>, flags: &str) -> String {
    format!("`{}` on {}", force(peer, flags), peer.server.name)
}

/// Proposes a recovery that can compact the data of `peer`. `loss` ends the list of what it discards.
fn discarding(peer: Peer<'_>, flags: &str, loss: &str) -> String {
    let member = peer.server.member_in(&peer.cluster);
    let (save, note) = match member.and_then(|member| member.client_urls.first()) {
        Some(url) if !peer.is_out() => (
            format!("{} --endpoints={}", save_snapshot!(), shell_word(url)),
            ". The snapshot may need TLS flags, --user or --all-tenants; if none can be saved, copy \
             the data directory instead",
        ),
        _ => (
            copy_directory(&directory(peer)),
            ". The working directory must be outside the data directory",
        ),
    };
    format!(
        "`{save} && {}` on {}. This discards the old revisions, and any writes that are only \
         {loss}{note}",
        force(peer, flags),
        peer.server.name
    )
}

/// Proposes `--keep own`, which goes on without regard to the other servers and the archive.
fn keep_own(peer: Peer<'_>) -> String {
    discarding(peer, " --keep own", "on other servers or in the archive")
}

/// Says why the server has no leader, and what the operator can do. Returns `None` if the server
/// only has to wait.
pub(in crate::server) fn diagnose(survey: &Survey<'_>) -> Option<String> {
    let own = survey.own;
    let Some(others) = names(survey.working()) else {
        return Some(lost_quorum(survey, newest(survey)?));
    };
    if !own.has_state() || is_in_quorum(survey) {
        return None;
    }

    Some(format!(
        "the data in {} is not from the cluster that runs on {others}, and may have writes \
         that this cluster lacks. To join it and keep the data in `replaced`, {BUMP_ADVICE}, \
         and then run {}. To continue with this data instead, run {}",
        own.report.data_dir,
        command(own, " --keep cluster"),
        keep_own(own),
    ))
}

/// Says why the cluster has no quorum, and what to do. `best` is the survivor with the newest log.
fn lost_quorum(survey: &Survey<'_>, best: Peer<'_>) -> String {
    let hosts_voter = |server: &Server| best.cluster.voters().any(|voter| server.hosts(voter));
    let voters = best.cluster.voters().count();
    let running = survey
        .side_of(best)
        .filter(|peer| hosts_voter(peer.server))
        .count();
    let mut text = if running < quorum(voters) {
        format!("the cluster has no quorum, because only {running} of {voters} members are running")
    } else {
        "the cluster has no quorum of members that have all committed entries".to_owned()
    };

    let empty_voters =
        || (survey.responding()).filter(|peer| hosts_voter(peer.server) && !peer.has_state());
    let is_outdated_or_forked = |peer: &Peer<'_>| peer.is_out() || !peer.is_on_side_of(best);
    let silent = survey
        .silent
        .iter()
        .filter(|(server, _)| hosts_voter(server));
    let silent = Vec::from_iter(silent.map(|(server, _)| server.name.as_str())).join(", ");
    if let Some(names) = names(empty_voters()) {
        text += &format!("; the data is gone on {names}");
    }
    if let Some(names) = names(survey.survivors().filter(is_outdated_or_forked)) {
        text += &format!("; the data is outdated or has forked on {names}");
    }
    if !silent.is_empty() {
        text += &format!("; there is no response from {silent}");
    }

    // A healthy member is silent too if its certificates do not match. The text includes the cause
    // for one silent voter, so that the operator does not mistake that for a lost server.
    if let Some((server, cause)) = survey.silent.iter().find(|(server, _)| hosts_voter(server)) {
        text += &format!(" ({}: {cause})", server.name);
    }

    if let Some(sign) = sign_of_life(survey).map(explain_sign) {
        return format!("{text}. The other members may still be serving, because {sign}");
    }

    let can_regain_quorum = voters >= quorum(voters) + empty_voters().count();
    let advice = if silent.is_empty() {
        "Unless the data can be brought back, run"
    } else if can_regain_quorum {
        "Bring those members back. Only if they are lost for good, run"
    } else {
        "A member that does not respond may have newer data. If it cannot be started, run"
    };

    match names(forks(survey, best)) {
        None => format!(
            "{text}. {advice} {}. That server has the newest log of those that respond. The \
             command restores the archive of --restore-from if that is newer, and bumps the \
             revision",
            discarding(best, "", "on the missing members")
        ),
        Some(forks) => format!(
            "{text}. {advice} {}. The command may give up writes that {forks} has, so first \
             compare the servers and the archive with --dry-run",
            keep_own(best)
        ),
    }
}

/// Says why the command has changed nothing.
pub(in crate::server) fn explain(survey: &Survey<'_>, refusal: Refusal<'_>) -> String {
    use Refusal::*;
    let state =
        diagnose(survey).unwrap_or("the cluster has a quorum, or is electing a leader".into());
    match refusal {
        HasQuorum | NothingToJoin | NotNewest | SurvivorsForked => state,
        Alive(_) => format!("{state}. Add --even-if-alive only if no other member can be serving"),
        RevisionBehind => format!(
            "this server's clients may have seen higher revisions than the cluster has: \
             {BUMP_ADVICE}, and repeat this command"
        ),
        ArchiveForked => format!(
            "the archive and this server may each have writes that the other lacks. To continue \
             with the archive and keep this server's data in `replaced`, run {}. To continue with \
             this server's data, run {}",
            command(survey.own, " --keep archive"),
            keep_own(survey.own)
        ),
        // The cause may be transient. This text therefore has no complete command that an operator
        // could paste, and so discard the archive's writes in haste.
        ArchiveUnreadable(cause) => format!(
            "the archive may be newer than this server, but one of them cannot be read ({cause}): \
             remove the cause, and repeat this command. `kvtool backup list URL` shows what the \
             archive has. Only if the archive is lost for good, save a snapshot of this server and \
             add --keep own, which discards the old revisions and every write that this server \
             lacks"
        ),
        NoBackup => "--restore-from has no backup of this cluster".into(),
    }
}

fn explain_sign(sign: Sign<'_>) -> String {
    match sign {
        Sign::Listening(name, url) => format!(
            "{name} accepts connections at {url}: check the peer certificates and the firewall, or \
             stop that server if it hangs"
        ),
        Sign::ArchiveWritten => {
            "their backup still writes to --restore-from: check the network".into()
        }
        Sign::RecentContact => format!(
            "they have not yet been silent for {CONTACT_TIME:?}: if this lasts, check the network \
             and DNS in both directions"
        ),
    }
}

/// Says what each survivor and the archive have, and what is lost by continuing with them.
pub(in crate::server) fn choices(survey: &Survey<'_>, archived: &Archived) -> Vec<Choice> {
    let loses = |parts: &[Option<String>]| match Vec::from_iter(parts.iter().flatten().cloned()) {
        parts if parts.is_empty() => "nothing that the others have".to_owned(),
        parts => parts.join("; "),
    };
    let own = survey.own;
    let name = &own.server.name;
    let backup = match archived {
        Archived::Found(backup) => Some((backup, archive_age(backup, own))),
        _ => None,
    };
    let is_unread = matches!(archived, Archived::Unreadable(_));

    let survivor_choice = |peer: Peer<'_>| {
        let silent = survey
            .silent
            .iter()
            .filter(|(server, _)| server.member_in(&peer.cluster).is_some());
        let silent = Vec::from_iter(silent.map(|(server, _)| server.name.as_str())).join(", ");
        let ahead = survey.survivors().filter(|other| lacks(peer, *other));
        let in_doubt =
            (survey.survivors()).filter(|other| may_lack(peer, *other) || may_lack(*other, peer));
        // The archive was compared only with this server. What it has beyond this server is also
        // taken to be missing on a survivor that has nothing more than this server.
        let is_behind_archive = backup.is_some_and(|(_, age)| age != ArchiveAge::NotNewer)
            && (peer.server == own.server || !lacks(own, peer));

        let (term, index) = peer.last();
        let generation = peer
            .generation()
            .map_or(peer.cluster.cluster_id, |generation| generation.id);
        Choice {
            source: peer.server.name.clone(),
            has: format!("generation {generation:x}, up to index {index} of term {term}"),
            loses: loses(&[
                names(ahead).map(|names| format!("entries that {names} committed")),
                names(in_doubt).map(|names| format!("possibly the last entries of {names}")),
                is_behind_archive.then(|| "writes that the archive has".into()),
                is_unread.then(|| "possibly writes in the archive, which was not read".into()),
                (!silent.is_empty()).then(|| {
                    format!("possibly writes on {silent}, from which there is no response")
                }),
            ]),
        }
    };

    let archive_choice = backup.map(|(backup, age)| Choice {
        source: "archive".into(),
        has: backup.end.clone(),
        loses: loses(&[
            (backup.is_behind || age == ArchiveAge::Forked)
                .then(|| format!("writes that {name} has")),
            (!backup.missing.is_empty())
                .then(|| format!("the tenants {}", some_of(&backup.missing))),
            (!survey.silent.is_empty())
                .then(|| "possibly writes on servers that do not respond".into()),
            names(forks(survey, own))
                .map(|names| format!("possibly entries that {names} committed")),
        ]),
    });
    Vec::from_iter(
        survey
            .survivors()
            .map(survivor_choice)
            .chain(archive_choice),
    )
}
