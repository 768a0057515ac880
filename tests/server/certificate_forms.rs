//! Tests the forms of certificates and keys that OpenSSL makes and Go's TLS accepts. Each test runs
//! kvtool's TLS client against its TLS server in memory.
#![allow(clippy::unwrap_used)]

use crate::support::ca::CertificateAuthority;
use crate::support::server::{Server, free_port};
use crate::support::{self, long, skip};
use kvtool::mvcc::auth::{Jwt, TokenError};
use kvtool::net::tls::{Ciphers, Encryption, HTTP2, Identity, Options, Tls, Trust};
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::duplex;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

const HOST: &str = "subjectAltName=DNS:localhost\n";
const CA: &str = "basicConstraints=critical,CA:TRUE\n";
/// The serial number on the revocation list.
const REVOKED: u64 = 7;

/// A directory of `NAME.crt` and `NAME.key` files. `ca` is the trusted CA, `twin` is an untrusted one
/// with the same name, and `plain` is an ordinary certificate.
struct Files(TempDir);

impl Files {
    fn new(test: &str) -> Option<Self> {
        if Command::new("openssl").arg("version").output().is_err() {
            skip(test, "openssl is not installed");
            return None;
        }
        let files = Self(tempfile::tempdir().unwrap());
        let (ca, twin) = (CertificateAuthority::new(), CertificateAuthority::new());
        for (name, (certificate, key)) in [
            ("ca", ca.certificate_and_key()),
            ("twin", twin.certificate_and_key()),
            ("plain", ca.issue()),
        ] {
            fs::write(files.path(name, "crt"), certificate).unwrap();
            fs::write(files.path(name, "key"), key).unwrap();
        }
        fs::write(files.path("ca", "crl"), ca.revoke(&[REVOKED])).unwrap();
        Some(files)
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        self.0.path().join(format!("{name}.{extension}"))
    }

    fn read(&self, name: &str, extension: &str) -> Vec<u8> {
        fs::read(self.path(name, extension)).unwrap()
    }

    fn run(&self, program: &str, arguments: &str) -> Output {
        let mut command = Command::new(program);
        command.args(arguments.split_whitespace());
        command.current_dir(self.0.path()).output().unwrap()
    }

    fn openssl(&self, arguments: &str) {
        let output = self.run("openssl", arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    /// Generates a key and a certificate request. `kind` is a curve or a number of RSA bits.
    fn key(&self, name: &str, kind: &str) {
        self.openssl(&match kind.parse::<u32>() {
            Ok(bits) => format!("genrsa -out {name}.key {bits}"),
            Err(_) => format!("ecparam -genkey -name {kind} -out {name}.key"),
        });
        self.openssl(&format!(
            "req -new -key {name}.key -subj /CN={name} -out {name}.csr"
        ));
    }

    /// Signs the request of `name`, and appends the issuer's chain. Without extensions, OpenSSL up
    /// to 3.1 makes a version 1 certificate.
    fn sign(&self, name: &str, issuer: &str, extensions: &str, flags: &str) {
        fs::write(self.path(name, "ext"), extensions).unwrap();
        let file = match extensions {
            "" => String::new(),
            _ => format!("-extfile {name}.ext"),
        };
        let serial = if flags.contains("serial") {
            ""
        } else {
            "-set_serial 1"
        };
        self.openssl(&format!(
            "x509 -req -in {name}.csr -CA {issuer}.crt -CAkey {issuer}.key -out {name}.crt {file} \
             {serial} {flags}"
        ));
        let chain = [self.read(name, "crt"), self.read(issuer, "crt")].concat();
        fs::write(self.path(name, "crt"), chain).unwrap();
    }

    fn issue(&self, name: &str, issuer: &str, extensions: &str) {
        self.key(name, "prime256v1");
        self.sign(name, issuer, extensions, "");
    }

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
        let pinned = CertificateDer::from_pem_file(files.path("pinned", "crt")).unwrap();
        let pinned = crate::server::certificate_chains::pem([&pinned.to_vec()]);
        fs::write(
            files.path("ca", "crt"),
            [&trusted, pinned.as_bytes()].concat(),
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
fn errors_name_the_file_and_the_fix() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    files.openssl("x509 -in plain.crt -outform DER -out der.crt");
    files.openssl("pkey -in plain.key -outform DER -out der.key");
    files.openssl("pkey -in plain.key -aes128 -passout pass:secret -out pkcs8.key");
    files.openssl("ec -in plain.key -aes128 -passout pass:secret -out legacy.key");
    let serve = "serve --store memory --listen-client-urls https://127.0.0.1:0";
    let pair = |certificate, key| format!("{serve} --cert-file {certificate} --key-file {key}");
    let jwt =
        |keys| format!("{serve} --auth-token jwt,sign-method={keys}").replace("https", "http");
    let status = |flags| format!("status --endpoints https://127.0.0.1:0 {flags}");
    for (arguments, expected) in [
        (pair("der.crt", "plain.key"), "der.crt: the file is in DER"),
        (pair("plain.crt", "der.key"), "der.key: the file is in DER"),
        (
            pair("plain.crt", "pkcs8.key"),
            "pkcs8.key: the key is encrypted",
        ),
        (
            pair("plain.crt", "legacy.key"),
            "legacy.key: the key is encrypted",
        ),
        (
            pair("plain.crt", "ca.key"),
            "plain.crt and ca.key: the key does not belong",
        ),
        (
            pair("plain.crt", "plain.key --trusted-ca-file ca.key"),
            "ca.key: the file contains no",
        ),
        (
            jwt("ES256,priv-key=pkcs8.key"),
            "pkcs8.key: the key is encrypted",
        ),
        (
            jwt("RS256,priv-key=plain.key,pub-key="),
            "plain.key: priv-key is not",
        ),
        (
            jwt("ES384,priv-key=,pub-key=plain.crt"),
            "plain.crt: pub-key must be",
        ),
        (status("--cacert der.crt"), "der.crt: the file is in DER"),
        (
            status("--cacert ca.crt --cert plain.crt --key legacy.key"),
            "legacy.key: the key is",
        ),
    ] {
        let output = files.run(support::KVTOOL, &arguments);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains(expected), "{arguments}: {error}");
    }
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

#[test]
fn etcd_client_tls_settings_are_accepted() {
    let Some(files) = Files::new("certificates") else {
        return;
    };
    files.issue("allowed", "ca", "");
    files.issue("other", "ca", "");
    let (port, peer) = (free_port(), free_port());
    let config = format!(
        "listen-client-urls: https://127.0.0.1:{port}\n\
         advertise-client-urls: https://localhost:{port}\n\
         listen-peer-urls: http://127.0.0.1:{peer}\n\
         client-transport-security: {{cert-file: plain.crt, key-file: plain.key, \
         trusted-ca-file: ca.crt, client-cert-file: plain.crt, client-key-file: plain.key, \
         allowed-cn: [allowed], skip-client-san-verification: true}}\n"
    );
    fs::write(files.path("etcd", "yaml"), config).unwrap();
    let etcd = files.0.path().join("etcd");
    std::os::unix::fs::symlink(support::KVTOOL, &etcd).unwrap();
    let mut command = Command::new(etcd);
    command
        .arg("--config-file=etcd.yaml")
        .current_dir(files.0.path());
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    assert!(server.wait_for_log("ready to serve client requests"));
    for name in ["allowed", "other"] {
        let status = format!(
            "status --endpoints https://localhost:{port} --cacert ca.crt --cert {name}.crt --key \
             {name}.key --dial-timeout 30s --command-timeout 30s"
        );
        let output = files.run(support::KVTOOL, &status);
        assert_eq!(output.status.success(), name == "allowed", "{output:?}");
    }
    assert!(server.wait_for_log("client certificate authentication failed"));
    assert_eq!(server.logged("unknown etcd setting"), 0);
}
