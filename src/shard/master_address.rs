//! Tells a master from its copies.
//!
//! A master that was restored from a backup lists the live groups, so a command that is run against
//! it would change them. A master therefore stores the URLs at which it is used. A copy brings them
//! along, and finds the original there. If no master responds at them, this one has moved.

use super::backend::{Keyspace, put, when};
use super::config::Configuration;
use super::identity::{PROBE_TIMEOUT, are_same_keyspace, is_fenced};
use super::layout::{name_key, parse_name};
use super::master::{MASTER_NAME, Master};
use super::router::Router;
use super::{Error, Result};
use bytes::Bytes;
use std::net::IpAddr;
use tokio::time::timeout;
use tonic::codegen::http::Uri;

/// The key of the URLs at which the master is used.
const ADDRESS: Bytes = Bytes::from_static(b"kvtool/shard/master");

/// Returns whether `own` is a better address to store than `stored`. A loopback URL leads a copy on
/// another machine only to itself, so it does not replace any other kind.
fn should_replace(stored: &[String], own: &[String]) -> bool {
    let is_local = |urls: &[String]| urls.iter().all(|url| is_loopback(url));
    own != stored && (is_local(stored) || !is_local(own))
}

fn is_loopback(url: &str) -> bool {
    let uri = url.parse::<Uri>().unwrap_or_default();
    let host = uri.host().unwrap_or("localhost").trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

impl<K: Keyspace> Master<K> {
    async fn stored_urls(&self) -> Result<Vec<String>> {
        self.read_urls(&ADDRESS).await
    }

    /// Returns the URLs that `known` lists for the master, if it is also a group.
    async fn urls_as_group(&self, known: &Configuration) -> Result<Vec<String>> {
        let name = self.0.read_key(&name_key()).await?;
        let listed = name.and_then(|name| known.groups.get(&parse_name(&name.value).1));
        Ok(listed.cloned().unwrap_or_default())
    }
}

impl<K: Keyspace> Router<K> {
    /// Fails if the master is a copy of one that still runs.
    pub(crate) async fn fail_if_master_is_copy(&self) -> Result<()> {
        let master = self.master();
        let known = master.load(None).await?.configuration;
        if known.plane.is_empty() {
            return Ok(());
        }

        for urls in [
            master.stored_urls().await?,
            master.urls_as_group(&known).await?,
        ] {
            if urls.is_empty() || urls == master.0.keyspace.urls() {
                continue;
            }
            // An error proves nothing: these URLs may be out of reach from this machine.
            let asking = timeout(PROBE_TIMEOUT, self.is_other_master(&known, &urls));
            if let Ok(Ok(true)) = asking.await {
                return Err(Error::CopyOfMaster(urls.join(",")));
            }
        }
        Ok(())
    }

    /// Returns whether `urls` lead to another keyspace that can serve as the master of `known`.
    async fn is_other_master(&self, known: &Configuration, urls: &[String]) -> Result<bool> {
        let other = Master(self.group_at(MASTER_NAME, urls)?);
        if !other.0.keyspace.responds().await {
            return Ok(false);
        }

        let found = other.load(None).await?.configuration;
        if found.plane != known.plane || found.is_behind(known) || is_fenced(&other.0).await {
            return Ok(false);
        }
        Ok(!are_same_keyspace(&self.master().0, &other.0).await?)
    }

    /// Fails if the master is a copy. Otherwise stores the URLs at which this process uses it.
    pub(super) async fn confirm_master(&self) -> Result<()> {
        self.fail_if_master_is_copy().await?;

        let master = self.master();
        let own = master.0.keyspace.urls();
        if should_replace(&master.stored_urls().await?, &own) {
            let record = put(&ADDRESS, own.join(","), 0);
            master.0.txn(when(Vec::new(), vec![record])).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_address_replaces_only_its_own_kind() {
        let replaces = |stored: &str, own: &str| {
            let stored = Vec::from_iter(stored.split_terminator(',').map(str::to_owned));
            should_replace(&stored, &[own.to_owned()])
        };
        assert!(replaces("", "http://127.0.0.1:2379"));
        assert!(replaces("http://localhost:2379", "http://127.0.0.1:4379"));
        assert!(replaces("http://old:2379", "http://new:2379"));
        assert!(!replaces("http://old:2379", "http://old:2379"));
        assert!(!replaces("http://old:2379", "http://[::1]:2379"));
    }
}
