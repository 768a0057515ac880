//! What a server does while its member runs: the leader changes the membership, and every member
//! compares itself with the other servers.

use super::decide::advice::diagnose;
use super::decide::leader::{Leader, Removal, Shortfall, shortfall};
use super::decide::review::{Verdict, committed_elsewhere, review};
use super::decide::survey::Survey;
use super::{Manager, POLL_INTERVAL, Warnings};
use crate::mvcc::keyspace::{Layout, State, clock::now_ms, standby::StandbyRecord};
use crate::peer::raft::{Described, Traffic};
use crate::runtime::timers;
use crate::store::raft::directory::replaced;
use crate::store::raft::running::liveness;
use crate::store::raft::{Change, NotChanged, Raft};
use crate::store::{Consistency, Store, View};
use std::future::pending;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often a member confirms that it has a quorum.
const QUORUM_INTERVAL: Duration = Duration::from_secs(1);
/// How long the cluster may differ from the desired one before the status reports a shortfall.
const SHORTFALL_GRACE: Duration = Duration::from_secs(15);
/// The same limit while a server is joining, which takes long if there is much data to copy.
const JOIN_GRACE: Duration = Duration::from_secs(600);

impl Manager {
    /// Runs a round whenever this member is the leader.
    pub(super) async fn lead(&self, raft: &Raft, traffic: &Traffic) -> ! {
        let mut warnings = Warnings::default();
        // The applied index of the previous round, which a learner must reach to be promoted.
        let mut earlier = raft.progress().applied;
        loop {
            let applied = raft.progress().applied;
            let leadership = *raft.leadership().borrow();
            if leadership.leads() {
                let obstacle = self.change_members(raft, traffic, earlier).await;
                warnings.note(obstacle.map(Into::into));
            } else {
                self.status.is_removing.store(false, SeqCst);
                warnings.note(None);
            }
            earlier = applied;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Makes the membership changes of one round. Returns what the leader waits for, if anything.
    async fn change_members(&self, raft: &Raft, traffic: &Traffic, earlier: u64) -> Option<String> {
        let cluster = raft.members().borrow().clone();
        let peers = traffic.get();
        let connected = peers.iter().filter(|(_, peer)| peer.is_connected());
        let leader = Leader {
            id: raft.id(),
            cluster: &cluster,
            desired: self.refresh_desired(),
            keeps_all: self.is_in_memory,
            connected: &Vec::from_iter(connected.map(|(id, _)| *id)),
            earlier,
        };

        let replies = self
            .survey(raft.id(), |server| leader.must_ask(server))
            .await;
        let described = Described::of(raft).await.ok()?;
        let survey = Survey::new(&self.server, &described, &replies);

        let mut refusal = None;
        for (server, changes) in leader.advances(&survey) {
            for change in changes {
                let (member, log_message) = match &change {
                    Change::Add(learner) => (learner.id, "added an empty server as a learner"),
                    Change::Promote(id) => (*id, "promoted a learner that has caught up"),
                    Change::Remove(id) => (*id, "removed a member that has lost its data"),
                    Change::Update(_) | Change::Publish(_) => continue,
                };
                if let Err(error) = apply(raft, change, member, &server.urls, log_message).await {
                    let name = &server.name;
                    refusal = Some(format!("{name} cannot become a voting member yet: {error}"));
                    break;
                }
            }
        }

        let removal = leader.removal(&survey);
        let is_removing = matches!(removal, Removal::Remove(_));
        let was_removing = self.status.is_removing.swap(is_removing, SeqCst);
        match removal {
            Removal::None => refusal,
            // A server that is about to stop may be counting on the voter that is to be removed. So
            // the first round only announces the removal, and a later one acts on a new survey.
            // Then either that server sees the announcement, or the leader sees that it is leaving.
            Removal::Remove(_) if !was_removing => refusal,
            Removal::Wait(problem) => Some(problem),
            Removal::TransferTo(id) => raft
                .transfer_to_healthy(id)
                .await
                .err()
                .map(|error| error.to_string()),
            Removal::Remove(id) => {
                let member = &cluster.members[&id];
                let log_message = "removed a member that is not desired";
                let removed =
                    apply(raft, Change::Remove(id), id, &member.peer_urls, log_message).await;
                let error = removed.err()?;
                Some(format!("{} cannot be removed yet: {error}", member.name))
            }
        }
    }

    /// Reports what is wrong with the cluster, and stops the member if it must not run.
    pub(super) async fn watch(&self, raft: &Raft) -> ! {
        let mut warnings = Warnings::default();
        let mut shortfall_since = None;
        loop {
            let desired = self.refresh_desired();
            let replies = self.survey_in_time(raft.id()).await;
            let Ok(described) = Described::of(raft).await else {
                pending::<!>().await;
            };
            let mut survey = Survey::new(&self.server, &described, &replies);

            // The log of a running member can grow after the comparison, so this verdict only stops
            // the member. What becomes of its data is decided by another review after that.
            if review(&survey, self.is_complete(&survey)) != Verdict::Run {
                self.stop(raft).await;
            }
            if self.is_in_memory {
                self.pause(raft, described.report.has_leader).await;
                continue;
            }

            self.note_committed(committed_elsewhere(&survey));
            self.probe(&mut survey).await;
            if let Some(history) = &described.report.history {
                *self.status.replaced.lock() = replaced::not_contained(&self.path, history);
            }

            let no_space = described.report.no_space.as_ref().map(|cause| {
                format!("the cluster's data does not fit on this server's disk: {cause}").into()
            });
            let (problem, short) = if described.report.has_leader {
                (None, shortfall(&survey, desired))
            } else {
                (no_space.or_else(|| diagnose(&survey)), None)
            };
            self.report_shortfall(short.as_ref(), &mut shortfall_since);
            self.status.problem.lock().clone_from(&problem);

            let is_settled = described.report.has_leader && short.is_none();
            let is_leader = raft.leadership().borrow().leads();
            let shortfall_text = match short {
                Some(short) if is_leader => Some(short.text.into()),
                _ => None,
            };
            warnings.note(problem.or(shortfall_text));
            self.pause(raft, is_settled).await;
        }
    }

    /// Puts a shortfall in the status once it has outlasted its grace period. `since` keeps the time
    /// from which there has been one.
    fn report_shortfall(&self, short: Option<&Shortfall>, since: &mut Option<Instant>) {
        let Some(short) = short else {
            *since = None;
            *self.status.shortfall.lock() = None;
            return;
        };

        let grace = if short.is_joining {
            JOIN_GRACE
        } else {
            SHORTFALL_GRACE
        };
        let is_overdue = since.get_or_insert_with(Instant::now).elapsed() > grace;
        *self.status.shortfall.lock() = is_overdue.then(|| short.text.clone());
    }

    /// Keeps recording when the member last had a quorum. After a `force-new-cluster` elsewhere,
    /// that time shows whether this side has gone on serving.
    ///
    /// Knowing a leader proves nothing, because a process that was frozen still remembers one when
    /// it resumes. So the member makes a linearizable read, which a quorum must confirm.
    pub(super) async fn note_quorum(&self, raft: &Raft) -> ! {
        loop {
            let time_ms = now_ms();
            if raft.has_current_leader()
                && let Ok(view) = raft.view(Consistency::Linearizable).await
            {
                let revision = self.revision_in(raft, &View::Local(view)).await;
                *self.status.revision.lock() = revision;
                self.status.liveness.lock().note_quorum(time_ms);
                let served_ms = self.status.liveness.lock().served_ms;
                // An error is ignored here, because the member itself reports a disk that fails.
                let save = move |path: &_| Ok(liveness::save_served(path, served_ms));
                let _ = self.on_disk(save).await;
            }
            sleep(QUORUM_INTERVAL).await;
        }
    }

    /// Returns the revision of the server's own instance. Returns `None` if it cannot be read, or
    /// if the instance is a standby that has not been promoted.
    async fn revision_in(&self, raft: &Raft, view: &View) -> Option<i64> {
        let store = Store::Raft(raft.clone());
        let layout = Layout::new(store.find_instance(&self.instance).await.ok()??);
        let standby = StandbyRecord::load(view, &layout).await.ok()?;
        let state = State::decode(view.get(&layout.state()).await.ok()??).ok()?;

        let follows_source = standby.is_some_and(|record| !record.is_promoted());
        if follows_source {
            return None;
        }
        Some(state.revision)
    }

    /// Waits until the next survey is due. The long interval applies only while the cluster is as
    /// desired (`is_settled`), and ends early if the leader or a voter is lost, or the size
    /// changes.
    async fn pause(&self, raft: &Raft, is_settled: bool) {
        let due = Instant::now() + timers::SURVEY_INTERVAL.get();
        let size = self.refresh_desired().len();
        let voters = || raft.members().borrow().voters().count();
        loop {
            self.lock_for_requests();
            sleep(POLL_INTERVAL).await;

            let is_unchanged = raft.has_current_leader()
                && self.refresh_desired().len() == size
                && voters() >= size;
            if !is_settled || !is_unchanged || due <= Instant::now() {
                return;
            }
        }
    }
}

/// Changes the membership, and logs the message `done` if that succeeds.
async fn apply(
    raft: &Raft,
    change: Change,
    member: u64,
    urls: &[String],
    done: &str,
) -> Result<(), NotChanged> {
    raft.change(change).await?;
    tracing::info!(
        member = format!("{member:x}"),
        urls = urls.join(","),
        "{done}"
    );
    Ok(())
}
