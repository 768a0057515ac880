//! The names in a certificate, key pairs and self-signed certificates.

use super::x509::Certificate;
use super::{Issuer, TlsError, chain};
use std::io::Write;
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::rustls::Error;
use tokio_rustls::rustls::crypto::aws_lc_rs::sign::any_supported_type;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};

/// The subject names of a verified certificate.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CertificateNames {
    /// The common names of the subject.
    pub common_names: Vec<String>,
    /// The IP addresses of its subject.
    pub addresses: Vec<IpAddr>,
    /// The DNS names of its subject.
    pub dns_names: Vec<String>,
    /// The URIs of its subject.
    pub uris: Vec<String>,
    /// The CAs that vouch for these names. Only [`Tls::accept`](super::Tls::accept) sets it.
    pub(crate) issuer: Issuer,
}

impl CertificateNames {
    /// Parses a certificate, or returns `None` if it is malformed.
    pub fn read(certificate: &CertificateDer<'_>) -> Option<Self> {
        Certificate::parse(certificate).ok().as_ref().map(Self::of)
    }

    pub(super) fn of(certificate: &Certificate<'_>) -> Self {
        let names = &certificate.extensions.names;
        let owned = |texts: &[&str]| texts.iter().map(|&text| text.to_owned()).collect();
        Self {
            common_names: (certificate.subject.common_names().map(str::to_owned)).collect(),
            addresses: names.addresses.iter().map(IpAddr::to_canonical).collect(),
            dns_names: owned(&names.dns_names),
            uris: owned(&names.uris),
            issuer: Issuer::default(),
        }
    }

    /// Returns the names of a client that the only trusted CA has issued.
    #[cfg(test)]
    pub(crate) fn issued_to(common_name: &str) -> Self {
        let keys = vec![crate::mvcc::tenant::owner::CaKey([1; 32])];
        Self {
            common_names: vec![common_name.to_owned()],
            issuer: Issuer {
                first_trusted: keys.clone(),
                trusted: keys.clone().into(),
                keys,
            },
            ..Self::default()
        }
    }

    /// Returns the common name. If there are several, the last one is used, as in Go and etcd.
    pub fn common_name(&self) -> Option<&str> {
        self.common_names.last().map(String::as_str)
    }

    /// Returns whether the certificate is valid for `host`. A wildcard stands for one label.
    pub(super) fn covers(&self, host: &str) -> bool {
        if let Ok(address) = host.trim_matches(['[', ']']).parse::<IpAddr>() {
            return self.addresses.contains(&address.to_canonical());
        }

        let relative = host.strip_suffix('.').unwrap_or(host);
        if !is_host_name(relative) {
            // As in Go, any other text must be in the certificate literally.
            let is_same = |name: &String| name.eq_ignore_ascii_case(host);
            return !relative.is_empty() && self.dns_names.iter().any(is_same);
        }

        let parent = relative.split_once('.').map(|(_, parent)| parent);
        self.dns_names
            .iter()
            .any(|name| match name.strip_prefix("*.") {
                Some(domain) => parent.is_some_and(|parent| parent.eq_ignore_ascii_case(domain)),
                None => name.eq_ignore_ascii_case(relative) || name.eq_ignore_ascii_case(host),
            })
    }
}

fn is_host_name(host: &str) -> bool {
    host.split('.').all(|label| {
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
        !label.is_empty() && !label.starts_with('-') && label.chars().all(is_allowed)
    })
}

/// Combines a certificate chain with its private key, and checks that they belong together.
/// rustls has a function for this, but its parser rejects some certificates that etcd accepts.
pub(super) fn certified_key(
    certificates: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<Arc<SingleCertAndKey>, Error> {
    let invalid = |message: &str| Error::General(message.to_owned());
    let key = any_supported_type(&key).map_err(|_| {
        invalid(
            "the key must be P-256, P-384, P-521, Ed25519, or RSA with 2048 to 8192 bits: generate \
             one with `openssl genrsa 3072` and issue a certificate for it",
        )
    })?;

    let leaf = certificates.first().ok_or(Error::NoCertificatesPresented)?;
    let public = key.public_key();
    if public.as_deref() != Some(chain::parse(leaf)?.key.encoded) {
        return Err(invalid("the key does not belong to the certificate"));
    }
    Ok(Arc::new(CertifiedKey::new(certificates, key).into()))
}

/// The files of a self-signed certificate, which encrypts a connection without authenticating it.
pub struct SelfSigned<'a> {
    /// Path of the certificate.
    pub certificate: &'a Path,
    /// Path of the private key.
    pub key: &'a Path,
}

impl SelfSigned<'_> {
    /// Generates the certificate and key, overwriting any existing files.
    pub fn make(&self, hosts: &[String], years: u32) -> Result<(), TlsError> {
        let mut params = rcgen::CertificateParams::new(hosts)?;
        params.distinguished_name = rcgen::DistinguishedName::new();
        let organization = rcgen::DnType::OrganizationName;
        params.distinguished_name.push(organization, "kvtool");
        params.not_before = std::time::SystemTime::now().into();
        params.not_after = params.not_before + YEAR * years;
        params.extended_key_usages = vec![
            rcgen::ExtendedKeyUsagePurpose::ServerAuth,
            rcgen::ExtendedKeyUsagePurpose::ClientAuth,
        ];

        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.self_signed(&key)?;
        write(self.key, &key.serialize_pem())?;
        write(self.certificate, &certificate.pem())
    }
}

/// The length of a leap year, so that validity is never shorter than requested.
const YEAR: std::time::Duration = std::time::Duration::from_secs(366 * 24 * 60 * 60);
/// File mode that gives access only to the owner.
const OWNER_ONLY: u32 = 0o600;

fn write(path: &Path, text: &str) -> Result<(), TlsError> {
    let write_file = || {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let mut options = std::fs::OpenOptions::new();
        options.write(true).create(true).truncate(true);
        let mut file = options.mode(OWNER_ONLY).open(path)?;
        file.write_all(text.as_bytes())
    };
    write_file().map_err(|error| TlsError::File {
        path: path.to_owned(),
        error,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::x509::Role;
    use super::*;
    use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};

    #[test]
    fn last_common_name_is_used() {
        let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
        let subject = &mut params.distinguished_name;
        subject.push(rcgen::DnType::CommonName, "first");
        // Use the OID of the common name, because rcgen allows only one entry per type.
        subject.push(rcgen::DnType::CustomDnType(vec![2, 5, 4, 3]), "last");
        let made = params.self_signed(&rcgen::KeyPair::generate().unwrap());
        let shown = CertificateNames::read(made.unwrap().der()).unwrap();
        assert_eq!(shown.common_names, ["first", "last"]);
        assert_eq!(shown.common_name(), Some("last"));
    }

    #[test]
    fn extended_key_usage_must_match_role() {
        for (uses, for_client, for_server) in [
            (vec![], true, true),
            (vec![ServerAuth, ClientAuth], true, true),
            (vec![ServerAuth], false, true),
            (vec![ClientAuth], true, false),
        ] {
            let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
            params.extended_key_usages = uses;
            let made = params.self_signed(&rcgen::KeyPair::generate().unwrap());
            let made = made.unwrap();
            let certificate = chain::parse(made.der()).unwrap();
            assert_eq!(certificate.extensions.allows_role(Role::Client), for_client);
            assert_eq!(certificate.extensions.allows_role(Role::Server), for_server);
        }
    }

    #[test]
    fn host_must_match_an_alternative_name() {
        let names = CertificateNames {
            common_names: vec!["common".to_owned()],
            addresses: vec!["192.0.2.1".parse().unwrap()],
            dns_names: ["One", "*.example.com", "192.0.2.2"]
                .map(String::from)
                .into(),
            ..CertificateNames::default()
        };
        for host in ["one", "one.", "a.EXAMPLE.com", "192.0.2.1"] {
            assert!(names.covers(host), "{host}");
        }
        for host in ["common", "example.com", "a.b.example.com", "192.0.2.2", ""] {
            assert!(!names.covers(host), "{host}");
        }
    }
}
