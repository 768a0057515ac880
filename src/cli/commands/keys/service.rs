//! Reaches the keys of a sharded service through its master, for `get`, `put` and `del` as well as
//! for `shard get` and its siblings. Requests go to the groups directly, so no pipeline applies.

use crate::client::{Client, Dialer, is_denied, is_unsupported};
use crate::error::{Error, UsageError};
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::KeyValue;
use crate::shard::remote::Remote;
use crate::shard::{self, CONFIGURATION_KEY, Router};
use anyhow::Result;
use bytes::Bytes;
use clap::Args;

/// Chooses between the keys of a service and those of its master.
#[derive(Debug, Args)]
pub(super) struct KeyspaceArgs {
    /// On a master, use its own keys instead of those of its sharded service
    #[arg(long)]
    own_keyspace: bool,
}

impl KeyspaceArgs {
    /// Returns the service that `client` stands for, if any. This takes one small request, which
    /// needs no quorum.
    pub(super) async fn service(
        &self,
        dialer: &Dialer,
        client: &Client,
    ) -> Result<Option<Service>> {
        if self.own_keyspace {
            return Ok(None);
        }

        let request = RangeRequest {
            key: CONFIGURATION_KEY,
            serializable: true,
            ..RangeRequest::default()
        };
        let found = match super::read(client, request).await {
            Ok(response) => response.kvs,
            // A user who may not read the configuration cannot reach the service, and a server
            // that lacks such reads, like an old kine, cannot be a master.
            Err(status) if is_denied(&status) || is_unsupported(&status) => return Ok(None),
            Err(status) => return Err(status.into()),
        };
        if !found.iter().any(|kv| kv.key == CONFIGURATION_KEY) {
            return Ok(None);
        }
        Service::behind(dialer).map(Some)
    }
}

/// The keys of a sharded service.
pub(in crate::cli::commands) struct Service {
    pub(in crate::cli::commands) router: Router<Remote>,
}

impl Service {
    /// Returns the service whose master `dialer` reaches. The groups get the same credentials.
    pub(in crate::cli::commands) fn behind(dialer: &Dialer) -> Result<Self> {
        Ok(Self {
            router: Router::new(Remote::with_login_of(dialer)?),
        })
    }

    pub(in crate::cli::commands) async fn get(
        &self,
        key: &[u8],
        is_stale: bool,
    ) -> Result<Option<Bytes>, Error> {
        let value = self.router.read(key, is_stale).await;
        Ok(value.map_err(shard::Error::from)?)
    }

    /// Runs `writes` unless the master is a copy, and then deletes the records of their retries.
    pub(in crate::cli::commands) async fn write<T>(
        &self,
        writes: impl AsyncFnOnce(&Router<Remote>) -> shard::Result<T>,
    ) -> Result<T, Error> {
        self.router.fail_if_master_is_copy().await?;
        let written = writes(&self.router).await;
        self.router.close().await;
        Ok(written?)
    }
}

/// Fails for the first of `options` that was given. Each has its name and whether it was given.
pub(super) fn reject(options: &[(&str, bool)]) -> Result<(), UsageError> {
    match options.iter().find(|(_, is_given)| *is_given) {
        Some((option, _)) => Err(UsageError::new(format!(
            "{option} does not work on the keys of a sharded service, whose master this is: omit \
             it, or add --own-keyspace to use the master's own keys"
        ))),
        None => Ok(()),
    }
}

/// Returns a key of a service for printing. It has no revisions, version or lease.
pub(in crate::cli::commands) fn pair(key: Bytes, value: Bytes) -> KeyValue {
    KeyValue {
        key,
        value,
        ..KeyValue::default()
    }
}
