//! Finds data of the source that a copy of its keyspace would leave out.

use super::scope::Scope;
use super::{Result, SourceError, Upstream, if_supported};
use crate::client::ServerKind;
use crate::client::metrics::get;
use crate::pb::etcdserverpb::StatusRequest;
use anyhow::anyhow;
use hyper::StatusCode;
use serde::Deserialize;
use tokio::time::timeout;

/// A response of the v2 API. An error has no node.
#[derive(Deserialize)]
struct V2Response {
    node: V2Node,
}

/// A key or a directory of the v2 API.
#[derive(Deserialize)]
struct V2Node {
    #[serde(default)]
    dir: bool,
    #[serde(default)]
    nodes: Vec<V2Node>,
}

impl V2Node {
    fn has_key(&self) -> bool {
        !self.dir || self.nodes.iter().any(Self::has_key)
    }
}

impl Upstream<'_> {
    /// Returns what the source's address stands for now.
    pub(crate) async fn scope(&mut self) -> Result<Scope> {
        if self.is_known_as(ServerKind::Kine) {
            return Ok(Scope::Keyspace);
        }
        Ok(Scope::of(self.dialer, &self.client).await?)
    }

    /// Fails if the source serves keys through etcd's v2 API, which neither snapshots nor watches
    /// carry.
    pub(crate) async fn check_no_v2_keys(&mut self) -> Result<()> {
        if self.may_have_v2_api().await? && self.serves_v2_keys().await {
            return Err(SourceError::Other(anyhow!(
                "the source has keys of etcd's v2 API, which kvtool cannot copy or serve: move their \
                 clients to the v3 API, and then delete those keys or restart etcd without \
                 --enable-v2"
            )));
        }
        Ok(())
    }

    /// etcd 3.6 has removed that API.
    async fn may_have_v2_api(&mut self) -> Result<bool> {
        if self.is_known_as(ServerKind::Kine) {
            return Ok(false);
        }
        let request = self.client.request(StatusRequest {});
        let status = if_supported(self.client.maintenance.status(request).await)?;
        let version = status.unwrap_or_default().version;
        let minor = version.split('.').nth(1).map(str::parse::<u32>);
        Ok(matches!(minor, Some(Ok(..6))))
    }

    async fn serves_v2_keys(&self) -> bool {
        match self.get_page("/v2/keys/").await {
            Some((StatusCode::OK, page)) if serde_json::from_str::<V2Response>(&page).is_ok() => {}
            // The v2 API has users of its own, which hide its keys from this request.
            Some((StatusCode::UNAUTHORIZED, page)) => return page.contains("errorCode"),
            // The API is turned off, or this port serves only gRPC.
            _ => return false,
        }

        // Directories stay when their keys are deleted, so the whole tree is needed. One that is too
        // large to read has keys.
        let page = self.get_page("/v2/keys/?recursive=true").await;
        let tree = page.and_then(|(_, page)| serde_json::from_str::<V2Response>(&page).ok());
        tree.is_none_or(|tree| tree.node.has_key())
    }

    async fn get_page(&self, path: &str) -> Option<(StatusCode, String)> {
        let page = get(self.client.endpoint(), path);
        let page = timeout(self.dialer.args.command_timeout, page).await;
        page.ok()?.ok()
    }
}
