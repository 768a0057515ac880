//! Responds to `force-new-cluster --online`.
//!
//! A server whose member runs decides twice. The first decision is made with the member running, so
//! that a refusal or a dry run disturbs nothing. If it yields a plan, the server stops the member
//! and leaves the request without a response. It then finds the same request again and decides
//! anew, because the log could grow until the member had stopped. Only that plan is carried out.

use super::decide::advice::{Choice, choices, explain};
use super::decide::recovery::{Archived, Keep, Plan, Refusal, has_recent_contact, plan};
use super::decide::{review::Reason, survey::Survey};
use super::request::{Pending, Recovered};
use super::{Event, Manager, POLL_INTERVAL};
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::snapshot::raise_revision;
use crate::peer::raft::Described;
use crate::store::local::aside;
use crate::store::raft::directory::force_new_cluster::{Force, force};
use crate::store::raft::running::liveness::CONTACT_TIME;
use crate::store::raft::{Abandoned, Facts, Member, Raft};
use anyhow::{Context, Result, bail, ensure};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long the command waits for each read of the archive, if the plan does not depend on it.
const UNUSED_ARCHIVE_WAIT: Duration = Duration::from_secs(3);
/// The same limit if the command must find out whether the archive is newer than the member.
const COMPARED_ARCHIVE_WAIT: Duration = Duration::from_secs(15);
/// The same limit if the archive is to be restored.
pub(super) const RESTORED_ARCHIVE_WAIT: Duration = Duration::from_secs(300);
/// How long the command waits for the other servers to report a revision that has just been raised.
const REVISION_WAIT: Duration = Duration::from_secs(5);

/// The member that the server compares with the others.
#[derive(Clone, Copy)]
pub(super) enum Subject<'a> {
    Running(&'a Raft),
    Stopped(&'a Facts),
}

/// Describes a restore that takes the place of the stopped member.
pub(super) struct Replacement<'a> {
    /// The command that has asked for the restore.
    pub(super) pending: &'a Pending,
    /// The data of other servers that the operator gives up with it.
    pub(super) abandoned: Vec<Abandoned>,
}

impl Manager {
    /// Fails if a running member has stopped.
    pub(super) async fn describe(&self, subject: Subject<'_>) -> Result<Described> {
        let mut described = match subject {
            Subject::Running(raft) => Described::of(raft).await?,
            Subject::Stopped(facts) => Described::of_member(facts.clone(), &self.path),
        };
        described.report.complete(&self.status);
        Ok(described)
    }

    pub(super) async fn respond_while_running(&self, raft: &Raft) -> ! {
        loop {
            if let Some(pending) = Pending::receive(&self.path) {
                let subject = Subject::Running(raft);
                let mut history_choices = Vec::new();
                let archived = self.archived(subject, &pending).await;
                match self
                    .decide(subject, &pending, &archived, &mut history_choices)
                    .await
                {
                    Ok(_) if !pending.request.dry_run => self.stop(raft).await,
                    decided => {
                        pending.respond(decided.map(|(_, expected)| expected), history_choices)
                    }
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    pub(super) async fn respond_while_stopped(&self, facts: &Facts, pending: Pending) {
        let mut history_choices = Vec::new();
        let outcome = self.recover(facts, &pending, &mut history_choices).await;
        pending.respond(outcome, history_choices);
    }

    /// Compares the archive with the member, with a time limit that suits the request.
    async fn archived(&self, subject: Subject<'_>, pending: &Pending) -> Archived {
        let wait = match pending.request.keep {
            Keep::Own | Keep::Cluster => UNUSED_ARCHIVE_WAIT,
            Keep::Newest => COMPARED_ARCHIVE_WAIT,
            Keep::Archive => RESTORED_ARCHIVE_WAIT,
        };
        self.compare_archive(subject, wait, Some(pending)).await
    }

    /// Returns the plan and its expected result, and fills `history_choices` for the operator.
    /// Those are filled through an argument, because the response lists them after a refusal too.
    ///
    /// Fails with the text of the refusal. If its cause may pass within seconds, the server first
    /// repeats the survey for a while.
    async fn decide(
        &self,
        subject: Subject<'_>,
        pending: &Pending,
        archived: &Archived,
        history_choices: &mut Vec<Choice>,
    ) -> Result<(Plan, Recovered)> {
        let started = Instant::now();
        let id = self.describe(subject).await?.report.id;

        loop {
            let may_wait = started.elapsed() < CONTACT_TIME;
            let replies = self.survey_in_time(id).await;
            let described = self.describe(subject).await?;
            let mut survey = Survey::new(&self.server, &described, &replies);
            self.probe(&mut survey).await;

            pending.keep_alive()?;
            *history_choices = choices(&survey, archived);
            match plan(&survey, pending.request, archived) {
                // The others may just have failed, or may be restarting for the same command.
                Err(Refusal::Alive(_)) if may_wait && has_recent_contact(&survey) => {}
                // The running cluster may have missed one survey, or be electing a leader.
                Err(Refusal::NothingToJoin) if may_wait => {}
                // The operator may just have raised the revision, which is reported with a delay.
                Err(Refusal::RevisionBehind) if started.elapsed() < REVISION_WAIT => {}
                Err(refusal) => bail!(explain(&survey, refusal)),
                Ok(plan) => {
                    let expected = Recovered::expected(survey.own, &plan);
                    return Ok((plan, expected));
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Decides about the stopped member, and carries the plan out. Nothing is changed if the data
    /// directory has been replaced since the command began, because the plan is about other data.
    async fn recover(
        &self,
        facts: &Facts,
        pending: &Pending,
        history_choices: &mut Vec<Choice>,
    ) -> Result<Recovered> {
        const CHANGED: &str = "the data directory has changed during the command";
        let subject = Subject::Stopped(facts);
        let directory_identity = aside::identity(&self.path);
        let archived = self.archived(subject, pending).await;
        let (plan, mut recovered) = self
            .decide(subject, pending, &archived, history_choices)
            .await?;
        ensure!(aside::identity(&self.path) == directory_identity, CHANGED);
        if pending.request.dry_run {
            return Ok(recovered);
        }

        match plan {
            Plan::Force(abandoned) => {
                let options = Force {
                    dry_run: false,
                    even_if_alone: true,
                    raise_revision: Some(raise_revision),
                    term: recovery_term(),
                    abandoned,
                };
                let forced = self.on_disk(move |path| force(path, options)).await?;
                recovered = forced.context("the member has not been forced")?.into();
            }
            Plan::Restore(abandoned) => {
                let own = Member {
                    id: rand::random_range(1..=u64::MAX),
                    peer_urls: self.server.urls.clone(),
                    ..Member::default()
                };
                let replacement = Replacement { pending, abandoned };
                let is_built = self.restore(&own, Some(replacement)).await?;
                ensure!(is_built, "the archive holds no backup");

                // The other members may have come back during the restore.
                self.decide(subject, pending, &archived, history_choices)
                    .await?;
                ensure!(aside::identity(&self.path) == directory_identity, CHANGED);

                self.set_aside(Reason::Abandoned).await?;
                self.finish_restore().await?;
                recovered.member_id = format!("{:x}", own.id);
            }
            Plan::Join => self.set_aside(Reason::Abandoned).await?,
        }

        self.advance(Event::Reset);
        tracing::warn!(kept = ?recovered.kept, "carried out force-new-cluster");
        Ok(recovered)
    }
}
