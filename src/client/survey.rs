//! Finds the members of a cluster, and a connection that leads to each of them alone.
//!
//! No URL proves who is behind it. A given endpoint may be a tunnel or a load balancer, and an
//! advertised URL such as `http://localhost:2379` may lead to another server from here.

use super::endpoint::{Endpoint, Unprotected};
use super::errors::error_message;
use super::host_url::HostUrl;
use super::{Client, Dialer, kine};
use crate::pb::etcdserverpb::{
    self as pb, MemberListRequest, MemberListResponse, ResponseHeader, StatusRequest,
    StatusResponse,
};
use crate::retry::may_succeed_later;
use anyhow::{Context, ensure};
use futures_util::future::{OptionFuture, join_all};
use std::time::Duration;
use tokio::time::timeout;
use tonic::Status;

/// The number of requests that must reach the same member. A proxy that picks one of two members at
/// random passes once in 65,536 times.
const SAMPLES: usize = 16;
/// The number of members that are polled besides the given endpoints.
const MEMBERS_MAX: usize = 64;
/// How long a command waits for a member that it asks only in order to give advice.
const ADVICE_TIMEOUT: Duration = Duration::from_secs(2);

/// Why a member has not been reached.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum Problem {
    #[error("it has no client URL, so it has not started yet")]
    NotStarted,
    #[error("{0}, or add it to --endpoints")]
    Unprotected(Unprotected),
    #[error("{0} leads to another server from here: give the member's address in --endpoints")]
    OtherServer(String),
    #[error("{0} leads to several members: give the address of each in --endpoints")]
    Balanced(String),
    #[error("{0}")]
    Rejected(String, Status),
    #[error("{0}")]
    Unreachable(String),
}

impl From<anyhow::Error> for Problem {
    fn from(error: anyhow::Error) -> Self {
        let message = error_message(&error);
        match error.downcast() {
            Ok(status) if !may_succeed_later(&status) => Self::Rejected(message, status),
            _ => Self::Unreachable(message),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Leader,
    Follower,
    Learner,
    Leaderless,
}

impl Role {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Learner => "learner",
            Self::Leaderless => "no leader",
        }
    }
}

/// The IDs of a server. Separate clusters can have members with the same ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) cluster: u64,
    pub(crate) member: u64,
}

impl Identity {
    pub(crate) fn of(header: Option<ResponseHeader>) -> Self {
        Self {
            cluster: header.unwrap_or_default().cluster_id,
            member: header.unwrap_or_default().member_id,
        }
    }
}

/// A server that has reported its status.
#[derive(Clone)]
pub(crate) struct Reached {
    pub(crate) id: Identity,
    pub(crate) client: Client,
    pub(crate) status: StatusResponse,
}

impl Reached {
    pub(crate) async fn over(mut client: Client) -> Result<Self, Status> {
        let request = client.request(StatusRequest {});
        let status = client.maintenance.status(request).await?.into_inner();
        let id = Identity::of(status.header);
        Ok(Self { id, client, status })
    }

    pub(crate) fn revision(&self) -> i64 {
        self.status.header.unwrap_or_default().revision
    }

    /// Returns the names of the alarms, which a status lists as `memberID:1 alarm:NOSPACE`.
    pub(crate) fn alarms(&self) -> impl Iterator<Item = &str> {
        let entries = self.status.errors.iter();
        entries.filter_map(|entry| Some(entry.rsplit_once("alarm:")?.1.trim()))
    }

    pub(crate) fn role(&self) -> Role {
        match self.status.leader {
            0 => Role::Leaderless,
            leader if leader == self.id.member => Role::Leader,
            _ if self.status.is_learner => Role::Learner,
            _ => Role::Follower,
        }
    }

    /// Fails if the response with `header` comes from another server.
    pub(crate) fn verify(&self, header: Option<ResponseHeader>) -> Result<(), Problem> {
        let is_own = Identity::of(header) == self.id;
        (is_own.then_some(())).ok_or_else(|| Problem::Balanced(self.client.url().to_owned()))
    }

    /// Fails if further requests on the connection reach another server.
    pub(crate) async fn confirm(&self) -> Result<(), Problem> {
        let samples = join_all((0..SAMPLES).map(|_| Self::over(self.client.clone()))).await;
        (samples.iter().flatten()).try_for_each(|sample| self.verify(sample.status.header))
    }
}

/// An entry of the member list, and the connection to that member.
pub(crate) struct Member {
    pub(crate) id: Identity,
    pub(crate) listed: pb::Member,
    pub(crate) reached: Result<Reached, Problem>,
}

/// The servers that were found at the given endpoints and at the URLs of the members.
#[derive(Default)]
pub(crate) struct Survey {
    /// The server at each given endpoint, which need not be one of the members.
    pub(crate) given: Vec<Result<Reached, Problem>>,
    pub(crate) members: Vec<Member>,
}

impl Survey {
    /// Asks the given endpoints and the members in `list`. Each URL has the timeouts of the flags,
    /// but no more than `limit` in all.
    pub(crate) async fn take(dialer: &Dialer, list: MemberListResponse, limit: Duration) -> Self {
        let ask = async |endpoint: &Endpoint| {
            let late = format!("{} did not respond in time", endpoint.url());
            let asked = timeout(limit, reach(dialer, endpoint.clone(), &list)).await;
            asked.unwrap_or(Err(Problem::Unreachable(late)))
        };
        let given = join_all(dialer.endpoints.iter().map(ask)).await;
        let at_given = |id| given.iter().flatten().find(|server| server.id == id);
        // Endpoints that cover the cluster may be tunnels, which must not be bypassed. Otherwise a
        // member's own URL is preferred, because it is the least likely to be a proxy.
        let has_all = (list.members.iter()).all(|member| {
            member.client_ur_ls.is_empty() || at_given(identity(&list, member)).is_some()
        });
        let at_own_url = async |listed: &pb::Member, id| {
            let mut problem = Problem::NotStarted;
            let mut own = advertised(dialer, &listed.client_ur_ls)?;
            own.sort_by_key(|endpoint| advertisers(&list, endpoint.url()).len());
            for endpoint in own {
                let url = endpoint.url();
                let asked = match dialer.endpoints.iter().position(|given| given.url() == url) {
                    Some(index) => given[index].clone(),
                    None if has_all => continue,
                    None => ask(&endpoint).await,
                };
                problem = match asked {
                    Ok(server) if server.id == id => return Ok(server),
                    Ok(_) => Problem::OtherServer(url.to_owned()),
                    Err(problem) => problem,
                };
            }
            Err(problem)
        };
        let members = list.members.iter().map(async |listed| {
            let id = identity(&list, listed);
            let own: Result<_, Problem> = at_own_url(listed, id).await;
            Member {
                id,
                listed: listed.clone(),
                reached: own.or_else(|problem| at_given(id).cloned().ok_or(problem)),
            }
        });
        let members = join_all(members).await;
        Self { given, members }
    }

    /// Returns the given endpoints, which serve metrics at `metrics_urls`, and then the other members.
    pub(crate) fn targets(&self, dialer: &Dialer, metrics_urls: Vec<Endpoint>) -> Vec<Target> {
        let new = |endpoint: &Endpoint,
                   metrics_url,
                   server: Option<&Reached>,
                   expected: Option<Identity>| {
            let has_url = |member: &&Member| {
                member
                    .listed
                    .client_ur_ls
                    .iter()
                    .any(|url| url == endpoint.url())
            };
            let listed = self.members.iter().find(has_url).map(|member| member.id);
            Target {
                endpoint: endpoint.clone(),
                metrics_url,
                client: server.map(|server| server.client.clone()),
                id: expected.or(server.map(|server| server.id)).or(listed),
                is_given: expected.is_none(),
            }
        };
        let has_member = self.members.iter().any(|member| member.reached.is_ok());
        let given = dialer.endpoints().iter().zip(metrics_urls).enumerate();
        let given = given.filter_map(|(index, (url, metrics))| match self.given.get(index) {
            // A load balancer would show one of the members twice.
            Some(Err(Problem::Balanced(_))) if has_member => None,
            server => Some(new(url, metrics, server.into_iter().flatten().next(), None)),
        });
        let has_tls = dialer.endpoints().iter().any(Endpoint::is_encrypted);
        let others = self.members.iter().filter_map(|member| {
            let server = member.reached.as_ref().ok();
            let urls = advertised(dialer, &member.listed.client_ur_ls).ok()?;
            let is_given = (self.given.iter().flatten()).any(|given| given.id == member.id)
                || (server.is_none() && urls.iter().any(|url| dialer.is_given(url.url())));
            // A member must not seem to be down just because this client has no certificates.
            let alike = urls.iter().find(|url| url.is_encrypted() == has_tls);
            let url = server.map(|server| server.client.endpoint()).or(alike)?;
            (!is_given && self.members.len() > 1)
                .then(|| new(url, url.clone(), server, Some(member.id)))
        });
        given.chain(others.take(MEMBERS_MAX)).collect()
    }
}

/// An endpoint that is asked repeatedly, whether it responds or not.
pub(crate) struct Target {
    pub(crate) endpoint: Endpoint,
    pub(crate) metrics_url: Endpoint,
    pub(crate) client: Option<Client>,
    /// The server that has responded last, or else the member that advertises the endpoint.
    pub(crate) id: Option<Identity>,
    /// Whether the operator has named the endpoint, so that any server may be behind it.
    is_given: bool,
}

impl Target {
    /// Requests the status, on a new connection if the last one has failed or its token has expired.
    pub(crate) async fn reach(&mut self, dialer: &Dialer) -> anyhow::Result<Reached> {
        let mut server = match OptionFuture::from(self.client.clone().map(Reached::over)).await {
            Some(Ok(server)) => server,
            _ => {
                self.client = None;
                let client = dialer.connect_to(&self.endpoint).await?;
                Reached::over(self.client.insert(client).clone()).await?
            }
        };
        let is_meant = self.is_given || self.id == Some(server.id);
        self.client.take_if(|_| !is_meant);
        ensure!(is_meant, Problem::OtherServer(self.endpoint.url().into()));
        self.id = Some(server.id);
        kine::correct_status(&mut server.client, &mut server.status).await?;
        Ok(server)
    }
}

/// Connects to `endpoint`, and makes sure that the connection leads to a single server.
async fn reach(
    dialer: &Dialer,
    mut endpoint: Endpoint,
    list: &MemberListResponse,
) -> Result<Reached, Problem> {
    // Unless exactly one member advertises the URL, it may be a load balancer, which could pass a
    // new connection to another member. The connection must then not be replaced silently.
    let advertisers = advertisers(list, endpoint.url());
    endpoint.reconnects &= list.members.len() == 1 || advertisers.len() == 1;

    let client = dialer.connect_to(&endpoint).await?;
    let server = Reached::over(client).await.map_err(anyhow::Error::from)?;

    // A load balancer may also pass each request on one connection to a different member.
    if list.members.len() > 1 && advertisers != [server.id] {
        server.confirm().await?;
    }
    Ok(server)
}

/// Lists the members as the server of `client` knows them, which works without a quorum.
pub(crate) async fn list(client: &Client) -> anyhow::Result<MemberListResponse> {
    let request = client.request(MemberListRequest::default());
    let response = client.cluster.clone().member_list(request).await;
    Ok(response.context("cannot list the members")?.into_inner())
}

/// Returns the member with the newest data, if `own` has no leader and older data.
pub(crate) async fn newer_than(dialer: &Dialer, own: &Reached) -> Option<Reached> {
    if own.role() != Role::Leaderless {
        return None;
    }

    let survey = Survey::take(dialer, list(&own.client).await.ok()?, ADVICE_TIMEOUT).await;
    let reached = survey.members.into_iter().flat_map(|member| member.reached);
    let newer = reached.filter(|other| other.id != own.id && other.revision() > own.revision());
    newer.max_by_key(Reached::revision)
}

/// Returns the endpoints of the advertised `urls` that may be used. Fails if there are only others.
pub(crate) fn advertised(dialer: &Dialer, urls: &[String]) -> Result<Vec<Endpoint>, Problem> {
    let args = &dialer.args;
    let urls = args.protected(urls, args.user.is_some());
    let urls = urls.map_err(Problem::Unprotected)?;

    let endpoints = Vec::from_iter(urls.iter().flat_map(|url| args.endpoint(url)));
    match urls.first() {
        Some(invalid) if endpoints.is_empty() => Ok(vec![args.endpoint(invalid)?]),
        _ => Ok(endpoints),
    }
}

/// Returns the members that advertise `url`. Some charts give all of them the URL of their service.
pub(crate) fn advertisers(list: &MemberListResponse, url: &str) -> Vec<Identity> {
    let is_same = |own: &String| own.parse::<HostUrl>() == url.parse();
    let members = (list.members.iter()).filter(|member| member.client_ur_ls.iter().any(is_same));
    members.map(|member| identity(list, member)).collect()
}

fn identity(list: &MemberListResponse, member: &pb::Member) -> Identity {
    Identity {
        member: member.id,
        ..Identity::of(list.header)
    }
}
