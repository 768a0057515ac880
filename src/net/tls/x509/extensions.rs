//! The extensions of a certificate.

use super::constraints::NameConstraints;
use super::der::{Der, INTEGER, OCTET_STRING, SEQUENCE, constructed, oid_text, primitive, require};
use super::names::{AltNames, URI};
use super::{Extension, Malformed};
use std::collections::HashSet;

const SUBJECT_KEY_ID: &[u8] = &[0x55, 29, 14];
const KEY_USAGE: &[u8] = &[0x55, 29, 15];
const ALT_NAMES: &[u8] = &[0x55, 29, 17];
const BASIC_CONSTRAINTS: &[u8] = &[0x55, 29, 19];
const NAME_CONSTRAINTS: &[u8] = &[0x55, 29, 30];
const CRL_POINTS: &[u8] = &[0x55, 29, 31];
const POLICIES: &[u8] = &[0x55, 29, 32];
const POLICY_MAPPINGS: &[u8] = &[0x55, 29, 33];
pub(super) const AUTHORITY_KEY_ID: &[u8] = &[0x55, 29, 35];
const POLICY_CONSTRAINTS: &[u8] = &[0x55, 29, 36];
const EXTENDED_KEY_USAGE: &[u8] = &[0x55, 29, 37];
const INHIBIT_ANY_POLICY: &[u8] = &[0x55, 29, 54];
const AUTHORITY_ACCESS: &[u8] = &[0x2b, 6, 1, 5, 5, 7, 1, 1];

const ANY_PURPOSE: &[u8] = &[0x55, 29, 37, 0];
const SERVER_AUTH: &[u8] = &[0x2b, 6, 1, 5, 5, 7, 3, 1];
const CLIENT_AUTH: &[u8] = &[0x2b, 6, 1, 5, 5, 7, 3, 2];
/// The policy that stands for all policies.
pub(in crate::net::tls) const ANY_POLICY: &[u8] = &[0x55, 29, 32, 0];

/// The nine defined bits of the key usage, and the bit `keyCertSign`.
const KEY_USAGES: u16 = 0xff80;
const KEY_CERT_SIGN: u16 = 0x0400;

/// The side of the connection that presents a certificate.
#[derive(Debug, Clone, Copy)]
pub(in crate::net::tls) enum Role {
    Client,
    Server,
}

/// The extensions that decide whether a chain is valid. Policies and purposes are OIDs.
#[derive(Debug, Default)]
pub(in crate::net::tls) struct Extensions<'a> {
    /// The CA flag, if there are basic constraints.
    pub(in crate::net::tls) is_ca: Option<bool>,
    /// The maximum number of intermediate certificates below this one.
    pub(in crate::net::tls) path_length: Option<usize>,
    key_usage: u16,
    purposes: Vec<&'a [u8]>,
    pub(in crate::net::tls) names: AltNames<'a>,
    pub(in crate::net::tls) name_constraints: NameConstraints<'a>,
    pub(in crate::net::tls) policies: Vec<&'a [u8]>,
    /// Pairs of a policy of the issuer and the equivalent policy of the subject.
    pub(in crate::net::tls) policy_mappings: Vec<(&'a [u8], &'a [u8])>,
    /// The number of further certificates after which each of these three rules applies.
    pub(in crate::net::tls) require_explicit_policy: Option<usize>,
    pub(in crate::net::tls) inhibit_policy_mapping: Option<usize>,
    pub(in crate::net::tls) inhibit_any_policy: Option<usize>,
    /// The encoded ID of the issuer's key, if there is one.
    pub(in crate::net::tls) authority_key_id: &'a [u8],
    /// The OID of a critical extension that cannot be evaluated.
    pub(in crate::net::tls) unknown_critical: Option<String>,
}

/// Whether a well-formed extension can be evaluated. One that cannot is ignored, unless the CA has
/// marked it as critical. Then the certificate is rejected when its chain is verified.
#[derive(PartialEq, Eq)]
enum Support {
    Understood,
    Unknown,
}

impl<'a> Extensions<'a> {
    pub(super) fn parse(list: &[Extension<'a>]) -> Result<Self, Malformed> {
        let mut parsed = Self::default();
        let mut seen = HashSet::new();
        for extension in list {
            if !seen.insert(extension.oid) {
                return Err(Malformed::RepeatedExtension);
            }

            let support = parsed.add(extension);
            let support = support.ok_or(Malformed::Part(name(extension.oid)))?;
            if extension.is_critical && support == Support::Unknown {
                parsed.unknown_critical = Some(oid_text(extension.oid));
            }
        }
        Ok(parsed)
    }

    /// Parses one extension into `self`. Returns `None` if it is malformed.
    fn add(&mut self, extension: &Extension<'a>) -> Option<Support> {
        let mut value = extension.value;
        // Go ignores a negative count in the policy extensions.
        let count = |number: i64| usize::try_from(number).ok();
        match extension.oid {
            ALT_NAMES => {
                self.names = AltNames::read(value)?;
                if self.names.is_empty() {
                    // None of the names has a form that is understood.
                    return Some(Support::Unknown);
                }
            }
            NAME_CONSTRAINTS => {
                self.name_constraints = NameConstraints::read(value)?;
                if self.name_constraints.has_unknown_form {
                    return Some(Support::Unknown);
                }
            }
            BASIC_CONSTRAINTS => {
                let mut fields = value.read(SEQUENCE)?;
                self.is_ca = Some(fields.flag()?);
                if let Some(length) = fields.optional(INTEGER, Der::number)? {
                    self.path_length = Some(count(length)?);
                }
            }
            KEY_USAGE => {
                let (_, bytes) = value.bits()?;
                let byte = |index| bytes.get(index).copied().unwrap_or(0);
                self.key_usage = u16::from_be_bytes([byte(0), byte(1)]) & KEY_USAGES;
            }
            EXTENDED_KEY_USAGE => self.purposes = value.read(SEQUENCE)?.all(Der::oid)?,
            POLICIES => {
                let policy = |list: &mut Der<'a>| list.read(SEQUENCE)?.large_oid();
                self.policies = value.read(SEQUENCE)?.all(policy)?;
                let distinct: HashSet<_> = self.policies.iter().collect();
                require(distinct.len() == self.policies.len())?;
            }
            POLICY_MAPPINGS => {
                self.policy_mappings = value.read(SEQUENCE)?.all(|list| {
                    let mut pair = list.read(SEQUENCE)?;
                    Some((pair.large_oid()?, pair.large_oid()?))
                })?;
            }
            POLICY_CONSTRAINTS => {
                let mut fields = value.read(SEQUENCE)?;
                let mut field = |number| fields.optional(primitive(number), Der::number);
                self.require_explicit_policy = field(0)?.and_then(count);
                self.inhibit_policy_mapping = field(1)?.and_then(count);
            }
            INHIBIT_ANY_POLICY => self.inhibit_any_policy = count(value.number(INTEGER)?),
            // The remaining extensions are not used, but Go rejects them if they are malformed.
            CRL_POINTS => drop(value.read(SEQUENCE)?.all(check_crl_point)?),
            AUTHORITY_KEY_ID => {
                check_authority_key_id(extension)?;
                self.authority_key_id = value.0;
            }
            SUBJECT_KEY_ID | AUTHORITY_ACCESS if extension.is_critical => return None,
            SUBJECT_KEY_ID => require(value.read(OCTET_STRING).is_some())?,
            AUTHORITY_ACCESS => drop(value.read(SEQUENCE)?.all(check_access)?),
            _ => return Some(Support::Unknown),
        }
        Some(Support::Understood)
    }

    /// Returns whether the key usage allows signing certificates. An empty one allows everything.
    pub(in crate::net::tls) fn allows_signing(&self) -> bool {
        self.key_usage == 0 || self.key_usage & KEY_CERT_SIGN != 0
    }

    /// Returns whether the extended key usage allows `role`. An empty one allows everything.
    pub(in crate::net::tls) fn allows_role(&self, role: Role) -> bool {
        let wanted = match role {
            Role::Client => CLIENT_AUTH,
            Role::Server => SERVER_AUTH,
        };
        let allows = |purpose: &&[u8]| [wanted, ANY_PURPOSE].contains(purpose);
        self.purposes.is_empty() || self.purposes.iter().any(allows)
    }
}

/// Returns OpenSSL's name of an extension, for error messages.
fn name(oid: &[u8]) -> &'static str {
    match oid {
        SUBJECT_KEY_ID => "subjectKeyIdentifier",
        KEY_USAGE => "keyUsage",
        ALT_NAMES => "subjectAltName",
        BASIC_CONSTRAINTS => "basicConstraints",
        NAME_CONSTRAINTS => "nameConstraints extension",
        CRL_POINTS => "crlDistributionPoints extension",
        AUTHORITY_KEY_ID => "authorityKeyIdentifier",
        EXTENDED_KEY_USAGE => "extendedKeyUsage",
        AUTHORITY_ACCESS => "authorityInfoAccess",
        _ => "policy extension",
    }
}

pub(super) fn check_authority_key_id(extension: &Extension<'_>) -> Option<()> {
    let mut value = extension.value;
    value.read(SEQUENCE)?.optional(primitive(0), Der::read)?;
    require(!extension.is_critical)
}

fn check_crl_point(list: &mut Der<'_>) -> Option<()> {
    if let Some(mut name) = list.read(SEQUENCE)?.optional(constructed(0), Der::read)? {
        name.read(constructed(0))?.all(Der::any)?;
    }
    Some(())
}

fn check_access(list: &mut Der<'_>) -> Option<()> {
    let mut fields = list.read(SEQUENCE)?;
    fields.oid()?;
    fields.optional(URI, Der::read).map(drop)
}
