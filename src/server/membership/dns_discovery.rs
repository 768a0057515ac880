//! Finds the initial members in DNS SRV records, as etcd's `--discovery-srv` does.

use super::peer_urls;
use crate::net::dns;
use crate::server::settings::{ClusterConfig, HostUrl};
use anyhow::{Context, Result, anyhow, bail};

/// The domain whose SRV records list the peer URLs of a cluster.
#[derive(Debug)]
pub(crate) struct Domain {
    pub(crate) name: String,
    /// Distinguishes clusters in one domain. It may be empty.
    pub(crate) cluster: String,
}

impl Domain {
    /// Returns the configuration of the member `name`, with the members that DNS lists.
    pub(super) async fn complete(
        &self,
        name: &str,
        config: &ClusterConfig,
    ) -> Result<ClusterConfig> {
        let mut queried_records = Vec::new();
        let mut members: Vec<Vec<HostUrl>> = Vec::new();
        for (scheme, service) in [("https", "_etcd-server-ssl"), ("http", "_etcd-server")] {
            let dash = if self.cluster.is_empty() { "" } else { "-" };
            let record = format!("{service}{dash}{}._tcp.{}", self.cluster, self.name);
            // With a partial list, this member would bootstrap a cluster of its own.
            let targets = dns::services(&record).await;
            for target in targets.with_context(|| format!("cannot look up {record} in DNS"))? {
                let url = format!("{scheme}://{target}").parse();
                members.push(vec![url.map_err(|problem| anyhow!("{record}: {problem}"))?]);
            }
            queried_records.push(record);
        }
        if members.is_empty() {
            bail!(
                "DNS has no SRV records for {}: check --discovery-srv",
                queried_records.join(" or ")
            );
        }

        let urls = Vec::from_iter(members.iter().flatten().map(HostUrl::to_string));
        let Some(own_index) = peer_urls::find(&config.advertised, &members).await? else {
            bail!(
                "cannot find local etcd member {name:?} in SRV records: --initial-advertise-peer-urls \
                 must be one of {}",
                urls.join(", ")
            );
        };
        tracing::info!(
            initial_cluster = urls.join(","),
            "discovered the cluster members"
        );

        // Each member publishes its name when it starts. Until then, its URL stands for it.
        let mut names = urls;
        names[own_index] = name.to_owned();
        Ok(ClusterConfig {
            initial: names.into_iter().zip(members).collect(),
            unlisted: None,
            ..config.clone()
        })
    }
}
