//! Finds the members of a standby, whose leader serves `kvtool promote` and `kvtool resync`.
//!
//! Usually each member is reached at the client URL that it advertises. Two setups hide them:
//!
//! - A TCP load balancer passes each connection to one member, so the command connects repeatedly
//!   until it has met them all.
//! - A gRPC proxy passes each request to any member, so no member can be addressed. The command
//!   then sends its request to the proxy, and repeats it until it reaches the leader.

use crate::client::endpoint::Endpoint;
use crate::client::errors::error_message;
use crate::client::survey::{self, Problem, Reached, Role, Survey};
use crate::client::{Client, ConnectError, Dialer};
use crate::copy::upstream::SourceError;
use crate::error::Error;
use crate::error::retry::{Backoff, may_succeed_later};
use crate::pb::etcdserverpb::MemberListResponse;
use crate::pb::kvtool::admin::v1::{StandbyRecord, StandbyStatus};
use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use std::iter::repeat_n;
use std::time::{Duration, Instant};
use tonic::Status;

/// How long a command waits for the standby to have a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);
/// How many connections for each member are made through a load balancer. Three members get 36
/// connections. A balancer that picks at random then misses one of them with a probability of
/// 3 * (2/3)^36, or about once in 700,000 times.
const BALANCER_ROUNDS: usize = 12;
/// No further round begins after this time, because each one waits for any member that is frozen.
const BALANCER_TIMEOUT: Duration = Duration::from_secs(3);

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
        // A server that is no standby is refused early. A transient error is left to the survey.
        match client.standby_status().await {
            Err(status) if may_succeed_later(&status) => {}
            status => ensure!(status?.is_some(), Error::NotStandby),
        }

        let list = survey::list(&client).await?;
        let cluster = list.header.unwrap_or_default().cluster_id;
        let mut survey = Survey::take(dialer, list.clone(), Duration::MAX).await;
        reach_through_balancers(dialer, &list, &mut survey).await;

        let is_balanced =
            (survey.given.iter()).all(|server| matches!(server, Err(Problem::Balanced(_))));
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

        let responses = join_all(survey.members.iter().map(Member::ask)).await;
        let problems = Vec::from_iter(survey.members.iter().zip(&responses).filter_map(problem_of));
        let has_any = responses.iter().any(Result::is_ok);
        if is_balanced && !has_any {
            // Only a proxy can be reached, so its connection stands in for the leader. If it passes
            // a request to a follower, that member refuses it, and `retry` sends it again.
            let status = client.standby_status().await?.ok_or(Error::NotStandby)?;
            let reached = vec![Member {
                client,
                is_leader: true,
                status,
            }];
            return Ok(Self { reached, problems });
        }

        // Members that have failed are left out. If all have, the first error is returned.
        let reached = responses
            .into_iter()
            .filter(|response| response.is_ok() || !has_any);
        let reached = reached.collect::<Result<_>>()?;
        Ok(Self { reached, problems })
    }

    /// Returns the newest record that a member has.
    pub(super) fn record(&self) -> StandbyRecord {
        let records = self.reached.iter().map(|member| record_of(&member.status));
        let newest = records.reduce(|one, other| if other.is_after(&one) { other } else { one });
        newest.unwrap_or_default()
    }

    pub(super) fn leader(&self) -> Result<&Member, Status> {
        let text = "cannot find the standby's leader: check that the standby has a quorum, and name \
                    all of its members in --endpoints";
        let leader = self.reached.iter().find(|member| member.is_leader);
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

/// Connects again to the URLs that may belong to a TCP load balancer, which passes each connection
/// to another member, until all members have been reached.
async fn reach_through_balancers(dialer: &Dialer, list: &MemberListResponse, survey: &mut Survey) {
    let endpoints = possible_balancers(dialer, list, survey);
    let connect = async |endpoint: &Endpoint| {
        let client = dialer.connect_to(endpoint).await.ok()?;
        let server = Reached::over(client).await.ok()?;
        // A gRPC proxy picks a member for each request, so its connection stands for none.
        server.confirm().await.ok()?;
        Some(server)
    };

    let started = Instant::now();
    for _ in 0..BALANCER_ROUNDS {
        if !survey.members.iter().any(is_missing) || started.elapsed() > BALANCER_TIMEOUT {
            return;
        }

        // A balancer that picks the least busy member might give the same one to consecutive
        // connections. So each round opens one connection per member at the same time.
        let attempts = endpoints
            .iter()
            .flat_map(|endpoint| repeat_n(endpoint, survey.members.len()));
        let servers = Vec::from_iter(join_all(attempts.map(connect)).await.into_iter().flatten());
        if servers.is_empty() {
            return;
        }

        for member in survey
            .members
            .iter_mut()
            .filter(|member| is_missing(member))
        {
            if let Some(server) = servers.iter().find(|server| server.id == member.id) {
                member.reached = Ok(server.clone());
            }
        }
    }
}

/// Returns the URLs that several members advertise, and the given ones that none advertises.
fn possible_balancers(
    dialer: &Dialer,
    list: &MemberListResponse,
    survey: &Survey,
) -> Vec<Endpoint> {
    let advertisers = |endpoint: &Endpoint| survey::advertisers(list, endpoint.url()).len();
    let given = survey.given.iter().flatten();
    let mut endpoints = Vec::from_iter(given.map(|server| server.client.endpoint().clone()));
    endpoints.retain(|endpoint| advertisers(endpoint) == 0);

    for member in &list.members {
        for endpoint in survey::advertised(dialer, &member.client_ur_ls).unwrap_or_default() {
            let is_new = endpoints.iter().all(|known| known.url() != endpoint.url());
            if is_new && advertisers(&endpoint) > 1 {
                endpoints.push(endpoint);
            }
        }
    }
    endpoints
}

/// Returns whether the member has started, but has not been reached.
fn is_missing(member: &survey::Member) -> bool {
    member.reached.is_err() && !member.listed.client_ur_ls.is_empty()
}

fn problem_of((member, response): (&survey::Member, &Result<Member>)) -> Option<String> {
    let name = &member.listed.name;
    let role = member.reached.as_ref().map(Reached::role).ok();
    let problem = match response {
        Ok(_) if role == Some(Role::Leaderless) => "knows no leader".to_owned(),
        Ok(response) => response.status.errors.first()?.clone(),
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
