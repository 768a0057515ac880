//! Resolves the hosts of URLs.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};

/// Returns the addresses of `host`.
pub(crate) async fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    let host = host.to_owned();
    crate::runtime::task::spawn_blocking(move || resolve_blocking(&host, port)).await?
}

/// Like [`resolve`], but it blocks the thread.
pub(crate) fn resolve_blocking(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    // In a URL, the `%` before an IPv6 zone is escaped.
    let host = host.replacen("%25", "%", 1);
    let look_up = |host: &str| (host, port).to_socket_addrs().map(Vec::from_iter);
    look_up(&host).or_else(|error| match host.strip_suffix('.') {
        // Unlike Go, the C library does not find a name with a trailing dot in the hosts file.
        Some(relative) => look_up(relative),
        None => Err(error),
    })
}
