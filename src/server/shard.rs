//! Binds the ports of a gateway or a shard node, and ties the sharded service to the process.

use super::listeners::bind_all;
use super::process::file_limit::{left_for_clients, raise_file_limit};
use super::process::signals::Signals;
use super::process::systemd::notify_ready;
use super::settings::shard::NodeSettings;
use super::settings::{HostUrl, Settings};
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::error::UsageError;
use crate::error::retry::is_transient;
use crate::mvcc::Instance;
use crate::net::limits::Limits;
use crate::net::shutdown::SHUTDOWN_GRACE;
use crate::net::transport::acceptor::Acceptor;
use crate::shard::Router;
use crate::shard::remote::Remote;
use crate::shard::server::{MASTER_TIMEOUT, Service, ServiceSettings};
use anyhow::Result;
use tokio::time::timeout;
use tonic::Status;

/// The file descriptors that a gateway keeps for connections to groups.
const GROUP_CONNECTIONS: usize = 1024;

/// Warns about each URL at which other machines can use the service without credentials, or must
/// send them in the clear.
fn warn_if_exposed(urls: &[HostUrl], settings: &ServiceSettings, auth_flag: &str) {
    for url in urls.iter().chain(&settings.control_url) {
        if url.is_on_this_machine() {
            continue;
        }

        let requires_certificate = url.tls && settings.has_authorities();
        if settings.clients.is_none() && !requires_certificate {
            tracing::warn!(
                %url,
                "NO AUTHENTICATION: anyone who can reach this URL can read, overwrite and delete \
                 every sharded key; set {auth_flag}, or use https with --trusted-ca-file"
            );
        } else if !url.tls {
            tracing::warn!(%url, "tokens are sent unencrypted to this URL: use https");
        }
    }
}

async fn bind(urls: &[HostUrl], settings: &ServiceSettings) -> Result<Acceptor> {
    bind_all(urls, settings.tls.as_ref())
        .await
        .map(Acceptor::new)
}

/// Serves as a gateway until SIGTERM or SIGINT. It does not wait for the master, but fails if the
/// master rejects its credentials.
pub(crate) async fn serve_gateway(
    master: ClientArgs,
    url: HostUrl,
    settings: ServiceSettings,
    limits: Limits,
) -> Result<()> {
    let remote = Remote::new(master.clone())?;
    let connected = remote.client().await;
    let router = Router::new(remote);
    if let Err(error) = connected {
        let status = error.downcast_ref::<Status>();
        if status.is_some_and(|status| !is_transient(status)) {
            return Err(error);
        }
        let error = error_message(&error);
        tracing::warn!(error, "cannot reach the shard master yet; retrying");
    } else if let Ok(Err(error @ crate::shard::Error::CopyOfMaster(_))) =
        timeout(MASTER_TIMEOUT, router.fail_if_master_is_copy()).await
    {
        return Err(crate::error::Error::from(error).into());
    }

    let signals = Signals::listen()?;
    let urls = [url];
    let control = bind(settings.control_url.as_slice(), &settings).await?;
    let ports = bind(&urls, &settings).await?;
    warn_if_exposed(&urls, &settings, "--auth-file");

    let files = raise_file_limit().and_then(|files| usize::try_from(files).ok());
    let limits = Limits {
        max_connections: files.map_or(usize::MAX, |files| {
            left_for_clients(files, false, GROUP_CONNECTIONS)
        }),
        ..limits
    };

    let url = ports.urls().join(",");
    let service = Service::start(router.clone(), master, settings, None, control, &limits);
    let serving = crate::runtime::task::spawn(service.serve_data(ports, &limits));
    tracing::info!(%url, "ready to serve");
    notify_ready();

    signals.first().await;
    service.stop();
    if timeout(SHUTDOWN_GRACE, serving).await.is_err() {
        tracing::warn!("shutdown grace period expired; aborting in-flight requests");
    }

    // This deletes the markers of the gateway's own writes. If it times out, the rest are deleted
    // when they expire.
    let _ = timeout(SHUTDOWN_GRACE, router.close()).await;
    Ok(())
}

/// What a shard node keeps while its keyspace is opened and closed.
pub(super) struct Node {
    group: String,
    master: Remote,
    master_args: ClientArgs,
    settings: ServiceSettings,
    control: Acceptor,
}

impl Node {
    /// Binds the control port.
    pub(super) async fn bind(node: NodeSettings, server: &Settings) -> Result<Self> {
        let settings = node.service;
        let urls = [&server.listen[..], &server.listen_http[..]].concat();
        warn_if_exposed(&urls, &settings, "--shard-auth-file");
        Ok(Self {
            group: node.group,
            master: Remote::new(node.master.clone())?,
            master_args: node.master,
            control: bind(settings.control_url.as_slice(), &settings).await?,
            settings,
        })
    }

    /// Releases the control port.
    pub(super) async fn close(&self) {
        self.control.close().await;
    }

    /// Fails if the etcd API would let clients bypass the auth file. Client certificates do not
    /// prevent that, because the clients of the sharded service have one too, whatever their role.
    pub(super) fn check_etcd_api(&self, instance: &Instance) -> Result<(), UsageError> {
        if self.settings.clients.is_some() && !instance.state().auth.enabled {
            return Err(UsageError::new(
                "--shard-auth-file requires etcd's authentication, because the etcd API on the same \
                 ports can read and write the same keys: add --root-password-file, and give the \
                 nodes and gateways a user",
            ));
        }
        Ok(())
    }

    /// Starts serving from `instance`, and registers the group under this server's `own_urls`.
    pub(super) fn start(
        &self,
        instance: &Instance,
        own_urls: &[String],
        limits: &Limits,
    ) -> Service {
        let home = Some((self.group.clone(), instance.clone()));
        let router = Router::with_home(self.master.clone(), home);
        let keyspace = Some(instance.clone());
        let mut service = Service::start(
            router.clone(),
            self.master_args.clone(),
            self.settings.clone(),
            keyspace,
            self.control.clone(),
            limits,
        );
        service.register(router, instance.clone(), own_urls.to_vec());
        service
    }
}
