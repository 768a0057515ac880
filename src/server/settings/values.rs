//! Parsers for setting values.

use crate::api::gateway::Allowed;
use crate::client::host_url::HostUrl;
use crate::mvcc::AutoCompaction;
use crate::units::duration;
use axum::http::Uri;
use std::collections::BTreeSet;
use std::time::Duration;

/// Parses comma-separated URLs. An empty string is an empty list.
pub fn urls(text: &str) -> Result<Vec<HostUrl>, &'static str> {
    if text.is_empty() {
        return Ok(Vec::new());
    }
    text.split(',').map(|url| url.trim().parse()).collect()
}

/// Parses comma-separated CORS origins, or `*`.
pub fn origins(text: &str) -> Result<Allowed, &'static str> {
    allowed(text, |origin| {
        let uri: Option<Uri> = origin.parse().ok();
        // Any scheme is allowed, because browser extensions and desktop apps have their own.
        uri.is_some_and(|uri| uri.scheme().is_some() && !origin.ends_with('/') && uri.path() == "/")
    })
    .ok_or("not an origin: expected a form such as http://console.example:8080")
}

/// Parses comma-separated hosts, or `*`.
pub fn hosts(text: &str) -> Result<Allowed, &'static str> {
    let is_host = |host: &str| !host.is_empty() && !host.contains(['/', ' ']);
    match text {
        // As in etcd, an empty list allows any host.
        "" => Ok(Allowed::Any),
        text => allowed(text, is_host).ok_or("not a host: omit the scheme and the port"),
    }
}

/// Parses a comma-separated list, in which `*` allows everything. Returns `None` if a name before
/// any `*` is not valid.
fn allowed(text: &str, is_valid: impl Fn(&str) -> bool) -> Option<Allowed> {
    let mut names = BTreeSet::new();
    for name in text.split(',').map(str::trim) {
        match name {
            "*" => return Some(Allowed::Any),
            "" if text.is_empty() => {}
            name if is_valid(name) => {
                names.insert(name.to_owned());
            }
            _ => return None,
        }
    }
    Some(Allowed::Only(names))
}

/// Parses the history retention. As in etcd, a number without a unit is hours in `periodic` mode.
pub fn auto_compaction(mode: &str, retention: &str) -> Result<AutoCompaction, String> {
    let count = retention.parse::<u32>();
    match (mode, count) {
        ("periodic" | "revision", Ok(0)) => Ok(AutoCompaction::Off),
        ("periodic", Ok(hours)) => Ok(AutoCompaction::Periodic(Duration::from_secs(
            u64::from(hours) * 3600,
        ))),
        ("periodic", Err(_)) => match duration::parse(retention)? {
            Duration::ZERO => Ok(AutoCompaction::Off),
            age => Ok(AutoCompaction::Periodic(age)),
        },
        ("revision", _) => match retention.parse::<i64>() {
            Ok(revisions @ 1..) => Ok(AutoCompaction::Revisions(revisions)),
            _ => Err(
                "with --auto-compaction-mode revision, expected a number of revisions, such as \
                 1000"
                    .to_owned(),
            ),
        },
        (mode, _) => Err(format!(
            "--auto-compaction-mode must be periodic or revision, not {mode}"
        )),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::net::transport::listener::ListenAddress;

    #[test]
    fn parses_valid_urls() {
        for (text, tls, host, port) in [
            ("http://127.0.0.1:2379", false, "127.0.0.1", 2379),
            ("https://etcd.example:1", true, "etcd.example", 1),
            ("http://[::1]:0/", false, "::1", 0),
        ] {
            let url: HostUrl = text.parse().unwrap();
            let host = host.to_owned();
            let place = ListenAddress::Tcp { host, port };
            assert_eq!(url, HostUrl { tls, place });
            assert_eq!(url.to_string(), text.trim_end_matches('/'));
        }
        for (text, tls, path) in [
            ("unix:///run/a.sock", false, "/run/a.sock"),
            // As in etcd, this is a socket path too.
            ("unixs://localhost:2379", true, "localhost:2379"),
        ] {
            let url: HostUrl = text.parse().unwrap();
            let place = ListenAddress::Unix(path.into());
            assert_eq!(url, HostUrl { tls, place });
            assert_eq!(url.to_string(), text);
        }
        assert_eq!(urls("").unwrap(), []);
        assert_eq!(urls("http://a:1, https://b:2").unwrap().len(), 2);
    }

    #[test]
    fn rejects_invalid_urls() {
        for text in [
            "",
            "127.0.0.1:2379",
            "http://127.0.0.1",
            "http://:2379",
            "http://a:99999",
            "http://a:1/path",
            "http://a:1?q",
            "http://user@a:1",
            "ftp://a:1",
            "unix://",
            "http://a b:1",
        ] {
            assert!(text.parse::<HostUrl>().is_err(), "{text}");
        }
        assert!(urls("http://a:1,").is_err());
    }

    #[test]
    fn parses_origins_and_hosts() {
        let only = |names: &[&str]| {
            let names = names.iter().map(|name| (*name).to_owned());
            Ok(Allowed::Only(names.collect()))
        };
        assert_eq!(origins(""), only(&[]));
        assert_eq!(origins("*"), Ok(Allowed::Any));
        assert_eq!(
            origins("http://a:1, https://b"),
            only(&["http://a:1", "https://b"])
        );
        let programs = ["chrome-extension://abc", "tauri://localhost"];
        assert_eq!(origins(&programs.join(",")), only(&programs));
        assert_eq!(origins("http://a:1,*"), Ok(Allowed::Any));
        for text in [
            "a",
            "http://",
            "http://a/",
            "http://a/b",
            "null",
            "http://a,",
        ] {
            assert!(origins(text).is_err(), "{text}");
        }
        assert_eq!(hosts(""), Ok(Allowed::Any));
        assert_eq!(hosts("*"), Ok(Allowed::Any));
        assert_eq!(hosts("a,127.0.0.1,::1"), only(&["a", "127.0.0.1", "::1"]));
        for text in ["http://a", "a,", "a b"] {
            assert!(hosts(text).is_err(), "{text}");
        }
    }

    #[test]
    fn only_addresses_and_localhost_are_local() {
        let local = |text: &str| text.parse::<HostUrl>().unwrap().is_local();
        assert!(local("http://0.0.0.0:1"));
        assert!(local("http://[::]:1"));
        assert!(local("http://localhost:1"));
        assert!(local("unix://etcd.example:1"));
        assert!(!local("http://etcd.example:1"));
    }

    #[test]
    fn parses_retention_like_etcd() {
        let hours = |hours: u64| AutoCompaction::Periodic(Duration::from_secs(hours * 3600));
        for (mode, retention, expected) in [
            ("periodic", "0", AutoCompaction::Off),
            ("periodic", "0s", AutoCompaction::Off),
            ("periodic", "1", hours(1)),
            ("periodic", "72h", hours(72)),
            ("periodic", "120m", hours(2)),
            ("revision", "0", AutoCompaction::Off),
            ("revision", "1000", AutoCompaction::Revisions(1000)),
        ] {
            assert_eq!(auto_compaction(mode, retention), Ok(expected));
        }
        for (mode, retention) in [
            ("periodic", "-1"),
            ("periodic", "x"),
            ("revision", "30m"),
            ("revision", "-1"),
            ("other", "1"),
            ("other", "0"),
        ] {
            assert!(
                auto_compaction(mode, retention).is_err(),
                "{mode} {retention}"
            );
        }
    }
}
