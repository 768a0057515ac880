//! Connections from one server to another.

use super::http2::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};
use super::listener::Io;
use super::progress::Meter;
use super::resolve::resolve;
use super::watchdog::{NEVER, Watchdog};
use crate::files::pem::{self, Content};
use crate::net::tls;
use crate::net::tls::{Allowlist, Encryption, HTTP1, HTTP2, Identity, Reloaded};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use hyper_util::rt::TokioIo;
use std::error::Error;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream, UnixStream};
use tonic::Status;
use tonic::codegen::http::uri::{Scheme, Uri};
use tonic::transport::{Channel, Endpoint};

/// The default of [`Dialer::timeout`], which is etcd's dial timeout.
const TIMEOUT: Duration = Duration::from_secs(2);
/// How long a name may take to resolve. That time is not part of [`Dialer::timeout`], because the
/// system's resolver waits five seconds for a name server that is down.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long to wait for one address of a host before also trying the next.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// Interval between pings, which detect a frozen or unreachable server.
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// How much unsent data the kernel takes for one connection. A heartbeat has to wait behind that
/// data, and on a slow link a larger amount could delay it beyond the election timeout.
#[cfg(target_os = "linux")]
const UNSENT_BYTES_MAX: u32 = 64 << 10;

/// Default ports for URLs without one.
const HTTP_PORT: u16 = 80;
const HTTPS_PORT: u16 = 443;
/// Placeholder URLs for Unix sockets, which have no host name.
const LOCAL_URL: &str = "http://localhost";
const LOCAL_TLS_URL: &str = "https://localhost";

/// Returns whether two lists of URLs have an address in common, with or without TLS.
pub(crate) fn share_address(ones: &[String], others: &[String]) -> bool {
    let with_tls = |url: &String| match url.split_once(':') {
        Some((scheme @ ("http" | "unix"), rest)) => format!("{scheme}s:{rest}"),
        _ => url.clone(),
    };
    let others = Vec::from_iter(others.iter().map(with_tls));
    ones.iter().any(|url| others.contains(&with_tls(url)))
}

/// Settings for connecting to other servers.
#[derive(Debug, Clone, Default)]
pub struct Dialer {
    trust: Trust,
    /// Whether URLs without TLS are tried with it first.
    prefers_tls: bool,
    /// The source address of outgoing connections.
    local: Option<IpAddr>,
    /// The names that a server's certificate must have.
    allowlist: Allowlist,
    /// A timeout that a caller has asked for. It applies only if it is longer than `TIMEOUT`.
    timeout: Duration,
}

/// Which certificates are accepted for `https` URLs.
#[derive(Debug, Clone, Default)]
enum Trust {
    /// No TLS is configured, so `https` URLs are rejected.
    #[default]
    Unconfigured,
    /// Accepts certificates signed by the configured CAs.
    Signed(Files),
    /// Accepts any certificate.
    Anyone,
}

/// The paths of the client certificate, its key and the trusted CAs.
#[derive(Debug, Clone)]
struct Files {
    certificate: PathBuf,
    key: PathBuf,
    /// If unset, the system CAs are used.
    authorities: Option<PathBuf>,
    contents: Reloaded<Result<Contents, String>>,
}

/// The contents of those files, in PEM format.
#[derive(Clone)]
struct Contents {
    certificate: Vec<u8>,
    key: Vec<u8>,
    authorities: Vec<u8>,
}

impl Files {
    /// Reads the files for each connection, since they may change while the server runs.
    fn read(&self) -> Result<Contents, String> {
        let read = |path: &PathBuf, content| {
            let read = pem::read(path, content);
            read.map_err(|error| format!("cannot read {}: {error}", path.display()))
        };
        let certificate = read(&self.certificate, Content::Certificates)?;
        let key = read(&self.key, Content::PrivateKey)?;

        let authorities = self.authorities.clone().or_else(tls::system_authorities);
        let authorities = authorities
            .ok_or("no trusted CA file is configured and no system CA bundle was found")?;
        let authorities = read(&authorities, Content::Certificates)?;

        Ok(Contents {
            certificate,
            key,
            authorities,
        })
    }
}

impl Trust {
    /// Builds the TLS client for these settings.
    async fn encryption(&self, allowlist: Allowlist) -> Result<Encryption, String> {
        let (trust, identity) = match self {
            Self::Unconfigured => {
                return Err(
                    "the URL requires TLS, but no TLS settings are configured for it".to_owned(),
                );
            }
            Self::Signed(files) => {
                let paths = files.clone();
                let read = files.contents.get(move || paths.read()).await;
                let contents = read.ok_or("cannot read the certificate files")??;
                let identity = Identity {
                    certificate: contents.certificate,
                    key: contents.key,
                };
                (
                    tls::Trust::Authorities(contents.authorities),
                    Some(identity),
                )
            }
            Self::Anyone => (tls::Trust::Anyone, None),
        };

        Encryption::with_allowlist(trust, identity, allowlist).map_err(|error| error_chain(&error))
    }
}

impl Dialer {
    /// Returns a dialer that presents the given certificate to `https` URLs and trusts the CAs in
    /// `authorities`, or the system CAs if that is `None`.
    pub fn with_tls(certificate: PathBuf, key: PathBuf, authorities: Option<PathBuf>) -> Self {
        let files = Files {
            certificate,
            key,
            authorities,
            contents: Reloaded::new(None),
        };
        Self {
            trust: Trust::Signed(files),
            ..Self::default()
        }
    }

    /// Returns a dialer that accepts any certificate from `https` URLs. Traffic is encrypted, but
    /// servers are not authenticated.
    pub fn with_any_certificate() -> Self {
        Self {
            trust: Trust::Anyone,
            ..Self::default()
        }
    }

    /// Uses TLS, if it is configured, for every server that does not respond without it, whatever
    /// the URL says. A cluster can then move to TLS and back with no change to its stored URLs.
    pub(crate) fn preferring_tls(self) -> Self {
        let prefers_tls = !matches!(self.trust, Trust::Unconfigured);
        Self {
            prefers_tls,
            ..self
        }
    }

    /// Sets the source address of outgoing connections.
    pub fn with_source_address(self, local: Option<IpAddr>) -> Self {
        Self { local, ..self }
    }

    /// Accepts only the servers on `allowlist`.
    pub(crate) fn allowing(self, allowlist: Allowlist) -> Self {
        Self { allowlist, ..self }
    }

    /// Raises the [timeout](Self::timeout) to at least `timeout`.
    pub(crate) fn waiting(mut self, timeout: Duration) -> Self {
        self.timeout = self.timeout.max(timeout);
        self
    }

    /// Returns how long a server may take to accept a connection or a call, and how long a
    /// connection may make no progress while a ping is unanswered.
    pub(crate) fn timeout(&self) -> Duration {
        self.timeout.max(TIMEOUT)
    }

    /// Prepares to connect to `url`: this reads the TLS files and resolves the host name.
    async fn connector(&self, url: &str) -> Result<Connector, String> {
        let target = Target::parse(url)?;
        Ok(Connector {
            encryption: if target.is_encrypted() || self.prefers_tls {
                Some(self.trust.encryption(self.allowlist.clone()).await?)
            } else {
                None
            },
            addresses: target.resolve().await?,
            target,
            local: self.local,
        })
    }

    /// Returns whether a process accepts connections at `url`, whatever its certificate.
    pub(crate) async fn is_listening(&self, url: &str) -> bool {
        self.probe(url).await.is_ok()
    }

    /// Returns whether the host of `url` responds that no process listens there.
    pub(crate) async fn is_refused(&self, url: &str) -> bool {
        let probed = self.probe(url).await;
        probed.is_err_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
    }

    /// Connects to `url` without TLS, and closes the connection at once.
    async fn probe(&self, url: &str) -> io::Result<()> {
        let target = Target::parse(url).map_err(io::Error::other)?;
        let addresses = target.resolve().await.unwrap_or_default();
        let attempt = target.connect(&addresses, self.local);
        tokio::time::timeout(self.timeout(), attempt)
            .await?
            .map(drop)
    }

    /// Opens a connection to `url` for HTTP/1.1. The error describes why that failed.
    pub(crate) async fn stream(&self, url: &str) -> Result<Box<dyn Io>, String> {
        let connector = self.connector(url).await?;
        match tokio::time::timeout(self.timeout(), connector.open(HTTP1)).await {
            Ok(Ok((stream, _))) => Ok(stream),
            Ok(Err(error)) => Err(error_chain(&error)),
            Err(_) => Err("connection timed out".to_owned()),
        }
    }

    /// Opens a gRPC channel to `url`.
    ///
    /// # Errors
    ///
    /// Returns the reason if the URL or TLS settings are invalid, or if connecting fails or times
    /// out.
    pub async fn open(&self, url: &str) -> Result<Channel, String> {
        let connector = self.connector(url).await?;
        // The connector handles TLS, so tonic treats the stream as plaintext.
        let endpoint = configured_endpoint(Uri::from_static(LOCAL_URL))
            .origin(connector.target.origin.clone());
        let timeout = self.timeout();
        let service = tower::service_fn(move |_| {
            let connector = connector.clone();
            async move {
                let (stream, meter) = connector.open(HTTP2).await?;
                io::Result::Ok(TokioIo::new(Watchdog::wrap(stream, meter, timeout)))
            }
        });

        // tonic's connect timeout does not cover the HTTP/2 handshake.
        let endpoint = endpoint.connect_timeout(timeout);
        // The box keeps the futures of all callers small.
        let attempt = Box::pin(endpoint.connect_with_connector(service));
        match tokio::time::timeout(timeout, attempt).await {
            Ok(opened) => opened.map_err(|error| error_chain(&error)),
            Err(_) => Err("connection timed out".to_owned()),
        }
    }
}

/// Everything needed to connect to one server.
#[derive(Clone)]
struct Connector {
    target: Target,
    addresses: Vec<SocketAddr>,
    encryption: Option<Encryption>,
    local: Option<IpAddr>,
}

impl Connector {
    /// Connects, offering `protocol` through ALPN if TLS is used.
    async fn open(&self, protocol: &[u8]) -> io::Result<(Box<dyn Io>, Meter)> {
        let target = &self.target;
        if let Some(encryption) = &self.encryption {
            let (stream, meter) = target.connect(&self.addresses, self.local).await?;
            match encryption.wrap(target.host(), protocol, stream).await {
                Ok(stream) => return Ok((Box::new(stream), meter)),
                // No other failure, such as a bad certificate, shows that the server lacks TLS.
                Err(error) if !target.is_encrypted() && tls::is_plain_response(&error) => {}
                Err(error) => return Err(error),
            }
        }
        target.connect(&self.addresses, self.local).await
    }
}

/// Returns an endpoint that sends pings but never gives up on one. `Watchdog` decides that
/// instead, by whether the connection still makes progress.
fn configured_endpoint(uri: Uri) -> Endpoint {
    Endpoint::from(uri)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .http2_keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(NEVER)
        .keep_alive_while_idle(true)
}

/// A parsed server URL.
#[derive(Clone)]
struct Target {
    /// The URL, or a placeholder with a host name for a Unix socket.
    origin: Uri,
    /// The path of the Unix socket, if the URL names one.
    socket: Option<PathBuf>,
}

impl Target {
    fn parse(url: &str) -> Result<Self, String> {
        let sockets = [("unix:", LOCAL_URL), ("unixs:", LOCAL_TLS_URL)];
        let socket = sockets
            .iter()
            .find_map(|(scheme, origin)| Some((url.strip_prefix(scheme)?, origin)));
        let origin = socket.map_or(url, |(_, origin)| origin);

        Ok(Self {
            origin: origin.parse().map_err(|error| error_chain(&error))?,
            socket: socket.map(|(path, _)| path.strip_prefix("//").unwrap_or(path).into()),
        })
    }

    fn is_encrypted(&self) -> bool {
        self.origin.scheme() == Some(&Scheme::HTTPS)
    }

    fn host(&self) -> &str {
        let host = self.origin.host().unwrap_or_default();
        host.trim_start_matches('[').trim_end_matches(']')
    }

    /// Returns the addresses of the host, of which a Unix socket has none.
    async fn resolve(&self) -> Result<Vec<SocketAddr>, String> {
        if self.socket.is_some() {
            return Ok(Vec::new());
        }
        let default_port = if self.is_encrypted() {
            HTTPS_PORT
        } else {
            HTTP_PORT
        };
        let host = self.host();
        let port = self.origin.port_u16().unwrap_or(default_port);

        let resolved = tokio::time::timeout(RESOLVE_TIMEOUT, resolve(host, port)).await;
        let resolved = resolved.unwrap_or_else(|elapsed| Err(elapsed.into()));
        resolved.map_err(|error| format!("cannot resolve {host}: {error}"))
    }

    /// Connects from the source address `local`, or from any address if it is `None`.
    async fn connect(
        &self,
        addresses: &[SocketAddr],
        local: Option<IpAddr>,
    ) -> io::Result<(Box<dyn Io>, Meter)> {
        if let Some(path) = &self.socket {
            return Ok((Box::new(UnixStream::connect(path).await?), Meter::default()));
        }

        let stream = connect_to_any(addresses.to_vec(), local).await?;
        // Without the option, which some kernels lack, the connection still works.
        #[cfg(target_os = "linux")]
        let _ = socket2::SockRef::from(&stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX);
        let meter = Meter::of(&stream);
        Ok((Box::new(stream), meter))
    }
}

/// Connects to the first address of `host` that responds.
pub(crate) async fn connect(host: &str, port: u16) -> io::Result<TcpStream> {
    connect_to_any(resolve(host, port).await?, None).await
}

/// Connects to the first of `addresses` that responds. If `local` is given, it is the source
/// address and only addresses of its family are tried.
async fn connect_to_any(
    mut addresses: Vec<SocketAddr>,
    local: Option<IpAddr>,
) -> io::Result<TcpStream> {
    if let Some(local) = local {
        addresses.retain(|address| address.is_ipv4() == local.is_ipv4());
    }

    let attempts = addresses.into_iter();
    let stream = first_success(attempts.map(move |address| connect_to(address, local))).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

async fn connect_to(address: SocketAddr, local: Option<IpAddr>) -> io::Result<TcpStream> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    if let Some(local) = local {
        socket.bind(SocketAddr::new(local, 0))?;
    }
    socket.connect(address).await
}

/// Returns the result of the first successful attempt. The next attempt starts after a failure or a
/// short delay, because a network may silently drop packets, as some do for IPv6.
async fn first_success<T>(
    mut attempts: impl Iterator<Item: Future<Output = io::Result<T>>>,
) -> io::Result<T> {
    let mut running = FuturesUnordered::new();
    let mut last_error = io::Error::from(io::ErrorKind::AddrNotAvailable);
    loop {
        match attempts.next() {
            Some(attempt) => running.push(attempt),
            None if running.is_empty() => return Err(last_error),
            None => {}
        }

        match tokio::time::timeout(ATTEMPT_DELAY, running.next()).await {
            Ok(Some(Ok(done))) => return Ok(done),
            Ok(Some(Err(error))) => last_error = error,
            // The delay has passed without a result, so the next attempt starts.
            Ok(None) | Err(_) => {}
        }
    }
}

/// Formats an error with its chain of causes.
pub(crate) fn error_chain(error: &dyn Error) -> String {
    with_causes(error.to_string(), error)
}

/// Formats a gRPC status with its chain of causes.
pub(crate) fn failure(status: &Status) -> String {
    with_causes(status.message().to_owned(), status)
}

/// Appends the causes of `error` to `text`, except those that it already quotes.
fn with_causes(mut text: String, error: &dyn Error) -> String {
    let mut cause = error.source();
    while let Some(error) = cause {
        let next = error.to_string();
        if !text.contains(&next) {
            text = format!("{text}: {next}");
        }
        cause = error.source();
    }
    go_style_tls_alert(text)
}

/// Rewrites a received TLS alert to Go's wording, which appears in etcd's logs. For example,
/// `received fatal alert: BadCertificate` becomes `remote error: tls: bad certificate`.
fn go_style_tls_alert(text: String) -> String {
    let Some((before, alert)) = text.split_once("received fatal alert: ") else {
        return text;
    };
    let spaced = alert.chars().map(|letter| {
        if letter.is_uppercase() {
            format!(" {}", letter.to_lowercase())
        } else {
            letter.to_string()
        }
    });
    format!("{before}remote error: tls:{}", spaced.collect::<String>())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use futures_util::future::{BoxFuture, pending, ready};
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn unresponsive_address_does_not_delay_others() {
        type Attempt = BoxFuture<'static, io::Result<&'static str>>;
        let refused = || -> Attempt { ready(Err(io::ErrorKind::ConnectionRefused.into())).boxed() };
        let begun = Instant::now();
        let attempts = [pending().boxed(), refused(), ready(Ok("third")).boxed()];
        assert_eq!(first_success(attempts.into_iter()).await.unwrap(), "third");
        assert!(begun.elapsed() < 2 * ATTEMPT_DELAY);

        let late = tokio::time::sleep(3 * ATTEMPT_DELAY).map(|()| Ok("first"));
        let attempts = [late.boxed(), refused()];
        assert_eq!(first_success(attempts.into_iter()).await.unwrap(), "first");

        let failed = first_success([refused()].into_iter()).await.unwrap_err();
        assert_eq!(failed.kind(), io::ErrorKind::ConnectionRefused);
    }
}
