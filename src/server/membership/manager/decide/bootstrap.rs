//! Decides whether a server without a member joins a cluster, starts one or waits.

use super::advice::diagnose;
use super::survey::{Peer, Survey, names};
use crate::advice::Explanation;
use crate::server::settings::membership::Server;
use crate::store::raft::Members;

#[derive(Debug, PartialEq, Eq)]
pub(in crate::server) enum Step {
    Join(Members),
    /// Starts a cluster with this server as its only member. The others then join it.
    Bootstrap,
    /// A cluster has existed, so only a backup may start another one. If there is no backup, the
    /// server waits and reports the text.
    RestoreOnly(String),
    /// The leader added and removed this ID before the server joined, and never adds it again.
    ChangeId,
    Wait(Explanation),
}

/// Returns the next step of a server that wants to become the member `id`. The first rule that fits
/// applies:
///
/// 1. A server that is not among `desired` waits.
/// 2. If a cluster has removed the ID, the server needs another. If one has added it, it joins.
/// 3. The server waits while a cluster may exist elsewhere, or the servers' settings differ.
/// 4. A server with restored data bootstraps a cluster.
/// 5. Otherwise only the first of `desired` bootstraps an empty cluster, if it `may_bootstrap` and
///    no server shows that a cluster has existed.
pub(in crate::server) fn choose(
    survey: &Survey<'_>,
    id: u64,
    desired: &[Server],
    may_bootstrap: bool,
) -> Step {
    let own = survey.own;
    if !desired.contains(own.server) {
        let size = desired.len();
        return Step::Wait(
            format!("this server is not needed while --cluster-size is {size}").into(),
        );
    }

    let mut members = survey.survivors().filter(|peer| !peer.is_out());
    if members.clone().any(|peer| peer.report.is_caller_removed) {
        return Step::ChangeId;
    }
    if let Some(member) = members.find(|peer| peer.cluster.members.contains_key(&id)) {
        return Step::Join(member.cluster.clone());
    }

    if let Some(obstacle) = obstacle(survey, desired) {
        return Step::Wait(obstacle);
    }
    if own.report.has_data {
        return Step::Bootstrap;
    }
    if !may_bootstrap || *own.server != desired[0] {
        let first = &desired[0].name;
        return Step::Wait(format!("waiting for {first} to bootstrap the cluster").into());
    }

    match names(survey.responding().filter(|peer| peer.report.has_replaced)) {
        None => Step::Bootstrap,
        Some(names) => Step::RestoreOnly(format!(
            "no server has the cluster's data, but the directory `replaced` on {names} shows that \
             a cluster has existed: bring a data directory back or restore a backup; to start an \
             empty cluster, move the directories `replaced*`, which may be the last copy, out of \
             the data directory of {names}"
        )),
    }
}

/// Returns why no server may bootstrap a cluster.
fn obstacle(survey: &Survey<'_>, desired: &[Server]) -> Option<Explanation> {
    let own = survey.own;
    let members = names(survey.others().filter(|peer| peer.waiting().is_none()));
    if own.report.has_data
        && let Some(members) = &members
    {
        return Some(format!(
            "this server has restored data, but a cluster runs on {members}: to join that cluster, \
             stop this server and move its data directory aside; to serve this data in place of \
             all that the cluster has, do that with those servers"
        ).into());
    }

    // `report.desired` is a hash of the settings that must be equal. A server without
    // --cluster-size reports 0.
    let differs = |peer: &Peer<'_>| {
        let hash = peer.report.desired;
        desired.contains(peer.server) && hash != 0 && hash != own.report.desired
    };
    let difference = names(survey.others().filter(differs)).map(|others| {
        format!(
            "--cluster-size, --initial-cluster or --restore-from is different on {others}: make \
             them equal"
        )
        .into()
    });

    if members.is_some() {
        let waiting = || "waiting for the leader to add this server".into();
        return Some(diagnose(survey).or(difference).unwrap_or_else(waiting));
    }
    let mut silent = survey.silent.iter();
    if let Some((server, reason)) = silent.find(|(server, _)| desired.contains(server)) {
        let name = &server.name;
        return Some(
            format!("waiting for {name}, which may hold the cluster's data ({reason})").into(),
        );
    }

    difference.or_else(|| {
        let others = names(survey.others().filter(|peer| peer.report.has_data))?;
        Some(format!(
            "waiting for the restored data on {others}: exactly one of the first --cluster-size \
             servers may have restored data, so stop the others and move their data directories \
             aside"
        ).into())
    })
}

#[cfg(test)]
mod tests {
    use super::super::survey::Reply;
    use super::*;
    use crate::peer::raft::{Described, Report};
    use crate::store::raft::Member;

    /// Decides for the server `own` of three empty ones, of which `restored` have a snapshot's data.
    fn decide(own: usize, restored: &[usize]) -> Step {
        let servers = ["a", "b", "c"].map(|name| Server {
            name: name.into(),
            urls: vec![name.into()],
        });
        let describe = |number: usize| {
            let report = Report {
                has_data: restored.contains(&number),
                ..Report::default()
            };
            Described::of_waiting(&Member::default(), report)
        };
        let others = (0..3).filter(|it| *it != own);
        let replies = Vec::from_iter(others.map(|it| Reply::new(&servers[it], Ok(describe(it)))));
        let described = describe(own);
        let survey = Survey::new(&servers[own], &described, &replies);
        choose(&survey, 1, &servers, true)
    }

    #[test]
    fn the_only_server_with_restored_data_bootstraps() {
        assert_eq!(decide(0, &[]), Step::Bootstrap);
        assert_eq!(decide(1, &[1]), Step::Bootstrap);
        for restored in [&[2][..], &[0, 2]] {
            let step = decide(0, restored);
            assert!(matches!(step, Step::Wait(it) if it.contains("restored data on c")));
        }
    }
}
