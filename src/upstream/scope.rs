//! What an address stands for. A command covers all of that, or fails before it starts.

use super::shards::{self, Role};
use crate::client::{Client, Dialer};
use anyhow::{Context, Result};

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
        if dialer.tenant.is_none() {
            let selection = client.selection().await;
            let selection = selection.context("cannot find out whether the server has tenants")?;
            if selection.is_some_and(|own| own.is_operator && !own.others.is_empty()) {
                return Ok(Self::Tenants);
            }
        }

        let role = shards::role(client).await;
        let role =
            role.context("cannot find out whether the server is part of a sharded service")?;
        Ok(match role {
            None => Self::Keyspace,
            Some(Role::Master) => Self::Service,
            Some(Role::Group(name)) => Self::Group(name),
        })
    }
}
