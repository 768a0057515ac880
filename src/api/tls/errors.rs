//! Actionable messages for TLS errors.

use tokio_rustls::rustls::Error;

/// Replacement messages for rustls errors whose text is only a name.
const MESSAGES: [(&str, &str); 5] = [
    // This is etcd's message for a name that is not on the allowlist.
    (
        "NotValidForName",
        "client certificate authentication failed",
    ),
    (
        "UnsupportedCertVersion",
        "the certificate is X.509 version 1: issue one of version 3, for example by adding a \
         subjectAltName extension",
    ),
    (
        "CaUsedAsEndEntity",
        "the certificate is a CA certificate (CA:TRUE): issue one with CA:FALSE",
    ),
    (
        "UnsupportedSignatureAlgorithm",
        "unsupported certificate signature algorithm: sign it with SHA-256 and a P-256, \
         P-384 or RSA key",
    ),
    (
        "failed to parse private key",
        "unsupported private key type: generate a P-256, P-384, Ed25519 or RSA (2048, 3072 \
         or 4096 bits) key and a matching certificate",
    ),
];

/// Returns the message for a rustls error.
pub(super) fn of(error: &Error) -> String {
    let text = error.to_string();
    match MESSAGES.iter().find(|(name, _)| text.contains(name)) {
        Some((_, message)) => (*message).to_owned(),
        None => text,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use tokio_rustls::rustls::RootCertStore;
    use tokio_rustls::rustls::crypto::aws_lc_rs;
    use tokio_rustls::rustls::pki_types::UnixTime;
    use tokio_rustls::rustls::server::WebPkiClientVerifier;

    #[test]
    fn ca_certificate_used_by_client_gets_actionable_error() {
        let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let key = rcgen::KeyPair::generate().unwrap();
        let authority = params.self_signed(&key).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(authority.der().clone()).unwrap();
        let provider = Arc::new(aws_lc_rs::default_provider());
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
        let verifier = verifier.build().unwrap();
        let refused = verifier.verify_client_cert(authority.der(), &[], UnixTime::now());
        let text = of(&refused.unwrap_err());
        assert!(text.contains("CA:FALSE"), "{text}");
    }
}
