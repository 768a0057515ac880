//! What a server reports to the peers that manage the membership. It travels in a header of `Describe`,
//! which earlier releases ignore.

use super::{FROM, wire};
use crate::api::transport::dialer::{Dialer, failure};
use crate::pb::kvtool::raft::v1::{DescribeRequest, Description, raft_client::RaftClient};
use crate::store::raft::{Member, Members, Raft};
use prost::Message as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response};

const REPORT: &str = "kvtool-report-bin";
/// The cluster ID in the description of a server that waits to become a member.
const NO_CLUSTER: u64 = 0;

/// All fields have their defaults if the server has an earlier release.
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
}

/// The response of a server.
#[derive(Debug, Clone, Default)]
pub(crate) struct Described {
    pub(crate) cluster: Members,
    pub(crate) report: Report,
}

impl Described {
    /// Describes a running member to the member `caller`. Fails if it has stopped.
    pub(crate) async fn of(raft: &Raft, caller: u64) -> Result<Self, Arc<str>> {
        let (last_term, last_index) = raft.last_entry().await?;
        let cluster = raft.members().borrow().clone();
        let report = Report {
            desired: raft
                .management()
                .map_or(0, |it| it.desired.load(Ordering::Relaxed)),
            has_data: false,
            is_caller_removed: cluster.was_removed(caller),
            has_leader: raft.has_current_leader(),
            applied: Some(raft.progress().applied),
            last_term,
            last_index,
            data_dir: raft.path().display().to_string(),
        };
        Ok(Self { cluster, report })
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
        let report = report.and_then(|it| Report::decode(it.to_bytes().ok()?).ok());
        Ok(Self {
            report: report.unwrap_or_default(),
            cluster: wire::membership(response.into_inner()),
        })
    }

    pub(super) fn response(&self, is_full: bool) -> Response<Description> {
        let mut response = Response::new(wire::description(&self.cluster, is_full));
        let report = MetadataValue::from_bytes(&self.report.encode_to_vec());
        response.metadata_mut().insert_bin(REPORT, report);
        response
    }

    /// Returns the member that the server wants to become, if it belongs to no cluster.
    pub(crate) fn waiting(&self) -> Option<&Member> {
        let member = self.cluster.members.values().next();
        member.filter(|_| self.cluster.cluster_id == NO_CLUSTER)
    }
}

/// Returns the member ID of a caller that wants a report.
pub(super) fn caller<T>(request: &Request<T>) -> Option<u64> {
    u64::from_str_radix(request.metadata().get(FROM)?.to_str().ok()?, 16).ok()
}
