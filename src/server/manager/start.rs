//! Finds the cluster for a server that is not a member yet.

use super::decide::bootstrap::{Step, choose};
use super::decide::survey::Survey;
use super::request::Pending;
use super::{Event, Manager, POLL_INTERVAL, Warnings};
use crate::api::raft::{Described, Report, serve_waiting};
use crate::api::transport::listener::Listener;
use crate::error::Error;
use crate::mvcc::keyspace::clock::now_ms;
use crate::server::member::Identity;
use crate::store::local::aside;
use crate::store::raft::{Generation, Member, Members, cluster_id, record_generation};
use crate::timers;
use anyhow::{Result, anyhow};
use std::convert::Infallible;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

const WAITING_IN_MEMORY: &str = "waiting for the leader to add this server, or for all servers in \
    --initial-cluster to start: if a majority has restarted, the group is lost, and restarting the \
    others too discards their data and starts an empty one, so first save a snapshot of one of \
    them";

/// What the server has done about `--restore-from`.
enum Restore {
    NotTried,
    /// The restore has failed at this time, for this reason.
    Failed(Instant, String),
    /// A complete store waits beside the data directory's own.
    Built,
}

impl Manager {
    /// Announces a new member ID until the leader has added it, or this server may bootstrap. Returns
    /// `None` if the server must look at its data directory again.
    pub(super) async fn find_cluster(
        &self,
        listeners: &[Listener],
        has_data: bool,
    ) -> Result<Option<Identity>> {
        self.config.check_listed(&self.server.name).await?;

        let own = Member {
            id: rand::random_range(1..=u64::MAX),
            peer_urls: self.server.urls.clone(),
            ..Member::default()
        };
        let described = watch::Sender::new(self.describe_waiting(&own, has_data));
        tokio::select! {
            found = self.wait(&own, &described) => found,
            never = self.announce(listeners, &described) => match never {},
        }
    }

    /// Describes the server on its peer ports, while it runs no member.
    pub(super) async fn announce(
        &self,
        listeners: &[Listener],
        described: &watch::Sender<Described>,
    ) -> Infallible {
        serve_waiting(listeners, described.subscribe(), self.status.clone()).await
    }

    fn describe_waiting(&self, own: &Member, has_data: bool) -> Described {
        let mut report = Report {
            has_data,
            has_replaced: !aside::kept(&self.path).is_empty(),
            ..Report::default()
        };
        report.complete(&self.status);
        Described::of_waiting(own, report)
    }

    /// Asks the other servers in rounds, and takes the step that [`choose`] returns. Returns the
    /// identity of the new member, or `None` if the server must read its data directory again.
    ///
    /// 1. If the data directory has changed, the server starts over, because a volume with data may
    ///    be mounted at any time.
    /// 2. If a cluster has added this server, it joins that cluster and gives up its restore.
    /// 3. If it may start a cluster, it first tries `--restore-from`. It uses the restored store only
    ///    if a later round finds that it still may start one.
    /// 4. It bootstraps only if there is nothing to restore, and never after a failed attempt.
    async fn wait(
        &self,
        own: &Member,
        announced: &watch::Sender<Described>,
    ) -> Result<Option<Identity>> {
        let (mut warnings, mut restore) = (Warnings::default(), Restore::NotTried);
        let (has_data, directory) = (
            announced.borrow().report.has_data,
            aside::identity(&self.path),
        );
        loop {
            let (desired, replies) = (self.desired(), self.survey(own.id, |_| true).await);
            // A volume may be mounted at any time.
            if aside::identity(&self.path) != directory {
                tracing::info!("the data directory has changed, so the server reads it again");
                return Ok(None);
            }
            let described = self.describe_waiting(own, has_data);
            announced.send_replace(described.clone());
            let mut survey = Survey::new(&self.server, &described, &replies);
            self.probe(&mut survey).await;
            let may_bootstrap = !(self.is_in_memory && self.config.joins);
            let problem = match choose(&survey, own.id, desired, may_bootstrap) {
                // The next round deletes what has been restored.
                Step::Join(_) if matches!(restore, Restore::Built) => return Ok(None),
                Step::Join(peer_view) => {
                    return Ok(Some(Identity {
                        own: own.id,
                        peer_view,
                        ..Identity::default()
                    }));
                }
                Step::ChangeId => {
                    let reason = "because the leader has removed the last one";
                    tracing::info!("choosing a new member ID, {reason}");
                    return Ok(None);
                }
                Step::Wait(_) if self.is_in_memory => WAITING_IN_MEMORY.to_owned(),
                Step::Wait(problem) => problem,
                _ if matches!(restore, Restore::Built) => {
                    if self.finish_restore().await? {
                        self.advance(Event::Bootstrapped);
                    }
                    return Ok(None);
                }
                step => match (self.try_restore(own, has_data, &mut restore).await, step) {
                    (Err(problem), _) => problem,
                    // Another server may have got its data back during the restore.
                    (Ok(true), _) => continue,
                    (Ok(false), Step::RestoreOnly(problem)) => problem,
                    (Ok(false), _) if aside::identity(&self.path) != directory => return Ok(None),
                    (Ok(false), _) => return self.bootstrap(own.clone()).await.map(Some),
                },
            };
            if let Some(pending) = Pending::receive(&self.path) {
                let refusal = anyhow!("this server has no member: {problem}");
                pending.respond(Err(refusal), Vec::new());
            }
            self.take_requests();
            *self.status.problem.lock() = Some(problem.clone());
            warnings.note(Some(problem).filter(|_| !matches!(restore, Restore::Failed(..))));
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Builds a store from `--restore-from`. Returns `false` if there is nothing to restore.
    async fn try_restore(
        &self,
        own: &Member,
        has_data: bool,
        restore: &mut Restore,
    ) -> Result<bool, String> {
        match restore {
            _ if has_data => return Ok(false),
            Restore::Failed(at, problem) if at.elapsed() < timers::RESTORE_PAUSE.get() => {
                return Err(problem.clone());
            }
            _ => {}
        }
        let built = self.restore(own, None).await.map_err(|error| {
            let problem = "cannot restore --restore-from, so the cluster does not start";
            format!("{problem}: {error:#}")
        });
        *restore = match &built {
            Ok(true) => Restore::Built,
            Ok(false) => Restore::NotTried,
            Err(problem) => {
                tracing::error!("{problem}");
                Restore::Failed(Instant::now(), problem.clone())
            }
        };
        built
    }

    /// Moves the restored store into place. Returns `false` if another store has appeared there.
    pub(super) async fn finish_restore(&self) -> Result<bool> {
        let is_moved = self.on_disk(aside::finish_restore).await?;
        self.status.restores.add(is_moved.into());
        Ok(is_moved)
    }

    async fn bootstrap(&self, own: Member) -> Result<Identity> {
        tracing::info!("bootstrapping a cluster, because no server belongs to one");
        let cluster = cluster_id([own.id]);
        let generation = Generation::first(cluster, now_ms());

        let path = self.path.clone();
        let recorded = crate::task::spawn_blocking(move || record_generation(&path, generation));
        recorded.await?.map_err(Error::from)?;

        self.advance(Event::Bootstrapped);
        Ok(Identity {
            own: own.id,
            peer_view: Members::initial(cluster, std::slice::from_ref(&own)),
            initial_members: vec![own],
            management: None,
        })
    }
}
