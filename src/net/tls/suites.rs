//! TLS version and cipher suite settings.

use std::fmt;
use tokio_rustls::rustls::crypto::aws_lc_rs::kx_group::{
    SECP256R1, SECP384R1, X25519, X25519MLKEM768,
};
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{NamedGroup, SupportedCipherSuite, SupportedProtocolVersion};

/// The allowed TLS versions and TLS 1.2 cipher suites. The default allows all secure ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ciphers {
    without_tls12: bool,
    without_tls13: bool,
    /// The allowed TLS 1.2 cipher suites. If empty, all are allowed.
    suites: Vec<String>,
}

/// An invalid TLS version or cipher suite setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoCipher(String);

impl fmt::Display for NoCipher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Ciphers {
    /// Sets the minimum TLS version.
    ///
    /// # Errors
    ///
    /// Fails unless `version` is `TLS1.2` or `TLS1.3`.
    pub fn at_least(mut self, version: &str) -> Result<Self, NoCipher> {
        self.without_tls12 = is_tls13(version)?;
        Ok(self)
    }

    /// Sets the maximum TLS version. An empty string means the newest.
    ///
    /// # Errors
    ///
    /// Fails if `version` is unknown or below the minimum.
    pub fn at_most(mut self, version: &str) -> Result<Self, NoCipher> {
        self.without_tls13 = !version.is_empty() && !is_tls13(version)?;
        if self.without_tls12 && self.without_tls13 {
            return Err(NoCipher(
                "the maximum TLS version is below the minimum".to_owned(),
            ));
        }
        Ok(self)
    }

    /// Restricts TLS 1.2 to a comma-separated list of cipher suites, named as in etcd. An empty
    /// list allows all. TLS 1.3 suites are always enabled.
    ///
    /// # Errors
    ///
    /// Fails if a name is unknown, or if TLS 1.3 is disabled and the list has no TLS 1.2 suite.
    pub fn only(mut self, names: &str) -> Result<Self, NoCipher> {
        let listed = if names.is_empty() {
            Vec::new()
        } else {
            names.split(',').collect()
        };
        for name in listed {
            let known: Vec<_> = all().map(|suite| name_of(&suite)).collect();
            // etcd still accepts Go's former names for these suites.
            let name = if name.ends_with("_CHACHA20_POLY1305") {
                format!("{name}_SHA256")
            } else {
                name.to_owned()
            };
            if !known.contains(&name) {
                return Err(NoCipher(format!(
                    "unsupported cipher suite {name}; supported suites: {}",
                    known.join(", ")
                )));
            }
            self.suites.push(name);
        }

        if self.without_tls13 && !self.has_tls12_suite() {
            return Err(NoCipher(
                "TLS 1.3 is disabled and none of the cipher suites is for TLS 1.2".to_owned(),
            ));
        }
        Ok(self)
    }

    /// Returns whether a suite is allowed.
    fn has(&self, suite: &SupportedCipherSuite) -> bool {
        suite.tls13().is_some() || self.suites.is_empty() || self.suites.contains(&name_of(suite))
    }

    fn has_tls12_suite(&self) -> bool {
        all().any(|suite| suite.tls13().is_none() && self.has(&suite))
    }

    pub(super) fn provider(&self) -> CryptoProvider {
        let mut provider = aws_lc_rs::default_provider();
        provider.cipher_suites.retain(|suite| self.has(suite));

        // A client prefers the post-quantum key exchange, as etcd does. It also offers the X25519
        // half separately, so a server without it needs no extra round trip.
        provider.kx_groups = vec![X25519MLKEM768, X25519, SECP256R1, SECP384R1];
        provider
    }

    pub(super) fn versions(&self) -> Vec<&'static SupportedProtocolVersion> {
        let mut versions = Vec::new();
        if !self.without_tls13 {
            versions.push(&TLS13);
        }
        if !self.without_tls12 && self.has_tls12_suite() {
            versions.push(&TLS12);
        }
        versions
    }
}

/// Returns whether a client lists P-384 before the other curves, and so has sent its key for it.
///
/// A server of rustls takes P-384 from any client that supports it and has no post-quantum key
/// exchange, whatever the order on either side. The other clients would need a second round trip for
/// that, so they must meet a server without P-384.
pub(super) fn prefers_p384(offered: &[NamedGroup]) -> bool {
    let curves = [X25519, SECP256R1, SECP384R1].map(|curve| curve.name());
    offered.iter().find(|group| curves.contains(group)) == Some(&NamedGroup::secp384r1)
}

fn is_tls13(version: &str) -> Result<bool, NoCipher> {
    match version {
        "TLS1.2" => Ok(false),
        "TLS1.3" => Ok(true),
        _ => Err(NoCipher(
            "the TLS version must be TLS1.2 or TLS1.3".to_owned(),
        )),
    }
}

fn all() -> impl Iterator<Item = SupportedCipherSuite> {
    aws_lc_rs::default_provider().cipher_suites.into_iter()
}

/// Returns the IANA name of a suite, which etcd uses.
fn name_of(suite: &SupportedCipherSuite) -> String {
    format!("{:?}", suite.suite()).replacen("TLS13_", "TLS_", 1)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_configured_versions_and_suites_are_enabled() {
        let one = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        let ciphers = Ciphers::default().only(one).unwrap();
        let named = ciphers.provider().cipher_suites;
        let older: Vec<_> = named
            .iter()
            .filter(|it| it.tls13().is_none())
            .map(name_of)
            .collect();
        assert_eq!(older, [one]);
        assert_eq!(ciphers.versions().len(), 2);
        let former = "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305";
        assert!(Ciphers::default().only(former).is_ok());
        let newest = Ciphers::default().at_least("TLS1.3").unwrap();
        assert_eq!(newest.versions(), [&TLS13]);
        let refused = [
            Ciphers::default().only("TLS_RSA_WITH_RC4_128_SHA"),
            Ciphers::default().at_least("TLS1.1"),
            newest.at_most("TLS1.2"),
            Ciphers::default()
                .at_most("TLS1.2")
                .unwrap()
                .only("TLS_AES_128_GCM_SHA256"),
        ];
        for refused in refused {
            assert!(refused.is_err(), "{refused:?}");
        }
    }
}
