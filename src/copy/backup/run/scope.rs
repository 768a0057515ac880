//! Runs the backup that the source's scope needs, and widens it when the source gets its first
//! tenant or group.

use super::Backup;
use super::status::Newest;
use crate::client::Client;
use crate::copy::backup::Time;
use crate::copy::backup::error::Result;
use crate::copy::upstream::SourceError;
use crate::copy::upstream::scope::Scope;
use crate::output::progress;
use crate::shard::clusters::Service;
use serde::Serialize;
use std::time::Duration;
use tokio::time::sleep;

/// How often the backup of a keyspace asks whether the source has got tenants or groups.
const SCOPE_POLL: Duration = Duration::from_secs(2);

/// What the archive has when a backup has stopped.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Stored {
    Keyspace(Newest),
    Tenants { instances: usize },
    Service { complete_to: Time },
}

impl Backup {
    /// Backs up `scope`, whatever becomes of the source.
    pub(crate) async fn run_scope(&self, scope: Scope) -> Result<Stored> {
        match scope {
            Scope::Service => {
                let service = Service::connect(&self.dialer.args).await?;
                let complete_to = Box::pin(self.run_service(&service)).await?;
                Ok(Stored::Service { complete_to })
            }
            Scope::Tenants => {
                let instances = Box::pin(self.run_all()).await?;
                Ok(Stored::Tenants { instances })
            }
            Scope::Keyspace | Scope::Group(_) => {
                self.refuse_archive_of_service().await?;
                Box::pin(self.run()).await?;
                Ok(Stored::Keyspace(self.status.newest()))
            }
        }
    }

    /// Backs up all that the source stands for, which is `scope` at first.
    pub(crate) async fn run_widening(&self, scope: Scope) -> Result<Stored> {
        if scope != Scope::Keyspace {
            return Box::pin(self.run_scope(scope)).await;
        }
        if self.has_outlived_tenants().await? {
            return Box::pin(self.run_scope(Scope::Tenants)).await;
        }

        let wider = tokio::select! {
            stored = Box::pin(self.run_scope(scope)) => {
                let stored = stored?;
                // A tenant or a group may have arrived since the last poll.
                match self.wider_scope(&mut None).await? {
                    Some(wider) => wider,
                    None => return Ok(stored),
                }
            }
            wider = self.wait_for_wider_scope() => wider,
        };
        progress::note("the source has got tenants or groups, so the backup now covers them too");
        Box::pin(self.run_scope(wider)).await
    }

    /// Returns whether this is an operator's backup into an archive of tenants, which continues
    /// although all of them have been deleted.
    async fn has_outlived_tenants(&self) -> Result<bool> {
        if self.archive.manifest().await?.is_none() {
            return Ok(false);
        }
        let client = self.dialer.connect().await.map_err(SourceError::from)?;
        let selection = client.selection().await.map_err(SourceError::from)?;
        Ok(selection.is_some_and(|selection| selection.is_operator))
    }

    async fn wait_for_wider_scope(&self) -> Scope {
        let mut client = None;
        loop {
            sleep(SCOPE_POLL).await;
            // The backup's own requests report a source that fails.
            if let Ok(Some(wider)) = self.wider_scope(&mut client).await {
                return wider;
            }
        }
    }

    /// Returns the source's scope if it has more than one keyspace. `connection` is reused for as
    /// long as it works.
    async fn wider_scope(&self, connection: &mut Option<Client>) -> anyhow::Result<Option<Scope>> {
        let client = match connection.take() {
            Some(client) => client,
            None => Box::pin(self.dialer.connect()).await?,
        };
        let scope = Box::pin(Scope::of(&self.dialer, &client)).await?;
        *connection = Some(client);
        let is_wider = match scope {
            Scope::Tenants => true,
            // A cluster becomes a master a moment before its first group has joined.
            Scope::Service => Box::pin(Service::has_groups(&self.dialer.args)).await?,
            Scope::Keyspace | Scope::Group(_) => false,
        };
        Ok(is_wider.then_some(scope))
    }
}
