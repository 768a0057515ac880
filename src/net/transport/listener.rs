//! Listeners on TCP ports and Unix sockets, and the connections that they open, with or without TLS.

use super::authority::AuthorityRewriter;
use super::hooked::{Hooked, Hooks};
use super::progress::Meter;
use super::resolve::resolve;
use crate::net::origin::Origin;
use crate::net::tls::{CertificateNames, Rejected, Side, Tls};
use socket2::{SockRef, TcpKeepalive};
use std::future::poll_fn;
use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UnixListener, UnixStream};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

/// Timeout for each step of connection setup: the TLS handshake, protocol detection, and the
/// headers of the first HTTP/1.1 request. gRPC clients send immediately, and other clients lose
/// nothing when an unused connection is closed.
pub(super) const OPENING_TIMEOUT: Duration = Duration::from_secs(10);
/// The first byte of a TLS connection. HTTP starts with a letter.
const TLS_HANDSHAKE: u8 = 0x16;
/// TCP keepalive interval, so that a dead peer does not hold a connection permit.
const KEEPALIVE: Duration = Duration::from_secs(30);
/// How much unsent data the kernel takes for one connection. It counts against the memory of the
/// cgroup, and a short response has to wait behind it.
#[cfg(target_os = "linux")]
const UNSENT_BYTES_MAX: u32 = 128 << 10;
/// The listen backlog.
const BACKLOG: u32 = 1024;
/// Read size while the start of a connection is being inspected.
const OPENING_CHUNK_BYTES: usize = 4096;

/// An address that a server listens on.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ListenAddress {
    /// A TCP port.
    Tcp {
        /// A host name, or an IP address without brackets.
        host: String,
        /// The port; 0 asks the system for a free one.
        port: u16,
    },
    /// A Unix socket.
    Unix(PathBuf),
}

impl ListenAddress {
    /// Returns the URL that clients use for this address.
    pub fn url(&self, tls: bool) -> String {
        let secure = if tls { "s" } else { "" };
        match self {
            Self::Tcp { host, port } if host.contains(':') => {
                format!("http{secure}://[{host}]:{port}")
            }
            Self::Tcp { host, port } => format!("http{secure}://{host}:{port}"),
            Self::Unix(path) => format!("unix{secure}://{}", path.display()),
        }
    }
}

/// A bound port or Unix socket.
pub struct Listener {
    socket: Socket,
    tls_mode: TlsMode,
}

/// Whether a port uses TLS.
#[derive(Clone)]
enum TlsMode {
    Plain,
    Tls(Arc<Tls>),
    /// TLS or plaintext, detected from the client's first byte.
    Either(Arc<Tls>),
}

impl From<Option<Arc<Tls>>> for TlsMode {
    fn from(tls: Option<Arc<Tls>>) -> Self {
        tls.map_or(Self::Plain, Self::Tls)
    }
}

enum Socket {
    Tcp(TcpListener, SocketAddr),
    /// The listener, its path, and the inode of the socket file.
    Unix(UnixListener, PathBuf, u64),
}

impl Listener {
    /// Binds `host:port`. If `tls` is given, the port accepts only TLS.
    ///
    /// # Errors
    ///
    /// Fails if `host` cannot be resolved or the port cannot be bound.
    pub async fn bind(host: &str, port: u16, tls: Option<Arc<Tls>>) -> io::Result<Self> {
        let (listener, address) = listen(host, port).await?;
        Ok(Self {
            socket: Socket::Tcp(listener, address),
            tls_mode: tls.into(),
        })
    }

    /// Makes a TLS listener accept plaintext connections too.
    pub fn with_plain(mut self) -> Self {
        if let TlsMode::Tls(tls) = &self.tls_mode {
            self.tls_mode = TlsMode::Either(tls.clone());
        }
        self
    }

    /// Binds a TCP port or a Unix socket, replacing a stale socket file.
    ///
    /// # Errors
    ///
    /// Fails if the address cannot be resolved or bound, or a stale socket file cannot be removed.
    pub async fn bind_place(address: &ListenAddress, tls: Option<Arc<Tls>>) -> io::Result<Self> {
        match address {
            ListenAddress::Tcp { host, port } => Self::bind(host, *port, tls).await,
            ListenAddress::Unix(path) => {
                if is_stale_socket(path).await {
                    std::fs::remove_file(path)?;
                }
                let listener = UnixListener::bind(path)?;
                let inode = path.symlink_metadata()?.ino();
                Ok(Self {
                    socket: Socket::Unix(listener, path.clone(), inode),
                    tls_mode: tls.into(),
                })
            }
        }
    }

    /// Returns the bound address, including the port chosen for port 0, or `None` for a Unix
    /// socket.
    pub fn address(&self) -> Option<SocketAddr> {
        match self.socket {
            Socket::Tcp(_, address) => Some(address),
            Socket::Unix(..) => None,
        }
    }

    /// Returns the URL that clients use for this listener.
    pub fn url(&self) -> String {
        let address = match &self.socket {
            Socket::Tcp(_, address) => ListenAddress::Tcp {
                host: address.ip().to_string(),
                port: address.port(),
            },
            Socket::Unix(_, path, _) => ListenAddress::Unix(path.clone()),
        };
        address.url(!matches!(self.tls_mode, TlsMode::Plain))
    }

    /// Returns whether this is a peer port that accepts only TLS.
    pub(super) fn is_for_peers(&self) -> bool {
        matches!(&self.tls_mode, TlsMode::Tls(tls) if tls.side() == Side::Peer)
    }

    pub(super) async fn accept(&self) -> io::Result<(Accepted, Origin)> {
        match &self.socket {
            Socket::Tcp(listener, address) => {
                let (stream, mut peer) = listener.accept().await?;
                // A dual-stack socket reports an IPv4 client as `::ffff:10.0.0.1`.
                peer.set_ip(peer.ip().to_canonical());
                tune(&stream);
                let origin = Origin {
                    listener: Some(*address),
                    peer: Some(peer),
                    ..Origin::default()
                };
                Ok((Accepted::Tcp(stream), origin))
            }
            Socket::Unix(listener, ..) => {
                let (stream, _) = listener.accept().await?;
                Ok((Accepted::Unix(stream), Origin::default()))
            }
        }
    }

    /// Performs the TLS handshake, if there is one. The future yields `None` if that fails.
    pub(super) fn open(
        &self,
        stream: Accepted,
        origin: Origin,
        permit: OwnedSemaphorePermit,
    ) -> impl Future<Output = Option<Connection>> + use<> {
        open(stream, origin, self.tls_mode.clone(), permit)
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        // Remove the socket file only if it is still the one that this listener created. Another
        // server may have put its own at the same path.
        if let Socket::Unix(_, path, inode) = &self.socket
            && path
                .symlink_metadata()
                .is_ok_and(|file| file.ino() == *inode)
        {
            // Ignore errors, since a stale socket file is harmless.
            let _ = std::fs::remove_file(path);
        }
    }
}

/// Binds the same addresses as etcd: IPv4 is preferred, and the unspecified address covers both
/// IPv4 and IPv6.
pub(crate) async fn listen(host: &str, port: u16) -> io::Result<(TcpListener, SocketAddr)> {
    let mut addresses = resolve(host, port).await?;
    addresses.sort_by_key(SocketAddr::is_ipv6);

    let mut failure = io::ErrorKind::AddrNotAvailable.into();
    for mut address in addresses {
        let bound = if address.ip().is_unspecified() {
            listen_everywhere(address).await
        } else {
            TcpListener::bind(address).await
        };
        match bound {
            Ok(listener) => {
                address.set_port(listener.local_addr()?.port());
                return Ok((listener, address));
            }
            // Another process has this port. Binding the name's next address would succeed, but
            // clients that use the name would then reach that process and not this server.
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Err(error),
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

/// Binds the port for both IPv4 and IPv6, or only `address` on a host without IPv6.
async fn listen_everywhere(address: SocketAddr) -> io::Result<TcpListener> {
    let listen_dual_stack = || {
        let socket = TcpSocket::new_v6()?;
        SockRef::from(&socket).set_only_v6(false)?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv6Addr::UNSPECIFIED, address.port()).into())?;
        socket.listen(BACKLOG)
    };

    match listen_dual_stack() {
        // IPv6 may be unavailable.
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => TcpListener::bind(address).await,
        bound => bound,
    }
}

/// Returns whether `path` is a socket without a listener, as left by a killed server.
async fn is_stale_socket(path: &Path) -> bool {
    let metadata = path.symlink_metadata();
    if !metadata.is_ok_and(|metadata| metadata.file_type().is_socket()) {
        return false;
    }
    let connected = UnixStream::connect(path).await;
    connected.is_err_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

fn tune(stream: &TcpStream) {
    let keepalive = TcpKeepalive::new()
        .with_time(KEEPALIVE)
        .with_interval(KEEPALIVE);
    let tuned = stream
        .set_nodelay(true)
        .and_then(|()| SockRef::from(stream).set_tcp_keepalive(&keepalive));
    #[cfg(target_os = "linux")]
    let tuned = tuned.and_then(|()| SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX));
    if let Err(error) = tuned {
        // This happens if the peer has already disconnected.
        tracing::debug!(%error, "cannot set socket options");
    }
}

/// A connection from which nothing has been read yet.
pub(super) enum Accepted {
    Tcp(TcpStream),
    Unix(UnixStream),
}

impl Accepted {
    /// Returns whether the connection starts with a TLS handshake. A Unix socket serves only one
    /// protocol, so it is not inspected.
    async fn begins_with_tls(&self) -> bool {
        let mut first = [0];
        match self {
            Self::Tcp(stream) => match stream.peek(&mut first).await {
                Ok(1..) => first == [TLS_HANDSHAKE],
                // The connection has already closed, which the transport detects by itself.
                Ok(0) | Err(_) => false,
            },
            Self::Unix(_) => true,
        }
    }

    fn into_io(self) -> Box<dyn Io> {
        match self {
            Self::Tcp(stream) => Box::new(stream),
            Self::Unix(stream) => Box::new(stream),
        }
    }
}

/// Logs a rejected connection. A client that connects and closes, such as a TCP probe, is logged
/// only at debug level.
fn log_rejected(origin: &Origin, side: Side, rejected: &Rejected) {
    let Rejected { error, .. } = rejected;
    if error.kind() == io::ErrorKind::UnexpectedEof {
        tracing::debug!(%error, "TLS handshake failed");
        return;
    }

    let address = |address: Option<SocketAddr>| address.map(|address| address.to_string());
    let shown = rejected.shown.as_ref();
    // The message and field names are etcd's.
    tracing::warn!(
        "remote-addr" = address(origin.peer),
        "local-addr" = address(origin.listener),
        "server-name" = rejected.server_name,
        "ip-addresses" = shown.map(|shown| format!("{:?}", shown.addresses)),
        "dns-names" = shown.map(|shown| format!("{:?}", shown.dns_names)),
        %error,
        "rejected connection on {side} endpoint"
    );
}

async fn open(
    stream: Accepted,
    mut origin: Origin,
    tls_mode: TlsMode,
    permit: OwnedSemaphorePermit,
) -> Option<Connection> {
    let tls = match tls_mode {
        TlsMode::Plain => None,
        TlsMode::Tls(tls) => Some(tls),
        TlsMode::Either(tls) => {
            let first = timeout(OPENING_TIMEOUT, stream.begins_with_tls());
            match first.await {
                Ok(begins_with_tls) => begins_with_tls.then_some(tls),
                Err(_) => {
                    tracing::debug!("closing connection: timed out waiting for the first byte");
                    return None;
                }
            }
        }
    };

    let meter = match &stream {
        Accepted::Tcp(stream) => Meter::of(stream),
        Accepted::Unix(_) => Meter::default(),
    };
    let stream = stream.into_io();
    let io = match tls {
        None => stream,
        Some(tls) => accept_tls(tls, stream, &mut origin).await?,
    };

    let hooks = Opened {
        meter,
        origin,
        rewriter: Some(AuthorityRewriter::default()),
        _permit: permit,
        _held: None,
    };
    Some(Hooked { stream: io, hooks })
}

/// Performs the TLS handshake, and records in `origin` what the client's certificate says. If the
/// handshake fails, this logs the reason and returns `None`.
async fn accept_tls(
    tls: Arc<Tls>,
    stream: Box<dyn Io>,
    origin: &mut Origin,
) -> Option<Box<dyn Io>> {
    let address = origin.peer.map(|peer| peer.ip());
    let (stream, shown) = match timeout(OPENING_TIMEOUT, tls.accept(stream, address)).await {
        Ok(Ok(accepted)) => accepted,
        Ok(Err(rejected)) => {
            log_rejected(origin, tls.side(), &rejected);
            return None;
        }
        Err(_) => {
            tracing::debug!("TLS handshake timed out");
            return None;
        }
    };

    let name = shown.as_ref().and_then(CertificateNames::common_name);
    origin.encrypted = true;
    origin.certified = if tls.names_users() {
        name.map(Into::into)
    } else {
        None
    };
    origin.shown = shown.map(Arc::new);
    Some(Box::new(stream))
}

/// A bidirectional byte stream.
pub(crate) trait Io: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Io for T {}

/// An open connection.
pub(crate) type Connection = Hooked<Box<dyn Io>, Opened>;

/// The state of an open connection, which holds one permit of the connection limit.
pub(crate) struct Opened {
    pub(super) meter: Meter,
    origin: Origin,
    /// Input passes through this until it needs no more inspection, and then this is `None`.
    rewriter: Option<AuthorityRewriter>,
    _permit: OwnedSemaphorePermit,
    /// Counts the connection against its tenant's limit.
    _held: Option<[Arc<()>; 2]>,
}

impl Connection {
    /// Returns the origin of the connection.
    pub(crate) fn origin(&self) -> &Origin {
        &self.hooks.origin
    }

    /// Attaches references that are held until the connection closes.
    pub(crate) fn holding(mut self, held: [Arc<()>; 2]) -> Self {
        self.hooks._held = Some(held);
        self
    }

    /// Waits for the first bytes and returns whether they are the HTTP/2 preface.
    pub(crate) async fn begins_with_http2(&mut self) -> io::Result<bool> {
        poll_fn(|context| {
            loop {
                let Some(rewriter) = &mut self.hooks.rewriter else {
                    return Poll::Ready(Ok(false));
                };
                if let Some(is_http2) = rewriter.is_http2() {
                    return Poll::Ready(Ok(is_http2));
                }
                ready!(poll_feed(Pin::new(&mut self.stream), rewriter, context))?;
            }
        })
        .await
    }
}

/// Reads more bytes into the authority rewriter.
fn poll_feed(
    stream: Pin<&mut impl AsyncRead>,
    rewriter: &mut AuthorityRewriter,
    context: &mut Context<'_>,
) -> Poll<io::Result<()>> {
    let mut chunk = [0; OPENING_CHUNK_BYTES];
    let mut chunk = ReadBuf::new(&mut chunk);
    ready!(stream.poll_read(context, &mut chunk))?;
    match chunk.filled() {
        [] => rewriter.end(),
        bytes => rewriter.feed(bytes),
    }
    Poll::Ready(Ok(()))
}

impl Hooks for Opened {
    fn poll_read(
        &mut self,
        mut stream: Pin<&mut impl AsyncRead>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Some(rewriter) = &mut self.rewriter else {
            return stream.poll_read(context, buffer);
        };

        loop {
            let passed = rewriter.take(buffer.remaining());
            if !passed.is_empty() {
                buffer.put_slice(&passed);
                if rewriter.is_over() {
                    self.rewriter = None;
                }
                return Poll::Ready(Ok(()));
            }
            if rewriter.is_over() {
                // The rewriter has nothing left, so report the end of the input.
                return Poll::Ready(Ok(()));
            }
            ready!(poll_feed(stream.as_mut(), rewriter, context))?;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::net::tls::{self, Encryption, HTTP2, Trust};
    use crate::net::transport::acceptor::{Acceptor, PEER_HANDSHAKES_MAX};
    use futures_util::StreamExt;
    use std::net::Ipv4Addr;

    #[tokio::test]
    async fn binds_same_addresses_as_etcd() {
        let everywhere = Listener::bind("0.0.0.0", 0, None).await.unwrap();
        let port = everywhere.address().unwrap().port();
        assert_eq!(everywhere.url(), format!("http://0.0.0.0:{port}"));
        TcpStream::connect((Ipv4Addr::LOCALHOST, port))
            .await
            .unwrap();
        let (_, origin) = everywhere.accept().await.unwrap();
        assert_eq!(origin.peer.unwrap().ip(), Ipv4Addr::LOCALHOST);
        if std::net::TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok() {
            TcpStream::connect((Ipv6Addr::LOCALHOST, port))
                .await
                .unwrap();
        }
        let local = Listener::bind("localhost", 0, None).await.unwrap();
        assert_eq!(local.address().unwrap().ip(), Ipv4Addr::LOCALHOST);
    }

    /// Binding removes only a stale socket, and dropping a listener removes only its own.
    #[tokio::test]
    async fn socket_of_another_server_is_not_removed() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.sock");
        let place = ListenAddress::Unix(path.clone());
        drop(std::os::unix::net::UnixListener::bind(&path).unwrap());
        assert!(path.exists());
        let first = Listener::bind_place(&place, None).await.unwrap();
        let refused = Listener::bind_place(&place, None).await.err().unwrap();
        assert_eq!(refused.kind(), io::ErrorKind::AddrInUse);
        UnixStream::connect(&path).await.unwrap();
        std::fs::remove_file(&path).unwrap();
        let second = Listener::bind_place(&place, None).await.unwrap();
        drop(first);
        UnixStream::connect(&path).await.unwrap();
        drop(second);
        assert!(!path.exists());
    }

    #[tokio::test]
    async fn silent_connections_do_not_block_peer_handshake() {
        let directory = tempfile::tempdir().unwrap();
        let tls = Tls::open(tls::Options {
            side: Side::Peer,
            certificate: directory.path().join("certificate"),
            key: directory.path().join("key"),
            self_signed: Some((vec!["localhost".to_owned()], 1)),
            ..tls::Options::default()
        });
        let tls = Some(Arc::new(tls.unwrap()));
        let listener = Listener::bind("127.0.0.1", 0, tls).await.unwrap();
        let address = listener.address().unwrap();
        let connections_max = PEER_HANDSHAKES_MAX + 1;
        let mut connections = Acceptor::new(vec![listener]).connections(connections_max);
        let mut silent = Vec::new();
        for _ in 0..connections_max {
            silent.push(TcpStream::connect(address).await.unwrap());
        }
        let member = TcpStream::connect(address).await.unwrap();
        let encryption = Encryption::new(Trust::Anyone, None).unwrap();
        let calling = encryption.wrap("localhost", HTTP2, member);
        let opening = async { tokio::join!(calling, connections.next()) };
        // The handshake must finish before the silent connections time out.
        let opened = timeout(OPENING_TIMEOUT / 2, opening).await;
        let (called, taken) = opened.expect("the member should be accepted");
        called.unwrap();
        assert!(taken.is_some());
    }
}
