//! Tells trusted CAs apart.
//!
//! A CA is known by its public key, which it keeps when its certificate is renewed. Its name would
//! not do, because tools such as kubeadm give every CA the same one. Nor would anything that a client's
//! certificate says about its issuer, because another CA can say the same.

use super::x509::Certificate;
use aws_lc_rs::digest::{SHA256, digest};
use std::fmt;
use std::str::FromStr;

const HASH_BYTES: usize = 32;

/// The SHA-256 hash of a CA's public key in DER.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CaKey(pub(crate) [u8; HASH_BYTES]);

impl CaKey {
    pub(super) fn of(certificate: &Certificate<'_>) -> Self {
        let mut hash = [0; HASH_BYTES];
        hash.copy_from_slice(digest(&SHA256, certificate.key.encoded).as_ref());
        Self(hash)
    }
}

impl fmt::Display for CaKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(self.0))
    }
}

impl FromStr for CaKey {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str =
            "expected the SHA-256 hash of a CA's public key, as 64 hexadecimal digits";
        let mut hash = [0; HASH_BYTES];
        hex::decode_to_slice(text, &mut hash).map_err(|_| FORM)?;
        Ok(Self(hash))
    }
}

/// Where a client's certificate comes from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Issuer {
    /// The trusted CA with which the certificate was verified.
    pub(crate) key: CaKey,
    /// The first of the trusted CAs at that time.
    pub(crate) first_trusted: CaKey,
}
