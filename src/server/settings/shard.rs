//! The settings of a shard node, and those that it shares with a gateway.

use super::declaration::{Declaration, Scope};
use super::table::*;
use super::{HostUrl, Layers, Settings, Source, values};
use crate::api::gateway::Allowed;
use crate::client::default_args;
use crate::client::endpoint::ClientArgs;
use crate::error::UsageError;
use crate::files::input::password;
use crate::files::yaml;
use crate::net::tls;
use crate::shard::api::access::Clients;
use crate::shard::check_group_name;
use crate::shard::pipeline::Pipeline;
use crate::shard::server::ServiceSettings;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::marker::PhantomData;
use std::path::Path;
use std::sync::Arc;

/// The default `--max-request-bytes` of a shard node. With the shortest keys, the transaction for a
/// batch of 1 MiB is nine times as large as the batch.
const NODE_REQUEST_BYTES: usize = 10 << 20;

/// The settings that gateways and shard nodes share, before their files are read.
pub(crate) struct ServiceFlags<'a> {
    /// The prefix of the flags' names in errors: `shard-` on a node, as in `--shard-auth-file`, and
    /// empty on a gateway.
    pub(crate) prefix: &'static str,
    pub(crate) auth_file: Option<&'a Path>,
    pub(crate) allowed_hosts: Option<&'a str>,
    pub(crate) pipeline: Option<&'a Path>,
    pub(crate) control_url: Option<HostUrl>,
    pub(crate) snapshot_dir: Option<&'a Path>,
    /// The TLS options of all https URLs.
    pub(crate) tls: Option<tls::Options>,
}

impl ServiceFlags<'_> {
    /// Reads the files, checks that the settings fit together, and creates the snapshot directory.
    pub(crate) fn validate(self) -> Result<ServiceSettings, UsageError> {
        let prefix = self.prefix;
        let invalid = |flag: &str, path: &Path, problem: &dyn Display| {
            UsageError::new(format!("--{prefix}{flag} {}: {problem}", path.display()))
        };

        let mut clients = None;
        if let Some(path) = self.auth_file {
            let parsed: Clients =
                read_yaml(path).map_err(|error| invalid("auth-file", path, &error))?;
            let verifies_certificates = self
                .tls
                .as_ref()
                .is_some_and(|tls| tls.authorities.is_some());
            if parsed.has_names() && !verifies_certificates {
                let problem = "common-name needs an https URL and --trusted-ca-file";
                return Err(invalid("auth-file", path, &problem));
            }
            clients = Some(Arc::new(parsed));
        }

        let hosts = match self.allowed_hosts.filter(|text| !text.is_empty()) {
            Some(text) if text.contains(':') => {
                Err("not a host: omit the scheme and the port".to_owned())
            }
            Some(text) => values::hosts(&text.to_ascii_lowercase()),
            None => Ok(Allowed::Only(BTreeSet::new())),
        };
        let hosts = hosts
            .map_err(|problem| UsageError::new(format!("--{prefix}allowed-hosts: {problem}")))?;

        let pipeline = match self.pipeline {
            Some(path) => read_yaml(path).map_err(|error| invalid("pipeline", path, &error))?,
            None => Pipeline::default(),
        };

        if let Some(url) = &self.control_url {
            let refuse = |problem: &str| {
                Err(UsageError::new(format!(
                    "--{prefix}control-url {url}: {problem}"
                )))
            };
            if !clients.as_ref().is_some_and(|clients| clients.has_admin()) {
                return refuse(&format!(
                    "needs a client with `role: admin` in --{prefix}auth-file"
                ));
            }
            if url.tls && self.tls.is_none() {
                return refuse("https needs --cert-file, --key-file and an https client URL");
            }
        }

        let mut snapshot_dir = None;
        if let Some(path) = self.snapshot_dir {
            if self.control_url.is_none() {
                let problem = format!("only the control plane uses it: add --{prefix}control-url");
                return Err(invalid("snapshot-dir", path, &problem));
            }
            let canonical = std::fs::create_dir_all(path).and_then(|()| path.canonicalize());
            snapshot_dir = Some(canonical.map_err(|error| invalid("snapshot-dir", path, &error))?);
        }

        Ok(ServiceSettings {
            clients,
            hosts,
            pipeline,
            control_url: self.control_url,
            snapshot_dir,
            tls: self.tls,
        })
    }
}

fn read_yaml<T: DeserializeOwned>(path: &Path) -> Result<T, yaml::Error> {
    let document = yaml::Document::read(path)?;
    document.deserialize(PhantomData::<T>)
}

/// The validated settings of a shard node.
#[derive(Clone)]
pub(crate) struct NodeSettings {
    pub(crate) group: String,
    /// How to reach the master and, at other endpoints, the groups.
    pub(crate) master: ClientArgs,
    pub(crate) service: ServiceSettings,
}

impl NodeSettings {
    /// Returns `None` if the server is not a shard node. Otherwise adjusts the defaults in
    /// `settings` for a node.
    pub(crate) fn validate(
        layers: &Layers,
        settings: &mut Settings,
    ) -> Result<Option<Self>, UsageError> {
        let path = |key: &Declaration| {
            layers
                .non_empty(key)
                .map(|setting| Path::new(&setting.text))
        };

        let Some(group) = layers.non_empty(SHARD_GROUP) else {
            return match layers.find_explicit(Scope::ShardNode) {
                Some(setting) => {
                    Err(setting.refuse("only a shard node uses it: set --shard-group"))
                }
                None => Ok(None),
            };
        };
        group.parse(check_group_name)?;
        if settings.tenants.is_some() {
            return Err(group.refuse("conflicts with --instance-from: a group is one keyspace"));
        }

        let urls = layers
            .non_empty(SHARD_MASTER)
            .ok_or_else(|| group.refuse("needs --shard-master"))?;
        let pairs: [(&Declaration, &Declaration); 4] = [
            (SHARD_CERT, SHARD_KEY),
            (SHARD_KEY, SHARD_CERT),
            (SHARD_USER, SHARD_PASSWORD_FILE),
            (SHARD_PASSWORD_FILE, SHARD_USER),
        ];
        for (key, needed) in pairs {
            if let (Some(setting), None) = (layers.non_empty(key), layers.non_empty(needed)) {
                return Err(setting.refuse(format!("needs --{}", needed.name)));
            }
        }

        let password = layers.non_empty(SHARD_PASSWORD_FILE);
        let password =
            password.map(|setting| setting.parse(|path| password::read(Path::new(path))));
        let password = password.transpose()?;
        let master = ClientArgs {
            cacert: layers.value(SHARD_CACERT)?,
            cert: layers.value(SHARD_CERT)?,
            key: layers.value(SHARD_KEY)?,
            user: layers.value(SHARD_USER)?,
            password,
            ..default_args(urls.text.split(',').map(str::to_owned).collect())
        };
        master.endpoints().map_err(|error| urls.refuse(error))?;

        let flags = ServiceFlags {
            prefix: "shard-",
            auth_file: path(SHARD_AUTH_FILE),
            allowed_hosts: layers
                .non_empty(SHARD_ALLOWED_HOSTS)
                .map(|setting| setting.text.as_str()),
            pipeline: path(SHARD_PIPELINE),
            control_url: layers.value(SHARD_CONTROL_URL)?,
            snapshot_dir: path(SHARD_SNAPSHOT_DIR),
            tls: settings.tls.clone(),
        };

        let limit = layers.get(MAX_REQUEST_BYTES);
        if limit.source != Source::Flag && limit.is_default() {
            settings.options.max_request_bytes = NODE_REQUEST_BYTES;
        }
        Ok(Some(Self {
            group: group.text.clone(),
            master,
            service: flags.validate()?,
        }))
    }
}
