//! What an address stands for. A command covers all of that, or fails before it starts.

use super::tenants::some_of;
use crate::client::survey::Reached;
use crate::client::{Client, Dialer, ServerKind, is_denied};
use crate::error::UsageError;
use crate::shard::clusters::{self, Role};
use anyhow::{Context, Result};
use tonic::Code;

/// The data that a connection stands for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Scope {
    /// One keyspace, which is not part of anything larger for this client.
    Keyspace,
    /// All instances of a server, because the client is an operator that has selected none.
    Tenants,
    /// The sharded service whose master this is.
    Service,
    /// The group of a sharded service that has this name.
    Group(String),
}

impl Scope {
    /// Asks the server. A request that fails is an error, because a guess could leave data out.
    pub(crate) async fn of(dialer: &Dialer, client: &Client) -> Result<Self> {
        if Self::of_instances(dialer, client).await? == Self::Tenants {
            return Ok(Self::Tenants);
        }

        match clusters::role(client).await {
            Ok(None) => Ok(Self::Keyspace),
            Ok(Some(Role::Master)) => Ok(Self::Service),
            Ok(Some(Role::Group(name))) => Ok(Self::Group(name)),
            Err(_) if Box::pin(cannot_lead_to_service(client)).await => Ok(Self::Keyspace),
            Err(status) => Err(status)
                .context("cannot find out whether the server is part of a sharded service"),
        }
    }

    /// Like [`of`](Self::of), for the data that the server itself has. This reads no key.
    pub(crate) async fn of_instances(dialer: &Dialer, client: &Client) -> Result<Self> {
        if dialer.tenant().is_some() {
            return Ok(Self::Keyspace);
        }
        match client.selection().await {
            Ok(Some(own)) if own.is_operator && !own.others.is_empty() => Ok(Self::Tenants),
            Ok(_) => Ok(Self::Keyspace),
            // A proxy in front of etcd may deny unknown methods. An operator is never denied.
            Err(status) if status.code() == Code::PermissionDenied || is_denied(&status) => {
                Ok(Self::Keyspace)
            }
            Err(status) => Err(status).context("cannot find out whether the server has tenants"),
        }
    }

    /// Fails for a group, because its copy could be taken for a copy of the service.
    pub(crate) fn refuse_group(self) -> Result<Self, UsageError> {
        let Self::Group(name) = &self else {
            return Ok(self);
        };
        Err(UsageError::new(format!(
            "the source is only the group {} of a sharded service: give the master in --endpoints, \
             or add --own-keyspace for this group alone",
            some_of(&[name])
        )))
    }
}

/// Returns whether the status of a server explains why it has refused a serializable read.
///
/// A member with the CORRUPT alarm serves no keys until an operator disarms it, so no service can be
/// reached through it. Some releases of kine refuse all such reads. A missing leader does not count:
/// it may return at any moment, and a command that retries would then cover only the master's keys.
async fn cannot_lead_to_service(client: &Client) -> bool {
    Reached::over(client.clone()).await.is_ok_and(|server| {
        let is_kine = ServerKind::from_cluster_id(server.id.cluster) == Some(ServerKind::Kine);
        is_kine || server.alarms().any(|alarm| alarm == "CORRUPT")
    })
}
