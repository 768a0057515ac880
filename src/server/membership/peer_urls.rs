//! Compares peer URLs by the addresses that they stand for.
//!
//! As in etcd, names are resolved only if the texts differ, and `localhost` is never resolved.

use crate::client::host_url::HostUrl;
use crate::net::transport::listener::ListenAddress;
use crate::net::transport::resolve::resolve_blocking;
use std::io;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long to wait for a name to resolve, as in etcd. The name of a new pod appears in DNS shortly
/// after the pod has started.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(30);
const RESOLVE_PAUSE: Duration = Duration::from_secs(1);

/// A comparison that depends on a name that does not resolve.
#[derive(Debug, thiserror::Error)]
#[error("cannot resolve {host}: {error}")]
pub(in crate::server) struct Unresolved {
    host: String,
    error: io::Error,
}

/// Returns the index of the candidate that has the same addresses as `urls`. It waits for names that
/// do not resolve yet.
pub(in crate::server) async fn find(
    urls: &[HostUrl],
    candidates: &[Vec<HostUrl>],
) -> Result<Option<usize>, Unresolved> {
    let deadline = Instant::now() + RESOLVE_TIMEOUT;
    let mut has_warned = false;
    loop {
        let urls = urls.to_vec();
        let candidates = candidates.to_vec();
        let search = crate::runtime::task::spawn_blocking(move || find_now(&urls, &candidates));
        match search.await.expect("comparing URLs does not panic") {
            Err(error) if Instant::now() < deadline => {
                if !has_warned {
                    has_warned = true;
                    tracing::warn!(%error, "peer URLs differ; waiting up to 30 s for their names");
                }
                sleep(RESOLVE_PAUSE).await;
            }
            result => return result,
        }
    }
}

/// Like [`find`], but it blocks the thread and looks each name up only once.
pub(in crate::server) fn find_now(
    urls: &[HostUrl],
    candidates: &[Vec<HostUrl>],
) -> Result<Option<usize>, Unresolved> {
    if let Some(index) = find_literally(urls, candidates) {
        return Ok(Some(index));
    }

    // A name that does not resolve must not hide a later candidate that matches. So its error is
    // kept, and returned only if no candidate does.
    let mut unresolved = None;
    let mut is_same_host = |one: &str, other: &str| {
        let compared = share_an_address(one, other);
        compared.unwrap_or_else(|error| {
            unresolved = Some(error);
            false
        })
    };
    match (candidates.iter()).position(|candidate| are_same(urls, candidate, &mut is_same_host)) {
        Some(index) => Ok(Some(index)),
        None => unresolved.map_or(Ok(None), Err),
    }
}

/// Like [`find`], but it resolves no names.
pub(in crate::server) fn find_literally(
    urls: &[HostUrl],
    candidates: &[Vec<HostUrl>],
) -> Option<usize> {
    (candidates.iter()).position(|candidate| are_same(urls, candidate, &mut is_literally_same))
}

/// Returns whether two lists have the same URLs, in any order.
fn are_same(
    ones: &[HostUrl],
    others: &[HostUrl],
    is_same_host: &mut impl FnMut(&str, &str) -> bool,
) -> bool {
    use ListenAddress::Tcp;
    let mut is_same = |one: &HostUrl, other: &HostUrl| match (&one.place, &other.place) {
        _ if one.tls != other.tls => false,
        (
            Tcp { host, port },
            Tcp {
                host: other_host,
                port: other_port,
            },
        ) => port == other_port && is_same_host(host, other_host),
        (one, other) => one == other,
    };
    let mut are_among = |some: &[HostUrl], all: &[HostUrl]| {
        (some.iter()).all(|url| all.contains(url) || all.iter().any(|other| is_same(url, other)))
    };
    ones.len() == others.len() && are_among(ones, others) && are_among(others, ones)
}

fn is_literally_same(one: &str, other: &str) -> bool {
    match (one.parse::<IpAddr>(), other.parse::<IpAddr>()) {
        (Ok(one), Ok(other)) => one.to_canonical() == other.to_canonical(),
        _ => one.eq_ignore_ascii_case(other),
    }
}

/// Returns whether two hosts have an IP address in common. etcd compares only the first address of
/// each host. Any address counts here, because resolvers order them differently.
fn share_an_address(one: &str, other: &str) -> Result<bool, Unresolved> {
    let is_local = |host: &str| host.eq_ignore_ascii_case("localhost");
    if is_literally_same(one, other) || is_local(one) || is_local(other) {
        return Ok(is_literally_same(one, other));
    }

    let ones = resolve(one)?;
    let others = resolve(other)?;
    Ok(ones.iter().any(|address| others.contains(address)))
}

fn resolve(host: &str) -> Result<Vec<IpAddr>, Unresolved> {
    match resolve_blocking(host, 0) {
        Ok(addresses) => Ok(addresses
            .iter()
            .map(|address| address.ip().to_canonical())
            .collect()),
        Err(error) => Err(Unresolved {
            host: host.to_owned(),
            error,
        }),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_one_address_are_equal() {
        let urls = |text: &str| Vec::from_iter(text.split(',').map(|url| url.parse().unwrap()));
        for (one, other, is_same) in [
            ("http://[fd00::a:b]:1", "http://[FD00:0::000a:b]:1", true),
            ("http://[::ffff:10.0.0.1]:1", "HTTP://10.0.0.1:01", true),
            ("http://node.invalid:1", "http://NODE.invalid:1", true),
            ("http://[fe80::1%251]:1", "http://[fe80::01%251]:1", true),
            ("unix://a,http://[::1]:1", "http://[::01]:1,unix:a", true),
            ("http://10.0.0.1:1", "http://10.0.0.2:1", false),
            ("http://node.invalid:1", "http://other.invalid:2", false),
            ("http://node.invalid:1", "https://node.invalid:1", false),
            ("http://LocalHost:1", "http://127.0.0.1:1", false),
            ("unix://a,unix://a", "unix://a,unix://b", false),
            ("unix://a", "unix://a,unix://b", false),
        ] {
            let found = find_now(&urls(one), &[urls(other)]).unwrap();
            assert_eq!(found.is_some(), is_same, "{one} {other}");
        }
    }
}
