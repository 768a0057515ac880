//! Asks a server for the state of its FoundationDB cluster.

use super::metrics::Metrics;
use super::{Client, Transport};
use crate::error::Error;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::pb::kvtool::admin::v1::{FoundationDbStatus, GetFoundationDbRequest};
use crate::store::FDB_IS_FULL;
use std::time::Duration;
use tokio::time::timeout;
use tonic::Code;

/// How long to wait for the server, which itself waits up to three seconds for FoundationDB.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The free space below which the alert `KvtoolFoundationDbFull` fires.
const LITTLE_SPACE_BYTES: u64 = 256 << 20;

/// The state of a FoundationDB cluster, as a server reports it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum State {
    Healthy,
    /// The server shows the state only to administrators, and this client is not one.
    Hidden,
    Unavailable,
    /// The cluster still takes puts, but only this many bytes are left.
    LittleSpace(u64),
    /// The server rejects puts, or FoundationDB holds them back.
    Full,
    /// The ratekeeper limits transactions, for this reason if it has reported one.
    Throttling(Option<String>),
}

/// Returns whether the server has confirmed that it keeps its data in FoundationDB.
pub(crate) async fn is_store_of(client: &Client) -> bool {
    let state = State::ask(client.transport.clone()).await;
    state.is_some_and(|state| state != State::Hidden)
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

    /// Returns the state that the alerts see, or `None` if the server has another store.
    pub(crate) fn from_metrics(page: &Metrics) -> Option<Self> {
        let is_set = |name| page.sum(name).is_some_and(|value| value > 0.0);
        let is_throttling = is_set("kvtool_fdb_throttling");
        Some(Self::from_status(FoundationDbStatus {
            is_available: page.sum("kvtool_fdb_available")? > 0.0,
            rejects_puts: is_set("kvtool_disks_full"),
            free_bytes: page.sum("kvtool_fdb_free_bytes").map(|free| free as u64),
            limited_by: is_throttling.then(|| "throttling".to_owned()),
            ..FoundationDbStatus::default()
        }))
    }

    /// Replaces a hidden state with that of the server's metrics, which need no role.
    pub(crate) fn or_from_metrics(self, page: Option<&Metrics>) -> Self {
        if self != Self::Hidden {
            return self;
        }
        page.and_then(Self::from_metrics).unwrap_or(self)
    }

    fn from_status(status: FoundationDbStatus) -> Self {
        if !status.is_available {
            return Self::Unavailable;
        }
        if status.rejects_puts || status.free_bytes == Some(0) {
            return Self::Full;
        }
        if let Some(free_bytes) = status.free_bytes
            && free_bytes < LITTLE_SPACE_BYTES
        {
            return Self::LittleSpace(free_bytes);
        }

        // `limited_by` is the ratekeeper's reason. "workload" means that only the clients' own
        // demand limits the rate. A reason that names the free space does not mean that the cluster
        // is full, because the ratekeeper gives it for any burst of writes once less than 1 GB is free.
        match status.limited_by.as_deref() {
            None | Some("workload") => Self::Healthy,
            Some("throttling") => Self::Throttling(None),
            Some(name) => Self::Throttling(Some(name.escape_debug().to_string())),
        }
    }

    /// Returns whether the remedy is to free or add space.
    pub(crate) fn lacks_space(&self) -> bool {
        matches!(self, Self::LittleSpace(_) | Self::Full)
    }

    /// Says what is wrong, and what to do about it.
    pub(crate) fn problem(&self, is_leaderless: bool) -> Option<String> {
        let text = match self {
            Self::Unavailable => {
                "FoundationDB is unavailable: start its processes, or check the network between \
                 them and this server"
            }
            Self::LittleSpace(free_bytes) => &format!(
                "FoundationDB has only {} MiB of space left",
                free_bytes >> 20
            ),
            Self::Full => FDB_IS_FULL,
            Self::Throttling(Some(reason)) => {
                &format!("FoundationDB limits transactions because of {reason}")
            }
            Self::Throttling(None) => {
                "FoundationDB holds transactions back: check the free space and the load of its \
                 disks"
            }
            Self::Hidden if is_leaderless => {
                "no leader has been elected through FoundationDB: check its health"
            }
            Self::Hidden | Self::Healthy => return None,
        };
        Some(text.to_owned())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn space_is_blamed_only_if_little_is_left() {
        const REASON: &str = "storage_server_min_free_space";
        for (free_mib, limited_by, rejects_puts, expected) in [
            (900, "workload", false, State::Healthy),
            (900, REASON, false, State::Throttling(Some(REASON.into()))),
            (200, "workload", false, State::LittleSpace(200 << 20)),
            (90, "workload", true, State::Full),
            (0, REASON, false, State::Full),
        ] {
            let status = FoundationDbStatus {
                is_available: true,
                free_bytes: Some(free_mib << 20),
                limited_by: Some(limited_by.to_owned()),
                rejects_puts,
                ..FoundationDbStatus::default()
            };
            assert_eq!(State::from_status(status), expected);
        }
    }

    #[test]
    fn metrics_show_what_the_server_hides_from_a_user() {
        for (page, expected) in [
            ("kvtool_fdb_available 0\n", State::Unavailable),
            ("kvtool_fdb_available 1\n", State::Healthy),
            ("kvtool_fdb_available 1\nkvtool_disks_full 1\n", State::Full),
            (
                "kvtool_fdb_available 1\nkvtool_fdb_free_bytes 9\n",
                State::LittleSpace(9),
            ),
            ("kvtool_disks_full 1\n", State::Hidden),
        ] {
            let page = Metrics::parse(page).unwrap();
            assert_eq!(State::Hidden.or_from_metrics(Some(&page)), expected);
        }
    }

    #[test]
    fn a_healthy_cluster_is_not_blamed_for_a_missing_leader() {
        assert_eq!(State::Healthy.problem(true), None);
    }
}
