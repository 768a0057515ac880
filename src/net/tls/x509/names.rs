//! Subject alternative names, and the syntax of the domains, mailboxes and URIs in them.

use super::der::{Der, SEQUENCE, primitive, require};
use std::net::{IpAddr, Ipv6Addr};

/// The tags of the forms of names that are understood.
pub(super) const EMAIL: u8 = primitive(1);
pub(super) const DNS: u8 = primitive(2);
pub(super) const URI: u8 = primitive(6);
pub(super) const IP: u8 = primitive(7);

/// The subject alternative names of a certificate.
#[derive(Debug, Default)]
pub(in crate::net::tls) struct AltNames<'a> {
    /// The value of the extension.
    pub(in crate::net::tls) encoded: &'a [u8],
    pub(in crate::net::tls) dns_names: Vec<&'a str>,
    pub(in crate::net::tls) addresses: Vec<IpAddr>,
    pub(in crate::net::tls) uris: Vec<&'a str>,
    pub(super) emails: Vec<&'a str>,
}

impl<'a> AltNames<'a> {
    pub(super) fn read(mut value: Der<'a>) -> Option<Self> {
        let mut names = Self {
            encoded: value.0,
            ..Self::default()
        };
        for (tag, name) in value.read(SEQUENCE)?.all(Der::any)? {
            match tag {
                EMAIL => names.emails.push(ascii(name)?),
                DNS => names.dns_names.push(ascii(name)?),
                URI => (names.uris).push(ascii(name).filter(|uri| uri_host(uri).is_some())?),
                IP => names.addresses.push(address(name)?),
                _ => {}
            }
        }
        Some(names)
    }

    pub(super) fn is_empty(&self) -> bool {
        let texts = [&self.dns_names, &self.uris, &self.emails];
        self.addresses.is_empty() && texts.iter().all(|names| names.is_empty())
    }
}

pub(super) fn ascii(bytes: &[u8]) -> Option<&str> {
    str::from_utf8(bytes).ok().filter(|text| text.is_ascii())
}

pub(super) fn address(bytes: &[u8]) -> Option<IpAddr> {
    match bytes.len() {
        4 => <[u8; 4]>::try_from(bytes).ok().map(IpAddr::from),
        _ => <[u8; 16]>::try_from(bytes).ok().map(IpAddr::from),
    }
}

/// Returns whether `name` consists of labels of printable characters.
pub(super) fn is_domain(name: &str) -> bool {
    let is_label =
        |label: &str| !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_graphic());
    name.split('.').all(is_label)
}

/// Splits an e-mail address into its local part and its domain. Quoting is not supported.
pub(super) fn mailbox(address: &str) -> Option<(&str, &str)> {
    let (local, domain) = address.split_once('@')?;
    let is_atom = |atom: &str| !atom.is_empty() && has_only(atom, "!#$%&'*+-/=?^_`{|}~");
    (local.split('.').all(is_atom) && is_domain(domain)).then_some((local, domain))
}

/// Returns the host of a URI without its port, which is empty if the URI has no host. Returns
/// `None` if the URI is malformed.
///
/// The parts of `scheme://user@host:port/path?query#fragment` are removed from the outside in.
pub(super) fn uri_host(uri: &str) -> Option<&str> {
    require(!uri.contains(|letter: char| letter.is_ascii_control()))?;
    let (uri, fragment) = uri.split_once('#').unwrap_or((uri, ""));
    let (uri, _query) = uri.split_once('?').unwrap_or((uri, ""));
    require(has_valid_escapes(fragment))?;

    let is_scheme = |text: &str| {
        text.starts_with(|letter: char| letter.is_ascii_alphabetic()) && has_only(text, "+-.")
    };
    let rest = match uri.split_once(':') {
        // Nothing in a URI such as `urn:a:b` is interpreted.
        Some((scheme, rest)) if is_scheme(scheme) && !rest.starts_with('/') => return Some(""),
        Some((scheme, rest)) if is_scheme(scheme) => rest,
        // The text before the colon is no valid scheme, and a relative path may not have a colon in
        // its first segment.
        Some((before, _)) if !before.contains('/') => return None,
        _ => uri,
    };
    require(has_valid_escapes(rest))?;

    let Some(rest) = rest.strip_prefix("//") else {
        return Some("");
    };
    let (authority, _path) = rest.split_once('/').unwrap_or((rest, ""));
    authority_host(authority)
}

/// Returns the host in `user@host:port`, where the user and the port are optional. Returns `None`
/// if a part is malformed.
fn authority_host(authority: &str) -> Option<&str> {
    let (user, authority) = authority.rsplit_once('@').unwrap_or(("", authority));
    require(has_only(user, "-._~!$&'()*+,;=:%@"))?;

    // The last colon of `[::1]` belongs to the address, and does not begin a port.
    let (host, port) = match authority.rsplit_once(':') {
        Some(parts) if !authority.ends_with(']') => parts,
        _ => (authority, ""),
    };
    let is_host = match host
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'))
    {
        Some(address) => address.parse::<Ipv6Addr>().is_ok() && !address.contains('.'),
        None => has_only(host, "-._~!$&'()*+,;=") && (authority.is_empty() || is_domain(authority)),
    };
    (is_host && port.bytes().all(|digit| digit.is_ascii_digit())).then_some(host)
}

/// Returns whether `text` has only letters, digits and characters of `others`.
fn has_only(text: &str, others: &str) -> bool {
    (text.chars()).all(|letter| letter.is_ascii_alphanumeric() || others.contains(letter))
}

fn has_valid_escapes(text: &str) -> bool {
    let is_escape = |after: &str| {
        let digits = after.as_bytes().first_chunk::<2>();
        digits.is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
    };
    text.split('%').skip(1).all(is_escape)
}
