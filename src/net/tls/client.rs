//! The TLS client.

use super::certificate::certified_key;
use super::chain::Roots;
use super::trust::{Allowlist, AnyCertificate, Verifier};
use super::{Ciphers, TlsError, errors, invalid_authority};
use crate::files::pem::{certificates, private_key};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

/// The usual locations of the system CA bundle. The first that exists is used.
const SYSTEM_BUNDLES: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// Returns the path of the system CA bundle, if there is one.
pub fn system_authorities() -> Option<PathBuf> {
    let from_environment = std::env::var_os("SSL_CERT_FILE").map(PathBuf::from);
    let usual = SYSTEM_BUNDLES.iter().map(PathBuf::from);
    from_environment
        .into_iter()
        .chain(usual)
        .find(|file| file.exists())
}

/// Which server certificates a client accepts.
pub enum Trust {
    /// Accepts certificates for the server's name that are signed by one of these PEM-encoded CAs.
    Authorities(Vec<u8>),
    /// Accepts any certificate. Traffic is encrypted, but the server is not authenticated.
    Anyone,
}

/// A client certificate and its key.
pub struct Identity {
    /// The PEM-encoded certificate chain.
    pub certificate: Vec<u8>,
    /// The PEM-encoded private key.
    pub key: Vec<u8>,
}

/// Encrypts connections to servers. Cheap to clone.
#[derive(Clone)]
pub struct Encryption(TlsConnector);

impl Encryption {
    /// Creates a TLS client that presents `identity`, if given.
    ///
    /// # Errors
    ///
    /// Fails if a certificate or key is not valid PEM or is not supported.
    pub fn new(trust: Trust, identity: Option<Identity>) -> Result<Self, TlsError> {
        Self::with_allowlist(trust, identity, Allowlist::default())
    }

    /// Like [`new`](Self::new), but a server that a CA has signed must also be on `allowlist`.
    pub(crate) fn with_allowlist(
        trust: Trust,
        identity: Option<Identity>,
        allowlist: Allowlist,
    ) -> Result<Self, TlsError> {
        let provider = Arc::new(Ciphers::default().provider());
        let config = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .dangerous();

        let config = match trust {
            Trust::Anyone => {
                config.with_custom_certificate_verifier(Arc::new(AnyCertificate { provider }))
            }
            Trust::Authorities(pem) => {
                let authorities = certificates(&pem).map_err(TlsError::Authority)?;
                // A system bundle may contain certificates that cannot be parsed. Skip those, and
                // fail only if none is left.
                let (roots, problem) = Roots::new(authorities);
                if let Some(problem) = problem
                    && roots.subjects().next().is_none()
                {
                    return Err(invalid_authority(problem));
                }
                let verifier = Verifier::new(roots, allowlist, None, provider);
                config.with_custom_certificate_verifier(verifier)
            }
        };

        let config = match identity {
            None => config.with_no_client_auth(),
            Some(Identity { certificate, key }) => {
                let chain = certificates(&certificate).map_err(TlsError::Certificate)?;
                let key = private_key(&key).map_err(TlsError::Key)?;
                config.with_client_cert_resolver(certified_key(chain, key)?)
            }
        };
        Ok(Self(TlsConnector::from(Arc::new(config))))
    }

    /// Returns the configuration for an HTTP client of another library.
    #[cfg(feature = "backup")]
    pub(crate) fn config(&self) -> ClientConfig {
        ClientConfig::clone(self.0.config())
    }

    /// Performs the handshake with `host`, offering `protocol` through ALPN.
    ///
    /// # Errors
    ///
    /// Fails if `host` is not a valid server name or the handshake fails.
    pub async fn wrap<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        host: &str,
        protocol: &[u8],
        stream: S,
    ) -> io::Result<TlsStream<S>> {
        // The zone of an IPv6 address is not part of its name.
        let host = host.split_once('%').map_or(host, |(address, _)| address);
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let connector = self.0.with_alpn(vec![protocol.to_vec()]);
        connector
            .connect(name, stream)
            .await
            .map_err(errors::explain)
    }
}
