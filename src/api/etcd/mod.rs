//! The etcd v3 services of an [`Instance`]. They only translate: request semantics and response
//! headers come from `mvcc`.

pub(super) mod admin;
mod auth;
mod authenticate;
mod cluster;
mod election;
pub mod kv;
mod lease;
mod lock;
mod maintenance;
mod waiters;
mod watch;
mod watch_body;

use super::control::ControlPlanes;
use super::grpc::conventions::requires_leader;
use super::grpc::key_service::KeyService;
use super::version::EtcdVersion;
use crate::error::Error;
use crate::mvcc::{Instance, RESPONSE_BYTES_MAX};
use crate::net::shutdown::Stopping;
use crate::pb::etcdserverpb::auth_server::AuthServer;
use crate::pb::etcdserverpb::cluster_server::ClusterServer;
use crate::pb::etcdserverpb::lease_server::LeaseServer;
use crate::pb::etcdserverpb::maintenance_server::MaintenanceServer;
use crate::pb::v3electionpb::election_server::ElectionServer;
use crate::pb::v3lockpb::lock_server::LockServer;
use crate::store::Leadership;
use authenticate::Authenticator;
use futures_util::{Stream, StreamExt, future, stream};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch as state_watch};
use tokio::time::timeout;
use tonic::Status;
use tonic::codec::CompressionEncoding;
use tonic::codegen::BoxStream;
use tonic::metadata::MetadataMap;
use tonic::service::Routes;

pub use crate::net::limits::REQUEST_OVERHEAD_BYTES;

/// The shortest time for which a stream that requires a leader survives without one. Ending a
/// stream costs its client more than a failed call does, so an ordinary election must not end it.
/// etcd waits for three election timeouts, and so does this server if that is longer.
const LEADERLESS_MAX: Duration = Duration::from_secs(3);

/// Returns the KV service, which passes Kamaji's requests on to its control `planes`.
pub(crate) fn keys(
    instance: &Instance,
    planes: Option<Arc<ControlPlanes>>,
    max_request_bytes: usize,
) -> KeyService<kv::Kv> {
    let kv = kv::Kv::new(Authenticator::new(instance.clone())).with_planes(planes);
    KeyService::new(kv, max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES))
}

/// Returns all etcd services except KV. Kamaji's requests may create its control `planes`.
pub(crate) fn routes(
    instance: &Instance,
    planes: Option<Arc<ControlPlanes>>,
    version: EtcdVersion,
    max_request_bytes: usize,
    stopping: &Stopping,
) -> Routes {
    let decode_bytes_max = max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES);
    macro_rules! limited {
        ($server:ident, $service:expr) => {
            $server::new($service)
                .max_decoding_message_size(decode_bytes_max)
                .max_encoding_message_size(RESPONSE_BYTES_MAX)
                .accept_compressed(CompressionEncoding::Gzip)
        };
    }

    let authenticator = Authenticator::new(instance.clone());
    let watch = watch::Watch::new(authenticator.clone(), stopping.clone(), decode_bytes_max);
    Routes::new(watch)
        .add_service(limited!(
            LeaseServer,
            lease::Lease::new(authenticator.clone(), stopping.clone())
        ))
        .add_service(limited!(
            LockServer,
            lock::Lock::new(authenticator.clone(), stopping.clone())
        ))
        .add_service(limited!(
            ElectionServer,
            election::Election::new(authenticator.clone(), stopping.clone())
        ))
        .add_service(limited!(
            ClusterServer,
            cluster::Cluster::new(authenticator.clone())
        ))
        .add_service(limited!(
            MaintenanceServer,
            maintenance::Maintenance::new(authenticator.clone(), version)
        ))
        .add_service(limited!(AuthServer, auth::Auth::new(authenticator, planes)))
}

/// Returns a future that yields the error that ends a long-lived stream: either the server is
/// shutting down, or the client requires a leader and there is none.
fn termination(
    metadata: &MetadataMap,
    authenticator: &Authenticator,
    stopping: &Stopping,
) -> impl Future<Output = Error> + Send + use<> {
    // If the client does not require a leader, nothing is ever sent on this channel.
    let (mut leader_lost, receiver) = oneshot::channel();
    if requires_leader(metadata.as_ref()) {
        let election_timeout = authenticator.election_timeout();
        let leadership = authenticator.leadership();
        // Clients take `NoLeader` as final, so it must come no earlier than in etcd.
        let cut_off = authenticator.cut_off(election_timeout.unwrap_or(LEADERLESS_MAX));
        let limit = LEADERLESS_MAX.max(3 * election_timeout.unwrap_or_default());

        // The returned future is polled for every response of the stream. Waiting in a separate
        // task leaves it only a channel to poll for the loss of the leader.
        crate::runtime::task::spawn(async move {
            tokio::select! {
                () = leaderless(leadership, limit) => {}
                () = cut_off => {}
                // The stream has ended, and has dropped the receiver.
                () = leader_lost.closed() => return,
            }
            // Sending fails if the stream has just ended.
            let _ = leader_lost.send(());
        });
    }

    let stopping = stopping.clone();
    async move {
        tokio::select! {
            Ok(()) = receiver => Error::NoLeader,
            () = stopping.wait() => Error::Stopped,
        }
    }
}

/// Completes when this server has known of no leader for `limit`.
async fn leaderless(mut leadership: state_watch::Receiver<Leadership>, limit: Duration) {
    while leadership.wait_for(|now| !now.is_known()).await.is_ok() {
        let elected = timeout(limit, leadership.wait_for(Leadership::is_known));
        if !matches!(elected.await, Ok(Ok(_))) {
            return;
        }
    }
    // The store is closed, so leadership no longer changes.
    future::pending().await
}

/// Yields `responses` until `reason` completes, then ends the stream with that status.
fn until<T: Send + 'static>(
    responses: impl Stream<Item = Result<T, Status>> + Send + 'static,
    reason: impl Future<Output = Status> + Send + 'static,
) -> BoxStream<T> {
    let (sender, status) = tokio::sync::oneshot::channel();
    let reason = async move {
        // The receiver is the tail of this same stream, so it still exists.
        let _ = sender.send(reason.await);
    };
    // Receiving fails if `responses` ended on its own, in which case there is no status to add.
    let tail = stream::once(status).filter_map(|status| future::ready(status.ok().map(Err)));
    Box::pin(responses.take_until(reason).chain(tail))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stopped_stream_ends_with_the_given_status() {
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let (send, mut responses) = tokio::sync::mpsc::channel(1);
        let responses = stream::poll_fn(move |context| responses.poll_recv(context));
        let mut stream = until(responses, async {
            stopped.await.ok();
            Status::unavailable("stopped")
        });
        send.send(Ok(7)).await.unwrap();
        assert_eq!(stream.next().await.unwrap().unwrap(), 7);
        stop.send(()).unwrap();
        let status = stream.next().await.unwrap().unwrap_err();
        assert_eq!(status.message(), "stopped");
        assert!(stream.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn brief_leader_loss_is_tolerated() {
        let leadership = |leader| Leadership {
            is_leader: false,
            leader,
            is_heard: true,
            term: 1,
            until: None,
        };
        let (sender, receiver) = state_watch::channel(leadership(None));
        let mut lost = std::pin::pin!(leaderless(receiver, LEADERLESS_MAX));
        for leader in [Some(1), None, Some(2)] {
            assert!(timeout(LEADERLESS_MAX / 2, &mut lost).await.is_err());
            sender.send_replace(leadership(leader));
        }
        assert!(timeout(2 * LEADERLESS_MAX, &mut lost).await.is_err());
        sender.send_replace(leadership(None));
        // An isolated candidate publishes an update for every election, which must not reset the
        // timer.
        for _ in 0..3 {
            assert!(timeout(LEADERLESS_MAX / 4, &mut lost).await.is_err());
            sender.send_replace(leadership(None));
        }
        assert!(timeout(LEADERLESS_MAX / 2, &mut lost).await.is_ok());
    }

    #[tokio::test]
    async fn finished_stream_ends_without_error() {
        let mut stream = until(stream::iter([Ok(7)]), future::pending());
        assert_eq!(stream.next().await.unwrap().unwrap(), 7);
        assert!(stream.next().await.is_none());
    }
}
