//! A certificate authority (CA) for tests.

use super::cluster::Tls;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

/// A freshly generated CA.
#[derive(Clone)]
pub struct CertificateAuthority {
    certificate: rcgen::Certificate,
    key: String,
    issuer: Arc<rcgen::Issuer<'static, rcgen::KeyPair>>,
    /// The intermediate certificates, as PEM, that follow each certificate of this CA.
    chain: String,
}

impl CertificateAuthority {
    /// Creates a self-signed CA with a new key.
    pub fn new() -> Self {
        Self::generate("authority", None)
    }

    /// Creates a CA whose certificate this one has signed.
    pub fn intermediate(&self, name: &str) -> Self {
        Self::generate(name, Some(self))
    }

    fn generate(common_name: &str, parent: Option<&Self>) -> Self {
        let mut params = rcgen::CertificateParams::new(Vec::new()).expect("no names");
        // OpenSSL treats a certificate as self-signed if it has its issuer's name, so the CA needs
        // a distinct one.
        let name = &mut params.distinguished_name;
        name.push(rcgen::DnType::CommonName, common_name);
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        params.key_usages = vec![
            rcgen::KeyUsagePurpose::KeyCertSign,
            rcgen::KeyUsagePurpose::CrlSign,
        ];

        let key =
            rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("generates a key");
        let certificate = match parent {
            Some(parent) => params.signed_by(&key, parent.issuer.as_ref()),
            None => params.self_signed(&key),
        };
        let certificate = certificate.expect("its own key");
        let chain = parent.map(|parent| certificate.pem() + &parent.chain);
        Self {
            certificate,
            key: key.serialize_pem(),
            issuer: Arc::new(rcgen::Issuer::new(params, key)),
            chain: chain.unwrap_or_default(),
        }
    }

    /// Returns the CA certificate as PEM.
    pub fn pem(&self) -> String {
        self.certificate.pem()
    }

    /// Returns the CA certificate and its key as PEM.
    pub fn certificate_and_key(&self) -> (String, String) {
        (self.pem(), self.key.clone())
    }

    /// Issues a certificate for `localhost` and returns it and its key as PEM.
    pub fn issue(&self) -> (String, String) {
        self.sign(rcgen::CertificateParams::new(["localhost".to_owned()]).expect("a name"))
    }

    /// Issues a certificate for `hosts` with common name `name` and returns it and its key as PEM.
    pub fn issue_to(&self, name: &str, hosts: &[&str], serial: u64) -> (String, String) {
        let hosts: Vec<_> = hosts.iter().map(|host| (*host).to_owned()).collect();
        let mut params = rcgen::CertificateParams::new(hosts).expect("names");
        params.distinguished_name = rcgen::DistinguishedName::new();
        let common_name = rcgen::DnType::CommonName;
        params.distinguished_name.push(common_name, name);
        params.serial_number = Some(serial.into());
        self.sign(params)
    }

    /// Issues a certificate for `host` that expires after `days`, and returns it and its key as
    /// PEM.
    pub fn issue_for_days(&self, host: &str, days: u64) -> (String, String) {
        let mut params = rcgen::CertificateParams::new([host.to_owned()]).expect("a name");
        let now = rcgen::date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed().expect("after 1970");
        params.not_after = now + Duration::from_secs(days * 86_400);
        self.sign(params)
    }

    /// Returns a certificate revocation list for `serials` as PEM.
    pub fn revoke(&self, serials: &[u64]) -> String {
        let now = rcgen::date_time_ymd(2020, 1, 1);
        let revoked = |serial: &u64| rcgen::RevokedCertParams {
            serial_number: (*serial).into(),
            revocation_time: now,
            reason_code: None,
            invalidity_date: None,
        };

        let list = rcgen::CertificateRevocationListParams {
            this_update: now,
            next_update: rcgen::date_time_ymd(2100, 1, 1),
            crl_number: 1.into(),
            issuing_distribution_point: None,
            revoked_certs: serials.iter().map(revoked).collect(),
            key_identifier_method: rcgen::KeyIdMethod::Sha256,
        };

        let list = list
            .signed_by(self.issuer.as_ref())
            .expect("the CA can sign a CRL");
        list.pem().expect("it can be written")
    }

    fn sign(&self, mut params: rcgen::CertificateParams) -> (String, String) {
        params.use_authority_key_identifier_extension = true;
        let key =
            rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("generates a key");
        let certificate = params.signed_by(&key, self.issuer.as_ref());
        let certificate = certificate.expect("its own key");
        (certificate.pem() + &self.chain, key.serialize_pem())
    }

    /// Issues a certificate for `localhost` and writes it, its key and the CA certificate to
    /// `directory`.
    pub fn issue_files(&self, directory: &Path) -> Tls {
        self.write_files(directory, self.issue())
    }

    /// Issues an expired certificate and writes it, its key and the CA certificate to `directory`.
    pub fn issue_expired_files(&self, directory: &Path) -> Tls {
        self.write_files(directory, self.issue_expired())
    }

    /// Issues an expired certificate and returns it and its key as PEM.
    pub fn issue_expired(&self) -> (String, String) {
        let params = rcgen::CertificateParams::new(["localhost".to_owned()]);
        let mut params = params.expect("a name");
        params.not_before = rcgen::date_time_ymd(2020, 1, 1);
        params.not_after = rcgen::date_time_ymd(2021, 1, 1);
        self.sign(params)
    }

    /// Writes a certificate, its key and the CA certificate to `directory`.
    pub fn write_files(&self, directory: &Path, (certificate, key): (String, String)) -> Tls {
        let write = |name: &str, text: String| {
            let path = directory.join(name);
            std::fs::write(&path, text).expect("writes the file");
            path
        };

        Tls {
            certificate: write("certificate.pem", certificate),
            key: write("key.pem", key),
            authority: write("authority.pem", self.pem()),
        }
    }
}
