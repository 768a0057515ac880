//! Explains the decisions of `recovery` to the operator.

use super::recovery::{
    ArchiveAge, Archived, Refusal, Sign, archive_age, forks, is_in_quorum, lacks, may_lack, newest,
    sign_of_life,
};
use super::survey::{Peer, Survey, names};
use crate::advice::procedures::{copy_directory, quoted};
use crate::advice::{
    Advice, CLUSTER_FLAGS, Explanation, MAY_NEED_CREDENTIALS, Procedure, raise_revision,
    save_snapshot,
};
use crate::copy::upstream::tenants::some_of;
use crate::output::encoding::shell_word;
use crate::server::settings::membership::Server;
use crate::store::raft::quorum;
use crate::store::raft::running::liveness::CONTACT_TIME;
use serde::{Deserialize, Serialize};

/// The step to take before a server gives up its own history and joins a running cluster. Its
/// clients may have seen higher revisions than that cluster has, and must not see them a second
/// time.
pub(crate) const BUMP_ADVICE: &str = raise_revision!();

/// A history that the operator could keep.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Choice {
    /// The name of a server, or `archive`.
    pub(crate) source: String,
    pub(crate) has: String,
    pub(crate) loses: String,
}

fn force(peer: Peer<'_>, flags: &str) -> String {
    let directory = quoted(&peer.report.data_dir);
    format!("kvtool force-new-cluster --online --data-dir {directory}{flags}")
}

/// Returns the URL at which `peer` serves a snapshot, if it does.
fn snapshot_url(peer: Peer<'_>) -> Option<String> {
    if peer.is_out() {
        return None;
    }
    let member = peer.server.member_in(&peer.cluster)?;
    member.client_urls.first().cloned()
}

/// Returns the steps of a recovery that can compact the data of `peer`, and so saves it first.
fn continue_from(peer: Peer<'_>, condition: &str, flags: &str) -> Procedure {
    let procedure = Procedure::new(format!("{condition}, on {}", peer.server.name));
    let procedure = match snapshot_url(peer) {
        Some(url) => procedure.run(
            "save what it has",
            format!("{} --endpoints={}", save_snapshot!(), shell_word(&url)),
        ),
        None => procedure.run(
            "from outside its data directory, copy what it has",
            copy_directory(&quoted(&peer.report.data_dir)),
        ),
    };
    procedure.and_run("continue with its data", force(peer, flags))
}

/// Adds what to know about the first step of [`continue_from`].
fn with_snapshot_notes(advice: Advice, peer: Peer<'_>) -> Advice {
    if snapshot_url(peer).is_none() {
        return advice;
    }
    advice
        .note(MAY_NEED_CREDENTIALS)
        .note("If no snapshot can be saved, copy the data directory instead")
}

/// Offers `--keep own`, which goes on without regard to the other servers and the archive.
fn offer_keep_own(advice: Advice, peer: Peer<'_>, condition: &str) -> Advice {
    let procedure = continue_from(peer, condition, " --keep own").discarding(
        "the old revisions, and any writes that are only on other servers or in the archive",
    );
    with_snapshot_notes(advice.offer(procedure), peer)
}

/// Says why the server has no leader, and what the operator can do. Returns `None` if the server
/// only has to wait.
pub(in crate::server) fn diagnose(survey: &Survey<'_>) -> Option<Explanation> {
    without_leader(survey).map(Explanation::from)
}

fn without_leader(survey: &Survey<'_>) -> Option<Advice> {
    let own = survey.own;
    let Some(others) = names(survey.working()) else {
        return Some(lost_quorum(survey, newest(survey)?));
    };
    if !own.has_state() || is_in_quorum(survey) {
        return None;
    }

    let name = &own.server.name;
    let join = Procedure::new(format!("To keep the data of the cluster on {others}"))
        .raise_revision(CLUSTER_FLAGS)
        .run(
            format!("on {name}, join it, which moves this server's data to `replaced`"),
            force(own, " --keep cluster"),
        );
    let advice = Advice::new(format!(
        "the data in {} is not from the cluster that runs on {others}, and may have writes that \
         this cluster lacks",
        own.report.data_dir,
    ));
    Some(offer_keep_own(
        advice.offer(join),
        own,
        "To keep this server's data instead",
    ))
}

/// Says why the cluster has no quorum, and what to do. `best` is the survivor with the newest log.
fn lost_quorum(survey: &Survey<'_>, best: Peer<'_>) -> Advice {
    let hosts_voter = |server: &Server| best.cluster.voters().any(|voter| server.hosts(voter));
    let voters = best.cluster.voters().count();
    let running = survey
        .side_of(best)
        .filter(|peer| hosts_voter(peer.server))
        .count();
    let mut text = if running < quorum(voters) {
        let are = if running == 1 { "is" } else { "are" };
        format!(
            "the cluster has no quorum, because only {running} of {voters} members {are} running"
        )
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

    let advice = Advice::new(text);
    if let Some(sign) = sign_of_life(survey).map(explain_sign) {
        return advice.note(format!(
            "The other members may still be serving, because {sign}"
        ));
    }

    let can_regain_quorum = voters >= quorum(voters) + empty_voters().count();
    let (first_choice, condition) = if silent.is_empty() {
        (
            "If the data can be brought back, do that, and the cluster recovers by itself",
            "Otherwise",
        )
    } else if can_regain_quorum {
        (
            "Bring those members back, and the cluster recovers by itself",
            "Only if they are lost for good",
        )
    } else {
        (
            "Start the members that do not respond, because they may have newer data",
            "If they cannot be started",
        )
    };
    let mut advice = advice.note(first_choice);

    let name = &best.server.name;
    if let Some(forks) = names(forks(survey, best)) {
        advice = advice.note(format!(
            "A recovery on {name} may give up writes that {forks} has, so first compare the \
             servers and the archive by adding --dry-run to step 2"
        ));
        return offer_keep_own(advice, best, condition);
    }

    if survey.survivors().count() > 1 {
        advice = advice.note(format!(
            "Of the servers that respond, {name} has the newest log"
        ));
    }
    let recovery = continue_from(best, condition, "")
        .discarding("the old revisions, and any writes that are only on the missing members");
    let advice = advice.offer(recovery).note(
        "It raises the revision, and restores the archive of --restore-from if that is newer",
    );
    with_snapshot_notes(advice, best)
}

/// Says why the command has changed nothing.
pub(in crate::server) fn explain(survey: &Survey<'_>, refusal: Refusal<'_>) -> Explanation {
    use Refusal::*;
    let state = without_leader(survey)
        .unwrap_or_else(|| Advice::new("the cluster has a quorum, or is electing a leader"));
    let advice = match refusal {
        HasQuorum | NothingToJoin | NotNewest | SurvivorsForked => state,
        Alive(_) => state.note("Add --even-if-alive only if no other member can be serving"),
        RevisionBehind => {
            let procedure = Procedure::new("Before this server joins")
                .raise_revision(CLUSTER_FLAGS)
                .step("repeat this command");
            Advice::new("this server's clients may have seen higher revisions than the cluster has")
                .offer(procedure)
        }
        ArchiveForked => {
            let own = survey.own;
            let condition = format!("To keep the archive's data, on {}", own.server.name);
            let restore = Procedure::new(condition).run(
                "restore it, which moves this server's data to `replaced`",
                force(own, " --keep archive"),
            );
            let situation = "the archive and this server may each have writes that the other lacks";
            let advice = Advice::new(situation).offer(restore);
            offer_keep_own(advice, own, "To keep this server's data instead")
        }
        // The cause may be transient. This text therefore has no complete command that an operator
        // could paste, and so discard the archive's writes in haste.
        ArchiveUnreadable(cause) => {
            let retry = Procedure::new("To lose no writes")
                .step("remove the cause, until `kvtool backup list URL` shows what the archive has")
                .step("repeat this command");
            let give_up = Procedure::new("Only if the archive is lost for good")
                .step("save a snapshot of this server")
                .step("add --keep own to this command")
                .discarding("the old revisions, and every write that this server lacks");
            let situation = format!(
                "the archive may be newer than this server, but one of them cannot be read ({cause})"
            );
            Advice::new(situation).offer(retry).offer(give_up)
        }
        NoBackup => Advice::new("--restore-from has no backup of this cluster"),
    };
    advice.into()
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
