//! The clusters of a sharded service.

use super::remote::Remote;
use super::{Configuration, Router};
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, ConnectError, is_denied, is_unsupported};
use crate::error::{Error, UsageError};
use crate::mvcc::reader::KeyspaceReader;
use crate::mvcc::snapshot::MASTER_KEY;
use crate::pb::etcdserverpb::RangeRequest;
use anyhow::{Result, bail};
use bytes::Bytes;
use tonic::Status;

/// The key that only a group has. `docs/reference/layout.md` lists it.
const GROUP_KEY: &str = "kvtool/shard/group";

/// A sharded service, which is reached through its master.
pub(crate) struct Service {
    pub(crate) master: Remote,
    pub(crate) router: Router<Remote>,
    /// The configuration at the time of the connection.
    pub(crate) configuration: Configuration,
}

impl Service {
    /// Fails unless `args` lead to the master of a service that has a group.
    pub(crate) async fn connect(args: &ClientArgs) -> Result<Self> {
        let master = Remote::new(args.clone())?;
        let client = master.client().await?;
        let router = Router::new(master.clone());

        let configuration = match router.newest_known().await {
            Err(super::Error::NoGroups) => bail!(UsageError::new(format!(
                "{} is not the master of a sharded service that has groups: give the master in \
                 --endpoints, or use --own-keyspace for this cluster alone",
                client.url()
            ))),
            loaded => loaded.map_err(Error::from)?,
        };
        Ok(Self {
            master,
            router,
            configuration,
        })
    }

    /// Returns whether the master has keys that do not belong to the service.
    pub(crate) async fn master_has_foreign_keys(&self) -> Result<bool, Error> {
        Ok(self.router.master().has_foreign_keys().await?)
    }

    /// Fails if the master is a copy, through which a command must not change the live groups.
    pub(crate) async fn fail_if_master_is_copy(&self) -> Result<(), Error> {
        Ok(self.router.fail_if_master_is_copy().await?)
    }

    /// Returns whether the first group has finished joining the master at `args`.
    #[cfg(feature = "backup")]
    pub(crate) async fn has_groups(args: &ClientArgs) -> Result<bool> {
        let router = Router::new(Remote::new(args.clone())?);
        match router.newest_known().await {
            Ok(_) => Ok(true),
            Err(super::Error::NoGroups) => Ok(false),
            Err(error) => Err(Error::from(error).into()),
        }
    }

    /// Fails unless `client` is connected to the group `name`. Its URL may have passed to a server of
    /// another cluster since it was listed.
    pub(crate) async fn require_group(&self, client: &Client, name: &str) -> Result<()> {
        let expected = format!("{} {name}", self.configuration.plane);
        if try_read(client, GROUP_KEY).await? == Some(expected.into()) {
            return Ok(());
        }
        bail!(ConnectError::new(format!(
            "{} is not a server of this group, or has lost its data: `kvtool shard list \
             <connection flags>` shows what to do",
            client.url()
        )))
    }
}

/// One group of a service.
pub(crate) struct ShardGroup {
    pub(crate) router: Router<Remote>,
    pub(crate) name: String,
}

impl ShardGroup {
    /// Fails unless the cluster at the group's URLs is that group, with its data.
    pub(crate) async fn confirm(&self) -> Result<(), Error> {
        Ok(self.router.confirm_group(&self.name).await?)
    }
}

/// The part that a cluster has in a sharded service.
pub(crate) enum Role {
    /// The master, which may be a group too.
    Master,
    Group(String),
}

/// Returns the cluster's part in a sharded service, if it has one. This needs no quorum.
pub(crate) async fn role(client: &Client) -> Result<Option<Role>, Status> {
    let records = tokio::try_join!(try_read(client, MASTER_KEY), try_read(client, GROUP_KEY));
    match records {
        Ok((Some(_), _)) => Ok(Some(Role::Master)),
        Ok((None, Some(record))) => {
            // The record has the ID of the service, a space, and the name of the group.
            let record = String::from_utf8_lossy(&record);
            let (_, name) = record.split_once(' ').unwrap_or_default();
            Ok(Some(Role::Group(name.to_owned())))
        }
        Ok((None, None)) => Ok(None),
        // A user who may not read these keys cannot reach the service through the cluster.
        Err(status) if status.code() == tonic::Code::PermissionDenied => Ok(None),
        Err(status) if is_denied(&status) || is_unsupported(&status) => Ok(None),
        Err(status) => Err(status),
    }
}

/// Returns whether a stored keyspace is the master or a group of a sharded service.
pub(crate) async fn is_part_of_service(reader: &KeyspaceReader) -> Result<bool, Error> {
    Ok(reader.has_key(MASTER_KEY).await? || reader.has_key(GROUP_KEY).await?)
}

/// Reads a key without needing a quorum.
async fn try_read(client: &Client, key: &'static str) -> Result<Option<Bytes>, Status> {
    let request = client.request(RangeRequest {
        key: key.into(),
        serializable: true,
        ..RangeRequest::default()
    });
    let response = client.kv.clone().range(request).await?;
    let found = response.into_inner().kvs.pop();
    Ok(found
        .filter(|found| found.key == key)
        .map(|found| found.value))
}
