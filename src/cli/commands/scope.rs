//! The flags that say how much of a server's data a command covers.

use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer};
use crate::copy::upstream::scope::Scope;
use crate::error::UsageError;
use crate::source::{HashCheck, Location, Source};
use anyhow::{Result, bail};
use clap::Args;

#[derive(Debug, Clone, Copy, Args)]
pub(super) struct ScopeArgs {
    /// Cover only the server's own keyspace
    ///
    /// Without this flag, a master stands for its sharded service, and an operator's certificate for
    /// all tenants. Use it for the master itself, for one group, or for the operators' instance.
    #[arg(long, conflicts_with_all = ["all_groups", "all_tenants"])]
    own_keyspace: bool,
    /// Cover a sharded service, and fail for any other source
    #[arg(long, conflicts_with = "all_tenants")]
    all_groups: bool,
    /// Cover all instances of a server that allows tenants, even if it has none yet
    #[arg(long, conflicts_with = "tenant")]
    all_tenants: bool,
}

impl ScopeArgs {
    /// Returns the scope that the flags ask for, if any.
    pub(super) fn requested(self) -> Option<Scope> {
        if self.own_keyspace {
            Some(Scope::Keyspace)
        } else if self.all_groups {
            Some(Scope::Service)
        } else {
            self.all_tenants.then_some(Scope::Tenants)
        }
    }

    /// Returns the scope that the flags ask for, or else the one that the address stands for.
    pub(super) async fn resolve(self, client: &ClientArgs) -> Result<Scope> {
        if let Some(scope) = self.requested() {
            return Ok(scope);
        }
        let dialer = Dialer::new(client)?;
        Scope::of(&dialer, &dialer.connect().await?).await
    }
}

/// The flag of a command that can cover neither tenants nor a sharded service.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct OneKeyspaceArgs {
    /// On a master, or as an operator of tenants, cover only the server's own keyspace
    #[arg(long)]
    own_keyspace: bool,
}

impl OneKeyspaceArgs {
    /// Fails if the address of `client` stands for more than one keyspace.
    pub(super) async fn check(self, dialer: &Dialer, client: &Client) -> Result<()> {
        if self.own_keyspace {
            return Ok(());
        }
        let (what, remedy) = match Scope::of(dialer, client).await? {
            Scope::Keyspace | Scope::Group(_) => return Ok(()),
            Scope::Service => (
                "is the master of a sharded service",
                "a group in --endpoints",
            ),
            Scope::Tenants => ("has tenants", "one with --tenant"),
        };
        bail!(UsageError::new(format!(
            "{} {what}, and this command covers one keyspace: choose {remedy}, or add \
             --own-keyspace",
            client.url()
        )))
    }
}

/// Opens the one keyspace or the sharded service that a location stands for.
pub(super) async fn open_one(
    location: &Location,
    is_own_keyspace: bool,
    hash: HashCheck,
) -> Result<Source> {
    let mut scope = Scope::Keyspace;
    if let Location::Server(client) = location
        && !is_own_keyspace
    {
        let dialer = Dialer::new(client)?;
        scope = Scope::of(&dialer, &dialer.connect().await?).await?;
    }

    match scope {
        Scope::Keyspace | Scope::Group(_) => Source::open(location, hash).await,
        Scope::Service => Source::open_groups(location).await,
        Scope::Tenants => bail!(UsageError::new(format!(
            "{location} has tenants, and this command reads one keyspace: choose one with --tenant \
             or --own-keyspace"
        ))),
    }
}
