//! Finds out why a member has no leader. A lost quorum is only reported, and never repaired.

use super::Manager;
use super::survey::{Reply, names};
use crate::api::raft::Described;
use crate::store::raft::{Raft, quorum};
use std::sync::atomic::Ordering;

impl Manager {
    /// Returns why the member has no leader. Stops the member if it can never get one.
    pub(super) async fn find_problem(&self, raft: &Raft) -> Option<String> {
        let (id, cluster_id) = (raft.id(), raft.cluster_id());
        let mut replies = self.survey(id, |_| true).await;
        let own = Described::of(raft, id).await.ok()?;
        let members = || replies.iter().filter_map(Reply::member);
        let is_removed =
            members().any(|it| it.cluster.cluster_id == cluster_id && it.report.is_caller_removed);
        let is_known = |it: &Described| it.cluster.members.contains_key(&id);
        // Its cluster may have vanished before the member has received any state.
        let is_orphan = own.cluster.members.is_empty()
            && !members().any(is_known)
            && replies
                .iter()
                .all(|it| it.outcome.is_ok() || !self.desired().contains(it.server));
        if is_removed || is_orphan {
            raft.expel().await;
            raft.failed().await;
            return None;
        }
        if self.is_in_memory {
            return None;
        }
        let is_foreign = |it: &Described| {
            it.report.has_leader && (it.cluster.cluster_id != cluster_id || !is_known(it))
        };
        if let Some(others) = names(&replies, |it| it.member().is_some_and(is_foreign)) {
            self.is_best_survivor.store(false, Ordering::Relaxed);
            return Some(format!(
                "the data in {} is not from the cluster that runs on {others}: to join that \
                 cluster, stop this server, move the data away and start the server again",
                self.path.display()
            ));
        }
        let position = |it: &Described| (it.report.last_term, it.report.last_index);
        let is_best = members().all(|it| position(it) <= position(&own));
        self.is_best_survivor.store(is_best, Ordering::Relaxed);
        let server = self
            .membership
            .servers
            .iter()
            .find(|it| it.name == self.name)?;
        replies.push(Reply {
            server,
            outcome: Ok(own),
        });
        diagnose(&replies)
    }
}

/// Describes a cluster without a quorum, and how to recover it. Returns `None` if enough members
/// respond to elect a leader.
pub(super) fn diagnose(replies: &[Reply<'_>]) -> Option<String> {
    let survivors = replies
        .iter()
        .filter_map(|reply| Some((reply.server, reply.member()?)));
    if survivors.clone().any(|(_, it)| it.report.has_leader) {
        return None;
    }
    // Every server names the same member, even if several have equal logs.
    let (server, best) = survivors
        .max_by_key(|(server, it)| (it.report.last_term, it.report.last_index, &server.name))?;
    let votes = |reply: &Reply<'_>| {
        reply
            .server
            .member_in(&best.cluster)
            .is_some_and(|it| !it.is_learner)
    };
    let count = |is_chosen: fn(&Reply<'_>) -> bool| {
        replies
            .iter()
            .filter(|it| votes(it) && is_chosen(it))
            .count()
    };
    let (voters, running) = (
        best.cluster.voters().count(),
        count(|it| it.member().is_some()),
    );
    if voters == 0 || running >= quorum(voters) {
        return None;
    }
    let mut text = format!(
        "the cluster has no quorum, because only {running} of {voters} members are running"
    );
    if let Some(empty) = names(replies, |it| votes(it) && it.waiting().is_some()) {
        text += &format!("; the data is gone on {empty}");
    }
    let silent = names(replies, |it| votes(it) && it.outcome.is_err());
    if let Some(silent) = &silent {
        text += &format!("; there is no response from {silent}");
    }
    let may_return = voters - count(|it| it.waiting().is_some()) >= quorum(voters);
    let advice = match (may_return, silent) {
        (true, _) => "Bring those members back. Only if they are lost for good, run",
        (false, Some(_)) => {
            "A member that does not respond may have newer data. If it cannot be started, run"
        }
        (false, None) => "Unless the data can be brought back, run",
    };
    let directory = best.report.data_dir.replace('\'', r"'\''");
    Some(format!(
        "{text}. {advice} `kvtool force-new-cluster --online --data-dir '{directory}'` on {}, \
         which has the newest log",
        server.name
    ))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::survey::fixtures::{replies, running, servers, waiting};
    use super::*;

    #[test]
    fn the_advice_names_the_member_with_the_highest_term() {
        let servers = servers(5);
        let member = |last_term, last_index| {
            let mut described = running(&[1, 2, 3, 4, 5]);
            (described.report.last_term, described.report.last_index) = (last_term, last_index);
            Some(described)
        };
        let advice = |outcomes: [_; 5]| diagnose(&replies(&servers, &outcomes));
        let empty = || Some(waiting());
        let lost = advice([member(3, 10), member(2, 20), empty(), empty(), empty()]).unwrap();
        assert!(
            lost.contains("gone on c, d, e. Unless") && lost.contains("` on a,"),
            "{lost}"
        );
        let cut = advice([member(3, 10), member(3, 20), empty(), None, None]).unwrap();
        assert!(
            cut.contains("from d, e. Bring") && cut.contains("` on b,"),
            "{cut}"
        );
        assert_eq!(
            advice([member(3, 10), member(3, 20), member(3, 20), empty(), None]),
            None
        );
    }
}
