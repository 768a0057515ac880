//! The etcd v3 services over an [`Instance`]. They translate only: what a request means, and the
//! header of its answer, come from `mvcc`.

mod auth;
mod authenticate;
mod cluster;
mod election;
pub mod kv;
mod lease;
mod lock;
mod maintenance;
pub mod range_body;
pub mod version;
mod waiters;
mod watch;

use super::grpc::middleware::requires_leader;
use super::grpc::router::KeyService;
use super::server::Stopping;
use crate::error::Error;
use crate::mvcc::{ANSWER_BYTES_MAX, Instance};
use crate::pb::etcdserverpb::{
    auth_server::AuthServer, cluster_server::ClusterServer, lease_server::LeaseServer,
    maintenance_server::MaintenanceServer,
};
use crate::pb::v3electionpb::election_server::ElectionServer;
use crate::pb::v3lockpb::lock_server::LockServer;
use crate::store::Leadership;
use authenticate::Door;
use futures_util::{Stream, StreamExt, future, stream};
use std::time::Duration;
use tokio::sync::{oneshot, watch as state_watch};
use tokio::time::timeout;
use tonic::Status;
use tonic::codec::CompressionEncoding;
use tonic::codegen::BoxStream;
use tonic::metadata::MetadataMap;
use tonic::service::Routes;
use version::EtcdVersion;

/// What a request may be larger by than `--max-request-bytes` before the transport refuses it.
///
/// Between the two, the request is read and refused with etcd's own error.
pub const REQUEST_OVERHEAD_BYTES: usize = 512 * 1024;

/// How long streams whose clients require a leader go on without one. To connect anew costs more than
/// a call that fails; etcd waits for three election timeouts.
const LEADERLESS_MAX: Duration = Duration::from_secs(3);

/// Keys and values.
pub fn keys(instance: &Instance, max_request_bytes: usize) -> KeyService<kv::Kv> {
    let kv = kv::Kv::new(Door::new(instance.clone()));
    KeyService::new(kv, max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES))
}

/// All other services.
pub fn routes(
    instance: &Instance,
    version: EtcdVersion,
    max_request_bytes: usize,
    stopping: &Stopping,
) -> Routes {
    let decode_bytes_max = max_request_bytes.saturating_add(REQUEST_OVERHEAD_BYTES);
    macro_rules! limited {
        ($server:ident, $service:expr) => {
            $server::new($service)
                .max_decoding_message_size(decode_bytes_max)
                .max_encoding_message_size(ANSWER_BYTES_MAX)
                .accept_compressed(CompressionEncoding::Gzip)
        };
    }
    let door = Door::new(instance.clone());
    let watch = watch::Watch::new(
        door.clone(),
        stopping.clone(),
        decode_bytes_max,
        ANSWER_BYTES_MAX,
    );
    Routes::new(watch)
        .add_service(limited!(
            LeaseServer,
            lease::Lease::new(door.clone(), stopping.clone())
        ))
        .add_service(limited!(
            LockServer,
            lock::Lock::new(door.clone(), stopping.clone())
        ))
        .add_service(limited!(
            ElectionServer,
            election::Election::new(door.clone(), stopping.clone())
        ))
        .add_service(limited!(ClusterServer, cluster::Cluster::new(door.clone())))
        .add_service(limited!(
            MaintenanceServer,
            maintenance::Maintenance::new(door.clone(), version)
        ))
        .add_service(limited!(AuthServer, auth::Auth::new(door)))
}

/// Why a stream ends that has no end of its own: the server stops, or there is no leader any more and
/// the client requires one.
fn ending(
    metadata: &MetadataMap,
    door: &Door,
    stopping: &Stopping,
) -> impl Future<Output = Error> + Send + use<> {
    let (mut lost, told) = oneshot::channel();
    if requires_leader(metadata.as_ref()) {
        let leadership = door.leadership();
        // A task of its own: the end of a stream is looked for with each of its answers.
        tokio::spawn(async move {
            tokio::select! {
                () = leaderless(leadership) => {}
                () = lost.closed() => return,
            }
            // An error when the stream has ended just now.
            let _ = lost.send(());
        });
    }
    let stopping = stopping.clone();
    async move {
        tokio::select! {
            Ok(()) = told => Error::NoLeader,
            () = stopping.wait() => Error::Stopped,
        }
    }
}

/// Completes when nobody has led for [`LEADERLESS_MAX`], as far as this server knows.
async fn leaderless(mut leadership: state_watch::Receiver<Leadership>) {
    while leadership.wait_for(|now| !now.is_known()).await.is_ok() {
        let led = timeout(LEADERLESS_MAX, leadership.wait_for(Leadership::is_known));
        if !matches!(led.await, Ok(Ok(_))) {
            return;
        }
    }
    // Nobody tells any more: the store is closed.
    future::pending().await
}

/// Passes `answers` on until `reason` completes; the stream then ends with that status.
fn until<T: Send + 'static>(
    answers: impl Stream<Item = Result<T, Status>> + Send + 'static,
    reason: impl Future<Output = Status> + Send + 'static,
) -> BoxStream<T> {
    let (said, why) = tokio::sync::oneshot::channel();
    let reason = async move {
        // The other end is this stream's own tail, so it is there to hear it.
        let _ = said.send(reason.await);
    };
    // An error when `answers` ended by itself: then there is nothing to add.
    let tail = stream::once(why).filter_map(|why| future::ready(why.ok().map(Err)));
    Box::pin(answers.take_until(reason).chain(tail))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_stream_ends_with_the_reason_it_was_stopped_for() {
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let (send, mut answers) = tokio::sync::mpsc::channel(1);
        let answers = stream::poll_fn(move |context| answers.poll_recv(context));
        let mut stream = until(answers, async {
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
    async fn a_leader_may_be_away_for_a_while() {
        let leadership = |leader| Leadership {
            is_leader: false,
            leader,
            is_heard: true,
            term: 1,
            until: None,
        };
        let (tell, told) = state_watch::channel(leadership(None));
        let mut lost = std::pin::pin!(leaderless(told));
        for leader in [Some(1), None, Some(2)] {
            assert!(timeout(LEADERLESS_MAX / 2, &mut lost).await.is_err());
            tell.send_replace(leadership(leader));
        }
        assert!(timeout(2 * LEADERLESS_MAX, &mut lost).await.is_err());
        tell.send_replace(leadership(None));
        // Of a candidate that nobody hears, each vote is news.
        for _ in 0..3 {
            assert!(timeout(LEADERLESS_MAX / 4, &mut lost).await.is_err());
            tell.send_replace(leadership(None));
        }
        assert!(timeout(LEADERLESS_MAX / 2, &mut lost).await.is_ok());
    }

    #[tokio::test]
    async fn a_stream_that_ends_by_itself_ends_without_an_error() {
        let mut stream = until(stream::iter([Ok(7)]), future::pending());
        assert_eq!(stream.next().await.unwrap().unwrap(), 7);
        assert!(stream.next().await.is_none());
    }
}
