//! Tests the server's and the toolkit's settings with certificates that OpenSSL makes.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::openssl::Files;
use crate::support::server::{Server, free_port};
use std::fs;
use std::process::Command;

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
