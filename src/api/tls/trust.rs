//! Custom certificate verifiers.

use super::certificate::{CertificateNames, Revoked, Role, is_valid_for_host, is_valid_for_role};
use std::sync::Arc;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::{
    CryptoProvider, verify_tls12_signature, verify_tls13_signature,
};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme,
};

/// Implements the handshake signature checks using the verifier's crypto provider.
macro_rules! signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = &self.provider.signature_verification_algorithms;
            verify_tls12_signature(message, certificate, signature, algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = &self.provider.signature_verification_algorithms;
            verify_tls13_signature(message, certificate, signature, algorithms)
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

/// Accepts certificates signed by the trusted CAs, and the CA certificates themselves. A
/// self-signed certificate from `openssl req -x509` is its own CA, and Go accepts it.
#[derive(Debug)]
pub(super) struct SignedOrCa<V: ?Sized> {
    pub(super) signed: Arc<V>,
    pub(super) authorities: Vec<CertificateDer<'static>>,
    pub(super) provider: Arc<CryptoProvider>,
}

impl<V: ?Sized> SignedOrCa<V> {
    fn is_authority(&self, certificate: &CertificateDer<'_>) -> bool {
        self.authorities.iter().any(|known| known == certificate)
    }
}

impl ClientCertVerifier for SignedOrCa<dyn ClientCertVerifier> {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.signed.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let signed = self
            .signed
            .verify_client_cert(certificate, intermediates, now);
        let is_trusted =
            || self.is_authority(certificate) && is_valid_for_role(Role::Client, certificate, now);
        match signed {
            Err(_) if is_trusted() => Ok(ClientCertVerified::assertion()),
            result => result,
        }
    }

    signatures!();
}

impl ServerCertVerifier for SignedOrCa<WebPkiServerVerifier> {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let signed = self
            .signed
            .verify_server_cert(certificate, intermediates, name, ocsp, now);
        let is_trusted = || {
            self.is_authority(certificate)
                && is_valid_for_role(Role::Server, certificate, now)
                && is_valid_for_host(certificate, &name.to_str())
        };
        match signed {
            Err(_) if is_trusted() => Ok(ServerCertVerified::assertion()),
            result => result,
        }
    }

    signatures!();
}

/// Accepts trusted certificates unless they are revoked or not on the allowlists. Rejected clients
/// receive a TLS alert.
#[derive(Debug)]
pub(super) struct AllowlistVerifier {
    pub(super) trusted: SignedOrCa<dyn ClientCertVerifier>,
    pub(super) revoked: Revoked,
    /// The allowed common names. If empty, all are allowed.
    pub(super) names: Vec<String>,
    /// A certificate must be valid for one of these hosts. If empty, all are allowed.
    pub(super) hosts: Vec<String>,
    pub(super) provider: Arc<CryptoProvider>,
}

impl AllowlistVerifier {
    fn admits(&self, certificate: &CertificateDer<'_>) -> bool {
        let shown = CertificateNames::read(certificate);
        let name = shown.as_ref().and_then(CertificateNames::common_name);
        let (mut names, mut hosts) = (self.names.iter(), self.hosts.iter());
        let is_named = self.names.is_empty() || names.any(|it| Some(it.as_str()) == name);
        is_named
            && (self.hosts.is_empty() || hosts.any(|host| is_valid_for_host(certificate, host)))
    }
}

impl ClientCertVerifier for AllowlistVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.trusted.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self
            .trusted
            .verify_client_cert(certificate, intermediates, now)?;
        let mut chain = [certificate].into_iter().chain(intermediates);
        if chain.any(|certificate| self.revoked.has(certificate)) {
            return Err(CertificateError::Revoked.into());
        }
        match self.admits(certificate) {
            true => Ok(verified),
            false => Err(CertificateError::NotValidForName.into()),
        }
    }

    signatures!();
}
