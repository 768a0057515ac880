//! The connection flags, and the addresses built from them.

use super::host_url::HostUrl;
use super::tls_files::TlsFiles;
use crate::error::UsageError;
use crate::files::input::password;
use crate::net::headers::OWN_USER_AGENT;
use crate::net::tls::{self, HTTP2};
use crate::net::transport::dialer::{self, error_chain};
use crate::net::transport::listener::ListenAddress;
use crate::net::transport::progress::Meter;
use crate::net::transport::watchdog::{NEVER, Watchdog};
use crate::units::duration;
use anyhow::{Context, Result};
use clap::builder::{BoolishValueParser, NonEmptyStringValueParser};
use clap::{Args, ValueHint};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use socket2::{SockRef, TcpKeepalive};
use std::collections::BTreeMap;
use std::error::Error;
use std::ffi::OsStr;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{env, fmt, io};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::UnixStream;
use tonic::codegen::http::uri::Scheme;
use tonic::transport::{Channel, Endpoint as Transport, Uri};

/// The origin used for Unix sockets, which have no host name.
const SOCKET_ORIGIN: &str = "http://localhost";
/// The idle time before TCP's keepalive probes, as in Go. They keep a firewall from dropping the
/// connection while a command does other work. etcd forbids HTTP/2 pings on an idle connection.
const IDLE_BEFORE_PROBES: Duration = Duration::from_secs(15);
/// The HTTP/2 stream window. Pages of large values would stall on the default of 64 KiB.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 4 << 20;
/// The HTTP/2 connection window, shared by all streams.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 8 << 20;

/// The Kubernetes distributions whose etcd `--node` can find.
pub(crate) const DISTRIBUTIONS: [&str; 3] = ["kubeadm", "k3s", "rke2"];

/// The connection flags of every client subcommand, named as in etcdctl.
///
/// [`default_args`](super::sharded::default_args) creates them without a command line. Only the
/// `kvtool` program acts on `node`: it sets the endpoints and the TLS files from it.
///
/// Flatten this struct last, because its help heading applies to all later flags.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Connection")]
pub struct ClientArgs {
    /// Server endpoints, tried in order
    ///
    /// Each is http://HOST:PORT, https://HOST:PORT, HOST:PORT or unix://PATH.
    #[arg(
        long,
        env = "KVTOOL_ENDPOINTS",
        hide_env_values = true,
        value_name = "URL,...",
        value_delimiter = ',',
        default_value = "127.0.0.1:2379"
    )]
    pub endpoints: Vec<String>,
    /// CA bundle for verifying the server certificate
    ///
    /// Defaults to the system's CA bundle.
    #[arg(
        long,
        env = "KVTOOL_CACERT",
        hide_env_values = true,
        value_name = "FILE"
    )]
    pub cacert: Option<PathBuf>,
    /// Client certificate file
    #[arg(long, env = "KVTOOL_CERT", hide_env_values = true, value_name = "FILE")]
    pub cert: Option<PathBuf>,
    /// Private key file for --cert
    #[arg(long, env = "KVTOOL_KEY", hide_env_values = true, value_name = "FILE")]
    pub key: Option<PathBuf>,
    /// Skip verification of the server certificate
    ///
    /// Traffic is encrypted, but the server is not authenticated.
    #[arg(
        long,
        env = "KVTOOL_INSECURE_SKIP_TLS_VERIFY",
        hide_env_values = true,
        value_parser = BoolishValueParser::new()
    )]
    pub insecure_skip_tls_verify: bool,
    /// User to authenticate as
    ///
    /// Prompts for the password if none is given.
    #[arg(
        long,
        env = "KVTOOL_USER",
        hide_env_values = true,
        value_name = "NAME[:PASSWORD]"
    )]
    pub user: Option<String>,
    /// Password for --user [default: KVTOOL_PASSWORD]
    #[arg(long, value_name = "PASSWORD")]
    pub password: Option<String>,
    /// Timeout for establishing a connection
    #[arg(
        long,
        env = "KVTOOL_DIAL_TIMEOUT",
        hide_env_values = true,
        value_name = "DURATION",
        default_value = "2s",
        value_parser = duration::parse
    )]
    pub dial_timeout: Duration,
    /// Timeout for short requests
    #[arg(
        long,
        env = "KVTOOL_COMMAND_TIMEOUT",
        hide_env_values = true,
        value_name = "DURATION",
        default_value = "5s",
        value_parser = duration::parse
    )]
    pub command_timeout: Duration,
    /// Interval between keepalive pings
    #[arg(
        long,
        env = "KVTOOL_KEEPALIVE_TIME",
        hide_env_values = true,
        value_name = "DURATION",
        default_value = "10s",
        value_parser = duration::parse
    )]
    pub keepalive_time: Duration,
    /// Timeout for the response to a keepalive ping
    #[arg(
        long,
        env = "KVTOOL_KEEPALIVE_TIMEOUT",
        hide_env_values = true,
        value_name = "DURATION",
        default_value = "6s",
        value_parser = duration::parse
    )]
    pub keepalive_timeout: Duration,
    /// Find the endpoint and certificates on this Kubernetes node
    #[arg(long, value_name = "KIND", require_equals = true, value_parser = DISTRIBUTIONS)]
    pub node: Option<Option<String>>,
    /// File whose first line is the password for --user
    #[arg(
        id = "password-file",
        long = "password-file",
        value_name = "FILE",
        value_hint = ValueHint::FilePath,
        requires = "user",
        conflicts_with = "password"
    )]
    pub password_file: Option<PathBuf>,
    /// Use etcdctl's variables for any server, also beside KVTOOL_* ones
    #[arg(
        long,
        env = "KVTOOL_ETCDCTL_ENV",
        hide_env_values = true,
        value_parser = BoolishValueParser::new()
    )]
    pub etcdctl_env: bool,
    /// Use this instance of a server that has tenants
    ///
    /// The certificate must be in the server's --instances-operators. In an archive, this selects
    /// the archive of that instance.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub tenant: Option<String>,
}

impl ClientArgs {
    /// Returns the same flags for one instance of the server.
    pub(crate) fn for_tenant(&self, name: &str) -> Self {
        Self {
            tenant: Some(name.to_owned()),
            ..self.clone()
        }
    }

    /// Returns the endpoints in the order given.
    ///
    /// # Errors
    ///
    /// Returns a usage error if the list is empty, or an address or TLS file is invalid.
    pub fn endpoints(&self) -> Result<Vec<Endpoint>> {
        let endpoints: Vec<&str> = self
            .endpoints
            .iter()
            .map(|text| text.trim())
            .filter(|text| !text.is_empty())
            .collect();
        if endpoints.is_empty() {
            return Err(
                UsageError::new("--endpoints is empty: give at least one server address").into(),
            );
        }
        endpoints.iter().map(|text| self.endpoint(text)).collect()
    }

    /// Returns the user name and password, or `None` without `--user`. Prompts for a missing
    /// password on the terminal, but only once for each user.
    ///
    /// # Errors
    ///
    /// Fails if the password file is invalid, or no password is given and there is no terminal.
    pub fn credentials(&self) -> Result<Option<(String, String)>> {
        let Some(user) = &self.user else {
            return Ok(None);
        };

        if let Some(password) = &self.password {
            return Ok(Some((user.clone(), password.clone())));
        }
        if let Some(path) = &self.password_file {
            return Ok(Some((user.clone(), read_password_file(path)?)));
        }
        if let Some((name, password)) = user.split_once(':') {
            return Ok(Some((name.to_owned(), password.to_owned())));
        }
        // The variable has the lowest priority: a script may export it for a different user.
        if let Ok(password) = env::var("KVTOOL_PASSWORD") {
            return Ok(Some((user.clone(), password)));
        }

        Ok(Some((user.clone(), prompt_once(user)?)))
    }

    /// Returns the endpoint at an address, with the TLS and keepalive settings of the flags.
    pub(crate) fn endpoint(&self, text: &str) -> Result<Endpoint> {
        let parsed = self.url(text).parse::<HostUrl>();
        let parsed = parsed
            .map_err(|problem| UsageError::new(format!("invalid endpoint {text}: {problem}")))?;
        let url = parsed.to_string();
        let uri: Uri = match parsed.place {
            ListenAddress::Tcp { .. } => url.parse()?,
            ListenAddress::Unix(_) => Uri::from_static(SOCKET_ORIGIN),
        };

        // This is not checked with the flags, because a command that only reads a file must work
        // whatever the variables are.
        if self.cert.is_some() != self.key.is_some() {
            let problem = "a client certificate needs its key: give both --cert and --key, or \
                           their variables";
            return Err(UsageError::new(problem).into());
        }

        let encryption = if parsed.tls {
            let identity = self.cert.clone().zip(self.key.clone());
            Some(TlsFiles::load(
                self.cacert.clone(),
                identity,
                self.insecure_skip_tls_verify,
            )?)
        } else {
            None
        };

        // Our connector adds TLS itself, so tonic must treat the stream as plaintext.
        let mut transport = Transport::from(with_http_scheme(uri.clone())?)
            .origin(uri.clone())
            .user_agent(OWN_USER_AGENT)?
            .keep_alive_timeout(NEVER)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        // As in etcdctl, an interval of 0 disables keepalive pings.
        if !self.keepalive_time.is_zero() {
            transport = transport.http2_keep_alive_interval(self.keepalive_time);
        }

        Ok(Endpoint {
            url,
            place: parsed.place,
            uri,
            transport,
            encryption: encryption.map(Arc::new),
            reconnects: true,
            keepalive_time: self.keepalive_time,
            keepalive_timeout: self.keepalive_timeout,
        })
    }

    /// Filters the `urls` that a server has advertised, so that following one does not weaken the
    /// connection that the user chose. A URL with TLS or among the endpoints is always kept. Any
    /// other URL is dropped in two cases:
    ///
    /// - One of the endpoints uses TLS.
    /// - One of the endpoints is a Unix socket, the client sends a secret (`has_secret`), and the
    ///   URL leads off this machine.
    ///
    /// Fails if all URLs are dropped.
    pub(crate) fn protected(
        &self,
        urls: &[String],
        has_secret: bool,
    ) -> Result<Vec<String>, Unprotected> {
        let parse = |text: &String| self.url(text.trim()).parse::<HostUrl>().ok();
        let endpoints = Vec::from_iter(self.endpoints.iter().filter_map(parse));
        let has_tls = endpoints.iter().any(|endpoint| endpoint.tls);
        let has_socket = endpoints
            .iter()
            .any(|endpoint| matches!(endpoint.place, ListenAddress::Unix(_)));

        let is_protected = |url: HostUrl| {
            if url.tls || endpoints.contains(&url) {
                return true;
            }
            let exposes_secret = has_socket && has_secret && !url.is_private();
            !has_tls && !exposes_secret
        };

        let mut usable = urls.to_vec();
        usable.retain(|url| parse(url).is_none_or(is_protected));
        match urls.first() {
            Some(url) if usable.is_empty() => Err(Unprotected(url.clone())),
            _ => Ok(usable),
        }
    }

    /// Returns an endpoint as `--endpoints` spells it, or else its URL.
    pub(crate) fn spelling_of<'a>(&'a self, endpoint: &'a Endpoint) -> &'a str {
        let mut given = self.endpoints.iter().map(|text| text.trim());
        let found = given.find(|text| self.url(text) == endpoint.url());
        found.unwrap_or(endpoint.url())
    }

    /// Adds the parts of a URL that etcdctl lets users omit: the scheme, and the slashes before a
    /// socket path.
    fn url(&self, text: &str) -> String {
        match text.split_once(':') {
            Some((_, rest)) if rest.starts_with("//") => text.to_owned(),
            Some((scheme @ ("unix" | "unixs"), path)) => format!("{scheme}://{path}"),
            _ => {
                let tls = self.cacert.is_some() || self.cert.is_some();
                format!("{}://{text}", if tls { "https" } else { "http" })
            }
        }
    }
}

/// Returns the password in the file that `--password-file` names.
pub(crate) fn read_password_file(path: &Path) -> Result<String, UsageError> {
    password::read(path)
        .map_err(|error| UsageError::new(format!("--password-file {}: {error}", path.display())))
}

/// Asks for the password of `user`, unless this process already has. A command may connect many times.
fn prompt_once(user: &str) -> Result<String> {
    static TYPED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());
    let mut typed = TYPED.lock();
    if let Some(password) = typed.get(user) {
        return Ok(password.clone());
    }

    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Err(UsageError::new(format!(
            "no password for user {user} and no terminal to prompt on: use --password, \
             --password-file, --user {user}:PASSWORD or KVTOOL_PASSWORD"
        ))
        .into());
    }

    let terminal = console::Term::stderr();
    terminal.write_str(&format!("Password for {user}: "))?;
    let password = terminal
        .read_secure_line()
        .context("cannot read the password")?;
    typed.insert(user.to_owned(), password.clone());
    Ok(password)
}

/// A URL that a server has named, and that must not be used.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0} is less protected than the given endpoints: advertise a URL with TLS in its place")]
pub(crate) struct Unprotected(String);

/// Returns `uri` with the `http` scheme.
fn with_http_scheme(uri: Uri) -> Result<Uri> {
    let mut parts = uri.into_parts();
    parts.scheme = Some(Scheme::HTTP);
    Ok(Uri::from_parts(parts)?)
}

/// The address and connection settings of one server.
#[derive(Clone)]
pub struct Endpoint {
    url: String,
    place: ListenAddress,
    /// The origin used in requests.
    uri: Uri,
    transport: Transport,
    /// The TLS configuration, if the URL scheme requires TLS.
    encryption: Option<Arc<TlsFiles>>,
    /// Whether a channel replaces its broken connection without telling the caller.
    pub(super) reconnects: bool,
    /// The keepalive ping interval, for callers that use HTTP/2 without tonic's transport.
    pub(crate) keepalive_time: Duration,
    /// The timeout for the response to a keepalive ping.
    pub(crate) keepalive_timeout: Duration,
}

/// A plaintext or TLS byte stream.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A new connection to a server.
struct Opened {
    stream: Box<dyn Stream>,
    meter: Meter,
    /// The Unix time at which the server's certificate chain expires, if the stream uses TLS.
    certificate_expiry: Option<i64>,
}

impl Endpoint {
    /// Opens a gRPC channel. The error is a message that describes the cause.
    pub(crate) async fn connect(&self) -> Result<Channel, String> {
        let endpoint = self.clone();
        // The channel calls the connector again whenever its connection has broken.
        let mut is_first_call = true;
        let connector = tower::service_fn(move |_| {
            let endpoint = endpoint.clone();
            let may_connect = is_first_call || endpoint.reconnects;
            is_first_call = false;
            async move {
                if !may_connect {
                    return Err(io::Error::other("the server has closed it"));
                }

                let Opened { stream, meter, .. } = endpoint.open(HTTP2).await?;
                let timeout = if endpoint.keepalive_time.is_zero() {
                    NEVER
                } else {
                    endpoint.keepalive_timeout
                };
                io::Result::Ok(TokioIo::new(Watchdog::wrap(stream, meter, timeout)))
            }
        });

        // The box keeps the futures of all callers small.
        let opened = Box::pin(self.transport.connect_with_connector(connector)).await;

        // The outermost error only says that the transport failed.
        opened.map_err(|error| {
            error
                .source()
                .map_or_else(|| error_chain(&error), error_chain)
        })
    }

    /// Opens a byte stream that is ready for HTTP/2.
    pub(crate) async fn stream(&self) -> io::Result<Box<dyn Stream>> {
        self.stream_for(HTTP2).await
    }

    /// Opens a byte stream, and offers `protocol` if it uses TLS.
    pub(crate) async fn stream_for(&self, protocol: &[u8]) -> io::Result<Box<dyn Stream>> {
        Ok(self.open(protocol).await?.stream)
    }

    /// Returns the Unix time at which the server's certificate chain expires.
    pub(crate) async fn certificate_expiry(&self) -> Option<i64> {
        if !self.is_encrypted() {
            return None;
        }
        self.open(HTTP2).await.ok()?.certificate_expiry
    }

    async fn open(&self, protocol: &[u8]) -> io::Result<Opened> {
        let mut meter = Meter::default();
        let (server_name, mut stream): (_, Box<dyn Stream>) = match &self.place {
            ListenAddress::Tcp { host, port } => {
                let stream = dialer::connect(host, *port).await?;
                let probes = TcpKeepalive::new().with_time(IDLE_BEFORE_PROBES);
                SockRef::from(&stream).set_tcp_keepalive(&probes)?;
                meter = Meter::of(&stream);
                (host.as_str(), Box::new(stream))
            }
            // As in etcdctl, the TLS server name is the socket's file name up to the first colon.
            ListenAddress::Unix(path) => {
                let file = path.file_name().and_then(OsStr::to_str);
                let server_name = file.and_then(|file| file.split(':').next());
                let stream = UnixStream::connect(path).await?;
                (server_name.unwrap_or_default(), Box::new(stream))
            }
        };

        let mut certificate_expiry = None;
        if let Some(encryption) = &self.encryption {
            let encrypted = encryption
                .current()
                .wrap(server_name, protocol, stream)
                .await?;
            let (_, session) = encrypted.get_ref();
            let chain = session.peer_certificates().unwrap_or_default();
            certificate_expiry = chain
                .iter()
                .filter_map(|certificate| tls::expiry(certificate))
                .min();
            stream = Box::new(encrypted);
        }
        Ok(Opened {
            stream,
            meter,
            certificate_expiry,
        })
    }

    /// Returns where kubeadm, k3s and RKE2 serve the metrics, if this is the endpoint of their etcd.
    pub(super) fn node_metrics(&self) -> Option<Self> {
        const URL: &str = "http://127.0.0.1:2381";
        if self.url != "https://127.0.0.1:2379" {
            return None;
        }

        let place = URL.parse::<HostUrl>().ok()?.place;
        Some(Self {
            url: URL.to_owned(),
            place,
            uri: Uri::from_static(URL),
            transport: Transport::from_static(URL),
            encryption: None,
            ..*self
        })
    }

    /// Returns the URL, including its scheme.
    pub fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.encryption.is_some()
    }

    /// Returns the origin used in requests.
    pub(crate) fn uri(&self) -> &Uri {
        &self.uri
    }
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        client: ClientArgs,
    }

    fn args(flags: &[&str]) -> ClientArgs {
        Flags::parse_from([&["test"], flags].concat()).client
    }

    fn urls(list: &str) -> Vec<String> {
        let endpoints = args(&["--endpoints", list]).endpoints().unwrap();
        endpoints.iter().map(|e| e.url().to_owned()).collect()
    }

    #[test]
    fn endpoints_parse_with_or_without_scheme() {
        assert_eq!(
            urls("127.0.0.1:2379, http://[::1]:1/ ,db.example:4"),
            [
                "http://127.0.0.1:2379",
                "http://[::1]:1",
                "http://db.example:4"
            ]
        );
    }

    #[test]
    fn unix_socket_endpoints_parse_as_in_etcdctl() {
        let list = "unix:///run/a.sock,unix:/run/a.sock,unix:a.sock,unix://a:1";
        let absolute = "unix:///run/a.sock";
        let expected = [absolute, absolute, "unix://a.sock", "unix://a:1"];
        assert_eq!(urls(list), expected);
        let encrypted = ["--insecure-skip-tls-verify", "--endpoints=unixs:/a.sock"];
        let endpoints = args(&encrypted).endpoints().unwrap();
        assert_eq!(endpoints[0].url(), "unixs:///a.sock");
        assert!(endpoints[0].encryption.is_some());
    }

    #[test]
    fn bad_endpoints_are_usage_errors_that_name_the_text() {
        for bad in [
            "ftp://a:1",
            "localhost",
            "http://a:1/path",
            ":::",
            "a:99999",
            "unix:",
        ] {
            let error = args(&["--endpoints", bad]).endpoints().unwrap_err();
            assert!(error.is::<UsageError>(), "{bad}");
            assert!(error.to_string().contains(bad), "{bad}: {error}");
        }
        assert!(args(&["--endpoints", ","]).endpoints().is_err());
    }

    #[test]
    fn cacert_enables_tls_for_endpoints_without_scheme() {
        let error = args(&["--endpoints", "a:1", "--cacert", "/no/such/file"])
            .endpoints()
            .unwrap_err();
        assert!(error.is::<UsageError>());
        assert!(error.to_string().contains("/no/such/file"), "{error}");
    }

    #[test]
    fn the_password_flag_wins_and_colons_belong_to_the_password() {
        let credentials = |flags: &[&str]| args(flags).credentials().unwrap().unwrap();
        assert_eq!(
            credentials(&["--user", "a:b:c"]),
            ("a".into(), "b:c".into())
        );
        assert_eq!(
            credentials(&["--user", "a:b", "--password", "x"]),
            ("a:b".into(), "x".into())
        );
        assert!(args(&[]).credentials().unwrap().is_none());
    }

    #[test]
    fn password_comes_from_a_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "secret\n").unwrap();
        let flags = args(&["--user=a", "--password-file", file.path().to_str().unwrap()]);
        assert_eq!(
            flags.credentials().unwrap(),
            Some(("a".into(), "secret".into()))
        );
    }
}
