//! Certificate parsing, revocation lists and self-signed certificates.

use super::TlsError;
use std::collections::HashSet;
use std::io::Write;
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{
    CertificateDer, CertificateRevocationListDer, ServerName, UnixTime,
};
use tokio_rustls::rustls::server::ParsedCertificate;
use x509_parser::prelude::{
    ASN1Time, CertificateRevocationList, FromDer, GeneralName, X509Certificate, X509Name,
};

/// The subject names of a verified certificate.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CertificateNames {
    /// The common names of the subject. Empty if any of them cannot be decoded.
    pub common_names: Vec<String>,
    /// The IP addresses of its subject.
    pub addresses: Vec<IpAddr>,
    /// The DNS names of its subject.
    pub dns_names: Vec<String>,
    /// The URIs of its subject.
    pub uris: Vec<String>,
}

impl CertificateNames {
    /// Parses a certificate, or returns `None` if it is malformed.
    pub fn read(certificate: &CertificateDer<'_>) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
        let mut shown = Self {
            common_names: common_names(certificate.subject()),
            ..Self::default()
        };
        let names = certificate.subject_alternative_name().ok()?;
        for name in names.iter().flat_map(|names| &names.value.general_names) {
            match name {
                GeneralName::IPAddress(bytes) => shown.addresses.extend(address(bytes)),
                GeneralName::DNSName(name) => shown.dns_names.push((*name).to_owned()),
                GeneralName::URI(uri) => shown.uris.push((*uri).to_owned()),
                _ => {}
            }
        }
        Some(shown)
    }

    /// Returns the common name. If there are several, the last one is used, as in Go and etcd.
    pub fn common_name(&self) -> Option<&str> {
        self.common_names.last().map(String::as_str)
    }
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    match bytes.len() {
        4 => <[u8; 4]>::try_from(bytes).ok().map(IpAddr::from),
        _ => <[u8; 16]>::try_from(bytes).ok().map(IpAddr::from),
    }
}

fn common_names(subject: &X509Name<'_>) -> Vec<String> {
    let names = subject.iter_common_name();
    let names: Result<Vec<_>, _> = names.map(|name| name.as_str().map(str::to_owned)).collect();
    names.unwrap_or_default()
}

/// Returns whether a certificate is valid for `host`.
pub fn is_valid_for_host(certificate: &CertificateDer<'_>, host: &str) -> bool {
    let (Ok(parsed), Ok(host)) = (
        ParsedCertificate::try_from(certificate),
        ServerName::try_from(host),
    ) else {
        return false;
    };
    verify_server_name(&parsed, &host).is_ok()
}

/// The side of the connection that presents a certificate.
#[derive(Debug, Clone, Copy)]
pub enum Role {
    /// The TLS client.
    Client,
    /// The TLS server.
    Server,
}

/// Returns whether a certificate is valid at `now` and its extended key usage permits `role`.
pub fn is_valid_for_role(role: Role, certificate: &CertificateDer<'_>, now: UnixTime) -> bool {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else {
        return false;
    };
    let now = i64::try_from(now.as_secs()).ok();
    let now = now.and_then(|now| ASN1Time::from_timestamp(now).ok());
    let is_valid = now.is_some_and(|now| certificate.validity().is_valid_at(now));
    let use_is_right = match certificate.extended_key_usage() {
        Ok(Some(usage)) if usage.value.any => true,
        Ok(Some(usage)) => match role {
            Role::Client => usage.value.client_auth,
            Role::Server => usage.value.server_auth,
        },
        Ok(None) => true,
        Err(_) => false,
    };
    is_valid && use_is_right
}

/// The issuer and serial number of each revoked certificate.
#[derive(Debug, Default)]
pub struct Revoked(HashSet<(Vec<u8>, Vec<u8>)>);

impl Revoked {
    /// Parses a CRL in PEM or DER format.
    pub fn read(text: &[u8]) -> Option<Self> {
        let der = match CertificateRevocationListDer::from_pem_slice(text) {
            Ok(der) => der.to_vec(),
            Err(_) => text.to_vec(),
        };
        let (_, list) = CertificateRevocationList::from_der(&der).ok()?;
        let issuer = list.issuer().as_raw().to_vec();
        let revoked = list.iter_revoked_certificates();
        let revoked = revoked.map(|it| (issuer.clone(), it.raw_serial().to_vec()));
        Some(Self(revoked.collect()))
    }

    /// Returns whether a certificate is revoked.
    pub fn has(&self, certificate: &CertificateDer<'_>) -> bool {
        if self.0.is_empty() {
            return false;
        }
        // A certificate that cannot be parsed has already failed verification.
        X509Certificate::from_der(certificate).is_ok_and(|(_, certificate)| {
            let issuer = certificate.issuer().as_raw().to_vec();
            self.0
                .contains(&(issuer, certificate.raw_serial().to_vec()))
        })
    }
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
        let key = rcgen::KeyPair::generate()?;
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
    let written = || {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let mut options = std::fs::OpenOptions::new();
        options.write(true).create(true).truncate(true);
        let mut file = options.mode(OWNER_ONLY).open(path)?;
        file.write_all(text.as_bytes())
    };
    written().map_err(|error| TlsError::File {
        path: path.to_owned(),
        error,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
    use std::time::Duration;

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
    fn certificate_must_be_unexpired_and_match_role() {
        let now = UnixTime::since_unix_epoch(Duration::from_secs(1_700_000_000));
        for (until, uses, for_client, for_server) in [
            (2100, vec![], true, true),
            (2100, vec![ServerAuth, ClientAuth], true, true),
            (2100, vec![ServerAuth], false, true),
            (2100, vec![ClientAuth], true, false),
            (2020, vec![], false, false),
        ] {
            let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
            params.not_before = rcgen::date_time_ymd(2000, 1, 1);
            params.not_after = rcgen::date_time_ymd(until, 1, 1);
            params.extended_key_usages = uses;
            let made = params.self_signed(&rcgen::KeyPair::generate().unwrap());
            let made = made.unwrap();
            assert_eq!(is_valid_for_role(Role::Client, made.der(), now), for_client);
            assert_eq!(is_valid_for_role(Role::Server, made.der(), now), for_server);
        }
    }
}
