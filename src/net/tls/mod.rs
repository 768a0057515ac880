//! TLS for listeners, with certificate reloading and client authentication.
//!
//! Every handshake checks whether the files have changed and reloads them if so. If the new files
//! are invalid, the server logs a warning and keeps the previous certificates. The revocation list is
//! the exception: while it is invalid, no client is accepted.

mod certificate;
mod chain;
mod client;
mod errors;
pub(crate) mod fuzzing;
mod issuer;
#[cfg(test)]
mod openssl_tests;
mod peer_san;
mod policies;
mod reloaded;
mod revocation;
mod suites;
mod trust;
mod x509;

pub use certificate::CertificateNames;
pub use client::{Encryption, Identity, Trust, system_authorities};
pub(crate) use errors::is_plain_response;
pub(crate) use issuer::{Issuer, trusts_any_of};
pub(crate) use reloaded::Reloaded;
pub(crate) use trust::Allowlist;

use crate::files::pem as pem_file;
use crate::files::pem::Content;
use certificate::{SelfSigned, certified_key};
use chain::Roots;
use parking_lot::Mutex;
use std::fmt;
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::pki_types::pem;
use tokio_rustls::rustls::server::{Acceptor, NoServerSessionStorage, VerifierBuilderError};
use tokio_rustls::rustls::{self, NamedGroup, ServerConfig};
use tokio_rustls::server::TlsStream;
use trust::Verifier;

/// The ALPN name of HTTP/2, which gRPC uses.
pub const HTTP2: &[u8] = b"h2";
/// The ALPN name of HTTP/1.1.
pub const HTTP1: &[u8] = b"http/1.1";
/// The supported ALPN protocols in order of preference.
const PROTOCOLS: [&[u8]; 2] = [HTTP2, HTTP1];

/// Whether a port serves clients or peers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Side {
    /// Clients.
    #[default]
    Client,
    /// Other members.
    Peer,
}

impl fmt::Display for Side {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Client => "client",
            Self::Peer => "peer",
        })
    }
}

/// Certificate paths and client authentication settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    /// Whether the ports serve clients or peers.
    pub side: Side,
    /// The server's certificate chain.
    pub certificate: PathBuf,
    /// The server's private key.
    pub key: PathBuf,
    /// The hosts and validity in years of a self-signed certificate to generate if no usable one
    /// exists.
    pub self_signed: Option<(Vec<String>, u32)>,
    /// The CA file for client certificates. If it is set, clients without a certificate are
    /// rejected.
    pub authorities: Option<PathBuf>,
    /// The certificate revocation list.
    pub revoked: Option<PathBuf>,
    /// The allowed common names. If empty, all are allowed.
    pub allowed_names: Vec<String>,
    /// A certificate must be valid for one of these hosts. If empty, all are allowed.
    pub allowed_hosts: Vec<String>,
    /// Whether a certificate that names hosts or addresses must be presented from one of them.
    pub is_for_caller: bool,
    /// Whether the common name of a certificate identifies a user.
    pub names_users: bool,
    /// The allowed TLS versions and cipher suites.
    pub ciphers: Ciphers,
}

impl Options {
    /// Returns the names that the other side's certificate must have.
    pub(crate) fn allowlist(&self) -> Allowlist {
        Allowlist {
            names: self.allowed_names.clone(),
            hosts: self.allowed_hosts.clone(),
        }
    }
}

pub use suites::Ciphers;

/// An error in loading or generating certificates.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read.
    #[error("cannot read {}: {error}", path.display())]
    File {
        /// The path of the file.
        path: PathBuf,
        /// The I/O error.
        error: io::Error,
    },
    /// The certificate file contains no certificate or a malformed one.
    #[error("the certificate file cannot be read as PEM: {}", errors::of_pem(.0))]
    Certificate(#[source] pem::Error),
    /// The key file contains no private key or a malformed one.
    #[error("the key file cannot be read as PEM: {}", errors::of_pem(.0))]
    Key(#[source] pem::Error),
    /// The trusted CA file cannot be parsed.
    #[error("the trusted CA file cannot be read as PEM: {}", errors::of_pem(.0))]
    Authority(#[source] pem::Error),
    /// The CRL file cannot be parsed.
    #[error("the CRL file does not contain a valid certificate revocation list")]
    Revoked,
    /// No verifier can be built from the trusted CAs.
    #[error("the trusted CA file cannot be used: {0}")]
    Verifier(#[from] VerifierBuilderError),
    /// The certificate and key are malformed, mismatched or of an unsupported type.
    #[error("certificate and key cannot be used: {}", errors::of(.0))]
    Pair(#[from] rustls::Error),
    /// A self-signed certificate could not be generated.
    #[error("cannot generate a self-signed certificate: {0}")]
    SelfSigned(#[from] rcgen::Error),
}

impl TlsError {
    /// Returns whether the certificate or key is missing or unusable.
    fn is_key_pair_error(&self, options: &Options) -> bool {
        matches!(self, Self::Certificate(_) | Self::Key(_) | Self::Pair(_))
            || !options.certificate.exists()
            || !options.key.exists()
    }
}

fn invalid_authority(problem: String) -> TlsError {
    TlsError::Authority(pem::Error::Io(io::Error::other(problem)))
}

/// A rejected TLS connection.
#[derive(Debug)]
pub struct Rejected {
    /// The server name that the client sent (SNI), if any.
    pub server_name: Option<String>,
    /// The names in the client certificate, if it was rejected only because of the client's
    /// address.
    pub shown: Option<CertificateNames>,
    /// The reason for the rejection.
    pub error: io::Error,
}

impl From<io::Error> for Rejected {
    fn from(error: io::Error) -> Self {
        Self {
            server_name: None,
            shown: None,
            error: errors::explain(error),
        }
    }
}

/// The TLS configuration of a set of ports.
pub struct Tls {
    options: Options,
    current: Mutex<Current>,
}

/// The loaded configuration and the versions of the files it came from.
struct Current {
    files: Vec<Option<FileVersion>>,
    configs: Configs,
    /// What verifies the clients, if they need a certificate.
    verifier: Option<Arc<Verifier>>,
}

/// Two configurations that differ only in their key exchanges. See [`suites::prefers_p384`].
#[derive(Clone)]
struct Configs {
    usual: Arc<ServerConfig>,
    with_p384: Arc<ServerConfig>,
}

/// Identifies a version of a file. It includes the inode and the length, since the ctime alone is
/// too coarse. The mtime is unsuitable because a copy may preserve it.
#[derive(PartialEq, Eq)]
struct FileVersion {
    inode: u64,
    ctime_seconds: i64,
    ctime_nanoseconds: i64,
    length: u64,
}

impl Tls {
    /// Loads the certificate files, generating a self-signed certificate first if configured and
    /// needed.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read or used, or if generation fails.
    pub fn open(options: Options) -> Result<Self, TlsError> {
        if let Some(path) = &options.revoked {
            revocation::read(path)?;
        }

        let current = match (read_all(&options), &options.self_signed) {
            (Err(why), Some((hosts, years))) if why.is_key_pair_error(&options) => {
                tracing::info!(%why, "generating a self-signed certificate");
                let files = SelfSigned {
                    certificate: &options.certificate,
                    key: &options.key,
                };
                files.make(hosts, *years)?;
                read_all(&options)?
            }
            (read, _) => read?,
        };
        let current = Mutex::new(current);
        Ok(Self { options, current })
    }

    /// Performs the handshake with a client at `address`. Returns the stream and the names in the
    /// client certificate, if one was required.
    ///
    /// # Errors
    ///
    /// Fails if the handshake fails or the certificate does not match the client's address.
    #[expect(clippy::result_large_err, reason = "this signature is released")]
    pub async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        address: Option<IpAddr>,
    ) -> Result<(TlsStream<S>, Option<CertificateNames>), Rejected> {
        if let Some(path) = &self.options.revoked {
            revocation::prefetch(path.clone()).await;
        }

        let (configs, verifier) = self.reload_if_changed();
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let server_name = hello.client_hello().server_name().map(str::to_owned);
        let offered = hello.client_hello().named_groups();
        let config = if offered.is_some_and(suites::prefers_p384) {
            configs.with_p384
        } else {
            configs.usual
        };
        let stream = match hello.into_stream(config).await {
            Ok(stream) => stream,
            Err(error) => {
                return Err(Rejected {
                    server_name,
                    ..error.into()
                });
            }
        };

        let (_, session) = stream.get_ref();
        let (Some(verifier), Some(chain @ [leaf, ..])) = (verifier, session.peer_certificates())
        else {
            return Ok((stream, None));
        };

        let shown = CertificateNames::read(leaf).zip(verifier.issuer_of(chain));
        let shown = shown.map(|(names, issuer)| CertificateNames { issuer, ..names });
        let reason = match (&shown, address) {
            (None, _) => "cannot verify the client certificate".to_owned(),
            (Some(shown), Some(address))
                if self.options.is_for_caller
                    && !peer_san::matches_address(shown, address).await =>
            {
                peer_san::refusal(shown, address)
            }
            _ => return Ok((stream, shown)),
        };
        Err(Rejected {
            server_name,
            shown,
            error: io::Error::new(io::ErrorKind::PermissionDenied, reason),
        })
    }

    /// Returns whether the ports serve clients or peers.
    pub fn side(&self) -> Side {
        self.options.side
    }

    /// Returns whether the common name of a certificate identifies a user.
    pub fn names_users(&self) -> bool {
        self.options.names_users
    }

    /// Returns the configuration and its verifier, after reloading them if the files have changed.
    fn reload_if_changed(&self) -> (Configs, Option<Arc<Verifier>>) {
        let mut current = self.current.lock();
        let files = file_versions(&self.options);
        if files != current.files {
            match read_all(&self.options) {
                Ok(read) => {
                    tracing::info!("reloaded changed certificates");
                    *current = read;
                }
                Err(error) => {
                    tracing::warn!(%error, "certificate reload failed; keeping the previous certificates");
                    // Do not retry until the files change again.
                    current.files = files;
                }
            }
        }
        (current.configs.clone(), current.verifier.clone())
    }
}

fn files(options: &Options) -> impl Iterator<Item = &PathBuf> {
    let needed = [&options.certificate, &options.key].into_iter();
    needed.chain(&options.authorities)
}

fn file_versions(options: &Options) -> Vec<Option<FileVersion>> {
    let version_of = |path: &PathBuf| {
        let metadata = path.metadata().ok()?;
        Some(FileVersion {
            inode: metadata.ino(),
            ctime_seconds: metadata.ctime(),
            ctime_nanoseconds: metadata.ctime_nsec(),
            length: metadata.len(),
        })
    };
    files(options).map(version_of).collect()
}

fn read(path: &Path) -> Result<Vec<u8>, TlsError> {
    std::fs::read(path).map_err(|error| TlsError::File {
        path: path.to_owned(),
        error,
    })
}

impl Options {
    /// Returns two Unix times of expiry, each with its label, if its file can be read:
    ///
    /// - `own` is the earliest in the server's chain, since one expired certificate breaks it.
    /// - `ca` is the latest among the trusted CAs. During a rotation their file still has the old
    ///   CA, whose expiry no longer matters.
    pub(crate) fn expiries(&self) -> impl Iterator<Item = (&'static str, i64)> {
        let times = |path: &Path| {
            let all = read(path)
                .ok()
                .and_then(|file| pem_file::certificates(&file).ok());
            all.into_iter().flatten().filter_map(|der| expiry(&der))
        };

        let own = times(&self.certificate).min().map(|time| ("own", time));
        let authority = self
            .authorities
            .as_deref()
            .and_then(|path| times(path).max());
        own.into_iter().chain(authority.map(|time| ("ca", time)))
    }
}

/// Returns the Unix time at which a DER-encoded certificate expires.
pub(crate) fn expiry(certificate: &[u8]) -> Option<i64> {
    Some(x509::Certificate::parse(certificate).ok()?.not_after)
}

/// Reads and parses a PEM file. An error in its content names the file and becomes a `variant`.
fn read_pem<T>(
    path: &Path,
    content: Content,
    parse: fn(&[u8]) -> Result<T, pem::Error>,
    variant: fn(pem::Error) -> TlsError,
) -> Result<T, TlsError> {
    let file = read(path)?;
    parse(&file).map_err(|_| {
        let problem = format!("{}: {}", path.display(), pem_file::explain(&file, content));
        variant(pem::Error::Io(io::Error::other(problem)))
    })
}

/// Builds the configuration from the certificate, the key and the trusted CAs.
fn read_all(options: &Options) -> Result<Current, TlsError> {
    // Record the versions first, so that a change during the read triggers another reload.
    let files = file_versions(options);
    let certificates =
        |path, variant| read_pem(path, Content::Certificates, pem_file::certificates, variant);

    let provider = Arc::new(options.ciphers.provider());
    let mut verifier = None;
    if let Some(path) = &options.authorities {
        let (roots, problem) = Roots::new(certificates(path, TlsError::Authority)?);
        if let Some(problem) = problem {
            return Err(invalid_authority(format!("{}: {problem}", path.display())));
        }
        let revoked = options.revoked.clone();
        verifier = Some(Verifier::new(
            roots,
            options.allowlist(),
            revoked,
            provider.clone(),
        ));
    }

    let chain = certificates(&options.certificate, TlsError::Certificate)?;
    let key = read_pem(
        &options.key,
        Content::PrivateKey,
        pem_file::private_key,
        TlsError::Key,
    )?;
    let pair = certified_key(chain, key).map_err(|error| {
        let certificate = options.certificate.display();
        let key = options.key.display();
        rustls::Error::General(format!("{certificate} and {key}: {}", errors::of(&error)))
    })?;

    let configure = |provider| -> Result<_, TlsError> {
        let builder = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&options.ciphers.versions())?;
        let builder = match verifier.clone() {
            Some(verifier) => builder.with_client_cert_verifier(verifier),
            None => builder.with_no_client_auth(),
        };
        let mut config = builder.with_cert_resolver(pair.clone());
        config.alpn_protocols = PROTOCOLS.iter().map(|name| name.to_vec()).collect();
        if options.authorities.is_some() {
            // Disable session resumption, which would skip verifying a certificate that may have
            // expired since.
            config.session_storage = Arc::new(NoServerSessionStorage {});
        }
        Ok(Arc::new(config))
    };

    let mut usual = options.ciphers.provider();
    usual
        .kx_groups
        .retain(|group| group.name() != NamedGroup::secp384r1);
    let configs = Configs {
        usual: configure(Arc::new(usual))?,
        with_p384: configure(provider)?,
    };
    Ok(Current {
        files,
        configs,
        verifier,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
