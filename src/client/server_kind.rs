//! The kinds of server that speak etcd's API, and how a client recognizes each.
//!
//! | Kind | Sign |
//! |---|---|
//! | kine | Its cluster ID is 0. |
//! | kvtool | It has the Standby service and the metric `kvtool_build_info`. |
//! | etcd | It has none of these signs. |
//!
//! Most callers have seen only one sign, and another would cost a request. They hold an
//! `Option<ServerKind>`, in which `None` means that the sign has not settled the kind. For example,
//! a cluster ID other than 0 rules out kine, but does not tell etcd from kvtool.

use super::metrics::Metrics;
use super::{Client, is_denied, survey};
use crate::pb::kvtool::admin::v1::StandbyStatus;

/// The program that serves etcd's API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ServerKind {
    Kvtool,
    Etcd,
    Kine,
}

impl ServerKind {
    /// Recognizes kine. Returns `None` for etcd and kvtool.
    pub(crate) fn from_cluster_id(cluster_id: u64) -> Option<Self> {
        (cluster_id == 0).then_some(Self::Kine)
    }

    /// Recognizes kvtool by a metrics page. Returns `None` for etcd and kine.
    pub(crate) fn from_metrics(metrics: &Metrics) -> Option<Self> {
        metrics.sum("kvtool_build_info").map(|_| Self::Kvtool)
    }

    /// Recognizes kvtool by the result of `Client::standby_status`. Returns `None` for etcd and
    /// kine.
    pub(crate) fn from_standby_status(status: Option<&StandbyStatus>) -> Option<Self> {
        status.map(|_| Self::Kvtool)
    }
}

impl Client {
    /// Returns whether the server is etcd's gRPC proxy, which lists itself as a member without an ID.
    /// kine may do the same.
    pub(crate) async fn is_proxy(&self) -> anyhow::Result<bool> {
        match survey::list(self).await {
            Ok(list) => Ok(list.members.iter().all(|member| member.id == 0)),
            // The proxy responds by itself, and checks no permission.
            Err(error) if error.downcast_ref().is_some_and(is_denied) => Ok(false),
            Err(error) => Err(error),
        }
    }
}
