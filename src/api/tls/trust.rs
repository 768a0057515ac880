//! Custom certificate verifiers.

use super::certificate::{CertificateNames, Revoked, Role};
use super::chain::{self, ChainSearch};
use std::sync::Arc;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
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
            let key = signer.public_key().raw.into();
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

/// Accepts certificates signed by the trusted CAs, and the CA certificates themselves. rustls decides
/// first, and `chain` gives those that it rejects a second chance under Go's rules.
#[derive(Debug)]
pub(super) struct SignedOrCa<V: ?Sized> {
    pub(super) signed: Arc<V>,
    pub(super) authorities: Vec<CertificateDer<'static>>,
    pub(super) provider: Arc<CryptoProvider>,
}

impl<V: ?Sized> SignedOrCa<V> {
    /// Returns the final result for a certificate, given the result from rustls.
    fn decide(
        &self,
        strict: Result<(), Error>,
        role: Role,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let Err(strict) = strict else {
            return chain::check_key(&chain::parse(certificate)?);
        };
        let search = ChainSearch {
            role,
            now,
            authorities: &self.authorities,
            intermediates,
            algorithms: &self.provider.signature_verification_algorithms,
        };
        search.verify(certificate).map_err(|lenient| match strict {
            // These errors are independent of the certificate's form, and have more details.
            Error::InvalidCertificate(
                CertificateError::ExpiredContext { .. }
                | CertificateError::NotValidYetContext { .. }
                | CertificateError::NotValidForNameContext { .. },
            ) => strict,
            _ => lenient,
        })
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
        self.decide(
            signed.map(drop),
            Role::Client,
            certificate,
            intermediates,
            now,
        )?;
        Ok(ClientCertVerified::assertion())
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
        self.decide(
            signed.map(drop),
            Role::Server,
            certificate,
            intermediates,
            now,
        )?;
        let names = CertificateNames::read(certificate).ok_or(CertificateError::BadEncoding)?;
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
        let shown = CertificateNames::read(certificate).unwrap_or_default();
        let name = shown.common_name();
        let (mut names, mut hosts) = (self.names.iter(), self.hosts.iter());
        let is_named = self.names.is_empty() || names.any(|it| Some(it.as_str()) == name);
        is_named && (self.hosts.is_empty() || hosts.any(|host| shown.covers(host)))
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
