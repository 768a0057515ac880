//! The steps that `defrag` and `compact --defrag` take for each member.

use super::plan::Member;
use super::survey::{catch_up, survey};
use crate::cli::commands::waiting::waiting;
use crate::client::endpoint::Endpoint;
use crate::client::survey::Reached;
use crate::client::{Client, Dialer};
use crate::output::{progress, round};
use crate::pb::etcdserverpb::{DefragmentRequest, MoveLeaderRequest};
use anyhow::{Context, Result};
use std::time::{Duration, Instant};

/// How long the cluster may take to be healthy again after a step.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

/// Prepares an etcd cluster for the pause of a member that the user has chosen. An unhealthy member
/// causes only a warning, because it may merely be out of this machine's reach.
pub(crate) async fn prepare(dialer: &Dialer, client: &Client) -> Result<()> {
    let id = Reached::over(client.clone()).await?.id;
    let (cluster, servers) = survey(dialer).await?;

    for member in cluster.members.iter().filter(|member| !member.is_learner) {
        if let Some(problem) = &member.problem {
            progress::warn(format_args!(
                "the cluster may pause, because member {} is not known to be healthy: {problem}",
                member.name
            ));
        }
    }

    if let Some(leader) = servers.values().find(|server| server.id == id)
        && let Some(successor) = cluster.successor(id.member)
    {
        transfer_leadership(&leader.client, &successor).await?;
        progress::note(format_args!("the leader is now {}", successor.name));
    }
    Ok(())
}

pub(super) async fn transfer_leadership(leader: &Client, to: &Member) -> Result<()> {
    let request = leader.request(MoveLeaderRequest { target_id: to.id });
    let moved = leader.maintenance.clone().move_leader(request).await;
    moved.with_context(|| format!("cannot transfer its leadership to {}", to.name))?;
    Ok(())
}

/// Defragments a server, and returns the seconds that it took.
pub(crate) async fn defragment(client: &Client, name: &str) -> Result<f64> {
    let started = Instant::now();
    let mut maintenance = client.maintenance.clone();
    let work = maintenance.defragment(DefragmentRequest {});
    waiting(format!("defragmenting {name}"), client, work).await?;
    Ok(round(started.elapsed().as_secs_f64(), 3))
}

/// Waits until a server has applied the writes that it missed during its defragmentation.
pub(crate) async fn wait_for(dialer: &Dialer, endpoint: &Endpoint) -> Result<()> {
    let check = async || catch_up(&dialer.connect_to(endpoint).await?).await;
    let outcome = until_recovered(check).await;
    outcome.with_context(|| format!("{} has not recovered", endpoint.url()))
}

/// Repeats `check` until it succeeds, or until a recovery has taken too long.
pub(super) async fn until_recovered<T>(mut check: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let deadline = Instant::now() + RECOVERY_TIMEOUT;
    loop {
        let outcome = check().await;
        if outcome.is_ok() || Instant::now() > deadline {
            return outcome;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}
