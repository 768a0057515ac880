//! Decides when a server with `--shutdown-wait` may stop, and when it has taken its place again.
//!
//! A server reports that it is leaving *before* it asks the others, and counts on none that reports
//! the same. Of two servers that ask at once, at least one therefore sees the other leave.

use super::survey::{Peer, Survey};
use crate::store::raft::quorum;

/// Returns whether `one` can send to the member `other`. A server of 0.3.0 does not report that.
fn reaches(one: Peer<'_>, other: u64) -> bool {
    one.report.connected.is_empty() || one.report.connected.contains(&other)
}

/// Returns the other voters that respond and belong to this server's history.
fn other_voters<'a>(survey: &Survey<'a>) -> impl Iterator<Item = Peer<'a>> + Clone {
    let own = survey.own;
    let is_voter = move |it: &Peer<'_>| own.cluster.voters().any(|voter| voter.id == it.id());
    let others = survey.side_of(own).filter(move |it| it.id() != own.id());
    others.filter(is_voter)
}

/// Returns a voter that stays, and that can take over from a leader that is to stop.
pub(in crate::server) fn successor(survey: &Survey<'_>) -> Option<u64> {
    other_voters(survey)
        .find(|it| !it.report.is_stopping)
        .map(Peer::id)
}

/// Returns whether this server can stop without taking the quorum from a server that stays. The other
/// voters count only if they have applied the entry `since`. `are_names_fresh` is whether the DNS
/// caches have expired since the signal.
pub(in crate::server) fn may_leave(survey: &Survey<'_>, since: u64, are_names_fresh: bool) -> bool {
    let (own, voters) = (survey.own, survey.own.cluster.voters().count());
    if voters < 2 || !own.cluster.voters().any(|it| it.id == own.id()) || !survey.has_quorum(own) {
        return true;
    }
    // The whole cluster is being stopped, unless a voter that this server cannot ask stays. If
    // its name is still unknown after a while, the cluster's DNS records have been deleted.
    let is_heard = |id| id == own.id() || other_voters(survey).any(|it| it.id() == id);
    let is_hidden = |id| {
        !is_heard(id)
            && survey
                .side_of(own)
                .any(|it| it.report.connected.contains(&id))
    };
    if successor(survey).is_none()
        && (are_names_fresh || !own.cluster.voters().any(|it| is_hidden(it.id)))
    {
        return true;
    }
    let is_current = |it: &Peer<'_>| it.report.has_leader && it.report.applied >= Some(since);
    let remaining = other_voters(survey)
        .filter(|it| !it.report.is_leaving)
        .filter(is_current);
    remaining.clone().any(|candidate| {
        let is_linked = |it: &Peer<'_>| reaches(candidate, it.id()) && reaches(*it, candidate.id());
        remaining.clone().filter(is_linked).count() >= quorum(voters)
    })
}

/// Returns whether this server has a connection to each voter that is up, so that it can stand in for
/// the next one that stops. Cached DNS records can delay a connection.
pub(in crate::server) fn is_connected(survey: &Survey<'_>) -> bool {
    survey.own.cluster.voters().all(|voter| {
        let is_up = other_voters(survey).any(|it| reaches(it, voter.id));
        !is_up || survey.own.report.connected.contains(&voter.id)
    })
}

#[cfg(test)]
mod tests {
    use super::super::survey::Reply;
    use super::*;
    use crate::api::raft::{Described, Report};
    use crate::server::settings::membership::Server;
    use crate::store::raft::{Member, Members};
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    /// The reports of the members 1 to `size`. A server that has exited has none.
    fn healthy(size: u64) -> Vec<Option<Report>> {
        let report = |id| Report {
            id,
            has_leader: true,
            applied: Some(9),
            connected: (1..=size).collect(),
            ..Report::default()
        };
        (1..=size).map(report).map(Some).collect()
    }

    fn decide(reports: &[Option<Report>], own: usize, decision: fn(&Survey<'_>) -> bool) -> bool {
        let server = |index| Server {
            name: format!("m{index}"),
            urls: vec![format!("http://m{index}")],
        };
        let servers = Vec::from_iter((0..reports.len()).map(server));
        let member = |(server, id): (&Server, u64)| Member {
            id,
            peer_urls: server.urls.clone(),
            ..Member::default()
        };
        let cluster = Members::initial(7, &Vec::from_iter(servers.iter().zip(1..).map(member)));
        let describe = |index: usize| {
            let report = reports[index].clone().ok_or(String::new())?;
            Ok(Described {
                cluster: cluster.clone(),
                report,
            })
        };
        let others = (0..reports.len()).filter(|it| *it != own);
        let replies = Vec::from_iter(others.map(|it| Reply::new(&servers[it], describe(it))));
        decision(&Survey::new(
            &servers[own],
            &describe(own).expect("it runs"),
            &replies,
        ))
    }

    fn leaves(survey: &Survey<'_>) -> bool {
        may_leave(survey, 9, false)
    }

    #[test]
    fn server_waits_for_a_peer_that_is_down_behind_or_not_connected() {
        assert!(decide(&healthy(3), 0, leaves) && decide(&healthy(1), 0, leaves));
        let faults: [fn(&mut Option<Report>); 3] = [
            |it| *it = None,
            |it| it.iter_mut().for_each(|it| it.applied = Some(8)),
            |it| it.iter_mut().for_each(|it| it.connected = vec![1, 2]),
        ];
        for fault in faults {
            let (mut three, mut five) = (healthy(3), healthy(5));
            fault(&mut three[1]);
            fault(&mut five[1]);
            assert!(!decide(&three, 0, leaves) && decide(&five, 0, leaves));
        }
    }

    #[test]
    fn restarted_server_waits_only_for_voters_that_others_reach() {
        let mut reports = healthy(3);
        reports[2] = None;
        for (index, is_ready) in [(0, false), (1, true)] {
            reports[index]
                .iter_mut()
                .for_each(|it| it.connected = vec![1, 2]);
            assert_eq!(decide(&reports, 0, is_connected), is_ready);
        }
    }

    /// Signals arrive at any time, and each reply is from another moment.
    #[test]
    fn servers_that_stop_at_once_keep_the_quorum_of_those_that_stay() {
        let mut exits = 0;
        for seed in 0..300 {
            let mut random = SmallRng::seed_from_u64(seed);
            let size = random.random_range(3..=5);
            let mut reports = healthy(size as u64);
            let mut replies = vec![Vec::new(); size];
            for _ in 0..200 {
                // The first server stays.
                let own = random.random_range(1..size);
                let next = reports.get(replies[own].len()).cloned();
                let Some(report) = &mut reports[own] else {
                    continue;
                };
                if !report.is_leaving {
                    (report.is_stopping, report.is_leaving) = (true, true);
                } else if let Some(reply) = next {
                    replies[own].push(reply);
                } else if decide(&std::mem::take(&mut replies[own]), own, leaves) {
                    (reports[own], exits) = (None, exits + 1);
                } else {
                    report.is_leaving = false;
                }
                assert!(
                    reports.iter().flatten().count() >= quorum(size),
                    "seed {seed}"
                );
            }
        }
        assert!(exits > 100, "{exits}");
    }
}
