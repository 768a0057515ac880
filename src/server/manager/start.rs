//! Finds the cluster for a server that is not a member yet.

use super::quorum::diagnose;
use super::survey::{Reply, names};
use super::{Manager, POLL_INTERVAL, Warnings};
use crate::api::raft::{Described, Report, serve_waiting};
use crate::api::transport::listener::Listener;
use crate::error::Error;
use crate::server::listeners::texts;
use crate::server::member::Identity;
use crate::server::settings::membership::Server;
use crate::store::local::aside;
use crate::store::raft::{Member, Members, cluster_id};
use anyhow::Result;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::sleep;

/// The pause after a restore has failed.
const RESTORE_PAUSE: Duration = Duration::from_secs(10);

const WAITING_IN_MEMORY: &str = "waiting for the leader to add this server, or for all servers in \
    --initial-cluster to start: if a majority has restarted, the group is lost, and restarting the \
    others too starts an empty one";

/// A server that is not a member.
struct Candidate<'a> {
    id: u64,
    has_data: bool,
    /// Whether this is the server that bootstraps an empty cluster.
    is_first: bool,
    desired: &'a [Server],
    hash: u64,
}

#[derive(Debug, PartialEq, Eq)]
enum Step {
    Join(Members),
    /// Starts a cluster with this server as its only member. The others then join it.
    Bootstrap,
    /// The leader added and removed this ID before the server joined, and never adds it again.
    ChangeId,
    Wait(String),
}

impl Candidate<'_> {
    /// Decides on the replies of all listed servers.
    fn choose(&self, replies: &[Reply<'_>]) -> Step {
        let mut running = replies.iter().filter_map(Reply::member);
        if running.clone().any(|it| it.report.is_caller_removed) {
            return Step::ChangeId;
        }
        if let Some(found) = running.find(|it| it.cluster.members.contains_key(&self.id)) {
            return Step::Join(found.cluster.clone());
        }
        self.obstacle(replies).map_or(Step::Bootstrap, Step::Wait)
    }

    /// Returns why this server must not bootstrap a cluster.
    fn obstacle(&self, replies: &[Reply<'_>]) -> Option<String> {
        let is_desired = |reply: &Reply<'_>| self.desired.contains(reply.server);
        if let Some(members) = names(replies, |it| it.member().is_some()) {
            return Some(match self.has_data {
                true => format!(
                    "this server has restored data, but a cluster runs on {members}: empty this \
                     data directory to join that cluster, or empty theirs to serve this data"
                ),
                false => {
                    diagnose(replies).unwrap_or("waiting for the leader to add this server".into())
                }
            });
        }
        let mut silent = replies.iter().filter(|it| is_desired(it));
        if let Some((name, reason)) =
            silent.find_map(|it| Some((&it.server.name, it.outcome.as_ref().err()?)))
        {
            return Some(format!(
                "waiting for {name}, which may hold the cluster's data ({reason})"
            ));
        }
        // A server of kvtool 0.2.0 reports no hash.
        let differs = |it: &Reply<'_>| {
            it.waiting()
                .is_some_and(|it| ![0, self.hash].contains(&it.report.desired))
        };
        if let Some(others) = names(replies, |it| is_desired(it) && differs(it)) {
            return Some(format!(
                "--cluster-size, --initial-cluster or --restore-from is different on {others}: make them equal"
            ));
        }
        match names(replies, |it| {
            it.waiting().is_some_and(|it| it.report.has_data)
        }) {
            Some(others) => Some(format!(
                "waiting for the restored data on {others}: exactly one of the first --cluster-size \
                 servers may have restored data, so empty the other data directories"
            )),
            None if self.has_data || self.is_first => None,
            None => Some(format!(
                "waiting for {} to bootstrap the cluster",
                self.desired[0].name
            )),
        }
    }
}

impl Manager {
    /// Announces a new member ID until the leader has added it, or this server may bootstrap.
    pub(super) async fn find_cluster(
        &self,
        listeners: &[Listener],
        has_data: bool,
    ) -> Result<Identity> {
        self.config.check_listed(&self.name).await?;
        let urls = self.config.initial.get(&self.name);
        loop {
            let own = Member {
                id: rand::random_range(1..=u64::MAX),
                peer_urls: texts(urls.unwrap_or(&self.config.advertised)),
                ..Member::default()
            };
            let found = tokio::select! {
                found = self.wait(own.clone(), has_data) => found?,
                never = serve_waiting(listeners, own, has_data, self.status.clone()) => match never {},
            };
            match found {
                Some(identity) => return Ok(identity),
                None => tracing::info!(
                    "choosing a new member ID, because the leader has removed the last one"
                ),
            }
        }
    }

    /// Returns `None` if the server needs another ID.
    async fn wait(&self, own: Member, has_data: bool) -> Result<Option<Identity>> {
        let mut warnings = Warnings::default();
        let mut wants_archive = !has_data && self.membership.restore.is_some();
        // The cluster ID of the restored archive.
        let mut restored = None;
        loop {
            let mut pause = POLL_INTERVAL;
            let problem = match self.next_step(&own, has_data).await {
                Step::Join(peer_view) => {
                    self.finish_aside().await?;
                    return Ok(Some(Identity {
                        own: own.id,
                        peer_view,
                        initial_members: Vec::new(),
                    }));
                }
                Step::ChangeId => return self.finish_aside().await.map(|()| None),
                // Another server may get its data back during the restore, so all are asked again.
                Step::Bootstrap if wants_archive => match self.restore().await {
                    Ok(cluster) => {
                        (wants_archive, restored) = (false, cluster);
                        continue;
                    }
                    Err(error) => {
                        self.finish_aside().await?;
                        pause = RESTORE_PAUSE;
                        let problem = format!(
                            "cannot restore --restore-from, so the cluster does not start: {error:#}"
                        );
                        let problem = problem.replace(" --identity", " --restore-identity");
                        tracing::error!("{problem}");
                        problem
                    }
                },
                Step::Bootstrap => return self.bootstrap(own, restored).map(Some),
                Step::Wait(_) if self.is_in_memory => WAITING_IN_MEMORY.to_owned(),
                Step::Wait(problem) => problem,
            };
            *self.status.problem.lock() = Some(problem.clone());
            warnings.note(Some(problem).filter(|_| pause == POLL_INTERVAL));
            sleep(pause).await;
        }
    }

    async fn next_step(&self, own: &Member, has_data: bool) -> Step {
        let desired = self.desired();
        let Some(position) = desired.iter().position(|it| it.name == self.name) else {
            let size = desired.len();
            return Step::Wait(format!(
                "this server is not needed while --cluster-size is {size}"
            ));
        };
        let candidate = Candidate {
            id: own.id,
            has_data,
            is_first: position == 0 && !(self.is_in_memory && self.config.joins),
            desired,
            hash: self.status.desired.load(Ordering::Relaxed),
        };
        let mut replies = self.survey(own.id, |_| true).await;
        let outcome = Ok(Described::of_waiting(own, Report::default()));
        replies.insert(
            position,
            Reply {
                server: &desired[position],
                outcome,
            },
        );
        candidate.choose(&replies)
    }

    /// A restored cluster keeps its cluster ID, so that its backup continues the archive.
    fn bootstrap(&self, own: Member, restored: Option<u64>) -> Result<Identity> {
        if restored.is_some() {
            aside::cancel_discard(&self.path).map_err(Error::from)?;
            self.status.restores.add(1);
        }
        tracing::info!("bootstrapping a cluster, because no server belongs to one");
        self.has_bootstrapped.store(true, Ordering::Relaxed);
        // The archive of a kine has no cluster ID.
        let cluster = restored
            .filter(|id| *id != 0)
            .unwrap_or(cluster_id([own.id]));
        Ok(Identity {
            own: own.id,
            peer_view: Members::initial(cluster, std::slice::from_ref(&own)),
            initial_members: vec![own],
        })
    }

    #[cfg(not(feature = "backup"))]
    async fn restore(&self) -> Result<Option<u64>> {
        anyhow::bail!("this build lacks the feature `backup`")
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::survey::fixtures::{replies, running, servers, waiting};
    use super::*;

    /// Decides for the server a, when three of four listed servers are desired.
    fn choose(has_data: bool, is_first: bool, others: [Option<Described>; 3]) -> Step {
        let servers = servers(4);
        let candidate = Candidate {
            id: 1,
            has_data,
            is_first,
            desired: &servers[..3],
            hash: 5,
        };
        candidate.choose(&replies(&servers[1..], &others))
    }

    fn waits(step: &Step, text: &str) -> bool {
        matches!(step, Step::Wait(problem) if problem.contains(text))
    }

    #[test]
    fn a_cluster_is_bootstrapped_only_if_every_server_is_empty() {
        let empty = || Some(waiting());
        assert_eq!(
            choose(false, true, [empty(), empty(), None]),
            Step::Bootstrap
        );
        assert!(waits(
            &choose(false, false, [empty(), empty(), None]),
            "to bootstrap"
        ));
        assert!(waits(
            &choose(false, true, [empty(), None, None]),
            "c, which may hold"
        ));
        let old = Some(running(&[2, 3, 4, 5]));
        assert!(waits(
            &choose(false, true, [empty(), empty(), old]),
            "quorum"
        ));
        let mut other = waiting();
        other.report.desired = 6;
        assert!(waits(
            &choose(false, true, [empty(), Some(other), None]),
            "different on c"
        ));
        let added = running(&[1, 2, 3]);
        assert_eq!(
            choose(false, false, [None, Some(added.clone()), None]),
            Step::Join(added.cluster)
        );
    }

    #[test]
    fn the_only_server_with_restored_data_bootstraps() {
        let (empty, mut restored) = (|| Some(waiting()), waiting());
        restored.report.has_data = true;
        assert_eq!(
            choose(true, false, [empty(), empty(), None]),
            Step::Bootstrap
        );
        for has_data in [false, true] {
            let step = choose(has_data, true, [empty(), Some(restored.clone()), None]);
            assert!(waits(&step, "restored data on c"));
        }
        assert!(waits(
            &choose(true, true, [Some(running(&[2, 3])), empty(), None]),
            "runs on b"
        ));
    }
}
