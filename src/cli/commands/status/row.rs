//! What `kvtool status` reports about one endpoint. The command's help describes the fields.

use crate::advice::Advice;
use crate::client::Client;
use crate::client::survey::Reached;
use crate::output::bytes;
use crate::pb::kvtool::admin::v1::backend_client::BackendClient;
use crate::pb::kvtool::admin::v1::{GetCompressionRequest, GetFoundationDbRequest, StandbyStatus};
use serde::Serialize;

#[derive(Debug, Serialize)]
pub(super) struct Row {
    pub(super) endpoint: String,
    pub(super) error: Option<String>,
    #[serde(flatten)]
    pub(super) status: Option<EndpointStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) foundationdb: Option<FoundationDb>,
    /// Why the server has rejected this client's credentials, if it has.
    #[serde(skip)]
    pub(super) denial: Option<String>,
    /// The advice in `error`, or in the errors of the status.
    #[serde(skip)]
    pub(super) advice: Vec<Advice>,
}

#[derive(Debug, Serialize)]
pub(super) struct EndpointStatus {
    #[serde(skip)]
    pub(super) server: Reached,
    /// Why the server has denied the list of its alarms, although it has reported its status.
    #[serde(skip)]
    pub(super) denial: Option<String>,
    pub(super) member_id: String,
    pub(super) cluster_id: String,
    pub(super) version: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) release: Option<String>,
    pub(super) db_size_bytes: u64,
    pub(super) db_size_in_use_bytes: u64,
    pub(super) leader: bool,
    pub(super) learner: bool,
    pub(super) raft_term: u64,
    pub(super) raft_index: u64,
    pub(super) raft_applied_index: u64,
    pub(super) revision: i64,
    pub(super) alarms: Vec<String>,
    pub(super) errors: Vec<String>,
    pub(super) latency_ms: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tenant_warnings: Option<Vec<TenantWarning>>,
    #[serde(flatten)]
    pub(super) member: Option<RaftMember>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) standby: Option<Standby>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) compression: Option<Compression>,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct TenantWarning {
    pub(super) text: String,
    /// Whether the tenant only has no data yet.
    #[serde(skip)]
    pub(super) awaits_restore: bool,
}

#[derive(Debug, Serialize)]
pub(super) struct Compression {
    pub(super) enabled: bool,
    pub(super) value_bytes: u64,
    pub(super) stored_bytes: u64,
}

impl Compression {
    /// Returns `None` for older servers, and for callers without the permission.
    pub(super) async fn fetch(client: &Client) -> Option<Self> {
        let mut backend = BackendClient::new(client.transport.clone());
        let request = client.request(GetCompressionRequest {});
        let response = backend.get_compression(request).await.ok()?.into_inner();
        Some(Self {
            enabled: response.is_enabled,
            value_bytes: response.value_bytes,
            stored_bytes: response.stored_bytes,
        })
    }

    pub(super) fn text(&self) -> Option<String> {
        if !self.enabled {
            return Some(
                "values are not compressed: see `kvtool enable-compression --help`".into(),
            );
        }
        if self.stored_bytes >= self.value_bytes {
            return None;
        }

        let saved = 100 - 100 * self.stored_bytes / self.value_bytes;
        let sample = bytes(self.value_bytes);
        Some(format!(
            "compression saves {saved}% of the last {sample} of values; etcd would need a \
             larger quota, which `kvtool snapshot save` prints"
        ))
    }
}

#[derive(Debug, Serialize)]
pub(super) struct RaftMember {
    pub(super) generation: String,
    pub(super) warnings: Vec<String>,
    /// Equal for the servers that have --cluster-size and the same first server.
    #[serde(skip)]
    pub(super) site: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct FoundationDb {
    pub(super) available: bool,
    pub(super) fault_tolerance: Option<i64>,
    pub(super) limited_by: Option<String>,
    pub(super) commit_seconds: Option<f64>,
    pub(super) free_bytes: Option<u64>,
    pub(super) libraries: Vec<Library>,
}

#[derive(Debug, Serialize)]
pub(super) struct Library {
    pub(super) path: String,
    pub(super) version: Option<String>,
    pub(super) error: Option<String>,
}

impl FoundationDb {
    /// Returns `None` for other stores and servers, and for callers without the permission.
    pub(super) async fn fetch(client: &Client) -> Option<Self> {
        let mut backend = BackendClient::new(client.transport.clone());
        let request = client.request(GetFoundationDbRequest {});
        let status = backend
            .get_foundation_db(request)
            .await
            .ok()?
            .into_inner()
            .status?;
        Some(Self {
            available: status.is_available,
            fault_tolerance: status.fault_tolerance,
            limited_by: status.limited_by,
            commit_seconds: status.commit_seconds,
            free_bytes: status.free_bytes,
            libraries: Vec::from_iter(status.libraries.into_iter().map(|library| Library {
                path: library.path,
                version: library.version,
                error: library.error,
            })),
        })
    }

    pub(super) fn text(&self) -> String {
        let throttling = |reason: &String| match reason.as_str() {
            "workload" => "no throttling".to_owned(),
            reason => format!("a limit because of {}", reason.escape_debug()),
        };
        let facts = [
            self.fault_tolerance
                .map(|faults| format!("fault tolerance {faults}")),
            self.commit_seconds
                .map(|seconds| format!("commit latency {:.1} ms", seconds * 1e3)),
            self.free_bytes.map(|free| format!("{} free", bytes(free))),
            self.limited_by.as_ref().map(throttling),
        ];

        let facts = Vec::from_iter(facts.into_iter().flatten()).join(", ");
        if facts.is_empty() {
            return "FoundationDB has not reported its status".to_owned();
        }
        format!("FoundationDB last reported {facts}")
    }

    /// Returns the problems that make the endpoint unhealthy.
    pub(super) fn errors(&self) -> Vec<String> {
        let mut errors = Vec::new();
        if !self.available {
            errors.push("FoundationDB is unavailable".to_owned());
        }
        for Library { path, error, .. } in &self.libraries {
            if let Some(error) = error {
                errors.push(format!("the client library {path} is unusable: {error}"));
            }
        }
        errors
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Standby {
    pub(super) lag_revisions: i64,
    pub(super) lag_seconds: f64,
    pub(super) proxy: bool,
    pub(super) switching: bool,
    pub(super) stopped: Option<String>,
}

impl Standby {
    /// Returns `None` if the server is not a standby, or has been promoted.
    pub(super) fn of(status: StandbyStatus) -> Option<Self> {
        let record = status.record.filter(|record| !record.is_promoted())?;
        Some(Self {
            stopped: Some(status.stopped).filter(|reason| !reason.is_empty()),
            lag_revisions: status.lag_revisions,
            lag_seconds: status.lag_ms as f64 / 1e3,
            proxy: status.proxy,
            switching: record.is_switching(),
        })
    }

    pub(super) fn text(&self) -> String {
        let kind = if self.proxy { "proxy and" } else { "read-only" };
        let switch = if self.switching {
            "; a switch is in progress"
        } else {
            ""
        };
        format!(
            "{kind} standby, {} revisions and {:.1} s behind its source{switch}",
            self.lag_revisions, self.lag_seconds
        )
    }
}
