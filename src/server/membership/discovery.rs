//! etcd's v3 discovery protocol, in which new members find each other through keys in another etcd
//! cluster.
//!
//! The operator writes the expected cluster size. Each member registers its name and peer URLs, and
//! waits until that many have registered. The first to register bootstrap the cluster.
//!
//! A registry has these keys below `/_etcd/registry/TOKEN/`:
//!
//! - `_config/size`: the number of initial members, such as `3`.
//! - `members/ID`: one member's *entry* for `--initial-cluster`, such as `a=http://a:2380`.

use super::dns_discovery::Domain;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::error_message;
use crate::client::scan::KeyRange;
use crate::client::{Client, ConnectError, Dialer, watch};
use crate::error::UsageError;
use crate::pb::etcdserverpb::{PutRequest, RangeRequest};
use crate::pb::mvccpb::KeyValue;
use crate::server::listeners::texts;
use crate::server::settings::ClusterConfig;
use crate::store::raft::{Raft, member_id};
use anyhow::{Context, Result, anyhow, bail};
use std::path::Path;
use std::time::Duration;
use tonic::{Code, Status};

/// The key prefix of all registries.
const ROOT: &str = "/_etcd/registry";
/// How many times the retry delay doubles, starting from one second, as in etcd.
const DOUBLINGS_MAX: u32 = 8;

/// Where a new member finds the other initial members.
#[derive(Debug)]
pub(crate) enum Discovery {
    Registry(Box<Registry>),
    Dns(Domain),
}

impl Discovery {
    /// Returns the cluster configuration with the initial members.
    pub(in crate::server) async fn complete(
        &self,
        path: &Path,
        name: &str,
        config: &ClusterConfig,
    ) -> Result<ClusterConfig> {
        // An existing member skips discovery, because the records may no longer exist.
        if Raft::is_member(path) {
            tracing::warn!("skipping discovery: the data directory already belongs to a member");
            return Ok(ClusterConfig {
                joins: true,
                ..config.clone()
            });
        }
        if config.listen.is_empty() {
            let problem = "discovery requires a peer listener: add --listen-peer-urls";
            return Err(UsageError::new(problem).into());
        }

        match self {
            Self::Registry(registry) => registry.complete(name, config).await,
            Self::Dns(domain) => domain.complete(name, config).await,
        }
    }
}

/// A discovery registry.
#[derive(Debug)]
pub(crate) struct Registry {
    /// Identifies the registry, and also serves as the cluster token.
    pub(crate) token: String,
    /// How to connect to the discovery cluster.
    pub(crate) servers: ClientArgs,
}

impl Registry {
    /// Waits for the initial members to register, and returns the cluster configuration with them.
    async fn complete(&self, name: &str, config: &ClusterConfig) -> Result<ClusterConfig> {
        if config.joins {
            let problem = "discovery only bootstraps new clusters: to join an existing one, list its \
                 members with --initial-cluster and remove --discovery-endpoints";
            return Err(UsageError::new(problem).into());
        }

        let urls = texts(&config.advertised);
        let id = member_id(&urls, &self.token, None);
        let entries: Vec<_> = urls.iter().map(|url| format!("{name}={url}")).collect();
        let (size, initial_cluster) = self
            .register(&format!("{id:x}"), &entries.join(","))
            .await?;
        tracing::info!(initial_cluster, "discovered the cluster members");

        let discovered = config
            .with_initial_members(name, &initial_cluster, &self.token)
            .map_err(|problem| {
                anyhow!("the discovery registry lists {initial_cluster}: {problem}")
            })?;
        if discovered.initial.len() != size {
            bail!("the discovery registry lists {initial_cluster}: two members have the same name");
        }

        Ok(discovered)
    }

    /// Registers a member and waits for the others. Returns the cluster size and the members'
    /// entries.
    async fn register(&self, id: &str, entry: &str) -> Result<(usize, String)> {
        let dialer = Dialer::new(&self.servers).context("discovery")?;
        let mut failures = 0;
        loop {
            match self.try_register(&dialer, id, entry, &mut failures).await {
                Err(error) if is_transient(&error) => {
                    failures = DOUBLINGS_MAX.min(failures + 1);
                    let pause = Duration::from_secs(1 << failures);
                    let error = error_message(&error);
                    tracing::warn!(error, ?pause, "discovery request failed; retrying");
                    tokio::time::sleep(pause).await;
                }
                Err(error) => bail!("discovery: {}", error_message(&error)),
                Ok(found) => return Ok(found),
            }
        }
    }

    /// Makes one attempt of `register`. Each successful read after the registration
    /// resets `failures`, so that the next retry has a short pause again.
    async fn try_register(
        &self,
        dialer: &Dialer,
        id: &str,
        entry: &str,
        failures: &mut u32,
    ) -> Result<(usize, String)> {
        let client = dialer.connect().await?;
        // A member that comes too late leaves no key behind. Others may still register between this
        // read and the put, so the check is repeated after it.
        self.read(&client).await?.check_not_full(id)?;

        let put = PutRequest {
            key: self.key(&format!("members/{id}")).into(),
            value: entry.to_owned().into(),
            ..PutRequest::default()
        };
        client.kv.clone().put(client.request(put)).await?;

        loop {
            let registered = self.read(&client).await?;
            registered.check_not_full(id)?;
            *failures = 0;
            if let Some(initial_cluster) = registered.initial_members() {
                return Ok((registered.size, initial_cluster));
            }

            tracing::info!(
                found = registered.members.len(),
                size = registered.size,
                "waiting for other members to register"
            );
            self.wait_for_change(&client, registered.revision).await?;
        }
    }

    fn key(&self, name: &str) -> String {
        format!("{ROOT}/{}/{name}", self.token)
    }

    async fn read(&self, client: &Client) -> Result<Registered> {
        let KeyRange { start, end } = KeyRange::prefix(self.key("").as_bytes());
        let range = RangeRequest {
            key: start,
            range_end: end,
            ..RangeRequest::default()
        };
        let response = client.kv.clone().range(client.request(range)).await?;

        let response = response.into_inner();
        let revision = response.header.map_or(0, |header| header.revision);
        Registered::of(&self.key(""), &response.kvs, revision)
    }

    /// Waits until the registered members may have changed since `revision`.
    async fn wait_for_change(&self, client: &Client, revision: i64) -> Result<()> {
        let range = KeyRange::prefix(self.key("members/").as_bytes());
        let mut watch = client.watch.clone();
        let (_requests, mut responses) =
            watch::stream(&mut watch, &range, revision + 1, false).await?;
        loop {
            match responses.message().await? {
                None => return Err(Status::unavailable("the watch stream closed").into()),
                Some(response) if response.canceled && response.compact_revision == 0 => {
                    bail!("the watch was rejected: {}", response.cancel_reason)
                }
                // After a compaction, it is unknown what has changed, so read the registry again.
                Some(response) if response.canceled || !response.events.is_empty() => return Ok(()),
                Some(_) => {}
            }
        }
    }
}

/// The contents of a registry at one revision.
#[derive(Debug, PartialEq)]
struct Registered {
    revision: i64,
    size: usize,
    /// The IDs and entries of the members, in registration order.
    members: Vec<(String, String)>,
}

impl Registered {
    fn of(root: &str, keys: &[KeyValue], revision: i64) -> Result<Self> {
        const SIZE: &str = "_config/size";
        let advice = || format!("write the expected number of members to the key {root}{SIZE}");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();

        let mut size = None;
        let mut members = Vec::new();
        for stored in keys {
            let key = text(&stored.key);
            let value = text(&stored.value);
            let name = key.strip_prefix(root).unwrap_or_default();
            if name == SIZE {
                size = Some(value);
            } else if let Some(id) = name.strip_prefix("members/") {
                if value.contains('=') {
                    members.push((stored.create_revision, id.to_owned(), value));
                } else {
                    tracing::warn!(key, value, "ignoring malformed discovery registry entry");
                }
            }
        }

        let size = size.with_context(|| format!("size key not found: {}", advice()))?;
        let valid_size = size.parse().ok().filter(|size| *size > 0);
        let size = valid_size.with_context(|| format!("size key is bad: {size}: {}", advice()))?;

        // Sorting by the create revision gives all members the same order of registration, so that
        // they agree on which of them are the first.
        members.sort_unstable();
        let members = members.into_iter().map(|(_, id, entry)| (id, entry));
        Ok(Self {
            revision,
            size,
            members: members.collect(),
        })
    }

    /// Fails if the cluster is already full without this member.
    fn check_not_full(&self, id: &str) -> Result<()> {
        let mut initial = self.members.iter().take(self.size);
        if self.members.len() < self.size || initial.any(|(member, _)| member == id) {
            return Ok(());
        }
        bail!(
            "cluster is full: {} other members have registered with this token; use a new \
             token for a new cluster, or add a member to this one with `kvtool member add`",
            self.size
        )
    }

    /// Returns the entries of the initial members, once enough have registered.
    fn initial_members(&self) -> Option<String> {
        let initial = self.members.get(..self.size)?;
        let entries: Vec<_> = initial.iter().map(|(_, entry)| entry.as_str()).collect();
        Some(entries.join(","))
    }
}

/// Returns whether a retry may succeed: a server may come back, and an expired login is renewed.
fn is_transient(error: &anyhow::Error) -> bool {
    let is_final = |status: &Status| {
        matches!(
            status.code(),
            Code::InvalidArgument
                | Code::PermissionDenied
                | Code::FailedPrecondition
                | Code::Unimplemented
        )
    };
    let status = error.downcast_ref::<Status>();
    error.is::<ConnectError>() || status.is_some_and(|status| !is_final(status))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::client::testing::{AuthServer, web_tokens};

    fn registered(keys: &[(&'static str, &'static str, i64)]) -> Result<Registered> {
        let key = |&(name, value, create_revision): &(&str, &'static str, i64)| KeyValue {
            key: format!("/r/{name}").into(),
            value: value.into(),
            create_revision,
            ..KeyValue::default()
        };
        Registered::of("/r/", &keys.iter().map(key).collect::<Vec<_>>(), 9)
    }

    #[test]
    fn first_registered_members_bootstrap_the_cluster() {
        let mut keys = vec![
            ("_config/size", "2", 3),
            ("members/1", "b=http://b:1\n", 6),
            ("members/2", "no member", 4),
            ("members/3", "a=http://a:1,a=http://a:2", 5),
            ("other", "c=http://c:1", 2),
        ];
        let found = registered(&keys).unwrap();
        assert_eq!((found.size, found.revision), (2, 9));
        let expected = "a=http://a:1,a=http://a:2,b=http://b:1";
        assert_eq!(found.initial_members().as_deref(), Some(expected));
        keys.push(("members/4", "d=http://d:1", 7));
        let found = registered(&keys).unwrap();
        assert_eq!(found.initial_members().as_deref(), Some(expected));
        for (id, has_place) in [("1", true), ("3", true), ("2", false), ("4", false)] {
            let checked = found.check_not_full(id).map_err(|error| error.to_string());
            let is_full = checked.is_err_and(|error| error.starts_with("cluster is full: 2 "));
            assert_eq!(is_full, !has_place, "{id}");
        }
    }

    #[test]
    fn members_are_admitted_until_the_cluster_is_full() {
        let found = registered(&[("_config/size", "2", 3), ("members/1", "b=http://b:1", 6)]);
        let found = found.unwrap();
        assert_eq!(found.initial_members(), None);
        assert!(found.check_not_full("1").is_ok() && found.check_not_full("2").is_ok());
    }

    #[tokio::test]
    async fn discovery_survives_an_expired_login() {
        let server = AuthServer::open(web_tokens()).await;
        let registry = Registry {
            token: "t".to_owned(),
            servers: server.client.clone(),
        };
        server.put(&registry.key("_config/size"), "2").await;
        let other = async {
            while server.instance.observe().await.audience.watchers == 0 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            server.invalidate_tokens().await;
            let key = registry.key("members/2");
            server.put(&key, "b=http://b:1").await;
            anyhow::Ok(())
        };
        let found = tokio::try_join!(registry.register("1", "a=http://a:1"), other);
        let ((size, initial_cluster), ()) = found.unwrap();
        assert_eq!((size, &*initial_cluster), (2, "a=http://a:1,b=http://b:1"));
    }

    #[test]
    fn missing_or_invalid_size_gets_an_actionable_error() {
        for (keys, expected) in [
            (&[][..], "size key not found: write the expected number"),
            (&[("_config/size", "0", 1)], "size key is bad: 0: write"),
            (&[("_config/size", "-1", 1)], "/r/_config/size"),
            (&[("_config/size", "three", 1)], "size key is bad"),
        ] {
            let error = registered(keys).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
