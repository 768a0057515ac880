//! The phase of a server, which decides what its client, HTTP, monitoring and control ports do.
//!
//! The ports are bound once. One task serves them for the life of the server, and the steps of the
//! start and of the shutdown only tell it which phase has begun. A connection belongs to the phase
//! that has accepted it. When that phase ends, the connection finishes its calls and closes.
//!
//! | Phase | Client | HTTP | Monitoring | Control |
//! |---|---|---|---|---|
//! | `Silent` | | | | |
//! | `Starting` | refuses, if it has a reason | | probes | |
//! | `Leaderless` | the copy | the copy | probes | |
//! | `Refusing` | refuses | refuses | refuses | |
//! | `Serving` | serves | serves | serves | serves |
//!
//! An empty cell means that the port does not accept. Its clients wait in the kernel's backlog for
//! a later phase. That is the default, as in etcd, because gRPC's clients pass over a server that
//! does not complete its handshake, but keep using one that refuses their calls.

use super::membership::manager::REPORT_DELAY;
use crate::api::probes::Starting;
use crate::api::refusal::Refusal;
use crate::api::server::{Api, ConnectionShares, Ports};
use crate::net::limits::Limits;
use crate::net::transport::Transport;
use crate::net::transport::acceptor::Acceptor;
use axum::Router;
use std::future::pending;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until};
use tonic::service::Routes;

/// How long a start lasts before the monitoring ports report it. Most servers are ready sooner, so
/// no probe is cut off when the real endpoints take over.
const PROBE_DELAY: Duration = Duration::from_secs(2);

pub(super) enum Phase {
    Silent,
    /// The server waits for its cluster or opens its keyspace. An ordinary start is short, so the
    /// ports respond only after a delay.
    Starting {
        probes: Starting,
        refusal: Option<Refusal>,
    },
    /// A starting member finds no leader. It gives its operator the status and snapshots of its own
    /// copy of the keyspace.
    Leaderless {
        probes: Starting,
        copy: Box<Api>,
    },
    /// The server has lost its store, or is out of service.
    Refusing(Refusal),
    Serving(Box<Api>),
}

/// A request to begin a phase.
struct Change {
    phase: Phase,
    /// Completed when the previous phase has ended.
    done: oneshot::Sender<()>,
}

/// Switches the ports of a server from one phase to the next.
pub(super) struct Phases {
    ports: Ports,
    changes: mpsc::UnboundedSender<Change>,
}

impl Phases {
    /// Begins in [`Phase::Silent`].
    pub(super) fn start(ports: Ports, limits: Limits) -> Self {
        let (changes, receiver) = mpsc::unbounded_channel();
        let responder = Responder {
            ports: ports.clone(),
            shares: ports.divide(limits.max_connections),
            limits,
            start_began: Instant::now(),
        };
        crate::runtime::task::spawn(responder.follow(receiver));
        Self { ports, changes }
    }

    pub(super) fn ports(&self) -> &Ports {
        &self.ports
    }

    /// Ends the current phase, and begins `phase`. Only [`Phase::Serving`] takes time to end,
    /// because its requests in flight may finish first.
    pub(super) async fn enter(&self, phase: Phase) {
        let (done, is_done) = oneshot::channel();
        // These fail only if the task has panicked, which has then been reported.
        let _ = self.changes.send(Change { phase, done });
        let _ = is_done.await;
    }

    /// Releases the ports, so that clients move on at once, and ends the current phase.
    pub(super) async fn close(&self) {
        self.ports.close().await;
        self.enter(Phase::Silent).await;
    }
}

/// The task that serves the ports.
struct Responder {
    ports: Ports,
    shares: ConnectionShares,
    limits: Limits,
    /// When the latest start began. A start can go through several phases.
    start_began: Instant,
}

impl Responder {
    async fn follow(mut self, mut changes: mpsc::UnboundedReceiver<Change>) {
        let mut phase = Phase::Silent;
        loop {
            let is_starting = matches!(phase, Phase::Starting { .. } | Phase::Leaderless { .. });
            let mut change = None;
            let end = async { change = changes.recv().await };
            self.serve(phase, end).await;
            let Some(change) = change else {
                return;
            };

            if !is_starting {
                self.start_began = Instant::now();
            }
            phase = change.phase;
            // The caller may have stopped waiting.
            let _ = change.done.send(());
        }
    }

    /// Serves the ports as `phase` says, until `end` completes.
    async fn serve(&self, phase: Phase, end: impl Future<Output = ()>) {
        match phase {
            Phase::Silent => end.await,
            Phase::Starting { probes, refusal } => tokio::select! {
                () = end => {}
                () = self.report_start(probes) => {}
                () = self.refuse_clients(refusal) => {}
            },
            Phase::Leaderless { probes, copy } => tokio::select! {
                () = end => {}
                () = self.report_start(probes) => {}
                () = copy.serve(self.ports.for_clients(), pending()) => {}
            },
            Phase::Refusing(refusal) => tokio::select! {
                () = end => {}
                () = self.refuse_all(&refusal) => {}
            },
            Phase::Serving(api) => api.serve(self.ports.clone(), end).await,
        }
    }

    async fn report_start(&self, probes: Starting) {
        sleep_until(self.start_began + PROBE_DELAY).await;
        self.route(
            &self.ports.monitoring,
            probes.router(),
            self.shares.auxiliary,
        )
        .await;
    }

    async fn refuse_clients(&self, refusal: Option<Refusal>) {
        let Some(refusal) = refusal else {
            return pending().await;
        };
        sleep(REPORT_DELAY).await;
        self.route(&self.ports.clients, refusal.router(), self.shares.clients)
            .await;
    }

    async fn refuse_all(&self, refusal: &Refusal) {
        let router = refusal.router();
        tokio::join!(
            self.route(&self.ports.clients, router.clone(), self.shares.clients),
            self.route(&self.ports.http, router.clone(), self.shares.auxiliary),
            self.route(&self.ports.monitoring, router, self.shares.auxiliary),
        );
    }

    /// Passes the requests of `ports` to `router`, until the future is dropped.
    async fn route(&self, ports: &Acceptor, router: Router, connections_max: usize) {
        let connections = ports.connections(connections_max);
        Transport::new(&self.limits)
            .serve(Routes::from(router), connections, pending())
            .await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::metrics::Metrics;
    use crate::mvcc::{Instance, Options};
    use crate::net::transport::listener::Listener;
    use crate::store::{Store, memory::Memory};
    use std::io::ErrorKind;
    use std::net::SocketAddr;
    use std::sync::Arc;
    use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpStream;
    use tokio::time::timeout;

    /// How long a response may take on a slow machine.
    const TIMEOUT: Duration = Duration::from_secs(30);
    /// How long a test waits for a response that must not come.
    const SILENCE: Duration = Duration::from_millis(100);
    const LIMITS: Limits = Limits {
        max_request_bytes: 1 << 20,
        max_concurrent_streams: u32::MAX,
        max_connections: 100,
        keepalive_interval: None,
        keepalive_timeout: Duration::MAX,
    };

    /// A connection that has sent one request for `/health`.
    struct Probe(BufReader<TcpStream>);

    impl Probe {
        async fn send(address: SocketAddr) -> Self {
            let mut stream = TcpStream::connect(address).await.unwrap();
            let request = b"GET /health HTTP/1.1\r\nhost: localhost\r\n\r\n";
            stream.write_all(request).await.unwrap();
            Self(BufReader::new(stream))
        }

        /// Returns whether the server neither responds nor closes the connection.
        async fn waits(&mut self) -> bool {
            timeout(SILENCE, self.0.fill_buf()).await.is_err()
        }

        async fn status(&mut self) -> String {
            let mut line = String::new();
            let read = timeout(TIMEOUT, self.0.read_line(&mut line));
            read.await.unwrap().unwrap();
            line.trim_end().to_owned()
        }

        /// Returns the rest of the response, once the server has closed the connection.
        async fn rest(mut self) -> String {
            let mut rest = String::new();
            let read = timeout(TIMEOUT, self.0.read_to_string(&mut rest));
            read.await.unwrap().unwrap();
            rest
        }
    }

    /// Returns the phases of a server with one client port.
    async fn start() -> (Phases, SocketAddr) {
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let address = listener.address().unwrap();
        let ports = Ports {
            clients: Acceptor::new(vec![listener]),
            ..Ports::default()
        };
        (Phases::start(ports, LIMITS), address)
    }

    async fn serving() -> Phase {
        let opened = Instance::open(Store::Memory(Memory::new()), "test", Options::default());
        let metrics = Metrics::new("3.7.1".parse().unwrap(), Duration::MAX, Arc::default());
        Phase::Serving(Box::new(Api::new(opened.await.unwrap(), metrics, LIMITS)))
    }

    #[tokio::test]
    async fn client_of_a_silent_server_waits_for_the_next_phase() {
        let (phases, address) = start().await;
        // The second round follows a phase that has accepted connections.
        for _ in 0..2 {
            let mut probe = Probe::send(address).await;
            assert!(probe.waits().await);

            phases.enter(serving().await).await;
            assert_eq!(probe.status().await, "HTTP/1.1 200 OK");
            phases.enter(Phase::Silent).await;
        }
    }

    #[tokio::test]
    async fn change_of_phase_closes_the_connections_of_the_old_one() {
        let (phases, address) = start().await;
        let refusal = Refusal::NoStore(Arc::new(|| "the store is away".into()));
        phases.enter(Phase::Refusing(refusal)).await;
        let mut refused = Probe::send(address).await;
        assert_eq!(refused.status().await, "HTTP/1.1 503 Service Unavailable");

        phases.enter(serving().await).await;
        assert!(refused.rest().await.ends_with("the store is away\n"));
        let mut served = Probe::send(address).await;
        assert_eq!(served.status().await, "HTTP/1.1 200 OK");

        phases.close().await;
        assert!(served.rest().await.contains(r#""health":"true""#));
        let closed = TcpStream::connect(address).await.unwrap_err();
        assert_eq!(closed.kind(), ErrorKind::ConnectionRefused);
    }
}
