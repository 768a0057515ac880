//! The peer ports of a server.

use super::dead_leader::{IncomingStreams, report_dead_leaders};
use super::remote::client::use_peers_while_lagging;
use super::{Network, Traffic};
use super::{member_list, service};
use crate::mvcc::Instance;
use crate::net::limits::Limits;
use crate::net::pages::not_found;
use crate::net::shutdown::{SHUTDOWN_GRACE, Stopping};
use crate::net::transport::Transport;
use crate::net::transport::acceptor::Acceptor;
use crate::peer::forward;
use crate::peer::forward::ForwardReceiver;
use crate::store::raft::Raft;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tonic::service::Routes;

/// Connection limit of the peer ports. Each peer needs only a few.
pub const PEER_CONNECTIONS_MAX: usize = 1024;
/// Interval between pings on an idle connection, which detect a dead peer.
const PING_INTERVAL: Duration = Duration::from_secs(10);
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// The limits of the peer ports.
pub(super) const LIMITS: Limits = Limits {
    max_request_bytes: 0,
    max_concurrent_streams: u32::MAX,
    max_connections: PEER_CONNECTIONS_MAX,
    keepalive_interval: Some(PING_INTERVAL),
    keepalive_timeout: PING_TIMEOUT,
};

/// Serves the other cluster members. It starts before the keyspace opens and stops after it closes.
pub struct PeerPort {
    receiver: ForwardReceiver,
    traffic: Arc<Traffic>,
    stop_forwarding: watch::Sender<bool>,
    serving: JoinHandle<()>,
    /// The links hold only a weak reference to this member, through which they deliver the messages
    /// that they pull. This strong one keeps that reference valid until the port is dropped.
    _inbox: Arc<Raft>,
}

impl PeerPort {
    /// Starts receiving Raft messages for `raft`, which replies through `network`.
    pub fn open(
        ports: &Acceptor,
        raft: &Raft,
        network: &Arc<Network>,
        traffic: Arc<Traffic>,
    ) -> Self {
        let receiver = ForwardReceiver::default();
        let (stop_forwarding, stopping) = Stopping::new();
        let inbox = Arc::new(raft.clone());
        network.inbox.get_or_init(|| Arc::downgrade(&inbox));
        let streams = IncomingStreams::default();

        let routes =
            service::routes(raft, &receiver, network, &traffic, &streams).into_axum_router();
        let routes = routes.merge(forward::routes(&receiver, &stopping));
        let routes = routes.merge(member_list::routes(raft));
        let routes = Routes::from(routes.reset_fallback().fallback(not_found));
        let connections = ports.connections(LIMITS.max_connections);
        let serving = Transport::new(&LIMITS).serve(routes.prepare(), connections, pending());

        let use_peers = use_peers_while_lagging(raft.clone(), network.dialer.clone());
        let watch_leader = report_dead_leaders(raft.clone(), Arc::downgrade(network), streams);
        let serving = crate::runtime::task::spawn(async {
            tokio::join!(serving, use_peers, watch_leader);
        });

        Self {
            receiver,
            traffic,
            stop_forwarding,
            serving,
            _inbox: inbox,
        }
    }

    /// Starts accepting forwarded requests for `instance`.
    pub(crate) fn accept_forwarded(&self, instance: &Instance) {
        self.receiver.begin_own(instance);
    }

    /// Returns the receiver of forwarded requests.
    pub(crate) fn forward_receiver(&self) -> ForwardReceiver {
        self.receiver.clone()
    }

    /// Returns the peer traffic statistics.
    pub fn traffic(&self) -> Arc<Traffic> {
        self.traffic.clone()
    }

    /// Notifies peers that no more forwarded requests are accepted.
    pub(crate) fn refuse_forwarded(&self) {
        self.stop_forwarding.send_replace(true);
    }

    /// Stops serving. The ports stay bound for the next member.
    pub(crate) async fn close(mut self) {
        self.serving.abort();
        // The task ends with the error of its cancellation.
        let _ = (&mut self.serving).await;
    }

    /// Waits up to [`SHUTDOWN_GRACE`] for accepted forwarded requests to complete.
    pub async fn drained(&self) {
        if tokio::time::timeout(SHUTDOWN_GRACE, self.receiver.drained())
            .await
            .is_err()
        {
            tracing::warn!("shutdown grace period expired; aborting forwarded requests");
        }
    }
}

impl Drop for PeerPort {
    fn drop(&mut self) {
        self.serving.abort();
    }
}
