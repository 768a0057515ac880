//! What TLS was refused for, in words that say what to do.

use tokio_rustls::rustls::Error;

/// What errors are called, where their text is no more than that.
const WORDS: [(&str, &str); 5] = [
    // As etcd says it of those whose names are not let in.
    (
        "NotValidForName",
        "client certificate authentication failed",
    ),
    (
        "UnsupportedCertVersion",
        "the certificate is of X.509 version 1: issue one of version 3, as extensions such as \
         subjectAltName make it",
    ),
    (
        "CaUsedAsEndEntity",
        "the certificate is that of an authority (CA:TRUE): issue one with CA:FALSE",
    ),
    (
        "UnsupportedSignatureAlgorithm",
        "the certificate is signed in a way that is not taken: sign it with SHA-256 and a key of P-256, \
         P-384 or RSA",
    ),
    (
        "failed to parse private key",
        "the key is of a kind that is not taken: make one of P-256, P-384 or Ed25519, or one of RSA \
         with 2048, 3072 or 4096 bits, and a certificate for it",
    ),
];

/// The words for an error.
pub(super) fn of(error: &Error) -> String {
    let said = error.to_string();
    match WORDS.iter().find(|(name, _)| said.contains(name)) {
        Some((_, words)) => (*words).to_owned(),
        None => said,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use tokio_rustls::rustls::RootCertStore;
    use tokio_rustls::rustls::crypto::ring;
    use tokio_rustls::rustls::pki_types::UnixTime;
    use tokio_rustls::rustls::server::WebPkiClientVerifier;

    #[test]
    fn a_caller_with_the_certificate_of_an_authority_is_told_so() {
        let mut params = rcgen::CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let key = rcgen::KeyPair::generate().unwrap();
        let authority = params.self_signed(&key).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(authority.der().clone()).unwrap();
        let provider = Arc::new(ring::default_provider());
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
        let verifier = verifier.build().unwrap();
        let refused = verifier.verify_client_cert(authority.der(), &[], UnixTime::now());
        let said = of(&refused.unwrap_err());
        assert!(said.contains("CA:FALSE"), "{said}");
    }
}
