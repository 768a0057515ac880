//! What a server does with a member that does not run: it asks the other servers whether the member
//! may start, and carries out `force-new-cluster --online`.

use super::decide::recovery::{Keep, Plan, choices, diagnose, is_rolled_back, plan};
use super::decide::review::{Reason, Verdict, committed_elsewhere, review};
use super::decide::survey::Survey;
use super::request::{Pending, Recovered, Request, Response};
use super::{Manager, POLL_INTERVAL, Warnings};
use crate::api::raft::Described;
use crate::api::transport::listener::Listener;
use crate::mvcc::snapshot::raise_revision;
use crate::server::member::Identity;
use crate::store::local::aside;
use crate::store::raft::force_new_cluster::{Force, force};
use crate::store::raft::{Facts, Member, Stopped, marker, replaced};
use anyhow::{Context, Result, anyhow, ensure};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The contents of the files that keep a member from starting, for people.
const FORKED: &str = "Another server has a history that may lack entries of this member.";
const OUTDATED: &str = "Other servers have gone on without this member.";
/// How long an unavailable archive delays the start of a sole voter.
const ARCHIVE_WAIT: Duration = Duration::from_secs(5);

impl Manager {
    /// Waits until the member in the data directory may start. Returns `None` if the server must look
    /// at its data directory again.
    pub(super) async fn review_member(&self, listeners: &[Listener]) -> Result<Option<Identity>> {
        // Opening the member reports the error, or repairs the state. A marker still stops it.
        let Ok(mut facts) = self.on_disk(Stopped::facts).await else {
            return Ok(Some(Identity::default()));
        };
        self.check_owner(&facts.members, facts.id)?;
        if self.was_expelled.swap(false, Ordering::Relaxed) {
            self.mark(&mut facts, Verdict::Outdated);
        }
        let described = watch::Sender::new(Described::of_member(facts.clone(), &self.path));
        tokio::select! {
            reviewed = self.await_verdict(facts, &described) => reviewed,
            never = self.announce(listeners, &described) => match never {},
        }
    }

    async fn await_verdict(
        &self,
        mut facts: Facts,
        announced: &watch::Sender<Described>,
    ) -> Result<Option<Identity>> {
        let (mut warnings, directory) = (Warnings::default(), aside::identity(&self.path));
        loop {
            self.take_requests();
            let pending = Pending::receive(&self.path);
            let replies = self.survey_in_time(facts.id).await;
            if aside::identity(&self.path) != directory || self.was_forced(&facts).await {
                return Ok(None);
            }
            let mut described = Described::of_member(facts.clone(), &self.path);
            described.report.complete(&self.status);
            let survey = Survey::new(&self.server, &described, &replies);
            let must_wait = self.may_be_restarting(&survey);
            if let Some(pending) = pending {
                if !must_wait && self.recover(&survey, &facts, pending).await {
                    return Ok(None);
                }
            } else {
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
            }
            let problem = diagnose(&survey);
            self.status.problem.lock().clone_from(&problem);
            warnings.note(problem);
            sleep(POLL_INTERVAL).await;
        }
    }

    /// A sole voter may have no server to ask whether its directory is an old copy.
    async fn is_behind_archive(&self, survey: &Survey<'_>, facts: &Facts) -> bool {
        facts.members.voters().map(|it| it.id).eq([facts.id])
            && is_rolled_back(survey.own, &self.compare_archive(facts, ARCHIVE_WAIT).await)
    }

    /// Returns whether the offline command has changed a member that waits, and removed its markers.
    async fn was_forced(&self, facts: &Facts) -> bool {
        let is_marked = marker::is_forked(&self.path) || marker::is_rolled_back(&self.path);
        if is_marked || !(facts.is_forked || facts.is_outdated) {
            return false;
        }
        // The marker is also missing if the disk is full.
        let now = self.on_disk(Stopped::facts).await;
        now.is_ok_and(|now| now.history != facts.history)
    }

    /// Makes a verdict last, because the server that has caused it may be silent at the next start.
    fn mark(&self, facts: &mut Facts, verdict: Verdict) {
        let (is_marked, file, text) = match verdict {
            Verdict::Forked => (&mut facts.is_forked, marker::FORKED, FORKED),
            _ => (&mut facts.is_outdated, marker::ROLLED_BACK, OUTDATED),
        };
        if !std::mem::replace(is_marked, true) {
            marker::write(&self.path, file, text);
        }
    }

    async fn set_aside(&self, reason: Reason) -> Result<()> {
        tracing::warn!(
            kept = %self.path.join("replaced").display(),
            %reason,
            "moving the data aside and starting empty, which needs no command; delete that data \
             when it is no longer needed"
        );
        self.on_disk(replaced::set_aside).await
    }

    /// Responds to the command. Returns whether the data directory may have changed.
    async fn recover(&self, survey: &Survey<'_>, facts: &Facts, pending: Pending) -> bool {
        let (request, archived) = (
            pending.request,
            self.compare_archive(facts, Duration::MAX).await,
        );
        let choices = choices(survey, &archived);
        if !pending.is_awaited() {
            return false;
        }
        let plan = plan(survey, request.keep, &archived);
        let acts = plan.is_ok() && !request.dry_run;
        let outcome = match plan {
            Ok(plan) => (self.carry_out(plan, facts, request).await)
                .map_err(|it| super::explain_restore(&it)),
            Err(refusal) => Err(refusal),
        };
        pending.respond(&Response { outcome, choices });
        acts
    }

    async fn carry_out(&self, plan: Plan, facts: &Facts, request: Request) -> Result<Recovered> {
        let mut recovered = Recovered {
            cluster_id: format!("{:x}", facts.members.cluster_id),
            member_id: format!("{:x}", facts.id),
            name: self.server.name.clone(),
            last_term: facts.last.0,
            last_index: facts.last.1,
            ..Recovered::default()
        };
        match plan {
            Plan::Force(abandoned) => {
                let options = Force {
                    dry_run: request.dry_run,
                    even_if_alone: true,
                    raise_revision: Some(raise_revision),
                    abandoned,
                };
                let forced = self.on_disk(move |path| force(path, options)).await?;
                recovered = forced.context("the member has not been forced")?.into();
            }
            Plan::Restore(abandoned) => {
                recovered.kept = Keep::Archive;
                if !request.dry_run {
                    let own = Member {
                        id: rand::random_range(1..=u64::MAX),
                        peer_urls: self.server.urls.clone(),
                        ..Member::default()
                    };
                    let directory = aside::identity(&self.path);
                    ensure!(
                        self.restore(&own, abandoned).await?,
                        "the archive holds no backup"
                    );
                    let changed = || anyhow!("the data directory has changed during the restore");
                    ensure!(aside::identity(&self.path) == directory, changed());
                    self.set_aside(Reason::Abandoned).await?;
                    self.finish_restore().await?;
                    recovered.member_id = format!("{:x}", own.id);
                }
            }
            Plan::Join => {
                recovered.kept = Keep::Cluster;
                if !request.dry_run {
                    self.set_aside(Reason::Abandoned).await?;
                }
            }
        }
        if !request.dry_run {
            tracing::warn!(kept = ?recovered.kept, "carried out force-new-cluster");
        }
        Ok(recovered)
    }
}
