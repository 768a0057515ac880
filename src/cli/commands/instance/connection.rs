//! Connects `kvtool instance` to a control port, or to a client port as an operator.

use crate::client::endpoint::ClientArgs;
use crate::client::{ConnectError, Dialer, Token, Transport};
use crate::error::UsageError;
use crate::net::headers::OWN_USER_AGENT;
use crate::net::transport::dialer::error_chain;
use crate::output::{OutputArgs, progress};
use crate::pb::kvtool::control::v1::instances_client::InstancesClient;
use crate::server::settings::HostUrl;
use crate::source::EndpointsFlag;
use anyhow::{Result, bail};
use clap::Args;
use futures_util::future::join_all;
use std::error::Error as _;
use tonic::Request;
use tonic::transport::Endpoint;

#[derive(Debug, Args)]
#[command(mut_arg("command_timeout", |arg| arg.default_value("60s").env(None::<&str>)))]
pub(super) struct Common {
    #[command(flatten)]
    pub(super) output: OutputArgs,
    /// Control URL: unix://PATH or http://127.0.0.1:PORT
    ///
    /// The flag --endpoints takes precedence.
    #[arg(
        long,
        env = "KVTOOL_CONTROL_URL",
        hide_env_values = true,
        value_name = "URL"
    )]
    control_url: Option<HostUrl>,
    #[command(flatten)]
    endpoints_flag: EndpointsFlag,
    #[command(flatten)]
    client: ClientArgs,
}

impl Common {
    /// Returns the value of `--tenant`, which selects nothing on the operator's connection.
    pub(super) fn tenant(&self) -> Option<&str> {
        self.client.tenant.as_deref()
    }

    /// Returns the control URL, unless the flag `--endpoints` overrides it.
    fn chosen_control_url(&self) -> Option<&HostUrl> {
        if self.endpoints_flag.0 {
            return None;
        }
        self.control_url.as_ref()
    }

    pub(super) async fn connect(&self) -> Result<Transport> {
        if let Some(url) = self.chosen_control_url() {
            return self.connect_to_control(url).await;
        }
        if self.client.cert.is_none() {
            bail!(UsageError::new(
                "give --control-url, or --endpoints with an operator's --cert and --key"
            ));
        }

        let dialer = Dialer::new(&self.client)?.for_tenant(None);
        let client = dialer.connect().await?;
        Ok(client.transport)
    }

    /// Connects to each of `--endpoints` that responds, or to the control port.
    pub(super) async fn connect_all(&self) -> Result<Vec<Transport>> {
        // Without a certificate, `connect` returns the error that explains the flags.
        if self.chosen_control_url().is_some() || self.client.cert.is_none() {
            return Ok(vec![self.connect().await?]);
        }

        let dialer = Dialer::new(&self.client)?.for_tenant(None);
        let clients = dialer
            .endpoints()
            .iter()
            .map(|endpoint| dialer.connect_to(endpoint));
        let mut transports = Vec::new();
        let mut errors = Vec::new();
        for client in join_all(clients).await {
            match client {
                Ok(client) => transports.push(client.transport),
                Err(error) => errors.push(error),
            }
        }

        if transports.is_empty() && !errors.is_empty() {
            return Err(errors.swap_remove(0));
        }
        for error in errors {
            progress::warn(format_args!(
                "the load of one server is left out: {error:#}"
            ));
        }
        Ok(transports)
    }

    pub(super) async fn instances(&self) -> Result<InstancesClient<Transport>> {
        Ok(InstancesClient::new(self.connect().await?))
    }

    async fn connect_to_control(&self, url: &HostUrl) -> Result<Transport> {
        if !url.is_private() {
            let message =
                format!("{url} is not a control URL: use unix://PATH or http://127.0.0.1:PORT");
            return Err(UsageError::new(message).into());
        }

        let connected = match Endpoint::from_shared(url.to_string()) {
            Ok(endpoint) => {
                endpoint
                    .user_agent(OWN_USER_AGENT)?
                    .connect_timeout(self.client.command_timeout)
                    .connect()
                    .await
            }
            Err(error) => Err(error),
        };
        let channel = connected.map_err(|error| {
            let cause = error
                .source()
                .map_or_else(|| error_chain(&error), error_chain);
            ConnectError::new(format!(
                "cannot reach {url} ({cause}): check that it is in a server's \
                 --listen-control-urls"
            ))
        })?;
        Ok(Transport::new(channel, Token::default()))
    }

    pub(super) fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(self.client.command_timeout);
        request
    }
}
