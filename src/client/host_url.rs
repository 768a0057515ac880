//! A URL that names a TCP address or a Unix socket.

use crate::net::transport::listener::ListenAddress;
use axum::http::Uri;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

/// `http://host:port`, or `unix://path`; with TLS `https://` or `unixs://`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostUrl {
    /// Whether the URL uses TLS.
    pub tls: bool,
    /// The host and port, or the socket path.
    pub place: ListenAddress,
}

impl HostUrl {
    /// Returns whether the URL can be bound without DNS: an IP address, `localhost` or a Unix
    /// socket.
    pub fn is_local(&self) -> bool {
        match &self.place {
            ListenAddress::Tcp { host, .. } => {
                host == "localhost" || host.parse::<IpAddr>().is_ok()
            }
            ListenAddress::Unix(_) => true,
        }
    }

    /// Returns whether the URL is plaintext and reachable only from this machine.
    pub fn is_private(&self) -> bool {
        self.is_on_this_machine() && !self.tls
    }

    /// Returns whether the URL is reachable only from this machine.
    pub(crate) fn is_on_this_machine(&self) -> bool {
        match &self.place {
            ListenAddress::Tcp { host, .. } => {
                let address = host.parse::<IpAddr>();
                host == "localhost" || address.is_ok_and(|address| address.is_loopback())
            }
            ListenAddress::Unix(_) => true,
        }
    }
}

impl HostUrl {
    /// Returns whether both URLs have the same address and exactly one uses TLS. As in etcd, the
    /// protocol is then detected from each client's first bytes.
    pub fn shares_port(&self, other: &Self) -> bool {
        let has_fixed_port = matches!(self.place, ListenAddress::Tcp { port: 1.., .. });
        has_fixed_port && self.place == other.place && self.tls != other.tls
    }
}

impl fmt::Display for HostUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.place.url(self.tls).fmt(f)
    }
}

impl FromStr for HostUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str = "not a URL: expected a form such as http://127.0.0.1:2379";

        for (scheme, tls) in [("unix:", false), ("unixs:", true)] {
            // As in etcd, the slashes before the path are optional.
            let Some(after_scheme) = text.strip_prefix(scheme) else {
                continue;
            };
            let path = after_scheme.strip_prefix("//").unwrap_or(after_scheme);
            if path.is_empty() {
                return Err("the URL must name a socket, as in unix:///run/a.sock");
            }
            let place = ListenAddress::Unix(path.into());
            return Ok(Self { tls, place });
        }

        let uri: Uri = text.parse().map_err(|_| FORM)?;
        let tls = match uri.scheme_str() {
            Some("http") => false,
            Some("https") => true,
            Some(_) => {
                return Err("the URL must start with http://, https://, unix:// or unixs://");
            }
            None => return Err(FORM),
        };

        let authority = uri.authority().ok_or(FORM)?;
        let port = authority
            .port_u16()
            .ok_or("the URL needs a port, as in http://127.0.0.1:2379")?;
        if authority.host().is_empty() {
            return Err(FORM);
        }
        let path = uri.path_and_query().map_or("/", |path| path.as_str());
        if path != "/" || authority.as_str().contains('@') {
            return Err("the URL must not have a path, a query or credentials");
        }

        let host = authority.host().trim_matches(['[', ']']).to_owned();
        let place = ListenAddress::Tcp { host, port };
        Ok(Self { tls, place })
    }
}
