//! The settings of a cluster that manages its own membership.

use super::declaration::Scope;
use super::table::*;
use super::{Backend, ClusterConfig, HostUrl, Layers, Settings};
use crate::error::UsageError;
use crate::files::text;
use crate::net::transport::dialer::share_address;
use crate::store::raft::{Member, Members};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The most that is read of a file with the size.
const SIZE_FILE_BYTES_MAX: u64 = 1024;

/// A server in `--initial-cluster`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Server {
    pub(crate) name: String,
    pub(crate) urls: Vec<String>,
}

impl Server {
    /// Returns whether `member` was added at this server's address, with or without TLS. While
    /// the servers move to TLS one by one, their lists and the membership differ in that.
    pub(crate) fn hosts(&self, member: &Member) -> bool {
        share_address(&self.urls, &member.peer_urls)
    }

    pub(crate) fn member_in<'a>(&self, cluster: &'a Members) -> Option<&'a Member> {
        cluster.members.values().find(|member| self.hosts(member))
    }
}

/// The backup archive from which an empty cluster starts.
#[derive(Debug, Clone)]
#[cfg_attr(not(feature = "backup"), allow(dead_code))]
pub(crate) struct Restore {
    pub(crate) url: String,
    /// The moment to restore, which makes the cluster a copy that does not inherit the archive.
    #[cfg(feature = "backup")]
    pub(crate) at: Option<crate::copy::backup::Target>,
    pub(crate) identity: Option<PathBuf>,
    pub(crate) instance_credentials: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Membership {
    /// The servers in the order of `--initial-cluster`.
    pub(crate) servers: Vec<Server>,
    /// How many of them are desired at the start, and the file that can change that number.
    pub(crate) size: usize,
    pub(crate) size_file: Option<PathBuf>,
    pub(crate) restore: Option<Restore>,
    /// How long a signal waits until the cluster can spare the server.
    pub(crate) shutdown_wait: Duration,
}

impl Membership {
    /// Returns the membership of a cluster that consists of all listed servers, sorted by name.
    pub(crate) fn of_all(config: &ClusterConfig) -> Self {
        let server = |(name, urls): (&String, &Vec<HostUrl>)| Server {
            name: name.clone(),
            urls: urls.iter().map(HostUrl::to_string).collect(),
        };
        Self {
            servers: config.initial.iter().map(server).collect(),
            size: config.initial.len(),
            size_file: None,
            restore: None,
            shutdown_wait: Duration::ZERO,
        }
    }

    /// Returns `None` without `--cluster-size`.
    pub(super) fn validate(
        layers: &Layers,
        settings: &Settings,
    ) -> Result<Option<Self>, UsageError> {
        let size = layers.get(CLUSTER_SIZE);
        if size.text.is_empty() {
            let explicit = layers.find_explicit(Scope::ManagedCluster);
            return match explicit.or(layers.find_explicit(Scope::Restore)) {
                Some(setting) => {
                    Err(setting.refuse("requires --cluster-size, which is 1 for a single member"))
                }
                None => Ok(None),
            };
        }
        let (Backend::Raft(_), Some(config)) = (&settings.backend, &settings.cluster) else {
            return Err(size.refuse("requires --store raft"));
        };

        // The servers find each other at the listed URLs, and not at those in the membership.
        let own_urls = config.initial.get(&settings.options.name);
        let is_listed_plain = own_urls.is_some_and(|urls| urls.iter().all(|url| !url.tls));
        if is_listed_plain && config.listens_only_with_tls() {
            return Err(layers.get(INITIAL_CLUSTER).refuse(
                "this server is listed without TLS, which its peer port requires: use https in all \
                 peer URLs",
            ));
        }

        // The order in `--initial-cluster` decides which servers are members, but the parsed list
        // is sorted by name. Restore the order from the text.
        let mut servers = Self::of_all(config).servers;
        let listed = layers.get(INITIAL_CLUSTER).text.split(',');
        let names = Vec::from_iter(listed.filter_map(|part| Some(part.trim().split_once('=')?.0)));
        servers.sort_by_key(|server| names.iter().position(|name| *name == server.name));

        let size_file = size.text.contains('/').then(|| PathBuf::from(&size.text));
        Ok(Some(Self {
            size: size.parse(|text| match &size_file {
                Some(file) => read_size(file, servers.len()),
                None => parse_size(text, servers.len()),
            })?,
            servers,
            size_file,
            restore: restore(layers)?,
            shutdown_wait: layers.value(SHUTDOWN_WAIT)?,
        }))
    }
}

fn restore(layers: &Layers) -> Result<Option<Restore>, UsageError> {
    let url = layers.get(RESTORE_FROM);
    if url.text.is_empty() {
        return match layers.find_explicit(Scope::Restore) {
            Some(setting) => Err(setting.refuse("requires --restore-from")),
            None => Ok(None),
        };
    }

    if !cfg!(feature = "backup") {
        return Err(url.refuse("this build lacks the feature `backup`"));
    }
    if !layers.get(FOLLOW).text.is_empty() {
        return Err(url.refuse("a standby copies its source instead: remove this setting"));
    }

    Ok(Some(Restore {
        url: url.text.clone(),
        #[cfg(feature = "backup")]
        at: layers
            .get(RESTORE_AT)
            .parse(|text| (!text.is_empty()).then(|| text.parse()).transpose())?,
        identity: layers.value(RESTORE_IDENTITY)?,
        instance_credentials: layers.value(RESTORE_INSTANCE_CREDENTIALS)?,
    }))
}

/// Reads the size of a cluster with `listed` servers from a file.
pub(crate) fn read_size(file: &Path, listed: usize) -> Result<usize, String> {
    let text = File::open(file).and_then(|file| text::read(file, SIZE_FILE_BYTES_MAX));
    let text = text.map_err(|error| format!("cannot read the file: {error}"))?;
    parse_size(&text, listed)
}

fn parse_size(text: &str, listed: usize) -> Result<usize, String> {
    let size = text.trim().parse().ok();
    size.filter(|size| (1..=listed).contains(size)).ok_or_else(|| {
        format!("expected a number from 1 to {listed}, which is the number of servers in --initial-cluster")
    })
}
