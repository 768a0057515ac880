//! Serves an instance on its listeners until told to stop.

use super::etcd::version::EtcdVersion;
use super::gateway::{Gateway, Web};
use super::grpc::health::Health;
use super::grpc::middleware::{Front, Maker};
use super::grpc::router::Services;
use super::metrics::Metrics;
use super::tenant::{Shares, Tenancy};
use super::transport::listener::{Listener, connections};
use super::transport::{Answers, Transport};
use super::{control, etcd, forward, probes};
use crate::mvcc::Instance;
use crate::pb::health::health_server::HealthServer;
use crate::store::Leadership;
use futures_util::future::{pending, ready};
use futures_util::{FutureExt, StreamExt};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tonic::codec::CompressionEncoding;
use tonic::service::Routes;

/// How long running requests may still take after the server was told to stop.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(5);
/// Most servers are ready before that, and nobody is cut off when they are.
const ATTENDED_AFTER: Duration = Duration::from_secs(2);
/// Connections of each kind of ports that are apart from those of gRPC clients. More than one process may have open as
/// systems are set up, so that none keeps health probes out alone.
const APART_CONNECTIONS_MAX: usize = 2048;

/// Where a server listens, and how it serves plain HTTP there.
#[derive(Default)]
pub struct Ports {
    /// For clients.
    pub clients: Vec<Listener>,
    /// For clients that speak plain HTTP; those above then speak gRPC alone.
    pub http: Vec<Listener>,
    /// For those who watch over the server: health and metrics alone.
    pub watched: Vec<Listener>,
    /// For those who say which instances there are. Whoever reaches these may do that.
    pub control: Vec<Listener>,
    /// How plain HTTP is served, but to those.
    pub web: Web,
}

/// The bounds of a server.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Largest request, in bytes of its encoding.
    pub max_request_bytes: usize,
    /// Most calls a client has open on one connection.
    pub max_concurrent_streams: u32,
    /// Most open connections.
    pub max_connections: usize,
    /// Time between pings on a silent connection; `None` is never.
    pub keepalive_interval: Option<Duration>,
    /// A ping without an answer after this long closes the connection.
    pub keepalive_timeout: Duration,
}

/// Serves the instances of a tenancy on its ports until `shutdown` completes; what it counts and which
/// version of etcd it is said to be is in `metrics`.
///
/// Then the ports are closed, watch and keep-alive streams end with `server stopped`, and
/// requests under way get [`SHUTDOWN_GRACE`] to finish. The instances stay open.
pub async fn run(
    ports: Ports,
    tenancy: impl Tenancy,
    metrics: Metrics,
    limits: Limits,
    shutdown: impl Future<Output = ()>,
) {
    let (stop, stopping) = Stopping::new();
    let version = metrics.version();
    let tenancy: Arc<dyn Tenancy> = Arc::new(tenancy);
    let metrics = Arc::new(metrics);
    let operators = tenancy.of_operators();
    let is_shared = operators.is_some();
    let of_operators: Arc<dyn Tenancy> = match operators {
        Some(instance) => Arc::new(instance),
        None => tenancy.clone(),
    };
    let front = |tenancy, maker| Front::new(tenancy, metrics.calls.clone(), maker);
    let apart = [&ports.watched, &ports.control, &ports.http];
    let apart = apart.iter().filter(|listeners| !listeners.is_empty());
    let (clients_max, apart_max) = divide(limits.max_connections, apart.count());
    let with = |max_connections| Limits {
        max_connections,
        ..limits
    };
    let (limits, apart) = (with(clients_max), with(apart_max));
    let (told, tenants) = (metrics.clone(), tenancy.clone());
    let watched: Maker = Box::new(move |instance| {
        let routes = probes::watched(instance.clone(), tenants.clone(), told.clone());
        Routes::from(routes).into()
    });
    let watched = front(of_operators.clone(), watched);
    let watched = serve(watched, ports.watched, &of_operators, &apart, &stopping);
    let tenants = tenancy.clone();
    let control: Maker = Box::new(move |instance| {
        let routes = control::routes(instance, &tenants).into_axum_router();
        Routes::from(routes.reset_fallback().fallback(probes::not_found)).into()
    });
    let control = front(of_operators.clone(), control);
    let control = serve(control, ports.control, &of_operators, &apart, &stopping);
    let told = metrics.clone();
    let http: Maker = Box::new(move |instance| {
        let routes = probes::router(instance.clone(), version, told.clone(), is_shared);
        Routes::from(routes).into()
    });
    let http = front(tenancy.clone(), http);
    let is_http_apart = !ports.http.is_empty();
    let (told, stopped) = (metrics.clone(), stopping.clone());
    let taking = forward::Taking::default();
    let others = taking.clone();
    let clients: Maker = Box::new(move |instance| {
        let keys = etcd::keys(instance, limits.max_request_bytes);
        let grpc = grpc(instance, version, &limits, &stopped).into_axum_router();
        let taking = others.apart();
        taking.begin(instance);
        // Tonic's fallback gives way to ours, which knows both protocols; of two axum takes none.
        let grpc = grpc
            .merge(forward::routes(&taking, &stopped))
            .reset_fallback();
        if is_http_apart {
            return Services::new(keys, grpc.fallback(probes::not_found));
        }
        let http = probes::router(instance.clone(), version, told.clone(), is_shared);
        Services::new(keys, grpc.merge(http))
    });
    let clients = front(tenancy.clone(), clients);
    let with_gateway = |rest| {
        let max_request_bytes = limits.max_request_bytes;
        Gateway::new(ports.web.clone(), rest, clients.clone(), max_request_bytes)
    };
    let http = with_gateway(http);
    let http = serve(http, ports.http, &tenancy, &apart, &stopping);
    let listeners = ports.clients;
    let clients = match is_http_apart {
        true => serve(clients, listeners, &tenancy, &limits, &stopping).left_future(),
        false => {
            let clients = with_gateway(clients.clone());
            serve(clients, listeners, &tenancy, &limits, &stopping).right_future()
        }
    };
    let serving = async {
        tokio::join!(clients, http, watched, control);
        taking.drained().await;
    };
    tokio::pin!(serving);
    tokio::select! {
        _ = &mut serving => return,
        () = shutdown => {}
    }
    stop.send_replace(true);
    if tokio::time::timeout(SHUTDOWN_GRACE, serving).await.is_err() {
        tracing::warn!(grace = ?SHUTDOWN_GRACE, "requests are still running, they are cut off");
    }
}

/// Answers those who watch over the server where it takes long until there is a keyspace, until this is dropped. Who calls
/// just then has to call again.
pub async fn attend(
    watched: &[Listener],
    limits: &Limits,
    leadership: Option<watch::Receiver<Leadership>>,
) -> Infallible {
    tokio::time::sleep(ATTENDED_AFTER).await;
    let listeners = watched.iter().filter_map(Listener::again).collect();
    let (_, connections_max) = divide(limits.max_connections, 1);
    let connections = connections(listeners, connections_max);
    let transport = Transport::new(limits);
    let never = pending::<()>();
    transport
        .serve(
            Routes::from(probes::waiting(leadership)),
            connections,
            never,
        )
        .await;
    pending().await
}

/// How many connections clients may have open, and how many each of the kinds of ports that are apart from theirs. All
/// are out of one bound, for the store needs the other descriptors.
fn divide(connections_max: usize, apart: usize) -> (usize, usize) {
    let apart_max = APART_CONNECTIONS_MAX.min(connections_max / 4).max(1);
    let clients_max = connections_max.saturating_sub(apart * apart_max);
    (clients_max.max(1), apart_max)
}

/// Serves on some ports until the server stops, each tenant within his part of their connections.
fn serve<S: Answers>(
    service: S,
    listeners: Vec<Listener>,
    tenancy: &Arc<dyn Tenancy>,
    limits: &Limits,
    stopping: &Stopping,
) -> impl Future<Output = ()> + use<S> {
    let mut shares = Shares::new(tenancy.clone(), limits.max_connections);
    let connections = connections(listeners, limits.max_connections)
        .filter_map(move |connection| ready(shares.admit(connection)));
    let stopping = stopping.clone();
    let stopped = async move { stopping.wait().await };
    Transport::new(limits).serve(service, connections, stopped)
}

fn grpc(instance: &Instance, version: EtcdVersion, limits: &Limits, stopping: &Stopping) -> Routes {
    let health = HealthServer::new(Health::new(stopping.clone()));
    let health = health.accept_compressed(CompressionEncoding::Gzip);
    etcd::routes(instance, version, limits.max_request_bytes, stopping).add_service(health)
}

/// Tells streams without an end of their own that the server stops.
#[derive(Clone)]
pub struct Stopping(watch::Receiver<bool>);

impl Stopping {
    /// With who says when.
    pub(super) fn new() -> (watch::Sender<bool>, Self) {
        let (stop, stopping) = watch::channel(false);
        (stop, Self(stopping))
    }

    /// Whether the server stops.
    pub fn is_stopping(&self) -> bool {
        *self.0.borrow()
    }

    /// Completes when the server stops.
    pub async fn wait(&self) {
        // An error means that `run` is gone, and the server with it.
        let _ = self.0.clone().wait_for(|stopping| *stopping).await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::tenant::Origin;
    use crate::error::Result;
    use crate::mvcc::Options;
    use crate::store::{Store, memory::Memory};
    use std::future::pending;
    use std::io;
    use std::net::SocketAddr;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    /// How long a probe may take on a slow machine.
    const PATIENCE: Duration = Duration::from_secs(30);

    /// A store that gets none for its files ends.
    #[test]
    fn connections_leave_the_store_its_descriptors() {
        for connections_max in [4, 600, 1 << 20] {
            for apart in 0..=3 {
                let (clients_max, apart_max) = divide(connections_max, apart);
                assert!(clients_max + apart * apart_max <= connections_max);
                assert!(clients_max >= connections_max / 4 * (4 - apart) && apart_max >= 1);
            }
        }
    }

    /// Serves as long as the test runs, with so many connections at most.
    fn start(ports: Ports, tenancy: impl Tenancy, max_connections: usize) {
        let limits = Limits {
            max_request_bytes: 1 << 20,
            max_concurrent_streams: u32::MAX,
            max_connections,
            keepalive_interval: None,
            keepalive_timeout: Duration::MAX,
        };
        let metrics = Metrics::new("3.7.1".parse().unwrap(), Duration::MAX, Arc::default());
        tokio::spawn(run(ports, tenancy, metrics, limits, pending()));
    }

    /// A connection that stays, as it has begun to speak HTTP/2.
    async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
        let mut client = TcpStream::connect(address).await?;
        let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
        client.write_all(preface).await?;
        client.read_u8().await?;
        Ok(client)
    }

    /// Two tenants, of whom one calls at this address and the other elsewhere.
    struct ByPort(SocketAddr);

    impl Tenancy for ByPort {
        fn instance(&self, _: &Origin) -> Result<Option<Instance>> {
            Ok(None)
        }

        fn tenant<'a>(&self, origin: &'a Origin) -> Option<&'a str> {
            let is_first = origin.listener == Some(self.0);
            Some(if is_first { "first" } else { "second" })
        }
    }

    #[tokio::test]
    async fn a_tenant_whose_client_leaks_connections_shuts_out_no_other() {
        let first = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let second = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let addresses = [&first, &second].map(|listener| listener.address().unwrap());
        let ports = Ports {
            clients: vec![first, second],
            ..Ports::default()
        };
        // Two for each tenant.
        start(ports, ByPort(addresses[0]), 8);
        let leaked = connect(addresses[0]).await.unwrap();
        let _other = connect(addresses[0]).await.unwrap();
        assert!(connect(addresses[0]).await.is_err());
        connect(addresses[1]).await.unwrap();
        drop(leaked);
        // The server has yet to notice.
        let let_in = async { while connect(addresses[0]).await.is_err() {} };
        tokio::time::timeout(PATIENCE, let_in).await.unwrap();
    }

    /// Who gets no answer there takes the server for dead.
    #[tokio::test]
    async fn clients_of_grpc_keep_no_health_probe_out_of_a_port_for_http() {
        let clients = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let http = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let addresses = [&clients, &http].map(|listener| listener.address().unwrap());
        let ports = Ports {
            clients: vec![clients],
            http: vec![http],
            ..Ports::default()
        };
        let opened = Instance::open(Store::Memory(Memory::new()), "test", Options::default());
        // One for each port.
        start(ports, opened.await.unwrap(), 2);
        let _client = connect(addresses[0]).await.unwrap();
        for _ in 0..2 {
            let mut probe = TcpStream::connect(addresses[1]).await.unwrap();
            let request = b"GET /health HTTP/1.1\r\nhost: a\r\n\r\n";
            probe.write_all(request).await.unwrap();
            let answered = tokio::time::timeout(PATIENCE, probe.read_u8()).await;
            answered.unwrap().unwrap();
        }
    }
}
