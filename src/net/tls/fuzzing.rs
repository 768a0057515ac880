//! Lets the fuzz harness reach the parsers and every rule for chains.

use super::chain::{Roots, check_chain};
use super::x509::{Certificate, Role, revoked_serials};
use super::{CertificateNames, Ciphers};
use std::time::Duration;
use tokio_rustls::rustls::pki_types::UnixTime;

/// A time at which the certificates of the seeds are valid.
const NOW: Duration = Duration::from_secs(1_800_000_000);

/// Returns whether a client's chain is accepted if its last certificate is the trusted one. Panics
/// if the verdict is wrong.
pub(crate) fn verify(chain: &[&[u8]]) -> bool {
    let Some((root, presented)) = chain.split_last() else {
        return false;
    };

    // This only has to return without a panic, whatever the input.
    revoked_serials(root);
    let parsed = chain.iter().map(|der| Certificate::parse(der));
    let Ok(parsed) = parsed.collect::<Result<Vec<_>, _>>() else {
        return false;
    };

    CertificateNames::of(&parsed[0]).covers("a.example.test");
    // A fuzzer cannot sign, so the rules that come after the signatures are also run alone.
    let _ = check_chain(&Vec::from_iter(&parsed), Role::Client);

    let algorithms = Ciphers::default()
        .provider()
        .signature_verification_algorithms;
    let is_accepted = |trusted: &[&[u8]]| {
        let (roots, _) = Roots::new(trusted.iter().map(|der| der.to_vec().into()).collect());
        let presented = &parsed[..presented.len()];
        let now = UnixTime::since_unix_epoch(NOW);
        roots
            .verify(presented, Role::Client, now, &algorithms)
            .is_ok()
    };
    assert!(
        !is_accepted(&[]),
        "a chain is accepted without a trusted CA"
    );

    let is_accepted = is_accepted(&[root]);
    if is_accepted && chain[0] != *root {
        let root = &parsed[presented.len()].extensions;
        assert!(
            root.is_ca != Some(false) && root.allows_signing() && root.allows_role(Role::Client)
        );
    }
    is_accepted
}
