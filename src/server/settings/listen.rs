//! Checks the URLs on which a server listens.

use super::declaration::Key;
use super::layers::{Layers, Setting};
use crate::client::host_url::HostUrl;
use crate::error::UsageError;
use crate::net::transport::listener::ListenAddress;
use std::collections::HashSet;

/// Parses listen URLs, rejects addresses already in `seen`, and adds the new ones to it.
pub(super) fn listen_urls(
    layers: &Layers,
    key: &Key<Vec<HostUrl>>,
    seen: &mut HashSet<ListenAddress>,
) -> Result<Vec<HostUrl>, UsageError> {
    let urls = layers.value(key)?;
    check_listen_urls(layers.get(key), &urls, seen)?;
    Ok(urls)
}

/// Like [`listen_urls`], but lets a TLS URL and a plaintext URL share a port.
pub(super) fn client_urls(
    layers: &Layers,
    key: &Key<Vec<HostUrl>>,
    seen: &mut HashSet<ListenAddress>,
) -> Result<Vec<HostUrl>, UsageError> {
    let urls = layers.value(key)?;
    // Leave out a URL that only shares the port of an earlier one. An exact repetition stays in
    // the list, so that the check rejects it.
    let mut ports: Vec<HostUrl> = Vec::new();
    for url in &urls {
        if ports.contains(url) || !ports.iter().any(|other| other.shares_port(url)) {
            ports.push(url.clone());
        }
    }
    check_listen_urls(layers.get(key), &ports, seen)?;
    Ok(urls)
}

fn check_listen_urls(
    setting: &Setting,
    urls: &[HostUrl],
    seen: &mut HashSet<ListenAddress>,
) -> Result<(), UsageError> {
    for url in urls {
        if !url.is_local() {
            return Err(setting.refuse(format!(
                "{url} has a host name: use an IP address of this machine, or 0.0.0.0 for \
                 all interfaces"
            )));
        }
        // Port 0 selects a free port, so it may be repeated.
        let is_any_port = matches!(url.place, ListenAddress::Tcp { port: 0, .. });
        if !is_any_port && !seen.insert(url.place.clone()) {
            return Err(setting.refuse(format!("{url} is given twice")));
        }
    }
    Ok(())
}
