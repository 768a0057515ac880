//! Checks a peer's address against the subject alternative names in its certificate, as etcd does.

use super::CertificateNames;
use crate::net::dns;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use std::future::ready;
use std::net::IpAddr;
use tokio::net::lookup_host;

/// Maximum number of names that are resolved at once.
const LOOKUPS_MAX: usize = 16;

/// Returns whether a certificate may be used from `address`. If it names addresses or hosts, one of
/// them must match.
pub(super) async fn matches_address(shown: &CertificateNames, address: IpAddr) -> bool {
    let CertificateNames {
        addresses,
        dns_names,
        ..
    } = shown;
    let address = address.to_canonical();
    let has_no_names = addresses.is_empty() && dns_names.is_empty();
    if has_no_names || addresses.contains(&address) {
        return true;
    }

    // The lookups run together, so that one that gets no response does not fail the handshake.
    let lookups = FuturesUnordered::from_iter([
        reverse_lookup_matches(address, dns_names).boxed(),
        resolves_to(dns_names, address).boxed(),
    ]);
    lookups.any(ready).await
}

/// Returns Go's error message for a certificate that does not match `address`.
pub(super) fn refusal(shown: &CertificateNames, address: IpAddr) -> String {
    let address = address.to_canonical();
    if shown.dns_names.is_empty() {
        let named: Vec<_> = shown.addresses.iter().map(IpAddr::to_string).collect();
        return format!(
            "x509: certificate is valid for {}, not {address}",
            named.join(", ")
        );
    }

    let names: Vec<_> = shown
        .dns_names
        .iter()
        .map(|name| format!("{name:?}"))
        .collect();
    format!(
        "tls: \"{address}\" does not match any of DNSNames [{}]",
        names.join(" ")
    )
}

/// Returns whether a reverse DNS name of `address` is among `names`.
async fn reverse_lookup_matches(address: IpAddr, names: &[String]) -> bool {
    if names.is_empty() {
        return false;
    }
    let hosts = dns::names_of(address).await;
    (hosts.iter()).any(|host| names.iter().any(|name| covers(name, host)))
}

/// Returns whether one of `names` resolves to `address`.
async fn resolves_to(names: &[String], address: IpAddr) -> bool {
    let resolves = move |name: String| async move {
        let lookup = lookup_host((name, 0)).await;
        lookup.is_ok_and(|mut sockets| sockets.any(|socket| socket.ip().to_canonical() == address))
    };
    let hosts = names.iter().filter(|name| !name.starts_with("*."));
    let lookups = futures_util::stream::iter(Vec::from_iter(hosts.cloned())).map(resolves);
    lookups.buffer_unordered(LOOKUPS_MAX).any(ready).await
}

/// Returns whether a name in a certificate matches `host`. Here a wildcard stands for any number of
/// labels, so `*.example.com` matches `a.b.example.com`.
fn covers(name: &str, host: &str) -> bool {
    match name.strip_prefix('*') {
        Some(domain) if domain.starts_with('.') => host.ends_with(domain),
        _ => name == host,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn peer_address_must_match_certificate_sans() {
        let shown = |addresses: &[&str], names: &[&str]| CertificateNames {
            addresses: addresses.iter().map(|it| it.parse().unwrap()).collect(),
            dns_names: names.iter().map(|&it| it.to_owned()).collect(),
            ..CertificateNames::default()
        };
        for (addresses, names, at, expected) in [
            (&[][..], &[][..], "192.0.2.1", true),
            (&["192.0.2.1"], &[], "192.0.2.1", true),
            (&["192.0.2.1"], &[], "::ffff:192.0.2.1", true),
            (&["192.0.2.2", "::1"], &[], "192.0.2.1", false),
            (&["192.0.2.2"], &["localhost"], "127.0.0.1", true),
            (&[], &["localhost"], "127.0.0.1", true),
            (&[], &["localhost"], "192.0.2.1", false),
            (&[], &["*.invalid"], "127.0.0.1", false),
        ] {
            let found = matches_address(&shown(addresses, names), at.parse().unwrap()).await;
            assert_eq!(found, expected, "{addresses:?} {names:?} {at}");
        }
    }

    #[test]
    fn a_refusal_names_what_the_certificate_is_for() {
        let mut shown = CertificateNames {
            addresses: vec!["192.0.2.1".parse().unwrap(), "::1".parse().unwrap()],
            ..CertificateNames::default()
        };
        let at = "192.0.2.2".parse().unwrap();
        assert_eq!(
            refusal(&shown, at),
            "x509: certificate is valid for 192.0.2.1, ::1, not 192.0.2.2"
        );
        shown.dns_names = vec!["a".to_owned(), "b".to_owned()];
        assert_eq!(
            refusal(&shown, at),
            "tls: \"192.0.2.2\" does not match any of DNSNames [\"a\" \"b\"]"
        );
    }

    #[test]
    fn wildcard_matches_all_subdomains() {
        assert!(covers("*.example.com", "a.b.example.com"));
        assert!(!covers("*.example.com", "example.com"));
        assert!(!covers("*.example.com", "badexample.com"));
        assert!(covers("a", "a"));
        assert!(!covers("a", "b"));
    }
}
