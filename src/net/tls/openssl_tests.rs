//! Tests the forms of certificates and keys that OpenSSL makes and Go's TLS accepts. Each test runs
//! kvtool's TLS client against its TLS server in memory.
#![allow(clippy::unwrap_used)]

use super::{Ciphers, Encryption, HTTP2, Identity, Options, Tls, Trust};
use crate::mvcc::auth::{Jwt, TokenError};
use crate::support::ca::CertificateAuthority;
use crate::support::openssl::{Files, REVOKED};
use crate::support::report::long;
use std::fs;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::duplex;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

const HOST: &str = "subjectAltName=DNS:localhost\n";
const CA: &str = "basicConstraints=critical,CA:TRUE\n";

impl Files {
    fn server(&self, name: &str, version: &str) -> Tls {
        let options = Options {
            certificate: self.path(name, "crt"),
            key: self.path(name, "key"),
            authorities: Some(self.path("ca", "crt")),
            revoked: Some(self.path("ca", "crl")),
            ciphers: Ciphers::default().at_most(version).unwrap(),
            ..Options::default()
        };
        Tls::open(options).unwrap()
    }

    /// Returns the errors of both sides of a handshake, which must not depend on the TLS version.
    async fn errors(&self, server: &str, client: &str) -> String {
        let identity = Identity {
            certificate: self.read(client, "crt"),
            key: self.read(client, "key"),
        };
        let trust = Trust::Authorities(self.read("ca", "crt"));
        let client = Encryption::new(trust, Some(identity)).unwrap();
        let mut results = Vec::new();
        for version in ["TLS1.2", "TLS1.3"] {
            let (server, (near, far)) = (self.server(server, version), duplex(1 << 16));
            let connecting = client.wrap("localhost", HTTP2, near);
            let (accepted, connected) = tokio::join!(server.accept(far, None), connecting);
            let errors = [accepted.err().map(|it| it.error), connected.err()];
            let errors = errors.iter().flatten().map(|error| error.to_string());
            results.push(errors.collect::<String>());
        }
        assert_eq!(results[0].is_empty(), results[1].is_empty(), "{results:?}");
        results.concat()
    }

    /// Checks that a certificate is rejected for `reason` as a client's and as a server's.
    async fn assert_rejected(&self, name: &str, reason: &str) {
        for (server, client) in [("plain", name), (name, "plain")] {
            let errors = self.errors(server, client).await;
            let is_expected = errors.to_lowercase().contains(reason);
            assert!(is_expected, "{client} to {server}: {reason}: {errors}");
        }
    }

    /// Returns the server's error for a client that presents `name` and signs with `key`, without
    /// the checks of kvtool's client.
    async fn error_with_key(&self, name: &str, key: &str, version: &str) -> Option<String> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let certificate = |name| CertificateDer::from_pem_file(self.path(name, "crt")).unwrap();
        let key = PrivateKeyDer::from_pem_file(self.path(key, "key")).unwrap();
        let key = provider.key_provider.load_private_key(key).unwrap();
        let pair = SingleCertAndKey::from(CertifiedKey::new(vec![certificate(name)], key));
        let mut roots = RootCertStore::empty();
        roots.add(certificate("ca")).unwrap();
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_client_cert_resolver(Arc::new(pair));
        let (server, (near, far)) = (self.server("plain", version), duplex(1 << 16));
        let client = TlsConnector::from(Arc::new(config));
        let connecting = client.connect("localhost".try_into().unwrap(), near);
        let (accepted, _) = tokio::join!(server.accept(far, None), connecting);
        accepted.err().map(|rejected| rejected.error.to_string())
    }
}

#[tokio::test]
async fn each_form_is_accepted_only_if_it_is_valid() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    let with = |extension: &str| format!("{HOST}{extension}");
    let mut forms = vec![
        ("p521", "secp521r1", with(""), ""),
        ("rsa2560", "2560", with(""), ""),
        ("sha512", "prime256v1", with(""), "-sha512"),
        ("v1", "prime256v1", String::new(), "-sha512"),
        (
            "any",
            "prime256v1",
            with("extendedKeyUsage=anyExtendedKeyUsage"),
            "",
        ),
        (
            "policy",
            "secp384r1",
            with("certificatePolicies=critical,1.2.3.4"),
            "",
        ),
        ("is-ca", "2048", with(CA), ""),
    ];
    if long() {
        forms.push(("rsa8192", "8192", with(""), ""));
    }
    files.key("foreign", "prime256v1");
    files.openssl("req -x509 -key foreign.key -subj /CN=foreign -out foreign.crt");
    for (name, key, extensions, flags) in &forms {
        files.key(name, key);
        files.sign(name, "ca", extensions, flags);
        assert_eq!(files.errors("plain", name).await, "", "{name}");
        // A server's certificate must name its host.
        let as_server = files.errors(name, "plain").await;
        assert_eq!(as_server.is_empty(), *name != "v1", "{name}: {as_server}");
        for version in ["TLS1.2", "TLS1.3"] {
            assert_eq!(files.error_with_key(name, name, version).await, None);
            let stolen = files.error_with_key(name, "plain", version).await;
            assert!(stolen.is_some(), "{name} without its key");
        }
        files.sign(name, "foreign", extensions, flags);
        files.assert_rejected(name, "unknownissuer").await;
        files.sign(name, "twin", extensions, flags);
        files.assert_rejected(name, "badsignature").await;
        files.sign(
            name,
            "ca",
            extensions,
            &format!("{flags} -set_serial {REVOKED}"),
        );
        assert!(files.errors("plain", name).await.contains("Revoked"));
        files.sign(name, "ca", extensions, &format!("{flags} -days 0"));
    }
    // Those certificates expire at the end of the second in which they were issued.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    for (name, ..) in &forms {
        files.assert_rejected(name, "expired").await;
    }
}

#[tokio::test]
async fn every_issuer_in_a_chain_is_checked() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    let leaf = format!("{HOST}{CA}");
    let ca = |extension: &str| format!("{CA}{extension}");
    for (extensions, reason) in [
        (ca(""), ""),
        (ca("certificatePolicies=critical,1.2.3.4"), ""),
        (String::new(), "may not sign"),
        (HOST.to_owned(), "may not sign"),
        ("basicConstraints=CA:FALSE".to_owned(), "may not sign"),
        (ca("keyUsage=digitalSignature"), "may not sign"),
        (
            ca("extendedKeyUsage=codeSigning"),
            "its extended key usage lacks",
        ),
        (
            ca("nameConstraints=permitted;DNS:example.com"),
            "name constraints",
        ),
        (
            ca("1.2.3.4=critical,ASN1:NULL"),
            "unknown critical extension 1.2.3.4",
        ),
        (
            "basicConstraints=CA:TRUE,pathlen:0".to_owned(),
            "path length",
        ),
    ] {
        files.issue("upper", "ca", &extensions);
        files.issue("lower", "upper", CA);
        files.issue("leaf", "lower", &leaf);
        match reason {
            "" => assert_eq!(files.errors("leaf", "leaf").await, "", "{extensions}"),
            _ => files.assert_rejected("leaf", reason).await,
        }
    }
    files.sign("upper", "ca", CA, &format!("-set_serial {REVOKED}"));
    files.issue("leaf", "upper", &leaf);
    assert!(files.errors("plain", "leaf").await.contains("Revoked"));
    files.issue(
        "leaf",
        "ca",
        &ca("subjectAltName=DNS:*.localhost,DNS:other"),
    );
    assert!(
        files
            .errors("leaf", "plain")
            .await
            .contains("not valid for name")
    );
}

#[tokio::test]
async fn limits_of_a_trusted_certificate_hold() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    let ca = |extension: &str| format!("{CA}{extension}");
    let constraints = "nameConstraints=critical,permitted;URI:a.test,permitted;email:a.test";
    let trusted = files.read("ca", "crt");
    for (extensions, names, reason) in [
        ("basicConstraints=CA:FALSE".to_owned(), "", "may not sign"),
        (ca("keyUsage=digitalSignature"), "", "may not sign"),
        (ca("extendedKeyUsage=codeSigning"), "", "key usage lacks"),
        (ca(constraints), ",URI:spiffe://a.test/x,email:x@a.test", ""),
        (ca(constraints), ",URI:spiffe://b.test/x", "do not allow"),
        (ca(constraints), ",email:x@b.test", "do not allow"),
    ] {
        files.issue("pinned", "twin", &extensions);
        files.openssl("x509 -in pinned.crt -out alone.crt");
        fs::write(
            files.path("ca", "crt"),
            [trusted.clone(), files.read("alone", "crt")].concat(),
        )
        .unwrap();
        files.issue("root", "pinned", &format!("{}{names}", HOST.trim()));
        match reason {
            "" => assert_eq!(files.errors("root", "root").await, ""),
            _ => files.assert_rejected("root", reason).await,
        }
    }
}

#[tokio::test]
async fn every_list_in_a_pem_file_revokes_whichever_ca_has_signed_it() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    files.key("client", "prime256v1");
    files.sign("client", "ca", HOST, "-set_serial 200");
    assert_eq!(files.errors("plain", "client").await, "");
    let second = CertificateAuthority::new().revoke(&[200]);
    let both = [files.read("ca", "crl"), second.into()].concat();
    fs::write(files.path("ca", "crl"), both).unwrap();
    assert!(files.errors("plain", "client").await.contains("Revoked"));
}

#[tokio::test]
async fn unsafe_form_is_rejected_with_its_name_cause_and_fix() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    files.key("old", "prime256v1");
    files.sign("old", "ca", HOST, "-sha1");
    files.key("small", "1024");
    files.sign("small", "ca", CA, "");
    files.issue("below-small", "small", HOST);
    for (name, expected) in [
        ("old", r#""cn=old" is not accepted because its signature"#),
        ("old", "`openssl req -new"),
        (
            "below-small",
            r#""cn=small" is not accepted because its rsa key has 1024 bits"#,
        ),
    ] {
        files.assert_rejected(name, expected).await;
    }
    let error = files.error_with_key("small", "twin", "TLS1.3").await;
    assert!(error.unwrap().contains("1024 bits"));
}

#[tokio::test]
async fn files_may_have_a_byte_order_mark_or_be_utf_16() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    let utf_16 = |text: Vec<u8>| text.into_iter().flat_map(|byte| [byte, 0]).collect();
    let key = [vec![0xff, 0xfe], utf_16(files.read("plain", "key"))].concat();
    fs::write(files.path("plain", "key"), &key).unwrap();
    for (name, extension) in [("plain", "crt"), ("ca", "crt"), ("ca", "crl")] {
        let marked = ["\u{feff}".into(), files.read(name, extension)].concat();
        fs::write(files.path(name, extension), marked).unwrap();
    }
    assert_eq!(files.errors("plain", "plain").await, "");
    let certificate = files.read("plain", "crt");
    Jwt::new("ES256", Some(&key), Some(&certificate), Duration::ZERO).unwrap();
}

#[test]
fn jwt_keys_must_fit_their_method() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    let keys = [
        ("ES256", "prime256v1"),
        ("ES384", "secp384r1"),
        ("ES512", "secp521r1"),
        ("RS256", "2048"),
        ("", "1024"),
    ];
    for (_, kind) in keys {
        files.key(kind, kind);
        files.openssl(&match kind.parse::<u32>() {
            // This is PKCS#1.
            Ok(_) => format!("rsa -in {kind}.key -RSAPublicKey_out -out {kind}.pub"),
            Err(_) => format!("pkey -in {kind}.key -pubout -out {kind}.pub"),
        });
    }
    let ttl = Duration::from_secs(1000);
    for method in ["ES256", "ES384", "ES512", "RS256", "EdDSA"] {
        for (own_method, kind) in keys {
            let (private, public) = (files.read(kind, "key"), files.read(kind, "pub"));
            let issuer = Jwt::new(method, Some(&private), None, ttl);
            let verifier = Jwt::new(method, None, Some(&public), ttl);
            if method != own_method {
                assert!(
                    matches!(issuer, Err(TokenError::PrivateKey)),
                    "{method} {kind}"
                );
                assert!(
                    matches!(verifier, Err(TokenError::PublicKey)),
                    "{method} {kind}"
                );
                continue;
            }
            let token = issuer.unwrap().assign("alice", 1).unwrap();
            assert!(verifier.unwrap().caller(&token).is_some(), "{method}");
            Jwt::new(method, Some(&private), Some(&public), ttl).unwrap();
        }
    }
}
