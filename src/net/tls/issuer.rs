//! Tells trusted CAs apart.
//!
//! A CA is known by its public key, which it keeps when its certificate is renewed. Its name would
//! not do, because tools such as kubeadm give every CA the same one. Nor would anything that a client's
//! certificate says about its issuer, because another CA can say the same.
//!
//! The file of trusted CAs may have a root, its issuing CAs or both, and that can change. So a
//! certificate is described by all CAs that are verified to be above it, in the file or not.

use super::chain::Roots;
use super::x509::Certificate;
use super::{Ciphers, pem_file};
use crate::mvcc::tenant::owner::CaKey;
use aws_lc_rs::digest::{SHA256, digest};
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::rustls::pki_types::UnixTime;

pub(super) fn key_of(certificate: &Certificate<'_>) -> CaKey {
    let mut key = CaKey::default();
    let hash = digest(&SHA256, certificate.key.encoded);
    key.0.copy_from_slice(hash.as_ref());
    key
}

/// Where a client's certificate comes from.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Issuer {
    /// The CAs in the certificate's valid chains, and the trusted ones above them, nearest first.
    pub(crate) keys: Vec<CaKey>,
    /// The first of the trusted CAs at that time, and those above it.
    pub(crate) first_trusted: Vec<CaKey>,
    /// All CAs that were trusted at that time.
    pub(crate) trusted: Arc<[CaKey]>,
}

/// Returns whether the CA file `trusted` has one of the CAs in the file `other`, or one above them.
/// A file that cannot be read has none.
pub(crate) fn trusts_any_of(trusted: &Path, other: &Path) -> bool {
    let read = |path: &Path| {
        let file = std::fs::read(path).unwrap_or_default();
        pem_file::certificates(&file).unwrap_or_default()
    };
    let keys_in = |certificates| Vec::from_iter(Roots::new(certificates).0.keys());
    let trusted = read(trusted);
    let other = read(other);

    let (both, _) = Roots::new([&trusted[..], &other[..]].concat());
    let provider = Ciphers::default().provider();
    let algorithms = &provider.signature_verification_algorithms;
    let above_other = both.with_cas_above(keys_in(other), UnixTime::now(), algorithms);
    keys_in(trusted).iter().any(|key| above_other.contains(key))
}
