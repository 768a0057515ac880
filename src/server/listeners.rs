//! Binds the ports of a server, and names their URLs.

use super::settings::shard::NodeSettings;
use super::settings::{HostUrl, Settings};
use super::shard::Node;
use crate::api::server::Ports;
use crate::error::{Error, UsageError};
use crate::mvcc::Advertised;
use crate::net::tls::{self, Tls};
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::listener::Listener;
use crate::store::local::make_directory;
use anyhow::{Context, Result};
use std::sync::Arc;

/// All ports of a server. None of them accepts connections yet.
pub(super) struct Bound {
    pub ports: Ports,
    pub peer_ports: Acceptor,
    pub node: Option<Node>,
    pub advertised: Advertised,
}

pub(super) async fn bind(settings: &Settings, node: Option<NodeSettings>) -> Result<Bound> {
    let tls = settings.tls.as_ref();
    let cluster = settings.cluster.as_ref();
    let peer_tls = cluster.and_then(|cluster| cluster.tls.as_ref());
    let mut certificates = tls.into_iter().chain(peer_tls);
    if let Some(path) = settings.backend.directory()
        && certificates.any(|options| options.self_signed.is_some())
    {
        // Self-signed certificates are written to the data directory before the store is opened.
        make_directory(path).map_err(Error::from)?;
    }

    let peers = match cluster {
        Some(cluster) => bind_all(&cluster.listen, peer_tls).await?,
        None => Vec::new(),
    };
    let node = match node {
        Some(node) => Some(Node::bind(node, settings).await?),
        None => None,
    };
    let http = bind_all(&settings.listen_http, tls).await?;
    let monitoring = bind_all(&settings.listen_metrics, tls).await?;
    let control = bind_all(&settings.listen_control, None).await?;
    // The client ports come last, so that all ports are open once a client port is.
    let clients = bind_all(&settings.listen, tls).await?;

    Ok(Bound {
        advertised: advertised(settings, &clients),
        ports: Ports {
            clients: Acceptor::new(clients),
            http: Acceptor::new(http),
            monitoring: Acceptor::new(monitoring),
            control: Acceptor::new(control),
            web: settings.web.clone(),
        },
        peer_ports: Acceptor::new(peers),
        node,
    })
}

/// Returns `urls` as strings.
pub(super) fn texts(urls: &[HostUrl]) -> Vec<String> {
    urls.iter().map(HostUrl::to_string).collect()
}

/// Returns the URLs that the server advertises. The client URLs default to those of `listeners`.
fn advertised(settings: &Settings, listeners: &[Listener]) -> Advertised {
    let mut client_urls = texts(&settings.advertised_client_urls);
    if client_urls.is_empty() {
        let mut addresses = listeners.iter().filter_map(Listener::address);
        if addresses.any(|address| address.ip().is_unspecified()) {
            tracing::warn!(
                "advertising a wildcard address that remote clients cannot reach: set \
                 --advertise-client-urls"
            );
        }
        client_urls = listeners.iter().map(Listener::url).collect();
    }

    Advertised {
        client_urls,
        peer_urls: match &settings.cluster {
            Some(cluster) if cluster.listen.is_empty() => Vec::new(),
            Some(cluster) => texts(&cluster.advertised),
            None => texts(&settings.advertised_peer_urls),
        },
    }
}

/// Binds one listener for each port of `urls`. If a port is listed both with and without TLS, its
/// listener accepts both kinds of connection.
pub(super) async fn bind_all(
    urls: &[HostUrl],
    tls: Option<&tls::Options>,
) -> Result<Vec<Listener>> {
    let tls = tls.map(|options| Tls::open(options.clone())).transpose();
    let tls = tls.map_err(|error| UsageError::new(error.to_string()))?;
    let tls = tls.map(Arc::new);

    let mut listeners = Vec::with_capacity(urls.len());
    for (index, url) in urls.iter().enumerate() {
        // The first URL with a port binds it, on behalf of the later ones too.
        let shares_port = |other: &HostUrl| other.shares_port(url);
        if urls[..index].iter().any(shares_port) {
            continue;
        }

        let is_shared = urls[index..].iter().any(shares_port);
        let tls = if url.tls || is_shared {
            tls.clone()
        } else {
            None
        };
        let bound = Listener::bind_place(&url.place, tls).await;
        let bound = bound.with_context(|| format!("cannot listen on {url}"))?;
        listeners.push(if is_shared { bound.with_plain() } else { bound });
    }
    Ok(listeners)
}
