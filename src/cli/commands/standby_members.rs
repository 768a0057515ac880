//! Finds the members of a standby, whose leader serves `kvtool promote` and `kvtool resync`.

use crate::client::endpoint::{ClientArgs, Endpoint};
use crate::client::{Client, ConnectError, Dialer};
use crate::error::Error;
use crate::pb::etcdserverpb::{MemberListRequest, StatusRequest};
use crate::pb::kvtool::admin::v1::{StandbyRecord, StandbyStatus};
use crate::retry::Backoff;
use crate::upstream::SourceError;
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use std::time::Duration;
use tonic::Status;

/// How long a command waits for the standby to have a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// A member of the standby that has responded.
pub(super) struct Member {
    pub(super) client: Client,
    id: u64,
    cluster: u64,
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
    async fn ask(dialer: &Dialer, endpoint: &Endpoint) -> Result<Self, SourceError> {
        let mut client = dialer.connect_to(endpoint).await?;
        let request = client.request(StatusRequest {});
        let own = client.maintenance.status(request).await?.into_inner();
        let header = own.header.unwrap_or_default();
        let status = client.standby_status().await?.ok_or(Error::NotStandby)?;
        Ok(Self {
            client,
            id: header.member_id,
            cluster: header.cluster_id,
            is_leader: own.leader == header.member_id,
            status,
        })
    }
}

impl Members {
    /// Asks the given endpoints, and the other members at their client URLs.
    pub(super) async fn find(dialer: &Dialer, args: &ClientArgs) -> Result<Self> {
        let asked = dialer.endpoints().iter().map(|it| Member::ask(dialer, it));
        let (mut reached, mut failures) = (Vec::new(), Vec::new());
        for (member, endpoint) in join_all(asked).await.into_iter().zip(dialer.endpoints()) {
            match member {
                Ok(member) => reached.push(member),
                Err(error) if error.is_transient() => failures.push(error.message()),
                Err(error) => return Err(error.context(endpoint.url()).into()),
            }
        }
        let first = reached
            .first()
            .ok_or(ConnectError::new(failures.join("; ")))?;
        let (mut client, cluster) = (first.client.clone(), first.cluster);
        let is_one = reached.iter().all(|it| it.cluster == cluster);
        ensure!(
            is_one,
            Status::invalid_argument("--endpoints names more than one standby")
        );
        let request = client.request(MemberListRequest::default());
        let mut problems = Vec::new();
        let list = client.cluster.member_list(request).await?.into_inner();
        for listed in list.members {
            for endpoint in listed.client_ur_ls.iter().flat_map(|it| args.endpoint(it)) {
                if reached.iter().all(|it| it.id != listed.id) {
                    let member = Member::ask(dialer, &endpoint).await.ok();
                    reached.extend(member.filter(|it| (it.cluster, it.id) == (cluster, listed.id)));
                }
            }
            let problem = match reached.iter().find(|it| it.id == listed.id) {
                Some(member) => member.status.errors.first().map(String::as_str),
                None => Some("does not respond"),
            };
            problems
                .extend(problem.map(|it| format!("the standby's member {:?} {it}", listed.name)));
        }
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
        args: &ClientArgs,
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
            *self = Self::find(dialer, args).await?;
        }
    }
}

/// Returns whether the leader has changed, or another command has just promoted the standby.
fn has_role_changed(error: &SourceError) -> bool {
    error.status().is_some_and(|status| {
        let error = Error::relayed(status.code(), status.message());
        matches!(error, Error::NotLeader | Error::NotStandby)
    })
}
