//! Asks each member of a cluster for its health and size.

use super::plan::{Accuracy, Cluster, Member};
use crate::cli::commands::{alarm, refusal};
use crate::client::errors::error_message;
use crate::client::metrics::Metrics;
use crate::client::survey::{self, Reached, Role, Survey};
use crate::client::{Dialer, foundationdb, is_denied};
use crate::error::Error;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::pb::etcdserverpb::{AuthUserListRequest, LeaseGrantRequest, LeaseRevokeRequest};
use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Twice the interval at which etcd commits to its database.
const COMMIT_TIME: Duration = Duration::from_millis(200);

/// Brings the size in use that etcd reports up to date, by granting and revoking a lease.
///
/// etcd counts the pages that a compaction has freed as in use until a later commit. An idle
/// cluster would thus seem to have nothing to gain. The two writes cause commits, and change no
/// key. kvtool needs no writes, but uses the time to finish a measurement.
pub(super) async fn refresh_sizes(dialer: &Dialer) -> Result<()> {
    let mut client = dialer.connect().await?;
    let grant = client.request(LeaseGrantRequest { id: 0, ttl: 60 });
    let id = client.lease.lease_grant(grant).await?.into_inner().id;
    sleep(COMMIT_TIME).await;

    let revoke = client.request(LeaseRevokeRequest { id });
    client.lease.lease_revoke(revoke).await?;
    sleep(COMMIT_TIME).await;
    Ok(())
}

/// Fails if the user lacks the root role, which a defragmentation needs. Listing the users needs
/// that role too, and changes nothing.
pub(super) async fn check_permission(dialer: &Dialer) -> Result<()> {
    let mut client = dialer.connect().await?;
    let request = client.request(AuthUserListRequest {});
    match client.auth.user_list(request).await {
        Err(status) if is_denied(&status) => {
            Err(status).context("a defragmentation needs the root role")
        }
        _ => Ok(()),
    }
}

/// Returns the state of the cluster, and a connection to each member that responds, by its ID.
pub(super) async fn survey(dialer: &Dialer) -> Result<(Cluster, HashMap<u64, Reached>)> {
    let client = dialer.connect().await?;
    let (status, _) = client.status().await?;
    let id = status.header.unwrap_or_default().cluster_id;
    ensure!(id != 0, refusal("kine cannot be defragmented"));
    if status.leader == 0 {
        return Err(Error::NoLeader).context("the cluster is unavailable");
    }

    let (list, alarms) = tokio::try_join!(survey::list(&client), alarm::list(&client))?;
    // etcd's gRPC proxy lists itself in place of the members, without an ID.
    ensure!(
        list.members.iter().all(|member| member.id != 0),
        refusal(
            "the endpoint is a proxy, which hides the members and their health: name a member in \
             --endpoints"
        )
    );
    let surveyed = Survey::take(dialer, list, Duration::MAX).await.members;
    let probes = join_all(surveyed.iter().map(|member| probe(dialer, member))).await;

    let may_skip_unhealthy =
        probes.iter().any(Result::is_err) && foundationdb::is_store_of(&client).await;

    let mut members = Vec::new();
    let mut clients = HashMap::new();
    for (surveyed, probed) in surveyed.into_iter().zip(probes) {
        let entry = surveyed.listed;
        if let Ok(server) = surveyed.reached {
            clients.insert(entry.id, server);
        }
        let mut member = probed.unwrap_or_else(|error| Member {
            problem: Some(error_message(&error)),
            is_dispensable: may_skip_unhealthy,
            ..Member::default()
        });
        member.id = entry.id;
        member.is_learner = entry.is_learner;
        member.name = match entry.name.as_bytes() {
            [] => format!("{:x}", entry.id),
            name => printable(name, NAME_CHARS_MAX),
        };
        members.push(member);
    }

    // All voters have the same data, but some may not have finished the last compaction. So the
    // smallest size in use is the best estimate for every member.
    let voters = members
        .iter()
        .filter(|member| !member.is_learner && member.in_use > 0);
    let in_use = voters.map(|member| member.in_use).min().unwrap_or_default();
    for member in &mut members {
        member.in_use = in_use;
    }

    members.sort_by(|a, b| a.name.cmp(&b.name));
    Ok((Cluster { members, alarms }, clients))
}

async fn probe(dialer: &Dialer, member: &survey::Member) -> Result<Member> {
    let server = member.reached.clone()?;
    let Reached {
        id,
        client,
        status,
        details,
    } = &server;
    ensure!(status.leader != 0, Error::NoLeader);
    if !status.is_learner {
        client.catch_up().await?;
    }

    let mut quota = status.db_size_quota;
    let metrics = Metrics::of_member(client.endpoint(), id.member);
    // etcd before 3.6 has its quota only in its metrics.
    if quota == 0
        && let Ok(Ok(metrics)) = timeout(dialer.args.command_timeout, metrics).await
    {
        quota = (metrics.sum("etcd_server_quota_backend_bytes")).unwrap_or_default() as i64;
    }

    let accuracy = match details.release {
        None => Accuracy::Unknown,
        Some(_) if details.is_usage_outdated => Accuracy::Outdated,
        Some(_) => Accuracy::Current,
    };
    Ok(Member {
        accuracy,
        has_old_layout: details.has_old_layout,
        full_store: alarm::full_store(status),
        is_leader: server.role() == Role::Leader && client.lacks_kvtool_services().await,
        size: status.db_size.max(0) as u64,
        in_use: status.db_size_in_use.max(0) as u64,
        // A negative quota means that there is no limit.
        quota: (quota != 0).then(|| quota.try_into().unwrap_or(u64::MAX)),
        ..Member::default()
    })
}
