//! What an instance serves if it was opened without a leader, or its member is cut off.

use crate::api::grpc::conventions::{
    CLIENT_API_VERSION, cut_off_error, is_from_own_client, needs_timeout, requires_leader,
    wants_refusal,
};
use crate::error::Error;
use crate::mvcc::Instance;
use std::time::Duration;
use tonic::codegen::http::HeaderMap;

const LOGIN: &str = "/etcdserverpb.Auth/Authenticate";

/// The beginnings of the paths that an instance serves if it was opened without a leader. No keys are
/// served, because the member may be far behind.
const SERVED: [&str; 12] = [
    LOGIN,
    "/etcdserverpb.Cluster/MemberList",
    "/etcdserverpb.Maintenance/Snapshot",
    "/etcdserverpb.Maintenance/Status",
    "/kvtool.admin.v1.Selection/GetSelection",
    "/kvtool.admin.v1.Standby/GetStandby",
    "/kvtool.admin.v1.Tenants/ListTenants",
    "/health",
    "/livez",
    "/metrics",
    "/readyz",
    "/version",
];

/// The methods that a member refuses while it is cut off. `etcd/kv.rs` adds the reads and transactions
/// that are not serializable. An operator's calls are left to report their own errors.
const REFUSED_WHILE_CUT_OFF: [&str; 6] = [
    "/etcdserverpb.KV/Put",
    "/etcdserverpb.KV/DeleteRange",
    "/etcdserverpb.KV/Compact",
    "/etcdserverpb.Lease/",
    "/v3lockpb.Lock/",
    "/v3electionpb.Election/",
];

/// etcd's Go client makes 100 attempts, whatever its deadline. With this time for each, they outlast
/// the request timeout, and a client that has other endpoints loses little.
const GO_CLIENT_DELAY: Duration = Duration::from_millis(100);

/// Returns the least time after which a member that is cut off may fail this call as unavailable.
pub(super) fn failure_delay(instance: &Instance, metadata: &HeaderMap) -> Option<Duration> {
    if !instance.is_cut_off() || requires_leader(metadata) {
        return None;
    }
    if !wants_refusal(metadata) {
        let waits = needs_timeout(metadata) || !instance.is_leaderless();
        return waits.then_some(instance.options().request_timeout);
    }
    metadata
        .contains_key(&CLIENT_API_VERSION)
        .then_some(GO_CLIENT_DELAY)
}

/// Rejects a call that needs a leader.
pub(super) fn check(instance: &Instance, path: &str, metadata: &HeaderMap) -> Result<(), Error> {
    let is_among = |beginnings: &[&str]| beginnings.iter().any(|name| path.starts_with(name));
    if !instance.is_leaderless() {
        let needs_leader =
            || is_among(&REFUSED_WHILE_CUT_OFF) || path == LOGIN && !is_from_own_client(metadata);
        if instance.is_cut_off() && wants_refusal(metadata) && needs_leader() {
            return Err(cut_off_error(metadata));
        }
        return Ok(());
    }
    // Other clients show no warning, so a backup job would take an old copy for a current one.
    let is_unwarned = path.ends_with("/Snapshot") && !is_from_own_client(metadata);
    if is_among(&SERVED) && !is_unwarned {
        return Ok(());
    }
    Err(instance.leaderless_error())
}
