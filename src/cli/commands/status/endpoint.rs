//! Queries one endpoint for its status.

use super::Requirement;
use super::row::{
    Compression, EndpointStatus, FoundationDb, RaftMember, Row, Standby, TenantWarning,
};
use crate::cli::commands::tenant_load::alarm_texts;
use crate::client::endpoint::Endpoint;
use crate::client::errors::{advice_of, error_message, status_message};
use crate::client::survey::{self, Identity, Problem, Reached};
use crate::client::{Client, Dialer, ServerKind, is_denied, kine};
use crate::copy::upstream::tenants::{list_with_reserved, some_of};
use crate::error::retry::is_transient;
use crate::output::round;
use crate::pb::etcdserverpb::{AlarmRequest, AlarmType, MemberListResponse};
use crate::pb::kvtool::admin::v1::Tenant;
use anyhow::{Context, Result, ensure};
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tonic::{Code, Status};

/// How long the list of tenants may take, which reads the store for each. A check depends on that
/// list, and so has only the request's own timeout.
const TENANTS_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn query_row(
    dialer: &Dialer,
    endpoint: &Endpoint,
    list: &MemberListResponse,
    requirement: Requirement,
) -> Row {
    let mut foundationdb = None;
    let fetched = match dialer.connect_to(endpoint).await {
        Ok(client) => fetch_status(client, list, requirement, &mut foundationdb).await,
        Err(error) => Err(error),
    };
    row_of(endpoint.url(), fetched, foundationdb)
}

pub(super) fn row_of(
    url: &str,
    fetched: Result<EndpointStatus>,
    foundationdb: Option<FoundationDb>,
) -> Row {
    let message = |error: &anyhow::Error| match error.downcast_ref::<Status>() {
        Some(status) => status_message(status),
        None => error.to_string(),
    };
    let denial = match &fetched {
        Ok(status) => status.denial.clone(),
        Err(error) => error.downcast_ref().and_then(denial_of),
    };
    let advice = match &fetched {
        Ok(status) => status.server.details.advice.clone(),
        Err(error) => Vec::from_iter(error.chain().find_map(advice_of)),
    };
    Row {
        denial,
        advice,
        endpoint: url.to_owned(),
        error: fetched.as_ref().err().map(message),
        status: fetched.ok(),
        foundationdb,
    }
}

fn denial_of(status: &Status) -> Option<String> {
    is_denied(status).then(|| status_message(status))
}

/// Sets `foundationdb` even if the endpoint has no status, because those figures may show why.
async fn fetch_status(
    mut client: Client,
    list: &MemberListResponse,
    requirement: Requirement,
    foundationdb: &mut Option<FoundationDb>,
) -> Result<EndpointStatus> {
    let started = Instant::now();
    let response = client.status().await;
    if matches!(&response, Err(error) if error.code() == Code::Unavailable) {
        *foundationdb = FoundationDb::fetch(&client).await;
    }
    let (mut status, mut metadata) = response?;
    let latency = started.elapsed();

    // If the member list has this URL, the response must come from a member that advertises it.
    let advertisers = survey::advertisers(list, client.url());
    let is_expected = advertisers.is_empty() || advertisers.contains(&Identity::of(status.header));
    ensure!(is_expected, Problem::OtherServer(client.url().to_owned()));
    kine::correct_status(&mut client, &mut status).await?;
    let header = status.header.unwrap_or_default();

    // A learner cannot list alarms or tenants, and without a leader the requests would be slow to
    // fail.
    let can_list = !status.is_learner && status.leader != 0;
    let mut alarms = Vec::new();
    let mut denial = None;
    if can_list {
        match alarms_of(&mut client, header.member_id).await {
            Ok(names) => alarms = names,
            // The status itself is still valid.
            Err(error) => {
                denial = denial_of(&error);
                let error = format!("cannot list alarms: {}", status_message(&error));
                status.errors.push(error);
            }
        }
    }

    // Only kvtool responds to this request, so it also shows the kind of server. Other servers are
    // spared the requests for FoundationDB and compression.
    let mut standby = match client.standby_status().await {
        Ok(standby) => standby,
        Err(error) => {
            // The server may be a standby that has stopped copying, so it must not pass unseen.
            if is_transient(&error) && status.errors.is_empty() {
                let cause = status_message(&error);
                let error = format!("cannot check whether it is a standby: {cause}");
                status.errors.push(error);
            }
            None
        }
    };
    let server_kind = ServerKind::from_standby_status(standby.as_ref());
    *foundationdb = if server_kind == Some(ServerKind::Kvtool) {
        FoundationDb::fetch(&client).await
    } else {
        None
    };
    if let Some(store) = foundationdb.as_ref() {
        status.errors.extend(store.errors());
    }
    if let Some(standby) = &mut standby {
        status.errors.append(&mut standby.errors);
        metadata.details.advice.append(&mut standby.advice);
    }

    let is_readable =
        status.leader != 0 && foundationdb.as_ref().is_none_or(|store| store.available);
    let compression = if server_kind == Some(ServerKind::Kvtool) && is_readable {
        Compression::fetch(&client).await
    } else {
        None
    };
    let tenant_warnings = if can_list {
        tenant_warnings(&client, requirement).await
    } else {
        None
    };

    Ok(EndpointStatus {
        release: metadata.details.release.clone(),
        server: Reached {
            id: Identity::of(status.header),
            client,
            status: status.clone(),
            details: metadata.details,
        },
        denial,
        tenant_warnings,
        member: metadata.summary.map(|summary| RaftMember {
            generation: format!("{:x}", summary.generation.id),
            warnings: summary.warnings,
            site: summary.site,
        }),
        standby: standby.and_then(Standby::of),
        compression,
        member_id: format!("{:x}", header.member_id),
        cluster_id: format!("{:x}", header.cluster_id),
        version: status.version,
        db_size_bytes: status.db_size.max(0) as u64,
        db_size_in_use_bytes: status.db_size_in_use.max(0) as u64,
        leader: status.leader != 0 && status.leader == header.member_id,
        learner: status.is_learner,
        raft_term: status.raft_term,
        raft_index: status.raft_index,
        raft_applied_index: status.raft_applied_index,
        revision: header.revision,
        alarms,
        errors: status.errors,
        latency_ms: round(latency.as_secs_f64() * 1e3, 3),
    })
}

/// Returns the names of the alarms that apply to a member.
async fn alarms_of(client: &mut Client, member_id: u64) -> Result<Vec<String>, Status> {
    let request = client.request(AlarmRequest::default());
    let alarms = client.maintenance.alarm(request).await?.into_inner().alarms;

    // An alarm for member 0 may apply to any member.
    let applicable = alarms
        .iter()
        .filter(|alarm| [0, member_id].contains(&alarm.member_id));
    Ok(applicable.map(|alarm| alarm_name(alarm.alarm)).collect())
}

/// Describes the tenants that cannot work. Returns `None` unless the client is an operator of tenants.
async fn tenant_warnings(client: &Client, requirement: Requirement) -> Option<Vec<TenantWarning>> {
    let selection = client.selection().await.ok()??;
    if !selection.is_operator {
        return None;
    }

    let limit = match requirement {
        Requirement::Reachable => TENANTS_TIMEOUT,
        Requirement::Healthy => Duration::MAX,
    };
    let problem = |text| TenantWarning {
        text,
        awaits_restore: false,
    };
    let listed = timeout(limit, list_with_reserved(client)).await;
    let (listed, reserved) = match listed.context("cannot list the instances").flatten() {
        Ok(lists) => lists,
        Err(error) => return Some(vec![problem(error_message(&error))]),
    };

    let alarms = listed.tenants.iter().flat_map(alarm_texts).map(problem);
    let obstacles = listed.tenants.iter().filter_map(obstacle_text).map(problem);
    let waits = |name| TenantWarning {
        text: format!("the tenant {} waits for a restore", some_of(&[name])),
        awaits_restore: true,
    };
    Some(
        alarms
            .chain(obstacles)
            .chain(reserved.iter().map(waits))
            .collect(),
    )
}

/// An operator who has suspended a tenant expects its clients to be refused.
fn obstacle_text(tenant: &Tenant) -> Option<String> {
    let obstacle = tenant.obstacle.as_ref()?;
    let is_suspended = tenant.settings.as_ref()?.is_suspended;
    (!is_suspended).then(|| format!("the tenant {}: {obstacle}", some_of(&[tenant.name()])))
}

fn alarm_name(alarm: i32) -> String {
    AlarmType::try_from(alarm).map_or_else(
        |_| alarm.to_string(),
        |alarm| alarm.as_str_name().to_owned(),
    )
}
