//! Name constraints, with which a CA limits the alternative names of the certificates below it.
//!
//! The rules are Go's, which differ from RFC 5280 in two points: a domain always includes its
//! subdomains, and subjects are not constrained.

use super::der::{Der, SEQUENCE, constructed, require};
use super::names::{AltNames, DNS, EMAIL, IP, URI, address, ascii, is_domain, mailbox, uri_host};
use std::net::IpAddr;

/// Maximum number of comparisons of a certificate's names with a CA's constraints.
const COMPARISONS_MAX: usize = 250_000;

/// The name constraints of a CA.
#[derive(Debug, Default)]
pub(in crate::net::tls) struct NameConstraints<'a> {
    permitted: Subtrees<'a>,
    excluded: Subtrees<'a>,
    /// Whether a constraint is on another form of name, such as a directory name.
    pub(super) has_unknown_form: bool,
}

/// The permitted or the excluded names, by their form.
#[derive(Debug, Default)]
struct Subtrees<'a> {
    dns_names: Vec<&'a str>,
    uri_hosts: Vec<&'a str>,
    /// Domains and whole addresses.
    emails: Vec<&'a str>,
    networks: Vec<Network>,
    has_unknown_form: bool,
}

impl<'a> NameConstraints<'a> {
    pub(super) fn read(mut value: Der<'a>) -> Option<Self> {
        let mut fields = value.read(SEQUENCE)?;
        let permitted = fields
            .optional(constructed(0), Der::read)?
            .unwrap_or_default();
        let excluded = fields
            .optional(constructed(1), Der::read)?
            .unwrap_or_default();
        require(value.is_empty() && fields.is_empty())?;
        require(!permitted.is_empty() || !excluded.is_empty())?;

        let permitted = Subtrees::read(permitted)?;
        let excluded = Subtrees::read(excluded)?;
        Some(Self {
            has_unknown_form: permitted.has_unknown_form || excluded.has_unknown_form,
            permitted,
            excluded,
        })
    }

    /// Returns one of `names` that the constraints do not allow, if there is one. A name that
    /// cannot be compared is not allowed, whichever forms are constrained.
    pub(in crate::net::tls) fn violation(&self, names: &AltNames<'_>) -> Option<String> {
        let permitted = &self.permitted;
        let excluded = &self.excluded;
        let constraints = permitted.len() + excluded.len();
        if constraints == 0 {
            return None;
        }

        let count = names.dns_names.len() + names.uris.len() + names.emails.len();
        if constraints.saturating_mul(count + names.addresses.len()) > COMPARISONS_MAX {
            return Some("so many names".to_owned());
        }

        let allows_dns_name =
            |name: &str| allows_domain(&permitted.dns_names, &excluded.dns_names, name);
        let allows_uri = |uri: &str| {
            let host = uri_host(uri).unwrap_or_default();
            let is_address = host.starts_with('[') || host.parse::<IpAddr>().is_ok();
            !is_address && allows_domain(&permitted.uri_hosts, &excluded.uri_hosts, host)
        };

        let name = names
            .dns_names
            .iter()
            .find(|name| !allows_dns_name(name))
            .or_else(|| names.uris.iter().find(|uri| !allows_uri(uri)))
            .or_else(|| names.emails.iter().find(|email| !self.allows_email(email)));
        if let Some(name) = name {
            return Some(format!("the name {name:?}"));
        }

        let address = names
            .addresses
            .iter()
            .find(|address| !self.allows_address(**address))?;
        Some(format!("the address {address}"))
    }

    fn allows_email(&self, email: &str) -> bool {
        let Some((local, domain)) = mailbox(email) else {
            return false;
        };

        // A constraint is either a whole address, which must be the same, or a domain.
        let matches = |constraint: &str, covers: fn(&str, &str) -> bool| match mailbox(constraint) {
            Some((its_local, its_domain)) => {
                its_local == local && its_domain.eq_ignore_ascii_case(domain)
            }
            None => covers(constraint, domain),
        };
        let permitted = &self.permitted.emails;
        let excluded = &self.excluded.emails;
        let permits = |constraint: &&str| matches(constraint, contains);
        let excludes = |constraint: &&str| matches(constraint, overlaps);
        let is_permitted = permitted.is_empty() || permitted.iter().any(permits);
        is_permitted && !excluded.iter().any(excludes)
    }

    fn allows_address(&self, address: IpAddr) -> bool {
        let permitted = &self.permitted.networks;
        let excluded = &self.excluded.networks;

        // An IPv4 address in IPv6 form would escape the constraints on IPv4.
        if address != address.to_canonical() {
            return permitted.is_empty() && excluded.is_empty();
        }

        // Go searches the permitted networks in the order of their written addresses. A network can
        // be written with host bits set, such as 10.0.0.9/24. Go misses it for a lower address,
        // such as 10.0.0.1, unless it is the first network of its family. This rejects the same
        // addresses, so that kvtool accepts no certificate that etcd rejects.
        let is_found = |network: &Network| {
            let is_earlier =
                |other: &Network| other.is_for(address) && other.written < network.written;
            network.written <= address || !permitted.iter().any(is_earlier)
        };
        let permits = |network: &Network| network.contains(address) && is_found(network);
        let is_permitted = permitted.is_empty() || permitted.iter().any(permits);
        is_permitted && !excluded.iter().any(|network| network.contains(address))
    }
}

impl<'a> Subtrees<'a> {
    fn read(list: Der<'a>) -> Option<Self> {
        let is_pattern =
            |text: &&str| text.is_empty() || is_domain(text.strip_prefix('.').unwrap_or(text));
        let is_email = |text: &&str| {
            if text.contains('@') {
                mailbox(text).is_some()
            } else {
                is_pattern(text)
            }
        };
        let is_host = |text: &&str| is_pattern(text) && text.parse::<IpAddr>().is_err();

        let mut subtrees = Self::default();
        for (tag, base) in list.all(|list| list.read(SEQUENCE)?.any())? {
            match tag {
                DNS => subtrees.dns_names.push(ascii(base).filter(is_pattern)?),
                URI => subtrees.uri_hosts.push(ascii(base).filter(is_host)?),
                EMAIL => subtrees.emails.push(ascii(base).filter(is_email)?),
                IP => subtrees.networks.push(Network::parse(base)?),
                _ => subtrees.has_unknown_form = true,
            }
        }
        Some(subtrees)
    }

    fn len(&self) -> usize {
        self.dns_names.len() + self.uri_hosts.len() + self.emails.len() + self.networks.len()
    }
}

fn allows_domain(permitted: &[&str], excluded: &[&str], name: &str) -> bool {
    if !is_domain(name) {
        return false;
    }

    let permits = |constraint: &&str| contains(constraint, name);
    let is_permitted = permitted.is_empty() || permitted.iter().any(permits);
    is_permitted && !excluded.iter().any(|constraint| overlaps(constraint, name))
}

/// Returns whether `name` is in the domain `constraint`. For example, `example.com` contains itself
/// and `a.example.com`, but not `badexample.com`. With a leading dot, `.example.com` contains only
/// the subdomains. An empty constraint contains every name.
fn contains(constraint: &str, name: &str) -> bool {
    let start = name.len().checked_sub(constraint.len());
    let Some((before, end)) = start.and_then(|start| name.split_at_checked(start)) else {
        return false;
    };
    let is_at_label = before.is_empty() || before.ends_with('.') || end.starts_with('.');
    constraint.is_empty() || (is_at_label && end.eq_ignore_ascii_case(constraint))
}

/// Like [`contains`], but also true for a wildcard that may stand for the domain. For example,
/// `*.example.com` overlaps the constraint `a.example.com`.
fn overlaps(constraint: &str, name: &str) -> bool {
    let parents = name.split_once('.').zip(constraint.split_once('.'));
    let is_sibling = parents.is_some_and(|((_, one), (_, other))| one.eq_ignore_ascii_case(other));
    contains(constraint, name) || (name.starts_with('*') && is_sibling)
}

/// A range of IP addresses.
#[derive(Debug)]
struct Network {
    /// The address as the certificate gives it, which may have host bits set.
    written: IpAddr,
    /// The mask, aligned like the result of [`high_bits`].
    mask: u128,
}

impl Network {
    /// Parses an address that is followed by its mask.
    fn parse(bytes: &[u8]) -> Option<Self> {
        require(matches!(bytes.len(), 8 | 32))?;
        let (written, mask) = bytes.split_at(bytes.len() / 2);
        let written = address(written)?;
        let mask = high_bits(address(mask)?);
        // All ones of the mask must precede its zeros, and IPv4 must not be written in IPv6 form.
        require(mask.leading_ones() == mask.count_ones() && written == written.to_canonical())?;
        Some(Self { written, mask })
    }

    /// Returns whether `address` is of the same family, IPv4 or IPv6.
    fn is_for(&self, address: IpAddr) -> bool {
        self.written.is_ipv4() == address.is_ipv4()
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.is_for(address) && (high_bits(self.written) ^ high_bits(address)) & self.mask == 0
    }
}

/// Returns a number whose highest bits are the address.
fn high_bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => u128::from(address.to_bits()) << 96,
        IpAddr::V6(address) => address.to_bits(),
    }
}
