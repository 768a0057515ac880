//! Keys and certificates that OpenSSL makes.
#![allow(clippy::unwrap_used)]

use super::ca::CertificateAuthority;
use super::report::skip;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};
use tempfile::TempDir;

/// The serial number on the revocation list.
pub const REVOKED: u64 = 7;

/// A directory of `NAME.crt` and `NAME.key` files. `ca` is the trusted CA, `twin` is an untrusted one
/// with the same name, and `plain` is an ordinary certificate.
pub struct Files(pub TempDir);

impl Files {
    pub fn new(test: &str) -> Option<Self> {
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

    pub fn path(&self, name: &str, extension: &str) -> PathBuf {
        self.0.path().join(format!("{name}.{extension}"))
    }

    pub fn read(&self, name: &str, extension: &str) -> Vec<u8> {
        fs::read(self.path(name, extension)).unwrap()
    }

    pub fn run(&self, program: &str, arguments: &str) -> Output {
        let mut command = Command::new(program);
        command.args(arguments.split_whitespace());
        command.current_dir(self.0.path()).output().unwrap()
    }

    pub fn openssl(&self, arguments: &str) {
        let output = self.run("openssl", arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    /// Generates a key and a certificate request. `kind` is a curve or a number of RSA bits.
    pub fn key(&self, name: &str, kind: &str) {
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
    pub fn sign(&self, name: &str, issuer: &str, extensions: &str, flags: &str) {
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

    pub fn issue(&self, name: &str, issuer: &str, extensions: &str) {
        self.key(name, "prime256v1");
        self.sign(name, issuer, extensions, "");
    }
}
