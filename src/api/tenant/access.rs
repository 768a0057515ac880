//! What a client certificate gives access to.

use crate::mvcc::tenant::owner::CaKey;
use crate::net::tls::{CertificateNames, Issuer};
use std::str::FromStr;

/// The rules for operators' certificates and for new instances.
#[derive(Debug, Clone)]
pub(crate) struct Access {
    /// The names of the certificates that can select any instance and change the cluster.
    pub(crate) operators: Vec<String>,
    pub(crate) rotations: Rotations,
    /// Whether a tenant's first request creates its instance.
    pub(crate) creates: bool,
    /// Whether a certificate names a user that Kamaji has added, instead of an instance.
    pub(crate) is_kamaji: bool,
}

/// The value of `--instance-from` with which Kamaji manages the instances.
pub(crate) const KAMAJI: &str = "kamaji";

impl Default for Access {
    fn default() -> Self {
        Self {
            operators: Vec::new(),
            rotations: Rotations::default(),
            creates: true,
            is_kamaji: false,
        }
    }
}

/// The keys of each CA that has had several.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rotations(Vec<Vec<CaKey>>);

impl Rotations {
    /// Returns the owner that a client from `issuer` gives to a tenant that has none.
    pub(super) fn owner_for(&self, issuer: &Issuer) -> Vec<CaKey> {
        let is_of_operators = self.share_a_ca(&issuer.first_trusted, &issuer.keys);
        let mark = is_of_operators.then_some(CaKey::OF_OPERATORS);
        mark.into_iter().chain(issuer.keys.clone()).collect()
    }

    /// Returns whether a client from `issuer` may use a name that belongs to `owner`.
    ///
    /// While any of the owner's CAs is trusted, only those count. So issuing CAs are apart once
    /// their root has left the file, even if a client's chain still leads through it.
    ///
    /// If the operators' CA has been replaced, its tenants follow the operators to the new one. That
    /// CA gains nothing by this, because it can issue an operator's certificate.
    pub(super) fn admits(&self, owner: &[CaKey], issuer: &Issuer) -> bool {
        let mut trusted = owner.to_vec();
        trusted.retain(|&key| self.share_a_ca(&[key], &issuer.trusted));
        if !trusted.is_empty() {
            return self.share_a_ca(&trusted, &issuer.keys);
        }

        let follows_operators = owner.contains(&CaKey::OF_OPERATORS)
            && self.share_a_ca(&issuer.first_trusted, &issuer.keys);
        follows_operators || self.share_a_ca(owner, &issuer.keys)
    }

    fn share_a_ca(&self, some: &[CaKey], others: &[CaKey]) -> bool {
        let is_among_others =
            |&one: &CaKey| others.iter().any(|&other| self.are_one_ca(one, other));
        some.iter().any(is_among_others)
    }

    fn are_one_ca(&self, one: CaKey, other: CaKey) -> bool {
        let has_both = |keys: &Vec<CaKey>| keys.contains(&one) && keys.contains(&other);
        one == other || self.0.iter().any(has_both)
    }
}

impl FromStr for Rotations {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut rotations = Vec::new();
        for rotation in text.split_terminator(',') {
            let keys = rotation.split('=').map(|key| key.trim().parse());
            let keys = keys.collect::<Result<Vec<CaKey>, _>>()?;
            if keys.len() < 2 {
                return Err("expected the keys of each CA as OLD=NEW");
            }
            rotations.push(keys);
        }
        Ok(Self(rotations))
    }
}

/// Selects the certificate field that names the instance. The certificate must have exactly one
/// such value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// The subject common name.
    CommonName,
    /// The DNS subject alternative name.
    Dns,
    /// The URI subject alternative name.
    Uri,
}

impl FromStr for Rule {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "client-cert" | "client-cert:cn" | KAMAJI => Ok(Self::CommonName),
            "client-cert:san-dns" => Ok(Self::Dns),
            "client-cert:san-uri" => Ok(Self::Uri),
            _ => Err(
                "expected client-cert, optionally followed by :cn, :san-dns or :san-uri, or kamaji",
            ),
        }
    }
}

impl Rule {
    /// Returns the instance name, or `None` unless the certificate has exactly one non-empty value.
    pub(super) fn name(self, shown: &CertificateNames) -> Option<&str> {
        let names = match self {
            Self::CommonName => &shown.common_names,
            Self::Dns => &shown.dns_names,
            Self::Uri => &shown.uris,
        };
        match &names[..] {
            [name] if !name.is_empty() => Some(name),
            _ => None,
        }
    }
}
