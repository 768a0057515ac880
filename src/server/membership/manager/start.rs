//! Finds the cluster for a server that is not a member yet.

use super::decide::bootstrap::{Step, choose};
use super::decide::survey::Survey;
use super::request::Pending;
use super::{Event, Manager, POLL_INTERVAL, Warnings};
use crate::advice::Explanation;
use crate::error::Error;
use crate::mvcc::keyspace::clock::now_ms;
use crate::net::transport::acceptor::Acceptor;
use crate::peer::raft::{Described, Report, serve_waiting};
use crate::runtime::timers;
use crate::server::membership::member::Identity;
use crate::store::local::aside;
use crate::store::raft::{Generation, Member, Members, cluster_id, record_generation};
use anyhow::{Result, anyhow};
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

/// The result of [`Manager::try_restore`].
enum Attempt {
    /// A store has been built. Another server may have got its data back in the meantime, so the
    /// server must ask the others again before it uses that store.
    Built,
    NothingToRestore,
    Failed(String),
}

impl Manager {
    /// Announces a new member ID until the leader has added it, or this server may bootstrap. Returns
    /// `None` if the server must look at its data directory again.
    pub(super) async fn find_cluster(
        &self,
        peer_ports: &Acceptor,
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
            never = self.announce(peer_ports, &described) => never,
        }
    }

    /// Describes the server on its peer ports, while it runs no member.
    pub(super) async fn announce(
        &self,
        peer_ports: &Acceptor,
        described: &watch::Sender<Described>,
    ) -> ! {
        serve_waiting(peer_ports, described.subscribe(), self.status.clone()).await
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
    /// 3. If it may start a cluster, it first tries `--restore-from`. It uses the restored store
    ///    only if a later round finds that it still may start one.
    /// 4. It bootstraps only if there is nothing to restore. A failed restore is tried again.
    async fn wait(
        &self,
        own: &Member,
        announced: &watch::Sender<Described>,
    ) -> Result<Option<Identity>> {
        let mut warnings = Warnings::default();
        let mut restore = Restore::NotTried;
        let has_data = announced.borrow().report.has_data;
        let directory_identity = aside::identity(&self.path);
        let has_directory_changed = || aside::identity(&self.path) != directory_identity;

        loop {
            let desired = self.refresh_desired();
            let replies = self.survey(own.id, |_| true).await;
            if has_directory_changed() {
                tracing::info!("the data directory has changed, so the server reads it again");
                return Ok(None);
            }

            let described = self.describe_waiting(own, has_data);
            announced.send_replace(described.clone());
            let mut survey = Survey::new(&self.server, &described, &replies);
            self.probe(&mut survey).await;

            let may_bootstrap = !(self.is_in_memory && self.config.joins);
            let has_restored = matches!(restore, Restore::Built);
            let problem = match choose(&survey, own.id, desired, may_bootstrap) {
                // The server deletes the restored store when it reads its data directory again.
                Step::Join(_) if has_restored => return Ok(None),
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
                Step::Wait(_) if self.is_in_memory => WAITING_IN_MEMORY.into(),
                Step::Wait(problem) => problem,
                Step::RestoreOnly(_) | Step::Bootstrap if has_restored => {
                    if self.finish_restore().await? {
                        self.advance(Event::Bootstrapped);
                    }
                    return Ok(None);
                }
                Step::RestoreOnly(problem) => {
                    match self.try_restore(own, has_data, &mut restore).await {
                        Attempt::Built => continue,
                        Attempt::Failed(failure) => failure.into(),
                        Attempt::NothingToRestore => problem.into(),
                    }
                }
                Step::Bootstrap => match self.try_restore(own, has_data, &mut restore).await {
                    Attempt::Built => continue,
                    Attempt::Failed(failure) => failure.into(),
                    Attempt::NothingToRestore if has_directory_changed() => return Ok(None),
                    Attempt::NothingToRestore => {
                        return self.bootstrap(own.clone()).await.map(Some);
                    }
                },
            };

            self.report_waiting(&problem);
            match restore {
                // Each failed attempt logs its own error.
                Restore::Failed(..) => warnings.note(None),
                Restore::NotTried | Restore::Built => warnings.note(Some(problem)),
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Reports why the server has no member, in its status and to `force-new-cluster --online`.
    fn report_waiting(&self, problem: &Explanation) {
        if let Some(pending) = Pending::receive(&self.path) {
            let refusal = anyhow!(problem.context("this server has no member"));
            pending.respond(Err(refusal), Vec::new());
        }
        self.lock_for_requests();
        *self.status.problem.lock() = Some(problem.clone());
    }

    /// Builds a store from `--restore-from`, unless the server has data. For a while after a
    /// failure, it returns that failure without another attempt.
    async fn try_restore(&self, own: &Member, has_data: bool, restore: &mut Restore) -> Attempt {
        if has_data {
            return Attempt::NothingToRestore;
        }
        if let Restore::Failed(at, problem) = restore
            && at.elapsed() < timers::RESTORE_PAUSE.get()
        {
            return Attempt::Failed(problem.clone());
        }

        match self.restore(own, None).await {
            Ok(true) => {
                *restore = Restore::Built;
                Attempt::Built
            }
            Ok(false) => {
                *restore = Restore::NotTried;
                Attempt::NothingToRestore
            }
            Err(error) => {
                let problem = "cannot restore --restore-from, so the cluster does not start";
                let problem = format!("{problem}: {error:#}");
                tracing::error!("{problem}");
                *restore = Restore::Failed(Instant::now(), problem.clone());
                Attempt::Failed(problem)
            }
        }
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
        let recorded =
            crate::runtime::task::spawn_blocking(move || record_generation(&path, generation));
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
