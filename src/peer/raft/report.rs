//! What a server reports to the peers that manage the membership.
//!
//! The `Describe` call returns the membership. A caller that also wants a `Report` sends its own
//! member ID in a header, and gets the report in a header of the response.
//!
//! A *waiting* server runs no member yet. It responds too, and describes a cluster whose ID is
//! `NO_CLUSTER` and whose only member is the one that it wants to become.

use super::{FROM, wire};
use crate::mvcc::keyspace::clock::now_ms;
use crate::net::transport::dialer::{Dialer, failure};
use crate::pb::kvtool::raft::v1::{DescribeRequest, Description, raft_client::RaftClient};
use crate::store::StoreError;
use crate::store::raft::{Facts, History, Management, Member, Members, Raft};
use prost::Message as _;
use std::path::Path;
use std::sync::atomic::Ordering::SeqCst;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response};

const REPORT: &str = "kvtool-report-bin";
/// The cluster ID in the description of a server that waits to become a member.
const NO_CLUSTER: u64 = 0;

/// The state of one server.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Report {
    /// A hash of the servers that this one desires, or 0 if it does not manage its membership.
    #[prost(uint64, tag = "1")]
    pub(crate) desired: u64,
    /// Whether a waiting server has data, such as a restored snapshot.
    #[prost(bool, tag = "2")]
    pub(crate) has_data: bool,
    #[prost(bool, tag = "3")]
    pub(crate) is_caller_removed: bool,
    #[prost(bool, tag = "4")]
    pub(crate) has_leader: bool,
    #[prost(uint64, optional, tag = "5")]
    pub(crate) applied: Option<u64>,
    /// The term and the index of the log's last entry.
    #[prost(uint64, tag = "6")]
    pub(crate) last_term: u64,
    #[prost(uint64, tag = "7")]
    pub(crate) last_index: u64,
    #[prost(string, tag = "8")]
    pub(crate) data_dir: String,
    /// The sender's peer URLs. An outdated DNS name can lead to another server than the one meant.
    #[prost(string, repeated, tag = "9")]
    pub(crate) urls: Vec<String>,
    /// The next four fields are those of [`Facts`].
    #[prost(uint64, tag = "10")]
    pub(crate) id: u64,
    #[prost(message, optional, tag = "11")]
    pub(crate) history: Option<History>,
    #[prost(bool, tag = "12")]
    pub(crate) is_forked: bool,
    #[prost(bool, tag = "13")]
    pub(crate) is_outdated: bool,
    /// Whether a waiting server keeps the store of an earlier member.
    #[prost(bool, tag = "14")]
    pub(crate) has_replaced: bool,
    /// [`Management::no_space`].
    #[prost(string, optional, tag = "15")]
    pub(crate) no_space: Option<String>,
    /// The term and the index of an entry that is known to be committed elsewhere. The member votes
    /// for no candidate whose log ends before it.
    #[prost(uint64, tag = "16")]
    pub(crate) least_term: u64,
    #[prost(uint64, tag = "17")]
    pub(crate) least_index: u64,
    /// The next three fields are those of [`Management`].
    #[prost(uint64, repeated, tag = "18")]
    pub(crate) connected: Vec<u64>,
    #[prost(bool, tag = "19")]
    pub(crate) is_stopping: bool,
    #[prost(bool, tag = "20")]
    pub(crate) is_leaving: bool,
    /// The next three fields come from [`Management::liveness`].
    #[prost(fixed64, repeated, tag = "21")]
    pub(crate) contacts: Vec<u64>,
    #[prost(int64, optional, tag = "22")]
    pub(crate) served_ms: Option<i64>,
    #[prost(bool, tag = "23")]
    pub(crate) is_archive_written: bool,
    /// [`Management::revision`].
    #[prost(int64, optional, tag = "24")]
    pub(crate) revision: Option<i64>,
}

impl Report {
    /// Fills in the fields that come from the server's management and not from its Raft member.
    pub(crate) fn complete(&mut self, management: &Management) {
        self.desired = management.desired_hash();
        self.urls.clone_from(&management.urls);
        self.no_space.clone_from(&management.no_space.lock());
        self.connected.clone_from(&management.connected.lock());
        self.is_stopping = management.is_stopping.load(SeqCst);
        self.is_leaving = management.is_leaving.load(SeqCst) || management.is_removing.load(SeqCst);
        (self.least_term, self.least_index) = *management.committed_elsewhere.lock();
        self.revision = *management.revision.lock();

        let mut liveness = management.liveness.lock();
        self.contacts = liveness.contacts(now_ms());
        self.served_ms = Some(liveness.served_ms);
        self.is_archive_written = liveness.is_archive_written(now_ms());
    }
}

/// The response of a server.
#[derive(Debug, Clone, Default)]
pub(crate) struct Described {
    pub(crate) cluster: Members,
    pub(crate) report: Report,
}

impl Described {
    /// Describes a running member. Fails if it has stopped.
    pub(crate) async fn of(raft: &Raft) -> Result<Self, StoreError> {
        let mut described = Self::of_member(raft.facts().await?, raft.path());
        described.report.has_leader = raft.has_current_leader();
        described.report.applied = Some(raft.progress().applied);
        if let Some(management) = raft.management() {
            described.report.complete(management);
        }
        Ok(described)
    }

    /// Describes a member that has no leader.
    pub(crate) fn of_member(facts: Facts, path: &Path) -> Self {
        let own = facts.members.members.get(&facts.id);
        let urls = own.map(|member| member.peer_urls.clone());
        let committed = facts.history.as_ref().map(|history| history.committed);

        let report = Report {
            urls: urls.unwrap_or_default(),
            id: facts.id,
            applied: Some(committed.unwrap_or(0)),
            history: facts.history,
            last_term: facts.last.0,
            last_index: facts.last.1,
            is_forked: facts.is_forked,
            is_outdated: facts.is_outdated,
            // An operator may run the advised command in any directory.
            data_dir: (std::path::absolute(path).as_deref().unwrap_or(path))
                .display()
                .to_string(),
            ..Report::default()
        };
        let cluster = facts.members;
        Self { cluster, report }
    }

    /// Describes a server that waits to become the member `own`.
    pub(crate) fn of_waiting(own: &Member, report: Report) -> Self {
        let cluster = Members::initial(NO_CLUSTER, std::slice::from_ref(own));
        Self { cluster, report }
    }

    /// Asks the server at `url`. With a `caller`, a member adds its report.
    pub(crate) async fn fetch(
        dialer: &Dialer,
        url: &str,
        caller: Option<u64>,
    ) -> Result<Self, String> {
        let mut client = RaftClient::new(dialer.open(url).await?);
        let mut request = Request::new(DescribeRequest {});
        request.set_timeout(dialer.timeout());
        if let Some(id) = caller.and_then(|id| format!("{id:x}").parse().ok()) {
            request.metadata_mut().insert(FROM, id);
        }

        let response = client.describe(request).await;
        let response = response.map_err(|status| failure(&status))?;
        let report = response.metadata().get_bin(REPORT);
        let report = report.and_then(|header| Report::decode(header.to_bytes().ok()?).ok());
        Ok(Self {
            report: report.unwrap_or_default(),
            cluster: wire::membership(response.into_inner()),
        })
    }

    /// Returns the response to the member `caller`.
    pub(super) fn response(mut self, caller: u64, is_full: bool) -> Response<Description> {
        self.report.is_caller_removed = self.cluster.was_removed(caller);
        let mut response = Response::new(wire::description(&self.cluster, is_full));
        let report = MetadataValue::from_bytes(&self.report.encode_to_vec());
        response.metadata_mut().insert_bin(REPORT, report);
        response
    }

    /// Returns the member ID with which the server asks the others.
    pub(crate) fn caller_id(&self) -> u64 {
        self.waiting().map_or(self.report.id, |member| member.id)
    }

    /// Returns the member that the server wants to become, if it belongs to no cluster.
    pub(crate) fn waiting(&self) -> Option<&Member> {
        if self.cluster.cluster_id != NO_CLUSTER {
            return None;
        }
        self.cluster.members.values().next()
    }
}

/// Records a contact with a caller that wants a report, and returns its member ID. Returns `None`
/// if the caller wants only the membership.
pub(super) fn note_caller<T>(request: &Request<T>, management: Option<&Management>) -> Option<u64> {
    let id = u64::from_str_radix(request.metadata().get(FROM)?.to_str().ok()?, 16).ok()?;
    if let Some(management) = management {
        management.liveness.lock().note_contact(id, now_ms());
    }
    Some(id)
}
