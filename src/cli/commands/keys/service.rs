//! Reaches the keys of a sharded service through its master, for the toolkit's commands as well as
//! for `shard get` and its siblings. Requests go to the groups directly, so no pipeline applies.

use crate::client::{Client, Dialer, is_denied, is_unsupported};
use crate::error::{Error, UsageError};
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::KeyValue;
use crate::shard::remote::Remote;
use crate::shard::{
    self, CONFIGURATION_KEY, Condition, DataError, Identity, Router, Write, WriteRequest,
};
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
        Service::behind(dialer, client.clone()).map(Some)
    }
}

/// The keys of a sharded service.
pub(in crate::cli::commands) struct Service {
    pub(in crate::cli::commands) router: Router<Remote>,
}

impl Service {
    /// Returns the service whose `master` has been reached by `dialer`. The groups get the same credentials.
    pub(in crate::cli::commands) fn behind(dialer: &Dialer, master: Client) -> Result<Self> {
        Ok(Self {
            router: Router::new(Remote::connected_by(dialer, master)?),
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

    /// Applies a write, unless its condition does not hold. Returns whether it has.
    pub(in crate::cli::commands) async fn write(
        &self,
        write: Write,
        condition: Option<Condition>,
    ) -> Result<bool, Error> {
        let mut request = WriteRequest::new(write, Identity::Automatic);
        request.condition = condition;
        let writing = self.in_session(async {
            match self.router.apply(request).await {
                Ok(_) => Ok(true),
                Err(DataError::ConditionFailed) => Ok(false),
                Err(error) => Err(shard::Error::from(error)),
            }
        });
        writing.await
    }

    /// Sets a key, or deletes it if `value` is `None`. Returns what this has replaced.
    pub(super) async fn replace(
        &self,
        key: Bytes,
        value: Option<Bytes>,
    ) -> Result<Option<KeyValue>, Error> {
        let replacing = self.in_session(self.router.replace(key.clone(), value));
        Ok(replacing.await?.map(|previous| pair(key, previous)))
    }

    /// Runs `writes` unless the master is a copy, and then deletes the records of their retries.
    pub(super) async fn in_session<T>(
        &self,
        writes: impl Future<Output = shard::Result<T>>,
    ) -> Result<T, Error> {
        self.router.fail_if_master_is_copy().await?;
        let written = writes.await;
        self.router.close().await;
        Ok(written?)
    }
}

/// Fails for the first of `flags` that was given, because the keys of a service have no `missing`
/// thing. Each flag has its name and whether it was given.
pub(super) fn reject(missing: &str, flags: &[(&str, bool)]) -> Result<(), UsageError> {
    match flags.iter().find(|(_, is_given)| *is_given) {
        Some((flag, _)) => Err(UsageError::new(format!(
            "this is the master of a sharded service, whose keys have no {missing}: omit {flag}, or \
             add --own-keyspace to use the master's own keys"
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
