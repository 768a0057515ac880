//! Binds listeners, and names their URLs.

use super::settings::{HostUrl, Settings};
use crate::error::UsageError;
use crate::error::retry::Backoff;
use crate::mvcc::Advertised;
use crate::net::tls::{self, Tls};
use crate::net::transport::listener::Listener;
use anyhow::{Context, Result};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long a server that restarts itself waits for its previous listeners to close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the URLs of `listeners`, for a log line.
pub(super) fn urls(listeners: &[Listener]) -> String {
    let urls: Vec<_> = listeners.iter().map(Listener::url).collect();
    urls.join(",")
}

/// Returns `urls` as strings.
pub(super) fn texts(urls: &[HostUrl]) -> Vec<String> {
    urls.iter().map(HostUrl::to_string).collect()
}

/// Returns the URLs that the server advertises. The client URLs default to those of `listeners`.
pub(super) fn advertised(settings: &Settings, listeners: &[Listener]) -> Advertised {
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

/// Repeats `bind` until the server's previous listeners have closed. Each of them belongs to a task
/// that ends shortly after the server has stopped serving.
pub(super) async fn bind_again<T, F>(bind: impl Fn() -> F) -> Result<T>
where
    F: Future<Output = Result<T>>,
{
    let mut backoff = Backoff::for_request(Instant::now() + CLOSE_TIMEOUT);
    loop {
        match bind().await {
            Err(_) if backoff.may_retry() => backoff.pause().await,
            bound => return bound,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::net::transport::listener::connections;

    #[tokio::test]
    async fn port_is_bound_again_before_its_task_has_ended() {
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let address = listener.address().unwrap();
        drop(connections(vec![listener], 1));
        let bind = || async { Ok(std::net::TcpListener::bind(address)?) };
        assert!(bind().await.is_err(), "the task has not run yet");
        bind_again(bind).await.unwrap();
    }
}
