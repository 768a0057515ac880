//! Registers the group of a shard node with the master.

use crate::mvcc::Instance;
use crate::shard::remote::Remote;
use crate::shard::{Error, Operator};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::Code;

/// The longest delay between a node's attempts to register.
const REGISTER_DELAY_MS: u64 = 1000;
/// How many times a node must find itself registered before it stops checking. Once is not enough,
/// because another member that registers at the same time may overwrite the group's URLs.
const CONFIRMATIONS: usize = 3;
/// How often a node warns that it cannot register.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
const CANNOT_JOIN: &str = "this server cannot join the sharded service";

/// Returns whether waiting alone does not end an error, as it does while a master starts.
fn needs_operator(error: &Error) -> bool {
    matches!(error, Error::Keyspace { error, .. } if error.code() == Code::FailedPrecondition)
}

/// Adds this server to the configuration. A node does this only at startup.
pub(super) async fn register(
    operator: Operator<Remote>,
    instance: Instance,
    own_urls: Vec<String>,
) {
    let mut confirmed = 0;
    let mut warned_at = Instant::now();
    let mut was_refused = false;
    while confirmed < CONFIRMATIONS {
        let members = instance.members(false).await.unwrap_or_default();
        let urls = members
            .into_iter()
            .flat_map(|member| member.client_ur_ls)
            .collect();
        let registered = operator.register(&own_urls, urls).await;
        let refusal = registered
            .as_ref()
            .err()
            .filter(|error| needs_operator(error));
        instance.set_obstacle(refusal.map(|error| format!("{CANNOT_JOIN}: {error}")));
        match registered {
            // The configuration needed no change.
            Ok(true) => {
                if confirmed == 0 {
                    tracing::info!("this server is registered with the shard master");
                }
                confirmed += 1;
            }
            // This node has just changed the configuration, which the next round confirms.
            Ok(false) => continue,
            Err(Error::NoSuchGroup(group)) => {
                tracing::warn!(
                    "group {group} has left the sharded service, so this node does not register \
                     it: run `kvtool shard join {group} {} <connection flags>` to add it again",
                    own_urls.join(",")
                );
                return;
            }
            Err(error) if error.is_copy() => {
                tracing::error!(%error, "this server does not register with the shard master");
                return;
            }
            Err(error) if !was_refused && needs_operator(&error) => {
                tracing::warn!(%error, "{CANNOT_JOIN}");
                was_refused = true;
            }
            Err(error) if warned_at.elapsed() > WARNING_INTERVAL => {
                tracing::warn!(%error, "cannot register with the shard master; retrying");
                warned_at = Instant::now();
            }
            Err(error) => tracing::debug!(%error, "cannot register with the shard master yet"),
        }

        // The delay is random, so that members do not keep interrupting each other.
        let delay = rand::random_range(REGISTER_DELAY_MS / 10..REGISTER_DELAY_MS);
        sleep(Duration::from_millis(delay)).await;
    }
}
