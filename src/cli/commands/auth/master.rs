//! Keeps the users of a master from being taken for those of its sharded service.

use crate::client::{Client, Dialer};
use crate::copy::upstream::scope::Scope;
use crate::error::UsageError;
use crate::mvcc::keyspace::KeyRange;
use crate::mvcc::snapshot::MASTER_KEY;
use crate::pb::authpb::Permission;
use anyhow::{Result, bail};
use clap::Args;

#[derive(Debug, Clone, Copy, Args)]
pub(super) struct MasterArgs {
    /// On a master, mean its own keyspace and not the sharded service
    #[arg(long)]
    own_keyspace: bool,
}

impl MasterArgs {
    /// Fails at a master, because its authentication says nothing about that of the groups.
    pub(super) async fn check(self, dialer: &Dialer, client: &Client) -> Result<()> {
        let problem = "each group has its own authentication: run the command for each group, and \
                       here with --own-keyspace";
        self.refuse_master(dialer, client, problem).await
    }

    /// Fails at a master unless the permission is one for the service. With any other, a user's
    /// commands would read and write the master's own keys.
    pub(super) async fn check_permission(
        self,
        dialer: &Dialer,
        client: &Client,
        permission: &Permission,
    ) -> Result<()> {
        let keys = KeyRange::new(permission.key.clone(), permission.range_end.clone());
        if keys.contains(MASTER_KEY.as_bytes()) {
            return Ok(());
        }
        let problem = "this permission would cover only the master's own keys: add --own-keyspace \
                       if you mean those. For the service, give an application a token in the \
                       file of clients, or grant the prefix kvtool/shard/ in every cluster";
        self.refuse_master(dialer, client, problem).await
    }

    async fn refuse_master(self, dialer: &Dialer, client: &Client, problem: &str) -> Result<()> {
        if !self.own_keyspace && Scope::of(dialer, client).await? == Scope::Service {
            bail!(UsageError::new(format!(
                "{} is the master of a sharded service, and {problem}",
                client.url()
            )));
        }
        Ok(())
    }
}
