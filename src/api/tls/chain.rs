//! Verifies the certificate chains that Go accepts and rustls does not.
//!
//! rustls follows the rules of the public web. It rejects X.509 version 1, a CA certificate that
//! identifies a client or server, `anyExtendedKeyUsage` and critical certificate policies, all of
//! which private CAs issue. This module applies Go's rules to a chain that rustls has rejected. It
//! does not evaluate name constraints, so it rejects every chain that has them. See ADR 44.

use super::certificate::{Role, allows_role};
use std::sync::Arc;
use tokio_rustls::rustls::crypto::WebPkiSupportedAlgorithms;
use tokio_rustls::rustls::pki_types::{
    CertificateDer, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
use tokio_rustls::rustls::{CertificateError, Error, OtherError};
use webpki::RawPublicKeyEntity;
use x509_parser::asn1_rs::Any;
use x509_parser::oid_registry::OID_X509_EXT_NAME_CONSTRAINTS;
use x509_parser::prelude::{FromDer, ParsedExtension, X509Certificate, X509Version};
use x509_parser::public_key::PublicKey;

/// Maximum number of issuers tried for one chain, which bounds the work that a client can cause.
const ISSUERS_MAX: usize = 32;
/// The supported sizes of RSA keys.
const RSA_BITS: std::ops::RangeInclusive<usize> = 2048..=8192;
/// Maximum number of characters of a subject in an error message.
const SUBJECT_CHARS_MAX: usize = 200;

/// A certificate of a form that cannot be accepted safely.
#[derive(Debug, thiserror::Error)]
#[error(
    "the certificate of {subject:?} is not accepted because {cause}. Issue a new certificate (from \
     another CA, if this one belongs to a CA), for example with `openssl req -new -newkey rsa:3072 \
     -nodes -keyout new.key -subj /CN=NAME -addext subjectAltName=DNS:HOST | openssl x509 -req \
     -copy_extensions copy -sha256 -days 365 -CA ca.crt -CAkey ca.key -out new.crt`"
)]
pub(super) struct Unsupported {
    subject: String,
    cause: String,
}

fn unsupported(certificate: &X509Certificate<'_>, cause: String) -> Error {
    let subject = certificate.subject().to_string();
    let subject = subject.chars().take(SUBJECT_CHARS_MAX).collect();
    CertificateError::Other(OtherError(Arc::new(Unsupported { subject, cause }))).into()
}

/// Parses a certificate of any version.
pub(super) fn parse<'a>(der: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    match X509Certificate::from_der(der) {
        Ok(([], certificate)) => Ok(certificate),
        _ => Err(CertificateError::BadEncoding.into()),
    }
}

/// Verifies a signature by the key of `signer`, with whichever of `algorithms` fits that key.
pub(super) fn verify_signature<'a>(
    signer: &X509Certificate<'_>,
    algorithms: impl IntoIterator<Item = &'a &'static dyn SignatureVerificationAlgorithm>,
    message: &[u8],
    signature: &[u8],
) -> Result<(), Error> {
    let key = SubjectPublicKeyInfoDer::from(signer.public_key().raw);
    let key = RawPublicKeyEntity::try_from(&key).map_err(|_| CertificateError::BadEncoding)?;
    let mut algorithms = algorithms.into_iter();
    match algorithms.any(|algorithm| key.verify_signature(*algorithm, message, signature).is_ok()) {
        true => Ok(()),
        false => Err(CertificateError::BadSignature.into()),
    }
}

/// Rejects an RSA key of an unsupported size, which would otherwise look like a wrong signature.
pub(super) fn check_key(certificate: &X509Certificate<'_>) -> Result<(), Error> {
    let Ok(PublicKey::RSA(key)) = certificate.public_key().parsed() else {
        return Ok(());
    };
    let bits = 8 * key.modulus.iter().skip_while(|byte| **byte == 0).count();
    if RSA_BITS.contains(&bits) {
        return Ok(());
    }
    let cause = format!("its RSA key has {bits} bits instead of 2048 to 8192");
    Err(unsupported(certificate, cause))
}

/// The search for a chain from one certificate to a trusted CA.
pub(super) struct ChainSearch<'a> {
    pub(super) role: Role,
    pub(super) now: UnixTime,
    pub(super) authorities: &'a [CertificateDer<'static>],
    pub(super) intermediates: &'a [CertificateDer<'a>],
    pub(super) algorithms: &'a WebPkiSupportedAlgorithms,
}

impl ChainSearch<'_> {
    /// Succeeds if `certificate` is one of the trusted CAs or has a valid chain to one.
    pub(super) fn verify(&self, certificate: &CertificateDer<'_>) -> Result<(), Error> {
        let parsed = parse(certificate)?;
        self.check(&parsed)?;
        if self.authorities.iter().any(|known| known == certificate) {
            return Ok(());
        }
        let authorities = self.authorities.iter().map(|der| (parse(der), true));
        let intermediates = self.intermediates.iter().map(|der| (parse(der), false));
        let issuers = authorities.chain(intermediates);
        let issuers = issuers.filter_map(|(issuer, is_trusted)| Some((issuer.ok()?, is_trusted)));
        self.find_issuer(&parsed, 0, &issuers.collect::<Vec<_>>(), &mut 0)
    }

    /// Continues the chain above `child`. The chain has `depth` intermediate certificates so far,
    /// and `tried` counts the issuers tried on all branches.
    fn find_issuer(
        &self,
        child: &X509Certificate<'_>,
        depth: u32,
        issuers: &[(X509Certificate<'_>, bool)],
        tried: &mut usize,
    ) -> Result<(), Error> {
        let mut first_error = None;
        for (issuer, is_trusted) in issuers {
            let is_named = issuer.subject().as_raw() == child.issuer().as_raw();
            if !is_named || issuer.as_raw() == child.as_raw() || *tried == ISSUERS_MAX {
                continue;
            }
            *tried += 1;
            let result = self
                .check_issuer(issuer, *is_trusted, depth)
                .and_then(|()| self.check_signature(child, issuer))
                .and_then(|()| match is_trusted {
                    true => Ok(()),
                    false => self.find_issuer(issuer, depth + 1, issuers, tried),
                });
            match result {
                Ok(()) => return Ok(()),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or(CertificateError::UnknownIssuer.into()))
    }

    /// Applies the rules for every certificate of a chain.
    fn check(&self, certificate: &X509Certificate<'_>) -> Result<(), Error> {
        let (now, validity) = (self.now.as_secs() as i64, certificate.validity());
        if now < validity.not_before.timestamp() {
            return Err(CertificateError::NotValidYet.into());
        }
        if now > validity.not_after.timestamp() {
            return Err(CertificateError::Expired.into());
        }
        if !allows_role(certificate, self.role) {
            return Err(CertificateError::InvalidPurpose.into());
        }
        for extension in certificate.extensions() {
            // As in Go, no particular policy is required.
            let is_understood = matches!(
                extension.parsed_extension(),
                ParsedExtension::BasicConstraints(_)
                    | ParsedExtension::CertificatePolicies(_)
                    | ParsedExtension::CRLDistributionPoints(_)
                    | ParsedExtension::ExtendedKeyUsage(_)
                    | ParsedExtension::KeyUsage(_)
                    | ParsedExtension::NameConstraints(_)
                    | ParsedExtension::SubjectAlternativeName(_)
            );
            if extension.critical && !is_understood {
                let cause = format!("it has the unknown critical extension {}", extension.oid);
                return Err(unsupported(certificate, cause));
            }
        }
        check_key(certificate)
    }

    /// Checks that `issuer` may sign a chain that has `depth` intermediate certificates below it.
    fn check_issuer(
        &self,
        issuer: &X509Certificate<'_>,
        is_trusted: bool,
        depth: u32,
    ) -> Result<(), Error> {
        self.check(issuer)?;
        let malformed = |_| CertificateError::BadEncoding;
        let constraints = issuer.basic_constraints().map_err(malformed)?;
        let usage = issuer.key_usage().map_err(malformed)?;
        let is_ca = match (issuer.version() == X509Version::V3, &constraints) {
            (true, Some(constraints)) => constraints.value.ca,
            (true, None) => false,
            // Older versions cannot mark a CA, so only the operator can.
            (false, _) => is_trusted,
        };
        let depth_max = constraints.and_then(|it| it.value.path_len_constraint);
        let mut extensions = issuer.extensions().iter();
        let cause = if !is_ca || usage.is_some_and(|usage| !usage.value.key_cert_sign()) {
            "it is named as an issuer but may not sign certificates"
        } else if depth_max.is_some_and(|depth_max| depth > depth_max) {
            "the chain below it is longer than its path length constraint allows"
        } else if extensions.any(|extension| extension.oid == OID_X509_EXT_NAME_CONSTRAINTS) {
            "its name constraints are violated, or cannot be checked in a chain that uses X.509 \
             version 1, CA:TRUE on a client or server, anyExtendedKeyUsage or critical policies"
        } else {
            return Ok(());
        };
        Err(unsupported(issuer, cause.to_owned()))
    }

    fn check_signature(
        &self,
        child: &X509Certificate<'_>,
        issuer: &X509Certificate<'_>,
    ) -> Result<(), Error> {
        let id = signature_algorithm_id(child).ok_or(CertificateError::BadEncoding)?;
        let algorithms = self.algorithms.all.iter();
        let algorithms = algorithms.filter(|algorithm| *algorithm.signature_alg_id() == *id);
        let algorithms: Vec<_> = algorithms.collect();
        if algorithms.is_empty() {
            let cause = format!(
                "its signature algorithm {} is weak, like SHA-1, or unsupported",
                child.signature_algorithm.algorithm
            );
            return Err(unsupported(child, cause));
        }
        let (signed, signature) = (child.tbs_certificate.as_ref(), &child.signature_value.data);
        verify_signature(issuer, algorithms, signed, signature)
    }
}

/// Returns the encoded identifier of a certificate's signature algorithm, which is its second field
/// and must equal the identifier in the signed part.
fn signature_algorithm_id<'a>(certificate: &X509Certificate<'a>) -> Option<&'a [u8]> {
    let (_, fields) = Any::from_der(certificate.as_raw()).ok()?;
    let (rest, _signed) = Any::from_der(fields.data).ok()?;
    let (_, id) = Any::from_der(rest).ok()?;
    (certificate.signature_algorithm == certificate.signature).then_some(id.data)
}
