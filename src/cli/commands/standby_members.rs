//! Finds the members of a standby, whose leader serves `kvtool promote` and `kvtool resync`.

use crate::client::errors::error_message;
use crate::client::survey::{self, Problem, Role, Survey};
use crate::client::{Client, ConnectError, Dialer};
use crate::error::Error;
use crate::pb::kvtool::admin::v1::{StandbyRecord, StandbyStatus};
use crate::retry::{Backoff, may_succeed_later};
use crate::upstream::SourceError;
use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use std::time::Duration;
use tonic::Status;

/// How long a command waits for the standby to have a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// A member of the standby that has responded.
pub(super) struct Member {
    pub(super) client: Client,
    pub(super) is_leader: bool,
    pub(super) status: StandbyStatus,
}

/// The members of the standby, and what is wrong with them.
pub(super) struct Members {
    pub(super) reached: Vec<Member>,
    pub(super) problems: Vec<String>,
}

pub(super) fn record_of(status: &StandbyStatus) -> StandbyRecord {
    status.record.unwrap_or_default()
}

impl Member {
    async fn ask(member: &survey::Member) -> Result<Self> {
        let server = member.reached.as_ref();
        let server = server.map_err(|problem| ConnectError::new(problem.to_string()))?;
        let status = server.client.standby_status().await?;
        Ok(Self {
            client: server.client.clone(),
            is_leader: server.role() == Role::Leader,
            status: status.ok_or(Error::NotStandby)?,
        })
    }
}

impl Members {
    /// Asks all members. Fails if none responds, or a given endpoint rejects the client.
    pub(super) async fn find(dialer: &Dialer) -> Result<Self> {
        let client = dialer.connect().await?;
        match client.standby_status().await {
            Err(status) if may_succeed_later(&status) => {}
            status => ensure!(status?.is_some(), Error::NotStandby),
        }
        let list = survey::list(&client).await?;
        let cluster = list.header.unwrap_or_default().cluster_id;
        let survey = Survey::take(dialer, list, Duration::MAX).await;
        let is_balanced = (survey.given.iter()).all(|it| matches!(it, Err(Problem::Balanced(_))));
        for (server, endpoint) in survey.given.into_iter().zip(dialer.endpoints()) {
            if let Err(Problem::Rejected(_, status)) = server {
                return Err(status).context(endpoint.url().to_owned());
            }
            ensure!(
                server
                    .ok()
                    .is_none_or(|server| server.id.cluster == cluster),
                Status::invalid_argument("--endpoints names more than one standby")
            );
        }
        let asked = join_all(survey.members.iter().map(Member::ask)).await;
        let problems = Vec::from_iter(survey.members.iter().zip(&asked).filter_map(problem_of));
        let has_any = asked.iter().any(Result::is_ok);
        if is_balanced && !has_any {
            // A follower refuses what only the leader may do, and the request is then repeated.
            let status = client.standby_status().await?.ok_or(Error::NotStandby)?;
            let reached = vec![Member {
                client,
                is_leader: true,
                status,
            }];
            return Ok(Self { reached, problems });
        }
        let reached = asked.into_iter().filter(|asked| asked.is_ok() || !has_any);
        let reached = reached.collect::<Result<_>>()?;
        Ok(Self { reached, problems })
    }

    /// Returns the newest record that a member has.
    pub(super) fn record(&self) -> StandbyRecord {
        let records = self.reached.iter().map(|it| record_of(&it.status));
        let newest = records.reduce(|one, other| if other.is_after(&one) { other } else { one });
        newest.unwrap_or_default()
    }

    pub(super) fn leader(&self) -> Result<&Member, Status> {
        let text = "cannot find the standby's leader: check that the standby has a quorum, and name \
                    all of its members in --endpoints";
        let leader = self.reached.iter().find(|it| it.is_leader);
        leader.ok_or_else(|| Status::unavailable(text))
    }

    /// Makes a request. While the leader changes, it looks up the members again and repeats the
    /// request.
    pub(super) async fn retry<T>(
        &mut self,
        dialer: &Dialer,
        request: impl AsyncFn(&Self) -> Result<T>,
    ) -> Result<T> {
        let mut backoff = Backoff::for_command(ELECTION_TIMEOUT);
        loop {
            match request(self).await.map_err(SourceError::from) {
                Err(error)
                    if (error.is_transient() || has_role_changed(&error))
                        && backoff.may_retry() =>
                {
                    backoff.pause().await
                }
                response => return Ok(response?),
            }
            *self = Self::find(dialer).await?;
        }
    }
}

fn problem_of((member, asked): (&survey::Member, &Result<Member>)) -> Option<String> {
    let name = &member.listed.name;
    let role = member.reached.as_ref().map(survey::Reached::role).ok();
    let problem = match asked {
        Ok(_) if role == Some(Role::Leaderless) => "knows no leader".to_owned(),
        Ok(asked) => asked.status.errors.first()?.clone(),
        Err(error) => format!("does not respond ({})", error_message(error)),
    };
    Some(format!("the standby's member {name:?} {problem}"))
}

/// Returns whether the leader has changed, or another command has just promoted the standby.
fn has_role_changed(error: &SourceError) -> bool {
    error.status().is_some_and(|status| {
        let error = Error::relayed(status.code(), status.message());
        matches!(error, Error::NotLeader | Error::NotStandby)
    })
}
