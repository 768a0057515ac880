//! The accept loops of a set of ports, which outlast the services that take their connections.
//!
//! Each listener has a task that accepts connections and takes a permit of the connection limit for
//! each. The TLS handshake runs in a task of its own, so that a slow client delays no other. The
//! finished `Connection` then goes into the queue of the service that the ports have at that time.
//! While they have none, the tasks do not accept, and clients wait in the kernel's backlog.

use super::connection_limit::ConnectionLimit;
use super::listener::{Connection, Listener};
use crate::runtime::task::spawn;
use futures_util::Stream;
use std::future::pending;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::AbortHandle;

/// Maximum number of concurrent TLS handshakes on a peer port. At the limit the oldest is aborted:
/// members are few and fast, and silent connections must not lock them out.
pub(super) const PEER_HANDSHAKES_MAX: usize = if cfg!(test) { 4 } else { 256 };
/// Delay after a failed accept, which is usually caused by running out of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);
/// Maximum number of established connections waiting for the service.
const READY_CONNECTIONS_MAX: usize = 64;

/// A set of ports that serve the same purpose. They stay bound until they are closed, or until all
/// clones and all streams of connections have been dropped. The default has no port.
#[derive(Clone, Default)]
pub struct Acceptor {
    urls: Arc<[String]>,
    state: watch::Sender<State>,
}

/// What the accept loops are to do.
#[derive(Clone, Default)]
enum State {
    #[default]
    Idle,
    Accepting(Queue),
    Closed,
}

impl Acceptor {
    /// Starts a task for each listener. None accepts before a service asks for connections.
    pub fn new(listeners: Vec<Listener>) -> Self {
        let urls = listeners.iter().map(Listener::url).collect();
        let state = watch::Sender::new(State::Idle);
        for listener in listeners {
            spawn(accept_until_closed(listener, state.subscribe()));
        }
        Self { urls, state }
    }

    /// Returns the URLs that clients use for these ports.
    pub(crate) fn urls(&self) -> &[String] {
        &self.urls
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.urls.is_empty()
    }

    /// Accepts connections until the returned stream is dropped, or a later call takes its place.
    /// Connections beyond `limit` are closed.
    pub(crate) fn connections(&self, limit: impl Into<ConnectionLimit>) -> Connections {
        let (ready, receiver) = mpsc::channel(READY_CONNECTIONS_MAX);
        let limit = Arc::new(limit.into());
        self.state.send_modify(|state| {
            if !matches!(state, State::Closed) {
                *state = State::Accepting(Queue { limit, ready });
            }
        });
        Connections {
            receiver,
            _ports: self.clone(),
        }
    }

    /// Releases the ports, so that new connections are refused. Open connections are not affected.
    pub(crate) async fn close(&self) {
        self.state.send_replace(State::Closed);
        self.state.closed().await;
    }
}

/// The connections that an [`Acceptor`] passes to one service. The stream never ends.
pub(crate) struct Connections {
    receiver: mpsc::Receiver<Connection>,
    _ports: Acceptor,
}

impl Stream for Connections {
    type Item = Connection;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Connection>> {
        match self.receiver.poll_recv(context) {
            // The ports have been closed. The service's owner decides when the service stops.
            Poll::Ready(None) => Poll::Pending,
            polled => polled,
        }
    }
}

/// The accept loop of one port.
async fn accept_until_closed(listener: Listener, mut state: watch::Receiver<State>) {
    loop {
        let queue = match state.borrow_and_update().clone() {
            State::Idle => None,
            State::Accepting(queue) => Some(queue),
            State::Closed => break,
        };
        let accept = async {
            if let Some(queue) = queue {
                queue.fill_from(&listener).await;
            }
            pending::<!>().await
        };

        let changed = tokio::select! {
            biased;
            changed = state.changed() => changed,
            never = accept => never,
        };
        if changed.is_err() {
            break;
        }
    }

    // `Acceptor::close` returns once `state` has been dropped, and the port must be free by then.
    drop(listener);
}

/// The way from the accept loops to one service.
#[derive(Clone)]
struct Queue {
    limit: Arc<ConnectionLimit>,
    ready: mpsc::Sender<Connection>,
}

impl Queue {
    /// Accepts connections until the service drops its end of the queue.
    async fn fill_from(&self, listener: &Listener) {
        let mut handshakes: Vec<AbortHandle> = Vec::new();
        loop {
            let accepted = tokio::select! {
                biased;
                () = self.ready.closed() => return,
                accepted = listener.accept() => accepted,
            };
            let (stream, origin) = match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_RETRY).await;
                    continue;
                }
            };
            let Some(permit) = self.limit.admit(|| listener.url()).await else {
                continue;
            };

            let opening = listener.open(stream, origin, permit);
            let ready = self.ready.clone();
            let task = spawn(async move {
                if let Some(connection) = opening.await {
                    // Sending fails if the service has stopped, which closes the connection.
                    let _ = ready.send(connection).await;
                }
            });
            if listener.is_for_peers() {
                handshakes.retain(|handshake| !handshake.is_finished());
                if handshakes.len() == PEER_HANDSHAKES_MAX {
                    handshakes.remove(0).abort();
                }
                handshakes.push(task.abort_handle());
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::StreamExt;
    use std::io::ErrorKind;
    use std::net::SocketAddr;
    use tokio::net::TcpStream;
    use tokio::time::{sleep, timeout};

    /// How long a connection may take on a slow machine.
    const TIMEOUT: Duration = Duration::from_secs(30);

    async fn bind() -> (Acceptor, SocketAddr) {
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let address = listener.address().unwrap();
        (Acceptor::new(vec![listener]), address)
    }

    #[tokio::test]
    async fn client_that_connects_between_two_services_waits_for_the_second() {
        let (ports, address) = bind().await;
        let mut first = ports.connections(2);
        let _early = TcpStream::connect(address).await.unwrap();
        first.next().await.unwrap();
        drop(first);

        let late = TcpStream::connect(address).await.unwrap();
        // A loop that still accepted would take the connection now, and close it.
        sleep(Duration::from_millis(50)).await;

        let mut second = ports.connections(2);
        let taken = timeout(TIMEOUT, second.next()).await.unwrap().unwrap();
        assert_eq!(taken.origin().peer, late.local_addr().ok());
    }

    #[tokio::test]
    async fn closed_port_refuses_connections_although_a_service_asks_for_them() {
        let (ports, address) = bind().await;
        let _earlier = ports.connections(1);
        let closing = timeout(TIMEOUT, ports.close());
        let (closed, _later) = tokio::join!(biased; closing, async { ports.connections(1) });
        closed.unwrap();

        let refused = std::net::TcpStream::connect(address).unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);
    }
}
