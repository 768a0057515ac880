//! Origin and host checks for etcd's `--cors` and `--host-whitelist` flags. Both protect only
//! against browsers.

use std::collections::BTreeSet;
use std::net::IpAddr;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, HeaderValue, Request, header};

/// The methods that etcd allows in cross-origin requests.
const METHODS: HeaderValue = HeaderValue::from_static("POST, GET, OPTIONS, PUT, DELETE");
const HEADERS: HeaderValue = HeaderValue::from_static("accept, content-type, authorization");
const ANY: HeaderValue = HeaderValue::from_static("*");

/// Access rules for plain HTTP.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Access {
    /// The origins that may read responses.
    pub origins: Allowed,
    /// The hosts that unencrypted requests may name.
    pub hosts: Allowed,
}

/// An allowlist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Allowed {
    /// Allows every name.
    Any,
    /// Allows only the listed names.
    Only(BTreeSet<String>),
}

impl Default for Access {
    /// Allows no origin and every host.
    fn default() -> Self {
        Self {
            origins: Allowed::Only(BTreeSet::new()),
            hosts: Allowed::Any,
        }
    }
}

impl Allowed {
    fn allows(&self, name: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Only(names) => names.contains(name),
        }
    }
}

impl Access {
    /// Returns whether the host of a request is allowed.
    pub(super) fn knows_host(&self, request: &Request<Body>) -> bool {
        self.hosts.allows(host(request))
    }

    /// Returns the `Access-Control-Allow-Origin` value, or `None` if the origin is not allowed.
    pub(super) fn allowed_origin(&self, headers: &HeaderMap) -> Option<HeaderValue> {
        if self.origins == Allowed::Any {
            return Some(ANY);
        }
        let origin = headers.get(header::ORIGIN)?;
        let allowed = self.origins.allows(origin.to_str().ok()?);
        allowed.then(|| origin.clone())
    }
}

/// Returns the host of a request without the port.
pub fn host<B>(request: &Request<B>) -> &str {
    let host = authority(request);
    let is_port = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let name = match host.rsplit_once(':') {
        Some((name, port)) if is_port(port) => name,
        _ => host,
    };
    name.trim_matches(['[', ']'])
}

/// Returns the host of a request with the port.
fn authority<B>(request: &Request<B>) -> &str {
    let host_header = request.headers().get(header::HOST);
    let host_header = host_header.and_then(|host| host.to_str().ok());
    let uri_authority = || {
        request
            .uri()
            .authority()
            .map(|authority| authority.as_str())
    };
    host_header.or_else(uri_authority).unwrap_or_default()
}

/// Returns whether a request is same-origin and addresses the server by IP address or `localhost`.
/// Other names prove nothing, because of DNS rebinding.
pub(super) fn is_own_page(request: &Request<Body>) -> bool {
    let host = host(request);
    let is_address = host == "localhost" || host.parse::<IpAddr>().is_ok();

    let origin = request.headers().get(header::ORIGIN);
    let origin = origin.and_then(|origin| origin.to_str().ok());
    let origin_authority = origin.and_then(|origin| {
        let plain = origin.strip_prefix("http://");
        plain.or_else(|| origin.strip_prefix("https://"))
    });
    is_address && origin_authority == Some(authority(request))
}

/// Adds the CORS headers that let `origin` read a response.
pub(super) fn allow(headers: &mut HeaderMap, origin: HeaderValue) {
    if origin != ANY {
        headers.append(header::VARY, header::ORIGIN.into());
    }
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, METHODS);
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, HEADERS);
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn only(name: &str) -> Allowed {
        Allowed::Only([name.to_owned()].into())
    }

    #[test]
    fn host_check_ignores_port() {
        let request = |host: &str| {
            let request = Request::builder().uri("/").header(header::HOST, host);
            request.body(Body::empty()).unwrap()
        };
        let access = |hosts| Access {
            hosts,
            ..Access::default()
        };
        for (host, known) in [
            ("good", true),
            ("good:2379", true),
            ("bad:2379", false),
            ("good.bad", false),
            ("good:x", false),
            ("", false),
        ] {
            assert_eq!(access(only("good")).knows_host(&request(host)), known);
            assert!(access(Allowed::Any).knows_host(&request(host)));
        }
        assert!(access(only("::1")).knows_host(&request("[::1]:2379")));
        assert!(!access(only("good")).knows_host(&Request::new(Body::empty())));
    }

    #[test]
    fn same_origin_requires_ip_address_or_localhost() {
        for (origin, host, is_own) in [
            ("http://127.0.0.1:2379", "127.0.0.1:2379", true),
            ("https://[::1]:2379", "[::1]:2379", true),
            ("http://localhost:2379", "localhost:2379", true),
            ("http://localhost:1", "localhost:2379", false),
            ("http://a.example:2379", "a.example:2379", false),
            ("tauri://localhost", "localhost", false),
        ] {
            let request = Request::builder().header(header::ORIGIN, origin);
            let request = request.header(header::HOST, host).body(Body::empty());
            assert_eq!(is_own_page(&request.unwrap()), is_own, "{origin}");
        }
    }

    #[test]
    fn origin_must_match_exactly() {
        let asked = |access: &Access, origin: &'static str| {
            let headers = [(header::ORIGIN, HeaderValue::from_static(origin))];
            access.allowed_origin(&headers.into_iter().collect())
        };
        let one = Access {
            origins: only("http://a:1"),
            ..Access::default()
        };
        let found = asked(&one, "http://a:1").unwrap();
        assert_eq!(found, "http://a:1");
        assert_eq!(asked(&one, "http://a:12"), None);
        assert_eq!(one.allowed_origin(&HeaderMap::new()), None);
        assert_eq!(asked(&Access::default(), "http://a:1"), None);
        let any = Access {
            origins: Allowed::Any,
            ..Access::default()
        };
        assert_eq!(any.allowed_origin(&HeaderMap::new()).unwrap(), "*");
        // A response that depends on the origin must not be cached for other origins.
        for (origin, varies) in [(found, true), (ANY, false)] {
            let mut headers = HeaderMap::new();
            allow(&mut headers, origin);
            assert_eq!(headers.contains_key(header::VARY), varies);
        }
    }
}
