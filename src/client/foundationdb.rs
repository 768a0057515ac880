//! Asks a server for the state of its FoundationDB cluster.

use super::Transport;
use crate::error::Error;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::pb::kvtool::admin::v1::{FoundationDbStatus, GetFoundationDbRequest};
use std::time::Duration;
use tokio::time::timeout;
use tonic::Code;

/// How long to wait for the server, which itself waits up to three seconds for FoundationDB.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The state of a FoundationDB cluster, as a server reports it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum State {
    Healthy,
    /// The server shows the state only to administrators, and this client is not one.
    Hidden,
    Unavailable,
    Full,
    /// The ratekeeper limits transactions, for this reason if it has reported one.
    Throttling(Option<String>),
}

impl State {
    /// Returns `None` if the server has another store, or does not respond.
    pub(crate) async fn ask(transport: Transport) -> Option<Self> {
        let mut backend = BackendClient::new(transport);
        let response = backend.get_foundation_db(GetFoundationDbRequest {});
        match timeout(TIMEOUT, response).await.ok()? {
            Ok(response) => response.into_inner().status.map(Self::from_status),
            Err(status) => {
                // Servers on other stores check no permission, so a denial implies FoundationDB.
                let is_denied = status.code() == Code::PermissionDenied
                    || Error::relayed(status.code(), status.message()) == Error::UserEmpty;
                is_denied.then_some(Self::Hidden)
            }
        }
    }

    fn from_status(status: FoundationDbStatus) -> Self {
        if !status.is_available {
            return Self::Unavailable;
        }
        // `limited_by` is the ratekeeper's reason. "workload" means that only the clients' own
        // demand limits the rate.
        match status.limited_by.as_deref() {
            None | Some("workload") => Self::Healthy,
            Some(name) if status.free_bytes == Some(0) || name.contains("free_space") => Self::Full,
            Some("throttling") => Self::Throttling(None),
            Some(name) => Self::Throttling(Some(name.escape_debug().to_string())),
        }
    }

    /// Says what is wrong, and what to do about it.
    pub(crate) fn problem(&self, is_leaderless: bool) -> Option<String> {
        let text = match self {
            Self::Unavailable => "FoundationDB is unavailable: start or reconnect its processes",
            Self::Full => "FoundationDB is out of space: enlarge its disks, or add processes",
            Self::Throttling(Some(reason)) => {
                &format!("FoundationDB limits transactions because of {reason}")
            }
            Self::Throttling(None) => {
                "FoundationDB holds transactions back, and has not reported why: check the free \
                 space and the load of its disks"
            }
            _ if is_leaderless => {
                "no leader has been elected through FoundationDB: check its health"
            }
            _ => return None,
        };
        Some(text.to_owned())
    }
}
