//! Serves instances on their ports until shutdown.

use super::beside::{Beside, SideApi};
use super::control::{Control, ControlPlanes};
use super::dispatch::middleware::{Middleware, ServiceFactory};
use super::dispatch::router::Services;
use super::gateway::{Gateway, Web};
use super::grpc::health::Health;
use super::metrics::Metrics;
use super::tenant::{CertificateTenancy, ConnectionLimiter, Tenancy};
use super::version::EtcdVersion;
use super::{control, etcd, probes};
use crate::memory::Memory;
use crate::mvcc::Instance;
use crate::net::limits::Limits;
use crate::net::pages::not_found;
use crate::net::shutdown::{SHUTDOWN_GRACE, Stopping};
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::connection_limit::ConnectionLimit;
use crate::net::transport::{ConnectionService, Transport};
use crate::pb::health::health_server::HealthServer;
use crate::peer::forward;
use futures_util::StreamExt;
use futures_util::future::{Either, ready};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tonic::codec::CompressionEncoding;
use tonic::service::Routes;

/// Connection limit for each kind of auxiliary port (HTTP, monitoring, control). It exceeds the
/// usual per-process descriptor limit, so a single client cannot lock out health probes.
const AUXILIARY_CONNECTIONS_MAX: usize = 2048;

/// The ports of a server, apart from those for peers, and its plain HTTP settings.
#[derive(Clone, Default)]
pub(crate) struct Ports {
    pub clients: Acceptor,
    /// Ports for plain HTTP clients. If there are any, the client ports serve only gRPC.
    pub http: Acceptor,
    /// Ports that serve only health and metrics.
    pub monitoring: Acceptor,
    /// Ports for managing instances. They perform no authorization.
    pub control: Acceptor,
    /// Plain HTTP settings for the client and HTTP ports.
    pub web: Web,
}

impl Ports {
    /// Returns only the client and HTTP ports.
    pub(crate) fn for_clients(&self) -> Self {
        Self {
            monitoring: Acceptor::default(),
            control: Acceptor::default(),
            ..self.clone()
        }
    }

    /// Divides the server's connection limit among the kinds of ports that it has.
    pub(crate) fn divide(&self, connections_max: usize) -> ConnectionShares {
        let auxiliary = [&self.http, &self.monitoring, &self.control];
        let kinds = auxiliary.iter().filter(|ports| !ports.is_empty()).count();
        ConnectionShares::new(connections_max, kinds)
    }

    /// Releases all ports.
    pub(crate) async fn close(&self) {
        for ports in [&self.clients, &self.http, &self.monitoring, &self.control] {
            ports.close().await;
        }
    }
}

/// How many connections each kind of port may have. All ports share one budget, because the store
/// needs the remaining file descriptors.
#[derive(Clone, Copy)]
pub(crate) struct ConnectionShares {
    pub clients: usize,
    /// The share of each other kind: HTTP, monitoring and control.
    pub auxiliary: usize,
}

impl ConnectionShares {
    /// Gives each auxiliary kind a 32nd, raised to 16 or lowered to `AUXILIARY_CONNECTIONS_MAX` if
    /// necessary, but never more than a quarter. For example, 3,200 connections with two auxiliary
    /// kinds give 100 to each, and 3,000 to clients.
    fn new(connections_max: usize, auxiliary_kinds: usize) -> Self {
        let auxiliary = (connections_max / 32).clamp(16, AUXILIARY_CONNECTIONS_MAX);
        let auxiliary = auxiliary.min(connections_max / 4).max(1);
        let clients = connections_max.saturating_sub(auxiliary_kinds * auxiliary);
        Self {
            clients: clients.max(1),
            auxiliary,
        }
    }
}

/// What a server offers on its ports.
pub(crate) struct Api {
    /// Selects the instance of each connection.
    pub tenancy: Arc<dyn Tenancy>,
    /// The counters, and the etcd version to report.
    pub metrics: Metrics,
    pub limits: Limits,
    /// The memory that the connections count against.
    pub memory: Arc<Memory>,
    /// Another API that the client and HTTP ports serve.
    pub side_api: Option<Arc<dyn SideApi>>,
    /// The tenants, if Kamaji manages them.
    pub kamaji: Option<CertificateTenancy>,
    /// How long in-flight requests get to finish at shutdown.
    pub grace: Duration,
}

impl Api {
    /// Returns etcd's API for the instances of `tenancy`, without a memory limit.
    pub(crate) fn new(tenancy: impl Tenancy, metrics: Metrics, limits: Limits) -> Self {
        Self {
            tenancy: Arc::new(tenancy),
            metrics,
            limits,
            memory: Memory::unlimited(),
            side_api: None,
            kamaji: None,
            grace: SHUTDOWN_GRACE,
        }
    }

    /// Serves `ports` until `shutdown` completes. The ports then stop accepting, watch and
    /// keep-alive streams end with `server stopped`, and in-flight requests get their time to
    /// finish. The instances stay open.
    ///
    /// - The HTTP ports may also use the connections that the client ports leave free.
    /// - While the memory is exhausted, the client and HTTP ports take no connections, but the
    ///   monitoring and control ports still do.
    /// - On a server with tenants, the monitoring and control ports act for the operators.
    /// - The client ports also serve plain HTTP, unless there are ports for that.
    pub(crate) async fn serve(self, ports: Ports, shutdown: impl Future<Output = ()>) {
        let Self {
            tenancy,
            metrics,
            limits,
            memory,
            side_api,
            kamaji,
            grace,
        } = self;
        let (stop, stopping) = Stopping::new();
        let version = metrics.version();
        let shares = ports.divide(limits.max_connections);
        let metrics = metrics.with_source(side_api.as_ref().map(|api| api.metrics()));
        let metrics = Arc::new(metrics.with_connections_max(shares.clients));

        let operators = tenancy.of_operators();
        let tenant_control = operators.as_ref().map(|own| Control::new(own, &tenancy));
        let shared = Shared {
            tenancy: tenancy.clone(),
            has_tenants: operators.is_some(),
            has_http_ports: !ports.http.is_empty(),
            version,
            metrics,
            limits,
            memory,
            stopping,
        };
        let operators_tenancy: Arc<dyn Tenancy> = match operators {
            Some(instance) => Arc::new(instance),
            None => tenancy.clone(),
        };

        let limit = |max| ConnectionLimit::new(max, &shared.metrics.refused_connections);
        let clients_limit = limit(shares.clients).within(&shared.memory);
        let http_limit = limit(shares.auxiliary).borrowing_from(&clients_limit);
        let http_limit = http_limit.within(&shared.memory);

        let monitoring = shared.middleware(&operators_tenancy, shared.monitoring_services());
        let monitoring = shared.serve(
            monitoring,
            ports.monitoring,
            &operators_tenancy,
            limit(shares.auxiliary),
        );
        let control = shared.middleware(&operators_tenancy, shared.control_services());
        let control = shared.serve(
            control,
            ports.control,
            &operators_tenancy,
            limit(shares.auxiliary),
        );

        let http = shared.middleware(&tenancy, shared.http_services());
        let receiver = forward::ForwardReceiver::default();
        let clients = shared.client_services(tenant_control, kamaji, receiver.clone());
        let clients = shared.middleware(&tenancy, clients);
        let with_gateway = |rest| {
            let max_request_bytes = limits.max_request_bytes;
            Gateway::new(ports.web.clone(), rest, clients.clone(), max_request_bytes)
        };

        let http = Beside::new(with_gateway(http), side_api.clone());
        let http = shared.serve(http, ports.http, &tenancy, http_limit);
        // Without ports for plain HTTP, the client ports serve the JSON gateway too.
        let clients = if shared.has_http_ports {
            let clients = Beside::new(clients, side_api);
            Either::Left(shared.serve(clients, ports.clients, &tenancy, clients_limit))
        } else {
            let clients = Beside::new(with_gateway(clients.clone()), side_api);
            Either::Right(shared.serve(clients, ports.clients, &tenancy, clients_limit))
        };

        let serving = pin!(async {
            tokio::join!(clients, http, monitoring, control);
            receiver.drained().await;
        });
        serve_until(serving, shutdown, &stop, grace).await;
    }
}

/// Drives `serving` until `shutdown` completes. It then signals `stop`, and gives the requests in
/// flight the time `grace` to finish.
async fn serve_until(
    mut serving: Pin<&mut impl Future<Output = ()>>,
    shutdown: impl Future<Output = ()>,
    stop: &watch::Sender<bool>,
    grace: Duration,
) {
    tokio::select! {
        () = &mut serving => return,
        () = shutdown => {}
    }

    stop.send_replace(true);
    if tokio::time::timeout(grace, serving).await.is_err() {
        tracing::warn!(
            ?grace,
            "shutdown grace period expired; aborting in-flight requests"
        );
    }
}

/// What all ports of a server have in common. It builds the services for each kind of port.
#[derive(Clone)]
struct Shared {
    tenancy: Arc<dyn Tenancy>,
    has_tenants: bool,
    /// Whether plain HTTP has its own ports, so that the client ports serve only gRPC.
    has_http_ports: bool,
    version: EtcdVersion,
    metrics: Arc<Metrics>,
    limits: Limits,
    memory: Arc<Memory>,
    stopping: Stopping,
}

impl Shared {
    fn middleware(&self, tenancy: &Arc<dyn Tenancy>, services: ServiceFactory) -> Middleware {
        Middleware::new(tenancy.clone(), self.metrics.calls.clone(), services)
    }

    fn monitoring_services(&self) -> ServiceFactory {
        let tenancy = self.tenancy.clone();
        let metrics = self.metrics.clone();
        Box::new(move |instance: &Instance| -> Services {
            let routes =
                probes::monitoring_router(instance.clone(), tenancy.clone(), metrics.clone());
            Routes::from(routes).into()
        })
    }

    fn control_services(&self) -> ServiceFactory {
        let tenancy = self.tenancy.clone();
        Box::new(move |instance: &Instance| -> Services {
            let routes = control::routes(instance, &tenancy).into_axum_router();
            Routes::from(routes.reset_fallback().fallback(not_found)).into()
        })
    }

    fn http_services(&self) -> ServiceFactory {
        let shared = self.clone();
        Box::new(move |instance: &Instance| -> Services {
            Routes::from(shared.http_router(instance)).into()
        })
    }

    fn http_router(&self, instance: &Instance) -> axum::Router {
        let is_tenant = self.has_tenants && !instance.is_for_operators();
        probes::router(
            instance.clone(),
            self.version,
            self.metrics.clone(),
            is_tenant,
        )
    }

    /// Returns the services of the client ports. `tenant_control` is `None` on a server without
    /// tenants. Shutdown can wait for the forwarding connections through `forwarded`.
    fn client_services(
        &self,
        tenant_control: Option<Control>,
        kamaji: Option<CertificateTenancy>,
        forwarded: forward::ForwardReceiver,
    ) -> ServiceFactory {
        let shared = self.clone();
        let planes = tenant_control.clone().zip(kamaji);
        let planes =
            planes.map(|(control, tenants)| Arc::new(ControlPlanes::new(control, tenants)));

        Box::new(move |instance: &Instance| -> Services {
            let limits = &shared.limits;
            let planes = planes
                .clone()
                .filter(|planes| planes.is_reached_through(instance));
            let keys = etcd::keys(instance, planes.clone(), limits.max_request_bytes);

            let admin = etcd::admin::service(instance, shared.metrics.calls.clone());
            let mut grpc = base_routes(instance, planes, shared.version, limits, &shared.stopping)
                .add_service(admin)
                .add_service(etcd::admin::backend(instance))
                .add_service(etcd::admin::standby(instance));
            if let Some(control) = &tenant_control {
                grpc = grpc.add_service(control::selection(instance));
                if instance.is_for_operators() {
                    grpc = control.add_to(grpc);
                }
            }
            let grpc = grpc.into_axum_router();

            let receiver = forwarded.apart();
            receiver.begin(instance);
            // axum cannot merge two routers that both have a fallback. Drop tonic's, since ours
            // handles both protocols.
            let grpc = grpc
                .merge(forward::routes(&receiver, &shared.stopping))
                .reset_fallback();

            if shared.has_http_ports {
                return Services::new(keys, grpc.fallback(not_found));
            }
            Services::new(keys, grpc.merge(shared.http_router(instance)))
        })
    }

    /// Serves `ports` until shutdown, limiting each tenant to its share of the connections.
    fn serve<S: ConnectionService>(
        &self,
        service: S,
        ports: Acceptor,
        tenancy: &Arc<dyn Tenancy>,
        limit: ConnectionLimit,
    ) -> impl Future<Output = ()> + use<S> {
        let mut shares = ConnectionLimiter::new(tenancy.clone(), limit.max(), self.memory.clone());
        let refused = limit.refused().clone();
        let connections = ports.connections(limit).filter_map(move |connection| {
            let admitted = shares.admit(connection);
            if admitted.is_none() {
                refused.add(1);
            }
            ready(admitted)
        });

        let stopping = self.stopping.clone();
        let stopped = async move { stopping.wait().await };
        Transport::within(&self.limits, &self.memory).serve(service, connections, stopped)
    }
}

/// Returns etcd's services other than KV, and the health service.
fn base_routes(
    instance: &Instance,
    planes: Option<Arc<ControlPlanes>>,
    version: EtcdVersion,
    limits: &Limits,
    stopping: &Stopping,
) -> Routes {
    let health = HealthServer::new(Health::new(stopping.clone()));
    let health = health
        .max_decoding_message_size(limits.message_bytes_max())
        .accept_compressed(CompressionEncoding::Gzip);
    etcd::routes(
        instance,
        planes,
        version,
        limits.max_request_bytes,
        stopping,
    )
    .add_service(health)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::error::Result;
    use crate::mvcc::Options;
    use crate::net::origin::Origin;
    use crate::net::transport::listener::Listener;
    use crate::store::{Store, memory::Memory};
    use std::future::pending;
    use std::io;
    use std::net::SocketAddr;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    /// How long a probe may take on a slow machine.
    const TIMEOUT: Duration = Duration::from_secs(30);

    /// The store fails if it runs out of file descriptors.
    #[test]
    fn connection_limits_stay_within_total() {
        for connections_max in [4, 600, 1 << 20] {
            for auxiliary in 0..=3 {
                let shares = ConnectionShares::new(connections_max, auxiliary);
                assert!(shares.clients + auxiliary * shares.auxiliary <= connections_max);
                assert!(shares.clients >= connections_max / 4 * (4 - auxiliary));
                assert!(shares.auxiliary >= 1);
            }
        }
    }

    /// Runs a server with the given connection limit until the test ends.
    fn start(ports: Ports, tenancy: impl Tenancy, max_connections: usize) {
        let limits = Limits {
            max_request_bytes: 1 << 20,
            max_concurrent_streams: u32::MAX,
            max_connections,
            keepalive_interval: None,
            keepalive_timeout: Duration::MAX,
        };
        let metrics = Metrics::new("3.7.1".parse().unwrap(), Duration::MAX, Arc::default());
        crate::runtime::task::spawn(Api::new(tenancy, metrics, limits).serve(ports, pending()));
    }

    /// Opens a connection and sends the HTTP/2 preface so that it stays open.
    async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
        let mut client = TcpStream::connect(address).await?;
        let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
        client.write_all(preface).await?;
        client.read_u8().await?;
        Ok(client)
    }

    /// Two tenants: one that connects to this address and one that connects to any other.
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
    async fn tenant_leaking_connections_does_not_block_others() {
        let first = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let second = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let addresses = [&first, &second].map(|listener| listener.address().unwrap());
        let ports = Ports {
            clients: Acceptor::new(vec![first, second]),
            ..Ports::default()
        };
        // Two for each tenant.
        start(ports, ByPort(addresses[0]), 8);
        let leaked = connect(addresses[0]).await.unwrap();
        let _other = connect(addresses[0]).await.unwrap();
        assert!(connect(addresses[0]).await.is_err());
        connect(addresses[1]).await.unwrap();
        drop(leaked);
        // Retry until the server notices the closed connection.
        let let_in = async { while connect(addresses[0]).await.is_err() {} };
        tokio::time::timeout(TIMEOUT, let_in).await.unwrap();
    }

    /// A probe that gets no response would consider the server dead.
    #[tokio::test]
    async fn grpc_clients_cannot_exhaust_http_port_connections() {
        let clients = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let http = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let addresses = [&clients, &http].map(|listener| listener.address().unwrap());
        let ports = Ports {
            clients: Acceptor::new(vec![clients]),
            http: Acceptor::new(vec![http]),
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
            let response = tokio::time::timeout(TIMEOUT, probe.read_u8()).await;
            response.unwrap().unwrap();
        }
    }
}
