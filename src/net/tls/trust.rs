//! The certificate verifiers that rustls calls during a handshake.

use super::certificate::CertificateNames;
use super::chain::{self, Roots};
use super::errors::refusal;
use super::issuer::Issuer;
use super::revocation;
use super::x509::{Certificate, Role};
use crate::mvcc::tenant::owner::CaKey;
use std::path::PathBuf;
use std::sync::Arc;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::{CryptoProvider, verify_tls13_signature_with_raw_key};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme,
};

/// Implements the handshake signature checks using the verifier's crypto provider. They take only
/// the key from the certificate, because rustls cannot parse every certificate that is accepted.
macro_rules! signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = &self.provider.signature_verification_algorithms;
            let schemes = algorithms.mapping.iter();
            let named = schemes.filter(|(scheme, _)| *scheme == signature.scheme);
            let algorithms = named.flat_map(|(_, algorithms)| algorithms.iter());
            let signer = chain::parse(certificate)?;
            chain::verify_signature(&signer, algorithms, message, signature.signature())?;
            Ok(HandshakeSignatureValid::assertion())
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = &self.provider.signature_verification_algorithms;
            let signer = chain::parse(certificate)?;
            let key = signer.key.encoded.into();
            verify_tls13_signature_with_raw_key(message, &key, signature, algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.provider
                .signature_verification_algorithms
                .supported_schemes()
        }
    };
}

/// Accepts any certificate, but still checks that the server holds its key.
#[derive(Debug)]
pub(super) struct AnyCertificate {
    pub(super) provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    signatures!();
}

/// The names that the other side's certificate must have.
#[derive(Debug, Clone, Default)]
pub(crate) struct Allowlist {
    /// The allowed common names. If empty, all are allowed.
    pub(super) names: Vec<String>,
    /// A certificate must be valid for one of these hosts. If empty, all are allowed.
    pub(super) hosts: Vec<String>,
}

impl Allowlist {
    fn admits(&self, shown: &CertificateNames) -> bool {
        let name = shown.common_name();
        let is_allowed_name = |allowed: &String| Some(allowed.as_str()) == name;
        let has_name = self.names.is_empty() || self.names.iter().any(is_allowed_name);
        let has_host = self.hosts.is_empty() || self.hosts.iter().any(|host| shown.covers(host));
        has_name && has_host
    }
}

/// Accepts the clients or servers that have a valid chain and are on the allowlist. The others
/// receive a TLS alert.
#[derive(Debug)]
pub(super) struct Verifier {
    roots: Roots,
    /// The subjects of `roots`, which help a client to choose its certificate.
    subjects: Vec<DistinguishedName>,
    /// The keys of `roots`, which all connections share.
    keys: Arc<[CaKey]>,
    allowlist: Allowlist,
    /// The file of revoked client certificates. As in etcd, it is read for every handshake.
    revoked: Option<PathBuf>,
    provider: Arc<CryptoProvider>,
}

impl Verifier {
    pub(super) fn new(
        roots: Roots,
        allowlist: Allowlist,
        revoked: Option<PathBuf>,
        provider: Arc<CryptoProvider>,
    ) -> Arc<Self> {
        Arc::new(Self {
            subjects: roots
                .subjects()
                .map(|subject| subject.to_vec().into())
                .collect(),
            keys: roots.keys().collect(),
            roots,
            allowlist,
            revoked,
            provider,
        })
    }

    /// Returns the names of `leaf` if it is accepted.
    fn verify(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        role: Role,
        now: UnixTime,
    ) -> Result<CertificateNames, Error> {
        let presented = [leaf].into_iter().chain(intermediates);
        let presented = presented.map(|der| chain::parse(der));
        let presented = presented.collect::<Result<Vec<_>, _>>()?;

        let algorithms = &self.provider.signature_verification_algorithms;
        self.roots.verify(&presented, role, now, algorithms)?;
        self.check_revocation(&presented)?;

        let shown = CertificateNames::of(&presented[0]);
        if !self.allowlist.admits(&shown) {
            return Err(CertificateError::NotValidForName.into());
        }
        Ok(shown)
    }

    /// Returns the issuer of a client that has been accepted with `chain`. rustls cannot pass that on
    /// from the handshake, so the chain is verified again if it can have several CAs.
    pub(super) fn issuer_of(&self, chain: &[CertificateDer<'_>]) -> Option<Issuer> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let now = UnixTime::now();
        let first = self.roots.keys().next()?;
        let keys = if chain.len() == 1 && self.roots.keys().all(|key| key == first) {
            vec![first]
        } else {
            let presented = chain.iter().map(|der| chain::parse(der));
            let presented = presented.collect::<Result<Vec<_>, _>>().ok()?;
            let verified = self.roots.verify(&presented, Role::Client, now, algorithms);
            verified.ok()?
        };

        Some(Issuer {
            keys: self.roots.with_cas_above(keys, now, algorithms),
            first_trusted: self.roots.with_cas_above(vec![first], now, algorithms),
            trusted: self.keys.clone(),
        })
    }

    fn check_revocation(&self, presented: &[Certificate<'_>]) -> Result<(), Error> {
        let Some(path) = &self.revoked else {
            return Ok(());
        };

        let serials = revocation::read(path).map_err(|error| {
            let path = path.display();
            refusal(format!(
                "{error}; no certificate is accepted until {path} is repaired"
            ))
        })?;
        if presented
            .iter()
            .any(|certificate| serials.contains(certificate.serial))
        {
            return Err(CertificateError::Revoked.into());
        }
        Ok(())
    }
}

impl ClientCertVerifier for Verifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.subjects
    }

    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.verify(leaf, intermediates, Role::Client, now)?;
        Ok(ClientCertVerified::assertion())
    }

    signatures!();
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let names = self.verify(leaf, intermediates, Role::Server, now)?;
        if names.covers(&name.to_str()) {
            return Ok(ServerCertVerified::assertion());
        }

        let addresses = names.addresses.iter().map(ToString::to_string);
        let presented = addresses.chain(names.dns_names).collect();
        let expected = name.to_owned();
        Err(CertificateError::NotValidForNameContext {
            expected,
            presented,
        }
        .into())
    }

    signatures!();
}
