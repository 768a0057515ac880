//! The steps that a defragmentation takes for each member.

use super::plan::Member;
use crate::cli::commands::waiting::waiting;
use crate::client::Client;
use crate::pb::etcdserverpb::{DefragmentRequest, MoveLeaderRequest};
use anyhow::{Context, Result};
use std::time::{Duration, Instant};
use tonic::Status;

/// How long the cluster may take to be healthy again after a step.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) async fn transfer_leadership(leader: &Client, to: &Member) -> Result<()> {
    let request = leader.request(MoveLeaderRequest { target_id: to.id });
    let moved = leader.maintenance.clone().move_leader(request).await;
    moved.with_context(|| format!("cannot transfer its leadership to {}", to.name))?;
    Ok(())
}

pub(super) async fn defragment(client: &Client, name: &str) -> Result<(), Status> {
    let mut maintenance = client.maintenance.clone();
    let work = maintenance.defragment(DefragmentRequest {});
    waiting(format!("defragmenting {name}"), client, work).await?;
    Ok(())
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
