//! Finds the members of a cluster, and a connection that leads to each of them alone.
//!
//! No URL proves who is behind it. A given endpoint may be a tunnel or a load balancer, and an
//! advertised URL such as `http://localhost:2379` may lead to another server from here.
//!
//! A *given* endpoint is one from `--endpoints`. An *advertised* URL is one from the member list.

use super::endpoint::{Endpoint, Unprotected};
use super::errors::explain;
use super::host_url::HostUrl;
use super::{Client, Dialer, kine};
use crate::advice::{Details, Explanation};
use crate::error::retry::may_succeed_later;
use crate::pb::etcdserverpb::{
    self as pb, MemberListRequest, MemberListResponse, ResponseHeader, StatusResponse,
};
use anyhow::{Context, bail};
use futures_util::future::join_all;
use std::time::Duration;
use tokio::time::timeout;
use tonic::Status;

/// The number of further requests that must reach the same member as the first one. A proxy that
/// picks one of two members at random passes this test once in 2^16 = 65,536 times.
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
    /// The server has returned a permanent error. Holds the full message, and the status.
    #[error("{0}")]
    Rejected(Explanation, Status),
    #[error("{0}")]
    Unreachable(Explanation),
}

impl From<anyhow::Error> for Problem {
    fn from(error: anyhow::Error) -> Self {
        let message = explain(&error);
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

/// The IDs of a server. Separate clusters can have the same IDs, which `split` detects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) cluster: u64,
    pub(crate) member: u64,
}

impl Identity {
    pub(crate) fn of(header: Option<ResponseHeader>) -> Self {
        let header = header.unwrap_or_default();
        Self {
            cluster: header.cluster_id,
            member: header.member_id,
        }
    }
}

/// Returns the name of the alarm if an error of a status is one, as `memberID:1 alarm:NOSPACE` is.
pub(crate) fn alarm_in(error: &str) -> Option<&str> {
    Some(error.rsplit_once("alarm:")?.1.trim())
}

/// A server that has reported its status.
#[derive(Debug, Clone)]
pub(crate) struct Reached {
    pub(crate) id: Identity,
    pub(crate) client: Client,
    pub(crate) status: StatusResponse,
    pub(crate) details: Details,
}

impl Reached {
    /// Requests the status of the server that `client` is connected to.
    pub(crate) async fn over(client: Client) -> Result<Self, Status> {
        let (status, metadata) = client.status().await?;
        Ok(Self {
            id: Identity::of(status.header),
            client,
            status,
            details: metadata.details,
        })
    }

    pub(crate) fn revision(&self) -> i64 {
        self.status.header.unwrap_or_default().revision
    }

    /// Returns the names of the stored alarms.
    pub(crate) fn alarms(&self) -> impl Iterator<Item = &str> {
        let entries = self.status.errors.iter();
        entries.filter_map(|entry| alarm_in(entry))
    }

    /// Returns the errors of the status, without those that only report a lack of space.
    pub(crate) fn errors_beyond_space(&self) -> impl Iterator<Item = &str> {
        let entries = self.status.errors.iter().map(String::as_str);
        entries.filter(|entry| {
            alarm_in(entry) != Some("NOSPACE") && self.details.full_store.as_deref() != Some(*entry)
        })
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
        if Identity::of(header) != self.id {
            return Err(Problem::Balanced(self.client.url().to_owned()));
        }
        Ok(())
    }

    /// Fails if further requests on the connection reach another server, as they do behind a load
    /// balancer that picks a member for each request. A request that fails proves nothing.
    pub(crate) async fn confirm(&self) -> Result<(), Problem> {
        let samples = join_all((0..SAMPLES).map(|_| Self::over(self.client.clone()))).await;
        for sample in samples.iter().flatten() {
            self.verify(sample.status.header)?;
        }
        Ok(())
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
    ///
    /// 1. Every given endpoint is asked.
    /// 2. A member has been reached only if the server that responds has its cluster ID and its
    ///    member ID.
    /// 3. A member's own URLs are preferred, because they are the least likely to be a proxy. If
    ///    none of them leads to the member, any given endpoint that does is used.
    /// 4. If the given endpoints lead to all members that have started, no other URL is asked. Such
    ///    endpoints may be tunnels, which must not be bypassed.
    pub(crate) async fn take(dialer: &Dialer, list: MemberListResponse, limit: Duration) -> Self {
        let endpoints = dialer.endpoints.iter();
        let given =
            join_all(endpoints.map(|endpoint| reach_within(limit, dialer, endpoint, &list))).await;

        let search = MemberSearch {
            dialer,
            list: &list,
            limit,
            given: &given,
        };
        let members = join_all(list.members.iter().map(|listed| search.find(listed))).await;
        Self { given, members }
    }

    /// Returns every server that has responded, once for each of its URLs.
    pub(crate) fn servers(&self) -> Vec<Reached> {
        let members = self.members.iter().map(|member| &member.reached);
        let mut servers = Vec::<Reached>::new();
        for server in self.given.iter().chain(members).flatten() {
            let url = server.client.url();
            if servers.iter().all(|known| known.client.url() != url) {
                servers.push(server.clone());
            }
        }
        servers
    }

    /// Returns the endpoints to poll: first the given ones, which serve metrics at `metrics_urls`,
    /// and then those of the other members.
    ///
    /// 1. Every given endpoint is polled, whether it has responded or not. A load balancer is left
    ///    out if any member has been reached, because it would show one of the members twice.
    /// 2. A member is added unless it is the only one, or a given endpoint stands for it. That is
    ///    so if it has responded there, or advertises that endpoint and has not been reached.
    /// 3. A member that has been reached is polled at the URL where it responded.
    /// 4. Any other member is polled at an advertised URL that uses TLS if and only if a given
    ///    endpoint does. Without such a URL it is left out, because it must not seem to be down
    ///    just because this client has no certificates.
    pub(crate) fn targets(&self, dialer: &Dialer, metrics_urls: Vec<Endpoint>) -> Vec<Target> {
        let given = dialer.endpoints().iter().zip(metrics_urls).enumerate();
        let given = given.filter_map(|(index, (endpoint, metrics_url))| {
            self.given_target(index, endpoint, metrics_url)
        });
        let others = self
            .members
            .iter()
            .filter_map(|member| self.member_target(dialer, member));
        given.chain(others.take(MEMBERS_MAX)).collect()
    }

    /// Returns the target for the given endpoint at `index`, or `None` if it is left out.
    fn given_target(
        &self,
        index: usize,
        endpoint: &Endpoint,
        metrics_url: Endpoint,
    ) -> Option<Target> {
        let has_reached_member = self.members.iter().any(|member| member.reached.is_ok());
        let server = match self.given.get(index) {
            Some(Err(Problem::Balanced(_))) if has_reached_member => return None,
            Some(Ok(server)) => Some(server),
            Some(Err(_)) | None => None,
        };

        let advertiser = self.first_advertiser(endpoint.url());
        Some(Target {
            endpoint: endpoint.clone(),
            metrics_url,
            client: server.map(|server| server.client.clone()),
            id: server.map(|server| server.id).or(advertiser),
            is_given: true,
        })
    }

    /// Returns the first member whose client URLs include exactly this text.
    fn first_advertiser(&self, url: &str) -> Option<Identity> {
        let has_url = |member: &&Member| {
            member
                .listed
                .client_ur_ls
                .iter()
                .any(|own_url| own_url == url)
        };
        self.members.iter().find(has_url).map(|member| member.id)
    }

    /// Returns the target that is added for `member`, or `None` if it is left out.
    fn member_target(&self, dialer: &Dialer, member: &Member) -> Option<Target> {
        let server = member.reached.as_ref().ok();
        let own_endpoints = advertised(dialer, &member.listed.client_ur_ls).ok()?;

        let has_responded_at_given = find_server(&self.given, member.id).is_some();
        let is_expected_at_given = server.is_none()
            && own_endpoints
                .iter()
                .any(|endpoint| dialer.is_given(endpoint.url()));
        if has_responded_at_given || is_expected_at_given || self.members.len() == 1 {
            return None;
        }

        let has_tls = dialer.endpoints().iter().any(Endpoint::is_encrypted);
        let endpoint = match server {
            Some(server) => server.client.endpoint(),
            None => own_endpoints
                .iter()
                .find(|endpoint| endpoint.is_encrypted() == has_tls)?,
        };
        Some(Target {
            endpoint: endpoint.clone(),
            metrics_url: endpoint.clone(),
            client: server.map(|server| server.client.clone()),
            id: Some(member.id),
            is_given: false,
        })
    }
}

/// Finds a connection to each member by the rules of [`Survey::take`], after the given endpoints
/// have been asked.
struct MemberSearch<'a> {
    dialer: &'a Dialer,
    list: &'a MemberListResponse,
    /// The time limit for each URL.
    limit: Duration,
    /// The server at each of the dialer's endpoints, in the same order.
    given: &'a [Result<Reached, Problem>],
}

impl MemberSearch<'_> {
    /// Looks for a member at its own URLs, and then at the given endpoints.
    async fn find(&self, listed: &pb::Member) -> Member {
        let id = identity(self.list, listed);
        let reached = match self.find_at_own_urls(listed, id).await {
            Ok(server) => Ok(server),
            Err(problem) => find_server(self.given, id).cloned().ok_or(problem),
        };
        Member {
            id,
            listed: listed.clone(),
            reached,
        }
    }

    /// Tries the URLs that the member `id` advertises, and fails with the problem of the last one.
    async fn find_at_own_urls(
        &self,
        listed: &pb::Member,
        id: Identity,
    ) -> Result<Reached, Problem> {
        // A URL that several members advertise is probably a load balancer, so it is tried last.
        let mut own_endpoints = advertised(self.dialer, &listed.client_ur_ls)?;
        own_endpoints.sort_by_key(|endpoint| advertisers(self.list, endpoint.url()).len());

        let mut problem = Problem::NotStarted;
        for endpoint in own_endpoints {
            let url = endpoint.url();
            let outcome = match self.outcome_at_given(url) {
                Some(outcome) => outcome.clone(),
                None if self.are_all_members_given() => continue,
                None => reach_within(self.limit, self.dialer, &endpoint, self.list).await,
            };
            problem = match outcome {
                Ok(server) if server.id == id => return Ok(server),
                Ok(_) => Problem::OtherServer(url.to_owned()),
                Err(problem) => problem,
            };
        }
        Err(problem)
    }

    /// Returns what has been found at `url`, if that is one of the given endpoints.
    fn outcome_at_given(&self, url: &str) -> Option<&Result<Reached, Problem>> {
        let index = self
            .dialer
            .endpoints
            .iter()
            .position(|given| given.url() == url)?;
        Some(&self.given[index])
    }

    /// Returns whether every member that has started has responded at a given endpoint.
    fn are_all_members_given(&self) -> bool {
        let members = self.list.members.iter();
        let mut started = members.filter(|member| !member.client_ur_ls.is_empty());
        started.all(|member| find_server(self.given, identity(self.list, member)).is_some())
    }
}

/// Returns the first of the servers that have been reached that has the IDs `id`.
fn find_server(outcomes: &[Result<Reached, Problem>], id: Identity) -> Option<&Reached> {
    outcomes.iter().flatten().find(|server| server.id == id)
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
    /// Requests the status, on a new connection if the last one has failed.
    pub(crate) async fn reach(&mut self, dialer: &Dialer) -> anyhow::Result<Reached> {
        let mut server = self.request_status(dialer).await?;

        let is_expected_server = self.is_given || self.id == Some(server.id);
        if !is_expected_server {
            self.client = None;
            bail!(Problem::OtherServer(self.endpoint.url().into()));
        }

        self.id = Some(server.id);
        kine::correct_status(&mut server.client, &mut server.status).await?;
        Ok(server)
    }

    async fn request_status(&mut self, dialer: &Dialer) -> anyhow::Result<Reached> {
        if let Some(client) = self.client.clone()
            && let Ok(server) = Reached::over(client).await
        {
            return Ok(server);
        }

        self.client = None;
        let client = dialer.connect_to(&self.endpoint).await?;
        self.client = Some(client.clone());
        Ok(Reached::over(client).await?)
    }
}

/// Like [`reach`], but gives up after `limit`.
async fn reach_within(
    limit: Duration,
    dialer: &Dialer,
    endpoint: &Endpoint,
    list: &MemberListResponse,
) -> Result<Reached, Problem> {
    match timeout(limit, reach(dialer, endpoint.clone(), list)).await {
        Ok(outcome) => outcome,
        Err(_) => {
            let message = format!("{} did not respond in time", endpoint.url());
            Err(Problem::Unreachable(message.into()))
        }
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
    let may_be_load_balancer = list.members.len() != 1 && advertisers.len() != 1;
    if may_be_load_balancer {
        endpoint.reconnects = false;
    }

    let client = dialer.connect_to(&endpoint).await?;
    let server = Reached::over(client).await.map_err(anyhow::Error::from)?;

    // A load balancer may also pass each request on one connection to a different member. The test
    // for that is skipped if the server that has responded is the only one to advertise the URL.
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

/// Returns the member with the newest data, if `server` has no leader and older data. Such a server
/// may be cut off from its cluster, so a command can advise the user to ask that member instead.
pub(crate) async fn newer_than(dialer: &Dialer, server: &Reached) -> Option<Reached> {
    if server.role() != Role::Leaderless {
        return None;
    }

    let survey = Survey::take(dialer, list(&server.client).await.ok()?, ADVICE_TIMEOUT).await;
    let reached = survey.members.into_iter().flat_map(|member| member.reached);
    let newer =
        reached.filter(|other| other.id != server.id && other.revision() > server.revision());
    newer.max_by_key(Reached::revision)
}

/// Returns the endpoints of the advertised `urls` that are valid and protected well enough. Fails
/// if there are URLs, but none of them may be used.
pub(crate) fn advertised(dialer: &Dialer, urls: &[String]) -> Result<Vec<Endpoint>, Problem> {
    let args = &dialer.args;
    let urls = args.protected(urls, args.user.is_some());
    let urls = urls.map_err(Problem::Unprotected)?;

    let endpoints = Vec::from_iter(urls.iter().flat_map(|url| args.endpoint(url)));
    // If all URLs are invalid, the first one is parsed again for its error.
    if endpoints.is_empty()
        && let Some(invalid) = urls.first()
    {
        return Ok(vec![args.endpoint(invalid)?]);
    }
    Ok(endpoints)
}

/// Returns the members that advertise `url`. There may be several, because some Helm charts give
/// all members the URL of their Kubernetes service.
pub(crate) fn advertisers(list: &MemberListResponse, url: &str) -> Vec<Identity> {
    let is_same = |member_url: &String| member_url.parse::<HostUrl>() == url.parse();
    let members = (list.members.iter()).filter(|member| member.client_ur_ls.iter().any(is_same));
    members.map(|member| identity(list, member)).collect()
}

fn identity(list: &MemberListResponse, member: &pb::Member) -> Identity {
    Identity {
        member: member.id,
        ..Identity::of(list.header)
    }
}
