//! What a server does with a member that does not run: it asks the other servers whether the member
//! may start.

use super::decide::advice::diagnose;
use super::decide::recovery::is_rolled_back;
use super::decide::review::{Reason, Verdict, committed_elsewhere, review};
use super::decide::survey::Survey;
use super::request::Pending;
use super::{Manager, POLL_INTERVAL, Subject, Warnings};
use crate::net::transport::acceptor::Acceptor;
use crate::peer::raft::Described;
use crate::server::membership::member::Identity;
use crate::store::local::aside;
use crate::store::raft::directory::{marker, replaced};
use crate::store::raft::{Facts, Stopped};
use anyhow::Result;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The texts in the marker files that keep a member from starting. They are meant for the operator.
const FORKED: &str = "Another server has a history that may lack entries of this member.";
const OUTDATED: &str = "Other servers have gone on without this member.";
/// How long an unavailable archive delays the start of a sole voter.
const ARCHIVE_WAIT: Duration = Duration::from_secs(5);

impl Manager {
    /// Waits until the member in the data directory may start. Returns `None` if the server must look
    /// at its data directory again.
    pub(super) async fn review_member(&self, peer_ports: &Acceptor) -> Result<Option<Identity>> {
        let Ok(facts) = self.on_disk(Stopped::facts).await else {
            // The member's state does not open. That can happen after a backup was copied over the
            // directory. If the member is also marked as rolled back, the leader has already shown
            // that it has more, so the server can start empty instead of waiting for a repair.
            let is_outdated = marker::is_rolled_back(&self.path) && !marker::is_forked(&self.path);
            if is_outdated && Stopped::is_waiting_for_repair(&self.path) {
                return self.set_aside(Reason::OutdatedCopy).await.map(|()| None);
            }

            // Opening the member reports the error, or repairs the state. A marker still stops it.
            return Ok(Some(Identity::default()));
        };

        self.check_owner(&facts.members, facts.id)?;
        let described = watch::Sender::new(Described::of_member(facts.clone(), &self.path));
        tokio::select! {
            reviewed = self.await_verdict(facts.clone(), &described) => reviewed,
            never = self.watch_backup(Subject::Stopped(&facts)) => never,
            never = self.announce(peer_ports, &described) => never,
        }
    }

    /// Reviews the member in rounds, until it may start or is set aside. A member that has forked
    /// or is outdated keeps waiting here, and the server reports why.
    async fn await_verdict(
        &self,
        mut facts: Facts,
        announced: &watch::Sender<Described>,
    ) -> Result<Option<Identity>> {
        let mut warnings = Warnings::default();
        let directory_identity = aside::identity(&self.path);
        loop {
            self.lock_for_requests();
            let replies = self.survey_in_time(facts.id).await;
            if aside::identity(&self.path) != directory_identity || self.was_forced(&facts).await {
                return Ok(None);
            }
            if let Some(pending) = Pending::receive(&self.path) {
                self.respond_while_stopped(&facts, pending).await;
                return Ok(None);
            }

            let described = self.describe(Subject::Stopped(&facts)).await?;
            let mut survey = Survey::new(&self.server, &described, &replies);
            match review(&survey, self.is_complete(&survey)) {
                Verdict::Run if self.is_behind_archive(&survey, &facts).await => {
                    tracing::warn!("--restore-from has writes that this data directory lacks");
                    self.mark(&mut facts, Verdict::Outdated);
                }
                Verdict::Run => {
                    self.note_committed(committed_elsewhere(&survey));
                    return Ok(Some(Identity::default()));
                }
                Verdict::SetAside(reason) => {
                    return self.set_aside(reason).await.map(|()| None);
                }
                verdict => self.mark(&mut facts, verdict),
            }

            announced.send_replace(Described::of_member(facts.clone(), &self.path));
            self.probe(&mut survey).await;
            let problem = diagnose(&survey);
            self.status.problem.lock().clone_from(&problem);
            warnings.note(problem);
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether the member is the only voter, and the archive shows that its directory is an
    /// old copy. Other members learn that from their peers, but a sole voter may have none to ask.
    async fn is_behind_archive(&self, survey: &Survey<'_>, facts: &Facts) -> bool {
        let is_sole_voter = facts.members.voters().map(|voter| voter.id).eq([facts.id]);
        if !is_sole_voter {
            return false;
        }

        let archived = self.compare_archive(Subject::Stopped(facts), ARCHIVE_WAIT, None);
        is_rolled_back(survey.own, &archived.await)
    }

    /// Returns whether the offline `force-new-cluster` has changed the member while it was waiting.
    /// That command removes the marker files, and `facts` is then out of date.
    async fn was_forced(&self, facts: &Facts) -> bool {
        let is_marked = marker::is_forked(&self.path) || marker::is_rolled_back(&self.path);
        let was_marked = facts.is_forked || facts.is_outdated;
        if is_marked || !was_marked {
            return false;
        }
        // A missing marker is no proof, because writing it fails on a full disk. So the history
        // must have changed too.
        let current = self.on_disk(Stopped::facts).await;
        current.is_ok_and(|current| current.history != facts.history)
    }

    /// Records a verdict in a marker file, because the server that has caused it may be silent at the
    /// next start.
    fn mark(&self, facts: &mut Facts, verdict: Verdict) {
        let (is_marked, file, text) = match verdict {
            Verdict::Forked => (&mut facts.is_forked, marker::FORKED, FORKED),
            _ => (&mut facts.is_outdated, marker::ROLLED_BACK, OUTDATED),
        };
        if !*is_marked {
            *is_marked = true;
            marker::write(&self.path, file, text);
        }
    }

    pub(super) async fn set_aside(&self, reason: Reason) -> Result<()> {
        tracing::warn!(
            kept = %self.path.join("replaced").display(),
            %reason,
            "moving the data aside and starting empty, which needs no command; delete that data \
             when it is no longer needed"
        );
        self.on_disk(replaced::set_aside).await
    }
}
